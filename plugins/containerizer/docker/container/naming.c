#include "naming.h"

#include "containers/docker/text.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "partner.h"

enum { RENAME_TIMEOUT_MS = 30000, SHORT_ID_DIGITS = 12 };

const char *dkr_naming_wish(const struct dkr_container *c)
{
    const char *name = c->conduct->engine_name;
    if (name == NULL || name[0] == '\0' || strlen(name) >= sizeof(c->name)) {
        return NULL;
    }
    /* Such a name could stand for another task's container. */
    bool misleads = name[0] == '/' || name[0] == '.' ||
                    dkr_starts_with(name, DKR_MESOS_PREFIX) ||
                    dkr_starts_with(name, DKR_OWN_PREFIX) ||
                    strspn(name, "0123456789abcdef") >= SHORT_ID_DIGITS;
    return misleads ? NULL : name;
}

static bool may_have_name(const struct dkr_container *c, const char *name)
{
    bool is_unseen = c->may_be_renamed && c->machine.id[0] == '\0';
    return !c->is_gone && (c->renames > 0 || is_unseen || dkr_equal(name, c->name));
}

int dkr_naming_check(const struct dkr_instance *in,
                     const struct mu_container_conduct *conduct,
                     struct mu_error *err)
{
    for (const struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        const char *name = dkr_naming_wish(c);
        if (name != NULL && may_have_name(c, name) &&
            plug_is_listed(&conduct->named_containers, name)) {
            return mu_fail(err, MU_E_CONFLICT,
                           "the container '%.60s' belongs to the task %.100s. Tasks "
                           "share only within one project, with 'service:NAME'",
                           name, c->task->id.s);
        }
    }
    return 0;
}

/* The engine may still look the name up for a launch that has passed the check. */
static bool is_name_awaited(const struct dkr_instance *in, const char *name)
{
    for (const struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        if (!c->is_gone && plug_is_listed(&c->conduct->named_containers, name)) {
            return true;
        }
    }
    return false;
}

struct rename_call {
    struct dkr_instance *in;
    struct mu_container_id id;
};

static void on_renamed(void *arg, const struct dkr_reply *reply)
{
    mu_auto_free struct rename_call *call = arg;
    const struct mu_host *h = call->in->host;
    struct dkr_container *c = dkr_container_find(call->in, call->id.s);
    bool has_failed = reply->outcome == DKR_REFUSED || reply->outcome == DKR_UNREACHED;
    if (has_failed && c != NULL && c->renames > 0) {
        c->renames--;
    }
    if (reply->outcome != DKR_OK) {
        h->log(h, MU_INFO, "docker container keeps its name for now", "reason=%s",
               reply->text);
    }
}

void dkr_naming_claim(struct dkr_container *c)
{
    const char *name = dkr_naming_wish(c), *id = dkr_container_running_id(c);
    if (name == NULL || id == NULL || dkr_equal(name, c->name)) {
        return;
    }
    if (is_name_awaited(c->in, name)) {
        c->in->host->log(c->in->host, MU_INFO,
                         "docker container gets no name that another task refers to",
                         "task=%s name=%s", c->task->id.s, name);
        return;
    }
    MU_AUTO_BUF(path, SIZE_MAX);
    (void)mu_buf_printf(&path, "/containers/%s/rename?name=", id);
    dkr_url_encode(&path, name);
    const struct dkr_ask ask = {
        .method = "POST", .path = mu_buf_str(&path), .timeout_ms = RENAME_TIMEOUT_MS};
    struct rename_call *call = PLUG_NEW(struct rename_call);
    *call = (struct rename_call){.in = c->in, .id = c->id};
    c->renames++;
    (void)dkr_engine_ask(c->in->engine, &ask, on_renamed,
                         call); /* ends with the engine */
}

void dkr_naming_pass_on(const struct dkr_container *gone)
{
    const char *name = dkr_naming_wish(gone);
    if (name == NULL) {
        return;
    }
    for (struct dkr_container *c = gone->in->containers; c != NULL; c = c->next) {
        const char *wish = dkr_naming_wish(c);
        if (wish != NULL && dkr_equal(wish, name) &&
            dkr_container_running_id(c) != NULL && !c->machine.was_killed &&
            dkr_are_in_one_group(gone->conduct->app_id, c->conduct->app_id)) {
            dkr_naming_claim(c);
            return;
        }
    }
}
