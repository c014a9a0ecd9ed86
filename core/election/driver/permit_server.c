/* See permit_server.h. */
#include "election/driver/permit_server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/parse.h"
#include "election/machine/permits.h"

struct permit_server {
    struct permit_server_config cfg;
    const struct mu_host *host;
    struct permits *permits;
    uint64_t leadership; /* the number of the current leadership */
    struct mu_timer *tick;
};

/* A request for another mark, which the election has not answered yet. */
struct change {
    struct permit_server *server;
    uint64_t leadership;
};

static void change_mark(struct permit_server *s);

static void on_marked(void *arg, uint64_t mark)
{
    struct change c = *(struct change *)arg;
    struct permit_server *s = c.server;
    free(arg);
    if (c.leadership != s->leadership) {
        return;
    }
    permits_marked(s->permits, mark);
    /* A mark of 0 means that the outcome of the change is unknown. Little time is left to
     * change the mark, so ask again at once. */
    if (mark == 0 && permits_tick(s->permits, s->host->now_ms(s->host))) {
        change_mark(s);
    }
}

static void change_mark(struct permit_server *s)
{
    struct change *c = MU_NEW(struct change);
    *c = (struct change){s, s->leadership};
    struct mu_error err;
    if (s->cfg.ops->change_mark(s->cfg.instance, on_marked, c, &err) < 0) {
        free(c);
        permits_marked(s->permits, 0); /* the next tick tries again */
    }
}

static void on_tick(void *arg)
{
    struct permit_server *s = arg;
    s->tick = s->host->timer_start(s->host, PERMIT_EVERY_MS, on_tick, s);
    if (permits_tick(s->permits, s->host->now_ms(s->host))) {
        change_mark(s);
    }
    /* This may end the leadership, which also cancels the timer. */
    s->cfg.look(s->cfg.arg);
}

static void
on_question(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct permit_server *s = arg;
    const char *id =
        mu_http_header_get(req->headers, req->header_count, "Muster-Master-Id");
    const char *heard_text =
        mu_http_header_get(req->headers, req->header_count, "Muster-Heard");
    uint64_t heard = 0;
    if (id == NULL || heard_text == NULL || mu_parse_u64(heard_text, &heard, NULL) < 0) {
        static const char why[] = "Muster-Master-Id and Muster-Heard are needed\n";
        s->host->http_reply(x, 400, NULL, 0, why, sizeof(why) - 1);
        return;
    }
    struct permit p = {0};
    /* Until the election has named the znode, a standby could not use a permit. */
    if (s->cfg.entry->znode != NULL) {
        p = permits_ask(s->permits, id, heard, s->host->now_ms(s->host));
    }
    char number[24], mark[24], wait[24];
    (void)snprintf(number, sizeof(number), "%" PRIu64, p.number);
    (void)snprintf(mark, sizeof(mark), "%" PRIu64, p.mark);
    (void)snprintf(wait, sizeof(wait), "%" PRIu64, p.wait_ms);
    const struct mu_http_header headers[] = {
        {"Muster-Master-Id", s->cfg.self_id},
        {"Muster-Answer", number},
        {"Muster-Znode", s->cfg.entry->znode},
        {"Muster-Mark", mark},
        {"Muster-Wait-Ms", wait},
    };
    s->host->http_reply(x, 200, headers, p.mark != 0 ? MU_COUNT_OF(headers) : 2, "", 0);
}

/* ---- life ---- */

struct permit_server *permit_server_create(const struct permit_server_config *cfg)
{
    struct permit_server *s = MU_NEW(struct permit_server);
    s->cfg = *cfg;
    s->host = cfg->host;
    s->permits = permits_create();
    return s;
}

static bool has_marks(const struct permit_server *s)
{
    const struct mu_election_ops *ops = s->cfg.ops;
    return ops->change_mark != NULL;
}

int permit_server_start(struct permit_server *s, struct mu_error *err)
{
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = MU_ACTION_REGISTER_MASTERS,
        .listener = s->cfg.listener,
        .method = "POST",
        .pattern = "/api/v1/leader-watch",
        .handler = on_question,
        .arg = s,
    };
    return s->host->http_serve(s->host, &route, err);
}

void permit_server_lead(struct permit_server *s, bool leads)
{
    s->leadership++;
    host_timer_stop(s->host, &s->tick);
    leads = leads && has_marks(s);
    permits_reset(s->permits, leads, s->host->now_ms(s->host));
    if (leads) {
        s->tick = s->host->timer_start(s->host, 0, on_tick, s);
    }
}

uint64_t permit_server_lease_ms(const struct permit_server *s)
{
    return permits_lease_ms(s->permits);
}

void permit_server_destroy(struct permit_server *s)
{
    if (s != NULL) {
        s->host->timer_cancel(s->host, s->tick);
        permits_destroy(s->permits);
        free(s);
    }
}
