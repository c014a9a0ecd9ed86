/* See gc.h. */
#include "agent/machine/gc.h"

#include <stdlib.h>
#include <string.h>

#include "agent/machine/disk.h"
#include "agent/machine/effects.h"

/* Wait this long after a failed removal. The usual causes, a mount point in the sandbox
 * or a read-only disk, do not go away by themselves. */
#define RETRY_MS 3600000u
/* The shortest time between two log lines about early removals. */
#define TOLD_MS 3600000u

/* Insert g so that the list stays sorted by due time. */
static void insert(struct agent *a, struct garbage g)
{
    size_t i = a->garbage.count;
    MU_VEC_PUSH(&a->garbage, g);
    for (; i > 0 && a->garbage.v[i - 1].due_ms > g.due_ms; i--) {
        a->garbage.v[i] = a->garbage.v[i - 1];
    }
    a->garbage.v[i] = g;
}

void agent_garbage_add(struct agent *a, const char *sandbox, int64_t forgotten_wall_ms)
{
    if (sandbox == NULL || sandbox[0] == '\0') {
        return;
    }
    /* Compute the age from wall time, because the agent may have restarted since it
     * forgot the task. The due time is monotonic. */
    int64_t age = a->now.wall_ms - forgotten_wall_ms;
    uint64_t left = age <= 0 ? a->cfg.gc_delay_ms
                    : (uint64_t)age >= a->cfg.gc_delay_ms
                        ? 0
                        : a->cfg.gc_delay_ms - (uint64_t)age;
    insert(a, (struct garbage){.sandbox = mu_xstrdup(sandbox),
                               .wall_ms = forgotten_wall_ms,
                               .due_ms = a->now.mono_ms + left});
}

void agent_garbage_on_removed(struct agent *a, const struct agent_event *ev)
{
    a->is_removing = false;
    /* Search for the sandbox, because others may have been inserted before it during the
     * removal. */
    size_t i = 0;
    while (i < a->garbage.count && strcmp(a->garbage.v[i].sandbox, ev->text) != 0) {
        i++;
    }
    if (i < a->garbage.count) {
        struct garbage g = a->garbage.v[i];
        MU_VEC_REMOVE(&a->garbage, i);
        if (ev->status < 0) {
            a->failed_removals++;
            agent_log(a, MU_WARN,
                      "sandbox not removed, trying again in an hour: dir=%s "
                      "error=%s",
                      ev->text, ev->why);
            /* Add hurry_ms, because agent_garbage_deadline_ms() subtracts it. The retry
             * must wait for the full time even if the disk is nearly full. */
            g.due_ms = a->now.mono_ms + a->disk.hurry_ms + RETRY_MS;
            insert(a, g);
        } else {
            a->removals++;
            free(g.sandbox);
        }
    }
    agent_disk_measured(a, ev->room);
}

uint64_t agent_garbage_deadline_ms(const struct agent *a)
{
    if (a->is_removing || a->garbage.count == 0) {
        return MU_NEVER_MS;
    }
    uint64_t due_ms = a->garbage.v[0].due_ms;
    return due_ms > a->disk.hurry_ms ? due_ms - a->disk.hurry_ms : 0;
}

void agent_garbage_collect(struct agent *a)
{
    if (agent_garbage_deadline_ms(a) > a->now.mono_ms) {
        return;
    }
    const struct garbage *g = &a->garbage.v[0];
    bool is_early = g->due_ms > a->now.mono_ms;
    if (is_early && a->now.mono_ms >= a->hurry_told_ms) {
        a->hurry_told_ms = a->now.mono_ms + TOLD_MS;
        agent_log(a, MU_INFO,
                  "the disk is filling up, so sandboxes are removed before --gc_delay "
                  "has passed: free_mb=%llu size_mb=%llu",
                  (unsigned long long)(a->disk.room.free_bytes >> 20),
                  (unsigned long long)(a->disk.room.size_bytes >> 20));
    }
    a->is_removing = true;
    agent_emit(a, AGENT_FX_REMOVE_SANDBOX)->sandbox = mu_xstrdup(g->sandbox);
}

bool agent_may_remove_sandboxes(const struct agent *a)
{
    /* At the greatest hurry all sandboxes are due, so those that remain have failed. */
    return a->is_removing ||
           (a->garbage.count > 0 && a->disk.hurry_ms < a->cfg.gc_delay_ms);
}

void agent_garbage_clear(struct agent *a)
{
    for (size_t i = 0; i < a->garbage.count; i++) {
        free(a->garbage.v[i].sandbox);
    }
    free(a->garbage.v);
    a->garbage.v = NULL;
    a->garbage.count = a->garbage.cap = 0;
}
