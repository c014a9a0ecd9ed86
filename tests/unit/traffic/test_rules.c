/* The scripts for nft, applied to a model of the kernel's sets.
 * tests/integration/network_filter.py sends real packets through the chains. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "addresses.h"
#include "base/alloc.h"
#include "base/prng.h"
#include "kit/texts.h"
#include "private/rules.h"
#include "services/reach.h"

#define FIRST_TASK 0x0a380102u
#define FIRST_SERVICE 0xc6120102u
enum { ADDRESSES = 10 };

static const char *const apps[] = {"/shop",        "/shop/db",     "/shop/web",
                                   "/shop/eu/api", "/shopping/db", "/ops/job",
                                   "/solo"};
static const char *const ways[] = {"open",
                                   "open back",
                                   "open back default",
                                   "internal back",
                                   "open default /networks/a",
                                   "internal x /networks/a /shop/back",
                                   "open y /shop/eu/default /solo/back"};
static const char *const groups[] = {"/", "/shop", "/ops", "/shop/web", "/solo"};
static const char *const callers[] = {SVC_BRIDGES, "/shop/eu", "/ops", "/shopping",
                                      "/solo"};

struct world {
    struct svc_table table;
    struct prv_rules *rules;
    struct mu_map kernel; /* "SET KEY" -> value */
    struct prv_change change;
    char *leases[ADDRESSES];
    struct mu_prng random;
};

static void
on_service(void *arg, const struct svc_service *before, const struct svc_service *after)
{
    prv_rules_service(((struct world *)arg)->rules, (after != NULL ? after : before)->id);
}

static void on_instance(void *arg,
                        const struct svc_instance *before,
                        const struct svc_instance *after)
{
    prv_rules_instance(((struct world *)arg)->rules, before, after);
}

static bool is_local(uint32_t address)
{
    (void)address;
    return false;
}

static void open_world(struct world *w)
{
    static const struct svc_table_events events = {on_service, on_instance, NULL};
    *w = (struct world){.table = {.events = &events, .arg = w}};
    w->rules = prv_rules_create(&(struct prv_rules_options){
        &w->table, {0xc6120000, 16}, {0x0a380000, 13}, FIRST_TASK - 1, is_local, {0}});
}

static void clear_sets(struct mu_map *kernel)
{
    mu_map_foreach (e, kernel) {
        free(e->value);
    }
    mu_map_release(kernel);
}

static void close_world(struct world *w)
{
    svc_table_release(&w->table);
    prv_rules_destroy(w->rules);
    prv_change_release(&w->change);
    clear_sets(&w->kernel);
    for (size_t i = 0; i < ADDRESSES; i++) {
        free(w->leases[i]);
    }
}

/* Returns the number of elements in the script. */
static size_t
apply(struct world *w, uint64_t now_ms, bool is_whole, struct mu_map *kernel)
{
    prv_change_release(&w->change);
    prv_rules_take(w->rules, now_ms, is_whole, &w->change);
    char verb[16] = "", set[16] = "", *rest = w->change.script;
    size_t count = 0;
    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (strstr(line, " element ip ") != NULL) {
            assert_int_equal(sscanf(line, "%15s element ip %*s %15s", verb, set), 2);
        } else if (verb[0] != '\0' && strchr(line, ',') != NULL) {
            *strchr(line, ',') = '\0';
            const char *colon = strstr(line, " : ");
            mu_auto_free char *key = mu_xasprintf(
                "%s %.*s", set,
                (int)(colon != NULL ? (size_t)(colon - line) : strlen(line)), line);
            mu_auto_free char *old =
                verb[0] == 'a'
                    ? mu_map_put(kernel, key, mu_xstrdup(colon != NULL ? colon + 3 : ""))
                    : mu_map_remove(kernel, key);
            assert_true((old == NULL) == (verb[0] == 'a'));
            count++;
        }
    }
    return count;
}

static const char *
look(const struct world *w, const char *set, const char *a, const char *b)
{
    mu_auto_free char *key =
        b != NULL ? mu_xasprintf("%s %s . %s", set, a, b) : mu_xasprintf("%s %s", set, a);
    return mu_map_get(&w->kernel, key);
}

/* The chain `judge`. from is 0 for a container on a bridge. */
static enum svc_access judge(const struct world *w, uint32_t from, uint32_t to)
{
    const char *target = look(w, "members", trf_ip_format(to).s, NULL);
    assert_non_null(target);
    const char *policy = look(w, "policies", target, NULL);
    assert_non_null(policy);
    const char *member =
        from != 0 ? look(w, "members", trf_ip_format(from).s, NULL) : "0";
    return look(w, "friends", member, policy)             ? SVC_ALL_PORTS
           : look(w, "barred", member, policy)            ? SVC_NO_PORT
           : look(w, "internal", member, NULL)            ? SVC_NO_PORT
           : from != 0 && look(w, "public", policy, NULL) ? SVC_ALL_PORTS
           : look(w, "open", policy, NULL)                ? SVC_KNOWN_PORTS
           : look(w, "exempt", member, policy)            ? SVC_KNOWN_PORTS
                                                          : SVC_NO_PORT;
}

/* ---- the policy as the manual states it, without services/reach.h ---- */

struct party {
    char id[32], group[32];
    bool is_internal;
    struct mu_strings segments, networks; /* as written; with their groups */
};

static struct party party_of(const char *member)
{
    struct party p = {0};
    mu_auto_free char *copy = mu_xstrdup(member);
    char *rest = copy;
    (void)snprintf(p.id, sizeof(p.id), "%s", strsep(&rest, " "));
    memcpy(p.group, p.id, sizeof(p.id));
    if (strrchr(p.group, '/') != p.group) {
        *strrchr(p.group, '/') = '\0';
    }
    p.is_internal = strcmp(strsep(&rest, " "), "internal") == 0;
    do {
        const char *word = rest != NULL ? strsep(&rest, " ") : "default";
        mu_auto_free char *own = mu_xasprintf("%s/%s", p.group, word);
        mu_strings_add(&p.segments, word);
        mu_strings_add(&p.networks, word[0] == '/' ? word : own);
    } while (rest != NULL);
    return p;
}

static bool is_below(const char *id, const char *group)
{
    size_t len = strlen(group);
    return len == 1 || (strncmp(id, group, len) == 0 && strchr("/", id[len]) != NULL);
}

static bool overlap(const struct mu_strings *a, const struct mu_strings *b)
{
    bool found = false;
    for (size_t i = 0; i < a->count; i++) {
        found |= plug_is_listed(b, a->v[i]);
    }
    return found;
}

static enum svc_access model_access(const struct party *from,
                                    const struct party *to,
                                    const struct svc_service *s,
                                    bool is_project)
{
    bool is_closed = s == NULL || s->is_closed || is_project;
    if (from == NULL) {
        bool is_public = s != NULL && plug_is_listed(&s->reachable_from, "/");
        return !is_closed || is_public ? SVC_KNOWN_PORTS : SVC_NO_PORT;
    }
    if (overlap(&from->networks, &to->networks)) {
        return SVC_ALL_PORTS;
    }
    if (is_project ? strcmp(from->group, to->group) == 0
                   : is_below(from->id, to->group)) {
        return overlap(&from->segments, &to->segments) ? SVC_ALL_PORTS : SVC_NO_PORT;
    }
    if (from->is_internal) {
        return SVC_NO_PORT;
    }
    for (size_t i = 0; s != NULL && i < s->reachable_from.count; i++) {
        const char *listed = s->reachable_from.v[i];
        bool is_named = strcmp(listed, "/") == 0 || strcmp(listed, from->id) == 0 ||
                        strcmp(listed, from->group) == 0;
        if (is_project ? is_named : is_below(from->id, listed)) {
            return SVC_ALL_PORTS;
        }
    }
    return is_closed ? SVC_NO_PORT : SVC_KNOWN_PORTS;
}

/* from NULL: a container on a bridge. An exempt caller keeps what it had with an app. */
static enum svc_access
model(const char *from, const char *to, const struct svc_service *s)
{
    struct party p[2] = {party_of(to), party_of(from != NULL ? from : to)};
    const struct party *caller = from != NULL ? &p[1] : NULL;
    enum svc_access access = model_access(caller, p, s, s != NULL && s->is_of_project);
    if (s != NULL &&
        plug_is_listed(&s->exempt_callers, from != NULL ? caller->group : SVC_BRIDGES)) {
        enum svc_access former = model_access(caller, p, s, false);
        access = former > access ? former : access;
    }
    for (size_t i = 0; i < 2; i++) {
        mu_strings_release(&p[i].segments);
        mu_strings_release(&p[i].networks);
    }
    return access;
}

/* ---- random tables ---- */

static struct svc_service *new_service(size_t app, const char *way)
{
    struct svc_service *s = MU_NEW(struct svc_service);
    s->id = mu_xstrdup(apps[app]);
    s->name = mu_xstrdup("x.muster");
    s->address = mu_xstrdup(trf_ip_format(FIRST_SERVICE + (uint32_t)app).s);
    s->member = mu_xasprintf("%s %s", apps[app], way);
    s->direct_peers = app % 2 == 0;
    mu_strings_add(&s->aliases, trf_ip_format(0xac140002 + (uint32_t)app).s);
    s->ports = MU_NEW(struct svc_port);
    s->ports[s->port_count++] = (struct svc_port){
        .id = mu_xstrdup("0"), .doors = MU_NEW(struct svc_door), .door_count = 1};
    s->ports[0].doors[0] = (struct svc_door){.kind = SVC_INNER, .port = 80};
    s->udp_ports = MU_NEW(struct svc_udp_port);
    s->udp_ports[s->udp_port_count++] =
        (struct svc_udp_port){.id = mu_xstrdup("udp/0"), .port = 53};
    return s;
}

static void put_instance(struct world *w,
                         uint32_t id,
                         uint32_t address,
                         size_t app,
                         const char *way,
                         uint32_t state)
{
    struct svc_node *peer = MU_NEW(struct svc_node);
    peer->id = mu_xasprintf(SVC_PEER_PREFIX "agent%u", id);
    peer->kind = SVC_PEER;
    svc_table_put_node(&w->table, peer);
    struct svc_instance *i = MU_NEW(struct svc_instance);
    i->id = mu_xasprintf("%u", id);
    i->agent_id = mu_xasprintf("agent%u", id);
    i->service = mu_xstrdup(apps[app]);
    i->member = mu_xasprintf("%s %s", apps[app], way);
    i->container_ip = mu_xstrdup(trf_ip_format(address).s);
    i->state = state;
    i->is_running = state != SVC_LEAVING;
    i->endpoints = mu_xrealloc_array(NULL, 2, sizeof(*i->endpoints));
    if (app % 2 == 0) {
        i->endpoints[i->endpoint_count++] =
            (struct svc_endpoint){.service = mu_xstrdup(apps[app]),
                                  .port_id = mu_xstrdup("0"),
                                  .ip = mu_xstrdup(i->container_ip),
                                  .port = 8080};
    }
    i->endpoints[i->endpoint_count++] =
        (struct svc_endpoint){.service = mu_xstrdup(apps[app]),
                              .port_id = mu_xstrdup("udp/0"),
                              .ip = mu_xstrdup(i->container_ip),
                              .port = 53};
    svc_table_put_instance(&w->table, i);
}

static uint32_t draw(struct world *w, size_t count)
{
    return (uint32_t)mu_prng_below(&w->random, count);
}

static void set_lease(struct world *w, uint32_t n, char *member)
{
    free(w->leases[n]);
    w->leases[n] = member;
    prv_rules_lease(w->rules, FIRST_TASK + n, member);
}

static void change_something(struct world *w)
{
    uint32_t app = draw(w, MU_COUNT_OF(apps)), n = draw(w, ADDRESSES);
    uint32_t id = draw(w, 2 * (size_t)ADDRESSES), kind = draw(w, 8);
    const char *way = ways[draw(w, MU_COUNT_OF(ways))];
    if (kind < 2) {
        struct svc_service *s = new_service(app, way);
        s->is_closed = draw(w, 3) > 0;
        while (s->is_closed && draw(w, 2) == 0) {
            mu_strings_add(&s->reachable_from, groups[draw(w, MU_COUNT_OF(groups))]);
        }
        s->is_of_project = draw(w, 2) == 0;
        while (s->is_of_project && draw(w, 2) == 0) {
            mu_strings_add(&s->exempt_callers, callers[draw(w, MU_COUNT_OF(callers))]);
        }
        svc_table_put_service(&w->table, s);
    } else if (kind == 2) {
        svc_table_remove_service(&w->table, apps[app]);
    } else if (kind < 5) {
        put_instance(w, id, FIRST_TASK + n, app, way, SVC_UP + draw(w, 3));
    } else if (kind == 5) {
        mu_auto_free char *text = mu_xasprintf("%u", id);
        svc_table_remove_instance(&w->table, text);
    } else {
        set_lease(w, n, draw(w, 3) == 0 ? mu_xasprintf("%s %s", apps[app], way) : NULL);
    }
}

/* A lease comes first, and then a running instance. */
static const char *member_at(const struct world *w, uint32_t address)
{
    if (address >= FIRST_SERVICE) {
        const struct svc_service *s =
            mu_map_get(&w->table.services, apps[address - FIRST_SERVICE]);
        return s != NULL ? s->member : NULL;
    }
    const char *best = w->leases[address - FIRST_TASK];
    for (int is_running = 1; best == NULL && is_running >= 0; is_running--) {
        mu_map_foreach (e, &w->table.instances) {
            const struct svc_instance *i = e->value;
            if (trf_ip_parse(i->container_ip) == address && i->is_running == is_running &&
                (best == NULL || strcmp(i->member, best) < 0)) {
                best = i->member;
            }
        }
    }
    return best;
}

static void check_destination(const struct world *w, uint32_t to)
{
    const char *member = member_at(w, to);
    if (member == NULL) {
        assert_null(look(w, "members", trf_ip_format(to).s, NULL));
        return;
    }
    const struct svc_service *s =
        mu_map_get_len(&w->table.services, member, svc_member_id_len(member));
    /* The address below the first task stands for a bridge. */
    for (uint32_t from = FIRST_TASK - 1; from < FIRST_TASK + ADDRESSES; from++) {
        const char *caller = from >= FIRST_TASK ? member_at(w, from) : NULL;
        if (caller != NULL || from < FIRST_TASK) {
            enum svc_access expected = model(caller, member, s);
            assert_int_equal(judge(w, caller != NULL ? from : 0, to), expected);
            assert_int_equal(svc_access_of(svc_rule_between(caller, member, s)),
                             expected);
        }
    }
}

static void check_udp_port(const struct world *w, const struct svc_service *s)
{
    const char *target = look(w, "udp_ports", s->address, "53");
    bool has_candidate = false, is_candidate = false;
    mu_map_foreach (e, &w->table.instances) {
        const struct svc_instance *i = e->value;
        uint32_t address = trf_ip_parse(i->container_ip);
        if (i->state == SVC_UP && strcmp(i->service, s->id) == 0 &&
            strcmp(i->member, member_at(w, address)) == 0) {
            mu_auto_free char *text = mu_xasprintf("%s . 53", i->container_ip);
            has_candidate = true;
            is_candidate |= target != NULL && strcmp(target, text) == 0;
        }
    }
    assert_true(has_candidate ? is_candidate : target == NULL);
}

static void check_whole_script(struct world *w, uint64_t now_ms)
{
    struct mu_map whole = {0};
    assert_int_equal(apply(w, now_ms, true, &whole), w->kernel.count);
    mu_map_foreach (e, &w->kernel) {
        assert_non_null(mu_map_get(&whole, e->key));
        assert_string_equal(mu_map_get(&whole, e->key), e->value);
    }
    clear_sets(&whole);
}

static void differences_lead_to_the_sets_of_the_whole_table(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 20; seed++) {
        struct world w;
        open_world(&w);
        mu_prng_seed(&w.random, seed);
        for (uint64_t now_ms = 0; now_ms < 150000; now_ms += 1000) {
            for (uint32_t n = draw(&w, 6); n > 0; n--) {
                change_something(&w);
            }
            (void)apply(&w, now_ms, false, &w.kernel);
            for (uint32_t n = 0; n < ADDRESSES; n++) {
                check_destination(&w, FIRST_TASK + n);
                check_destination(&w, FIRST_SERVICE + n % (uint32_t)MU_COUNT_OF(apps));
            }
            mu_map_foreach (e, &w.table.services) {
                check_udp_port(&w, e->value);
            }
            if (draw(&w, 8) == 0) {
                check_whole_script(&w, now_ms);
            }
        }
        mu_map_foreach_safe (e, &w.table.instances) {
            svc_table_remove_instance(&w.table, e->key);
        }
        for (uint32_t n = 0; n < ADDRESSES; n++) {
            svc_table_remove_service(&w.table, apps[n % MU_COUNT_OF(apps)]);
            set_lease(&w, n, NULL);
        }
        (void)apply(&w, 200000, false, &w.kernel);
        assert_int_equal(w.kernel.count, 0);
        close_world(&w);
    }
}

static void known_ports_fall_back_only_after_the_gap(void **state)
{
    static const struct {
        uint64_t now_ms;
        uint32_t state;
        bool is_fallback;
    } steps[] = {{1, SVC_DOWN, true},     {2, SVC_UP, false},
                 {1000, SVC_DOWN, false}, {10999, SVC_DOWN, false},
                 {11000, SVC_DOWN, true}, {11001, SVC_LEAVING, false}};
    (void)state;
    struct world w;
    open_world(&w);
    svc_table_put_service(&w.table, new_service(0, "open"));
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        put_instance(&w, 1, FIRST_TASK, 0, "open", steps[i].state);
        (void)apply(&w, steps[i].now_ms, false, &w.kernel);
        assert_int_equal(look(&w, "fallback", trf_ip_format(FIRST_SERVICE).s, NULL) !=
                             NULL,
                         steps[i].is_fallback);
    }
    close_world(&w);
}

static void a_service_with_a_role_check_never_falls_back(void **state)
{
    (void)state;
    struct world w;
    open_world(&w);
    struct svc_service *s = new_service(0, "open");
    s->ports = mu_xrealloc_array(s->ports, s->port_count + 1, sizeof(*s->ports));
    s->ports[s->port_count++] =
        (struct svc_port){.id = mu_xstrdup("sql"), .role_path = mu_xstrdup("/primary")};
    svc_table_put_service(&w.table, s);
    put_instance(&w, 1, FIRST_TASK, 0, "open", SVC_DOWN);
    (void)apply(&w, 1, false, &w.kernel);
    assert_null(look(&w, "fallback", trf_ip_format(FIRST_SERVICE).s, NULL));
    close_world(&w);
}

static void a_name_avoids_a_mute_host_if_it_can(void **state)
{
    static const struct {
        const char *agent;
        bool is_mute;
        uint32_t chosen;
    } steps[] = {{"agent7", true, 0}, {"agent0", true, 1}, {"agent0", false, 1},
                 {"agent0", true, 1}, {"agent1", true, 1}, {"agent0", false, 0}};
    (void)state;
    struct world w;
    open_world(&w);
    svc_table_put_service(&w.table, new_service(0, "open"));
    put_instance(&w, 0, FIRST_TASK, 0, "open", SVC_UP);
    put_instance(&w, 1, FIRST_TASK + 1, 0, "open", SVC_UP);
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        assert_true(prv_rules_mute(w.rules, steps[i].agent, steps[i].is_mute));
        (void)apply(&w, 0, false, &w.kernel);
        assert_string_equal(look(&w, "any_port", trf_ip_format(FIRST_SERVICE).s, NULL),
                            trf_ip_format(FIRST_TASK + steps[i].chosen).s);
    }
    close_world(&w);
}

static void only_another_member_ends_the_flows_of_a_remote_address(void **state)
{
    (void)state;
    const struct trf_flow flow = {.source = FIRST_TASK};
    struct world w;
    open_world(&w);
    for (size_t round = 0; round < 3; round++) {
        put_instance(&w, 1, FIRST_TASK, round / 2, "open", SVC_UP);
        (void)apply(&w, 0, false, &w.kernel);
        assert_int_equal(prv_change_ends_flow(&w.change, &flow), round == 2);
        svc_table_remove_instance(&w.table, "1");
        (void)apply(&w, 0, false, &w.kernel);
        assert_false(prv_change_ends_flows(&w.change));
    }
    close_world(&w);
}

static void a_new_instance_changes_two_elements_among_thousands(void **state)
{
    (void)state;
    struct world w;
    open_world(&w);
    svc_table_put_service(&w.table, new_service(1, "open"));
    for (uint32_t n = 1; n < 3000; n++) {
        put_instance(&w, n, FIRST_TASK + n, n % MU_COUNT_OF(apps), "open", SVC_UP);
    }
    (void)apply(&w, 0, true, &w.kernel);
    put_instance(&w, 0, FIRST_TASK, 1, "open", SVC_UP);
    assert_int_equal(apply(&w, 0, false, &w.kernel), 2);
    close_world(&w);
}

static void direct_clients_wait_only_for_a_successor(void **state)
{
    static const struct {
        uint64_t now_ms;
        uint32_t instance, state;
        bool waits;
    } steps[] = {{1, 1, SVC_DOWN, false},      {2, 1, SVC_UP, false},
                 {1000, 1, SVC_LEAVING, true}, {11000, 2, SVC_DOWN, false},
                 {12000, 2, SVC_UP, true},     {21999, 2, SVC_UP, true},
                 {22000, 2, SVC_UP, false}};
    (void)state;
    struct world w;
    open_world(&w);
    svc_table_put_service(&w.table, new_service(0, "open"));
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        put_instance(&w, steps[i].instance, FIRST_TASK + steps[i].instance, 0, "open",
                     steps[i].state);
        (void)apply(&w, steps[i].now_ms, false, &w.kernel);
        const char *pool = look(&w, "direct_doors", trf_ip_format(FIRST_SERVICE).s, "80");
        assert_non_null(pool);
        assert_int_equal(look(&w, "direct_gaps", pool, NULL) != NULL, steps[i].waits);
        assert_int_equal(look(&w, "direct_only", pool, NULL) != NULL,
                         steps[i].state == SVC_UP);
    }
    close_world(&w);
}

static void peers_reach_an_instance_with_closed_ports_while_none_is_up(void **state)
{
    (void)state;
    struct world w;
    open_world(&w);
    svc_table_put_service(&w.table, new_service(0, "open"));
    put_instance(&w, 1, FIRST_TASK + 1, 0, "open", SVC_DOWN);
    ((struct svc_instance *)mu_map_get(&w.table.instances, "1"))->awaits_ports = true;
    for (int is_up = 1; is_up >= 0; is_up--) {
        put_instance(&w, 2, FIRST_TASK + 2, 0, "open", is_up ? SVC_UP : SVC_LEAVING);
        (void)apply(&w, 1, false, &w.kernel);
        const char *pool = look(&w, "direct_doors", trf_ip_format(FIRST_SERVICE).s, "80");
        const char *mark = look(&w, "direct_only", pool, NULL);
        assert_non_null(mark);
        assert_string_equal(look(&w, "direct_ends", mark, "80"),
                            is_up ? "10.56.1.4 . 8080" : "10.56.1.3 . 8080");
    }
    close_world(&w);
}

static void direct_flows_leave_a_mute_host(void **state)
{
    const struct trf_flow flow = {.address = FIRST_SERVICE,
                                  .translated_address = FIRST_TASK};
    (void)state;
    struct world w;
    open_world(&w);
    svc_table_put_service(&w.table, new_service(0, "open"));
    put_instance(&w, 1, FIRST_TASK, 0, "open", SVC_UP);
    put_instance(&w, 2, FIRST_TASK + 1, 0, "open", SVC_UP);
    (void)apply(&w, 0, false, &w.kernel);
    assert_true(prv_rules_mute(w.rules, "agent1", true));
    (void)apply(&w, 0, false, &w.kernel);
    const char *pool = look(&w, "direct_doors", trf_ip_format(FIRST_SERVICE).s, "80");
    assert_string_equal(
        look(&w, "direct_ends", look(&w, "direct_only", pool, NULL), "80"),
        "10.56.1.3 . 8080");
    assert_false(prv_change_ends_flow(&w.change, &flow));
    (void)apply(&w, PRV_DEAD_MS, false, &w.kernel);
    assert_true(prv_change_ends_flow(&w.change, &flow));
    close_world(&w);
}

static void new_direct_flows_avoid_poor_paths_to_at_most_half(void **state)
{
    (void)state;
    struct world w;
    open_world(&w);
    svc_table_put_service(&w.table, new_service(0, "open"));
    put_instance(&w, 1, FIRST_TASK, 0, "open", SVC_UP);
    put_instance(&w, 2, FIRST_TASK + 1, 0, "open", SVC_UP);
    assert_true(prv_rules_poor(w.rules, "agent1", true));
    (void)apply(&w, 0, false, &w.kernel);
    mu_auto_free char *pool =
        mu_xstrdup(look(&w, "direct_doors", trf_ip_format(FIRST_SERVICE).s, "80"));
    assert_string_equal(
        look(&w, "direct_ends", look(&w, "direct_only", pool, NULL), "80"),
        "10.56.1.3 . 8080");
    put_instance(&w, 0, FIRST_TASK + 2, 0, "open", SVC_UP);
    assert_true(prv_rules_poor(w.rules, "agent0", true));
    (void)apply(&w, 0, false, &w.kernel);
    assert_null(look(&w, "direct_only", pool, NULL));
    close_world(&w);
}

static void direct_flows_end_when_their_mute_host_is_removed(void **state)
{
    const struct trf_flow flow = {.address = FIRST_SERVICE,
                                  .translated_address = FIRST_TASK};
    (void)state;
    enum { HOST_LIVES, TASK_GOES_FIRST, HOST_GOES_FIRST, ADDRESS_GOES_FIRST };
    for (int how = HOST_LIVES; how <= ADDRESS_GOES_FIRST; how++) {
        struct world w;
        open_world(&w);
        svc_table_put_service(&w.table, new_service(0, "open"));
        put_instance(&w, 1, FIRST_TASK, 0, "open", SVC_UP);
        (void)prv_rules_mute(w.rules, "agent1", how != HOST_LIVES);
        (void)apply(&w, 0, false, &w.kernel);
        if (how == HOST_GOES_FIRST) {
            svc_table_remove_node(&w.table, SVC_PEER_PREFIX "agent1");
            (void)prv_rules_mute(w.rules, "agent1", false);
        } else if (how == ADDRESS_GOES_FIRST) {
            struct svc_instance *last = MU_NEW(struct svc_instance);
            last->id = mu_xstrdup("1");
            last->agent_id = mu_xstrdup("agent1");
            last->service = mu_xstrdup(apps[0]);
            last->state = SVC_LEAVING;
            svc_table_put_instance(&w.table, last);
        }
        svc_table_remove_instance(&w.table, "1");
        (void)prv_rules_mute(w.rules, "agent1", false);
        (void)apply(&w, 1000, false, &w.kernel);
        assert_int_equal(prv_change_ends_flow(&w.change, &flow), how != HOST_LIVES);
        close_world(&w);
    }
}

static void a_removed_host_leaves_the_flows_of_its_heir_alone(void **state)
{
    const struct trf_flow flow = {.address = FIRST_SERVICE,
                                  .translated_address = FIRST_TASK};
    (void)state;
    for (int is_local = 0; is_local < 2; is_local++) {
        struct world w;
        open_world(&w);
        svc_table_put_service(&w.table, new_service(0, "open"));
        put_instance(&w, 1, FIRST_TASK, 0, "open", SVC_UP);
        svc_table_remove_node(&w.table, SVC_PEER_PREFIX "agent1");
        if (is_local) {
            prv_rules_lease(w.rules, FIRST_TASK, "/shop/client open");
        } else {
            put_instance(&w, 2, FIRST_TASK, 0, "open", SVC_UP);
        }
        (void)apply(&w, 0, false, &w.kernel);
        svc_table_remove_instance(&w.table, "1");
        (void)apply(&w, 1000, false, &w.kernel);
        assert_false(prv_change_ends_flow(&w.change, &flow));
        close_world(&w);
    }
}

static void a_fixed_address_passes_to_a_renamed_service(void **state)
{
    (void)state;
    struct world w;
    open_world(&w);
    prv_rules_lease(w.rules, FIRST_TASK, "/shop/client open");
    for (uint32_t app = 1; app <= 2; app++) {
        struct svc_service *s = new_service(app, "open");
        s->direct_peers = true;
        mu_strings_add(&s->aliases, "172.30.0.5");
        svc_table_put_service(&w.table, s);
        put_instance(&w, app, FIRST_TASK + app, app, "open", SVC_UP);
        (void)apply(&w, 0, false, &w.kernel);
    }
    svc_table_remove_service(&w.table, apps[2]);
    (void)apply(&w, 0, false, &w.kernel);
    assert_string_equal(look(&w, "fixed", "10.56.1.2", "172.30.0.5"), "10.56.1.3");
    close_world(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(differences_lead_to_the_sets_of_the_whole_table),
        cmocka_unit_test(a_service_with_a_role_check_never_falls_back),
        cmocka_unit_test(known_ports_fall_back_only_after_the_gap),
        cmocka_unit_test(direct_clients_wait_only_for_a_successor),
        cmocka_unit_test(peers_reach_an_instance_with_closed_ports_while_none_is_up),
        cmocka_unit_test(direct_flows_leave_a_mute_host),
        cmocka_unit_test(new_direct_flows_avoid_poor_paths_to_at_most_half),
        cmocka_unit_test(direct_flows_end_when_their_mute_host_is_removed),
        cmocka_unit_test(a_removed_host_leaves_the_flows_of_its_heir_alone),
        cmocka_unit_test(a_fixed_address_passes_to_a_renamed_service),
        cmocka_unit_test(a_name_avoids_a_mute_host_if_it_can),
        cmocka_unit_test(only_another_member_ends_the_flows_of_a_remote_address),
        cmocka_unit_test(a_new_instance_changes_two_elements_among_thousands)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
