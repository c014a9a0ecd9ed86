/* Describes a container with the flags that containerizer_flags.h declares. */
#ifndef DKR_HOST_SETTINGS_H
#define DKR_HOST_SETTINGS_H

#include "containers/rlimits.h"
#include "description.h"

struct dkr_host_settings {
    /* The function sets `struct_size`, `abilities`, `find_dns` and `omits_task_user`. A
     * host name of NULL means the runtime's default. */
    struct mu_describe_options options;
    uint32_t lacks;              /* the abilities without which it refuses a task */
    const char *dns;             /* --default_container_dns; NULL: none */
    struct plug_rlimits rlimits; /* --rlimits */
};

/* Like mu_container_describe(). */
MU_NODISCARD int dkr_describe(const struct mu_container_spec *spec,
                              const struct dkr_host_settings *settings,
                              struct mu_container_description **out,
                              struct mu_error *err);

/* The limit for each of a task's log files. host_max is --max_sandbox_log_size. 0: no
 * limit. */
static inline uint64_t dkr_output_max(const struct mu_container_conduct *c,
                                      uint64_t host_max)
{
    bool is_host_lower = host_max != 0 && host_max < c->log_max_bytes;
    return c->log_max_bytes == 0 || is_host_lower ? host_max : c->log_max_bytes;
}

static inline void dkr_conduct_free(struct mu_container_conduct **c)
{
    mu_container_conduct_destroy(*c);
}
/* Declares the conduct of a task for the rest of the block. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `name` is being declared */
#define DKR_AUTO_CONDUCT(name, task)                                                     \
    __attribute__((cleanup(dkr_conduct_free))) struct mu_container_conduct *name =       \
        mu_container_conduct_create(task)
/* NOLINTEND(bugprone-macro-parentheses) */

#endif
