/* See roster_dir.h. */
#include "join/roster_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "join/as_owner.h"
#include "join/authority.h"
#include "os/beyond_posix.h"
#include "system/file.h"

enum {
    FILE_MAX = 128 * 1024,
    PASSWORD_LEN = 32,
    MODE_PUBLIC = 0644,
    MODE_PRIVATE = 0600
};

static int read_one(const char *dir, const char *name, char **out, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/masters/%s", dir, name);
    AS_OWNER_OF(dir);
    return file_read_text(path, FILE_MAX, out, err);
}

/* A file that has this text already is left alone, because ZooKeeper reloads trust.pem
 * at each change. */
static int write_one(const char *dir,
                     const char *name,
                     const char *text,
                     unsigned mode,
                     struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/masters/%s", dir, name);
    mu_auto_free char *old = NULL;
    if (read_one(dir, name, &old, err) == 0 && strncmp(text, old, strlen(old)) == 0 &&
        text[strlen(old) + strspn(text + strlen(old), "\n")] == '\0') {
        return 0;
    }
    return file_write_text(path, text, mode, err);
}

/* Create the folder if it is missing, and lock it. Return a file descriptor, whose
 * closing ends the lock. The lock is on a private file, because every
 * user of the host could hold a lock on the folder itself. */
static int lock(const char *dir, struct mu_error *err)
{
    mu_auto_free char *folder = mu_xasprintf("%s/masters", dir);
    bool is_new = mkdir(folder, 0755) == 0;
    int folder_fd = open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    /* ZooKeeper's user reads trust.pem, whatever the umask is. */
    int status = folder_fd < 0 || (is_new && fchmod(folder_fd, 0755) < 0) ? -errno : 0;
    int fd = status < 0 ? -1
                        : openat(folder_fd, "lock",
                                 O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, MODE_PRIVATE);
    status = status == 0 && (fd < 0 || os_lock_file(fd) < 0) ? -errno : status;
    if (folder_fd >= 0) {
        (void)close(folder_fd); /* it was only read */
    }
    if (status < 0) {
        (void)mu_fail(err, status, "directory '%s': %s", folder, mu_strerror(status));
    }
    status = status == 0 && is_new ? file_sync_parent(folder, err) : status;
    if (status < 0 && fd >= 0) {
        (void)close(fd); /* it is empty */
    }
    return status < 0 ? status : fd;
}

static int unlock(int fd, int status)
{
    (void)close(fd); /* it is empty */
    return status;
}

bool roster_dir_is_managed(const char *dir)
{
    mu_auto_free char *path = mu_xasprintf("%s/managed", dir);
    return access(path, F_OK) == 0;
}

int roster_dir_set_managed(const char *dir, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/managed", dir);
    return file_write_text(
        path, "While this file exists, Muster sets up the masters of this cluster.\n",
        MODE_PUBLIC, err);
}

/* ---- the password and the identity ---- */

int roster_dir_password(const char *dir, char **out, struct mu_error *err)
{
    return read_one(dir, "password", out, err);
}

static int make_password(const char *dir, struct mu_error *err)
{
    mu_auto_free char *old = NULL;
    unsigned char bytes[PASSWORD_LEN / 2];
    char text[PASSWORD_LEN + 1];
    int status = roster_dir_password(dir, &old, err);
    if (status != -ENOENT) {
        return status;
    }
    if (getentropy(bytes, sizeof(bytes)) < 0) {
        return mu_fail(err, -errno, "no random numbers");
    }
    for (size_t i = 0; i < sizeof(bytes); i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", bytes[i]);
    }
    return write_one(dir, "password", text, MODE_PRIVATE, err);
}

int roster_dir_set_password(const char *dir, const char *password, struct mu_error *err)
{
    /* The password becomes a part of a URL. */
    if (password != NULL && (strlen(password) != PASSWORD_LEN ||
                             strspn(password, "0123456789abcdef") != PASSWORD_LEN)) {
        return mu_fail(err, MU_E_INVALID,
                       "ZooKeeper's password does not have %d hexadecimal digits",
                       (int)PASSWORD_LEN);
    }
    AS_OWNER_OF(dir);
    int fd = lock(dir, err);
    return fd < 0 ? fd
           : password == NULL
               ? unlock(fd, make_password(dir, err))
               : unlock(fd, write_one(dir, "password", password, MODE_PRIVATE, err));
}

static int make_identity(const char *dir, const char *address, struct mu_error *err)
{
    mu_auto_free char *old = NULL;
    mu_auto_free char *key = NULL;
    mu_auto_free char *public_key = NULL;
    mu_auto_free char *cert = NULL;
    int status = read_one(dir, "identity.pem", &old, err);
    if (status != -ENOENT) {
        return status;
    }
    status = authority_make_key(&key, &public_key, err);
    status = status < 0 ? status : authority_sign_self(key, address, &cert, err);
    if (status < 0) {
        return status;
    }
    mu_auto_free char *both = mu_xasprintf("%s%s", key, cert);
    return write_one(dir, "identity.pem", both, MODE_PRIVATE, err);
}

int roster_dir_identity(const char *dir,
                        const char *address,
                        char **out_cert,
                        struct mu_error *err)
{
    mu_auto_free char *both = NULL;
    int status = 0;
    if (address != NULL) {
        AS_OWNER_OF(dir);
        int fd = lock(dir, err);
        status = fd < 0 ? fd : unlock(fd, make_identity(dir, address, err));
    }
    status = status < 0 ? status : read_one(dir, "identity.pem", &both, err);
    if (status == 0 && authority_first_cert(both, out_cert, err) < 0) {
        return mu_wrap(err, MU_E_INVALID, "file '%s/masters/identity.pem'", dir);
    }
    return status;
}

/* ---- the roster ---- */

static int read_roster(const char *dir, struct roster *out, struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    int status = read_one(dir, "roster.json", &text, err);
    json_auto_t *j = status == 0 ? json_loads(text, 0, NULL) : NULL;
    if (status == 0 && roster_decode(j, out, err) < 0) {
        return mu_wrap(err, MU_E_INVALID, "file '%s/masters/roster.json'", dir);
    }
    return status;
}

static int
find_self(const char *dir, const struct roster *r, uint32_t *out, struct mu_error *err)
{
    mu_auto_free char *cert = NULL;
    int status = roster_dir_identity(dir, NULL, &cert, err);
    if (status < 0) {
        return status == -ENOENT ? MU_E_INVALID : status; /* -ENOENT means "no roster" */
    }
    *out = 0;
    for (size_t i = 0; i < r->count; i++) {
        *out = strcmp(r->members[i].certificate, cert) == 0 ? r->members[i].id : *out;
    }
    return 0;
}

int roster_dir_read(const char *dir,
                    struct roster *out,
                    uint32_t *out_self,
                    struct mu_error *err)
{
    struct roster r = {0};
    int status = read_roster(dir, &r, err);
    status = status < 0 ? status : find_self(dir, &r, out_self, err);
    if (status < 0) {
        roster_release(&r);
        return status;
    }
    *out = r;
    return 0;
}

static void format_settings(const struct roster *r,
                            const struct roster_member *self,
                            struct mu_buf *out)
{
    if (self == NULL) {
        (void)mu_buf_puts(out, "seat=removed\n");
        return;
    }
    (void)mu_buf_printf(out, "id=%u\nepoch=%u\nseat=%s\naddress=%s\nquorum=%u\n",
                        self->id, r->epoch, roster_seat_name(self->seat), self->address,
                        r->quorum);
    /* Other servers without a vote are left out, or they could form a quorum together. */
    for (const struct roster_member *m = r->members; m < r->members + r->count; m++) {
        /* A voter with this host's address is the one that this host replaces. */
        if (m == self ||
            (m->seat == ROSTER_VOTING && strcmp(m->address, self->address) != 0)) {
            mu_auto_free char *line = roster_format_server(m);
            (void)mu_buf_printf(out, "%s\n", line);
        }
    }
}

/* The services look at `settings` first, so that file is written last. */
static int write_for_services(const char *dir,
                              const struct roster *r,
                              uint32_t self,
                              const char *password,
                              struct mu_error *err)
{
    mu_auto_free char *url =
        mu_xasprintf("zk://muster:%s@127.0.0.1:2181/muster\n", password);
    struct mu_buf text;
    mu_buf_init(&text, FILE_MAX);
    for (size_t i = 0; i < r->count; i++) {
        (void)mu_buf_puts(&text, r->members[i].certificate);
    }
    int status = write_one(dir, "trust.pem", mu_buf_str(&text), MODE_PUBLIC, err);
    status = status < 0 ? status : write_one(dir, "zk", url, MODE_PRIVATE, err);
    mu_buf_clear(&text);
    format_settings(r, roster_get(r, self), &text);
    status = status < 0 ? status
                        : write_one(dir, "settings", mu_buf_str(&text), MODE_PUBLIC, err);
    mu_buf_release(&text);
    return status;
}

static int install(const char *dir, const struct roster *r, struct mu_error *err)
{
    struct roster stored = {0};
    uint32_t self = 0;
    mu_auto_free char *password = NULL;
    /* A damaged copy is replaced, since the caller's roster is the better one. */
    bool keeps_stored =
        read_roster(dir, &stored, err) == 0 && roster_is_newer(&stored, r);
    r = keeps_stored ? &stored : r;
    int status = roster_dir_password(dir, &password, err);
    status = status < 0 ? status : find_self(dir, r, &self, err);
    if (status == 0) {
        json_auto_t *j = roster_encode(r);
        mu_auto_free char *text = json_dumps(j, JSON_INDENT(1));
        status = write_one(dir, "roster.json", text, MODE_PUBLIC, err);
    }
    status = status < 0 ? status : write_for_services(dir, r, self, password, err);
    roster_release(&stored);
    return status;
}

int roster_dir_install(const char *dir, const struct roster *r, struct mu_error *err)
{
    AS_OWNER_OF(dir);
    int fd = lock(dir, err);
    return fd < 0 ? fd : unlock(fd, install(dir, r, err));
}
