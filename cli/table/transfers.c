/* The commands for saving, converting and importing. */
#include "cli/table/areas.h"

#include "cli/commands/backup.h"
#include "cli/commands/template.h"
#include "cli/commands/transfer.h"
#include "cli/masters/targets.h"
#include "cli/translate/compose.h"

const struct cli_command cli_area_transfers[] = {
    {.heading = "Cluster state (for app data, see 'volume')",
     .name = "backup save",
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
     .summary = "restore the cluster's state from a backup file",
     .text = "Running tasks keep running. A cluster that has apps or settings is "
             "restored only with --replace, and loses those that are not in the file.\n\n"
             "  muster backup restore --dry-run cluster.backup\n"
             "  muster backup restore --replace cluster.backup",
     .options = CLI_OPTIONS(CLI_YES, CLI_DRY_RUN, CLI_REPLACE),
     .least = 1,
     .most = 1,
     .first = CLI_FILE,
     .run = cli_backup_restore},
    {.name = "backup recover",
     .arguments = "URL",
     .summary = "recover a lost cluster from a backup target",
     .text =
         "Run this command in a new cluster. It restores apps, jobs, secrets and pushed "
         "images. Then restore each app's data with 'muster volume restore'.\n\n"
         "  muster backup recover /mnt/backups --password-file=password --gone",
     .options = CLI_OPTIONS(CLI_LOGIN_FILE,
                            CLI_PASSWORD_FILE,
                            CLI_SAVE_ID,
                            CLI_ALL_GONE,
                            CLI_REPLACE,
                            CLI_YES),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_backup_recover},
    {.name = "backup target",
     .arguments = "add|list|remove [NAME [URL]]",
     .summary = "add, list or remove backup targets",
     .text =
         "'add' tests the target, and saves the cluster's state there. For a new target, "
         "it prints the password that encrypts the backups, only once. Keep the password "
         "outside the cluster. Repeat 'add' to replace the credentials. If the target is "
         "a directory, it must be mounted on every host. 'remove' deletes no backup.\n\n"
         "  muster backup target add nas /mnt/backups\n"
         "  muster backup target add box sftp:me@example.com:muster --login=id_ed25519\n"
         "  muster backup target add s3 s3:https://example.com/bucket --login=keys",
     .options = CLI_OPTIONS(CLI_LOGIN_FILE, CLI_PASSWORD_FILE, CLI_REPLACE_URL),
     .least = 1,
     .most = 3,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .run = cli_backup_target},
    {.name = "convert",
     .arguments = "",
     .summary = "convert a Compose file to a group definition",
     .text =
         "Without -f, it reads compose.yaml and compose.override.yaml from the current "
         "directory. It prints YAML, needs no cluster, and warns about each key that has "
         "no effect.\n\n"
         "  muster convert -f compose.yaml -f production.yaml --name shop > shop.yaml",
     .options = CLI_OPTIONS(
         CLI_SOURCE, CLI_NAME, CLI_ENV_FILE, CLI_PROFILE, CLI_NETWORK, CLI_MOVED_PORT),
     .is_local = true,
     .run = cli_convert},
    {.name = "template",
     .arguments = "[NAME [DIRECTORY]]",
     .summary = "copy an included service, such as a database, into your project",
     .text = "Without arguments, it lists the templates. The template NAME is copied "
             "into DIRECTORY, which defaults to NAME. Other files in that directory are "
             "not changed. After an upgrade of Muster, run it with --overwrite, and "
             "review the changes with 'git diff'. The command needs no cluster.",
     .options = CLI_OPTIONS(CLI_OVERWRITE),
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_FILE,
     .is_local = true,
     .run = cli_template},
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
     .text =
         "First shows what it will do, and what Muster does differently from Marathon. "
         "Apps that exist stay as they are.\n\n"
         "A move (--move or --move-back) keeps each app at its number of healthy "
         "instances. It continues only while the command is running. After Ctrl-C or "
         "--timeout, run the command again to continue, or undo the move with "
         "--move-back.\n\n"
         "From Metronome or Chronos, schedules are imported disabled. --move disables "
         "each schedule in Metronome or Chronos, and then enables it in Muster.\n\n"
         "  muster import backup.json\n"
         "  muster import --dry-run http://old-marathon:8080\n"
         "  muster import --move --group=/shop http://old-marathon:8080\n"
         "  muster import --move-back --group=/shop http://old-marathon:8080",
     .options = CLI_OPTIONS(CLI_DEPLOYS,
                            CLI_YES,
                            CLI_DRY_RUN,
                            CLI_REPLACE,
                            CLI_SUSPENDED,
                            CLI_GROUP,
                            CLI_MOVE,
                            CLI_MOVE_BACK,
                            CLI_SETTLE,
                            CLI_CHANGE_GUARDS),
     .least = 1,
     .most = 1,
     .first = CLI_FILE,
     .run = cli_import},
    {.name = NULL},
};
