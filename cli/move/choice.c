/* See choice.h. */
#include "cli/move/choice.h"

#include <string.h>

#include "cli/fields.h"

static bool has_volume(const json_t *definition, const char *kind)
{
    /* Apps have their volumes in the container, and pods have them at the top. */
    const json_t *container = json_object_get(definition, "container");
    size_t i;
    json_t *volume;
    json_array_foreach (
        json_object_get(container != NULL ? container : definition, "volumes"), i,
        volume) {
        if (json_is_object(json_object_get(volume, kind))) {
            return true;
        }
    }
    return false;
}

/* Return true if the upgrade strategy stops all old instances before it starts a new
 * instance. People choose such a strategy for programs that must never run twice. */
static bool stops_first(const json_t *definition)
{
    const json_t *strategy = json_object_get(definition, "upgradeStrategy");
    if (strategy == NULL) {
        strategy = json_object_get(json_object_get(definition, "scheduling"), "upgrade");
    }
    const json_t *least = json_object_get(strategy, "minimumHealthCapacity");
    const json_t *over = json_object_get(strategy, "maximumOverCapacity");
    return json_is_number(least) && json_number_value(least) <= 0 &&
           json_is_number(over) && json_number_value(over) <= 0;
}

/* Return true if the app was changed in the source after it was imported. The definitions
 * cannot be compared, because Marathon and Muster write them in different forms. So
 * compare the times of the last changes. These times have the same format, so strcmp()
 * orders them. */
static bool is_outdated(const struct cli_choice_input *in, const char *id)
{
    const char *imported = cli_text(in->target->changed, id);
    return imported[0] != '\0' && strcmp(cli_text(in->source->changed, id), imported) > 0;
}

/* Return the reason why the app must stay, or NULL if it can move. */
static const char *
reason_to_stay(const struct cli_choice_input *in, const json_t *definition, bool is_pod)
{
    const char *id = cli_text(definition, "id");
    const json_t *labels = json_object_get(definition, "labels");
    if (has_volume(definition, "persistent")) {
        return "its data is in persistent volumes, which do not move";
    }
    if (has_volume(definition, "external")) {
        return "two clusters must not attach its external volume";
    }
    if (cli_is(labels, "MARATHON_SINGLE_INSTANCE_APP", "true") ||
        stops_first(definition)) {
        return "its definition forbids old and new instances at the same time";
    }
    if (in->is_back) {
        const json_t *present = is_pod ? in->target->pods : in->target->apps;
        return cli_find(present, "id", id) == NULL ? "the other cluster does not have it"
                                                   : NULL;
    }
    return !in->replaces && is_outdated(in, id)
               ? "it has changed in the other cluster since its import; --replace "
                 "imports the change"
               : NULL;
}

static void choose(const struct cli_choice_input *in, bool is_pod, struct cli_choice *out)
{
    size_t i;
    json_t *one;
    json_array_foreach (is_pod ? in->source->pods : in->source->apps, i, one) {
        const char *id = cli_text(one, "id");
        json_int_t instances = cli_collection_instances(one);
        /* Leave out refused apps here, because commands/transfer.c already reports
         * them. */
        if (instances == 0 || cli_find(in->refused, "id", id) != NULL) {
            continue;
        }
        const char *reason = reason_to_stay(in, one, is_pod);
        if (reason != NULL) {
            (void)json_array_append_new(
                out->staying, json_pack("{s:s, s:s}", "id", id, "reason", reason));
        } else {
            (void)json_array_append_new(out->moving,
                                        json_pack("{s:s, s:b, s:I}", "id", id, "pod",
                                                  is_pod, "instances", instances));
        }
    }
}

void cli_choice_make(const struct cli_choice_input *in, struct cli_choice *out)
{
    *out = (struct cli_choice){json_array(), json_array(), in->is_back};
    choose(in, false, out);
    choose(in, true, out);
}

void cli_choice_release(struct cli_choice *c)
{
    json_decref(c->moving);
    json_decref(c->staying);
    *c = (struct cli_choice){0};
}
