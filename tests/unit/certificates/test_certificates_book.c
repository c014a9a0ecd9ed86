/* A simulation of the orders with the default waits. The CA counts by its own clock, and
 * fails the test beyond the hourly limits of Let's Encrypt. Leaders die, commits get
 * lost, and each new leader gets the book through the real codec. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "codec.h"
#include "kit/codec_routes.h"
#include "settings.h"

#define MINUTE INT64_C(60000)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

enum { NAMES = 320, LOG_MAX = 8192 };
enum site { GOOD, REFUSED, ELSEWHERE, SILENT, HANGING };

static struct world {
    struct crt_book book;
    struct mu_prng prng;
    json_t *settings, *wanted, *store;
    int64_t now_ms, skew_ms;
    uint32_t crash_ppm;
    bool dies_in_orders;
    int64_t life_ms, advice_ms; /* of a certificate, and the age at which to renew it */
    enum site sites[NAMES];
    struct {
        int name;
        int64_t at_ms;
    } log[LOG_MAX];
    size_t orders;
} w;

static int number_of(const struct crt_name *n)
{
    return (int)plug_number(w.wanted, n->name);
}

static struct crt_name *name_at(int i)
{
    mu_auto_free char *name = mu_xasprintf("n%d.example.org", i);
    return mu_map_get(&w.book.names, name);
}

/* A name of -1 stands for all. */
static int orders_within(int name, int64_t span_ms)
{
    int count = 0;
    for (size_t i = w.orders; i-- > 0 && w.now_ms - w.log[i].at_ms <= span_ms;) {
        count += name < 0 || w.log[i].name == name;
    }
    return count;
}

static char *ask_gateways(void *arg, const struct crt_name *n, bool is_late)
{
    (void)arg, (void)n, (void)is_late;
    return NULL;
}

static void begin_phase(void *arg, struct crt_name *n)
{
    int i = number_of(n);
    (void)arg;
    if (n->phase == CRT_ORDERING) {
        assert_true(w.orders < LOG_MAX);
        w.log[w.orders].name = i;
        w.log[w.orders++].at_ms = w.now_ms;
        if (w.life_ms > HOUR) {
            assert_in_range(orders_within(i, HOUR), 1, w.sites[i] == GOOD ? 8 : 4);
        }
        assert_in_range(orders_within(-1, 3 * HOUR), 1, 299);
        assert_int_not_equal(w.sites[i], ELSEWHERE);
    }
}

static void elect(void)
{
    const char *name;
    const json_t *text;
    crt_book_release(&w.book);
    json_object_foreach (w.store, name, text) {
        assert_true(crt_name_decode(&w.book, name, json_string_value(text)));
    }
    crt_settings_apply(w.settings, w.wanted, &w.book);
    w.skew_ms = (int64_t)mu_prng_below(&w.prng, 5 * MINUTE);
    w.book.now_ms = w.now_ms + w.skew_ms;
}

static void maybe_crash(void)
{
    if (mu_prng_chance(&w.prng, w.crash_ppm)) {
        elect();
    }
}

static json_t *certificate_from(const char *source)
{
    return json_pack("{s:s,s:I,s:I}", "source", source, "from", (json_int_t)w.now_ms,
                     "until", (json_int_t)(w.now_ms + w.life_ms));
}

static void end_work(struct crt_name *n)
{
    enum site site = w.sites[number_of(n)];
    if (n->phase == CRT_ASKING) {
        int64_t from_ms = plug_number(n->certificate, "from");
        crt_advised(&w.book, n, w.advice_ms != 0 ? from_ms + w.advice_ms : 0, 0);
    } else if (n->phase == CRT_CHECKING) {
        enum crt_verdict v = site == ELSEWHERE ? CRT_WRONG
                             : site >= SILENT  ? CRT_UNSURE
                                               : CRT_REACHED;
        crt_checked(&w.book, n, v, v == CRT_REACHED ? NULL : "no gateway");
    } else if (n->phase == CRT_ORDERING && site == GOOD) {
        crt_ordered(&w.book, n, CRT_ISSUED, NULL, NULL);
        crt_set(&w.book, n, certificate_from("ordered"));
    } else if (n->phase == CRT_ORDERING && site != HANGING) {
        crt_ordered(&w.book, n, CRT_REFUSED, "refused", NULL);
    }
}

/* Let time pass, and then work until nothing changes. */
static void pass(int64_t ms)
{
    w.now_ms += ms;
    for (bool is_busy = true; is_busy;) {
        size_t orders = w.orders;
        w.book.now_ms = ++w.now_ms + w.skew_ms;
        crt_step(&w.book, &(struct crt_effects){ask_gateways, begin_phase, NULL});
        if (w.dies_in_orders && w.orders > orders) {
            elect();
        }
        is_busy = w.book.version > w.book.stored || w.orders > orders;
        mu_map_foreach (e, &w.book.names) {
            enum crt_phase phase = ((struct crt_name *)e->value)->phase;
            is_busy = is_busy || phase == CRT_CHECKING || phase == CRT_ASKING;
            end_work(e->value);
        }
        maybe_crash();
        if (mu_prng_chance(&w.prng, w.crash_ppm)) {
            continue; /* the commit is slow */
        }
        mu_map_foreach (e, &w.book.names) {
            if (((struct crt_name *)e->value)->version > w.book.stored) {
                mu_auto_free char *text = crt_name_encode(e->value);
                (void)json_object_del(w.store, e->key);
                (void)json_object_set_new(w.store, e->key, json_string(text));
            }
        }
        w.book.stored = w.book.version;
        maybe_crash();
    }
}

static int end(void **state)
{
    (void)state;
    crt_book_release(&w.book);
    json_decref(w.settings);
    json_decref(w.wanted);
    json_decref(w.store);
    memset(&w, 0, sizeof(w));
    return 0;
}

static void begin(uint64_t seed, int names)
{
    (void)end(NULL);
    mu_prng_seed(&w.prng, seed);
    w.now_ms = 20000 * DAY;
    w.life_ms = 9 * DAY;
    w.book = (struct crt_book){.retry_ms = 15 * MINUTE, .per_week = 4};
    w.settings = json_pack("{s:{s:s},s:{s:s}}", "authority", "directory",
                           "https://ca.test/", "zones", "zone.org", "exec");
    w.store = json_object();
    w.wanted = json_object();
    for (int i = 0; i < names; i++) {
        mu_auto_free char *name = mu_xasprintf("n%d.example.org", i);
        (void)json_object_set_new(w.wanted, name, json_integer(i));
    }
    elect();
}

static void crashes_and_impatient_users_stay_within_the_limits(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 24; seed++) {
        begin(seed, 4);
        memcpy(w.sites, (enum site[]){GOOD, REFUSED, ELSEWHERE, SILENT},
               4 * sizeof(enum site));
        w.crash_ppm = (uint32_t)(seed % 4) * 80000;
        w.dies_in_orders = seed % 3 == 0;
        for (int i = 0; i < 200; i++) {
            struct crt_name *n = name_at((int)mu_prng_below(&w.prng, 4));
            n->is_asked = true;
            crt_hurry(&w.book, n);
            pass((int64_t)mu_prng_below(&w.prng, i % 40 == 0 ? 5 * DAY : 3 * MINUTE));
        }
        assert_true(w.orders >= 8);
        w.crash_ppm = w.dies_in_orders = false;
        pass(0);
        pass(10 * DAY);
        assert_true(plug_number(name_at(0)->certificate, "until") > w.now_ms);
    }
}

static void many_names_stay_within_the_limit_of_the_account(void **state)
{
    (void)state;
    begin(1, NAMES);
    pass(0);
    elect();
    pass(HOUR);
    assert_int_equal(w.orders, 250);
    pass(3 * HOUR);
    assert_int_equal(w.orders, NAMES);
}

static void wrong_names_hold_up_no_order_and_no_renewal(void **state)
{
    (void)state;
    begin(1, 4);
    memcpy(w.sites, (enum site[]){HANGING, REFUSED, ELSEWHERE}, 3 * sizeof(enum site));
    for (int hour = 0; hour < 20 * 24; hour++) {
        pass(HOUR);
        assert_true(plug_number(name_at(3)->certificate, "until") - w.now_ms >
                    3 * DAY - HOUR);
    }
    assert_int_equal(orders_within(3, 20 * DAY), 4);
}

static void the_wait_doubles_and_silence_allows_one_order_an_hour(void **state)
{
    (void)state;
    begin(1, 2);
    w.sites[0] = REFUSED;
    w.sites[1] = SILENT;
    for (int minute = 0; minute < 110; minute++) {
        pass(MINUTE);
    }
    assert_int_equal(orders_within(0, DAY), 4); /* after 0, 15, 45 and 105 minutes */
    assert_int_equal(orders_within(1, DAY), 2);
}

static void an_unused_certificate_stays_until_it_expires(void **state)
{
    (void)state;
    begin(1, 1);
    pass(0);
    (void)json_object_clear(w.wanted);
    elect();
    pass(8 * DAY);
    assert_non_null(name_at(0)->certificate);
    pass(2 * DAY);
    assert_int_equal(json_object_size(w.store) + w.book.names.count, 0);
    assert_int_equal(w.orders, 1);
}

static void a_certificate_of_the_test_ca_is_replaced_at_once(void **state)
{
    (void)state;
    begin(1, 1);
    crt_set(&w.book, name_at(0), certificate_from("staging"));
    w.book.is_staging = true;
    pass(0);
    assert_int_equal(w.orders, 0);
    elect();
    pass(0);
    assert_int_equal(w.orders, 1);
}

static void only_possible_names_are_ordered(void **state)
{
    static const char *const names[] = {"+a.org",       "+*.zone.org", "+*.b.zone.org",
                                        "+a.b.own.org", "-a.own.org",  "-*.ozone.org",
                                        "-192.0.2.1",   "-localhost",  "-a.localhost",
                                        "-shop",        "-a.internal", "-a.home.arpa"};
    (void)state;
    begin(1, 0);
    crt_set(&w.book, crt_name_add(&w.book, "*.own.org"), certificate_from("own"));
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        (void)json_object_set_new(w.wanted, names[i] + 1, json_integer(0));
        crt_settings_apply(w.settings, w.wanted, &w.book);
        assert_int_equal(crt_name_add(&w.book, names[i] + 1)->may_order,
                         names[i][0] == '+');
    }
    begin(1, CRT_NAMES_MAX + 1);
    assert_true(name_at(CRT_NAMES_MAX - 1)->may_order &&
                !name_at(CRT_NAMES_MAX)->may_order);
    (void)json_object_del(w.settings, "authority");
    elect();
    assert_false(name_at(0)->may_order);
}

static void only_known_or_allowed_variables_pass(void **state)
{
    static const char *const cases[][2] = {
        {"+hetzner", "# mine\r\nHETZNER_API_KEY=a=b\r\n\nHETZNER_TTL=60"},
        {"+vultr", "VULTR_API_KEY=a"},
        {"-hetzner", "HETZNER_API_KEY_FILE=SECRET"},
        {"-hetzner", "LD_PRELOAD=SECRET"},
        {"-hetzner", "SECRET"},
        {"-hetzner", "=SECRET"},
        {"-hetzner", "DO_AUTH_TOKEN=SECRET"},
        {"-exec", "EXEC_PATH=SECRET"},
        {"-exec", "PATH=SECRET"},
        {"-route53", "AWS_PROFILE=SECRET"},
        {"-manual", ""},
        {"-", ""},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_error err = {0};
        json_auto_t *all = crt_variables_parse(cases[i][0] + 1, cases[i][1],
                                               "vultr,VULTR_API_KEY", &err);
        assert_int_equal(all != NULL, cases[i][0][0] == '+');
        assert_null(strstr(err.text, "=SECRET"));
    }
}

static void settings_cannot_leave_the_folder_of_an_order(void **state)
{
    static const char *const cases[][2] = {{"a@b.org", "https://ca.test:1/dir"},
                                           {"../a@b.org", NULL},
                                           {"..", NULL},
                                           {"a@b.org", "https://../dir"},
                                           {"a@b.org", "http://ca.test/dir"},
                                           {"a@b.org", "https://me@ca.test/"}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        json_auto_t *body =
            json_pack("{s:s,s:s*}", "email", cases[i][0], "directory", cases[i][1]);
        assert_int_equal(crt_authority_fault(body) == NULL, i == 0);
    }
}

static void new_names_leave_orders_for_renewals(void **state)
{
    (void)state;
    begin(1, NAMES);
    crt_set(&w.book, name_at(0), certificate_from("ordered"));
    pass(6 * DAY - HOUR);
    assert_int_equal(w.orders, 250);
    pass(2 * HOUR);
    assert_int_equal(orders_within(0, DAY), 1);
}

static void a_clock_that_was_far_ahead_holds_up_no_order(void **state)
{
    (void)state;
    begin(1, 1);
    w.sites[0] = REFUSED;
    w.skew_ms = 365 * DAY;
    for (int i = 0; i < 4; i++) {
        pass(HOUR);
    }
    elect();
    pass(HOUR);
    assert_int_equal(w.orders, 5);
}

static void no_worse_certificate_replaces_a_trusted_one(void **state)
{
    (void)state;
    begin(1, 1);
    pass(0);
    (void)json_object_set_new(json_object_get(w.settings, "authority"), "directory",
                              json_string(CRT_STAGING));
    elect();
    pass(8 * DAY);
    assert_int_equal(w.orders, 1);
    assert_non_null(crt_version_for_gateways(&w.book, name_at(0)->certificate));
    w.book.now_ms += 2 * DAY;
    assert_null(crt_version_for_gateways(&w.book, name_at(0)->certificate));
}

static void a_file_for_a_shell_gives_the_bare_value(void **state)
{
    (void)state;
    static const char *const cases[] = {"DESEC_TOKEN=a'b \r\n \n", " DESEC_TOKEN = a'b",
                                        "export DESEC_TOKEN=\"a'b\""};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        json_auto_t *all = crt_variables_parse("desec", cases[i], "", NULL);
        assert_string_equal(plug_text(all, "DESEC_TOKEN"), "a'b");
    }
}

static void a_hanging_order_does_not_close_its_lane(void **state)
{
    (void)state;
    begin(1, 7);
    for (int i = 1; i < 7; i++) {
        w.sites[i] = HANGING;
    }
    pass(0);
    assert_int_equal(w.orders, 1 + 4);
}

static void orders_without_an_outcome_lock_no_name(void **state)
{
    (void)state;
    begin(1, 1);
    w.dies_in_orders = true;
    while (w.orders < 8) {
        pass(15 * MINUTE);
    }
    w.dies_in_orders = false;
    pass(6 * HOUR + 5 * MINUTE);
    assert_non_null(name_at(0)->certificate);
}

static void a_name_is_never_without_a_certificate_of_any_lifetime(void **state)
{
    static const int64_t lives_ms[] = {10 * MINUTE, HOUR, DAY, 160 * HOUR, 45 * DAY};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(lives_ms); i++) {
        begin(1, 1);
        w.life_ms = lives_ms[i];
        w.skew_ms = 0;
        pass(0);
        while (w.orders < 12) {
            assert_true(plug_number(name_at(0)->certificate, "until") >
                        w.now_ms + w.life_ms / 5);
            pass(w.life_ms / 20);
        }
    }
}

static void the_advice_of_the_ca_wins_within_bounds(void **state)
{
    /* The advised age, and the age at the renewal. The lifetime is 216 hours. */
    static const int hours[][2] = {{24, 24}, {160, 160}, {500, 180}, {0, 144}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(hours); i++) {
        begin(1, 1);
        w.advice_ms = hours[i][0] * HOUR;
        pass(0);
        pass((hours[i][1] - 1) * HOUR);
        elect();
        pass(0);
        assert_int_equal(w.orders, 1);
        pass(HOUR);
        assert_int_equal(w.orders, 2);
    }
}

static void endless_advice_to_renew_is_slowed_down(void **state)
{
    (void)state;
    begin(1, 1);
    w.advice_ms = -HOUR;
    for (int i = 0; i < 23 * 4; i++) {
        pass(15 * MINUTE);
    }
    assert_int_equal(w.orders, 4 + 3);
}

static void retry_after_outlasts_impatience_and_a_leader(void **state)
{
    static const int64_t waits_ms[][2] = {
        {2000, 2000}, {28 * HOUR, 28 * HOUR}, {400 * DAY, 7 * DAY}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(waits_ms); i++) {
        begin(1, 1);
        w.sites[0] = REFUSED;
        pass(0);
        const char *limit;
        int64_t now_ms = w.book.now_ms;
        crt_defer(&w.book, name_at(0), now_ms + waits_ms[i][0]);
        assert_int_equal(crt_next_ms(&w.book, name_at(0), &limit),
                         now_ms + waits_ms[i][1]);
        crt_hurry(&w.book, name_at(0));
        pass(0);
        elect();
        crt_hurry(&w.book, name_at(0));
        assert_int_equal(crt_next_ms(&w.book, name_at(0), &limit),
                         now_ms + waits_ms[i][1]);
    }
}

static void an_unreachable_ca_is_soon_tried_again_and_uses_up_no_limit(void **state)
{
    static const int64_t waits_s[] = {15, 30, 60, 120, 240, 480, 900, 900};
    (void)state;
    begin(1, 1);
    w.sites[0] = REFUSED;
    pass(0);
    const char *limit;
    for (size_t i = 0; i < MU_COUNT_OF(waits_s); i++) {
        assert_int_equal(w.orders, 1);
        w.orders = 0; /* the CA has not seen it */
        crt_unsent(&w.book, name_at(0));
        assert_int_equal(crt_next_ms(&w.book, name_at(0), &limit),
                         w.book.now_ms + waits_s[i] * 1000);
        pass(waits_s[i] * 1000);
    }
    assert_int_equal(crt_next_ms(&w.book, name_at(0), &limit),
                     name_at(0)->attempts.v[0].at_ms + 30 * MINUTE);
}

static void a_wildcard_covers_its_names_while_it_is_sound(void **state)
{
    (void)state;
    begin(1, 0);
    struct crt_name *n = crt_name_add(&w.book, "a.zone.org");
    struct crt_name *deep = crt_name_add(&w.book, "b.a.zone.org");
    struct crt_name *wildcard = crt_name_add(&w.book, "*.zone.org");
    mu_map_foreach (e, &w.book.names) {
        (void)json_object_set_new(w.wanted, e->key, json_integer(0));
    }
    crt_settings_apply(w.settings, w.wanted, &w.book);
    assert_true(!n->may_order && deep->may_order && wildcard->may_order);
    wildcard->reason = mu_xstrdup("refused");
    crt_settings_apply(w.settings, w.wanted, &w.book);
    assert_true(n->may_order);
    crt_set(&w.book, wildcard, certificate_from("ordered"));
    crt_settings_apply(w.settings, w.wanted, &w.book);
    assert_true(!n->may_order && crt_served(&w.book, n) == wildcard->certificate);
    w.book.now_ms += 8 * DAY;
    crt_settings_apply(w.settings, w.wanted, &w.book);
    assert_true(n->may_order && crt_served(&w.book, n) == wildcard->certificate);
    w.book.now_ms -= 8 * DAY;
    (void)json_object_del(w.wanted, wildcard->name);
    crt_settings_apply(w.settings, w.wanted, &w.book);
    assert_true(n->may_order && crt_served(&w.book, n) == wildcard->certificate);
    crt_set(&w.book, n, certificate_from("ordered"));
    assert_ptr_equal(crt_served(&w.book, n), n->certificate);
}

static struct crt_name *want(const char *name)
{
    (void)json_object_set_new(w.wanted, name,
                              json_integer((json_int_t)json_object_size(w.wanted)));
    return crt_name_add(&w.book, name);
}

static void staging_replaces_no_trusted_wildcard(void **state)
{
    (void)state;
    begin(1, 0);
    struct crt_name *wildcard = want("*.zone.org"), *bare = want("a.zone.org"),
                    *tried = want("b.zone.org");
    crt_set(&w.book, tried, certificate_from("staging"));
    crt_set(&w.book, wildcard, certificate_from("ordered"));
    (void)json_object_set_new(json_object_get(w.settings, "authority"), "directory",
                              json_string(CRT_STAGING));
    crt_settings_apply(w.settings, w.wanted, &w.book);
    pass(HOUR);
    assert_int_equal(w.orders, 0);
    assert_ptr_equal(crt_served(&w.book, bare), wildcard->certificate);
    assert_ptr_equal(crt_served(&w.book, tried), wildcard->certificate);
}

static void a_wildcard_tries_again_before_the_names_below_it(void **state)
{
    (void)state;
    begin(1, 0);
    (void)want("*.zone.org");
    w.sites[0] = REFUSED;
    crt_settings_apply(w.settings, w.wanted, &w.book);
    pass(0);
    w.sites[0] = GOOD;
    (void)want("a.zone.org");
    crt_settings_apply(w.settings, w.wanted, &w.book);
    pass(16 * MINUTE);
    assert_in_range(w.orders, 2, 3);
    assert_int_equal(w.log[1].name, 0);
}

static void a_wildcard_that_keeps_failing_waits_for_its_turn(void **state)
{
    (void)state;
    begin(1, 0);
    (void)want("*.zone.org");
    w.sites[0] = REFUSED;
    crt_settings_apply(w.settings, w.wanted, &w.book);
    pass(0);
    pass(16 * MINUTE);
    assert_int_equal(w.orders, 2);
    (void)want("a.zone.org");
    crt_settings_apply(w.settings, w.wanted, &w.book);
    pass(HOUR);
    assert_int_equal(w.orders, 4);
    assert_int_equal(w.log[2].name, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(crashes_and_impatient_users_stay_within_the_limits),
        cmocka_unit_test(many_names_stay_within_the_limit_of_the_account),
        cmocka_unit_test(wrong_names_hold_up_no_order_and_no_renewal),
        cmocka_unit_test(the_wait_doubles_and_silence_allows_one_order_an_hour),
        cmocka_unit_test(an_unused_certificate_stays_until_it_expires),
        cmocka_unit_test(a_certificate_of_the_test_ca_is_replaced_at_once),
        cmocka_unit_test(only_possible_names_are_ordered),
        cmocka_unit_test(only_known_or_allowed_variables_pass),
        cmocka_unit_test(settings_cannot_leave_the_folder_of_an_order),
        cmocka_unit_test(new_names_leave_orders_for_renewals),
        cmocka_unit_test(a_clock_that_was_far_ahead_holds_up_no_order),
        cmocka_unit_test(no_worse_certificate_replaces_a_trusted_one),
        cmocka_unit_test(a_file_for_a_shell_gives_the_bare_value),
        cmocka_unit_test(a_hanging_order_does_not_close_its_lane),
        cmocka_unit_test(orders_without_an_outcome_lock_no_name),
        cmocka_unit_test(a_name_is_never_without_a_certificate_of_any_lifetime),
        cmocka_unit_test(the_advice_of_the_ca_wins_within_bounds),
        cmocka_unit_test(endless_advice_to_renew_is_slowed_down),
        cmocka_unit_test(retry_after_outlasts_impatience_and_a_leader),
        cmocka_unit_test(a_wildcard_covers_its_names_while_it_is_sound),
        cmocka_unit_test(an_unreachable_ca_is_soon_tried_again_and_uses_up_no_limit),
        cmocka_unit_test(staging_replaces_no_trusted_wildcard),
        cmocka_unit_test(a_wildcard_tries_again_before_the_names_below_it),
        cmocka_unit_test(a_wildcard_that_keeps_failing_waits_for_its_turn),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
