/* See directions.h. */
#include "master/directions.h"

#include <string.h>

#include <muster/buf.h>

#include "instance.h"
#include "requests/answers.h"

/* A master hands out one turn every TURN_MS, and none further ahead than AHEAD_MS. */
enum { TURN_MS = 5, AHEAD_MS = 15000 };

static unsigned take_turn(struct mst *m)
{
    uint64_t now_ms = m->host->now_ms(m->host);
    uint64_t ms = TURN_MS + (m->last_turn_ms > now_ms ? m->last_turn_ms - now_ms : 0);
    ms = ms < AHEAD_MS ? ms : AHEAD_MS;
    m->last_turn_ms = now_ms + ms;
    return (unsigned)ms;
}

static void put_address(struct mu_buf *out, const struct mu_member *m)
{
    const char *host = m->ip != NULL && m->ip[0] != '\0' ? m->ip : m->hostname;
    (void)mu_buf_printf(out, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
                        m->port);
}

static void put_leader(void *arg, const void *row)
{
    const struct mu_master_row *r = row;
    if (r->leader != NULL) {
        (void)mu_buf_printf(arg, "%s %s", r->leader->id, r->leading ? "here" : "");
        if (!r->leading) {
            put_address(arg, r->leader);
        }
        (void)mu_buf_putc(arg, ' ');
    }
}

static void put_master(void *arg, const void *row)
{
    put_address(arg, ((const struct mu_member_row *)row)->member);
    (void)mu_buf_putc(arg, ',');
}

void mst_on_directions(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    static const struct mu_http_header type = {"Content-Type", "text/plain"};
    struct mst *m = arg;
    struct mu_buf line;
    (void)req;
    mu_buf_init(&line, (size_t)64 * 1024);
    (void)m->core->query(m->core, MU_Q_MASTER, NULL, put_leader, &line);
    if (line.len > 0 &&
        m->core->query(m->core, MU_Q_MASTERS, NULL, put_master, &line) > 0) {
        line.data[line.len - 1] = ' ';
        (void)mu_buf_printf(&line, "%u\n", take_turn(m));
        m->host->http_reply(x, 200, &type, 1, line.data, line.len);
    } else {
        mst_refuse(m, x, 503, "No leader elected");
    }
    mu_buf_release(&line);
}
