/* Reads and replaces the password of `admin` in a master's --secure_dir.
 *
 * The functions block. Any thread may call them, because writers lock the directory. */
#ifndef PEOPLE_CODEC_ADMIN_FILE_H
#define PEOPLE_CODEC_ADMIN_FILE_H

#include <muster/error.h>

#define PPL_ADMIN_NAME "admin"

struct ppl_admin_password {
    char *secret;
    int64_t serial; /* the highest is the newest; 0: never changed through the API */
};

/* The caller frees out->secret. */
MU_NODISCARD int ppl_admin_file_read(const char *dir,
                                     struct ppl_admin_password *out,
                                     struct mu_error *err);
/* Does nothing if the file's serial is at least as high. Also updates root's client.json.
 */
MU_NODISCARD int ppl_admin_file_write(const char *dir,
                                      const struct ppl_admin_password *password,
                                      struct mu_error *err);

#endif
