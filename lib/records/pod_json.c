/* See pod_json.h. Each encoder is directly above its decoder. Add a new member to
 * both. */
#include "records/pod_json.h"

#include "codec/check_json.h"
#include "codec/task_json.h"

/* Write the list of the pod's volumes that this container mounts. */
static void mounts_encode(struct mu_jw *w, const struct mu_pod_container *c)
{
    mu_jw_key(w, "mounts");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < c->mount_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_opt_text(w, "volume", c->mounts[i].volume);
        mu_jw_opt_text(w, "path", c->mounts[i].path);
        mu_jw_opt_true(w, "read_only", c->mounts[i].read_only);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void
mounts_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_pod_container *c)
{
    mu_jv_foreach(e, mu_jr_array(r, o, "mounts"))
    {
        struct mu_pod_mount *m = mu_pod_container_add_mount(c);
        m->volume = mu_jr_strdup(r, e, "volume");
        m->path = mu_jr_strdup(r, e, "path");
        m->read_only = mu_jr_bool(r, e, "read_only");
    }
}

static void container_write(struct mu_jw *w, const struct mu_pod_container *c)
{
    mu_jw_object_begin(w);
    mu_jw_opt_text(w, "name", c->name);
    mu_jw_key(w, "cmd");
    command_encode(w, &c->command);
    mu_jw_opt_text(w, "image", c->image);
    mu_jw_opt_true(w, "pull", c->force_pull);
    mu_jw_key(w, "labels");
    mu_pairs_encode(w, &c->labels);
    mu_jw_key(w, "secret_env");
    mu_pairs_encode(w, &c->secret_env);
    mu_jw_opt_int(w, "cpus", c->cpus_milli);
    mu_jw_opt_int(w, "mem", c->mem_milli);
    mu_jw_opt_int(w, "disk", c->disk_milli);
    mu_jw_opt_uint(w, "gpus", c->gpus);
    mu_jw_opt_int(w, "cpu_limit", c->limits.cpus_milli);
    mu_jw_opt_int(w, "mem_limit", c->limits.mem_milli);
    mu_jw_opt_uint(w, "endpoints", c->endpoint_count);
    checks_encode(w, "checks", &c->checks);
    mounts_encode(w, c);
    /* A grace period of 0 is not the same as no grace period. */
    if (c->has_kill_grace) {
        mu_jw_kv_int(w, "grace", (int64_t)c->kill_grace_ms);
    }
    mu_jw_opt_text(w, "extra", c->extra_json);
    mu_jw_object_end(w);
}

static void
container_read(struct mu_jr *r, const struct mu_jv *o, struct mu_pod_container *c)
{
    const struct mu_jv *command = mu_jr_object(r, o, "cmd");
    c->name = mu_jr_strdup(r, o, "name");
    if (c->name == NULL) {
        mu_jr_fail(r, "name", "a container needs one");
    }
    if (command != NULL) {
        command_decode(r, command, &c->command);
    }
    c->image = mu_jr_strdup(r, o, "image");
    c->force_pull = mu_jr_bool(r, o, "pull");
    mu_pairs_decode(r, o, "labels", &c->labels);
    mu_pairs_decode(r, o, "secret_env", &c->secret_env);
    c->cpus_milli = mu_jr_int(r, o, "cpus");
    c->mem_milli = mu_jr_int(r, o, "mem");
    c->disk_milli = mu_jr_int(r, o, "disk");
    c->gpus = (uint32_t)mu_jr_uint(r, o, "gpus", UINT32_MAX);
    c->limits.cpus_milli = mu_jr_int(r, o, "cpu_limit");
    c->limits.mem_milli = mu_jr_int(r, o, "mem_limit");
    c->endpoint_count = mu_jr_uint(r, o, "endpoints", UINT16_MAX);
    checks_decode(r, o, "checks", &c->checks);
    mounts_decode(r, o, c);
    c->has_kill_grace = mu_jv_get(o, "grace") != NULL;
    c->kill_grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    c->extra_json = mu_jr_strdup(r, o, "extra");
}

void pod_encode(struct mu_jw *w, const struct mu_pod *pod)
{
    if (pod == NULL) {
        return;
    }
    mu_jw_key(w, "pod");
    mu_jw_object_begin(w);
    mu_jw_key(w, "containers");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < pod->container_count; i++) {
        container_write(w, &pod->containers[i]);
    }
    mu_jw_array_end(w);
    mu_jw_key(w, "volumes");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < pod->volume_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_opt_text(w, "name", pod->volumes[i].name);
        mu_jw_opt_text(w, "host", pod->volumes[i].host_path);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    /* The resources of the pod's executor itself, without those of the containers. */
    mu_jw_opt_int(w, "cpus", pod->executor_cpus_milli);
    mu_jw_opt_int(w, "mem", pod->executor_mem_milli);
    mu_jw_opt_int(w, "disk", pod->executor_disk_milli);
    mu_jw_object_end(w);
}

void pod_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    const struct mu_jv *pod = mu_jr_object(r, o, "pod");
    if (pod == NULL) {
        return;
    }
    mu_jv_foreach(e, mu_jr_array(r, pod, "containers"))
    {
        container_read(r, e, mu_app_add_container(a));
    }
    mu_jv_foreach(e, mu_jr_array(r, pod, "volumes"))
    {
        struct mu_pod_volume *v = mu_app_add_pod_volume(a);
        v->name = mu_jr_strdup(r, e, "name");
        v->host_path = mu_jr_strdup(r, e, "host");
    }
    if (a->pod == NULL) {
        mu_jr_fail(r, "pod", "a pod needs a container");
        return;
    }
    a->pod->executor_cpus_milli = mu_jr_int(r, pod, "cpus");
    a->pod->executor_mem_milli = mu_jr_int(r, pod, "mem");
    a->pod->executor_disk_milli = mu_jr_int(r, pod, "disk");
}
