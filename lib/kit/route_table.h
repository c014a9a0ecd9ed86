/* The HTTP routes of a plugin as a table, and their refusals.
 *
 *     static const struct plug_route rows[] = {
 *         {"GET", "/notes", MU_ACTION_READ, PLUG_AT_LEADER, on_list},
 *         {"PUT", "/notes/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_put},
 *     };
 *     const struct plug_route_table table = {PLUG_ROWS(rows), .arg = n};
 *     return plug_routes_add(&n->routes, &table, err);
 *
 * Call plug_routes_init() in `attach`, plug_routes_add() in `start`, plug_routes_stop()
 * in `stop` and plug_routes_release() in `destroy`. Loop thread only. */
#ifndef PLUG_ROUTE_TABLE_H
#define PLUG_ROUTE_TABLE_H

#include "kit/to_leader.h"

/* Which process answers a route. A process without that role leaves the row out. */
enum plug_route_place {
    /* On both ports of each master. A standby passes the request on to the leader. */
    PLUG_AT_LEADER = 1,
    PLUG_AT_ANY_MASTER = 2, /* on both ports; the master that is asked answers */
    PLUG_AT_AGENT = 4,
    /* Add these with `|`. The first is for calls between hosts. */
    PLUG_MASTER_PORT_ONLY = 1 << 4,
    PLUG_VITAL = 1 << 5, /* see is_vital of struct mu_http_route */
};

/* Every member is required. Only MU_ACTION_OPEN opens a route to strangers. */
struct plug_route {
    const char *method, *pattern; /* as in struct mu_http_route */
    enum mu_action action;        /* the right that the sender needs */
    uint32_t place;               /* enum plug_route_place */
    mu_http_handler_cb handler;
};

/* Return true to go on. Otherwise answer the request, and return false. */
typedef bool (*plug_route_check_cb)(void *arg,
                                    struct mu_http_exchange *x,
                                    const struct mu_http_request *req);

struct plug_route_table {
    const struct plug_route *rows;
    size_t count;
    void *arg; /* of the handlers and the checks */
    /* Optional checks for all rows. `screen` runs first, also on a standby, and again if
     * that becomes the leader meanwhile. `admit` runs just before the handler. */
    plug_route_check_cb screen, admit;
};
#define PLUG_ROWS(array) .rows = (array), .count = sizeof(array) / sizeof((array)[0])

struct plug_served;
struct plug_routes {
    /* The owner may change wait_ms and refuse before the first request. */
    struct plug_to_leader to_leader;
    uint32_t roles;
    struct plug_served *served;
};

void plug_routes_init(struct plug_routes *r,
                      const struct mu_host *host,
                      const struct mu_core *core,
                      uint32_t roles);
/* Serve the rows. Nothing of the table is borrowed but `arg`. MU_E_INVALID: a row lacks
 * a member, and none is served. */
MU_NODISCARD int plug_routes_add(struct plug_routes *r,
                                 const struct plug_route_table *table,
                                 struct mu_error *err);
MU_NODISCARD int plug_routes_add_all(struct plug_routes *r,
                                     const struct plug_route_table *tables,
                                     size_t count,
                                     struct mu_error *err);
/* End the requests that are on their way to the leader. Handlers may still be called.
 * Both functions accept a zeroed struct. */
void plug_routes_stop(struct plug_routes *r);
void plug_routes_release(struct plug_routes *r);

/* Answer with JSON text. */
void plug_reply_text(const struct mu_host *host,
                     struct mu_http_exchange *x,
                     int status,
                     const char *json);
/* Answer with {"message": ...}. */
void plug_refuse(const struct mu_host *host,
                 struct mu_http_exchange *x,
                 int status,
                 const char *fmt,
                 ...) MU_PRINTF(4, 5);
/* A value for to_leader.refuse: the message is the bare reason, and no sentence. */
void plug_refuse_with_reason(void *host,
                             struct mu_http_exchange *x,
                             int status,
                             const char *reason);

#endif
