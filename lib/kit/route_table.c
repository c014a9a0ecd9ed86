/* See route_table.h. codec_routes.c writes the answers. */
#include "kit/route_table.h"

#include "kit/alloc.h"
#include "kit/codec_routes.h"

struct plug_served {
    struct plug_served *next;
    struct plug_to_leader *to_leader; /* NULL: this process answers */
    plug_route_check_cb screen, admit;
    mu_http_handler_cb handler;
    void *arg;
};

static void
on_routed(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct plug_served *s = arg;
    if (s->screen != NULL && !s->screen(s->arg, x, req)) {
        return;
    }
    if (s->to_leader != NULL && !plug_to_leader(s->to_leader, x, on_routed, s)) {
        return;
    }
    if (s->admit == NULL || s->admit(s->arg, x, req)) {
        s->handler(s->arg, x, req);
    }
}

static uint32_t answerer_of(const struct plug_route *row)
{
    return row->place & ~(uint32_t)(PLUG_MASTER_PORT_ONLY | PLUG_VITAL);
}

static const char *lack_of(const struct plug_route *row)
{
    if (row->method == NULL || row->pattern == NULL || row->handler == NULL) {
        return "a method, a path and a handler";
    }
    if (row->action == MU_ACTION_NONE) {
        return "a right, such as MU_ACTION_CHANGE";
    }
    uint32_t at = answerer_of(row);
    if (at != PLUG_AT_LEADER && at != PLUG_AT_ANY_MASTER && at != PLUG_AT_AGENT) {
        return "one place, such as PLUG_AT_LEADER";
    }
    return NULL;
}

static int serve_row(struct plug_routes *r,
                     const struct plug_route_table *table,
                     const struct plug_route *row,
                     const char *listener,
                     struct mu_error *err)
{
    const struct mu_host *host = r->to_leader.host;
    struct plug_served *s = PLUG_NEW(struct plug_served);
    *s = (struct plug_served){
        .next = r->served,
        .to_leader = answerer_of(row) == PLUG_AT_LEADER ? &r->to_leader : NULL,
        .screen = table->screen,
        .admit = table->admit,
        .handler = row->handler,
        .arg = table->arg};
    r->served = s;
    const struct mu_http_route route = {.struct_size = sizeof(route),
                                        .action = row->action,
                                        .listener = listener,
                                        .method = row->method,
                                        .pattern = row->pattern,
                                        .handler = on_routed,
                                        .arg = s,
                                        .is_vital = (row->place & PLUG_VITAL) != 0};
    return host->http_serve(host, &route, err);
}

static int add_row(struct plug_routes *r,
                   const struct plug_route_table *table,
                   const struct plug_route *row,
                   struct mu_error *err)
{
    if (answerer_of(row) == PLUG_AT_AGENT) {
        return (r->roles & MU_ROLE_AGENT) != 0 ? serve_row(r, table, row, "agent", err)
                                               : 0;
    }
    int rc =
        (r->roles & MU_ROLE_MASTER) != 0 ? serve_row(r, table, row, "master", err) : 0;
    /* The commands of people use Marathon's port. */
    if (rc == 0 && (r->roles & (MU_ROLE_MASTER | MU_ROLE_SCHEDULER)) != 0 &&
        (row->place & PLUG_MASTER_PORT_ONLY) == 0) {
        rc = serve_row(r, table, row, "marathon", err);
    }
    return rc;
}

void plug_routes_init(struct plug_routes *r,
                      const struct mu_host *host,
                      const struct mu_core *core,
                      uint32_t roles)
{
    *r = (struct plug_routes){.to_leader = plug_to_leader_json(host, core),
                              .roles = roles};
}

int plug_routes_add(struct plug_routes *r,
                    const struct plug_route_table *table,
                    struct mu_error *err)
{
    if (r->to_leader.host == NULL) {
        return mu_fail(err, MU_E_INVALID, "call plug_routes_init() before adding routes");
    }
    for (size_t i = 0; i < table->count; i++) {
        const char *lack = lack_of(&table->rows[i]);
        if (lack != NULL) {
            return mu_fail(err, MU_E_INVALID, "row %zu of the routes must name %s", i + 1,
                           lack);
        }
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < table->count; i++) {
        rc = add_row(r, table, &table->rows[i], err);
    }
    return rc;
}

int plug_routes_add_all(struct plug_routes *r,
                        const struct plug_route_table *tables,
                        size_t count,
                        struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = plug_routes_add(r, &tables[i], err);
    }
    return rc;
}

void plug_routes_stop(struct plug_routes *r)
{
    if (r->to_leader.host != NULL) {
        plug_to_leader_stop(&r->to_leader);
    }
}

void plug_routes_release(struct plug_routes *r)
{
    while (r->served != NULL) {
        struct plug_served *s = r->served;
        r->served = s->next;
        free(s);
    }
}
