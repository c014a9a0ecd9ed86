/* When the leader calls a host silent or dead, and whom that affects. The drills of the
 * simulator test the same together with the app scheduler. */
#include "master_kit.h"

#define S0 OLD_MASTER_ID "-S0"
#define HOSTS_MAX 260u /* further agents never answer */

struct hosts {
    struct kit k;
    size_t count;
    uint64_t links[HOSTS_MAX]; /* 0: the agent does not answer */
    size_t read;               /* of k.sent */
};

static struct master_config flags;

static void configure(struct master_config *cfg)
{
    cfg->notices_silence = true;
    cfg->has_ping_flags = flags.has_ping_flags;
    cfg->has_reregister_flag = flags.has_reregister_flag;
    cfg->recovery_returns_needed_ppm = flags.recovery_returns_needed_ppm;
    cfg->agent_removal_permits = flags.agent_removal_permits;
    cfg->agent_removal_per_ms = 1000;
    cfg->has_master_on = flags.has_master_on;
    cfg->is_host_down = flags.is_host_down;
    cfg->registry_is_private = flags.registry_is_private;
}

static bool is_host0(void *arg, const char *hostname)
{
    (void)arg;
    return strcmp(hostname, "host0") == 0;
}

static struct mu_agent_id id_of(size_t i)
{
    struct mu_agent_id id;
    (void)snprintf(id.s, sizeof(id.s), OLD_MASTER_ID "-S%zu", i);
    return id;
}

static void come_back(struct hosts *h, size_t i)
{
    char host[32];
    (void)snprintf(host, sizeof(host), "host%zu", i);
    uint64_t link = kit_reregister(&h->k, id_of(i).s, host);
    if (i < HOSTS_MAX) {
        h->links[i] = link;
    }
}

/* A new leader knows `count` agents. The first `missing` of them do not return. */
static void lead(struct hosts *h, size_t count, size_t missing)
{
    *h = (struct hosts){.count = count};
    kit_create(&h->k, configure);
    flags = (struct master_config){0};
    kit_elect(&h->k, 2);
    for (size_t i = 0; i < count; i++) {
        char host[32];
        (void)snprintf(host, sizeof(host), "host%zu", i);
        kit_entry_on(&h->k, id_of(i).s, host, MASTER_AGENT_ADMITTED, 5);
    }
    kit_recovered(&h->k, 0);
    for (size_t i = missing; i < count; i++) {
        come_back(h, i);
    }
}

static uint64_t subscribe(struct hosts *h, bool is_own)
{
    struct mu_framework_info info = framework_info(is_own ? "own" : "other", "fw");
    info.capabilities = MU_CAP_PARTITION_AWARE;
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&msg, &info);
    uint64_t link = kit_link(&h->k);
    kit_step(&h->k,
             &(struct master_event){
                 .type = MASTER_EV_MESSAGE, .link = link, .msg = &msg, .is_own = is_own});
    mu_msg_release(&msg);
    mu_framework_info_release(&info);
    return link;
}

/* Returns the number of pings. */
static size_t pass_seconds(struct hosts *h, unsigned seconds)
{
    size_t pings = 0;
    for (; seconds > 0; seconds--) {
        kit_wait(&h->k, 1000);
        for (; h->read < h->k.sent.count; h->read++) {
            const struct sent s = h->k.sent.v[h->read];
            pings += s.msg.type == MU_MSG_PING;
            for (size_t i = 0; i < h->count && s.msg.type == MU_MSG_PING; i++) {
                if (h->links[i] == s.link) {
                    kit_simple(&h->k, s.link, MU_MSG_PONG);
                }
            }
        }
    }
    return pings;
}

struct seen {
    uint32_t kind, silent, dead;
    int64_t since_ms;
};

static void take_row(void *arg, const void *data)
{
    struct seen *s = arg;
    const struct mu_agent_row *row = data;
    if (row->silence != MU_SILENCE_NONE) {
        s->kind = row->silence;
        s->since_ms = row->silent_since_ms;
        s->silent++;
    }
    s->dead += row->seems_dead;
}

static struct seen look(const struct hosts *h)
{
    struct seen s = {0};
    (void)master_query(h->k.m, MU_Q_AGENTS, NULL, take_row, &s);
    return s;
}

static void the_verdict_depends_on_the_kind_of_silence_and_on_flags(void **state)
{
    (void)state;
    static const struct {
        uint32_t kind;
        unsigned hosts, dead_after_s; /* 0: never */
        struct master_config flags;
    } cases[] = {
        {MU_SILENCE_NO_ANSWER, 3, 5, {.seed = 0}},
        {MU_SILENCE_NO_ANSWER, 2, 5, {.seed = 0}},
        {MU_SILENCE_NO_ANSWER, 1, 0, {.seed = 0}},
        {MU_SILENCE_DISCONNECTED, 3, 30, {.seed = 0}},
        {MU_SILENCE_AWAITED, 3, 10, {.seed = 0}},
        {MU_SILENCE_AWAITED, 3, 30, {.has_master_on = is_host0}},
        {MU_SILENCE_NO_ANSWER, 3, 5, {.has_master_on = is_host0}},
        {MU_SILENCE_NO_ANSWER, 3, 0, {.has_ping_flags = true}},
        {MU_SILENCE_NO_ANSWER, 3, 0, {.agent_removal_permits = 1}},
        {MU_SILENCE_NO_ANSWER, 3, 5, {.has_reregister_flag = true}},
        {MU_SILENCE_AWAITED, 3, 0, {.has_reregister_flag = true}},
        {MU_SILENCE_AWAITED, 3, 0, {.recovery_returns_needed_ppm = 900000}},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct hosts h;
        flags = cases[i].flags;
        lead(&h, cases[i].hosts, cases[i].kind == MU_SILENCE_AWAITED);
        int64_t since_ms = h.k.now.wall_ms;
        if (cases[i].kind == MU_SILENCE_DISCONNECTED) {
            kit_close(&h.k, h.links[0]);
        }
        h.links[0] = 0;
        for (unsigned s = 1; s <= 40; s++) {
            (void)pass_seconds(&h, 1);
            assert_int_equal(look(&h).kind, s >= 5 ? cases[i].kind : MU_SILENCE_NONE);
            assert_int_equal(look(&h).dead,
                             cases[i].dead_after_s != 0 && s >= cases[i].dead_after_s);
        }
        assert_int_equal(look(&h).since_ms, since_ms);
        come_back(&h, 0);
        assert_int_equal(look(&h).silent + look(&h).dead, 0);
        kit_destroy(&h.k);
    }
}

static void a_new_leader_waits_less_only_for_a_host_that_is_down(void **state)
{
    (void)state;
    struct hosts h;
    flags.is_host_down = is_host0;
    lead(&h, 5, 2);
    for (unsigned s = 1; s <= 12; s++) {
        (void)pass_seconds(&h, 1);
        assert_int_equal(look(&h).dead, (s >= 3) + (s >= 10));
    }
    kit_destroy(&h.k);
}

static uint64_t come_from_elsewhere(struct hosts *h, const char *host)
{
    struct mu_agent_info info;
    struct mu_msg msg;
    agent_info(&info, id_of(0).s, host);
    mu_text_set(&info.ip, "10.0.1.2");
    mu_msg_init(&msg, MU_MSG_REREGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    uint64_t link = kit_link(&h->k);
    kit_message(&h->k, link, &msg);
    return link;
}

static void only_a_silent_host_may_return_at_another_address(void **state)
{
    (void)state;
    struct hosts h;
    lead(&h, 3, 0);
    uint64_t first = h.links[0];
    h.links[0] = 0;
    (void)pass_seconds(&h, 4);
    kit_expect(&h.k, come_from_elsewhere(&h, "host0"), MU_MSG_REFUSED);
    (void)pass_seconds(&h, 1);
    kit_expect(&h.k, come_from_elsewhere(&h, "clone"), MU_MSG_REFUSED);
    assert_false(kit_closed(&h.k, first));
    kit_expect(&h.k, come_from_elsewhere(&h, "host0"), MU_MSG_REREGISTERED);
    assert_true(kit_closed(&h.k, first));
    assert_int_equal(look(&h).silent, 0);
    kit_destroy(&h.k);
}

static void rounds_do_not_count_while_answers_wait_to_be_read(void **state)
{
    (void)state;
    struct hosts h;
    lead(&h, 3, 0);
    for (int i = 0; i < 10; i++) {
        h.k.now.mono_ms += 1000;
        kit_step(&h.k, &(struct master_event){.type = MASTER_EV_TICK, .lag_ms = 600});
    }
    assert_int_equal(look(&h).silent, 0);
    kit_destroy(&h.k);
}

static void an_agent_that_may_be_in_the_queue_does_not_seem_dead(void **state)
{
    (void)state;
    struct hosts h;
    lead(&h, 3, 1);
    for (int i = 0; i < 20; i++) {
        kit_step(&h.k,
                 &(struct master_event){.type = MASTER_EV_QUEUE, .has_queue = true});
        (void)pass_seconds(&h, 1);
    }
    assert_int_equal(look(&h).dead, 0);
    (void)pass_seconds(&h, 5);
    assert_int_equal(look(&h).dead, 1);
    kit_destroy(&h.k);
}

static void a_large_cluster_limits_pings_and_verdicts(void **state)
{
    (void)state;
    struct hosts h;
    lead(&h, 260, 0);
    memset(h.links, 0, 40 * sizeof(h.links[0]));
    assert_int_equal(pass_seconds(&h, 1), 130);
    (void)pass_seconds(&h, 5);
    assert_int_equal(look(&h).silent, 40);
    assert_int_equal(look(&h).dead, 20);
    kit_destroy(&h.k);
}

static size_t count_offers(const struct hosts *h, uint64_t link)
{
    size_t n = 0;
    for (size_t i = 0; i < kit_count(&h->k, link, MU_MSG_OFFERS); i++) {
        n += kit_find(&h->k, link, MU_MSG_OFFERS, i)->offer_count;
    }
    return n;
}

static void only_other_frameworks_get_offers_of_a_late_host(void **state)
{
    (void)state;
    for (int is_own = 0; is_own <= 1; is_own++) {
        struct hosts h;
        lead(&h, 3, 0);
        uint64_t late = h.links[0];
        h.links[0] = 0;
        (void)pass_seconds(&h, 2);
        uint64_t framework = subscribe(&h, is_own);
        assert_int_equal(count_offers(&h, framework), is_own ? 2 : 3);
        kit_simple(&h.k, late, MU_MSG_PONG);
        assert_int_equal(count_offers(&h, framework), 3);
        kit_destroy(&h.k);
    }
}

static void with_a_quota_only_other_frameworks_wait_for_a_dead_host(void **state)
{
    (void)state;
    for (int is_own = 0; is_own <= 1; is_own++) {
        struct hosts h;
        lead(&h, 3, 1);
        struct mu_order o = {.type = MU_ORDER_UPDATE_QUOTAS, .force = true};
        role_quota_item(role_quotas_add(&o.quotas, "prod"), "cpus")->limit_milli = 1000;
        assert_int_equal(kit_order(&h.k, &o), 0);
        uint64_t framework = subscribe(&h, is_own);
        (void)pass_seconds(&h, 9);
        assert_int_equal(count_offers(&h, framework), 0);
        (void)pass_seconds(&h, 1);
        assert_int_equal(count_offers(&h, framework), is_own ? 2 : 0);
        come_back(&h, 0);
        assert_int_equal(count_offers(&h, framework), 3);
        kit_destroy(&h.k);
    }
}

static bool is_told_unreachable(struct hosts *h, uint64_t framework)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RECONCILE);
    mu_msg_add_status(&msg, &(struct mu_task_status){.task_id = {"t"}, .agent_id = {S0}});
    kit_message(&h->k, framework, &msg);
    const struct mu_task_status *s = kit_status(&h->k, framework, "t");
    return s != NULL && s->state == MU_TASK_UNREACHABLE;
}

static void an_overdue_agent_is_unreachable_only_for_own_frameworks(void **state)
{
    (void)state;
    struct hosts h;
    lead(&h, 3, 1);
    uint64_t own = subscribe(&h, true), other = subscribe(&h, false);
    (void)pass_seconds(&h, 74);
    assert_false(is_told_unreachable(&h, own));
    (void)pass_seconds(&h, 1);
    assert_true(is_told_unreachable(&h, own));
    assert_false(is_told_unreachable(&h, other));
    kit_destroy(&h.k);
}

static void an_agent_that_a_private_registry_lacks_becomes_overdue(void **state)
{
    (void)state;
    enum { OVERDUE, ALONE, WITH_FLAG, STATE_LOST, KINDS };
    for (int kind = 0; kind < KINDS; kind++) {
        struct hosts h;
        flags.registry_is_private = kind != STATE_LOST;
        flags.has_reregister_flag = kind == WITH_FLAG;
        lead(&h, 0, 0);
        if (kind != ALONE) {
            h.count = 2;
            come_back(&h, 1);
        }
        uint64_t own = subscribe(&h, true), other = subscribe(&h, false);
        (void)pass_seconds(&h, 74);
        assert_false(is_told_unreachable(&h, own));
        (void)pass_seconds(&h, 1);
        assert_int_equal(is_told_unreachable(&h, own), kind == OVERDUE);
        assert_false(is_told_unreachable(&h, other));
        kit_destroy(&h.k);
    }
}

static void a_link_that_breaks_in_silence_does_not_restart_the_time_out(void **state)
{
    (void)state;
    struct hosts h;
    lead(&h, 3, 0);
    uint64_t link = h.links[0], other = subscribe(&h, false);
    h.links[0] = 0;
    (void)pass_seconds(&h, 60);
    kit_close(&h.k, link);
    (void)pass_seconds(&h, 29);
    assert_false(is_told_unreachable(&h, other));
    (void)pass_seconds(&h, 1);
    assert_true(is_told_unreachable(&h, other));
    kit_destroy(&h.k);
}

/* The first agents are silent before the leader has asked half of the others. */
static void a_cut_off_leader_of_a_large_cluster_gives_no_verdict(void **state)
{
    (void)state;
    struct hosts h;
    lead(&h, 2000, 0);
    h.count = 0;
    (void)pass_seconds(&h, 14);
    assert_int_equal(look(&h).silent, 2000);
    assert_int_equal(look(&h).dead, 0);
    kit_destroy(&h.k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_leader_waits_less_only_for_a_host_that_is_down),
        cmocka_unit_test(the_verdict_depends_on_the_kind_of_silence_and_on_flags),
        cmocka_unit_test(only_a_silent_host_may_return_at_another_address),
        cmocka_unit_test(rounds_do_not_count_while_answers_wait_to_be_read),
        cmocka_unit_test(an_agent_that_may_be_in_the_queue_does_not_seem_dead),
        cmocka_unit_test(a_large_cluster_limits_pings_and_verdicts),
        cmocka_unit_test(only_other_frameworks_get_offers_of_a_late_host),
        cmocka_unit_test(with_a_quota_only_other_frameworks_wait_for_a_dead_host),
        cmocka_unit_test(an_overdue_agent_is_unreachable_only_for_own_frameworks),
        cmocka_unit_test(an_agent_that_a_private_registry_lacks_becomes_overdue),
        cmocka_unit_test(a_link_that_breaks_in_silence_does_not_restart_the_time_out),
        cmocka_unit_test(a_cut_off_leader_of_a_large_cluster_gives_no_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
