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

int trn_records_read(const struct plug_records *r,
                     struct trn_turns *out,
                     struct mu_error *err)
{
    return plug_records_list(r, TURN_KEY_START, decode_turn, out, err);
}

/* A value of NULL drops the turn. */
static void
put_turn(struct plug_batch *batch, const struct trn_turn *t, const char *value)
{
    mu_auto_free char *key = plug_format(TURN_KEY_START "%016" PRId64, t->ticket);
    plug_batch_put_bytes(batch, key, value, value != NULL ? strlen(value) : 0);
}

int trn_records_write(struct plug_records *r,
                      const struct trn_turn *turn,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    struct trn_turns all = {0};
    struct plug_batch batch = {0};
    int rc = trn_records_read(r, &all, err);
    if (rc < 0) {
        return rc;
    }
    mu_auto_free char *value = encode_turn(turn);
    put_turn(&batch, turn, value);
    size_t bytes = 0;
    for (size_t i = all.count; i-- > 0;) {
        const struct trn_turn *t = &all.v[i];
        bytes += t->name_count * sizeof(*t->names);
        bool is_covered =
            t->ticket < turn->ticket && trn_shared_names(t, turn) == t->name_count;
        bool lacks_room = all.count - i >= TURNS_MAX || bytes > TRN_STORED_BYTES_MAX / 2;
        if (t->ticket != turn->ticket && (is_covered || lacks_room)) {
            put_turn(&batch, t, NULL);
        }
    }
    MU_VEC_RELEASE(&all);
    return plug_records_try(r, &batch, cb, arg, err);
}
