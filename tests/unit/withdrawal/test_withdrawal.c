/* The machine that decides when the kill of a leaving instance may go. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "withdrawal.h"

struct run {
    struct svcw *w;
    uint64_t now_ms;
    bool wants_phrases;
    size_t gone;
    char said[512];
};

static void say(struct run *r, const char *instance, const char *what, const char *phrase)
{
    size_t len = strlen(r->said);
    (void)snprintf(r->said + len, sizeof(r->said) - len, "%u %s %s%s%s;",
                   (unsigned)r->now_ms, instance, what, phrase != NULL ? " " : "",
                   phrase != NULL ? phrase : "");
}

static void
on_let_go(void *arg, const char *instance, enum svcw_reason why, const char *phrase)
{
    static const char *const words[] = {"", "drained", "limit", "silent"};
    struct run *r = arg;
    assert_true((why == SVCW_DRAINED) == (phrase == NULL));
    r->gone++;
    say(r, instance, words[why], r->wants_phrases ? phrase : NULL);
    svcw_ended(r->w, instance);
}

static void on_waits_for(void *arg, const char *instance, const char *phrase)
{
    struct run *r = arg;
    if (r->wants_phrases) {
        say(r, instance, "waits for", phrase);
    }
}

static const struct svcw_outputs outputs = {on_let_go, on_waits_for};

/* The machine is asked only at the times that it names. */
static void pass_time(struct run *r, uint64_t until_ms)
{
    uint64_t next_ms;
    while ((next_ms = svcw_settle(r->w, r->now_ms)) <= until_ms) {
        assert_true(next_ms > r->now_ms);
        r->now_ms = next_ms;
    }
    r->now_ms = until_ms;
}

/* Hosts are letters and instances are capitals. "?a": a is expected. "+a": it connects.
 * "-a": it is gone. "=a5": it has applied 5. "#aX3": it has 3 connections to X. "<X5": X
 * leaves with change 5, and a limit of 30 s. "!X": X ends. "@100": the time moves to 100
 * ms. ">X5": the same as "<X5", but X got traffic with change 2, and
 * the only other instance with change 4. "p": note the phrases too. */
static void play(struct run *r, const char *word)
{
    const char name[] = {word[1], '\0'};
    uint64_t number = strtoull(word + strcspn(word, "0123456789"), NULL, 10);
    if (word[0] == '?') {
        svcw_host_expected(r->w, name, name, r->now_ms);
    } else if (word[0] == '+') {
        svcw_host_connected(r->w, name, name, r->now_ms);
    } else if (word[0] == '-') {
        svcw_host_gone(r->w, name);
    } else if (word[0] == '=') {
        svcw_applied(r->w, name, number, r->now_ms);
    } else if (word[0] == '#') {
        svcw_connections(r->w, name, (char[]){word[2], '\0'}, (uint32_t)number);
    } else if (word[0] == '<' && !svcw_leave(r->w, name, number, 30000, r->now_ms)) {
        say(r, name, "free", NULL);
    } else if (word[0] == '>' &&
               !svcw_hand_over(r->w, name, number, (struct svcw_succession){2, 4}, 30000,
                               r->now_ms)) {
        say(r, name, "free", NULL);
    } else if (word[0] == '!') {
        svcw_ended(r->w, name);
    }
    r->wants_phrases = r->wants_phrases || word[0] == 'p';
    pass_time(r, word[0] == '@' ? number : r->now_ms);
}

static const struct {
    const char *name, *script, *want;
} rows[] = {
    {"no host", "<X1", "0 X free;"},
    {"all hosts must confirm", "+a +b <X5 =a5 =b4 @10 =b6", "10 X drained;"},
    {"connections must end", "+a +b <X1 #aX2 #bX1 =a1 =b1 @9000 #aX0 @9500 #bX0",
     "9500 X drained;"},
    {"a zero is no confirmation", "+a <X1 #aX0 @10 =a1", "10 X drained;"},
    {"instances go alone", "+a <X1 <Y2 <Z3 #aX1 =a2 @5 =a3 @7 #aX0",
     "0 Y drained;5 Z drained;7 X drained;"},
    {"a change that is applied already", "+a =a5 <X3", "0 X drained;"},
    {"endless connections", "+a <X1 #aX1 =a1 @20000 <X2", "30000 X limit;"},
    {"an instance that ends", "+a <X1 #aX1 !X #aX2 =a1", ""},
    {"strangers", "+a <X1 =b1 #bX1 #aY1 -b !Y @5 =a1", "5 X drained;"},
    {"a host that goes", "+a +b <X1 =a1 #bX1 @5 -b", "5 X drained;"},
    {"a silent host costs one wait", "+a +b <X1 =a1 @3000 <Y2 @3001 =a2",
     "2000 X silent;3001 Y silent;"},
    {"silence counts from the first change", "+a @500 <X1 @2000 <Y2",
     "2500 X silent;2500 Y silent;"},
    {"only silent hosts", "?a <X1 @5000 <Y2", "2000 X silent;5000 Y free;"},
    {"a host that speaks again", "+a <X1 @3000 =a1 <Y2 @3500 =a2",
     "2000 X silent;3500 Y drained;"},
    {"a host that is stuck", "+a =a1 <X2 @1500 =a1 @3000 =a1 <Y3",
     "2000 X silent;3000 Y free;"},
    {"a slow host", "+a <X3 @1500 =a1 @3000 =a2 @4500 =a3", "4500 X drained;"},
    {"a silent host keeps its connections", "+a <X1 #aX1 =a1 <Y2 @9000 #aX0",
     "2000 Y silent;9000 X drained;"},
    {"an expected host arrives", "?a <X1 @1900 +a @2500 =a1", "2500 X drained;"},
    {"a feed that always breaks", "?a <X1 @1000 +a ?a @2000 +a ?a @4000 +a <Y2",
     "3000 X silent;4000 Y free;"},
    {"a feed is lost after the answer", "+a +b <X1 =a1 ?a @5 =b1", "5 X drained;"},
    {"a feed is lost with connections", "+a <X1 #aX1 =a1 @9000 ?a", "11000 X silent;"},
    {"and comes back with them", "+a <X1 #aX1 =a1 @9000 ?a +a #aX1 =a1 @15000 #aX0",
     "15000 X drained;"},
    {"and comes back without them", "+a <X1 #aX1 =a1 +a @5 =a1", "5 X drained;"},
    {"a host that joins", "+a <X1 +b =a1 @5 =b1", "5 X drained;"},
    {"a short wait has no phrase", "p +a <X1 @249 =a1", "249 X drained;"},
    {"phrases",
     "p +a +b +c <X1 =a1 =c1 @300 #bX3 =b1 @600 #aX1 #cX1 @800 #cX0 @1000 #bX0",
     "250 X waits for b to stop sending traffic;"
     "500 X waits for 3 connections on b to close;"
     "750 X waits for 5 connections on b and 2 other hosts to close;"
     "1000 X waits for 4 connections on b and 1 other host to close;"
     "1250 X waits for 1 connection on a to close;"
     "30000 X limit 1 connection on a to close;"},
    {"a silent host keeps its last instance", "p +a =a3 >X5",
     "250 X waits for a to stop sending traffic;"
     "2000 X waits for a, which does not respond, to learn of the new instances;"
     "30000 X silent a, which does not respond, to learn of the new instances;"},
    {"but only once", "+a =a3 >X5 @20000 >Y6 @40000 >Z7",
     "30000 X silent;30000 Y silent;40000 Z free;"},
    {"also after its silence has begun", "+a =a2 <X3 @9000 >Y5",
     "2000 X silent;39000 Y silent;"},
    {"until it is back", "+a =a3 >X5 @9000 ?a +a @9900 =a5", "10000 X drained;"},
    {"or gone", "+a =a3 >X5 @9000 -a", "9250 X drained;"},
    {"it knows the other instance", "+a =a4 >X5", "2000 X silent;"},
    {"it knows neither", "+a =a1 >X5", "2000 X silent;"},
    {"the silent host is named", "p ?b <X1",
     "250 X waits for b to stop sending traffic;2000 X silent b to stop sending "
     "traffic;"},
};

static void kills_go_when_the_hosts_are_done_or_a_limit_has_passed(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct run r = {0};
        r.w = svcw_create(&outputs, &r);
        char *script = strdup(rows[i].script), *rest = script;
        for (const char *word; (word = strsep(&rest, " ")) != NULL;) {
            play(&r, word);
            if (svcw_check(r.w) != NULL) {
                fail_msg("%s, after %s: %s", rows[i].name, word, svcw_check(r.w));
            }
        }
        pass_time(&r, 100000);
        if (strcmp(r.said, rows[i].want) != 0) {
            fail_msg("%s: %s", rows[i].name, r.said);
        }
        assert_true(svcw_settle(r.w, r.now_ms) == SVCW_NEVER);
        free(script);
        svcw_destroy(r.w);
    }
}

/* Each input is followed by a tick, so work that grew with the hosts or the instances
 * would take minutes. */
static void ten_thousand_hosts_withdraw_a_thousand_instances(void **state)
{
    (void)state;
    enum { HOSTS = 10000, INSTANCES = 1000 };
    struct run r = {0};
    r.w = svcw_create(&outputs, &r);
    char host[16], instance[16];
    for (unsigned i = 0; i < HOSTS; i++) {
        (void)snprintf(host, sizeof(host), "h%u", i);
        svcw_host_connected(r.w, host, host, 0);
    }
    for (unsigned i = 0; i < INSTANCES; i++) {
        (void)snprintf(instance, sizeof(instance), "i%u", i);
        assert_true(svcw_leave(r.w, instance, 1 + i, 30000, 0));
        (void)svcw_settle(r.w, 0);
    }
    for (unsigned i = 0; i < HOSTS; i++) {
        (void)snprintf(host, sizeof(host), "h%u", i);
        (void)snprintf(instance, sizeof(instance), "i%u", i % 10);
        svcw_connections(r.w, host, instance, 1);
        assert_int_equal(r.gone, 0);
        svcw_applied(r.w, host, INSTANCES, i / 10);
        (void)svcw_settle(r.w, i / 10);
    }
    assert_int_equal(r.gone, INSTANCES - 10);
    assert_null(svcw_check(r.w));
    svcw_destroy(r.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(kills_go_when_the_hosts_are_done_or_a_limit_has_passed),
        cmocka_unit_test(ten_thousand_hosts_withdraw_a_thousand_instances),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
