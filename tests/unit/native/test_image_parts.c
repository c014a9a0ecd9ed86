/* Small parts of the store of images: names, the host's rules, error messages
 * of tools such as skopeo, the choice of the image to remove, and reading a file. */
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "credentials/digest.h"
#include "images/codec_image.h"
#include "images/layout.h"
#include "images/name.h"
#include "images/shelf.h"
#include "images/skopeo.h"
#include "images/stock.h"
#include "tool.h"

#define D64 "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define DIGEST "sha256:" D64

/* ---- names ---- */

static void a_name_means_the_same_image_as_in_docker(void **state)
{
    static const struct {
        const char *registry, *name, *full, *given;
        bool is_plain;
    } cases[] = {
        {NULL, "busybox", "docker.io/library/busybox:latest", "busybox:latest", false},
        {NULL, "team/a:1", "docker.io/team/a:1", "team/a:1", false},
        {NULL, "docker.io/a", "docker.io/library/a:latest", "docker.io/a:latest", false},
        {NULL, "reg.example:5000/a/b:Tag", "reg.example:5000/a/b:Tag",
         "reg.example:5000/a/b:Tag", false},
        {NULL, "a@" DIGEST, "docker.io/library/a@" DIGEST, "a@" DIGEST, false},
        {NULL, "a:1@" DIGEST, "docker.io/library/a@" DIGEST, "a@" DIGEST, false},
        {NULL, "localhost/a", "localhost/a:latest", "localhost/a:latest", true},
        {NULL, "127.0.0.1:5000/a", "127.0.0.1:5000/a:latest", "127.0.0.1:5000/a:latest",
         true},
        {NULL, "127.example.org/a", "127.example.org/a:latest",
         "127.example.org/a:latest", false},
        {"https://registry-1.docker.io", "a", "docker.io/library/a:latest", "a:latest",
         false},
        {"https://reg:1/", "a", "reg:1/a:latest", "a:latest", false},
        {"http://reg:1", "a", "reg:1/a:latest", "a:latest", true},
        {"http://reg:1", "other.example/a", "other.example/a:latest",
         "other.example/a:latest", false},
        {"reg:1", "a", "reg:1/a:latest", "a:latest", false},
        {"/srv/images", "a", "docker.io/library/a:latest", "a:latest", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct nat_registry registry;
        struct nat_image_name name;
        struct mu_error err;
        assert_int_equal(nat_registry_parse(cases[i].registry, &registry, &err), 0);
        assert_int_equal(nat_image_name_parse(cases[i].name, &registry, &name, &err), 0);
        assert_string_equal(name.full, cases[i].full);
        assert_string_equal(name.given, cases[i].given);
        assert_int_equal(name.is_plain, cases[i].is_plain);
        nat_image_name_release(&name);
        nat_registry_release(&registry);
    }
}

static void an_invalid_image_name_is_refused_and_quoted_in_the_error(void **state)
{
    static const char *const bad[] = {
        "",
        "A",
        "a b",
        "../a",
        "a/../b",
        "a//b",
        "-a",
        "a:",
        "a:-1",
        "a:1:2",
        "a@sha256:12",
        "a@md5:" D64,
        "/a",
        "a/",
        "reg:1/",
        "a\nb",
        "--help",
        "reg.example/-a",
        "-x.y/a",
        "b/c@" DIGEST "0",
    };
    const struct nat_registry hub = {0};
    char text[600];
    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct nat_image_name name;
        struct mu_error err = {0};
        if (nat_image_name_parse(bad[i], &hub, &name, &err) == 0) {
            fail_msg("'%s' was accepted", bad[i]);
        }
        assert_non_null(strstr(err.text, "image '"));
    }
    /* This name is too long for a file name. */
    memset(text, 'a', sizeof(text));
    text[sizeof(text) - 1] = '\0';
    assert_int_equal(nat_image_name_parse(text, &hub, &(struct nat_image_name){0}, NULL),
                     MU_E_INVALID);
}

static void a_registry_is_a_url_or_a_folder(void **state)
{
    static const char *const bad[] = {"",         "images/here", "ftp://a",
                                      "https://", "-a",          "https://reg/path"};
    struct nat_registry r;
    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        if (nat_registry_parse(bad[i], &r, NULL) == 0) {
            fail_msg("'%s' was accepted", bad[i]);
        }
    }
    assert_int_equal(nat_registry_parse("file:///srv/i", &r, NULL), 0);
    assert_string_equal(r.folder, "/srv/i");
    nat_registry_release(&r);
}

/* ---- messages ---- */

static void a_tools_error_is_its_last_output_line_without_the_log_prefix(void **state)
{
    static const struct {
        const char *output, *reason;
    } cases[] = {
        {"", ""},
        {"\n \n", ""},
        {"rm: cannot remove 'a'\n", "rm: cannot remove 'a'"},
        {"Copying\ntime=\"2026-01-01T00:00:00Z\" level=fatal msg=\"no \\\"a\\\" here\"\n",
         "no \"a\" here"},
        {"a\tb\x1b[1m", "a b [1m"},
        {"twelve bytes are too long for the buffer of this test, and \xc3\xa4",
         "twelve bytes are too long for the buffer of this test, and "},
    };
    char reason[61];
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        nat_tool_reason(cases[i].output, reason, sizeof(reason));
        assert_string_equal(reason, cases[i].reason);
    }
}

/* ---- the list ---- */

static bool is_excluded(void *arg, const char *name)
{
    return arg != NULL && strcmp(name, arg) == 0;
}

static void set_digest(char out[NAT_DIGEST_SIZE], char c)
{
    memset(out, c, NAT_DIGEST_SIZE - 1);
    out[NAT_DIGEST_SIZE - 1] = '\0';
}

static void the_oldest_unused_image_is_removed_first(void **state)
{
    struct nat_stock s = {0};
    struct mu_container_id id = {"c1"};
    char a[NAT_DIGEST_SIZE];
    char b[NAT_DIGEST_SIZE];
    char c[NAT_DIGEST_SIZE];
    (void)state;
    set_digest(a, 'a');
    set_digest(b, 'b');
    set_digest(c, 'c');
    nat_stock_add(&s, a, 1);
    nat_stock_add(&s, b, 2);
    nat_stock_add(&s, c, 3);
    nat_stock_name(&s, "first", a);
    nat_stock_use(&s, &id, a, true);
    assert_string_equal(nat_stock_oldest(&s, is_excluded, NULL)->digest, b);
    nat_stock_get(&s, b)->pins = 1;
    assert_string_equal(nat_stock_oldest(&s, is_excluded, NULL)->digest, c);
    nat_stock_unuse(&s, "c1");
    assert_string_equal(nat_stock_oldest(&s, is_excluded, NULL)->digest, a);
    char name[] = "first";
    assert_string_equal(nat_stock_oldest(&s, is_excluded, name)->digest, c);

    /* A name can move to another image. When that image is removed, the name is removed
     * too. */
    nat_stock_name(&s, "first", c);
    assert_string_equal(nat_stock_find(&s, "first")->digest, c);
    nat_stock_drop(&s, nat_stock_find(&s, "first")->digest);
    assert_null(nat_stock_find(&s, "first"));
    assert_int_equal(s.image_count, 2);
    nat_stock_release(&s);
}

static void a_directory_is_refused_as_not_a_regular_file(void **state)
{
    struct mu_error err = {0};
    char *text = NULL;
    size_t len = 0;
    (void)state;
    assert_int_equal(nat_shelf_read(".", &text, &len, &err), MU_E_INVALID);
    assert_string_equal(err.text, "read '.': not a regular file");
}

/* ---- the layout that skopeo writes ---- */

static void
put_file(const char *dir, const char *prefix, const char *name, const char *text)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/layout/%s%s", dir, prefix, name);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void
put_blob(const char *dir, const char *text, bool is_honest, char out[NAT_DIGEST_SIZE])
{
    nat_digest_of(text, is_honest ? strlen(text) : 1, out);
    put_file(dir, "blobs/sha256/", out, text);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    return remove(path);
}

static void a_blob_that_does_not_match_its_digest_is_refused(void **state)
{
    static const struct {
        bool is_config_honest, is_manifest_honest;
        int code;
    } cases[] = {
        {true, true, 0}, {false, true, MU_E_INVALID}, {true, false, MU_E_INVALID}};
    const struct mu_strings none = {0};
    (void)state;
    assert_int_equal(digest_start(NULL), 0);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char dir[] = "/tmp/muster-layout-XXXXXX";
        assert_non_null(mkdtemp(dir));
        assert_int_equal(nat_layout_create(dir, &none, NULL), 0);
        char digest[NAT_DIGEST_SIZE];
        put_blob(dir, "{}", cases[i].is_config_honest, digest);
        mu_auto_free char *manifest =
            mu_xasprintf("{\"config\":{\"digest\":\"sha256:%s\"},\"layers\":[]}", digest);
        put_blob(dir, manifest, cases[i].is_manifest_honest, digest);
        mu_auto_free char *index =
            mu_xasprintf("{\"manifests\":[{\"digest\":\"sha256:%s\"}]}", digest);
        put_file(dir, "", "index.json", index);

        struct nat_layout_image image = {0};
        int rc = nat_layout_read(dir, &image, NULL);
        nat_layout_image_release(&image);
        assert_int_equal(nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
        assert_int_equal(rc, cases[i].code);
    }
}

/* ---- the host's rules ---- */

#define ANYTHING "[{\"type\":\"insecureAcceptAnything\"}]"

static void no_rule_of_the_host_is_overlooked(void **state)
{
    static const struct {
        const char *path, *text;
        bool may_redirect, has_any;
    } cases[] = {
        {"containers/policy.json", "{\"default\":" ANYTHING "}", false, false},
        {"containers/policy.json",
         "{\"default\":" ANYTHING ",\"transports\":{\"docker-daemon\":{}}}", false,
         false},
        {"containers/policy.json",
         "{\"default\":" ANYTHING ",\"transports\":{\"docker\":{}}}", false, true},
        {"containers/policy.json", "{\"default\":" ANYTHING ",\"Transports\":{}}", false,
         true},
        {"containers/policy.json", "{\"default\":[],\"default\":" ANYTHING "}", false,
         true},
        {"containers/policy.json", "{\"default\":[{\"type\":\"reject\"}]}", false, true},
        {"containers/policy.json", "", false, true},
        {"containers/registries.conf", "# [[registry]]\n# location = 'reg.test'\n", false,
         false},
        {"containers/registries.conf", "unqualified-search-registries = ['reg.test']\n",
         false, false},
        {"containers/registries.conf", "[[registry]]\nlocation = 'other.test'\n", false,
         false},
        {"containers/registries.conf", "[[registry]]\nlocation = 'reg.test'\n", true,
         true},
        {"containers/registries.conf", "[registries.block]\nregistries = ['reg.test']\n",
         true, true},
        {"containers/registries.conf.d/a.conf",
         " [[ \"registry\" ]]\r\nprefix = '*.test'\r\n", true, true},
        {"containers/certs.d/reg.test:5000/ca.crt", "", false, true},
        {"docker/certs.d/reg.test:5000/ca.crt", "", false, true},
        {"docker/certs.d/other.test/ca.crt", "", false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char dir[] = "/tmp/muster-rules-XXXXXX";
        assert_non_null(mkdtemp(dir));
        mu_auto_free char *etc = mu_xasprintf("%s/layout", dir);
        mu_auto_free char *path = mu_xasprintf("%s/%s", etc, cases[i].path);
        for (char *at = path + strlen(dir); (at = strchr(at + 1, '/')) != NULL;) {
            *at = '\0';
            assert_int_equal(mkdir(path, 0700), 0);
            *at = '/';
        }
        put_file(dir, "", cases[i].path, cases[i].text);
        struct nat_host_rules rules = nat_skopeo_find_rules(etc, "reg.test:5000/a/b");
        assert_int_equal(nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
        assert_int_equal(rules.may_redirect, cases[i].may_redirect);
        assert_int_equal(rules.has_any, cases[i].has_any);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_means_the_same_image_as_in_docker),
        cmocka_unit_test(an_invalid_image_name_is_refused_and_quoted_in_the_error),
        cmocka_unit_test(a_registry_is_a_url_or_a_folder),
        cmocka_unit_test(a_tools_error_is_its_last_output_line_without_the_log_prefix),
        cmocka_unit_test(the_oldest_unused_image_is_removed_first),
        cmocka_unit_test(a_directory_is_refused_as_not_a_regular_file),
        cmocka_unit_test(a_blob_that_does_not_match_its_digest_is_refused),
        cmocka_unit_test(no_rule_of_the_host_is_overlooked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
