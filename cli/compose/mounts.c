/* See mounts.h. */
#include "cli/compose/mounts.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/volumes/ends.h"
#include "cli/volumes/selection.h"

/* `source` is "VOLUME[/PATH]", where PATH may be ".". */
static void describe_data(const struct cli_selection *selection,
                          const json_t *app,
                          const char *source,
                          json_t *mount)
{
    mu_auto_free char *first = mu_xstrndup(source, strcspn(source, "/"));
    const char *below =
        strcmp(source + strlen(first), "/.") == 0 ? "" : source + strlen(first);
    const json_t *loan =
        cli_find(json_object_get(app, "borrows"), "containerPath", first);
    const char *owner = loan != NULL ? cli_text(loan, "app") : cli_text(app, "id");
    const char *volume = loan != NULL ? cli_text(loan, "volume") : first;
    size_t i;
    json_t *row, *copies = json_array();
    json_array_foreach (selection->rows, i, row) {
        if (cli_is_volume(row, owner, volume)) {
            (void)json_array_append(copies, row);
        }
    }
    (void)json_object_update_new(
        mount, json_pack("{ss ss+ so}", "path", below + (below[0] == '/'), "name",
                         cli_selection_name_in_file(selection, owner, volume),
                         cli_volume_has_one_file(volume) ? "" : below, "copies", copies));
}

int verb_mounts_read(struct verb *v, const char *service, json_t **out)
{
    const char *id = NULL;
    *out = json_array();
    CLI_AUTO_SELECTION selection = {0};
    json_auto_t *list = NULL;
    int status = verb_service_id(v, service, &id);
    status = status != CLI_DONE ? status : cli_get(v->s, "/muster/volumes", &list);
    status =
        status != CLI_DONE
            ? status
            : cli_selection_read(v->s, id, json_object_get(list, "volumes"), &selection);
    size_t i;
    const json_t *entry,
        *app = status == CLI_DONE ? cli_find(selection.apps, "id", id) : NULL;
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        entry) {
        const char *target = cli_text(entry, "containerPath"),
                   *source = cli_text(entry, "hostPath");
        if (target[0] != '/') {
            continue;
        }
        json_t *mount = json_pack("{ss sb}", "target", cmp_absolute(&v->texts, target),
                                  "readOnly", cli_is(entry, "mode", "RO"));
        if (source[0] != '/' && source[0] != '\0') {
            describe_data(&selection, app, source, mount);
        }
        (void)json_array_append_new(*out, mount);
    }
    return status;
}

/* The mount with the longest value of `field` that contains the path, or NULL. */
static const json_t *
find_innermost(const json_t *mounts, const char *field, const char *path)
{
    size_t i;
    const json_t *mount, *found = NULL;
    json_array_foreach (mounts, i, mount) {
        const char *own = cli_text(mount, field);
        if (strlen(own) > strlen(cli_text(found, field)) && cli_is_below(path, own)) {
            found = mount;
        }
    }
    return found;
}

const json_t *verb_mount_at(const json_t *mounts, const char *path)
{
    return find_innermost(mounts, "target", path);
}

bool verb_mounts_lie_in(const json_t *mounts, const char *directory)
{
    size_t i;
    const json_t *mount;
    bool lies = false;
    json_array_foreach (mounts, i, mount) {
        lies |= cli_is_below(cli_text(mount, "target"), directory) &&
                !cli_is(mount, "target", directory);
    }
    return lies;
}

size_t verb_mounts_replicas(const json_t *mounts)
{
    size_t i, most = 0;
    const json_t *mount;
    json_array_foreach (mounts, i, mount) {
        size_t count = json_array_size(json_object_get(mount, "copies"));
        most = count > most ? count : most;
    }
    return most;
}

const char *verb_mounts_translate(struct verb *v, const json_t *mounts, const char *path)
{
    const json_t *mount = path[0] == '.' ? find_innermost(mounts, "name", path) : NULL;
    return mount == NULL
               ? path
               : mu_arena_printf(&v->texts.arena, "%s%s", cli_text(mount, "target"),
                                 path + strlen(cli_text(mount, "name")));
}
