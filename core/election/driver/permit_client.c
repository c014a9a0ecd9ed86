/* See permit_client.h. */
#include "election/driver/permit_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "base/parse.h"
#include "election/driver/member.h"
#include "election/machine/permits.h"
#include "peers/member.h"

/* The timeout of a request for a permit. */
#define ANSWER_MS (2u * PERMIT_EVERY_MS)
/* The pause after an answer that is not from the leader, or that is from a master of
 * another version. */
#define OTHER_MS 5000u
/* The first pause between two requests. It is short, because a new leader has no permits
 * for a moment and should be asked again soon. The pauses then grow to
 * PERMIT_EVERY_MS. */
#define PAUSE_MIN_MS 20u
/* The first pause before another attempt to depose a leader that the election still
 * names. The pauses grow, because ZooKeeper has probably refused to depose a leader that
 * is alive. In that case, this master is the only one that cannot reach the leader. */
#define AGAIN_MS 1000u
#define AGAIN_MAX_MS 60000u

struct permit_client {
    struct permit_client_config cfg;
    const struct mu_host *host;
    struct mu_member leader; /* zeroed: none */
    struct silence silence;
    uint64_t pause_ms, heard_ms, ask_at_ms, depose_at_ms, again_ms;
    struct mu_timer *tick;
    struct mu_http_call *call; /* NULL: no request is pending */
    bool is_outdated;          /* `call` was for a former leader, and is cancelled */
    bool is_stopping;          /* the election still runs, and may name leaders */
    mu_cb stopped_cb;
    void *stopped_arg;
};

static bool
get_number(const struct mu_http_answer *a, const char *name, uint64_t *out_value)
{
    const char *text = mu_http_header_get(a->headers, a->header_count, name);
    return text != NULL && mu_parse_u64(text, out_value, NULL) == 0;
}

/* Read the answer of the leader. Return false if the answer is not from the leader. */
static bool read_answer(const struct permit_client *c,
                        const struct mu_http_answer *a,
                        struct permit *p)
{
    const char *id = mu_http_header_get(a->headers, a->header_count, "Muster-Master-Id");
    *p = (struct permit){0};
    if (a->status != 200 || id == NULL || strcmp(id, c->leader.id) != 0 ||
        !get_number(a, "Muster-Answer", &p->number)) {
        return false;
    }
    /* A permit for another znode belongs to an earlier or a later leadership. */
    const char *znode = mu_http_header_get(a->headers, a->header_count, "Muster-Znode");
    bool is_valid = znode != NULL && c->leader.znode != NULL &&
                    strcmp(znode, c->leader.znode) == 0 &&
                    get_number(a, "Muster-Mark", &p->mark) &&
                    get_number(a, "Muster-Wait-Ms", &p->wait_ms) && p->wait_ms > 0;
    if (!is_valid) {
        p->mark = 0;
    }
    return true;
}

static void finish_stop(void *arg)
{
    struct permit_client *c = arg;
    mu_cb cb = c->stopped_cb;
    c->stopped_cb = NULL;
    cb(c->stopped_arg);
}

static void on_done(void *arg, const struct mu_http_answer *answer)
{
    struct permit_client *c = arg;
    c->call = NULL;
    if (c->stopped_cb != NULL) {
        finish_stop(c);
        return;
    }
    struct permit p;
    if (c->is_outdated || c->leader.id == NULL) {
        return;
    }
    uint64_t now = c->host->now_ms(c->host);
    if (read_answer(c, answer, &p)) {
        silence_heard(&c->silence, &p, now);
        c->heard_ms = now;
        c->depose_at_ms = 0;
        c->again_ms = AGAIN_MS;
    } else if (answer->status >= 0) {
        /* Another process answers at the leader's address, so the address is not silent.
         * leader_watch.c finds out which process it is. */
        c->silence = (struct silence){0};
        c->ask_at_ms = now + OTHER_MS;
    }
}

static void ask(struct permit_client *c)
{
    char address[MEMBER_ADDRESS_MAX], heard[24];
    member_address(&c->leader, address);
    (void)snprintf(heard, sizeof(heard), "%" PRIu64, c->silence.permit.number);
    mu_auto_free char *url = mu_xasprintf("http://%s/api/v1/leader-watch", address);
    const struct mu_http_header headers[] = {{"Muster-Master-Id", c->cfg.self_id},
                                             {"Muster-Heard", heard}};
    const struct mu_http_ask what = {
        .struct_size = sizeof(what),
        .method = "POST",
        .url = url,
        .headers = headers,
        .header_count = MU_COUNT_OF(headers),
        .bits = MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER,
        .connect_timeout_ms = ANSWER_MS,
        .timeout_ms = ANSWER_MS,
        .on_done = on_done,
        .arg = c,
    };
    c->is_outdated = false;
    /* After an error, the next tick tries again. */
    if (c->host->http_request(c->host, &what, &c->call, NULL) < 0) {
        c->call = NULL;
    }
}

static void depose(struct permit_client *c, uint64_t now)
{
    char proof[80];
    (void)snprintf(proof, sizeof(proof), "it has been silent for %" PRIu64 " ms",
                   now - c->heard_ms);
    struct mu_error err;
    /* If the election has no connection to ZooKeeper, the next tick tries again. */
    if (c->cfg.depose(c->cfg.arg, &c->leader, c->silence.permit.mark, proof, &err) == 0) {
        c->depose_at_ms = now + c->again_ms;
        c->again_ms = c->again_ms * 2 > AGAIN_MAX_MS ? AGAIN_MAX_MS : c->again_ms * 2;
    }
}

static void on_tick(void *arg)
{
    struct permit_client *c = arg;
    uint64_t now = c->host->now_ms(c->host);
    c->tick = c->host->timer_start(c->host, c->pause_ms, on_tick, c);
    c->pause_ms = c->pause_ms * 2 > PERMIT_EVERY_MS ? PERMIT_EVERY_MS : c->pause_ms * 2;
    if (c->call == NULL && now >= c->ask_at_ms) {
        ask(c);
    }
    if (silence_is_over(&c->silence, now) && now >= c->depose_at_ms) {
        depose(c, now);
    }
}

/* ---- life ---- */

struct permit_client *permit_client_create(const struct permit_client_config *cfg)
{
    struct permit_client *c = MU_NEW(struct permit_client);
    c->cfg = *cfg;
    c->host = cfg->host;
    return c;
}

static bool is_same_entry(const struct mu_member *a, const struct mu_member *b)
{
    return member_is_same(a, b) && a->znode != NULL && b->znode != NULL &&
           strcmp(a->znode, b->znode) == 0;
}

void permit_client_set(struct permit_client *c, const struct mu_member *leader)
{
    bool is_other = leader != NULL && leader->id != NULL && !c->is_stopping &&
                    strcmp(leader->id, c->cfg.self_id) != 0 && c->cfg.depose != NULL;
    if (is_other && is_same_entry(&c->leader, leader)) {
        return;
    }
    plug_member_release(&c->leader);
    c->silence = (struct silence){0};
    if (c->call != NULL && !c->is_outdated) {
        c->is_outdated = true;
        c->host->http_cancel(c->call); /* on_done follows */
    }
    c->ask_at_ms = c->depose_at_ms = 0;
    host_timer_stop(c->host, &c->tick);
    if (is_other) {
        plug_member_copy(&c->leader, leader);
        c->pause_ms = PAUSE_MIN_MS;
        c->tick = c->host->timer_start(c->host, 0, on_tick, c);
    }
}

void permit_client_stop(struct permit_client *c, mu_cb cb, void *arg)
{
    c->is_stopping = true;
    permit_client_set(c, NULL);
    c->stopped_cb = cb;
    c->stopped_arg = arg;
    if (c->call == NULL) { /* otherwise on_done() calls cb */
        (void)c->host->timer_start(c->host, 0, finish_stop, c);
    }
}

void permit_client_destroy(struct permit_client *c)
{
    if (c != NULL) {
        MU_PRE(c->call == NULL);
        plug_member_release(&c->leader);
        free(c);
    }
}
