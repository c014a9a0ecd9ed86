/* The directories of the store:
 *
 *   lock                 locked by the agent that uses the store
 *   layers/KEY/          the files of a layer (layers.h)
 *   images/DIGEST/       an image: config.json, and the keys of its layers in
 * layers.json. An image of version 0.5.0 has all its files in rootfs/ instead names/NAME
 * a link to the image that has this name, with '+' for '/' uses/CONTAINER       a link to
 * the image that this container uses work/ANY/            an image that is under
 * construction, or that is being removed
 *
 * An image and its new layers are built in work/ and synced. Then the layers are renamed
 * into layers/, and after them the image into images/. To remove an image, the store
 * renames it back into work/, and after it the layers that no other image lists. So
 * images/ and layers/ contain only complete entries, no matter when the agent or the host
 * dies. Anything that is in work/ when the agent starts is a leftover.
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
/* The path of a layer, which need not exist. The caller frees it. */
char *nat_shelf_layer_dir(const struct nat_shelf *shelf, const char *key);
/* Move a layer from `dir` into layers/, unless the store has it already. */
MU_NODISCARD int nat_shelf_add_layer(const struct nat_shelf *shelf,
                                     const char *dir,
                                     const char *key,
                                     struct mu_error *err);
/* Add the lists of all images to *out, which the caller also releases after an error. */
MU_NODISCARD int nat_shelf_list_layers(const struct nat_shelf *shelf,
                                       struct nat_layer_list *out,
                                       struct mu_error *err);
/* Move the layers that no image lists into work/, except the `held` keys. *out_dirs gets
 * the paths of all removed images and layers whose files still exist, also from earlier
 * calls. The caller deletes these directories, also after an error. */
MU_NODISCARD int nat_shelf_sweep(const struct nat_shelf *shelf,
                                 const struct mu_strings *held,
                                 struct mu_strings *out_dirs,
                                 struct mu_error *err);

/* Move an image from `dir` into images/. It is no error if images/ already has the
 * image. If the old copy lacks layers.json or config.json, the new copy replaces the old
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
/* Record that a container uses an image, and read the image's configuration and the
 * paths of its layers. The caller also releases both after an error. Returns -ENOENT if a
 * part of the image was deleted. With the container "", nothing is recorded. */
MU_NODISCARD int nat_shelf_use(const struct nat_shelf *shelf,
                               const char *container,
                               const char *digest,
                               struct plug_oci_config *out,
                               struct mu_strings *out_layers,
                               struct mu_error *err);
void nat_shelf_unuse(const struct nat_shelf *shelf,
                     const char *container,
                     const char *digest);
/* Move an image into work/, and remove its names. This needs no free space. After an
 * error, nothing has changed. Call nat_shelf_sweep() next. */
MU_NODISCARD int
nat_shelf_take(const struct nat_shelf *shelf, const char *digest, struct mu_error *err);

/* Read a whole file of an image. The caller frees *out. */
MU_NODISCARD int
nat_shelf_read(const char *path, char **out, size_t *out_len, struct mu_error *err);

#endif
