/* See chores.h. */
#include "agent/chores.h"

#include <fcntl.h>
#include <unistd.h>

#include "codec.h"
#include "host/gateway.h"
#include "host/links.h"
#include "host/tools.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/texts.h"

#define PLAN_FILE "%s/plan.json"

/* A worker that HAProxy is loading at a change still gets the earlier health. */
enum { HEALTH_REPEATS = 60 };

/* ---- the health ---- */

static void send_health(void *arg)
{
    struct flo_chores *c = arg;
    c->health.was_taken = flo_gateway_set_health(c->gateway_dir, c->health.is_healthy);
}

static void on_health_sent(void *arg)
{
    struct flo_chores *c = arg;
    c->health.is_busy = false;
    c->health.repeats -= c->health.was_taken;
}

void flo_chores_set_health(struct flo_chores *c, bool is_healthy)
{
    if (c->health.is_busy) {
        return;
    }
    if (!c->health.is_known || c->health.is_healthy != is_healthy) {
        c->health.is_known = true;
        c->health.is_healthy = is_healthy;
        c->health.repeats = HEALTH_REPEATS;
    }
    if (c->health.repeats > 0) {
        c->health.is_busy = true;
        plug_jobs_work(c->jobs, send_health, on_health_sent, c);
    }
}

/* ---- trials ---- */

static void try_address(void *arg)
{
    struct flo_chores *c = arg;
    struct flo_trial *t = &c->trial.result;
    const struct flo_address a = {.ip = t->ip, .is_provided = t->is_provided};
    struct flo_link link = {.obstacle = "its links cannot be listed. Try again"};
    (void)flo_link_find(&a, c->own_ip, &link);
    t->source = link.source;
    t->is_own = link.is_own;
    if (!flo_check_tools(t->obstacle)) {
        return;
    }
    if (link.obstacle[0] != '\0') {
        FLO_PRINT(t->obstacle, "%s", link.obstacle);
    } else if (t->is_provided) {
        (void)flo_check_program(c->program, t->obstacle);
    } else if (!c->trial.is_in_use) {
        t->is_answered = flo_link_is_answered(&link, &t->ip);
    }
}

static void on_address_tried(void *arg)
{
    ((struct flo_chores *)arg)->trial.is_busy = false;
}

const struct flo_trial *
flo_chores_try(struct flo_chores *c, const struct flo_trial *trial, bool is_in_use)
{
    if (c->trial.is_busy) {
        return NULL;
    }
    if (c->trial.result.number == trial->number) {
        return &c->trial.result;
    }
    c->trial.result = *trial;
    c->trial.is_in_use = is_in_use;
    c->trial.is_busy = true;
    plug_jobs_work(c->jobs, try_address, on_address_tried, c);
    return NULL;
}

/* ---- the file ---- */

static char *format_plan(const struct flo_plan *plan)
{
    json_auto_t *json = flo_plan_encode(plan);
    return json_dumps(json, JSON_COMPACT);
}

void flo_chores_load(struct flo_chores *c, struct flo_plan *out)
{
    const struct mu_host *host = c->jobs->host;
    mu_auto_free char *path = plug_format(PLAN_FILE, c->dir);
    json_auto_t *json = json_load_file(path, 0, NULL);
    if (!flo_plan_decode(json, out)) {
        out->count = out->removed.count = 0;
        if (access(path, F_OK) == 0) {
            host->log(
                host, MU_WARN,
                "the floating addresses cannot be read, so they wait for the leader",
                "file=%s", path);
        }
    }
    c->file.text = format_plan(out);
}

static void write_plan(void *arg)
{
    struct flo_chores *c = arg;
    mu_auto_free char *path = plug_format(PLAN_FILE, c->dir);
    mu_auto_free char *fresh = plug_format("%s.new", path);
    c->file.status = plug_replace_file(AT_FDCWD, fresh, path, 0600, c->file.text,
                                       strlen(c->file.text));
}

static void on_plan_written(void *arg)
{
    struct flo_chores *c = arg;
    const struct mu_host *host = c->jobs->host;
    c->file.is_busy = false;
    if (c->file.status < 0 && !c->file.has_warned) {
        host->log(host, MU_WARN, "the floating addresses cannot be stored",
                  "dir=%s error=%s", c->dir, mu_strerror(c->file.status));
    }
    c->file.has_warned = c->file.status < 0;
}

void flo_chores_store(struct flo_chores *c, const struct flo_plan *plan)
{
    mu_auto_free char *text = format_plan(plan);
    if (c->file.is_busy || (c->file.status == 0 && plug_same_text(text, c->file.text))) {
        return;
    }
    free(c->file.text);
    c->file.text = mu_steal(&text);
    c->file.is_busy = true;
    plug_jobs_work(c->jobs, write_plan, on_plan_written, c);
}

void flo_chores_release(struct flo_chores *c)
{
    free(c->file.text);
}
