#include "codec_askers.h"

#include <errno.h>
#include <signal.h>

#include <muster/network.h>

#include "addresses.h"
#include "apps/app_of_task.h"
#include "containers/chained_resolvers.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "names/protocol.h"

struct task_list {
    struct mu_jw w;
    char host_ip[46];
    struct trf_range service_range;
    struct mu_map *seen_before;
    struct mu_map seen;
    bool is_complete;
};

static void on_own_agent(void *arg, const void *data)
{
    struct task_list *l = arg;
    const char *ip = ((const struct mu_agent_row *)data)->ip;
    (void)snprintf(l->host_ip, sizeof(l->host_ip), "%s", ip != NULL ? ip : ""); /* fits */
}

/* Docker gives an address away before the agent has noted the end of its task. A process
 * that we have never seen may be in another namespace of pids. */
static bool has_died(struct task_list *l, const struct mu_local_task_row *row)
{
    bool is_there = row->pid > 0 && (kill((pid_t)row->pid, 0) == 0 || errno != ESRCH);
    bool was_there = mu_map_get(l->seen_before, row->info->id.s) != NULL;
    if (is_there || was_there) {
        (void)mu_map_put(&l->seen, row->info->id.s, l->seen_before);
    }
    return was_there && !is_there;
}

/* The name server asks these as the host. So leave out the host's loopback and the
 * addresses of services, which the task itself may have no right to reach. */
static void write_own_servers(struct task_list *l, const struct mu_pairs *parameters)
{
    plug_kv_array(&l->w, "servers");
    for (size_t k = 0; k < parameters->count; k++) {
        const struct mu_pair *p = &parameters->v[k];
        uint32_t ip = strcmp(p->key, "dns") == 0 ? trf_ip_parse(p->value) : 0;
        if (ip != 0 && ip >> 24 != 127 && !trf_range_has(l->service_range, ip)) {
            mu_jw_string(&l->w, trf_ip_format(ip).s);
        }
    }
    mu_jw_array_end(&l->w);
}

static void on_own_task(void *arg, const void *data)
{
    struct task_list *l = arg;
    const struct mu_local_task_row *row = data;
    const struct mu_task_info *t = row->info;
    struct plug_app_id app;
    if (row->completed || mu_task_state_is_terminal(row->state) ||
        !plug_app_of_task(t->id.s, &app)) {
        return;
    }
    uint32_t network = t->container.network;
    if (network <= MU_NETWORK_HOST && t->executor != NULL) {
        network = t->executor->container.network;
    }
    const char *address = NULL;
    if (network > MU_NETWORK_HOST) {
        /* A status has the host's address while the container has none. */
        for (size_t k = 0; k < row->status_count; k++) {
            const char *ip = row->statuses[k].ip;
            address = ip[0] != '\0' && strcmp(ip, l->host_ip) != 0 ? ip : address;
        }
        if (address == NULL && network != MU_NETWORK_NONE &&
            (row->state == MU_TASK_STAGING || row->state == MU_TASK_STARTING)) {
            l->is_complete = false;
        }
        if (address == NULL || has_died(l, row)) {
            return;
        }
    }
    mu_auto_free char *instance = plug_format("%s/%s", t->framework_id.s, t->id.s);
    mu_jw_object_begin(&l->w);
    plug_kv_optional(&l->w, "address", address);
    mu_jw_kv_string(&l->w, "app", app.s);
    plug_kv_optional(&l->w, "like", plug_like_of_task(t));
    plug_kv_optional(&l->w, "member", mu_pairs_get(&t->labels, MU_LABEL_MEMBER));
    mu_jw_kv_string(&l->w, "instance", instance);
    if (plug_task_chains_resolvers(t)) {
        write_own_servers(l, &t->container.parameters);
    }
    mu_jw_object_end(&l->w);
}

bool trf_askers_encode(const struct mu_core *core,
                       struct trf_range service_range,
                       struct mu_map *seen,
                       struct mu_buf *out)
{
    struct task_list l = {
        .service_range = service_range, .seen_before = seen, .is_complete = true};
    /* Every agent has these views. */
    (void)core->query(core, MU_Q_LOCAL_AGENT, NULL, on_own_agent, &l);
    mu_jw_init(&l.w, out);
    mu_jw_object_begin(&l.w);
    mu_jw_kv_string(&l.w, "type", NAMES_ASKERS);
    plug_kv_array(&l.w, "tasks");
    (void)core->query(core, MU_Q_LOCAL_TASKS, NULL, on_own_task, &l);
    mu_jw_array_end(&l.w);
    mu_jw_kv_bool(&l.w, "complete", l.is_complete);
    mu_jw_object_end(&l.w);
    mu_buf_putc(out, '\n');
    mu_map_release(seen);
    *seen = l.seen;
    return l.is_complete;
}
