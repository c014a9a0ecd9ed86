/* See counts.h. */
#include "master/machine/counts.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "master/machine/number_key.h"

/* The master counts at most this many combinations of state, source and reason. Mesos has
 * about 50 reasons, but agents and executors could send any string as a reason. */
#define ENDS_MAX 1000u

/* ---- calls and events ---- */

void master_count_call(struct master_framework *f, uint32_t type)
{
    if (type < MU_MSG_TYPE_COUNT) {
        f->counts->calls[type]++;
    }
    if (f->principal != NULL) {
        f->principal->messages++;
    }
}

void master_count_event(struct master *m, uint64_t link, uint32_t type)
{
    struct number_key key = number_key(link);
    struct master_peer *peer =
        m->leadership != NULL ? mu_map_get(&m->leadership->links, key.s) : NULL;
    if (peer != NULL && peer->kind == PEER_FRAMEWORK) {
        mu_container_of(peer, struct master_framework, peer)->counts->events[type]++;
    }
}

void master_count_operation(struct master_framework *f, uint32_t type)
{
    MU_PRE(type < MASTER_OPERATION_TYPES);
    f->counts->operations[type]++;
}

/* ---- ends of tasks ---- */

/* Write the name of the metric for s, such as
 * "task_lost/source_slave/reason_slave_removed". The names are those of Mesos, where an
 * agent is a slave. */
static void end_name(const struct mu_task_status *s, char *out, size_t size)
{
    static const char *const sources[] = {[MU_SOURCE_MASTER] = "master",
                                          [MU_SOURCE_AGENT] = "slave",
                                          [MU_SOURCE_EXECUTOR] = "executor"};
    static const char agent[] = "REASON_AGENT_";
    bool is_agent = strncmp(s->reason, agent, strlen(agent)) == 0;
    (void)snprintf(out, size, "%s/source_%s/%s%s", mu_task_state_name(s->state),
                   sources[s->source], is_agent ? "REASON_SLAVE_" : "",
                   s->reason + (is_agent ? strlen(agent) : 0));
    for (char *p = out; *p != '\0'; p++) {
        *p = (char)tolower((unsigned char)*p);
    }
}

void master_count_end(struct master *m, const struct mu_task_status *s)
{
    static const char reason[] = "REASON_";
    bool is_known = strncmp(s->reason, reason, strlen(reason)) == 0 &&
                    s->reason[strspn(s->reason, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_")] == '\0';
    if (!is_known || s->source > MU_SOURCE_EXECUTOR) {
        return;
    }
    char name[160];
    end_name(s, name, sizeof(name));
    uint64_t *count = mu_map_get(&m->ends, name);
    if (count == NULL && m->ends.count < ENDS_MAX) {
        count = MU_NEW(uint64_t);
        (void)mu_map_put(&m->ends, name, count);
    }
    if (count != NULL) {
        ++*count;
    }
}

/* ---- principals ---- */

void master_principal_leave(struct master *m, struct master_framework *f)
{
    struct master_principal *p = f->principal;
    f->principal = NULL;
    if (p != NULL && --p->users == 0) {
        (void)mu_map_remove(&m->leadership->principals, p->name);
        free(p->name);
        free(p);
    }
}

void master_principal_changed(struct master *m, struct master_framework *f)
{
    const char *name = f->info.principal;
    bool has_one = name != NULL && name[0] != '\0';
    if (has_one && f->principal != NULL && strcmp(f->principal->name, name) == 0) {
        return;
    }
    master_principal_leave(m, f);
    if (!has_one) {
        return;
    }
    struct master_principal *p = mu_map_get(&m->leadership->principals, name);
    if (p == NULL) {
        p = MU_NEW(struct master_principal);
        p->name = mu_xstrdup(name);
        (void)mu_map_put(&m->leadership->principals, p->name, p);
    }
    p->users++;
    f->principal = p;
}
