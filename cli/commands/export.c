/* See export.h. */
#include "cli/commands/export.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/collection.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/output_file.h"
#include "cli/session.h"

int cli_export(struct cli_session *s)
{
    json_t *root;
    int status = cli_get(s, "/v2/groups", &root);
    if (status != CLI_DONE) {
        return status;
    }
    struct cli_collection c;
    struct mu_error err;
    /* The export itself is `root`. The collection only checks the answer, and counts
     * what it holds. */
    if (cli_collection_read(root, &c, &err) < 0) {
        cli_error(s, "%s", err.text);
        cli_collection_release(&c);
        json_decref(root);
        return CLI_FAILED;
    }
    cli_collection_strip(root);
    const char *path = s->args.words.count == 0 ? "-" : s->args.words.v[0];
    /* Standard output is for pipes, so it gets only the JSON. */
    if (strcmp(path, "-") == 0) {
        cli_print_json(s, root);
    } else {
        char *text = json_dumps(root, JSON_INDENT(2));
        mu_auto_free char *whole = mu_xasprintf("%s\n", text);
        status = cli_write_file(s, path, whole, strlen(whole));
        free(text);
        json_decref(root);
        if (status == CLI_DONE) {
            size_t apps = json_array_size(c.apps), groups = json_array_size(c.groups);
            size_t pods = json_array_size(c.pods);
            mu_auto_free char *of_pods =
                pods == 0 ? mu_xstrdup("")
                          : mu_xasprintf(", %zu pod%s", pods, pods == 1 ? "" : "s");
            cli_say(s, "%s has %zu app%s%s and %zu group%s. 'muster import %s' reads it.",
                    path, apps, apps == 1 ? "" : "s", of_pods, groups,
                    groups == 1 ? "" : "s", path);
        }
    }
    cli_collection_release(&c);
    return status;
}
