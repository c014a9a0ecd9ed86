/* The extension `supplies`: its flags, its routes and its interfaces. See README.md. */
#include <muster/kind/extension.h>

#include "codec.h"
#include "containers/containerizer_flags.h"
#include "disk_probe.h"
#include "interfaces/fitness.h"
#include "interfaces/supplies.h"
#include "interfaces/volume_usage.h"
#include "kit/alloc.h"
#include "kit/codec_routes.h"
#include "kit/hops.h"
#include "kit/openapi.h"
#include "log_guard.h"
#include "log_keeper.h"
#include "members.h"

#include "extension_supplies_openapi.h" /* NOLINT(include): the build makes it */

struct supplies {
    const struct mu_host *host;
    struct sup_rules rules;
    struct plug_jobs jobs;
    struct plug_routes routes;
    struct sup_meter meter;
    struct sup_members members;
    struct sup_probe probe;
    struct sup_log_guard guard;
    struct sup_log_keeper keeper;
    struct sup_reserve reserve;
    struct mu_http_exchange *asker; /* it waits for the measurement; NULL: none */
    bool has_rules;                 /* a flag for masters was given */
    bool is_stopping;
};

/* ---- the leader's question ---- */

static void on_measured(void *arg)
{
    struct supplies *s = arg;
    s->meter.latest.hung_ms = sup_probe_hung_ms(&s->probe);
    s->meter.latest.wall_ms = s->host->wall_ms(s->host);
    mu_auto_free char *line = sup_report_encode(&s->meter.latest);
    sup_members_own_report(&s->members, line);
    if (s->asker != NULL) {
        plug_reply_text(s->host, mu_steal(&s->asker), 200, line);
    }
}

static void on_asker_left(void *arg)
{
    ((struct supplies *)arg)->asker = NULL;
}

static void
on_question(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct supplies *s = arg;
    (void)req;
    if (s->asker != NULL || s->is_stopping) {
        plug_refuse(s->host, x, 503, "This process cannot measure now. Try again.");
        return;
    }
    s->asker = x;
    s->host->http_on_close(x, on_asker_left, s);
    sup_meter_measure(&s->meter);
}

static void on_question_to_agent(void *arg,
                                 struct mu_http_exchange *x,
                                 const struct mu_http_request *req)
{
    struct supplies *s = arg;
    /* A person's request has the same peer, if the master has passed it on. */
    if (strncmp(req->peer, "master ", strlen("master ")) != 0 ||
        plug_hops_was_passed(req)) {
        plug_refuse(s->host, x, 403, "Only the leader may ask. Use 'muster node show'.");
        return;
    }
    if (!s->is_stopping) {
        sup_reserve_obey(&s->reserve, sup_question_parse(req->body, req->body_len));
    }
    on_question(arg, x, req);
}

static void
on_disk_question(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    sup_probe_reply(&((const struct supplies *)arg)->probe, x);
}

/* ---- interfaces ---- */

static const char *why_yield(void *instance)
{
    return sup_probe_why_yield(&((const struct supplies *)instance)->probe);
}

static void each_problem(void *instance, const struct mu_problem_reader *reader)
{
    const struct supplies *s = instance;
    struct sup_verdict v = {.rules = s->rules,
                            .wall_ms = s->host->wall_ms(s->host),
                            .reader = reader,
                            .host = s->host};
    sup_members_judge(&s->members, &v);
    sup_verdict_end(&v);
}

static void
each_disk(void *instance, const char *agent_id, plug_disk_use_cb cb, void *arg)
{
    const struct supplies *s = instance;
    const struct sup_report *r = sup_members_get(&s->members, agent_id);
    for (size_t i = 0; r != NULL && i < r->disks.count; i++) {
        const struct sup_disk *d = &r->disks.v[i];
        const struct plug_disk_use use = {.mount = d->mount,
                                          .purpose = d->purpose,
                                          .used_bytes = d->bytes.used,
                                          .all_bytes = d->bytes.all,
                                          .used_inodes = d->inodes.used,
                                          .all_inodes = d->inodes.all};
        cb(arg, &use);
    }
}

static struct plug_host_memory memory_of_agent(void *instance, const char *agent_id)
{
    const struct supplies *s = instance;
    const struct sup_report *r = sup_members_get(&s->members, agent_id);
    return r != NULL ? sup_rate_memory(&s->rules, &r->memory)
                     : (struct plug_host_memory){0};
}

static int64_t bytes_of_volume(void *instance, const char *agent_id, const char *id)
{
    const struct supplies *s = instance;
    const struct sup_report *r = sup_members_get(&s->members, agent_id);
    for (size_t i = 0; r != NULL && i < r->volumes.list.count; i++) {
        if (strcmp(r->volumes.list.v[i].id, id) == 0) {
            return (int64_t)r->volumes.list.v[i].bytes;
        }
    }
    return -1;
}

static const char *platform_of_agent(void *instance, const char *agent_id)
{
    return sup_members_platform(&((const struct supplies *)instance)->members, agent_id);
}

/* ---- life ---- */

static const struct mu_flag supplies_flags[] = {
    {"dirs", MU_FLAG_LIST, 0, NULL, "DIR,...",
     "Additional directories on this host whose disks are monitored, such as the dataDir "
     "of your own ZooKeeper."},
    {"disk_timeout", MU_FLAG_DURATION, 0, "20secs", NULL,
     "The disk of --work_dir counts as hung if a small write takes this long. A master "
     "then gives up leadership, if another can lead. 0secs disables this write test."},
    {"disk_percent", MU_FLAG_INT, 0, "90", NULL,
     "For masters: report a problem for a disk if more than this percentage of its bytes "
     "or inodes is used. 100 disables the check, and the agents' reserve file."},
    {"memory_percent", MU_FLAG_INT, 0, "90", NULL,
     "For masters: report a problem for a host if more than this percentage of its "
     "memory is used. With 100, only OOM kills are reported."},
    {"certificate_notice", MU_FLAG_DURATION, 0, "0secs", NULL,
     "For masters: report a problem this long before a host or CA certificate expires. "
     "With 0secs, the notice period is a twelfth of the certificate's lifetime, but at "
     "least 14 and at most 90 days."},
    PLUG_FLAG_OUTPUT_MAX,
    {"interval", MU_FLAG_DURATION, 0, "10secs", NULL,
     "For masters: how often to check each host's disks, memory and certificates."},
    {0},
};

static int supplies_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    int64_t percent = mu_flags_int(values, "disk_percent");
    uint64_t interval_ms = mu_flags_duration_ms(values, "interval");
    if (percent < 1 || percent > 100) {
        return mu_fail(err, MU_E_INVALID,
                       "--supplies_disk_percent must be from 1 to 100");
    }
    int64_t memory_percent = mu_flags_int(values, "memory_percent");
    if (memory_percent < 1 || memory_percent > 100) {
        return mu_fail(err, MU_E_INVALID,
                       "--supplies_memory_percent must be from 1 to 100");
    }
    if (interval_ms < 100 || interval_ms > UINT64_C(3600000)) {
        return mu_fail(err, MU_E_INVALID,
                       "--supplies_interval must be from 100ms to 1hrs");
    }
    uint64_t log_bytes = 0;
    int rc = plug_output_max(values, &log_bytes, err);
    if (rc < 0) {
        return rc;
    }
    uint64_t timeout_ms = mu_flags_duration_ms(values, "disk_timeout");
    if (timeout_ms != 0 && (timeout_ms < 1000 || timeout_ms > UINT64_C(3600000))) {
        return mu_fail(err, MU_E_INVALID,
                       "--supplies_disk_timeout must be 0secs, or from 1secs to 1hrs");
    }
    struct supplies *s = PLUG_NEW(struct supplies);
    s->host = host;
    s->jobs.host = host;
    s->guard.jobs = s->keeper.jobs = &s->jobs;
    s->keeper.max_bytes = log_bytes;
    s->reserve.jobs = &s->jobs;
    s->probe = (struct sup_probe){.calls = {host, .jobs = &s->jobs},
                                  .stall.timeout_ms = timeout_ms};
    s->rules.disk_percent = (uint32_t)percent;
    s->rules.memory_percent = (uint32_t)memory_percent;
    s->rules.notice_ms = (int64_t)mu_flags_duration_ms(values, "certificate_notice");
    s->has_rules = mu_flags_is_set(values, "disk_percent") ||
                   mu_flags_is_set(values, "memory_percent") ||
                   mu_flags_is_set(values, "certificate_notice") ||
                   mu_flags_is_set(values, "interval");
    s->meter = (struct sup_meter){
        .host = host, .jobs = &s->jobs, .measured_cb = on_measured, .arg = s};
    s->members = (struct sup_members){.meter = &s->meter,
                                      .interval_ms = interval_ms,
                                      .reserve = percent < 100 ? &s->reserve : NULL};
    const char *const *dirs = NULL;
    size_t count = mu_flags_list(values, "dirs", &dirs);
    for (size_t i = 0; i < count; i++) {
        mu_strings_add(&s->meter.dirs, dirs[i]);
    }
    *out_instance = s;
    return 0;
}

static void supplies_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct supplies *s = instance;
    s->meter.roles = roles;
    s->meter.core = core;
    s->members.calls = (struct plug_calls){s->host, core, .jobs = &s->jobs};
    s->probe.calls.core = core;
    s->guard.core = s->keeper.core = core;
    s->reserve.core = core;
    s->probe.is_master = (roles & MU_ROLE_MASTER) != 0;
    plug_routes_init(&s->routes, s->host, core, roles);
    plug_openapi_add(s->host, "supplies", openapi_part);
}

static int supplies_start(void *instance, struct mu_error *err)
{
    struct supplies *s = instance;
    static const struct plug_route rows[] = {
        {"POST", SUP_AGENT_PATH, MU_ACTION_READ, PLUG_AT_AGENT, on_question_to_agent},
        {"GET", SUP_MASTER_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_question},
        {"GET", SUP_PROBE_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_disk_question},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = s};
    int rc = plug_routes_add(&s->routes, &table, err);
    if (s->has_rules && (s->meter.roles & MU_ROLE_MASTER) == 0) {
        /* This is no error, because a master and an agent may share an environment. */
        s->host->log(s->host, MU_INFO,
                     "an agent uses only --supplies_dirs and --supplies_disk_timeout: "
                     "give the other flags to the masters",
                     NULL);
    }
    sup_meter_start(&s->meter);
    if (rc == 0) {
        sup_probe_start(&s->probe);
        sup_log_guard_start(&s->guard);
        sup_log_keeper_start(&s->keeper);
    }
    if (rc == 0 && (s->meter.roles & MU_ROLE_MASTER) != 0) {
        sup_members_start(&s->members);
    }
    return rc;
}

static void supplies_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct supplies *s = instance;
    s->is_stopping = true;
    s->meter.volumes.is_stopping = true;
    sup_members_stop(&s->members);
    sup_probe_stop(&s->probe);
    sup_log_guard_stop(&s->guard);
    sup_log_keeper_stop(&s->keeper);
    plug_jobs_wait(&s->jobs, stopped_cb, arg);
}

static void supplies_destroy(void *instance)
{
    struct supplies *s = instance;
    plug_routes_release(&s->routes);
    sup_meter_release(&s->meter);
    sup_log_guard_release(&s->guard);
    free(s);
}

static const struct mu_api_ops supplies_ops = {sizeof(supplies_ops), supplies_attach};
static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      each_problem};
static const struct plug_disks_calls disks_calls = {sizeof(disks_calls), each_disk};
static const struct plug_platforms_calls platforms_calls = {sizeof(platforms_calls),
                                                            platform_of_agent};
static const struct plug_host_memory_calls memory_calls = {sizeof(memory_calls),
                                                           memory_of_agent};
static const struct plug_fitness_calls fitness_calls = {sizeof(fitness_calls), why_yield};
static const struct plug_volume_usage_calls volume_calls = {sizeof(volume_calls),
                                                            bytes_of_volume};
static const struct mu_interface supplies_offers[] = {
    {PLUG_VOLUME_USAGE_INTERFACE, &volume_calls},
    {PLUG_FITNESS_INTERFACE, &fitness_calls},
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {PLUG_DISKS_INTERFACE, &disks_calls},
    {PLUG_HOST_MEMORY_INTERFACE, &memory_calls},
    {PLUG_PLATFORMS_INTERFACE, &platforms_calls},
    {0}};

MU_PLUGIN_DEFINE(extension_supplies) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "supplies",
    .version = MU_PLUGIN_VERSION,
    .summary = "reports disks that are filling up, and expiring host certificates",
    .flags = supplies_flags,
    .ops = &supplies_ops,
    .create = supplies_create,
    .start = supplies_start,
    .stop = supplies_stop,
    .destroy = supplies_destroy,
    .interfaces = supplies_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_AGENT,
};
