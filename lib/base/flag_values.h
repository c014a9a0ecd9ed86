/* struct mu_flags holds a value for each flag of a flag table (an array of struct
 * mu_flag).
 *
 * core/flags/flags.c sets the values from the command line. The functions of
 * <muster/flag.h> read the values. A test can also create the flags of a plugin here:
 * mu_flags_create() gives each flag its default value, and mu_flags_assign() changes a
 * value. The table is not copied, so it must outlive the values. */
#ifndef MU_BASE_FLAG_VALUES_H
#define MU_BASE_FLAG_VALUES_H

#include <muster/flag.h>

/* Returns MU_E_INVALID if a default value is not valid. The error text names the flag. */
MU_NODISCARD int
mu_flags_create(const struct mu_flag *table, struct mu_flags **out, struct mu_error *err);
void mu_flags_destroy(struct mu_flags *f);
/* Set a flag to a value from the user. A repeatable flag keeps all its values. Other
 * flags keep only the last value. Returns MU_E_NOT_FOUND if the table has no such flag,
 * or MU_E_INVALID if the value is not valid. The error text explains the problem. It does
 * not name the flag, and never shows a secret. */
MU_NODISCARD int mu_flags_assign(struct mu_flags *f,
                                 const char *name,
                                 const char *text,
                                 struct mu_error *err);
/* Return the value as text. The values of a repeatable flag are joined by commas. Returns
 * NULL if the flag has no value. The value may be a secret, so do not log it. */
const char *mu_flags_text(const struct mu_flags *f, const char *name);

#endif
