/* Finds the handler for a path. A pattern consists of literal segments and placeholders,
 * which are called holes. The hole {one} matches one segment, {tail...} matches the rest
 * of the path.
 *
 * Paths are matched as the client sent them. Slashes are never merged, so
 * "/v2/apps//ubuntu" matches "/v2/apps/{id...}" with "/ubuntu". Escapes are decoded in
 * each segment separately, so "%2f" does not split a segment.
 *
 * If several patterns match, the one with the longest literal prefix wins, then the one
 * with the most literal bytes, then {one} before {tail...}. If no pattern matches and the
 * path ends with a slash, the router tries the path again without that slash. At last it
 * tries the routes with is_mesos_endpoint (<muster/http.h>). No I/O. Loop thread only. */
#ifndef MU_HTTP_HTTP_ROUTER_H
#define MU_HTTP_HTTP_ROUTER_H

#include <muster/http.h>

enum { HTTP_ROUTE_HOLES_MAX = 8 };

struct http_router; /* http_router_match() accepts NULL */

enum http_body_limit {
    HTTP_BODY_OPEN,   /* MU_HTTP_OPEN_BODY_MAX */
    HTTP_BODY_USUAL,  /* max_body in http_limits.h */
    HTTP_BODY_REPORT, /* max_agent_body */
};

/* What a pattern has for one method. */
struct http_target {
    mu_http_handler_cb handler; /* NULL: this method has no route */
    void *arg;
    enum mu_action action;
    enum http_body_limit body;
    bool is_vital, is_mesos_endpoint;
    char *name; /* "GET /pattern" */
};

struct http_route_match {
    struct http_target target;
    size_t hole_count;
    struct {
        const char *at; /* points into the path, not decoded */
        size_t len;
    } holes[HTTP_ROUTE_HOLES_MAX];
    /* The methods that have a handler for the path, for http_router_format_allow(). Set
     * if the result is HTTP_ROUTE_NO_METHOD. */
    uint32_t allow;
    bool is_mesos_endpoint; /* one of these methods has that mark */
    const char *endpoint;   /* NULL, or the pattern that replaces the path */
};

enum http_route_result { HTTP_ROUTE_FOUND, HTTP_ROUTE_NO_PATH, HTTP_ROUTE_NO_METHOD };

struct http_router *http_router_create(void);
void http_router_destroy(struct http_router *r);
/* Add a route. route->listener is ignored. Errors: -EEXIST (this method and pattern
 * already have a handler), MU_E_INVALID (action, method or pattern). */
MU_NODISCARD int http_router_add(struct http_router *r,
                                 const struct mu_http_route *route,
                                 struct mu_error *err);
enum http_route_result http_router_match(const struct http_router *r,
                                         const char *method,
                                         const char *path,
                                         size_t len,
                                         struct http_route_match *out);

enum { HTTP_ALLOW_TEXT_MAX = 64 };
/* Add the methods that need no route: OPTIONS always, and HEAD beside GET. */
uint32_t http_router_add_implied(uint32_t allow);
/* List the methods: "GET, POST". `between` has at most four bytes. out must hold
 * HTTP_ALLOW_TEXT_MAX bytes. Returns out. */
const char *http_router_format_allow(uint32_t allow, const char *between, char *out);
/* Every method a route can have, for "OPTIONS *". */
uint32_t http_router_all_methods(void);

/* Mesos' driver library cannot send a password to an agent. But the library begins each
 * path with a process name that the agent has chosen. So the agent can put a secret key
 * into this name: "/NAME(1)-KEY/rest". The server removes the key before any other
 * code sees the path. So the usual routes and rules apply, and the key appears in no
 * log. */
enum { HTTP_PATH_KEY_LEN = 32 }; /* hexadecimal digits, in lower case */
/* Remove the key from the path, in place. out_key is "" if the path has none. */
void http_router_take_key(char *path, char out_key[HTTP_PATH_KEY_LEN + 1]);

#endif
