#include "services/copy.h"

#include <string.h>

#include "base/alloc.h"
#include "kit/texts.h"

/* The maps of ids are sets. Their values only have to differ from NULL. */

static const char *agent_of(const struct svc_instance *i)
{
    return i->agent_id != NULL ? i->agent_id : "";
}

static void forget_old(struct svc_copy *c)
{
    mu_map_foreach (e, &c->old_instances) {
        mu_map_release(e->value);
        free(e->value);
    }
    mu_map_release(&c->old_instances);
    mu_map_release(&c->old_services);
    mu_map_release(&c->old_nodes);
    mu_map_release(&c->awaited);
    mu_buf_release(&c->outgrown);
    mu_buf_init(&c->outgrown, 4 * (size_t)SVC_LINE_MAX);
}

static void begin_snapshot(struct svc_copy *c)
{
    forget_old(c);
    c->is_receiving = true;
    c->number = 0;
    c->has_all_sites = false;
    mu_map_foreach (e, &c->table.services) {
        mu_map_put(&c->old_services, e->key, c);
    }
    mu_map_foreach (e, &c->table.nodes) {
        mu_map_put(&c->old_nodes, e->key, c);
    }
    mu_map_foreach (e, &c->table.instances) {
        struct mu_map *ids = mu_map_get(&c->old_instances, agent_of(e->value));
        if (ids == NULL) {
            ids = MU_NEW(struct mu_map);
            mu_map_put(&c->old_instances, agent_of(e->value), ids);
        }
        mu_map_put(ids, e->key, c);
    }
}

static void mention_instance(struct svc_copy *c, const char *id)
{
    const struct svc_instance *i = mu_map_get(&c->table.instances, id);
    struct mu_map *ids = i != NULL ? mu_map_get(&c->old_instances, agent_of(i)) : NULL;
    if (ids != NULL) {
        mu_map_remove(ids, id);
    }
}

static void mark_dead_instances(struct svc_copy *c, const char *agent_id)
{
    const struct mu_map *ids = mu_map_get(&c->old_instances, agent_id);
    if (ids == NULL) {
        return;
    }
    mu_map_foreach (e, ids) {
        const struct svc_instance *i = mu_map_get(&c->table.instances, e->key);
        if (i == NULL || i->service == NULL || i->has_number) {
            continue;
        }
        /* The table's events need a second entry, and the codec makes a deep copy. */
        MU_AUTO_BUF(text, SVC_LINE_MAX);
        struct svc_line line;
        svc_encode_instance(&text, i, 0);
        if (svc_decode_line(mu_buf_str(&text), text.len, &line, NULL) == 0 &&
            line.instance != NULL) {
            line.instance->seems_dead = true;
            svc_table_put_instance(&c->table, mu_steal(&line.instance));
        }
        svc_line_release(&line);
    }
}

static void sweep_agent(struct svc_copy *c, const char *agent_id)
{
    struct mu_map *ids = mu_map_remove(&c->old_instances, agent_id);
    if (ids != NULL) {
        mu_map_foreach (e, ids) {
            svc_table_remove_instance(&c->table, e->key);
        }
        mu_map_release(ids);
        free(ids);
    }
}

/* A new leader learns the services of VIP labels from the tasks. So a service stays while
 * an instance on an awaited agent may still use it. */
static void sweep_services(struct svc_copy *c)
{
    struct mu_map used = {0};
    mu_map_foreach (agent, &c->old_instances) {
        mu_map_foreach (e, (struct mu_map *)agent->value) {
            const struct svc_instance *i = mu_map_get(&c->table.instances, e->key);
            for (size_t k = 0; i != NULL && k < i->endpoint_count; k++) {
                mu_map_put(&used, i->endpoints[k].service, c);
            }
        }
    }
    mu_map_foreach_safe (e, &c->old_services) {
        if (mu_map_get(&used, e->key) == NULL) {
            svc_table_remove_service(&c->table, e->key);
            mu_map_remove(&c->old_services, e->key);
        }
    }
    mu_map_release(&used);
}

static bool is_outdated(const struct svc_copy *c, const struct svc_node *n)
{
    if (n->kind == SVC_PEER) { /* the key of a removed host must not wait for others */
        return mu_map_get(&c->awaited, n->id + strlen(SVC_PEER_PREFIX)) == NULL;
    }
    return n->kind == SVC_LEADER || n->kind == SVC_MASTER || n->kind == SVC_RANGE;
}

/* Frameworks return after the agents do, and their nodes with them. */
static void sweep_nodes(struct svc_copy *c)
{
    mu_map_foreach_safe (e, &c->old_nodes) {
        const struct svc_node *n = mu_map_get(&c->table.nodes, e->key);
        /* A new leader must first load the sites. */
        if (n == NULL ||
            (n->kind == SVC_SITE ? c->has_all_sites
                                 : c->awaited.count == 0 || is_outdated(c, n))) {
            svc_table_remove_node(&c->table, e->key);
            mu_map_remove(&c->old_nodes, e->key);
        }
    }
}

static void end_snapshot(struct svc_copy *c)
{
    c->is_receiving = false;
    c->is_complete = true;
    mu_map_foreach_safe (e, &c->old_instances) {
        if (mu_map_get(&c->awaited, e->key) == NULL) {
            sweep_agent(c, e->key);
        }
    }
    sweep_services(c);
    sweep_nodes(c);
}

static void settle_agent(struct svc_copy *c, const char *agent_id)
{
    if (mu_map_remove(&c->awaited, agent_id) == NULL || c->is_receiving) {
        return;
    }
    sweep_agent(c, agent_id);
    mu_auto_free char *peer = mu_xasprintf(SVC_PEER_PREFIX "%s", agent_id);
    if (mu_map_remove(&c->old_nodes, peer) != NULL) {
        svc_table_remove_node(&c->table, peer);
    }
    if (c->awaited.count == 0) {
        sweep_services(c);
        sweep_nodes(c);
    }
}

/* The ports of a VIP come from tasks, and awaited agents may have more of them. The
 * leader sends these services again when it has settled the last agent. */
static bool may_lack_ports(const struct svc_copy *c, const char *service_id)
{
    return c->awaited.count > 0 &&
           strncmp(service_id, SVC_VIP_PREFIX, strlen(SVC_VIP_PREFIX)) == 0;
}

static void keep_old_ports(const struct svc_copy *c, struct svc_service *s)
{
    const struct svc_service *stored = mu_map_get(&c->table.services, s->id);
    if (stored == NULL || !may_lack_ports(c, s->id)) {
        return;
    }
    /* The known ports keep their places, so that an unchanged service is no change. */
    struct svc_service *all = svc_service_clone(stored);
    for (size_t i = 0; i < s->port_count; i++) {
        size_t at = 0;
        while (at < all->port_count && strcmp(all->ports[at].id, s->ports[i].id) != 0) {
            at++;
        }
        if (at == all->port_count) {
            all->ports = mu_xrealloc_array(all->ports, at + 1, sizeof(*all->ports));
            all->ports[all->port_count++] = (struct svc_port){0};
        }
        struct svc_port old = all->ports[at];
        all->ports[at] = s->ports[i];
        s->ports[i] = old;
    }
    struct svc_port *replaced = s->ports;
    size_t replaced_count = s->port_count;
    s->ports = all->ports;
    s->port_count = all->port_count;
    all->ports = replaced;
    all->port_count = replaced_count;
    svc_service_destroy(all);
}

/* No block and no key has two peers, also while the copy has peers of an earlier leader.
 */
static void make_way_for_peer(struct svc_copy *c, const struct svc_node *n)
{
    const struct svc_node *stored = mu_map_get(&c->table.nodes, n->id);
    size_t common = stored != NULL ? svc_node_common_blocks(stored, n) : 0;
    /* A restored registry lacks the blocks that were given after its backup. */
    if (c->is_receiving && stored != NULL && common < stored->block_count &&
        c->outgrown.len < SVC_LINE_MAX) {
        svc_encode_node(&c->outgrown, stored, SVC_TOLD_NODE);
    }
    if (stored != NULL && common == n->block_count &&
        plug_same_text(stored->key, n->key)) {
        return;
    }
    mu_map_foreach_safe (e, &c->old_nodes) {
        const struct svc_node *old = mu_map_get(&c->table.nodes, e->key);
        if (old != NULL && (svc_node_common_blocks(old, n) > 0 ||
                            (n->key != NULL && plug_same_text(old->key, n->key)))) {
            svc_table_remove_node(&c->table, e->key);
            mu_map_remove(&c->old_nodes, e->key);
        }
    }
}

void svc_copy_init(struct svc_copy *c, const struct svc_table_events *events, void *arg)
{
    *c = (struct svc_copy){.table = {.events = events, .arg = arg, .is_copy = true}};
}

void svc_copy_apply(struct svc_copy *c, struct svc_line *line)
{
    switch (line->type) {
    case SVC_LINE_BEGIN:
        begin_snapshot(c);
        break;
    case SVC_LINE_AWAITED:
        if (c->is_receiving) {
            mu_map_put(&c->awaited, line->id, c);
        }
        if (line->seems_dead) {
            mark_dead_instances(c, line->id);
        }
        break;
    case SVC_LINE_END:
        if (c->is_receiving) {
            end_snapshot(c);
        }
        break;
    case SVC_LINE_SETTLED:
        settle_agent(c, line->id);
        break;
    case SVC_LINE_SERVICE:
        keep_old_ports(c, line->service);
        mu_map_remove(&c->old_services, line->service->id);
        svc_table_put_service(&c->table, mu_steal(&line->service));
        break;
    case SVC_LINE_INSTANCE:
        mention_instance(c, line->instance->id);
        svc_table_put_instance(&c->table, mu_steal(&line->instance));
        break;
    case SVC_LINE_NODE:
        mu_map_remove(&c->old_nodes, line->node->id);
        if (line->node->kind == SVC_PEER) {
            make_way_for_peer(c, line->node);
        } else if (line->node->kind == SVC_ALL_SITES) {
            c->has_all_sites = true;
            if (!c->is_receiving) {
                sweep_nodes(c);
            }
        }
        svc_table_put_node(&c->table, mu_steal(&line->node));
        break;
    case SVC_LINE_SERVICE_GONE:
        if (may_lack_ports(c, line->id)) {
            mu_map_put(&c->old_services, line->id, c);
        } else {
            svc_table_remove_service(&c->table, line->id);
        }
        break;
    case SVC_LINE_INSTANCE_GONE:
        mention_instance(c, line->id);
        svc_table_remove_instance(&c->table, line->id);
        break;
    case SVC_LINE_NODE_GONE:
        svc_table_remove_node(&c->table, line->id);
        break;
    default:
        break;
    }
    if (line->number != 0) {
        c->number = line->number;
    }
}

void svc_copy_tell(const struct svc_copy *c, bool wants_all, struct mu_buf *out)
{
    enum { BYTES_OF_KIND = 4 * 1024 * 1024 };
    size_t end = out->len + BYTES_OF_KIND;
    mu_map_foreach (agent, &c->old_instances) {
        /* After an ordinary failover, nearly all instances are on awaited agents. */
        bool is_wanted = wants_all || mu_map_get(&c->awaited, agent->key) == NULL;
        mu_map_foreach (e, (struct mu_map *)agent->value) {
            const struct svc_instance *i = mu_map_get(&c->table.instances, e->key);
            if (i != NULL && out->len < end &&
                (is_wanted || (i->service != NULL &&
                               mu_map_get(&c->old_services, i->service) != NULL))) {
                svc_encode_instance(out, i, 0);
            }
        }
    }
    end = out->len + BYTES_OF_KIND;
    mu_map_foreach (e, &c->old_services) {
        const struct svc_service *s = mu_map_get(&c->table.services, e->key);
        if (s != NULL && s->id[0] == '/' && out->len < end) {
            svc_encode_service(out, s, 0);
        }
    }
    end = out->len + SVC_LINE_MAX;
    mu_map_foreach (e, &c->old_nodes) {
        const struct svc_node *n = mu_map_get(&c->table.nodes, e->key);
        if (n != NULL && n->kind == SVC_PEER && out->len < end) {
            svc_encode_node(out, n, SVC_TOLD_NODE);
        }
    }
    mu_buf_puts(out, mu_buf_str(&c->outgrown));
    svc_encode_line(out, &(struct svc_line){.type = SVC_LINE_TOLD});
}

void svc_copy_release(struct svc_copy *c)
{
    forget_old(c);
    svc_table_release(&c->table);
}
