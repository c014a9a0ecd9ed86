/* What a keeper changes in the host's network by itself. The calls block. They report no
 * failure: the keeper sees an address that stays, and the rest only smooths a move. */
#ifndef FLO_KERNEL_H
#define FLO_KERNEL_H

#include "address.h"

/* Drop the first packets of new connections, which the clients then repeat. */
void flo_kernel_pause_clients(const struct flo_address *a);
void flo_kernel_resume_clients(const struct flo_address *a);
/* Take the address off all links, unless it is the host's own. */
void flo_kernel_release(const struct flo_ip *ip);
/* Take packets for the address without having it on a link. */
void flo_kernel_accept(const struct flo_ip *ip, bool accepts);

#endif
