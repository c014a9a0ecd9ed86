/* What people read about the machine's decisions. Pure functions. */
#ifndef ASC_SENTENCES_H
#define ASC_SENTENCES_H

#include <muster/app.h>
#include <muster/buf.h>

#include "machine.h"

/* A phrase that follows "autoscale" or "It": "waits for the end of the deployment". */
const char *asc_state_phrase(enum asc_state state);
/* Append a blank and a sentence for each load that is known, with its target. */
void asc_put_load(const struct asc_machine *m,
                  const struct asc_policy *p,
                  const struct mu_app *app,
                  struct mu_buf *out);

#endif
