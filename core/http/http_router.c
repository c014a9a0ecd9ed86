/* Routes are sorted by priority, so the first route that matches wins.
 *
 * A listener has a few dozen routes. For so few, a linear search is faster than a tree,
 * because one memcmp of the literal prefix excludes nearly all of them. This comparison
 * uses the path as it was sent, so it is skipped if the path has escapes.
 */
#include "http/http_router.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"

/* The index of a method is its index in route.targets, and its bit in `allow`. */
static const char *const methods[] = {"GET",   "HEAD",   "POST",   "PUT",
                                      "PATCH", "DELETE", "OPTIONS"};
enum { METHOD_GET, METHOD_HEAD, METHOD_OPTIONS = 6, METHOD_COUNT };

enum segment_kind { SEGMENT_LITERAL, SEGMENT_ONE, SEGMENT_TAIL };

struct segment {
    enum segment_kind kind;
    const char *text; /* of a literal; inside route->pattern */
    size_t len;
};

/* A pattern with its handlers, one for each method. */
struct route {
    char *pattern;
    struct segment *segments;
    size_t segment_count;
    size_t prefix_len;  /* literal bytes before the first hole */
    size_t literal_len; /* literal bytes in all */
    bool has_tail;
    bool has_mesos_endpoint; /* among the targets */
    struct http_target targets[METHOD_COUNT];
};

struct http_router {
    MU_VEC(struct route *) routes;
};

static int method_index(const char *method)
{
    for (int i = 0; i < METHOD_COUNT; i++) {
        if (strcmp(methods[i], method) == 0) {
            return i;
        }
    }
    return -1;
}

static void route_destroy(struct route *r)
{
    if (r != NULL) {
        for (size_t i = 0; i < METHOD_COUNT; i++) {
            free(r->targets[i].name);
        }
        free(r->segments);
        free(r->pattern);
        free(r);
    }
}

struct http_router *http_router_create(void)
{
    return MU_NEW(struct http_router);
}

void http_router_destroy(struct http_router *r)
{
    if (r == NULL) {
        return;
    }
    for (size_t i = 0; i < r->routes.count; i++) {
        route_destroy(r->routes.v[i]);
    }
    MU_VEC_RELEASE(&r->routes);
    free(r);
}

/* ---- patterns ---- */

static bool hole_name_ok(const char *name, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        char c = name[i];
        bool ok = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' ||
                  (c >= '0' && c <= '9');
        if (!ok) {
            return false;
        }
    }
    return len > 0;
}

/* One segment of a pattern, at[0..len). */
static int
parse_segment(const char *at, size_t len, struct segment *out, struct mu_error *err)
{
    if (len == 0 || at[0] != '{') {
        /* matches() compares a path with the pattern segment by segment. */
        if (memchr(at, '{', len) != NULL || memchr(at, '}', len) != NULL) {
            return mu_fail(err, MU_E_INVALID, "a hole must be a whole segment");
        }
        *out = (struct segment){.kind = SEGMENT_LITERAL, .text = at, .len = len};
        return 0;
    }
    if (at[len - 1] != '}') {
        return mu_fail(err, MU_E_INVALID, "a hole must be a whole segment");
    }
    size_t name_len = len - 2;
    enum segment_kind kind = SEGMENT_ONE;
    if (name_len > 3 && memcmp(at + 1 + name_len - 3, "...", 3) == 0) {
        kind = SEGMENT_TAIL;
        name_len -= 3;
    }
    if (!hole_name_ok(at + 1, name_len)) {
        return mu_fail(err, MU_E_INVALID, "a hole needs a name of letters and digits");
    }
    *out = (struct segment){.kind = kind};
    return 0;
}

static int parse_pattern(struct route *r, struct mu_error *err)
{
    if (r->pattern[0] != '/') {
        return mu_fail(err, MU_E_INVALID, "it must begin with '/'");
    }
    size_t holes = 0;
    const char *at = r->pattern + 1;
    for (;;) {
        size_t len = strcspn(at, "/");
        if (r->has_tail) {
            return mu_fail(err, MU_E_INVALID, "nothing may follow a {tail...}");
        }
        struct segment seg = {0};
        int status = parse_segment(at, len, &seg, err);
        if (status < 0) {
            return status;
        }
        r->segments =
            mu_xrealloc_array(r->segments, r->segment_count + 1, sizeof(r->segments[0]));
        r->segments[r->segment_count++] = seg;
        if (seg.kind == SEGMENT_LITERAL) {
            r->literal_len += seg.len + 1;
        } else {
            holes++;
            r->has_tail = seg.kind == SEGMENT_TAIL;
        }
        if (at[len] == '\0') {
            break;
        }
        at += len + 1;
    }
    /* struct http_conn has a fixed array for the values of the holes. */
    if (holes > HTTP_ROUTE_HOLES_MAX) {
        return mu_fail(err, MU_E_INVALID, "more than %d holes",
                       (int)HTTP_ROUTE_HOLES_MAX);
    }
    /* match_exactly() compares these bytes first. */
    r->prefix_len = strcspn(r->pattern, "{");
    return 0;
}

/* Returns whether both patterns match the same paths. The names of holes do not matter.
 */
static bool same_shape(const struct route *a, const struct route *b)
{
    if (a->segment_count != b->segment_count) {
        return false;
    }
    for (size_t i = 0; i < a->segment_count; i++) {
        const struct segment *x = &a->segments[i];
        const struct segment *y = &b->segments[i];
        if (x->kind != y->kind || x->len != y->len ||
            (x->len > 0 && memcmp(x->text, y->text, x->len) != 0)) {
            return false;
        }
    }
    return true;
}

/* Returns whether a has priority if both routes match a path. */
static bool wins(const struct route *a, const struct route *b)
{
    /* The more fixed text a pattern has, the fewer paths it matches. The narrower pattern
     * wins, so that a wider pattern can serve the remaining paths. */
    if (a->prefix_len != b->prefix_len) {
        return a->prefix_len > b->prefix_len;
    }
    if (a->literal_len != b->literal_len) {
        return a->literal_len > b->literal_len;
    }
    /* {one} matches fewer paths than {tail...}. */
    return !a->has_tail && b->has_tail;
}

/* Insert r after all routes with a higher or the same priority. */
static void insert(struct http_router *router, struct route *r)
{
    size_t at = router->routes.count;
    /* Among equals, the route that was added first wins. */
    while (at > 0 && wins(r, router->routes.v[at - 1])) {
        at--;
    }
    MU_VEC_INSERT(&router->routes, at, r);
}

static struct route *find_shape(const struct http_router *router, const struct route *r)
{
    for (size_t i = 0; i < router->routes.count; i++) {
        if (same_shape(router->routes.v[i], r)) {
            return router->routes.v[i];
        }
    }
    return NULL;
}

static struct http_target target_of(const struct mu_http_route *route)
{
    struct http_target t = {route->handler,
                            route->arg,
                            route->action,
                            HTTP_BODY_USUAL,
                            .is_mesos_endpoint = route->is_mesos_endpoint,
                            NULL};
    t.is_vital = route->is_vital || route->action == MU_ACTION_REGISTER_AGENTS ||
                 route->action == MU_ACTION_REGISTER_MASTERS;
    if (route->action == MU_ACTION_OPEN && !route->takes_large_bodies) {
        t.body = HTTP_BODY_OPEN;
    } else if (route->takes_statuses || (route->action == MU_ACTION_REGISTER_AGENTS &&
                                         route->takes_large_bodies)) {
        t.body = HTTP_BODY_REPORT;
    }
    return t;
}

int http_router_add(struct http_router *router,
                    const struct mu_http_route *route,
                    struct mu_error *err)
{
    MU_PRE(route->handler != NULL);
    const char *method = route->method;
    const char *pattern = route->pattern;
    int m = method_index(method);
    /* The action determines who may use the route. It is required, so that a plugin's
     * author cannot forget it. */
    if (route->action == MU_ACTION_NONE) {
        return mu_fail(err, MU_E_INVALID, "route '%s %s': it names no action", method,
                       pattern);
    }
    /* The handler of GET also answers HEAD. */
    if (m < 0 || m == METHOD_HEAD) {
        return mu_fail(err, MU_E_INVALID, "route '%s %s': no such method for a route",
                       method, pattern);
    }
    struct route *r = MU_NEW(struct route);
    r->pattern = mu_xstrdup(pattern);
    int status = parse_pattern(r, err);
    if (status < 0) {
        route_destroy(r);
        return mu_wrap(err, status, "route '%s %s'", method, pattern);
    }
    /* The pattern may exist already, with a handler for another method. */
    struct route *known = find_shape(router, r);
    if (known != NULL) {
        route_destroy(r);
        r = known;
        /* A conflict usually means that two plugins have registered the same route. */
        if (r->targets[m].handler != NULL) {
            return mu_fail(err, -EEXIST, "route '%s %s': taken already", method, pattern);
        }
    } else {
        insert(router, r);
    }
    r->targets[m] = target_of(route);
    r->targets[m].name = mu_xasprintf("%s %s", method, pattern);
    r->has_mesos_endpoint |= route->is_mesos_endpoint;
    return 0;
}

/* ---- matching ---- */

/* Returns whether a segment of the path matches the literal seg. The segment is
 * at[0..len), as the client sent it. */
static bool literal_matches(const struct segment *seg, const char *at, size_t len)
{
    if (len == seg->len && (len == 0 || memcmp(at, seg->text, len) == 0)) {
        return true;
    }
    /* A percent escape encodes one byte as three. So the segment can match after decoding
     * only if it is longer than the literal. */
    if (len <= seg->len || len > seg->len * 3 || memchr(at, '%', len) == NULL) {
        return false;
    }
    char decoded[256];
    int n = mu_http_decode(at, len, false, decoded, sizeof(decoded));
    return n >= 0 && strlen(decoded) == seg->len &&
           memcmp(decoded, seg->text, seg->len) == 0;
}

static bool matches(const struct route *r,
                    const char *path,
                    const char *end,
                    struct http_route_match *out)
{
    const char *at = path + 1;
    /* out may still hold the hole values of an earlier pattern that matched only in part,
     * so discard them. */
    out->hole_count = 0;
    for (size_t i = 0; i < r->segment_count; i++) {
        const struct segment *seg = &r->segments[i];
        const char *slash = memchr(at, '/', (size_t)(end - at));
        const char *seg_end = slash != NULL ? slash : end;
        /* A tail takes the rest of the path with its slashes. */
        if (seg->kind == SEGMENT_TAIL) {
            seg_end = end;
        }
        size_t len = (size_t)(seg_end - at);
        if (seg->kind == SEGMENT_LITERAL) {
            if (!literal_matches(seg, at, len)) {
                return false;
            }
        } else {
            /* "/apps/" has no value for "/apps/{id}". */
            if (seg->kind == SEGMENT_ONE && len == 0) {
                return false;
            }
            out->holes[out->hole_count].at = at;
            out->holes[out->hole_count].len = len;
            out->hole_count++;
        }
        /* The pattern and the path must end together. */
        bool last = i + 1 == r->segment_count;
        if (last != (seg_end == end)) {
            return false;
        }
        at = seg_end + 1;
    }
    return true;
}

static enum http_route_result match_exactly(const struct http_router *router,
                                            int method,
                                            const char *path,
                                            size_t len,
                                            struct http_route_match *out)
{
    bool escaped = memchr(path, '%', len) != NULL;
    out->allow = 0;
    for (size_t i = 0; i < router->routes.count; i++) {
        const struct route *r = router->routes.v[i];
        if (!escaped &&
            (len < r->prefix_len || memcmp(path, r->pattern, r->prefix_len) != 0)) {
            continue;
        }
        if (!matches(r, path, path + len, out)) {
            continue;
        }
        if (method >= 0 && r->targets[method].handler != NULL) {
            out->target = r->targets[method];
            return HTTP_ROUTE_FOUND;
        }
        /* Another pattern that matches may have the method, so continue the search. If
         * none has it, a 405 must name the allowed methods (RFC 9110, section 15.5.6). */
        for (int m = 0; m < METHOD_COUNT; m++) {
            out->allow |= r->targets[m].handler != NULL ? 1u << m : 0;
        }
        out->is_mesos_endpoint |= r->has_mesos_endpoint;
    }
    return out->allow != 0 ? HTTP_ROUTE_NO_METHOD : HTTP_ROUTE_NO_PATH;
}

/* Returns whether the path begins with the segments of r. Empty segments do not count. */
static bool begins_with(const struct route *r, const char *at, const char *end)
{
    for (size_t i = 0; i < r->segment_count; i++) {
        while (at < end && *at == '/') {
            at++;
        }
        const char *slash = memchr(at, '/', (size_t)(end - at));
        size_t len = (size_t)((slash != NULL ? slash : end) - at);
        if (len == 0 || !literal_matches(&r->segments[i], at, len)) {
            return false; /* a hole has no text, so it matches nothing here */
        }
        at += len;
    }
    return true;
}

/* Mesos drops the last segments of a path until it finds an endpoint. */
static const char *
find_endpoint(const struct http_router *router, const char *path, size_t len)
{
    /* A proxy may have admitted "/state/../health" as "/health". */
    if (memmem(path, len, "..", 2) != NULL || memmem(path, len, "%2e", 3) != NULL ||
        memmem(path, len, "%2E", 3) != NULL) {
        return NULL;
    }
    for (size_t i = 0; i < router->routes.count; i++) { /* longer patterns come first */
        const struct route *r = router->routes.v[i];
        if (r->has_mesos_endpoint && begins_with(r, path, path + len)) {
            return r->pattern;
        }
    }
    return NULL;
}

enum http_route_result http_router_match(const struct http_router *r,
                                         const char *method,
                                         const char *path,
                                         size_t len,
                                         struct http_route_match *out)
{
    *out = (struct http_route_match){0};
    if (r == NULL || len == 0 || path[0] != '/') {
        return HTTP_ROUTE_NO_PATH;
    }
    int m = method_index(method);
    enum http_route_result result = match_exactly(r, m, path, len, out);
    /* Ignore a slash at the end of the path, unless a route matches the path with this
     * slash. */
    if (result == HTTP_ROUTE_NO_PATH && len > 1 && path[len - 1] == '/') {
        result = match_exactly(r, m, path, len - 1, out);
    }
    const char *found = result == HTTP_ROUTE_NO_PATH ? find_endpoint(r, path, len) : NULL;
    if (found != NULL) {
        result = match_exactly(r, m, found, strlen(found), out);
        /* Another plugin may serve this method. It has not asked for such paths. */
        if (result == HTTP_ROUTE_FOUND && !out->target.is_mesos_endpoint) {
            return HTTP_ROUTE_NO_PATH;
        }
        out->endpoint = found;
    }
    return result;
}

/* ---- Allow ---- */

uint32_t http_router_add_implied(uint32_t allow)
{
    bool has_get = (allow & (1u << METHOD_GET)) != 0;
    return allow | 1u << METHOD_OPTIONS | (has_get ? 1u << METHOD_HEAD : 0);
}

const char *http_router_format_allow(uint32_t allow, const char *between, char *out)
{
    MU_PRE(strlen(between) <= 4);
    size_t n = 0;
    out[0] = '\0';
    for (int m = 0; m < METHOD_COUNT; m++) {
        if ((allow & (1u << m)) != 0) {
            n += (size_t)snprintf(out + n, HTTP_ALLOW_TEXT_MAX - n, "%s%s",
                                  n > 0 ? between : "", methods[m]);
        }
    }
    return out;
}

uint32_t http_router_all_methods(void)
{
    return (1u << METHOD_COUNT) - 1;
}

void http_router_take_key(char *path, char out_key[HTTP_PATH_KEY_LEN + 1])
{
    out_key[0] = '\0';
    /* The key ends the first segment. */
    size_t len = path[0] == '/' ? 1 + strcspn(path + 1, "/") : 0;
    if (len < HTTP_PATH_KEY_LEN + 2) {
        return;
    }
    char *key = path + len - HTTP_PATH_KEY_LEN;
    if (memcmp(key - 2, ")-", 2) != 0 ||
        strspn(key, "0123456789abcdef") != HTTP_PATH_KEY_LEN ||
        key[HTTP_PATH_KEY_LEN] != '/') {
        return;
    }
    memcpy(out_key, key, HTTP_PATH_KEY_LEN);
    out_key[HTTP_PATH_KEY_LEN] = '\0';
    const char *rest = key + HTTP_PATH_KEY_LEN;
    memmove(key - 1, rest, strlen(rest) + 1); /* also removes the hyphen */
}
