/* Which changes make one release of a project, also if a command or a leader dies. */
#include "cm.h"

#include "extension/projects/book.h"

#include <muster/buf.h>

/* Each letter is one step, a second after the one before. */
static void play(struct prj_book *b, char letter, int64_t at_ms)
{
    static const struct {
        char letter;
        enum prj_event event;
        enum prj_kind source;
        const char *id, *author;
        uint32_t count_before, count;
    } steps[] = {
        {'h', PRJ_CREATED, PRJ_APPLY, "/a/volumes", "ci", 0, 1},
        {'j', PRJ_UPDATED, PRJ_APPLY, "a.job", "ci", 0, 0},
        {'w', PRJ_UPDATED, PRJ_APPLY, "/a/web", "ci", 2, 2},
        {'.', PRJ_CLOSED, PRJ_APPLY, NULL, "ci", 0, 0},
        {'p', PRJ_DELETED, PRJ_APPLY, "a.old", "ci", 0, 0},
        {'e', PRJ_UPDATED, PRJ_EDIT, "/a/web", "ci", 2, 2},
        {'0', PRJ_SCALED, PRJ_EDIT, "/a/web", "ci", 2, 0},
        {'2', PRJ_SCALED, PRJ_APPLY, "/a/web", "ci", 0, 2},
        {'3', PRJ_SCALED, PRJ_APPLY, "/a/web", "ci", 0, 3},
        {'u', PRJ_UPDATED, PRJ_EDIT, "/a/web", NULL, 2, 2},
        /* The next leader finds these. */
        {'J', PRJ_UPDATED, PRJ_CHANGE, "a.job", NULL, 0, 0},
        {'W', PRJ_UPDATED, PRJ_CHANGE, "/a/web", "ci", 2, 2},
        {'X', PRJ_UPDATED, PRJ_CHANGE, "/a/web", "ann", 2, 2},
    };
    if (letter == '!') {
        prj_book_announce(b, PRJ_APPLY, "ci", "#", at_ms);
    }
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        const struct prj_fact f = {
            .event = steps[i].event,
            .source = steps[i].source,
            .id = steps[i].id,
            .author = steps[i].author,
            .deployment = steps[i].id != NULL && !prj_is_job(steps[i].id) ? "d" : NULL,
            .undoes = letter == 'u' ? "d" : NULL,
            .at_ms = at_ms,
            .count_before = steps[i].count_before,
            .count = steps[i].count,
            .is_prelude = letter == 'h'};
        if (steps[i].letter == letter) {
            prj_book_record(b, &f);
        }
    }
    assert_true(prj_book_is_sound(b));
}

static void steps_join_their_releases(void **state)
{
    /* "_" is a minute. A release shows its kind and its number of changes, "#" for the
     * commit, "?" if it is partial, and "<" if it is undone. */
    static const char *const rows[][2] = {
        {"h_!jw._p", "A4#"},   {"hjw.p", "A4"}, {"!w.w.", "A1#A1"},
        {"!w.!.p", "A1#A1#"},  {"!.", ""},      {"jj", "A1A1"},
        {"h", "A1?"},          {"!j", "A1#?"},  {"!j!w.", "A2#"},
        {"!j_!w.", "A1#?A1#"}, {"!_w.", "A1"},  {"!e", "E1"},
        {"!jew.", "A1#E1A1#"}, {"!JW", "A2#"},  {"!WW", "A1#C1"},
        {"!X", "C1"},          {"!_W", "C1"},   {"w.0!2.", "A1"},
        {"w.0!3.", "A1A1#"},   {"w.u", "A1<"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct prj_book b = {0};
        int64_t at_ms = 0;
        MU_AUTO_BUF(shown, 100);
        for (const char *c = rows[i][0]; *c != '\0'; c++) {
            at_ms += *c == '_' ? 60000 : 1000;
            play(&b, *c, at_ms);
        }
        for (size_t k = 0; k < b.releases.count; k++) {
            const struct prj_release *r = &b.releases.v[k];
            (void)mu_buf_printf(&shown, "%c%zu%s%s%s", "CAESR"[r->kind],
                                r -> changes.count, r->commit != NULL ? r->commit : "",
                                r->is_partial ? "?" : "", r->is_undone ? "<" : "");
        }
        assert_string_equal(mu_buf_str(&shown), rows[i][1]);
        prj_book_release(&b);
    }
}

static void numbers_outlast_the_oldest_releases(void **state)
{
    struct prj_book b = {0};
    (void)state;
    for (int i = 1; i <= PRJ_RELEASES_MAX + 5; i++) {
        play(&b, 'e', i);
    }
    assert_null(prj_book_numbered(&b, 5));
    assert_int_equal(prj_book_numbered(&b, 6)->changes.v[0].before_ms, 5);
    prj_book_release(&b);
}

static void an_apply_ends_a_removal(void **state)
{
    (void)state;
    for (const char *c = "!hjw."; *c != '\0'; c++) {
        struct prj_book b = {0};
        prj_book_set_chore(&b, PRJ_REMOVE_REST, "ci");
        play(&b, *c, 1);
        assert_int_equal(b.chore, PRJ_NO_CHORE);
        prj_book_release(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(steps_join_their_releases),
        cmocka_unit_test(numbers_outlast_the_oldest_releases),
        cmocka_unit_test(an_apply_ends_a_removal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
