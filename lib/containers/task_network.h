/* What the containerizers have in common when a task joins the private network
 * (<muster/network.h>). Loop thread only. */
#ifndef PLUG_TASK_NETWORK_H
#define PLUG_TASK_NETWORK_H

#include <errno.h>
#include <string.h>

#include <muster/network.h>

#include "kit/alloc.h"

/* Connected tasks reach the name server here too. */
#define PLUG_LOOPBACK_RESOLVER "127.0.0.11"
#define PLUG_LACKS_NETWORK                                                               \
    "this agent has no private network. Start it with --services, and with 'traffic' "   \
    "in its --api"

/* NULL: the task does not belong into the private network. */
static inline const char *plug_task_member(const struct mu_task_info *task)
{
    return mu_pairs_get(&task->labels, MU_LABEL_MEMBER);
}

/* Refuse a member whose container would be in any other network. */
static inline int plug_check_member(const struct mu_task_info *task,
                                    const struct mu_container_info *info,
                                    struct mu_error *err)
{
    bool fits = info->network == MU_NETWORK_USER && info->network_name != NULL &&
                strcmp(info->network_name, MU_PRIVATE_NETWORK) == 0;
    return plug_task_member(task) == NULL || fits
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "a task with the label " MU_LABEL_MEMBER
                         " must be in the network '" MU_PRIVATE_NETWORK "'");
}

/* The host has a network of its own with the private network's name, and that one wins.
 * Log this, or refuse a task that relies on segments. `kind` is "CNI" or "Docker". */
static inline int plug_yield_to_own_network(const struct mu_host *host,
                                            const struct mu_task_info *task,
                                            const char *kind,
                                            struct mu_error *err)
{
    const char *way = strchr(plug_task_member(task), ' ');
    if (way == NULL || strcmp(way, " open") != 0) {
        return mu_fail(err, MU_E_CONFLICT,
                       "the task has segments, which this host's own %s network "
                       "'" MU_PRIVATE_NETWORK "' cannot enforce. Rename that network",
                       kind);
    }
    host->log(host, MU_WARN,
              "a task joins the host's own network '" MU_PRIVATE_NETWORK
              "' in place of the private network",
              "task=%s kind=%s", task->id.s, kind);
    return 0;
}

/* For `progress` of a containerizer. The agent reports a text only with a new mark. */
static inline uint64_t plug_mark_of(const struct mu_buf *text)
{
    uint64_t mark = 0;
    for (const char *at = mu_buf_str(text); *at != '\0'; at++) {
        mark = mark * 31 + (unsigned char)*at;
    }
    return mark;
}

/* `progress` of a launch that may wait for a call with this key. */
static inline int plug_network_progress(const struct mu_host *host,
                                        const char *key,
                                        uint64_t *out_mark,
                                        struct mu_buf *text)
{
    void *instance = NULL;
    const struct mu_network_calls *calls =
        host->find_interface(host, MU_NETWORK_INTERFACE, &instance);
    MU_AUTO_BUF(phrase, SIZE_MAX);
    if (calls == NULL || !calls->waits_for(instance, key, &phrase)) {
        return -ESRCH;
    }
    (void)mu_buf_printf(text, "waiting for %s", mu_buf_str(&phrase));
    *out_mark = plug_mark_of(&phrase);
    return 0;
}

#endif
