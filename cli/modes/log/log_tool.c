/* See log_tool.h. */
#include "log/log_tool.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>

#include <uv.h>

#include <muster/plugin.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/nearest.h"
#include "flags/defaults.h"
#include "journal/journal_file.h"
#include "system/file.h"

/* This action is not a question, because it changes the files. */
enum { RECOVER = MU_REGISTRY_VERIFY + 1 };

static const char *const actions[] = {
    [MU_REGISTRY_STATUS] = "status",
    [MU_REGISTRY_DUMP] = "dump",
    [MU_REGISTRY_VERIFY] = "verify",
    [RECOVER] = "recover",
};

const char *log_tool_usage(void)
{
    return "Usage: muster log status|dump|verify|recover --work_dir=DIR [--flag=value "
           "...]\n\n"
           "Works on the logs of a stopped master. Only recover changes them.\n"
           "  status    what each log holds: members, positions, epoch, size\n"
           "  dump      every record, one per line: log, offset, number, kind, ...\n"
           "  verify    is each log intact? If not: where, why, and what to do\n"
           "  recover   after a majority of the masters is lost for good: make new logs\n"
           "            that this master keeps alone. The old files stay beside them\n"
           "Exit status: 0, or 1 when a log is damaged or cannot be read.\n";
}

/* Convert the action's name to the enum mu_registry_question that the plugin gets.
 * Returns 0 if the action is missing or unknown. */
static uint32_t parse_action(const char *action, struct mu_buf *errors)
{
    for (uint32_t i = MU_REGISTRY_STATUS; action != NULL && i < MU_COUNT_OF(actions);
         i++) {
        if (strcmp(actions[i], action) == 0) {
            return i;
        }
    }
    if (action == NULL) {
        (void)mu_buf_puts(errors, "muster log: give an action before the flags: status, "
                                  "dump, verify or recover\n");
        return 0;
    }
    const char *nearest = nearest_name(action, actions + MU_REGISTRY_STATUS,
                                       MU_COUNT_OF(actions) - MU_REGISTRY_STATUS);
    (void)mu_buf_printf(errors, "muster log: no action '%.40s'; ", action);
    (void)mu_buf_printf(
        errors, nearest != NULL ? "did you mean '%s'?\n" : "%s\n",
        nearest != NULL ? nearest : "the actions are status, dump, verify and recover");
    return 0;
}

static int check_work_dir(const char *work_dir, struct mu_buf *errors)
{
    struct stat st;
    if (work_dir == NULL) {
        /* the flag is required, and that error is reported already */
        return MU_E_INVALID;
    }
    if (stat(work_dir, &st) < 0) {
        int rc = -errno;
        (void)mu_buf_printf(errors, "--work_dir: '%s': %s\n", work_dir, mu_strerror(rc));
        return MU_E_INVALID;
    }
    if (!S_ISDIR(st.st_mode)) {
        (void)mu_buf_printf(errors, "--work_dir: '%s' is not a directory\n", work_dir);
        return MU_E_INVALID;
    }
    return 0;
}

/* Translate the flags into bits, and refuse flags that do not fit the action. */
static int
check_bits(struct log_tool *t, const struct mu_flags *flags, struct mu_buf *errors)
{
    const char *format = mu_flags_string(flags, "format");
    bool is_dump = t->question == MU_REGISTRY_DUMP;
    bool is_json = strcmp(format, "json") == 0;
    const char *too_much = mu_flags_bool(flags, "values") ? "values"
                           : mu_flags_bool(flags, "map")  ? "map"
                                                          : NULL;
    t->bits |= mu_flags_bool(flags, "values") ? (uint32_t)MU_REGISTRY_WHOLE_VALUES : 0;
    t->bits |= mu_flags_bool(flags, "map") ? (uint32_t)MU_REGISTRY_MAP : 0;
    t->bits |= is_json ? (uint32_t)MU_REGISTRY_JSON : 0;
    if (!is_json && strcmp(format, "text") != 0) {
        (void)mu_buf_printf(errors, "--format: '%s' is neither text nor json\n", format);
    } else if (is_json && (is_dump || t->question == RECOVER)) {
        (void)mu_buf_printf(errors,
                            "--format=json is for status and verify; %s prints "
                            "lines of text\n",
                            actions[t->question]);
    } else if (too_much != NULL && !is_dump) {
        (void)mu_buf_printf(errors, "--%s is for muster log dump only\n", too_much);
    } else {
        return 0;
    }
    return MU_E_INVALID;
}

int log_tool_prepare(const char *action,
                     const struct mu_flags *flags,
                     struct log_tool *out,
                     struct mu_buf *errors)
{
    *out = (struct log_tool){
        .question = parse_action(action, errors),
        .work_dir = mu_flags_string(flags, "work_dir"),
        .store = mu_flags_string(flags, "log"),
        .registry = defaults_registry_name(mu_flags_string(flags, "registry")),
    };
    /* Check everything, so that the user sees all mistakes at once. */
    int dir = check_work_dir(out->work_dir, errors);
    int bits = out->question == 0 ? MU_E_INVALID : check_bits(out, flags, errors);
    return dir < 0 ? dir : bits;
}

int log_tool_bind(struct log_tool *t,
                  const struct mu_plugin *plugin,
                  struct mu_error *err)
{
    const struct mu_registry_ops *ops = plugin->ops;
    if (ops->inspect == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "muster log: registry %s keeps no log in the work_dir that could "
                       "be inspected; replicated_log does",
                       plugin->name);
    }
    if (t->question == RECOVER && (ops->salvage == NULL)) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "muster log: registry %s cannot recover its log", plugin->name);
    }
    t->ops = ops;
    return 0;
}

/* *arg is 0, or the error of the first write to stdout that failed. After an error,
 * nothing more is printed. */
static void print_line(void *arg, const char *line)
{
    int *status = arg;
    if (*status == 0 && (fputs(line, stdout) < 0 || fputc('\n', stdout) < 0)) {
        *status = errno > 0 ? -errno : -EIO;
    }
}

static int finish_printing(int status, struct mu_buf *errors)
{
    /* stdout is buffered, so a write error may appear only here. */
    if (status == 0 && fflush(stdout) != 0) {
        status = errno > 0 ? -errno : -EIO;
    }
    /* EPIPE: the reader, such as `head`, has closed the pipe, which needs no message */
    if (status < 0 && status != -EPIPE) {
        (void)mu_buf_printf(errors, "the output is incomplete: %s\n",
                            mu_strerror(status));
    }
    return status;
}

/* Root acts as the owner of the work_dir. So the master can open the new files, and root
 * cannot be misled by links that the owner has made. Other users stay themselves. */
static int salvage(const struct log_tool *t,
                   const struct mu_registry_inspection *what,
                   struct mu_error *err)
{
    struct stat st;
    if (stat(what->work_dir, &st) < 0) {
        return mu_fail(err, -errno, "'%s': %s", what->work_dir, mu_strerror(-errno));
    }
    gid_t gid = (gid_t)setfsgid(st.st_gid);
    uid_t uid = (uid_t)setfsuid(st.st_uid);
    int rc = t->ops->salvage(what, err);
    (void)setfsuid(uid); /* both return the id before, and no error */
    (void)setfsgid(gid);
    return rc;
}

int log_tool_run(const struct log_tool *t, struct mu_buf *errors)
{
    MU_PRE(t->ops != NULL);
    int printed = 0;
    mu_auto_free char *work_dir = file_absolute(t->work_dir);
    bool recovers = t->question == RECOVER;
    struct mu_registry_inspection what = {
        .struct_size = sizeof(what),
        .question = recovers ? 0 : t->question,
        .bits = t->bits,
        .work_dir = work_dir,
        .store = t->store,
        .arg = &printed,
        .put = print_line,
        .journal_read = journal_read,
        .journal_replace = recovers ? journal_replace : NULL,
    };
    while (recovers && what.random == 0) {
        MU_ASSERT(uv_random(NULL, NULL, &what.random, sizeof(what.random), 0, NULL) == 0);
    }
    struct mu_error err = {.text = "no reason given"};
    int rc = recovers ? salvage(t, &what, &err) : t->ops->inspect(&what, &err);
    if (rc < 0) {
        (void)mu_buf_printf(errors, "%s\n", err.text);
    }
    /* A running master holds the lock on its journal. */
    if (rc == -EWOULDBLOCK) {
        (void)mu_buf_puts(
            errors, "stop that master first; while it runs, its GET /metrics/snapshot "
                    "shows the state of its log (registrar/log/...)\n");
    }
    printed = finish_printing(printed, errors);
    return rc == 0 && printed == 0 ? 0 : 1;
}
