/* See command_table.h. */
#include "cli/command_table.h"

#include <string.h>

#include "cli/alerts/alerts.h"
#include "cli/apply/apply.h"
#include "cli/commands/app_changes.h"
#include "cli/commands/app_views.h"
#include "cli/commands/backup.h"
#include "cli/commands/cluster.h"
#include "cli/commands/drain.h"
#include "cli/commands/events.h"
#include "cli/commands/exec.h"
#include "cli/commands/files.h"
#include "cli/commands/logs.h"
#include "cli/commands/network.h"
#include "cli/commands/orphans.h"
#include "cli/commands/rebalance.h"
#include "cli/commands/secret_key.h"
#include "cli/commands/secrets.h"
#include "cli/commands/services.h"
#include "cli/commands/transfer.h"
#include "cli/commands/volumes.h"
#include "cli/compose/compose.h"
#include "cli/history/commands.h"
#include "cli/host/init.h"
#include "cli/host/join.h"
#include "cli/host/reboot.h"
#include "cli/https/certificates.h"
#include "cli/images/commands.h"
#include "cli/jobs/changes.h"
#include "cli/jobs/runs.h"
#include "cli/jobs/views.h"
#include "cli/masters/list.h"
#include "cli/masters/one_port.h"
#include "cli/masters/recover.h"
#include "cli/masters/targets.h"
#include "cli/people/accounts.h"
#include "cli/people/clusters.h"
#include "cli/people/credentials.h"
#include "cli/people/login.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/copy.h"
#include "cli/volumes/operations.h"

#define DEFINES (CLI_BIT(CLI_ENV) | CLI_BIT(CLI_LABEL))
#define RUNS                                                                             \
    (CLI_DEPLOYS | DEFINES | CLI_BIT(CLI_NAME) | CLI_BIT(CLI_INSTANCES) |                \
     CLI_BIT(CLI_CPUS) | CLI_BIT(CLI_MEM) | CLI_BIT(CLI_PORT) | CLI_BIT(CLI_VOLUME) |    \
     CLI_BIT(CLI_IMAGE) | CLI_BIT(CLI_NATIVE))

#define READS_HISTORY                                                                    \
    (CLI_BIT(CLI_ON_NODE) | CLI_BIT(CLI_HISTORY_SINCE) | CLI_BIT(CLI_NEWEST))
#define STATS_TEXT                                                                       \
    "A column shows the highest value of its time. Dots mean that nothing was "          \
    "measured. ^ marks a release, and x a failed one."

#define APPLIES                                                                          \
    (CLI_BIT(CLI_SOURCE) | CLI_BIT(CLI_PRUNE) | CLI_BIT(CLI_OWN_GROUP) |                 \
     CLI_BIT(CLI_NAME) | CLI_BIT(CLI_ENV_FILE) | CLI_BIT(CLI_PROFILE) |                  \
     CLI_BIT(CLI_NETWORK) | CLI_BIT(CLI_MOVED_PORT) | CLI_BIT(CLI_BUILD) |               \
     CLI_BIT(CLI_NO_BUILD))
#define OPERATES (CLI_BIT(CLI_DETACH) | CLI_BIT(CLI_TIMEOUT))
#define LOGS (CLI_BIT(CLI_FOLLOW) | CLI_BIT(CLI_TAIL) | CLI_BIT(CLI_ONE_STREAM))
#define DEFINES_JOB                                                                      \
    (DEFINES | CLI_BIT(CLI_JOB_NAME) | CLI_BIT(CLI_CPUS) | CLI_BIT(CLI_MEM) |            \
     CLI_BIT(CLI_IMAGE) | CLI_BIT(CLI_LIKE) | CLI_BIT(CLI_LIKE_VOLUMES) |                \
     CLI_BIT(CLI_TIME_LIMIT) | CLI_BIT(CLI_RETRIES))
#define RUN_TEXT                                                                         \
    "The exit status is that of the task, or 125 if the run has failed in another way. " \
    "Ctrl-C stops the task, and a second Ctrl-C leaves at once. With --json, the run "   \
    "is printed at its end, and all of the task's output goes to standard error."
#define TASK_TEXT                                                                        \
    "TASK is a name such as web.3b7e11, an id, the beginning of an id, an app that has " \
    "a single task, or POD:CONTAINER."

/* The help lists the commands in this order. Keep the commands of a group together. The
 * shell completion proposes the group's name once for each command, and removes a
 * duplicate only if it directly follows the same name. */
static const struct cli_command table[] = {
    {.name = "status",
     .arguments = "",
     .summary = "show the leader, the agents, and what is wrong",
     .run = cli_status},
    {.name = "run",
     .arguments = "IMAGE|COMMAND [ARGUMENT...]",
     .summary = "start an app from an image or a command",
     .text = "The first argument is an image if it is the only argument, or if it has a "
             "tag or a path: redis, redis:7, acme/shop. Anything else is run as a "
             "command on the host. An argument that has blanks or begins with /, . or ~ "
             "is always a command. Use --image or --native to override these rules.\n"
             "\n"
             "A command on the host gets a free port in $PORT0, and must listen there. "
             "'muster app show' shows the port.\n"
             "\n"
             "  muster run redis:7\n"
             "  muster run --name web -n 3 -p 80 nginx\n"
             "  muster run 'python3 -m http.server $PORT0'\n"
             "  muster run --image debian sleep 1000\n"
             "  muster run 'while sleep 1; do date; done'",
     .options = RUNS,
     /* --image alone is enough to run an app. */
     .least = 0,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .has_program = true,
     .run = cli_run_app},
    {.name = "diff",
     .arguments = "",
     .summary = "show what 'muster apply' would change",
     .text =
         "It shows each member that changes, which instances would restart, and "
         "whether the new ones would fit. Values that look like passwords are hidden. "
         "It builds images, but pushes none. The exit status is 0 if nothing would "
         "change, and 7 otherwise.\n"
         "\n"
         "  muster diff -f deploy/",
     .options = APPLIES | CLI_BIT(CLI_TIMEOUT),
     .run = cli_diff},
    {.name = "apply",
     .arguments = "",
     .summary = "make the cluster run what files of YAML or JSON define",
     .text =
         "-f names a file, a folder, or - for standard input. The files define apps, "
         "pods, jobs and groups completely: a member that they lack gets its default. "
         "One "
         "deployment makes all changes, and the exit status is 0 only if it succeeds. "
         "With --timeout, the command first waits for a deployment that is in the way. "
         "It never undoes an apply that has begun later.\n"
         "\n"
         "  muster apply -f shop.yaml\n"
         "  muster apply -f deploy/ --prune --timeout=10m",
     .options = APPLIES | CLI_DEPLOYS | CLI_BIT(CLI_EXPECT),
     .run = cli_apply},
    {.name = "app list",
     .arguments = "[GROUP]",
     .summary = "list the apps and pods, with their state",
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_list},
    {.name = "app show",
     .arguments = "APP",
     .summary = "show an app: its definition, its tasks and its last failures",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_show},
    {.name = "app why",
     .arguments = "APP",
     .summary = "explain why an app is not running as it should",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_why},
    {.name = "app create",
     .arguments = "FILE|-",
     .summary = "create an app, a pod, a list of apps or a group from a file",
     .text = "Definitions have the form of Marathon's API. If FILE is -, the command "
             "reads standard input. An unknown member is refused in a terminal. Scripts "
             "get a warning.\n"
             "\n"
             "  muster app create web.json\n"
             "  echo '{\"id\": \"web\", \"cmd\": \"sleep 100\"}' | muster app create -",
     .options = CLI_DEPLOYS | CLI_BIT(CLI_REPLACE),
     .least = 1,
     .most = 1,
     .first = CLI_FILE,
     .run = cli_app_create},
    {.name = "app set",
     .arguments = "APP [KEY=VALUE...]",
     .summary = "change an app, instance by instance",
     .text = "A key is a member of the app's definition. Dots select nested members, "
             "and [0] the first element of a list. A value may be JSON. A "
             "hyphen after the name of a variable or label removes it.\n"
             "\n"
             "  muster app set web cpus=0.5 mem=1GB\n"
             "  muster app set web image=nginx:1.25\n"
             "  muster app set web --env LEVEL=debug --env OLD-\n"
             "  muster app set web 'healthChecks[0].path=/health'\n"
             "  muster app set web upgradeStrategy.minimumHealthCapacity=0.5",
     .options = CLI_DEPLOYS | DEFINES,
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_APP,
     /* The KEY=VALUE arguments are optional, because --env or --label alone also changes
      * the app. */
     .rest = CLI_MEMBER,
     .run = cli_app_set},
    {.name = "app scale",
     .arguments = "APP N",
     .summary = "run N instances of an app; 0 suspends it",
     .options = CLI_DEPLOYS,
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_TEXT,
     .run = cli_app_scale},
    {.name = "app restart",
     .arguments = "APP",
     .summary = "replace all instances, while enough of them serve users",
     .options = CLI_DEPLOYS,
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_restart},
    {.name = "app stats",
     .arguments = "APP",
     .summary = "draw the requests, errors, CPU and memory of an app",
     .text = STATS_TEXT,
     .options = CLI_BIT(CLI_STATS_SINCE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_stats},
    {.name = "app versions",
     .arguments = "APP",
     .summary = "list the versions of an app, what changed, and which ran well",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_versions},
    {.name = "app rollback",
     .arguments = "APP [VERSION]",
     .summary = "go back to the last version that ran well",
     .text = "VERSION is a number of 'muster app versions', or the time of a version. "
             "Without it, each rollback goes further back, and skips the releases that "
             "failed or were cancelled. The rollback takes the place of a release that "
             "is still running. The number of instances does not change. The backups "
             "and the limits on who may reach the app stay too. Secrets get their old "
             "values.",
     .options = CLI_DEPLOYS,
     .least = 1,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_TEXT,
     .run = cli_app_rollback},
    {.name = "app delete",
     .arguments = "APP...",
     .summary = "stop apps and delete them",
     .text =
         "First the command names the apps' volumes, with their hosts and sizes, and "
         "the apps that depend on the deleted ones. If there are any, it asks in a "
         "terminal. Scripts are not asked.\n"
         "\n"
         "Agents keep the data of persistent volumes for their --volume_retention, and "
         "'muster volume restore' brings it back. Older agents, and those of Mesos, "
         "destroy it at once. The command says which is the case.",
     .options = CLI_DEPLOYS | CLI_BIT(CLI_YES),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_APP,
     .rest = CLI_APP,
     .run = cli_app_delete},
    {.name = "app logs",
     .arguments = "APP",
     .summary = "print the output of all tasks of an app",
     .text = "With --follow, tasks that start later are shown too. If there are several "
             "tasks, each line begins with the name of its task.\n"
             "\n"
             "--grep and --since search running and ended tasks on all hosts. They print "
             "the newest 1000 lines, or as many as --tail says.\n"
             "\n"
             "  muster app logs -f --tail=20 web\n"
             "  muster app logs web --grep='error|panic' --since=2h",
     .options = LOGS | CLI_BIT(CLI_GREP) | CLI_BIT(CLI_LOGS_SINCE) | CLI_BIT(CLI_CONTEXT),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_logs},
    {.name = "job run",
     .arguments = "[--] COMMAND [ARGUMENT...]",
     .summary = "run a command once, and show its output",
     .text = "Several words reach the program as they are. A single word may be a line "
             "for the shell. With --image alone, the image's own command runs.\n"
             "\n" RUN_TEXT "\n"
             "\n"
             "  muster job run -- uname -a\n"
             "  muster job run --image debian 'ls /etc | wc -l'\n"
             "  muster job run --name shop.migrate --like shop/web -- ./migrate --all",
     .options = DEFINES_JOB | CLI_BIT(CLI_DETACH),
     .most = CLI_ANY_NUMBER,
     .first = CLI_PROGRAM,
     .has_program = true,
     .run = cli_job_run},
    {.name = "job create",
     .arguments = "[--] COMMAND [ARGUMENT...]",
     .summary = "store a job that runs on a schedule, or by hand",
     .text = "The command is read as by 'muster job run'. For all other members of a "
             "job, write a file for 'muster apply'.\n"
             "\n"
             "  muster job create --name tidy --schedule '30 2 * * *' -- /opt/tidy",
     .options = DEFINES_JOB | CLI_BIT(CLI_SCHEDULE) | CLI_BIT(CLI_TIMEZONE) |
                CLI_BIT(CLI_REPLACE),
     .most = CLI_ANY_NUMBER,
     .first = CLI_PROGRAM,
     .has_program = true,
     .run = cli_job_create},
    {.name = "job list",
     .arguments = "[GROUP]",
     .summary = "list the jobs, with their last and their next run",
     .most = 1,
     .first = CLI_JOB,
     .run = cli_job_list},
    {.name = "job show",
     .arguments = "JOB",
     .summary = "show a job: its definition, its next five times and its last run",
     .text = "JOB is an id such as shop.backup, or a path such as /shop/backup.",
     .least = 1,
     .most = 1,
     .first = CLI_JOB,
     .run = cli_job_show},
    {.name = "job start",
     .arguments = "JOB",
     .summary = "run a stored job now, and show its output",
     .text = "The run starts even if another one is active.\n\n" RUN_TEXT,
     .options = CLI_BIT(CLI_DETACH),
     .least = 1,
     .most = 1,
     .first = CLI_JOB,
     .run = cli_job_start},
    {.name = "job stop",
     .arguments = "JOB [RUN]",
     .summary = "stop the active runs of a job, or one of them",
     .text = "The command waits until they have ended. They count as failed, and the "
             "schedule goes on. After --force, a task on an unreachable host may still "
             "run until that host returns.",
     .options = CLI_BIT(CLI_FORCE_RUNS) | CLI_BIT(CLI_DETACH),
     .least = 1,
     .most = 2,
     .first = CLI_JOB,
     .rest = CLI_TEXT,
     .run = cli_job_stop},
    {.name = "job runs",
     .arguments = "JOB",
     .summary = "list the runs of a job, and the times that it has missed",
     .options = CLI_BIT(CLI_LAST),
     .least = 1,
     .most = 1,
     .first = CLI_JOB,
     .run = cli_job_runs},
    {.name = "job logs",
     .arguments = "JOB [RUN]",
     .summary = "print the output of a job's last run, or of the named one",
     .text = "The attempts of a run follow each other. Ctrl-C does not stop the run.",
     .options = LOGS,
     .least = 1,
     .most = 2,
     .first = CLI_JOB,
     .rest = CLI_TEXT,
     .run = cli_job_logs},
    {.name = "job delete",
     .arguments = "JOB...",
     .summary = "delete jobs, with their history",
     .text = "A job with an active run is deleted only with --force.",
     .options = CLI_BIT(CLI_FORCE_RUNS),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_JOB,
     .rest = CLI_JOB,
     .run = cli_job_delete},
    {.name = "task list",
     .arguments = "[APP|GROUP]",
     .summary = "list the tasks, with their hosts and ports",
     .options = READS_HISTORY | CLI_BIT(CLI_ENDED),
     .most = 1,
     .first = CLI_APP,
     .run = cli_task_list_or_ended},
    {.name = "task show",
     .arguments = "TASK",
     .summary = "show a task of any framework, with its warnings and its history",
     .text = TASK_TEXT,
     .least = 1,
     .most = 1,
     .first = CLI_TASK,
     .run = cli_task_show},
    {.name = "task logs",
     .arguments = "TASK",
     .summary = "print the output of a task, even if it has ended",
     .text = TASK_TEXT,
     .options = LOGS,
     .least = 1,
     .most = 1,
     .first = CLI_TASK,
     .run = cli_task_logs},
    {.name = "task files",
     .arguments = "TASK [PATH]",
     .summary = "list a directory of a task's sandbox, or print one of its files",
     .text = TASK_TEXT "\n"
                       "\n"
                       "  muster task files web\n"
                       "  muster task files web core > core",
     .least = 1,
     .most = 2,
     .first = CLI_TASK,
     .rest = CLI_TEXT,
     .run = cli_task_files},
    {.name = "task exec",
     .arguments = "TASK [COMMAND [ARGUMENT...]]",
     .summary = "run a command in the container of a task; without COMMAND, a shell",
     .text = "TASK is a name, an id, the beginning of an id, an app, or POD:CONTAINER. "
             "If there are "
             "several tasks, the first one is taken.\n"
             "\n"
             "The exit status is that of the command, or 125 if it could not run.\n"
             "\n"
             "  muster task exec web\n"
             "  muster task exec web tar c /data > data.tar",
     .options = CLI_BIT(CLI_INTERACTIVE) | CLI_BIT(CLI_TTY) | CLI_BIT(CLI_NO_TTY),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TASK,
     .has_program = true,
     .run = cli_task_exec},
    {.name = "task kill",
     .arguments = "TASK...",
     .summary = "kill tasks; their apps start replacements",
     .text =
         "An instance with persistent volumes starts again on the same host, with its "
         "data. If the host will never come back, give up the data with --wipe. Then "
         "the instance starts on another host.",
     /* The options of CLI_DEPLOYS matter only with --scale, because only --scale starts a
      * deployment. */
     .options = CLI_BIT(CLI_SCALE) | CLI_BIT(CLI_WIPE) | CLI_DEPLOYS,
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TASK,
     .rest = CLI_TASK,
     .run = cli_task_kill},
    {.name = "node list",
     .arguments = "",
     .summary = "list the agents' hosts, with what is reserved on them",
     .run = cli_node_list},
    {.name = "node show",
     .arguments = "HOST",
     .summary = "show a host, its resources and its tasks",
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_show},
    {.name = "node stats",
     .arguments = "HOST",
     .summary = "draw the requests, errors, CPU and memory of a host",
     .text = STATS_TEXT,
     .options = CLI_BIT(CLI_STATS_SINCE),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_stats},
    {.name = "node drain",
     .arguments = "HOST",
     .summary = "move all tasks away from a host, and wait until it is free",
     .text = "New instances start on other hosts first. An old instance is stopped when "
             "enough others are healthy. The command shows what the last tasks wait for. "
             "An instance with volumes cannot start elsewhere first, so it stays if its "
             "app's minimumHealthCapacity needs it. At the deadline, all tasks that are "
             "left are stopped. Volumes keep their data.\n"
             "\n"
             "  muster node drain host-03\n"
             "  muster node drain host-03 --move-volumes --gone\n"
             "  muster node undrain host-03",
     .options = CLI_BIT(CLI_DEADLINE) | CLI_BIT(CLI_FORCE) | CLI_BIT(CLI_GRACE) |
                CLI_BIT(CLI_GONE) | CLI_BIT(CLI_MOVE_VOLUMES) | CLI_BIT(CLI_YES) |
                CLI_BIT(CLI_DETACH) | CLI_BIT(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_drain},
    {.name = "node reboot",
     .arguments = "HOST...",
     .summary = "reboot hosts one after the other, without a failed request",
     .text =
         "Before each host, the command waits until all apps are healthy and the masters "
         "keep a quorum without the host. "
         "Then it moves the host's instances away, reboots the host, and waits for its "
         "return. "
         "Instances that cannot move, such as those with volumes, stop with their host. "
         "The host on which the command runs comes last. An interrupted command leaves "
         "no host drained.\n"
         "\n"
         "  muster node reboot host-01 host-02 host-03",
     .options = CLI_BIT(CLI_DEADLINE) | CLI_BIT(CLI_FORCE) | CLI_BIT(CLI_TIMEOUT),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_NODE,
     .rest = CLI_NODE,
     .run = cli_node_reboot},
    {.name = "node undrain",
     .arguments = "HOST",
     .summary = "let tasks start on a host again",
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_undrain},
    {.name = "node remove",
     .arguments = "HOST",
     .summary = "remove a dead host from the cluster",
     .text = "Make sure that the host is switched off. Its instances start on other "
             "hosts, and those with persistent volumes begin with empty volumes. An "
             "instance with backups waits for 'muster volume restore' instead. In a "
             "terminal, the command asks first. The host's credential is revoked. To "
             "remove a host that still runs, use "
             "'muster node drain --gone'.",
     .options = CLI_BIT(CLI_YES) | CLI_BIT(CLI_FORCE),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_remove},
    {.name = "rebalance",
     .arguments = "",
     .summary = "move instances to emptier hosts",
     .text = "The load of a host is the share of its CPUs or memory that is reserved, "
             "whichever is larger. Each move follows its app's upgradeStrategy, as in a "
             "drain. Apps stay where they are if they have volumes or everyHost, are "
             "being deployed, or have an instance that is not up.\n"
             "\n"
             "  muster rebalance --dry-run",
     .options = CLI_BIT(CLI_DRY_RUN) | CLI_BIT(CLI_DETACH) | CLI_BIT(CLI_TIMEOUT),
     .run = cli_rebalance},
    {.name = "service list",
     .arguments = "[APP|GROUP]",
     .summary = "list the addresses of apps, and how many instances get traffic",
     .text = "Names that end in .muster work inside the cluster. The other addresses are "
             "those of gateways. Problems of apps and of hosts follow the table. Apps "
             "without an address are left out, except with --json.\n"
             "\n"
             "'muster app show' says which instances get traffic, and why one does not.",
     .most = 1,
     .first = CLI_APP,
     .run = cli_service_list},
    {.name = "network show",
     .arguments = "",
     .summary = "show the hosts of the private network, and what is wrong",
     .text = "'muster network' does the same.",
     .run = cli_network_show},
    {.name = "network check",
     .arguments = "",
     .summary = "try the tunnel between each pair of hosts",
     .text = "Each host sends a small and a full packet to each other host. This takes "
             "up to 10 seconds. The exit status is 7 if a pair fails or cannot be tried.",
     .run = cli_network_check},
    {.name = "network why",
     .arguments = "FROM TO[:PORT[/udp]]",
     .summary = "say whether one app may reach another, and which rule decides",
     .text =
         "FROM is an app or a job, or 'host' for the programs of the cluster's hosts, or "
         "'outside' for other machines. The command reads the rules, and sends no "
         "packet. The exit status is 7 if the rules deny it.\n"
         "\n"
         "  muster network why /shop/api /shop/db\n"
         "  muster network why /backoffice/report /shop/db:5432\n"
         "  muster network why outside /shop/dns:53/udp",
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_APP,
     .run = cli_network_why},
    {.name = "secret set",
     .arguments = "NAME [FILE|-]",
     .summary = "store a secret, and release it to the apps that use it",
     .text = "The value comes from the file or from standard input. In a terminal, the "
             "command asks for it. A single line of text is stored without its line end. "
             "Several lines and binary data are stored as they are.\n"
             "\n"
             "  muster secret set shop/db\n"
             "  openssl rand -hex 16 | muster secret set shop/db\n"
             "  muster secret set shop/tls.key server.key",
     .options =
         CLI_DEPLOYS | CLI_BIT(CLI_DRY_RUN) | CLI_BIT(CLI_EXACT) | CLI_BIT(CLI_NEW_KEY),
     .least = 1,
     .most = 2,
     .first = CLI_SECRET,
     .rest = CLI_FILE,
     .run = cli_secret_set},
    {.name = "secret list",
     .arguments = "",
     .summary = "list the names of the secrets, and the apps that use them",
     .run = cli_secret_list},
    {.name = "secret delete",
     .arguments = "NAME",
     .summary = "delete a secret that no app uses",
     .least = 1,
     .most = 1,
     .first = CLI_SECRET,
     .run = cli_secret_delete},
    {.name = "secret key",
     .arguments = "create|export|import|rotate [FILE|-]",
     .summary = "make, save, install or replace the key of the secrets",
     .text =
         "Run it on a master. The key is the file secure/secrets.key below --dir, and "
         "all masters need the same one. 'muster init', 'muster master join' and "
         "'muster local' provide it. 'rotate' works from any host: it gives all masters "
         "a new key, and seals the secrets again. The former keys stay, so that older "
         "backups open, and 'export' and 'import' include them.\n"
         "\n"
         "  muster secret key create\n"
         "  muster secret key export - | ssh m2 muster secret key import -\n"
         "  muster secret key export /media/safe/muster.key\n"
         "  muster secret key rotate",
     .options = CLI_BIT(CLI_DIR) | CLI_BIT(CLI_WITHOUT_TLS),
     .least = 1,
     .most = 2,
     .first = CLI_KEY_VERB,
     .rest = CLI_FILE,
     .is_local = true,
     .run = cli_secret_key},
    {.name = "volume list",
     .arguments = "[APP|GROUP]",
     .summary = "list persistent volumes, and the kept data of deleted apps",
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_list},
    {.name = "volume backup",
     .arguments = "APP|VOLUME",
     .summary = "save the volumes of an app now",
     .text = "The member 'backup' of the app's definition says where to, and how. The id "
             "of a volume selects one instance.",
     .options = OPERATES | CLI_BIT(CLI_ACCEPT_SIZE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_operate},
    {.name = "volume backups",
     .arguments = "[APP|GROUP]",
     .summary = "show backups, their proofs, and running operations",
     .text = "With an argument, the command also lists each backup with its id.",
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_backups},
    {.name = "volume verify",
     .arguments = "APP|VOLUME",
     .summary = "prove the last backup with a trial restore",
     .text = "The backup is restored into a scratch directory, on another host if there "
             "is one. Then the app's backup.verify.cmd runs on that copy. The app keeps "
             "running.",
     .options = OPERATES | CLI_BIT(CLI_FROM_BACKUP) | CLI_BIT(CLI_AT_NODE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_operate},
    {.name = "volume restore",
     .arguments = "VOLUME [APP]",
     .summary = "give an app the data of a backup, or kept data",
     .text =
         "VOLUME is the id of a kept volume, or the id of the deleted app. APP must "
         "exist, and is by default the app that had the volume. It gets an instance "
         "with the data, on the host that keeps it. If that instance replaces another "
         "one, the other one's data is kept in turn.\n"
         "\n"
         "With --backup, name only the app, or a volume of one of its instances. The "
         "data can go to any host, and the command waits for it. The replaced data is "
         "kept.\n"
         "\n"
         "  muster volume restore shop/db\n"
         "  muster volume restore shop/db --backup=latest",
     .options = CLI_BIT(CLI_INSTEAD_OF) | CLI_BIT(CLI_AT_NODE) |
                CLI_BIT(CLI_FROM_BACKUP) | CLI_BIT(CLI_FORCE_MOVE) |
                CLI_BIT(CLI_EMPTY_REST) | OPERATES,
     .least = 1,
     .most = 2,
     .first = CLI_APP,
     .run = cli_volume_restore},
    {.name = "volume move",
     .arguments = "APP|VOLUME",
     .summary = "move an instance to another host, with its data",
     .text = "The data is copied while the instance runs. It stops only for the last "
             "changes. The old host keeps its copy for a while. If the app has several "
             "instances, name one by the id of a volume.\n"
             "\n"
             "  muster volume move shop/db --to=host-02",
     .options = OPERATES | CLI_BIT(CLI_TO_NODE) | CLI_BIT(CLI_FORCE_MOVE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_operate},
    {.name = "volume cancel",
     .arguments = "APP|ID",
     .summary = "stop a running backup, trial restore, restore or move",
     .text = "The instance goes on with the data that it had. If it is too late for "
             "that and the instance is down, the command fails and names the way back.",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_cancel},
    {.name = "volume copy",
     .arguments = "FROM TO",
     .summary = "copy files into a persistent volume, or out of it",
     .text = "One side is a local path, and the other is APP:VOLUME[/PATH]. Owners, "
             "modes and links are kept. No task may use a volume that gets files. A copy "
             "out needs a new or empty folder.\n"
             "\n"
             "  muster volume copy --replace ./pgdata shop/db:data\n"
             "  muster volume copy shop/db:data ./saved",
     .options = CLI_BIT(CLI_REPLACE_CONTENT) | CLI_BIT(CLI_ON_NODE),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .run = cli_volume_copy},
    {.name = "volume delete",
     .arguments = "VOLUME",
     .summary = "destroy a volume that no task uses, with its data",
     .text = "Nothing is kept. In a terminal, the command asks first.",
     .options = CLI_BIT(CLI_YES) | CLI_BIT(CLI_ON_NODE),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_volume_delete},
    {.name = "image push",
     .arguments = "IMAGE [APP]",
     .summary = "send an image of this machine to the masters, and print its name",
     .text = "Docker or Podman must have IMAGE. Only the layers that the masters lack "
             "are sent. The apps and jobs in the group of APP may use the image. By "
             "default, APP is the image's own name, in the root group. With --force, the "
             "image may be for another platform than the leading master's.\n"
             "\n"
             "  muster image push web:dev shop/web",
     .options = CLI_BIT(CLI_TIMEOUT) | CLI_BIT(CLI_FORCE),
     .least = 1,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_APP,
     .run = cli_image_push},
    {.name = "image list",
     .arguments = "[APP|GROUP]",
     .summary = "list the images that the masters keep, and the apps that use them",
     .most = 1,
     .first = CLI_APP,
     .run = cli_image_list},
    {.name = "image delete",
     .arguments = "NAME@DIGEST",
     .summary = "delete an image of the masters that nothing runs",
     .text = "The start of the digest is enough. A rollback to a version with this image "
             "is then refused.",
     .least = 1,
     .most = 1,
     .first = CLI_PUSHED,
     .run = cli_image_delete},
    {.name = "orphan list",
     .arguments = "",
     .summary = "list the tasks and volumes that the registry has never known",
     .text = "Orphans are left when the masters' state is lost, or when an older state "
             "is restored. An app takes its orphans back if it has room for them.",
     .run = cli_orphan_list},
    {.name = "orphan delete",
     .arguments = "ID|/APP...",
     .summary = "kill orphaned tasks, and delete orphaned volumes",
     .text = "An app or group, written with its leading slash, stands for all its "
             "orphans. A task ends together with its volumes.\n"
             "\n"
             "  muster orphan delete /shop/db\n"
             "  muster orphan delete --yes /",
     .options = CLI_BIT(CLI_YES),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .run = cli_orphan_delete},
    {.name = "deployment list",
     .arguments = "",
     .summary = "list the running deployments, and what they wait for",
     .run = cli_deployment_list},
    {.name = "deployment promote",
     .arguments = "DEPLOYMENT|APP",
     .summary = "accept the canaries of a release, or go on with a paused one",
     .text = "The old instances are then replaced. To go back instead, cancel the "
             "deployment.",
     .options = CLI_DEPLOYS & ~CLI_BIT(CLI_FORCE),
     .least = 1,
     .most = 1,
     .first = CLI_DEPLOYMENT,
     .run = cli_deployment_promote},
    {.name = "deployment cancel",
     .arguments = "DEPLOYMENT|APP",
     .summary = "cancel a deployment, and go back to the state before it",
     .text = "Apps that the deployment has created are deleted. If they have volumes, or "
             "other apps depend on them, the command asks in a terminal. With --force, "
             "all apps stay as they are now.",
     .options = CLI_DEPLOYS | CLI_BIT(CLI_YES),
     .least = 1,
     .most = 1,
     .first = CLI_DEPLOYMENT,
     .run = cli_deployment_cancel},
    {.name = "history",
     .arguments = "[APP|GROUP]",
     .summary = "list who changed what, releases, ended tasks and lost hosts",
     .text = "The history outlives restarts and failovers, and includes deleted apps.\n"
             "\n"
             "  muster history shop --since=7d --user=alice",
     .options = READS_HISTORY | CLI_BIT(CLI_BY_USER),
     .most = 1,
     .first = CLI_APP,
     .run = cli_history},
    {.name = "events",
     .arguments = "[APP]",
     .summary = "print what happens in the cluster, live",
     .text = "With --json, each line is one event.",
     .most = 1,
     .first = CLI_APP,
     .run = cli_events},
    {.name = "alert add",
     .arguments = "NAME",
     .summary = "name a receiver of alerts, or replace it",
     .text = "The URL is a secret, so it comes from a file, and nobody can read it back. "
             "For mail, it is smtp://HOST:587 or smtps://HOST.\n"
             "\n"
             "  muster alert add team --kind=slack --url-file=slack-url\n"
             "  muster alert add shop --kind=ntfy --url-file=topic-url --apps=/shop",
     .options = CLI_BIT(CLI_ALERT_KIND) | CLI_BIT(CLI_ALERT_URL) |
                CLI_BIT(CLI_ALERT_APPS) | CLI_BIT(CLI_ALERT_FROM) |
                CLI_BIT(CLI_ALERT_TO) | CLI_BIT(CLI_ALERT_USER) |
                CLI_BIT(CLI_ALERT_PASSWORD) | CLI_BIT(CLI_ALERT_TRUST),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_alert_add},
    {.name = "alert list",
     .arguments = "",
     .summary = "list the receivers, the alerts and the muted apps",
     .run = cli_alert_list},
    {.name = "alert test",
     .arguments = "NAME",
     .summary = "send a test message to a receiver",
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_alert_test},
    {.name = "alert mute",
     .arguments = "APP",
     .summary = "send no new alerts of an app for a while",
     .options = CLI_BIT(CLI_ALERT_FOR),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_alert_mute},
    {.name = "alert unmute",
     .arguments = "APP",
     .summary = "send the alerts of an app again",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_alert_mute},
    {.name = "alert remove",
     .arguments = "NAME",
     .summary = "remove a receiver of alerts",
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_alert_remove},
    {.name = "https enable",
     .arguments = "",
     .summary = "get and renew a certificate for each host name of the apps",
     .text = "With this command you accept the CA's terms of service.",
     .options = CLI_BIT(CLI_HTTPS_EMAIL) | CLI_BIT(CLI_HTTPS_DIRECTORY) |
                CLI_BIT(CLI_HTTPS_STAGING) | CLI_BIT(CLI_HTTPS_TRUST) |
                CLI_BIT(CLI_HTTPS_EAB),
     .run = cli_https_change},
    {.name = "https disable",
     .arguments = "",
     .summary = "stop ordering certificates, and stop serving them",
     .options = CLI_BIT(CLI_YES),
     .run = cli_https_change},
    {.name = "https dns",
     .arguments = "ZONE",
     .summary = "prove a zone's names through its DNS, as wildcards need",
     .text = "Providers: cloudflare, desec, digitalocean, exec, gandiv5, godaddy, "
             "hetzner, infomaniak, ionos, netcup, ovh, pdns, rfc2136, route53.",
     .options = CLI_BIT(CLI_HTTPS_PROVIDER) | CLI_BIT(CLI_HTTPS_LOGIN) |
                CLI_BIT(CLI_HTTPS_REMOVE),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_https_change},
    {.name = "https console",
     .arguments = "NAME",
     .summary = "serve Muster's page and API at a host name of the gateways",
     .options = CLI_BIT(CLI_HTTPS_REMOVE),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_https_change},
    {.name = "certificate list",
     .arguments = "",
     .summary = "list the certificates, and say why one is missing",
     .run = cli_certificate_list},
    {.name = "certificate renew",
     .arguments = "NAME",
     .summary = "order a certificate now",
     .options = CLI_BIT(CLI_HTTPS_UNCHECKED),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_https_change},
    {.name = "certificate set",
     .arguments = "NAME FILE|-",
     .summary = "serve your own certificate, from a PEM file with chain and key",
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_FILE,
     .run = cli_https_change},
    {.name = "certificate remove",
     .arguments = "NAME",
     .summary = "remove your own certificate",
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_https_change},
    {.name = "backup save",
     .arguments = "FILE",
     .summary = "write the whole state of the cluster to a file",
     .text = "The file contains the apps' environment variables, which may include "
             "passwords. Only you can read it. It contains neither the data of volumes "
             "nor the key of its encrypted secrets.",
     .least = 1,
     .most = 1,
     .first = CLI_FILE,
     .run = cli_backup_save},
    {.name = "backup restore",
     .arguments = "FILE",
     .summary = "give the cluster the state that a backup holds",
     .text = "Running tasks keep running. A cluster that has apps or settings is "
             "restored only with --replace, and loses those that the file lacks.\n"
             "\n"
             "  muster backup restore --dry-run cluster.backup\n"
             "  muster backup restore --replace cluster.backup",
     .options = CLI_BIT(CLI_YES) | CLI_BIT(CLI_DRY_RUN) | CLI_BIT(CLI_REPLACE),
     .least = 1,
     .most = 1,
     .first = CLI_FILE,
     .run = cli_backup_restore},
    {.name = "backup recover",
     .arguments = "URL",
     .summary = "bring a lost cluster back from a target",
     .text = "Run it in a new cluster. It restores apps, jobs, secrets and pushed "
             "images. 'muster volume restore' then brings the data of each app.\n"
             "\n"
             "  muster backup recover /mnt/backups --password-file=password --gone",
     .options = CLI_BIT(CLI_LOGIN_FILE) | CLI_BIT(CLI_PASSWORD_FILE) |
                CLI_BIT(CLI_SAVE_ID) | CLI_BIT(CLI_ALL_GONE) | CLI_BIT(CLI_REPLACE) |
                CLI_BIT(CLI_YES),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_backup_recover},
    {.name = "backup target",
     .arguments = "add|list|remove [NAME [URL]]",
     .summary = "add, list or remove the places for backups",
     .text =
         "'add' tests the target, and saves the cluster there. For a new target, it "
         "prints a password once. Keep that outside the cluster. Repeat 'add' to replace "
         "the login. A directory must be mounted on every host. 'remove' deletes no "
         "backup.\n"
         "\n"
         "  muster backup target add nas /mnt/backups\n"
         "  muster backup target add box sftp:me@example.com:muster --login=id_ed25519\n"
         "  muster backup target add s3 s3:https://example.com/bucket --login=keys",
     .options =
         CLI_BIT(CLI_LOGIN_FILE) | CLI_BIT(CLI_PASSWORD_FILE) | CLI_BIT(CLI_REPLACE_URL),
     .least = 1,
     .most = 3,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .run = cli_backup_target},
    {.name = "convert",
     .arguments = "",
     .summary = "print a Compose file as the definition of a group",
     .text =
         "Without -f, it reads compose.yaml and compose.override.yaml of this folder. "
         "It prints YAML, needs no cluster, and warns of each key that has no effect.\n"
         "\n"
         "  muster convert -f compose.yaml -f production.yaml --name shop > shop.yaml",
     .options = CLI_BIT(CLI_SOURCE) | CLI_BIT(CLI_NAME) | CLI_BIT(CLI_ENV_FILE) |
                CLI_BIT(CLI_PROFILE) | CLI_BIT(CLI_NETWORK) | CLI_BIT(CLI_MOVED_PORT),
     .is_local = true,
     .run = cli_convert},
    {.name = "export",
     .arguments = "[FILE]",
     .summary = "write all apps, jobs and groups to a file, or to standard output",
     .text = "The file contains the apps' environment variables, which may include "
             "passwords. Only you can read it.",
     .most = 1,
     .first = CLI_FILE,
     .run = cli_export},
    {.name = "import",
     .arguments = "FILE|-|URL",
     .summary = "create apps and jobs from an export, Marathon, Metronome or Chronos",
     .text = "It first shows what it will do, and what Muster does differently from "
             "Marathon. Apps that exist stay as they are.\n"
             "\n"
             "A move (--move or --move-back) keeps each app at its number of healthy "
             "instances. It continues "
             "only while the command is running. After Ctrl-C or --timeout, repeat it or "
             "move back.\n"
             "\n"
             "From Metronome or Chronos, schedules arrive disabled. --move disables each "
             "one there, and then enables it here.\n"
             "\n"
             "  muster import backup.json\n"
             "  muster import --dry-run http://old-marathon:8080\n"
             "  muster import --move --group=/shop http://old-marathon:8080\n"
             "  muster import --move-back --group=/shop http://old-marathon:8080",
     .options = CLI_DEPLOYS | CLI_BIT(CLI_YES) | CLI_BIT(CLI_DRY_RUN) |
                CLI_BIT(CLI_REPLACE) | CLI_BIT(CLI_SUSPENDED) | CLI_BIT(CLI_GROUP) |
                CLI_BIT(CLI_MOVE) | CLI_BIT(CLI_MOVE_BACK) | CLI_BIT(CLI_SETTLE),
     .least = 1,
     .most = 1,
     .first = CLI_FILE,
     .run = cli_import},
    {.name = "completion",
     .arguments = "SHELL",
     .summary = "print the script that completes commands in bash, zsh or fish",
     .text = "The package installs these scripts. To try one:\n"
             "\n"
             "  source <(muster completion bash)",
     .least = 1,
     .most = CLI_ANY_NUMBER,
     /* The scripts call `muster completion words` with the user's command line.
      * has_program is true, because the options in that line are not options of this
      * command. */
     .first = CLI_SHELL,
     .has_program = true,
     .run = NULL},
#include "cli/people/rows.inc"
    {.name = "init",
     .arguments = "[NAME...]",
     .summary = "make this host the first master of a secure cluster",
     .text =
         "Writes certificates, credentials and flags. From then on, every request "
         "needs a password. Each NAME is an additional host name or address by which "
         "clients and other hosts reach this host. With --start, the command can be run "
         "again, and it also takes over a cluster with one master that runs already.",
     .options = CLI_BIT(CLI_DIR) | CLI_BIT(CLI_START) | CLI_BIT(CLI_ONE_PORT) |
                CLI_BIT(CLI_TIMEOUT),
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_init},
    {.name = "agent token",
     .arguments = "HOST",
     .summary = "invite a host to a secure cluster, as an agent",
     .text = "Prints the command to run on that host.",
     .options = CLI_BIT(CLI_DIR) | CLI_BIT(CLI_ADDRESS) | CLI_BIT(CLI_NO_GATEWAY),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_agent_token},
    {.name = "agent join",
     .arguments = "URL TOKEN",
     .summary = "make this host an agent of a secure cluster",
     .text = "In a cluster of 'muster init --start', this also starts the agent and "
             "waits for it, unless --dir is given. Run it again if it was interrupted.",
     .options = CLI_BIT(CLI_DIR) | CLI_BIT(CLI_TIMEOUT),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_agent_join},
    {.name = "master token",
     .arguments = "HOST",
     .summary = "invite a host to a secure cluster, as a master",
     .text = "Prints the command to run on that host. In a cluster of 'muster init "
             "--start', the first token starts ZooKeeper here, and restarts the master. "
             "Tasks keep running.",
     .options = CLI_BIT(CLI_DIR) | CLI_BIT(CLI_ADDRESS) | CLI_BIT(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_master_token},
    {.name = "master join",
     .arguments = "URL TOKEN",
     .summary = "make this host a master of a secure cluster",
     .text =
         "In a cluster of 'muster init --start', this also starts ZooKeeper, a master "
         "and an agent, and waits for them. The host may be an agent of the cluster "
         "already, or a master that was removed. Run it again if it was interrupted.",
     .options = CLI_BIT(CLI_DIR) | CLI_BIT(CLI_ADDRESS) | CLI_BIT(CLI_REPLACE_HOST) |
                CLI_BIT(CLI_TIMEOUT),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_master_join},
    {.name = "master list",
     .arguments = "",
     .summary = "list the masters, and say how many may fail",
     .text =
         "In a cluster of 'muster init --start', a master is joining, spare (it has no "
         "vote), voting, away or leaving, and the command needs no leader. In other "
         "clusters, a master is running or away.",
     .run = cli_master_list},
    {.name = "master remove",
     .arguments = "HOST",
     .summary = "take a master out of the cluster, and wait until that is done",
     .text = "HOST is a name or an address of 'muster master list', and may be dead. The "
             "command refuses unless a quorum is left. A spare master takes the free "
             "vote. The host's agent and its tasks stay.",
     .options = CLI_BIT(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_master_remove},
    {.name = "master one-port",
     .arguments = "on|off",
     .summary = "leave port 8080 to your apps, or take it back",
     .text = "Run it as root on a master of a cluster of 'muster init --start'. With "
             "'on', the page and all APIs are at port 5050 alone. The masters restart in "
             "turn, and tasks keep running. After an interruption, run it again.",
     .options = CLI_BIT(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_master_one_port},
    {.name = "master recover",
     .arguments = "",
     .summary = "go on with this master alone, after a majority of the masters is lost",
     .text =
         "Run it as root on a master that is left. Tasks keep running, but changes that "
         "only other masters had are gone. The command says what will happen, and "
         "asks. It refuses if a lost master answers, or if a quorum is left. After an "
         "interruption, run it again.\n"
         "\n"
         "  muster master recover --lose=host2,host3",
     .options = CLI_BIT(CLI_LOSE) | CLI_BIT(CLI_YES) | CLI_BIT(CLI_TIMEOUT),
     .is_local = true,
     .run = cli_master_recover},
    {.name = "help",
     .arguments = "[COMMAND...]",
     .summary = "show the help of a command",
     .most = CLI_ANY_NUMBER,
     .first = CLI_COMMAND,
     .rest = CLI_COMMAND},
    {.name = NULL},
};

const struct cli_command *cli_command_table(void)
{
    return table;
}

const struct cli_command *cli_command_find(const char *name)
{
    for (const struct cli_command *c = table; c->name != NULL; c++) {
        if (strcmp(c->name, name) == 0) {
            return c;
        }
    }
    return NULL;
}

bool cli_command_is_group(const char *word)
{
    size_t len = strlen(word);
    for (const struct cli_command *c = table; c->name != NULL; c++) {
        if (strncmp(c->name, word, len) == 0 && c->name[len] == ' ') {
            return true;
        }
    }
    return false;
}
