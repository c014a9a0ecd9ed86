/* The real link between agents and masters (core/link), on the connections of wire.h.
 *
 * So agents knock, follow redirects, run into time limits and try again as they do in a
 * real cluster. The simulated agents have few tasks, so they announce many more. A crowd
 * of further agents knocks at a new leader, which makes knocks wait for up to 40 s. Some
 * agents and masters are of an older version, and know no knocks. Some agents have a list
 * of masters instead of an election. */
#include "sim.h"

#include <string.h>

#include "link/fixed_masters.h"
#include "link/link_client.h"
#include "link/link_server.h"
#include "wire.h"

/* The numbers of a server's links begin at 1, as do those of the frameworks' links. */
#define FIRST_LINK (UINT64_C(1) << 40)
/* A leader answers no knock for this long after each slice of loading. */
#define PAUSE_MS 250u
/* Without faults and a crowd, an agent has a link after this time. An agent with a list
 * may wait 10 s for a master that a redirect has named, and then try the others. */
#define LINKED_WITHIN_MS 20000u

struct linked_agent {
    struct sim *sim;
    size_t index;
    struct link_client *client;  /* NULL: the agent is down */
    struct fixed_masters *fixed; /* NULL: it follows the election */
    bool has_list;
    size_t weight; /* each task counts as so many; 0: an older agent */
    bool is_sending;
    bool is_expelled;  /* it does not register any more */
    uint64_t link;     /* as the agent's machine knows it */
    uint64_t epoch;    /* of the leader that has opened this link */
    size_t invited_by; /* the master that has answered its last knock, or MASTERS_MAX */
    uint64_t excused_ms;
};

struct linked_master {
    struct sim *sim;
    size_t index;
    struct link_server *server; /* NULL: the master is down */
    uint64_t paused_until_ms;
};

struct sim_links {
    struct wire wire;
    struct linked_agent agents[AGENTS_MAX];
    struct linked_master masters[MASTERS_MAX];
};

/* ---- agents, as in the agent's driver ---- */

static void on_up(void *arg, uint64_t link)
{
    struct linked_agent *a = arg;
    a->link = link;
    sim_agent_step(a->sim, a->index,
                   &(struct agent_event){.type = AGENT_EV_MASTER, .link = link});
}

static void on_down_turn(void *arg)
{
    on_up(arg, 0);
}

static void on_down(void *arg, uint64_t link, const char *why)
{
    (void)link;
    struct linked_agent *a = arg;
    const struct mu_host *h = &a->sim->wire->agents[a->index].host;
    sim_note(a->sim, "agent %zu has no link: %s", a->index, why);
    a->sim->agents[a->index].conn.open = false;
    a->link = 0;
    fixed_masters_link_down(a->fixed);
    if (a->is_sending) {
        (void)h->timer_start(h, 0, on_down_turn, a);
    } else {
        on_down_turn(a);
    }
}

static void on_agent_message(void *arg, uint64_t link, const struct mu_msg *m)
{
    struct linked_agent *a = arg;
    fixed_masters_link_works(a->fixed);
    a->is_expelled = a->is_expelled || m->type == MU_MSG_SHUTDOWN;
    sim_agent_hear(a->sim, a->index, link, m);
    sim_agent_note_leader(a->sim, a->index, m, a->epoch, a->link == link);
}

static size_t count_tasks(void *arg)
{
    const struct linked_agent *a = arg;
    return a->weight * agent_task_count(a->sim->agents[a->index].a);
}

void sim_link_start_agent(struct sim *s, size_t i)
{
    static const struct link_client_events events = {on_up, on_down, on_agent_message};
    struct linked_agent *a = &s->links->agents[i];
    const struct mu_host *h = &s->wire->agents[i].host;
    a->is_expelled = false;
    a->client = link_client_create(h, &events, a);
    link_client_count_tasks(a->client, count_tasks);
    if (a->has_list) {
        mu_auto_free char *list =
            mu_xstrndup("0:5050,1:5050,2:5050", 7 * s->master_count - 1);
        a->fixed = fixed_masters_create(h, a->client, list);
    }
}

void sim_link_end_agent(struct sim *s, size_t i)
{
    struct linked_agent *a = &s->links->agents[i];
    fixed_masters_destroy(mu_steal(&a->fixed));
    link_client_destroy(mu_steal(&a->client));
    wire_node_died(&s->wire->agents[i]);
}

void sim_link_name_leader(struct sim *s, size_t i, size_t k)
{
    struct linked_agent *a = &s->links->agents[i];
    mu_auto_free char *address = mu_xasprintf("%zu:5050", k);
    if (!a->has_list) {
        link_client_set_master(a->client, address);
    }
}

void sim_link_apply(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct linked_agent *a = &s->links->agents[i];
    a->is_sending = true;
    if (fx->type == AGENT_FX_RECONNECT) {
        link_client_reconnect(a->client, fx->link);
    } else {
        sim_note(s, "from_agent %zu %s", i,
                 mu_msg_type_name((enum mu_msg_type)fx->msg.type));
        link_client_send(a->client, fx->link, &fx->msg);
    }
    a->is_sending = false;
}

void sim_link_cut(struct sim *s, size_t i)
{
    s->agents[i].conn.open = false;
    s->links->agents[i].excused_ms = s->now.mono_ms;
    wire_cut(s->wire, i);
}

/* ---- masters, as in the master's driver ---- */

static bool gate(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    const struct linked_master *m = arg;
    const struct master_node *n = &m->sim->masters[m->index];
    const struct mu_host *h = &m->sim->wire->masters[m->index].host;
    if (n->leading && master_is_open(n->master)) {
        return true;
    }
    if (n->leading || n->told_leader == MASTERS_MAX || n->told_leader == m->index) {
        h->http_reply(x, 503, NULL, 0, NULL, 0);
    } else {
        mu_auto_free char *url = mu_xasprintf("http://%zu:5050/", n->told_leader);
        h->http_reply(x, 307, &(struct mu_http_header){"Location", url}, 1, NULL, 0);
    }
    return false;
}

static void on_master_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    const struct linked_master *m = arg;
    struct sim *s = m->sim;
    const struct mu_stream *c = mu_steal(&s->wire->answered);
    /* The first message of a link. The agent may have given the link up already. */
    if (c != NULL && c->events != NULL && !c->is_broken) {
        s->links->agents[c->agent].epoch = s->masters[m->index].epoch;
        s->agents[c->agent].conn = (struct conn){.master = m->index,
                                                 .master_link = FIRST_LINK + link,
                                                 .opened_at = s->now.mono_ms,
                                                 .open = true};
    }
    sim_master_message(s, m->index, FIRST_LINK + link, msg);
}

static void on_closed(void *arg, uint64_t link)
{
    const struct linked_master *m = arg;
    sim_master_link_closed(m->sim, m->index, FIRST_LINK + link);
}

static void on_queue(void *arg, bool has_queue)
{
    const struct linked_master *m = arg;
    struct master_event ev = {.type = MASTER_EV_QUEUE, .has_queue = has_queue};
    sim_master_step(m->sim, m->index, &ev);
}

void sim_link_start_master(struct sim *s, size_t k)
{
    static const struct link_server_events events = {gate, on_master_message, on_closed,
                                                     on_queue};
    struct linked_master *m = &s->links->masters[k];
    m->server = link_server_create(&s->wire->masters[k].host, &events, m);
    m->paused_until_ms = 0;
    s->wire->masters[k].hides_knocks = sim_rand(s, 0, 4) == 0;
    (void)link_server_start(m->server, NULL); /* wire.c accepts every route */
}

void sim_link_stop_leading(struct sim *s, size_t k)
{
    struct linked_master *m = &s->links->masters[k];
    for (size_t i = 0; i < s->agent_count; i++) {
        s->agents[i].conn.open = s->agents[i].conn.open && s->agents[i].conn.master != k;
    }
    if (s->masters[k].up) {
        link_server_close_all(m->server);
    } else {
        wire_node_died(&s->wire->masters[k]);
        link_server_destroy(mu_steal(&m->server));
    }
}

void sim_link_deliver(struct sim *s, size_t i, const struct mu_msg *m)
{
    const struct conn *c = &s->agents[i].conn;
    sim_note(s, "to_agent %zu %s", i, mu_msg_type_name((enum mu_msg_type)m->type));
    link_server_send(s->links->masters[c->master].server, c->master_link - FIRST_LINK, m);
}

void sim_link_close(struct sim *s, size_t i)
{
    struct conn *c = &s->agents[i].conn;
    c->open = false;
    link_server_close(s->links->masters[c->master].server, c->master_link - FIRST_LINK);
}

void sim_link_opened(struct sim *s, size_t k)
{
    if (s->links == NULL) {
        return;
    }
    uint64_t most = mu_prng_chance(&s->prng, 400000) ? 120 : 4;
    for (uint64_t n = sim_rand(s, 0, most); n > 0; n--) {
        wire_crowd_knock(s->wire, k);
    }
}

void sim_link_note_loading(struct sim *s, size_t k, bool has_more)
{
    if (s->links != NULL) {
        struct linked_master *m = &s->links->masters[k];
        m->paused_until_ms = has_more ? s->now.mono_ms + PAUSE_MS : 0;
        link_server_pause(m->server, has_more);
    }
}

/* ---- the rules ---- */

static void check_request(struct sim *s, const struct mu_stream *c, const char *text)
{
    struct linked_agent *a = &s->links->agents[c->agent];
    if (strstr(text, "Muster-Tasks") == NULL) {
        return;
    }
    if (strstr(text, "Content-Length: 0\r") != NULL) {
        sim_note(s, "agent %zu knocks at master %zu", c->agent, c->master);
        a->invited_by = MASTERS_MAX;
    } else if (a->invited_by != c->master) {
        sim_fail(s, "agent %zu sends a large report to master %zu, which has not asked",
                 c->agent, c->master);
    }
}

static void check_answer(struct sim *s, const struct mu_stream *c, int status)
{
    if (c->events != NULL) {
        sim_note(s, "master %zu answers the knock of agent %zu with %d", c->master,
                 c->agent, status);
        if (status != 307 && status != 503) {
            s->links->agents[c->agent].invited_by = c->master;
        }
    }
    /* Agents may wait behind the crowd, as long as the crowd advances. */
    for (size_t i = 0; c->agent == AGENTS_MAX && i < s->agent_count; i++) {
        s->links->agents[i].excused_ms = s->now.mono_ms;
    }
    if (status == 204 && s->now.mono_ms < s->links->masters[c->master].paused_until_ms) {
        sim_fail(s, "master %zu asks for a report while it loads tasks", c->master);
    }
    for (size_t i = 0; status == 204 && i < s->wire->streams.count; i++) {
        const struct mu_stream *other = s->wire->streams.v[i];
        if (other->master == c->master && other->x.is_knock &&
            other->x.asked < c->x.asked) {
            sim_fail(s, "master %zu answers a knock before an earlier one", c->master);
        }
    }
}

/* Can a fault explain that agent i has no link to master k? */
static bool is_excused(const struct sim *s, size_t i, size_t k)
{
    const struct agent_node *n = &s->agents[i];
    bool is = k == MASTERS_MAX || !n->up || s->links->agents[i].is_expelled ||
              !sim_leads(s, k) || !master_is_open(s->masters[k].master) ||
              (!s->links->agents[i].has_list && n->leader != k);
    /* A list or a redirect can lead the agent to any master. */
    for (size_t other = 0; other < s->master_count; other++) {
        is = is || wire_is_blocked(s, i, other) ||
             s->masters[other].frozen_until > s->now.mono_ms;
    }
    return is;
}

void sim_check_links(struct sim *s)
{
    for (size_t i = 0; i < s->wire->streams.count; i++) {
        const struct mu_stream *c = s->wire->streams.v[i];
        if (c->x.is_knock && !s->masters[c->master].leading) {
            sim_fail(s, "master %zu does not lead, but lets a knock wait", c->master);
        }
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        struct linked_agent *a = &s->links->agents[i];
        if (s->agents[i].conn.open || is_excused(s, i, sim_election_leader(s))) {
            a->excused_ms = s->now.mono_ms;
        }
        if (s->now.mono_ms - a->excused_ms > LINKED_WITHIN_MS) {
            sim_fail(s, "agent %zu reaches the leader, but has had no link for %u s", i,
                     LINKED_WITHIN_MS / 1000);
        }
    }
}

/* ---- life ---- */

void sim_links_start(struct sim *s)
{
    static const size_t weights[] = {0, 3, 500, 4000};
    if (s->seed / 1000 % 10 != SIM_LINK_THOUSAND) {
        return;
    }
    s->links = MU_NEW(struct sim_links);
    s->wire = &s->links->wire;
    wire_init(s->wire, s);
    s->wire->on_request = check_request;
    s->wire->on_knock_answered = check_answer;
    for (size_t i = 0; i < AGENTS_MAX; i++) {
        size_t weight = weights[sim_rand(s, 0, MU_COUNT_OF(weights) - 1)];
        s->links->agents[i] = (struct linked_agent){
            .sim = s, .index = i, .weight = weight, .has_list = sim_rand(s, 0, 3) == 0};
    }
    for (size_t k = 0; k < MASTERS_MAX; k++) {
        s->links->masters[k] = (struct linked_master){.sim = s, .index = k};
    }
}

void sim_links_release(struct sim *s)
{
    if (s->links == NULL) {
        return;
    }
    s->faults_over = true;
    for (size_t i = 0; i < AGENTS_MAX; i++) {
        sim_link_end_agent(s, i);
    }
    for (size_t k = 0; k < MASTERS_MAX; k++) {
        wire_node_died(&s->wire->masters[k]);
        link_server_destroy(s->links->masters[k].server);
    }
    wire_release(s->wire);
    free(mu_steal(&s->links));
}
