/* A connection to a process of muster-container, which carries frames in both directions.
 * The link frees itself when its handle is closed. Call these functions on the loop
 * thread only. */
#ifndef NAT_LINK_H
#define NAT_LINK_H

#include "codec.h"
#include "instance.h"

struct nat_link_events {
    void (*message)(void *arg, const struct nat_message *m);
    void (*ended)(void *arg); /* end of file or error; the last event */
};

/* Make a link from a connected socket. The link owns fd from now on. */
int nat_link_open(struct nat_instance *n,
                  int fd,
                  struct nat_link **out,
                  struct mu_error *err);
void nat_link_listen(struct nat_link *link,
                     const struct nat_link_events *events,
                     void *arg);
void nat_link_send(struct nat_link *link, const struct nat_out *out);
/* Shut down the sending direction, so that the peer reads an end of file. Frames from the
 * peer still arrive. */
void nat_link_hang_up(struct nat_link *link);
/* Close the connection. No more events follow, and the link frees itself. Accepts
 * NULL. */
void nat_link_close(struct nat_link *link);

#endif
