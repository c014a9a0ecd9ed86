/* Builds the list of assignments that describes the JSON body of a "create container"
 * call (struct mu_engine_fields). The Docker containerizer turns it into JSON. Examples:
 *
 *     HostConfig.Memory                      = 67108864
 *     HostConfig.Ulimits.+.Name              = "nofile"
 *     HostConfig.Ulimits.$.Soft              = 1024
 *     HostConfig.PortBindings.*.+.HostPort   = "31000"   key "80/tcp"
 *
 * If two assignments have the same path without special segments, the later assignment
 * wins. The list owns its strings. Loop thread. */
#ifndef DKR_FIELDS_H
#define DKR_FIELDS_H

#include <muster/container.h>

/* Free the list and zero the struct. Accepts a zeroed struct. */
void dkr_fields_release(struct mu_engine_fields *f);

/* The list keeps the pointer to path: pass string constants. key is NULL for a path
 * without "*". */
void dkr_fields_string(struct mu_engine_fields *f,
                       const char *path,
                       const char *key,
                       const char *text);
void dkr_fields_int(struct mu_engine_fields *f, const char *path, int64_t number);
void dkr_fields_bool(struct mu_engine_fields *f, const char *path, bool value);
void dkr_fields_empty(struct mu_engine_fields *f, const char *path, const char *key);

/* Append the assignments of src to dst, and leave src empty. */
void dkr_fields_move(struct mu_engine_fields *dst, struct mu_engine_fields *src);
/* Remove all assignments at path or below it. */
void dkr_fields_unset(struct mu_engine_fields *f, const char *path);
/* Return the last assignment of exactly this path, or NULL. */
const struct mu_engine_field *dkr_fields_find(const struct mu_engine_fields *f,
                                              const char *path);

/* Expose one port of the container. If host_port is not NULL, also publish it at that
 * port of the host. If host_port is "", the engine chooses a port. */
void dkr_fields_publish(struct mu_engine_fields *f,
                        uint16_t container_port,
                        const char *protocol,
                        const char *host_ip,
                        const char *host_port);

#endif
