/* A plugin tells the election's driver that this master should not lead. Loop thread. */
#ifndef PLUG_FITNESS_H
#define PLUG_FITNESS_H

#include <stdint.h>

#define PLUG_FITNESS_INTERFACE "leader_fitness"

struct plug_fitness_calls {
    uint32_t struct_size;
    /* Return why another master should lead, as a constant text. Return NULL if this
     * master is fit, or if no other master could lead. */
    const char *(*why_yield)(void *instance);
};

#endif
