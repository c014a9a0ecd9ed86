/* What the list of secrets says about stored variables: their users, and the files that
 * they were imported from. cli/translate/stored/README.md has the design. Loop thread. */
#ifndef SEC_CODEC_VARIABLES_H
#define SEC_CODEC_VARIABLES_H

#include "jobs.h"
#include "keys.h"

/* The caller sets the first three fields, and zeroes the rest. */
struct sec_variables {
    const struct sec_keys *keys;
    const char *principal;
    const struct sec_job_users *jobs;
    struct mu_map users; /* a variable's secret -> struct mu_strings: the visible ids */
};

void sec_variables_read(struct sec_variables *v);
void sec_variables_release(struct sec_variables *v);
/* Write `kind`, and the fields that only this kind of secret has. */
void sec_variables_write(const struct sec_variables *v,
                         const struct mu_secret_row *row,
                         struct mu_jw *w);

#endif
