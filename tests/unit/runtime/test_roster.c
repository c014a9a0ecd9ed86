/* The roster is the list of all masters. It remembers for some time the masters that have
 * left. The clock and the election are fakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "election/driver/roster.h"

struct world {
    struct mu_host host; /* must be the first member */
    uint64_t now_ms;
    mu_members_cb members;
    void *arg;
    struct roster *roster;
    char rows[512];
};

static uint64_t now_ms(const struct mu_host *h)
{
    return ((const struct world *)h->impl)->now_ms;
}

static int64_t wall_ms(const struct mu_host *h)
{
    return (int64_t)now_ms(h) + 5000;
}

static MU_PRINTF(4, 5) void no_log(
    const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h;
    (void)level;
    (void)message;
    (void)fmt;
}

static int
watch_members(void *instance, mu_members_cb cb, void *arg, struct mu_error *err)
{
    struct world *x = instance;
    (void)err;
    x->members = cb;
    x->arg = arg;
    return 0;
}

/* The first letter of the id is the host name. So "b2" is a second process at the address
 * of "b". */
static struct mu_member member(const char *id)
{
    static char hostnames[8][2];
    static size_t used;
    char *hostname = hostnames[used++ % 8];
    hostname[0] = id[0];
    return (struct mu_member){.struct_size = sizeof(struct mu_member),
                              .id = id,
                              .hostname = hostname,
                              .ip = "10.0.0.1",
                              .port = 5050};
}

static void report(struct world *x, const char *const *ids, size_t count)
{
    struct mu_member members[8];
    const struct mu_member *list[8];
    for (size_t i = 0; i < count; i++) {
        members[i] = member(ids[i]);
        list[i] = &members[i];
    }
    x->members(x->arg, list, count);
}
#define REPORT(x, ...)                                                                   \
    report(x, (const char *const[]){__VA_ARGS__},                                        \
           sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))

static void on_row(void *arg, const void *data)
{
    struct world *x = arg;
    const struct mu_member_row *row = data;
    size_t len = strlen(x->rows);
    static const char *const names[] = {
        [MU_MEMBER_LEADS] = "leads",
        [MU_MEMBER_STANDS_BY] = "stands by",
        [MU_MEMBER_AWAY] = "away",
    };
    len += (size_t)snprintf(x->rows + len, sizeof(x->rows) - len, "%s %s",
                            row->member->id, names[row->state]);
    if (row->away_ms != 0) {
        len += (size_t)snprintf(x->rows + len, sizeof(x->rows) - len, " since %d",
                                (int)row->away_ms);
    }
    (void)snprintf(x->rows + len, sizeof(x->rows) - len, ";");
}

/* The roster's rows as text, while the master `leader_id` leads. NULL means that no
 * master leads. */
static const char *rows(struct world *x, const char *leader_id)
{
    const struct mu_member leader = member(leader_id != NULL ? leader_id : "-");
    x->rows[0] = '\0';
    (void)roster_query(x->roster, leader_id != NULL ? &leader : NULL, on_row, x);
    return x->rows;
}

static void open_world(struct world *x, const struct mu_election_ops *ops)
{
    const struct mu_member self = member("a");
    *x = (struct world){.now_ms = 1000};
    x->host = (struct mu_host){.struct_size = sizeof(x->host),
                               .impl = x,
                               .now_ms = now_ms,
                               .wall_ms = wall_ms,
                               .log = no_log};
    x->roster = roster_create(&x->host, &self);
    assert_int_equal(roster_start(x->roster, ops, x, NULL), 0);
}

static const struct mu_election_ops election = {.struct_size = sizeof(election),
                                                .watch_members = watch_members};

static void all_masters_are_listed_and_the_leader_comes_first(void **state)
{
    (void)state;
    struct world x;
    open_world(&x, &election);
    assert_string_equal(rows(&x, NULL), "a stands by;");
    REPORT(&x, "c", "a", "b");
    assert_string_equal(rows(&x, "b"), "b leads;a stands by;c stands by;");
    assert_string_equal(rows(&x, NULL), "a stands by;b stands by;c stands by;");
    roster_destroy(x.roster);
}

static void a_master_that_leaves_is_away_until_it_comes_back(void **state)
{
    (void)state;
    struct world x;
    open_world(&x, &election);
    REPORT(&x, "a", "b", "c");
    x.now_ms = 2000;
    REPORT(&x, "a", "c");
    assert_string_equal(rows(&x, "a"), "a leads;b away since 7000;c stands by;");
    x.now_ms = 3000;
    REPORT(&x, "a", "c");
    assert_string_equal(rows(&x, "a"), "a leads;b away since 7000;c stands by;");
    REPORT(&x, "a", "c", "b2");
    assert_string_equal(rows(&x, "a"), "a leads;b2 stands by;c stands by;");
    roster_destroy(x.roster);
}

static void a_new_master_replaces_the_one_that_left_first(void **state)
{
    (void)state;
    struct world x;
    open_world(&x, &election);
    REPORT(&x, "a", "b", "c");
    REPORT(&x, "a", "b");
    x.now_ms = 2000;
    REPORT(&x, "a");
    REPORT(&x, "a", "d");
    assert_string_equal(rows(&x, "a"), "a leads;b away since 7000;d stands by;");
    /* The master that comes back is not replaced, even if it is listed last. */
    REPORT(&x, "a", "d", "e", "b2");
    assert_string_equal(rows(&x, "a"), "a leads;b2 stands by;d stands by;e stands by;");
    roster_destroy(x.roster);
}

static void a_master_that_stays_away_is_forgotten(void **state)
{
    (void)state;
    struct world x;
    open_world(&x, &election);
    REPORT(&x, "a", "b");
    REPORT(&x, "a");
    x.now_ms += ROSTER_AWAY_MAX_MS - 1;
    assert_non_null(strstr(rows(&x, "a"), "b away"));
    x.now_ms++;
    assert_string_equal(rows(&x, "a"), "a leads;");
    roster_destroy(x.roster);
}

static void of_two_entries_with_one_address_the_newer_counts(void **state)
{
    (void)state;
    struct world x;
    open_world(&x, &election);
    /* b has crashed and started again, but its first session has not expired. */
    REPORT(&x, "b", "a", "b2");
    assert_string_equal(rows(&x, "a"), "a leads;b2 stands by;");
    REPORT(&x, "b2", "a", "b3");
    assert_string_equal(rows(&x, "a"), "a leads;b3 stands by;");
    roster_destroy(x.roster);
}

static void this_master_is_never_away(void **state)
{
    (void)state;
    struct world x;
    open_world(&x, &election);
    REPORT(&x, "a", "b");
    REPORT(&x, "b");
    assert_string_equal(rows(&x, "b"), "b leads;a stands by;");
    roster_destroy(x.roster);
}

static void without_watch_members_only_the_leader_and_this_master_are_listed(void **state)
{
    (void)state;
    struct world x;
    const struct mu_election_ops ops = {.struct_size = sizeof(ops)};
    open_world(&x, &ops);
    assert_null(x.members);
    assert_string_equal(rows(&x, "b"), "b leads;a stands by;");
    roster_destroy(x.roster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_masters_are_listed_and_the_leader_comes_first),
        cmocka_unit_test(a_master_that_leaves_is_away_until_it_comes_back),
        cmocka_unit_test(a_new_master_replaces_the_one_that_left_first),
        cmocka_unit_test(a_master_that_stays_away_is_forgotten),
        cmocka_unit_test(of_two_entries_with_one_address_the_newer_counts),
        cmocka_unit_test(this_master_is_never_away),
        cmocka_unit_test(
            without_watch_members_only_the_leader_and_this_master_are_listed),
    };
    return cmocka_run_group_tests_name("roster", tests, NULL, NULL);
}
