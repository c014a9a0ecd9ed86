/* The interface "file_access". The core passes file_open(), file_next(), file_close() and
 * file_roots() of struct mu_core on to it, and kind/api.h describes them. If nothing
 * offers it, each request gets the status 501. Since 0.10. Loop thread only. */
#ifndef MU_FILE_ACCESS_H
#define MU_FILE_ACCESS_H

#include <muster/kind/api.h>

MU_EXTERN_C_BEGIN

struct mu_file_access_interface {
    uint32_t struct_size;
    /* The core's first call. path outlives the instance. NULL: there is no log file. */
    void (*set_log_file)(void *instance, const char *path);
    struct mu_file *(*open)(void *instance,
                            const struct mu_file_ask *ask,
                            mu_file_cb cb,
                            void *arg);
    int (*next)(struct mu_file *f);
    void (*close)(struct mu_file *f); /* may also be called after `destroy` */
    void (*roots)(void *instance,
                  uint32_t role,
                  const char *principal,
                  mu_file_root_cb cb,
                  void *arg);
};

MU_EXTERN_C_END
#endif
