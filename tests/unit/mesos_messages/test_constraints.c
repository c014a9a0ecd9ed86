/* Offer constraints: from the message to the decision about an agent. */
#include "unit/mesos_messages/kit.h"

#include "mesos/constraints.h"

/* Read {"role_constraints": ...}. Returns NULL and fills err if it is refused. */
static struct offer_constraints *read_constraints(const char *json, struct mu_error *err)
{
    ProtobufCMessage *m =
        read_json(&mesos__v1__scheduler__offer_constraints__descriptor, json);
    struct offer_constraints *c = NULL;
    int status =
        mesos_constraints_read((Mesos__V1__Scheduler__OfferConstraints *)m, &c, err);
    assert_true(status == 0 || c == NULL);
    mesos_message_destroy(m);
    return c;
}

#define ATTRIBUTE(name) "\"selector\":{\"attribute_name\":\"" name "\"}"
#define PSEUDO(type) "\"selector\":{\"pseudoattribute_type\":\"" type "\"}"
#define EXISTS "\"predicate\":{\"exists\":{}}"
#define NOT_EXISTS "\"predicate\":{\"not_exists\":{}}"
#define EQUALS(text) "\"predicate\":{\"text_equals\":{\"value\":\"" text "\"}}"
#define NOT_EQUALS(text) "\"predicate\":{\"text_not_equals\":{\"value\":\"" text "\"}}"
#define MATCHES(text) "\"predicate\":{\"text_matches\":{\"regex\":\"" text "\"}}"
#define NOT_MATCHES(text) "\"predicate\":{\"text_not_matches\":{\"regex\":\"" text "\"}}"

/* The agent has rack=r1, rack=r2, level=3 and ids=[1-5]. It is on host-1 in zone z. */
static const struct {
    const char *constraint;
    bool is_fulfilled;
} cases[] = {
    {ATTRIBUTE("rack") "," EXISTS, true},
    {ATTRIBUTE("rack") "," NOT_EXISTS, false},
    {ATTRIBUTE("rack") "," EQUALS("r1"), true},
    {ATTRIBUTE("rack") "," EQUALS("r2"), false}, /* only the first rack is compared */
    {ATTRIBUTE("rack") "," NOT_EQUALS("r1"), false},
    {ATTRIBUTE("rack") "," NOT_EQUALS("r2"), true},
    {ATTRIBUTE("rack") "," MATCHES("r[0-9]"), true},
    {ATTRIBUTE("rack") "," MATCHES("r"), false}, /* the whole text must match */
    {ATTRIBUTE("rack") "," NOT_MATCHES("r[0-9]"), false},
    {ATTRIBUTE("rack") "," NOT_MATCHES("r"), true},
    /* no such attribute */
    {ATTRIBUTE("gpu") "," EXISTS, false},
    {ATTRIBUTE("gpu") "," NOT_EXISTS, true},
    {ATTRIBUTE("gpu") "," EQUALS(""), false},
    {ATTRIBUTE("gpu") "," NOT_EQUALS(""), true},
    {ATTRIBUTE("gpu") "," MATCHES(".*"), false},
    {ATTRIBUTE("gpu") "," NOT_MATCHES(".*"), true},
    /* Text conditions are always true for attributes that are not text. */
    {ATTRIBUTE("level") "," EQUALS("x"), true},
    {ATTRIBUTE("level") "," NOT_EQUALS("3"), true},
    {ATTRIBUTE("ids") "," MATCHES("x"), true},
    {ATTRIBUTE("ids") "," NOT_MATCHES(".*"), true},
    {PSEUDO("HOSTNAME") "," EQUALS("host-1"), true},
    {PSEUDO("REGION") "," EXISTS, false},
    {PSEUDO("ZONE") "," EQUALS("z"), true},
};

static void check(const char *json, const char *role, bool expected)
{
    struct mu_pairs attributes = {0};
    mu_pairs_add(&attributes, "rack", "r1");
    mu_pairs_add(&attributes, "rack", "r2");
    mu_pairs_add(&attributes, "level", "3");
    mu_pairs_add(&attributes, "ids", "[1-5]");
    const struct offer_host host = {
        .attributes = &attributes, .hostname = "host-1", .zone = "z"};
    struct mu_error err = {0};
    struct offer_constraints *c = read_constraints(json, &err);
    assert_string_equal(err.text, "");
    if (offer_constraints_allow(c, role, &host) != expected) {
        fail_msg("%s for role %s", json, role);
    }
    offer_constraints_unref(c);
    mu_pairs_release(&attributes);
}

static void each_predicate_gives_the_same_result_as_in_mesos(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char json[400];
        (void)snprintf(json, sizeof(json),
                       "{\"role_constraints\":{\"dev\":{\"groups\":[{\"attribute_"
                       "constraints\":[{%s}]}]}}}",
                       cases[i].constraint);
        check(json, "dev", cases[i].is_fulfilled);
    }
}

#define YES "{" ATTRIBUTE("rack") "," EXISTS "}"
#define NO "{" ATTRIBUTE("rack") "," NOT_EXISTS "}"
#define GROUP(list) "{\"attribute_constraints\":[" list "]}"
#define ROLE(groups) "{\"role_constraints\":{\"dev\":{\"groups\":[" groups "]}}}"

static void an_agent_must_meet_all_constraints_of_at_least_one_group(void **state)
{
    (void)state;
    check(ROLE(GROUP(YES "," YES)), "dev", true);
    check(ROLE(GROUP(YES "," NO)), "dev", false);
    check(ROLE(GROUP(NO) "," GROUP(YES)), "dev", true);
    check(ROLE(GROUP(NO) "," GROUP(YES "," NO)), "dev", false);
    check(ROLE(GROUP(NO)), "prod", true); /* a role without constraints */
    check("{}", "dev", true);
    /* The list form of a map can have an entry without a key. */
    check("{\"role_constraints\":[{\"value\":{\"groups\":[" GROUP(NO) "]}}]}", "dev",
          true);
}

static const struct {
    const char *json, *error;
} refused[] = {
    {ROLE(""), "'OfferConstraints::role_constraints' has an empty "
               "'RoleConstraints::groups' for role dev"},
    {ROLE(GROUP("")),
     "'OfferConstraints::RoleConstraints::groups' for role dev contains an empty "
     "RoleConstraints::Group"},
    {ROLE(GROUP("{\"selector\":{}," EXISTS "}")),
     "A role dev has an invalid 'AttributeConstraint': Exactly one of "
     "'AttributeConstraint::Selector::name' or "
     "'AttributeConstraint::Selector::pseudoattribute_type' "
     "must be set"},
    {ROLE(GROUP("{" PSEUDO("UNKNOWN") "," EXISTS "}")),
     "A role dev has an invalid 'AttributeConstraint': Unknown pseudoattribute type"},
    {ROLE(GROUP("{" ATTRIBUTE("a") ",\"predicate\":{\"new\":{}}}")),
     "A role dev has an invalid 'AttributeConstraint': Unknown predicate type"},
};

static void wrong_constraints_are_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        struct mu_error err = {0};
        assert_null(read_constraints(refused[i].json, &err));
        assert_string_equal(err.text, refused[i].error);
    }
    struct mu_error err = {0};
    assert_null(
        read_constraints(ROLE(GROUP("{" ATTRIBUTE("a") "," MATCHES("(") "}")), &err));
    assert_int_equal(err.code, MU_E_INVALID);
}

static void the_number_of_constraints_is_limited(void **state)
{
    (void)state;
    struct offer_constraints *c = offer_constraints_create();
    const struct offer_condition condition = {.subject = OFFER_HOSTNAME,
                                              .test = OFFER_EXISTS};
    offer_constraints_add_group(c, "dev");
    for (int i = 0; i < OFFER_CONDITIONS_MAX; i++) {
        assert_int_equal(offer_constraints_add(c, &condition, NULL), 0);
    }
    assert_int_equal(offer_constraints_add(c, &condition, NULL), MU_E_LIMIT);
    offer_constraints_unref(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_predicate_gives_the_same_result_as_in_mesos),
        cmocka_unit_test(an_agent_must_meet_all_constraints_of_at_least_one_group),
        cmocka_unit_test(wrong_constraints_are_refused),
        cmocka_unit_test(the_number_of_constraints_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
