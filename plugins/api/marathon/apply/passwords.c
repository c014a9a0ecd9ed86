/* See passwords.h. */
#include "apply/passwords.h"

#include "interfaces/https.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "services/traffic/basic_auth.h"

#define WAYS_ON                                                                          \
    "If the site has no HTTPS, write 'https: off' in this entry. If a trusted proxy or " \
    "a gateway's certificate file ends TLS, upgrade the gateways, and write "            \
    "'https: redirect'. Otherwise get a "                                                \
    "certificate with 'muster https enable'."

/* The index of the stored entry that serves the route of e, or -1. */
static int find_former_entry(const struct mu_app *stored, const struct mu_exposed *e)
{
    int found = -1;
    for (size_t i = 0; stored != NULL && i < stored->exposed_count; i++) {
        const struct mu_exposed *former = &stored->exposed[i];
        if (!plug_same_text(former->host, e->host)) {
            continue;
        }
        if (plug_same_text(former->path, e->path)) {
            return (int)i;
        }
        found = former->path == NULL ? (int)i : found;
    }
    return found;
}

enum site_risk { SITE_IS_SAFE, SITE_IS_UNREACHABLE, SITE_GOES_DOWN };

static enum site_risk
judge_site(const struct mrt_item *item, size_t entry, enum plug_site_tls tls)
{
    bool redirects = plug_site_https(item->settled, entry) == PLUG_HTTPS_REDIRECT;
    int former = find_former_entry(item->stored, &item->settled->exposed[entry]);
    /* A gateway keeps serving while its agent is away, as during an upgrade. */
    bool was_old = former >= 0 &&
                   plug_auth_http_of(item->stored, (size_t)former) == PLUG_AUTH_OLD_ENTRY;
    if (tls == PLUG_TLS_CERTIFICATE || (tls == PLUG_TLS_NO_GATEWAY && !was_old) ||
        (tls == PLUG_TLS_POSSIBLE && redirects)) {
        return SITE_IS_SAFE;
    }
    /* A user who changes `https` has chosen HTTPS. After `https: off`, the order of a
     * certificate begins only with this deploy. */
    bool is_surprise =
        former >= 0 &&
        plug_auth_http_of(item->stored, (size_t)former) != PLUG_AUTH_NEVER_HTTP &&
        plug_site_https(item->stored, (size_t)former) != PLUG_HTTPS_OFF &&
        (!redirects ||
         plug_site_https(item->stored, (size_t)former) == PLUG_HTTPS_REDIRECT);
    if (is_surprise) {
        return SITE_GOES_DOWN;
    }
    return tls == PLUG_TLS_NONE ? SITE_IS_UNREACHABLE : SITE_IS_SAFE;
}

void mrt_passwords_check(struct mrt_plan *p,
                         const struct mu_host *host,
                         struct mrt_notes *notes)
{
    void *instance = NULL;
    const struct plug_gateway_calls *gateways =
        host->find_interface != NULL
            ? host->find_interface(host, PLUG_GATEWAYS_INTERFACE, &instance)
            : NULL;
    for (size_t i = 0; gateways != NULL && i < p->batch.app_count; i++) {
        const struct mrt_item *item = &p->items[i];
        for (size_t k = 0; item->settled != NULL && k < item->settled->exposed_count;
             k++) {
            if (plug_auth_http_of(item->settled, k) != PLUG_AUTH_NEVER_HTTP) {
                continue;
            }
            const char *name = item->settled->exposed[k].host;
            enum site_risk risk = judge_site(item, k, gateways->tls_of(instance, name));
            if (risk == SITE_GOES_DOWN) {
                mu_auto_free char *path = plug_format("/expose(%zu)", k);
                mu_auto_free char *text = plug_format(
                    "This deploy would take %s down, because a domain with a password "
                    "needs HTTPS, and the cluster has no certificate for it. " WAYS_ON,
                    name);
                mrt_batch_add_fault(&p->batch, p->batch.apps[i].path, path, text);
            } else if (risk == SITE_IS_UNREACHABLE) {
                mrt_notes_add(
                    notes, MRT_STORED, item->id, "expose",
                    "has a domain with a password, which is not served until it has a "
                    "certificate. If the site has no HTTPS, write 'https: off'.");
            }
        }
    }
}
