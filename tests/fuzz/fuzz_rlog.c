/* Fuzzes the records of the registry `replicated_log`. The decoder must refuse a record,
 * or read only within its bounds. The snapshot of the resulting state must give an equal
 * state.
 *
 * The input is a list of records: length (two bytes, low byte first), bytes.
 */
#include <stdint.h>

#include "../../plugins/registry/replicated_log/map/store_state.h"
#include "base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_record(void *arg, const void *data, size_t len)
{
    struct mu_error err;
    int rc = rlog_state_replay(arg, data, len, &err);
    MU_ASSERT(rc == 0);
}

static void check_snapshot(const struct rlog_state *s)
{
    struct rlog_state again = {.epoch = 0};
    struct rlog_copy *copy = rlog_copy_create(s, on_record, &again);
    while (!rlog_copy_step(copy, s)) {
    }
    MU_ASSERT(again.epoch == s->epoch && again.map.count == s->map.count);
    MU_ASSERT(again.map.live_bytes == s->map.live_bytes);
    rlog_copy_destroy(copy);
    rlog_state_release(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rlog_state s = {.epoch = 0};
    struct mu_error err;
    size_t at = 0;
    while (size - at >= 2) {
        size_t len = (size_t)data[at] | (size_t)data[at + 1] << 8;
        at += 2;
        len = len < size - at ? len : size - at;
        if (rlog_state_replay(&s, data + at, len, &err) < 0) {
            break;
        }
        at += len;
    }
    check_snapshot(&s);
    rlog_state_release(&s);
    return 0;
}
