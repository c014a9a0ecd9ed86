/* Connects a session with the ZooKeeper servers. The link tries one server after the
 * other until one of them opens a session. Then it keeps the session alive with pings.
 * When the connection is lost, it resumes the session at the next server.
 *
 *   seeking -> connecting -> greeting -> up -> (lost) -> seeking ...
 *
 * The link sends the URL's credentials first on every connection. All functions and
 * events run on the loop thread, and no function except zkl_distrust() emits an event
 * before it returns. */
#ifndef ZK_LINK_H
#define ZK_LINK_H

#include "protocol.h"
#include "url.h"

#include <muster/host.h>

struct zkl;

struct zkl_events {
    /* Frames can be sent. The session is new, or it was resumed. */
    void (*up)(void *arg);
    /* An answer or the event of a watch, without the length field. The callee may change
     * the memory. */
    void (*frame)(void *arg, char *frame, size_t len);
    /* The connection is lost. This event follows each `up`, unless `refused` is emitted
     * or the owner calls zkl_begin() or zkl_close(). */
    void (*down)(void *arg);
    /* The server has refused the session (ZSESSIONEXPIRED) or the credentials
     * (ZAUTHFAILED). The link does nothing until zkl_begin(). */
    void (*refused)(void *arg, int rc);
};

/* The link borrows url and events until it is closed. It does nothing until
 * zkl_begin(). */
struct zkl *zkl_open(const struct mu_host *host,
                     const struct zks_url *url,
                     uint64_t timeout_ms,
                     const struct zkl_events *events,
                     void *arg);
/* Open a new session after the delay. The present session is closed in the background. */
void zkl_begin(struct zkl *l, uint64_t delay_ms);
bool zkl_is_up(const struct zkl *l);
const struct zkp_session *zkl_session(const struct zkl *l); /* id 0: none yet */
/* The number (zxid) of the newest change that a server has reported. */
int64_t zkl_last_change(const struct zkl *l);
void zkl_send(struct zkl *l, const struct mu_buf *frame); /* only while it is up */
/* Mark this client as a master. The link of a master switches to another server sooner if
 * the server's host is down. */
void zkl_be_eager(struct zkl *l);
/* The server has sent invalid data. Switch to the next server. This call emits `down`
 * before it returns. */
void zkl_distrust(struct zkl *l);
/* Close the session at the server, if the server answers soon. closed_cb is called when
 * everything is released. */
void zkl_close(struct zkl *l, mu_cb closed_cb, void *arg);

#endif
