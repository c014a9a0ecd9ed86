#include "shelf.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/texts.h"

/* An image's configuration is only a few kilobytes in size, even though it includes the
 * image's history. */
#define FILE_SIZE_MAX (4u << 20)
/* Links point from names/ and uses/ to "../images/DIGEST". */
#define LINK_PREFIX "../images/"
/* Entries of work/ with this prefix only wait for their deletion. */
#define CONDEMNED_PREFIX "gone-"

static int fail(const char *what, const char *path, struct mu_error *err)
{
    int rc = errno != 0 ? -errno : -EIO;
    return mu_fail(err, rc, "%s '%s': %s", what, path, mu_strerror(rc));
}

/* ---- paths ---- */

static char *path_of(const struct nat_shelf *shelf, const char *folder, const char *name)
{
    return plug_format("%s/%s/%s", shelf->dir, folder, name);
}

/* A file name cannot contain '/', so write '+' instead. No name of an image contains
 * '+'. */
static char *path_of_name(const struct nat_shelf *shelf, const char *name)
{
    char *path = path_of(shelf, "names", name);
    for (char *at = path + strlen(path) - strlen(name); *at != '\0'; at++) {
        *at = *at == '/' ? '+' : *at;
    }
    return path;
}

/* ---- opening ---- */

/* Create a directory and its parents. Only the agent's user may access the store, because
 * images have setuid programs. */
static int make_all(const char *path, struct mu_error *err)
{
    char *copy = plug_strdup(path);
    for (char *at = strchr(copy + 1, '/'); at != NULL; at = strchr(at + 1, '/')) {
        *at = '\0';
        (void)mkdir(copy, 0755); /* the last mkdir() reports any error */
        *at = '/';
    }
    int rc = mkdir(copy, 0700) < 0 && errno != EEXIST ? fail("make", path, err) : 0;
    free(copy);
    return rc;
}

static int lock(struct nat_shelf *shelf, struct mu_error *err)
{
    char *path = plug_format("%s/lock", shelf->dir);
    int rc = 0;
    shelf->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (shelf->lock_fd < 0) {
        rc = fail("open", path, err);
    } else if (flock(shelf->lock_fd, LOCK_EX | LOCK_NB) < 0) {
        rc = errno == EWOULDBLOCK
                 ? mu_fail(err, -EWOULDBLOCK,
                           "another agent uses the images in '%s': set another "
                           "--docker_store_dir",
                           shelf->dir)
                 : fail("lock", path, err);
        close(shelf->lock_fd);
    }
    free(path);
    return rc;
}

typedef void (*entry_cb)(const struct nat_shelf *shelf,
                         const char *path,
                         const char *name,
                         void *arg);

static int each(const struct nat_shelf *shelf,
                const char *folder,
                entry_cb cb,
                void *arg,
                struct mu_error *err)
{
    char *path = plug_format("%s/%s", shelf->dir, folder);
    DIR *d = opendir(path);
    int rc = d == NULL ? fail("open", path, err) : 0;
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (d != NULL && (e = readdir(d)) != NULL) {
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0) {
            char *entry = plug_format("%s/%s", path, e->d_name);
            cb(shelf, entry, e->d_name, arg);
            free(entry);
        }
    }
    if (d != NULL) {
        closedir(d);
    }
    free(path);
    return rc;
}

static void
on_image(const struct nat_shelf *shelf, const char *path, const char *name, void *arg)
{
    struct stat st;
    (void)shelf;
    if (strlen(name) == NAT_DIGEST_SIZE - 1 && stat(path, &st) == 0) {
        /* The directory's modification time is the time of the image's last use. */
        nat_stock_add(arg, name, (int64_t)st.st_mtim.tv_sec * 1000);
        mu_auto_free char *list = plug_format("%s/" NAT_LAYER_LIST, path);
        nat_stock_get(arg, name)->is_flat = access(list, F_OK) < 0;
    }
}

/* Read a link to an image. A link to an image that does not exist any more is removed. */
static bool read_link(const char *path,
                      const struct nat_stock *stock,
                      char out[static NAT_DIGEST_SIZE])
{
    char target[sizeof(LINK_PREFIX) + NAT_DIGEST_SIZE] = "";
    ssize_t len = readlink(path, target, sizeof(target) - 1);
    const char *digest = target + strlen(LINK_PREFIX);
    if (len != (ssize_t)(strlen(LINK_PREFIX) + NAT_DIGEST_SIZE - 1) ||
        nat_stock_get(stock, digest) == NULL) {
        (void)unlink(path); /* if this fails, the next start tries it again */
        return false;
    }
    memcpy(out, digest, NAT_DIGEST_SIZE);
    return true;
}

static void
on_name(const struct nat_shelf *shelf, const char *path, const char *name, void *arg)
{
    char digest[NAT_DIGEST_SIZE];
    (void)shelf;
    if (read_link(path, arg, digest)) {
        char *full = plug_copy(name, strlen(name));
        for (char *at = full; *at != '\0'; at++) {
            *at = *at == '+' ? '/' : *at;
        }
        nat_stock_name(arg, full, digest);
        free(full);
    }
}

static void
on_use(const struct nat_shelf *shelf, const char *path, const char *name, void *arg)
{
    char digest[NAT_DIGEST_SIZE];
    struct mu_container_id id;
    (void)shelf;
    if (MU_ID_SET(&id, "container id", name, NULL) == 0 && read_link(path, arg, digest)) {
        nat_stock_use(arg, &id, digest, false);
    }
}

static void
on_leftover(const struct nat_shelf *shelf, const char *path, const char *name, void *arg)
{
    (void)shelf;
    if (strncmp(name, CONDEMNED_PREFIX, strlen(CONDEMNED_PREFIX)) == 0) {
        return; /* the next sweep lists it */
    }
    /* If the agent died inside point(), the temporary link work/link may be left. Remove
     * that link at once, and not in the background, because point() uses the same name
     * again. */
    if (unlink(path) < 0) {
        mu_strings_add(arg, path);
    }
}

int nat_shelf_open(const char *dir,
                   struct nat_shelf *out,
                   struct nat_stock *stock,
                   struct mu_strings *leftovers,
                   struct mu_error *err)
{
    static const struct {
        const char *folder;
        entry_cb cb;
    } folders[] = {
        /* The links are checked against the list of images, so images come first. */
        {"images", on_image}, {"layers", NULL},      {"names", on_name},
        {"uses", on_use},     {"work", on_leftover},
    };
    struct nat_shelf shelf = {.dir = plug_strdup(dir)};
    int rc = make_all(dir, err);
    if (rc == 0) {
        rc = lock(&shelf, err);
    }
    if (rc < 0) {
        free(shelf.dir);
        return rc;
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(folders) && rc == 0; i++) {
        char *path = plug_format("%s/%s", dir, folders[i].folder);
        rc = make_all(path, err);
        free(path);
        if (rc == 0 && folders[i].cb != NULL) {
            rc = each(&shelf, folders[i].folder, folders[i].cb,
                      folders[i].cb == on_leftover ? (void *)leftovers : stock, err);
        }
    }
    if (rc < 0) {
        nat_shelf_close(&shelf);
        return rc;
    }
    *out = shelf;
    return 0;
}

void nat_shelf_close(struct nat_shelf *shelf)
{
    if (shelf->dir != NULL) {
        close(shelf->lock_fd);
        free(shelf->dir);
    }
    *shelf = (struct nat_shelf){0};
}

/* ---- adding and removing images ---- */

int nat_shelf_make_work(const struct nat_shelf *shelf,
                        char **out_dir,
                        struct mu_error *err)
{
    char *dir = path_of(shelf, "work", "XXXXXX");
    if (mkdtemp(dir) == NULL) {
        int rc = fail("make", dir, err);
        free(dir);
        return rc;
    }
    *out_dir = dir;
    return 0;
}

static int sync_folder(const char *path, struct mu_error *err)
{
    int rc = plug_sync_dir(path);
    return rc < 0 ? mu_fail(err, rc, "sync '%s': %s", path, mu_strerror(rc)) : 0;
}

/* The entries of a complete image's directory. config.json is restored last, so that an
 * image never has its configuration before its files. */
static const char *const parts[] = {NAT_LAYER_LIST, "config.json"};

/* Returns -ENOENT if a part of the image in `path` was deleted. */
static int check_parts(const char *path, struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(parts) && rc == 0; i++) {
        char *part = plug_format("%s/%s", path, parts[i]);
        rc = access(part, F_OK) < 0 ? fail("read", part, err) : 0;
        free(part);
    }
    return rc;
}

/* Complete the image in `path`: move each missing part there from the new copy in
 * `dir`. */
static int restore_parts(const char *dir, const char *path, struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(parts) && rc == 0; i++) {
        char *from = plug_format("%s/%s", dir, parts[i]);
        char *to = plug_format("%s/%s", path, parts[i]);
        if (access(to, F_OK) < 0 && rename(from, to) < 0) {
            rc = fail("make", to, err);
        }
        free(from);
        free(to);
    }
    return rc == 0 ? sync_folder(path, err) : rc;
}

/* Replace the image in `path` by the new copy in `dir`. The old files end up beside
 * `dir`. */
static int replace(const char *dir, const char *path, struct mu_error *err)
{
    char *old = plug_format("%s.old", dir);
    int rc =
        rename(path, old) < 0 || rename(dir, path) < 0 ? fail("replace", path, err) : 0;
    free(old);
    return rc;
}

int nat_shelf_add(const struct nat_shelf *shelf,
                  const char *dir,
                  const char *digest,
                  bool is_used,
                  struct mu_error *err)
{
    mu_auto_free char *layers = path_of(shelf, "layers", "");
    /* After a power cut, an image must not exist without its layers. */
    int rc = sync_folder(layers, err);
    if (rc < 0) {
        return rc;
    }
    char *path = path_of(shelf, "images", digest);
    char *folder = path_of(shelf, "images", "");
    if (rename(dir, path) == 0) {
        /* the image is new */
    } else if (errno != EEXIST && errno != ENOTEMPTY) {
        rc = fail("make", path, err);
    } else if (check_parts(path, NULL) == -ENOENT) {
        /* A part of the old copy was deleted, or the copy is from version 0.5.0. So
         * replace the whole copy. But if a container uses the image, add only the missing
         * parts, because the container must not lose a rootfs/ that it has mounted. */
        rc = is_used ? restore_parts(dir, path, err) : replace(dir, path, err);
    }
    /* In the remaining case, another pull has added a complete copy, which stays. */
    if (rc == 0) {
        rc = sync_folder(folder, err);
    }
    free(path);
    free(folder);
    return rc;
}

/* Create a link to an image, or replace an existing link atomically. */
static int point(const struct nat_shelf *shelf,
                 const char *path,
                 const char *digest,
                 struct mu_error *err)
{
    char target[sizeof(LINK_PREFIX) + NAT_DIGEST_SIZE];
    char *fresh = path_of(shelf, "work", "link");
    int rc = 0;
    (void)snprintf(target, sizeof(target), LINK_PREFIX "%s", digest); /* fits */
    (void)unlink(fresh); /* usually it does not exist */
    if (symlink(target, fresh) < 0 || rename(fresh, path) < 0) {
        rc = fail("make", path, err);
    }
    free(fresh);
    return rc;
}

int nat_shelf_name(const struct nat_shelf *shelf,
                   const char *name,
                   const char *digest,
                   struct mu_error *err)
{
    char *path = path_of_name(shelf, name);
    int rc = point(shelf, path, digest, err);
    free(path);
    return rc;
}

struct removal {
    const char *digest;
};

static void
on_old_name(const struct nat_shelf *shelf, const char *path, const char *name, void *arg)
{
    const struct removal *r = arg;
    char target[sizeof(LINK_PREFIX) + NAT_DIGEST_SIZE] = "";
    (void)shelf;
    (void)name;
    if (readlink(path, target, sizeof(target) - 1) > (ssize_t)strlen(LINK_PREFIX) &&
        strcmp(target + strlen(LINK_PREFIX), r->digest) == 0) {
        (void)unlink(path); /* a link that stays is removed at the next start */
    }
}

/* Move an image or a layer into work/. A new directory would need a block of the disk,
 * and a short name fits into the block that work/ has. */
static int condemn(const struct nat_shelf *shelf, const char *path, struct mu_error *err)
{
    struct stat st;
    if (lstat(path, &st) < 0) {
        return errno == ENOENT ? 0 : fail("remove", path, err);
    }
    mu_auto_free char *to = plug_format("%s/work/" CONDEMNED_PREFIX "%llx", shelf->dir,
                                        (unsigned long long)st.st_ino);
    return rename(path, to) < 0 ? fail("remove", path, err) : 0;
}

int nat_shelf_take(const struct nat_shelf *shelf,
                   const char *digest,
                   struct mu_error *err)
{
    struct removal r = {.digest = digest};
    mu_auto_free char *path = path_of(shelf, "images", digest);
    int rc = condemn(shelf, path, err);
    if (rc < 0) {
        return rc;
    }
    (void)each(shelf, "names", on_old_name, &r, NULL); /* see on_old_name() */
    return 0;
}

/* ---- layers ---- */

char *nat_shelf_layer_dir(const struct nat_shelf *shelf, const char *key)
{
    return path_of(shelf, "layers", key);
}

int nat_shelf_add_layer(const struct nat_shelf *shelf,
                        const char *dir,
                        const char *key,
                        struct mu_error *err)
{
    mu_auto_free char *path = nat_shelf_layer_dir(shelf, key);
    /* Another pull may have added the layer meanwhile. A container may have mounted that
     * copy, and rename() would replace it if it is empty. */
    return access(path, F_OK) == 0 || rename(dir, path) == 0 ? 0
                                                             : fail("make", path, err);
}

static int
read_layer_list(const char *image, struct nat_layer_list *out, struct mu_error *err)
{
    mu_auto_free char *path = plug_format("%s/" NAT_LAYER_LIST, image);
    mu_auto_free char *text = NULL;
    size_t len = 0;
    int rc = nat_shelf_read(path, &text, &len, err);
    return rc < 0 ? rc : nat_decode_layer_list(text, len, out, err);
}

static void
on_entry(const struct nat_shelf *shelf, const char *path, const char *name, void *arg)
{
    (void)shelf;
    (void)path;
    mu_strings_add(arg, name);
}

int nat_shelf_list_layers(const struct nat_shelf *shelf,
                          struct nat_layer_list *out,
                          struct mu_error *err)
{
    struct mu_strings images = {0};
    int rc = each(shelf, "images", on_entry, &images, err);
    for (size_t i = 0; rc == 0 && i < images.count; i++) {
        mu_auto_free char *path = path_of(shelf, "images", images.v[i]);
        rc = read_layer_list(path, out, err);
        /* An image of version 0.5.0 has no list, and neither has a stray file. */
        rc = rc == -ENOENT || rc == -ENOTDIR ? 0 : rc;
    }
    mu_strings_release(&images);
    return rc;
}

static bool has_key(const struct mu_strings *keys, const char *key)
{
    return plug_is_among(key, (const char *const *)keys->v, keys->count);
}

static int take_layers(const struct nat_shelf *shelf,
                       const struct mu_strings *keys,
                       struct mu_error *err)
{
    mu_auto_free char *images = path_of(shelf, "images", "");
    /* After a power cut, a removed image must not come back without its layers. */
    int rc = sync_folder(images, err);
    for (size_t i = 0; rc == 0 && i < keys->count; i++) {
        mu_auto_free char *path = nat_shelf_layer_dir(shelf, keys->v[i]);
        rc = condemn(shelf, path, err);
    }
    return rc;
}

static void on_work_entry(const struct nat_shelf *shelf,
                          const char *path,
                          const char *name,
                          void *arg)
{
    (void)shelf;
    if (strncmp(name, CONDEMNED_PREFIX, strlen(CONDEMNED_PREFIX)) == 0) {
        mu_strings_add(arg, path);
    }
}

static int list_condemned(const struct nat_shelf *shelf,
                          struct mu_strings *out,
                          struct mu_error *err)
{
    int rc = each(shelf, "work", on_work_entry, out, err);
    /* After a power cut, nothing must come back with a part of its files deleted. */
    static const char *const sources[] = {"images", "layers"};
    for (size_t i = 0; rc == 0 && out->count > 0 && i < PLUG_COUNT_OF(sources); i++) {
        mu_auto_free char *path = path_of(shelf, sources[i], "");
        rc = sync_folder(path, err);
    }
    if (rc < 0) {
        mu_strings_release(out);
    }
    return rc;
}

int nat_shelf_sweep(const struct nat_shelf *shelf,
                    const struct mu_strings *held,
                    struct mu_strings *out_dirs,
                    struct mu_error *err)
{
    struct nat_layer_list listed = {0};
    struct mu_strings all = {0};
    struct mu_strings unused = {0};
    /* If a list cannot be read, any layer may be in use. */
    int rc = nat_shelf_list_layers(shelf, &listed, err);
    if (rc == 0) {
        rc = each(shelf, "layers", on_entry, &all, err);
    }
    for (size_t i = 0; i < all.count; i++) {
        if (!has_key(&listed.keys, all.v[i]) && !has_key(held, all.v[i])) {
            mu_strings_add(&unused, all.v[i]);
        }
    }
    if (unused.count > 0) {
        rc = take_layers(shelf, &unused, err);
    }
    mu_strings_release(&unused);
    mu_strings_release(&all);
    nat_layer_list_release(&listed);
    int list_rc = list_condemned(shelf, out_dirs, rc < 0 ? NULL : err);
    return rc < 0 ? rc : list_rc;
}

/* Find the directories that a container of this image mounts. */
static int find_layers(const struct nat_shelf *shelf,
                       const char *image,
                       struct mu_strings *out,
                       struct mu_error *err)
{
    struct nat_layer_list list = {0};
    int rc = read_layer_list(image, &list, err);
    if (rc == -ENOENT) {
        mu_auto_free char *rootfs = plug_format("%s/rootfs", image);
        mu_strings_add(out, rootfs);
        rc = 0;
    }
    for (size_t i = 0; i < list.keys.count; i++) {
        mu_auto_free char *dir = nat_shelf_layer_dir(shelf, list.keys.v[i]);
        mu_strings_add(out, dir);
    }
    for (size_t i = 0; rc == 0 && i < out->count; i++) {
        rc = access(out->v[i], F_OK) < 0 ? fail("read", out->v[i], err) : 0;
    }
    nat_layer_list_release(&list);
    return rc;
}

/* ---- uses ---- */

static void touch(const struct nat_shelf *shelf, const char *digest)
{
    char *path = path_of(shelf, "images", digest);
    /* The time only decides which image is removed first, so ignore errors. */
    (void)utimensat(AT_FDCWD, path, NULL, 0);
    free(path);
}

int nat_shelf_read(const char *path, char **out, size_t *out_len, struct mu_error *err)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &st) < 0) {
        int rc = fail("read", path, err);
        plug_close(fd);
        return rc;
    }
    if (!S_ISREG(st.st_mode)) {
        close(fd);
        return mu_fail(err, MU_E_INVALID, "read '%s': not a regular file", path);
    }
    if (st.st_size > FILE_SIZE_MAX) {
        close(fd);
        return mu_fail(err, MU_E_LIMIT, "read '%s': larger than %u bytes", path,
                       FILE_SIZE_MAX);
    }
    char *text = plug_alloc((size_t)st.st_size + 1);
    ssize_t len = read(fd, text, (size_t)st.st_size);
    int rc = len < 0 ? fail("read", path, err) : 0;
    close(fd);
    if (rc < 0) {
        free(text);
        return rc;
    }
    *out = text;
    *out_len = (size_t)len;
    return 0;
}

int nat_shelf_use(const struct nat_shelf *shelf,
                  const char *container,
                  const char *digest,
                  struct plug_oci_config *out,
                  struct mu_strings *out_layers,
                  struct mu_error *err)
{
    char *image = path_of(shelf, "images", digest);
    char *file = plug_format("%s/config.json", image);
    char *path = path_of(shelf, "uses", container);
    char *text = NULL;
    size_t len = 0;
    int rc = find_layers(shelf, image, out_layers, err);
    if (rc == 0) {
        rc = nat_shelf_read(file, &text, &len, err);
    }
    if (rc == 0) {
        rc = plug_oci_decode_config(text, len, out, err);
    }
    if (rc == 0 && container[0] != '\0') {
        rc = point(shelf, path, digest, err);
    }
    touch(shelf, digest);
    free(text);
    free(path);
    free(file);
    free(image);
    return rc;
}

void nat_shelf_unuse(const struct nat_shelf *shelf,
                     const char *container,
                     const char *digest)
{
    char *path = path_of(shelf, "uses", container);
    /* If the link stays, the next recovery removes it. */
    (void)unlink(path);
    touch(shelf, digest);
    free(path);
}
