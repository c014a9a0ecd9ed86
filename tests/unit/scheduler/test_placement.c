/* Where an instance may run: constraints, ports, offers, and expressions that users
 * write. */
#include "kit.h"

#include "domain/message.h"
#include "domain/pattern.h"
#include "launch/constraints.h"
#include "launch/matcher.h"

#define ON_N1(def, can)                                                                  \
    (&(struct match_request){.app = (def), .place = {"n1", NULL}, .abilities = (can)})

#define RACKS 8

/* Each letter of `placed` stands for an instance on the rack of that name. Return true if
 * the next instance may run on `rack`. */
static bool allowed(uint32_t op,
                    const char *value,
                    uint32_t instances,
                    const char *placed,
                    const char *rack)
{
    struct mu_pairs racks[32] = {{0}}, offered = {0};
    struct constraint_place places[32];
    size_t n = strlen(placed);
    for (size_t i = 0; i < n; i++) {
        char text[2] = {placed[i], '\0'};
        mu_pairs_add(&racks[i], "rack", text);
        places[i] = (struct constraint_place){"h", &racks[i]};
    }
    if (rack != NULL) {
        mu_pairs_add(&offered, "rack", rack);
    }
    struct mu_app *a = make_app("/a", instances);
    struct constraint_place place = {"h", &offered};
    bool yes = constraint_allows(add_constraint(a, "rack", op, value), instances, &place,
                                 places, n);
    for (size_t i = 0; i < n; i++) {
        mu_pairs_release(&racks[i]);
    }
    mu_pairs_release(&offered);
    mu_app_unref(a);
    return yes;
}

static void each_constraint_operator_allows_only_the_expected_racks(void **state)
{
    (void)state;
    static const struct {
        uint32_t op;
        const char *value;
        uint32_t instances;
        const char *placed, *rack;
        bool allowed;
    } t[] = {
        {MU_OP_UNIQUE, NULL, 3, "ab", "c", true},
        {MU_OP_UNIQUE, NULL, 3, "ab", "a", false},
        {MU_OP_UNIQUE, NULL, 3, "", NULL, false},
        {MU_OP_CLUSTER, "a", 3, "", "a", true},
        {MU_OP_CLUSTER, "a", 3, "", "b", false},
        {MU_OP_CLUSTER, NULL, 3, "", "b", true},
        {MU_OP_CLUSTER, "", 3, "b", "b", true},
        {MU_OP_CLUSTER, NULL, 3, "b", "a", false},
        /* Nine instances on three racks: three on each, and none on a fourth. */
        {MU_OP_GROUP_BY, "3", 9, "", "a", true},
        {MU_OP_GROUP_BY, "3", 9, "abc", "d", false},
        {MU_OP_GROUP_BY, "3", 9, "aab", "a", true},
        {MU_OP_GROUP_BY, "3", 9, "aaab", "a", false},
        {MU_OP_GROUP_BY, "3", 9, "aaab", "b", true},
        /* Seven instances on three racks: one rack has three, the others have two. */
        {MU_OP_GROUP_BY, "3", 7, "aabbcc", "b", true},
        {MU_OP_GROUP_BY, "3", 7, "aaabbcc", "b", false},
        {MU_OP_GROUP_BY, "3", 7, "aaabbc", "c", true},
        /* Without a number, the next instance starts on the rack with the fewest
         * instances, or on a new rack. */
        {MU_OP_GROUP_BY, NULL, 9, "aab", "c", true},
        {MU_OP_GROUP_BY, NULL, 9, "aab", "a", false},
        {MU_OP_GROUP_BY, NULL, 9, "aab", "b", true},
        {MU_OP_GROUP_BY, "inf", 9, "ab", "a", true},
        {MU_OP_MAX_PER, "2", 9, "ab", "a", true},
        {MU_OP_MAX_PER, "2", 9, "aab", "a", false},
        {MU_OP_LIKE, "rack-[1-3]", 9, "", "rack-2", true},
        {MU_OP_LIKE, "rack-[1-3]", 9, "", "rack-22", false},
        {MU_OP_LIKE, "rack", 9, "", NULL, false},
        {MU_OP_UNLIKE, "rack-[1-3]", 9, "", "rack-4", true},
        {MU_OP_UNLIKE, "rack-[1-3]", 9, "", "rack-3", false},
        {MU_OP_UNLIKE, "rack-[1-3]", 9, "", NULL, true},
        {MU_OP_IS, "a", 9, "", "a", true},
        {MU_OP_IS, "a", 9, "", "ab", false},
        {MU_OP_IS, "2", 9, "", "2.0", true},
        {MU_OP_IS, "2.0004", 9, "", "2", true},
        {MU_OP_IS, "2.001", 9, "", "2", false},
    };
    for (size_t i = 0; i < COUNT_OF(t); i++) {
        if (allowed(t[i].op, t[i].value, t[i].instances, t[i].placed, t[i].rack) !=
            t[i].allowed) {
            fail_msg("row %zu: wrong result for %s %s with instances on the racks '%s' "
                     "and an offer from rack '%s'",
                     i, mu_constraint_op_name(t[i].op), t[i].value, t[i].placed,
                     t[i].rack);
        }
    }
}

static void constraint_field_hostname_gives_the_name_of_the_host(void **state)
{
    (void)state;
    assert_string_equal(constraint_field_value("hostname", "n1", NULL), "n1");
    assert_string_equal(constraint_field_value("@hostname", "n1", NULL), "n1");
    assert_null(constraint_field_value("rack", "n1", NULL));
}

static void regular_expressions_match_the_whole_text(void **state)
{
    (void)state;
    static const struct {
        const char *expression, *text;
        bool matches;
    } t[] = {
        {"", "", true},
        {"", "a", false},
        {"abc", "abc", true},
        {"abc", "abcd", false},
        {"a.c", "abc", true},
        {"a*", "", true},
        {"a*", "aaaa", true},
        {"a+", "", false},
        {"a+b", "aab", true},
        {"colou?r", "color", true},
        {"a|b|cd", "cd", true},
        {"a|b", "ab", false},
        {"(ab)+", "abab", true},
        {"(?:ab|c)*d", "abcd", true},
        {"[a-c]+", "abcabc", true},
        {"[^a-c]", "d", true},
        {"[^a-c]", "a", false},
        {"[]x]", "]", true},
        {"[a-]", "-", true},
        {"\\d{2,3}", "12", true},
        {"\\d{2,3}", "1234", false},
        {"\\d{2,}", "12345", true},
        {"x{3}", "xxx", true},
        {"x{0,2}", "", true},
        {"\\w+\\.\\w+", "a_1.b", true},
        {"\\D", "1", false},
        {"^abc$", "abc", true},
        {"a\\.b", "axb", false},
        {".*rack.*", "the rack 1", true},
        {"(a|b){2}c", "abc", true},
        {"((a|b)|c)*", "abcba", true},
        {"a*?b", "aab", true},
        {"host-(1|2)\\d?", "host-19", true},
    };
    for (size_t i = 0; i < COUNT_OF(t); i++) {
        struct mu_error err;
        struct pattern *p = pattern_create(t[i].expression, &err);
        if (p == NULL) {
            fail_msg("'%s': %s", t[i].expression, err.text);
        }
        if (pattern_matches(p, t[i].text) != t[i].matches) {
            fail_msg("the expression '%s' gave the wrong result for the text '%s'",
                     t[i].expression, t[i].text);
        }
        pattern_destroy(p);
    }
}

static void invalid_or_too_complex_regular_expressions_are_refused(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "(",
        ")",
        "a)",
        "[a",
        "*",
        "a{",
        "a{2",
        "a{3,1}",
        "a{9999}",
        "\\",
        "\\q",
        "(?=a)",
        "[b-a]",
        "((((a{100}){100}){100}){100})",
        "(((((((((((((((((((((((a)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*)*",
        "((((((){1000}){1000}){1000}){1000}){1000})",
    };
    for (size_t i = 0; i < COUNT_OF(bad); i++) {
        struct mu_error err;
        struct pattern *p = pattern_create(bad[i], &err);
        if (p != NULL) {
            fail_msg("the invalid expression '%s' was accepted", bad[i]);
        }
        assert_int_equal(err.code, MU_E_INVALID);
    }
}

static void nested_repetitions_do_not_make_a_regular_expression_hang(void **state)
{
    (void)state;
    struct pattern *p = pattern_create("(a*)*(a*)*(a*)*b", NULL);
    static char text[20001];
    memset(text, 'a', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    assert_false(pattern_matches(p, text));
    pattern_destroy(p);
}

static struct mu_resources resources(const char *text)
{
    struct mu_resources r = {0};
    assert_int_equal(mu_resources_parse(text, "*", &r, NULL), 0);
    return r;
}

struct pick {
    int rc;
    uint16_t port[8];
    size_t count;
    char error[252];
};

static struct pick pick(struct mu_app *a, const char *offer, const char *role)
{
    struct mu_resources offered = resources(offer);
    struct mu_strings roles = {0};
    struct mu_prng prng;
    struct ports_pick out = {0};
    struct mu_error err = {0};
    struct pick p = {0};
    mu_prng_seed(&prng, 7);
    mu_strings_add(&roles, role);
    p.rc = ports_pick(a, &offered, &roles, &prng, &out, &err);
    p.count = out.count;
    for (size_t i = 0; i < out.count; i++) {
        p.port[i] = out.host[i];
    }
    memcpy(p.error, err.text, sizeof(p.error));
    if (p.rc == 0) {
        assert_true(mu_resources_contains(&offered, &out.taken));
        ports_pick_release(&out);
    }
    mu_resources_release(&offered);
    mu_strings_release(&roles);
    mu_app_unref(a);
    return p;
}

static struct mu_app *with_ports(size_t count, const uint16_t *ports, bool required)
{
    struct mu_app *a = make_app("/a", 1);
    a->require_ports = required;
    for (size_t i = 0; i < count; i++) {
        mu_app_add_port(a)->port = ports[i];
    }
    return a;
}

static struct mu_app *with_mappings(size_t count, const uint16_t *host_ports)
{
    struct mu_app *a = make_app("/a", 1);
    a->network_mode = MU_APP_NET_BRIDGE;
    for (size_t i = 0; i < count; i++) {
        struct mu_app_port_mapping *m = mu_app_add_mapping(a);
        m->has_host_port = true;
        m->host_port = host_ports[i];
    }
    return a;
}

static void random_port_is_never_one_of_the_fixed_ports(void **state)
{
    (void)state;
    struct pick p =
        pick(with_mappings(2, (uint16_t[]){0, 31000}), "ports:[31000-31001]", "*");
    assert_int_equal(p.rc, 0);
    assert_int_equal(p.port[0], 31001);
    assert_int_equal(p.port[1], 31000);
}

static void required_ports_are_exact_and_in_order(void **state)
{
    (void)state;
    struct pick p =
        pick(with_ports(2, (uint16_t[]){100, 80}, true), "ports:[70-200]", "*");
    assert_int_equal(p.rc, 0);
    assert_int_equal(p.port[0], 100);
    assert_int_equal(p.port[1], 80);
}

static void too_few_ports_do_not_match(void **state)
{
    (void)state;
    struct pick p = pick(with_ports(3, (uint16_t[]){0, 0, 0}, false), "ports:[1-2]", "*");
    assert_int_equal(p.rc, MU_E_NOT_FOUND);
    assert_string_equal(p.error, "3 ports, but finds 2");
}

static void fixed_port_outside_the_offer_does_not_match(void **state)
{
    (void)state;
    struct pick p =
        pick(with_mappings(1, (uint16_t[]){8080}), "ports:[31000-31001]", "*");
    assert_int_equal(p.rc, MU_E_NOT_FOUND);
    assert_string_equal(p.error, "port 8080, which is not on offer");
}

static void ports_of_another_role_are_not_used(void **state)
{
    (void)state;
    struct pick p = pick(with_ports(1, (uint16_t[]){0}, false), "ports(dev):[1-9]", "*");
    assert_int_equal(p.rc, MU_E_NOT_FOUND);
    p = pick(with_ports(1, (uint16_t[]){0}, false), "ports(dev):[1-9]", "dev");
    assert_int_equal(p.rc, 0);
}

/* Apps use the resources that an agent's flags reserve for their role. They do not use
 * resources that a framework has reserved for itself. */
static void dynamic_reservations_are_not_for_apps(void **state)
{
    (void)state;
    struct mu_strings roles = {0};
    mu_strings_add(&roles, "dev");
    mu_strings_add(&roles, "*");
    assert_true(roles_accept(&roles, "dev"));
    assert_false(roles_accept(&roles, "dev dynamic=dev,ops"));
    assert_false(roles_accept(&roles, "dev dynamic=dev,ops volume=id,ops,data,rw"));
    assert_false(roles_accept(&roles, "* mount=/mnt"));
    mu_strings_release(&roles);
}

static void same_seed_gives_the_same_ports(void **state)
{
    (void)state;
    const uint16_t any[] = {0, 0, 0};
    struct pick a = pick(with_ports(3, any, false), "ports:[1000-1999,3000-3999]", "*");
    struct pick b = pick(with_ports(3, any, false), "ports:[1000-1999,3000-3999]", "*");
    assert_memory_equal(a.port, b.port, sizeof(a.port));
    assert_int_not_equal(a.port[0], a.port[1]);
    assert_int_not_equal(a.port[1], a.port[2]);
}

static void random_ports_are_taken_from_all_offered_ranges(void **state)
{
    (void)state;
    const uint16_t any[] = {0, 0, 0, 0};
    struct pick p = pick(with_ports(4, any, false), "ports:[10-11,20-21]", "*");
    assert_int_equal(p.rc, 0);
    unsigned sum = 0;
    for (size_t i = 0; i < 4; i++) {
        sum += p.port[i];
    }
    assert_int_equal(sum, 10 + 11 + 20 + 21);
}

static void mapping_without_host_port_takes_none(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    a->network_mode = MU_APP_NET_CONTAINER;
    mu_app_add_mapping(a)->container_port = 80;
    struct pick p = pick(a, "cpus:1", "*");
    assert_int_equal(p.rc, 0);
    assert_int_equal(p.port[0], 0);
}

static struct match_result
match(const struct mu_app *a, const char *role, const char *offer)
{
    struct mu_resources free = resources(offer);
    struct mu_prng prng;
    struct match_result r;
    mu_prng_seed(&prng, 1);
    struct match_request in = {
        .app = a, .role = role, .free = &free, .place = {.host = "n1"}};
    match_offer(&in, &prng, &r);
    assert_true(mu_resources_contains(&free, &r.resources));
    mu_resources_release(&free);
    return r;
}

static void assert_refused(const char *offer, enum match_reason reason, const char *text)
{
    struct mu_app *a = with_ports(1, (uint16_t[]){0}, false);
    a->disk_milli = 1000;
    a->gpus = 1;
    struct match_result r = match(a, "*", offer);
    assert_false(r.matched);
    assert_int_equal(r.reason, reason);
    assert_string_equal(r.text, text);
    match_result_release(&r);
    mu_app_unref(a);
}

static void offer_that_does_not_match_is_refused_with_the_missing_resource(void **state)
{
    (void)state;
    assert_refused("cpus(dev):9", MATCH_ROLE,
                   "role: n1 offered no resources with a role that the app accepts");
    assert_refused("cpus:0.05", MATCH_CPUS,
                   "cpus: an instance needs 0.1, but n1 offers 0.05");
    assert_refused("cpus:1;mem:16", MATCH_MEMORY,
                   "memory: an instance needs 32 MB, but n1 offers 16 MB");
    assert_refused("cpus:1;mem:64", MATCH_DISK,
                   "disk: an instance needs 1 MB, but n1 offers 0 MB");
    assert_refused("cpus:1;mem:64;disk:9", MATCH_GPUS,
                   "gpus: an instance needs 1, but n1 offers 0");
    assert_refused("cpus:1;mem:64;disk:9;gpus:1", MATCH_PORTS,
                   "ports: an instance needs 1 port, but finds 0 on n1");
}

static void large_sizes_have_a_large_unit_unless_they_would_look_equal(void **state)
{
    static const struct {
        int64_t wanted_mb;
        const char *text;
    } cases[] = {
        {999999, "memory: an instance needs 976 GB, but n1 offers 4 GB"},
        {4100, "memory: an instance needs 4100 MB, but n1 offers 4096 MB"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_app *a = make_app("/a", 1);
        a->mem_milli = cases[i].wanted_mb * 1000;
        struct match_result r = match(a, "*", "cpus:1;mem:4096");
        assert_string_equal(r.text, cases[i].text);
        match_result_release(&r);
        mu_app_unref(a);
    }
}

static void reserved_resources_are_taken_first(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    struct match_result r = match(a, "dev", "cpus:1;cpus(dev):0.06;mem:64");
    assert_true(r.matched);
    assert_int_equal(mu_resources_find(&r.resources, "cpus", "dev")->scalar_milli, 60);
    assert_int_equal(mu_resources_find(&r.resources, "cpus", "*")->scalar_milli, 40);
    match_result_release(&r);
    a->has_accepted_roles = true;
    mu_strings_add(&a->accepted_roles, "*");
    r = match(a, "dev", "cpus:1;cpus(dev):0.06;mem:64");
    assert_true(r.matched);
    assert_null(mu_resources_find(&r.resources, "cpus", "dev"));
    match_result_release(&r);
    mu_app_unref(a);
}

static void
assert_ability_needed(const struct mu_app *a, uint32_t ability, const char *refusal)
{
    struct mu_resources free = resources("cpus:1;mem:64");
    struct mu_prng prng;
    struct match_result r;
    mu_prng_seed(&prng, 1);
    struct match_request in = {.app = a,
                               .role = "*",
                               .free = &free,
                               .place = {.host = "n1"},
                               .abilities = MU_ABILITIES & ~ability,
                               .version = "0.1.0"};
    match_offer(&in, &prng, &r);
    assert_false(r.matched);
    assert_int_equal(r.reason, MATCH_CONSTRAINT);
    assert_string_equal(r.text, refusal);
    match_result_release(&r);
    in.abilities = ability | (ability == MU_CAN_FILES ? MU_CAN_SECRETS : 0);
    match_offer(&in, &prng, &r);
    assert_true(r.matched);
    match_result_release(&r);
    mu_resources_release(&free);
}

static void files_and_stored_secrets_need_an_agent_that_provides_them(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    struct match_result r;
    (void)mu_files_add(&a->files, MU_FILE_TEXT, "conf", "");
    assert_ability_needed(a, MU_CAN_WRITE_FILES,
                          "files: the agent on n1 does not support them (version 0.1.0)");
    mu_files_release(&a->files);
    mu_pairs_add(&a->secrets, "db", "/shop/db");
    mu_pairs_add(&a->secret_env, "PASSWORD", "db");
    mu_pairs_add(&a->secret_versions, "shop/db", "1");
    assert_ability_needed(
        a, MU_GETS_SECRETS,
        "stored secrets: the agent on n1 lacks the plugin 'secrets' (version 0.1.0)");
    (void)mu_files_add(&a->files, MU_FILE_SECRET, "key", "not/stored");
    assert_non_null(mu_app_add_disk(a));
    assert_false(match_kind(ON_N1(a, MU_ABILITIES), &r));
    assert_true(match_kind(ON_N1(a, MU_ABILITIES | MU_GETS_SECRETS), &r));
    mu_app_unref(a);
}

static void a_pod_with_persistent_volumes_needs_an_agent_that_shares_them(void **state)
{
    (void)state;
    const uint32_t older = MU_ABILITIES & ~(uint32_t)MU_CAN_FILES;
    struct mu_app *a = make_app("/a", 1);
    struct match_result r;
    (void)mu_app_add_disk(a);
    assert_true(match_kind(ON_N1(a, older), &r));
    (void)mu_app_add_container(a);
    assert_true(match_kind(ON_N1(a, MU_ABILITIES), &r));
    assert_false(match_kind(ON_N1(a, older), &r));
    assert_string_equal(
        r.text, "persistent volumes of pods: the agent on n1 does not support them");
    mu_app_unref(a);
}

static void an_app_needs_a_containerizer_for_its_kind(void **state)
{
    (void)state;
    const uint32_t all = MU_LACKS_COMMANDS | MU_LACKS_IMAGES | MU_LACKS_DOCKER;
    static const struct {
        uint32_t type;
        const char *image;
        bool is_pod; /* with a second container that has no image */
        uint32_t fatal;
    } cases[] = {
        {MU_CONTAINER_NONE, NULL, false, MU_LACKS_COMMANDS},
        {MU_CONTAINER_MESOS, NULL, false, MU_LACKS_COMMANDS},
        {MU_CONTAINER_MESOS, "i", false, MU_LACKS_IMAGES},
        {MU_CONTAINER_DOCKER, "i", false, MU_LACKS_DOCKER},
        {MU_CONTAINER_NONE, NULL, true, MU_LACKS_COMMANDS},
        {MU_CONTAINER_NONE, "i", true, MU_LACKS_COMMANDS | MU_LACKS_IMAGES},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_app *a = make_app("/a", 1);
        struct match_result r;
        a->container_type = cases[i].type;
        mu_text_set(cases[i].is_pod ? &mu_app_add_container(a)->image : &a->image,
                    cases[i].image);
        if (cases[i].is_pod) {
            (void)mu_app_add_container(a);
        }
        assert_true(match_kind(ON_N1(a, all & ~cases[i].fatal), &r));
        for (uint32_t bit = MU_LACKS_COMMANDS; bit <= MU_LACKS_DOCKER; bit <<= 1) {
            assert_int_equal(match_kind(ON_N1(a, bit), &r), (bit & cases[i].fatal) == 0);
        }
        mu_app_unref(a);
    }
}

static void
secrets_limits_volumes_and_networks_need_an_agent_that_supports_them(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    mu_pairs_add(&a->secrets, "password", "db");
    mu_pairs_add(&a->secret_env, "PASSWORD", "password");
    assert_ability_needed(a, MU_CAN_SECRETS,
                          "secrets that are not stored: the agent on n1 has no "
                          "--secrets_dir (version 0.1.0)");
    mu_app_unref(a);
    for (int i = 0; i < 2; i++) {
        a = make_app("/a", 1);
        mu_pairs_add(i == 0 ? &a->secret_volumes : &a->pull_secrets, "", "password");
        assert_ability_needed(a, MU_CAN_FILES,
                              "secret volumes and pullConfig: the agent on n1 does not "
                              "support them (version 0.1.0)");
        mu_app_unref(a);
    }
    a = make_app("/a", 1);
    mu_app_unref(a);
    a = make_app("/a", 1);
    a->limits.mem_milli = MU_UNLIMITED;
    assert_ability_needed(
        a, MU_CAN_LIMIT,
        "resource limits: the agent on n1 does not support them (version 0.1.0)");
    mu_app_unref(a);
    a = make_app("/a", 1);
    mu_external_volumes_add(&a->externals)->name = mu_xstrdup("data");
    assert_ability_needed(
        a, MU_CAN_ATTACH,
        "external volumes: the agent on n1 has no --volume_program (version 0.1.0)");
    mu_app_unref(a);
    a = make_app("/a", 1);
    a->container_type = MU_CONTAINER_MESOS;
    a->network_mode = MU_APP_NET_CONTAINER;
    assert_ability_needed(
        a, MU_CAN_NETWORK,
        "container networks: the agent on n1 does not support them (version 0.1.0)");
    mu_app_unref(a);
}

static void app_with_checks_matches_an_agent_that_cannot_run_checks(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    mu_checks_add(&a->checks)->purpose = MU_CHECK_HEALTH;
    /* The agent has no abilities. */
    struct match_result r = match(a, "*", "cpus:1;mem:64");
    assert_true(r.matched);
    match_result_release(&r);
    mu_app_unref(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_constraint_operator_allows_only_the_expected_racks),
        cmocka_unit_test(constraint_field_hostname_gives_the_name_of_the_host),
        cmocka_unit_test(regular_expressions_match_the_whole_text),
        cmocka_unit_test(invalid_or_too_complex_regular_expressions_are_refused),
        cmocka_unit_test(nested_repetitions_do_not_make_a_regular_expression_hang),
        cmocka_unit_test(random_port_is_never_one_of_the_fixed_ports),
        cmocka_unit_test(required_ports_are_exact_and_in_order),
        cmocka_unit_test(too_few_ports_do_not_match),
        cmocka_unit_test(fixed_port_outside_the_offer_does_not_match),
        cmocka_unit_test(ports_of_another_role_are_not_used),
        cmocka_unit_test(dynamic_reservations_are_not_for_apps),
        cmocka_unit_test(same_seed_gives_the_same_ports),
        cmocka_unit_test(random_ports_are_taken_from_all_offered_ranges),
        cmocka_unit_test(mapping_without_host_port_takes_none),
        cmocka_unit_test(offer_that_does_not_match_is_refused_with_the_missing_resource),
        cmocka_unit_test(large_sizes_have_a_large_unit_unless_they_would_look_equal),
        cmocka_unit_test(reserved_resources_are_taken_first),
        cmocka_unit_test(
            secrets_limits_volumes_and_networks_need_an_agent_that_supports_them),
        cmocka_unit_test(files_and_stored_secrets_need_an_agent_that_provides_them),
        cmocka_unit_test(a_pod_with_persistent_volumes_needs_an_agent_that_shares_them),
        cmocka_unit_test(an_app_needs_a_containerizer_for_its_kind),
        cmocka_unit_test(app_with_checks_matches_an_agent_that_cannot_run_checks),
    };
    return cmocka_run_group_tests_name("placement", tests, NULL, NULL);
}
