/* The store of images with a real loop and real directories. Small scripts stand in for
 * muster-image and skopeo. The scripts record each call in the file `log`. A file
 * `fail.STEP` or `hang.STEP` in their directory makes that step fail or hang. */
#include "kit.h"

#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "images/images.h"
#include "instance.h"

#define A16 "aaaaaaaaaaaaaaaa"
#define B16 "bbbbbbbbbbbbbbbb"
/* The SHA-256 of the manifest and of the configuration that the script writes. The store
 * verifies both. The scripts report the same digests for every image name. */
#define MANIFEST "5626a9a270a8c9d84d86598402562aa32ccb166532a8bb8396fc2fe791098cfe"
#define CONFIG "f6a2f17f917a7c271a302f5c211d5812f2cb5b3f993361ce3c9aaff28e50b25a"
#define ARCHIVE B16 B16 B16 B16

/* The shell function `step` records a call, and then fails or hangs if the test has asked
 * for that. A step that hangs has a child process, which must also end when the pull is
 * cancelled. */
static const char common[] =
    "#!/bin/sh\n"
    "dir=$(dirname \"$0\")\n"
    "step() {\n"
    "  echo \"$1\" >>\"$dir/log\"\n"
    "  if [ -e \"$dir/fail.$1\" ]; then cat \"$dir/fail.$1\" >&2; exit 1; fi\n"
    "  if [ -e \"$dir/hang.$1\" ]; then sleep 1000 & echo $! >\"$dir/pid\"; wait; fi\n"
    "}\n";
/* It has the same steps under both names, but only skopeo copies the archive. */
static const char program[] =
    "case \"$*\" in\n"
    "unpack*)\n"
    "  step unpack\n"
    "  mkdir $3\n"
    "  echo hello >$3/file;;\n"
    "resolve*|*inspect*)\n"
    "  cat auth.json >>\"$dir/logins\"; echo >>\"$dir/logins\"\n"
    "  step inspect\n"
    "  echo sha256:" A16 A16 A16 A16 ";;\n"
    "describe*|*copy*)\n"
    "  step copy\n"
    "  mkdir -p layout/blobs/sha256\n"
    "  echo '{\"manifests\":[{\"digest\":\"sha256:" MANIFEST "\"}]}' "
    ">layout/index.json\n"
    "  echo '{\"config\":{\"digest\":\"sha256:" CONFIG "\"},"
    "\"layers\":[{\"digest\":\"sha256:" ARCHIVE "\"}]}' "
    ">layout/blobs/sha256/" MANIFEST "\n"
    "  echo '{\"config\":{\"Cmd\":[\"sh\"],\"User\":\"u\"},"
    "\"rootfs\":{\"diff_ids\":[\"sha256:" ARCHIVE "\"]}}' >layout/blobs/sha256/" CONFIG
    "\n"
    "  archive=layout/blobs/sha256/" ARCHIVE "\n"
    "  [ $1 = describe ] || [ -e $archive ] || echo tar >$archive;;\n"
    "esac\n";

struct fixture {
    struct kit *k;
    struct nat_images *s;
    char *bin, *work_dir;
};

struct answer {
    bool done;
    int status;
    char text[1200], rootfs[400], cmd[32], user[32];
};

/* ---- files ---- */

static char *path_of(const struct fixture *x, const char *name)
{
    return mu_xasprintf("%s/%s", x->bin, name);
}

static void write_text(const struct fixture *x,
                       const char *name,
                       const char *first,
                       const char *second)
{
    mu_auto_free char *path = path_of(x, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fprintf(f, "%s%s", first, second) >= 0);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(chmod(path, 0755), 0);
}

static void remove_text(const struct fixture *x, const char *name)
{
    mu_auto_free char *path = path_of(x, name);
    assert_int_equal(unlink(path), 0);
}

/* The content of a file, "" if it does not exist. Valid until the next call. */
static const char *read_text(const struct fixture *x, const char *name)
{
    static char text[4096];
    mu_auto_free char *path = path_of(x, name);
    FILE *f = fopen(path, "r");
    size_t len = f == NULL ? 0 : fread(text, 1, sizeof(text) - 1, f);
    text[len] = '\0';
    if (f != NULL) {
        assert_int_equal(fclose(f), 0);
    }
    return text;
}

/* The steps since the last call, as "inspect copy unpack ". */
static const char *take_log(const struct fixture *x)
{
    static char log[4096];
    snprintf(log, sizeof(log), "%s", read_text(x, "log"));
    for (char *at = log; *at != '\0'; at++) {
        *at = *at == '\n' ? ' ' : *at;
    }
    write_text(x, "log", "", "");
    return log;
}

/* ---- the store ---- */

static void begin(struct fixture *x)
{
    x->k = kit_open("posix", x->work_dir, NULL);
    struct nat_instance *n = x->k->instance;
    x->s = n->images;
    n->etc_dir = x->bin;
    (void)snprintf(n->image_program, sizeof(n->image_program), "%s/muster-image", x->bin);
}

static void recover(struct fixture *x)
{
    kit_recover(x->k, NULL, 0, true);
}

static int setup(void **state)
{
    struct fixture *x = MU_NEW(struct fixture);
    char dir[] = "/tmp/muster-images-XXXXXX";
    assert_non_null(mkdtemp(dir));
    x->bin = mu_xasprintf("%s/bin", dir);
    x->work_dir = mu_xasprintf("%s/work", dir);
    assert_int_equal(mkdir(x->bin, 0755), 0);
    assert_int_equal(mkdir(x->work_dir, 0755), 0);
    write_text(x, "skopeo", common, program);
    write_text(x, "muster-image", common, program);
    mu_auto_free char *path = mu_xasprintf("%s:/usr/bin:/bin", x->bin);
    assert_int_equal(setenv("PATH", path, 1), 0);
    begin(x);
    recover(x);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    kit_close(x->k);
    *strrchr(x->bin, '/') = '\0';
    test_remove_tree(x->bin);
    free(x->bin);
    free(x->work_dir);
    free(x);
    return 0;
}

static void
on_image(void *arg, int status, const char *text, const struct nat_image *image)
{
    struct answer *a = arg;
    assert_false(a->done);
    a->done = true;
    a->status = status;
    snprintf(a->text, sizeof(a->text), "%s", text);
    if (status == 0) {
        snprintf(a->rootfs, sizeof(a->rootfs), "%s", image->layers->v[0]);
        snprintf(a->cmd, sizeof(a->cmd), "%s", image->cmd->v[0]);
        snprintf(a->user, sizeof(a->user), "%s", image->user);
    }
}

static struct nat_image_wait *get(struct fixture *x,
                                  const char *container,
                                  const char *name,
                                  bool force,
                                  const char *sandbox,
                                  struct answer *out)
{
    struct mu_container_id id;
    assert_int_equal(MU_ID_SET(&id, "container id", container, NULL), 0);
    *out = (struct answer){0};
    struct nat_image_wait *w = nat_images_get(
        x->s,
        &(struct nat_image_ask){
            .name = name, .force = force, .sandbox = sandbox, .container = &id},
        on_image, out);
    assert_false(out->done); /* callbacks never run inside the call */
    return w;
}

static void get_now(struct fixture *x, const char *container, struct answer *out)
{
    (void)get(x, container, "busybox", false, NULL, out);
    kit_wait(x->k, &out->done);
    assert_string_equal(out->text, "");
    assert_int_equal(out->status, 0);
}

static void release(struct fixture *x, const char *container)
{
    struct mu_container_id id;
    assert_int_equal(MU_ID_SET(&id, "container id", container, NULL), 0);
    nat_images_release(x->s, &id);
}

static void on_pruned(void *arg, int status, const char *text)
{
    struct answer *a = arg;
    a->done = true;
    a->status = status;
    snprintf(a->text, sizeof(a->text), "%s", text);
}

static void prune(struct fixture *x, const struct mu_strings *excluded)
{
    struct answer a = {0};
    nat_images_prune(x->s, excluded, on_pruned, &a);
    kit_wait(x->k, &a.done);
    assert_string_equal(a.text, "");
    assert_int_equal(a.status, 0);
}

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static size_t count_work(const struct fixture *x)
{
    mu_auto_free char *command = mu_xasprintf("%s/images/work/.", x->work_dir);
    struct stat st;
    assert_int_equal(stat(command, &st), 0);
    return st.st_nlink - 2; /* each subdirectory adds one link */
}

/* Wait until the directories of pulls are removed. */
static void wait_for_clean_work(struct fixture *x)
{
    for (int i = 0; count_work(x) > 0; i++) {
        assert_true(i < 4000);
        kit_pause(x->k, 5); /* the kit gets no event when a file changes */
    }
}

/* The store makes its changes in order, so the earlier ones are over after this use. */
static void wait_for_idle_store(struct fixture *x)
{
    struct answer a;
    get_now(x, "c1", &a);
}

static void wait_for_hang(struct fixture *x)
{
    for (int i = 0; strchr(read_text(x, "pid"), '\n') == NULL; i++) {
        assert_true(i < 4000);
        kit_pause(x->k, 5);
    }
}

/* With such a file, each pull needs skopeo. */
static void add_policy(const struct fixture *x)
{
    mu_auto_free char *dir = path_of(x, "containers");
    assert_int_equal(mkdir(dir, 0755), 0);
    write_text(x, "containers/policy.json", "{\"default\":[{\"type\":\"signedBy\"}]}",
               "");
}

/* ---- tests ---- */

static void an_image_is_pulled_once_and_shared(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    struct answer b;
    (void)get(x, "c1", "busybox", false, NULL, &a);
    (void)get(x, "c2", "docker.io/library/busybox:latest", false, NULL, &b);
    kit_wait(x->k, &a.done);
    kit_wait(x->k, &b.done);
    assert_string_equal(a.text, "");
    assert_string_equal(a.rootfs, b.rootfs);
    assert_string_equal(a.cmd, "sh");
    assert_string_equal(a.user, "u");
    assert_non_null(strstr(a.rootfs, "/images/layers/"));
    mu_auto_free char *file = mu_xasprintf("%s/file", a.rootfs);
    assert_true(exists(file));
    assert_string_equal(take_log(x), "inspect copy unpack ");

    get_now(x, "c3", &a);
    assert_string_equal(take_log(x), "");
    wait_for_clean_work(x);
}

static void
a_forced_pull_checks_the_digest_and_does_not_copy_an_unchanged_image(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    get_now(x, "c1", &a);
    (void)take_log(x);
    (void)get(x, "c2", "busybox", true, NULL, &a);
    kit_wait(x->k, &a.done);
    assert_int_equal(a.status, 0);
    assert_string_equal(take_log(x), "inspect ");
    /* The same image under another name is copied, but not unpacked again. */
    (void)get(x, "c3", "other", false, NULL, &a);
    kit_wait(x->k, &a.done);
    assert_int_equal(a.status, 0);
    assert_string_equal(take_log(x), "inspect copy ");
}

static void containers_with_different_credentials_do_not_share_a_pull(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    struct answer b;
    write_text(x, ".dockercfg",
               "{\"https://index.docker.io/v1/\":{\"auth\":\"cmVhZGVyOnNlY3JldA==\"}}",
               "");
    (void)get(x, "c1", "busybox", false, x->bin, &a);
    (void)get(x, "c2", "busybox", false, NULL, &b);
    kit_wait(x->k, &a.done);
    kit_wait(x->k, &b.done);
    assert_int_equal(a.status, 0);
    assert_int_equal(b.status, 0);
    const char *logins = read_text(x, "logins");
    assert_non_null(strstr(logins, "\"auth\":\"cmVhZGVyOnNlY3JldA==\""));
    assert_non_null(strstr(logins, "{}"));
}

static void a_failed_pull_is_reported_to_all_waiting_containers(void **state)
{
    static const char *const steps[] = {"inspect", "copy", "unpack"};
    struct fixture *x = *state;
    struct answer a;
    struct answer b;
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        mu_auto_free char *file = mu_xasprintf("fail.%s", steps[i]);
        write_text(x, file, "time=\"now\" level=fatal msg=\"access denied\"\n", "");
        (void)get(x, "c1", "busybox", false, NULL, &a);
        (void)get(x, "c2", "busybox", false, NULL, &b);
        kit_wait(x->k, &a.done);
        kit_wait(x->k, &b.done);
        assert_int_equal(a.status, MU_E_IMAGE);
        assert_string_equal(a.text,
                            "image 'busybox:latest' cannot be pulled: access denied");
        assert_string_equal(b.text, a.text);
        remove_text(x, file);
        wait_for_clean_work(x);
    }
    get_now(x, "c1", &a);
}

static void only_a_host_with_rules_needs_skopeo(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    add_policy(x);
    /* The agent's own PATH may contain the real programs. */
    struct nat_instance *n = x->k->instance;
    free(n->path);
    n->path = mu_xstrdup(x->bin);
    mu_auto_free char *rm = path_of(x, "rm");
    assert_int_equal(symlink("/bin/rm", rm), 0);
    remove_text(x, "skopeo");
    (void)get(x, "c1", "busybox", false, NULL, &a);
    kit_wait(x->k, &a.done);
    assert_string_equal(a.text, "image 'busybox:latest' cannot be pulled: the program "
                                "'skopeo' is missing on the agent's host: install the "
                                "package 'skopeo'");
    remove_text(x, "containers/policy.json");
    free(n->path);
    n->path = mu_xstrdup("/usr/bin:/bin");
    get_now(x, "c1", &a);
}

static void a_bad_name_is_refused(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    (void)get(x, "c1", "Busy Box", false, NULL, &a);
    kit_wait(x->k, &a.done);
    assert_int_equal(a.status, MU_E_INVALID);
    assert_non_null(strstr(a.text, "'Busy Box'"));
}

static void a_pull_stops_when_all_waiting_containers_have_cancelled(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    struct answer b;
    struct mu_buf text;
    uint64_t mark = 0;
    write_text(x, "hang.copy", "", "");
    struct nat_image_wait *first = get(x, "c1", "busybox", false, NULL, &a);
    wait_for_hang(x);
    struct nat_image_wait *second = get(x, "c2", "busybox", false, NULL, &b);
    kit_pause(x->k, 50); /* let the search for credentials finish */
    mu_buf_init(&text, 200);
    assert_int_equal(nat_images_progress(second, &mark, &text), 0);
    assert_non_null(strstr(mu_buf_str(&text), "pulling image 'busybox:latest'"));
    mu_buf_release(&text);

    nat_images_cancel(first);
    char pid_text[32];
    snprintf(pid_text, sizeof(pid_text), "%s", read_text(x, "pid"));
    int pid = 0;
    assert_int_equal(sscanf(pid_text, "%d", &pid), 1);
    kit_pause(x->k, 50);
    assert_int_equal(kill(pid, 0), 0); /* `second` still waits, so the pull runs */
    nat_images_cancel(second);
    wait_for_clean_work(x);
    assert_int_equal(kill(pid, 0), -1);
    assert_false(a.done || b.done);

    remove_text(x, "hang.copy");
    get_now(x, "c1", &a);
}

static uint64_t fast_now_ms(const struct mu_host *h)
{
    static uint64_t now_ms;
    (void)h;
    return now_ms += 10;
}

/* The clock advances each time it is read. The store must not mistake this for a pull
 * that has stalled. */
static void a_running_pull_is_not_mistaken_for_a_stalled_pull(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    struct mu_buf text;
    uint64_t mark = 0;
    int pid = 0;
    write_text(x, "hang.copy", "", "");
    x->k->host.now_ms = fast_now_ms;
    struct nat_image_wait *w = get(x, "c1", "busybox", false, NULL, &a);
    wait_for_hang(x);
    mu_buf_init(&text, 4096);
    for (int i = 0; mark == 0; i++) {
        assert_true(i < 4000);
        assert_string_equal(a.text, "");
        mu_buf_clear(&text);
        assert_int_equal(nat_images_progress(w, &mark, &text), 0);
        kit_pause(x->k, 5);
    }
    mu_buf_release(&text);
    assert_int_equal(sscanf(read_text(x, "pid"), "%d", &pid), 1);
    assert_int_equal(kill(pid, SIGKILL), 0); /* ends the hang, so the script continues */
    kit_wait(x->k, &a.done);
    assert_string_equal(a.text, "");
}

static void a_wait_can_be_cancelled_at_every_moment(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    /* The steps of a pull take some milliseconds each. */
    for (uint64_t ms = 0; ms < 60; ms += 3) {
        struct nat_image_wait *w = get(x, "c1", "busybox", true, NULL, &a);
        if (ms > 0) {
            kit_pause(x->k, ms);
        }
        if (!a.done) {
            nat_images_cancel(w);
        } else {
            release(x, "c1");
        }
    }
    wait_for_clean_work(x);
    get_now(x, "c2", &a);
    release(x, "c2");
    prune(x, NULL);
    assert_false(exists(a.rootfs)); /* no container uses the image */
}

static void images_that_nobody_uses_can_be_removed(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    struct mu_strings excluded = {0};
    prune(x, NULL); /* there is no store yet */
    get_now(x, "c1", &a);
    prune(x, NULL);
    assert_true(exists(a.rootfs));
    release(x, "c1");
    mu_strings_add(&excluded, "busybox");
    prune(x, &excluded);
    assert_true(exists(a.rootfs));
    mu_strings_release(&excluded);
    prune(x, NULL);
    assert_false(exists(a.rootfs));
    (void)take_log(x);
    get_now(x, "c1", &a);
    assert_string_equal(take_log(x), "inspect copy unpack ");
}

static void a_failed_removal_is_tried_again(void **state)
{
    struct fixture *x = *state;
    struct answer a, pruned = {0};
    mu_auto_free char *work = mu_xasprintf("%s/images/work", x->work_dir);
    mu_auto_free char *away = mu_xasprintf("%s/images/away", x->work_dir);
    get_now(x, "c1", &a);
    release(x, "c1");
    wait_for_clean_work(x);
    assert_int_equal(rename(work, away), 0);
    nat_images_prune(x->s, NULL, on_pruned, &pruned);
    kit_wait(x->k, &pruned.done);
    assert_true(pruned.status < 0);
    assert_int_equal(rename(away, work), 0);
    prune(x, NULL);
    assert_false(exists(a.rootfs));
    wait_for_clean_work(x);
}

static void an_excluded_tag_protects_the_image_that_was_pinned_for_it(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    struct mu_strings excluded = {0};
    char name[128];
    snprintf(name, sizeof(name), "busybox:latest@sha256:%064d", 1);
    (void)get(x, "c1", name, false, NULL, &a);
    kit_wait(x->k, &a.done);
    assert_int_equal(a.status, 0);
    /* The store makes its changes in order, so the name is stored after this use. */
    snprintf(name, sizeof(name), "busybox@sha256:%064d", 1);
    release(x, "c1");
    (void)get(x, "c1", name, false, NULL, &a);
    kit_wait(x->k, &a.done);
    release(x, "c1");
    mu_strings_add(&excluded, "busybox");
    prune(x, &excluded);
    assert_true(exists(a.rootfs));
    mu_strings_release(&excluded);
}

/* The path of the image's directory, followed by `rest`. */
static char *image_path(const struct fixture *x, const char *rest)
{
    return mu_xasprintf("%s/images/images/" CONFIG "%s", x->work_dir, rest);
}

/* Launch twice. Only the first launch may run programs. */
static void assert_repaired_by(struct fixture *x, const char *steps)
{
    struct answer a;
    (void)take_log(x);
    get_now(x, "c2", &a);
    get_now(x, "c3", &a);
    assert_string_equal(take_log(x), steps);
    mu_auto_free char *file = mu_xasprintf("%s/file", a.rootfs);
    assert_true(exists(file));
    wait_for_clean_work(x);
}

static void a_repair_keeps_the_files_that_a_container_uses(void **state)
{
    static const char *const parts[] = {"/config.json", "/layers.json"};
    struct fixture *x = *state;
    struct answer a;
    struct stat before;
    struct stat after;
    get_now(x, "c1", &a);
    assert_int_equal(stat(a.rootfs, &before), 0);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        mu_auto_free char *path = image_path(x, parts[i]);
        wait_for_idle_store(x);
        assert_int_equal(remove(path), 0);
        assert_repaired_by(x, "inspect copy ");
        assert_int_equal(stat(a.rootfs, &after), 0);
        assert_int_equal(after.st_ino, before.st_ino);
    }
}

static void a_deleted_layer_is_pulled_again(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    get_now(x, "c1", &a);
    test_remove_tree(a.rootfs);
    assert_repaired_by(x, "inspect copy unpack ");
    /* skopeo's first copy skips the archive, because the image still lists it. */
    add_policy(x);
    test_remove_tree(a.rootfs);
    assert_repaired_by(x, "inspect copy copy unpack ");
}

static void an_image_of_version_0_5_is_used_without_a_pull(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    get_now(x, "c1", &a);
    kit_close(x->k);
    mu_auto_free char *rootfs = image_path(x, "/rootfs");
    mu_auto_free char *list = image_path(x, "/layers.json");
    assert_int_equal(rename(a.rootfs, rootfs), 0);
    assert_int_equal(remove(list), 0);
    begin(x);
    recover(x);
    (void)take_log(x);
    get_now(x, "c1", &a);
    assert_string_equal(a.rootfs, rootfs);
    assert_string_equal(take_log(x), "");

    /* A pull under another name adds the layers, and leaves the mounted files alone. */
    (void)get(x, "c2", "other", false, NULL, &a);
    kit_wait(x->k, &a.done);
    assert_non_null(strstr(a.rootfs, "/images/layers/"));
    assert_true(exists(rootfs));
    release(x, "c1");
    release(x, "c2");
    prune(x, NULL);
    assert_false(exists(rootfs) || exists(a.rootfs));
}

static void after_a_restart_containers_keep_their_images(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    struct mu_container_id id = {"c1"};
    get_now(x, "c1", &a);
    kit_close(x->k);
    begin(x);
    nat_images_keep(x->s, &id);
    recover(x);
    prune(x, NULL);
    assert_true(exists(a.rootfs));
    kit_close(x->k);
    begin(x);
    recover(x); /* the container is gone */
    prune(x, NULL);
    assert_false(exists(a.rootfs));
}

/* The agent stops while a program runs. The next agent must not find an incomplete
 * image. */
static void a_stop_in_each_step_leaves_nothing_behind(void **state)
{
    static const char *const steps[] = {"inspect", "copy", "unpack"};
    struct fixture *x = *state;
    struct answer a;
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        mu_auto_free char *file = mu_xasprintf("hang.%s", steps[i]);
        write_text(x, file, "", "");
        write_text(x, "pid", "", "");
        (void)get(x, "c1", "busybox", false, NULL, &a);
        wait_for_hang(x);
        kit_close(x->k);
        assert_int_equal(a.status, -ECANCELED); /* the wait got its answer */
        remove_text(x, file);
        begin(x);
        recover(x);
        wait_for_clean_work(x);
        (void)take_log(x);
    }
    get_now(x, "c1", &a);
    assert_string_equal(take_log(x), "inspect copy unpack ");
}

/* A crash between two steps of a change can leave these files. */
static void leftovers_of_a_crash_are_not_taken_for_images(void **state)
{
    struct fixture *x = *state;
    struct answer a;
    get_now(x, "c1", &a);
    wait_for_clean_work(x);
    kit_close(x->k);
    /* The agent died while it removed the image: the files are in work/, but the store
     * still records the image's names and the container that uses the image. */
    mu_auto_free char *image = mu_xasprintf("%s/images/images/" CONFIG, x->work_dir);
    mu_auto_free char *gone = mu_xasprintf("%s/images/work/gone", x->work_dir);
    mu_auto_free char *link = mu_xasprintf("%s/images/work/link", x->work_dir);
    assert_int_equal(rename(image, gone), 0);
    assert_int_equal(symlink("../images/" CONFIG, link), 0);
    begin(x);
    recover(x);
    wait_for_clean_work(x);
    (void)take_log(x);
    get_now(x, "c2", &a);
    assert_string_equal(take_log(x), "inspect copy unpack ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_image_is_pulled_once_and_shared),
        TEST(a_forced_pull_checks_the_digest_and_does_not_copy_an_unchanged_image),
        TEST(containers_with_different_credentials_do_not_share_a_pull),
        TEST(a_failed_pull_is_reported_to_all_waiting_containers),
        TEST(only_a_host_with_rules_needs_skopeo),
        TEST(a_bad_name_is_refused),
        TEST(a_pull_stops_when_all_waiting_containers_have_cancelled),
        TEST(a_running_pull_is_not_mistaken_for_a_stalled_pull),
        TEST(a_wait_can_be_cancelled_at_every_moment),
        TEST(images_that_nobody_uses_can_be_removed),
        TEST(a_failed_removal_is_tried_again),
        TEST(an_excluded_tag_protects_the_image_that_was_pinned_for_it),
        TEST(a_repair_keeps_the_files_that_a_container_uses),
        TEST(a_deleted_layer_is_pulled_again),
        TEST(an_image_of_version_0_5_is_used_without_a_pull),
        TEST(after_a_restart_containers_keep_their_images),
        TEST(a_stop_in_each_step_leaves_nothing_behind),
        TEST(leftovers_of_a_crash_are_not_taken_for_images),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
