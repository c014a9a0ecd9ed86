/* The leader's verdict on the reports of hosts, which come through the real codec. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <muster/buf.h>

#include "codec.h"
#include "kit/alloc.h"
#include "log_guard.h"
#include "stall.h"
#include "verdict.h"

#define DAY_MS (INT64_C(24) * 3600 * 1000)
#define NOW_MS (20000 * DAY_MS)

struct heard {
    size_t count;
    char last[1000];
};

static void on_problem(void *arg, const struct mu_finding *f, const char *quote)
{
    struct heard *h = arg;
    (void)quote;
    h->count++;
    snprintf(h->last, sizeof(h->last), "%s (cause: %s)", f->text,
             f->cause != NULL ? "yes" : "no");
}

/* Each host has a master and an agent with this report. ' stands for ". */
static struct heard judge(const char *members, int hosts, bool is_survey, bool is_stale)
{
    struct heard h = {0};
    const struct mu_problem_reader reader = {NULL, is_survey, on_problem, &h};
    struct sup_verdict v = {.rules = {.disk_percent = 90, .memory_percent = 90},
                            .wall_ms = NOW_MS,
                            .reader = &reader};
    struct sup_subject s = {.is_stale = is_stale};
    mu_auto_free char *json = plug_format("{'ok':true,%s}", members);
    for (char *c = json; (c = strchr(c, '\'')) != NULL;) {
        *c = '"';
    }
    assert_true(sup_report_parse(json, &s.report));
    mu_auto_free char *again = sup_report_encode(&s.report);
    assert_true(sup_report_parse(again, &s.report));
    for (int i = 0; i < 2 * hosts; i++) {
        mu_auto_free char *name = plug_format("h%d", i / 2);
        s.host = name;
        s.is_agent = i % 2 == 0;
        sup_verdict_add(&v, &s);
    }
    sup_verdict_end(&v);
    sup_report_release(&s.report);
    return h;
}

static void each_amount_has_its_threshold(void **state)
{
    static const struct {
        const char *members;
        size_t count;
        const char *text;
    } rows[] = {
        {"'disks':[{'bytes':{'used':900,'all':1000}}]", 0, ""},
        {"'disks':[{'mount':'/a\\n','bytes':{'used':901,'all':1000}}]", 1,
         "/a? of h0 is 91% full"},
        {"'disks':[{'bytes':{'used':95,'all':100},'volumes':[{'id':'/"
         "db','bytes':3145728}],"
         "'logs':[{'id':'/a','bytes':5242880},{'id':'/b','bytes':9}]}]",
         1,
         "Largest users: logs of /a 5 MB, volumes of /db 3 MB. Free some space, or "
         "enlarge the disk. The logging option 'max-size'"},
        {"'disks':[{'bytes':{'used':92,'all':100}}]", 1, "enlarge the disk (cause: no)"},
        {"'disks':[{'bytes':{'used':98,'all':100}}]", 1, "(cause: yes)"},
        {"'disks':[{'bytes':{'used':2000,'all':1000}}]", 1, "100% full, with 0 MB"},
        {"'disks':[{'bytes':{'used':-1,'all':1000}},7]", 0, ""},
        {"'disks':[{'inodes':{'used':95,'all':100}}]", 1, "5 files left"},
        {"'disks':[{'inodes':{'used':0,'all':0}}]", 0, ""},
        {"'files':{'used':600,'all':1024}", 0, ""},
        {"'files':{'used':700,'all':1024}", 2, "LimitNOFILE"},
        {"'connections':{'used':89,'all':100}", 0, ""},
        {"'connections':{'used':90,'all':100}", 1, "nf_conntrack_max"},
        {"'memory':{'host':{'used':900,'all':1000}}", 0, ""},
        {"'memory':{'host':{'used':901,'all':1000}}", 1, "h0 is low on memory"},
        {"'memory':{'host':{'used':500,'all':1000},'slice':{'used':95,'all':100}}", 1,
         "available to tasks"},
        {"'memory':{'host':{'used':990,'all':1000},'slice':{'used':5,'all':900}}", 1,
         "are available. Find"},
        {"'memory':{'host':{'used':5242880,'all':99999999},'oom':true,'tasks':2097152,'"
         "largest':[{'id':'/a','bytes':2097152}]}",
         1, "consumers: /a 2 MB; outside of tasks 3 MB"},
        {"'memory':{'oom':true,'largest':[1,2,3,4,5]}", 1, "ran out of memory"},
        {"'pids':{'used':89,'all':100}", 0, ""},
        {"'pids':{'used':90,'all':100}", 1, "pids_limit"},
        {"'failure':'it hangs'", 1, "cannot be measured: it hangs"},
        {"'engine_age_ms':1", 2, "engine of h0 has just restarted"},
        {"'engine_age_ms':600000", 2, "restarted 10 min ago"},
        {"'engine_age_ms':700000", 0, ""},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct heard h = judge(rows[i].members, 1, false, false);
        assert_int_equal(h.count, rows[i].count);
        assert_non_null(strstr(h.last, rows[i].text));
        assert_int_equal(judge(rows[i].members, 1, false, true).count, 0);
    }
}

static void the_largest_logs_give_way_first(void **state)
{
    static const uint64_t sizes[] = {3000000, 9000000, 100, 5000000};
    static const struct {
        uint64_t shortage, ceiling;
    } rows[] = {
        {1000000, 8000000},
        {6000000, 4000000},
        {11000000, 2000000},
        {99000000, 65536},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        assert_int_equal(sup_logs_ceiling(sizes, PLUG_COUNT_OF(sizes), rows[i].shortage),
                         rows[i].ceiling);
    }
}

static void the_notice_of_a_certificate_follows_its_lifetime(void **state)
{
    static const struct {
        int kind, days, days_left;
        size_t count; /* for three hosts */
        const char *text;
    } rows[] = {
        {SUP_OWN, 90, 15, 0, ""},
        {SUP_OWN, 90, 13, 3, "expires on"},
        {SUP_OWN, 365, 29, 3, "Replace the file"},
        {SUP_OWN, 365, -1, 3, "has expired"},
        {SUP_AUTHORITY, 3650, 91, 0, ""},
        {SUP_AUTHORITY, 3650, 89, 1, "the CA"},
        {SUP_ZOOKEEPER, 3650, 1, 3, "join again"},
        {SUP_CERTIFICATE_KINDS, 90, 1, 0, ""},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        long long until_ms = NOW_MS + rows[i].days_left * DAY_MS;
        mu_auto_free char *members =
            plug_format("'certificates':[{'kind':%d,'from':%lld,'until':%lld}]",
                        rows[i].kind, until_ms - rows[i].days * DAY_MS, until_ms);
        /* A host whose certificate has expired cannot answer, so its report is stale. */
        struct heard h = judge(members, 3, false, true);
        assert_int_equal(h.count, rows[i].count);
        assert_non_null(strstr(h.last, rows[i].text));
    }
}

static void the_clock_that_differs_from_most_is_named(void **state)
{
    static const struct {
        size_t hosts;
        int64_t ahead_ms[3], delay_ms; /* h0 leads; -NOW_MS: an older version */
        const char *text;
    } rows[] = {
        {3, {0, 60000, 0}, 0, NULL},
        {3, {0, 61000, 0}, 0, "clock of h1 is 61 s ahead of"},
        {3, {0, 0, -3 * DAY_MS}, 0, "clock of h2 is 3 days behind"},
        {3, {0, -DAY_MS, -DAY_MS}, 0, "clock of h0 is 24 h ahead of"},
        {2, {0, -DAY_MS}, 0, "clock of h1 is 24 h behind the clock of h0"},
        {2, {0, DAY_MS}, 0, "clock of h1 is 24 h ahead of the clock of h0"},
        {2, {0, -90000}, 40000, NULL},
        {3, {0, -NOW_MS, -NOW_MS}, 0, NULL},
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        struct heard h = {0};
        const struct mu_problem_reader reader = {NULL, false, on_problem, &h};
        struct sup_verdict v = {.rules.memory_percent = 90, .reader = &reader};
        for (size_t k = 0; k < rows[i].hosts; k++) {
            mu_auto_free char *name = plug_format("h%zu", k);
            struct sup_subject s = {
                .host = name, .heard_ms = NOW_MS, .delay_ms = rows[i].delay_ms};
            mu_auto_free char *sent = sup_report_encode(
                &(struct sup_report){.wall_ms = NOW_MS + rows[i].ahead_ms[k]});
            assert_true(sup_report_parse(sent, &s.report));
            sup_verdict_add(&v, &s);
            sup_report_release(&s.report);
        }
        sup_verdict_end(&v);
        assert_int_equal(h.count, rows[i].text != NULL);
        assert_true(rows[i].text == NULL || strstr(h.last, rows[i].text) != NULL);
    }
}

static void a_hung_master_yields_only_if_another_can_lead(void **state)
{
    static const struct {
        uint64_t waited_ms;
        struct sup_successors others;
        bool yields;
    } cases[] = {
        {19999, {2, 2, 2, true}, false}, {20000, {2, 2, 2, true}, true},
        {20000, {2, 2, 1, true}, true},  {20000, {2, 2, 0, true}, false},
        {20000, {2, 1, 1, true}, false}, {20000, {2, 1, 1, false}, true},
        {20000, {1, 1, 1, true}, false}, {20000, {0, 0, 0, false}, false},
    };
    struct sup_stall s = {.timeout_ms = 20000};
    (void)state;
    sup_stall_begin_write(&s, 0);
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        assert_int_equal(sup_stall_should_yield(&s, &cases[i].others, cases[i].waited_ms),
                         cases[i].yields);
    }
}

/* For an hour, one of three disks after the other needs 30 seconds for a write. */
static void slow_disks_do_not_pass_the_leadership_around(void **state)
{
    struct sup_stall disks[] = {
        {.timeout_ms = 20000}, {.timeout_ms = 20000}, {.timeout_ms = 20000}};
    size_t elections = 0;
    (void)state;
    for (uint64_t turn = 0; turn < 120; turn++) {
        uint64_t end_ms = (turn + 1) * 30000;
        sup_stall_begin_write(&disks[turn % 3], turn * 30000);
        struct sup_successors others = {2, 2, 0, true};
        for (size_t i = 1; i < 3; i++) {
            others.reliable += sup_stall_is_reliable(&disks[(elections + i) % 3], end_ms);
        }
        elections += sup_stall_should_yield(&disks[elections % 3], &others, end_ms);
        sup_stall_end_write(&disks[turn % 3], end_ms);
    }
    assert_int_equal(elections, 2);
}

static void only_the_status_cuts_a_long_list(void **state)
{
    const char *full = "'disks':[{'bytes':{'used':99,'all':100}}]";
    (void)state;
    struct heard h = judge(full, 30, false, false);
    assert_non_null(strstr(h.last, "20 more"));
    assert_int_equal(judge(full, 30, true, false).count, 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_largest_logs_give_way_first),
        cmocka_unit_test(each_amount_has_its_threshold),
        cmocka_unit_test(the_notice_of_a_certificate_follows_its_lifetime),
        cmocka_unit_test(the_clock_that_differs_from_most_is_named),
        cmocka_unit_test(a_hung_master_yields_only_if_another_can_lead),
        cmocka_unit_test(slow_disks_do_not_pass_the_leadership_around),
        cmocka_unit_test(only_the_status_cuts_a_long_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
