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
    json_auto_t *record = json_pack(
        "{s:i,s:O*,s:o,s:I,s:I,s:b,s:s*,s:s*,s:I}", STORED_NAME.format.key, 1,
        STORED_NAME.certificate.key, n->certificate, STORED_NAME.attempts.key, attempts,
        STORED_NAME.due.key, n->due_ms, STORED_NAME.failures.key, n->failures,
        STORED_NAME.asked.key, n->is_asked, STORED_NAME.reason.key, reason,
        STORED_NAME.quote.key, n->quote, STORED_NAME.held.key, (json_int_t)n->held_ms);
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
        json_unpack(record, "{s:i,s?O,s:o,s:I,s:I,s:b,s?s,s?s}", STORED_NAME.format.key,
                    &format, STORED_NAME.certificate.key, &n->certificate,
                    STORED_NAME.attempts.key, &attempts, STORED_NAME.due.key, &n->due_ms,
                    STORED_NAME.failures.key, &n->failures, STORED_NAME.asked.key,
                    &n->is_asked, STORED_NAME.reason.key, &reason, STORED_NAME.quote.key,
                    &quote) == 0;
    n->reason = mu_xstrdup(reason);
    n->quote = mu_xstrdup(quote);
    n->held_ms = plug_get_number(record, STORED_NAME.held);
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
    json_auto_t *settings = text != NULL
                                ? json_loads(text, 0, NULL)
                                : json_pack("{s:i,s:{},s:{}}", SETTINGS.format.key, 1,
                                            SETTINGS.zones.key, SETTINGS.sealed.key);
    int format = 0;
    return json_unpack(settings, "{s:i,s:{},s:{}}", SETTINGS.format.key, &format,
                       SETTINGS.zones.key, SETTINGS.sealed.key) == 0 &&
                   format == 1
               ? json_incref(settings)
               : NULL;
}
