#include "codec_rlimits.h"

#include <strings.h>

#include <jansson.h>

#include "base/parse.h"

/* Mesos' JSON may have a 64-bit number as a text. An absent number means no limit. */
static bool read_bound(const json_t *v, uint64_t *out)
{
    const char *text = json_string_value(v);
    if (text != NULL) {
        return mu_parse_u64(text, out, NULL) == 0;
    }
    *out = v == NULL ? UINT64_MAX : (uint64_t)json_integer_value(v);
    return v == NULL || (json_is_integer(v) && json_integer_value(v) >= 0);
}

static int read_rlimit(const json_t *o, struct plug_rlimits *io, struct mu_error *err)
{
    const char *type = json_string_value(json_object_get(o, "type"));
    const json_t *soft = json_object_get(o, "soft"), *hard = json_object_get(o, "hard");
    type = type != NULL ? type : "";
    unsigned i = strncmp(type, "RLMT_", 5) == 0 ? 0 : PLUG_RLIMITS;
    while (i < PLUG_RLIMITS && strcasecmp(type + 5, plug_rlimit_name(i)) != 0) {
        i++;
    }
    if (i == PLUG_RLIMITS || (io->given >> i & 1) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "'%s' is not a type such as RLMT_NOFILE, or appears twice", type);
    }
    io->given |= 1u << i;
    if (json_object_size(o) != (soft != NULL && hard != NULL ? 3u : 1u) ||
        !read_bound(soft, &io->v[i].soft) || !read_bound(hard, &io->v[i].hard) ||
        io->v[i].soft > io->v[i].hard) {
        return mu_fail(
            err, MU_E_INVALID,
            "%s needs the two numbers 'soft' and 'hard' or nothing, and 'soft' "
            "must not be above 'hard'",
            type);
    }
    return 0;
}

int plug_rlimits_of_flag(const struct mu_flags *values,
                         struct plug_rlimits *out,
                         struct mu_error *err)
{
    const char *text = mu_flags_string(values, "rlimits");
    *out = (struct plug_rlimits){0};
    if (text == NULL || text[0] == '\0') {
        return 0;
    }
    json_t *root = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    const json_t *list = json_object_get(root, "rlimits");
    int rc = json_is_array(list)
                 ? 0
                 : mu_fail(err, MU_E_INVALID,
                           "not of the form {\"rlimits\": [{\"type\": \"RLMT_NOFILE\", "
                           "\"soft\": 1024, \"hard\": 4096}]}");
    for (size_t i = 0; rc == 0 && i < json_array_size(list); i++) {
        rc = read_rlimit(json_array_get(list, i), out, err);
    }
    json_decref(root);
    return rc < 0 ? mu_wrap(err, rc, "--rlimits") : 0;
}
