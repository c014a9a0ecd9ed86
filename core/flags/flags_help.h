/* Prints --help and the manual page from the flag tables. */
#ifndef MU_FLAGS_FLAGS_HELP_H
#define MU_FLAGS_FLAGS_HELP_H

#include <muster/buf.h>

struct flags;

/* Print one section for each table: its title, then each flag with its type, help text
 * and default. Lines have at most 80 columns. */
void flags_help_text(const struct flags *f, struct mu_buf *out);
/* Print the flags for a manual page in roff: a subsection (.SS) for each table that has
 * flags, and a paragraph (.TP) for each flag. */
void flags_help_man(const struct flags *f, struct mu_buf *out);

#endif
