/* See reboot.h. */
#include "cli/host/reboot.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/commands/drain.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "peers/refusal.h"
#include "system/clock.h"

enum {
    /* An instance that can move has a successor after this time. */
    QUIET_MS = 5000,
    ROLES_MS = 60 * 1000, /* for a new leader to learn who holds a role */
    REQUEST_MS = 5000,
    RENEW_MS = 2000, /* each renewal of the drain is a line in the audit log */
    DEFAULT_DEADLINE_MS = 3600 * 1000
};

struct reboot_host {
    json_t *node;
    const char *name;
    char *path; /* /muster/nodes/ID */
    char *boot_id;
    bool is_own; /* this command runs there */
    bool is_ordered, is_done;
};

struct reboot {
    struct cli_session *s;
    struct cli_status_line line;
    struct reboot_host *host; /* whose turn it is */
    size_t hosts_left;        /* `host` and those behind it */
    json_t *answers;          /* owns what the current poll has read */
    json_t *apps_before;      /* the apps before the host's moves */
    size_t masters;           /* the most that a leader has listed */
    const char *warning;      /* what the host's reboot means for the masters */
    uint64_t deadline_ms, began_ms, moved_ms, renewed_ms;
};

/* ---- polling ---- */

/* The functions of this file that take part in a poll return what look() of cli_wait()
 * returns. */
MU_PRINTF(2, 3) static int wait_for(struct reboot *r, const char *fmt, ...)
{
    char what[2048];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(what, sizeof(what), fmt, args); /* a long reason may be cut */
    va_end(args);
    mu_auto_free char *text = mu_xasprintf("%s: waits for %s", r->host->name, what);
    cli_status_line_show(&r->line, text);
    return CLI_LOOK_AGAIN;
}

/* *out is valid until the next poll. It is NULL if an optional path does not exist. Hosts
 * and masters come and go here, so a missing answer is no error. */
static int call(struct reboot *r,
                const char *method,
                const char *path,
                bool is_optional,
                json_t **out)
{
    struct cli_answer answer = {0};
    struct mu_error err = {0};
    int rc = cli_client_call(r->s->client, method, path, NULL, &answer, &err);
    struct cli_reply reply = {
        answer.status,
        rc == 0 ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL) : NULL,
        answer.refusal};
    cli_refusal_complete(&reply.refusal, cli_text(reply.json, "message"));
    mu_buf_release(&answer.body);
    (void)json_array_append_new(r->answers, reply.json); /* NULL is left out */
    *out = rc == 0 && cli_reply_is_good(&reply) ? reply.json : NULL;
    if (r->s->interrupt.caught != 0) {
        return CLI_INTERRUPTED;
    }
    if (*out != NULL || (is_optional && cli_reply_has_no_route(&reply))) {
        return CLI_DONE;
    }
    if (rc < 0 || reply.status >= 502 || strcmp(reply.refusal.s, PLUG_NO_AGENT) == 0) {
        return r->host->is_ordered && !r->host->is_done
                   ? wait_for(r, "the host to boot, and for its agent to register")
                   : wait_for(r, "a response. %s",
                              rc < 0 ? err.text : cli_text(reply.json, "message"));
    }
    cli_status_line_clear(&r->line);
    if (cli_reply_has_no_route(&reply) || reply.status == 501) {
        cli_error(r->s,
                  "%s cannot be rebooted from here: its agent (version %s) or the "
                  "leading master is too old.",
                  r->host->name, cli_text(r->host->node, "version"));
        cli_hint(r->s, "Upgrade both. Or drain the host, and reboot it there.");
        return CLI_FAILED;
    }
    return cli_reply_explain(r->s, &reply);
}

static int call_host(struct reboot *r, const char *method, const char *rest, json_t **out)
{
    mu_auto_free char *path = mu_xasprintf("%s%s", r->host->path, rest);
    return call(r, method, path, false, out);
}

static int keep_draining(struct reboot *r)
{
    json_t *answer;
    if (r->renewed_ms != 0 && rt_clock_now_ms() - r->renewed_ms < RENEW_MS) {
        return CLI_DONE;
    }
    int status = call_host(r, "POST", "/vacate", &answer);
    r->renewed_ms = status == CLI_DONE ? rt_clock_now_ms() : 0;
    return status;
}

/* ---- the masters ---- */

static json_t *find_master(const struct reboot *r,
                           const json_t *masters,
                           const char *name,
                           const char *ip)
{
    json_t *found = cli_find(masters, name, r->host->name);
    return found != NULL ? found : cli_find(masters, ip, cli_text(r->host->node, "ip"));
}

static const char *warning_for(size_t masters)
{
    return masters == 1 ? "runs the only master. Until it is back, tasks on other hosts "
                          "keep running, but nothing is changed or replaced."
           : masters == 2 ? "runs one of only two masters. Until it is back, tasks on "
                            "other hosts keep running, but there may be no leader."
                          : NULL;
}

/* A master counts until the very end of its host's shutdown, which can take minutes. An
 * earlier run of this command may have begun one. */
static int check_shutdowns(struct reboot *r)
{
    json_t *answer, *node;
    size_t i;
    int status = call(r, "GET", "/muster/nodes", false, &answer);
    json_array_foreach (json_object_get(answer, "nodes"), i, node) {
        if (json_is_true(json_object_get(node, "planned_stop")) &&
            !cli_is(node, "hostname", r->host->name)) {
            return wait_for(r, "the planned stop of %s", cli_text(node, "hostname"));
        }
    }
    return status;
}

/* Without a roster, only the leader's list of masters is known. */
static int check_listed_masters(struct reboot *r)
{
    json_t *answer;
    int status = call(r, "GET", "/muster/status", false, &answer);
    const json_t *masters = json_object_get(answer, "masters");
    if (status != CLI_DONE || find_master(r, masters, "hostname", "ip") == NULL) {
        return status;
    }
    size_t present = 0;
    for (size_t i = 0; i < json_array_size(masters); i++) {
        present += !cli_is(json_array_get(masters, i), "status", "away");
    }
    /* A new leader may not know a master that has not come back yet. */
    r->masters =
        json_array_size(masters) > r->masters ? json_array_size(masters) : r->masters;
    r->warning = r->masters > 2 ? "runs a master. Muster has counted the masters, but "
                                  "not the servers of your ZooKeeper."
                                : warning_for(r->masters);
    size_t needed = r->masters > 2 ? r->masters / 2 + 2 : r->masters;
    return present >= needed ? check_shutdowns(r)
                             : wait_for(r, "a safe quorum: %zu of %zu masters are there",
                                        present, r->masters);
}

static int check_masters(struct reboot *r)
{
    json_t *answer;
    int status = call(r, "GET", "/muster/masters", true, &answer);
    const json_t *masters = json_object_get(answer, "masters");
    r->warning = NULL;
    if (status != CLI_DONE || json_array_size(masters) == 0) {
        return status != CLI_DONE ? status : check_listed_masters(r);
    }
    const json_t *own = find_master(r, masters, "host", "address");
    if (own == NULL || json_is_true(json_object_get(own, "may_stop"))) {
        return own == NULL ? CLI_DONE : check_shutdowns(r);
    }
    /* No wait can give so few masters a quorum without this one. */
    r->warning = warning_for(json_array_size(masters));
    return r->warning != NULL && cli_find(masters, "state", "away") == NULL
               ? CLI_DONE
               : wait_for(r, "a safe quorum, which 'muster master list' shows. %s",
                          cli_text(answer, "waiting_for"));
}

/* ---- the apps ---- */

/* Without a query, masters take the command for an older one, and hide symptoms. */
#define ALL_APPS "/muster/apps?group=/"

/* The reboot of one host may cause symptoms, which must not hold up the next one. */
static bool has_status(const json_t *app, const char *status)
{
    return cli_is(app, json_object_get(app, "symptom") != NULL ? "status_now" : "status",
                  status);
}

static bool has_unchecked(const json_t *app)
{
    return json_is_true(json_object_get(app, "has_checks")) &&
           cli_integer(app, "healthy") + cli_integer(app, "unhealthy") <
               cli_integer(app, "running");
}

static int look_at_apps(struct reboot *r)
{
    json_t *answer, *app;
    size_t i;
    int status = call(r, "GET", ALL_APPS, false, &answer);
    json_t *apps = json_object_get(answer, "apps");
    json_array_foreach (apps, i, app) {
        bool is_well = has_status(app, "suspended") || has_status(app, "finished") ||
                       (has_status(app, "running") && !has_unchecked(app));
        if (!is_well && !cli_has(&r->s->args, CLI_FORCE)) {
            return wait_for(
                r, "healthy apps (--force does not).\n%s is %s. %s", cli_text(app, "id"),
                has_status(app, "running") ? "not yet healthy" : cli_text(app, "status"),
                cli_text(app, "why"));
        }
    }
    json_decref(r->apps_before);
    r->apps_before = json_incref(apps);
    return status;
}

/* The host that has just come back must take the clients of the next one. */
static int check_gateways(struct reboot *r)
{
    json_t *answer, *host;
    size_t i;
    int status = call(r, "GET", "/muster/services", true, &answer);
    json_array_foreach (json_object_get(answer, "hosts"), i, host) {
        /* The leader learns that a host is a gateway only when the host connects. */
        bool may_be_gateway = json_is_true(json_object_get(host, "gateway")) ||
                              !json_is_true(json_object_get(host, "connected"));
        if (may_be_gateway && !json_is_true(json_object_get(host, "up_to_date")) &&
            !cli_is(host, "host", r->host->name) && !cli_has(&r->s->args, CLI_FORCE)) {
            return wait_for(r, "%s to apply the table of services (--force does not)",
                            cli_text(host, "host"));
        }
    }
    return status;
}

/* Will the task leave its host without the reboot? An app shows that by a successor. */
static bool is_leaving(const struct reboot *r, const json_t *task, const json_t *apps)
{
    const json_t *app = cli_find(apps, "id", cli_text(task, "app"));
    const json_t *before = cli_find(r->apps_before, "id", cli_text(task, "app"));
    return app == NULL || cli_is(task, "state", "killing") ||
           cli_integer(app, "staged") > 0 || has_unchecked(app) ||
           cli_integer(app, "running") > cli_integer(before, "running") ||
           (has_status(app, "failing") && !has_status(before, "failing"));
}

/* ---- the steps for one host ---- */

static int look_at_agent(struct reboot *r)
{
    json_t *boot;
    int status = call_host(r, "GET", "/reboot", &boot);
    if (status == CLI_DONE && !json_is_true(json_object_get(boot, "allowed"))) {
        cli_error(r->s,
                  "The agent of %s runs without --allow_reboot, which the package's "
                  "service sets.",
                  r->host->name);
        return CLI_FAILED;
    }
    if (status == CLI_DONE) {
        free(r->host->boot_id);
        r->host->boot_id = mu_xstrdup(cli_text(boot, "boot_id"));
    }
    return status;
}

static int look_at_cluster(struct reboot *r)
{
    int status = check_masters(r);
    status = status != CLI_DONE ? status : look_at_apps(r);
    status = status != CLI_DONE ? status : check_gateways(r);
    r->renewed_ms = 0;
    r->began_ms = r->moved_ms = rt_clock_now_ms();
    return status != CLI_DONE ? status : look_at_agent(r);
}

/* Give the turn to the first host that holds no role. Roles move, so this is decided anew
 * for each turn. The host of this command stays the last one. */
static int look_at_roles(struct reboot *r)
{
    for (size_t i = 0; r->hosts_left > 1 && i < r->hosts_left && !r->host[i].is_own;
         i++) {
        json_t *node;
        int status = call(r, "GET", r->host[i].path, false, &node);
        if (status != CLI_DONE) {
            return status;
        }
        const json_t *tasks = json_object_get(node, "task_list");
        const json_t *unknown = cli_find(tasks, "role", "unknown");
        if (unknown != NULL && rt_clock_now_ms() - r->began_ms < ROLES_MS) {
            return wait_for(r, "the hosts to find the primary of %s",
                            cli_text(unknown, "app"));
        }
        if (cli_find(tasks, "role", "holder") == NULL) {
            const struct reboot_host next = r->host[i];
            memmove(r->host + 1, r->host, i * sizeof(next));
            *r->host = next;
            break;
        }
    }
    return CLI_DONE;
}

static int look_at_moves(struct reboot *r)
{
    json_t *node = NULL, *apps = NULL, *task;
    size_t i;
    int status = keep_draining(r);
    status = status != CLI_DONE ? status : call_host(r, "GET", "", &node);
    status = status != CLI_DONE ? status : call(r, "GET", ALL_APPS, false, &apps);
    status = status != CLI_DONE ? status : check_masters(r);
    uint64_t now_ms = rt_clock_now_ms();
    if (status != CLI_DONE) {
        r->moved_ms = now_ms;
        return status;
    }
    const json_t *tasks = json_object_get(node, "task_list");
    bool has_time = now_ms - r->began_ms < r->deadline_ms;
    json_array_foreach (tasks, i, task) {
        if (json_is_true(json_object_get(task, "awaits_turn")) &&
            !cli_has(&r->s->args, CLI_FORCE)) {
            r->moved_ms = now_ms;
            return wait_for(
                r, "the turn of %s (--force does not). It %s", cli_text(task, "name"),
                cli_is(task, "why_kind", "wait") ? cli_text(task, "why")
                                                 : "waits for the other instances");
        }
        if (has_time && is_leaving(r, task, json_object_get(apps, "apps"))) {
            r->moved_ms = now_ms;
            return wait_for(
                r,
                "the task %s to move or stop, at most until --deadline. Tasks left: %d",
                cli_text(task, "name"), (int)cli_integer(node, "tasks"));
        }
    }
    if (has_time && json_object_get(node, "address_wait") != NULL) {
        return wait_for(r, "%s", cli_text(node, "address_wait"));
    }
    if (has_time && json_array_size(tasks) > 0 && now_ms - r->moved_ms < QUIET_MS) {
        return wait_for(r, "other hosts to take its instances");
    }
    cli_status_line_clear(&r->line);
    json_array_foreach (tasks, i, task) {
        cli_hint(r->s, "%s has not moved, and stops with %s.", cli_text(task, "name"),
                 r->host->name);
    }
    if (r->warning != NULL) {
        cli_hint(r->s, "%s %s", r->host->name, r->warning);
    }
    cli_hint(r->s,
             r->host->is_own ? "Rebooting %s. This command runs there, so it exits now. "
                               "Afterwards, see 'muster status'."
                             : "Rebooting %s.",
             r->host->name);
    return CLI_DONE;
}

/* The answer to the order can be lost, so only a new boot proves the reboot. */
static int look_at_boot(struct reboot *r)
{
    json_t *answer;
    int status = call_host(r, "GET", "/reboot", &answer);
    if (status != CLI_DONE || !cli_is(answer, "boot_id", r->host->boot_id)) {
        return status;
    }
    status = keep_draining(r);
    if (status == CLI_DONE && !r->host->is_ordered) {
        /* If this step has had to wait, the loss of a master is a likely cause. */
        status = check_masters(r);
        status = status != CLI_DONE ? status : call_host(r, "POST", "/reboot", &answer);
        r->host->is_ordered = status == CLI_DONE;
    }
    return status != CLI_DONE || r->host->is_own
               ? status
               : wait_for(r, "the host to stop its tasks and shut down");
}

/* After the last host: a script may stop another master as soon as the command ends. */
static int look_at_end(struct reboot *r)
{
    json_t *roster, *listed = NULL;
    int status = call(r, "GET", "/muster/masters", true, &roster);
    status =
        status != CLI_DONE ? status : call(r, "GET", "/muster/status", false, &listed);
    if (cli_is(find_master(r, json_object_get(roster, "masters"), "host", "address"),
               "state", "away") ||
        cli_is(find_master(r, json_object_get(listed, "masters"), "hostname", "ip"),
               "status", "away")) {
        return wait_for(r, "its master. %s", cli_text(roster, "waiting_for"));
    }
    return status != CLI_DONE ? status : look_at_apps(r);
}

struct reboot_step {
    struct reboot *r;
    int (*look)(struct reboot *r);
};

static int poll_once(void *arg)
{
    const struct reboot_step *step = arg;
    (void)json_array_clear(step->r->answers); /* it is an array */
    return step->look(step->r);
}

static int run_step(struct reboot *r, int (*look)(struct reboot *r))
{
    int status = cli_wait(&r->line, poll_once, &(struct reboot_step){r, look});
    cli_status_line_clear(&r->line);
    return status;
}

static int reboot_host(struct reboot *r)
{
    const char *planned = r->host->name;
    int status = run_step(r, look_at_cluster);
    status = status != CLI_DONE ? status : run_step(r, look_at_roles);
    if (status == CLI_DONE && r->host->name != planned) {
        cli_hint(r->s, "An instance on %s holds a role, so %s goes first.", planned,
                 r->host->name);
        status = run_step(r, look_at_cluster);
    }
    status = status != CLI_DONE ? status : run_step(r, look_at_moves);
    status = status != CLI_DONE ? status : run_step(r, look_at_boot);
    r->host->is_done = status == CLI_DONE;
    if (r->host->is_done && !r->host->is_own && !r->s->wants_json) {
        cli_say(r->s, "%s is back.", r->host->name);
    }
    return status;
}

/* ---- all hosts ---- */

/* Check every host before the first one reboots. This host goes to the end. */
static int find_hosts(struct reboot *r, struct reboot_host *hosts, size_t count)
{
    char own[64] = "";
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file != NULL) {
        own[fread(own, 1, 36, file)] = '\0';
        (void)fclose(file); /* nothing was written */
    }
    for (size_t i = 0; i < count; i++) {
        struct reboot_host *h = r->host = &hosts[i];
        int status = cli_find_node(r->s, r->s->args.words.v[i], false, &h->node);
        if (status != CLI_DONE) {
            return status;
        }
        mu_auto_free char *id = cli_encode(cli_text(h->node, "id"));
        h->path = mu_xasprintf("/muster/nodes/%s", id);
        h->name = cli_text(h->node, "hostname");
        status = run_step(r, look_at_agent);
        if (status != CLI_DONE) {
            return status;
        }
        h->is_own = strcmp(h->boot_id, own) == 0;
        for (size_t k = 0; k < i; k++) {
            if (strcmp(hosts[k].boot_id, h->boot_id) == 0) {
                cli_error(r->s, "%s and %s are the same host. Name it once.",
                          hosts[k].name, h->name);
                return CLI_USAGE;
            }
        }
        if (i > 0 && hosts[i - 1].is_own) {
            const struct reboot_host other = *h;
            *h = hosts[i - 1];
            hosts[i - 1] = other;
        }
    }
    return CLI_DONE;
}

static void report_reboots(struct reboot *r,
                           const struct reboot_host *hosts,
                           size_t count,
                           int status)
{
    json_t *done = json_array(), *left = json_array();
    MU_AUTO_BUF(words, (size_t)1024 * 1024);
    for (size_t i = 0; i < count; i++) {
        bool is_left = !hosts[i].is_ordered && !hosts[i].is_done;
        (void)json_array_append_new(is_left ? left : done, json_string(hosts[i].name));
        (void)mu_buf_printf(&words, is_left ? " %s" : "%.0s", hosts[i].name);
    }
    if (status == CLI_TIMED_OUT || status == CLI_INTERRUPTED) {
        cli_hint(r->s, status == CLI_TIMED_OUT ? "Timed out." : "Stopped waiting.");
    }
    if (status != CLI_DONE && !r->host->is_done) {
        cli_hint(r->s,
                 r->host->is_ordered ? "%s is rebooting, and takes tasks again by itself."
                                     : "The command leaves no drain behind: the one of "
                                       "%s ends within 15 seconds.",
                 r->host->name);
    }
    if (words.len > 0) {
        cli_hint(r->s, "To go on: muster node reboot%s", mu_buf_str(&words));
    }
    json_t *result = json_pack("{s:o, s:o}", "rebooted", done, "left", left);
    if (r->s->wants_json) {
        cli_print_json(r->s, json_incref(result));
    }
    json_decref(result);
}

int cli_node_reboot(struct cli_session *s)
{
    static const int signals[] = {SIGINT, 0};
    struct reboot r = {
        .s = s, .answers = json_array(), .deadline_ms = DEFAULT_DEADLINE_MS};
    if (cli_has(&s->args, CLI_DEADLINE)) {
        int rc =
            mu_duration_parse(cli_value(&s->args, CLI_DEADLINE), &r.deadline_ms, NULL);
        MU_ASSERT(rc == 0); /* the parser of the arguments has checked it */
    }
    size_t count = s->args.words.count;
    mu_auto_free struct reboot_host *hosts = mu_xcalloc(count, sizeof(*hosts));
    cli_status_line_begin(&r.line, s, "A reboot that has begun");
    cli_client_set_patience(s->client, REQUEST_MS);
    int status = find_hosts(&r, hosts, count);
    if (status == CLI_DONE) {
        cli_interrupt_open(&s->interrupt, signals);
        for (size_t i = 0; i < count && status == CLI_DONE; i++) {
            r.host = &hosts[i];
            r.hosts_left = count - i;
            status = reboot_host(&r);
        }
        status =
            status != CLI_DONE || r.host->is_own ? status : run_step(&r, look_at_end);
        report_reboots(&r, hosts, count, status);
        cli_interrupt_close(&s->interrupt);
    }
    for (size_t i = 0; i < count; i++) {
        json_decref(hosts[i].node);
        free(hosts[i].path);
        free(hosts[i].boot_id);
    }
    json_decref(r.answers);
    json_decref(r.apps_before);
    cli_status_line_release(&r.line);
    return status;
}
