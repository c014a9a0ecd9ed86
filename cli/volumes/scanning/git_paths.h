/* Asks git which paths of a scan's folder it tracks, and which it ignores.
 *
 * The index is read once. A search for untracked files makes git walk the tree too, so
 * git is asked only about the paths that the scan has found and the index lacks. A
 * failure of git sets the scan's `error`, because ignored files are often secret. */
#ifndef MU_CLI_VOLUMES_SCANNING_GIT_PATHS_H
#define MU_CLI_VOLUMES_SCANNING_GIT_PATHS_H

#include "cli/volumes/scan.h"

struct cli_git_paths {
    struct cli_scan *scan;
    json_t *untracked; /* like `tracked` of the scan, without the ignored paths */
    json_t *searched;  /* its keys are the paths in which git has searched for those */
    size_t search_count;
    bool has_failed;
};

enum cli_git_verdict {
    CLI_GIT_UNNAMED, /* an ignored path, an empty directory, or a socket */
    CLI_GIT_ABOVE,   /* a directory above a named path */
    CLI_GIT_NAMED,   /* a file that is not ignored, or a repository in this one */
};

bool cli_git_has_repository(const char *folder);
/* Read the index into the scan's `tracked` and `omitted`. */
void cli_git_paths_init(struct cli_git_paths *g, struct cli_scan *scan);
void cli_git_paths_release(struct cli_git_paths *g);
/* Ask about untracked paths, and all below them. */
void cli_git_paths_search(struct cli_git_paths *g,
                          const char *const *paths,
                          size_t count);
/* Add all paths of a submodule, or of another repository in this one. */
void cli_git_paths_enter(struct cli_git_paths *g, const char *below);
/* An untracked path needs cli_git_paths_search() first. */
enum cli_git_verdict cli_git_paths_judge(const struct cli_git_paths *g, const char *path);
/* See cli_scan_drop_ignored(). */
void cli_git_drop_ignored(const struct cli_scan *scan, struct cli_entries *paths);

#endif
