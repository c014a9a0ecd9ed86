/* See option.h. */
#include "cli/option.h"

#include <stddef.h>

#include "base/check.h"

/* The help lists the options in the order of the enum. Two options may share a letter,
 * but no command may have both options, because the parser would always choose the first
 * option. */
static const struct cli_option_row rows[CLI_OPTION_COUNT] = {
    [CLI_URL] = {"url", 0, "URL", CLI_TEXT,
                 "The master's address, or several separated by commas. Default: "
                 "$MUSTER_URL, then the address saved by 'muster login' or 'muster "
                 "init', then http://127.0.0.1:8080."},
    [CLI_CA] =
        {"ca", 0, "FILE", CLI_FILE,
         "The CA certificate for verifying the masters, as PEM. Default: $MUSTER_CA."},
    [CLI_JSON] = {"json", 0, NULL, CLI_NOTHING, "Print the result as JSON."},
    [CLI_HELP] = {"help", 'h', NULL, CLI_NOTHING, "Show help for the command."},
    [CLI_DETACH] = {"detach", 'd', NULL, CLI_NOTHING,
                    "Return as soon as the change is stored. Do not wait until it is "
                    "done."},
    [CLI_TIMEOUT] = {"timeout", 0, "TIME", CLI_DURATION,
                     "Stop waiting after this time, such as 30s or 5m. The operation "
                     "continues, and the exit status is 6."},
    [CLI_FORCE] = {"force", 0, NULL, CLI_NOTHING,
                   "Cancel running deployments that block the change."},
    [CLI_FORCE_RUNS] =
        {"force", 0, NULL, CLI_NOTHING,
         "Stop the job's active runs, even if their hosts do not respond."},
    [CLI_YES] = {"yes", 'y', NULL, CLI_NOTHING, "Do not ask for confirmation."},
    [CLI_DRY_RUN] = {"dry-run", 0, NULL, CLI_NOTHING,
                     "Show what would change, and change nothing."},
    [CLI_SOURCE] = {"file", 'f', "FILE", CLI_FILE,
                    "A Compose file to read. Can be repeated."},
    [CLI_NAME] =
        {"name", 0, "ID", CLI_TEXT,
         "The id of the app, or of the group for a Compose file. Default: derived "
         "from the image or the command, or the name that Compose would choose."},
    [CLI_JOB_NAME] =
        {"name", 0, "ID", CLI_JOB,
         "The id of the job. Default: derived from the command or the image."},
    [CLI_ENV_FILE] = {"env-file", 0, "FILE", CLI_FILE,
                      "For a Compose file: read environment variables from this file "
                      "instead of .env. Can be repeated."},
    [CLI_PROFILE] =
        {"profile", 0, "NAME", CLI_TEXT,
         "For a Compose file: include the services of this profile. Can be repeated."},
    [CLI_NETWORK] =
        {"network", 0, "FORM", CLI_TEXT,
         "For a Compose file: 'private' puts the project into the private network, and "
         "'bridge' onto Docker's default bridge. Default: a project keeps its network "
         "mode, and a new one is private if any agent has that network."},
    [CLI_MOVED_PORT] =
        {"port", 0, "OLD=NEW", CLI_TEXT,
         "For a Compose file: publish port OLD as port NEW. Later deploys keep this "
         "mapping, until you undo it with --port=OLD=OLD. Can be repeated."},
    [CLI_KEEP_MOUNT_DATA] = {"keep-mount-data", 0, NULL, CLI_NOTHING,
                             "For a Compose file: give a relative path the data of the "
                             "path that it replaces."},
    [CLI_DROP_DEFAULTS] =
        {"drop-kept-defaults", 0, NULL, CLI_NOTHING,
         "For a Compose file: deploy even if a service could be harmed by losing a "
         "default that it has kept from an earlier Muster version."},
    [CLI_PREVIEW_EXPIRES] =
        {"expires", 0, "TIME", CLI_DURATION,
         "Deploy an isolated preview, and remove it with its data after this time, such "
         "as 3d. Each deploy restarts the countdown. A project that was created without "
         "--expires cannot become a preview."},
    [CLI_PREVIEW_KEEP] = {"preview-keep", 0, "LIST", CLI_TEXT,
                          "With --expires: use these parts of the Compose file as "
                          "written, although a preview normally changes or omits them: "
                          "schedules, backups, ports, volumes, networks, labels."},
    [CLI_INSTANCES] = {"instances", 'n', "N", CLI_COUNT,
                       "How many instances to run. Default: 1."},
    [CLI_CPUS] = {"cpus", 0, "N", CLI_NUMBER, "CPU cores of each task. Default: 0.1."},
    [CLI_QUOTA_CPUS] = {"cpus", 0, "N", CLI_NUMBER,
                        "CPU cores that the group can reserve."},
    [CLI_QUOTA_MEM] = {"mem", 0, "SIZE", CLI_TEXT,
                       "Memory that the group can reserve, such as 8GB."},
    [CLI_QUOTA_DISK] = {"disk", 0, "SIZE", CLI_TEXT,
                        "Disk space that the group can reserve, such as 100GB."},
    /* Sizes may have units, and definition.c checks them. */
    [CLI_MEM] = {"mem", 'm', "SIZE", CLI_TEXT,
                 "Memory of each task, in MB, or with a unit such as 2GB. Default: "
                 "128."},
    [CLI_ENV] = {"env", 'e', "KEY=VALUE", CLI_TEXT,
                 "An environment variable. Can be repeated."},
    [CLI_LABEL] = {"label", 'l', "KEY=VALUE", CLI_TEXT, "A label. Can be repeated."},
    [CLI_PORT] =
        {"port", 'p', "[OUTER:]PORT", CLI_TEXT,
         "Publish a port. For an image, PORT is where the container listens, and OUTER "
         "is where clients connect; without OUTER, a free port of the host is chosen. "
         "For a command, clients connect to PORT, and the command listens on $PORT0. A "
         "port in the agents' range (by default 31000 to 32000) is opened on the task's "
         "host. Any other port is published on every gateway. Can be repeated."},
    [CLI_VOLUME] =
        {"volume", 'v', "DIR:DIR[:ro]", CLI_TEXT,
         "For images: bind mount a host directory into the container. Can be repeated."},
    [CLI_IMAGE] = {"image", 0, "IMAGE", CLI_TEXT,
                   "Run this image. All arguments are its command."},
    [CLI_NATIVE] = {"native", 0, NULL, CLI_NOTHING,
                    "Run a command on the host, even if it looks like an image."},
    [CLI_LIKE] =
        {"like", 0, "APP", CLI_APP,
         "Use the image, user, environment variables, secrets and files of this app."},
    [CLI_LIKE_VOLUMES] = {"volumes", 0, NULL, CLI_NOTHING,
                          "With --like: run on the host of an instance of that app, with "
                          "its persistent volumes."},
    [CLI_TIME_LIMIT] = {"time-limit", 0, "TIME", CLI_DURATION,
                        "Stop each attempt after this time, such as 30s or 2h."},
    [CLI_RETRIES] =
        {"retries", 0, "N", CLI_COUNT,
         "After a failure, retry up to N times, with an increasing delay. Default: 0."},
    [CLI_SCHEDULE] = {"schedule", 0, "CRON", CLI_TEXT,
                      "When the job runs, as a cron expression such as '30 2 * * *'. A "
                      "run is skipped if the previous run is still active."},
    [CLI_TIMEZONE] =
        {"timezone", 0, "ZONE", CLI_TEXT,
         "The time zone of the schedule, such as Europe/Berlin. Default: UTC."},
    [CLI_REPLACE] = {"replace", 0, NULL, CLI_NOTHING, "Replace apps or jobs that exist."},
    [CLI_SUSPENDED] = {"suspended", 0, NULL, CLI_NOTHING,
                       "Create the apps without instances. 'muster app scale' starts "
                       "them."},
    [CLI_BUILD] = {"build", 0, NULL, CLI_NOTHING,
                   "Build images even if their source files are unchanged, or if the "
                   "hosts can pull the 'image' of a Compose service."},
    [CLI_NEW_ORIGIN] = {"new-origin", 0, NULL, CLI_NOTHING,
                        "Continue even if the services were deployed from another "
                        "repository, or with files or variables that are missing here."},
    [CLI_OVERWRITE_PATH] =
        {"overwrite", 0, "PATH", CLI_FILE,
         "Replace the service's version of this file in a writable bind mount with the "
         "project's. A directory resolves only the conflicts over text files in it. PATH "
         "is relative to the project's directory. Can be repeated."},
    [CLI_FEWER_PORTS] = {"allow-fewer-ports", 0, NULL, CLI_NOTHING,
                         "Accept a new version of a Compose service that no longer "
                         "listens on a port."},
    [CLI_NO_BUILD] = {"no-build", 0, NULL, CLI_NOTHING,
                      "Do not build or push images. Apps and jobs keep the images that "
                      "were pushed earlier."},
    [CLI_PRUNE] =
        {"prune", 0, NULL, CLI_NOTHING,
         "Delete the apps, pods and jobs that are not in the files, within the groups "
         "that the files or --group name. Those with persistent volumes are kept, "
         "but Compose services among them stop."},
    [CLI_OWN_GROUP] =
        {"group", 0, "ID", CLI_APP,
         "Treat the files as the complete list of this group's apps, even if no file "
         "defines the group. / is the whole cluster. Can be repeated."},
    [CLI_EXPECT] =
        {"expect", 0, "TOKEN", CLI_TEXT,
         "Fail if the apps have changed since 'muster diff' printed this token."},
    [CLI_GROUP] = {"group", 0, "ID", CLI_APP,
                   "Import only this group and everything in it, or only this app. Can "
                   "be repeated."},
    [CLI_MOVE] = {"move", 0, NULL, CLI_NOTHING,
                  "Also scale the apps down in the other cluster, as their instances "
                  "come up here."},
    [CLI_MOVE_BACK] = {"move-back", 0, NULL, CLI_NOTHING,
                       "Scale the apps up in the other cluster, and down here as their "
                       "instances come up there."},
    [CLI_SETTLE] = {"settle", 0, "TIME", CLI_DURATION,
                    "In a move, a new instance must be healthy for this time before an "
                    "old one is stopped. Default: 10s."},
    [CLI_ON_NODE] = {"node", 0, "NODE", CLI_NODE, "Filter by host."},
    [CLI_ENDED] = {"ended", 0, NULL, CLI_NOTHING,
                   "List stopped tasks, and why they stopped."},
    [CLI_HISTORY_SINCE] = {"since", 0, "TIME", CLI_DURATION,
                           "Show the history of this period, such as 2h or 7d."},
    [CLI_STATS_SINCE] = {"since", 0, "TIME", CLI_DURATION,
                         "The time range of the graphs, up to 30d. Default: 1h."},
    [CLI_BY_USER] = {"user", 0, "NAME", CLI_TEXT, "Show only this user's actions."},
    [CLI_NEWEST] =
        {"last", 'n', "N", CLI_COUNT,
         "Show only the newest N history entries. Default: 50, or all with --since."},
    [CLI_SCALE] = {"scale", 0, NULL, CLI_NOTHING,
                   "Scale the app down instead of replacing the killed tasks."},
    [CLI_WIPE] = {"wipe", 0, NULL, CLI_NOTHING,
                  "Also destroy the persistent volumes of the instances. Their data is "
                  "lost, and new instances may start on other hosts."},
    [CLI_INSTEAD_OF] = {"instead-of", 0, "VOLUME", CLI_TEXT,
                        "Restore in place of the instance that has this volume. The "
                        "replaced instance's data is kept."},
    [CLI_FROM_BACKUP] =
        {"backup", 0, "latest|ID", CLI_TEXT,
         "Restore this backup. 'muster volume backups APP' lists the ids."},
    [CLI_AT_NODE] = {"node", 0, "NODE", CLI_NODE, "Restore the data on this host."},
    [CLI_TO_NODE] = {"to", 0, "NODE", CLI_NODE,
                     "The new host. Default: the leader chooses one."},
    [CLI_BY_PROVIDER] =
        {"provider", 0, NULL, CLI_NOTHING,
         "Move the IP through your hosting provider. A gateway that becomes active runs "
         "the script /etc/muster/move-address to do so."},
    [CLI_FORCE_ADDRESS] = {"force", 0, NULL, CLI_NOTHING,
                           "Continue even if some gateways cannot use the IP, or another "
                           "machine already responds at it."},
    [CLI_FORCE_MOVE] =
        {"force", 0, NULL, CLI_NOTHING,
         "Continue even if an app that shares the volume must then wait for its other "
         "volumes to move, or a bind mount stays on the old host."},
    [CLI_OVERWRITE] = {"overwrite", 0, NULL, CLI_NOTHING,
                       "Replace the files that differ from the template."},
    [CLI_ACCEPT_SIZE] = {"accept-size", 0, NULL, CLI_NOTHING,
                         "Confirm that the data has shrunk on purpose, so that older, "
                         "larger backups can be pruned."},
    [CLI_EMPTY_REST] = {"empty-rest", 0, NULL, CLI_NOTHING,
                        "Start the service with only the data in the backup. By default, "
                        "a restore keeps the volumes and files that the backup does not "
                        "cover, such as files next to a database dump."},
    [CLI_MOVE_VOLUMES] =
        {"move-volumes", 0, NULL, CLI_NOTHING,
         "First move the instances with persistent volumes to other hosts, with their "
         "data. The command waits for these moves even with --detach."},
    [CLI_FOLLOW] = {"follow", 'f', NULL, CLI_NOTHING,
                    "Follow the logs until the task exits."},
    /* tail(1) uses the same letter. */
    [CLI_TAIL] = {"tail", 'n', "N", CLI_COUNT, "Start with the last N log lines."},
    [CLI_LAST] = {"last", 'n', "N", CLI_COUNT,
                  "How many finished runs to list. Default: 20."},
    [CLI_ONE_STREAM] = {"stream", 0, "NAME", CLI_STREAM,
                        "Show only stdout or only stderr."},
    [CLI_GREP] = {"grep", 0, "REGEX", CLI_TEXT,
                  "Show only lines that match, as in grep -E."},
    [CLI_LOGS_SINCE] = {"since", 0, "TIME", CLI_DURATION,
                        "Show only lines from the last TIME, such as 2h."},
    [CLI_CONTEXT] = {"context", 0, "N", CLI_COUNT,
                     "Show N lines of context around each match."},
    [CLI_TIMESTAMPS] = {"timestamps", 't', NULL, CLI_NOTHING, "Show timestamps."},
    [CLI_INTERACTIVE] =
        {"interactive", 'i', NULL, CLI_NOTHING,
         "Accepted for compatibility with Docker. Standard input is always attached."},
    [CLI_TTY] = {"tty", 't', NULL, CLI_NOTHING,
                 "Allocate a pseudo-TTY. This is the default if standard input and "
                 "standard output are terminals."},
    /* `docker compose exec` uses the same letter. */
    [CLI_NO_TTY] = {"no-tty", 'T', NULL, CLI_NOTHING, "Do not allocate a pseudo-TTY."},
#define VERB_FLAG(id, ...) [id] = {__VA_ARGS__},
#include "cli/compose/flags.inc"
#undef VERB_FLAG
#define GUARD_FLAG(id, flag, text) [id] = {.name = (flag), .help = (text)},
#include "cli/guards.inc"
#undef GUARD_FLAG
    [CLI_DIR] = {"dir", 0, "DIR", CLI_FILE,
                 "This host's configuration directory. Default: /etc/muster."},
    [CLI_START] = {"start", 0, NULL, CLI_NOTHING,
                   "Also enable and start the systemd services, and wait until they are "
                   "ready. Hosts that join later also start their systemd services, and "
                   "ZooKeeper is set up when you add masters."},
    [CLI_ONE_PORT] =
        {"one-port", 0, NULL, CLI_NOTHING,
         "Keep port 8080 free for your apps. The web UI and all APIs use port 5050."},
    [CLI_PACKAGE] = {"package", 0, "FILE", CLI_FILE,
                     "Muster's Debian package. Default: the only muster*.deb in the "
                     "current directory or in build-package."},
    [CLI_FIRST_ADDRESS] = {"address", 0, "IP", CLI_TEXT,
                           "The first host's address in the network that the hosts "
                           "share. Default: the address of its default route."},
    [CLI_SETTLE_TIMEOUT] = {"timeout", 0, "TIME", CLI_DURATION,
                            "Fail if the cluster has not recovered this long after a "
                            "host's upgrade. Default: 2m."},
    [CLI_CONTAINERIZERS] = {"containerizers", 0, "docker|native", CLI_TEXT,
                            "The container runtime of a new host. A native host needs no "
                            "Docker. Default: docker."},
    [CLI_NO_GATEWAY] =
        {"no-gateway", 0, NULL, CLI_NOTHING,
         "Do not let the host be a gateway or receive the TLS keys of your domains."},
    [CLI_ADDRESS] = {"address", 0, "IP", CLI_TEXT,
                     "The address at which other hosts reach this one, also behind 1:1 "
                     "NAT. Default: the daemon's --advertise_ip or --ip, or else the "
                     "local address of the route to the other host."},
    [CLI_REPLACE_CONTENT] =
        {"replace", 0, NULL, CLI_NOTHING,
         "Delete all files in the volume that are not part of the copy."},
    [CLI_REPLACED_FILES] = {"replaced", 0, NULL, CLI_NOTHING,
                            "Copy the service's files that 'up --overwrite' has replaced "
                            "in the last three days."},
    [CLI_REPLACE_HOST] = {"replace", 0, "HOST", CLI_TEXT, "Replace this lost master."},
    [CLI_ALERT_KIND] = {"kind", 0, "KIND", CLI_TEXT,
                        "The type of receiver: webhook, slack, discord, ntfy, mail, "
                        "alertmanager or heartbeat."},
    [CLI_ALERT_URL] = {"url-file", 0, "FILE", CLI_FILE,
                       "The file with the receiver's URL, or - for standard input."},
    [CLI_ALERT_APPS] =
        {"apps", 0, "ID", CLI_TEXT,
         "Send only the alerts of this app or group, such as /shop. Can be repeated."},
    [CLI_ALERT_FROM] = {"from", 0, "ADDRESS", CLI_TEXT, "The sender's email address."},
    [CLI_ALERT_TO] = {"to", 0, "ADDRESS", CLI_TEXT,
                      "A recipient's email address. Can be repeated."},
    [CLI_ALERT_USER] = {"user", 0, "NAME", CLI_TEXT,
                        "The user name for authenticating to the receiver."},
    [CLI_ALERT_PASSWORD] =
        {"password-file", 0, "FILE", CLI_FILE,
         "The file with the password for authenticating to the receiver. If you omit "
         "--user, the file's content is sent as a bearer token instead."},
    [CLI_ALERT_TRUST] =
        {"trust", 0, "FILE", CLI_FILE,
         "The certificate of a private CA for verifying the receiver, as PEM."},
    [CLI_ALERT_FOR] = {"for", 0, "TIME", CLI_DURATION,
                       "How long to mute alerts, up to 30d. Default: 1h."},
    [CLI_HTTPS_EMAIL] = {"email", 0, "ADDRESS", CLI_TEXT,
                         "The contact address for your account at the CA."},
    [CLI_HTTPS_DIRECTORY] = {"directory", 0, "URL", CLI_TEXT,
                             "The ACME directory of a CA other than Let's Encrypt."},
    [CLI_HTTPS_STAGING] =
        {"staging", 0, NULL, CLI_NOTHING,
         "Use the staging CA of Let's Encrypt, which browsers do not trust."},
    [CLI_HTTPS_TRUST] = {"trust", 0, "FILE", CLI_FILE,
                         "The root certificate of a private CA's server, as PEM."},
    [CLI_HTTPS_EAB] =
        {"eab-file", 0, "FILE", CLI_FILE,
         "A file with KEY_ID:HMAC, if the CA requires external account binding."},
    [CLI_HTTPS_PROVIDER] = {"provider", 0, "NAME", CLI_TEXT, "The zone's DNS provider."},
    [CLI_HTTPS_LOGIN] =
        {"login", 0, "FILE", CLI_FILE,
         "A file with the provider's environment variables, one NAME=VALUE per line."},
    [CLI_HTTPS_UNCHECKED] = {"unchecked", 0, NULL, CLI_NOTHING,
                             "Order the certificate even if the domain does not seem to "
                             "point to the gateways."},
    [CLI_HTTPS_REMOVE] = {"remove", 0, NULL, CLI_NOTHING,
                          "Remove the setting that this command made earlier."},
    [CLI_LOGIN_FILE] = {"login", 0, "FILE", CLI_FILE,
                        "For S3, a file with the lines AWS_ACCESS_KEY_ID=... and "
                        "AWS_SECRET_ACCESS_KEY=... For SFTP, an SSH private key."},
    [CLI_PASSWORD_FILE] =
        {"password-file", 0, "FILE", CLI_FILE,
         "The file with the target's password, or - for standard input."},
    [CLI_REPLACE_URL] =
        {"replace", 0, NULL, CLI_NOTHING,
         "Let 'add' change the URL of an existing target, or reuse a target whose "
         "contents were deleted. Existing backups are not copied to the new URL."},
    [CLI_SAVE_ID] =
        {"backup", 0, "ID", CLI_TEXT,
         "Restore this snapshot of the cluster's state. Default: the latest."},
    [CLI_ALL_GONE] = {"gone", 0, NULL, CLI_NOTHING,
                      "Remove the old hosts, because they are permanently lost. Volumes "
                      "without backups then start empty."},
    [CLI_DETAILS] = {"details", 0, NULL, CLI_NOTHING,
                     "Also show the consequences of each problem."},
    [CLI_EXACT] = {"exact", 0, NULL, CLI_NOTHING,
                   "Store the value exactly, including a trailing newline, and accept an "
                   "empty value."},
    [CLI_WITHOUT_TLS] = {"without-tls", 0, NULL, CLI_NOTHING,
                         "Let 'rotate' send the new key to other hosts without TLS."},
    [CLI_NEW_KEY] = {"new-key", 0, NULL, CLI_NOTHING,
                     "Encrypt the secret with the leading master's current key, even if "
                     "other secrets were encrypted with a different key that is lost."},
    [CLI_GRACE] =
        {"grace", 0, "TIME", CLI_DURATION,
         "The maximum time to wait after the stop signal before killing a task, such as "
         "30s. A task with a shorter grace period keeps that period."},
    [CLI_DEADLINE] = {"deadline", 0, "TIME", CLI_DURATION,
                      "After this time, the master stops the tasks that are still on the "
                      "host, regardless of their apps' settings. Default: one hour, or "
                      "for a drain the master's --drain_deadline."},
    [CLI_CA_SHA256] =
        {"ca-sha256", 0, "HASH", CLI_TEXT,
         "Trust the cluster's CA if it has this fingerprint, and do not ask."},
    [CLI_AS_CLUSTER] = {"as", 0, "CLUSTER", CLI_TEXT,
                        "The cluster's name for 'muster use'. Default: the host in URL."},
    [CLI_ROLE] = {"role", 0, "ROLE", CLI_TEXT,
                  "The role to grant: viewer, deployer, operator or admin."},
    [CLI_ROLE_APPS] = {"apps", 0, "GROUP,...", CLI_TEXT,
                       "The groups that the role applies to, or / for all. The admin "
                       "role cannot be limited to groups."},
    [CLI_ROLE_HOSTS] = {"hosts", 0, "NAME,...", CLI_TEXT,
                        "The domains that the apps in the --apps groups may use, such as "
                        "*.example.org."},
    [CLI_ROLE_PORTS] = {"ports", 0, "RANGE,...", CLI_TEXT,
                        "The public ports that the apps in the --apps groups may use, "
                        "such as 8000-8099."},
    [CLI_RESET] =
        {"reset", 0, NULL, CLI_NOTHING,
         "Reset the password, sign the user out, and print a new invitation link."},
    [CLI_EXPIRES] = {"expires", 0, "TIME", CLI_DURATION,
                     "How long the token is valid, up to 366d. Default: 90d."},
    [CLI_GONE] =
        {"gone", 0, NULL, CLI_NOTHING,
         "Remove the host from the cluster permanently once it has no tasks left."},
    [CLI_LOSE] = {"lose", 0, "HOST,...", CLI_TEXT,
                  "The masters that are permanently lost."},
};

const struct cli_option_row *cli_option_row(enum cli_option option)
{
    MU_PRE(option < CLI_OPTION_COUNT);
    return &rows[option];
}

bool cli_option_is_in(enum cli_option option, const enum cli_option *list)
{
    for (; list != NULL && *list != CLI_OPTION_COUNT; list++) {
        if (*list == option) {
            return true;
        }
    }
    return false;
}

bool cli_option_is_guard(enum cli_option option)
{
    static const enum cli_option guards[] = {
#define GUARD_FLAG(id, ...) id,
#include "cli/guards.inc"
#undef GUARD_FLAG
        CLI_NEW_ORIGIN, VERB_KEEP_FILES, CLI_OPTION_COUNT};
    return cli_option_is_in(option, guards);
}
