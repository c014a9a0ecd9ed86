/* See readers.h. */
#include "cli/apply/readers.h"

#include <muster/task.h>

#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/projects/requests.h"
#include "cli/session.h"

static bool reads_changed_files(const struct cli_applying *a, const json_t *app)
{
    const struct cli_stack *stack = &a->sources.stack;
    const json_t *stored = cli_find(stack->cluster.apps, "id", cli_text(app, "id"));
    const char *label;
    const json_t *unused;
    bool reads = false;
    json_object_foreach (a->files.changed, label, unused) {
        const json_t *hash = json_object_get(json_object_get(stored, "labels"), label);
        size_t i;
        const json_t *folder;
        json_array_foreach (stack->folders, i, folder) {
            reads |= hash != NULL &&
                     json_equal(
                         hash, json_object_get(json_object_get(folder, "labels"), label));
        }
    }
    return reads && cli_integer(stored, "instances") > 0;
}

static void list_readers(const struct cli_applying *a, struct mu_strings *out)
{
    size_t i;
    const json_t *app;
    json_array_foreach (json_object_get(a->sources.stack.group, "apps"), i, app) {
        const json_t *change =
            cli_find(json_object_get(a->diff, "apps"), "id", cli_text(app, "id"));
        if (a->sources.stack.one_off == NULL && reads_changed_files(a, app) &&
            json_array_size(json_object_get(change, "replaces")) == 0) {
            mu_strings_add(out, cli_text(app, "id"));
        }
    }
}

void cli_readers_announce(const struct cli_applying *a)
{
    struct mu_strings readers = {0};
    list_readers(a, &readers);
    for (size_t i = 0; i < readers.count; i++) {
        cli_hint(a->s, "%s restarts to read these files.",
                 cli_service_name(a->s, readers.v[i]));
    }
    mu_strings_release(&readers);
}

int cli_readers_restart(const struct cli_applying *a)
{
    struct cli_session *s = a->s;
    struct mu_strings readers = {0};
    list_readers(a, &readers);
    /* Standard output has the result of the release. */
    const struct cli_session before = *s;
    s->out = s->err;
    s->wants_json = false;
    int status = readers.count > 0
                     ? cli_project_act(s, cli_text(a->sources.stack.group, "id"),
                                       "restart", &readers)
                     : CLI_DONE;
    s->out = before.out;
    s->wants_json = before.wants_json;
    mu_strings_release(&readers);
    return status;
}
