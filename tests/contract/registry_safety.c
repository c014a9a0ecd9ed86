/* The part of the registry contract on which a failover depends: commits stay whole and
 * fenced when another master takes over, when their process dies, and when the server is
 * away.
 *
 * These tests write "generations". A generation is one commit that gives the same number
 * to many keys. So a store with two different numbers has a part of a commit. */
#include <errno.h>
#include <inttypes.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "contract/http_faults.h"
#include "contract/report.h"
#include "contract/stores.h"
#include "contract/suites.h"
#include "store/registry_store.h"
#include "system/clock.h"

/* The header names 140 keys as an ordinary commit. */
enum { KEYS = 140, MANY_KEYS = 9000, VALUE_BYTES = 500, ROUNDS = 8 };
/* A race needs many tries. A fast registry gets more rounds within `races=`. */
enum { RACE_ROUNDS = 300 };

#define RULE_ATOMIC "A commit changes all its keys or none, whenever it is interrupted."
#define RULE_KEPT "recover returns every commit that was acknowledged."

/* Of a generation. Each test has its own process. */
static size_t key_count = KEYS;

static int try_generation(struct subject *s, unsigned number, struct answer *a)
{
    static char keys[MANY_KEYS][16], value[VALUE_BYTES + 1];
    static struct mu_registry_op v[MANY_KEYS];
    snprintf(value, sizeof(value), "%-*u", key_count > KEYS ? 8 : VALUE_BYTES, number);
    for (size_t i = 0; i < key_count; i++) {
        snprintf(keys[i], sizeof(keys[i]), "apps/%04u", (unsigned)i);
        v[i] = put(keys[i], value);
    }
    return try_commit(s, v, key_count, a);
}

static void ask_generation(struct subject *s, unsigned number, struct answer *a)
{
    int rc = try_generation(s, number, a);
    require(rc >= 0, "commit has returned %s.", status_text(rc, a->text));
}

static void commit_generation(struct subject *s, unsigned number)
{
    struct answer a;
    ask_generation(s, number, &a);
    await_answer(&a);
    require(a.status == 0, "A commit of the only writer has failed with %s.",
            status_text(a.status, a.text));
}

/* Return the generation that a successful recover has found, or 0 for an empty store. */
static unsigned take_generation(struct answer *a)
{
    require(a->status == 0, "recover with the highest epoch has failed with %s.",
            status_text(a->status, a->text));
    require_rule(a->entry_count == 0 || a->entry_count == key_count, RULE_ATOMIC,
                 "The store has %zu of the %zu keys of one commit.", a->entry_count,
                 key_count);
    unsigned first = 0;
    for (const char *at = mu_buf_str(&a->entries); (at = strchr(at, '=')) != NULL;) {
        unsigned number = 0;
        while (*++at >= '0' && *at <= '9') {
            number = number * 10 + (unsigned)(*at - '0');
        }
        first = first != 0 ? first : number;
        require_rule(
            number == first, RULE_ATOMIC,
            "Each commit has set all %zu keys to one value, but the store has the "
            "values %u and %u.",
            key_count, first, number);
    }
    mu_buf_release(&a->entries);
    return first;
}

static unsigned recover_generation(struct subject *s, uint64_t epoch)
{
    struct answer a;
    ask_recover(s, epoch, &a);
    await_answer(&a);
    return take_generation(&a);
}

/* ---- a takeover during a commit ---- */

static void check_outcome(const struct answer *a, unsigned number, unsigned found)
{
    require(a->status != 0 || found >= number,
            "The commit of the value %u was acknowledged to the old writer, but the new "
            "writer has recovered the value %u.",
            number, found);
    require_rule(a->status != MU_E_FENCED || found < number,
                 "A commit that fails with MU_E_FENCED has changed nothing.",
                 "The commit of the value %u has failed, but the store has the value %u.",
                 number, found);
}

/* Write the first generation, with as many keys as the registry accepts. Return how long
 * that commit has taken. */
static uint64_t write_first_generation(void)
{
    struct subject s;
    struct answer a;
    open_store(&s, "apps");
    for (;; key_count = key_count * 7 / 8) {
        (void)recover_generation(&s, 1);
        int rc = try_generation(&s, 1, &a);
        uint64_t began_us = rt_clock_now_us();
        if (rc >= 0) {
            await_answer(&a);
            rc = a.status;
        }
        if (rc != -E2BIG || key_count <= KEYS) {
            uint64_t commit_us = rt_clock_now_us() - began_us;
            require(rc == 0, "A commit of the only writer has failed with %s.",
                    status_text(rc, a.text));
            close_store(&s);
            return commit_us;
        }
    }
}

/* Send one or two commits, and take over after the delay. Return true if the takeover
 * has come too late to stop any. */
static bool take_over(unsigned round, unsigned commits, uint64_t delay_ms)
{
    struct subject old, new;
    struct answer answers[2], recovered;
    uint64_t epoch = 2 * (uint64_t)round;
    unsigned number = 10 * round; /* no two rounds write the same value */
    report->call_count = 0;       /* a failure shows only the calls of its own round */
    trace("round %u", round);
    open_store(&old, "apps");
    open_rival(&new, "apps");
    unsigned before = recover_generation(&old, epoch);
    require_rule(before > 0, RULE_KEPT, "The store is empty.");
    for (unsigned i = 0; i < commits; i++) {
        ask_generation(&old, number + i, &answers[i]);
    }
    kit_sleep(&kit, delay_ms);
    ask_recover(&new, epoch + 1, &recovered);
    await_answer(&recovered);
    for (unsigned i = 0; i < commits; i++) {
        await_answer(&answers[i]);
    }
    unsigned found = take_generation(&recovered);
    require_rule(found >= before, RULE_KEPT, "The store has lost the value %u.", before);
    for (unsigned i = 0; i < commits; i++) {
        check_outcome(&answers[i], number + i, found);
    }
    unsigned later = recover_generation(&new, epoch + 1);
    require(later == found,
            "The old writer has changed the value from %u to %u after the takeover.",
            found, later);
    close_store(&old);
    close_store(&new);
    return found == number + commits - 1;
}

static void run_takeovers(unsigned min_rounds, unsigned commits)
{
    uint64_t span_us = write_first_generation() * commits;
    uint64_t end_us = rt_clock_now_us() + kit.race_ms * UINT64_C(1000);
    for (unsigned round = 1; round <= min_rounds || (is_shared && round <= RACE_ROUNDS &&
                                                     rt_clock_now_us() < end_us);
         round++) {
        /* The golden ratio spreads any number of takeovers evenly over the commits. The
         * span follows their duration, which changes with the load. */
        bool is_late =
            take_over(round, commits, span_us / 1000 * (round * 618 % 1000) / 1000);
        span_us = is_late ? span_us * 3 / 4 : span_us + span_us / 16 + 100;
        span_us = span_us < kit.limit_ms * UINT64_C(1000) ? span_us
                                                          : kit.limit_ms * UINT64_C(1000);
    }
}

static void takeover_during_commits_sees_them_whole_and_loses_none(void **state)
{
    (void)state;
    run_takeovers(ROUNDS, 2);
}

static void takeover_during_a_large_commit_sees_it_whole_or_not_at_all(void **state)
{
    (void)state;
    stores_be_patient();
    key_count = MANY_KEYS;
    run_takeovers(2, 1);
}

/* ---- a takeover during a recover ---- */

static unsigned request_count, slow_request; /* 0: none is slow */
static bool is_slowed_or_done;

static enum http_fault slow_one_request(void)
{
    bool is_slow = ++request_count == slow_request;
    is_slowed_or_done |= is_slow;
    return is_slow ? HTTP_RESPONSE_SLOW : HTTP_INTACT;
}

static int setup_with_slow_requests(void **state)
{
    (void)state;
    kit_host_open(&kit);
    http_faults_begin(&kit, slow_one_request);
    kit_create(&kit);
    kit_start(&kit);
    return 0;
}

static void recover_that_is_overtaken_returns_no_part_of_a_commit(void **state)
{
    (void)state;
    struct subject old, new;
    struct answer a;
    stores_be_patient();
    key_count = 1100; /* more than one page of most databases */
    (void)write_first_generation();
    open_store(&old, "apps");
    open_rival(&new, "apps");
    request_count = 0;
    (void)recover_generation(&old, 2);
    const unsigned requests = request_count;
    /* The last requests read the pages. */
    for (unsigned back = 1; back <= 2 && back < requests; back++) {
        request_count = 0;
        slow_request = requests - back;
        is_slowed_or_done = false;
        ask_recover(&old, 2 * (uint64_t)back + 1, &a);
        a.then = kit_set_flag;
        a.then_arg = &is_slowed_or_done;
        kit_await(&kit, &is_slowed_or_done, "a request of recover");
        (void)recover_generation(&new, 2 * (uint64_t)back + 2);
        commit_generation(&new, 1 + back);
        await_answer(&a);
        if (a.status == 0) {
            (void)take_generation(&a);
        }
        mu_buf_release(&a.entries);
    }
    close_store(&old);
    close_store(&new);
}

/* ---- a crash during a commit ---- */

/* Check the store, and write until this process is killed. Send each acknowledged number.
 */
_Noreturn static void be_writer(int fd, uint64_t epoch, unsigned acknowledged)
{
    struct subject s;
    /* A registry on this host's disk must find the files of the process before. */
    kit.lasting_dir = getenv("TMPDIR");
    kit_host_open(&kit);
    kit_create(&kit);
    kit_start(&kit);
    open_store(&s, "apps");
    unsigned number = recover_generation(&s, epoch);
    require_rule(number >= acknowledged, RULE_KEPT,
                 "The commit of the value %u was acknowledged, but the store has %u.",
                 acknowledged, number);
    for (;;) {
        commit_generation(&s, ++number);
        helper_send(fd, number);
    }
}

static void commit_is_whole_or_absent_after_its_process_was_killed(void **state)
{
    (void)state;
    if (stores_are_private()) {
        skip();
    }
    if (kit.is_virtual || !(kit.is_durable || is_shared)) {
        report_skip("atomic commits in a crash (add 'durable' if the data outlives the "
                    "process)");
    }
    unsigned acknowledged = 0;
    /* The last round only checks the one before. */
    for (unsigned round = 0; round <= ROUNDS; round++) {
        int fd;
        pid_t pid = helper_start(&fd);
        if (pid == 0) {
            be_writer(fd, round + 1, acknowledged);
        }
        (void)helper_receive(fd);
        uint64_t began_us = rt_clock_now_us();
        unsigned long long last = helper_receive(fd);
        uint64_t commit_us = rt_clock_now_us() - began_us;
        /* In each round, the kill meets the next commit at a later point. */
        uint64_t part_us = commit_us * (round + 1) / (ROUNDS + 1);
        const struct timespec part = {(time_t)(part_us / 1000000),
                                      (long)(part_us % 1000000) * 1000};
        (void)ppoll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, &part, NULL);
        acknowledged = (unsigned)helper_kill(pid, fd, last);
        trace("the process is killed with SIGKILL, and a new one starts");
    }
}

/* ---- a server that is away ---- */

static void check_outage_code(const struct answer *a)
{
    require_rule(registry_store_is_away(a->status), RULE_AWAY, "%s has ended with %s.",
                 a->call, status_text(a->status, a->text));
}

/* After an error, the core closes the store and tries again, as here. */
static void reopen(struct subject *s)
{
    close_store(s);
    kit_sleep(&kit, 100);
    open_store(s, "apps");
}

/* Return false if the call does not time out. */
static bool fails_while_paused(const struct answer *a)
{
    if (!kit_run_for(&kit, &a->is_done, kit.lease_ms)) {
        return false;
    }
    require(a->status < 0, "%s has succeeded, although the server cannot have stored it.",
            a->call);
    check_outage_code(a);
    return true;
}

static void commit_is_not_acknowledged_while_the_server_is_paused(void **state)
{
    (void)state;
    struct subject s;
    struct answer a, recovered;
    if (kit.pause == NULL) {
        report_skip(is_shared ? "a server that does not answer (add pause= and resume=)"
                              : NULL);
    }
    open_store(&s, "apps");
    (void)recover_generation(&s, 1);
    commit_generation(&s, 1);
    server_pause();
    ask_generation(&s, 2, &a);
    const struct answer *last = &a;
    bool times_out = fails_while_paused(&a);
    if (times_out) {
        /* A close may wait for the server, so this store stays open. */
        ask_recover(&s, 2, &recovered);
        last = &recovered;
        (void)fails_while_paused(&recovered);
    }
    server_resume();
    report_rule("When the server is back, each pending call gets its callback, also "
                "after a timeout, and a "
                "store that is opened again can be recovered.");
    await_answer(last);
    if (times_out) {
        mu_buf_release(&recovered.entries);
    }
    uint64_t end_ms = kit.host->now_ms(kit.host) + kit.limit_ms;
    do {
        reopen(&s);
        ask_recover(&s, 3, &recovered);
        await_answer(&recovered);
    } while (recovered.status < 0 && kit.host->now_ms(kit.host) < end_ms);
    unsigned found = take_generation(&recovered);
    require_rule(found >= (a.status == 0 ? 2 : 1), RULE_KEPT,
                 "The store has the value %u.", found);
    close_store(&s);
    if (!times_out) {
        /* <muster/back_ends.h> lets a registry wait for its server. */
        report_unclaimed("a request that times out (the commit has waited as long as the "
                         "server was paused; if it has a timeout, raise lease=)");
    }
}

/* A paused server still accepts connections. This filter makes connect() fail in all
 * threads of the test's process, as if the server were down. */
static bool refuse_connections(void)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ECONNREFUSED),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog filter = {MU_COUNT_OF(code), code};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC,
                   &filter) == 0;
}

static void refused_connection_is_not_reported_as_damage(void **state)
{
    (void)state;
    struct subject s;
    struct answer a;
    if (!is_shared) {
        skip();
    }
    if (!refuse_connections()) {
        report_skip("a server that is down (this system does not allow seccomp)");
    }
    trace("the server refuses new connections");
    open_store(&s, "apps");
    ask_recover(&s, 1, &a);
    /* The registry may wait for its server, or have a connection already. */
    if (kit_run_for(&kit, &a.is_done, 2000) && a.status < 0) {
        check_outage_code(&a);
    }
    _exit(0); /* a stop could wait for the server */
}

void registry_safety_suite(void)
{
    const struct contract_test tests[] = {
        TEST_WITH(takeover_during_commits_sees_them_whole_and_loses_none,
                  "Once recover has read the store, commits of earlier epochs fail. The "
                  "database must lock the epoch in the same transaction as the write.",
                  stores_setup, stores_teardown),
        TEST_WITH(takeover_during_a_large_commit_sees_it_whole_or_not_at_all, RULE_ATOMIC,
                  stores_setup, stores_teardown),
        TEST_WITH(recover_that_is_overtaken_returns_no_part_of_a_commit, RULE_ATOMIC,
                  setup_with_slow_requests, stores_teardown),
        TEST_WITH(refused_connection_is_not_reported_as_damage, RULE_AWAY, stores_setup,
                  NULL),
        TEST_WITH(commit_is_whole_or_absent_after_its_process_was_killed, RULE_ATOMIC,
                  NULL, NULL),
        TEST_WITH(commit_is_not_acknowledged_while_the_server_is_paused,
                  "A commit is acknowledged only when it is durable.", stores_setup,
                  stores_teardown),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
