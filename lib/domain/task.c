/* The states of tasks with their allowed moves, and the reference-counted description of
 * a task.
 *
 * A task can always fail, be killed or be given up. So every state that is not terminal
 * allows a move to any terminal state. UNREACHABLE allows a move to any state, because
 * the agent may come back and report what has happened to the task. A terminal state
 * allows no move, so a late or repeated update cannot revive a task. A state that is not
 * terminal may follow itself, because some updates report only a change of the health or
 * the address. */
#include "domain/task.h"

#include <muster/task.h>

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

#define TO(state) MU_SM_TO(MU_TASK_##state)
#define TERMINAL                                                                         \
    (TO(FINISHED) | TO(FAILED) | TO(KILLED) | TO(LOST) | TO(ERROR) | TO(DROPPED) |       \
     TO(GONE) | TO(GONE_BY_OPERATOR))
#define ANY_TIME (TERMINAL | TO(UNREACHABLE))

/* clang-format off */
static const struct mu_sm_state task_states[MU_TASK_STATE_COUNT] = {
    [MU_TASK_STAGING] = {"TASK_STAGING", MU_SM_INITIAL,
        TO(STAGING) | TO(STARTING) | TO(RUNNING) | TO(KILLING) | ANY_TIME},
    [MU_TASK_STARTING] = {"TASK_STARTING", 0,
        TO(STARTING) | TO(RUNNING) | TO(KILLING) | ANY_TIME},
    [MU_TASK_RUNNING] = {"TASK_RUNNING", 0, TO(RUNNING) | TO(KILLING) | ANY_TIME},
    [MU_TASK_KILLING] = {"TASK_KILLING", 0, TO(KILLING) | ANY_TIME},
    [MU_TASK_UNREACHABLE] = {"TASK_UNREACHABLE", 0,
        TO(STAGING) | TO(STARTING) | TO(RUNNING) | TO(KILLING) | TO(UNKNOWN) | ANY_TIME},
    /* The master's answer about a task that it does not know. The task may still run. */
    [MU_TASK_UNKNOWN] = {"TASK_UNKNOWN", 0,
        TO(STAGING) | TO(STARTING) | TO(RUNNING) | TO(KILLING) | TO(UNKNOWN) | ANY_TIME},
    [MU_TASK_FINISHED] = {"TASK_FINISHED", MU_SM_FINAL, 0},
    [MU_TASK_FAILED] = {"TASK_FAILED", MU_SM_FINAL, 0},
    [MU_TASK_KILLED] = {"TASK_KILLED", MU_SM_FINAL, 0},
    [MU_TASK_LOST] = {"TASK_LOST", MU_SM_FINAL, 0},
    [MU_TASK_ERROR] = {"TASK_ERROR", MU_SM_FINAL, 0},
    [MU_TASK_DROPPED] = {"TASK_DROPPED", MU_SM_FINAL, 0},
    [MU_TASK_GONE] = {"TASK_GONE", MU_SM_FINAL, 0},
    [MU_TASK_GONE_BY_OPERATOR] = {"TASK_GONE_BY_OPERATOR", MU_SM_FINAL, 0},
};
/* clang-format on */

static const struct mu_sm task_sm = {"task", task_states, MU_TASK_STATE_COUNT};

const struct mu_sm *task_state_table(void)
{
    return &task_sm;
}

/* States come from messages, so a value that is not in the table is not a bug. It is
 * treated as MU_TASK_UNKNOWN. */
static uint32_t known(enum mu_task_state s)
{
    return (uint32_t)s < MU_TASK_STATE_COUNT ? (uint32_t)s : MU_TASK_UNKNOWN;
}

const char *mu_task_state_name(enum mu_task_state s)
{
    return task_states[known(s)].name;
}

int mu_task_state_parse(const char *name)
{
    for (int i = 0; i < MU_TASK_STATE_COUNT; i++) {
        if (strcmp(task_states[i].name, name) == 0) {
            return i;
        }
    }
    return MU_E_NOT_FOUND;
}

bool mu_task_state_is_terminal(enum mu_task_state s)
{
    return mu_sm_is_final(&task_sm, known(s));
}

bool mu_task_state_can_move(enum mu_task_state from, enum mu_task_state to)
{
    return mu_sm_can_move(&task_sm, known(from), known(to));
}

/* The allocation that holds a task description. Plugins see only the first member. */
struct task_box {
    struct mu_task_info info;
    /* A reference to the description whose memory `info` shares (see task_info_derive()).
     * If base is NULL, `info` owns all the memory that it points to. */
    const struct mu_task_info *base;
    size_t patch_len; /* see task_info_keep_patch() */
    _Alignas(uint64_t) char room[];
};

struct mu_task_info *mu_task_info_create(void)
{
    struct task_box *box = MU_NEW(struct task_box);
    box->info.refs = 1;
    return &box->info;
}

struct mu_task_info *
task_info_derive(const struct mu_task_info *base, size_t room_size, char **out_room)
{
    struct task_box *box = mu_xalloc(sizeof(*box) + room_size);
    box->info = *base;
    box->info.refs = 1;
    box->base = mu_task_info_ref(base);
    box->patch_len = 0;
    *out_room = box->room;
    return &box->info;
}

void task_info_keep_patch(struct mu_task_info *t, size_t len)
{
    mu_container_of(t, struct task_box, info)->patch_len = len;
}

const char *task_info_get_patch(const struct mu_task_info *t,
                                const struct mu_task_info *base,
                                size_t *out_len)
{
    const struct task_box *box = mu_container_of(t, const struct task_box, info);
    *out_len = box->patch_len;
    return box->base == base && box->patch_len > 0 ? box->room : NULL;
}

/* Cast away const in order to update the reference counter. Callers hold const pointers,
 * because the rest of a shared description never changes. */
static struct mu_task_info *counted(const struct mu_task_info *t)
{
    MU_PRE(t->refs > 0);
    return (struct mu_task_info *)(uintptr_t)t;
}

struct mu_task_info *mu_task_info_ref(const struct mu_task_info *t)
{
    counted(t)->refs++;
    return counted(t);
}

static void release_members(struct mu_task_info *own)
{
    free(own->name);
    free(own->discovery_json);
    mu_resources_release(&own->resources);
    task_command_release(&own->command);
    task_container_release(&own->container);
    mu_pairs_release(&own->labels);
    mu_checks_release(&own->checks);
    mu_pairs_release(&own->secret_env);
    free(own->role);
    free(own->warnings);
    mu_executor_info_unref(own->executor);
    free(own->wire);
    mu_external_volumes_release(&own->externals);
    mu_strings_release(&own->own_volumes);
    mu_pairs_release(&own->subpaths);
    mu_strings_release(&own->shared_volumes);
    free(own->name_server);
    free(own->search_domains);
    mu_pairs_release(&own->secret_versions);
    mu_pairs_release(&own->borrowed_volumes);
    mu_files_release(&own->files);
}

void mu_task_info_unref(const struct mu_task_info *t)
{
    /* A derived description holds a reference to its base, so release that too. */
    while (t != NULL && --counted(t)->refs == 0) {
        struct task_box *box = mu_container_of(t, struct task_box, info);
        t = box->base;
        if (box->base == NULL) {
            release_members(&box->info);
        }
        free(box);
    }
}

const struct mu_container_info *task_network(const struct mu_task_info *t)
{
    bool has_own = t->container.network != 0 && t->container.network != MU_NETWORK_HOST;
    return !has_own && t->executor != NULL && t->executor->type == MU_EXECUTOR_GROUP
               ? &t->executor->container
               : &t->container;
}

const char *task_status_address(const struct mu_task_status *s,
                                const struct mu_task_info *t,
                                const char *host_ip)
{
    bool is_on_host = task_network(t)->network <= MU_NETWORK_HOST;
    bool is_host_ip = s->ip[0] == '\0' && is_on_host && !MU_ID_EMPTY(s->container_id) &&
                      host_ip != NULL;
    return is_host_ip ? host_ip : s->ip;
}
