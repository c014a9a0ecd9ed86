/* Keeps a host that did not forward packets from routing between other machines.
 *
 * The guard goes up before anybody switches forwarding on, and stays as long as
 * forwarding does. Its memory is the sysctl `tag` of the loopback link: no network
 * manager or firewall tidies that up, every agent finds it, and a reboot ends it together
 * with the forwarding. The calls block, and any thread may make them. Errors are phrases
 * with a remedy. */
#ifndef TRF_GUARD_H
#define TRF_GUARD_H

#include "interfaces/transit.h"

/* The caller may switch forwarding on until it calls trf_guard_end(), which it must do
 * after an error too. */
int trf_guard_begin(const struct plug_transit_cause *cause, struct mu_error *err);
void trf_guard_end(void); /* does not block */
/* Put back what is missing, or take the guard away if forwarding is off. This also
 * completes forwarding that the kernel has switched on for no link. */
int trf_guard_keep(struct mu_error *err);
/* The private network of version 0.3.0 has switched forwarding on. */
int trf_guard_adopt(struct mu_error *err);
/* The private network has ended. No agent may follow that would repair the guard. */
int trf_guard_leave(struct mu_error *err);

/* These do not block. */
bool trf_guard_is_up(void);
bool trf_guard_has_ipv4(void);
/* Whether the host forwards only because of the private network. */
bool trf_guard_is_for_private(void);

#endif
