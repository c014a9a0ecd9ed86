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
     .summary = "store a secret, and redeploy the apps that use it",
     .text = "The value comes from the file or from standard input. In a terminal, the "
             "command asks for it. A single line of text is stored without its trailing "
             "newline. Several lines and binary data are stored as they are.\n\n"
             "  muster secret set shop/db\n"
             "  openssl rand -hex 16 | muster secret set shop/db\n"
             "  muster secret set shop/tls.key server.key",
     .options =
         CLI_OPTIONS(CLI_DEPLOYS, CLI_DRY_RUN, CLI_EXACT, CLI_NEW_KEY, GUARD_DATA_LOSS),
     .least = 1,
     .most = 2,
     .first = CLI_SECRET,
     .rest = CLI_FILE,
     .run = cli_secret_set},
    {.name = "secret list",
     .arguments = "[APP|GROUP]",
     .summary = "list the secret names, and the apps that use them",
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
     .summary = "manage the key that encrypts secrets",
     .text =
         "Run this command on a master. The key is the file secure/secrets.key in --dir, "
         "and all masters need the same one. 'muster init', 'muster master join' and "
         "'muster local' set up the key file. 'rotate' works from any host: it gives all "
         "masters a new key, and re-encrypts the secrets. Previous keys are kept so that "
         "older backups can be restored, and 'export' and 'import' include them.\n\n"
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
     .summary = "list persistent volumes, and the retained data of deleted apps",
     .text = "In 'muster volume' list, backup, verify, restore and move, naming a "
             "Compose service also selects the volumes that it shares. PROJECT:NAME "
             "selects the volume with that key or relative path in the Compose file.\n\n"
             "  muster volume list shop:./uploads",
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_list},
    {.name = "volume backup",
     .arguments = "APP|PROJECT|VOLUME",
     .summary = "back up the volumes of an app now",
     .text = "The field 'backup' of the app's definition sets where and how the data is "
             "backed up. To back up only one instance, give the id of its volume.",
     .options = CLI_OPTIONS(OPERATES, CLI_ACCEPT_SIZE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_operate},
    {.name = "volume backups",
     .arguments = "[APP|GROUP]",
     .summary = "show backups, test restores, and running operations",
     .text = "With an argument, the command also lists each backup with its id.",
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_backups},
    {.name = "volume forget",
     .arguments = "APP|PROJECT BACKUP",
     .summary = "destroy one backup, and free its space on the target",
     .text =
         "BACKUP is an id that 'muster volume backups' shows. The command asks for "
         "confirmation. The newest backup, the last one that has passed a test restore, "
         "and the one from before the data shrank also need --allow-data-loss.",
     .options = CLI_OPTIONS(OPERATES, CLI_YES, GUARD_DATA_LOSS),
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_TEXT,
     .run = cli_volume_forget},
    {.name = "volume verify",
     .arguments = "APP|PROJECT|VOLUME",
     .summary = "verify the last backup with a test restore",
     .text = "The backup is restored into a temporary directory, on another host if "
             "there is one. Then the app's backup.verify.cmd runs on that copy. The app "
             "keeps running.",
     .options = CLI_OPTIONS(OPERATES, CLI_FROM_BACKUP, CLI_AT_NODE),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_operate},
    {.name = "volume restore",
     .arguments = "VOLUME [APP]",
     .summary = "restore an app's data from a backup or a kept volume",
     .text =
         "VOLUME is the id of a volume that an agent has kept after its deletion, or "
         "the name of a deleted app or project. APP must exist, and defaults to the "
         "app that had the volume. APP gets an instance that uses the restored data, "
         "on the host that has the data. If that instance replaces another one, the "
         "replaced instance's data is also kept. The command waits until the services "
         "are ready.\n\n"
         "With --backup, name an app, a project or a volume. The data can be "
         "restored on any host. The replaced "
         "data is kept. If you name two apps or projects, the backup of the first is "
         "restored into the second.\n\n"
         "  muster volume restore shop staging --backup=latest\n"
         "  muster volume restore shop/db\n"
         "  muster volume restore shop/db --backup=latest",
     .options = CLI_OPTIONS(CLI_INSTEAD_OF,
                            CLI_AT_NODE,
                            CLI_FROM_BACKUP,
                            CLI_FORCE_MOVE,
                            GUARD_DATA_LOSS,
                            CLI_EMPTY_REST,
                            OPERATES),
     .least = 1,
     .most = 2,
     .first = CLI_APP,
     .run = cli_volume_restore},
    {.name = "volume move",
     .arguments = "APP|PROJECT|VOLUME",
     .summary = "move an instance to another host, with its data",
     .text = "The data is copied while the instance runs. The instance stops only while "
             "the last changes are copied. The old host keeps its copy for a while. If "
             "the app has several instances, select one by its volume id.\n\n"
             "  muster volume move shop/db --to=host-02",
     .options = CLI_OPTIONS(OPERATES, CLI_TO_NODE, CLI_FORCE_MOVE, GUARD_DATA_LOSS),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_operate},
    {.name = "volume cancel",
     .arguments = "APP|ID",
     .summary = "stop a running backup, test restore, restore or move",
     .text = "The instance continues with its previous data. If it is too late to return "
             "to that data and the instance is down, the command fails and explains how "
             "to recover.",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_volume_cancel},
    {.name = "volume copy",
     .arguments = "FROM TO",
     .summary = "copy files to or from a persistent volume",
     .text = "Either the source or the destination is a local path, and the other is "
             "PROJECT:VOLUME[/PATH] or APP:VOLUME[/PATH]. VOLUME is a key or a relative "
             "path of the Compose file. Owners, modes and links are kept. To copy into a "
             "volume, first stop the tasks that use it. To copy from a volume, name a "
             "new or empty directory.\n\n"
             "  muster volume copy --replace ./pgdata shop/db:data\n"
             "  muster volume copy shop:./uploads/2027 ./saved\n"
             "  muster volume copy --backup=latest shop:./uploads/logo.png ./saved",
     .options = CLI_OPTIONS(
         CLI_REPLACE_CONTENT, CLI_ON_NODE, CLI_FROM_BACKUP, CLI_REPLACED_FILES),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .run = cli_volume_copy},
    {.name = "volume delete",
     .arguments = "VOLUME",
     .summary = "destroy a volume that no task uses, with its data",
     .text = "No copy is kept. In a terminal, the command asks for confirmation.",
     .options = CLI_OPTIONS(CLI_YES, CLI_ON_NODE),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_volume_delete},
    {.name = "image push",
     .arguments = "IMAGE [APP]",
     .summary = "push a local image to the masters, and print its name",
     .text =
         "IMAGE must exist in your local Docker or Podman. Only missing layers are "
         "uploaded. The apps and jobs in the group of APP may use the image. By default, "
         "APP is the image's own name, in the root group. With --force, the image may be "
         "built for a different CPU architecture than that of the leading master.\n\n"
         "  muster image push web:dev shop/web",
     .options = CLI_OPTIONS(CLI_TIMEOUT, CLI_FORCE, GUARD_PLATFORM),
     .least = 1,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_APP,
     .run = cli_image_push},
    {.name = "image list",
     .arguments = "[APP|GROUP]",
     .summary = "list the pushed images, and the apps that use them",
     .most = 1,
     .first = CLI_APP,
     .run = cli_image_list},
    {.name = "image delete",
     .arguments = "NAME@DIGEST",
     .summary = "delete an unused image from the masters",
     .text = "A prefix of the digest is enough. A rollback to a version with this image "
             "is then refused.",
     .least = 1,
     .most = 1,
     .first = CLI_PUSHED,
     .run = cli_image_delete},
    {.name = "orphan list",
     .arguments = "[APP|GROUP]",
     .summary = "list tasks and volumes missing from the cluster's state",
     .text = "Orphans are left when the masters' state is lost, or when an older state "
             "is restored. An app takes its orphaned tasks and volumes back if it has "
             "fewer instances than it should.",
     .most = 1,
     .first = CLI_APP,
     .run = cli_orphan_list},
    {.name = "orphan delete",
     .arguments = "ID|/APP...",
     .summary = "kill orphaned tasks, and delete orphaned volumes",
     .text = "An app or group, written with its leading slash, selects all its orphans. "
             "A task is removed together with its volumes.\n\n"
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
