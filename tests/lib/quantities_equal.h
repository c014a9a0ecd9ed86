/* Compares the allocator's sums, for the checks of tests. */
#ifndef MU_TESTS_LIB_QUANTITIES_EQUAL_H
#define MU_TESTS_LIB_QUANTITIES_EQUAL_H

#include "domain/quantities.h"

static inline bool quantities_equal(const struct quantities *a,
                                    const struct quantities *b)
{
    size_t count = a->count > b->count ? a->count : b->count;
    for (size_t i = 0; i < count; i++) {
        if (quantities_get(a, i) != quantities_get(b, i)) {
            return false;
        }
    }
    return true;
}

#endif
