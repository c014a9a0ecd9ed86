/* See agents.h. */
#include "master/agents.h"

#include <string.h>

#include "master/agent_requests.h"
#include "master/leader.h"
#include "requests/answers.h"

static void
on_refused(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    mst_refuse(arg, x, status, "The agent has not answered: %s.", text);
}

static const struct plug_relay_end relay_end = {.refused = on_refused};

/* An agent is less trusted than the master, and its answers reach browsers with the
 * origin of the master. So a browser must not run anything in these answers as a web page
 * of the master's origin. The connection ends with the answer, so that an agent cannot
 * answer the next request, too. */
static const char answer_head[] = "Connection: close\r\n"
                                  "Content-Security-Policy: sandbox\r\n"
                                  "X-Content-Type-Options: nosniff\r\n";

void mst_agents_init(struct mst *m)
{
    m->relays.host = m->host;
    m->relays.answer_head = answer_head;
}

void mst_pass_to_agent(struct mst *m,
                       struct mu_http_exchange *x,
                       const char *agent_id,
                       const char *path)
{
    struct mu_stream *target;
    struct mu_error err = {.text = "no reason given"};
    /* This address may change until all plugins have started, so mst_agents_init() cannot
     * set it. */
    m->relays.self = m->host->master_address(m->host);
    struct plug_relay *r = plug_relay_begin(&m->relays, x, &relay_end, m);
    int rc =
        m->core->agent_connect(m->core, agent_id, &plug_relay_target, r, &target, &err);
    if (rc < 0) {
        /* An agent of an older version cannot connect in this way, and never will. Any
         * other failure may be temporary, so the client can try again. */
        plug_relay_refuse(r, rc == MU_E_UNSUPPORTED ? 501 : 503, err.text);
    } else {
        plug_relay_send(r, target, path, NULL);
    }
}

/* A buffer that is long enough for all known paths. A longer path is treated as unknown,
 * so it needs the strongest permission. */
struct rest {
    char s[1024];
};

/* Return the decoded path after its first `segments` segments. req->params cannot supply
 * this part, because some routes of these handlers are fixed paths without a {rest...}
 * parameter. */
static struct rest rest_of(const struct mu_http_request *req, size_t segments)
{
    struct rest rest;
    const char *at = plug_relay_path_after(req->path, segments) + 1;
    if (mu_http_decode(at, strlen(at), false, rest.s, sizeof(rest.s)) < 0) {
        rest.s[0] = '\0';
    }
    return rest;
}

/* ---- tasks ---- */

void mst_on_task_rest(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    struct mst *m = arg;
    const char *task_id = req->params[0];
    struct plug_viewer viewer;
    struct plug_task_place place;
    if (!mst_lead(m, x, mst_on_task_rest)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    struct rest what = rest_of(req, 3);
    switch (mst_may_ask_task(&viewer, task_id, what.s, &place)) {
    case PLUG_UNKNOWN:
        mst_refuse(m, x, 404,
                   "No task with the id '%.256s' is known. The master remembers only the "
                   "last tasks that have ended.",
                   task_id);
        break;
    case PLUG_FORBIDDEN:
        mst_refuse(m, x, 403, MST_TASK_FORBIDDEN);
        break;
    case PLUG_ALLOWED:
        mst_pass_to_agent(m, x, place.agent_id, NULL);
        break;
    }
}

/* ---- nodes ---- */

static void ignore_row(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

void mst_on_node_rest(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    struct mst *m = arg;
    const char *id = req->params[0];
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_node_rest)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    if (plug_view(&viewer, MU_Q_AGENTS, id, ignore_row, NULL) <= 0) {
        mst_refuse(m, x, 404, "No agent with the id '%.64s' is registered.", id);
        return;
    }
    struct rest path = rest_of(req, 4);
    switch (mst_may_ask_agent(&viewer, id, path.s)) {
    case PLUG_UNKNOWN:
        mst_refuse(m, x, 404, "No such task is known on this agent.");
        break;
    case PLUG_FORBIDDEN:
        mst_refuse(m, x, 403,
                   "You may not ask an agent for this, because it could show tasks that "
                   "are hidden from you, or change the agent.");
        break;
    case PLUG_ALLOWED:
        /* /muster/nodes/ID/agent/state becomes /state. */
        mst_pass_to_agent(m, x, id, plug_relay_path_after(req->path, 4));
        break;
    }
}
