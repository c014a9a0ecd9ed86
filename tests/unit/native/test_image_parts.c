/* Small parts of the store of images: names, the image's configuration, error messages
 * of tools such as skopeo, the choice of the image to remove, and reading a file. */
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "credentials/digest.h"
#include "images/codec_image.h"
#include "images/layout.h"
#include "images/name.h"
#include "images/shelf.h"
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

/* ---- the image's JSON ---- */

static void command_environment_and_user_are_decoded_from_the_image_config(void **state)
{
    static const char text[] =
        "{\"config\":{\"Entrypoint\":[\"/a\",\"b\"],\"Cmd\":[\"c\"],\"Env\":[\"A=1=2\","
        "\"NOTHING\",\"=x\",\"A=3\"],\"WorkingDir\":\"/w\",\"User\":\"1:2\"}}";
    struct nat_image_config c;
    struct mu_error err;
    (void)state;
    assert_int_equal(nat_decode_config(text, strlen(text), &c, &err), 0);
    assert_int_equal(c.entrypoint.count, 2);
    assert_string_equal(c.entrypoint.v[1], "b");
    assert_string_equal(c.cmd.v[0], "c");
    assert_int_equal(c.env.count, 1);
    assert_string_equal(mu_pairs_get(&c.env, "A"), "3");
    assert_string_equal(c.workdir, "/w");
    assert_string_equal(c.user, "1:2");
    nat_image_config_release(&c);
}

static void an_image_may_have_no_defaults(void **state)
{
    static const char *const empty[] = {
        "{}",
        "{\"config\":null}",
        ("{\"config\":{\"Entrypoint\":null,\"Cmd\":null,\"Env\":null,\"WorkingDir\":\"\","
         "\"User\":\"\"}}"),
    };
    (void)state;
    for (size_t i = 0; i < sizeof(empty) / sizeof(empty[0]); i++) {
        struct nat_image_config c;
        assert_int_equal(nat_decode_config(empty[i], strlen(empty[i]), &c, NULL), 0);
        assert_int_equal(c.entrypoint.count + c.cmd.count + c.env.count, 0);
        assert_null(c.workdir);
        assert_null(c.user);
        nat_image_config_release(&c);
    }
}

static void damaged_json_is_refused(void **state)
{
    static const char *const configs[] = {"", "{", "{\"config\":{\"Cmd\":\"sh\"}}",
                                          "{\"config\":{\"Cmd\":[\"sh\",1]}}",
                                          "{\"config\":{\"Env\":[null]}}"};
    static const char *const indexes[] = {"",
                                          "[]",
                                          "{}",
                                          "{\"manifests\":[]}",
                                          "{\"manifests\":[{\"digest\":\"../../x\"}]}",
                                          "{\"manifests\":[{\"digest\":\"" DIGEST
                                          "/..\"}]}"};
    (void)state;
    for (size_t i = 0; i < sizeof(configs) / sizeof(configs[0]); i++) {
        struct nat_image_config c;
        assert_true(nat_decode_config(configs[i], strlen(configs[i]), &c, NULL) < 0);
    }
    char digest[NAT_DIGEST_SIZE];
    for (size_t i = 0; i < sizeof(indexes) / sizeof(indexes[0]); i++) {
        assert_true(nat_decode_index(indexes[i], strlen(indexes[i]), digest, NULL) < 0);
    }
    static const char good[] = "{\"config\":{\"digest\":\"" DIGEST "\"}}";
    struct mu_strings blobs = {0};
    assert_int_equal(nat_decode_manifest(good, strlen(good), digest, &blobs, NULL), 0);
    assert_string_equal(digest, D64);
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
        {"   \xe2\x80\xa2 unpacking\n   \xe2\xa8\xaf create rootfs: no space\n\n",
         "create rootfs: no space"},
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
put_blob(const char *dir, const char *text, bool is_honest, struct nat_blob *out)
{
    nat_digest_of(text, is_honest ? strlen(text) : 1, out->digest);
    put_file(dir, "blobs/sha256/", out->digest, text);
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
        struct nat_blob config = {.type = NAT_BLOB_CONFIG};
        struct nat_blob manifest = {.type = NAT_BLOB_MANIFEST};
        mu_auto_free char *config_text = nat_encode_config(&none);
        put_blob(dir, config_text, cases[i].is_config_honest, &config);
        mu_auto_free char *manifest_text = nat_encode_manifest(&config, NULL, 0);
        put_blob(dir, manifest_text, cases[i].is_manifest_honest, &manifest);
        mu_auto_free char *index = nat_encode_index(&manifest);
        put_file(dir, "", "index.json", index);

        struct nat_layout_image image = {0};
        int rc = nat_layout_read(dir, &image, NULL);
        nat_layout_image_release(&image);
        assert_int_equal(nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
        assert_int_equal(rc, cases[i].code);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_means_the_same_image_as_in_docker),
        cmocka_unit_test(an_invalid_image_name_is_refused_and_quoted_in_the_error),
        cmocka_unit_test(a_registry_is_a_url_or_a_folder),
        cmocka_unit_test(command_environment_and_user_are_decoded_from_the_image_config),
        cmocka_unit_test(an_image_may_have_no_defaults),
        cmocka_unit_test(damaged_json_is_refused),
        cmocka_unit_test(a_tools_error_is_its_last_output_line_without_the_log_prefix),
        cmocka_unit_test(the_oldest_unused_image_is_removed_first),
        cmocka_unit_test(a_directory_is_refused_as_not_a_regular_file),
        cmocka_unit_test(a_blob_that_does_not_match_its_digest_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
