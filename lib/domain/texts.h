/* Functions for strings that only the core needs. muster/task.h declares the other
 * functions of texts.c. Any thread may call these functions. */
#ifndef MU_DOMAIN_TEXTS_H
#define MU_DOMAIN_TEXTS_H

#include <muster/task.h>

/* Are the strings equal, or both NULL? */
bool texts_equal(const char *a, const char *b);
/* Are the pairs equal and in the same order? Use this function where the order matters,
 * as with Docker's command-line options. */
bool texts_pairs_same_order(const struct mu_pairs *a, const struct mu_pairs *b);

/* mu_pairs_set() and mu_pairs_get() search the whole list, so they are too slow for loops
 * over a user's variables or labels. Use these two functions instead. */

/* Merge pairs with the same key: the first of them stays, with the value of the last. So
 * mu_pairs_add() and this function have the result of mu_pairs_set(). */
void texts_pairs_merge(struct mu_pairs *p);
/* Fill an empty map with the first value of each key. The values are borrowed. */
struct mu_map;
void texts_pairs_index(const struct mu_pairs *p, struct mu_map *out);

#endif
