/* The commands for apps, jobs and tasks. */
#include "cli/table/areas.h"

#include "cli/apply/apply.h"
#include "cli/apply/diff.h"
#include "cli/commands/app_changes.h"
#include "cli/commands/app_views.h"
#include "cli/commands/cluster.h"
#include "cli/commands/exec.h"
#include "cli/commands/files.h"
#include "cli/forward/forward.h"
#include "cli/history/commands.h"
#include "cli/jobs/changes.h"
#include "cli/jobs/runs.h"
#include "cli/jobs/views.h"
#include "cli/logs/commands.h"
#include "cli/projects/commands.h"

#define DEFINES CLI_ENV, CLI_LABEL
#define RUNS                                                                             \
    CLI_DEPLOYS, DEFINES, CLI_NAME, CLI_INSTANCES, CLI_CPUS, CLI_MEM, CLI_PORT,          \
        CLI_VOLUME, CLI_IMAGE, CLI_NATIVE
#define APPLIES                                                                          \
    CLI_SOURCE, CLI_PRUNE, CLI_OWN_GROUP, CLI_NAME, CLI_ENV_FILE, CLI_PROFILE,           \
        CLI_NETWORK, CLI_MOVED_PORT, CLI_DROP_DEFAULTS, CLI_PREVIEW_EXPIRES,             \
        CLI_PREVIEW_KEEP, CLI_BUILD, CLI_NO_BUILD, CLI_NEW_ORIGIN, CLI_OVERWRITE_PATH
#define LOGS CLI_FOLLOW, CLI_TAIL, CLI_TIMESTAMPS, CLI_ONE_STREAM
#define DEFINES_JOB                                                                      \
    DEFINES, CLI_JOB_NAME, CLI_CPUS, CLI_MEM, CLI_IMAGE, CLI_LIKE, CLI_LIKE_VOLUMES,     \
        CLI_TIME_LIMIT, CLI_RETRIES
#define RUN_TEXT                                                                         \
    "The exit status is that of the task, or 125 if the run has failed in another way. " \
    "Ctrl-C stops the task, and a second Ctrl-C exits immediately. With --json, the "    \
    "run is printed when it finishes, and all of the task's output goes to standard "    \
    "error."
#define TASK_TEXT                                                                        \
    "TASK is a name such as web.3b7e11, an id, an id prefix, an app that has a single "  \
    "task, an instance with volumes such as 1.db or 1.shop/db, or POD:CONTAINER."

const struct cli_command cli_area_apps[] = {
    {.heading = "Deploy",
     .name = "status",
     .arguments = "",
     .summary = "show the leader, the agents, and any problems",
     .options = CLI_OPTIONS(CLI_DETAILS),
     .run = cli_status},
    {.name = "run",
     .arguments = "IMAGE|COMMAND [ARGUMENT...]",
     .summary = "start an app from an image or a command",
     .text = "The first argument is an image if it is the only argument, or if it has a "
             "tag or a path: redis, redis:7, acme/shop. Anything else is run as a "
             "command on the host. An argument that has spaces or begins with /, . or ~ "
             "is always a command. Use --image or --native to override these rules.\n\n"
             "A command on the host gets a free port in $PORT0, and must listen there. "
             "'muster app show' shows the port.\n\n"
             "  muster run redis:7\n"
             "  muster run --name web -n 3 -p 80 nginx\n"
             "  muster run 'python3 -m http.server $PORT0'\n"
             "  muster run --image debian sleep 1000\n"
             "  muster run 'while sleep 1; do date; done'",
     .options = CLI_OPTIONS(RUNS),
     /* --image alone is enough to run an app. */
     .least = 0,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .has_program = true,
     .run = cli_run_app},
    {.name = "diff",
     .arguments = "",
     .summary = "show what 'muster apply' would change",
     .text = "Shows each field that changes, which instances would restart, and whether "
             "the new ones would fit. Values that look like passwords are hidden. The "
             "command builds images, but does not push them. The exit status is 0 if "
             "nothing would change, and 7 otherwise.\n\n"
             "  muster diff -f deploy/",
     .options = CLI_OPTIONS(APPLIES, CLI_TIMEOUT, CLI_PLAN_GUARDS),
     .run = cli_diff},
    {.name = "apply",
     .arguments = "",
     .summary = "deploy the definitions in YAML or JSON files",
     .text = "-f names a file, a directory, or - for standard input. The files define "
             "apps, pods, jobs and groups completely: an omitted field is reset to its "
             "default. One deployment makes all changes, and the exit status is 0 only "
             "if it succeeds. With --timeout, the command first waits for a deployment "
             "that blocks the change. A waiting command never overwrites the changes of "
             "a 'muster apply' that started after it.\n\n"
             "  muster apply -f shop.yaml\n"
             "  muster apply -f deploy/ --prune --timeout=10m",
     .options = CLI_OPTIONS(APPLIES,
                            CLI_DEPLOYS,
                            CLI_EXPECT,
                            CLI_FEWER_PORTS,
                            VERB_REGISTRY_AUTH,
                            CLI_RELEASE_GUARDS,
                            GUARD_JOB_RUNS),
     .run = cli_apply},
    {.heading = "Apps",
     .name = "app list",
     .arguments = "[GROUP]",
     .summary = "list the apps and pods, with their state",
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_list},
    {.name = "app show",
     .arguments = "APP|PROJECT",
     .summary = "show an app: its definition, its tasks and its last failures",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_show_app_or_project},
    {.name = "app why",
     .arguments = "APP|PROJECT",
     .summary = "explain why an app is not running as it should",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_why_app_or_project},
    {.name = "app create",
     .arguments = "FILE|-",
     .summary = "create an app, a pod, a list of apps or a group from a file",
     .text = "Definitions use the format of Marathon's API. If FILE is -, the command "
             "reads standard input. An unknown field is an error if you run the command "
             "in a terminal, and only a warning in a script.\n\n"
             "  muster app create web.json\n"
             "  echo '{\"id\": \"web\", \"cmd\": \"sleep 100\"}' | muster app create -",
     .options = CLI_OPTIONS(CLI_DEPLOYS, CLI_REPLACE, CLI_CHANGE_GUARDS),
     .least = 1,
     .most = 1,
     .first = CLI_FILE,
     .run = cli_app_create},
    {.name = "app set",
     .arguments = "APP [KEY=VALUE...]",
     .summary = "change an app with a rolling update",
     .text = "A key is a field of the app's definition. Dots select nested fields, and "
             "[0] the first element of a list. A value may be JSON. A hyphen after the "
             "name of an environment variable or label removes it.\n\n"
             "  muster app set web cpus=0.5 mem=1GB\n"
             "  muster app set web image=nginx:1.25\n"
             "  muster app set web --env LEVEL=debug --env OLD-\n"
             "  muster app set web 'healthChecks[0].path=/health'\n"
             "  muster app set web upgradeStrategy.minimumHealthCapacity=0.5",
     .options = CLI_OPTIONS(CLI_DEPLOYS, DEFINES, CLI_CHANGE_GUARDS),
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
     .options = CLI_OPTIONS(CLI_DEPLOYS, CLI_CHANGE_GUARDS),
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_TEXT,
     .run = cli_app_scale},
    {.name = "app restart",
     .arguments = "APP|PROJECT",
     .summary = "restart all instances with a rolling update",
     .options = CLI_OPTIONS(CLI_DEPLOYS, CLI_CHANGE_GUARDS, GUARD_SUBPROJECTS),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_restart_app_or_project},
    {.name = "app stats",
     .arguments = "APP|PROJECT",
     .summary = "graph the requests, errors, CPU and memory of an app",
     .text = CLI_STATS_TEXT,
     .options = CLI_OPTIONS(CLI_STATS_SINCE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_app_stats},
    {.name = "app versions",
     .arguments = "APP|PROJECT",
     .summary = "list an app's versions, with their changes and results",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_versions_app_or_project},
    {.name = "app rollback",
     .arguments = "APP|PROJECT [VERSION]",
     .summary = "roll back to the last working version",
     .text =
         "VERSION is a number from 'muster app versions', or a version's timestamp. "
         "Without VERSION, each rollback selects the next older version, and skips "
         "releases that failed or were cancelled. A rollback replaces a release that is "
         "still in progress. It keeps the number of instances, the backup settings and "
         "the access restrictions. Secrets return to the values that the older version "
         "used. A project rolls back to a whole release, including its jobs and replica "
         "counts. A service that was added later is stopped, and keeps its volumes.",
     .options = CLI_OPTIONS(CLI_DEPLOYS, CLI_ROLLBACK_GUARDS),
     .least = 1,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_TEXT,
     .run = cli_rollback_app_or_project},
    {.name = "app delete",
     .arguments = "APP...",
     .summary = "stop apps and delete them",
     .text = "First lists the apps' volumes, with their hosts and sizes, and the apps "
             "that depend on the deleted ones. If there are any, it asks for "
             "confirmation in a terminal. In a script, the command does not ask.\n\n"
             "Agents keep the data of persistent volumes for their --volume_retention, "
             "and 'muster volume restore' restores it. Mesos "
             "agents destroy the data immediately. The command says whether the data is "
             "kept or destroyed.",
     .options = CLI_OPTIONS(CLI_DEPLOYS, CLI_YES),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_APP,
     .rest = CLI_APP,
     .run = cli_app_delete},
    {.name = "app logs",
     .arguments = "APP",
     .summary = "show the logs of an app or a project",
     .text = "With --follow, tasks that start later are shown too. If there are several "
             "tasks, each line begins with the name of its task.\n\n"
             "--grep and --since search running and stopped tasks on all hosts. They "
             "print the newest 1000 lines, or as many as --tail says.\n\n"
             "  muster app logs -f --tail=20 web\n"
             "  muster app logs web --grep='error|panic' --since=2h",
     .options = CLI_OPTIONS(LOGS, CLI_GREP, CLI_LOGS_SINCE, CLI_CONTEXT),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_logs_of_path},
    {.heading = "Jobs",
     .name = "job run",
     .arguments = "[--] COMMAND [ARGUMENT...]",
     .summary = "run a command once, and show its output",
     .text =
         "Multiple arguments are passed to the process unchanged. A single argument can "
         "be a shell command line. With --image alone, the image's own command runs.\n\n"
         "" RUN_TEXT "\n\n"
         "  muster job run -- uname -a\n"
         "  muster job run --image debian 'ls /etc | wc -l'\n"
         "  muster job run --name shop.migrate --like shop/web -- ./migrate --all",
     .options = CLI_OPTIONS(DEFINES_JOB, CLI_DETACH, VERB_INPUT),
     .most = CLI_ANY_NUMBER,
     .first = CLI_PROGRAM,
     .has_program = true,
     .run = cli_job_run},
    {.name = "job create",
     .arguments = "[--] COMMAND [ARGUMENT...]",
     .summary = "create a job that runs on a schedule or on demand",
     .text = "COMMAND works as in 'muster job run'. To set other fields of a job, write "
             "a file for 'muster apply'.\n\n"
             "  muster job create --name tidy --schedule '30 2 * * *' -- /opt/tidy",
     .options = CLI_OPTIONS(DEFINES_JOB, CLI_SCHEDULE, CLI_TIMEZONE, CLI_REPLACE),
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
     .summary = "show a job's definition, next five run times and last run",
     .text = "JOB is an id such as shop.backup, or a path such as /shop/backup.",
     .least = 1,
     .most = 1,
     .first = CLI_JOB,
     .run = cli_job_show},
    {.name = "job start",
     .arguments = "JOB",
     .summary = "run a stored job now, and show its output",
     .text = "The run starts even if another one is active.\n\n" RUN_TEXT,
     .options = CLI_OPTIONS(CLI_DETACH),
     .least = 1,
     .most = 1,
     .first = CLI_JOB,
     .run = cli_job_start},
    {.name = "job stop",
     .arguments = "JOB [RUN]",
     .summary = "stop the active runs of a job, or one of them",
     .text = "Waits until the runs have stopped. Stopped runs count as failed, and the "
             "schedule stays active. After --force, a task on an unreachable host may "
             "still run until that host returns.",
     .options = CLI_OPTIONS(CLI_FORCE_RUNS, CLI_DETACH),
     .least = 1,
     .most = 2,
     .first = CLI_JOB,
     .rest = CLI_TEXT,
     .run = cli_job_stop},
    {.name = "job runs",
     .arguments = "JOB",
     .summary = "list the runs of a job, including missed runs",
     .options = CLI_OPTIONS(CLI_LAST),
     .least = 1,
     .most = 1,
     .first = CLI_JOB,
     .run = cli_job_runs},
    {.name = "job logs",
     .arguments = "JOB [RUN]",
     .summary = "show the logs of a job's last run, or of a given run",
     .text = "The attempts of a run are shown in order. Ctrl-C does not stop the run.",
     .options = CLI_OPTIONS(LOGS),
     .least = 1,
     .most = 2,
     .first = CLI_JOB,
     .rest = CLI_TEXT,
     .run = cli_job_logs},
    {.name = "job delete",
     .arguments = "JOB...",
     .summary = "delete jobs, with their history",
     .text = "A job with an active run is deleted only with --force.",
     .options = CLI_OPTIONS(CLI_FORCE_RUNS),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_JOB,
     .rest = CLI_JOB,
     .run = cli_job_delete},
    {.heading = "Tasks",
     .name = "task list",
     .arguments = "[APP|GROUP]",
     .summary = "list the tasks, with their hosts and ports",
     .options = CLI_OPTIONS(CLI_READS_HISTORY, CLI_ENDED),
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
     .summary = "show the logs of a running or stopped task",
     .text = TASK_TEXT,
     .options = CLI_OPTIONS(LOGS),
     .least = 1,
     .most = 1,
     .first = CLI_TASK,
     .run = cli_logs_of_task},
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
     .summary = "run a command or a shell in a task's container",
     .text = "TASK is a name, an id, an id prefix, an app, an instance with volumes such "
             "as 1.db or 1.shop/db, or POD:CONTAINER. If there "
             "are several tasks, the first one is used.\n\n"
             "The exit status is that of the command, or 125 if it could not run.\n\n"
             "  muster task exec web\n"
             "  muster task exec web tar c /data > data.tar",
     .options = CLI_OPTIONS(CLI_INTERACTIVE, CLI_TTY, CLI_NO_TTY),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TASK,
     .has_program = true,
     .run = cli_task_exec},
    {.name = "task kill",
     .arguments = "TASK...",
     .summary = "kill tasks; their apps start replacements",
     .text = "An instance with persistent volumes starts again on the same host, with "
             "its data. If the host will never come back, discard the data with --wipe. "
             "Then the instance starts on another host.",
     /* The options of CLI_DEPLOYS matter only with --scale, because only --scale starts a
      * deployment. */
     .options = CLI_OPTIONS(CLI_SCALE, CLI_WIPE, CLI_DEPLOYS),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TASK,
     .rest = CLI_TASK,
     .run = cli_task_kill},
    {.name = "forward",
     .arguments = "APP|TASK [LOCAL:]PORT",
     .summary = "forward a local port to an app, through the master",
     .text = "PORT is a TCP port inside the task, and need not be published. The command "
             "listens on loopback only, on port LOCAL, which defaults to PORT. A LOCAL "
             "of 0 selects a free port. If the task is replaced, new connections go to "
             "its replacement. If the app has a primary instance, as a replicated "
             "database does, they prefer that instance. You need the same permission as "
             "'muster task exec'.\n\n"
             "  muster forward shop/db 5432\n"
             "  muster forward shop/web 8000:80",
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .run = cli_forward},
    {.name = NULL},
};
