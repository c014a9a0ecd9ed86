/* See codec_maintenance.h. */
#include "services/codec_maintenance.h"

#include "base/alloc.h"
#include "kit/texts.h"
#include "services/traffic/networks.h"

enum { RETRY_AFTER_DEFAULT_S = 300, RETRY_AFTER_MAX_S = 7 * 86400 };

static bool decode_allowed_networks(const json_t *list, struct mu_strings *out)
{
    size_t i;
    const json_t *item;
    json_array_foreach (list, i, item) {
        if (i >= PLUG_NETWORKS_MAX || !json_is_string(item) ||
            !plug_is_network(json_string_value(item))) {
            return false;
        }
        mu_strings_add(out, json_string_value(item));
    }
    return list == NULL || json_is_array(list);
}

const char *svc_maintenance_decode(const json_t *o, struct svc_maintenance *out)
{
    const json_t *retry = json_object_get(o, "retryAfterSeconds");
    const json_t *page = json_object_get(o, "page");
    json_int_t seconds =
        retry != NULL ? json_integer_value(retry) : RETRY_AFTER_DEFAULT_S;
    if (seconds < 1 || seconds > RETRY_AFTER_MAX_S) {
        return "The time for Retry-After must be from 1 second to 7 days.";
    }
    if (!decode_allowed_networks(json_object_get(o, "allowFrom"), &out->allowed)) {
        return "The allowed clients must be at most 32 addresses or networks such as "
               "192.0.2.7, 10.0.0.0/8 or 2001:db8::/32. A network is named by its first "
               "address.";
    }
    if (page != NULL && (json_string_length(page) == 0 ||
                         json_string_length(page) > SVC_PAGE_BYTES_MAX)) {
        return "The page must be a text of 1 to 8192 bytes.";
    }
    out->retry_after_s = (uint32_t)seconds;
    out->page = mu_xstrdup(json_string_value(page));
    return NULL;
}

json_t *svc_maintenance_encode(const struct svc_maintenance *m)
{
    json_t *allowed = json_array();
    for (size_t i = 0; i < m->allowed.count; i++) {
        (void)json_array_append_new(allowed, json_string(m->allowed.v[i]));
    }
    return json_pack("{s:I, s:o, s:s*}", "retryAfterSeconds",
                     (json_int_t)m->retry_after_s, "allowFrom", allowed, "page", m->page);
}

struct svc_maintenance svc_maintenance_copy(const struct svc_maintenance *m)
{
    struct svc_maintenance c = {.retry_after_s = m->retry_after_s,
                                .page = mu_xstrdup(m->page)};
    mu_strings_copy(&c.allowed, &m->allowed);
    return c;
}

bool svc_maintenance_equal(const struct svc_maintenance *a,
                           const struct svc_maintenance *b)
{
    return a->retry_after_s == b->retry_after_s && plug_same_text(a->page, b->page) &&
           mu_strings_equal(&a->allowed, &b->allowed);
}

void svc_maintenance_release(struct svc_maintenance *m)
{
    mu_strings_release(&m->allowed);
    free(m->page);
    *m = (struct svc_maintenance){0};
}
