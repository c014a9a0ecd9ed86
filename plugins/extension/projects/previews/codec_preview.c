/* See codec_preview.h. */
#include "previews/codec_preview.h"

#include <muster/time.h>

#include "apps/applying/previews.h"
#include "codec_fields.h"
#include "codec_records.h"
#include "definitions/app_id.h"
#include "kit/texts.h"
#include "previews/expiry.h"
#include "services/traffic/site.h"

enum { PREVIEW_DOMAINS_MAX = 256, PREVIEW_KEEP_MAX = 8 };

struct preview_request {
    json_int_t seconds;
    struct mu_strings keep, domains;
};

static json_t *encode_expiry(const struct prj_project *j)
{
    char expires[MU_TIME_TEXT];
    mu_time_format(j->book.preview.expires_ms, expires);
    return json_pack("{s:s, s:o*, s:s*}", "expiresAt", expires, "keep",
                     prj_list_encode(&j->book.preview.keep), "problem",
                     j->reaping.obstacle);
}

json_t *prj_preview_encode(const struct prj_project *j)
{
    return prj_is_preview(&j->book) ? encode_expiry(j) : NULL;
}

/* `list` may be NULL. */
static bool decode_preview_names(const json_t *list, size_t max, struct mu_strings *out)
{
    size_t i;
    const json_t *item;
    json_array_foreach (list, i, item) {
        if (i >= max || !json_is_string(item) ||
            json_string_length(item) > PLUG_HOST_MAX) {
            return false;
        }
        mu_strings_add(out, json_string_value(item));
    }
    return list == NULL || json_is_array(list);
}

static bool decode_preview_request(const struct mu_http_request *req,
                                   struct preview_request *out)
{
    json_auto_t *body =
        json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL);
    json_t *keep = NULL, *domains = NULL;
    return req->query[0] == '\0' &&
           json_unpack(body, "{s:I, s?o, s?o !}", "lifetimeSeconds", &out->seconds,
                       "keep", &keep, "domains", &domains) == 0 &&
           out->seconds >= 1 && out->seconds <= PLUG_PREVIEW_SECONDS_MAX &&
           decode_preview_names(keep, PREVIEW_KEEP_MAX, &out->keep) &&
           decode_preview_names(domains, PREVIEW_DOMAINS_MAX, &out->domains);
}

struct domain_search {
    const char *project;
    const struct mu_strings *domains;
    const char *taken; /* one of `domains` */
};

static bool serves_domain(const char *name, const char *domain)
{
    return strcmp(name, domain) == 0 ||
           (name[0] == '*' && plug_same_text(name + 1, strchr(domain, '.')));
}

static void find_taken_domain(void *arg, const void *row)
{
    struct domain_search *s = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    char name[PLUG_HOST_MAX + 1];
    if (mrt_is_below(app->id, s->project)) {
        return;
    }
    for (size_t i = 0; i < app->exposed_count; i++) {
        for (size_t n = 0; plug_site_name(app, i, n, name); n++) {
            for (size_t k = 0; s->taken == NULL && k < s->domains->count; k++) {
                s->taken =
                    serves_domain(name, s->domains->v[k]) ? s->domains->v[k] : NULL;
            }
        }
    }
}

/* The scheduler refuses only the same domain with the same path. A longer path, or an
 * exact name below a wildcard, would take requests from the other project too. */
static const char *taken_domain(const struct prj *p,
                                const struct prj_project *j,
                                const struct mu_strings *domains)
{
    struct domain_search search = {j->id, domains, NULL};
    /* The survey has just read both views, so they are available. */
    (void)p->from.core->query(p->from.core, MU_Q_APPS, NULL, find_taken_domain, &search);
    (void)p->from.core->query(p->from.core, MU_Q_PODS, NULL, find_taken_domain, &search);
    return search.taken;
}

static void store_expiry(struct prj *p,
                         struct prj_project *j,
                         struct mu_http_exchange *x,
                         const struct preview_request *request)
{
    const char *taken = taken_domain(p, j, &request->domains);
    if (taken != NULL) {
        plug_refuse(p->host, x, 422,
                    "Another project serves %s. Give the preview its own domain, for "
                    "example with a variable in 'host'.",
                    taken);
        return;
    }
    const struct prj_clocks now = prj_clocks_of(p->host);
    prj_expiry_renew(j, request->seconds * 1000, p->host->http_request_of(x)->principal,
                     now);
    mu_strings_release(&j->book.preview.keep);
    mu_strings_copy(&j->book.preview.keep, &request->keep);
    if (j->book.since_ms == 0) {
        j->book.since_ms = now.wall_ms;
    }
    prj_records_write(p, j, NULL);
    prj_look_within(p, j, 0);
    if (j->lacks_room) {
        plug_refuse(p->host, x, 507, "The state store has no space for the expiry of %s.",
                    j->id);
    } else {
        plug_records_answer(&p->records, x, j->version, encode_expiry(j));
    }
}

void prj_preview_put(struct prj *p,
                     struct prj_project *j,
                     struct mu_http_exchange *x,
                     const struct plug_viewer *v)
{
    struct preview_request request = {0};
    if (!prj_may_change(v, j->id)) {
        plug_refuse(p->host, x, 403,
                    "You may not change %s: your role or --acls does not allow it.",
                    j->id);
    } else if (!decode_preview_request(p->host->http_request_of(x), &request)) {
        plug_refuse(
            p->host, x, 400,
            "The body needs 'lifetimeSeconds' from 1 to %d, and may have the lists "
            "'keep' and 'domains'. There are no other fields or parameters.",
            PLUG_PREVIEW_SECONDS_MAX);
    } else if (j->reaping.is_requested || j->book.chore == PRJ_REMOVE_REST) {
        plug_reply(p->host, x, 409,
                   json_pack("{s:s, s:b}", "message",
                             "The project is being removed. Try again in a moment.",
                             "busy", true));
    } else if (!prj_expiry_may_renew(j)) {
        plug_refuse(p->host, x, 409,
                    "%s was not created with an expiry, so it cannot get one.", j->id);
    } else {
        store_expiry(p, j, x, &request);
    }
    mu_strings_release(&request.keep);
    mu_strings_release(&request.domains);
}
