/* A small matcher of regular expressions for constraints: LIKE and UNLIKE of apps, and
 * the offer constraints of frameworks. These functions do no I/O.
 *
 * The expressions come from users and run inside the master, so their time and memory
 * must be limited. The matcher follows all possible states at once instead of trying them
 * one after the other. So its time is linear in the length of the text. The size of an
 * expression is limited too.
 *
 * Syntax: literals, '.', classes [a-z] and [^...], \d \w \s and their opposites, groups
 * (...) and (?:...), '|', '*', '+', '?', {n}, {n,}, {n,m}, '^' and '$'. Lazy quantifiers
 * such as "*?" are accepted, but make no difference, because the whole text must match.
 * Possessive quantifiers such as "*+" are treated like plain ones. Back references and
 * look-around are refused. */
#ifndef MU_DOMAIN_PATTERN_H
#define MU_DOMAIN_PATTERN_H

#include <muster/error.h>

struct pattern;

/* Returns NULL and sets err to MU_E_INVALID if the expression is invalid or too big. */
struct pattern *pattern_create(const char *expression, struct mu_error *err);
void pattern_destroy(struct pattern *p);
/* Does the whole text match? */
bool pattern_matches(const struct pattern *p, const char *text);

#endif
