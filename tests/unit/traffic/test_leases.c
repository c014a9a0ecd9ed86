/* The leases of the private network, with a fake filter, fake links and fake tasks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "addresses.h"
#include "kit/alloc.h"
#include "lib/test_host.h"
#include "private/leases.h"
#include "private/links.h"

#define MEMBER "/shop/db open"
enum { FIRST_BLOCK = 0x0a380100, TASKS = 256, ADDRESSES = 512 };

/* Addresses are offsets from FIRST_BLOCK here. */
static struct world {
    struct test_host *th;
    struct prv_leases *l;
    struct task {
        struct mu_task_info *info;
        struct mu_container_id key;
        struct mu_task_status status;
        bool has_lease, is_connected, has_ended;
        int code;
        uint32_t address;
    } tasks[TASKS];
    atomic_bool has_link[ADDRESSES];
    bool has_rules[ADDRESSES], is_filter_stuck;
    mu_cb sync_cb;
    void *sync_arg;
    size_t wanted_blocks;
} w;

/* ---- fakes ---- */

void prv_filter_set_lease(struct prv_filter *f, uint32_t address, const char *member)
{
    (void)f;
    w.has_rules[address - FIRST_BLOCK] = member != NULL;
}

void prv_filter_sync(struct prv_filter *f, mu_cb cb, void *arg)
{
    (void)f;
    assert_null(w.sync_cb);
    w.sync_cb = cb;
    w.sync_arg = arg;
}

int prv_link_connect(const struct prv_link *link, const char *path, struct mu_error *err)
{
    (void)path;
    (void)err;
    w.has_link[link->address - FIRST_BLOCK] = true;
    return 0;
}

bool prv_link_exists(uint32_t address)
{
    return w.has_link[address - FIRST_BLOCK];
}

void prv_links_each(void (*cb)(void *arg, uint32_t address), void *arg)
{
    for (uint32_t i = 0; i < ADDRESSES; i++) {
        if (w.has_link[i]) {
            cb(arg, FIRST_BLOCK + i);
        }
    }
}

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    assert_int_equal(type, MU_Q_LOCAL_TASKS);
    for (const struct task *t = w.tasks; t < w.tasks + TASKS; t++) {
        if (t->info != NULL && (key == NULL || strcmp(key, t->info->id.s) == 0)) {
            cb(arg, &(struct mu_local_task_row){.info = t->info,
                                                .container = &t->key,
                                                .state = t->has_ended ? MU_TASK_KILLED
                                                                      : MU_TASK_RUNNING,
                                                .statuses = &t->status,
                                                .status_count = 1});
        }
    }
    return 0;
}

/* ---- steps ---- */

static void on_flag(void *arg)
{
    *(bool *)arg = true;
}

static void turn(void)
{
    bool is_over = false;
    w.th->host->timer_start(w.th->host, 1, on_flag, &is_over);
    assert_true(test_host_run_until(w.th, &is_over, TEST_LIMIT_MS));
    mu_cb cb = w.sync_cb;
    if (cb != NULL && !w.is_filter_stuck) {
        w.sync_cb = NULL;
        cb(w.sync_arg);
    }
}

#define AWAIT(condition)                                                                 \
    for (unsigned turns = 0; !(condition); turn()) {                                     \
        assert_true(turns++ < TEST_LIMIT_MS);                                            \
    }

static void on_wants_blocks(void *arg, size_t count)
{
    (void)arg;
    w.wanted_blocks = count;
}

static void give_blocks(size_t count)
{
    const struct svc_block blocks[] = {{FIRST_BLOCK, 0}, {FIRST_BLOCK + 256, 0}};
    prv_leases_set_place(w.l, &(struct prv_place){{0x0a380000, 13}, blocks, count, 1420});
}

static void start(void)
{
    static const struct mu_core core = {.query = query};
    static const struct prv_leases_events events = {on_wants_blocks};
    prv_leases_start(w.l, &core, w.th->work_dir, NULL, &events, NULL);
}

static void stop(void)
{
    bool is_stopped = false;
    prv_leases_stop(w.l, on_flag, &is_stopped);
    assert_true(test_host_run_until(w.th, &is_stopped, TEST_LIMIT_MS));
    prv_leases_destroy(w.l);
    w.sync_cb = NULL;
    memset(w.has_rules, 0, sizeof(w.has_rules));
}

static void start_again(void)
{
    w.l = prv_leases_create(w.th->host);
    start();
    give_blocks(1);
}

static void
on_lease(void *arg, int status, const char *text, const struct mu_network_lease *lease)
{
    struct task *t = arg;
    (void)text;
    t->has_lease = status == 0;
    t->code = status;
    if (status == 0) {
        assert_string_equal(lease->gateway, "10.56.0.1");
        t->address = trf_ip_parse(lease->address) - FIRST_BLOCK;
        (void)snprintf(t->status.ip, sizeof(t->status.ip), "%s", lease->address);
    }
}

static void on_connected(void *arg, int status, const char *text)
{
    (void)text;
    ((struct task *)arg)->is_connected = status == 0;
}

static struct task *ask(size_t number, const char *member)
{
    struct task *t = &w.tasks[number];
    if (t->info == NULL) {
        t->info = mu_task_info_create();
        (void)snprintf(t->info->id.s, sizeof(t->info->id.s), "task%zu", number);
        (void)snprintf(t->key.s, sizeof(t->key.s), "key%zu", number);
        mu_pairs_set(&t->info->labels, MU_LABEL_MEMBER, member);
    }
    t->has_lease = false;
    prv_leases_calls.lease(w.l, t->key.s, t->info, on_lease, t);
    return t;
}

static uint32_t address_of(size_t number)
{
    const struct task *t = ask(number, MEMBER);
    AWAIT(t->has_lease);
    return t->address;
}

static bool waits_for(size_t number, const char *words)
{
    MU_AUTO_BUF(text, 4096);
    return prv_leases_calls.waits_for(w.l, w.tasks[number].key.s, &text) &&
           strstr(mu_buf_str(&text), words) != NULL;
}

static int set_up(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w));
    w.th = test_host_open();
    start_again();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    stop();
    for (size_t i = 0; i < TASKS; i++) {
        mu_task_info_unref(w.tasks[i].info);
    }
    test_host_close(w.th);
    return 0;
}

/* ---- tests ---- */

static void a_lease_waits_with_its_reason(void **state)
{
    (void)state;
    stop();
    w.l = prv_leases_create(w.th->host);
    const struct task *t = ask(0, MEMBER), *dropped = ask(1, MEMBER),
                      *bad = ask(2, "/a\nb");
    prv_leases_calls.cancel(w.l, dropped);
    AWAIT(bad->code == MU_E_INVALID);
    prv_leases_set_obstacle(w.l, "nft is missing");
    start();
    AWAIT(w.wanted_blocks == 1);
    assert_true(waits_for(0, "nft is missing"));
    prv_leases_set_obstacle(w.l, NULL);
    assert_true(waits_for(0, "block of addresses"));
    mu_auto_free char *dir = plug_format("%s/leases", w.th->work_dir);
    assert_int_equal(symlink("/nowhere/at/all", dir), 0);
    give_blocks(1);
    AWAIT(waits_for(0, "cannot be stored"));
    assert_false(t->has_lease);
    assert_int_equal(unlink(dir), 0);
    AWAIT(t->has_lease);
    assert_false(dropped->has_lease);
    assert_int_equal(prv_leases_count(w.l, 0), 1);
}

static void a_link_is_connected_after_its_rules(void **state)
{
    (void)state;
    w.is_filter_stuck = true;
    assert_int_equal(address_of(0), 2);
    prv_leases_calls.connect(w.l, "key0", "/ns", on_connected, &w.tasks[0]);
    assert_int_equal(address_of(1), 3);
    assert_true(waits_for(0, "rules"));
    assert_false(w.has_link[2]);
    w.is_filter_stuck = false;
    AWAIT(w.tasks[0].is_connected);
}

static void an_address_returns_after_its_task_its_link_and_its_rules(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 253; i++) {
        assert_int_equal(address_of(i), i + 2);
        assert_int_equal(w.wanted_blocks, i < 221 ? 1 : 2);
    }
    const struct task *t = ask(253, MEMBER);
    w.has_link[2] = w.tasks[0].has_ended = w.tasks[5].has_ended = true;
    AWAIT(w.sync_cb == NULL);
    w.is_filter_stuck = true;
    AWAIT(!w.has_rules[7] && w.sync_cb != NULL);
    assert_true(w.has_rules[2] && waits_for(253, "all 253 of this host are in use"));
    w.is_filter_stuck = false;
    AWAIT(t->has_lease);
    assert_int_equal(t->address, 7);
    t = ask(254, MEMBER);
    give_blocks(2);
    AWAIT(t->has_lease);
    assert_int_equal(t->address, 256 + 2);
}

static void no_other_member_gets_an_address_that_a_stale_host_remembers(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 253; i++) {
        assert_int_equal(address_of(i), i + 2);
    }
    prv_leases_hold_back(w.l, w.th->host->wall_ms(w.th->host));
    for (size_t i = 0; i < 100; i++) {
        w.tasks[i].has_ended = true;
    }
    AWAIT(prv_leases_count(w.l, 0) == 153);
    const struct task *other = ask(253, "/other/web open");
    assert_in_range(address_of(254), 2, 101);
    assert_true(waits_for(253, "held back"));
    assert_int_equal(w.wanted_blocks, 2);
    prv_leases_hold_back(w.l, 0);
    AWAIT(other->has_lease);
}

static void the_next_agent_knows_the_leases_and_their_order(void **state)
{
    (void)state;
    assert_int_equal(address_of(0), 2);
    assert_int_equal(address_of(1), 3);
    stop();
    w.tasks[0].has_ended = true;
    start_again();
    assert_true(w.has_rules[3]);
    AWAIT(prv_leases_count(w.l, 0) == 1);
    assert_false(w.has_rules[2]);
    stop();
    start_again();
    assert_int_equal(address_of(2), 4);
    assert_int_equal(address_of(1), 3);
}

static void links_keep_their_addresses_without_files(void **state)
{
    (void)state;
    assert_int_equal(address_of(0), 2);
    w.has_link[2] = w.has_link[3] = true;
    stop();
    mu_auto_free char *dir = plug_format("%s/leases", w.th->work_dir);
    test_remove_tree(dir);
    start_again();
    assert_true(w.has_rules[2] && !w.has_rules[3]);
    assert_int_equal(address_of(1), 4);
    w.has_link[3] = false;
    AWAIT(prv_leases_count(w.l, FIRST_BLOCK) == 2);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_lease_waits_with_its_reason),
        TEST(a_link_is_connected_after_its_rules),
        TEST(an_address_returns_after_its_task_its_link_and_its_rules),
        TEST(no_other_member_gets_an_address_that_a_stale_host_remembers),
        TEST(the_next_agent_knows_the_leases_and_their_order),
        TEST(links_keep_their_addresses_without_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
