/* See copy.h. */
#include "cli/compose/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/compose/instances.h"
#include "cli/compose/mounts.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/volumes/ends.h"
#include "kit/program_call.h"
#include "kit/tree.h"
#include "os/beyond_posix.h"

enum { LINKS_MAX = 40, COPY_DEPTH_MAX = 256 };

/* This machine, a running container, or the volumes of a stopped one. */
struct side {
    struct cli_end end;
    const json_t *mounts; /* only of a stopped container */
    size_t replica;
};

struct copying {
    struct cli_session *s;
    struct side from, to;
    bool keeps_owners;
};

/* A path without links. `folder` is "" for the root, and the root itself has no name. */
struct spot {
    const char *folder, *name;
    struct vf_entry entry;
};

/* As basename() of POSIX, which musl before 1.2.5 cannot declare in C23. */
static const char *last_name_of(char *path)
{
    for (size_t len = strlen(path); len > 1 && path[len - 1] == '/'; len--) {
        path[len - 1] = '\0';
    }
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL && slash[1] != '\0' ? slash + 1 : path;
    return name[0] != '\0' ? name : ".";
}

static bool is_absent(const struct spot *at)
{
    return strcmp(at->entry.hash, VF_ABSENT) == 0;
}

static const char *path_of_spot(struct cli_end *e, const struct spot *at)
{
    return at->name[0] != '\0' ? mu_arena_printf(&e->arena, "%s/%s", at->folder, at->name)
                               : "";
}

static const char *whole_path(struct side *side, const struct spot *at)
{
    return at->name[0] != '\0' ? path_of_spot(&side->end, at) : at->folder;
}

/* The row of the volume that has the mount's data for this replica, or NULL. */
static const json_t *volume_of_mount(const struct side *side, const json_t *mount)
{
    const json_t *copies = json_object_get(mount, "copies");
    return json_array_get(copies, json_array_size(copies) > 1 ? side->replica : 0);
}

/* Turn the end to the spot, and return the spot's path for orders. The end keeps a
 * failure. */
static const char *enter_spot(struct side *side, const struct spot *at)
{
    struct cli_end *e = &side->end;
    if (side->mounts == NULL) {
        const char *folder = at->folder[0] != '\0' ? at->folder : "/";
        if (e->folder != NULL && strcmp(e->folder, folder) != 0) {
            (void)cli_end_flush(e);
        }
        e->folder = folder;
        return at->name;
    }
    const char *path = whole_path(side, at);
    const json_t *mount = verb_mount_at(side->mounts, path),
                 *volume = volume_of_mount(side, mount);
    if (volume != e->volume) {
        (void)cli_end_flush(e);
    }
    if (volume == NULL) {
        if (e->status == CLI_DONE) {
            cli_error(e->s,
                      "The service is not running, and '%s' is in none of its volumes.",
                      path[0] != '\0' ? path : "/");
            e->status = CLI_NOT_FOUND;
        }
        return "";
    }
    e->volume = volume;
    const char *rest = path + strlen(cli_text(mount, "target"));
    return cli_end_join(e, cli_text(mount, "path"), rest + (rest[0] == '/'));
}

static int look_at_spot(struct side *side, struct spot *at)
{
    const char *path = whole_path(side, at);
    /* A stopped container has only its volumes, and the directories above them. */
    if (volume_of_mount(side, verb_mount_at(side->mounts, path)) == NULL &&
        verb_mounts_lie_in(side->mounts, path)) {
        at->entry = (struct vf_entry){.kind = VF_DIRECTORY, .mode = 0755};
        return side->end.status;
    }
    struct cli_entries got = {0};
    const struct vf_entry order = {
        .kind = VF_STAT, .path = enter_spot(side, at), .size = 1};
    int status = cli_end_ask(&side->end, &order, &got);
    if (status == CLI_DONE) {
        at->entry = got.v[got.count - 1];
    }
    MU_VEC_RELEASE(&got);
    return status;
}

static struct spot spot_of_folder(struct cli_end *e, const char *path)
{
    const char *slash = strrchr(path, '/');
    return (struct spot){
        mu_arena_memdup(&e->arena, path, slash != NULL ? (size_t)(slash - path) : 0),
        slash != NULL ? slash + 1 : "",
        {.kind = VF_DIRECTORY}};
}

/* This machine may have folders on the way that the user cannot list. */
static const char *begin_local_path(struct cli_end *e, const char *path, struct spot *at)
{
    size_t len = strlen(path);
    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    const char *slash = os_find_last(path, '/', len);
    mu_auto_free char *above =
        slash != NULL ? mu_xstrndup(path, (size_t)(slash + 1 - path)) : mu_xstrdup(".");
    mu_auto_free char *real = realpath(above, NULL);
    *at = spot_of_folder(e, mu_arena_strdup(&e->arena, real != NULL ? real : ""));
    at->entry.kind = real != NULL ? VF_DIRECTORY : VF_OTHER;
    return slash != NULL ? slash + 1 : path;
}

/* Only the last name may be missing. */
static int
resolve_spot(struct side *side, const char *path, bool follows, struct spot *at)
{
    struct cli_end *e = &side->end;
    *at = spot_of_folder(e, "");
    const char *rest =
        e->task != NULL || side->mounts != NULL ? path : begin_local_path(e, path, at);
    for (int links = 0; *(rest += strspn(rest, "/")) != '\0';) {
        const char *name = mu_arena_memdup(&e->arena, rest, strcspn(rest, "/"));
        rest += strlen(name);
        if (at->entry.kind != VF_DIRECTORY || links > LINKS_MAX) {
            cli_error(e->s, "'%s' is inside a directory that does not exist.", path);
            return CLI_NOT_FOUND;
        }
        if (strcmp(name, "..") == 0) {
            *at = spot_of_folder(e, at->folder);
        } else if (strcmp(name, ".") != 0) {
            *at = (struct spot){.folder = path_of_spot(e, at), .name = name};
            if (look_at_spot(side, at) != CLI_DONE) {
                return e->status;
            }
        }
        if (at->entry.kind == VF_LINK && (follows || *rest != '\0')) {
            rest = mu_arena_printf(&e->arena, "%s%s", at->entry.target, rest);
            *at = spot_of_folder(e, rest[0] == '/' ? "" : at->folder);
            links++;
        }
    }
    /* After "." or "..", the mode and the owner are not known yet. */
    struct spot inside = {.folder = path_of_spot(e, at), .name = ""};
    if (at->entry.kind == VF_DIRECTORY && look_at_spot(side, &inside) == CLI_DONE) {
        at->entry = inside.entry;
    }
    return e->status;
}

static int
copy_spot(struct copying *c, const struct spot *from, struct spot to, int depth);

/* NOLINTNEXTLINE(misc-no-recursion): the depth is limited */
static int copy_content(struct copying *c, const char *from, const char *to, int depth)
{
    struct cli_entries all = {0};
    const char *listed = enter_spot(&c->from, &(struct spot){.folder = from, .name = ""});
    int status = cli_end_list(&c->from.end, listed, &all);
    for (size_t i = 0; status == CLI_DONE && i < all.count; i++) {
        const char *name =
            all.v[i].path + strnlen(all.v[i].path, strlen(listed) + (listed[0] != '\0'));
        struct spot source = {from, name, all.v[i]},
                    target = {.folder = to, .name = name};
        const char *path = whole_path(&c->from, &source);
        const json_t *mount = cli_find(c->from.mounts, "target", path);
        if (mount != NULL && volume_of_mount(&c->from, mount) == NULL) {
            cli_hint(c->s, "Warning: '%s' is no volume, and is left out.", path);
            continue;
        }
        if (name[0] == '\0' || strchr(name, '/') != NULL || depth == COPY_DEPTH_MAX) {
            cli_error(c->s, "'%s' in %s is not a valid name, or is nested too deeply.",
                      name, from);
            status = CLI_FAILED;
        } else if (mount != NULL) {
            status = look_at_spot(&c->from, &source); /* the list has the mount point */
        }
        if (status == CLI_DONE && source.entry.kind == VF_DIRECTORY) {
            status = look_at_spot(&c->to, &target);
        }
        status = status != CLI_DONE ? status : copy_spot(c, &source, target, depth + 1);
    }
    MU_VEC_RELEASE(&all);
    return status;
}

/* A folder that exists keeps its owner and mode.
 * NOLINTNEXTLINE(misc-no-recursion): the depth is limited */
static int
copy_spot(struct copying *c, const struct spot *from, struct spot to, int depth)
{
    struct vf_entry e = from->entry;
    e.uid = c->keeps_owners ? e.uid : geteuid();
    e.gid = c->keeps_owners ? e.gid : getegid();
    if (e.kind != VF_FILE && e.kind != VF_LINK && e.kind != VF_DIRECTORY) {
        cli_hint(c->s, "Warning: '%s' is a socket, pipe or device, and is left out.",
                 from->name);
        return CLI_DONE;
    }
    bool is_new = e.kind != VF_DIRECTORY || to.entry.kind != VF_DIRECTORY;
    const char *path = whole_path(&c->to, &to);
    const json_t *mount = verb_mount_at(c->to.mounts, path);
    if (is_new && json_is_true(json_object_get(mount, "readOnly"))) {
        cli_error(c->s, "'%s' is in a read-only mount.", path);
        return CLI_FAILED;
    }
    /* An end keeps its failure, so only the last call of each is checked. */
    e.path = is_new ? enter_spot(&c->to, &to) : "";
    if (e.kind != VF_DIRECTORY) {
        /* Another service may run with this file mounted. */
        e.is_in_place = cli_is(mount, "target", path);
        return cli_end_copy(&c->from.end, enter_spot(&c->from, from), &c->to.end, e);
    }
    struct vf_entry writable = e;
    writable.mode |= S_IRWXU;
    if (is_new) {
        (void)cli_end_order(&c->to.end, &writable);
    }
    int status = cli_end_flush(&c->to.end);
    status = status != CLI_DONE ? status
                                : copy_content(c, path_of_spot(&c->from.end, from),
                                               path_of_spot(&c->to.end, &to), depth);
    if (status == CLI_DONE && is_new && writable.mode != e.mode) {
        (void)enter_spot(&c->to, &to);
        status = cli_end_order(&c->to.end, &e);
    }
    return status;
}

static int
copy_path(struct copying *c, const char *source, const char *target, bool follows)
{
    struct spot from, to;
    int status = resolve_spot(&c->from, source, follows, &from);
    status = status != CLI_DONE ? status : resolve_spot(&c->to, target, true, &to);
    if (status != CLI_DONE) {
        return status;
    }
    if (is_absent(&from)) {
        cli_error(c->s, "There is no file or directory '%s'.", source);
        return CLI_NOT_FOUND;
    }
    /* "FOLDER/." means its content. */
    const char *name = last_name_of(mu_arena_strdup(&c->to.end.arena, source));
    bool is_content = strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || name[0] == '/';
    bool is_folder = from.entry.kind == VF_DIRECTORY;
    if (to.entry.kind == VF_DIRECTORY && !is_content) {
        to = (struct spot){.folder = path_of_spot(&c->to.end, &to), .name = name};
        status = look_at_spot(&c->to, &to);
    } else if (to.entry.kind != VF_DIRECTORY &&
               (is_folder ? !is_absent(&to) : target[strlen(target) - 1] == '/')) {
        cli_error(c->s, "There is no directory '%s'.", target);
        return CLI_FAILED;
    }
    /* Root would put a plain file in the place of /dev/null. */
    if (status == CLI_DONE && to.entry.kind == VF_OTHER && !is_absent(&to)) {
        cli_error(c->s, "'%s' is a socket, pipe or device. Name a file or a directory.",
                  to.name);
        return CLI_FAILED;
    }
    status = status != CLI_DONE ? status : copy_spot(c, &from, to, 0);
    return status != CLI_DONE ? status : cli_end_flush(&c->to.end);
}

/* ---- the verb ---- */

struct copy_wish {
    const json_t *tasks; /* empty: the service is stopped */
    const json_t *mounts;
    size_t count; /* of the tasks, or of the stopped replicas */
    const char *local, *inner;
    bool is_inward, keeps_owners;
};

/* All instances get the files, and the first one gives them. */
static int copy_with_tasks(struct verb *v, const struct copy_wish *w)
{
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < (w->is_inward ? w->count : 1); i++) {
        struct copying c = {v->s, {.end.s = v->s}, {.end.s = v->s}, w->keeps_owners};
        struct side *remote = w->is_inward ? &c.to : &c.from;
        if (json_array_size(w->tasks) > 0) {
            remote->end.task = cli_text(json_array_get(w->tasks, i), "id");
        } else {
            remote->mounts = w->mounts;
            remote->replica = i;
        }
        status =
            copy_path(&c, w->is_inward ? w->local : w->inner,
                      w->is_inward ? w->inner : w->local, verb_has(v, VERB_FOLLOW_LINK));
        if (status == CLI_DONE && c.to.end.has_lost_owners) {
            cli_hint(v->s,
                     "Warning: Some files have not kept their owners. That needs root.");
        }
        cli_end_release(&c.from.end);
        cli_end_release(&c.to.end);
    }
    return status;
}

static int
run_tar(struct cli_session *s, const char *folder, const char *action, const char *name)
{
    const char *const argv[] = {"tar", "--numeric-owner", action, "-", "--", name, NULL};
    struct program_call call = {.argv = argv,
                                .dir = folder,
                                .input_fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3),
                                .output_fd = STDOUT_FILENO,
                                .errors_fd = STDERR_FILENO};
    /* Otherwise the tar of macOS adds a file "._NAME" for each file with attributes.
     * NOLINTNEXTLINE(concurrency-mt-unsafe): the command has one thread */
    (void)setenv("COPYFILE_DISABLE", "1", 1);
    int rc = program_call(&call);
    (void)close(call.input_fd); /* it was only read */
    if (rc != 0) {
        cli_error(s, "'-' needs tar, which has failed%s%s.", rc < 0 ? ": " : "",
                  rc < 0 ? mu_strerror(rc) : "");
    }
    return rc == 0 ? CLI_DONE : CLI_FAILED;
}

/* The files of an archive pass through a folder of this machine. */
static int copy_with_archive(struct verb *v, struct copy_wish w)
{
    struct mu_arena *arena = &v->texts.arena;
    const char *above = getenv("TMPDIR"); /* NOLINT(concurrency-mt-unsafe) */
    char *top = mu_arena_printf(arena, "%s/muster-cp-XXXXXX",
                                above != NULL && above[0] != '\0' ? above : "/var/tmp");
    if (mkdtemp(top) == NULL) {
        cli_error(v->s, "Cannot make %s: %s. Set TMPDIR to another directory.", top,
                  mu_strerror(-errno));
        return CLI_FAILED;
    }
    const char *name = last_name_of(mu_arena_strdup(arena, w.inner));
    name = strcmp(name, "..") == 0 || name[0] == '/' ? "." : name;
    const char *folder = mu_arena_printf(arena, "%s/files", top);
    if (w.is_inward || strcmp(name, ".") != 0) {
        (void)mkdir(folder, 0755); /* the next step reports a failure */
    }
    w.keeps_owners = true;
    w.local = w.is_inward ? mu_arena_printf(arena, "%s/.", folder) : folder;
    int status = w.is_inward ? run_tar(v->s, folder, "-xpf", NULL) : CLI_DONE;
    status = status != CLI_DONE ? status : copy_with_tasks(v, &w);
    if (status == CLI_DONE && !w.is_inward) {
        status = run_tar(v->s, folder, "-cf", name);
    }
    if (plug_tree_remove(AT_FDCWD, top, NULL, NULL) < 0) {
        cli_hint(v->s, "Warning: %s could not be removed.", top);
    }
    return status;
}

static bool names_service(const char *word)
{
    return word[0] != '.' && word[0] != '/' && strchr(word, ':') != NULL;
}

static int choose_replicas(struct verb *v, const char *service, struct copy_wish *w)
{
    w->count = json_array_size(w->tasks);
    if (w->count > 0) {
        return CLI_DONE;
    }
    size_t count = verb_mounts_replicas(w->mounts),
           index = cli_count(&v->s->args, VERB_INDEX, 0);
    if (count == 0) {
        cli_error(v->s,
                  "The service '%s' is not running, and has no volume. See 'muster "
                  "compose ps -a'.",
                  service);
        return CLI_NOT_FOUND;
    }
    /* The order of running containers is that of their starts, which volumes do not have.
     */
    if (count > 1 && (index > 0 || !w->is_inward)) {
        cli_error(v->s,
                  "Each stopped replica of '%s' has its own volumes. Choose one with "
                  "'muster volume copy --node'.",
                  service);
        return CLI_USAGE;
    }
    w->count = count;
    return CLI_DONE;
}

int verb_copy(struct verb *v)
{
    const char *const *words = v->s->args.words.v;
    bool is_inward = names_service(words[1]);
    const char *remote = words[is_inward], *local = words[!is_inward],
               *colon = strchr(remote, ':');
    if (is_inward == names_service(words[0]) || local[0] == '\0' || colon[1] == '\0') {
        cli_error(v->s, "Name one local path and one SERVICE:PATH. A local path with a "
                        "colon must begin with a dot.");
        return CLI_USAGE;
    }
    json_auto_t *tasks = NULL, *mounts = NULL;
    mu_auto_free char *service = mu_xstrndup(remote, (size_t)(colon - remote));
    int status = verb_running_tasks_if_any(v, service, &tasks);
    status = status != CLI_DONE ? status : verb_mounts_read(v, service, &mounts);
    struct copy_wish w = {.tasks = tasks,
                          .mounts = mounts,
                          .local = local,
                          .inner = verb_mounts_translate(v, mounts, colon + 1),
                          .is_inward = is_inward,
                          .keeps_owners = is_inward || verb_has(v, VERB_ARCHIVE)};
    status = status != CLI_DONE ? status : choose_replicas(v, service, &w);
    if (status != CLI_DONE) {
        return status;
    }
    if (verb_has(v, CLI_DRY_RUN)) {
        return verb_say_undone(
            v, service,
            mu_arena_printf(&v->texts.arena, "copy %s to %s", words[0], words[1]));
    }
    status = strcmp(local, "-") == 0 ? copy_with_archive(v, w) : copy_with_tasks(v, &w);
    /* Under Docker Compose, the files would last until the container is recreated. */
    mu_auto_free char *path = mu_xasprintf("/%s", w.inner + strspn(w.inner, "/"));
    if (status == CLI_DONE && is_inward && json_array_size(tasks) > 0 &&
        verb_mount_at(mounts, path) == NULL) {
        cli_hint(
            v->s,
            "Note: Files outside the volumes of '%s' are lost when it restarts or stops, "
            "because each start creates a new container.",
            service);
    }
    return status;
}
