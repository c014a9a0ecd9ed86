/* The plugin loader. For each of its checks there is a plugin that fails the check. The
 * tests compare the error messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <muster/locked/framework.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "loader/loader.h"

static struct loader *open_loader(const char *first_dir)
{
    const char *dirs[] = {first_dir, "/nonexistent/plugins", BROKEN_DIR};
    const struct loader_config config = {
        .dirs = first_dir == NULL ? dirs + 1 : dirs,
        .dir_count = first_dir == NULL ? 2 : 3,
    };
    struct mu_error err;
    struct loader *l = loader_create(&config, &err);
    assert_non_null(l);
    return l;
}

static void good_plugin_is_loaded_once(void **state)
{
    (void)state;
    struct loader *l = open_loader(NULL);
    const struct mu_plugin *p = NULL, *again = NULL;
    struct mu_error err;
    assert_int_equal(loader_open(l, MU_KIND_API, "good", &p, &err), 0);
    assert_string_equal(p->name, "good");
    assert_int_equal(loader_open(l, MU_KIND_API, "good", &again, &err), 0);
    assert_ptr_equal(p, again);
    struct mu_buf text;
    mu_buf_init(&text, 4096);
    loader_describe(l, &text);
    assert_string_equal(mu_buf_str(&text), "api_good 1 (" BROKEN_DIR "/api_good.so)");
    mu_buf_release(&text);
    loader_destroy(l);
}

static void each_broken_plugin_is_refused_with_its_reason(void **state)
{
    (void)state;
    static const struct {
        const char *name, *text;
    } cases[] = {
        {"symbol", "not a Muster plugin: it has no symbol mu_plugin"},
        {"magic", "wrong magic 0x50554c43 (0x4d555354 is a Muster plugin's)"},
        {"major", "built for plugin ABI major 1, this muster has 0"},
        {"minor", "built for plugin ABI 0."},
        {"size", "its descriptor has 80 bytes, at least 132 are needed"},
        {"locked", "it is locked to the build 0123abcd, this muster is the build "},
        {"nokind", "its kind 99 does not exist"},
        {"kind", "its kind is registry, its file name says api"},
        {"name", "its name is 'other', its file name says 'name'"},
        {"summary", "it has no summary"},
        {"life", "it has no method 'start'"},
        {"ops", "it has no api ops"},
        {"opssize", "its api ops have 4 bytes, at least 16 are needed"},
        {"method", "its api ops have no method 'attach'"},
        {"flag", "flag name 'Wait' is not"},
        {"unresolved", "unresolved symbol: undefined symbol: mu_no_such_function"},
        {"gone", "missing shared library: libmuster_gone.so.9"},
        {"old", "built for plugin ABI 0.12, this muster needs at least 0.13"},
    };
    struct loader *l = open_loader(NULL);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const struct mu_plugin *p = NULL;
        struct mu_error err = {0};
        assert_int_equal(loader_open(l, MU_KIND_API, cases[i].name, &p, &err),
                         MU_E_PLUGIN);
        assert_null(p);
        char start[512];
        snprintf(start, sizeof(start), "plugin '%s/api_%s.so': %s", BROKEN_DIR,
                 cases[i].name, cases[i].text);
        if (strncmp(err.text, start, strlen(start)) != 0) {
            fail_msg("case %s: %s", cases[i].name, err.text);
        }
    }
    loader_destroy(l);
}

static void a_framework_must_be_locked_and_name_its_store_well(void **state)
{
    (void)state;
    static const char *const dirs[] = {PLUGIN_DIR};
    const struct loader_config config = {.dirs = dirs, .dir_count = 1};
    struct loader *l = loader_create(&config, NULL);
    const struct mu_plugin *good = NULL;
    struct mu_error err;
    assert_int_equal(loader_open(l, MU_KIND_FRAMEWORK, "skeleton", &good, &err), 0);
    static const struct {
        const char *store, *text;
        bool lacks_id, lacks_entry;
    } cases[] = {{"jobs", "it has no build id", .lacks_id = true},
                 {"jobs", "it has a store, but lacks entry", .lacks_entry = true},
                 {.store = "master", .text = "its store has the name 'master'"},
                 {.store = "../x", .text = "its store has the name '../x'"},
                 {.store = "", .text = "its store has the name ''"}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_plugin p = *good;
        struct mu_framework_ops ops = *(const struct mu_framework_ops *)good->ops;
        p.ops = &ops;
        p.build_id = cases[i].lacks_id ? NULL : p.build_id;
        ops.entry = cases[i].lacks_entry ? NULL : ops.entry;
        ops.store = cases[i].store;
        assert_int_equal(loader_check(&p, MU_KIND_FRAMEWORK, "skeleton", &err),
                         MU_E_PLUGIN);
        assert_non_null(strstr(err.text, cases[i].text));
    }
    loader_destroy(l);
}

static void the_error_for_a_missing_plugin_names_the_searched_directories(void **state)
{
    (void)state;
    struct loader *l = open_loader(NULL);
    const struct mu_plugin *p = NULL;
    struct mu_error err = {0};
    assert_int_equal(loader_open(l, MU_KIND_ELECTION, "zk", &p, &err), MU_E_NOT_FOUND);
    assert_non_null(strstr(err.text, "no plugin 'election_zk.so'"));
    assert_non_null(strstr(err.text, "/nonexistent/plugins"));
    loader_destroy(l);
}

static void names_that_are_paths_are_refused(void **state)
{
    (void)state;
    static const char *const names[] = {"", "../api_good", "good.so", "Good", "a b"};
    struct loader *l = open_loader(NULL);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        const struct mu_plugin *p = NULL;
        struct mu_error err = {0};
        assert_int_equal(loader_open(l, MU_KIND_API, names[i], &p, &err), MU_E_NOT_FOUND);
        assert_non_null(strstr(err.text, "no api plugin can have the name"));
    }
    loader_destroy(l);
}

static void write_file(const char *dir, const char *name, const char *text)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

struct scan {
    int good, refused;
    bool saw_text, saw_odd;
};

static void on_found(void *arg, const struct loader_found *found)
{
    struct scan *s = arg;
    if (found->plugin != NULL) {
        s->good++;
        assert_null(found->refusal);
        return;
    }
    s->refused++;
    assert_non_null(found->refusal);
    if (strstr(found->refusal, "not a shared object that can be loaded") != NULL) {
        assert_string_equal(found->file, "api_good.so");
        s->saw_text = true;
    }
    if (strcmp(found->file, "odd.so") == 0) {
        assert_non_null(strstr(found->refusal, "<kind>_<name>.so"));
        s->saw_odd = true;
    }
}

static void first_directory_wins_and_scan_reports_every_file(void **state)
{
    (void)state;
    char dir[] = "/tmp/muster-loader-XXXXXX";
    assert_non_null(mkdtemp(dir));
    write_file(dir, "api_good.so", "this is no shared object, but it comes first\n");
    write_file(dir, "odd.so", "");
    write_file(dir, "README", "");
    struct loader *l = open_loader(dir);
    const struct mu_plugin *p = NULL;
    struct mu_error err = {0};
    assert_int_equal(loader_open(l, MU_KIND_API, "good", &p, &err), MU_E_PLUGIN);
    struct scan scan = {0};
    loader_scan(l, on_found, &scan);
    assert_int_equal(scan.good, 0);
    /* 18 broken plugins, the two .so files written above, and the library of
     * plugins/gone.c. */
    assert_int_equal(scan.refused, 18 + 3);
    assert_true(scan.saw_text);
    assert_true(scan.saw_odd);
    loader_destroy(l);
    test_remove_tree(dir);
}

/* Each plugin is written as "OFFERS:NEEDS", with a letter for each interface. Only agents
 * need one in upper case. The result has each plugin's lack, or '.'. */
static void a_plugin_lacks_what_no_working_plugin_offers(void **state)
{
    (void)state;
    enum { MOST = 4, MASTER = MU_ROLE_MASTER, AGENT = MU_ROLE_AGENT };
    static const char names[][2] = {"a", "b", "c"};
    static const struct {
        const char *plugins[MOST];
        uint32_t roles;
        const char *lacks;
    } cases[] = {
        {{":a", "a:"}, MASTER, ".."},
        {{":a", "b:"}, MASTER, "a."},
        {{":ab", "ca:"}, MASTER, "b."},
        {{":a", "a:b", "b:c", ":"}, MASTER, "abc."},
        {{"b:c", "a:b", ":a"}, MASTER, "cba"},
        {{"a:b", "b:a"}, MASTER, ".."},
        {{"a:b", "b:ac"}, MASTER, "bc"},
        {{":a", "a:c", "a:"}, MASTER, ".c."},
        {{"b:A", ":b"}, MASTER, ".."},
        {{"b:A", ":b"}, AGENT, "ab"},
        {{"b:A", ":b"}, MASTER | AGENT, "ab"},
    };
    for (size_t c = 0; c < MU_COUNT_OF(cases); c++) {
        struct mu_interface offers[MOST][MOST] = {0};
        struct mu_need needs[MOST][MOST] = {0};
        struct mu_plugin plugins[MOST];
        struct loader_candidate all[MOST];
        size_t count = strlen(cases[c].lacks);
        for (size_t i = 0; i < count; i++) {
            const char *at = cases[c].plugins[i];
            for (size_t k = 0; *at != ':'; at++) {
                offers[i][k++].name = names[*at - 'a'];
            }
            for (size_t k = 0; *++at != '\0'; k++) {
                needs[i][k] = *at < 'a' ? (struct mu_need){names[*at - 'A'], AGENT}
                                        : (struct mu_need){names[*at - 'a'], 0};
            }
            plugins[i] = (struct mu_plugin){MU_PLUGIN_HEAD, .interfaces = offers[i],
                                            .needs = needs[i]};
            all[i] = (struct loader_candidate){.plugin = &plugins[i]};
        }
        loader_find_lacks(all, count, cases[c].roles);
        char lacks[MOST + 1] = "";
        for (size_t i = 0; i < count; i++) {
            lacks[i] = *(all[i].lack != NULL ? all[i].lack : ".");
        }
        assert_string_equal(lacks, cases[c].lacks);
    }
}

static void a_descriptor_of_the_previous_release_has_no_needs(void **state)
{
    (void)state;
    static const struct mu_need behind_its_end[] = {{"a", 0}, {0}};
    const struct mu_plugin old = {.struct_size = offsetof(struct mu_plugin, needs),
                                  .needs = behind_its_end};
    assert_null(loader_needs(&old)->interface);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(good_plugin_is_loaded_once),
        cmocka_unit_test(each_broken_plugin_is_refused_with_its_reason),
        cmocka_unit_test(the_error_for_a_missing_plugin_names_the_searched_directories),
        cmocka_unit_test(a_framework_must_be_locked_and_name_its_store_well),
        cmocka_unit_test(a_plugin_lacks_what_no_working_plugin_offers),
        cmocka_unit_test(a_descriptor_of_the_previous_release_has_no_needs),
        cmocka_unit_test(names_that_are_paths_are_refused),
        cmocka_unit_test(first_directory_wins_and_scan_reports_every_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
