/* See join_tokens.h. */
#include "join/join_tokens.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "credentials/digest.h"
#include "os/beyond_posix.h"
#include "system/file.h"

/* The lengths of a token's parts, in hexadecimal digits. The secret has 160 random
 * bits. */
enum { ID_LEN = 12, SECRET_LEN = 40, FINGERPRINT_LEN = 64, FILE_MAX = 1024 };

/* It precedes the digest, so that an older master refuses the token. */
#define NO_GATEWAY "no-gateway:"

static const char digits[] = "0123456789abcdef";

static int make_digits(char *out, size_t len, struct mu_error *err)
{
    unsigned char bytes[SECRET_LEN];
    if (getentropy(bytes, len) < 0) {
        return mu_fail(err, -errno, "no random numbers");
    }
    for (size_t i = 0; i < len; i++) {
        out[i] = digits[bytes[i] % 16];
    }
    out[len] = '\0';
    return 0;
}

static void digest_text(const char *secret, char out[2 * DIGEST_SIZE + 1])
{
    struct digest d;
    digest_of(secret, SECRET_LEN, &d);
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        (void)snprintf(out + i * 2, 3, "%02x", d.bytes[i]);
    }
}

int join_token_make(const char *dir,
                    const struct join_invitation *invitation,
                    const char *fingerprint,
                    int64_t now,
                    char out[JOIN_TOKEN_TEXT_SIZE],
                    struct mu_error *err)
{
    char id[ID_LEN + 1], secret[SECRET_LEN + 1], hidden[2 * DIGEST_SIZE + 1];
    int status = digest_start(err);
    status = status < 0 ? status : make_digits(id, ID_LEN, err);
    status = status < 0 ? status : make_digits(secret, SECRET_LEN, err);
    if (status < 0) {
        return status;
    }
    digest_text(secret, hidden);
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, id);
    mu_auto_free char *text = mu_xasprintf(
        "%s%s %" PRId64 " %s %s\n", invitation->is_no_gateway ? NO_GATEWAY : "", hidden,
        now + JOIN_TOKEN_VALID_S, invitation->is_master ? "master" : "agent",
        invitation->host);
    status = file_write_text(path, text, 0600, err);
    if (status == 0) {
        (void)snprintf(out, JOIN_TOKEN_TEXT_SIZE, "%s.%s.%s", id, secret, fingerprint);
    }
    return status;
}

static bool has_digits(const char *text, size_t len, char end)
{
    return strspn(text, digits) == len && text[len] == end;
}

const char *join_token_fingerprint(const char *text)
{
    const char *secret = text + ID_LEN + 1;
    if (!has_digits(text, ID_LEN, '.') || !has_digits(secret, SECRET_LEN, '.')) {
        return NULL;
    }
    const char *fingerprint = secret + SECRET_LEN + 1;
    return has_digits(fingerprint, FINGERPRINT_LEN, '\0') ? fingerprint : NULL;
}

int join_token_make_claim(char **out, struct mu_error *err)
{
    char claim[SECRET_LEN + 1];
    int status = make_digits(claim, SECRET_LEN, err);
    if (status == 0) {
        *out = mu_xstrdup(claim);
    }
    return status;
}

static int refuse_token(int status, struct mu_error *err)
{
    return status == -ENOENT
               ? mu_fail(err, MU_E_NOT_FOUND,
                         "the token is not valid: a token works once, within a "
                         "day, and only with the master that issued it")
               : mu_fail(err, status,
                         "the master cannot use the token's file: %s; check its disk, "
                         "and the directory 'tokens' in its --secure_dir",
                         mu_strerror(status));
}

int join_token_claim(const char *dir,
                     const char *text,
                     const char *claim,
                     bool is_check,
                     int64_t now,
                     struct join_invitation *out,
                     struct mu_error *err)
{
    if (join_token_fingerprint(text) == NULL ||
        (claim != NULL && !has_digits(claim, SECRET_LEN, '\0'))) {
        return refuse_token(-ENOENT, err);
    }
    int status = digest_start(err);
    if (status < 0) {
        return status;
    }
    char hidden[2 * DIGEST_SIZE + 1];
    mu_auto_free char *path = mu_xasprintf("%s/%.*s", dir, (int)ID_LEN, text);
    mu_auto_free char *claimed = NULL;
    if (claim != NULL) {
        digest_text(claim, hidden);
        claimed = mu_xasprintf("%s.%s", path, hidden);
    }
    digest_text(text + ID_LEN + 1, hidden);
    const char *found = claimed != NULL && access(claimed, F_OK) == 0 ? claimed : path;
    char *record = NULL;
    status = file_read_text(found, FILE_MAX, &record, NULL);
    if (status < 0) {
        return refuse_token(status, err);
    }
    /* The record is "DIGEST EXPIRY ROLE HOST". Only digests are compared, so the duration
     * of the comparison reveals nothing about the secret. */
    bool is_no_gateway = strncmp(record, NO_GATEWAY, strlen(NO_GATEWAY)) == 0;
    char *rest = record + (is_no_gateway ? strlen(NO_GATEWAY) : 0);
    const char *digest = os_split(&rest, " ");
    const char *expiry_text = os_split(&rest, " ");
    const char *role = os_split(&rest, " ");
    uint64_t expiry = 0;
    bool is_right = rest != NULL && strcmp(digest, hidden) == 0 &&
                    mu_parse_u64(expiry_text, &expiry, NULL) == 0;
    if (is_right && expiry <= (uint64_t)now) {
        (void)unlink(found); /* the file is of no use, and does no harm */
        is_right = false;
    }
    /* Of several requests at a time, only one can delete or rename the file. */
    status = is_right ? 0 : -ENOENT;
    if (is_right && !is_check) {
        status = (claimed != NULL ? rename(found, claimed) : unlink(found)) < 0
                     ? -errno
                     : file_sync_parent(path, NULL);
    }
    if (status < 0) {
        free(record);
        return refuse_token(status, err);
    }
    *out = (struct join_invitation){
        .host = mu_xstrdup(rest),
        .is_master = strcmp(role, "master") == 0,
        .is_no_gateway = is_no_gateway,
    };
    free(record);
    return 0;
}
