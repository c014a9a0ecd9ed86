/* A running hash over several values, as a chain of HMAC-SHA256. Each call is one link,
 * so adjacent values cannot be confused. Start with a zeroed digest, after
 * digest_start(). */
#ifndef MU_CLI_IMAGES_REUSE_HASH_H
#define MU_CLI_IMAGES_REUSE_HASH_H

#include "credentials/digest.h"

void cli_hash_bytes(struct digest *hash, const void *data, size_t len);
void cli_hash_text(struct digest *hash, const char *text);
/* Returns false if the range of the file cannot be read. */
bool cli_hash_range(struct digest *hash, int fd, int64_t offset, int64_t size);
/* Return 64 hexadecimal digits, which the caller frees. */
char *cli_hash_format(const struct digest *hash);

#endif
