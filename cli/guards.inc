/* The flags that skip one guard each (guards.h). option.h and option.c include this table. */
GUARD_FLAG(GUARD_DEPLOYMENTS, "cancel-deployments",
           "Cancel running deployments that block the change.")
GUARD_FLAG(GUARD_DATA_LOSS, "allow-data-loss",
           "Continue even if a service loses data.")
GUARD_FLAG(GUARD_SHARED_DATA, "allow-shared-data",
           "Allow a second replica or service to write the same data.")
GUARD_FLAG(GUARD_DOCKER_ONLY, "allow-docker-only",
           "Accept a setting that needs Docker, even if no host with Docker can run the service or job.")
GUARD_FLAG(GUARD_MANUAL_SETTINGS, "drop-manual-settings",
           "Remove backups and domains that were added outside the file and conflict "
           "with it.")
GUARD_FLAG(GUARD_JOB_RUNS, "stop-job-runs",
           "Stop the active runs of the jobs to delete, instead of waiting for them.")
GUARD_FLAG(GUARD_EMPTY_VOLUMES, "allow-empty-volumes",
           "Roll back even if deleted volumes are recreated empty.")
GUARD_FLAG(GUARD_SUBPROJECTS, "allow-subprojects",
           "Also change the projects nested in this one.")
GUARD_FLAG(GUARD_SECRETS, "allow-missing-secrets",
           "Deploy even if a secret is not stored.")
GUARD_FLAG(GUARD_PLATFORM, "allow-other-platform",
           "Accept an image for another CPU architecture.")
GUARD_FLAG(GUARD_UNKNOWN_IMAGE, "allow-unknown-image",
           "Deploy an image that no host can inspect. The volumes that it declares are "
           "not persistent.")
GUARD_FLAG(GUARD_PULL, "ignore-pull-failures",
           "Keep the current image if a pull fails.")
GUARD_FLAG(GUARD_PORTS, "allow-closed-ports",
           "Deploy even if no gateway can open a published port.")
GUARD_FLAG(GUARD_PROJECT_NAME, "rename-project",
           "Accept another spelling of the project's name.")
GUARD_FLAG(GUARD_VOLUME_NAMES, "rename-volumes",
           "Accept a volume whose 'name' or 'driver_opts' conflicts with the stored data, even if a service then gets other data.")
GUARD_FLAG(GUARD_FILE_ROLLBACK, "no-file-rollback",
           "Replace mounted files even if the old ones cannot be saved for a rollback.")
