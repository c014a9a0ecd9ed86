/* Creates, starts, stops and destroys the plugin instances of a struct runtime. */
#ifndef MU_PROCESS_PLUGIN_LIFE_H
#define MU_PROCESS_PLUGIN_LIFE_H

#include <muster/buf.h>
#include <muster/locked/api.h>

#include "process/roles.h"

/* A plugin that the options name, and the values of its flags. */
struct plugin_choice {
    const struct mu_plugin *plugin;
    const struct mu_flags *values;
    const char *flag; /* that has chosen the plugin */
    bool is_default;  /* the user has not named the plugin */
    /* The second instance of an election plugin, with which `muster scheduler` finds the
     * masters. */
    bool is_for_masters;
};

/* Call `create` of all chosen plugins, set the plugin pointers in rt, and offer the
 * plugins' interfaces. The function continues after an error, so that all configuration
 * errors are reported. It appends one line for each error to `errors` and returns
 * MU_E_PLUGIN. */
MU_NODISCARD int plugins_create(struct runtime *rt,
                                const struct plugin_choice *choices,
                                size_t count,
                                struct mu_buf *errors);
/* Start all plugins of a kind that are not started yet, in order. Stops at the first
 * error. */
MU_NODISCARD int plugins_start(struct runtime *rt, uint32_t kind, struct mu_error *err);
/* Stop all started plugins of a kind at the same time. cb runs from the loop when all
 * have stopped. */
void plugins_stop(struct runtime *rt, uint32_t kind, mu_cb cb, void *arg);
/* Destroy all instances. All of them must have stopped. */
void plugins_destroy(struct runtime *rt);
/* The locked part of an api plugin's ops. All its members are NULL if there is none. */
const struct mu_locked_api_ops *plugins_locked_api(const struct mu_plugin *api);

#endif
