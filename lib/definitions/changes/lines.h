/* Compares two texts line by line. Pure. */
#ifndef MRT_LINES_H
#define MRT_LINES_H

#include <muster/task.h>

/* Append the lines of a unified diff with one line of context: "@@ -3 +3 @@", " same",
 * "-old", "+new". Passwords are hidden (hiding.h). The search for the shortest diff takes
 * its steps from *budget. If they do not suffice, the diff is longer than necessary. */
void mrt_lines_compare(const char *before,
                       const char *after,
                       size_t *budget,
                       struct mu_strings *out);

#endif
