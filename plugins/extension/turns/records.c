/* See records.h. A key is "~1/" and the ticket. Its value is "SINCE UNTIL:" and the
 * names. */
#include "records.h"

#include <inttypes.h>

#include "base/vec.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define TURN_KEY_START "~1/"

enum { TURNS_MAX = 1000 };

static void decode_turn(void *arg, const char *key, const void *value, size_t len)
{
    struct trn_turns *all = arg;
    const char *ticket = key + strlen(TURN_KEY_START), *at = value;
    struct trn_turn t = {.ticket = (int64_t)plug_scan_u64(&ticket)};
    t.since_ms = (int64_t)plug_scan_u64(&at);
    t.until_ms = (int64_t)plug_scan_u64(&at);
    /* A damaged turn has no names, so the next write drops it. */
    t.names = (const struct trn_name *)(at + 1);
    if (*at == ':') {
        t.name_count = (len - (size_t)(at + 1 - (const char *)value)) / sizeof(*t.names);
    }
    MU_VEC_PUSH(all, t);
}

static char *encode_turn(const struct trn_turn *t)
{
    return plug_format("%" PRId64 " %" PRId64 ":%.*s", t->since_ms, t->until_ms,
                       (int)(t->name_count * sizeof(*t->names)), (const char *)t->names);
}

int trn_records_read(const struct trn_records *r,
                     struct trn_turns *out,
                     struct mu_error *err)
{
    if (r->part == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED, "the leader has --no-store");
    }
    return r->store->list(r->part, TURN_KEY_START, decode_turn, out, err);
}

static void add_turn_key(struct mu_strings *keys, const struct trn_turn *t)
{
    mu_auto_free char *key = plug_format(TURN_KEY_START "%016" PRId64, t->ticket);
    mu_strings_add(keys, key);
}

int trn_records_write(const struct trn_records *r,
                      const struct trn_turn *turn,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    struct trn_turns all = {0};
    struct mu_strings keys = {0};
    int rc = trn_records_read(r, &all, err);
    if (rc < 0) {
        return rc;
    }
    add_turn_key(&keys, turn);
    size_t bytes = 0;
    for (size_t i = all.count; i-- > 0;) {
        const struct trn_turn *t = &all.v[i];
        bytes += t->name_count * sizeof(*t->names);
        bool is_covered =
            t->ticket < turn->ticket && trn_shared_names(t, turn) == t->name_count;
        bool lacks_room = all.count - i >= TURNS_MAX || bytes > TRN_STORED_BYTES_MAX / 2;
        if (t->ticket != turn->ticket && (is_covered || lacks_room)) {
            add_turn_key(&keys, t);
        }
    }
    mu_auto_free char *value = encode_turn(turn);
    mu_auto_free struct mu_registry_op *ops = plug_alloc_array(keys.count, sizeof(*ops));
    for (size_t i = 0; i < keys.count; i++) {
        ops[i].key = keys.v[i];
    }
    ops[0].value = value;
    ops[0].value_len = strlen(value);
    rc = r->store->commit(r->part, ops, keys.count, cb, arg, err);
    mu_strings_release(&keys);
    MU_VEC_RELEASE(&all);
    return rc;
}
