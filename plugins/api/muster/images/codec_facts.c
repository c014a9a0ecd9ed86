/* See codec_facts.h. */
#include "images/codec_facts.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "apps/secret_values.h"
#include "containers/images/codec_credentials.h"
#include "containers/images/kept.h"
#include "definitions/app_id.h"
#include "images/codec_questions.h"
#include "interfaces/identities.h"
#include "interfaces/pushed_images.h"
#include "master/agents.h"
#include "master/leader.h"
#include "peers/refusal.h"
#include "requests/answers.h"
#include "rights/walls.h"
#include "views/absence.h"
#include "views/runtimes.h"

enum { FACTS_IMAGE_MAX = 1024, FACTS_ANSWER_MAX = 1024 * 1024 };

struct facts_wish {
    char app[MU_APP_ID_MAX];
    const char *image;
    const char *node; /* an agent's id, in place of `host`; NULL: none */
    int may_pull, is_fresh, is_native, host;
};

/* Return the body, which owns the strings of *out. NULL: the request is refused. */
static json_t *
read_facts_wish(struct mst *m, struct mu_http_exchange *x, struct facts_wish *out)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    json_auto_t *body =
        json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL);
    const char *app;
    struct plug_viewer viewer;
    mst_viewer_init(m, req, &viewer);
    *out = (struct facts_wish){0};
    if (json_unpack(body, "{sssss?bs?bs?is?ss?b}", "app", &app, "image", &out->image,
                    "pull", &out->may_pull, "fresh", &out->is_fresh, "host", &out->host,
                    "node", &out->node, "native", &out->is_native) < 0 ||
        mrt_app_id_normalise(app, NULL, out->app, sizeof(out->app)) < 0 ||
        out->host < 0 || out->image[0] == '\0' || strlen(out->image) > FACTS_IMAGE_MAX ||
        strstr(out->image, "..") != NULL) {
        mst_refuse(m, x, 400,
                   "The body needs the id of an 'app' and the name of an 'image'. 'pull' "
                   "is true or false, and 'host' a number from 0.");
        return NULL;
    }
    if (!plug_may(&viewer, MU_ACTION_CHANGE_APPS, out->app)) {
        mst_refuse(m, x, 403,
                   "You may not change %s: your role or --acls does not allow it.",
                   out->app);
        return NULL;
    }
    if (!plug_wall_admits_image(&viewer, out->image)) {
        mst_refuse(m, x, 403, "Your role may not use an image of another group.");
        return NULL;
    }
    /* An agent checks this too, because people can ask it directly. */
    void *instance = NULL;
    const struct plug_pushed_calls *pushed =
        plug_image_is_pushed(out->image) ? plug_pushed_find(m->host, &instance) : NULL;
    struct mu_buf why;
    mu_buf_init(&why, FACTS_ANSWER_MAX);
    int status =
        pushed != NULL ? pushed->refusal(instance, out->app, out->image, true, &why) : 0;
    if (status != 0) {
        mst_refuse(m, x, status, "%s", mu_buf_str(&why));
    }
    mu_buf_release(&why);
    return status == 0 ? json_incref(body) : NULL;
}

struct agent_choice {
    int64_t now_ms;
    bool is_named; /* the client wants this agent, even if it is drained */
    struct mu_strings with_engine, others; /* the usable agents */
    bool is_incomplete; /* an agent is about to reconnect to a new leader */
};

static void add_usable_agent(void *arg, const void *row)
{
    struct agent_choice *c = arg;
    const struct mu_agent_row *a = row;
    if (a->connected && (a->active || c->is_named) && a->silence == MU_SILENCE_NONE) {
        mu_strings_add(plug_has_engine(a->runtimes) ? &c->with_engine : &c->others,
                       a->id);
    }
    c->is_incomplete |= plug_is_rejoining(a, c->now_ms);
}

static int compare_agent_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Hosts may have different images under one tag. With a fixed order, the same host
 * answers each time. Engines come first: one may have its own certificates or mirrors for
 * a registry, and the first refusal of a pull ends the client's search. */
static struct mu_strings take_ordered_agents(struct agent_choice *c)
{
    struct mu_strings all = {0};
    struct mu_strings *groups[] = {&c->with_engine, &c->others};
    for (size_t g = 0; g < PLUG_COUNT_OF(groups); g++) {
        struct mu_strings *ids = groups[g];
        if (ids->count > 1) {
            qsort((void *)ids->v, ids->count, sizeof(*ids->v), compare_agent_ids);
        }
        for (size_t i = 0; i < ids->count; i++) {
            mu_strings_add(&all, ids->v[i]);
        }
        mu_strings_release(ids);
    }
    return all;
}

static void note_pull_secret(void *arg, const void *row)
{
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    const char *name = mu_pairs_get(&app->pull_secrets, "");
    const char *source = name != NULL ? mu_pairs_get(&app->secrets, name) : NULL;
    if (source != NULL) {
        *(char **)arg = plug_strdup(source + strspn(source, "/"));
    }
}

/* The secret with the credentials of the app's project, or NULL. The check before a
 * switch asks about stored apps, so there an app's own `pullConfig` comes first. */
static char *find_pull_secret(const struct mst *m, const struct facts_wish *wish)
{
    char *name = NULL;
    if (wish->is_native) {
        /* A job has no row. */
        (void)m->core->query(m->core, MU_Q_APPS, wish->app, note_pull_secret, &name);
    }
    size_t group_len = (size_t)(strrchr(wish->app, '/') - wish->app);
    if (name != NULL || group_len == 0) {
        return name;
    }
    mu_auto_free char *group = plug_copy(wish->app, group_len);
    return plug_registry_secret(group, wish->image);
}

/* Give the agent these credentials for this one pull. Returns false after a refusal. */
static bool add_project_credentials(struct mst *m,
                                    struct mu_http_exchange *x,
                                    const struct facts_wish *wish,
                                    json_t *body)
{
    (void)json_object_del(body, "docker_config");
    mu_auto_free char *name = find_pull_secret(m, wish);
    if (name == NULL || (!wish->may_pull && !wish->is_fresh)) {
        return true;
    }
    struct plug_viewer viewer;
    mst_viewer_init(m, m->host->http_request_of(x), &viewer);
    if (!plug_may(&viewer, MU_ACTION_USE_SECRETS, name)) {
        return true;
    }
    struct mu_error err;
    MU_AUTO_BUF(config, FACTS_ANSWER_MAX);
    int rc = plug_secret_open(m->host, m->core, name, &config, &err);
    if (rc == 0) {
        (void)json_object_set_new(body, "docker_config",
                                  json_string(mu_buf_str(&config)));
    } else if (rc != MU_E_NOT_FOUND) {
        mst_refuse(m, x, rc == MU_E_UNAVAILABLE ? 503 : 422, "%s", err.text);
        return false;
    }
    return true;
}

/* The masters' copy of an image tells the same, and needs no credentials. Returns the
 * image that the agent is asked about. */
static const char *prefer_copy(const struct mst *m,
                               const struct facts_wish *wish,
                               const char *agent_id,
                               json_t *body)
{
    void *instance;
    const struct plug_pushed_calls *images = plug_pushed_find(m->host, &instance);
    /* Before a switch, it matters only that a task can get the image somewhere. */
    bool needs_registry = wish->is_fresh && !wish->is_native;
    mu_auto_free char *claim = images != NULL && wish->may_pull && !needs_registry
                                   ? plug_claim_of(wish->app, wish->image)
                                   : NULL;
    const char *copy = claim != NULL ? images->copy_for(instance, claim, agent_id) : NULL;
    if (copy == NULL) {
        return wish->image;
    }
    (void)json_object_del(body, "docker_config");
    (void)json_object_set_new(body, "image", json_string(copy));
    return copy;
}

void mst_on_image_facts(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct facts_wish wish;
    (void)req;
    json_auto_t *body =
        mst_lead(m, x, mst_on_image_facts) ? read_facts_wish(m, x, &wish) : NULL;
    if (body == NULL || !add_project_credentials(m, x, &wish, body)) {
        return;
    }
    struct agent_choice choice = {.now_ms = m->host->wall_ms(m->host),
                                  .is_named = wish.node != NULL};
    (void)m->core->query(m->core, MU_Q_AGENTS, wish.node, add_usable_agent, &choice);
    struct mu_strings agents = take_ordered_agents(&choice);
    if (choice.is_incomplete && !wish.may_pull && !wish.is_fresh) {
        /* The client would miss the host that has the image, and download it again. */
        mst_refuse(m, x, 202, "The new leader is still waiting for its agents.");
    } else if (choice.is_named && agents.count == 0) {
        mst_refuse_as(m, x, 404, PLUG_NO_AGENT, "The agent is not connected.");
    } else if ((size_t)wish.host >= agents.count) {
        mst_refuse_as(m, x, 404, PLUG_NO_AGENT, "%zu agents are connected.",
                      agents.count);
    } else {
        const char *image = prefer_copy(m, &wish, agents.v[wish.host], body);
        const struct plug_identities ids = plug_identities_find(m->host);
        if (ids.calls != NULL) {
            ids.calls->grant_image(ids.instance, agents.v[wish.host], image);
        }
        mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
        mst_pass_with_body(m, x, agents.v[wish.host], text, NULL);
    }
    mu_strings_release(&agents);
}

/* An older agent ignores `native`, so the client must see which store has responded. */
static void mark_as_native(struct mu_buf *facts)
{
    json_auto_t *object = json_loadb(facts->data, facts->len, 0, NULL);
    if (json_object_set_new(object, "native", json_true()) == 0) {
        mu_auto_free char *text = json_dumps(object, JSON_COMPACT);
        mu_buf_clear(facts);
        (void)mu_buf_puts(facts, text); /* the caller checks the buffer */
    }
}

/* A fallback answers only for its own store, or if no other containerizer can. */
static bool
find_inspector(const struct mst *m, bool is_native, struct plug_containerizer *out)
{
    bool is_found = false;
    struct plug_containerizer c;
    for (size_t i = 0; plug_containerizer_at(m->host, i, &c); i++) {
        if ((c.abilities & MU_CONTAINERIZER_INSPECT) != 0 &&
            (c.is_fallback || !is_native) &&
            (!is_found || (out->is_fallback && !c.is_fallback))) {
            *out = c;
            is_found = true;
        }
    }
    return is_found;
}

void mst_on_local_image_facts(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    static const struct mu_http_header type = {"Content-Type", "application/json"};
    struct mst *m = arg;
    struct facts_wish wish;
    (void)req;
    json_auto_t *body = read_facts_wish(m, x, &wish);
    if (body == NULL) {
        return;
    }
    struct plug_containerizer by;
    if (!find_inspector(m, wish.is_native != 0, &by)) {
        mst_refuse(m, x, 501, "%s",
                   wish.is_native
                       ? "The agent lacks the containerizer 'native'. Restart it with "
                         "--containerizers=docker,mesos, which stops no task."
                       : "No containerizer of the agent has the ability 'inspect'.");
        return;
    }
    struct mu_buf text;
    mu_buf_init(&text, FACTS_ANSWER_MAX);
    const char *config = json_string_value(json_object_get(body, "docker_config"));
    const struct mu_image_question ask = {.struct_size = sizeof(ask),
                                          .image = wish.image,
                                          .docker_config = config,
                                          .may_pull = wish.may_pull || wish.is_fresh ||
                                                      config != NULL,
                                          .must_pull = wish.is_fresh != 0};
    int rc = mst_questions_pose(m, &by, &ask, &text);
    if (rc == 0 && wish.is_native && mu_buf_ok(&text)) {
        mark_as_native(&text);
    }
    if (rc == 0 && mu_buf_ok(&text)) {
        m->host->http_reply(x, 200, &type, 1, text.data, text.len);
    } else {
        mst_refuse(m, x,
                   rc == -EAGAIN          ? 202
                   : rc == MU_E_NOT_FOUND ? 404
                   : rc == MU_E_INVALID   ? 422
                                          : 501,
                   "The agent %s %.2000s.",
                   rc == -EAGAIN ? "is" : "says:", mu_buf_str(&text));
    }
    mu_buf_release(&text);
}
