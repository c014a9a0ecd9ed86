/* See needs.h. */
#include "cli/needs.h"

#include <string.h>

#include "base/alloc.h"
#include "kit/texts.h"

const char *cli_needed_plugin(const char *command)
{
    static const struct {
        const char *name; /* of a command, or of a whole group */
        const char *plugin;
    } rows[] = {
        {"address", "extension_floating"},
        {"alert", "extension_alerts"},
        {"app logs", "extension_logs"},
        {"app stats", "extension_history"},
        {"approval", "extension_approvals"},
        {"backup recover", "extension_backups"},
        {"backup target", "extension_backups"},
        {"certificate", "extension_certificates"},
        {"credential", "extension_identities"},
        {"history", "extension_history"},
        {"https", "extension_certificates"},
        {"image", "extension_images"},
        {"job", "api_jobs"},
        {"login", "extension_people"},
        {"master remove", "extension_masters"},
        {"network", "api_services"},
        {"node stats", "extension_history"},
        {"secret", "api_secrets"},
        {"service", "api_services"},
        {"task logs", "extension_logs"},
        {"token", "extension_people"},
        {"user", "extension_people"},
        {"volume backup", "extension_backups"},
        {"volume backups", "extension_backups"},
        {"volume cancel", "extension_backups"},
        {"volume forget", "extension_backups"},
        {"volume move", "extension_backups"},
        {"volume restore", "extension_backups"},
        {"volume verify", "extension_backups"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        size_t len = strlen(rows[i].name);
        size_t own_len =
            strchr(rows[i].name, ' ') != NULL ? strlen(command) : strcspn(command, " ");
        if (own_len == len && memcmp(command, rows[i].name, len) == 0) {
            return rows[i].plugin;
        }
    }
    return NULL;
}

bool cli_sets_up_host(const char *command)
{
    static const char *const names[] = {"init", "agent token", "agent join",
                                        "master token", "master join"};
    return plug_is_among(command, names, MU_COUNT_OF(names));
}

bool cli_runs_on_host(const char *command)
{
    static const char *const names[] = {"master address", "master one-port",
                                        "master recover"};
    return cli_sets_up_host(command) || plug_is_among(command, names, MU_COUNT_OF(names));
}
