/* The JSON of the engine's exec calls. Loop thread. */
#ifndef DKR_EXEC_CODEC_EXEC_H
#define DKR_EXEC_CODEC_EXEC_H

#include "containers/docker/fields.h"
#include "machine.h"

/* Build the body of "create exec". `mark` is an additional variable, "NAME=value", or ""
 * for none. The caller frees *out_json. MU_E_INVALID: a string is not UTF-8. */
MU_NODISCARD int dkr_exec_encode(const struct mu_exec_spec *spec,
                                 const struct mu_engine_fields *more,
                                 const char *mark,
                                 char **out_json,
                                 struct mu_error *err);
MU_NODISCARD int dkr_exec_decode(const char *body,
                                 size_t len,
                                 struct dkr_run_seen *out,
                                 struct mu_error *err);

#endif
