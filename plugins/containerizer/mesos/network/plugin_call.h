/* Calls one CNI plugin: ADD or DEL, as the specification of CNI describes it. Call these
 * functions on the loop thread only. */
#ifndef NAT_NETWORK_PLUGIN_CALL_H
#define NAT_NETWORK_PLUGIN_CALL_H

#include "codec_record.h"
#include "instance.h"

struct nat_plugin_call;

/* A request for one network. Everything in it lives longer than the call. */
struct nat_plugin_order {
    struct nat_record *record; /* receives the result of an ADD */
    const char *id;            /* of the container, for the plugin */
    const char *dir;           /* of the network */
    bool is_removing;
};

/* On success, code is 0. Otherwise err says which plugin has failed, and why. */
typedef void (*nat_plugin_cb)(void *arg, int code, const struct mu_error *err);

/* cb runs exactly once, never inside this call. A plugin that does not answer in time is
 * killed. */
struct nat_plugin_call *nat_plugin_call(struct nat_instance *n,
                                        const struct nat_plugin_order *order,
                                        size_t plugin,
                                        nat_plugin_cb cb,
                                        void *arg);
/* End the plugin. cb follows soon. */
void nat_plugin_cancel(struct nat_plugin_call *p);

#endif
