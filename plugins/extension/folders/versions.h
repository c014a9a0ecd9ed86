/* What an agent knows of one volume, and the choice of its version. A version is named by
 * the labels PLUG_LABEL_FILES that the CLI has given the services with these files. The
 * functions are pure. */
#ifndef FLD_VERSIONS_H
#define FLD_VERSIONS_H

#include <muster/task.h>

#include "base/vec.h"
#include "containers/volume_files.h"

/* One such label of an app, or of the job that has started last. */
struct fld_wish {
    char *app, *label, *hash;
    int64_t version_ms; /* the newest known version of the definition */
    int64_t since_ms;   /* the version that has brought this hash */
    bool is_of_job;
};

struct fld_wishes {
    struct fld_wish *v;
    size_t count, cap;
};

struct fld_version {
    int64_t number; /* names its snapshot on the shelf */
    struct mu_pairs labels;
    /* The volume has never had it. The next two fields hold only for the first merge. */
    bool is_fresh;
    bool fills; /* the CLI has found the volume new */
    struct mu_strings overwritten;
};

struct fld_state {
    char *directory; /* of the volume */
    /* The version that the volume got last, and the hash of its manifest then. Any other
     * manifest comes from a restore, a move, an import or a direct upload. */
    int64_t number;
    struct mu_pairs current;
    char manifest[VF_HASH_SIZE];
    bool is_merging; /* a later merge has begun */
    int64_t last_number;
    int64_t upload;      /* the number of the directory that the CLI may fill; 0: none */
    int64_t added_bytes; /* since unused contents were last freed */
    int64_t missed_ms;   /* since when the volume is gone; 0: it is not */
    MU_VEC(struct fld_version) kept; /* the most recently used comes first */
    struct fld_wishes wishes;        /* the most recently changed comes first */
    /* The paths that the last merge has left alone: their number, and the first few. */
    int64_t left_count;
    struct mu_strings left;
    bool has_news; /* the leader has not heard that an earlier version is back */
};

void fld_wishes_add(struct fld_wishes *all,
                    const char *app,
                    const struct mu_pairs *labels,
                    int64_t version_ms,
                    bool is_of_job);
void fld_wishes_release(struct fld_wishes *all);
void fld_version_release(struct fld_version *version);
void fld_state_release(struct fld_state *s);
bool fld_same_labels(const struct mu_pairs *a, const struct mu_pairs *b);
/* Returns an element of s->kept, or NULL. */
struct fld_version *fld_find_version(const struct fld_state *s,
                                     const struct mu_pairs *labels);
/* Returns true if a wish is new or has changed. are_all: forget the other wishes. */
bool fld_note_wishes(struct fld_state *s, const struct fld_wishes *news, bool are_all);
/* Whether the version has what the latest wish about one of its paths asks for. */
bool fld_is_wanted(const struct fld_wishes *wishes, const struct mu_pairs *labels);
/* The element of s->kept that the volume should have, or NULL. Of equally good ones, that
 * is the one with the labels `preferred`. */
struct fld_version *fld_choose(const struct fld_state *s,
                               const struct mu_pairs *preferred);

#endif
