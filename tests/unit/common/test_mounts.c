/* Each kind of mount, and what each consumer of the model makes of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/app_failover.h"
#include "apps/backups/gaps.h"
#include "apps/compose/conventions.h"
#include "apps/mounts/mounts.h"
#include "base/hash.h"
#include "codec_field.h"
#include "kit/alloc.h"
#include "removal.h"
#include "rights/harmless.h"

#define PIN "host-srv-0a1b2c3d"
#define VOLUME "type=volume,target=/m"

static void add_disk(struct mu_app *app, const char *name, int64_t size_mb)
{
    struct mu_persistent_volume *d = mu_app_add_disk(app);
    mu_text_set(&d->container_path, name);
    d->size_milli = size_mb * 1000;
}

/* `form` is "dir" or "file", and `label` is "KIND PATH". */
static void add_relative_path(struct mu_app *app, const char *form, const char *label)
{
    mu_auto_free char *whole = mu_xasprintf("%s:%s", form, strchr(label, ' ') + 1);
    mu_auto_free char *name =
        mu_xasprintf("%s-x-%08x", form, mu_crc32c(0, whole, strlen(whole)));
    add_disk(app, name, 64);
    mu_pairs_add(&app->labels, PLUG_LABEL_PATH "00000000", label);
    (void)mu_volumes_add(&app->volumes, "/m", name, label[0] == 'f');
}

/* Any key that this function does not know is a Docker parameter. */
static struct mu_app *app_with(const char *key, const char *value)
{
    struct mu_app *app = mu_app_create();
    mu_text_set(&app->id, "/shop/web");
    mu_text_set(&app->image, "web");
    app->has_container = true;
    app->container_type = MU_CONTAINER_DOCKER;
    app->network_mode = MU_APP_NET_BRIDGE;
    if (strcmp(key, "RW") == 0 || strcmp(key, "RO") == 0) {
        (void)mu_volumes_add(&app->volumes, "/m", value, key[1] == 'O');
    } else if (strcmp(key, "own") == 0) {
        add_disk(app, "data", 16);
        (void)mu_volumes_add(&app->volumes, "/m", "data", value[1] == 'O');
    } else if (strcmp(key, "borrowed") == 0) {
        mu_pairs_add(&app->borrows, "data", "/shop/volumes data");
        (void)mu_volumes_add(&app->volumes, "/m", "data/.", value[1] == 'O');
    } else if (strcmp(key, "dir") == 0 || strcmp(key, "file") == 0) {
        add_relative_path(app, key, value);
    } else if (strcmp(key, "pin") == 0) {
        add_disk(app, PIN, PLUG_PIN_MB);
    } else if (strcmp(key, "borrowed pin") == 0) {
        mu_pairs_add(&app->borrows, PIN, "/shop/volumes " PIN);
    } else if (strcmp(key, "external") == 0) {
        mu_text_set(&mu_external_volumes_add(&app->externals)->container_path, "/m");
    } else if (strcmp(key, "temporary") == 0) {
        mu_pairs_add(&app->labels, PLUG_LABEL_PRIVATE, "true");
        mu_pairs_add(&app->parameters, "mount", VOLUME);
    } else {
        mu_pairs_add(&app->parameters, key, value);
    }
    return app;
}

static void note_gap(void *arg, const struct plug_gap *gap)
{
    (void)gap;
    *(bool *)arg = true;
}

static void print_harm(void *arg, const struct plug_harm *harm)
{
    (void)mu_buf_puts(arg, harm->setting != NULL ? harm->setting : "admin");
}

static bool is_kept_by_removal(const struct mu_app *app)
{
    static char id[] = "/shop";
    static const struct prj_project project = {.id = id};
    struct prj_plan plan = {0};
    prj_name_foreign_data(&project, app, &plan);
    bool is_kept = plan.kept.count > 0;
    prj_plan_release(&plan);
    return is_kept;
}

/* One letter for each answer that is yes:
 *   F  gets quickFailover        A  may autoscale       R  may be rebalanced
 *   G  is a gap in the backup    D  has data to guard   S  instances share it
 *   K  the removal of its project says that it is kept */
static void ask_consumers(const struct mu_app *app, struct mu_buf *out)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    struct asc_policy policy;
    struct mu_error err;
    bool is_gap = false;
    plug_gaps_each(app, "", note_gap, &is_gap);
    const bool answers[] = {
        plug_quick_suits(app),
        asc_policy_decode(app, "{\"max\":3,\"cpuPercent\":50}", &policy, &err) == 0,
        plug_has_free_place(app) && app->externals.count == 0 &&
            !plug_has_mount(app, plug_mount_needs_its_host),
        is_gap,
        plug_has_mount(app, plug_mount_keeps_data),
        mounts.count > 0 && mounts.v[0].is_shared,
        is_kept_by_removal(app),
    };
    for (size_t i = 0; i < MU_COUNT_OF(answers); i++) {
        (void)mu_buf_printf(out, "%c", answers[i] ? "FARGDSK"[i] : '.');
    }
}

static const struct {
    const char *key, *value;
    enum plug_mount_kind kind;
    const char *answers;
    const char *approval; /* that a deployer needs. NULL: the whole parameter */
} rows[] = {
    {"own", "RW", PLUG_MOUNT_DATA, "....D..", ""},
    {"own", "RO", PLUG_MOUNT_DATA, ".......", ""},
    {"borrowed", "RW", PLUG_MOUNT_DATA, "...GDS.", ""},
    {"borrowed", "RO", PLUG_MOUNT_DATA, ".....S.", ""},
    {"dir", "data ./pg", PLUG_MOUNT_DATA, "....D..", ""},
    {"dir", "files ./site", PLUG_MOUNT_PROJECT_FILES, ".......", ""},
    {"file", "files ./geo.db", PLUG_MOUNT_PROJECT_FILES, ".......", ""},
    {"pin", "", PLUG_MOUNT_PIN, ".......", ""},
    {"borrowed pin", "", PLUG_MOUNT_PIN, ".....S.", ""},
    {"external", "", PLUG_MOUNT_EXTERNAL, "...GDSK", "admin"},
    {"RW", "/srv", PLUG_MOUNT_HOST_PATH, "...GDSK", "volumes=/srv"},
    {"RO", "/srv", PLUG_MOUNT_HOST_PATH, "FAR..SK", "volumes=/srv:ro"},
    {"--v", "/srv:/m", PLUG_MOUNT_HOST_PATH, "...GDSK", NULL},
    {"mount", "type=bind,src=/srv,dst=/m,ro=T", PLUG_MOUNT_HOST_PATH, "FAR..SK", NULL},
    {"RW", "/run/docker.sock", PLUG_MOUNT_SYSTEM, ".....S.", "volumes=/run/docker.sock"},
    {"RO", "/etc/localtime", PLUG_MOUNT_SYSTEM, "FAR..S.", ""},
    {"mount", VOLUME ",source=a", PLUG_MOUNT_ENGINE_VOLUME, "...GDSK", "volumes=a"},
    {"mount", VOLUME ",source=a,readonly", PLUG_MOUNT_ENGINE_VOLUME, ".A...SK",
     "volumes=a:ro"},
    {"mount", VOLUME ",source=a,readonly=0", PLUG_MOUNT_ENGINE_VOLUME, "...GDSK",
     "volumes=a"},
    {"mount", VOLUME ",source=a,\"volume-opt=o=bind,ro\"", PLUG_MOUNT_ENGINE_VOLUME,
     "...GDSK", "driver_opts=a,\"volume-opt=o=bind,ro\""},
    {"mount", "source=a,target=/m", PLUG_MOUNT_ENGINE_VOLUME, "...GDSK", NULL},
    {"volume", "ro:/m", PLUG_MOUNT_ENGINE_VOLUME, "...GDSK", NULL},
    {"volumes-from", "other:ro", PLUG_MOUNT_ENGINE_VOLUME, ".A...SK", NULL},
    {"mount", VOLUME, PLUG_MOUNT_ANONYMOUS, ".A.G...", ""},
    {"mount", VOLUME ",volume-opt=device=/", PLUG_MOUNT_ANONYMOUS, ".A.G...", NULL},
    {"mount", VOLUME ",volume-driver=nfs", PLUG_MOUNT_ANONYMOUS, ".A.G...", NULL},
    {"RW", "cache", PLUG_MOUNT_SANDBOX, ".A.G...", ""},
    {"temporary", "", PLUG_MOUNT_SCRATCH, "FAR....", ""},
    {"tmpfs", "/m:size=1m", PLUG_MOUNT_SCRATCH, "FAR....", ""},
    {"mount", "type=tmpfs,target=/m", PLUG_MOUNT_SCRATCH, "FAR....", NULL},
    {"RW", "a/../../b", PLUG_MOUNT_UNKNOWN, "...GDSK", "admin"},
    {"tmpfs", "/m:rbind", PLUG_MOUNT_UNKNOWN, "...GDSK", NULL},
    {"mount", VOLUME ",Source=a", PLUG_MOUNT_UNKNOWN, "...GDSK", NULL},
    {"mount", VOLUME ",source=a,src=b", PLUG_MOUNT_UNKNOWN, "...GDSK",
     "driver_opts=a,src=b"},
    {"mount", VOLUME ",source=a,ro,readonly=0", PLUG_MOUNT_UNKNOWN, "...GDSK",
     "driver_opts=a,ro,readonly=0"},
    {"mount", VOLUME ",\"readonly\"source=a", PLUG_MOUNT_UNKNOWN, "...GDSK", NULL},
    {"mount", VOLUME "\nsource=a", PLUG_MOUNT_UNKNOWN, "...GDSK", NULL},
    {"mount", "type=image,source=a,target=/m,readonly", PLUG_MOUNT_UNKNOWN, "...GDSK",
     NULL},
    {"mount", "", PLUG_MOUNT_UNKNOWN, "...GDSK", NULL},
};

static void each_consumer_agrees_on_each_kind(void **state)
{
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const char *key = rows[i].key, *value = rows[i].value;
        struct mu_app *app = app_with(key, value);
        PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
        assert_int_equal(mounts.count, 1);

        MU_AUTO_BUF(seen, 1000);
        (void)mu_buf_printf(&seen, "%s %s: %d ", key, value, mounts.v[0].kind);
        ask_consumers(app, &seen);
        plug_harms_find(app, &(struct plug_harm_reader){print_harm, &seen});

        mu_auto_free char *whole =
            mu_xasprintf("parameter=%s=%s", key + strspn(key, "-"), value);
        mu_auto_free char *expected =
            mu_xasprintf("%s %s: %d %s%s", key, value, rows[i].kind, rows[i].answers,
                         rows[i].approval != NULL ? rows[i].approval : whole);
        assert_string_equal(mu_buf_str(&seen), expected);
        mu_app_unref(app);
    }
}

static void a_blob_restricts_nothing(void **state)
{
    (void)state;
    struct mu_app *app = app_with("workdir", "/m");
    (void)mu_files_add(&app->files, MU_FILE_BLOB, "/m",
                       "localhost:5052/shop/web@sha256:0");
    mu_pairs_add(&app->labels, PLUG_LABEL_PATH "00000000", "files ./site");
    MU_AUTO_BUF(seen, 1000);
    ask_consumers(app, &seen);
    plug_harms_find(app, &(struct plug_harm_reader){print_harm, &seen});
    assert_string_equal(mu_buf_str(&seen), "FAR....");
    mu_app_unref(app);
}

static void system_files_do_not_slow_the_failover_of_a_service(void **state)
{
    (void)state;
    static const struct {
        const char *path;
        bool is_quick;
    } paths[] = {{"/etc/localtime", true},   {"/var/run/docker.sock", true},
                 {"/sys/fs", true},          {"/dev/sdb", false},
                 {"/run/postgresql", false}, {"/srv/a.sock.d", false}};
    for (size_t i = 0; i < MU_COUNT_OF(paths); i++) {
        struct mu_app *app = app_with("RW", paths[i].path);
        assert_false(plug_quick_suits(app));
        mu_pairs_add(&app->labels, PLUG_LABEL_PRIVATE, "true");
        assert_int_equal(plug_quick_suits(app), paths[i].is_quick);
        mu_app_unref(app);
    }
}

static void a_volume_is_listed_at_each_of_its_paths(void **state)
{
    (void)state;
    struct mu_app *app = app_with("borrowed", "RO");
    (void)mu_volumes_add(&app->volumes, "/n", "./data/uploads", false);
    add_relative_path(app, "file", "both-text ./users.txt");
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    MU_AUTO_BUF(seen, 1000);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        (void)mu_buf_printf(&seen, "%s|%s|%s|%s ", m->target, m->owner, m->subpath,
                            m->project_path);
    }
    assert_string_equal(mu_buf_str(&seen), "/m|/shop/volumes|| /n|/shop/volumes|uploads| "
                                           "/m|/shop/web||./users.txt ");
    mu_app_unref(app);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_consumer_agrees_on_each_kind),
        cmocka_unit_test(a_blob_restricts_nothing),
        cmocka_unit_test(system_files_do_not_slow_the_failover_of_a_service),
        cmocka_unit_test(a_volume_is_listed_at_each_of_its_paths),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
