/* Converts a number to a string, so that it can be a key of a struct mu_map. */
#ifndef MU_MASTER_MACHINE_NUMBER_KEY_H
#define MU_MASTER_MACHINE_NUMBER_KEY_H

#include <inttypes.h>
#include <stdio.h>

struct number_key {
    char s[24];
};

static inline struct number_key number_key(uint64_t number)
{
    struct number_key key;
    (void)snprintf(key.s, sizeof(key.s), "%" PRIx64, number);
    return key;
}

#endif
