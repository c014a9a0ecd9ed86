/* The commands for secrets, volumes and images. */
#include "cli/table/areas.h"

#include "cli/commands/orphans.h"
#include "cli/commands/secret_key.h"
#include "cli/commands/secrets.h"
#include "cli/commands/volumes.h"
#include "cli/images/commands.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/copy.h"
#include "cli/volumes/operations.h"

#define OPERATES CLI_DETACH, CLI_TIMEOUT

const struct cli_command cli_area_data[] = {
    {.heading = "Secrets, volumes and images",
     .name = "secret set",
     .arguments = "NAME [FILE|-]",
     .summary = "store a secret, and release it to the apps that use it",
     .text = "The value comes from the file or from standard input. In a terminal, the "
             "command asks for it. A single line of text is stored without its line end. "
             "Several lines and binary data are stored as they are.\n"
             "\n"
             "  muster secret set shop/db\n"
             "  openssl rand -hex 16 | muster secret set shop/db\n"
             "  muster secret set shop/tls.key server.key",
     .options = CLI_OPTIONS(CLI_DEPLOYS, CLI_DRY_RUN, CLI_EXACT, CLI_NEW_KEY),
     .least = 1,
     .most = 2,
     .first = CLI_SECRET,
     .rest = CLI_FILE,
     .run = cli_secret_set},
    {.name = "secret list",
     .arguments = "[APP|GROUP]",
     .summary = "list the names of the secrets, and the apps that use them",
     .most = 1,
     .first = CLI_APP,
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
     .options = CLI_OPTIONS(CLI_DIR, CLI_WITHOUT_TLS),
     .least = 1,
     .most = 2,
     .first = CLI_KEY_VERB,
     .rest = CLI_FILE,
     .is_local = true,
     .run = cli_secret_key},
    {.name = "volume list",
     .arguments = "[APP|PROJECT]",
     .summary = "list persistent volumes, and the kept data of deleted apps",
     .text = "Here and in backup, verify, restore and move, a Compose service also means "
             "the volumes that it shares. PROJECT:NAME means the volume with that key or "
             "relative path in the file.\n"
             "\n"
             "  muster volume list shop:./uploads",
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_list},
    {.name = "volume backup",
     .arguments = "APP|PROJECT|VOLUME",
     .summary = "save the volumes of an app now",
     .text = "The member 'backup' of the app's definition says where to, and how. The id "
             "of a volume selects one instance.",
     .options = CLI_OPTIONS(OPERATES, CLI_ACCEPT_SIZE),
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
     .arguments = "APP|PROJECT|VOLUME",
     .summary = "prove the last backup with a trial restore",
     .text = "The backup is restored into a scratch directory, on another host if there "
             "is one. Then the app's backup.verify.cmd runs on that copy. The app keeps "
             "running.",
     .options = CLI_OPTIONS(OPERATES, CLI_FROM_BACKUP, CLI_AT_NODE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_operate},
    {.name = "volume restore",
     .arguments = "VOLUME [APP]",
     .summary = "give an app the data of a backup, or kept data",
     .text =
         "VOLUME is the id of a kept volume, or the deleted app or project. APP must "
         "exist, and is by default the app that had the volume. It gets an instance "
         "with the data, on the host that keeps it. If that instance replaces another "
         "one, the other one's data is kept in turn.\n"
         "\n"
         "With --backup, name an app, a project or a volume. The data can "
         "go to any host, and the command waits for it. The replaced data is kept. With "
         "two apps or projects, the second gets the backup of the first.\n"
         "\n"
         "  muster volume restore shop staging --backup=latest\n"
         "  muster volume restore shop/db\n"
         "  muster volume restore shop/db --backup=latest",
     .options = CLI_OPTIONS(CLI_INSTEAD_OF,
                            CLI_AT_NODE,
                            CLI_FROM_BACKUP,
                            CLI_FORCE_MOVE,
                            CLI_EMPTY_REST,
                            OPERATES),
     .least = 1,
     .most = 2,
     .first = CLI_APP,
     .run = cli_volume_restore},
    {.name = "volume move",
     .arguments = "APP|PROJECT|VOLUME",
     .summary = "move an instance to another host, with its data",
     .text = "The data is copied while the instance runs. It stops only for the last "
             "changes. The old host keeps its copy for a while. If the app has several "
             "instances, name one by the id of a volume.\n"
             "\n"
             "  muster volume move shop/db --to=host-02",
     .options = CLI_OPTIONS(OPERATES, CLI_TO_NODE, CLI_FORCE_MOVE),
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
     .options = CLI_OPTIONS(CLI_REPLACE_CONTENT, CLI_ON_NODE),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .run = cli_volume_copy},
    {.name = "volume delete",
     .arguments = "VOLUME",
     .summary = "destroy a volume that no task uses, with its data",
     .text = "Nothing is kept. In a terminal, the command asks first.",
     .options = CLI_OPTIONS(CLI_YES, CLI_ON_NODE),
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
     .options = CLI_OPTIONS(CLI_TIMEOUT, CLI_FORCE, GUARD_PLATFORM),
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
     .arguments = "[APP|GROUP]",
     .summary = "list the tasks and volumes that the registry has never known",
     .text = "Orphans are left when the masters' state is lost, or when an older state "
             "is restored. An app takes its orphans back if it has room for them.",
     .most = 1,
     .first = CLI_APP,
     .run = cli_orphan_list},
    {.name = "orphan delete",
     .arguments = "ID|/APP...",
     .summary = "kill orphaned tasks, and delete orphaned volumes",
     .text = "An app or group, written with its leading slash, stands for all its "
             "orphans. A task ends together with its volumes.\n"
             "\n"
             "  muster orphan delete /shop/db\n"
             "  muster orphan delete --yes /",
     .options = CLI_OPTIONS(CLI_YES),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .run = cli_orphan_delete},
    {.name = NULL},
};
