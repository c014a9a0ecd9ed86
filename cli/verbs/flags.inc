/* The flags of Docker Compose that no other command has with the same meaning. option.h
 * and option.c include this table. A row has the members of struct cli_option_row. */
VERB_FLAG(VERB_PROJECT, "project-name", 'p', "NAME", CLI_TEXT,
          "The project. Default: $COMPOSE_PROJECT_NAME, the file's 'name', or its "
          "folder's.")
VERB_FLAG(VERB_FOLDER, "project-directory", 0, "DIR", CLI_FILE,
          "Where relative paths begin. Default: the folder of the first file.")
VERB_FLAG(VERB_ANSI, "ansi", 0, "WHEN", CLI_TEXT,
          "Colours: auto, always or never.")
VERB_FLAG(VERB_PROGRESS, "progress", 0, "HOW", CLI_TEXT,
          "auto, tty, plain or quiet.")
VERB_FLAG(VERB_DETACH, "detach", 'd', NULL, CLI_NOTHING,
          "Return when the new version serves. Its watch goes on in the cluster.")
VERB_FLAG(VERB_WAIT, "wait", 0, NULL, CLI_NOTHING,
          "Return when the change is done, with its watch.")
VERB_FLAG(VERB_WAIT_TIMEOUT, "wait-timeout", 0, "SECONDS", CLI_COUNT,
          "Stop waiting after this time. The change goes on.")
VERB_FLAG(VERB_REGISTRY_AUTH, "with-registry-auth", 0, NULL, CLI_NOTHING,
          "Store your 'docker login' credentials for the registries of the Compose "
          "project. All its pulls then use them.")
VERB_FLAG(VERB_NO_DEPS, "no-deps", 0, NULL, CLI_NOTHING,
          "Leave out the services that the named ones depend on.")
VERB_FLAG(VERB_WITH_DEPS, "include-deps", 0, NULL, CLI_NOTHING,
          "Add the services that the named ones depend on.")
VERB_FLAG(VERB_BUILD_DEPS, "with-dependencies", 0, NULL, CLI_NOTHING,
          "Add the services that the named ones depend on.")
VERB_FLAG(VERB_ORPHANS, "remove-orphans", 0, NULL, CLI_NOTHING,
          "Delete the project's apps and jobs that the file lacks.")
VERB_FLAG(VERB_DOWN_ORPHANS, "remove-orphans", 0, NULL, CLI_NOTHING,
          "Also take the apps and jobs that the files lack. Their volumes stay.")
VERB_FLAG(VERB_RECREATE, "force-recreate", 0, NULL, CLI_NOTHING,
          "Also restart the services that have not changed.")
VERB_FLAG(VERB_NO_RECREATE, "no-recreate", 0, NULL, CLI_NOTHING,
          "Change no service that runs.")
VERB_FLAG(VERB_SCALE, "scale", 0, "SERVICE=N", CLI_TEXT,
          "Run N instances, whatever the file says. Can be repeated.")
VERB_FLAG(VERB_PULL, "pull", 0, "POLICY", CLI_TEXT,
          "always: ask the registry for newer images. Default: missing.")
VERB_FLAG(VERB_POLICY, "policy", 0, "POLICY", CLI_TEXT,
          "missing: pull only what the host lacks. Default: always.")
VERB_FLAG(VERB_QUIET_PULL, "quiet-pull", 0, NULL, CLI_NOTHING,
          "As always, print no progress of layers.")
VERB_FLAG(VERB_FORCE, "force", 0, NULL, CLI_NOTHING,
          "Skip all guards of the command, including those against data loss.")
VERB_FLAG(VERB_VERBOSE, "verbose", 0, NULL, CLI_NOTHING,
          "Also print the plan, the uploaded files and notes on the Compose file.")
VERB_FLAG(VERB_LIST_BACKUPS, "list", 0, NULL, CLI_NOTHING,
          "List the backups instead of creating one.")
VERB_FLAG(VERB_VOLUMES, "volumes", 'v', NULL, CLI_NOTHING,
          "Remove the services with their named and anonymous volumes. Bind mounts stay.")
VERB_FLAG(VERB_REMOVE_PROJECT, "remove-project", 0, NULL, CLI_NOTHING,
          "Delete the whole project with all its data, including relative bind mounts.")
VERB_FLAG(VERB_KEEP_FILES, "keep-files", 0, NULL, CLI_NOTHING,
          "Restart with the deployed files, even if the local ones differ.")
VERB_FLAG(VERB_GRACE, "timeout", 't', "SECONDS", CLI_COUNT,
          "Refuse if a service has less time to end. Each keeps its stop_grace_period.")
VERB_FLAG(VERB_ALL, "all", 'a', NULL, CLI_NOTHING,
          "Also list what has stopped.")
VERB_FLAG(VERB_NAMES, "quiet", 'q', NULL, CLI_NOTHING,
          "Print only the ids.")
VERB_FLAG(VERB_QUIET, "quiet", 'q', NULL, CLI_NOTHING,
          "Print nothing, unless it fails.")
VERB_FLAG(VERB_FORMAT, "format", 0, "FORMAT", CLI_TEXT,
          "table, json, or a text with members such as {{.Name}}.")
VERB_FLAG(VERB_FILE_FORMAT, "format", 0, "FORMAT", CLI_TEXT,
          "yaml or json.")
VERB_FLAG(VERB_FILTER, "filter", 0, "KEY=VALUE", CLI_TEXT,
          "status=STATE for ps, and name=TEXT for ls.")
VERB_FLAG(VERB_STATUS, "status", 0, "STATE", CLI_TEXT,
          "Only running, created, restarting, removing, exited or unknown. Can be "
          "repeated.")
VERB_FLAG(VERB_NO_TRUNC, "no-trunc", 0, NULL, CLI_NOTHING,
          "Show image digests, and do not fit the table to the terminal.")
VERB_FLAG(VERB_SERVICES, "services", 0, NULL, CLI_NOTHING,
          "Print only the names of the services.")
VERB_FLAG(VERB_LIST_VOLUMES, "volumes", 0, NULL, CLI_NOTHING,
          "Print only the names of the volumes.")
VERB_FLAG(VERB_NETWORKS, "networks", 0, NULL, CLI_NOTHING,
          "Print only the names of the networks.")
VERB_FLAG(VERB_PROFILES, "profiles", 0, NULL, CLI_NOTHING,
          "Print only the names of the profiles.")
VERB_FLAG(VERB_IMAGES, "images", 0, NULL, CLI_NOTHING,
          "Print only the names of the images.")
VERB_FLAG(VERB_OUTPUT, "output", 'o', "FILE", CLI_FILE,
          "Write to this file.")
VERB_FLAG(VERB_FOLLOW, "follow", 'f', NULL, CLI_NOTHING,
          "Keep printing new output, also of later instances.")
VERB_FLAG(VERB_TAIL, "tail", 'n', "N", CLI_TEXT,
          "Begin with the last N lines of each instance. Default: all.")
VERB_FLAG(VERB_SINCE, "since", 0, "TIME", CLI_TEXT,
          "Only lines from this time on, such as 1h30m or 2026-01-05T03:00:00Z.")
VERB_FLAG(VERB_UNTIL, "until", 0, "TIME", CLI_TEXT,
          "Only lines up to this time.")
VERB_FLAG(VERB_TIMESTAMPS, "timestamps", 0, NULL, CLI_NOTHING,
          "Begin each line of output with its time.")
VERB_FLAG(VERB_NO_COLOR, "no-color", 0, NULL, CLI_NOTHING,
          "Print no colours.")
VERB_FLAG(VERB_NO_PREFIX, "no-log-prefix", 0, NULL, CLI_NOTHING,
          "Do not begin each line with its instance.")
VERB_FLAG(VERB_INDEX, "index", 0, "N", CLI_COUNT,
          "The instance, from 1 for the oldest.")
VERB_FLAG(VERB_USER, "user", 'u', "USER", CLI_TEXT,
          "Run as this user.")
VERB_FLAG(VERB_WORKDIR, "workdir", 'w', "DIR", CLI_TEXT,
          "Run in this folder of the container.")
VERB_FLAG(VERB_NO_TTY, "no-TTY", 0, NULL, CLI_NOTHING,
          "The same as --no-tty.")
VERB_FLAG(VERB_RM, "rm", 0, NULL, CLI_NOTHING,
          "Forget the run at its end. Default: after a week.")
VERB_FLAG(VERB_RUN_DETACH, "detach", 'd', NULL, CLI_NOTHING,
          "Print the id of the run, and return.")
VERB_FLAG(VERB_EXEC_DETACH, "detach", 'd', NULL, CLI_NOTHING,
          "Return when the command has started. Its output is dropped.")
VERB_FLAG(VERB_INPUT, "interactive", 'i', NULL, CLI_NOTHING,
          "Pass this command's input on. It needs --image.")
VERB_FLAG(VERB_RUN_NAME, "name", 0, "NAME", CLI_TEXT,
          "The end of the job's name.")
VERB_FLAG(VERB_ENTRYPOINT, "entrypoint", 0, "COMMAND", CLI_TEXT,
          "Replace the entrypoint, and with it the service's command.")
VERB_FLAG(VERB_MOUNT, "volume", 'v', "SOURCE:PATH", CLI_TEXT,
          "A further entry of 'volumes'. Can be repeated.")
VERB_FLAG(VERB_CAP_ADD, "cap-add", 0, "NAME", CLI_TEXT,
          "Add a capability. Can be repeated.")
VERB_FLAG(VERB_CAP_DROP, "cap-drop", 0, "NAME", CLI_TEXT,
          "Drop a capability. Can be repeated.")
VERB_FLAG(VERB_NO_BUILDABLE, "ignore-buildable", 0, NULL, CLI_NOTHING,
          "Leave out the services with 'build'.")
VERB_FLAG(VERB_MAY_FAIL, "ignore-pull-failures", 0, NULL, CLI_NOTHING,
          "Succeed although a pull fails.")
VERB_FLAG(VERB_BUILD_ARG, "build-arg", 0, "KEY=VALUE", CLI_TEXT,
          "An argument of the builds. Can be repeated.")
VERB_FLAG(VERB_NO_CACHE, "no-cache", 0, NULL, CLI_NOTHING,
          "Do not use the builder's cache.")
VERB_FLAG(VERB_PULL_BASE, "pull", 0, NULL, CLI_NOTHING,
          "Ask the registry for newer base images.")
VERB_FLAG(VERB_ARCHIVE, "archive", 'a', NULL, CLI_NOTHING,
          "Keep the owners in a copy to this machine.")
VERB_FLAG(VERB_FOLLOW_LINK, "follow-link", 'L', NULL, CLI_NOTHING,
          "If SOURCE is a link, copy what it leads to.")
