/* See local_images.h. */
#include "cli/compose/local_images.h"

#include <ctype.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/builder.h"
#include "containers/images/built.h"

/* ---- pushing ---- */

static int push_name(struct verb *v, const char *service, const char *name)
{
    if (verb_has(v, CLI_DRY_RUN)) {
        return verb_say_undone(v, service,
                               mu_arena_printf(&v->texts.arena, "push %s", name));
    }
    int status = cli_builder_push(v->s, name);
    if (status == CLI_DONE) {
        cli_say(v->s, "%s: pushed %s", service, name);
    }
    return verb_has(v, VERB_PUSH_MAY_FAIL) ? CLI_DONE : status;
}

int verb_push_services(struct verb *v, json_t *services)
{
    const char *name;
    const json_t *service;
    int status = CLI_DONE;
    json_object_foreach (services, name, service) {
        const json_t *build = json_object_get(service, "build");
        const json_t *tags = json_object_get(build, "tags");
        if (build == NULL || cli_text(service, "image")[0] == '\0') {
            cli_say(v->s, "%s: skipped, because a push needs 'build' and 'image'", name);
            continue;
        }
        status = push_name(v, name, cli_text(service, "image"));
        for (size_t i = 0; status == CLI_DONE && i < json_array_size(tags); i++) {
            status = push_name(v, name, json_string_value(json_array_get(tags, i)));
        }
        if (status != CLI_DONE) {
            break;
        }
    }
    return status;
}

int verb_push(struct verb *v)
{
    json_auto_t *services = verb_chosen_services(v, verb_has(v, VERB_WITH_DEPS));
    return verb_push_services(v, services);
}

/* ---- removing ---- */

static bool remove_tag(struct cli_session *s, const char *tag)
{
    mu_auto_free char *said =
        cli_builder_try(s, "Removing an image", json_pack("[sss]", "rmi", "--", tag));
    return said != NULL;
}

static void remove_local_image(struct verb *v, const char *name)
{
    json_auto_t *image = cli_builder_find(v->s, name);
    if (image == NULL) {
        return;
    }
    if (verb_has(v, CLI_DRY_RUN)) {
        cli_hint(v->s, "Would remove the image %s from this machine.", name);
        return;
    }
    /* The engine frees an image with its last name, and the build's marks are names. */
    size_t i;
    const json_t *tag;
    mu_auto_free char *own = mu_xasprintf(PLUG_PUSHED_HOST "%s/", v->group);
    json_array_foreach (json_object_get(image, "tags"), i, tag) {
        const char *text = json_string_value(tag);
        if (text != NULL && plug_image_is_mark(text) && cmp_begins(text, own)) {
            (void)remove_tag(v->s, text); /* the name below reports a failure */
        }
    }
    if (remove_tag(v->s, name)) {
        cli_hint(v->s, "Removed the image %s from this machine.", name);
    } else {
        cli_hint(v->s, "Warning: The image %s stays. 'docker rmi %s' shows why.", name,
                 name);
    }
}

/* The caller frees the result. */
static char *default_image_name(const char *project, const char *service)
{
    char *name = mu_xasprintf("%s-%s", project, service);
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    return name;
}

void verb_remove_local_images(struct verb *v)
{
    const char *name, *project = cli_text(json_object_get(v->outline, "config"), "name");
    const json_t *service;
    bool removes_all = strcmp(cli_value(&v->s->args, VERB_RMI), "all") == 0;
    json_auto_t *services = verb_chosen_services(v, false);
    json_object_foreach (services, name, service) {
        const char *image = cli_text(service, "image");
        if (image[0] == '\0') {
            mu_auto_free char *built = default_image_name(project, name);
            remove_local_image(v, built);
        } else if (removes_all) {
            remove_local_image(v, image);
        }
    }
}
