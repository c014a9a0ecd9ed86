/* The leader's records of images: their way into the store, their users, and their end.
 * Loop thread. */
#ifndef IMAGES_RECORDS_H
#define IMAGES_RECORDS_H

#include <muster/problems.h>

#include "copies.h"
#include "kit/records.h"
#include "surplus.h"

struct img_record {
    char *name;
    struct img_image image;
    struct img_record *next_copy; /* under the same claim */
    bool is_leaving;              /* its removal is being stored */
    /* When a push or a definition has last asked for it; 0: not under this leader. */
    uint64_t asked_ms;
    /* The image is IMG_AWAITED between these wall-clock times, until it gets a user. */
    int64_t awaited_from_ms, awaited_until_ms;
    int64_t previewed_until_ms;
    /* img_find_users() sets the rest. A stored version is a user, but does not run. */
    struct mu_strings users;
    bool runs;
    enum img_need need;
    int64_t named_ms;
};

struct img_records {
    struct img_env *env;
    struct img_copies *copies;
    struct plug_records store;
    struct mu_map by_name;  /* struct img_record */
    struct mu_map by_claim; /* the first of the claim's copies */
    struct mu_list changes;
    /* Nothing is removed before this wall-clock time. 0: the registry is empty. */
    int64_t hold_ms;
    struct img_outlook outlook; /* of room.c */
    uint64_t outlook_due_ms;
};

/* status is an HTTP status. text is a sentence, or NULL for 200. */
typedef void (*img_change_cb)(void *arg, int status, const char *text);

int img_records_open(struct img_records *r, struct mu_error *err);
void img_records_close(struct img_records *r);
/* Record the image as soon as a majority has it. Takes the image's memory. */
void img_records_add(struct img_records *r,
                     struct img_image *image,
                     img_change_cb cb,
                     void *arg);
void img_records_remove(struct img_records *r,
                        const char *name,
                        img_change_cb cb,
                        void *arg);
/* End the addition with this `arg`, unless it is being stored. Its callback runs now. */
void img_records_abandon(struct img_records *r, const void *arg);
/* Call this often. Returns true while pushes wait for copies. */
bool img_records_step(struct img_records *r);
/* Call this now and then: old records go, and all masters compare their files. */
void img_records_tidy(struct img_records *r);
/* Call cb for each image that waits for its majority. */
void img_records_each_waiting(const struct img_records *r,
                              void (*cb)(void *arg, const struct img_image *image),
                              void *arg);
/* Map each blob that the repository's group has pushed to one of its records. */
void img_records_of_group(const struct img_records *r,
                          const char *repository,
                          struct mu_map *out);
/* Call cb for each copy under a claim of containers/images/kept.h. */
typedef void (*img_copy_cb)(void *arg, const char *name, struct img_record *record);
void img_records_each_copy(const struct img_records *r,
                           const char *claim,
                           img_copy_cb cb,
                           void *arg);
struct img_versions {      /* zeroed: empty */
    struct img_version *v; /* each holds a reference to its definition */
    size_t count, cap;
};
/* `view` is MU_Q_APP_VERSIONS or MU_Q_POD_VERSIONS. Release `out` after an error too. */
int img_versions_read(const struct mu_core *core,
                      uint32_t view,
                      const char *id,
                      struct img_versions *out);
void img_versions_release(struct img_versions *all);
/* Returns a negative code if the apps or jobs cannot be read now. */
int img_find_users(struct img_records *r);
/* Return a phrase if images may have users that the leader cannot find, or else NULL. */
const char *img_records_blindness(const struct img_records *r);
void img_records_problems(struct img_records *r, const struct mu_problem_reader *reader);
/* See interfaces/pushed_images.h. */
int img_records_refusal(struct img_records *r,
                        const char *path,
                        const char *image,
                        bool is_dry_run,
                        struct mu_buf *out);
const char *img_records_only_copy(const struct img_records *r, const char *address);

#endif
