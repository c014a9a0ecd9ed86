/* A second host has the id of an agent: agents/clones.h. */
#include "master_kit.h"

#include <errno.h>

#include <muster/access.h>

#include "base/alloc.h"
#include "views/clone_view.h"

#define S0 OLD_MASTER_ID "-S0"

enum disk { PLAIN, VOLUME, WITHDRAWN };
enum phase { RECOVERED, UNREACHABLE, READMITTING, DISCONNECTED, ACTIVE, GONE };
struct host {
    const char *name, *ip;
    enum disk disk;
};
static const struct host original = {"first", "10.0.1.1", VOLUME};
static const struct host copy = {"Copy", "10.0.1.2", VOLUME};

static void describe(const struct host *h, struct mu_agent_info *out)
{
    agent_info(out, S0, h->name);
    mu_text_set(&out->ip, h->ip);
    if (h->disk == WITHDRAWN) {
        mu_resources_release(&out->resources);
    } else if (h->disk == VOLUME) {
        const char *role = "web dynamic=web,ops volume=data-1,ops,data,rw";
        assert_int_equal(
            mu_resources_add_scalar(&out->resources, "disk", role, 1000, NULL), 0);
    }
}

static uint64_t connect_host(struct kit *k, const struct host *h)
{
    struct mu_agent_info info;
    struct mu_msg msg;
    describe(h, &info);
    mu_msg_init(&msg, MU_MSG_REREGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static void lead_with(struct kit *k, const struct host *h, enum phase phase)
{
    struct master_record r = {.state = MASTER_AGENT_ADMITTED, .since_ms = k->now.wall_ms};
    if (phase == UNREACHABLE || phase == READMITTING) {
        r.state = MASTER_AGENT_UNREACHABLE;
    } else if (phase == GONE) {
        r.state = MASTER_AGENT_GONE;
    }
    describe(h, &r.agent);
    kit_elect(k, 1);
    kit_step(k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
    mu_agent_info_release(&r.agent);
    kit_recovered(k, 0);
    k->hold_commits = phase == READMITTING;
    if (phase == DISCONNECTED) {
        kit_close(k, connect_host(k, h));
    } else if (phase == ACTIVE || phase == READMITTING) {
        (void)connect_host(k, h);
    }
}

static void check_row(void *arg, const void *row)
{
    (void)arg;
    const struct plug_clone_row *c = row;
    assert_string_equal(c->hostname, copy.name);
    assert_string_equal(c->original_hostname, original.name);
}

static int count_clones(const struct kit *k)
{
    return master_query(k->m, PLUG_Q_CLONES, NULL, check_row, NULL);
}

static int confirm(struct kit *k, const struct host *h)
{
    struct mu_order o = {.type = MU_ORDER_CONFIRM_HOST, .agent_id = {S0}};
    machines_add(&o.machines, h->name, h->ip);
    return kit_order(k, &o);
}

static void a_clone_is_refused_in_each_state_and_the_original_returns(void **state)
{
    (void)state;
    for (enum phase phase = RECOVERED; phase <= ACTIVE; phase++) {
        struct kit k;
        kit_create(&k, NULL);
        lead_with(&k, &original, phase);
        kit_expect(&k, connect_host(&k, &copy), MU_MSG_REFUSED);
        uint64_t link = connect_host(&k, &original);
        if (phase == READMITTING) {
            kit_commit(&k, 0);
        }
        kit_expect(&k, link, MU_MSG_REREGISTERED);
        assert_int_equal(count_clones(&k), 1);
        kit_wait(&k, 90000);
        assert_int_equal(count_clones(&k), 0);
        kit_destroy(&k);
    }
}

static void only_volumes_with_a_new_name_and_address_need_a_confirmation(void **state)
{
    (void)state;
    static const struct {
        struct host returns;
        enum disk recorded;
        uint32_t answer;
    } cases[] = {
        {{"first", "10.0.1.2", VOLUME}, VOLUME, MU_MSG_REREGISTERED},
        {{"other", "10.0.1.1", VOLUME}, VOLUME, MU_MSG_REREGISTERED},
        {{"other", "10.0.1.2", PLAIN}, PLAIN, MU_MSG_REREGISTERED},
        {{"other", "10.0.1.2", PLAIN}, VOLUME, MU_MSG_REFUSED},
        {{"other", "10.0.1.2", VOLUME}, PLAIN, MU_MSG_REFUSED},
        {{"other", "10.0.1.2", PLAIN}, WITHDRAWN, MU_MSG_REFUSED},
        {{"other", "10.0.1.2", WITHDRAWN}, PLAIN, MU_MSG_REFUSED},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct kit k;
        kit_create(&k, NULL);
        lead_with(&k, &(struct host){original.name, original.ip, cases[i].recorded},
                  RECOVERED);
        kit_expect(&k, connect_host(&k, &cases[i].returns), cases[i].answer);
        kit_destroy(&k);
    }
}

static void a_confirmation_is_stored_and_can_be_reversed(void **state)
{
    (void)state;
    static const enum phase phases[] = {RECOVERED, UNREACHABLE, DISCONNECTED};
    for (size_t i = 0; i < MU_COUNT_OF(phases); i++) {
        struct kit k;
        kit_create(&k, NULL);
        lead_with(&k, &original, phases[i]);
        assert_int_equal(confirm(&k, &copy), MU_E_CONFLICT);
        uint64_t link = connect_host(&k, &copy);
        assert_int_equal(confirm(&k, &(struct host){copy.name, "10.0.1.3", VOLUME}),
                         MU_E_CONFLICT);
        k.hold_commits = true;
        assert_int_equal(confirm(&k, &copy), KIT_NO_ANSWER);
        assert_string_equal(k.commits.v[0].record.agent.hostname, copy.name);
        k.hold_commits = false;
        kit_commit(&k, 0);
        assert_int_equal(kit_answer_of(&k, k.orders), 0);
        assert_true(kit_closed(&k, link));
        assert_int_equal(count_clones(&k), 0);
        link = connect_host(&k, &copy);
        kit_expect(&k, link, MU_MSG_REREGISTERED);

        kit_expect(&k, connect_host(&k, &original), MU_MSG_REFUSED);
        assert_int_equal(confirm(&k, &original), MU_E_CONFLICT);
        kit_close(&k, link);
        assert_int_equal(confirm(&k, &original), 0);
        kit_expect(&k, connect_host(&k, &original), MU_MSG_REREGISTERED);
        kit_destroy(&k);
    }
}

/* An expelled agent would come back with a new id, and offer its old volumes. */
static void the_clone_of_a_removed_host_is_not_expelled_unasked(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    lead_with(&k, &original, GONE);
    kit_expect(&k, connect_host(&k, &copy), MU_MSG_REFUSED);
    assert_int_equal(confirm(&k, &copy), 0);
    kit_expect(&k, connect_host(&k, &copy), MU_MSG_SHUTDOWN);
    assert_int_equal(k.commit_count, 0);
    kit_destroy(&k);
}

static void forget_soon(struct master_config *cfg)
{
    cfg->registry_gc_interval_ms = cfg->registry_max_agent_age_ms = 10000;
}

static void an_old_record_stays_while_its_clone_asks(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, forget_soon);
    lead_with(&k, &original, UNREACHABLE);
    for (int i = 0; i < 3; i++) {
        kit_expect(&k, connect_host(&k, &copy), MU_MSG_REFUSED);
        kit_wait(&k, 65000);
    }
    assert_int_equal(k.commit_count, 0);
    kit_wait(&k, 65000);
    assert_int_equal(k.commit_count, 1);
    kit_destroy(&k);
}

static bool
may_not_remove(void *arg, const char *who, uint32_t action, const char *object)
{
    (void)arg, (void)who, (void)object;
    return action != MU_ACTION_MARK_AGENTS_GONE;
}

static void forbid_removals(struct master_config *cfg)
{
    cfg->may = may_not_remove;
}

static void a_confirmation_needs_the_permission_to_remove_hosts(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, forbid_removals);
    lead_with(&k, &original, RECOVERED);
    (void)connect_host(&k, &copy);
    assert_int_equal(confirm(&k, &copy), -EACCES);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_clone_is_refused_in_each_state_and_the_original_returns),
        cmocka_unit_test(only_volumes_with_a_new_name_and_address_need_a_confirmation),
        cmocka_unit_test(a_confirmation_is_stored_and_can_be_reversed),
        cmocka_unit_test(the_clone_of_a_removed_host_is_not_expelled_unasked),
        cmocka_unit_test(an_old_record_stays_while_its_clone_asks),
        cmocka_unit_test(a_confirmation_needs_the_permission_to_remove_hosts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
