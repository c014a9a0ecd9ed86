/* See hash.h. */
#include "cli/images/reuse/hash.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"

void cli_hash_bytes(struct digest *hash, const void *data, size_t len)
{
    const struct digest before = *hash;
    digest_sign(before.bytes, sizeof(before.bytes), data, len, hash);
}

void cli_hash_text(struct digest *hash, const char *text)
{
    cli_hash_bytes(hash, text, strlen(text));
}

bool cli_hash_range(struct digest *hash, int fd, int64_t offset, int64_t size)
{
    enum { PIECE_BYTES = 64 * 1024 };
    mu_auto_free char *piece = mu_xcalloc(PIECE_BYTES, 1);
    for (int64_t end = offset + size; offset < end;) {
        size_t len = end - offset < PIECE_BYTES ? (size_t)(end - offset) : PIECE_BYTES;
        if (pread(fd, piece, len, offset) != (ssize_t)len) {
            return false;
        }
        cli_hash_bytes(hash, piece, len);
        offset += (int64_t)len;
    }
    cli_hash_text(hash, ""); /* no piece is empty, so this marks the end */
    return true;
}

char *cli_hash_format(const struct digest *hash)
{
    char *hex = mu_xcalloc(2 * DIGEST_SIZE + 1, 1);
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        (void)snprintf(hex + 2 * i, 3, "%02x", hash->bytes[i]);
    }
    return hex;
}
