/* See git_paths.h. */
#include "cli/volumes/scanning/git_paths.h"

#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "kit/program_call.h"
#include "os/beyond_posix.h"

/* Each call of git reads the whole index, and compares each name with all given paths. So
 * beyond these limits, one search of the whole folder is faster. */
enum { GIT_SEARCHES_MAX = 4, GIT_SEARCHED_PATHS_MAX = 32 };

bool cli_git_has_repository(const char *folder)
{
    mu_auto_free char *path = realpath(folder, NULL);
    for (char *end = path != NULL ? path + strlen(path) : NULL; end != NULL;
         end = strrchr(path, '/')) {
        *end = '\0';
        mu_auto_free char *git = mu_xasprintf("%s/.git", path);
        if (access(git, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns git's exit status, or -1. An input_fd of 0 gives it no input. */
static int
run_git(const char *folder, const char *const *argv, int input_fd, struct mu_buf *out)
{
    struct program_call call = {.argv = argv,
                                .dir = folder,
                                .input_fd = input_fd,
                                .errors_fd = STDERR_FILENO,
                                .output = out};
    int status = program_call(&call);
    return status >= 0 && WIFEXITED(status) && mu_buf_ok(out) ? WEXITSTATUS(status) : -1;
}

/* ---- the paths that count ---- */

/* The value is true for the path, and false for the directories above it. */
static void add_named_path(json_t *set, const char *path, size_t len)
{
    (void)json_object_setn_new_nocheck(set, path, len, json_true());
    for (const char *slash; (slash = os_find_last(path, '/', len)) != NULL;) {
        len = (size_t)(slash - path);
        if (json_object_getn(set, path, len) != NULL) {
            break;
        }
        (void)json_object_setn_new_nocheck(set, path, len, json_false());
    }
}

/* `argv` is `git ls-files -z -t`, so a status letter and a space precede each name. */
static void
read_git_names(struct cli_git_paths *g, const char *below, const char *const *argv)
{
    struct cli_scan *scan = g->scan;
    MU_AUTO_BUF(names, VF_ANSWER_MAX);
    const char *folder = cli_end_join(&scan->end, scan->end.folder, below);
    if (run_git(folder, argv, 0, &names) != 0) {
        g->has_failed = true;
        scan->error = mu_arena_printf(
            &scan->end.arena, "'git ls-files' cannot tell which files of '%s' count.",
            folder);
    }
    const char *all = mu_buf_str(&names);
    for (const char *name = all; name < all + names.len; name += strlen(name) + 1) {
        const char *path = name + strnlen(name, 2);
        /* This is all that git lists in an uninitialized submodule. */
        if (strcmp(path, "./") == 0) {
            (void)json_object_set_new_nocheck(scan->omitted, below, json_true());
            continue;
        }
        path = below[0] != '\0' ? cli_end_join(&scan->end, below, path) : path;
        size_t len = strlen(path);
        len -= len > 0 && path[len - 1] == '/';
        add_named_path(name[0] == '?' ? g->untracked : scan->tracked, path, len);
        if (name[0] == 'S') {
            add_named_path(scan->omitted, path, len);
        }
    }
}

void cli_git_paths_init(struct cli_git_paths *g, struct cli_scan *scan)
{
    static const char *const argv[] = {"git", "ls-files", "-z", "-t", "--cached", NULL};
    *g = (struct cli_git_paths){
        .scan = scan, .untracked = json_object(), .searched = json_object()};
    scan->tracked = json_object();
    read_git_names(g, "", argv);
}

void cli_git_paths_release(struct cli_git_paths *g)
{
    json_decref(g->untracked);
    json_decref(g->searched);
}

static bool was_searched(const struct cli_git_paths *g, const char *path)
{
    size_t len = strlen(path);
    while (len > 0 && json_object_getn(g->searched, path, len) == NULL) {
        const char *slash = os_find_last(path, '/', len);
        len = slash != NULL ? (size_t)(slash - path) : 0;
    }
    return json_object_getn(g->searched, path, len) != NULL;
}

void cli_git_paths_search(struct cli_git_paths *g, const char *const *paths, size_t count)
{
    enum { WORDS = 8 };
    const char *argv[WORDS + GIT_SEARCHED_PATHS_MAX + 2] = {
        "git",      "--literal-pathspecs", "ls-files", "-z", "-t",
        "--others", "--exclude-standard",  "--"};
    size_t named = 0;
    for (size_t i = 0; i < count && named <= GIT_SEARCHED_PATHS_MAX; i++) {
        if (!was_searched(g, paths[i])) {
            (void)json_object_set_new_nocheck(g->searched, paths[i], json_true());
            argv[WORDS + named++] = paths[i];
        }
    }
    if (named == 0) {
        return;
    }
    if (named > GIT_SEARCHED_PATHS_MAX || ++g->search_count > GIT_SEARCHES_MAX) {
        (void)json_object_set_new_nocheck(g->searched, "", json_true());
        argv[WORDS] = NULL;
    }
    read_git_names(g, "", argv);
}

void cli_git_paths_enter(struct cli_git_paths *g, const char *below)
{
    static const char *const argv[] = {
        "git",      "ls-files",           "-z", "-t", "--cached",
        "--others", "--exclude-standard", NULL};
    (void)json_object_set_new_nocheck(g->searched, below, json_true());
    read_git_names(g, below, argv);
}

enum cli_git_verdict cli_git_paths_judge(const struct cli_git_paths *g, const char *path)
{
    const json_t *value = json_object_get(g->scan->tracked, path);
    value = value != NULL ? value : json_object_get(g->untracked, path);
    if (value == NULL) {
        return CLI_GIT_UNNAMED;
    }
    return json_is_true(value) ? CLI_GIT_NAMED : CLI_GIT_ABOVE;
}

/* ---- paths that need not exist ---- */

/* git refuses to judge a path behind a symbolic link, so the link stands for it. */
static char *name_for_git(const struct cli_scan *scan, const struct vf_entry *e)
{
    for (const char *slash = e->path; (slash = strchr(slash, '/')) != NULL; slash++) {
        mu_auto_free char *above = mu_xstrndup(e->path, (size_t)(slash - e->path));
        const struct vf_entry *found = cli_entries_find(&scan->entries, above);
        if (found != NULL && found->kind == VF_LINK) {
            return mu_xasprintf("./%s", above);
        }
    }
    /* Without "./", git would read a leading colon as pathspec syntax. */
    return mu_xasprintf("./%s%s", e->path, e->kind == VF_DIRECTORY ? "/" : "");
}

/* Returns false if git cannot tell. */
static bool list_ignored(const struct cli_scan *scan,
                         const struct cli_entries *paths,
                         struct mu_buf *out)
{
    static const char *const argv[] = {"git", "check-ignore", "--no-index",
                                       "-z",  "--stdin",      NULL};
    MU_AUTO_BUF(names, VF_ANSWER_MAX);
    for (size_t i = 0; i < paths->count; i++) {
        mu_auto_free char *name = name_for_git(scan, &paths->v[i]);
        (void)mu_buf_append(&names, name, strlen(name) + 1);
    }
    int status = -1, input = os_scratch_file("paths");
    if (input < 0) {
        return false;
    }
    if (mu_buf_ok(&names) &&
        pwrite(input, mu_buf_str(&names), names.len, 0) == (ssize_t)names.len) {
        status = run_git(scan->end.folder, argv, input, out);
    }
    (void)close(input);                /* it was only in memory */
    return status == 0 || status == 1; /* 1: git ignores none of them */
}

void cli_git_drop_ignored(const struct cli_scan *scan, struct cli_entries *paths)
{
    MU_AUTO_BUF(names, VF_ANSWER_MAX);
    if (paths->count == 0 || scan->tracked == NULL ||
        !list_ignored(scan, paths, &names)) {
        paths->count = 0;
        return;
    }
    json_auto_t *ignored = json_object();
    const char *all = mu_buf_str(&names);
    for (const char *name = all; name < all + names.len; name += strlen(name) + 1) {
        (void)json_object_set_new_nocheck(ignored, name, json_true());
    }
    size_t count = 0;
    for (size_t i = 0; i < paths->count; i++) {
        mu_auto_free char *name = name_for_git(scan, &paths->v[i]);
        if (json_object_get(ignored, name) == NULL) {
            paths->v[count++] = paths->v[i];
        }
    }
    paths->count = count;
}
