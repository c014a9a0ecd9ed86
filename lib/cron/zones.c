/* Reads the files of the tz database, and remembers the zones. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cron/zone.h"

#define ZONE_NAME_MAX 64u
#define ZONE_FILE_MAX 65536 /* the largest real one has 4 KB */

struct known_zone {
    struct known_zone *next;
    char *name;
    struct stat file; /* when it was read */
    struct cron_zone zone;
};

struct cron_zones {
    char *folder;
    struct known_zone *known;
    struct cron_zone utc;
};

struct cron_zones *cron_zones_create(const char *folder)
{
    struct cron_zones *zones = MU_NEW(struct cron_zones);
    zones->folder = mu_xstrdup(folder != NULL ? folder : "/usr/share/zoneinfo");
    return zones;
}

void cron_zones_destroy(struct cron_zones *zones)
{
    if (zones == NULL) {
        return;
    }
    for (struct known_zone *k; (k = zones->known) != NULL;) {
        zones->known = k->next;
        cron_zone_release(&k->zone);
        free(k->name);
        free(k);
    }
    free(zones->folder);
    free(zones);
}

/* A name has no dot, so it cannot leave the folder. It begins with a capital letter. That
 * excludes the folder's other entries, above all `localtime`, which may mean another zone
 * on each master. */
static bool is_zone_name(const char *name)
{
    size_t len = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                              "0123456789/_+-");
    return name[0] >= 'A' && name[0] <= 'Z' && name[len] == '\0' &&
           len <= ZONE_NAME_MAX && strstr(name, "//") == NULL;
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec &&
           a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static int read_zone(const char *path, struct cron_zone *out, struct mu_error *err)
{
    mu_auto_free uint8_t *data = mu_xalloc(ZONE_FILE_MAX);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t size = fd < 0 ? -1 : read(fd, data, ZONE_FILE_MAX);
    int code = -errno;
    if (fd >= 0) {
        (void)close(fd); /* nothing was written */
    }
    if (size < 0) {
        return mu_fail(err, MU_E_INVALID, "%s: %s", path, mu_strerror(code));
    }
    return cron_zone_decode(data, (size_t)size, out, err);
}

static int
refuse_unknown(const struct cron_zones *zones, const char *name, struct mu_error *err)
{
    mu_auto_free char *utc = mu_xasprintf("%s/UTC", zones->folder);
    return mu_fail(err, MU_E_NOT_FOUND, "the time zone '%s' is not in %s: %s", name,
                   zones->folder,
                   access(utc, F_OK) == 0 ? "use a name such as Europe/Berlin or UTC"
                                          : "install the package tzdata on the masters");
}

int cron_zone_get(struct cron_zones *zones,
                  const char *name,
                  const struct cron_zone **out,
                  struct mu_error *err)
{
    if (strcmp(name, "UTC") == 0) {
        *out = &zones->utc;
        return 0;
    }
    if (!is_zone_name(name)) {
        return mu_fail(err, MU_E_INVALID,
                       "a time zone is a name of the tz database with its capital "
                       "letters, such as Europe/Berlin or UTC");
    }
    struct known_zone *k = zones->known;
    while (k != NULL && strcmp(k->name, name) != 0) {
        k = k->next;
    }
    mu_auto_free char *path = mu_xasprintf("%s/%s", zones->folder, name);
    struct stat file;
    struct cron_zone zone = {0};
    bool is_there = stat(path, &file) == 0 && S_ISREG(file.st_mode);
    if (k == NULL) {
        if (!is_there) {
            return refuse_unknown(zones, name, err);
        }
        if (read_zone(path, &zone, err) < 0) {
            return mu_wrap(err, MU_E_INVALID, "the time zone '%s' cannot be used", name);
        }
        k = MU_NEW(struct known_zone);
        *k = (struct known_zone){zones->known, mu_xstrdup(name), file, zone};
        zones->known = k;
    } else if (is_there && !is_same_file(&k->file, &file) &&
               read_zone(path, &zone, NULL) == 0) {
        cron_zone_release(&k->zone);
        k->zone = zone;
        k->file = file;
    }
    *out = &k->zone;
    return 0;
}
