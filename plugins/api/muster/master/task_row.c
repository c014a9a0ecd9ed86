/* See task_row.h. */
#include "master/task_row.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "apps/app_of_task.h"
#include "apps/check_left_out.h"
#include "kit/json_members.h"
#include "requests/answers.h"

void mst_state_name(uint32_t state, char out[32])
{
    const char *name = mu_task_state_name((enum mu_task_state)state);
    size_t len = 0;
    for (const char *c = name + strlen("TASK_"); *c != '\0' && len < 31; c++) {
        out[len++] = (char)tolower((unsigned char)*c);
    }
    out[len] = '\0';
}

const char *mst_failed_check(const struct mu_app_task_row *t)
{
    for (size_t i = 0; t->app != NULL && i < t->check_count && i < t->app->checks.count;
         i++) {
        const struct mu_check_result *r = &t->checks[i];
        /* During the grace period, a failed check does not count as a result, but `cause`
         * is set. */
        if (t->app->checks.v[i].purpose == MU_CHECK_HEALTH && !r->is_good &&
            r->cause != NULL && !plug_check_is_left_out(r)) {
            return r->cause;
        }
    }
    return NULL;
}

const char *mst_first_check(const struct mu_app_task_row *t)
{
    return t->state == MU_TASK_RUNNING && t->wait == MU_WAIT_FIRST_CHECK ? t->waiting_for
                                                                         : NULL;
}

enum mst_port mst_judge_port(const struct mu_app_task_row *t, int64_t now_ms)
{
    enum { USUAL_START_MS = 60 * 1000 };
    if (t->closed_port == 0) {
        return MST_PORT_OPEN;
    }
    /* A health check that has not passed yet decides how long a start may take. */
    bool is_starting = mst_failed_check(t) != NULL || mst_first_check(t) != NULL ||
                       (t->awaits_ports && now_ms - t->started_ms < USUAL_START_MS);
    return is_starting ? MST_PORT_AWAITED : MST_PORT_REFUSING;
}

bool mst_may_serve(const struct mu_app_task_row *t)
{
    for (size_t i = 0; t->app != NULL && i < t->app->checks.count; i++) {
        bool has_passed = i < t->check_count &&
                          (t->checks[i].is_good || plug_check_is_left_out(&t->checks[i]));
        if (t->app->checks.v[i].purpose == MU_CHECK_HEALTH && !has_passed) {
            return false;
        }
    }
    return t->closed_port == 0 && (!t->has_healthy || t->healthy);
}

const char *mst_start_activity(const struct mu_app_task_row *t)
{
    return t->wait == MU_WAIT_ACTIVITY ? t->waiting_for : NULL;
}

const struct mst_why_words mst_why_words[] = {
    [MST_WHY_END] = {"end", ""},
    [MST_WHY_WAIT] = {"wait", "waits for "},
    [MST_WHY_ACTIVITY] = {"activity", ""},
    [MST_WHY_CHECK] = {"check", "a health check fails: "},
};

bool mst_can_be_unknown(uint32_t state)
{
    return state == MU_TASK_STAGING || state == MU_TASK_STARTING ||
           state == MU_TASK_RUNNING;
}

void mst_view_app_task(const struct mu_app_task_row *t, struct mst_task_view *out)
{
    const char *cause = mst_failed_check(t);
    *out = (struct mst_task_view){
        .id = t->id,
        .app_id = t->app_id,
        .node = t->agent_id,
        .host = t->host,
        .ip = t->ip,
        .state = t->state,
        .has_healthy = t->has_healthy,
        .healthy = t->healthy,
        .is_canary = t->is_canary,
        .is_unknown = t->is_unknown,
        .awaits_turn = t->awaits_turn,
        .has_number = t->home != NULL && t->home->number != UINT32_MAX,
        .number = t->home != NULL ? t->home->number : 0,
        .role_check = t->role_check,
        .staged_ms = t->staged_ms,
        .started_ms = t->started_ms,
        .version_ms = t->version_ms,
        .cpus_milli = t->app != NULL ? t->app->cpus_milli : 0,
        .mem_milli = t->app != NULL ? t->app->mem_milli : 0,
        .ports = t->ports,
        .port_count = t->port_count,
        .app = t->app,
        /* Prefer the cause of a failed check, because it is more informative than the
         * state that results from the failure. */
        .why = cause != NULL ? cause : t->waiting_for,
        .why_kind = cause != NULL                 ? MST_WHY_CHECK
                    : t->wait == MU_WAIT_ACTIVITY ? MST_WHY_ACTIVITY
                                                  : MST_WHY_WAIT,
    };
}

static bool is_over(uint32_t state)
{
    return mu_task_state_is_terminal((enum mu_task_state)state);
}

/* Why the last health check of the container failed, or NULL. */
static const char *container_fault(const struct mu_container_row *c)
{
    for (size_t i = 0; i < c->check_count; i++) {
        if (!c->checks[i].is_good && c->checks[i].cause != NULL) {
            return c->checks[i].cause;
        }
    }
    return NULL;
}

/* Count the endpoints from `begin` up to, but not including, `end` that have a host
 * port. */
static size_t count_ports(const struct mu_app *pod, size_t begin, size_t end)
{
    size_t count = 0;
    for (size_t i = begin; i < end; i++) {
        count += pod->network_mode == MU_APP_NET_HOST || pod->mappings[i].has_host_port;
    }
    return count;
}

void mst_view_container(const struct mu_app_task_row *t,
                        size_t index,
                        struct mst_task_view *out)
{
    const struct mu_container_row *c = &t->containers[index];
    const char *cause = container_fault(c);
    size_t endpoint = 0;
    mst_view_app_task(t, out);
    /* The ports of the instance are those of all containers, in their order. */
    for (size_t i = 0; &t->app->pod->containers[i] != c->definition; i++) {
        endpoint += t->app->pod->containers[i].endpoint_count;
    }
    out->id = c->task_id;
    out->container = c->definition->name;
    size_t first = count_ports(t->app, 0, endpoint);
    out->ports = t->ports + (first < t->port_count ? first : 0);
    out->first_port = first;
    out->port_count =
        first < t->port_count
            ? count_ports(t->app, endpoint, endpoint + c->definition->endpoint_count)
            : 0;
    out->cpus_milli = c->definition->cpus_milli;
    out->mem_milli = c->definition->mem_milli;
    out->has_healthy = c->has_healthy;
    out->healthy = c->healthy;
    if (is_over(c->state)) {
        out->ended_ms = c->since_ms;
        out->why = c->message;
        out->why_kind = MST_WHY_END;
    } else if (cause != NULL) {
        out->why = cause;
        out->why_kind = MST_WHY_CHECK;
    }
    out->state = c->state;
}

void mst_view_task(const struct mu_task_row *t, struct mst_task_view *out)
{
    *out = (struct mst_task_view){
        .id = t->info->id.s,
        .container = plug_container_of_task(t->info->id.s),
        .node = t->info->agent_id.s,
        .framework = t->info->framework_id.s,
        .state = t->state,
        .cpus_milli = mu_resources_scalar(&t->info->resources, "cpus"),
        .mem_milli = mu_resources_scalar(&t->info->resources, "mem"),
        .resources = &t->info->resources,
    };
    /* The statuses are sorted oldest first, so values from a later status overwrite
     * earlier values. The exception is the start time, which comes from the first
     * TASK_RUNNING. */
    for (size_t i = 0; i < t->status_count; i++) {
        const struct mu_task_status *s = &t->statuses[i];
        if (s->state == MU_TASK_RUNNING && out->started_ms == 0) {
            out->started_ms = s->wall_ms;
        }
        if (is_over(s->state)) {
            out->ended_ms = s->wall_ms;
            out->why = s->message;
            out->has_wait_status = s->end != MU_END_UNKNOWN;
            out->wait_status = s->wait_status;
        }
        if (s->ip[0] != '\0') {
            out->ip = s->ip;
        }
        /* Health has no meaning for a task that has ended. */
        out->has_healthy = s->has_healthy && !is_over(s->state);
        out->healthy = s->healthy;
    }
}

/* Return the name of the host port with this index, or NULL. */
static const char *host_port_name(const struct mu_app *app, size_t index)
{
    if (index < app->port_count) {
        return app->ports[index].name;
    }
    for (size_t i = 0; i < app->mapping_count; i++) {
        if (count_ports(app, i, i + 1) > 0 && index-- == 0) {
            return app->mappings[i].name;
        }
    }
    return NULL;
}

char *mst_named_ports(const struct mst_task_view *v)
{
    struct mu_buf out;
    struct mu_jw w;
    bool has_names = false;
    for (size_t i = 0; v->app != NULL && i < v->port_count; i++) {
        const char *name = host_port_name(v->app, v->first_port + i);
        if (name == NULL) {
            continue;
        }
        if (!has_names) {
            has_names = true;
            mu_buf_init(&out, (size_t)8 * 1024 * 1024);
            mu_jw_init(&w, &out);
            mu_jw_object_begin(&w);
        }
        mu_jw_kv_int(&w, name, v->ports[i]);
    }
    if (!has_names) {
        return NULL;
    }
    mu_jw_object_end(&w);
    return mu_buf_take(&out);
}

static void write_named_ports(struct mu_jw *w, const struct mst_task_view *v)
{
    char *own = mst_named_ports(v);
    const char *json = own != NULL ? own : v->named_ports;
    if (json != NULL) {
        mu_jw_key(w, "named_ports");
        mu_jw_raw(w, json, strlen(json));
    }
    free(own);
}

static void write_ports(struct mu_jw *w, const struct mst_task_view *v)
{
    const struct mu_resource *r =
        v->resources != NULL ? mu_resources_find(v->resources, "ports", NULL) : NULL;
    plug_kv_array(w, "ports");
    for (size_t i = 0; i < v->port_count; i++) {
        mu_jw_int(w, v->ports[i]);
    }
    /* The master knows the ports only as a resource, without their order in the
     * definition. */
    for (size_t i = 0; r != NULL && i < r->range_count; i++) {
        for (uint64_t port = r->ranges[i].begin;
             port <= r->ranges[i].end && port <= UINT16_MAX; port++) {
            mu_jw_uint(w, port);
        }
    }
    mu_jw_array_end(w);
}

static void write_why(struct mu_jw *w, const struct mst_task_view *v)
{
    static const struct mst_task_view unheard = {.why = "news from its host",
                                                 .why_kind = MST_WHY_WAIT};
    struct mu_buf text;
    if (v->is_unknown && mst_can_be_unknown(v->state) &&
        (v->why == NULL || v->why_kind != MST_WHY_WAIT)) {
        v = &unheard;
    }
    if (v->why == NULL || v->why[0] == '\0') {
        return;
    }
    mu_buf_init(&text, 16384);
    (void)mu_buf_printf(&text, "%s%s", mst_why_words[v->why_kind].intro, v->why);
    mu_jw_kv_string(w, "why", mu_buf_str(&text));
    mu_jw_kv_string(w, "why_kind", mst_why_words[v->why_kind].name);
    mu_buf_release(&text);
}

static void write_state(struct mu_jw *w, const struct mst_task_view *v)
{
    char state[32];
    mst_state_name(v->state, state);
    if (v->is_unknown && mst_can_be_unknown(v->state)) {
        mu_jw_kv_string(w, "state", "unknown");
        mu_jw_kv_string(w, "last_state", state);
        return;
    }
    mu_jw_kv_string(w, "state", state);
    if (v->is_unknown || v->state == MU_TASK_UNREACHABLE) {
        return;
    }
    if (v->port == MST_PORT_REFUSING || (v->has_healthy && !v->healthy)) {
        mu_jw_kv_bool(w, "healthy", false);
    } else if (v->port == MST_PORT_OPEN && v->has_healthy) {
        mu_jw_kv_bool(w, "healthy", true);
    }
}

static void write_role(struct mu_jw *w, const struct mst_task_view *v)
{
    static const char *const names[] = {[MU_ROLE_CHECK_UNKNOWN] = "unknown",
                                        [MU_ROLE_CHECK_FAILS] = "standby",
                                        [MU_ROLE_CHECK_PASSES] = "holder"};
    plug_kv_optional(w, "role", is_over(v->state) ? NULL : names[v->role_check]);
    if (v->awaits_turn) {
        mu_jw_kv_bool(w, "awaits_turn", true);
    }
}

static void write_exit_code(struct mu_jw *w, const struct mst_task_view *v)
{
    enum { SIGNAL_BASE = 128 };
    int status = v->wait_status;
    if (v->has_wait_status) {
        mu_jw_kv_int(w, "exit_code",
                     WIFSIGNALED(status) ? SIGNAL_BASE + WTERMSIG(status)
                                         : WEXITSTATUS(status));
    }
}

void mst_write_task_members(struct mu_jw *w, const struct mst_task_view *v)
{
    struct plug_task_name name;
    struct plug_app_id job;
    mu_jw_kv_string(w, "id", v->id);
    mu_jw_kv_string(w, "name", plug_task_name(v->id, &name));
    plug_kv_nonempty(w, "app", v->app_id);
    if (plug_job_of_task(v->id, &job)) {
        mu_jw_kv_string(w, "job", job.s);
    }
    /* A task of another framework may have an id that looks like that of a container. */
    if (v->app_id != NULL && v->app_id[0] != '\0') {
        plug_kv_nonempty(w, "container", v->container);
    }
    if (v->has_number) {
        plug_kv_uint(w, "instance_number", v->number);
    }
    if (v->is_canary) {
        mu_jw_kv_bool(w, "canary", true);
    }
    plug_kv_nonempty(w, "node", v->node);
    plug_kv_nonempty(w, "host", v->host);
    plug_kv_nonempty(w, "ip", v->ip);
    plug_kv_nonempty(w, "framework", v->framework);
    write_state(w, v);
    write_role(w, v);
    mst_write_time(w, "staged", v->staged_ms);
    mst_write_time(w, "started", v->started_ms);
    mst_write_time(w, "ended", v->ended_ms);
    write_exit_code(w, v);
    mst_write_time(w, "version", v->version_ms);
    mu_jw_kv_milli(w, "cpus", v->cpus_milli);
    mst_write_bytes(w, "mem", v->mem_milli);
    write_ports(w, v);
    write_named_ports(w, v);
    write_why(w, v);
}

void mst_write_known_task(struct mu_jw *w,
                          const struct mst_task_view *v,
                          const struct mst_task_view *known)
{
    struct mst_task_view both = *v;
    char *named_ports = mst_named_ports(known);
    both.staged_ms = known->staged_ms;
    if (known->started_ms != 0) {
        both.started_ms = known->started_ms;
    }
    both.version_ms = known->version_ms;
    both.port = known->port;
    both.role_check = known->role_check;
    both.awaits_turn = known->awaits_turn;
    both.has_number = known->has_number;
    both.number = known->number;
    both.why = known->why;
    both.why_kind = known->why_kind;
    both.named_ports = named_ports;
    mst_write_task_members(w, &both);
    free(named_ports);
}
