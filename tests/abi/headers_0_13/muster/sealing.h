/* The interface with which the plugin `secrets` encrypts values for other plugins of a
 * master. Since 0.11. Loop thread. */
#ifndef MU_SEALING_H
#define MU_SEALING_H

#include <muster/buf.h>
#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_SEALING_INTERFACE "sealing"

struct mu_sealing_calls {
    uint32_t struct_size;
    /* Append printable text that opens only under this name. The name has a blank, so
     * that it is no secret's. */
    int (*seal)(void *instance,
                const char *name,
                const char *value,
                struct mu_buf *out,
                struct mu_error *err);
    /* Append the value. Returns 1 if the key has been replaced: seal the value again. */
    int (*open)(void *instance,
                const char *name,
                const char *sealed,
                struct mu_buf *out,
                struct mu_error *err);
    /* Append all keys of this master, in the form that add_keys() reads. */
    int (*export_keys)(void *instance, struct mu_buf *out, struct mu_error *err);
    /* Store these keys durably beside this master's own. No key is lost. */
    int (*add_keys)(void *instance, const char *keys, struct mu_error *err);
};

MU_EXTERN_C_END
#endif
