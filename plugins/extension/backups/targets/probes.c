/* See probes.h. */
#include "targets/probes.h"

#include <limits.h>

#include "kit/alloc.h"
#include "run.h"
#include "targets/records.h"

enum {
    PROBE_LIMIT_MS = 20 * 1000,
    PROBE_AGAIN_MS = 10 * 60 * 1000,
    PROBE_RETRY_MS = 30 * 1000,
    PROBES_MAX = 16,
};

/* ---- on the leader ---- */

struct probe_round {
    struct bk_env *env;
    json_t *state; /* a reference, because the target may be removed meanwhile */
    char *failure;
};

static void
on_probe_response(void *arg, const char *address, const struct mu_http_answer *a)
{
    struct probe_round *round = arg;
    /* A master that is down has its own problem. */
    if (a->status != 200 || round->failure != NULL) {
        return;
    }
    json_auto_t *result = json_loads(a->body, 0, NULL);
    if (!plug_get_flag(result, RESULT.ok)) {
        round->failure =
            mu_xasprintf("the master %s could not save there as the leader: %.300s",
                         address, plug_get_text(result, RESULT.reason));
    }
}

static void count_probes(json_t *state, int change)
{
    plug_set(state, TARGET_STATE.probes,
             json_integer(plug_get_number(state, TARGET_STATE.probes) + change));
}

static void probe_again_in(const struct bk_env *env, json_t *state, int64_t delay_ms)
{
    plug_set(state, TARGET_STATE.probeDue,
             json_integer((int64_t)env->host->now_ms(env->host) + delay_ms));
}

static void on_probe_round_done(void *arg)
{
    mu_auto_free struct probe_round *round = arg;
    mu_auto_free char *failure = round->failure;
    json_auto_t *state = round->state;
    count_probes(state, -1);
    plug_set(state, TARGET_STATE.unusable, bk_string(failure != NULL ? failure : ""));
    if (failure != NULL) {
        probe_again_in(round->env, state, PROBE_RETRY_MS);
    }
}

void bk_probe_standbys(struct bk_env *env, const char *name, json_t *state)
{
    json_auto_t *record = bk_record_get(env, BK_TARGET_KEY, name);
    const char *url = plug_get_text(record, TARGET.url);
    probe_again_in(env, state, PROBE_AGAIN_MS);
    if (url[0] != '/') {
        return;
    }
    json_auto_t *body = json_pack("{s:s, s:s}", ORDER.path.key, url, ORDER.snapshot.key,
                                  plug_get_text(state, TARGET_STATE.snapshot));
    mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
    const struct plug_question q = {.method = "POST",
                                    .path = BK_PROBE_PATH,
                                    .json = text,
                                    .timeout_ms = PROBE_LIMIT_MS + 5000};
    struct probe_round *round = PLUG_NEW(struct probe_round);
    *round = (struct probe_round){.env = env, .state = json_incref(state)};
    count_probes(state, 1);
    plug_ask_all(&env->targets->calls, &q, on_probe_response, on_probe_round_done, round);
}

/* ---- on a standby ---- */

struct bk_probe {
    struct bk_probe *next;
    struct bk_env *env;
    struct mu_http_exchange *x; /* NULL: it has its response */
    struct bk_run *run;
    struct mu_timer *limit;
};

static void on_probe_line(void *arg, const json_t *line, bool is_last)
{
    if (!is_last) {
        return;
    }
    mu_auto_free struct bk_probe *p = arg;
    struct bk_probe **at = &p->env->targets->probes;
    while (*at != p) {
        at = &(*at)->next;
    }
    *at = p->next;
    p->env->host->timer_cancel(p->env->host, p->limit);
    if (p->x != NULL) {
        bk_reply(p->env, p->x, 200, json_deep_copy(line));
    }
}

static void on_probe_late(void *arg)
{
    struct bk_probe *p = arg;
    p->limit = NULL;
    bk_reply(p->env, mu_steal(&p->x), 200,
             json_pack("{s:b, s:s}", RESULT.ok.key, false, RESULT.reason.key,
                       "the directory does not respond: check its mount"));
    bk_run_stop(p->run);
}

void bk_probe_on_request(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    json_auto_t *body =
        req->body_len <= PATH_MAX ? json_loadb(req->body, req->body_len, 0, NULL) : NULL;
    const char *path = plug_get_text(body, ORDER.path);
    if (path[0] != '/') {
        bk_refuse(env, x, 400,
                  "The body must be JSON of at most 4 KB, with an absolute 'path'.");
        return;
    }
    size_t count = 0;
    for (const struct bk_probe *p = env->targets->probes; p != NULL; p = p->next) {
        count++;
    }
    if (count >= PROBES_MAX || env->targets->calls.is_stopping) {
        bk_refuse(env, x, 503, "This master cannot test a directory now. Try again.");
        return;
    }
    json_auto_t *order =
        json_pack("{s:s, s:s, s:s}", ORDER.step.key, "probe", ORDER.path.key, path,
                  ORDER.snapshot.key, plug_get_text(body, ORDER.snapshot));
    struct bk_probe *p = PLUG_NEW(struct bk_probe);
    *p = (struct bk_probe){.next = env->targets->probes, .env = env, .x = x};
    env->targets->probes = p;
    p->limit = env->host->timer_start(env->host, PROBE_LIMIT_MS, on_probe_late, p);
    p->run = bk_run_begin(env, order, on_probe_line, p);
}

void bk_probes_stop(struct bk_env *env)
{
    plug_calls_stop(&env->targets->calls);
    for (struct bk_probe *p = env->targets->probes; p != NULL; p = p->next) {
        env->host->timer_cancel(env->host, mu_steal(&p->limit));
        if (p->x != NULL) {
            bk_refuse(env, mu_steal(&p->x), 503, "This master is stopping.");
        }
        bk_run_stop(p->run);
    }
}
