/* See choice.h. */
#include "cli/translate/choice.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/output/status_line.h"
#include "cli/people/defaults.h"
#include "cli/session.h"
#include "cli/translate/connections.h"
#include "cli/translate/holders.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/names/project_name.h"
#include "cli/translate/networks.h"
#include "cli/translate/ports.h"
#include "cli/translate/reading/project.h"
#include "cli/translate/stores.h"
#include "system/clock.h"

enum { REPORTS_PATIENCE_MS = 15 * 1000, OPEN_PORTS_TEXT_MAX = 4 * 1024 * 1024 };

enum stored_form { STORED_NONE, STORED_BRIDGE, STORED_PRIVATE };

struct form_question {
    struct cli_status_line line;
    const char *path;
    struct cli_reply *reply;
};

static int look_for_form_answer(void *arg)
{
    struct form_question *q = arg;
    cli_reply_release(q->reply);
    int status = cli_ask(q->line.s, "GET", q->path, NULL, q->reply);
    if (status == CLI_DONE && q->reply->status >= 502 && q->reply->status <= 504) {
        return CLI_LOOK_NO_ANSWER;
    }
    /* The form is chosen for good, so wait for agents that have only just registered. */
    if (json_is_true(json_object_get(q->reply->json, "is_pending")) &&
        rt_clock_now_ms() - q->line.began_ms < REPORTS_PATIENCE_MS) {
        cli_status_line_show(&q->line, "Waiting for the hosts to report their network");
        return CLI_LOOK_AGAIN;
    }
    return status;
}

/* GET a path, and wait for a leader. The caller releases `out` in any case. */
static void ask_about_form(struct cmp_choice *c, const char *path, struct cli_reply *out)
{
    struct form_question q = {.path = path, .reply = out};
    *out = (struct cli_reply){0};
    if (c->status != CLI_DONE) {
        return;
    }
    cli_status_line_begin(&q.line, c->s, "The change");
    c->status = cli_wait(&q.line, look_for_form_answer, &q);
    cli_status_line_clear(&q.line);
    cli_status_line_release(&q.line);
    if (c->status != CLI_DONE && out->status != 0) {
        cli_error(c->s, "No leader has responded in time. %s",
                  cli_text(out->json, "message"));
        cli_hint(c->s, "Nothing is changed.");
    }
}

/* The group may also have apps that are not from Compose. */
static bool is_of_project(const struct cmp_apps *all, const json_t *definition)
{
    bool is = cli_is_service(definition);
    for (size_t i = 0; i < all->count; i++) {
        is = is || cli_is(definition, "id", all->v[i].id);
    }
    return is;
}

/* `task` is the app itself, or the `run` of a job. */
static enum stored_form
form_of(const struct cmp_apps *all, const json_t *definition, const json_t *task)
{
    const json_t *network = json_array_get(json_object_get(task, "networks"), 0);
    return cli_has_private_form(definition) ? STORED_PRIVATE
           : is_of_project(all, definition) &&
                   cmp_begins(cli_text(network, "mode"), "container")
               ? STORED_BRIDGE
               : STORED_NONE;
}

static enum stored_form read_stored_form(struct cmp_choice *c, const struct cmp_apps *all)
{
    struct cli_reply r;
    mu_auto_free char *encoded = cli_encode_app(all->group);
    mu_auto_free char *path = mu_xasprintf("/v2/groups%s?embed=group.apps", encoded);
    ask_about_form(c, path, &r);
    if (c->status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 404 &&
        !cli_has(&c->s->args, CLI_NETWORK)) {
        c->status = cli_reply_explain(c->s, &r);
    }
    size_t index;
    const json_t *app, *apps = json_object_get(r.json, "apps");
    enum stored_form form = STORED_NONE;
    bool has_only_owners = json_array_size(apps) > 0;
    json_array_foreach (apps, index, app) {
        enum stored_form own = form_of(all, app, app);
        form = own > form ? own : form;
        has_only_owners &= cli_is_volume_owner(app);
    }
    /* The other form would not find their volumes. */
    form = has_only_owners ? STORED_PRIVATE : form;
    /* The jobs count only beside apps without addresses. A move that was rolled back
     * leaves them in the new form. */
    for (size_t i = 0; i < all->count && form == STORED_NONE && json_array_size(apps) > 0;
         i++) {
        if (all->v[i].is_job) {
            struct cli_reply job;
            mu_auto_free char *job_path = mu_xasprintf("/muster/jobs/%s", all->v[i].id);
            ask_about_form(c, job_path, &job);
            if (c->status == CLI_DONE && job.status >= 500) {
                c->status = cli_reply_explain(c->s, &job);
            }
            const json_t *stored = json_object_get(job.json, "definition");
            form = form_of(all, stored, json_object_get(stored, "run"));
            cli_reply_release(&job);
        }
    }
    /* The volumes of a project without any address must keep their form too. */
    json_array_foreach (apps, index, app) {
        form = form == STORED_NONE && is_of_project(all, app) ? STORED_BRIDGE : form;
    }
    cli_reply_release(&r);
    return form;
}

/* Only the private form cannot do without the list. The caller releases it. */
static json_t *ask_for_list(struct cmp_choice *c,
                            const struct cmp_apps *all,
                            const char *path,
                            const char *member)
{
    struct cli_reply r;
    ask_about_form(c, path, &r);
    if (c->status == CLI_DONE && all->is_private && !cli_reply_is_good(&r) &&
        r.status != 404) {
        c->status = cli_reply_explain(c->s, &r);
    }
    json_t *list = json_incref(json_object_get(r.json, member));
    cli_reply_release(&r);
    return list;
}

static json_t *read_stored_jobs(struct cmp_choice *c, const struct cmp_apps *all)
{
    json_t *jobs = json_array();
    for (size_t i = 0; i < all->count; i++) {
        if (all->v[i].is_job) {
            struct cli_reply r;
            mu_auto_free char *path = mu_xasprintf("/muster/jobs/%s", all->v[i].id);
            ask_about_form(c, path, &r);
            /* A new job has no definition. The dry run reports other failures. */
            (void)json_array_append(jobs, json_object_get(r.json, "definition"));
            cli_reply_release(&r);
        }
    }
    return jobs;
}

static size_t count_hosts(struct cmp_choice *c)
{
    struct cli_reply r;
    ask_about_form(c, "/muster/nodes", &r);
    size_t count = json_array_size(json_object_get(r.json, "nodes"));
    cli_reply_release(&r);
    return count;
}

/* From the name of each shared network to the leader's answer. */
static json_t *read_shared_networks(struct cmp_choice *c, const struct cmp_apps *all)
{
    json_t *answers = json_object();
    CMP_EACH(network, cmp_get(all->root, "networks"))
    {
        const char *name = cmp_shared_name(all->r, network);
        if (name == NULL) {
            continue;
        }
        struct cli_reply r;
        mu_auto_free char *encoded = cli_encode(name);
        mu_auto_free char *path =
            mu_xasprintf("/muster/network/shared?name=%s&group=%s", encoded, all->group);
        ask_about_form(c, path, &r);
        if (cli_reply_is_good(&r)) {
            cmp_json_set(answers, name, json_incref(r.json));
        }
        cli_reply_release(&r);
    }
    return answers;
}

/* Only a project that mounts something from this machine needs this answer. */
static void read_mount_limits(struct cmp_choice *c,
                              const struct cmp_apps *all,
                              struct cmp_cluster *out)
{
    bool mounts = cmp_get(all->root, "configs") != NULL;
    for (size_t i = 0; i < all->count; i++) {
        CMP_EACH(entry, cmp_get(all->v[i].service, "volumes"))
        {
            mounts |=
                cmp_is(entry, "type", "bind") && cmp_text(entry, "source", "")[0] != '/';
        }
    }
    if (!mounts) {
        return;
    }
    struct cli_reply r;
    ask_about_form(c, "/muster/secrets", &r);
    out->lacks_secrets =
        r.status == 404 || (r.status == 200 && cli_is(r.json, "key", ""));
    cli_reply_release(&r);
}

static void read_name_limits(struct cmp_choice *c,
                             const struct cmp_apps *all,
                             struct cmp_cluster *out)
{
    bool has_name = false;
    for (size_t i = 0; i < all->count; i++) {
        has_name |= cmp_get(all->v[i].service, "container_name") != NULL ||
                    cmp_is_global(&all->v[i]);
    }
    struct cli_reply r = {0};
    if (has_name) {
        ask_about_form(c, "/muster/people/me", &r);
    }
    if (cli_is_below_admin(r.json)) {
        cli_reply_release(&r);
        ask_about_form(c, "/muster/approvals", &r);
        json_t *list = json_object_get(r.json, "approvals");
        out->approvals = list != NULL ? json_incref(list) : json_array();
    }
    cli_reply_release(&r);
}

/* A deploy must not take a failed request for "nothing is stored". A command that deploys
 * nothing can do without the list. */
static json_t *ask_for_secrets(struct cmp_choice *c)
{
    struct cli_session *s = c->s;
    if (s->command->is_local || (s->wishes != NULL && s->wishes->has_gaps != NULL)) {
        return cli_peek_json(s, "/muster/secrets");
    }
    struct cli_reply r;
    ask_about_form(c, "/muster/secrets", &r);
    if (c->status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 404 &&
        r.status != 501) {
        c->status = cli_reply_explain(s, &r);
    }
    json_t *listing = json_incref(r.json);
    cli_reply_release(&r);
    return listing;
}

json_t *cmp_list_secrets(void *arg)
{
    struct cmp_choice *c = arg;
    if (c->secret_names == NULL) {
        size_t i;
        json_t *row;
        json_auto_t *listing = ask_for_secrets(c);
        c->secret_names = json_object();
        json_array_foreach (json_object_get(listing, "secrets"), i, row) {
            cmp_json_set(c->secret_names, cli_text(row, "name"), json_incref(row));
        }
    }
    return c->secret_names;
}

static json_t *
read_worker_rows(struct cmp_choice *c, const struct cmp_apps *all, const json_t *apps)
{
    size_t i;
    const json_t *app;
    json_array_foreach (apps, i, app) {
        if (cli_is_service(app) && cmp_restarts_by_old_default(app)) {
            mu_auto_free char *group = cli_encode(all->group);
            mu_auto_free char *path = mu_xasprintf("/muster/apps?group=%s", group);
            return ask_for_list(c, all, path, "apps");
        }
    }
    return NULL;
}

void cmp_read_cluster(void *arg, const struct cmp_apps *all, struct cmp_cluster *out)
{
    mu_auto_free char *group = cli_encode_app(all->group);
    mu_auto_free char *apps_path = mu_xasprintf(
        "/v2/groups%s?embed=group.apps&embed=group.apps.tasks&embed=group.apps.muster",
        group);
    mu_auto_free char *volumes_path = mu_xasprintf("/muster/volumes?app=%s", group);
    json_auto_t *apps = ask_for_list(arg, all, apps_path, "apps");
    json_t *app, *own = json_array();
    size_t i;
    json_array_foreach (apps, i, app) {
        if (is_of_project(all, app) || cli_is_volume_owner(app)) {
            (void)json_array_append(own, app);
        }
    }
    struct cmp_choice *c = arg;
    if (c->status == CLI_DONE) {
        c->status = cmp_project_name_check(c->s, all->project, own);
    }
    out->apps = own;
    out->rows = read_worker_rows(c, all, own);
    out->is_leader_older =
        c->status == CLI_DONE && cli_client_is_leader_older(c->s->client);
    out->jobs = read_stored_jobs(c, all);
    read_name_limits(c, all, out);
    /* The rest is about volumes and networks that the bridge form lacks. */
    if (!all->is_private) {
        return;
    }
    out->volumes = ask_for_list(c, all, volumes_path, "volumes");
    out->networks = read_shared_networks(c, all);
    out->host_count = count_hosts(c);
    read_mount_limits(c, all, out);
    out->secret_names = json_deep_copy(cmp_list_secrets(c));
}

struct network_state {
    char *obstacle;       /* why not all agents can run tasks of the network, or NULL */
    bool is_absent;       /* no agent will ever run them */
    bool has_host;        /* at least one agent can */
    bool is_all_filtered; /* each host filters the private ports of the bridge form */
};

/* Why this row of GET /muster/network cannot run tasks of the network, or NULL. */
static const char *obstacle_of_host(const json_t *host)
{
    const char *own = json_string_value(json_object_get(host, "obstacle"));
    return own != NULL ? own
                       : json_string_value(json_object_get(host, "engine_obstacle"));
}

/* The caller frees `obstacle`. Without a clear response, the command fails. */
static struct network_state read_network(struct cmp_choice *c)
{
    struct cli_reply r;
    ask_about_form(c, "/muster/network", &r);
    if (c->status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 404) {
        c->status = cli_reply_explain(c->s, &r);
    }
    size_t index;
    const json_t *host, *hosts = json_object_get(r.json, "hosts");
    const char *text = NULL;
    bool is_ready = json_is_true(json_object_get(r.json, "is_ready"));
    struct network_state n = {
        .is_absent = r.status == 404 || json_is_false(json_object_get(r.json, "enabled")),
        .has_host = is_ready,
        .is_all_filtered = json_array_size(hosts) > 0};
    json_array_foreach (hosts, index, host) {
        const char *own = obstacle_of_host(host);
        text = text != NULL ? text : own;
        n.has_host |= own == NULL;
        n.is_all_filtered &= json_is_true(json_object_get(host, "filters_ports"));
    }
    if (text == NULL) {
        text = json_string_value(json_array_get(json_object_get(r.json, "problems"), 0));
    }
    if (n.is_absent) {
        n.obstacle =
            mu_xstrdup(r.status == 404 ? "these masters have no private network."
                                       : "the masters have --no-private_network.");
    } else if (!is_ready) {
        n.obstacle =
            mu_xasprintf("%s agent has that network. %s", n.has_host ? "not every" : "no",
                         text != NULL ? text : "See 'muster network'.");
    }
    cli_reply_release(&r);
    return n;
}

/* A host that has volumes of the project and lacks the network, or NULL. The caller frees
 * it. */
static char *find_stranded_host(struct cmp_choice *c, const struct cmp_apps *all)
{
    size_t i;
    const json_t *volume;
    mu_auto_free char *group = cli_encode_app(all->group);
    mu_auto_free char *path = mu_xasprintf("/muster/volumes?app=%s", group);
    struct cli_reply r;
    ask_about_form(c, path, &r);
    if (c->status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 404) {
        c->status = cli_reply_explain(c->s, &r);
    }
    json_auto_t *volumes = json_incref(json_object_get(r.json, "volumes"));
    cli_reply_release(&r);
    json_auto_t *hosts = ask_for_list(c, all, "/muster/network", "hosts");
    json_array_foreach (volumes, i, volume) {
        const json_t *host = cli_find(hosts, "id", cli_text(volume, "node"));
        if (!cli_is(volume, "state", "kept") &&
            (host == NULL || obstacle_of_host(host) != NULL)) {
            return mu_xstrdup(cli_text(volume, "host"));
        }
    }
    return NULL;
}

static void
check_move(struct cmp_choice *c, const struct cmp_apps *all, enum stored_form stored)
{
    struct cli_session *s = c->s;
    const struct network_state n = read_network(c);
    mu_auto_free char *why = n.obstacle;
    if (why == NULL || c->status != CLI_DONE) {
        return;
    }
    bool is_guarded = stored == STORED_BRIDGE && s->mode == CLI_MODE_DEPLOY &&
                      !cli_has(&s->args, CLI_FORCE);
    /* An instance with a volume stops first, and can start only on the same host. */
    mu_auto_free char *stranded =
        is_guarded && n.has_host ? find_stranded_host(c, all) : NULL;
    if (c->status != CLI_DONE) {
        return;
    }
    if (!n.is_absent && stranded == NULL && (n.has_host || !is_guarded)) {
        cli_hint(s, "Warning: The tasks of %s may have to wait, because %s", all->group,
                 why);
        return;
    }
    cli_error(s, "%s cannot move into the private network, because %s", all->group, why);
    if (stranded != NULL) {
        cli_hint(s, "%s has volumes of the project, and lacks the network.", stranded);
    }
    cli_hint(s, "Nothing is changed.");
    c->status = CLI_FAILED;
}

/* The scheduler keeps the private form off the hosts that lack the network. */
static bool choose_first_form(struct cmp_choice *c, const char *group)
{
    const struct network_state n = read_network(c);
    if (!n.has_host && c->status == CLI_DONE) {
        c->reason = n.obstacle;
        c->would_open_ports = !n.is_all_filtered;
        return false;
    }
    if (n.obstacle != NULL && c->status == CLI_DONE && c->s->mode != CLI_MODE_READ) {
        cli_hint(c->s, "Warning: %s cannot use all hosts, because %s", group, n.obstacle);
    }
    free(n.obstacle);
    return true;
}

bool cmp_choose_form(void *arg, const struct cmp_apps *all)
{
    struct cmp_choice *c = arg;
    const char *wanted = cli_value(&c->s->args, CLI_NETWORK);
    if (wanted != NULL && (c->s->command->is_local || strcmp(wanted, "bridge") == 0)) {
        return strcmp(wanted, "private") == 0;
    }
    if (c->s->command->is_local) {
        c->reason = mu_xstrdup("'muster convert' asks no cluster.");
        return false;
    }
    enum stored_form stored = read_stored_form(c, all);
    if (stored == STORED_PRIVATE) {
        return true;
    }
    if (wanted != NULL) {
        check_move(c, all, stored);
        return true;
    }
    if (stored == STORED_BRIDGE) {
        c->reason = mu_xstrdup("it was first applied without it.");
        return false;
    }
    return choose_first_form(c, all->group);
}

int cmp_choice_review(const struct cmp_choice *c, const json_t *group)
{
    struct cli_session *s = c->s;
    MU_AUTO_BUF(ports, OPEN_PORTS_TEXT_MAX);
    size_t i, k;
    const json_t *app, *mapping;
    bool has_bridge = json_object_get(group, "jobs") != NULL;
    json_array_foreach (json_object_get(group, "apps"), i, app) {
        const json_t *container = json_object_get(app, "container");
        has_bridge = has_bridge || cli_find(json_object_get(app, "networks"), "mode",
                                            "container/bridge") != NULL;
        json_array_foreach (json_object_get(container, "portMappings"), k, mapping) {
            if (cmp_is_private_host_port(app, mapping)) {
                (void)mu_buf_printf(&ports, "%s%s:%d%s", ports.len > 0 ? ", " : "",
                                    strrchr(cli_text(app, "id"), '/') + 1,
                                    (int)cli_integer(mapping, "containerPort"),
                                    cli_is(mapping, "protocol", "udp") ? "/udp" : "");
            }
        }
    }
    if (c->reason == NULL || !has_bridge) {
        return CLI_DONE;
    }
    const char *id = cli_text(group, "id");
    if (c->would_open_ports && ports.len > 0) {
        bool refuses = s->mode == CLI_MODE_DEPLOY;
        if (refuses) {
            cli_error(s, "%s cannot use the private network, because %s", id, c->reason);
        } else {
            cli_hint(s, "Warning: %s cannot use the private network, because %s", id,
                     c->reason);
        }
        cli_hint(s, "In bridge mode, other machines could reach %s at random host ports.",
                 mu_buf_str(&ports));
        cli_hint(s, "Give a host the private network, or deploy with --network=bridge.");
        return refuses ? CLI_FAILED : CLI_DONE;
    }
    cli_hint(s, "Warning: %s is outside the private network, because %s", id, c->reason);
    cli_hint(s, "  %s",
             s->command->is_local
                 ? "For a project in the private network, add --network=private."
                 : "'muster apply --network=private' moves it, and restarts its "
                   "services.");
    return CLI_DONE;
}
