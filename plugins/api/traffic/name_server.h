/* Runs muster-names, and feeds it the table and this host's tasks (names/protocol.h).
 *
 * A name server of an earlier agent is taken over. If it is of another version, a new one
 * inherits its sockets, so that no query is lost. Loop thread only. No event runs inside
 * a call of this module, except snapshot() inside trf_names_send(). */
#ifndef TRF_NAME_SERVER_H
#define TRF_NAME_SERVER_H

#include <muster/buf.h>
#include <muster/kind/api.h>

#include "netlink.h"

#define TRF_NAMES_FILES "names" /* see `name` of struct trf_program_spec */

struct trf_names;

struct trf_names_events {
    /* Append the whole table, or nothing if there is none yet. */
    void (*snapshot)(void *arg, struct mu_buf *out);
    void (*problem)(void *arg, const char *text); /* a sentence; NULL: it is over */
};

struct trf_names *trf_names_open(const struct mu_host *host,
                                 const struct mu_core *core,
                                 const char *program,
                                 const char *dir,
                                 struct trf_range range,
                                 const struct trf_names_events *events,
                                 void *arg);
/* Pass on lines that have been applied to the table. */
void trf_names_send(struct trf_names *n, const struct mu_buf *lines);
/* A task is about to be launched. */
void trf_names_expect_task(struct trf_names *n);
/* It answers, or is about to. False after starts that have failed. */
bool trf_names_can_answer(const struct trf_names *n);
void trf_names_close(struct trf_names *n, bool must_end, mu_cb closed_cb, void *arg);

#endif
