/* See committed.h. git writes HEAD into a temporary directory, so that the files pass its
 * filters and are hashed like those of a deploy. */
#include "cli/volumes/committed.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/checkout.h"
#include "cli/exit_status.h"
#include "cli/session.h"
#include "kit/program_call.h"
#include "kit/tree.h"

static int use_own_index(void *path)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the new process has one thread */
    return setenv("GIT_INDEX_FILE", path, 1) < 0 ? -errno : 0;
}

/* Returns git's exit status, or -1. */
static int call_git(struct cli_end *scratch, const char *folder, const char *const *argv)
{
    mu_auto_free char *index = mu_xasprintf("%s/index", scratch->folder);
    struct program_call call = {.argv = argv,
                                .dir = folder,
                                .errors_fd = STDERR_FILENO,
                                .prepare = use_own_index,
                                .arg = index};
    int status = program_call(&call);
    return status >= 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* `top` is the directory of `scratch` that stands for the top of the repository. */
static int export_head(struct cli_end *scratch,
                       const char *folder,
                       const char *name,
                       const char *top)
{
    int status =
        call_git(scratch, folder, CLI_GIT("rev-parse", "-q", "--verify", "HEAD"));
    if (status == 1) {
        return CLI_DONE; /* nothing is committed yet */
    }
    const char *prefix =
        mu_arena_printf(&scratch->arena, "--prefix=%s/%s/", scratch->folder, top);
    mu_auto_free char *file =
        name[0] != '\0' ? cli_checkout_ask(folder, CLI_GIT("ls-tree", "HEAD", "--", name))
                        : NULL;
    if (status == 0) {
        status = call_git(scratch, folder, CLI_GIT("read-tree", "HEAD"));
    }
    if (status == 0 && name[0] == '\0') {
        status = call_git(scratch, folder, CLI_GIT("checkout-index", prefix, "--all"));
    } else if (status == 0 && file != NULL) {
        status = call_git(scratch, folder, CLI_GIT("checkout-index", prefix, "--", name));
    }
    if (status != 0) {
        cli_error(
            scratch->s,
            "git cannot tell which files of %s are committed. The import needs that "
            "to tell code from data.",
            folder);
    }
    return status == 0 ? CLI_DONE : CLI_FAILED;
}

static bool is_top_of_checkout(const char *folder)
{
    mu_auto_free char *git = mu_xasprintf("%s/.git", folder);
    return access(git, F_OK) == 0;
}

/* The directory's path in its repository, or NULL. It points into `folder`. */
static const char *path_in_repository(const char *folder)
{
    for (size_t len = strlen(folder) + 1; len-- > 0;) {
        mu_auto_free char *above = mu_xstrndup(folder, len);
        if ((folder[len] == '/' || folder[len] == '\0') && is_top_of_checkout(above)) {
            return folder + len + (folder[len] == '/');
        }
    }
    return NULL;
}

bool cli_committed_has_repository(const struct cli_end *checkout)
{
    return path_in_repository(checkout->folder) != NULL;
}

struct vf_entry cli_committed_entry(const struct vf_entry *e, const char *path)
{
    struct vf_entry line = {.kind = e->kind,
                            .path = path,
                            .uid = e->uid,
                            .gid = e->gid,
                            .mode = (e->mode & S_IXUSR) != 0 ? 0755 : 0644,
                            .offset = e->mode & S_IXUSR};
    vf_set_hash(line.hash, e->hash);
    vf_set_hash(line.was, e->hash);
    return line;
}

/* `start` is the directory of `scratch` that stands for that of `checkout`. */
static int list_export(struct cli_end *scratch,
                       const char *start,
                       struct cli_end *checkout,
                       struct cli_entries *out)
{
    struct cli_entries all = {0}, one = {0};
    int status =
        cli_end_ask(scratch, &(struct vf_entry){.kind = VF_STAT, .path = start}, &all);
    for (size_t i = 0; status == CLI_DONE && i < all.count; i++) {
        const struct vf_entry look = {.kind = VF_STAT, .path = all.v[i].path};
        const char *path = i > 0 ? look.path + strlen(start) + 1 : "";
        one.count = 0;
        if (i > 0 && cli_end_ask(scratch, &look, &one) == CLI_DONE) {
            MU_VEC_PUSH(out,
                        cli_committed_entry(one.v, cli_end_join(checkout, "", path)));
            out->v[out->count - 1].is_tracked = true;
        }
        if (all.v[i].kind == VF_DIRECTORY) {
            mu_auto_free char *real = mu_xasprintf("%s/%s", checkout->folder, path);
            if (i > 0 && is_top_of_checkout(real)) { /* a submodule */
                status = export_head(scratch, real, "", look.path);
            }
            (void)cli_end_list(scratch, look.path, &all);
        }
        status = status != CLI_DONE ? status : scratch->status;
    }
    MU_VEC_RELEASE(&all);
    MU_VEC_RELEASE(&one);
    return status;
}

/* A deploy from this checkout would make its edits a part of the release. */
static void
warn_of_edits(struct cli_end *checkout, const struct cli_entries *all, size_t first)
{
    struct cli_entries found = {0};
    const char *example = NULL;
    size_t count = 0;
    for (size_t i = first; i < all->count; i++) {
        const struct vf_entry look = {.kind = VF_STAT, .path = all->v[i].path};
        found.count = 0;
        if (cli_end_ask(checkout, &look, &found) == CLI_DONE &&
            found.v->kind == VF_FILE && strcmp(found.v->hash, all->v[i].hash) != 0) {
            example = count++ == 0 ? look.path : example;
        }
    }
    if (count > 0) {
        cli_hint(checkout->s,
                 "Warning: %zu tracked file%s uncommitted changes, such as '%s'. If they "
                 "are data, deploy only from a clean checkout, not from this one.",
                 count, count == 1 ? " has" : "s have",
                 cli_end_join(checkout, checkout->folder, example));
    }
    MU_VEC_RELEASE(&found);
}

int cli_committed_list(struct cli_end *checkout,
                       const char *name,
                       struct cli_entries *out)
{
    const char *inner = path_in_repository(checkout->folder);
    if (inner == NULL) {
        return CLI_DONE;
    }
    const char *tmp = getenv("TMPDIR"); /* NOLINT(concurrency-mt-unsafe): one thread */
    mu_auto_free char *folder = mu_xasprintf("%s/muster-import-XXXXXX",
                                             tmp != NULL && tmp[0] == '/' ? tmp : "/tmp");
    if (mkdtemp(folder) == NULL) {
        cli_error(checkout->s, "Cannot create '%s': %s.", folder, mu_strerror(-errno));
        return CLI_FAILED;
    }
    struct cli_end scratch = {.s = checkout->s, .folder = folder};
    size_t first = out->count;
    int status = export_head(&scratch, checkout->folder, name, "tree");
    if (status == CLI_DONE) {
        status =
            list_export(&scratch, cli_end_join(&scratch, "tree", inner), checkout, out);
    }
    if (status == CLI_DONE) {
        warn_of_edits(checkout, out, first);
        status = checkout->status;
    }
    (void)plug_tree_remove(AT_FDCWD, folder, NULL, NULL); /* it is only temporary */
    cli_end_release(&scratch);
    return status;
}
