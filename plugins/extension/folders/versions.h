/* What an agent knows of one folder, and the choice of its version. A version is named by
 * the labels PLUG_LABEL_FILES that `apply` has given the services with these files. The
 * functions are pure. */
#ifndef FLD_VERSIONS_H
#define FLD_VERSIONS_H

#include <muster/task.h>

#include "base/vec.h"

/* One such label of an app. */
struct fld_wish {
    char *app, *label, *hash;
    int64_t version_ms; /* the app's newest known version */
    int64_t since_ms;   /* the version that has brought this hash */
    bool
        is_overtaken; /* a stage was placed for a newer version, which is not known yet */
};

struct fld_wishes {
    struct fld_wish *v;
    size_t count, cap;
};

struct fld_version {
    int64_t number; /* names its list on the shelf */
    struct mu_pairs labels;
};

/* See stage.h. Only `number` is set until the stage is sealed. */
struct fld_stage {
    int64_t number; /* names its directory; 0: there is no stage */
    char *base;     /* the hash of the volume's record when the CLI made its plan */
    struct mu_pairs labels, before; /* of the new version, and of the old one */
    struct fld_wishes awaited; /* the labels that the release changes in apps and jobs */
    bool has_begun;            /* the volume may have some of the files */
};

struct fld_state {
    char *directory;         /* of the volume */
    struct mu_pairs current; /* the version that the folder has, or is about to get */
    /* Digests of the volume's record: with that version, and before an exchange that is
     * not finished (else 0). Any other record is not from this history. */
    int64_t digest, digest_before;
    int64_t last_number;
    MU_VEC(struct fld_version) kept; /* the most recently replaced comes first */
    struct fld_wishes wishes;        /* the most recently changed comes first */
    /* The paths that the last exchange has left alone: their number, and the first few.
     */
    int64_t left_count;
    struct mu_strings left;
    bool has_news; /* the leader has not heard of that exchange */
    struct fld_stage stage;
};

enum { FLD_CURRENT = -1, FLD_NOT_KEPT = -2 };

void fld_wishes_add(struct fld_wishes *all,
                    const char *app,
                    const struct mu_pairs *labels,
                    int64_t version_ms);
void fld_wishes_release(struct fld_wishes *all);
void fld_stage_release(struct fld_stage *stage);
void fld_state_release(struct fld_state *s);
bool fld_same_labels(const struct mu_pairs *a, const struct mu_pairs *b);
/* Returns an index of s->kept, or FLD_NOT_KEPT. */
int fld_find_version(const struct fld_state *s, const struct mu_pairs *labels);
/* Returns true if a wish is new or has changed. are_all: forget the other wishes. */
bool fld_note_wishes(struct fld_state *s, const struct fld_wishes *news, bool are_all);
/* Returns an index of s->kept, FLD_CURRENT or FLD_NOT_KEPT. */
int fld_choose(const struct fld_state *s);
/* Whether one of these labels shows that the stage's release is committed. */
bool fld_commits_stage(const struct fld_state *s, const struct fld_wishes *committed);
/* The stage is being placed. So the next version of its apps counts as a change, even if
 * it is a rollback to the hash that the agent knows. */
void fld_overtake_wishes(struct fld_state *s);

#endif
