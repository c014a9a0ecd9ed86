/* The attributes of an agent, from its flag --attributes. These functions do no I/O, and
 * any thread may call them. */
#ifndef MU_DOMAIN_ATTRIBUTES_H
#define MU_DOMAIN_ATTRIBUTES_H

#include <muster/task.h>

/* Turn "rack:abc;zone:west;n:3" into pairs in that order. Values stay strings. Attributes
 * end at ';' or a newline. The first ':' separates the name from the value, and blanks
 * around both are dropped. Returns MU_E_INVALID if a name or value is empty, or if the
 * value is a set. On success, *out is overwritten without freeing its old content. On an
 * error, *out does not change. */
MU_NODISCARD int
mu_attributes_parse(const char *text, struct mu_pairs *out, struct mu_error *err);

/* Returns MU_VALUE_SCALAR for "3", MU_VALUE_RANGES for "[1-5]", and 0 for other texts. */
uint32_t mu_attribute_type(const char *value);

#endif
