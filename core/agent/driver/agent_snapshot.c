/* See agent_snapshot.h. */
#include "agent/driver/agent_snapshot.h"

#include <errno.h>
#include <stdlib.h>

#include "agent/codec/agent_json.h"
#include "base/alloc.h"
#include "base/vec.h"

struct snapshot {
    MU_VEC(struct mu_buf) records;
};

static void on_record(void *arg, const struct agent_record *rec)
{
    struct snapshot *s = arg;
    MU_VEC_PUSH_ZERO(&s->records);
    struct mu_buf *b = &s->records.v[s->records.count - 1];
    mu_buf_init(b, MU_JOURNAL_RECORD_MAX);
    agent_record_encode(b, rec);
}

int agent_snapshot_write(const struct agent *machine,
                         const struct mu_host *host,
                         struct mu_journal *journal,
                         mu_journal_done_cb cb,
                         void *arg)
{
    struct snapshot s = {0};
    agent_snapshot(machine, on_record, &s);
    struct mu_slice *slices = mu_xcalloc(s.records.count + 1, sizeof(*slices));
    int rc = 0;
    for (size_t i = 0; i < s.records.count; i++) {
        slices[i] = (struct mu_slice){s.records.v[i].data, s.records.v[i].len};
        /* If a record is too long, write no snapshot at all. Without that record, the
         * snapshot would lack a part of the state. */
        rc = mu_buf_ok(&s.records.v[i]) ? rc : -E2BIG;
    }
    if (rc == 0) {
        /* The journal copies the records, so they can be freed at once. */
        rc = host->journal_rewrite(journal, slices, s.records.count, cb, arg);
    }
    for (size_t i = 0; i < s.records.count; i++) {
        mu_buf_release(&s.records.v[i]);
    }
    free(s.records.v);
    free(slices);
    return rc;
}
