/* The volumes of a task, resolved against each other: the plan, its paths on a real disk,
 * and a launch that is cancelled meanwhile. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/launches.h"
#include "agent/driver/migration/stranded.h"
#include "agent/driver/mounts/paths.h"
#include "agent/driver/mounts/plan.h"
#include "agent/driver/secrets.h"
#include "apps/local_volume.h"
#include "base/alloc.h"
#include "base/check.h"
#include "lib/test_host.h"
#include "system/file.h"

#define RUNS "slaves/S/frameworks/F/executors/"

/* `text` is a list of CONTAINER=HOST. A '!' in front makes a volume read-only, and a '@'
 * in front of HOST stands for `root`. */
static void read_volumes(const char *text, const char *root, struct mu_volumes *out)
{
    mu_auto_free char *copy = mu_xstrdup(text);
    for (char *rest = copy; rest != NULL && rest[0] != '\0';) {
        char *host = strsep(&rest, " ");
        const char *inside = strsep(&host, "=");
        mu_auto_free char *path = host != NULL && host[0] == '@'
                                      ? mu_xasprintf("%s%s", root, host + 1)
                                      : mu_xstrdup(host);
        (void)mu_volumes_add(out, inside + (inside[0] == '!'), path, inside[0] == '!');
    }
}

static struct mu_task_info *
create_task(const char *own, const char *shared, const char *root)
{
    struct mu_task_info *t = mu_task_info_create();
    (void)snprintf(t->id.s, sizeof(t->id.s), "db.1");
    read_volumes(own, root, &t->container.volumes);
    if (shared != NULL) {
        struct mu_executor_info *e = mu_executor_info_create();
        read_volumes(shared, root, &e->container.volumes);
        t->executor = e;
    }
    return t;
}

static void assert_volumes(const struct mu_volumes *v, const char *want, const char *root)
{
    struct mu_buf text;
    mu_buf_init(&text, 4096);
    for (size_t i = 0; i < v->count; i++) {
        const char *host = v->v[i].host_path != NULL ? v->v[i].host_path : "";
        size_t skip = strncmp(host, root, strlen(root)) == 0 ? strlen(root) : 0;
        (void)mu_buf_printf(&text, "%s%s%s%s%s%s", i > 0 ? " " : "",
                            v->v[i].read_only ? "!" : "", v->v[i].container_path,
                            host[0] != '\0' ? "=" : "", skip > 0 ? "@" : "", host + skip);
    }
    assert_string_equal(mu_buf_str(&text), want);
    mu_buf_release(&text);
}

/* ---- the plan ---- */

static void relative_host_paths_lead_into_other_volumes(void **state)
{
    (void)state;
    static const struct {
        const char *own, *shared, *want;
    } cases[] = {
        {"/db=data data=/v", NULL, "/db=/v data=/v"},
        {"data=/v /db=./data/", NULL, "data=/v /db=/v"},
        {"/db=data//./sub ./data/=/v", NULL, "/db=/v/sub data=/v"},
        {"/db=database data=/v", NULL, "/db=database data=/v"},
        {"/db=b/y b=a/x a=/v", NULL, "/db=/v/x/y b=/v/x a=/v"},
        {"/db=a/b/c a/b=/w a=/v", NULL, "/db=/w/c a=/v a/b=/w"},
        {"/db=a a=/old a=/v", NULL, "/db=/v a=/old a=/v"},
        {"/data data=/v", NULL, "/data=/v data=/v"},
        {"/tmp logs /x=logs", NULL, "/tmp logs /x=logs"},
        {"!data=data data=/v", NULL, "!data=/v"},
        /* Read-only. */
        {"/db=data !data=/v", NULL, "!/db=/v !data=/v"},
        {"/db=b b=a !a=/v", NULL, "!/db=/v !b=/v !a=/v"},
        {"!/db=data data=/v", NULL, "!/db=/v data=/v"},
        /* Parents come first, and nothing else moves. */
        {"/a/b/c=/1 /z=/2 /a=/3 /a/b=/4 /ab=/5", NULL,
         "/a=/3 /a/b=/4 /a/b/c=/1 /z=/2 /ab=/5"},
        /* A directory brings the volumes in it along. */
        {"!/all=. data=/v", NULL, "!/all=@/tasks/db.1 !/all/data=/v data=/v"},
        {"/db=data data/wal=/w data=/v", NULL, "/db=/v /db/wal=/w data=/v data/wal=/w"},
        {"/all=. /all/data=/w data=/v", NULL, "/all=@/tasks/db.1 /all/data=/w data=/v"},
        /* Task groups. */
        {"data=../../data/sub", "data=/v", "data=/v/sub"},
        {"/b=p/x p=../../volumes/p", "", "/b=../../volumes/p/x p=../../volumes/p"},
        {"/db=data", "data=/v", "/db=data"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_task_info *t = create_task(cases[i].own, cases[i].shared, "/box");
        struct mount_plan plan;
        struct mu_volumes got = {0};
        assert_int_equal(mount_plan_make(t, "/box/tasks/db.1", &plan, NULL), 0);
        mount_plan_list(&plan, &got);
        assert_volumes(&got, cases[i].want, "/box");
        mu_volumes_release(&got);
        mount_plan_release(&plan);
        mu_task_info_unref(t);
    }
}

static void paths_that_leave_or_circle_are_refused(void **state)
{
    (void)state;
    static const struct {
        const char *own, *shared, *want;
    } cases[] = {
        {"/db=data/../../other data=/v", NULL, "leaves the sandbox"},
        {"/db=..", NULL, "leaves the sandbox"},
        {"/db=../../data", NULL, "leaves the sandbox"},
        {"/db=../../../data", "", "leaves the sandbox"},
        {"/db=../../data/..", "data=/v", "leaves the sandbox"},
        {"a=b/x b=a/y", NULL, "back to this one"},
        {"=/v", NULL, "no container path"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_task_info *t = create_task(cases[i].own, cases[i].shared, "");
        struct mount_plan plan;
        struct mu_error err;
        assert_int_equal(mount_plan_make(t, "/box/tasks/db.1", &plan, &err),
                         MU_E_INVALID);
        assert_non_null(strstr(err.text, cases[i].want));
        mount_plan_release(&plan);
        mu_task_info_unref(t);
    }
}

static void volumes_that_multiply_meet_the_limit(void **state)
{
    (void)state;
    struct mu_task_info *t = create_task("", NULL, "");
    for (int i = 0; i < 40; i++) {
        mu_auto_free char *outer = mu_xasprintf("/%d", i);
        (void)mu_volumes_add(&t->container.volumes, outer, ".", false);
        (void)mu_volumes_add(&t->container.volumes, outer + 1, "/v", false);
    }
    struct mount_plan plan;
    assert_int_equal(mount_plan_make(t, "/box", &plan, NULL), MU_E_LIMIT);
    mount_plan_release(&plan);
    mu_task_info_unref(t);
}

/* ---- the disk ---- */

static int setup(void **state)
{
    *state = test_host_open();
    return 0;
}

static int teardown(void **state)
{
    test_host_close(*state);
    return 0;
}

/* Create a directory, and in it a link if `target` is given, or else a file. */
static void
put(const struct test_host *th, const char *dir, const char *name, const char *target)
{
    mu_auto_free char *full = mu_xasprintf("%s/%s", th->work_dir, dir);
    mu_auto_free char *path = mu_xasprintf("%s/%s", full, name != NULL ? name : "");
    assert_int_equal(file_make_dirs(full, 0755, NULL), 0);
    if (name != NULL) {
        assert_int_equal(
            target != NULL ? symlink(target, path) : mknod(path, S_IFREG | 0644, 0), 0);
    }
}

static bool is_there(const struct test_host *th, const char *path)
{
    mu_auto_free char *full = mu_xasprintf("%s/%s", th->work_dir, path);
    return access(full, F_OK) == 0;
}

/* Write the host path of each subpath as VOLUME|BELOW. */
static void mark_subpaths(struct mu_task_info *t)
{
    for (size_t i = 0; i < t->container.volumes.count; i++) {
        const struct mu_pair *subpath = mu_task_subpath(t, i);
        char *path = t->container.volumes.v[i].host_path;
        if (subpath != NULL) {
            mu_auto_free char *joined =
                mu_xasprintf("%s/%s", subpath->key, subpath->value);
            assert_string_equal(path, joined);
            path[strlen(subpath->key)] = '|';
        }
    }
}

static void links_stay_in_their_volume_or_sandbox(void **state)
{
    struct test_host *th = *state;
    put(th, "outside", NULL, NULL);
    put(th, "v/real", "file", NULL);
    put(th, "v", "near", "real");
    put(th, "v", "up", "../outside");
    put(th, "v", "nowhere", "../outside/new");
    put(th, "box/v1", NULL, NULL);
    put(th, "box", "current", "v1");
    put(th, "box", "up", "../outside");
    static const struct {
        const char *own, *want, *error;
    } cases[] = {
        {"/db=data/a/b data=@/v", "/db=@/v|a/b data=@/v", NULL},
        {"/db=data/near/file data=@/v", "/db=@/v|real/file data=@/v", NULL},
        {"/db=@///v////up", "/db=@///v////up", NULL},
        {"/db=data///a///b data=@///v", "/db=@///v|a/b data=@///v", NULL},
        {"/db=current/new", "/db=v1/new", NULL},
        {"!/all=. data=@/v", "!/all=@/box !/all/data=@/v data=@/v", NULL},
        {"/db/wal=@/outside !/db=data data=@/v", "!/db=@/v /db/wal=@/outside data=@/v",
         NULL},
        {"/db=data/up data=@/v", NULL, "link that leads out of its volume"},
        {"/db=data/up/new data=@/v", NULL, "link that leads out of its volume"},
        {"/db=data/nowhere data=@/v", NULL, "link that leads out of its volume"},
        {"/db=up/new", NULL, "link that leads out of the sandbox"},
        {"/db=data/new !data=@/v", NULL, "read-only: No such file"},
        {"/db=data/new data=@/missing", NULL, "No such file"},
    };
    mu_auto_free char *sandbox = mu_xasprintf("%s/box", th->work_dir);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_task_info *t = create_task(cases[i].own, NULL, th->work_dir);
        struct mu_error err;
        int rc = mount_paths_resolve(t, sandbox, &err);
        assert_int_equal(rc < 0, cases[i].error != NULL);
        if (cases[i].error == NULL) {
            mark_subpaths(t);
            assert_volumes(&t->container.volumes, cases[i].want, th->work_dir);
        } else {
            assert_non_null(strstr(err.text, cases[i].error));
        }
        mu_task_info_unref(t);
    }
    assert_true(is_there(th, "v/a/b") && is_there(th, "box/data") &&
                is_there(th, "v/wal"));
    assert_false(is_there(th, "outside/new") || is_there(th, "v/new"));

    /* The engine fills an empty volume and creates its mount points, unless it is
     * read-only. */
    mu_auto_free char *empty = mu_xasprintf("%s/empty", th->work_dir);
    assert_int_equal(mkdir(empty, 0755), 0);
    for (int is_read_only = 0; is_read_only <= 1; is_read_only++) {
        struct mu_task_info *t =
            create_task("/site=@/empty /site/in=@/v", NULL, th->work_dir);
        t->container.volumes.v[0].read_only = is_read_only;
        mu_strings_add(&t->own_volumes, empty);
        mu_pairs_add(&t->labels, PLUG_LABEL_FILLS, "\n/site\n");
        assert_int_equal(mount_paths_resolve(t, sandbox, NULL), 0);
        assert_int_equal(is_there(th, "empty/in"), is_read_only);
        mu_task_info_unref(t);
    }
}

/* ---- stranded data ---- */

static void note(struct stranded *s, const char *run, const struct mu_task_info *t)
{
    /* The journal was written in another work_dir. */
    mu_auto_free char *sandbox = mu_xasprintf("/moved/" RUNS "%s", run);
    stranded_note(
        s, &(struct agent_record){.type = t != NULL ? AGENT_REC_TASK : AGENT_REC_FORGET,
                                  .task = t,
                                  .sandbox = sandbox});
}

static bool is_held(const struct test_host *th, const struct stranded *s, const char *run)
{
    mu_auto_free char *sandbox = mu_xasprintf("%s/" RUNS "%s", th->work_dir, run);
    return stranded_check(s, sandbox, NULL) == -EBUSY;
}

static void only_sandboxes_with_stranded_files_are_held(void **state)
{
    struct test_host *th = *state;
    put(th, "meta", NULL, NULL);
    put(th, RUNS "db.1/runs/1/data", NULL, NULL);
    put(th, RUNS "db.2/runs/1/data/base", "table", NULL);
    put(th, RUNS "db.3/runs/1/data/empty", NULL, NULL);
    put(th, RUNS "db.4/runs/1/data", "fetched", NULL);
    put(th, RUNS "db.5/runs/1", "data", th->work_dir);
    put(th, RUNS "db.x.1/runs/1/data", "own", NULL);
    put(th, RUNS "pod/runs/1/data", "table", NULL);
    struct mu_task_info *fetched = create_task("/db=data data=/v", NULL, "");
    struct mu_task_info *old = create_task("/db=data data=/v", NULL, "");
    struct mu_task_info *member = create_task("/db=../../data", "data=/v", "");
    mu_auto_free char *sandbox = mu_xasprintf("%s/" RUNS "db.4/runs/1", th->work_dir);
    assert_int_equal(mount_paths_resolve(fetched, sandbox, NULL), 0);
    /* The second start has a journal that has forgotten all definitions. */
    for (int start = 1; start <= 2; start++) {
        struct stranded *s = stranded_create(th->host, th->work_dir);
        static const char *const ended[] = {"db.2/runs/1", "db.3/runs/1", "db.4/runs/1",
                                            "db.5/runs/1", "db.x.1/runs/1"};
        for (size_t i = 0; i < MU_COUNT_OF(ended); i++) {
            note(s, ended[i], NULL);
        }
        note(s, "db.1/runs/1", start == 1 ? old : NULL);
        note(s, "pod/runs/1/tasks/db.1", start == 1 ? member : NULL);
        stranded_survey(s);
        if (start == 1) {
            put(th, RUNS "db.1/runs/1/data", "written-later", NULL);
        }
        assert_true(is_held(th, s, "db.1/runs/1") && is_held(th, s, "pod/runs/1"));
        for (size_t i = 0; i < MU_COUNT_OF(ended); i++) {
            assert_int_equal(is_held(th, s, ended[i]), i == 0);
        }
        stranded_destroy(s);
    }
    mu_task_info_unref(fetched);
    mu_task_info_unref(old);
    mu_task_info_unref(member);
}

/* ---- launches ---- */

struct seen {
    bool is_answered;
    int status, launches;
};

static int refuse_launch(void *instance,
                         const struct mu_container_spec *spec,
                         mu_launched_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    (void)cb;
    (void)arg;
    ((struct seen *)instance)->launches++;
    assert_volumes(&spec->task->container.volumes, "/db=/v data=/v", "/box");
    return mu_fail(err, -EIO, "refused");
}

static void on_answer(void *arg, struct agent_event *ev)
{
    struct seen *seen = arg;
    seen->is_answered = true;
    seen->status = ev->status;
}

static void a_cancelled_launch_never_reaches_the_containerizer(void **state)
{
    struct test_host *th = *state;
    static const struct mu_containerizer_ops ops = {.launch = refuse_launch};
    struct mu_task_info *t = create_task("/db=data data=/v", NULL, "");
    const struct agent_effect fx = {
        .container_id = {"c"}, .task = t, .sandbox = th->work_dir};
    for (int cancel = 0; cancel < 3; cancel++) {
        struct seen seen = {0};
        const struct agent_containerizer by = {.ops = &ops, .instance = &seen};
        struct launches *l =
            launches_create(th->host, th->work_dir, NULL, NULL, NULL, on_answer, &seen);
        launches_begin(l, &by, &fx);
        if (cancel > 0) {
            launches_cancel(l, cancel == 1 ? &fx.container_id : NULL);
        }
        assert_true(test_host_run_until(th, &seen.is_answered, TEST_LIMIT_MS));
        assert_int_equal(seen.launches, cancel == 0);
        assert_int_equal(seen.status, cancel == 0 ? -EIO : -ECANCELED);
        launches_destroy(l);
    }
    assert_volumes(&t->container.volumes, "/db=data data=/v", "/box");
    mu_task_info_unref(t);
}

struct vault {
    mu_secrets_cb cb; /* NULL: nobody waits */
    void *cb_arg;
};

static void *
ask_vault(void *arg, const struct mu_task_info *t, mu_secrets_cb cb, void *cb_arg)
{
    assert_string_equal(mu_pairs_get(&t->secret_versions, "shop/db"), "7");
    *(struct vault *)arg = (struct vault){cb, cb_arg};
    return arg;
}

static void cancel_vault(void *arg, void *request)
{
    assert_ptr_equal(arg, request);
    ((struct vault *)arg)->cb = NULL;
}

static int launch_with_secrets(void *instance,
                               const struct mu_container_spec *spec,
                               mu_launched_cb cb,
                               void *arg,
                               struct mu_error *err)
{
    (void)cb, (void)arg;
    const struct mu_task_info *t = spec->task;
    char text[8];
    ((struct seen *)instance)->launches++;
    assert_string_equal(mu_pairs_get(spec->env, "PASSWORD"), "pw");
    const char *copies[] = {t->container.volumes.v[0].host_path, t->files.v[1].path};
    for (size_t i = 0; i < MU_COUNT_OF(copies); i++) {
        assert_true(file_read_start(copies[i], text, sizeof(text)) >= 0);
        assert_string_equal(text, "pw\n");
    }
    /* This is how a restarted agent finds the value. */
    struct mu_pairs env = {0};
    const struct secret_places at = {NULL, spec->agent_label, "c", &t->secret_versions};
    assert_int_equal(secrets_add(&at, &t->secret_env, &env, err), 0);
    assert_true(mu_pairs_equal(&env, spec->env));
    mu_pairs_release(&env);
    return mu_fail(err, -EIO, "refused");
}

static void a_launch_waits_for_its_stored_secrets(void **state)
{
    struct test_host *th = *state;
    static const struct mu_containerizer_ops ops = {.launch = launch_with_secrets};
    enum { ANSWERED, REFUSED, OTHER_VALUE, KILLED, NO_SOURCE, STOPPED };
    const int results[] = {-EIO,       -EACCES,          MU_E_NOT_FOUND,
                           -ECANCELED, MU_E_UNSUPPORTED, 0};
    struct mu_task_info *t = mu_task_info_create();
    mu_pairs_add(&t->secret_versions, "shop/db", "7");
    mu_pairs_add(&t->secret_env, "PASSWORD", "shop/db");
    (void)mu_files_add(&t->files, MU_FILE_SECRET, "/key", "shop/db");
    (void)mu_files_add(&t->files, MU_FILE_PULL_CONFIG, NULL, "shop/db");
    const struct agent_effect fx = {
        .container_id = {"c"}, .task = t, .sandbox = th->work_dir};
    mu_auto_free char *copies = mu_xasprintf("%s/task_files/c", th->work_dir);
    for (int how = ANSWERED; how <= STOPPED; how++) {
        struct seen seen = {0};
        struct vault vault = {0};
        struct mu_pairs values = {0};
        MU_AUTO_BUF(doing, 100);
        const struct mu_secret_source source = {sizeof(source), &vault, ask_vault,
                                                cancel_vault};
        const struct agent_containerizer by = {.ops = &ops, .instance = &seen};
        struct launches *l =
            launches_create(th->host, th->work_dir, NULL, NULL,
                            how == NO_SOURCE ? NULL : &source, on_answer, &seen);
        launches_begin(l, &by, &fx);
        (void)launches_look(l, &fx.container_id, &(uint64_t){0}, &doing);
        assert_string_equal(
            mu_buf_str(&doing),
            how == NO_SOURCE ? "" : "asking the leading master for its secrets");
        mu_pairs_add(&values, how == OTHER_VALUE ? "other" : "shop/db", "cHcK");
        if (how <= OTHER_VALUE) {
            vault.cb(vault.cb_arg, how == REFUSED ? -EACCES : 0, "no", &values);
        } else if (how == KILLED) {
            launches_cancel(l, &fx.container_id);
        } else if (how == STOPPED) {
            launches_lose_resolver(l);
            launches_begin(l, &by, &fx);
        }
        mu_pairs_release(&values);
        assert_true(how <= OTHER_VALUE || vault.cb == NULL);
        assert_false(how > REFUSED && seen.is_answered);
        assert_true(how == STOPPED ||
                    test_host_run_until(th, &seen.is_answered, TEST_LIMIT_MS));
        assert_int_equal(seen.launches, how == ANSWERED);
        assert_int_equal(seen.status, results[how]);
        assert_int_equal(access(copies, F_OK), -1);
        launches_destroy(l);
    }
    mu_task_info_unref(t);
}

struct accepted {
    bool is_set;
    mu_launched_cb cb;
    void *arg;
};

static int accept_launch(void *instance,
                         const struct mu_container_spec *spec,
                         mu_launched_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    (void)spec;
    (void)err;
    *(struct accepted *)instance = (struct accepted){true, cb, arg};
    return 0;
}

/* A framework can send entries that no definition would be allowed to have. */
static void no_link_of_files_is_followed_or_mounted(void **state)
{
    const struct test_host *th = *state;
    const struct {
        uint32_t kind;
        const char *path;
        int result;
    } cases[] = {
        {MU_FILE_TEXT, "/d/file", 0},           {MU_FILE_TEXT, "/d/link/file", -ENOTDIR},
        {MU_FILE_FOLDER, "/d/link", -ENOTDIR},  {MU_FILE_TEXT, "/d/../file", -EINVAL},
        {MU_FILE_LINK, "/alone", MU_E_INVALID}, {MU_FILE_LINK, "/d", MU_E_INVALID},
        {MU_FILE_LINK, "sandbox", MU_E_INVALID}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_error err;
        struct mu_task_info *t = mu_task_info_create();
        const struct secret_places at = {NULL, th->work_dir, "c", &t->secret_versions};
        (void)mu_files_add(&t->files, MU_FILE_FOLDER, "/d", "");
        (void)mu_files_add(&t->files, MU_FILE_LINK, "/d/link", th->work_dir);
        (void)mu_files_add(&t->files, cases[i].kind, cases[i].path, th->work_dir);
        assert_int_equal(secrets_provide(&at, NULL, th->work_dir, t, &err),
                         cases[i].result);
        assert_int_equal(t->container.volumes.count, 1);
        secrets_remove(th->work_dir, "c");
        mu_task_info_unref(t);
    }
}

static void a_stopping_agent_leaves_the_files_to_a_starting_container(void **state)
{
    struct test_host *th = *state;
    static const struct mu_containerizer_ops ops = {.launch = accept_launch};
    struct mu_task_info *t = mu_task_info_create();
    (void)mu_files_add(&t->files, MU_FILE_TEXT, "/conf", "text");
    const struct agent_effect fx = {
        .container_id = {"c"}, .task = t, .sandbox = th->work_dir};
    mu_auto_free char *copy = mu_xasprintf("%s/task_files/c/0", th->work_dir);
    for (int stops = 0; stops < 2; stops++) {
        struct seen seen = {0};
        struct accepted got = {0};
        const struct agent_containerizer by = {.ops = &ops, .instance = &got};
        struct launches *l =
            launches_create(th->host, th->work_dir, NULL, NULL, NULL, on_answer, &seen);
        launches_begin(l, &by, &fx);
        assert_true(test_host_run_until(th, &got.is_set, TEST_LIMIT_MS));
        if (stops) {
            launches_cancel(l, NULL);
        }
        got.cb(got.arg, -ECANCELED, "cancelled", NULL);
        assert_int_equal(access(copy, F_OK) == 0, stops);
        launches_destroy(l);
    }
    mu_task_info_unref(t);
}

#define ON_DISK(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(relative_host_paths_lead_into_other_volumes),
        cmocka_unit_test(paths_that_leave_or_circle_are_refused),
        cmocka_unit_test(volumes_that_multiply_meet_the_limit),
        ON_DISK(links_stay_in_their_volume_or_sandbox),
        ON_DISK(only_sandboxes_with_stranded_files_are_held),
        ON_DISK(a_cancelled_launch_never_reaches_the_containerizer),
        ON_DISK(a_launch_waits_for_its_stored_secrets),
        ON_DISK(a_stopping_agent_leaves_the_files_to_a_starting_container),
        ON_DISK(no_link_of_files_is_followed_or_mounted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
