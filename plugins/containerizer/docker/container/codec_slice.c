/* See codec_slice.h. */
#include "codec_slice.h"

#include <jansson.h>

#include "containers/docker/text.h"
#include "images/dirs.h"
#include "kit/alloc.h"
#include "kit/codec_routes.h"

/* An idle engine can restart with another driver without the agent noticing. */
enum { DRIVER_KNOWN_MS = 2000 };

/* Returns "" if the engine is to choose. The caller frees the result. */
static char *choose_cgroup_parent(const char *slice, const struct dkr_reply *reply)
{
    /* No API call reports the engine's default parent. */
    json_auto_t *config = json_load_file("/etc/docker/daemon.json", 0, NULL);
    if (reply->outcome != DKR_OK || plug_text(config, "cgroup-parent")[0] != '\0') {
        return plug_strdup("");
    }
    json_auto_t *info =
        json_loadb(reply->body, reply->len, JSON_DECODE_INT_AS_REAL, NULL);
    const char *driver = plug_text(info, "CgroupDriver");
    /* The containers get a level of their own. Directly in the slice, their small CPU
     * weights would compete with the default weight of the native tasks' parent. */
    if (dkr_equal(driver, "cgroupfs")) {
        return plug_format("/%s/docker", slice);
    }
    if (dkr_equal(driver, "systemd")) {
        return plug_format("%.*s-docker.slice", (int)strcspn(slice, "."), slice);
    }
    return plug_strdup("");
}

static void encode_cgroup_parent(char **body, const char *parent)
{
    if (*body == NULL || parent[0] == '\0') {
        return;
    }
    json_auto_t *root = json_loads(*body, 0, NULL);
    json_t *config = json_object_get(root, "HostConfig");
    if (config == NULL || plug_text(config, "CgroupParent")[0] != '\0') {
        return;
    }
    (void)json_object_set_new(config, "CgroupParent", json_string(parent));
    free(*body);
    *body = json_dumps(root, JSON_COMPACT);
}

static void on_cgroup_driver(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    struct dkr_instance *in = c->in;
    c->call = NULL;
    /* A proxy in front of the engine may refuse /info. Tasks must still start there. */
    if (reply->outcome != DKR_OK && reply->outcome != DKR_REFUSED) {
        c->handle(c, &(struct dkr_event){.type = DKR_EV_ANSWER,
                                         .outcome = reply->outcome,
                                         .text = reply->text});
        return;
    }
    dkr_dirs_learn(in, reply);
    mu_auto_free char *before = in->cgroup_parent;
    in->cgroup_parent = choose_cgroup_parent(in->task_slice, reply);
    in->cgroup_parent_until_ms = in->host->now_ms(in->host) + DRIVER_KNOWN_MS;
    if (in->cgroup_parent[0] == '\0' && (before == NULL || before[0] != '\0')) {
        in->host->log(in->host, MU_WARN,
                      "docker containers run outside the task slice, because the engine "
                      "has its own cgroup parent or no known cgroup driver",
                      "slice=%s", in->task_slice);
    }
    dkr_slice_join(c, c->after_slice);
}

void dkr_slice_join(struct dkr_container *c, void (*next)(struct dkr_container *c))
{
    struct dkr_instance *in = c->in;
    if (in->task_slice == NULL) {
        next(c);
        return;
    }
    if (in->host->now_ms(in->host) >= in->cgroup_parent_until_ms) {
        c->after_slice = next;
        c->call = dkr_dirs_ask(in, on_cgroup_driver, c);
        return;
    }
    encode_cgroup_parent(&c->create_body, in->cgroup_parent);
    encode_cgroup_parent(&c->bounded_body, in->cgroup_parent);
    next(c);
}
