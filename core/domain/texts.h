/* Comparisons of strings that only the core needs. muster/task.h declares the other
 * functions of texts.c. Any thread may call these functions. */
#ifndef MU_DOMAIN_TEXTS_H
#define MU_DOMAIN_TEXTS_H

#include <muster/task.h>

/* Are the strings equal, or both NULL? */
bool texts_equal(const char *a, const char *b);
/* Are the pairs equal and in the same order? Use this function where the order matters,
 * as with Docker's command-line options. */
bool texts_pairs_same_order(const struct mu_pairs *a, const struct mu_pairs *b);

#endif
