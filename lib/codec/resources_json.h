/* Converts the JSON form of --resources, which Mesos also accepts, to the text form. The
 * functions have no side effects, and any thread may call them. */
#ifndef MU_CODEC_RESOURCES_JSON_H
#define MU_CODEC_RESOURCES_JSON_H

#include <muster/resources.h>

/* Append to *out the disks that have a source of the type PATH or MOUNT. These disks have
 * no text form, so resources_json_to_text() leaves them out. Resources without a role get
 * default_role. If `given` is in text form or is not valid JSON, nothing is appended.
 * Errors: MU_E_INVALID if a disk is invalid. */
MU_NODISCARD int resources_json_disks(const char *given,
                                      const char *default_role,
                                      struct mu_resources *out,
                                      struct mu_error *err);
/* Convert the flag's value to a text such as "cpus:4;mem(web):512". A value that is
 * already in text form is copied without checks, because mu_resources_parse() checks it
 * later. The caller frees *out_text. Errors: MU_E_INVALID if the JSON is invalid, or
 * names resources that Muster does not support. */
MU_NODISCARD int
resources_json_to_text(const char *given, char **out_text, struct mu_error *err);

#endif
