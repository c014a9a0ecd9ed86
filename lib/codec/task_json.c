/* See task_json.h. Members with the value 0, false or NULL are left out. */
#include "codec/task_json.h"

#include <string.h>

#include "codec/check_json.h"
#include "codec/command_json.h"
#include "codec/executor_json.h"
#include "codec/volume_json.h"
#include "domain/task.h"

/* Most members are those of TaskInfo in Mesos. In Mesos, `grace` is a part of the
 * KillPolicy. */
void task_info_encode(struct mu_jw *w, const struct mu_task_info *t)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", t->id.s);
    mu_jw_opt_string(w, "fw", t->framework_id.s);
    mu_jw_opt_string(w, "agent", t->agent_id.s);
    mu_jw_opt_text(w, "name", t->name);
    mu_jw_key(w, "res");
    mu_resources_encode(w, &t->resources);
    mu_jw_key(w, "cmd");
    command_encode(w, &t->command);
    if (t->container.type != MU_CONTAINER_NONE) {
        mu_jw_key(w, "cont");
        container_encode(w, &t->container);
    }
    if (t->labels.count > 0) {
        mu_jw_key(w, "labels");
        mu_pairs_encode(w, &t->labels);
    }
    /* A grace period of 0 is not the same as no grace period, so 0 is written too. */
    if (t->has_kill_grace) {
        mu_jw_key(w, "grace");
        mu_jw_uint(w, t->kill_grace_ms);
    }
    /* The discovery information is JSON, but it is sent as a string. Only the code for
     * Mesos' APIs (lib/mesos and plugins/api/mesos) interprets it. */
    mu_jw_opt_text(w, "discovery", t->discovery_json);
    checks_encode(w, "checks", &t->checks);
    /* The values are names of files on the agent. So the secrets themselves are neither
     * sent nor stored. */
    if (t->secret_env.count > 0) {
        mu_jw_key(w, "secrets");
        mu_pairs_encode(w, &t->secret_env);
    }
    /* MU_UNLIMITED is -1, so these members are signed. */
    mu_jw_opt_int(w, "max_cpus", t->limits.cpus_milli);
    mu_jw_opt_int(w, "max_mem", t->limits.mem_milli);
    mu_jw_opt_text(w, "role", t->role);
    if (t->executor != NULL) {
        mu_jw_key(w, "executor");
        executor_info_encode(w, t->executor);
    }
    mu_jw_opt_string(w, "group", t->group.s);
    mu_jw_opt_uint(w, "max_time", t->max_completion_ms);
    bytes_encode(w, "wire", t->wire, t->wire_len);
    externals_encode(w, "externals", &t->externals);
    mu_jw_object_end(w);
}

static struct mu_task_info *decode(struct mu_jr *r, const struct mu_jv *o, bool with_env)
{
    /* o is NULL if the enclosing object lacks the member with the task. */
    if (!mu_jv_is(o, MU_JV_OBJECT)) {
        mu_jr_fail(r, "task", "an object was expected");
        return NULL;
    }
    struct mu_task_info *t = mu_task_info_create();
    MU_JR_ID(r, o, "id", &t->id);
    MU_JR_ID(r, o, "fw", &t->framework_id);
    MU_JR_ID(r, o, "agent", &t->agent_id);
    t->name = mu_jr_strdup(r, o, "name");
    mu_resources_decode(r, o, "res", &t->resources);
    const struct mu_jv *cmd = mu_jr_object(r, o, "cmd");
    if (cmd != NULL && with_env) {
        command_decode(r, cmd, &t->command);
    } else if (cmd != NULL) {
        command_decode_without_env(r, cmd, &t->command);
    }
    const struct mu_jv *cont = mu_jr_object(r, o, "cont");
    if (cont != NULL) {
        container_decode(r, cont, &t->container);
    }
    mu_pairs_decode(r, o, "labels", &t->labels);
    t->has_kill_grace = mu_jv_get(o, "grace") != NULL;
    t->kill_grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    t->discovery_json = mu_jr_strdup(r, o, "discovery");
    checks_decode(r, o, "checks", &t->checks);
    mu_pairs_decode(r, o, "secrets", &t->secret_env);
    t->limits.cpus_milli = mu_jr_int(r, o, "max_cpus");
    t->limits.mem_milli = mu_jr_int(r, o, "max_mem");
    t->role = mu_jr_strdup(r, o, "role");
    const struct mu_jv *executor = mu_jr_object(r, o, "executor");
    if (executor != NULL) {
        t->executor = executor_info_decode(r, executor);
    }
    MU_JR_ID(r, o, "group", &t->group);
    t->max_completion_ms = mu_jr_uint(r, o, "max_time", INT64_MAX);
    t->wire = bytes_decode(r, o, "wire", &t->wire_len);
    externals_decode(r, o, "externals", &t->externals);
    if (MU_ID_EMPTY(t->id)) {
        mu_jr_fail(r, "id", "a task needs one");
    }
    if (r->status < 0) {
        mu_task_info_unref(t);
        return NULL;
    }
    return t;
}

struct mu_task_info *task_info_decode(struct mu_jr *r, const struct mu_jv *o)
{
    return decode(r, o, true);
}

const struct mu_task_info *task_info_decode_packed(struct mu_jr *r, const struct mu_jv *o)
{
    struct mu_task_info *base = decode(r, o, false);
    if (base == NULL) {
        return NULL;
    }
    const struct mu_jv *cmd = mu_jr_object(r, o, "cmd");
    size_t size = mu_pairs_packed_size(r, cmd, "env");
    struct mu_task_info *t = NULL;
    if (r->status == 0) {
        char *room;
        t = task_info_derive(base, size, &room);
        mu_pairs_decode_packed(cmd, "env", room, &t->command.env);
    }
    mu_task_info_unref(base);
    return t;
}

/* The members are those of TaskStatus in Mesos. */
void task_status_encode(struct mu_jw *w, const struct mu_task_status *s)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "task", s->task_id.s);
    mu_jw_opt_string(w, "fw", s->framework_id.s);
    mu_jw_opt_string(w, "agent", s->agent_id.s);
    mu_jw_opt_string(w, "container", s->container_id.s);
    /* A status without a uuid needs no acknowledgement. */
    mu_jw_opt_string(w, "uuid", s->uuid.s);
    mu_jw_kv_int(w, "state", s->state);
    mu_jw_opt_uint(w, "source", s->source);
    mu_jw_opt_string(w, "reason", s->reason);
    mu_jw_opt_string(w, "message", s->message);
    mu_jw_opt_int(w, "time", s->wall_ms);
    /* "Unhealthy" is not the same as "health unknown", so false is written too. */
    if (s->has_healthy) {
        mu_jw_kv_bool(w, "healthy", s->healthy);
    }
    mu_jw_opt_string(w, "ip", s->ip);
    mu_jw_object_end(w);
}

void task_status_decode(struct mu_jr *r,
                        const struct mu_jv *o,
                        struct mu_task_status *out)
{
    *out = (struct mu_task_status){0};
    MU_JR_ID(r, o, "task", &out->task_id);
    MU_JR_ID(r, o, "fw", &out->framework_id);
    MU_JR_ID(r, o, "agent", &out->agent_id);
    MU_JR_ID(r, o, "container", &out->container_id);
    MU_JR_ID(r, o, "uuid", &out->uuid);
    out->state = (uint32_t)mu_jr_uint(r, o, "state", MU_TASK_STATE_COUNT - 1);
    out->source = (uint32_t)mu_jr_uint(r, o, "source", MU_SOURCE_EXECUTOR);
    mu_jr_text(r, o, "reason", out->reason, sizeof(out->reason));
    /* Accept a message that is too long, and shorten it. Older versions cut a long
     * message in the middle of a UTF-8 character. The JSON writer replaced each broken
     * byte with three bytes, so the stored message can exceed the limit. An error here
     * would make the whole journal unreadable. */
    const char *message = mu_jr_string(r, o, "message");
    task_status_set_message(out, message != NULL ? message : "");
    out->wall_ms = mu_jr_int(r, o, "time");
    out->has_healthy = mu_jv_get(o, "healthy") != NULL;
    out->healthy = mu_jr_bool(r, o, "healthy");
    mu_jr_text(r, o, "ip", out->ip, sizeof(out->ip));
}
