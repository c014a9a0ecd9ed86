/* See registry_auth.h. */
#include "cli/compose/stored/registry_auth.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "cli/commands/secrets.h"
#include "cli/compose/choice.h"
#include "cli/compose/digests.h"
#include "cli/compose/stored/docker_config.h"
#include "cli/exit_status.h"
#include "cli/session.h"
#include "containers/images/codec_credentials.h"
#include "containers/images/local.h"
#include "containers/images/pins.h"

/* The default name of a built image looks like a name on Docker Hub. */
static bool may_be_pulled(const struct cmp_apps *all, const char *image)
{
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        mu_auto_free char *built = mu_xasprintf("%s-%s", all->project, a->service->key);
        if (cmp_get(a->service, "build") != NULL && strcasecmp(image, built) == 0) {
            return false;
        }
    }
    return image[0] != '\0' && !plug_image_is_pushed(image) &&
           !plug_image_is_local(image);
}

/* Fill `found` with the "auths" for each secret. They are empty without credentials. */
static int
find_registry_auths(struct cli_session *s, const struct cmp_apps *all, json_t *found)
{
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        struct mu_error err;
        const char *image = cmp_image_name(a);
        mu_auto_free char *name = plug_registry_secret(all->group, image);
        if (a->is_left_out || json_object_get(found, name) != NULL ||
            !may_be_pulled(all, image)) {
            continue;
        }
        cmp_json_set(found, name, json_object());
        if (cmp_docker_config_read(image, json_object_get(found, name), &err) < 0) {
            cli_error(s, "%s", err.text);
            return CLI_FAILED;
        }
    }
    return CLI_DONE;
}

static int store_registry_auths(struct cli_session *s, const char *name, json_t *auths)
{
    const char *registry = json_object_iter_key(json_object_iter(auths));
    if (cli_has(&s->args, CLI_DRY_RUN)) {
        cli_hint(s, "A dry run neither stores nor uses your credentials for %s.",
                 registry);
        return CLI_DONE;
    }
    json_auto_t *config = json_pack("{sO}", "auths", auths);
    mu_auto_free char *text = json_dumps(config, JSON_COMPACT | JSON_SORT_KEYS);
    bool has_changed = false;
    int status = cli_secret_store(s, name, text, &has_changed);
    if (has_changed) {
        cli_hint(s, "Stored your credentials for %s.", registry);
    }
    return status;
}

void cmp_registry_auth_store(void *arg, const struct cmp_apps *all)
{
    struct cmp_choice *c = arg;
    if (c->status != CLI_DONE || cmp_has_failed(all->r)) {
        return;
    }
    if (!all->is_private) {
        cmp_error(
            all->r, NULL,
            "--with-registry-auth needs the private network. Add --network=private.");
        return;
    }
    const char *name;
    json_t *auths;
    json_auto_t *found = json_object();
    bool has_any = false;
    c->status = find_registry_auths(c->s, all, found);
    json_object_foreach (found, name, auths) {
        if (c->status == CLI_DONE && json_object_size(auths) > 0) {
            c->status = store_registry_auths(c->s, name, auths);
            has_any = true;
        }
    }
    if (c->status == CLI_DONE && !has_any) {
        cmp_warn(all->r, NULL,
                 "--with-registry-auth found no credentials for the registries of this "
                 "project. Run 'docker login' first.");
    }
    json_decref(mu_steal(&c->secret_names)); /* the list is out of date */
}
