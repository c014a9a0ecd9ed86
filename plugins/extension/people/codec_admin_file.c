/* See codec_admin_file.h. */
#include "codec_admin_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/alloc.h"
#include "book.h"
#include "system/file.h"

static json_t *load_json(const char *dir, const char *name)
{
    enum { FILE_BYTES_MAX = 16 * 1024 * 1024 };
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    mu_auto_free char *text = NULL;
    struct mu_error err;
    return file_read_text(path, FILE_BYTES_MAX, &text, &err) < 0
               ? NULL
               : json_loads(text, 0, NULL);
}

static int
save_json(const char *dir, const char *name, const json_t *json, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    mu_auto_free char *text = json_dumps(json, JSON_INDENT(1));
    return file_write_text(path, text, 0600, err);
}

static json_t *find_admin(const json_t *file, struct mu_error *err)
{
    size_t i;
    json_t *entry;
    json_array_foreach (json_object_get(file, "credentials"), i, entry) {
        if (ppl_has(entry, "principal", PPL_ADMIN_NAME)) {
            return entry;
        }
    }
    (void)mu_fail(err, MU_E_INVALID,
                  "credentials.json is unreadable, is not JSON, or has no 'admin'");
    return NULL;
}

int ppl_admin_file_read(const char *dir,
                        struct ppl_admin_password *out,
                        struct mu_error *err)
{
    json_auto_t *file = load_json(dir, "credentials.json");
    const json_t *admin = find_admin(file, err);
    if (admin == NULL) {
        return MU_E_INVALID;
    }
    out->secret = mu_xstrdup(plug_text(admin, "secret"));
    out->serial = plug_number(admin, "serial");
    return 0;
}

static int replace_password(const char *dir,
                            const struct ppl_admin_password *password,
                            struct mu_error *err)
{
    json_auto_t *file = load_json(dir, "credentials.json");
    json_t *admin = find_admin(file, err);
    if (admin == NULL) {
        return MU_E_INVALID;
    }
    if (plug_number(admin, "serial") >= password->serial) {
        return 0;
    }
    json_auto_t *profile = load_json(dir, "../client.json");
    bool is_in_profile = ppl_has(profile, "user", PPL_ADMIN_NAME) &&
                         ppl_has(profile, "password", plug_text(admin, "secret"));
    ppl_set(admin, "secret", password->secret);
    (void)json_object_set_new(admin, "serial", json_integer(password->serial));
    (void)json_object_del(admin, "other_secret"); /* it may be absent */
    int rc = save_json(dir, "credentials.json", file, err);
    if (rc < 0 || !is_in_profile) {
        return rc;
    }
    ppl_set(profile, "password", password->secret);
    rc = save_json(dir, "../client.json", profile, err);
    return rc < 0 ? mu_wrap(
                        err, rc,
                        "the new password is valid, but root's CLI still has the old one")
                  : 0;
}

int ppl_admin_file_write(const char *dir,
                         const struct ppl_admin_password *password,
                         struct mu_error *err)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return mu_fail(err, -errno, "cannot open '%s': %s", dir, mu_strerror(-errno));
    }
    int rc = flock(fd, LOCK_EX) < 0
                 ? mu_fail(err, -errno, "cannot lock '%s': %s", dir, mu_strerror(-errno))
                 : replace_password(dir, password, err);
    (void)close(fd); /* nothing was written to it */
    return rc;
}
