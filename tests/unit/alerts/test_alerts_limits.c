/* Single decisions of the book of alerts, on both sides of each limit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "machine/book.h"

enum {
    PENDING_MS = 400,
    RESOLVE_MS = 1000,
    BATCH_MS = 30,
    OUTAGE_MS = 50,
    RETRY_MS = 10,
    HOUR_MS = 3600 * 1000
};

static const struct mu_finding host = {.key = "host", .text = "is gone"};
static const struct mu_finding app = {.key = "app", .app_id = "/shop/web"};
static const struct mu_finding app_of_host = {
    .key = "app", .app_id = "/shop/web", .cause = "host"};
static const struct mu_finding outage = {
    .key = "outage/shop/web", .app_id = "/shop/web", .cause = "host"};
static const struct mu_finding reboot = {
    .key = "outage/shop/web", .app_id = "/shop/web", .cause = MU_CAUSE_EXPECTED};
static struct al_book b;
static int records;

static void on_record(void *arg, const struct al_item *news)
{
    (void)arg;
    (void)news;
    records++;
}

static void add_receiver(unsigned slot, const char *kind, const char *apps)
{
    b.receivers[slot] = (struct al_receiver){
        .name = mu_xstrdup("r"), .kind = mu_xstrdup(kind), .apps = mu_xstrdup(apps)};
}

static void pass(uint64_t ms)
{
    b.now_ms += ms;
    b.wall_ms += (int64_t)ms;
    b.stored = b.version;
}

static int release(void **state)
{
    (void)state;
    al_book_release(&b);
    return 0;
}

static void reset(void **state)
{
    static const struct al_rules rules = {.pending_ms = PENDING_MS,
                                          .resolve_ms = RESOLVE_MS,
                                          .batch_ms = BATCH_MS,
                                          .retry_ms = RETRY_MS,
                                          .heartbeat_ms = 500,
                                          .outage_ms = OUTAGE_MS,
                                          .per_hour = 2,
                                          .record = on_record};
    release(state);
    b.rules = &rules;
    records = 0;
    pass(5000);
    add_receiver(0, "mail", "");
}

/* A survey finds up to two problems. Returns true if the book must then be stored. */
static bool
survey(uint64_t after_ms, const struct mu_finding *one, const struct mu_finding *two)
{
    pass(after_ms);
    if (one != NULL) {
        al_found(&b, one);
    }
    if (two != NULL) {
        al_found(&b, two);
    }
    al_surveyed(&b, true);
    return b.version > b.stored;
}

static struct al_item *alert(const char *key)
{
    return mu_map_get(&b.alerts, key);
}

static void expect_message_after(unsigned slot, uint64_t ms)
{
    pass(ms - 1);
    assert_false(al_begin_message(&b, slot));
    pass(1);
    assert_true(al_begin_message(&b, slot));
}

static void a_text_becomes_one_line_of_at_most_600_bytes(void **state)
{
    reset(state);
    char text[602] = "a\nb\xff\xc3\xa4 c\xc3";
    const struct mu_finding f = {
        .key = "key", .text = text, .command = "do", .app_id = "/shop", .cause = "host"};
    assert_string_equal(al_book_add(&b, &f, false)->text, "a b?\xc3\xa4 c?");
    memset(text, 'x', 600);
    assert_string_equal(al_book_add(&b, &f, false)->text, text);
    text[600] = 'x';
    assert_string_equal(al_book_add(&b, &f, false)->text + 596, "x...");
    assert_int_equal(b.alert_bytes, 120 + 600 + strlen("keydo/shophost"));
}

static void an_alert_fires_and_ends_on_time_and_is_recorded_once(void **state)
{
    reset(state);
    assert_false(survey(0, &host, NULL));
    assert_false(survey(PENDING_MS / 4, &host, NULL));
    assert_true(survey(PENDING_MS * 3 / 4 - 1, &host, NULL));
    assert_int_equal(b.news.count, 0);
    assert_true(survey(1, &host, NULL));
    assert_int_equal(records, 1);
    add_receiver(1, "mail", "/");
    add_receiver(2, "mail", "");
    survey(1, &(struct mu_finding){.key = "host", .text = "is still gone"}, NULL);
    assert_string_equal(b.news.v[1]->text, "is still gone");
    assert_int_equal(b.news.v[1]->receivers, 1u << 2);
    assert_int_equal(records, 1);
    survey(1, NULL, NULL);
    assert_false(survey(RESOLVE_MS - 1, NULL, NULL));
    survey(1, NULL, NULL);
    assert_int_equal(records, 2);
    assert_int_equal(b.news.v[2]->since_wall_ms, 5000);
    assert_int_equal(b.news.v[2]->until_wall_ms, b.wall_ms - RESOLVE_MS);
}

static void the_end_of_a_pending_alert_is_stored_only_after_progress(void **state)
{
    for (uint64_t bad_ms = 0; bad_ms <= 200; bad_ms += 200) {
        reset(state);
        survey(0, &host, NULL);
        survey(bad_ms, &host, NULL);
        survey(1, NULL, NULL);
        assert_int_equal(survey(RESOLVE_MS, NULL, NULL), bad_ms > 0);
    }
}

static void a_cause_is_stored_once_and_counts_its_present_apps(void **state)
{
    reset(state);
    assert_false(survey(0, &host, &app));
    assert_true(survey(0, &host, &app_of_host));
    assert_false(survey(0, &host, &app_of_host));
    assert_int_equal(alert("host")->explained, 1);
    al_found(&b, &(struct mu_finding){.key = "disk", .cause = "host"});
    survey(PENDING_MS, &host, &app_of_host);
    assert_int_equal(b.news.count, 1);
    assert_int_equal(b.news.v[0]->explained, 1);
    survey(1, &app, NULL);
    assert_string_equal(alert("app")->cause, "host");
    survey(1, &host, &app);
    assert_string_equal(alert("app")->cause, "");
}

static void a_full_book_takes_no_further_text(void **state)
{
    reset(state);
    add_receiver(1, "mail", "/blog");
    survey(0, &app, NULL);
    b.alert_bytes = AL_BYTES_MAX;
    assert_false(survey(0, &app_of_host, &host));
    assert_string_equal(alert("app")->cause, "");
    assert_null(alert("host"));
    survey(PENDING_MS, &host, NULL);
    assert_string_equal(b.news.v[0]->key, "alerts/more");
    assert_int_equal(b.news.v[0]->receivers, 3);
    b.alert_bytes = AL_BYTES_MAX * 3 / 4;
    survey(0, &(struct mu_finding){.key = "blog", .app_id = "/blog"}, &host);
    assert_null(alert("blog"));
    assert_non_null(alert("host"));
}

static void only_an_overfull_queue_drops_news(void **state)
{
    reset(state);
    al_event(&b, &host);
    b.news_bytes = AL_BYTES_MAX;
    survey(0, NULL, NULL);
    assert_int_equal(b.news.count, 1);
    b.news_bytes++;
    survey(0, NULL, NULL);
    assert_int_equal(b.receivers[0].dropped, 1);
    assert_true(al_begin_message(&b, 0));
}

static void alerts_end_with_their_last_listener(void **state)
{
    reset(state);
    add_receiver(1, "mail", "/blog");
    add_receiver(2, "heartbeat", "");
    survey(0, &host, NULL);
    al_receiver_remove(&b, 0);
    assert_non_null(alert("host"));
    al_receiver_remove(&b, 1);
    assert_null(alert("host"));
}

static void a_mute_ends_on_time_and_makes_room(void **state)
{
    reset(state);
    for (int i = 0; i <= 100; i++) {
        mu_auto_free char *id = mu_xasprintf("/%d", i);
        assert_int_equal(al_mute(&b, id, b.wall_ms + 1), i < 100);
    }
    assert_true(al_mute(&b, "/new", b.wall_ms));
    assert_true(al_mute(&b, "/1", b.wall_ms + 2));
    assert_true(al_is_muted(&b, "/0"));
    pass(1);
    assert_false(al_is_muted(&b, "/0"));
    assert_true(al_is_muted(&b, "/1"));
    assert_true(al_mute(&b, "/new", b.wall_ms + 1));
}

static bool is_news(const char *key, int64_t since_ms)
{
    pass(0);
    al_event_once(&b, &(struct mu_finding){.key = key, .since_ms = since_ms});
    return b.version > b.stored;
}

static void an_event_is_told_once_and_the_list_is_bounded(void **state)
{
    reset(state);
    assert_true(is_news("a", 1));
    assert_true(is_news("b", 1));
    for (int64_t ms = 2; ms < 1000; ms++) {
        assert_true(is_news("a", ms));
    }
    assert_false(is_news("a", 2));
    assert_int_equal(b.told.count, 1000);
    assert_true(is_news("a", 1000));
    assert_int_equal(b.told.count, 999);
    assert_false(is_news("a", 1));
}

static void a_floor_far_ahead_hides_no_recent_event_while_there_is_room(void **state)
{
    reset(state);
    b.floor_wall_ms = b.wall_ms + AL_SKEW_MS;
    assert_false(is_news("a", b.wall_ms));
    b.floor_wall_ms++;
    for (int i = 0; i <= 1000; i++) {
        assert_int_equal(is_news("a", b.wall_ms - i), i < 1000);
    }
}

static void messages_wait_for_the_batch_the_retry_and_the_credit(void **state)
{
    reset(state);
    al_event(&b, &host);
    expect_message_after(0, BATCH_MS);
    static const uint64_t waits[] = {1, 2, 4, 8, 16, 32, 32};
    for (size_t i = 0; i < MU_COUNT_OF(waits); i++) {
        al_sent(&b, 0, false);
        expect_message_after(0, waits[i] * RETRY_MS);
    }
    al_sent(&b, 0, true);
    al_event(&b, &host);
    expect_message_after(0, BATCH_MS);
    al_sent(&b, 0, true);
    al_event(&b, &host);
    expect_message_after(0, HOUR_MS / 2 - BATCH_MS);
}

static void an_outage_is_sent_at_once_together_with_its_host(void **state)
{
    reset(state);
    survey(1, &host, &outage);
    survey(OUTAGE_MS - 1, &host, &outage);
    assert_true(al_awaits_outage(&b));
    assert_int_equal(b.news.count, 0);
    survey(1, &host, &outage);
    assert_false(al_awaits_outage(&b));
    assert_int_equal(b.news.count, 2);
    pass(0);
    assert_true(al_begin_message(&b, 0));
}

static void short_and_expected_outages_wait_like_other_problems(void **state)
{
    reset(state);
    for (int restart = 0; restart < 3; restart++) {
        survey(1, &outage, NULL);
        survey(OUTAGE_MS - 1, &outage, NULL);
        survey(1, NULL, NULL);
    }
    survey(1, &reboot, NULL);
    survey(OUTAGE_MS, &reboot, NULL);
    survey(OUTAGE_MS, &outage, NULL);
    assert_int_equal(b.news.count, 0);
    survey(PENDING_MS, &reboot, NULL);
    assert_int_equal(b.news.count, 1);
}

static void earlier_messages_do_not_hold_up_an_outage(void **state)
{
    reset(state);
    for (int i = 0; i < 2; i++) {
        al_event(&b, &host);
        expect_message_after(0, BATCH_MS);
        al_sent(&b, 0, true);
    }
    survey(1, &host, NULL);
    survey(PENDING_MS, &host, &outage);
    pass(BATCH_MS);
    assert_false(al_begin_message(&b, 0));
    survey(OUTAGE_MS, &host, &outage);
    pass(0);
    assert_true(al_begin_message(&b, 0));
    al_sent(&b, 0, false);
    expect_message_after(0, RETRY_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outage_is_sent_at_once_together_with_its_host),
        cmocka_unit_test(short_and_expected_outages_wait_like_other_problems),
        cmocka_unit_test(earlier_messages_do_not_hold_up_an_outage),
        cmocka_unit_test(a_text_becomes_one_line_of_at_most_600_bytes),
        cmocka_unit_test(an_alert_fires_and_ends_on_time_and_is_recorded_once),
        cmocka_unit_test(the_end_of_a_pending_alert_is_stored_only_after_progress),
        cmocka_unit_test(a_cause_is_stored_once_and_counts_its_present_apps),
        cmocka_unit_test(a_full_book_takes_no_further_text),
        cmocka_unit_test(only_an_overfull_queue_drops_news),
        cmocka_unit_test(alerts_end_with_their_last_listener),
        cmocka_unit_test(a_mute_ends_on_time_and_makes_room),
        cmocka_unit_test(an_event_is_told_once_and_the_list_is_bounded),
        cmocka_unit_test(a_floor_far_ahead_hides_no_recent_event_while_there_is_room),
        cmocka_unit_test(messages_wait_for_the_batch_the_retry_and_the_credit),
    };
    return cmocka_run_group_tests(tests, NULL, release);
}
