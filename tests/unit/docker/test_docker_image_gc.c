/* How the plugin removes images when the disk gets full: its requests to the engine, and
 * when it sends them. */
#include "docker_kit.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/alloc.h"
#include "containers/images/ids.h"
#include "fake_host.h"
#include "images/codec_images.h"
#include "images/earlier.h"
#include "images/image_gc.h"
#include "lib/test_host.h"

#define V "/v1.41"
#define CONTAINERS "GET " V "/containers/json?all=1"
#define IMAGES "GET " V "/images/json?all=1"
#define MINUTE_MS 60000

/* With this setting, the disk never has enough free space. */
static const char always_short[] = "{\"image_disk_headroom\":1}";

static unsigned free_percent;
static bool host_has_containerd;
static char measured[256];

/* Replaces the function of the C library, so that the tests decide how full the disk is.
 */
int statvfs(const char *file, struct statvfs *buf)
{
    if (strstr(file, "containerd") != NULL && !host_has_containerd) {
        errno = ENOENT;
        return -1;
    }
    snprintf(measured, sizeof(measured), "%s", file);
    *buf = (struct statvfs){.f_frsize = 4096,
                            .f_blocks = 100,
                            .f_bfree = free_percent,
                            .f_bavail = free_percent};
    return 0;
}

struct fixture {
    struct fake_host host;
    struct dkr_instance in;
    char dir[64];
};

static void ignore_change(void *arg, bool is_ready, const char *text)
{
    (void)arg, (void)is_ready, (void)text;
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void begin(struct fixture *x, const char *config)
{
    struct mu_error err;
    fake_open(&x->host, x->dir);
    x->in =
        (struct dkr_instance){.host = &x->host.table, .jobs = {.host = &x->host.table}};
    x->in.engine = dkr_engine_create(&x->host.table, "/run/d.sock", ignore_change, NULL);
    assert_int_equal(dkr_image_gc_create(&x->in, config, &x->in.image_gc, &err), 0);
    dkr_engine_start(x->in.engine);
    fake_answer(fake_take(&x->host, "GET /version"), 200, "{\"ApiVersion\":\"1.41\"}");
    dkr_image_gc_start(x->in.image_gc);
}

static void end(struct fixture *x)
{
    bool is_stopped = false;
    x->in.is_stopping = true;
    dkr_image_gc_stop(x->in.image_gc);
    dkr_engine_stop(x->in.engine, set_flag, &is_stopped);
    fake_turn(&x->host);
    assert_true(is_stopped);
    assert_int_equal(x->in.jobs.count, 0);
    dkr_image_gc_destroy(x->in.image_gc);
    dkr_engine_destroy(x->in.engine);
    fake_close(&x->host);
}

static int setup(void **state)
{
    struct fixture *x = MU_NEW(struct fixture);
    char meta[80];
    strcpy(x->dir, "/tmp/muster-images-XXXXXX");
    assert_non_null(mkdtemp(x->dir));
    snprintf(meta, sizeof(meta), "%s/meta", x->dir);
    assert_int_equal(mkdir(meta, 0755), 0);
    free_percent = 10;
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    test_remove_tree(x->dir);
    free(x);
    return 0;
}

static void pull(struct fixture *x, const char *name)
{
    char request[80], answer[120];
    snprintf(request, sizeof(request), "GET " V "/images/%s:1/json", name);
    snprintf(answer, sizeof(answer), "{\"Id\":\"sha256:%s\",\"RepoTags\":[\"%s:1\"]}",
             name, name);
    mu_auto_free char *ref = mu_xasprintf("%s:1", name);
    dkr_image_gc_on_pulled(x->in.image_gc, ref, false);
    fake_answer(fake_take(&x->host, request), 200, answer);
    fake_advance(&x->host, 1000);
}

static void two_looks(struct fixture *x)
{
    char info[120];
    fake_advance(&x->host, MINUTE_MS);
    snprintf(info, sizeof(info), "{\"DockerRootDir\":\"%s\"}", x->dir);
    if (fake_find(&x->host, "GET " V "/info") != NULL) {
        fake_answer(fake_take(&x->host, "GET " V "/info"), 200, info);
    }
    fake_turn(&x->host);
    /* The plugin waits for a second measurement, because the agent may free space by
     * removing sandboxes. */
    assert_int_equal(fake_pending(&x->host), 0);
    fake_advance(&x->host, MINUTE_MS);
    fake_turn(&x->host);
}

static const char both[] = "[{\"Id\":\"sha256:old\",\"RepoTags\":[\"old:1\"]},"
                           "{\"Id\":\"sha256:new\",\"RepoTags\":[\"new:1\"]}]";

static void unused_images_are_removed_one_by_one_while_the_disk_is_too_full(void **state)
{
    struct fixture *x = *state;
    begin(x, always_short);
    pull(x, "old");
    pull(x, "new");
    two_looks(x);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    fake_answer(fake_take(&x->host, "DELETE " V "/images/sha256:old"), 200, "[]");
    fake_turn(&x->host); /* the disk is measured at once, and is still too full */
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[{\"ImageID\":\"sha256:new\"}]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    assert_int_equal(fake_pending(&x->host), 0); /* the other image is in use */
    end(x);
}

static void the_removal_of_images_stops_when_the_disk_has_enough_free_space(void **state)
{
    struct fixture *x = *state;
    begin(x, "{\"image_disk_headroom\":0.2}");
    pull(x, "old");
    pull(x, "new");
    two_looks(x);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    free_percent = 30;
    fake_answer(fake_take(&x->host, "DELETE " V "/images/sha256:old"), 200, "[]");
    fake_advance(&x->host, 10 * MINUTE_MS);
    assert_int_equal(fake_pending(&x->host), 0); /* the other unused image stays */
    end(x);
}

static void a_refused_removal_does_not_block_the_removal_of_other_images(void **state)
{
    struct fixture *x = *state;
    begin(x, always_short);
    pull(x, "old");
    pull(x, "new");
    two_looks(x);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    fake_answer(fake_take(&x->host, "DELETE " V "/images/sha256:old"), 409,
                "{\"message\":\"image is being used\"}");
    fake_turn(&x->host);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    fake_answer(fake_take(&x->host, "DELETE " V "/images/sha256:new"), 200, "[]");
    fake_turn(&x->host);
    fake_fail(fake_take(&x->host, CONTAINERS), -ECONNRESET);
    end(x);
}

static void without_the_leader_a_build_stays_and_a_pulled_image_goes(void **state)
{
    static const char with_build[] = "[{\"Id\":\"sha256:built\",\"RepoTags\":["
                                     "\"localhost:5052/a/muster_build:build-1\"]},"
                                     "{\"Id\":\"sha256:old\",\"RepoTags\":[\"old:1\"]}]";
    struct fixture *x = *state;
    begin(x, always_short);
    pull(x, "old");
    two_looks(x);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, with_build);
    fake_answer(fake_take(&x->host, "DELETE " V "/images/sha256:old"), 200, "[]");
    fake_turn(&x->host);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, with_build);
    assert_int_equal(fake_pending(&x->host), 0);
    end(x);
}

static void a_build_without_a_mark_stays_if_an_app_has_run_it_by_its_tag(void **state)
{
    struct fixture *x = *state;
    begin(x, always_short);
    pull(x, "old");
    pull(x, "new");
    dkr_image_gc_set_run(x->in.image_gc, "/blog/web shop-web sha256:old", "sha256:old");
    two_looks(x);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    fake_fail(fake_take(&x->host, "DELETE " V "/images/sha256:new"), -ECONNRESET);
    end(x);
}

static void an_image_that_was_pulled_before_a_restart_is_still_removed(void **state)
{
    struct fixture *x = *state;
    begin(x, always_short);
    pull(x, "old");
    end(x);
    begin(x, always_short);
    two_looks(x);
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    fake_answer(fake_take(&x->host, "DELETE " V "/images/sha256:old"), 200, "[]");
    fake_turn(&x->host); /* the plugin has pulled no other image */
    fake_answer(fake_take(&x->host, CONTAINERS), 200, "[]");
    fake_answer(fake_take(&x->host, IMAGES), 200, both);
    assert_int_equal(fake_pending(&x->host), 0);
    end(x);
}

static void no_image_is_removed_while_the_disk_has_enough_free_space(void **state)
{
    struct fixture *x = *state;
    begin(x, "{\"image_disk_headroom\":0}");
    pull(x, "old");
    two_looks(x);
    fake_advance(&x->host, 10 * MINUTE_MS);
    assert_int_equal(fake_pending(&x->host), 0);
    end(x);
}

static void an_agent_that_pulled_nothing_does_nothing(void **state)
{
    struct fixture *x = *state;
    begin(x, always_short);
    fake_advance(&x->host, 10 * MINUTE_MS);
    assert_int_equal(fake_pending(&x->host), 0);
    end(x);
}

static void a_pulled_image_that_already_had_another_tag_is_not_removed(void **state)
{
    struct fixture *x = *state;
    begin(x, always_short);
    dkr_image_gc_on_pulled(x->in.image_gc, "a:1", true);
    dkr_image_gc_on_pulled(x->in.image_gc, "a@1", true);
    assert_int_equal(fake_pending(&x->host), 0); /* a cancelled pull gets time to end */
    fake_advance(&x->host, 10000);
    fake_answer(fake_take(&x->host, "GET " V "/images/a@1/json"), 404, "{}");
    fake_advance(&x->host, 10000);
    fake_answer(fake_take(&x->host, "GET " V "/images/a@1/json"), 200,
                "{\"Id\":\"sha256:a\",\"RepoTags\":[\"a:1\",\"mine:1\"]}");
    fake_advance(&x->host, 10 * MINUTE_MS);
    assert_int_equal(fake_pending(&x->host), 0);
    end(x);
}

#define INFO(driver, status)                                                             \
    "{\"DockerRootDir\":\"/data\",\"Driver\":\"" driver "\",\"DriverStatus\":" status "}"
#define SNAPSHOTS "[[\"driver-type\",\"io.containerd.snapshotter.v1\"]]"

static void the_disk_with_the_images_is_measured(void **state)
{
    static const struct {
        const char *info;
        bool host_has_containerd;
        const char *end_of_path;
    } rows[] = {
        {INFO("overlay2", "[[\"Backing Filesystem\",\"extfs\"],[],7]"), true, "/data"},
        {INFO("overlayfs", SNAPSHOTS), true, "/io.containerd.snapshotter.v1.overlayfs"},
        {INFO("overlayfs", SNAPSHOTS), false, "/data"},
        {INFO("vfs", "null"), true, "/data"},
    };
    struct fixture *x = *state;
    begin(x, "{\"image_disk_headroom\":0}");
    pull(x, "old");
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        host_has_containerd = rows[i].host_has_containerd;
        measured[0] = '\0';
        fake_advance(&x->host, MINUTE_MS);
        fake_answer(fake_take(&x->host, "GET " V "/info"), 200, rows[i].info);
        fake_turn(&x->host);
        assert_non_null(strrchr(measured, '/'));
        assert_string_equal(strrchr(measured, '/'), rows[i].end_of_path);
        dkr_image_gc_on_engine_change(x->in.image_gc);
    }
    x->in.images_dir = x->dir;
    fake_advance(&x->host, MINUTE_MS);
    fake_turn(&x->host);
    assert_string_equal(measured, x->dir);
    end(x);
}

static void the_directory_of_containerd_is_read_from_its_configuration(void **state)
{
    static const char *const rows[][2] = {
        {"", "/var/lib/containerd"},
        {"version = 2\r\n\n  root = \"/mnt/it's here\" # moved\n", "/mnt/it's here"},
        {"root='/mnt/a'", "/mnt/a"},
        {"#root = \"/mnt/a\"\nroot_path = \"/mnt/b\"\nroot = \"\"\n",
         "/var/lib/containerd"},
        {"[plugins.x]\nroot = \"/mnt/a\"\n", "/var/lib/containerd"},
        {"root", "/var/lib/containerd"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        mu_auto_free char *root = dkr_decode_containerd_root(rows[i][0]);
        assert_string_equal(root, rows[i][1]);
    }
}

static void
on_earlier(void *arg, enum dkr_outcome outcome, const char *id, const char *text)
{
    (void)text;
    mu_text_set(arg, outcome != DKR_OK ? "refused" : id != NULL ? id : "tag");
}

static struct mu_task_info *
labelled_task(const char *app, const char *image, const char *id)
{
    struct mu_task_info *task = mu_task_info_create();
    snprintf(task->id.s, sizeof(task->id.s), "%s.2c4b4a5e-6f1d-1b0c-9d3c-0d6f5a3b7e11",
             app);
    task->container.image = mu_xstrdup(image);
    mu_pairs_add(&task->labels, PLUG_LABEL_IMAGE_ID, id);
    mu_pairs_add(&task->labels, PLUG_LABEL_EARLIER_IMAGE, id);
    return task;
}

static void an_app_returns_only_to_an_image_that_it_has_run(void **state)
{
    static const struct {
        const char *app, *image, *label;
        int status; /* of the question about the recorded image; 0: none is asked */
        const char *result;
    } rows[] = {
        {"shop_web", "web", "sha256:one", 200, "sha256:own"},
        {"shop_web", "web", "sha256:one", 404, "refused"},
        {"shop_web", "web", "sha256:two", 0, "tag"},
        {"shop_web", "web", "sha256:foreign", 0, "refused"},
        {"shop_web", "other", "sha256:one", 0, "refused"},
        {"blog_web", "web", "sha256:one", 0, "refused"},
        {"blog_web", "web", "sha256:own", 0, "refused"},
    };
    struct fixture *x = *state;
    begin(x, always_short);
    /* The user builds and restarts the app, builds again, and then it crashes. */
    static const char *const starts[][2] = {{"9", "{\"Image\":\"sha256:stale\"}"},
                                            {"10", "{\"Image\":\"sha256:own\"}"},
                                            {"10", "{\"Image\":\"sha256:two\"}"}};
    for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
        struct mu_task_info *task = labelled_task("shop_web", "web", "sha256:one");
        mu_pairs_add(&task->labels, PLUG_LABEL_IMAGE_SINCE, starts[i][0]);
        dkr_earlier_note(&x->in, task, "c");
        fake_answer(fake_take(&x->host, "GET " V "/containers/c/json"), 200,
                    starts[i][1]);
        fake_turn(&x->host);
        mu_task_info_unref(task);
    }
    end(x);
    begin(x, always_short);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_task_info *task =
            labelled_task(rows[i].app, rows[i].image, rows[i].label);
        mu_auto_free char *result = NULL;
        struct dkr_call *call = NULL;
        struct dkr_earlier_search s = {
            .in = &x->in, .name = "tag", .call = &call, .cb = on_earlier, .arg = &result};
        assert_true(dkr_earlier_prepare(&s, task));
        dkr_earlier_find(&s);
        fake_answer(fake_take(&x->host, "GET " V "/images/tag/json"), 200,
                    "{\"Id\":\"sha256:two\"}");
        if (rows[i].status != 0) {
            fake_answer(fake_take(&x->host, "GET " V "/images/sha256:own/json"),
                        rows[i].status, "{}");
        }
        assert_string_equal(result, rows[i].result);
        mu_task_info_unref(task);
    }
    end(x);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(unused_images_are_removed_one_by_one_while_the_disk_is_too_full),
        TEST(the_removal_of_images_stops_when_the_disk_has_enough_free_space),
        TEST(a_refused_removal_does_not_block_the_removal_of_other_images),
        TEST(without_the_leader_a_build_stays_and_a_pulled_image_goes),
        TEST(a_build_without_a_mark_stays_if_an_app_has_run_it_by_its_tag),
        TEST(an_app_returns_only_to_an_image_that_it_has_run),
        TEST(an_image_that_was_pulled_before_a_restart_is_still_removed),
        TEST(no_image_is_removed_while_the_disk_has_enough_free_space),
        TEST(an_agent_that_pulled_nothing_does_nothing),
        TEST(the_disk_with_the_images_is_measured),
        TEST(the_directory_of_containerd_is_read_from_its_configuration),
        TEST(a_pulled_image_that_already_had_another_tag_is_not_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
