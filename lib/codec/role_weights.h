/* Checks the value of the flag --weights for core/flags, which may not include
 * lib/domain directly. Any thread may call this function. */
#ifndef MU_CODEC_ROLE_WEIGHTS_H
#define MU_CODEC_ROLE_WEIGHTS_H

#include <muster/error.h>

/* Returns MU_E_INVALID if the text does not have the form that domain/role_weights.h
 * describes. */
MU_NODISCARD int role_weights_check(const char *text, struct mu_error *err);

#endif
