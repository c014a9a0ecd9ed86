/* What the extension `turns` shares with `muster apply` and with other plugins. See
 * cli/apply/README.md. Loop thread only. */
#ifndef PLUG_APPLYING_TURNS_H
#define PLUG_APPLYING_TURNS_H

#include <stdbool.h>
#include <stdint.h>

#define PLUG_TURNS_INTERFACE "turns"
/* A turn ends after this time, unless its command renews it. */
#define PLUG_TURN_MS 15000

struct plug_turn_calls {
    uint32_t struct_size;
    /* Returns 1 if a command has the turn for this app, 0 if none has, or the error of
     * the store. */
    int (*is_taken)(void *instance, const char *app_id);
};

#endif
