/* See subscriptions.h. */
#include "events/subscriptions.h"

#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/members.h"
#include "events/callbacks.h"
#include "events/streams.h"
#include "kit/alloc.h"
#include "kit/hops.h"
#include "kit/json_members.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/calls.h"
#include "rights/walls.h"

enum { BODY_MAX = 16 * 1024 * 1024, URL_MAX = 2048 };

static const char off_text[] = "http event callback system is not running on this "
                               "Marathon instance. Please re-start "
                               "this instance with \"--event_subscriber http_callback\".";

static void write_url(void *arg, const void *row)
{
    const struct mu_callback_row *r = row;
    mu_jw_string(arg, r->url);
}

void mrt_subscriptions_list(struct mrt_request *rq)
{
    struct mrt *m = rq->m;
    const struct mu_strings *endpoints = mrt_callbacks_endpoints(m);
    /* Each URL gets the events of all apps. So only a user who may see all apps may see
     * the URLs. */
    bool sees_urls = rq->viewer.sees_apps && !plug_is_walled(&rq->viewer);
    if (endpoints == NULL) {
        mrt_answer_message(m, rq->x, 400, "%s", off_text);
        return;
    }
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    plug_kv_array(&w, "callbackUrls");
    /* The URLs of --http_endpoints are not stored in the core, so list them
     * separately. */
    for (size_t i = 0; sees_urls && i < endpoints->count; i++) {
        mu_jw_string(&w, endpoints->v[i]);
    }
    int rc = sees_urls ? plug_view(&rq->viewer, MU_Q_CALLBACKS, NULL, write_url, &w) : 0;
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    if (rc < 0) {
        mrt_answer_not_ready(m, rq->x, rc);
    } else {
        mrt_answer(m, rq->x, 200, &body);
    }
    mu_buf_release(&body);
}

/* Answer with the event that all subscribers get. */
static void answer_subscription(struct mrt_call *c, const struct mu_command_result *r)
{
    struct mrt *m = c->rq.m;
    bool adds = strcmp(c->rq.http->method, "POST") == 0;
    const char *name = adds ? "subscribe_event" : "unsubscribe_event";
    char ip[64];
    struct mu_jw w;
    (void)r;
    plug_hops_peer_ip(c->rq.http->peer, ip, sizeof(ip));
    mu_jw_init(&w, &c->body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "clientIp", ip);
    mu_jw_kv_string(&w, "callbackUrl", c->location);
    mu_jw_kv_string(&w, "eventType", name);
    mrt_time_write(&w, "timestamp", m->host->wall_ms(m->host));
    mu_jw_object_end(&w);
    /* The client is still connected, so c->rq is valid (requests/calls.h). A new
     * subscriber gets this event, too. */
    mrt_events_publish(m, name, &c->body);
    mrt_callbacks_publish(m, &c->body);
    mrt_answer(m, c->rq.x, 200, &c->body);
}

static void change_subscription(struct mrt_call *c, uint32_t type)
{
    char url[URL_MAX];
    int n = mu_http_query_get(c->rq.http->query, "callbackUrl", 0, url, sizeof(url));
    bool is_url =
        n > 0 && (strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0);
    if (mrt_callbacks_endpoints(c->rq.m) == NULL) {
        mrt_call_refuse(c, 400, "%s", off_text);
        return;
    }
    if (!is_url) {
        mrt_call_refuse(c, 422,
                        "callbackUrl must be an http or https URL of at most %d bytes",
                        URL_MAX - 1);
        return;
    }
    const char *ids[] = {url};
    struct mu_command_request cmd = {.type = type, .ids = ids, .id_count = 1};
    /* The answer needs the URL after this function has returned. Keep a copy in
     * c->location, which is freed with the call. That field is otherwise unused, because
     * this answer has no Location header. */
    c->location = plug_strdup(url);
    mrt_call_submit(c, &cmd, answer_subscription);
}

void mrt_subscribe(struct mrt_call *c)
{
    change_subscription(c, MU_CMD_CALLBACK_ADD);
}

void mrt_unsubscribe(struct mrt_call *c)
{
    change_subscription(c, MU_CMD_CALLBACK_REMOVE);
}
