/* Label selectors: "a, b==x, c!=y, d in (p, q), e notin (r)". An app must match all
 * terms. Pure functions.
 *
 * Blanks between words are ignored. Names and values consist of letters, digits, '-', '_'
 * and '.'. Any other character needs a backslash before it. If an app does not have the
 * label of a term, the term does not match, even with != or notin. */
#ifndef MRT_SELECTOR_H
#define MRT_SELECTOR_H

#include <muster/app.h>

struct mrt_selector_term {
    char *label;
    bool exists; /* any value matches */
    bool negated;
    struct mu_strings values;
};

struct mrt_selector {
    struct mrt_selector_term *v;
    size_t count, cap;
};

/* Returns 0, or MU_E_INVALID with the reason in err. Release *out even after a
 * failure. */
int mrt_selector_parse(const char *text, struct mrt_selector *out, struct mu_error *err);
bool mrt_selector_matches(const struct mrt_selector *s, const struct mu_pairs *labels);
void mrt_selector_release(struct mrt_selector *s);

#endif
