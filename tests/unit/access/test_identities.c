/* Which credential may be which agent, what a removal revokes, and how books merge. */
#include "cm.h"

#include "extension/identities/rule.h"
#include "extension/identities/secret.h"

/* An agent's id is one digit. */
struct scene {
    struct plug_standing agents[10];
    struct idn_book book;
    struct idn_key key;
    struct idn_world w;
    struct idn_record *one, *two;
};

static struct plug_standing find_agent(const void *arg, const char *id)
{
    const struct scene *s = arg;
    return id[0] != '\0' && s->agents[id[0] - '0'].presence != PLUG_AGENT_UNKNOWN
               ? s->agents[id[0] - '0']
               : (struct plug_standing){PLUG_AGENT_UNKNOWN, "", 0};
}

static struct idn_record *invite(struct scene *s, const char *token, const char *name)
{
    return idn_secret_record(&s->book, &s->key, idn_id_derive("token", token).s, name);
}

static void arrive(struct scene *s, struct idn_record *r, const char *id)
{
    s->w.wall_ms += 1000;
    s->agents[id[0] - '0'] = (struct plug_standing){PLUG_AGENT_CONNECTED, r->name, 5051};
    idn_bind(&s->w, r, id, true);
}

static void mark_gone(struct scene *s, const char *id)
{
    s->agents[id[0] - '0'].presence = PLUG_AGENT_GONE;
    idn_on_gone(&s->w, id);
}

/* Agent 1 is connected, 2 is away, and 3 has the shared credential. */
static int set_up(void **state)
{
    struct scene *s = *state = MU_NEW(struct scene);
    struct mu_error err;
    assert_int_equal(digest_start(&err), 0);
    s->key = idn_key_derive("key");
    s->w = (struct idn_world){&s->book, {find_agent, s}, .wall_ms = 0};
    s->one = invite(s, "1", "one");
    s->two = invite(s, "2", "two");
    arrive(s, s->one, "1");
    arrive(s, s->two, "2");
    s->agents[2].presence = PLUG_AGENT_AWAY;
    s->agents[3] = (struct plug_standing){PLUG_AGENT_CONNECTED, "three", 5051};
    return 0;
}

static int tear_down(void **state)
{
    idn_book_release(&((struct scene *)*state)->book);
    free(*state);
    return 0;
}

static void a_credential_is_only_for_its_host(void **state)
{
    struct scene *s = *state;
    const char *one = s->one->principal, *two = s->two->principal;
    const char *fresh = invite(s, "3", "fresh")->principal;
    const char *two_again = invite(s, "4", "two")->principal;
    const struct {
        const char *principal;
        struct plug_agent_claim claim;
        bool may;
    } rows[] = {
        {one, {"1", "one", 5051, false}, true},
        {one, {"1", "renamed", 5051, false}, true},
        {one, {"1", "one", 5051, true}, true},  /* with an empty work_dir */
        {one, {"9", "one", 5051, false}, true}, /* after a restore */
        {two, {"", "renamed", 5051, true}, true},
        {one, {"", "copy", 5051, true}, false},
        {one, {"1", "TWO", 5051, false}, false},
        {one, {"2", "one", 5051, false}, false},
        {two, {"1", "one", 5051, true}, false},
        {two, {"", "one", 5052, true}, false},
        {two, {"3", "three", 5051, false}, false},
        {fresh, {"", "any", 5051, true}, true},
        {fresh, {"", "one", 5052, true}, false},
        {fresh, {"2", "two", 5051, false}, false},
        {fresh, {"3", "three", 5051, false}, false},
        {two_again, {"2", "two", 5051, false}, true},
        {PLUG_SHARED_NAME, {"3", "three", 5051, false}, true},
        {PLUG_SHARED_NAME, {"", "four", 5051, true}, true},
        {PLUG_SHARED_NAME, {"2", "two", 5051, false}, false},
        {PLUG_SHARED_NAME, {"", "two", 5051, true}, false},
        {"hand-made", {"2", "two", 5051, false}, true},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_error err;
        if ((idn_admit(&s->w, rows[i].principal, &rows[i].claim, &err) == 0) !=
            rows[i].may) {
            fail_msg("row %zu", i);
        }
    }
}

static void only_the_removal_of_the_last_id_revokes(void **state)
{
    struct scene *s = *state;
    arrive(s, s->two, "4");
    s->agents[4].presence = PLUG_AGENT_AWAY;
    mark_gone(s, "2");
    assert_false(s->two->is_revoked);
    mark_gone(s, "4");
    assert_true(s->two->is_revoked);
    assert_false(s->one->is_revoked);
}

static void a_removal_covers_earlier_installations_and_no_later_ones(void **state)
{
    struct scene *s = *state;
    struct idn_record *later = invite(s, "4", "two"), *unused = invite(s, "5", "two");
    arrive(s, invite(s, "3", "two"), "4");
    arrive(s, later, "5");
    s->agents[2].presence = s->agents[5].presence = PLUG_AGENT_UNKNOWN;
    mark_gone(s, "4");
    assert_true(s->two->is_revoked);
    assert_false(later->is_revoked || unused->is_revoked);
}

static void a_new_join_revokes_the_credential_that_it_replaces(void **state)
{
    struct scene *s = *state;
    arrive(s, invite(s, "3", "two"), "2");
    assert_true(s->two->is_revoked);
    s->agents[1].presence = PLUG_AGENT_UNKNOWN;
    arrive(s, invite(s, "4", "one"), "4");
    assert_true(s->one->is_revoked);
}

static void an_agent_that_has_left_saves_no_credential(void **state)
{
    struct scene *s = *state;
    arrive(s, s->two, "4");
    s->agents[4].presence = PLUG_AGENT_UNKNOWN;
    assert_false(idn_is_locked_out(&s->w, "2"));
    mark_gone(s, "2");
    assert_true(s->two->is_revoked);
    s->agents[2].presence = PLUG_AGENT_AWAY; /* after a restore */
    assert_true(idn_is_locked_out(&s->w, "2"));
}

static void a_removal_spares_another_host_of_the_same_name(void **state)
{
    struct scene *s = *state;
    s->agents[1].hostname = s->agents[2].hostname = "debian";
    idn_bind(&s->w, s->one, "1", true);
    idn_bind(&s->w, s->two, "2", true);
    s->agents[1].presence = PLUG_AGENT_UNKNOWN;
    mark_gone(s, "2");
    assert_true(s->two->is_revoked);
    assert_false(s->one->is_revoked);
}

static void a_leader_that_was_off_waits_for_the_store(void **state)
{
    struct scene *s = *state;
    const struct plug_agent_claim member = {"2", "two", 5051, false};
    const struct plug_agent_claim newcomer = {"", "two", 5051, true};
    const char *two = s->two->principal;
    struct mu_error err;
    s->w.awaits_store = true;
    assert_int_equal(idn_admit(&s->w, two, &member, &err), MU_E_UNAVAILABLE);
    s->w.has_followed = true;
    assert_int_equal(idn_admit(&s->w, two, &member, &err), 0);
    assert_int_equal(idn_admit(&s->w, two, &newcomer, &err), MU_E_UNAVAILABLE);
    mark_gone(s, "2");
    idn_settle_record(&s->w, s->two);
    assert_false(s->two->is_revoked);
    s->w.awaits_store = false;
    idn_settle_record(&s->w, s->two);
    assert_true(s->two->is_revoked);
}

static void a_returning_agent_costs_no_write(void **state)
{
    struct scene *s = *state;
    uint64_t serial = s->book.serial;
    arrive(s, s->two, "2");
    assert_int_equal(s->book.serial, serial);
}

static void a_revocation_wins_against_a_newer_copy(void **state)
{
    struct scene *s = *state;
    struct idn_record newer = *s->two;
    newer.stamp += 1000000;
    mu_auto_free char *valid = idn_record_encode(&newer);
    mark_gone(s, "2");
    const char *const lines[] = {valid, s->two->line, valid};
    struct idn_book other = {0};
    for (size_t i = 0; i < MU_COUNT_OF(lines); i++) {
        assert_false(idn_book_merge(&other, lines[i], strlen(lines[i]) - 1));
        assert_true(idn_book_merge(&other, lines[i], strlen(lines[i])));
        assert_int_equal(idn_revocation(&other, s->two->principal) != NULL, i > 0);
    }
    idn_book_release(&other);
}

static void a_secret_needs_the_key_or_its_record(void **state)
{
    struct scene *s = *state;
    const struct idn_key other_key = idn_key_derive("other");
    mu_auto_free char *secret = idn_secret_make(&s->key, s->one->id, "one");
    struct idn_book empty = {0};
    struct idn_hash hash;
    assert_ptr_equal(idn_secret_check(&s->book, &other_key, secret, &hash), s->one);
    assert_null(idn_secret_check(&empty, &other_key, secret, &hash));
    assert_non_null(idn_secret_check(&empty, &s->key, secret, &hash));
    for (char *at = secret; *at != '\0'; at++) {
        *at ^= 1;
        assert_null(idn_secret_check(&s->book, &s->key, secret, &hash));
        *at ^= 1;
    }
    idn_book_release(&empty);
}

#define IN_SCENE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_SCENE(a_credential_is_only_for_its_host),
        IN_SCENE(only_the_removal_of_the_last_id_revokes),
        IN_SCENE(a_removal_covers_earlier_installations_and_no_later_ones),
        IN_SCENE(a_new_join_revokes_the_credential_that_it_replaces),
        IN_SCENE(an_agent_that_has_left_saves_no_credential),
        IN_SCENE(a_removal_spares_another_host_of_the_same_name),
        IN_SCENE(a_leader_that_was_off_waits_for_the_store),
        IN_SCENE(a_returning_agent_costs_no_write),
        IN_SCENE(a_revocation_wins_against_a_newer_copy),
        IN_SCENE(a_secret_needs_the_key_or_its_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
