/* Apps that have the same requirements for an offer wait in one queue. So the work of a
 * scheduler step does not grow with the number of such apps. Each app still reports why
 * offers did not fit. */
#include "world.h"

#include <muster/buf.h>

#include "launch/matcher.h"

#define ROUNDS 20000

static void on_metric(void *arg, const char *name, double value)
{
    if (strcmp(name, "marathon.launch-queue.matches.counter") == 0) {
        *(double *)arg = value;
    }
}

static size_t matches(const struct world *w)
{
    double n = -1;
    scheduler_metrics(w->s, on_metric, &n);
    assert_true(n >= 0);
    return (size_t)n;
}

static struct mu_app *make_huge(const char *id)
{
    struct mu_app *a = make_app(id, 1);
    a->cpus_milli = 64000;
    return a;
}

/* Return how many offer matches the scheduler needs to start one app, while `waiting`
 * other apps fit on no agent. */
static size_t work_beside(size_t waiting)
{
    struct world w;
    world_open(&w);
    w.cfg.max_running_deployments = (uint32_t)waiting + 10;
    world_crash(&w);
    world_run(&w);
    for (size_t i = 0; i < waiting; i++) {
        char id[32];
        snprintf(id, sizeof(id), "/waits-%zu", i);
        world_put(&w, make_huge(id));
    }
    world_run(&w);
    size_t before = matches(&w);
    world_put(&w, make_app("/new", 1));
    world_run(&w);
    assert_int_equal(view_app(&w, "/new").running, 1);
    size_t work = matches(&w) - before;
    world_close(&w);
    return work;
}

static void
offer_matching_does_not_grow_with_the_number_of_equal_waiting_apps(void **state)
{
    (void)state;
    size_t work = work_beside(2);
    assert_in_range(work, 1, 20);
    assert_int_equal(work_beside(90), work);
}

static void apps_with_equal_needs_take_turns(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.agents[1].is_known = false;
    w.offer_nothing = true; /* until both apps exist */
    for (size_t i = 0; i < 2; i++) {
        struct mu_app *a = make_app(i == 0 ? "/a" : "/b", 8);
        a->cpus_milli = 1000; /* 8 instances fit on the agent */
        world_put(&w, a);
    }
    world_run(&w);
    w.offer_nothing = false;
    fake_offers(&w);
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").running, 4);
    assert_int_equal(view_app(&w, "/b").running, 4);
    world_close(&w);
}

static void each_app_counts_only_the_offers_since_it_began_to_wait(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, make_huge("/first"));
    world_run(&w);
    struct queue_view first = view_queue(&w, "/first");
    assert_int_equal(first.processed, 2);
    w.offer_nothing = true;
    world_put(&w, make_huge("/second"));
    world_run(&w);
    struct queue_view second = view_queue(&w, "/second");
    assert_int_equal(second.processed, 0);
    assert_string_equal(second.waiting_for, "there is no offer yet");
    w.offer_nothing = false;
    fake_offers(&w);
    world_run(&w);
    first = view_queue(&w, "/first");
    second = view_queue(&w, "/second");
    assert_int_equal(second.processed, second.unused);
    assert_true(second.processed > 0);
    assert_int_equal(first.processed, second.processed + 2);
    assert_string_equal(second.waiting_for, first.waiting_for);
    world_close(&w);
}

/* ---- keys ---- */

static struct mu_app *random_app(struct mu_prng *prng)
{
    struct mu_app *a = make_app("/a", 1);
    a->cpus_milli = 500 + 500 * (int64_t)mu_prng_below(prng, 2);
    a->mem_milli = 1000;
    a->disk_milli = 1000 * (int64_t)mu_prng_below(prng, 2);
    a->gpus = (uint32_t)mu_prng_below(prng, 2);
    a->require_ports = mu_prng_below(prng, 2) == 1;
    for (uint64_t n = mu_prng_below(prng, 3); n > 0; n--) {
        mu_app_add_port(a)->port = (uint16_t)(100 + mu_prng_below(prng, 2));
    }
    if (mu_prng_below(prng, 3) == 0) {
        a->has_accepted_roles = true;
        mu_strings_add(&a->accepted_roles, mu_prng_below(prng, 2) == 0 ? "*" : "r");
    } else if (mu_prng_below(prng, 2) == 0) {
        set_text(&a->role, "r");
    }
    if (mu_prng_below(prng, 4) == 0) {
        a->limits.cpus_milli = 1000;
    }
    if (mu_prng_below(prng, 4) == 0) {
        mu_pairs_add(&a->secret_env, "A", "a");
    }
    return a;
}

static void assert_same_match(const struct mu_app *a, const struct mu_app *b)
{
    static const char *const offers[] = {
        "cpus:0.5",
        "cpus:1;mem:1;disk:1;gpus:1",
        "cpus:1;mem:1;disk:1;gpus:1;ports:[100-100]",
        "cpus(r):1;mem(r):1;disk(r):1;gpus(r):1;ports(r):[101-102]",
        "cpus:1;mem:1;disk:1;gpus:1;ports:[100-200]",
    };
    for (size_t i = 0; i < COUNT_OF(offers); i++) {
        struct mu_resources free = {0};
        struct match_result r[2];
        assert_int_equal(mu_resources_parse(offers[i], "*", &free, NULL), 0);
        for (size_t k = 0; k < 2; k++) {
            struct mu_prng prng;
            struct match_request in = {.app = k == 0 ? a : b,
                                       .role = "*",
                                       .free = &free,
                                       .place = {.host = "h"},
                                       .abilities = i % 2 == 0 ? 0 : UINT32_MAX};
            mu_prng_seed(&prng, 1);
            match_offer(&in, &prng, &r[k]);
        }
        assert_int_equal(r[0].matched, r[1].matched);
        assert_int_equal(r[0].reason, r[1].reason);
        assert_string_equal(r[0].text, r[1].text);
        assert_true(mu_resources_equal(&r[0].resources, &r[1].resources));
        match_result_release(&r[0]);
        match_result_release(&r[1]);
        mu_resources_release(&free);
    }
}

static void apps_with_equal_match_keys_get_equal_results_for_an_offer(void **state)
{
    (void)state;
    struct mu_prng prng;
    size_t equal = 0;
    mu_prng_seed(&prng, 1);
    for (int i = 0; i < ROUNDS; i++) {
        struct mu_app *a = random_app(&prng), *b = random_app(&prng);
        struct mu_buf x, y;
        mu_buf_init(&x, 1000);
        mu_buf_init(&y, 1000);
        match_put_key(a, &x);
        match_put_key(b, &y);
        if (strcmp(mu_buf_str(&x), mu_buf_str(&y)) == 0) {
            assert_same_match(a, b);
            equal++;
        }
        mu_buf_release(&x);
        mu_buf_release(&y);
        mu_app_unref(a);
        mu_app_unref(b);
    }
    assert_true(equal > 50);
}

/* Otherwise an app that an agent cannot confine would hold up the apps that it can run.
 */
static void
apps_that_ask_agents_to_enforce_different_things_have_different_keys(void **state)
{
    (void)state;
    static const char *const settings[] = {NULL, "ipc_mode", "seccomp_profile",
                                           "effective_capabilities"};
    struct mu_strings keys = {0};
    for (size_t i = 0; i < COUNT_OF(settings); i++) {
        struct mu_app *a = make_app("/a", 1);
        struct mu_buf key;
        if (settings[i] != NULL) {
            mu_pairs_add(&a->parameters, settings[i], "PRIVATE");
        }
        mu_buf_init(&key, 1000);
        match_put_key(a, &key);
        for (size_t k = 0; k < keys.count; k++) {
            assert_string_not_equal(keys.v[k], mu_buf_str(&key));
        }
        mu_strings_add(&keys, mu_buf_str(&key));
        mu_buf_release(&key);
        mu_app_unref(a);
    }
    mu_strings_release(&keys);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            offer_matching_does_not_grow_with_the_number_of_equal_waiting_apps),
        cmocka_unit_test(apps_with_equal_needs_take_turns),
        cmocka_unit_test(each_app_counts_only_the_offers_since_it_began_to_wait),
        cmocka_unit_test(apps_with_equal_match_keys_get_equal_results_for_an_offer),
        cmocka_unit_test(
            apps_that_ask_agents_to_enforce_different_things_have_different_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
