/* See codec_secret_parts.h. */
#include "releases/codec_secret_parts.h"

#include "apps/secret_names.h"
#include "apps/secret_values.h"
#include "kit/codec_routes.h"

/* For a whole release. A short request must not make the leader decrypt without end. */
enum { JOINED_PARTS_MAX = 2000, JOINED_BYTES_MAX = 4 * 1024 * 1024 };

static int append_secret_part(const struct prj *p,
                              const struct plug_viewer *sender,
                              const json_t *part,
                              struct rel_secret_value *secret,
                              struct mu_error *err)
{
    struct mu_buf *out = &secret->bytes;
    if (json_is_string(part)) {
        (void)mu_buf_append(out, json_string_value(part), json_string_length(part));
        return 0;
    }
    struct plug_secret_name name;
    if (json_object_size(part) != 1 ||
        !plug_secret_name(plug_text(part, "secret"), &name)) {
        (void)mu_fail(
            err, MU_E_INVALID,
            "Each of a secret's 'parts' must be a string, or {\"secret\": NAME}.");
        return 400;
    }
    if (!plug_may(sender, MU_ACTION_USE_SECRETS, name.s)) {
        (void)mu_fail(err, MU_E_INVALID, "You may not use the secret '%s'.", name.s);
        return 403;
    }
    size_t start = out->len;
    int rc = plug_secret_open(p->host, p->from.core, name.s, out, err);
    if (rc < 0) {
        return rc == MU_E_UNAVAILABLE ? 503 : 422;
    }
    prj_spans_add(
        &secret->spans,
        &(struct prj_span){.variable = name.s, .start = start, .len = out->len - start});
    return 0;
}

int rel_secret_parts_join(const struct prj *p,
                          const struct mu_http_request *http,
                          struct rel_request *request,
                          struct mu_error *err)
{
    struct plug_viewer sender;
    size_t part_count = 0, joined_bytes = 0;
    plug_viewer_init(&sender, p->host, p->from.core, http);
    for (size_t i = 0; i < request->secrets.count; i++) {
        struct rel_secret_value *secret = &request->secrets.v[i];
        for (size_t k = 0; k < json_array_size(secret->parts); k++) {
            size_t before = secret->bytes.len;
            int status = append_secret_part(p, &sender, json_array_get(secret->parts, k),
                                            secret, err);
            if (status != 0) {
                return status;
            }
            part_count++;
            joined_bytes += secret->bytes.len - before;
            if (part_count > JOINED_PARTS_MAX || joined_bytes > JOINED_BYTES_MAX ||
                !mu_buf_ok(&secret->bytes)) {
                (void)mu_fail(err, MU_E_LIMIT,
                              "The secrets of a release may have 2,000 'parts', with 4 "
                              "MiB in all.");
                return 422;
            }
        }
    }
    return 0;
}
