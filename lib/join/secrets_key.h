/* The file with the key that encrypts stored secrets: 64 hexadecimal digits. All masters
 * of a cluster have the same key, and no agent has it. Secrets are lost with their key,
 * so no function here replaces a file. The calls block. */
#ifndef MU_JOIN_SECRETS_KEY_H
#define MU_JOIN_SECRETS_KEY_H

#include <muster/error.h>

#define SECRETS_KEY_FILE "secrets.key" /* in the folder of secure_dir.h */

struct secrets_key {
    char digits[65]; /* in lower case */
};

/* Blanks around the digits are allowed. The error MU_E_INVALID does not quote the text.
 */
MU_NODISCARD int
secrets_key_parse(const char *text, struct secrets_key *out, struct mu_error *err);
/* Errors: errno codes, MU_E_INVALID. */
MU_NODISCARD int
secrets_key_read(const char *path, struct secrets_key *out, struct mu_error *err);
/* Create the file with the mode 0600. If root calls this and `is_for_master` is true, the
 * folder's owner gets the file, since the package runs the master as that user. Succeeds
 * if the file holds these keys already. `keys` has the digits of each, with newlines
 * between them. Errors: errno codes, MU_E_EXISTS. */
MU_NODISCARD int secrets_key_write(const char *path,
                                   const char *keys,
                                   bool is_for_master,
                                   struct mu_error *err);
/* Make a random key for a master, unless the file exists. Returns 1 if it made one. */
MU_NODISCARD int secrets_key_provide(const char *path, struct mu_error *err);

#endif
