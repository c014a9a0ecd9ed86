/* See described.h. */
#include "cli/described.h"

#include "apps/compose/conventions.h"
#include "base/alloc.h"
#include "cli/fields.h"

const json_t *cli_description(const json_t *definition)
{
    const json_t *run = json_object_get(definition, "run");
    const json_t *description =
        json_object_get(run != NULL ? run : definition, "compose");
    return json_is_object(description) ? description : NULL;
}

bool cli_is_described(const json_t *definition)
{
    const json_t *description = cli_description(definition);
    return description != NULL && !json_is_true(json_object_get(description, "derived"));
}

bool cli_is_service(const json_t *definition)
{
    const json_t *description = cli_description(definition);
    if (description != NULL) {
        return json_object_get(description, "service") != NULL;
    }
    return cli_is(json_object_get(definition, "labels"), PLUG_LABEL_PORT_VARIABLES,
                  "false");
}

static bool has_mark(const json_t *definition, const char *field, const char *label)
{
    const json_t *description = cli_description(definition);
    if (description != NULL) {
        return json_is_true(json_object_get(description, field));
    }
    return json_object_get(json_object_get(definition, "labels"), label) != NULL;
}

bool cli_is_volume_owner(const json_t *definition)
{
    return has_mark(definition, "onlyVolumes", PLUG_LABEL_HOLDER);
}

bool cli_has_private_form(const json_t *definition)
{
    return has_mark(definition, "private", PLUG_LABEL_PRIVATE);
}

uint32_t cli_mount_kind(const json_t *mount)
{
    return plug_compose_word_value(plug_compose_kind_words(), cli_text(mount, "kind"));
}

uint32_t cli_volume_kind(const json_t *definition, const char *volume)
{
    const json_t *mount = cli_find(json_object_get(cli_description(definition), "mounts"),
                                   "volume", volume);
    return mount != NULL ? cli_mount_kind(mount) : plug_kind_of_made_name(volume);
}

uint32_t cli_volume_row_kind(const json_t *row)
{
    return json_object_get(row, "kind") != NULL
               ? cli_mount_kind(row)
               : cli_volume_kind(NULL, cli_text(row, "path"));
}

bool cli_volume_has_one_file(const char *volume)
{
    return plug_has_made_name(volume, PLUG_NAME_OF_FILE);
}

bool cli_volumes_are_of_one_mount(const char *a, const char *b)
{
    /* At least one of the two has a number behind the first name. */
    const char *dash = strrchr(a, '-');
    mu_auto_free char *first = mu_xstrndup(a, dash != NULL ? (size_t)(dash - a) : 0);
    return plug_has_made_name(a, PLUG_NAME_OF_ANONYMOUS) &&
           (plug_volume_number(b, a) > 0 ||
            (plug_has_made_name(first, PLUG_NAME_OF_ANONYMOUS) &&
             plug_volume_number(a, first) > 1 && plug_volume_number(b, first) > 0));
}
