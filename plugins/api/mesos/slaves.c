/* See slaves.h. */
#include "slaves.h"

#include <stdio.h>

#include "kit/json_members.h"
#include "objects.h"
#include "resources.h"

enum { AGENTS_AT_ONCE = 16 };

bool mso_is_recovered(const struct mu_agent_row *a)
{
    return a->registered_ms == 0;
}

/* Write an agent that is in the registry, but has not registered again since the
 * failover. */
static void write_recovered(struct mu_jw *w, const struct mu_agent_row *a)
{
    mu_jw_kv_string(w, "id", a->id);
    mu_jw_kv_string(w, "hostname", a->hostname);
    mu_jw_kv_int(w, "port", a->port);
    mso_write_attributes(w, a->attributes);
    mso_write_resources(w, "resources", a->total);
}

void mso_write_drain_config(struct mu_jw *w, const struct mu_agent_row *a)
{
    mu_jw_object_begin(w);
    mu_jw_kv_bool(w, "mark_gone", a->drain_marks_gone);
    if (a->drain_has_grace) {
        plug_kv_object(w, "max_grace_period");
        mu_jw_kv_int(w, "nanoseconds", (int64_t)a->drain_grace_ms * 1000000);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

void mso_write_slave_members(struct mu_jw *w, const struct mu_agent_row *a)
{
    char pid[320];
    /* In Mesos, `pid` is the name and address of the agent's libprocess actor. */
    (void)snprintf(pid, sizeof(pid), "slave(1)@%s:%u", a->ip == NULL ? "" : a->ip,
                   a->port);
    mu_jw_kv_string(w, "id", a->id);
    mu_jw_kv_string(w, "hostname", a->hostname);
    mu_jw_kv_int(w, "port", a->port);
    mso_write_attributes(w, a->attributes);
    mu_jw_kv_string(w, "pid", pid);
    mso_write_time(w, "registered_time", a->registered_ms);
    if (a->reregistered_ms != 0) {
        mso_write_time(w, "reregistered_time", a->reregistered_ms);
    }
    mso_write_resources(w, "resources", a->total);
    mso_write_resources(w, "used_resources", a->used);
    mso_write_resources(w, "offered_resources", a->offered);
    mso_write_reserved(w, "reserved_resources", a->total);
    mso_write_unreserved(w, "unreserved_resources", a->total);
    mu_jw_kv_bool(w, "active", a->active);
    mu_jw_kv_bool(w, "deactivated", a->deactivated);
    if (a->drain != MU_DRAIN_NONE) {
        plug_kv_object(w, "drain_info");
        mu_jw_kv_string(w, "state", a->drain == MU_DRAINING ? "DRAINING" : "DRAINED");
        mu_jw_key(w, "config");
        mso_write_drain_config(w, a);
        mu_jw_object_end(w);
        mu_jw_kv_int(w, "estimated_drain_start_time_seconds", a->drain_began_ms / 1000);
    }
    mso_write_version(w, a->version);
    mso_write_strings(w, "capabilities", a->capabilities, a->capability_count);
}

static void
write_full(const struct plug_viewer *v, struct mu_jw *w, const struct mu_agent_row *a)
{
    mso_write_reserved_full(w, "reserved_resources_full", a->total_detailed);
    mso_write_unreserved_full(w, "unreserved_resources_full", a->total_detailed);
    struct plug_sums sums;
    plug_sums_read(&sums, v, PLUG_SUM_ROLES, a->id);
    mso_write_allocated(w, "used_resources_full", &sums, false);
    mso_write_allocated(w, "offered_resources_full", &sums, true);
    plug_sums_release(&sums);
}

static void write_slave(void *arg, const void *row)
{
    const struct mso_slaves *s = arg;
    const struct mu_agent_row *a = row;
    mu_jw_object_begin(s->w);
    if (mso_is_recovered(a)) {
        write_recovered(s->w, a);
    } else {
        mso_write_slave_members(s->w, a);
        if (s->is_full) {
            write_full(s->v, s->w, a);
        }
    }
    mso_write_waiting(s->w, a->waiting_for);
    mu_jw_object_end(s->w);
}

static void note_id(void *arg, const void *data)
{
    struct mso_slaves *s = arg;
    const struct mu_agent_row *row = data;
    mu_strings_add(&s->ids[mso_is_recovered(row)], row->id);
}

void mso_slaves_begin(struct mso_slaves *s,
                      const struct plug_viewer *v,
                      struct mu_jw *w,
                      const char *id,
                      bool is_full)
{
    *s = (struct mso_slaves){.v = v, .w = w, .is_full = is_full};
    /* Collect the ids first. If a recovered agent registers while the answer is being
     * written, it stays in its original list, so the answer shows it only once. */
    (void)plug_view(v, MU_Q_AGENTS, id, note_id, s);
}

void mso_slaves_release(struct mso_slaves *s)
{
    mu_strings_release(&s->ids[0]);
    mu_strings_release(&s->ids[1]);
}

int mso_slaves_write(struct mso_slaves *s)
{
    static const char *const keys[] = {"slaves", "recovered_slaves"};
    if (s->v == NULL || s->list == 2) {
        return 0;
    }
    const struct mu_strings *ids = &s->ids[s->list];
    if (s->at == 0) {
        plug_kv_array(s->w, keys[s->list]);
    }
    for (int i = 0; i < AGENTS_AT_ONCE && s->at < ids->count; i++) {
        (void)plug_view(s->v, MU_Q_AGENTS, ids->v[s->at++], write_slave, s);
    }
    if (s->at == ids->count) {
        mu_jw_array_end(s->w);
        s->list++;
        s->at = 0;
    }
    return 1;
}
