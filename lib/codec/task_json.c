/* See task_json.h. Members with the value 0, false or NULL are left out. */
#include "codec/task_json.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "codec/check_json.h"
#include "codec/volume_json.h"
#include "domain/resource_forms.h"
#include "domain/task.h"

/* Most members are those of TaskInfo in Mesos. In Mesos, `grace` is a part of the
 * KillPolicy. */
/* The resources of a task or an executor. Shared volumes have a field of their own. */
static void held_encode(struct mu_jw *w, const struct mu_resources *r)
{
    struct mu_resources buffer = {0};
    const struct mu_resources *own = resources_exclusive(r, &buffer);
    mu_jw_key(w, "res");
    mu_resources_encode(w, own);
    if (own != r) {
        resources_shared(&buffer, r);
        mu_jw_key(w, "shared");
        mu_resources_encode(w, &buffer);
    }
    mu_resources_release(&buffer);
}

static void held_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_resources *out)
{
    mu_resources_decode(r, o, "res", out);
    mu_resources_decode(r, o, "shared", out);
}

void task_info_encode(struct mu_jw *w, const struct mu_task_info *t)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", t->id.s);
    mu_jw_opt_string(w, "fw", t->framework_id.s);
    mu_jw_opt_string(w, "agent", t->agent_id.s);
    mu_jw_opt_text(w, "name", t->name);
    held_encode(w, &t->resources);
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
    /* The agent keeps them, so that they survive a change of the leader. */
    mu_jw_opt_text(w, "warnings", t->warnings);
    if (t->executor != NULL) {
        mu_jw_key(w, "executor");
        executor_info_encode(w, t->executor);
    }
    mu_jw_opt_string(w, "group", t->group.s);
    mu_jw_opt_uint(w, "max_time", t->max_completion_ms);
    bytes_encode(w, "wire", t->wire, t->wire_len);
    externals_encode(w, "externals", &t->externals);
    files_encode(w, "files", &t->files);
    if (t->secret_versions.count > 0) {
        mu_jw_key(w, "secret_versions");
        mu_pairs_encode(w, &t->secret_versions);
    }
    if (t->borrowed_volumes.count > 0) {
        mu_jw_key(w, "borrowed");
        mu_pairs_encode(w, &t->borrowed_volumes);
    }
    mu_jw_opt_true(w, "tty", t->has_terminal);
    mu_jw_opt_uint(w, "rows", t->terminal_rows);
    mu_jw_opt_uint(w, "columns", t->terminal_columns);
    mu_jw_object_end(w);
}

static struct mu_task_info *
decode(struct mu_jr *r, const struct mu_jv *o, bool with_pairs)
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
    held_decode(r, o, &t->resources);
    const struct mu_jv *cmd = mu_jr_object(r, o, "cmd");
    if (cmd != NULL && with_pairs) {
        command_decode(r, cmd, &t->command);
    } else if (cmd != NULL) {
        command_decode_without_env(r, cmd, &t->command);
    }
    const struct mu_jv *cont = mu_jr_object(r, o, "cont");
    if (cont != NULL) {
        container_decode(r, cont, &t->container);
    }
    if (with_pairs) {
        mu_pairs_decode(r, o, "labels", &t->labels);
    }
    t->has_kill_grace = mu_jv_get(o, "grace") != NULL;
    t->kill_grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    t->discovery_json = mu_jr_strdup(r, o, "discovery");
    checks_decode(r, o, "checks", &t->checks);
    mu_pairs_decode(r, o, "secrets", &t->secret_env);
    t->limits.cpus_milli = mu_jr_int(r, o, "max_cpus");
    t->limits.mem_milli = mu_jr_int(r, o, "max_mem");
    t->role = mu_jr_strdup(r, o, "role");
    t->warnings = mu_jr_strdup(r, o, "warnings");
    const struct mu_jv *executor = mu_jr_object(r, o, "executor");
    if (executor != NULL) {
        t->executor = executor_info_decode(r, executor);
    }
    MU_JR_ID(r, o, "group", &t->group);
    t->max_completion_ms = mu_jr_uint(r, o, "max_time", INT64_MAX);
    t->wire = bytes_decode(r, o, "wire", &t->wire_len);
    externals_decode(r, o, "externals", &t->externals);
    files_decode(r, o, "files", &t->files);
    mu_pairs_decode(r, o, "secret_versions", &t->secret_versions);
    mu_pairs_decode(r, o, "borrowed", &t->borrowed_volumes);
    t->has_terminal = mu_jr_bool(r, o, "tty");
    t->terminal_rows = (uint16_t)mu_jr_uint(r, o, "rows", UINT16_MAX);
    t->terminal_columns = (uint16_t)mu_jr_uint(r, o, "columns", UINT16_MAX);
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

/* Counts the bytes that are needed while `at` is NULL, and moves data there otherwise. */
struct packer {
    char *at;
    size_t size;
};

/* The next piece may hold pointers or numbers, so each has a multiple of 8 bytes. */
static void *take_room(struct packer *p, size_t size)
{
    char *room = p->at;
    size = (size + 7) / 8 * 8;
    p->size += size;
    p->at = room != NULL ? room + size : NULL;
    return room;
}

/* Return the place of the data afterwards. data may be NULL. */
static void *pack(struct packer *p, void *data, size_t size)
{
    void *room = data != NULL ? take_room(p, size) : NULL;
    if (room == NULL) {
        return data;
    }
    memcpy(room, data, size);
    free(data);
    return room;
}

static void pack_text(struct packer *p, char **text)
{
    *text = pack(p, *text, *text != NULL ? strlen(*text) + 1 : 0);
}

/* Pack the members that nearly every task has. forget_packed() names the same ones. */
static void pack_members(struct packer *p, struct mu_task_info *t)
{
    pack_text(p, &t->name);
    pack_text(p, &t->role);
    pack_text(p, &t->discovery_json);
    pack_text(p, &t->command.value);
    struct mu_resources *res = &t->resources;
    for (size_t i = 0; i < res->count; i++) {
        struct mu_resource *x = &res->v[i];
        pack_text(p, &x->name);
        pack_text(p, &x->role);
        x->ranges = pack(p, x->ranges, x->range_count * sizeof(*x->ranges));
        for (size_t k = 0; k < x->item_count; k++) {
            pack_text(p, &x->items[k]);
        }
        x->items = pack(p, x->items, x->item_count * sizeof(*x->items));
    }
    res->v = pack(p, res->v, res->count * sizeof(*res->v));
}

static void forget_packed(struct mu_task_info *t)
{
    t->name = t->role = t->discovery_json = t->command.value = NULL;
    t->resources = (struct mu_resources){0};
}

const struct mu_task_info *task_info_decode_packed(struct mu_jr *r, const struct mu_jv *o)
{
    struct mu_task_info *base = decode(r, o, false);
    if (base == NULL) {
        return NULL;
    }
    const struct mu_jv *cmd = mu_jr_object(r, o, "cmd");
    size_t env_size = mu_pairs_packed_size(r, cmd, "env");
    size_t labels_size = mu_pairs_packed_size(r, o, "labels");
    struct mu_task_info *t = NULL;
    if (r->status == 0) {
        struct packer p = {0};
        (void)take_room(&p, env_size);
        (void)take_room(&p, labels_size);
        pack_members(&p, base);
        t = task_info_derive(base, p.size, &p.at);
        mu_pairs_decode_packed(cmd, "env", take_room(&p, env_size), &t->command.env);
        mu_pairs_decode_packed(o, "labels", take_room(&p, labels_size), &t->labels);
        pack_members(&p, t);
        forget_packed(base);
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
    mu_jw_opt_uint(w, "end", s->end);
    mu_jw_opt_uint(w, "wait_status", s->wait_status);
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
    uint64_t end = mu_jr_uint(r, o, "end", UINT8_MAX); /* later versions may know more */
    out->end = end <= MU_END_OF_CONTAINER ? (uint8_t)end : MU_END_KNOWN;
    out->wait_status = (uint16_t)mu_jr_uint(r, o, "wait_status", UINT16_MAX);
}

void container_context_encode(struct mu_jw *w, const struct mu_container_context *c)
{
    mu_jw_opt_uint(w, "pid", c->pid);
    mu_jw_opt_string(w, "parent", c->parent.s);
}

void container_context_decode(struct mu_jr *r,
                              const struct mu_jv *o,
                              struct mu_container_context *out)
{
    out->pid = (uint32_t)mu_jr_uint(r, o, "pid", UINT32_MAX);
    MU_JR_ID(r, o, "parent", &out->parent);
}

/* ---- commands and containers ---- */

/* Members with the value 0, false or NULL are left out. */

/* The members are those of CommandInfo in Mesos. */
void command_encode(struct mu_jw *w, const struct mu_command *c)
{
    mu_jw_object_begin(w);
    /* The value can be empty, so has_value decides whether the command has a value. */
    if (c->has_value) {
        mu_jw_kv_string(w, "value", c->value);
    }
    mu_jw_opt_true(w, "shell", c->shell);
    if (c->args.count > 0) {
        mu_jw_key(w, "args");
        mu_strings_encode(w, &c->args);
    }
    if (c->env.count > 0) {
        mu_jw_key(w, "env");
        mu_pairs_encode(w, &c->env);
    }
    if (c->uris.count > 0) {
        mu_jw_key(w, "uris");
        mu_uris_encode(w, &c->uris);
    }
    mu_jw_opt_text(w, "user", c->user);
    mu_jw_object_end(w);
}

void command_decode_without_env(struct mu_jr *r,
                                const struct mu_jv *o,
                                struct mu_command *c)
{
    c->value = mu_jr_strdup(r, o, "value");
    /* command_encode() writes this member if and only if has_value is set, even for an
     * empty value. */
    c->has_value = c->value != NULL;
    c->shell = mu_jr_bool(r, o, "shell");
    mu_strings_decode(r, o, "args", &c->args);
    mu_uris_decode(r, o, "uris", &c->uris);
    c->user = mu_jr_strdup(r, o, "user");
}

void command_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_command *c)
{
    command_decode_without_env(r, o, c);
    mu_pairs_decode(r, o, "env", &c->env);
}

static void port_mappings_encode(struct mu_jw *w, const struct mu_port_mappings *p)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < p->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "host", p->v[i].host_port);
        mu_jw_kv_int(w, "cont", p->v[i].container_port);
        mu_jw_opt_string(w, "proto", p->v[i].protocol);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void port_mappings_decode(struct mu_jr *r,
                                 const struct mu_jv *o,
                                 const char *key,
                                 struct mu_port_mappings *out)
{
    const struct mu_jv *list = mu_jr_objects(r, o, key);
    size_t n = mu_jv_count(list);
    if (n == 0) {
        return;
    }
    /* mu_jr_load() has limited the size of the JSON text, which also limits this
     * allocation. */
    out->v = mu_xcalloc(n, sizeof(*out->v));
    /* Port mappings own no memory. So the list can be released even if some entries are
     * not filled in. */
    out->count = out->cap = n;
    struct mu_port_mapping *x = out->v;
    mu_jv_foreach(e, list)
    {
        x->host_port = (uint16_t)mu_jr_uint(r, e, "host", UINT16_MAX);
        x->container_port = (uint16_t)mu_jr_uint(r, e, "cont", UINT16_MAX);
        mu_jr_text(r, e, "proto", x->protocol, sizeof(x->protocol));
        x++;
    }
}

void container_encode(struct mu_jw *w, const struct mu_container_info *c)
{
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "type", c->type);
    mu_jw_opt_text(w, "image", c->image);
    mu_jw_opt_uint(w, "net", c->network);
    /* Networks of Docker containers have a name only in the mode USER. */
    mu_jw_opt_text(w, "net_name", c->network_name);
    mu_jw_opt_text(w, "hostname", c->hostname);
    mu_jw_opt_true(w, "privileged", c->privileged);
    mu_jw_opt_true(w, "pull", c->force_pull);
    if (c->ports.count > 0) {
        mu_jw_key(w, "ports");
        port_mappings_encode(w, &c->ports);
    }
    if (c->parameters.count > 0) {
        mu_jw_key(w, "params");
        mu_pairs_encode(w, &c->parameters);
    }
    if (c->volumes.count > 0) {
        mu_jw_key(w, "volumes");
        mu_volumes_encode(w, &c->volumes);
    }
    mu_jw_object_end(w);
}

void container_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_container_info *c)
{
    /* Refuse numbers above the last value of each enum, so that no `switch` sees an
     * unknown value. */
    c->type = (uint32_t)mu_jr_uint(r, o, "type", MU_CONTAINER_MESOS);
    c->image = mu_jr_strdup(r, o, "image");
    c->network = (uint32_t)mu_jr_uint(r, o, "net", MU_NETWORK_USER);
    c->network_name = mu_jr_strdup(r, o, "net_name");
    c->hostname = mu_jr_strdup(r, o, "hostname");
    c->privileged = mu_jr_bool(r, o, "privileged");
    c->force_pull = mu_jr_bool(r, o, "pull");
    port_mappings_decode(r, o, "ports", &c->ports);
    mu_pairs_decode(r, o, "params", &c->parameters);
    mu_volumes_decode(r, o, "volumes", &c->volumes);
}

/* ---- executors ---- */

/* Members with the value 0, false or NULL are left out. */

void bytes_encode(struct mu_jw *w, const char *key, const void *data, size_t len)
{
    if (len == 0) {
        return;
    }
    struct mu_buf text;
    mu_buf_init(&text, len * 2 + 4); /* base64 needs 4 characters for 3 bytes */
    base64_append(&text, data, len, BASE64_PADDED);
    mu_jw_kv_string(w, key, mu_buf_str(&text));
    mu_buf_release(&text);
}

char *
bytes_decode(struct mu_jr *r, const struct mu_jv *o, const char *key, size_t *out_len)
{
    *out_len = 0;
    const char *text = mu_jr_string(r, o, key);
    if (text == NULL || *text == '\0') {
        return NULL;
    }
    struct mu_buf bytes;
    mu_buf_init(&bytes, strlen(text));
    if (base64_decode(text, strlen(text), BASE64_PADDED, &bytes) < 0) {
        mu_jr_fail(r, key, "base64 was expected");
        mu_buf_release(&bytes);
        return NULL;
    }
    *out_len = bytes.len;
    return mu_buf_take(&bytes);
}

/* Most members are those of ExecutorInfo in Mesos. */
void executor_info_encode(struct mu_jw *w, const struct mu_executor_info *e)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", e->id.s);
    mu_jw_kv_int(w, "type", e->type);
    mu_jw_opt_string(w, "fw", e->framework_id.s);
    mu_jw_opt_text(w, "name", e->name);
    mu_jw_opt_text(w, "source", e->source);
    held_encode(w, &e->resources);
    mu_jw_key(w, "cmd");
    command_encode(w, &e->command);
    if (e->container.type != MU_CONTAINER_NONE) {
        mu_jw_key(w, "cont");
        container_encode(w, &e->container);
    }
    if (e->labels.count > 0) {
        mu_jw_key(w, "labels");
        mu_pairs_encode(w, &e->labels);
    }
    /* A grace period of 0 is not the same as no grace period, so 0 is written too. */
    if (e->has_shutdown_grace) {
        mu_jw_key(w, "grace");
        mu_jw_uint(w, e->shutdown_grace_ms);
    }
    bytes_encode(w, "wire", e->wire, e->wire_len);
    mu_jw_object_end(w);
}

struct mu_executor_info *executor_info_decode(struct mu_jr *r, const struct mu_jv *o)
{
    struct mu_executor_info *e = mu_executor_info_create();
    MU_JR_ID(r, o, "id", &e->id);
    e->type = (uint32_t)mu_jr_uint(r, o, "type", MU_EXECUTOR_CUSTOM);
    MU_JR_ID(r, o, "fw", &e->framework_id);
    e->name = mu_jr_strdup(r, o, "name");
    e->source = mu_jr_strdup(r, o, "source");
    held_decode(r, o, &e->resources);
    const struct mu_jv *cmd = mu_jr_object(r, o, "cmd");
    if (cmd != NULL) {
        command_decode(r, cmd, &e->command);
    }
    const struct mu_jv *cont = mu_jr_object(r, o, "cont");
    if (cont != NULL) {
        container_decode(r, cont, &e->container);
    }
    mu_pairs_decode(r, o, "labels", &e->labels);
    e->has_shutdown_grace = mu_jv_get(o, "grace") != NULL;
    e->shutdown_grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    e->wire = bytes_decode(r, o, "wire", &e->wire_len);
    if (MU_ID_EMPTY(e->id)) {
        mu_jr_fail(r, "id", "an executor needs one");
    }
    if (r->status < 0) {
        mu_executor_info_unref(e);
        return NULL;
    }
    return e;
}

/* ---- operations ---- */

/* Members with the value 0, false or NULL are left out. */

/* The format gives an operation that resizes a volume the type 0, and the field `resize`.
 * That field is negative if the volume shrinks. */
static bool is_resize(uint32_t type)
{
    return type == MU_OPERATION_GROW || type == MU_OPERATION_SHRINK;
}

void operation_encode(struct mu_jw *w, const struct mu_operation *o)
{
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "type", is_resize(o->type) ? 0 : o->type);
    if (is_resize(o->type)) {
        mu_jw_kv_int(w, "resize",
                     o->type == MU_OPERATION_GROW ? o->resize_milli : -o->resize_milli);
    }
    mu_jw_opt_text(w, "id", o->id);
    mu_jw_opt_string(w, "uuid", o->uuid.s);
    if (o->task_count > 0) {
        mu_jw_key(w, "tasks");
        mu_jw_array_begin(w);
        for (size_t i = 0; i < o->task_count; i++) {
            task_info_encode(w, o->tasks[i]);
        }
        mu_jw_array_end(w);
    }
    mu_jw_opt_text(w, "keep_for", o->keep_for);
    if (o->restore.count > 0) {
        mu_jw_key(w, "restore");
        mu_pairs_encode(w, &o->restore);
    }
    mu_jw_key(w, "res");
    mu_resources_encode(w, &o->resources);
    mu_jw_object_end(w);
}

void operation_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_operation *out)
{
    *out = (struct mu_operation){0};
    out->type = (uint32_t)mu_jr_uint(r, o, "type", MU_OPERATION_LAUNCH_GROUP);
    int64_t resize = mu_jr_int(r, o, "resize");
    if (resize != 0 && resize != INT64_MIN) {
        out->type = resize > 0 ? MU_OPERATION_GROW : MU_OPERATION_SHRINK;
        out->resize_milli = resize > 0 ? resize : -resize;
    }
    out->id = mu_jr_strdup(r, o, "id");
    MU_JR_ID(r, o, "uuid", &out->uuid);
    out->keep_for = mu_jr_strdup(r, o, "keep_for");
    mu_pairs_decode(r, o, "restore", &out->restore);
    mu_jv_foreach(e, mu_jr_array(r, o, "tasks"))
    {
        struct mu_task_info *t = task_info_decode(r, e);
        if (t == NULL) {
            return;
        }
        mu_operation_add_task(out, t);
        /* The operation has taken a reference of its own. */
        mu_task_info_unref(t);
    }
    mu_resources_decode(r, o, "res", &out->resources);
}

void operation_status_encode(struct mu_jw *w, const struct mu_operation_status *s)
{
    mu_jw_object_begin(w);
    mu_jw_opt_text(w, "id", s->id);
    mu_jw_opt_string(w, "operation", s->operation.s);
    mu_jw_opt_string(w, "uuid", s->uuid.s);
    mu_jw_kv_int(w, "state", s->state);
    mu_jw_opt_text(w, "message", s->message);
    mu_jw_opt_string(w, "agent", s->agent_id.s);
    mu_jw_key(w, "converted");
    mu_resources_encode(w, &s->converted);
    mu_jw_object_end(w);
}

void operation_status_decode(struct mu_jr *r,
                             const struct mu_jv *o,
                             struct mu_operation_status *out)
{
    *out = (struct mu_operation_status){0};
    out->id = mu_jr_strdup(r, o, "id");
    MU_JR_ID(r, o, "operation", &out->operation);
    MU_JR_ID(r, o, "uuid", &out->uuid);
    out->state = (uint32_t)mu_jr_uint(r, o, "state", MU_OPERATION_STATE_COUNT - 1);
    out->message = mu_jr_strdup(r, o, "message");
    MU_JR_ID(r, o, "agent", &out->agent_id);
    mu_resources_decode(r, o, "converted", &out->converted);
}
