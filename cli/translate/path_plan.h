/* What is known of the relative paths of a project. paths.c fills the plan, and
 * path_results.c carries it out. */
#ifndef MU_CLI_TRANSLATE_PATH_PLAN_H
#define MU_CLI_TRANSLATE_PATH_PLAN_H

#include "cli/translate/apps.h"
#include "cli/translate/copies.h"
#include "cli/translate/names/moved_paths.h"

/* The kind in the label of a single text that a service may change. */
#define BOTH_TEXT "both-text"

enum path_kind { PATH_OPEN, PATH_FILES, PATH_BOTH, PATH_DATA };
extern const char *const cmp_path_kinds[PATH_DATA + 1];

struct local_path {
    const char *key; /* ".", "./data", "../data" or "~/data", from the project's folder */
    const char *local; /* absolute */
    const struct cmp_node *at;
    MU_VEC(struct cmp_copy_place) mounts;
    bool is_file, is_written, has_volume;
    bool wants_copies;   /* the kind `copies` */
    bool is_exact;       /* a folder; see copies.h */
    bool keeps_owner;    /* a new volume gets the owner and mode of the empty directory */
    bool is_text;        /* see BOTH_TEXT */
    bool skips_hashes;   /* see may_stay_blob() */
    bool is_stored_data; /* it counts as `both` only for the files that git tracks */
    bool has_tracked;    /* such a path has tracked files other than placeholders */
    /* A file of such a path, if the path has got files before and git tracks none now. */
    const char *untracked;
    enum path_kind kind, wished;
    json_t *order, *scan;    /* an element of "folders", and the answer of the world */
    struct local_path *root; /* has the volume. NULL: the files are copies */
    json_t *pack;            /* borrowed; the copies are a blob (blobs.h) */
};

/* What copies take of a service's definition. */
struct copy_load {
    size_t files, bytes; /* of all copies, with Base64 */
    size_t folder_files, folder_bytes, other_entries;
};

struct path_plan {
    struct cmp_apps *all;
    struct cmp_run *r;
    MU_VEC(struct local_path) paths;
    struct cmp_moved_paths moved;
    json_t *stored; /* key -> kind */
    json_t *texts;  /* the keys whose stored kind is BOTH_TEXT */
    /* key -> whether the files there that git ignores are sent. The first has only what
     * `x-muster` says. */
    json_t *wished_sends, *sends;
    /* key -> whether a service may own the files there that git does not track. They are
     * the release's in a listed path, and in a text that is mounted by itself. */
    json_t *writable;
    json_t *listed;          /* its keys are the paths that `sendIgnored` lists */
    struct copy_load *loads; /* by the index of the app */
    bool has_new_data;       /* a writable path is deployed for the first time */
};

/* The key is the same in every checkout, and from every current folder. */
const char *cmp_path_key_of(const struct path_plan *p, const struct cmp_node *entry);
const char *cmp_path_volume(const struct path_plan *p, const char *key, bool is_file);
struct local_path *cmp_path_find(const struct path_plan *p, const char *key);
/* The innermost rule at or above the path, or NULL. */
const json_t *cmp_path_rule(json_t *rules, const struct local_path *path);
bool cmp_path_has_withheld(const struct local_path *path);
size_t cmp_path_file_count(const struct local_path *path);
/* `start` and the path's checksum. */
const char *cmp_path_label(const struct path_plan *p,
                           const char *start,
                           const struct local_path *path);
bool cmp_path_names_files(const char *hash);
/* The scan's first file that is no placeholder, or NULL. A placeholder only keeps an
 * empty directory in git. */
const char *cmp_path_first_content(const json_t *scan);
bool cmp_path_has_only_placeholders(const struct local_path *path);
/* The agent gives a volume to the user that the container starts as, unless that is root.
 */
bool cmp_path_starts_as_root(const struct cmp_app *a);

#endif
