/* See answers.h. */
#include "answers.h"

#include "../open_ports.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "obstacles.h"
#include "openings.h"

enum { SENTENCE_MAX = 8 * SVC_TEXT_MAX, PAIRS_MAX = 10000 };

/* Releases `texts`. */
static void write_sentences(struct mu_jw *w, const char *key, struct mu_strings *texts)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < texts->count; i++) {
        mu_jw_string(w, texts->v[i]);
    }
    mu_jw_array_end(w);
    mu_strings_release(texts);
}

void prl_write_advice(const struct prl_network *n,
                      const struct plug_viewer *viewer,
                      struct mu_jw *w)
{
    struct mu_strings advice = {0};
    prl_openings_advise(n, viewer, &advice);
    prl_advice(n, &advice);
    write_sentences(w, "advice", &advice);
}

/* ---- the hosts ---- */

static enum prl_obstacle
write_network_host(const struct prl_network *n, struct mu_jw *w, const char *id)
{
    const struct prl_host *host = mu_map_get(&n->hosts, id);
    const struct svc_node *peer = prl_network_peer(n, id);
    const struct svc_node *report = host != NULL ? host->report : NULL;
    const struct svc_node *known = report != NULL ? report : peer;
    mu_auto_free char *endpoint =
        known == NULL || known->ip == NULL || known->port == 0
            ? NULL
            : plug_format(strchr(known->ip, ':') != NULL ? "[%s]:%u" : "%s:%u", known->ip,
                          known->port);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", id);
    mu_jw_kv_string(w, "hostname", prl_network_name(n, id));
    mu_jw_kv_string(w, "endpoint", endpoint);
    mu_jw_kv_string(w, "address",
                    peer != NULL ? prl_format_ip(peer->blocks[0].first + 1).s : NULL);
    plug_kv_array(w, "blocks");
    for (size_t i = 0; peer != NULL && i < peer->block_count; i++) {
        const struct prl_range block = {peer->blocks[i].first, SVC_BLOCK_BITS};
        mu_jw_string(w, prl_format_range(block).s);
    }
    mu_jw_array_end(w);
    plug_kv_uint(w, "mtu", known != NULL ? known->mtu : 0);
    bool has_tunnel = report != NULL && peer != NULL && n->peers.count > 1 &&
                      report->key != NULL && report->tunnel_obstacle == NULL;
    mu_jw_kv_string(w, "tunnel",
                    !has_tunnel            ? NULL
                    : report->lacks_module ? "wireguard-go"
                                           : "kernel");
    const struct svl_agent *a = mu_map_get(&n->catalog->agents, id);
    plug_kv_uint(w, "tasks", a != NULL ? a->member_count : 0);
    MU_AUTO_BUF(text, SENTENCE_MAX);
    enum prl_obstacle obstacle = prl_obstacle_of(n, id, &text);
    mu_jw_kv_string(w, "obstacle", text.data);
    MU_AUTO_BUF(of_engine, SENTENCE_MAX);
    bool is_native_only = prl_engine_obstacle_of(n, id, &of_engine);
    mu_jw_kv_string(w, "engine_obstacle", of_engine.data);
    /* A filter runs nft only for a task. The names show that nft works before that. */
    const struct svl_peer *p = mu_map_get(svl_feed_peers(n->feed), id);
    mu_jw_kv_bool(w, "filters_ports", svl_filters_ports(n->feed, id) && p->has_names);
    mu_jw_object_end(w);
    return obstacle == PRL_NO_OBSTACLE && is_native_only ? PRL_OWN : obstacle;
}

void prl_write_network(const struct prl_network *n,
                       const struct plug_viewer *viewer,
                       struct mu_jw *w)
{
    size_t ready = 0, pending = 0, hindered = 0;
    mu_jw_kv_bool(w, "enabled", n->is_enabled);
    mu_jw_kv_string(w, "range", prl_format_range(n->blocks.range).s);
    mu_jw_kv_bool(w, "isolate_groups", n->isolates_groups);
    mu_jw_kv_bool(w, "is_in_use", n->is_in_use);
    plug_kv_array(w, "hosts");
    mu_map_foreach (e, &n->catalog->agents) {
        const struct svl_agent *a = e->value;
        if (a->is_listed) {
            enum prl_obstacle obstacle = write_network_host(n, w, a->id);
            ready += a->is_connected && obstacle == PRL_NO_OBSTACLE;
            pending += obstacle == PRL_NOT_YET;
            hindered += a->is_connected && obstacle > PRL_NOT_YET;
        }
    }
    mu_map_foreach (e, &n->peers) {
        const struct svl_agent *a = mu_map_get(&n->catalog->agents, e->key);
        if (a == NULL || !a->is_listed) {
            (void)write_network_host(n, w,
                                     e->key); /* an unreachable one takes no tasks */
        }
    }
    mu_jw_array_end(w);
    mu_jw_kv_bool(w, "is_ready", ready > 0 && pending + hindered == 0);
    mu_jw_kv_bool(w, "is_pending", pending > 0 && (hindered == 0 || ready == 0));
    struct mu_strings problems = {0};
    prl_problems(n, &problems);
    write_sentences(w, "problems", &problems);
    prl_write_advice(n, viewer, w);
}

/* ---- the check ---- */

void prl_check_begin(struct prl_network *n)
{
    n->probe++;
    mu_map_foreach (e, &n->hosts) {
        ((struct prl_host *)e->value)->answers = 0;
    }
    svl_feed_announce(n->feed,
                      &(struct svc_line){.type = SVC_LINE_PROBE, .probe = n->probe});
}

bool prl_check_is_done(const struct prl_network *n)
{
    mu_map_foreach (e, &n->peers) {
        const struct prl_host *host = mu_map_get(&n->hosts, e->key);
        if (host != NULL && host->answers + 1 < n->peers.count) {
            return false;
        }
    }
    return true;
}

/* Append the reason if this end of a path cannot work, whatever the way is like. */
static bool explain_end(const struct prl_network *n, const char *id, struct mu_buf *text)
{
    const struct prl_host *host = mu_map_get(&n->hosts, id);
    if (host == NULL || host->report == NULL) {
        (void)mu_buf_printf(text,
                            "%s is not connected to the leader. See its agent's log",
                            prl_network_name(n, id));
    } else if (host->report->tunnel_obstacle != NULL) {
        (void)mu_buf_printf(text, "%s has no tunnel, because %s", prl_network_name(n, id),
                            host->report->tunnel_obstacle);
    } else if (prl_is_hindered(n, id, host->report)) {
        (void)prl_obstacle_of(n, id, text);
    }
    return text->len > 0;
}

static void write_pair(const struct prl_network *n,
                       struct mu_jw *w,
                       const char *from,
                       const char *to,
                       const struct prl_path *path)
{
    static const char *const states[] = {
        [SVC_PATH_UNKNOWN] = "unknown",           [SVC_PATH_GOOD] = "good",
        [SVC_PATH_NO_HANDSHAKE] = "no_handshake", [SVC_PATH_NO_ANSWER] = "no_answer",
        [SVC_PATH_TOO_NARROW] = "too_narrow",     [SVC_PATH_LOSSY] = "lossy"};
    static const struct prl_path none;
    path = path != NULL && path->probe == n->probe ? path : &none;
    MU_AUTO_BUF(text, SENTENCE_MAX);
    if (path->state != SVC_PATH_GOOD && !explain_end(n, from, &text) &&
        !explain_end(n, to, &text)) {
        if (path->state != SVC_PATH_UNKNOWN) {
            prl_path_explain(n, from, to, path, &text);
        } else {
            (void)mu_buf_printf(&text, "%s has sent no result in time. Check again",
                                prl_network_name(n, from));
        }
    }
    bool lacks_task = path->state == SVC_PATH_GOOD && path->silent_task != 0;
    if (lacks_task && !explain_end(n, to, &text)) {
        (void)mu_buf_printf(&text,
                            "%s responds through the tunnel, but its task at %s does "
                            "not. Look for a firewall rule on that host or in the task "
                            "that drops packets for this address",
                            prl_network_name(n, to), prl_format_ip(path->silent_task).s);
    }
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "from", prl_network_name(n, from));
    mu_jw_kv_string(w, "to", prl_network_name(n, to));
    mu_jw_kv_string(w, "state",
                    lacks_task ? "silent_task"
                               : states[prl_path_state(n, from, to, path)]);
    mu_jw_kv_milli(w, "round_trip_ms", (int64_t)path->round_trip_us);
    plug_kv_uint(w, "mtu", path->mtu);
    plug_kv_uint(w, "loss_percent", path->loss_percent);
    mu_jw_kv_string(w, "text", text.data);
    mu_jw_object_end(w);
}

void prl_write_check(const struct prl_network *n, struct mu_jw *w)
{
    static const struct mu_map none;
    size_t count = 0;
    plug_kv_array(w, "pairs");
    mu_map_foreach (from, &n->peers) {
        const struct prl_host *host = mu_map_get(&n->hosts, from->key);
        const struct mu_map *paths = host != NULL ? &host->paths : &none;
        mu_map_foreach (to, n->peers.count <= PRL_LISTED_PEERS_MAX ? &n->peers : paths) {
            if (strcmp(from->key, to->key) != 0 &&
                mu_map_get(&n->peers, to->key) != NULL && count++ < PAIRS_MAX) {
                write_pair(n, w, from->key, to->key, mu_map_get(paths, to->key));
            }
        }
    }
    mu_jw_array_end(w);
    mu_jw_kv_bool(w, "is_in_use", n->is_in_use);
    size_t hindered = 0;
    mu_map_foreach (e, &n->peers) {
        const struct prl_host *host = mu_map_get(&n->hosts, e->key);
        hindered += host != NULL && host->report != NULL &&
                    prl_is_hindered(n, e->key, host->report);
    }
    plug_kv_uint(w, "hindered_hosts", hindered);
    struct mu_strings problems = {0};
    prl_host_problems(n, &problems);
    write_sentences(w, "problems", &problems);
}
