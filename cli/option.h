/* The options of the user's commands. The parser, the help, the manual page and the
 * completions all read this one table. */
#ifndef MU_CLI_OPTION_H
#define MU_CLI_OPTION_H

#include <stdbool.h>
#include <stdint.h>

/* The kind of an argument, or of an option's value. The shell completion proposes values
 * of this kind, and the parser checks numbers and durations. */
enum cli_kind {
    CLI_NOTHING = 0,
    CLI_TEXT,
    CLI_COUNT,    /* a whole number from 0 */
    CLI_NUMBER,   /* may have a fraction */
    CLI_DURATION, /* "30s", "5m" */
    CLI_FILE,
    CLI_APP,
    CLI_TASK,
    CLI_NODE,
    CLI_DEPLOYMENT,
    CLI_SECRET,
    CLI_JOB,
    CLI_PUSHED,   /* an image of the masters */
    CLI_PROGRAM,  /* a command to run; behind `--`, all words are its own */
    CLI_KEY_VERB, /* such as create */
    CLI_STREAM,   /* stdout or stderr */
    CLI_MEMBER,   /* "cpus=0.5": a member of a definition */
    CLI_SHELL,    /* bash, zsh or fish */
    CLI_COMMAND   /* a command of muster */
};

enum cli_option {
    CLI_URL = 0,
    CLI_CA,
    CLI_JSON,
    CLI_HELP,
    CLI_DETACH,
    CLI_TIMEOUT,
    CLI_FORCE,
    CLI_FORCE_RUNS,
    CLI_YES,
    CLI_DRY_RUN,
    CLI_SOURCE,
    CLI_NAME,
    CLI_JOB_NAME,
    CLI_ENV_FILE,
    CLI_PROFILE,
    CLI_NETWORK,
    CLI_MOVED_PORT,
    CLI_DROP_DEFAULTS,
    CLI_KEEP_MOUNT_DATA,
    CLI_PREVIEW_EXPIRES,
    CLI_PREVIEW_KEEP,
    CLI_BUILD,
    CLI_NO_BUILD,
    CLI_NEW_ORIGIN,
    CLI_OVERWRITE_PATH,
    CLI_FEWER_PORTS,
    CLI_INSTANCES,
    CLI_CPUS,
    CLI_MEM,
    CLI_QUOTA_CPUS,
    CLI_QUOTA_MEM,
    CLI_QUOTA_DISK,
    CLI_ENV,
    CLI_LABEL,
    CLI_PORT,
    CLI_VOLUME,
    CLI_IMAGE,
    CLI_NATIVE,
    CLI_LIKE,
    CLI_LIKE_VOLUMES,
    CLI_TIME_LIMIT,
    CLI_RETRIES,
    CLI_SCHEDULE,
    CLI_TIMEZONE,
    CLI_REPLACE,
    CLI_SUSPENDED,
    CLI_PRUNE,
    CLI_OWN_GROUP,
    CLI_EXPECT,
    CLI_GROUP,
    CLI_MOVE,
    CLI_MOVE_BACK,
    CLI_SETTLE,
    CLI_ON_NODE,
    CLI_ENDED,
    CLI_HISTORY_SINCE,
    CLI_STATS_SINCE,
    CLI_BY_USER,
    CLI_NEWEST,
    CLI_SCALE,
    CLI_WIPE,
    CLI_INSTEAD_OF,
    CLI_FROM_BACKUP,
    CLI_AT_NODE,
    CLI_TO_NODE,
    CLI_FORCE_MOVE,
    CLI_ACCEPT_SIZE,
    CLI_EMPTY_REST,
    CLI_MOVE_VOLUMES,
    CLI_FOLLOW,
    CLI_TAIL,
    CLI_LAST,
    CLI_TIMESTAMPS,
    CLI_ONE_STREAM,
    CLI_GREP,
    CLI_LOGS_SINCE,
    CLI_CONTEXT,
    CLI_INTERACTIVE,
    CLI_TTY,
    CLI_NO_TTY,
#define VERB_FLAG(id, ...) id,
#include "cli/compose/flags.inc"
#undef VERB_FLAG
#define GUARD_FLAG(id, ...) id,
#include "cli/guards.inc"
#undef GUARD_FLAG
    CLI_DIR,
    CLI_START,
    CLI_ADDRESS,
    CLI_ONE_PORT,
    CLI_NO_GATEWAY,
    CLI_CONTAINERIZERS,
    CLI_BY_PROVIDER,
    CLI_FORCE_ADDRESS,
    CLI_OVERWRITE,
    CLI_PACKAGE,
    CLI_FIRST_ADDRESS,
    CLI_SETTLE_TIMEOUT,
    CLI_REPLACE_HOST,
    CLI_REPLACE_CONTENT,
    CLI_REPLACED_FILES,
    CLI_EXACT,
    CLI_NEW_KEY,
    CLI_WITHOUT_TLS,
    CLI_GRACE,
    CLI_DEADLINE,
    CLI_GONE,
    CLI_LOSE,
    CLI_ALERT_KIND,
    CLI_ALERT_URL,
    CLI_ALERT_APPS,
    CLI_ALERT_FROM,
    CLI_ALERT_TO,
    CLI_ALERT_USER,
    CLI_ALERT_PASSWORD,
    CLI_ALERT_TRUST,
    CLI_ALERT_FOR,
    CLI_HTTPS_EMAIL,
    CLI_HTTPS_DIRECTORY,
    CLI_HTTPS_STAGING,
    CLI_HTTPS_TRUST,
    CLI_HTTPS_EAB,
    CLI_HTTPS_PROVIDER,
    CLI_HTTPS_LOGIN,
    CLI_HTTPS_UNCHECKED,
    CLI_HTTPS_REMOVE,
    CLI_LOGIN_FILE,
    CLI_PASSWORD_FILE,
    CLI_REPLACE_URL,
    CLI_SAVE_ID,
    CLI_ALL_GONE,
    CLI_DETAILS,
    CLI_CA_SHA256,
    CLI_AS_CLUSTER,
    CLI_ROLE,
    CLI_ROLE_APPS,
    CLI_ROLE_HOSTS,
    CLI_ROLE_PORTS,
    CLI_RESET,
    CLI_EXPIRES,
    CLI_OPTION_COUNT
};

/* A list of options. CLI_OPTION_COUNT ends it, and NULL is an empty list. */
#define CLI_OPTIONS(...) ((const enum cli_option[]){__VA_ARGS__, CLI_OPTION_COUNT})
/* Every command has these options. */
#define CLI_COMMON CLI_URL, CLI_CA, CLI_JSON, CLI_HELP
/* Commands that start a deployment also have these options. */
#define CLI_DEPLOYS CLI_DETACH, CLI_TIMEOUT, CLI_FORCE
/* The guards of a change to an app, of a rollback, and of a release from files. */
#define CLI_CHANGE_GUARDS                                                                \
    GUARD_DEPLOYMENTS, GUARD_DATA_LOSS, GUARD_SHARED_DATA, GUARD_DOCKER_ONLY
#define CLI_ROLLBACK_GUARDS                                                              \
    CLI_CHANGE_GUARDS, GUARD_EMPTY_VOLUMES, GUARD_SUBPROJECTS, CLI_FEWER_PORTS
#define CLI_PLAN_GUARDS                                                                  \
    GUARD_MANUAL_SETTINGS, GUARD_PROJECT_NAME, GUARD_VOLUME_NAMES, CLI_KEEP_MOUNT_DATA
#define CLI_RELEASE_GUARDS                                                               \
    CLI_CHANGE_GUARDS, CLI_PLAN_GUARDS, GUARD_SECRETS, GUARD_PLATFORM,                   \
        GUARD_UNKNOWN_IMAGE, GUARD_PULL, GUARD_PORTS, GUARD_FILE_ROLLBACK

bool cli_option_is_in(enum cli_option option, const enum cli_option *list);
/* True if the option skips one guard: see guards.h. */
bool cli_option_is_guard(enum cli_option option);

struct cli_option_row {
    const char *name; /* without the hyphens */
    /* The short form, or '\0'. Options of different commands may share a letter. */
    char letter;
    const char *value; /* the name of its value in the help; NULL: it has none */
    enum cli_kind kind;
    const char *help;
};

/* The row of an option. It lives as long as the process. */
const struct cli_option_row *cli_option_row(enum cli_option option);

#endif
