/* A view of the plugins that this process has loaded. It is no part of the stable ABI. */
#ifndef PLUG_PLUGIN_VIEW_H
#define PLUG_PLUGIN_VIEW_H

#include <muster/plugin.h>

/* A number that enum mu_query_type leaves free. */
enum { PLUG_Q_PLUGINS = 58 };

/* The strings are never NULL. A plugin with two instances has two rows. */
struct plug_plugin_row {
    const char *kind, *name, *version, *summary;
    uint16_t abi_major, abi_minor;
    const struct mu_need *needs; /* of all roles; ends with a zeroed entry */
    const char *flag;            /* that has chosen the plugin, without the dashes */
    bool is_default;             /* the flag's value does not name the plugin */
};

#endif
