/* Which pulled images may be removed, and the JSON that the decision needs. */
#include "docker_kit.h"

#include "containers/images/codec_gc_config.h"
#include "images/codec_images.h"
#include "images/names.h"

static struct dkr_pulled_list list;
static struct dkr_stock stock;

static const char images[] =
    "[{\"Id\":\"sha256:aa\",\"RepoTags\":[\"a:1\"],\"Size\":18446744073709551615},"
    "{\"Id\":\"sha256:bb\",\"RepoTags\":[\"b:1\"],\"ParentId\":\"\"},"
    "{\"Id\":\"sha256:cc\",\"RepoTags\":[\"c:1\",\"mine:1\"]},"
    "{\"Id\":\"sha256:dd\",\"RepoTags\":[\"other:1\"]},"
    "{\"Id\":\"sha256:ee\",\"RepoTags\":[\"<none>:<none>\"]},"
    "{\"Id\":\"sha256:ff\",\"RepoTags\":null,\"ParentId\":\"sha256:aa\"},"
    "{\"Id\":\"sha256:99\",\"RepoTags\":[\"user:1\"]}]";
static const char containers[] =
    "[{\"Id\":\"1\",\"State\":\"exited\",\"ImageID\":\"sha256:bb\"}]";

static int setup(void **state)
{
    struct mu_error err;
    (void)state;
    assert_int_equal(dkr_decode_images(images, strlen(images), &stock, &err), 0);
    assert_int_equal(dkr_decode_used_images(containers, strlen(containers), &stock, &err),
                     0);
    dkr_pulled_add(&list, "sha256:aa", "a", "a:1", 1); /* another image is built on it */
    dkr_pulled_add(&list, "sha256:bb", "b", "b:1", 2); /* a stopped container uses it */
    dkr_pulled_add(&list, "sha256:cc", "c", "c:1", 3); /* a user gave it a second name */
    dkr_pulled_add(&list, "sha256:dd", "d", "d:1", 4); /* a user renamed it */
    /* The name of this image has moved to a newer image. */
    dkr_pulled_add(&list, "sha256:ee", "e", "e:1", 6);
    dkr_pulled_add(&list, "sha256:ff", "f@sha256:0", "", 5);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    dkr_pulled_release(&list);
    dkr_stock_release(&stock);
    return 0;
}

static bool is_needed(void *arg, const char *ref)
{
    return arg != NULL && plug_gc_is_excluded(arg, ref);
}

static void the_least_recently_used_image_is_removed_first(void **state)
{
    (void)state;
    struct dkr_pulled *first = dkr_pulled_oldest(&list, &stock, is_needed, NULL);
    assert_string_equal(first->id, "sha256:ff");
    first->is_held = true;
    assert_string_equal(dkr_pulled_oldest(&list, &stock, is_needed, NULL)->id,
                        "sha256:ee");
    dkr_pulled_drop(&list, "ee"); /* podman leaves the prefix out */
    assert_null(dkr_pulled_oldest(&list, &stock, is_needed, NULL));
}

static void excluded_images_are_not_removed(void **state)
{
    struct plug_gc_config c;
    struct mu_error err;
    (void)state;
    assert_int_equal(
        plug_decode_gc_config("{\"excluded_images\":[{\"type\":\"DOCKER\",\"docker\":{"
                              "\"name\":\"f@sha256:0\"}},{\"docker\":{\"name\":\"x\"}}]}",
                              &c, &err),
        0);
    assert_string_equal(dkr_pulled_oldest(&list, &stock, is_needed, &c)->id, "sha256:ee");
    assert_true(plug_gc_is_excluded(&c, "x:latest"));
    assert_true(plug_gc_is_excluded(&c, "x:latest@sha256:1"));
    assert_false(plug_gc_is_excluded(&c, "x:1@sha256:1"));
    assert_false(plug_gc_is_excluded(&c, "x:1") || plug_gc_is_excluded(&c, "xy"));
    plug_gc_config_release(&c);
}

static void externally_removed_images_are_dropped_from_the_list(void **state)
{
    (void)state;
    dkr_pulled_add(&list, "sha256:77", "gone", "gone:1", 0);
    assert_int_equal(dkr_pulled_compare(&list, &stock), 1);
    assert_int_equal(list.count, 6);
}

static void the_list_of_pulled_images_is_encoded_and_decoded_unchanged(void **state)
{
    struct dkr_pulled_list read = {0};
    struct mu_error err;
    (void)state;
    char *text = dkr_encode_pulled(&list);
    assert_int_equal(dkr_decode_pulled(text, strlen(text), &read, &err), 0);
    free(text);
    assert_int_equal(read.count, list.count);
    assert_string_equal(read.v[2].id, "sha256:cc");
    assert_string_equal(read.v[2].ref, "c");
    assert_string_equal(read.v[2].tag, "c:1");
    assert_int_equal(read.v[2].used_ms, 3);
    dkr_pulled_release(&read);
    assert_true(dkr_decode_pulled("{\"im", 4, &read, &err) < 0);
}

#define PUSHED(app) "localhost:5052/" app "@sha256:1"
#define MARKS "localhost:5052/blog/site/muster_build"
#define WEB_MARK MARKS ":name-6635ba2e092a9c40" /* of web:1 */

static void a_built_name_is_only_for_its_group(void **state)
{
    static const struct {
        const char *names[3], *ref, *path;
        bool is_foreign;
    } rows[] = {
        {{"web:1", WEB_MARK}, "web:1", "/blog/other", false},
        {{"web:1", WEB_MARK}, "web:1", "/shop/a", true},
        {{"web:1", WEB_MARK}, "web:1", "/blog/test/a", true},
        {{"web:1", WEB_MARK}, "web:1", "/blog", true},
        {{"web:1", WEB_MARK}, "docker.io/library/web:1", "/shop/a", true},
        {{"web:1", WEB_MARK}, "web:2@sha256:1", "/shop/a", true},
        {{"localhost/web:1", WEB_MARK}, "web:1", "/shop/a", true},
        {{"web:1", WEB_MARK}, WEB_MARK, "/shop/a", true},
        {{MARKS ":build-1-2"}, MARKS ":build-1-2", "/shop/a", true},
        {{"web:1", WEB_MARK, "shared:1"}, "shared:1", "/shop/a", false},
        {{"web:1", WEB_MARK, PUSHED("shop/a")}, PUSHED("shop/a"), "/shop/a", false},
        /* An upgrade must not stop an app that runs a build of 0.3.0. */
        {{"blog-site:latest", PUSHED("blog/site")}, "blog-site:latest", "/shop/a", false},
        {{"redis:latest", PUSHED("redis"), PUSHED("blog/a")},
         "redis:latest",
         "/shop/a",
         false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_strings names = {0};
        for (size_t k = 0; k < 3 && rows[i].names[k] != NULL; k++) {
            mu_strings_add(&names, rows[i].names[k]);
        }
        if (dkr_name_is_foreign(&names, rows[i].ref, rows[i].path) !=
            rows[i].is_foreign) {
            fail_msg("row %zu", i);
        }
        mu_strings_release(&names);
    }
}

static void an_image_goes_name_by_name_if_all_names_are_ours(void **state)
{
    static const struct {
        const char *names[2], *pulls[2], *first_to_go;
    } rows[] = {
        {{PUSHED("a"), PUSHED("b")}, {PUSHED("b")}, PUSHED("a")},
        {{"a@sha256:1", "b@sha256:1"}, {"a:1@sha256:1", "b:1@sha256:1"}, "a@sha256:1"},
        {{"a@sha256:1", "b@sha256:1"}, {"a:1@sha256:1"}, "nothing"},
        {{"a:1", "a@sha256:1"}, {"a:1"}, "id"},
        {{"mine:1", PUSHED("a")}, {PUSHED("a")}, "nothing"},
        {{WEB_MARK, "web:1"}, {PUSHED("a")}, "web:1"},
        {{WEB_MARK, "web:1"}, {0}, "nothing"}, /* a command may still need it */
        {{MARKS ":build-aa"}, {0}, "id"},
        {{MARKS ":build-aa", "mine:1"}, {0}, "nothing"},
        {{MARKS ":build-bb-aa"}, {0}, "nothing"}, /* its build is there */
        {{MARKS ":build-cc-aa"}, {0}, "id"},
        {{0}, {0}, "nothing"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct dkr_image_seen seen[] = {{.id = "sha256:aa"}, {.id = "sha256:bb"}};
        const struct dkr_stock engine = {.images = seen, .image_count = 2};
        struct dkr_pulled_list own = {0};
        seen->tag = strdup(rows[i].names[0] != NULL ? rows[i].names[0] : "");
        for (size_t k = 0; k < 2 && rows[i].names[k] != NULL; k++) {
            mu_strings_add(&seen->names, rows[i].names[k]);
            seen->tag_count += strchr(rows[i].names[k], '@') == NULL;
        }
        for (size_t k = 0; k < 2 && rows[i].pulls[k] != NULL; k++) {
            assert_true(dkr_pulled_note(&own, seen, rows[i].pulls[k], 1));
        }
        (void)dkr_pulled_adopt(&own, &engine, 2);
        const struct dkr_pulled *next = dkr_pulled_oldest(&own, &engine, is_needed, NULL);
        const char *name =
            next != NULL ? dkr_stock_extra_name(&engine, next->id) : "nothing";
        if (strcmp(name != NULL ? name : "id", rows[i].first_to_go) != 0) {
            fail_msg("row %zu", i);
        }
        dkr_pulled_release(&own);
        dkr_seen_release(seen);
    }
}

static void the_image_gc_config_is_parsed_in_the_format_of_mesos(void **state)
{
    static const struct {
        const char *text;
        double headroom;
        uint64_t interval_ms;
    } good[] = {
        {NULL, 0.1, 60000},
        {"{\"image_disk_headroom\":0}", 0, 60000},
        {"{\"image_disk_headroom\":0.25,\"image_disk_watch_interval\":{\"nanoseconds\":"
         "3600000000000}}",
         0.25, 3600000},
    };
    static const char *const bad[] = {
        "yes",
        "[]",
        "{\"image_disk_headroom\":2}",
        "{\"image_disk_headroom\":\"0.1\"}",
        "{\"image_disk_watch_interval\":{\"nanoseconds\":0}}",
        "{\"excluded_images\":[\"busybox\"]}",
    };
    struct plug_gc_config c;
    struct mu_error err;
    (void)state;
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        assert_int_equal(plug_decode_gc_config(good[i].text, &c, &err), 0);
        assert_true(c.headroom == good[i].headroom);
        assert_int_equal(c.interval_ms, good[i].interval_ms);
        plug_gc_config_release(&c);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(plug_decode_gc_config(bad[i], &c, &err), MU_E_INVALID);
    }
}

static void a_listed_container_without_an_image_id_is_an_error(void **state)
{
    static const char odd[] = "[{\"Id\":\"1\"}]";
    struct dkr_stock s = {0};
    struct mu_error err;
    (void)state;
    assert_true(dkr_decode_used_images(odd, strlen(odd), &s, &err) < 0);
    dkr_stock_release(&s);
}

#define SUM "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static void the_digest_is_that_of_the_images_own_repository(void **state)
{
    static const struct {
        const char *ref, *body, *digest;
        bool may_be_local;
    } rows[] = {
        {"r:5/a:1", "{\"Descriptor\":{\"digest\":\"" SUM "\"}}", SUM, false},
        {"r:5/a:1", "{\"RepoDigests\":[\"r:5/ab@sha256:1\",\"r:5/a@" SUM "\"]}", SUM,
         false},
        {"a:1", "{\"RepoDigests\":[\"docker.io/library/a@" SUM "\"]}", SUM, false},
        {"docker.io/library/a:1", "{\"RepoDigests\":[\"a@" SUM "\"]}", SUM, false},
        {"a:1", "{\"Id\":\"" SUM "\",\"RepoDigests\":[\"a@" SUM "\"]}", SUM, true},
        {"a:1", "{\"Id\":\"1\",\"RepoDigests\":[\"b@" SUM "\",7]}", "", false},
        {"a:1", "{\"Id\":\"1\",\"RepoDigests\":[\"a@sha256:1\"]}", "", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct dkr_digest found;
        dkr_decode_digest(rows[i].body, strlen(rows[i].body), rows[i].ref, &found);
        assert_string_equal(found.s, rows[i].digest);
        assert_int_equal(found.may_be_local, rows[i].may_be_local);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_built_name_is_only_for_its_group),
        cmocka_unit_test(an_image_goes_name_by_name_if_all_names_are_ours),
        TEST(the_least_recently_used_image_is_removed_first),
        TEST(excluded_images_are_not_removed),
        TEST(the_digest_is_that_of_the_images_own_repository),
        TEST(externally_removed_images_are_dropped_from_the_list),
        TEST(the_list_of_pulled_images_is_encoded_and_decoded_unchanged),
        TEST(the_image_gc_config_is_parsed_in_the_format_of_mesos),
        TEST(a_listed_container_without_an_image_id_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
