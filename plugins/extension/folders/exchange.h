/* Moves versions between a folder's volume and its shelf. The volume's record PLUG_SENT
 * says which files are the project's. An exchange changes it in the same two steps as
 * `muster apply`, so either can follow the other after a crash. The functions block. */
#ifndef FLD_EXCHANGE_H
#define FLD_EXCHANGE_H

#include "shelf.h"

enum fld_outcome {
    FLD_MATCHES,
    FLD_LACKS,   /* the wanted version is not kept */
    FLD_UNKNOWN, /* the volume has got its files in another way */
};

/* `apply` has announced the version `labels` in the record. Keep what it will replace.
 * `before` names the old version, if the shelf does not know it. */
int fld_keep(struct fld_shelf *s,
             const struct mu_pairs *labels,
             const struct mu_pairs *before,
             struct mu_error *err);
/* The same for the shelf's stage, whose record is not written yet. The caller saves the
 * state, in which an exchange is then unfinished. */
int fld_keep_for_stage(struct fld_shelf *s,
                       const struct fld_list *announced,
                       struct mu_error *err);
/* Carry out the moves with the files of the directory `stage`. A conflict is an error. */
int fld_move_staged(struct fld_shelf *s,
                    const char *stage,
                    struct fld_list *moves,
                    struct mu_error *err);
/* Give the folder the version that the wishes ask for. Returns an enum fld_outcome, or an
 * error. */
int fld_follow(struct fld_shelf *s, struct mu_error *err);

#endif
