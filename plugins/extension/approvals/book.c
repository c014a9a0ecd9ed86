/* See book.h. */
#include "book.h"

#include <inttypes.h>

#include "kit/alloc.h"
#include "rights/settings.h"

#define APPROVAL_KEY "1/" /* the number is that of the format */

int apv_book_open(struct approvals *a, struct mu_error *err)
{
    static const struct plug_record_kind kinds[] = {{APPROVAL_KEY, PLUG_FIELDS(APPROVAL)},
                                                    {0}};
    return plug_records_open(&a->records, a->host,
                             &(struct plug_records_user){.kinds = kinds}, a, err);
}

/* FNV-1a, because the texts may be too long for a key. Each reader compares the texts
 * themselves, so equal hashes approve nothing. */
static uint64_t key_hash(const char *text)
{
    uint64_t hash = UINT64_C(14695981039346656037);
    for (; *text != '\0'; text++) {
        hash = (hash ^ (unsigned char)*text) * UINT64_C(1099511628211);
    }
    return hash;
}

char *apv_key(const char *app_id, const char *setting)
{
    return plug_format(APPROVAL_KEY "%016" PRIx64 "%016" PRIx64, key_hash(app_id),
                       key_hash(setting));
}

json_t *apv_read(const struct approvals *a, const char *app_id, const char *setting)
{
    mu_auto_free char *key = apv_key(app_id, setting);
    json_auto_t *record = plug_records_read(&a->records, key);
    bool is_it = plug_has_text(record, APPROVAL.app, app_id) &&
                 plug_has_text(record, APPROVAL.setting, setting);
    return is_it ? json_incref(record) : NULL;
}

static void on_approval_entry(void *all, const char *key, const void *value, size_t len)
{
    (void)key;
    /* A damaged record approves nothing, so it is not listed. */
    (void)json_array_append_new(all, json_loadb(value, len, 0, NULL));
}

json_t *apv_read_all(const struct approvals *a)
{
    json_t *all = json_array();
    /* The caller has checked the store. */
    (void)plug_records_list(&a->records, APPROVAL_KEY, on_approval_entry, all, NULL);
    return all;
}

enum plug_approval apv_find(void *instance, const char *app_id, const char *setting)
{
    const struct approvals *a = instance;
    if (plug_records_check(&a->records, NULL) < 0) {
        return PLUG_APPROVALS_NOT_LOADED;
    }
    mu_auto_free char *wider = plug_setting_widen(setting);
    json_auto_t *exact = apv_read(a, app_id, setting),
                *other = apv_read(a, app_id, wider);
    return exact != NULL || other != NULL ? PLUG_APPROVED : PLUG_NOT_APPROVED;
}
