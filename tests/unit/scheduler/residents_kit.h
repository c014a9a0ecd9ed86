/* Helpers for the tests of apps with persistent volumes. The app is always "/db". */
#ifndef TEST_SCHEDULER_RESIDENTS_KIT_H
#define TEST_SCHEDULER_RESIDENTS_KIT_H

#include "world.h"

#include "domain/reservation.h"

#define MINUTE_MS 60000u

static inline struct mu_app *resident_app(uint32_t instances)
{
    struct mu_app *a = make_app("/db", instances);
    struct mu_persistent_volume *v = mu_app_add_disk(a);
    v->container_path = mu_xstrdup("data");
    v->disk = MU_DISK_ROOT;
    v->size_milli = 100000;
    a->upgrade = (struct mu_upgrade_strategy){.min_health_ppm = 500000};
    a->unreachable.disabled = true;
    return a;
}

static inline void put_ok(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_run(w);
    assert_ok(w, c);
    world_settle(w);
}

/* Return the text " volume=ID,..." that identifies the task's volume. */
static inline const char *volume_of(struct world *w, const char *task_id)
{
    const struct mu_resources *r = &fake_task(w, task_id)->info->resources;
    const char *found = NULL;
    for (size_t i = 0; i < r->count; i++) {
        const char *volume = strstr(r->v[i].role, " volume=");
        found = volume != NULL ? volume : found;
    }
    assert_non_null(found);
    return found;
}

static inline size_t count_volumes(struct world *w)
{
    size_t n = 0;
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        for (size_t k = 0; k < w->agents[i].total.count; k++) {
            n += reservation_is_volume(w->agents[i].total.v[k].role);
        }
    }
    return n;
}

static inline bool has_reservations(struct world *w)
{
    bool has = false;
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        for (size_t k = 0; k < w->agents[i].total.count; k++) {
            has = has || reservation_is_dynamic(w->agents[i].total.v[k].role);
        }
    }
    return has;
}

static inline void wipe(struct world *w, const char *task)
{
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = &task,
                                            .id_count = 1,
                                            .wipe = true};
    uint64_t c = world_command(w, &kill);
    world_run(w);
    assert_ok(w, c);
}

#endif
