/* A simulation of the alerts with the default waits. Leaders die, commits take time, and
 * receivers fail or hang. Each new leader gets the book through the real codec. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <muster/store.h>

#include "base/prng.h"
#include "codec.h"
#include "lib/stride.h"

/* Problem 0 is a host, and the others are apps of /shop. Times are in ticks. */
enum { TICK_MS = 5000, MINUTE = 12, PROBLEMS = 51, EVENTS = 100 };
enum { ALL, SHOP, OTHER, PULSE, EARS };

static const struct al_rules rules = {120000, 300000, 30000, 10000, 60000,
                                      10,     NULL,   NULL,  12000};

struct ear {
    bool knows[PROBLEMS], has_event[EVENTS];
    int fired[PROBLEMS], messages, repeats, ends_in;
    uint32_t dropped, items, failure_ppm;
    bool is_taken, is_refused, hangs, may_repeat;
    size_t takes_at_most; /* news in a message; 0: any number */
    const char *dislikes; /* the key of news whose text it refuses */
    int bare, reminders;
    struct mu_map heard;
};

static struct world {
    struct al_book b;
    struct mu_prng prng;
    uint64_t seed, now_ms, committing;
    char *disk[2], *flight[2];
    bool is_bad[PROBLEMS], is_stuck, is_blind, has_moved;
    int64_t bad_since[PROBLEMS], events[EVENTS];
    int event_count;
    uint32_t failover_ppm;
    struct ear ears[EARS];
} w;

#define EXPECT(condition)                                                                \
    do {                                                                                 \
        if (!(condition)) {                                                              \
            fail_msg("seed %d: %s", (int)w.seed, #condition);                            \
        }                                                                                \
    } while (0)

static void set_clock(void)
{
    w.b.now_ms = w.now_ms;
    w.b.wall_ms = (int64_t)w.now_ms;
}

static void end_commit(bool is_stored)
{
    for (int i = 0; w.committing != 0 && i < 2; i++) {
        free(is_stored ? w.disk[i] : w.flight[i]);
        w.disk[i] = is_stored ? w.flight[i] : w.disk[i];
    }
    w.b.stored = is_stored && w.committing != 0 ? w.committing : w.b.stored;
    w.committing = 0;
}

static int end(void **state)
{
    (void)state;
    end_commit(false);
    al_book_release(&w.b);
    free(w.disk[0]);
    free(w.disk[1]);
    for (int e = 0; e < EARS; e++) {
        mu_map_release(&w.ears[e].heard);
    }
    w = (struct world){.b.rules = &rules, .now_ms = TICK_MS};
    return 0;
}

static void begin(uint64_t seed)
{
    static const char *const apps[] = {"", "/blog,/shop", "/sho,/shop/1/x", ""};
    end(NULL);
    mu_prng_seed(&w.prng, w.seed = seed);
    set_clock();
    for (int e = 0; e < EARS; e++) {
        w.b.receivers[e] =
            (struct al_receiver){.name = mu_xasprintf("r%d", e),
                                 .kind = mu_xstrdup(e == PULSE ? "heartbeat" : "mail"),
                                 .apps = mu_xstrdup(apps[e]),
                                 .id = e + 1};
    }
    al_book_encode(&w.b, &w.disk[0], &w.disk[1]);
}

static void fail_over(void)
{
    end_commit(mu_prng_chance(&w.prng, 500000));
    al_book_release(&w.b);
    set_clock();
    EXPECT(al_book_decode(&w.b, w.disk[0], w.disk[1]));
    for (int e = 0; e < EARS; e++) {
        w.ears[e].ends_in = 0;
        w.ears[e].may_repeat = true;
    }
}

static void hear(unsigned slot)
{
    struct ear *e = &w.ears[slot];
    bool repeats = false;
    e->messages++;
    e->dropped += w.b.receivers[slot].dropped_sent;
    for (size_t i = 0; i < w.b.news.count; i++) {
        const struct al_item *n = w.b.news.v[i];
        if (!al_is_in_message(&w.b, slot, n)) {
            continue;
        }
        long p = strtol(n->key, NULL, 10);
        mu_auto_free char *id =
            mu_xasprintf("%s %d %ld", n->key, (int)n->state, (long)n->since_wall_ms);
        uintptr_t earlier =
            (uintptr_t)mu_map_put(&e->heard, id, (void *)(uintptr_t)e->messages);
        if (earlier !=
            0) { /* only the last message comes again, and only from a new leader */
            EXPECT(e->may_repeat && earlier + 1 == (uintptr_t)e->messages);
            repeats = true;
            continue;
        }
        e->items++;
        if (n->state == AL_EVENT) {
            e->has_event[p] = true;
        } else {
            EXPECT(e->knows[p] == (n->state == AL_RESOLVED));
            e->knows[p] = n->state == AL_FIRING;
            e->fired[p] += e->knows[p];
        }
    }
    e->repeats += repeats;
    e->may_repeat = false;
}

static bool refuses(unsigned slot)
{
    const struct ear *e = &w.ears[slot];
    size_t count = 0;
    for (size_t i = 0; i < w.b.news.count && !w.b.receivers[slot].is_bare; i++) {
        if (al_is_in_message(&w.b, slot, w.b.news.v[i])) {
            count++;
            if (e->dislikes != NULL && strcmp(w.b.news.v[i]->key, e->dislikes) == 0) {
                return true;
            }
        }
    }
    return e->takes_at_most != 0 && count > e->takes_at_most;
}

static void survey(void)
{
    char app[32];
    for (int p = 0; p < PROBLEMS && !w.is_blind; p++) {
        if (w.is_bad[p]) {
            (void)snprintf(app, sizeof(app), "/shop/%d", p);
            al_found(&w.b, &(struct mu_finding){
                               app + 6, "is down", NULL, p > 0 ? app : NULL,
                               p > 0 && w.is_bad[0] && !w.has_moved ? "0" : NULL, 0});
        }
    }
    al_surveyed(&w.b, !w.is_blind);
    for (int i = 0; i < w.event_count; i++) {
        (void)snprintf(app, sizeof(app), "/shop/%d", i);
        al_event_once(&w.b, &(struct mu_finding){app + 6, "has failed", NULL, app, NULL,
                                                 w.events[i]});
    }
    al_raise_floor(&w.b, w.b.wall_ms - 60000);
}

static void run(int ticks)
{
    while (ticks-- > 0) {
        w.now_ms += TICK_MS;
        set_clock();
        if (mu_prng_chance(&w.prng, w.failover_ppm)) {
            fail_over();
        }
        if (!w.is_stuck &&
            mu_prng_chance(&w.prng, w.failover_ppm > 0 ? 200000 : 1000000)) {
            end_commit(true);
        }
        survey();
        for (unsigned slot = 0; slot < EARS; slot++) {
            struct ear *e = &w.ears[slot];
            if (e->ends_in > 0 && !e->hangs && --e->ends_in == 0) {
                if (e->is_refused) {
                    (void)al_refused(&w.b, slot);
                } else {
                    al_sent(&w.b, slot, e->is_taken);
                }
            }
            if (al_begin_message(&w.b, slot)) {
                EXPECT(e->ends_in == 0);
                e->ends_in = (int)mu_prng_range(&w.prng, 1, 4);
                e->reminders += w.b.receivers[slot].is_reminding;
                e->bare += w.b.receivers[slot].is_bare;
                e->is_refused = refuses(slot);
                e->is_taken = !w.b.receivers[slot].is_reminding && !e->is_refused &&
                              !e->hangs && !mu_prng_chance(&w.prng, e->failure_ppm);
                if (e->is_taken) {
                    hear(slot);
                }
            }
        }
        if (w.committing == 0 && w.b.version > w.b.stored) {
            w.committing = w.b.version;
            al_book_encode(&w.b, &w.flight[0], &w.flight[1]);
        }
    }
}

static void nothing_is_lost_and_a_failover_repeats_at_most_one_message(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < test_rounds(60); seed += test_stride()) {
        bool was_long[PROBLEMS] = {0};
        begin(seed);
        w.failover_ppm = 30000;
        w.ears[seed % 2].failure_ppm = 500000;
        for (int turn = 0; turn < 40; turn++) {
            uint64_t p = mu_prng_below(&w.prng, 6);
            was_long[p] |= w.is_bad[p] && w.b.wall_ms - w.bad_since[p] > 900000;
            w.is_bad[p] = !w.is_bad[p];
            w.bad_since[p] = w.b.wall_ms;
            if (mu_prng_chance(&w.prng, 400000)) {
                w.events[w.event_count++] = w.b.wall_ms;
            }
            w.ears[SHOP].hangs = mu_prng_chance(&w.prng, 200000);
            run((int)mu_prng_range(&w.prng, 1, 30));
        }
        w.failover_ppm = w.ears[seed % 2].failure_ppm = w.ears[SHOP].hangs = 0;
        run(25 * MINUTE);
        for (int p = 0; p < PROBLEMS; p++) {
            EXPECT(w.ears[SHOP].knows[p] == (p > 0 && w.is_bad[p]));
            EXPECT(w.ears[ALL].knows[p] == w.is_bad[p] ||
                   (p > 0 && w.is_bad[p] && w.is_bad[0]));
            EXPECT(!was_long[p] || w.ears[p > 0 ? SHOP : ALL].fired[p] > 0);
        }
        for (int i = 0; i < w.event_count; i++) {
            EXPECT(w.ears[ALL].has_event[i] && w.ears[SHOP].has_event[i]);
        }
        EXPECT(w.ears[OTHER].messages == 0 && w.b.news.count == 0 && w.b.told.count == 0);
    }
}

static void a_host_with_fifty_apps_makes_two_messages(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < test_rounds(8); seed += test_stride()) {
        begin(seed);
        w.failover_ppm = seed > 0 ? 10000 : 0;
        memset(w.is_bad, true, sizeof(w.is_bad));
        run(10 * MINUTE);
        EXPECT(w.ears[ALL].knows[0] && w.ears[SHOP].items == 50);
        for (int p = 0; p < PROBLEMS; p++) { /* the apps need four minutes */
            w.is_bad[p] = false;
            run(1);
        }
        w.failover_ppm = 0;
        run(30 * MINUTE);
        EXPECT(w.ears[ALL].messages - w.ears[ALL].repeats == 2 && w.ears[ALL].items == 2);
        EXPECT(w.ears[SHOP].items == 100 && w.b.alert_bytes == 0);
    }
}

static void a_short_problem_is_silent_and_a_flapping_one_fires_once(void **state)
{
    (void)state;
    begin(0);
    for (int i = 0; i < 60; i++) {
        w.is_bad[1] = i % 2 == 0;
        w.is_bad[2] = i % 10 == 0;
        run(MINUTE);
    }
    w.is_blind = true; /* surveys that fail end no alert */
    run(10 * MINUTE);
    EXPECT(w.ears[ALL].items == 1 && w.ears[ALL].knows[1]);
}

static void a_host_hides_only_the_problems_that_it_causes(void **state)
{
    (void)state;
    begin(0);
    w.is_bad[0] = w.is_bad[1] = true;
    run(MINUTE + 6);
    w.is_bad[0] = false; /* a short loss, after which the app needs a moment */
    run(MINUTE + 6);
    EXPECT(w.ears[ALL].messages == 0);
    w.is_bad[0] = true;
    run(5 * MINUTE);
    EXPECT(w.ears[ALL].items == 1);
    w.has_moved = true; /* the app fails on another host too */
    run(3 * MINUTE);
    EXPECT(w.ears[ALL].knows[1] && w.ears[SHOP].items == 1);
}

static void a_leader_that_dies_every_minute_still_fires(void **state)
{
    (void)state;
    begin(0);
    w.is_bad[0] = true;
    for (int i = 0; i < 6; i++) {
        run(MINUTE);
        fail_over();
    }
    EXPECT(w.ears[ALL].knows[0]);
}

static void a_mute_holds_back_an_alert_but_not_its_end(void **state)
{
    (void)state;
    begin(0);
    w.is_bad[1] = al_mute(&w.b, "/shop/1", 600000);
    run(MINUTE);
    fail_over();
    run(8 * MINUTE);
    EXPECT(w.ears[ALL].messages == 0);
    run(3 * MINUTE);
    EXPECT(w.ears[ALL].knows[1]);
    w.is_bad[1] = !al_mute(&w.b, "/shop/1", INT64_MAX);
    run(7 * MINUTE);
    EXPECT(!w.ears[ALL].knows[1]);
}

static void messages_are_limited_and_wait_for_no_other_receiver(void **state)
{
    (void)state;
    begin(0);
    w.ears[ALL].hangs = true;
    while (w.event_count < 54) {
        w.events[w.event_count++] = w.b.wall_ms;
        run(MINUTE);
    }
    run(6 * MINUTE);
    EXPECT(w.ears[SHOP].messages == 19 && w.ears[SHOP].items == 54);
}

static void no_message_blocks_a_strict_receiver(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 6; seed++) {
        begin(seed);
        w.ears[ALL].takes_at_most = 3 + seed;
        w.ears[ALL].failure_ppm = 100000;
        w.ears[SHOP].dislikes = "7";
        memset(w.is_bad + 1, true, PROBLEMS - 1);
        run(15 * MINUTE);
        EXPECT(w.ears[ALL].items == 50 && w.ears[ALL].bare == 0);
        EXPECT(w.ears[SHOP].items == 50 && w.ears[SHOP].bare == 1 &&
               w.ears[SHOP].messages < 9);
        EXPECT(w.b.receivers[ALL].portion == 0 && w.b.receivers[SHOP].portion == 0);
    }
}

static void reminders_that_fail_delay_no_news(void **state)
{
    (void)state;
    begin(0);
    w.b.receivers[ALL].is_behind = true;
    run(60 * MINUTE);
    EXPECT(w.ears[ALL].reminders > 10 && w.ears[ALL].reminders < 20);
    w.events[w.event_count++] = w.b.wall_ms;
    run(MINUTE);
    EXPECT(w.ears[ALL].has_event[0] && w.ears[SHOP].reminders == 0);
}

static void the_heartbeat_stops_with_the_registry(void **state)
{
    (void)state;
    begin(0);
    run(10 * MINUTE);
    int beats = w.ears[PULSE].messages;
    w.is_stuck = true;
    run(10 * MINUTE);
    EXPECT(beats >= 7 && beats <= 10 && w.ears[PULSE].messages == beats);
}

static void a_flood_fits_into_the_store_and_is_counted(void **state)
{
    (void)state;
    char text[2000] = "a\r\nb\xff", key[32];
    memset(text + 5, '"', sizeof(text) - 6);
    begin(0);
    for (int i = 0; i < 1000; i++) {
        (void)snprintf(key, sizeof(key), "1/%d", i);
        const struct mu_finding f = {key, text, NULL, "/shop/1", NULL, 0};
        al_found(&w.b, &f);
        al_event(&w.b, &f);
    }
    EXPECT(strncmp(w.b.news.v[0]->text, "a  b?\"", 6) == 0);
    w.is_bad[0] = w.ears[ALL].hangs = true;
    run(2);
    w.ears[ALL].hangs = false;
    EXPECT(strlen(w.disk[1]) < MU_REGISTRY_VALUE_MAX);
    fail_over();
    run(2);
    EXPECT(mu_map_get(&w.b.alerts, "alerts/more") && mu_map_get(&w.b.alerts, "0"));
    EXPECT(w.ears[ALL].dropped > 0 && w.ears[ALL].dropped + w.ears[ALL].items == 1000);
}

static void a_restore_repeats_nothing(void **state)
{
    (void)state;
    begin(0);
    w.events[w.event_count++] = w.b.wall_ms;
    run(3);
    end_commit(true);
    free(mu_steal(&w.disk[1]));
    fail_over();
    run(5 * MINUTE);
    EXPECT(w.ears[ALL].messages == 0 && al_has_listeners(&w.b));
    al_book_release(&w.b);
    EXPECT(!al_book_decode(&w.b, "{\"format\":2}", NULL) &&
           !al_book_decode(&w.b, NULL, "{"));
}

static void a_clock_that_was_ahead_hides_no_failed_release(void **state)
{
    (void)state;
    begin(0);
    al_raise_floor(&w.b, w.b.wall_ms + INT64_C(365) * 24 * 3600 * 1000);
    w.events[w.event_count++] = w.b.wall_ms;
    run(10 * MINUTE);
    EXPECT(w.ears[ALL].messages == 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_is_lost_and_a_failover_repeats_at_most_one_message),
        cmocka_unit_test(a_host_with_fifty_apps_makes_two_messages),
        cmocka_unit_test(a_short_problem_is_silent_and_a_flapping_one_fires_once),
        cmocka_unit_test(a_host_hides_only_the_problems_that_it_causes),
        cmocka_unit_test(a_leader_that_dies_every_minute_still_fires),
        cmocka_unit_test(a_mute_holds_back_an_alert_but_not_its_end),
        cmocka_unit_test(messages_are_limited_and_wait_for_no_other_receiver),
        cmocka_unit_test(no_message_blocks_a_strict_receiver),
        cmocka_unit_test(reminders_that_fail_delay_no_news),
        cmocka_unit_test(the_heartbeat_stops_with_the_registry),
        cmocka_unit_test(a_flood_fits_into_the_store_and_is_counted),
        cmocka_unit_test(a_clock_that_was_ahead_hides_no_failed_release),
        cmocka_unit_test(a_restore_repeats_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
