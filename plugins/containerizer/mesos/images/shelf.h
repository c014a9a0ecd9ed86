/* The directories of the store:
 *
 *   lock                 locked by the agent that uses the store
 *   images/DIGEST/       an image: its files in rootfs/, its configuration in config.json
 *   names/NAME           a link to the image that has this name, with '+' for '/'
 *   uses/CONTAINER       a link to the image that this container uses
 *   work/ANY/            an image that is under construction, or that is being removed
 *
 * An image is built in work/, synced, and renamed into images/. To remove an image, the
 * store first renames it back into work/. So images/ contains only complete images, no
 * matter when the agent dies. Anything that is in work/ when the agent starts is a
 * leftover.
 *
 * All functions block. Call them on a worker thread, except nat_shelf_open().
 */
#ifndef NAT_IMAGES_SHELF_H
#define NAT_IMAGES_SHELF_H

#include "stock.h"

struct nat_shelf { /* zeroed: closed */
    char *dir;     /* absolute */
    int lock_fd;   /* only valid if dir is not NULL */
};

/* Create the directories that are missing, lock the store, and list its content. The
 * caller removes the leftovers, which are absolute paths. Errors: -EWOULDBLOCK (another
 * agent uses the store), errno codes. */
MU_NODISCARD int nat_shelf_open(const char *dir,
                                struct nat_shelf *out,
                                struct nat_stock *stock,
                                struct mu_strings *leftovers,
                                struct mu_error *err);
void nat_shelf_close(struct nat_shelf *shelf);

/* Create an empty directory in work/. The caller frees the path. */
MU_NODISCARD int
nat_shelf_make_work(const struct nat_shelf *shelf, char **out_dir, struct mu_error *err);
/* Write everything to the disk. */
MU_NODISCARD int nat_shelf_sync(const struct nat_shelf *shelf, struct mu_error *err);
/* Move an image from `dir` into images/. It is no error if images/ already has the
 * image. If the old copy has lost rootfs/ or config.json, the new copy replaces the old
 * copy. But if a container uses the old copy (is_used), only the lost part is restored.
 * `dir` is inside a directory from nat_shelf_make_work(), which the caller removes
 * afterwards. */
MU_NODISCARD int nat_shelf_add(const struct nat_shelf *shelf,
                               const char *dir,
                               const char *digest,
                               bool is_used,
                               struct mu_error *err);
MU_NODISCARD int nat_shelf_name(const struct nat_shelf *shelf,
                                const char *name,
                                const char *digest,
                                struct mu_error *err);
/* Record that a container uses an image, and read the image's configuration. Returns
 * -ENOENT if the image's rootfs/ or config.json was deleted. */
MU_NODISCARD int nat_shelf_use(const struct nat_shelf *shelf,
                               const char *container,
                               const char *digest,
                               struct nat_image_config *out,
                               struct mu_error *err);
void nat_shelf_unuse(const struct nat_shelf *shelf,
                     const char *container,
                     const char *digest);
/* Move an image into work/, and remove its names. The caller removes *out_dir, and frees
 * the path. */
MU_NODISCARD int nat_shelf_take(const struct nat_shelf *shelf,
                                const char *digest,
                                char **out_dir,
                                struct mu_error *err);

/* Read a whole file of an image. The caller frees *out. */
MU_NODISCARD int
nat_shelf_read(const char *path, char **out, size_t *out_len, struct mu_error *err);

#endif
