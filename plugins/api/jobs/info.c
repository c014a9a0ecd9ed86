/* See info.h. */
#include "info.h"

#include <stdio.h>
#include <string.h>

#include "answers.h"
#include "base/alloc.h"
#include "kit/json_members.h"

void jap_info_ping(struct jap_request *rq)
{
    jap_answer_text(rq, "pong");
}

void jap_info_versions(struct jap_request *rq)
{
    struct jap_answer a;
    struct mu_jw *w = jap_answer_begin(&a);
    mu_jw_object_begin(w);
    /* Clients choose features by the versions of Metronome and of its Marathon. */
    mu_jw_kv_string(w, "version", "0.6.48");
    mu_jw_kv_string(w, "libVersion", "1.7.202");
    plug_kv_object(w, "config");
    mu_jw_kv_string(w, "musterVersion", MU_PLUGIN_VERSION);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
    jap_answer_send(&a, rq, 200);
}

/* The masters do not know each other's --metronome_port. But the leader has the same API
 * on Marathon's port. */
static void on_leading_master(void *arg, const void *row)
{
    const struct mu_member *m = ((const struct mu_master_row *)row)->leader;
    if (m != NULL) {
        const char *host =
            m->hostname != NULL && m->hostname[0] != '\0' ? m->hostname : m->ip;
        *(char **)arg =
            mu_xasprintf(strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
                         (unsigned)(m->app_port != 0 ? m->app_port : m->port));
    }
}

void jap_info_leader(struct jap_request *rq)
{
    const struct mu_core *core = rq->api->core;
    mu_auto_free char *leader = NULL;
    struct jap_answer a;
    if (core->query(core, MU_Q_MASTER, NULL, on_leading_master, &leader) < 0 ||
        leader == NULL) {
        jap_refuse(rq, 404, "There is no leader");
        return;
    }
    struct mu_jw *w = jap_answer_begin(&a);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "leader", leader);
    mu_jw_object_end(w);
    jap_answer_send(&a, rq, 200);
}

struct metric_section {
    struct mu_jw *w;
    bool has_counters;
};

/* "jobs/runs_failed_total" becomes "metronome.jobs.runs_failed.counter". */
static void on_job_metric(void *arg, const char *name, double value)
{
    static const char prefix[] = "jobs/", total[] = "_total";
    static const char *const renamed[][2] = {{"runs_started", "started"},
                                             {"runs_failed", "failed"},
                                             {"runs_active", "running"}};
    const struct metric_section *s = arg;
    char part[128], key[160];
    if (strncmp(name, prefix, strlen(prefix)) != 0 ||
        strchr(name + strlen(prefix), '/') != NULL) {
        return;
    }
    (void)snprintf(part, sizeof(part), "%s", name + strlen(prefix));
    size_t len = strlen(part);
    bool is_counter =
        len > strlen(total) && strcmp(part + len - strlen(total), total) == 0;
    if (is_counter != s->has_counters) {
        return;
    }
    part[is_counter ? len - strlen(total) : len] = '\0';
    const char *shown = part;
    for (size_t i = 0; i < MU_COUNT_OF(renamed); i++) {
        shown = strcmp(part, renamed[i][0]) == 0 ? renamed[i][1] : shown;
    }
    (void)snprintf(key, sizeof(key), "metronome.jobs.%s.%s", shown,
                   is_counter ? "counter" : "gauge");
    plug_kv_object(s->w, key);
    mu_jw_kv_int(s->w, is_counter ? "count" : "value", (int64_t)value);
    mu_jw_object_end(s->w);
}

void jap_info_metrics(struct jap_request *rq)
{
    /* The format of the library Dropwizard has this version and these five objects. */
    static const char *const sections[] = {"gauges", "counters", "histograms", "meters",
                                           "timers"};
    struct jap_answer a;
    struct mu_jw *w = jap_answer_begin(&a);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "version", "4.0.0");
    for (size_t i = 0; i < MU_COUNT_OF(sections); i++) {
        plug_kv_object(w, sections[i]);
        if (i < 2) {
            plug_view_metrics(&rq->viewer, on_job_metric,
                              &(struct metric_section){w, i == 1});
        }
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
    jap_answer_send(&a, rq, 200);
}
