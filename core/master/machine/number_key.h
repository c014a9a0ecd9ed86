/* Converts a number to a string, so that it can be a key of a struct mu_map. */
#ifndef MU_MASTER_MACHINE_NUMBER_KEY_H
#define MU_MASTER_MACHINE_NUMBER_KEY_H

#include "base/decimal.h"

struct number_key {
    char s[MU_DECIMAL_TEXT];
};

static inline struct number_key number_key(uint64_t number)
{
    struct number_key key;
    (void)mu_hex_format(number, key.s);
    return key;
}

#endif
