/* The flags of Docker Compose that no other command has with the same meaning. option.h
 * and option.c include this table. A row has the members of struct cli_option_row. */
VERB_FLAG(VERB_PROJECT, "project-name", 'p', "NAME", CLI_TEXT,
          "The project name. Default: $COMPOSE_PROJECT_NAME, the file's 'name', or the "
          "directory name.")
VERB_FLAG(VERB_FOLDER, "project-directory", 0, "DIR", CLI_FILE,
          "The base directory for relative paths. Default: the directory of the first "
          "file.")
VERB_FLAG(VERB_ANSI, "ansi", 0, "WHEN", CLI_TEXT,
          "Colours: auto, always or never.")
VERB_FLAG(VERB_PROGRESS, "progress", 0, "HOW", CLI_TEXT,
          "auto, tty, plain or quiet. plain prints the whole log of each build.")
VERB_FLAG(VERB_COMPATIBILITY, "compatibility", 0, NULL, CLI_NOTHING,
          "Accepted for compatibility. Containers keep Muster's names.")
VERB_FLAG(VERB_DETACH, "detach", 'd', NULL, CLI_NOTHING,
          "Return once the new version is serving. The cluster keeps monitoring the "
          "release.")
VERB_FLAG(VERB_WAIT, "wait", 0, NULL, CLI_NOTHING,
          "Wait until the release is complete, including its monitoring period.")
VERB_FLAG(VERB_WAIT_TIMEOUT, "wait-timeout", 0, "SECONDS", CLI_COUNT,
          "Stop waiting after this time. The change continues.")
VERB_FLAG(VERB_REGISTRY_AUTH, "with-registry-auth", 0, NULL, CLI_NOTHING,
          "Store your 'docker login' credentials for the registries of the Compose "
          "project. All its pulls then use them.")
VERB_FLAG(VERB_NO_DEPS, "no-deps", 0, NULL, CLI_NOTHING,
          "Do not include the services' dependencies.")
VERB_FLAG(VERB_KEEP_DEPENDENTS, "no-deps", 0, NULL, CLI_NOTHING,
          "Do not restart the services that depend on these with 'restart: true'.")
VERB_FLAG(VERB_WITH_DEPS, "include-deps", 0, NULL, CLI_NOTHING,
          "Also include the services' dependencies.")
VERB_FLAG(VERB_BUILD_DEPS, "with-dependencies", 0, NULL, CLI_NOTHING,
          "Also include the services' dependencies.")
VERB_FLAG(VERB_ORPHANS, "remove-orphans", 0, NULL, CLI_NOTHING,
          "Remove the project's apps and jobs that are not in the Compose file. Their "
          "volumes are kept.")
VERB_FLAG(VERB_DOWN_ORPHANS, "remove-orphans", 0, NULL, CLI_NOTHING,
          "Include apps and jobs that are not in the Compose files. Their volumes are "
          "kept.")
VERB_FLAG(VERB_RECREATE, "force-recreate", 0, NULL, CLI_NOTHING,
          "Also restart the services that have not changed.")
VERB_FLAG(VERB_NO_RECREATE, "no-recreate", 0, NULL, CLI_NOTHING,
          "Do not recreate running services.")
VERB_FLAG(VERB_RENEW, "renew-anon-volumes", 'V', NULL, CLI_NOTHING,
          "Recreate the services with new anonymous volumes. The old volumes keep their "
          "data until 'muster volume delete'.")
VERB_FLAG(VERB_SCALE, "scale", 0, "SERVICE=N", CLI_TEXT,
          "Run N instances, overriding the Compose file. Can be repeated.")
VERB_FLAG(VERB_PULL, "pull", 0, "POLICY", CLI_TEXT,
          "Override pull_policy. always: check the image registry for newer images. "
          "missing: pull only new images. never: use only images that a host has, or "
          "build them.")
VERB_FLAG(VERB_POLICY, "policy", 0, "POLICY", CLI_TEXT,
          "missing: pull only images that are not on the host. Default: always.")
VERB_FLAG(VERB_QUIET_PULL, "quiet-pull", 0, NULL, CLI_NOTHING,
          "Accepted for compatibility. Layer progress is never printed.")
VERB_FLAG(VERB_QUIET_BUILD, "quiet-build", 0, NULL, CLI_NOTHING,
          "Do not print the progress of builds.")
VERB_FLAG(VERB_FORCE, "force", 0, NULL, CLI_NOTHING,
          "Skip the guards of the command that protect no data.")
VERB_FLAG(VERB_VERBOSE, "verbose", 0, NULL, CLI_NOTHING,
          "Print app IDs, versions and generated fields. 'up' also prints its plan, the "
          "uploaded files and notes on the Compose file.")
VERB_FLAG(VERB_DEPLOY, "deploy", 0, NULL, CLI_NOTHING,
          "With 'set': also deploy the value.")
VERB_FLAG(VERB_LIST_BACKUPS, "list", 0, NULL, CLI_NOTHING,
          "List the backups instead of creating one.")
VERB_FLAG(VERB_ALLOW_FROM, "allow-from", 0, "ADDRESS", CLI_TEXT,
          "Let this address or network through. Can be repeated.")
VERB_FLAG(VERB_PAGE, "page", 0, "FILE", CLI_FILE,
          "Respond with this HTML page of up to 8 KiB. Default: one line of text.")
VERB_FLAG(VERB_RETRY_AFTER, "retry-after", 0, "TIME", CLI_DURATION,
          "The value of the Retry-After header. Default: 5m.")
VERB_FLAG(VERB_VOLUMES, "volumes", 'v', NULL, CLI_NOTHING,
          "Remove the services with their named and anonymous volumes. Bind mounts stay.")
VERB_FLAG(VERB_REMOVE_PROJECT, "remove-project", 0, NULL, CLI_NOTHING,
          "Delete the whole project with all its data, including relative bind mounts.")
VERB_FLAG(VERB_KEEP_FILES, "keep-files", 0, NULL, CLI_NOTHING,
          "Restart with the deployed files, even if the local ones differ.")
VERB_FLAG(VERB_GRACE, "timeout", 't', "SECONDS", CLI_COUNT,
          "Kill the containers that this command stops after this time, instead of after "
          "their stop_grace_period.")
VERB_FLAG(VERB_ALL, "all", 'a', NULL, CLI_NOTHING,
          "Also list stopped items.")
VERB_FLAG(VERB_NAMES, "quiet", 'q', NULL, CLI_NOTHING,
          "Print only the ids.")
VERB_FLAG(VERB_QUIET, "quiet", 'q', NULL, CLI_NOTHING,
          "Print only errors.")
VERB_FLAG(VERB_FORMAT, "format", 0, "FORMAT", CLI_TEXT,
          "table, json, or a template such as {{.Name}}.")
VERB_FLAG(VERB_FILE_FORMAT, "format", 0, "FORMAT", CLI_TEXT,
          "yaml or json.")
VERB_FLAG(VERB_VERSION_FORMAT, "format", 'f', "FORMAT", CLI_TEXT,
          "pretty or json.")
VERB_FLAG(VERB_SHORT, "short", 0, NULL, CLI_NOTHING,
          "Print only the version number.")
VERB_FLAG(VERB_FILTER, "filter", 0, "KEY=VALUE", CLI_TEXT,
          "status=STATE for ps, and name=TEXT for ls.")
VERB_FLAG(VERB_STATUS, "status", 0, "STATE", CLI_TEXT,
          "Filter by state: running, created, restarting, removing, exited or unknown. "
          "Can be repeated.")
VERB_FLAG(VERB_NO_TRUNC, "no-trunc", 0, NULL, CLI_NOTHING,
          "Show image digests, and do not fit the table to the terminal.")
VERB_FLAG(VERB_SERVICES, "services", 0, NULL, CLI_NOTHING,
          "Print only the service names.")
VERB_FLAG(VERB_LIST_VOLUMES, "volumes", 0, NULL, CLI_NOTHING,
          "Print only the volume names.")
VERB_FLAG(VERB_NETWORKS, "networks", 0, NULL, CLI_NOTHING,
          "Print only the network names.")
VERB_FLAG(VERB_PROFILES, "profiles", 0, NULL, CLI_NOTHING,
          "Print only the profile names.")
VERB_FLAG(VERB_IMAGES, "images", 0, NULL, CLI_NOTHING,
          "Print only the image names.")
VERB_FLAG(VERB_OUTPUT, "output", 'o', "FILE", CLI_FILE,
          "Write to this file.")
VERB_FLAG(VERB_FOLLOW, "follow", 'f', NULL, CLI_NOTHING,
          "Follow the logs, including those of instances that start later, until the "
          "services have exited.")
VERB_FLAG(VERB_TAIL, "tail", 'n', "N", CLI_TEXT,
          "Begin with the last N lines of each instance. Default: all.")
VERB_FLAG(VERB_SINCE, "since", 0, "TIME", CLI_TEXT,
          "Show logs since this time, such as 1h30m or 2026-01-05T03:00:00Z.")
VERB_FLAG(VERB_UNTIL, "until", 0, "TIME", CLI_TEXT,
          "Show logs up to this time.")
VERB_FLAG(VERB_TIMESTAMPS, "timestamps", 0, NULL, CLI_NOTHING,
          "Show timestamps.")
VERB_FLAG(VERB_NO_COLOR, "no-color", 0, NULL, CLI_NOTHING,
          "Print no colours.")
VERB_FLAG(VERB_NO_PREFIX, "no-log-prefix", 0, NULL, CLI_NOTHING,
          "Do not prefix lines with the instance name.")
VERB_FLAG(VERB_INDEX, "index", 0, "N", CLI_COUNT,
          "The instance number. 1 is the oldest.")
VERB_FLAG(VERB_PROTOCOL, "protocol", 0, "PROTOCOL", CLI_TEXT,
          "tcp or udp. Default: tcp.")
VERB_FLAG(VERB_DOWN_PROJECT, "down-project", 0, NULL, CLI_NOTHING,
          "Afterwards stop the project as 'down' does.")
VERB_FLAG(VERB_ABORT_ON_EXIT, "abort-on-container-exit", 0, NULL, CLI_NOTHING,
          "Stop the services when one of them exits, and return its exit code.")
VERB_FLAG(VERB_ABORT_ON_FAILURE, "abort-on-container-failure", 0, NULL, CLI_NOTHING,
          "The same, but only for an exit code other than 0.")
VERB_FLAG(VERB_EXIT_CODE_FROM, "exit-code-from", 0, "SERVICE", CLI_TEXT,
          "Return the exit code of this service. Implies --abort-on-container-exit.")
VERB_FLAG(VERB_STOP_FIRST, "stop", 's', NULL, CLI_NOTHING,
          "Stop the services first.")
VERB_FLAG(VERB_ANONYMOUS, "volumes", 'v', NULL, CLI_NOTHING,
          "Fail if a service has an anonymous volume, which 'up -V' would replace.")
VERB_FLAG(VERB_NO_QUESTION, "force", 'f', NULL, CLI_NOTHING,
          "Accepted for compatibility. The command never asks.")
VERB_FLAG(VERB_USER, "user", 'u', "USER", CLI_TEXT,
          "Run as this user.")
VERB_FLAG(VERB_WORKDIR, "workdir", 'w', "DIR", CLI_TEXT,
          "The working directory inside the container.")
VERB_FLAG(VERB_NO_TTY, "no-TTY", 0, NULL, CLI_NOTHING,
          "The same as --no-tty.")
VERB_FLAG(VERB_RM, "rm", 0, NULL, CLI_NOTHING,
          "Remove the run when it exits. By default, it is removed after a week.")
VERB_FLAG(VERB_RUN_DETACH, "detach", 'd', NULL, CLI_NOTHING,
          "Run in the background, and print the run's id.")
VERB_FLAG(VERB_EXEC_DETACH, "detach", 'd', NULL, CLI_NOTHING,
          "Run the command in the background, and discard its output.")
VERB_FLAG(VERB_INPUT, "interactive", 'i', NULL, CLI_NOTHING,
          "Attach standard input. Requires --image.")
VERB_FLAG(VERB_RUN_NAME, "name", 0, "NAME", CLI_TEXT,
          "The last part of the job's name.")
VERB_FLAG(VERB_ENTRYPOINT, "entrypoint", 0, "COMMAND", CLI_TEXT,
          "Override the entrypoint. This also clears the service's command.")
VERB_FLAG(VERB_MOUNT, "volume", 'v', "SOURCE:PATH", CLI_TEXT,
          "Mount an additional volume, written as in 'volumes'. Can be repeated.")
VERB_FLAG(VERB_CAP_ADD, "cap-add", 0, "NAME", CLI_TEXT,
          "Add a capability. Can be repeated.")
VERB_FLAG(VERB_CAP_DROP, "cap-drop", 0, "NAME", CLI_TEXT,
          "Drop a capability. Can be repeated.")
VERB_FLAG(VERB_REPLACE_DATA, "replace", 0, NULL, CLI_NOTHING,
          "Replace volumes that already have data. Their hosts retain that data.")
VERB_FLAG(VERB_OLD_PROJECT, "from", 0, "PROJECT", CLI_TEXT,
          "The project's name in Docker Compose, if it differs from that in the cluster.")
VERB_FLAG(VERB_NO_BUILDABLE, "ignore-buildable", 0, NULL, CLI_NOTHING,
          "Skip services that have 'build'.")
VERB_FLAG(VERB_MAY_FAIL, "ignore-pull-failures", 0, NULL, CLI_NOTHING,
          "Succeed even if a pull fails.")
VERB_FLAG(VERB_BUILD_ARG, "build-arg", 0, "KEY=VALUE", CLI_TEXT,
          "Set a build argument. Can be repeated.")
VERB_FLAG(VERB_NO_CACHE, "no-cache", 0, NULL, CLI_NOTHING,
          "Do not use the builder's cache.")
VERB_FLAG(VERB_PULL_BASE, "pull", 0, NULL, CLI_NOTHING,
          "Pull newer versions of the base images.")
VERB_FLAG(VERB_ARCHIVE, "archive", 'a', NULL, CLI_NOTHING,
          "Preserve file ownership when copying to this machine.")
VERB_FLAG(VERB_FOLLOW_LINK, "follow-link", 'L', NULL, CLI_NOTHING,
          "Follow SOURCE if it is a symlink.")
VERB_FLAG(VERB_NO_INTERPOLATE, "no-interpolate", 0, NULL, CLI_NOTHING,
          "Leave variables and 'env_file' as they are written, and print the services of all profiles.")
VERB_FLAG(VERB_VARIABLES, "variables", 0, NULL, CLI_NOTHING,
          "Print only the variables that the files use, with their defaults.")
VERB_FLAG(VERB_PUSH, "push", 0, NULL, CLI_NOTHING,
          "Afterwards push the images as 'push' does.")
VERB_FLAG(VERB_SSH, "ssh", 0, "ID[=PATH]", CLI_TEXT,
          "Give the builds an SSH agent or key, such as 'default'. Can be repeated.")
VERB_FLAG(VERB_PUSH_MAY_FAIL, "ignore-push-failures", 0, NULL, CLI_NOTHING,
          "Succeed even if a push fails.")
VERB_FLAG(VERB_RMI, "rmi", 0, "WHICH", CLI_TEXT,
          "Also remove images from this machine. local: those that were built without an 'image' name. all: those of all services. The cluster keeps its copies.")
VERB_FLAG(VERB_NO_START, "no-start", 0, NULL, CLI_NOTHING,
          "Start nothing, as with 'create'.")
VERB_FLAG(VERB_NO_STREAM, "no-stream", 0, NULL, CLI_NOTHING,
          "Print the list once.")
VERB_FLAG(VERB_SIGNAL, "signal", 's', "SIGNAL", CLI_TEXT,
          "The signal to send, such as HUP. Default: KILL.")
