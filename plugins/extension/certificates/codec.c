/* See codec.h. */
#include "codec.h"

char *crt_name_encode(const struct crt_name *n)
{
    json_t *attempts = json_array();
    for (size_t i = 0; i < n->attempts.count; i++) {
        const struct crt_attempt *a = &n->attempts.v[i];
        (void)json_array_append_new(
            attempts, json_pack("[I,I,i]", a->at_ms, a->authority, a->outcome));
    }
    /* Only the next leader reads this reason. */
    const char *reason =
        n->phase >= CRT_STORING ? "the leader changed during the last order" : n->reason;
    json_auto_t *record =
        json_pack("{s:i,s:O*,s:o,s:I,s:I,s:b,s:s*,s:s*}", "format", 1, "certificate",
                  n->certificate, "attempts", attempts, "due", n->due_ms, "failures",
                  n->failures, "asked", n->is_asked, "reason", reason, "quote", n->quote);
    return crt_is_blank(n) ? NULL : json_dumps(record, JSON_COMPACT);
}

bool crt_name_decode(struct crt_book *b, const char *name, const char *text)
{
    struct crt_name *n = crt_name_add(b, name);
    json_auto_t *record = json_loads(text, 0, NULL);
    json_t *attempts = NULL;
    const char *reason = NULL, *quote = NULL;
    int format = 0;
    bool is_good =
        json_unpack(record, "{s:i,s?O,s:o,s:I,s:I,s:b,s?s,s?s}", "format", &format,
                    "certificate", &n->certificate, "attempts", &attempts, "due",
                    &n->due_ms, "failures", &n->failures, "asked", &n->is_asked, "reason",
                    &reason, "quote", &quote) == 0;
    n->reason = mu_xstrdup(reason);
    n->quote = mu_xstrdup(quote);
    for (size_t i = 0; is_good && i < json_array_size(attempts); i++) {
        struct crt_attempt a = {0};
        is_good = json_unpack(json_array_get(attempts, i), "[I,I,i]", &a.at_ms,
                              &a.authority, &a.outcome) == 0;
        MU_VEC_PUSH(&n->attempts, a);
    }
    return is_good && format == 1 && n->failures >= 0;
}

json_t *crt_settings_decode(const char *text)
{
    json_auto_t *settings = json_loads(
        text != NULL ? text : "{\"format\":1,\"zones\":{},\"sealed\":{}}", 0, NULL);
    int format = 0;
    return json_unpack(settings, "{s:i,s:{},s:{}}", "format", &format, "zones",
                       "sealed") == 0 &&
                   format == 1
               ? json_incref(settings)
               : NULL;
}
