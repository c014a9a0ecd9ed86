/* See secrets_key.h. */
#include "join/secrets_key.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "system/file.h"

enum { KEY_BYTES = 32, KEY_DIGITS = 2 * KEY_BYTES, KEY_FILE_MAX = 4096 };

static const char key_digits[] = "0123456789abcdef";

static void write_key_digits(const uint8_t *bytes, size_t count, char *out)
{
    for (size_t i = 0; i < count; i++) {
        *out++ = key_digits[bytes[i] >> 4];
        *out++ = key_digits[bytes[i] & 15];
    }
    *out = '\0';
}

int secrets_key_parse(const char *text, struct secrets_key *out, struct mu_error *err)
{
    text += strspn(text, " \t\r\n");
    size_t len = strspn(text, "0123456789abcdefABCDEF");
    if (len != KEY_DIGITS || text[len + strspn(text + len, " \t\r\n")] != '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "this is not a key for secrets, which has 64 hexadecimal digits");
    }
    for (size_t i = 0; i < KEY_DIGITS; i++) {
        out->digits[i] = (char)(text[i] | 0x20); /* digits have this bit already */
    }
    out->digits[KEY_DIGITS] = '\0';
    return 0;
}

int secrets_key_read(const char *path, struct secrets_key *out, struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    int status = file_read_text(path, KEY_FILE_MAX, &text, err);
    if (status == 0 && secrets_key_parse(text, out, err) < 0) {
        return mu_wrap(err, MU_E_INVALID, "file '%s'", path);
    }
    return status;
}

/* The file gets its name when it is whole, because nothing would replace an empty one. */
static int create_key_file(const char *path, const char *keys, bool is_for_master)
{
    mu_auto_free char *fresh = mu_xasprintf("%s.new-XXXXXX", path);
    int fd = mkostemp(fresh, O_CLOEXEC);
    if (fd < 0) {
        return -errno;
    }
    int status = is_for_master ? file_take_owner_of_folder(fd, path) : 0;
    if (status == 0 && (dprintf(fd, "%s\n", keys) < 0 || fsync(fd) < 0)) {
        status = -errno;
    }
    (void)close(fd); /* fsync has reported errors */
    /* link() replaces no file. A key may also be exported to FAT, which has no links. */
    if (status == 0 && link(fresh, path) < 0 &&
        (errno == EEXIST || rename(fresh, path) < 0)) {
        status = -errno;
    }
    (void)unlink(fresh); /* it may have been renamed */
    return status;
}

int secrets_key_write(const char *path,
                      const char *keys,
                      bool is_for_master,
                      struct mu_error *err)
{
    struct stat st;
    int status = lstat(path, &st) == 0 ? -EEXIST
                 : errno != ENOENT     ? -errno
                                       : create_key_file(path, keys, is_for_master);
    if (status == -EEXIST) {
        mu_auto_free char *text = NULL;
        struct secrets_key old;
        /* Reading a pipe or a terminal would wait. */
        bool is_same =
            stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
            file_read_text(path, KEY_FILE_MAX + strlen(keys), &text, NULL) == 0 &&
            strcmp(secrets_key_parse(text, &old, NULL) == 0 ? old.digits : text, keys) ==
                0;
        return is_same ? 0
                       : mu_fail(err, MU_E_EXISTS,
                                 "'%s' exists and does not hold this key; move it away "
                                 "first, and keep it if secrets or backups need it",
                                 path);
    }
    return status < 0 ? mu_fail(err, status, "file '%s': %s", path, mu_strerror(status))
                      : file_sync_parent(path, err);
}

int secrets_key_provide(const char *path, struct mu_error *err)
{
    struct stat st;
    uint8_t bytes[KEY_BYTES];
    struct secrets_key key;
    if (lstat(path, &st) == 0) {
        return 0;
    }
    if (getentropy(bytes, sizeof(bytes)) < 0) {
        return mu_fail(err, -EIO, "no random numbers");
    }
    write_key_digits(bytes, sizeof(bytes), key.digits);
    int status = secrets_key_write(path, key.digits, true, err);
    return status < 0 ? status : 1;
}
