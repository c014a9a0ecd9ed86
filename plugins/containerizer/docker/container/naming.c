#include "naming.h"

#include "apps/app_of_task.h"
#include "containers/compose_labels.h"
#include "kit/alloc.h"
#include "text.h"

enum { RENAME_TIMEOUT_MS = 30000, SHORT_ID_DIGITS = 12 };

const char *dkr_naming_wish(const struct dkr_container *c)
{
    const char *name = mu_pairs_get(&c->task->labels, PLUG_LABEL_CONTAINER_NAME);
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

static void on_renamed(void *arg, const struct dkr_reply *reply)
{
    const struct dkr_instance *in = arg;
    if (reply->outcome != DKR_OK) {
        in->host->log(in->host, MU_INFO, "docker container keeps its name for now",
                      "reason=%s", reply->text);
    }
}

void dkr_naming_claim(struct dkr_container *c)
{
    const char *name = dkr_naming_wish(c), *id = dkr_container_running_id(c);
    if (name == NULL || id == NULL || dkr_equal(name, c->name)) {
        return;
    }
    MU_AUTO_BUF(path, SIZE_MAX);
    (void)mu_buf_printf(&path, "/containers/%s/rename?name=", id);
    dkr_url_encode(&path, name);
    const struct dkr_ask ask = {
        .method = "POST", .path = mu_buf_str(&path), .timeout_ms = RENAME_TIMEOUT_MS};
    (void)dkr_engine_ask(c->in->engine, &ask, on_renamed,
                         c->in); /* ends with the engine */
}

void dkr_naming_pass_on(const struct dkr_container *gone)
{
    struct plug_app_id app, other;
    if (dkr_naming_wish(gone) == NULL || !plug_app_of_task(gone->task->id.s, &app)) {
        return;
    }
    for (struct dkr_container *c = gone->in->containers; c != NULL; c = c->next) {
        if (dkr_container_running_id(c) != NULL && !c->machine.was_killed &&
            plug_app_of_task(c->task->id.s, &other) && dkr_equal(app.s, other.s)) {
            dkr_naming_claim(c);
            return;
        }
    }
}
