/* See claims.h. A key of the index is the claim, a line break, and the app's id. With the
 * id in the key, the index stays right while the apps of one command change one by one.
 */
#include "machine/apps/claims.h"

#include <stdio.h>
#include <string.h>

#include "apps/compose_service.h"
#include "base/alloc.h"
#include "domain/texts.h"
#include "machine/deployments/changes.h"
#include "machine/machine.h"
#include "services/traffic/site.h"

enum { CLAIM_MAX = 512 }; /* a host has at most 253 bytes, and a path 255 */

/* An entry of `expose` has places for its public port, its host and `redirectFrom`. */
enum { ENTRY_PLACES = 2 + PLUG_REDIRECTS_MAX };

/* Write the claim in place n as users
 * read it, or return false if that place is empty. */
static bool claim_at(const struct mu_app *app, size_t n, char out[CLAIM_MAX])
{
    const struct mu_exposed *e = &app->exposed[n / ENTRY_PLACES];
    char name[PLUG_HOST_MAX + 1];
    if (n % ENTRY_PLACES == 0) {
        return e->public_port != 0 &&
               snprintf(out, CLAIM_MAX, "the public port %u%s", e->public_port,
                        texts_equal(e->protocol, "udp") ? "/udp" : "") > 0;
    }
    return plug_site_name(app, n / ENTRY_PLACES, n % ENTRY_PLACES - 1, name) &&
           snprintf(out, CLAIM_MAX, "%s%s", name, e->path != NULL ? e->path : "") > 0;
}

static size_t claim_places(const struct mu_app *app)
{
    return app != NULL ? ENTRY_PLACES * app->exposed_count : 0;
}

void claims_replace(struct scheduler *s,
                    const struct mu_app *before,
                    const struct mu_app *after)
{
    char claim[CLAIM_MAX];
    for (size_t n = 0; n < claim_places(before); n++) {
        if (claim_at(before, n, claim)) {
            mu_auto_free char *key = mu_xasprintf("%s\n%s", claim, before->id);
            (void)mu_omap_remove(&s->claims, key);
        }
    }
    for (size_t n = 0; n < claim_places(after); n++) {
        if (claim_at(after, n, claim)) {
            mu_auto_free char *key = mu_xasprintf("%s\n%s", claim, after->id);
            (void)mu_omap_put(&s->claims, key, s); /* the value is not used */
        }
    }
}

void claims_collect(const struct mu_app *app, struct mu_map *set)
{
    char claim[CLAIM_MAX];
    for (size_t n = 0; n < claim_places(app); n++) {
        if (claim_at(app, n, claim)) {
            mu_map_put(set, claim, set);
        }
    }
}

bool claims_meet(const struct mu_app *app, const struct mu_map *set)
{
    char claim[CLAIM_MAX];
    bool meets = false;
    for (size_t n = 0; n < claim_places(app) && !meets; n++) {
        meets = claim_at(app, n, claim) && mu_map_get(set, claim) != NULL;
    }
    return meets;
}

/* Return the id of an app that has the claim and that the command does not change. */
static const char *unchanged_owner(const struct scheduler *s,
                                   const struct scheduler_change *changes,
                                   size_t count,
                                   const char *claim)
{
    mu_auto_free char *prefix = mu_xasprintf("%s\n", claim);
    size_t len = strlen(prefix);
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->claims, prefix);
         e != NULL && strncmp(e->key, prefix, len) == 0; e = e->next) {
        if (changes_find(changes, count, e->key + len) == count) {
            return e->key + len;
        }
    }
    return NULL;
}

int claims_check(const struct scheduler *s,
                 const struct scheduler_change *changes,
                 size_t count,
                 struct other_app *out_other,
                 struct mu_error *err)
{
    struct mu_omap given = {0}; /* claim -> the id of a changed app */
    char claim[CLAIM_MAX];
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        const struct mu_app *app = changes[i].to;
        for (size_t n = 0; n < claim_places(app) && rc == 0; n++) {
            if (!claim_at(app, n, claim)) {
                continue;
            }
            const char *other = mu_omap_put(&given, claim, app->id);
            other = other != NULL ? other : unchanged_owner(s, changes, count, claim);
            if (other != NULL && strcmp(other, app->id) != 0) {
                /* A Compose file usually publishes its ports with `ports`. */
                bool is_published = n % ENTRY_PLACES == 0 && plug_is_compose_service(app);
                mu_auto_free char *rest = mu_xasprintf(
                    "and %.80s both claim %.120s. Change the %s of one of them.", app->id,
                    claim, is_published ? "published port" : "'expose'");
                out_other->id = other;
                (void)snprintf(out_other->without, sizeof(out_other->without),
                               "Another app %s", rest);
                rc = mu_fail(err, MU_E_INVALID, "%.80s %s", other, rest);
            }
        }
    }
    mu_omap_release(&given);
    return rc;
}
