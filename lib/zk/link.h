/* Keeps a session of libzookeeper_mt alive, and passes calls to it. All workarounds for
 * faults of the library are in link.c.
 *
 * The library connects to one server after the other, and resumes the session when a
 * connection is lost. Its threads post what happens to the loop. All functions and events
 * of this header run on the loop thread, and no function emits an event before it
 * returns. */
#ifndef ZK_LINK_H
#define ZK_LINK_H

#include <muster/host.h>

#include "calls.h"
#include "url.h"

struct zkl;

struct zkl_events {
    /* The link is connected. The session is new, or it was resumed. */
    void (*up)(void *arg);
    /* A watch has fired. */
    void (*changed)(void *arg, int type, const char *path);
    /* The connection is lost. This event follows each `up`, unless `refused` is emitted
     * or the owner calls zkl_begin() or zkl_close(). After the event, all calls that were
     * submitted before it are answered with ZCONNECTIONLOSS. */
    void (*down)(void *arg);
    /* The server has refused the session (ZSESSIONEXPIRED) or the credentials
     * (ZAUTHFAILED). The owner must call zkl_begin() or zkl_close(). */
    void (*refused)(void *arg, int rc);
};

struct zkl_session {
    clientid_t client;  /* client_id 0: there is no session yet */
    int32_t timeout_ms; /* as agreed with the server */
};

/* The link borrows url and events until it is closed. It does nothing until
 * zkl_begin(). */
struct zkl *zkl_open(const struct mu_host *host,
                     const struct zks_url *url,
                     uint64_t timeout_ms,
                     const struct zkl_events *events,
                     void *arg);
/* Open a new session after the delay. The present session is closed in the background.
 * Call zkl_answer_all() next. */
void zkl_begin(struct zkl *l, uint64_t delay_ms);
const struct zkl_session *zkl_session(const struct zkl *l);
/* Copy the newest error from the library's log. The text is empty if there is none. */
void zkl_last_error(struct zkl *l, char *out, size_t size);
/* The link takes the call. Calls are sent and answered in order. While the link is down,
 * they wait for the next connection. */
void zkl_submit(struct zkl *l, struct zkc *c);
/* Answer all open calls with rc, inside this call. */
void zkl_answer_all(struct zkl *l, int rc);
/* Mark this client as a master. The link of a master switches to another server sooner if
 * the server's host is down. */
void zkl_be_eager(struct zkl *l);
/* Close the session at the server, if the server answers soon. All calls must be
 * answered. closed_cb is called when everything is released. */
void zkl_close(struct zkl *l, mu_cb closed_cb, void *arg);

#endif
