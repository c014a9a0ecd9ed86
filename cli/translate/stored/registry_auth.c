/* See registry_auth.h. */
#include "cli/translate/stored/registry_auth.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "cli/commands/secrets.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/translate/choice.h"
#include "cli/translate/digests.h"
#include "cli/translate/stored/docker_config.h"
#include "cli/translate/stored/login_rules.h"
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

static enum cmp_access access_of(const json_t *response, const char *key)
{
    if (cli_is(response, key, "accepted")) {
        return CMP_ACCEPTED;
    }
    if (cli_is(response, key, "refused")) {
        return CMP_REFUSED;
    }
    return cli_is(response, key, "not_found") ? CMP_NOT_FOUND : CMP_ACCESS_UNKNOWN;
}

struct login_tests {
    struct cmp_login_test v[CMP_SERVICES_MAX];
    size_t count;
    const char *doubt; /* why a test has proved nothing */
};

static int test_image(struct cli_session *s,
                      const struct cmp_apps *all,
                      const char *image,
                      const char *config,
                      struct login_tests *tests)
{
    struct cli_reply reply;
    json_auto_t *body = json_pack("{ssssss}", "project", all->group, "image", image,
                                  "docker_config", config);
    int status = cli_ask(s, "POST", "/muster/images/credentials/test", body, &reply);
    const struct cmp_login_test t = {access_of(reply.json, "anonymous"),
                                     access_of(reply.json, "given"),
                                     access_of(reply.json, "stored")};
    tests->v[tests->count++] = t;
    if (status != CLI_DONE) {
        /* cli_ask() has printed the error. */
    } else if (cli_reply_has_no_route(&reply)) {
        tests->doubt = "the leader lacks the extension 'images'";
    } else if (reply.status == 400) {
        tests->doubt = mu_arena_printf(&all->r->arena, "'%s' is no valid name", image);
    } else if (!cli_reply_is_good(&reply)) {
        cli_error(s, "Cannot test your credentials for %s. %s", image,
                  cli_text(reply.json, "message"));
        status = CLI_FAILED;
    } else if (t.given == CMP_NOT_FOUND && tests->doubt[0] == '\0') {
        tests->doubt = mu_arena_printf(&all->r->arena, "the registry has no %s", image);
    } else if (t.given == CMP_ACCESS_UNKNOWN) {
        tests->doubt = mu_arena_strdup(&all->r->arena, cli_text(reply.json, "reason"));
    }
    cli_reply_release(&reply);
    return status;
}

/* The services that the command leaves out depend on the credentials too. */
static int test_login(struct cli_session *s,
                      const struct cmp_apps *all,
                      const char *name,
                      const char *config,
                      struct login_tests *tests)
{
    json_auto_t *seen = json_object();
    int status = CLI_DONE;
    for (size_t i = 0;
         i < all->count && status == CLI_DONE && tests->count < CMP_SERVICES_MAX; i++) {
        const char *image = cmp_image_name(&all->v[i]);
        mu_auto_free char *secret = plug_registry_secret(all->group, image);
        if (strcmp(secret, name) == 0 && may_be_pulled(all, image) &&
            json_object_get(seen, image) == NULL) {
            cmp_json_set(seen, image, json_true());
            status = test_image(s, all, image, config, tests);
        }
    }
    return status;
}

static int store_registry_auths(struct cli_session *s,
                                const struct cmp_apps *all,
                                const char *name,
                                json_t *auths)
{
    const char *registry = json_object_iter_key(json_object_iter(auths));
    if (cli_has(&s->args, CLI_DRY_RUN)) {
        cli_hint(s, "A dry run neither stores nor uses your credentials for %s.",
                 registry);
        return CLI_DONE;
    }
    json_auto_t *config = json_pack("{sO}", "auths", auths);
    mu_auto_free char *text = json_dumps(config, JSON_COMPACT | JSON_SORT_KEYS);
    struct login_tests tests = {.doubt = ""};
    int status = test_login(s, all, name, text, &tests);
    if (status != CLI_DONE) {
        return status;
    }
    enum cmp_login_choice choice = cmp_login_choose(tests.v, tests.count);
    bool has_changed = false;
    if (choice == CMP_LOGIN_REFUSED) {
        cli_hint(s,
                 "Warning: %s has refused your credentials for an image of this project, "
                 "so they were not stored. Run 'docker login' again.",
                 registry);
    } else if (choice == CMP_LOGIN_UNPROVEN) {
        cli_hint(s,
                 "Warning: your credentials for %s could not be tested, so they were not "
                 "stored: %s. The project keeps its stored credentials, which work.",
                 registry, tests.doubt);
    } else if (choice == CMP_LOGIN_UNNEEDED) {
        cli_hint(s,
                 "No image of this project needs your credentials for %s, so they were "
                 "not stored.",
                 registry);
    } else {
        status = cli_secret_store(s, name, text, &has_changed);
    }
    if (has_changed && choice == CMP_LOGIN_STORE_UNTESTED) {
        cli_hint(s, "Stored your credentials for %s without a test: %s.", registry,
                 tests.doubt);
    } else if (has_changed) {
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
            c->status = store_registry_auths(c->s, all, name, auths);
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
