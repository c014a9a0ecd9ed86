/* See jobs.h. */
#include "cli/translate/jobs.h"

#include <string.h>

#include "apps/local_volume.h"
#include "cli/fields.h"
#include "cli/translate/extension/schedule.h"
#include "cli/translate/starts/restarts.h"
#include "cli/translate/values.h"

void cmp_job_begin(struct cmp_apps *all, struct cmp_app *a)
{
    a->is_job = all->one_off != NULL && strcmp(a->service->key, all->one_off) == 0;
    a->is_job |= cmp_is_scheduled(a);
    CMP_EACH(other, cmp_get(all->root, "services"))
    {
        a->is_job |= cmp_is(cmp_member(cmp_get(other, "depends_on"), a->service->key),
                            "condition", "service_completed_successfully");
    }
    if (!a->is_job) {
        return;
    }
    if (strchr(a->id, '.') != NULL) {
        cmp_error(all->r, a->service,
                  "'%s' runs as a job, so neither its name nor the project's may have a "
                  "dot. Rename it.",
                  a->service->key);
    }
    char *id = mu_arena_strdup(&all->r->arena, a->id + 1);
    for (char *p = id; (p = strchr(p, '/')) != NULL;) {
        *p = '.';
    }
    a->id = id;
}

/* ---- the definition ---- */

static void warn_of_service_keys(struct cmp_run *r, const struct cmp_app *a)
{
    static const char *const keys[] = {"ports", "expose", "healthcheck.test",
                                       "deploy.update_config",
                                       "deploy.placement.max_replicas_per_node"};
    static const char *const counts[] = {"scale", "deploy.replicas"};
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        const struct cmp_node *n = cmp_get(a->service, keys[i]);
        if (n != NULL) {
            cmp_warn(r, n, "'%s' has no effect, because '%s' runs as a job.", keys[i],
                     a->service->key);
        }
    }
    for (size_t i = 0; i < MU_COUNT_OF(counts); i++) {
        if (cmp_number(a->service, counts[i], 1) != 1) {
            cmp_error(r, cmp_get(a->service, counts[i]),
                      "'%s' runs as a job, which has one task. Remove '%s'.",
                      a->service->key, counts[i]);
        }
    }
    if (cmp_begins(cmp_text(a->service, "deploy.mode", ""), "global")) {
        cmp_error(r, cmp_get(a->service, "deploy.mode"),
                  "'%s' runs as a job, which has one task. Remove 'mode'.",
                  a->service->key);
    }
}

static void copy_member(json_t *to, const json_t *from, const char *key)
{
    (void)json_object_set(to, key, json_object_get(from, key)); /* it may be absent */
}

/* A job has no `fillVolumes`, so it carries the label that this member gives a task. */
static void write_job_fills(const struct cmp_app *a)
{
    size_t i;
    const json_t *mount;
    json_t *labels = json_object_get(a->json, "labels");
    json_array_foreach (json_object_get(a->container, "volumes"), i, mount) {
        const char *paths = cli_text(labels, PLUG_LABEL_FILLS);
        if (cli_is(mount, "mode", "RW") &&
            cli_find(json_object_get(a->json, "borrows"), "containerPath",
                     cli_text(mount, "hostPath")) != NULL) {
            cmp_json_set(labels, PLUG_LABEL_FILLS,
                         json_sprintf("%s%s\n", paths[0] != '\0' ? paths : "\n",
                                      cli_text(mount, "containerPath")));
        }
    }
}

/* The masters refuse a job with less memory, although a service may have less. */
static void raise_job_memory(json_t *amounts)
{
    double mem = cli_number(amounts, "mem");
    if (mem > 0 && mem < CMP_LEAST_MB) {
        cmp_json_set(amounts, "mem", cmp_json_number(CMP_LEAST_MB));
    }
}

void cmp_job_write(struct cmp_apps *all, struct cmp_app *a)
{
    static const char *const same[] = {"args",
                                       "env",
                                       "cpus",
                                       "mem",
                                       "resourceLimits",
                                       "files",
                                       "networks",
                                       "segments",
                                       "sharedNetworks",
                                       "borrows",
                                       "taskKillGracePeriodSeconds"};
    json_t *run = json_pack("{sO}", "docker", a->docker), *rules = json_object();
    warn_of_service_keys(all->r, a);
    for (size_t i = 0; i < MU_COUNT_OF(same); i++) {
        copy_member(run, a->json, same[i]);
    }
    raise_job_memory(run);
    raise_job_memory(json_object_get(run, "resourceLimits"));
    copy_member(run, a->container, "volumes");
    write_job_fills(a);
    size_t index;
    const json_t *rule;
    json_array_foreach (json_object_get(a->json, "constraints"), index, rule) {
        cmp_json_add(rules, "constraints",
                     json_pack("{sOsOsO}", "attribute", json_array_get(rule, 0),
                               "operator", json_array_get(rule, 1), "value",
                               json_array_get(rule, 2)));
    }
    if (json_object_size(rules) > 0) {
        cmp_json_set(run, "placement", json_incref(rules));
    }
    json_decref(rules);
    cmp_retries_write(all, a, run);
    if (a->lender != NULL) {
        cmp_json_set(run, "like", json_string(a->lender->id));
        cmp_json_set(run, "likeVolumes", json_true());
    }
    json_t *job = json_pack("{sssOso}", "id", a->id, "labels",
                            json_object_get(a->json, "labels"), "run", run);
    json_decref(a->json);
    a->json = job;
    a->container = a->docker = a->parameters = a->volumes = a->files = NULL;
}
