/* For a fake core, which has its flags as texts: the answer to MU_Q_FLAG_VALUE. */
#ifndef TEST_FLAG_VALUE_H
#define TEST_FLAG_VALUE_H

#include <string.h>

#include <muster/kind/api.h>

/* The last of `flags` has no name. "true" and "false" are booleans, the rest strings. */
static inline int test_flag_value(const struct mu_flag_row *flags,
                                  const char *name,
                                  mu_row_cb cb,
                                  void *arg)
{
    for (const struct mu_flag_row *f = flags; f != NULL && f->name != NULL; f++) {
        if (strcmp(f->name, name) == 0 && f->value != NULL && f->value[0] != '\0') {
            struct mu_flag_value_row row = {.type = MU_FLAG_BOOL,
                                            .is_set = true,
                                            .is_on = strcmp(f->value, "true") == 0,
                                            .is_off = strcmp(f->value, "false") == 0};
            if (!row.is_on && !row.is_off) {
                row.type = MU_FLAG_STRING;
                row.text = f->value;
            }
            cb(arg, &row);
            return 1;
        }
    }
    return 0;
}

#endif
