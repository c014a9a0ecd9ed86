/* See muster_members.h. */
#include "mesos/muster_members.h"

#include <string.h>

#include "codec/check_json.h"
#include "codec/volume_json.h"
#include "domain/task.h"

#define TEXT_MAX (1024u * 1024)

static char *finish(struct mu_jw *w, struct mu_buf *out)
{
    mu_jw_object_end(w);
    /* Return no JSON rather than truncated JSON. The agent then gets no checks for the
     * task, and the framework runs the checks itself. */
    if (!mu_buf_ok(out)) {
        mu_buf_release(out);
        return NULL;
    }
    return mu_buf_take(out);
}

char *mesos_muster_task_create(const struct mu_task_info *t)
{
    /* Mesos' messages can show that a network is a bridge only for containers of the type
     * DOCKER. The agent needs this information for other containers too: with a bridge
     * network, checks connect to the host's address and not to the container's. */
    bool is_bridge = t->container.network == MU_NETWORK_BRIDGE &&
                     t->container.type != MU_CONTAINER_DOCKER;
    if (t->checks.count == 0 && t->secret_env.count == 0 && t->externals.count == 0 &&
        t->files.count == 0 && !is_bridge) {
        return NULL;
    }
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, TEXT_MAX);
    mu_jw_init(&w, &out);
    mu_jw_object_begin(&w);
    checks_encode(&w, "checks", &t->checks);
    if (is_bridge) {
        mu_jw_kv_bool(&w, "bridge", true);
    }
    if (t->secret_env.count > 0) {
        mu_jw_key(&w, "secrets");
        mu_pairs_encode(&w, &t->secret_env);
    }
    externals_encode(&w, "externals", &t->externals);
    files_encode(&w, "files", &t->files);
    return finish(&w, &out);
}

int mesos_muster_task_read(const char *json, struct mu_task_info *t, struct mu_error *err)
{
    if (json == NULL) {
        return 0;
    }
    struct mu_jr r = {.err = err};
    struct mu_checks checks = {0};
    struct mu_pairs secrets = {0};
    struct mu_external_volumes externals = {0};
    struct mu_files files = {0};
    bool is_bridge = false;
    struct mu_jv *o = mu_jr_load(&r, json, strlen(json), TEXT_MAX);
    if (o != NULL) {
        checks_decode(&r, o, "checks", &checks);
        mu_pairs_decode(&r, o, "secrets", &secrets);
        externals_decode(&r, o, "externals", &externals);
        files_decode(&r, o, "files", &files);
        is_bridge = mu_jv_is(mu_jv_get(o, "bridge"), MU_JV_TRUE);
        mu_jv_free(o);
    }
    if (r.status == 0) {
        mu_checks_copy(&t->checks, &checks);
        mu_pairs_copy(&t->secret_env, &secrets);
        mu_files_append(&t->files, &files);
        /* If the JSON has no external volumes, keep those from the ContainerInfo. */
        if (externals.count > 0) {
            mu_external_volumes_copy(&t->externals, &externals);
        }
        if (is_bridge) {
            t->container.network = MU_NETWORK_BRIDGE;
        }
    }
    mu_checks_release(&checks);
    mu_pairs_release(&secrets);
    mu_files_release(&files);
    mu_external_volumes_release(&externals);
    return r.status;
}

char *mesos_muster_status_create(const struct mu_task_status *s,
                                 const struct mu_check_results *results)
{
    if (results->count == 0 && s->end == MU_END_UNKNOWN) {
        return NULL;
    }
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, TEXT_MAX);
    mu_jw_init(&w, &out);
    mu_jw_object_begin(&w);
    check_results_encode(&w, "results", results);
    if (s->end != MU_END_UNKNOWN) {
        mu_jw_kv_int(&w, "wait_status", s->wait_status);
    }
    return finish(&w, &out);
}

int mesos_muster_status_read(const char *json,
                             struct mu_task_status *s,
                             struct mu_check_results *out,
                             struct mu_error *err)
{
    if (json == NULL) {
        return 0;
    }
    struct mu_jr r = {.err = err};
    struct mu_check_results results = {0};
    struct mu_jv *o = mu_jr_load(&r, json, strlen(json), TEXT_MAX);
    if (o != NULL) {
        check_results_decode(&r, o, "results", &results);
        s->end = mu_jv_get(o, "wait_status") != NULL ? MU_END_KNOWN : MU_END_UNKNOWN;
        s->wait_status = (uint16_t)mu_jr_uint(&r, o, "wait_status", UINT16_MAX);
        mu_jv_free(o);
    }
    if (r.status == 0) {
        mu_check_results_copy(out, &results);
    }
    mu_check_results_release(&results);
    return r.status;
}
