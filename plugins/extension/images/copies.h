/* Brings each blob to all masters, and counts the copies. Loop thread.
 *
 * The leader has the list of wanted blobs. It asks each standby for its files, and names
 * the list's serial number. If the number is new, the standby asks the leader for the
 * list. So a master believes only the answers of masters that it has called itself. Both
 * texts have a first line, and then "HEX SIZE" for each blob. A standby
 * ends with "room BYTES", the capacity of its disk. */
#ifndef IMAGES_COPIES_H
#define IMAGES_COPIES_H

#include "shelf.h"

struct img_copies {
    struct img_env *env;
    struct img_shelf *shelf;
    struct mu_map wanted; /* hex -> struct img_blob */
    uint64_t serial;      /* of `wanted` */
    bool leads;           /* `wanted` comes from this master's records */
    bool may_sweep;       /* blobs that are not wanted may go */
    bool is_asking;       /* for the list */
    struct mu_map peers;  /* address -> struct peer */
    size_t masters, majority;
    uint64_t progress_ms; /* when a master has last fetched a piece */
    /* This master fetches one piece at a time. */
    struct img_blob fetching; /* size 0: none */
    char *piece;
    size_t turn;     /* selects the master that is asked first */
    unsigned misses; /* blobs that nobody had, since the last step */
    uint64_t fetched_pieces;
    struct mu_error trouble; /* of the last fetch; code 0: none */
};

void img_copies_release(struct img_copies *c);
/* On the leader: replace the list. Call `add` for each image between the other two. */
void img_wanted_begin(struct img_copies *c);
void img_wanted_add(struct img_copies *c, const struct img_image *image);
void img_wanted_end(struct img_copies *c, bool may_sweep);
/* Remove blobs that nothing names before their day is over, as far as this master needs
 * room for the wanted blobs and `coming_bytes`. Returns the bytes that will be freed. */
uint64_t img_copies_sweep(struct img_copies *c, uint64_t coming_bytes);
/* --images_size, or less if the disks of the leader or of a majority have less room. */
uint64_t img_copies_limit(const struct img_copies *c);
/* The next step asks each standby again, because the room on its disk changes. */
void img_copies_expire(struct img_copies *c);
/* Call this often. It asks the standbys that are behind, fetches, and checks a blob. */
void img_copies_step(struct img_copies *c);
/* The number of masters that answer and have the whole image. */
size_t img_copies_count(const struct img_copies *c, const struct img_image *image);
/* Return false while a standby has not said what it has. */
bool img_copies_are_known(const struct img_copies *c);
/* Does each blob lie on a master that answers? */
bool img_copies_suffice(const struct img_copies *c, const struct img_image *image);
/* Does the master at this address have the only copy of a blob? */
bool img_copies_need(const struct img_copies *c,
                     const struct img_image *image,
                     const char *address);
/* Append "; ADDRESS: WHY" for each master that lacks a part of the image. */
void img_copies_explain(const struct img_copies *c,
                        const struct img_image *image,
                        struct mu_buf *out);
/* `out` gets the leader's address, unless this master leads or knows no leader. */
void img_copies_find_leader(struct img_copies *c, struct mu_strings *out);
/* Answer with a piece of a blob. arg is the struct img_copies. */
void img_copies_on_read(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);
int img_copies_serve(struct img_copies *c, struct mu_error *err);

#endif
