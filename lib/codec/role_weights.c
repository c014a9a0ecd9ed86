/* See role_weights.h. */
#include "codec/role_weights.h"

#include "domain/role_weights.h"

int role_weights_check(const char *text, struct mu_error *err)
{
    return mu_role_weights_parse(text, NULL, NULL, err);
}
