/* Simulates round-robin traffic to a pool, and checks which servers are ejected. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/traffic/haproxy/ejections.h"
#include "base/hash.h"
#include "kit/alloc.h"

enum { SERVERS_MAX = 6, HANGS = 101, OLD = 1, NEW = 2 };

struct site {
    struct hap_model m;
    struct hap_pool *pool;
    struct hap_server *servers[SERVERS_MAX];
    size_t count, turn;
    unsigned percent[SERVERS_MAX]; /* of failed requests, or HANGS */
    unsigned rate;                 /* requests per second */
    uint64_t requests, failed;
    unsigned out, ever_out, named; /* one bit for each server */
};

static void on_report(void *arg, const struct svc_line *line)
{
    struct site *s = arg;
    unsigned bit = 1u << (line->id[0] - '0');
    s->named = line->passes ? s->named & ~bit : s->named | bit;
}

/* The id of the instance and of its agent is its index. */
static void set_instance(struct site *s, size_t index, uint64_t version, bool is_up)
{
    char service[] = "/web", port_id[] = "p", ip[] = "10.0.0.1",
         id[] = {(char)('0' + index), '\0'};
    struct svc_endpoint e = {
        .service = service, .port_id = port_id, .ip = ip, .port = (uint16_t)(80 + index)};
    const struct svc_instance i = {.id = id,
                                   .agent_id = id,
                                   .state = SVC_UP,
                                   .version = version,
                                   .endpoints = &e,
                                   .endpoint_count = 1};
    hap_model_change_instance(&s->m, is_up ? NULL : &i, is_up ? &i : NULL);
}

/* The first `new_count` servers have the version of the definition. */
static void open_site(struct site *s, size_t count, size_t new_count)
{
    char port_id[] = "p";
    struct svc_door door = {.kind = SVC_PUBLIC, .port = 8000};
    struct svc_port port = {
        .id = port_id, .is_http = true, .doors = &door, .door_count = 1};
    *s = (struct site){.rate = 30};
    hap_model_init(&s->m, 1);
    s->m.is_gateway = true;
    s->m.counted = on_report;
    s->m.counted_arg = s;
    hap_model_set_service(
        &s->m, "/web",
        &(struct svc_service){.ports = &port, .port_count = 1, .version = NEW}, NULL);
    for (size_t i = 0; i < count; i++) {
        set_instance(s, i, i < new_count ? NEW : OLD, true);
    }
    s->pool = s->m.pools.first->value;
    mu_map_foreach (e, &s->pool->servers) {
        s->servers[s->count++] = e->value;
    }
}

static void send_request(struct site *s)
{
    do {
        s->turn = s->turn + 1 < s->count ? s->turn + 1 : 0;
    } while (!hap_server_is_wanted(s->servers[s->turn]));
    struct hap_server_tally *t = &s->servers[s->turn]->tally;
    s->requests++;
    bool fails =
        mu_hash64(0, &s->requests, sizeof(s->requests)) % 100 < s->percent[s->turn];
    s->failed += fails;
    if (s->percent[s->turn] == HANGS) {
        t->waiting++;
    } else {
        hap_sample_add(&t->unread, &(struct hap_sample){.good = !fails, .bad = fails});
    }
}

static void settle(struct site *s)
{
    hap_ejections_settle(&s->m);
    int up = 0;
    s->out = 0;
    for (size_t i = 0; i < s->count; i++) {
        up += s->servers[i]->up_count > 0;
        s->out |= (unsigned)s->servers[i]->is_ejected << i;
    }
    s->ever_out |= s->out;
    assert_true(__builtin_popcount(s->out) <= up / 2);
}

static void run(struct site *s, int seconds)
{
    while (seconds-- > 0) {
        for (unsigned i = 0; i < s->rate; i++) {
            send_request(s);
        }
        s->m.now_ms += 1000;
        hap_ejections_read(&s->m, s->pool, 0);
        settle(s);
    }
}

static void only_a_server_that_is_worse_than_the_others_is_ejected(void **state)
{
    static const struct {
        size_t count, new_count;
        unsigned percent[SERVERS_MAX], out;
    } rows[] = {
        {3, 3, {0, 100, 0}, 2},    {3, 3, {0, 0, 50}, 4},
        {3, 3, {5, 0, 0}, 0},      {2, 2, {100, 0}, 1},
        {1, 1, {100}, 0},          {4, 4, {100, 100, 0, 0}, 3},
        {3, 3, {100, 100, 0}, 1},  {3, 3, {100, 100, 100}, 0},
        {4, 1, {100, 0, 0, 0}, 0}, /* a canary */
        {4, 2, {100, 0, 0, 0}, 0}, {4, 1, {0, 0, 100, 0}, 4},
        {2, 1, {0, 100}, 0}, /* the canary would get all traffic */
    };
    (void)state;
    for (size_t r = 0; r < PLUG_COUNT_OF(rows); r++) {
        struct site s;
        open_site(&s, rows[r].count, rows[r].new_count);
        run(&s, 60);
        memcpy(s.percent, rows[r].percent, sizeof(s.percent));
        run(&s, 5);
        assert_int_equal(s.ever_out, rows[r].out);
        assert_int_equal(s.named, rows[r].out);
        hap_model_release(&s.m);
    }
}

static void a_broken_url_ejects_nobody_in_half_an_hour(void **state)
{
    (void)state;
    for (unsigned percent = 10; percent < 100; percent += 20) {
        struct site s;
        open_site(&s, 3, 3);
        s.percent[0] = s.percent[1] = s.percent[2] = percent;
        s.rate = 10;
        run(&s, 1800);
        assert_int_equal(s.ever_out, 0);
        hap_model_release(&s.m);
    }
}

static void probations_cost_little_and_a_recovered_server_returns(void **state)
{
    (void)state;
    for (unsigned percent = 100; percent <= HANGS; percent++) {
        struct site s;
        open_site(&s, 3, 3);
        s.percent[0] = 100;
        run(&s, 1);
        s.percent[0] = percent;
        for (int i = 0; i < 1200; i++) {
            run(&s, 1);
            assert_int_equal(s.named, 1);
        }
        assert_true(s.failed * 200 < s.requests);
        s.percent[0] = 0;
        run(&s, 245);
        assert_int_equal(s.out | s.named, 0);
        run(&s, 15);
        assert_true(mu_list_empty(&s.m.watched_pools));
        hap_model_release(&s.m);
    }
}

static void an_ejected_server_returns_when_the_other_cannot_serve(void **state)
{
    enum { LEAVES, IS_MUTE, FAILS };
    (void)state;
    for (int how = LEAVES; how <= FAILS; how++) {
        struct site s;
        open_site(&s, 2, 2);
        s.percent[0] = 100;
        run(&s, 2);
        assert_int_equal(s.out, 1);
        if (how == LEAVES) {
            set_instance(&s, 1, NEW, false);
        } else if (how == IS_MUTE) {
            hap_model_set_mute(&s.m, s.servers[1]->name, true);
        } else {
            s.percent[1] = 100;
            run(&s, 1);
        }
        settle(&s);
        assert_true(hap_server_is_wanted(s.servers[0]));
        hap_model_release(&s.m);
    }
}

static void a_poor_path_is_avoided_while_another_is_good(void **state)
{
    static const struct {
        const char *agent;
        bool is_poor;
        unsigned out;
    } steps[] = {{"1", true, 2},  {"2", true, 2},  {"0", true, 0},
                 {"0", false, 2}, {"1", false, 4}, {"2", false, 0}};
    (void)state;
    struct site s;
    open_site(&s, 3, 3);
    for (size_t i = 0; i < PLUG_COUNT_OF(steps); i++) {
        hap_ejections_set_path(&s.m, steps[i].agent, steps[i].is_poor);
        run(&s, 1);
        assert_int_equal(s.out, steps[i].out);
    }
    hap_model_release(&s.m);
}

static void a_poor_path_is_used_if_the_other_server_fails(void **state)
{
    (void)state;
    struct site s;
    open_site(&s, 2, 2);
    hap_ejections_set_path(&s.m, "0", true);
    run(&s, 1);
    assert_int_equal(s.out, 1);
    s.percent[1] = 100;
    run(&s, 3);
    assert_int_equal(s.out, 2);
    hap_model_release(&s.m);
}

static void a_sticky_server_stays_while_it_serves_anybody(void **state)
{
    (void)state;
    struct site s;
    open_site(&s, 3, 3);
    s.pool->live_kind = HAP_STICKY;
    s.percent[0] = 80;
    run(&s, 300);
    assert_int_equal(s.ever_out, 0);
    s.percent[0] = 100;
    run(&s, 12);
    assert_int_equal(s.out, 1);
    hap_model_release(&s.m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_server_that_is_worse_than_the_others_is_ejected),
        cmocka_unit_test(a_broken_url_ejects_nobody_in_half_an_hour),
        cmocka_unit_test(probations_cost_little_and_a_recovered_server_returns),
        cmocka_unit_test(an_ejected_server_returns_when_the_other_cannot_serve),
        cmocka_unit_test(a_poor_path_is_avoided_while_another_is_good),
        cmocka_unit_test(a_poor_path_is_used_if_the_other_server_fails),
        cmocka_unit_test(a_sticky_server_stays_while_it_serves_anybody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
