/* A gate is a set of callbacks that the HTTP server uses to find out who sent a request,
 * and whether the request is allowed. Without a gate, everybody may do everything.
 * core/access has the gate that reads credentials and rules.
 *
 * The server calls the gate after it has found the route, and before it decompresses the
 * body or calls a handler. Paths without a route are checked as MU_ACTION_READ or
 * MU_ACTION_CHANGE, so that a client without permission cannot find out which routes
 * exist. */
#ifndef MU_HTTP_HTTP_GATE_H
#define MU_HTTP_HTTP_GATE_H

#include <string.h>
#include <sys/types.h>

#include <muster/http.h>

struct http_server;

/* The user of this machine who has opened a connection. */
struct http_owner {
    /* 0, or an error of system/socket_owner.h. -ENOENT also if the gate needs no owner.
     */
    int status;
    uid_t uid;
};

/* The request that the server passes to the callbacks of the gate. */
struct http_visit {
    const struct mu_http_request *request;
    enum mu_action action;
    const struct http_owner *owner;
    /* The request came through a connection that this process opened itself, to its
     * master. See http_server_adopt(). */
    bool is_adopted;
    const char *acts_for; /* the principal of a subrequest; NULL: the sender signs in */
    /* NULL, or the exchange that check() may keep: it then refuses with the status 0, and
     * calls http_exchange_check_again() once. */
    struct mu_http_exchange *holdable;
};

/* Why a request is refused. text is one phrase for users. text must stay valid until the
 * next call of check(). */
struct http_refusal {
    int status; /* 401, 403, 429 or 503 */
    const char *text;
    const char *challenge;   /* the header WWW-Authenticate; NULL: none */
    const char *retry_after; /* the header Retry-After; NULL: none */
};

struct http_gate {
    /* Returns whether the request may go on. If so, *out_principal is the sender's name,
     * which the server copies, or NULL. */
    bool (*check)(void *arg,
                  const struct http_visit *visit,
                  const char **out_principal,
                  struct http_refusal *out_refusal);
    /* Called when the request is answered, even if it was refused. May be NULL. */
    void (*answered)(void *arg, const struct http_visit *visit, int status);
    void *arg;
    /* Called after check() has admitted a request. The server keeps the number for struct
     * http_admission. May be NULL. */
    uint64_t (*ticket)(void *arg);
    bool needs_owner; /* the server looks up the owner of each connection */
};

/* What the server remembers of a request that the gate has admitted. */
struct http_admission {
    const char *principal; /* NULL: none */
    enum mu_action action;
    uint64_t ticket;
};
/* Ask about each open request, stream, and connection that a handler has taken over, and
 * end it if must_end() returns true. For the handler, the client has disconnected. */
void http_server_end_admitted(struct http_server *s,
                              bool (*must_end)(void *arg, const struct http_admission *a),
                              void *arg);

void http_exchange_check_again(void *exchange);

/* The gate is copied. NULL: none. */
void http_server_set_gate(struct http_server *s, const struct http_gate *gate);

/* Return the action for a route that specifies no action, and for a path without a
 * route. */
static inline enum mu_action http_gate_default_action(const char *method)
{
    bool is_read = strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0;
    return is_read ? MU_ACTION_READ : MU_ACTION_CHANGE;
}

#endif
