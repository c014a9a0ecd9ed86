/* The flags that the containerizers `docker` and `mesos` share. An operator sets such a
 * flag once, and it applies to both containerizers. */
#ifndef PLUG_CONTAINERIZER_FLAGS_H
#define PLUG_CONTAINERIZER_FLAGS_H

#include <string.h>

#include <muster/error.h>
#include <muster/flag.h>

#include "containers/output_limit.h"

/* clang-format off */
#define PLUG_FLAG_ENABLE_CFS \
    {.name = "cgroups_enable_cfs", .type = MU_FLAG_BOOL, .bits = MU_FLAG_GLOBAL_NAME, \
     .default_text = "false", \
     .help = "Make a task's cpus a hard limit (CFS quota), not only a weight."}

#define PLUG_FLAG_LIMIT_SWAP \
    {.name = "cgroups_limit_swap", .type = MU_FLAG_BOOL, .bits = MU_FLAG_GLOBAL_NAME, \
     .default_text = "false", \
     .help = "Let the memory limit count swap, too. With cgroups v2, tasks then get no swap."}

#define PLUG_FLAG_TASK_SLICE \
    {.name = "task_slice", .type = MU_FLAG_STRING, .bits = MU_FLAG_GLOBAL_NAME, \
     .value_name = "NAME.slice", \
     .help = "The systemd slice whose limits all new tasks share. The package's service " \
             "sets muster.slice. Empty: none."}

#define PLUG_FLAG_RLIMITS \
    {.name = "rlimits", .type = MU_FLAG_STRING, .bits = MU_FLAG_GLOBAL_NAME, .value_name = "JSON", \
     .help = "The rlimits of tasks that do not set their own: " \
             "'{\"rlimits\": [{\"type\": \"RLMT_NOFILE\", \"soft\": 1024, \"hard\": 4096}]}'. " \
             "A type without numbers has no limit."}

#define PLUG_FLAG_OUTPUT_MAX \
    {.name = "max_sandbox_log_size", .type = MU_FLAG_BYTES, .bits = MU_FLAG_GLOBAL_NAME, \
     .default_text = "1GB", .value_name = "BYTES", \
     .help = "Maximum size of each task's stdout on the disk. The same limit applies to " \
             "its stderr. A file that exceeds the limit is truncated to half of the " \
             "limit. The oldest logs are removed, and a line in the file says so. 0: no " \
             "limit."}

#define PLUG_FLAG_DOCKER_CONFIG \
    {.name = "docker_config", .type = MU_FLAG_STRING, \
     .bits = MU_FLAG_GLOBAL_NAME | MU_FLAG_SECRET, .value_name = "JSON|PATH", \
     .help = "Credentials for image registries, in the form of Docker's config.json or " \
             ".dockercfg. They apply to tasks that have none in their sandbox. A PATH " \
             "is read for each pull, and file://PATH once at the start."}

#define PLUG_FLAG_IMAGE_GC_CONFIG \
    {.name = "image_gc_config", .type = MU_FLAG_STRING, .bits = MU_FLAG_GLOBAL_NAME, \
     .value_name = "JSON", \
     .help = "When to remove images that Muster pulled and no container uses. The default, " \
             "{\"image_disk_headroom\": 0.1}, removes them while less than a tenth of " \
             "their disk is free. With a headroom of 0, they are never removed."}

#define PLUG_FLAG_CONTAINER_DNS \
    {.name = "default_container_dns", .type = MU_FLAG_STRING, .bits = MU_FLAG_GLOBAL_NAME, \
     .value_name = "JSON", \
     .help = "DNS servers for containers that have a network of their own, in Mesos' " \
             "format. Default: those of the host that a container can reach."}

#define PLUG_FLAG_SANDBOX_DIRECTORY \
    {.name = "sandbox_directory", .type = MU_FLAG_STRING, .bits = MU_FLAG_GLOBAL_NAME, \
     .default_text = "/mnt/mesos/sandbox", .value_name = "PATH", \
     .help = "Mount path of the sandbox in containers with an image."}
/* clang-format on */

/* Read --max_sandbox_log_size. The value 0 means no limit. */
static inline int
plug_output_max(const struct mu_flags *values, uint64_t *out_bytes, struct mu_error *err)
{
    uint64_t bytes = mu_flags_bytes(values, "max_sandbox_log_size");
    if (bytes > 0 && bytes < PLUG_OUTPUT_MAX_MIN) {
        return mu_fail(err, MU_E_INVALID,
                       "--max_sandbox_log_size is below 64KB (0 means no limit)");
    }
    *out_bytes = bytes;
    return 0;
}

/* Read --task_slice. *out_name belongs to values, and is NULL if there is no slice. */
static inline int plug_task_slice(const struct mu_flags *values,
                                  const char **out_name,
                                  struct mu_error *err)
{
    const char *name = mu_flags_string(values, "task_slice");
    if (name == NULL || name[0] == '\0') {
        *out_name = NULL;
        return 0;
    }
    /* With a hyphen, systemd would nest the slice, and its name would not be its path. */
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789");
    if (len == 0 || len > 64 || strcmp(name + len, ".slice") != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "--task_slice: '%.80s' must be up to 64 lowercase letters and "
                       "digits, followed by '.slice'",
                       name);
    }
    *out_name = name;
    return 0;
}

/* Read --sandbox_directory. *out_path belongs to values. */
static inline int plug_sandbox_directory(const struct mu_flags *values,
                                         const char **out_path,
                                         struct mu_error *err)
{
    const char *path = mu_flags_string(values, "sandbox_directory");
    if (path == NULL || path[0] != '/') {
        return mu_fail(err, MU_E_INVALID,
                       "--sandbox_directory: '%s' is not an absolute path",
                       path == NULL ? "" : path);
    }
    *out_path = path;
    return 0;
}

#endif
