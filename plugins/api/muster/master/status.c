/* See status.h.
 *
 * The core's views are read twice. The first pass counts, and collects one sentence for
 * each problem. The second pass writes the masters and the registries. A survey of
 * findings makes only the first pass. It repeats every few seconds, so it takes a step
 * for each app. Its facts may then be some turns apart, which the wait of an alert
 * covers. */
#include "master/status.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/problems.h>
#include <muster/store.h>

#include "apps/app_fields.h"
#include "apps/compose/wording.h"
#include "apps/home_keys.h"
#include "interfaces/floating.h"
#include "interfaces/last_backup.h"
#include "interfaces/seats.h"
#include "interfaces/supplies.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/master_calls.h"
#include "kit/texts.h"
#include "master/exempt.h"
#include "master/leader.h"
#include "master/orphans.h"
#include "master/plugins.h"
#include "master/survey.h"
#include "outages/outages.h"
#include "peers/versions.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "verdict/exposure.h"
#include "verdict/findings.h"
#include "verdict/words.h"
#include "views/clone_view.h"
#include "views/distant_view.h"
#include "views/problem_keys.h"
#include "views/version_member.h"
#include "volumes/list.h"

/* A sentence names at most this many apps. */
#define NAMES_MAX 3
/* A dead host is marked unreachable within this time, also across a failover. */
#define MARKING_MS (15 * 60 * 1000)

/* The apps that have the same status. One sentence reports them together. */
struct trouble {
    uint32_t count;
    struct mu_buf names;
};

/* The app scheduler's limits. Each has two metrics: the name with "used.gauge", and with
 * "limit.gauge". */
static const struct {
    const char *metric;
    struct plug_limit limit;
} scheduler_limits[] = {
    {"marathon.service-ports.",
     {"limit/service-ports", "service ports",
      "Delete apps, or raise --local_port_max on the masters"}},
    {"marathon.secrets.",
     {"limit/secrets", "stored secrets", "Delete some with 'muster secret delete'"}},
    {"marathon.secret-bytes.",
     {"limit/secret-bytes", "bytes for secrets and their old values",
      "Delete some with 'muster secret delete'"}},
};
enum { LIMITS = PLUG_COUNT_OF(scheduler_limits) };

struct status_survey {
    struct mst_survey survey;
    double unusable_files, masters_without_key; /* two metrics */
    uint64_t used[LIMITS], allowed[LIMITS];
    struct mst_exempt *exempt;
    int read_status; /* negative: the apps could not be read */
    struct mst_outages outages;
    /* Only for a survey of findings: */
    struct mst_findings findings;
    struct mu_strings app_ids;
    size_t next_app;
    const struct mu_map_entry *next;
    int status;
    mu_finding_cb cb;
    void (*done)(void *arg, int status);
    void *arg;
};

struct summary {
    struct plug_viewer viewer;
    struct mu_strings problems; /* unless there are `findings` */
    struct mst_causes causes;   /* likewise */
    struct mst_outages *outages;
    struct mst_findings *findings;
    struct mu_strings *postponed; /* gets the ids of the apps; NULL: judge them at once */
    struct mst_cluster *cluster;
    uint32_t apps, wanted, running, surplus, unknown, deployments, tasks, rollbacks;
    struct trouble by_status[MST_SUSPENDED + 1];
    bool has_backups;            /* an app has the member `backup` */
    struct mst_array named_apps; /* the apps that the problems name */
    struct mu_pairs ownerless;   /* a field without its plugin -> the first app with it */
    struct mu_strings advice, notes, noted_apps;
    /* The problems of services and jobs. They come last, because they are often effects.
     */
    struct mu_strings late;
};

static void report(struct summary *s, const struct mu_finding *f, enum mst_loss loss)
{
    if (s->findings != NULL) {
        mst_findings_add(s->findings, f, loss);
    } else {
        mu_strings_add(&s->problems, f->text);
        mst_causes_add(&s->causes, &(struct mst_problem){*f, .loss = loss});
    }
}

/* Report f, with `text` behind its own. */
static void problem(struct summary *s, struct mu_finding f, const char *text)
{
    /* The text says what a component waits for. Without a text, there is no problem. */
    if (text != NULL && text[0] != '\0') {
        mu_auto_free char *sentence =
            plug_format("%s%s", f.text != NULL ? f.text : "", text);
        f.text = sentence;
        report(s, &f, MST_NO_LOSS);
    }
}
#define ABOUT(...) ((struct mu_finding){.key = __VA_ARGS__})

static void
host_problem(struct summary *s, const char *host, struct mu_finding f, enum mst_loss loss)
{
    mu_auto_free char *key = plug_format("host/%s", host);
    mu_auto_free char *command =
        loss != MST_LOST_MASTER ? plug_format("muster node show %s", host) : NULL;
    f.key = key;
    f.command = command;
    report(s, &f, loss);
}

/* Return the lost host that explains the status of an app, or NULL. */
static const char *host_to_blame(const struct mst_cluster *c,
                                 const struct mst_app_facts *f,
                                 enum mst_status status)
{
    const struct mu_app *app = f->row->app;
    const struct mu_task_failure *last = f->row->last_failure;
    bool has_failed =
        status == MST_FAILING && last != NULL && f->now_ms - last->wall_ms < MARKING_MS;
    if (has_failed && last->state == MU_TASK_FAILED) {
        return last->host; /* a crash on a living host has a cause of its own */
    }
    if (f->crowd != NULL && f->crowd->lost_host != NULL) {
        return f->crowd->lost_host;
    }
    for (size_t i = 0; status == MST_WAITING && i < c->lost.count; i++) {
        const struct mst_lost_node *n = (const struct mst_lost_node *)c->lost.v + i;
        int64_t lost_ms = n->unreachable_ms != 0 ? n->unreachable_ms : f->now_ms;
        /* The host is not to blame if it is too small, if the app has waited long before,
         * or if somebody has changed the app since. */
        if ((n->mem_milli == 0 ||
             (app->cpus_milli <= n->cpus_milli && app->mem_milli <= n->mem_milli)) &&
            (f->queued == NULL || f->queued->since_ms > lost_ms - MARKING_MS) &&
            app->last_config_ms <= lost_ms) {
            return n->host;
        }
    }
    return has_failed ? last->host : NULL;
}

/* The field `problems` only counts most apps. With is_spelled_out, it gets the sentence.
 */
static void app_finding(struct summary *s,
                        const struct mst_app_facts *f,
                        enum mst_status status,
                        struct mu_buf *why,
                        bool is_spelled_out)
{
    const struct mu_app_row *r = f->row;
    const char *id = r->app->id, *host = host_to_blame(s->cluster, f, status);
    uint32_t sick = status == MST_UNHEALTHY ? mst_failing_check_count(f) : 0;
    bool names_port = status == MST_UNHEALTHY && sick == 0;
    /* Any other `why` quotes tasks and checks, which may print secrets. */
    bool is_why_safe = status == MST_WAITING || names_port;
    const char *symptom = status == MST_FAILING ? mst_symptom(&f->symptoms) : NULL;
    if (symptom != NULL) {
        mu_buf_clear(why);
        mst_put_symptoms(&f->symptoms, why);
    } else if (!is_why_safe) {
        mu_buf_clear(why);
        (void)mu_buf_printf(why, "%" PRIu32 " of %" PRIu32 " instances %s",
                            sick > 0 ? sick : r->running, r->app->instances,
                            sick > 0 ? "fail a health check" : "run");
    }
    mu_auto_free char *key = plug_format("app%s", id);
    mu_auto_free char *text =
        plug_format("%s is %s: %s", plug_app_title(r->app).s,
                    symptom != NULL ? symptom : mst_status_name(status), mu_buf_str(why));
    const struct plug_phrase command = plug_app_command(r->app, "why", id);
    mu_auto_free char *cause = host != NULL ? plug_format("host/%s", host) : NULL;
    int64_t since_ms =
        status == MST_WAITING && f->queued != NULL ? f->queued->since_ms : 0;
    if (cause == NULL && status == MST_UNHEALTHY && f->crowd != NULL &&
        f->crowd->sick.count > 0) {
        cause = plug_format(PLUG_KEY_HUNG_DISK "%s", f->crowd->sick.host);
    }
    struct mst_problem p = {.f = {key, text, command.s, id, cause, since_ms}};
    if (s->findings != NULL) {
        report(s, &p.f, MST_NO_LOSS);
        return;
    }
    if (status == MST_FAILING && r->last_failure != NULL) {
        p.f.since_ms = r->last_failure->wall_ms; /* see PLUG_KEY_ENGINE_RESTART */
    }
    if (is_spelled_out) {
        mu_strings_add(&s->problems, text);
    }
    /* A lost database explains failed requests, also if they are too few for an outage.
     */
    if (symptom == mst_symptom_names[MST_FAILING_REQUESTS]) {
        p.needed_app = mst_outages_lost_dependency(s->cluster, f);
    }
    mst_causes_add(&s->causes, &p);
}

/* The reason for the wait of a database is why its site fails. The site's requests may
 * hang, and then no count shows that for a long time. */
static bool
put_blocked_site(struct summary *s, const struct mst_app_facts *f, struct mu_buf *why)
{
    const char *site = f->row->running == 0
                           ? mst_outages_site_of(s->outages, s->cluster, f->row->app->id)
                           : NULL;
    if (site != NULL) {
        (void)mu_buf_printf(why, ". It is down, and the site %s depends on it", site);
    }
    return site != NULL;
}

static void add_name(struct trouble *t, const char *name)
{
    if (t->count++ < NAMES_MAX) {
        (void)mu_buf_printf(&t->names, t->count == 1 ? "%s" : ", %s", name);
    }
}

static void note_ownerless(struct summary *s, const struct mu_app *app)
{
    for (size_t i = 0; i < app->field_count; i++) {
        const char *name = app->fields[i].name;
        void *unused;
        if (mu_pairs_get(&s->ownerless, name) == NULL &&
            plug_field_named(s->viewer.host, name, &unused) == NULL) {
            mu_pairs_add(&s->ownerless, name, app->id);
        }
    }
}

static void field_problems(struct summary *s)
{
    for (size_t i = 0; i < s->ownerless.count; i++) {
        const struct mu_pair *field = &s->ownerless.v[i];
        mu_auto_free char *key = plug_format("field/%s", field->key);
        mu_auto_free char *text =
            plug_format("apps such as %s have the field '%s', but the leader lacks its "
                        "plugin: load the plugin on all masters, or remove the field",
                        field->value, field->key);
        problem(s, ABOUT(key), text);
    }
    mu_pairs_release(&s->ownerless);
}

/* A leader that was elected after the loss of a host has not seen the primary move. */
static void note_primary(struct summary *s, const struct mst_crowd *crowd)
{
    if (s->findings != NULL || crowd == NULL || crowd->lost_host == NULL ||
        crowd->primaries.count != 1 || plug_is_listed(&s->noted_apps, crowd->app_id) ||
        strcmp(crowd->primaries.host, crowd->lost_host) == 0) {
        return;
    }
    mu_auto_free char *text =
        plug_format("the primary of %s is on %s, while its instance on %s is away",
                    crowd->app_id, crowd->primaries.host, crowd->lost_host);
    mu_strings_add(&s->notes, text);
}

/* The command that began the release may have exited before it failed. */
static void note_rollback(struct summary *s, const struct mst_app_facts *f)
{
    enum { SHOWN_MS = 60 * 60 * 1000 };
    const struct mu_app *app = f->row->app;
    const struct mu_release_failure *failure = f->row->release_failure;
    if (s->findings != NULL || failure == NULL || failure->rollback_id == NULL ||
        f->now_ms - failure->wall_ms >= SHOWN_MS || s->rollbacks++ >= NAMES_MAX) {
        return;
    }
    mu_auto_free char *text = plug_format(
        "a release of %s failed in the last hour, and was rolled back. See '%s'",
        plug_app_title(app).s, plug_app_command(app, "why", app->id + 1).s);
    mu_strings_add(&s->notes, text);
}

static void note_unnamed_rollbacks(struct summary *s)
{
    if (s->rollbacks > NAMES_MAX) {
        mu_auto_free char *text = plug_format(
            "%" PRIu32
            " apps in all were rolled back in the last hour. See 'muster history'",
            s->rollbacks);
        mu_strings_add(&s->notes, text);
    }
}

static void on_app(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_app_row *r = row;
    s->has_backups = s->has_backups || r->app->backup_json != NULL;
    /* A survey of findings comes here twice for each app. */
    if (s->findings == NULL || s->postponed != NULL) {
        note_ownerless(s, r->app);
    }
    if (s->postponed != NULL) {
        mu_strings_add(s->postponed, r->app->id);
        return;
    }
    struct mst_app_facts facts;
    struct mu_buf why;
    mu_buf_init(&why, 16384);
    mst_cluster_facts(s->cluster, r, &facts);
    enum mst_status status = mst_app_verdict(&facts, &why);
    bool is_bad =
        status == MST_FAILING || status == MST_WAITING || status == MST_UNHEALTHY;
    /* The scheduler may have forgotten the tasks of an unreachable host. */
    const char *missed_host = status == MST_WAITING && facts.deployment == NULL
                                  ? host_to_blame(s->cluster, &facts, status)
                                  : NULL;
    const char *outage = mst_outages_judge(s->outages, s->cluster, &facts, missed_host);
    if (is_bad && s->findings != NULL) {
        app_finding(s, &facts, status, &why, true);
    } else if (is_bad) {
        add_name(&s->by_status[status], plug_app_title(r->app).s);
        bool is_named = s->by_status[status].count <= NAMES_MAX;
        if (is_named) {
            mu_jw_string(&s->named_apps.w, r->app->id);
        }
        bool has_symptom = status == MST_FAILING && mst_symptom(&facts.symptoms) != NULL;
        bool blocks_site =
            status == MST_WAITING && outage == NULL && put_blocked_site(s, &facts, &why);
        app_finding(s, &facts, status, &why, is_named && (has_symptom || blocks_site));
    }
    mu_buf_release(&why);
    note_primary(s, facts.crowd);
    note_rollback(s, &facts);
    s->apps++;
    uint32_t wanted =
        r->app->holds_only || status == MST_FINISHED ? 0 : r->app->instances;
    s->wanted += wanted;
    s->surplus += facts.row->running > wanted ? facts.row->running - wanted : 0;
    s->running += facts.row->running;
    s->unknown += mst_unknown_count(&facts);
}

static void app_problems(struct summary *s)
{
    /* The app statuses that count as problems, with the worst status first. All other
     * statuses are normal. */
    static const enum mst_status bad[] = {MST_FAILING, MST_WAITING, MST_UNHEALTHY};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct trouble *t = &s->by_status[bad[i]];
        struct mu_buf text;
        if (t->count == 0) {
            continue;
        }
        mu_buf_init(&text, 8192);
        (void)mu_buf_printf(&text, "%" PRIu32 " %s %s: %s%s", t->count,
                            t->count == 1 ? "app is" : "apps are",
                            mst_status_name(bad[i]), mu_buf_str(&t->names),
                            t->count > NAMES_MAX ? ", ..." : "");
        mu_strings_add(&s->problems, mu_buf_str(&text));
        mu_buf_release(&text);
    }
}

/* These lead the groups of their hosts, so they must be added first. */
static void add_lost_hosts(struct summary *s)
{
    const struct mst_lost_node *lost = s->cluster->lost.v;
    for (size_t i = 0; i < s->cluster->lost.count; i++) {
        const char *host = lost[i].host;
        mu_auto_free char *key = plug_format("host/%s", host);
        mu_auto_free char *command = plug_format("muster node show %s", host);
        mu_auto_free char *remedy =
            lost[i].absence == MST_REJOINING
                ? plug_strdup(MST_REJOIN_ADVICE)
                : plug_format("Bring it back, or see '%s'", command);
        MU_AUTO_BUF(text, 4096);
        mst_put_absence(lost[i].absence, host, &text);
        const struct mst_problem p = {.f = {key, mu_buf_str(&text), .command = command},
                                      .loss = MST_LOST_AGENT,
                                      .remedy = remedy};
        mst_causes_add(&s->causes, &p);
    }
}

static void node_problems(struct summary *s)
{
    const struct mst_node_trouble *all = s->cluster->troubles.v;
    for (size_t i = 0; i < s->cluster->troubles.count; i++) {
        mu_auto_free char *text = plug_format(
            "agent %s: %s%s", all[i].host, all[i].waits ? "waits for " : "", all[i].text);
        /* An alert would begin again when it loses its cause, so it gets none. */
        bool may_blame_disk = !all[i].waits && s->findings == NULL;
        mu_auto_free char *cause =
            may_blame_disk ? plug_format(PLUG_KEY_HUNG_DISK "%s", all[i].host) : NULL;
        host_problem(s, all[i].host, (struct mu_finding){.text = text, .cause = cause},
                     all[i].is_lost ? MST_LOST_AGENT : MST_NO_LOSS);
    }
}

static void on_clone(void *arg, const void *row)
{
    const struct plug_clone_row *c = row;
    mu_auto_free char *key = plug_format("clone/%s", c->agent_id);
    mu_auto_free char *text = plug_format(
        "the host %s (%s) is refused, because it has the agent id of %s (%s). If it is a "
        "clone, stop its agent and empty its --work_dir. If it has the current data, "
        "%srun 'muster node confirm %s'",
        c->hostname, c->ip, c->original_hostname, c->original_ip,
        c->is_original_connected ? "shut the other host down and " : "", c->hostname);
    problem(arg, ABOUT(key), text);
}

static void on_distant_agent(void *arg, const void *row)
{
    const struct plug_distant_row *a = row;
    mu_auto_free char *key = plug_format("version/agent/%s", a->hostname);
    mu_auto_free char *text =
        plug_format("the agent %s is refused: %s. Its tasks keep running, and those that "
                    "are replaced on other hosts run twice",
                    a->hostname, a->reason);
    problem(arg, ABOUT(key), text);
}

/* An old master does not check versions, and the election can make it the leader. */
static void on_member_version(void *arg, const void *row)
{
    const struct mu_member_row *r = row;
    char reason[PLUG_VERSION_REFUSAL_MAX];
    mu_auto_free char *name =
        plug_format("the master %s:%" PRIu32, r->member->hostname, r->member->port);
    if (r->state != MU_MEMBER_AWAY &&
        plug_versions_refuse(name, r->member->version, "the leading master",
                             MUSTER_VERSION, reason)) {
        mu_auto_free char *key = plug_format("version/master/%s:%" PRIu32,
                                             r->member->hostname, r->member->port);
        problem(arg, ABOUT(key), reason);
    }
}

static void on_registry(void *arg, const void *row)
{
    const struct mu_registry_row *r = row;
    /* Apps work while only one of these stores waits, so that store is named. */
    const char *name = strcmp(r->store, "jobs") == 0      ? "registry of jobs: "
                       : strcmp(r->store, "plugins") == 0 ? "registry of plugins: "
                                                          : "registry: ";
    problem(arg, ABOUT("registry", .text = name, .cause = MU_A_LOST_MASTER),
            r->waiting_for);
}

static void on_store_problem(void *arg, const char *text)
{
    problem(arg, ABOUT("store"), text);
}

static void on_plugin_problem(void *arg, const char *text, bool is_blocking)
{
    char key[80] = "plugin/";
    (void)is_blocking; /* this master leads */
    for (size_t i = 0, n = strlen(key), end = strcspn(text, ":");
         i < end && n + 1 < sizeof(key); i++) {
        if (isalpha((unsigned char)text[i])) {
            key[n++] = text[i];
        }
    }
    problem(arg, ABOUT(key), text);
}

static bool key_begins(const struct mu_finding *f, const char *prefix)
{
    return strncmp(f->key, prefix, strlen(prefix)) == 0;
}

static void on_plugin_finding(void *arg, const struct mu_finding *f, const char *quote)
{
    struct summary *s = arg;
    bool is_of_service = key_begins(f, PLUG_KEY_SERVICES);
    if (key_begins(f, PLUG_KEY_ADVICE)) {
        if (s->findings == NULL) {
            mu_strings_add(&s->advice, f->text);
        }
    } else if (key_begins(f, PLUG_KEY_NOTE)) {
        if (s->findings == NULL) {
            mu_strings_add(&s->notes, f->text);
            mu_strings_add(&s->noted_apps, f->app_id != NULL ? f->app_id : "");
        }
    } else if (key_begins(f, PLUG_KEY_ENGINE_RESTART)) {
        const struct mst_problem p = {*f, .remedy =
                                              "Muster replaces them. 'journalctl -u "
                                              "docker' there shows why it restarted"};
        mst_causes_add(&s->causes, &p);
    } else if (key_begins(f, PLUG_KEY_NO_GATEWAY)) {
        mst_outages_note_gateway(s->outages, f);
    } else if (s->findings == NULL &&
               (is_of_service || key_begins(f, PLUG_KEY_LAST_RUN))) {
        mu_strings_add(&s->late, f->text);
        mst_causes_add(&s->causes, &(struct mst_problem){.f = *f});
        if (is_of_service && f->app_id != NULL) {
            mu_jw_string(&s->named_apps.w, f->app_id);
        }
    } else if (quote != NULL && s->findings == NULL) {
        mu_auto_free char *end = plug_format(": %s", quote);
        problem(s, *f, end);
    } else {
        report(s, f, strncmp(f->key, "host/", 5) == 0 ? MST_LOST_MASTER : MST_NO_LOSS);
    }
}

static void on_scheduler(void *arg, const void *row)
{
    const struct mu_scheduler_row *r = row;
    const struct mst_cluster *c = ((const struct summary *)arg)->cluster;
    const struct mst_node_trouble *all = c->troubles.v;
    mu_auto_free char *cause =
        NULL; /* it waits for the tasks of the agents that are away */
    for (size_t i = 0; i < c->troubles.count && cause == NULL; i++) {
        if (all[i].is_lost && r->connected && r->recovered) {
            cause = plug_format("host/%s", all[i].host);
        }
    }
    problem(arg,
            ABOUT("scheduler", .text = "the app scheduler waits for ", .cause = cause),
            r->waiting_for);
}

static void on_misplaced_home(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_home_row *h = row;
    if (h->volume_count > 0) {
        mu_auto_free char *key = plug_format("misplaced%s", h->app_id);
        mu_auto_free char *text = mst_format_misplaced(&s->viewer, h);
        problem(s, ABOUT(key, .app_id = h->app_id, .command = "muster volume list"),
                text);
    }
}

static void on_unreachable(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    add_name(arg, a->hostname);
}

static void on_master(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_master_row *r = row;
    const struct mst_lost_node *lost = s->cluster->lost.v;
    mu_auto_free char *cause = NULL; /* a new leader waits for the agents that are away */
    for (size_t i = 0; i < s->cluster->lost.count; i++) {
        bool is_unreachable = mst_index_find(&s->cluster->nodes, lost[i].id) == NULL;
        if (is_unreachable && s->findings != NULL) {
            mu_auto_free char *text =
                plug_format("agent %s cannot be reached", lost[i].host);
            host_problem(
                s, lost[i].host,
                (struct mu_finding){.text = text, .since_ms = lost[i].unreachable_ms},
                MST_LOST_AGENT);
        } else if (is_unreachable) {
            mu_auto_free char *key = plug_format("host/%s", lost[i].host);
            mu_auto_free char *text =
                plug_format("agent %s cannot be reached. If it will not come back, run "
                            "'muster node remove %s'",
                            lost[i].host, lost[i].host);
            mst_causes_add(&s->causes, &(struct mst_problem){{key, .text = text},
                                                             .loss = MST_LOST_AGENT});
        } else if (cause == NULL) {
            cause = plug_format("host/%s", lost[i].host);
        }
    }
    problem(s, ABOUT("master", .text = "the master waits for ", .cause = cause),
            r->waiting_for);
    /* Unreachable agents are not in the view MU_Q_AGENTS, so node_problems() does not
     * report them. */
    if (r->agents_unreachable > 0 && s->findings == NULL) {
        struct trouble hosts = {0};
        struct mu_buf text;
        mu_buf_init(&hosts.names, 4096);
        mu_buf_init(&text, 8192);
        (void)plug_view(&s->viewer, MU_Q_UNREACHABLE_AGENTS, NULL, on_unreachable,
                        &hosts);
        (void)mu_buf_printf(
            &text,
            "%" PRIu32 " %s cannot be reached: %s%s. 'muster node remove HOST' removes a "
            "host that will not come back",
            r->agents_unreachable, r->agents_unreachable == 1 ? "agent" : "agents",
            mu_buf_str(&hosts.names), hosts.count > NAMES_MAX ? ", ..." : "");
        mu_strings_add(&s->problems, mu_buf_str(&text));
        mu_buf_release(&hosts.names);
        mu_buf_release(&text);
    }
}

static void on_member(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_member_row *r = row;
    const struct mu_host *host = s->viewer.host;
    int64_t away_ms = host->wall_ms(host) - r->away_ms;
    struct mu_buf text;
    if (s->findings == NULL && r->member->hostname != NULL) {
        mu_strings_add(&s->causes.master_hosts, r->member->hostname);
    }
    /* The owner of the seats names the masters that are away, and says what to do. */
    if (r->state != MU_MEMBER_AWAY || plug_seats_find(host) != NULL) {
        return;
    }
    mu_buf_init(&text, 1024);
    (void)mu_buf_printf(&text, "master %s:%" PRIu32 " has been away for ",
                        r->member->hostname, r->member->port);
    /* The clock may have been set back since the master went away. */
    mst_put_age(&text, away_ms > 0 ? (uint64_t)away_ms : 0);
    /* The agent on the same machine may have another name. */
    const char *name = r->member->hostname;
    const struct mst_lost_node *lost = s->cluster->lost.v;
    for (size_t i = 0; r->member->ip != NULL && i < s->cluster->lost.count; i++) {
        if (lost[i].ip != NULL && strcmp(lost[i].ip, r->member->ip) == 0) {
            name = lost[i].host;
        }
    }
    host_problem(s, name,
                 (struct mu_finding){.text = mu_buf_str(&text), .since_ms = r->away_ms},
                 MST_LOST_MASTER);
    mu_buf_release(&text);
}

/* The process counts the files of credentials and rules that it could not read again. The
 * plugin `secrets` counts the masters that lack its key. */
static void on_metric(void *arg, const char *name, double value)
{
    struct status_survey *s = arg;
    if (strcmp(name, "access/unusable_files") == 0) {
        s->unusable_files = value;
    } else if (strcmp(name, "secrets/masters_without_key") == 0) {
        s->masters_without_key = value;
    }
    for (size_t i = 0; i < LIMITS; i++) {
        const char *metric = scheduler_limits[i].metric;
        size_t len = strlen(metric);
        if (strncmp(name, metric, len) != 0) {
            continue;
        }
        if (strcmp(name + len, "used.gauge") == 0) {
            s->used[i] = (uint64_t)value;
        } else if (strcmp(name + len, "limit.gauge") == 0) {
            s->allowed[i] = (uint64_t)value;
        }
    }
}

static void metric_problems(struct summary *s, const struct status_survey *metrics)
{
    char text[200];
    double files = metrics->unusable_files, masters = metrics->masters_without_key;
    if (files > 0) {
        (void)snprintf(text, sizeof(text),
                       "the leader cannot use %.0f changed %s of passwords or rules, and "
                       "keeps the old settings: its log says why",
                       files, files > 1 ? "files" : "file");
        problem(s, ABOUT("access"), text);
    }
    if (masters > 0) {
        (void)snprintf(text, sizeof(text),
                       "%.0f %s the key of the stored secrets: 'muster secret list' says "
                       "which",
                       masters, masters > 1 ? "masters lack" : "master lacks");
        problem(s, ABOUT("secrets", .command = "muster secret list"), text);
    }
    const struct mu_problem_reader reader = {.tell = on_plugin_finding, .arg = s};
    for (size_t i = 0; i < LIMITS; i++) {
        plug_tell_if_scarce(&reader, &scheduler_limits[i].limit, metrics->used[i],
                            metrics->allowed[i]);
    }
}

/* ---- members ---- */

static void write_member(struct mu_jw *w, const struct mu_member *l)
{
    plug_kv_optional(w, "id", l->id);
    plug_kv_optional(w, "hostname", l->hostname);
    plug_kv_optional(w, "ip", l->ip);
    mu_jw_kv_int(w, "port", l->port);
    mu_jw_kv_int(w, "marathon_port", l->app_port);
    plug_kv_version(w, "version", "build", l->version);
}

struct master_list {
    struct mu_jw *w;
    const struct plug_seats *seats; /* NULL: the cluster has no list */
};

static void write_listed(void *arg, const void *row)
{
    static const char *const names[] = {
        [MU_MEMBER_LEADS] = "leading",
        [MU_MEMBER_STANDS_BY] = "standby",
        [MU_MEMBER_AWAY] = "away",
    };
    const struct master_list *list = arg;
    struct mu_jw *w = list->w;
    const struct mu_member_row *r = row;
    mu_auto_free char *address = plug_master_address(r->member);
    mu_jw_object_begin(w);
    write_member(w, r->member);
    plug_kv_optional(w, "client_address",
                     plug_seats_client_address(list->seats, address));
    mu_jw_kv_string(w, "status", names[r->state]);
    mst_write_time(w, "since", r->away_ms);
    mu_jw_object_end(w);
}

struct leadership_writer {
    struct mu_jw *w;
    const struct mst_cluster *cluster;
};

static void write_leadership(void *arg, const void *row)
{
    const struct leadership_writer *writer = arg;
    struct mu_jw *w = writer->w;
    const struct mu_master_row *r = row;
    if (r->leader != NULL) {
        plug_kv_object(w, "leader");
        write_member(w, r->leader);
        mst_write_time(w, "since", r->elected_ms);
        mu_jw_object_end(w);
    }
    /* Masters pass requests on, so a client may not know which master has answered. */
    plug_kv_object(w, "this");
    plug_kv_optional(w, "id", r->id);
    plug_kv_optional(w, "hostname", r->hostname);
    plug_kv_optional(w, "ip", r->ip);
    mu_jw_kv_int(w, "port", r->port);
    mu_jw_kv_bool(w, "leads", r->leading);
    mst_write_time(w, "started", r->start_ms);
    mu_jw_object_end(w);
    plug_kv_object(w, "agents");
    uint32_t silent = writer->cluster->silent_count;
    silent = silent < r->agents_active ? silent : r->agents_active;
    mu_jw_kv_int(w, "active", r->agents_active - silent);
    mu_jw_kv_int(w, "inactive", r->agents_inactive + silent);
    if (writer->cluster->away_count > 0) {
        mu_jw_kv_int(w, "away", writer->cluster->away_count);
    }
    mu_jw_kv_int(w, "unreachable", r->agents_unreachable);
    mu_jw_object_end(w);
}

static void write_registry(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_registry_row *r = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "store", r->store);
    mu_jw_kv_string(w, "plugin", r->plugin);
    plug_kv_optional(w, "why", r->waiting_for);
    if (r->details != NULL && r->details_len > 0) {
        mu_jw_key(w, "details");
        mu_jw_raw(w, r->details, r->details_len);
    }
    mu_jw_object_end(w);
}

static void on_process(void *arg, const void *row)
{
    const struct mu_process_row *r = row;
    plug_kv_version(arg, "version", "build", r->version);
}

static void count_tasks(void *arg, const void *row)
{
    struct summary *s = arg;
    s->tasks += (uint32_t)mst_cluster_tasks_of(s->cluster, row);
}

/* Returns a negative code if the apps could not be read. */
static int read_summary(struct summary *s, const struct status_survey *metrics)
{
    const struct plug_viewer *v = &s->viewer;
    /* These come first, because they may be the cause of the others. */
    void *instance;
    const struct mu_problem_calls *plugins =
        v->host->find_interface(v->host, MU_PROBLEMS_INTERFACE, &instance);
    if (plugins != NULL) {
        plugins->each(instance, on_plugin_problem, s);
        plugins->each_for(instance,
                          &(struct mu_problem_reader){v->principal, s->findings != NULL,
                                                      on_plugin_finding, s});
    }
    (void)v->core->query(v->core, PLUG_Q_CLONES, NULL, on_clone, s);
    (void)v->core->query(v->core, PLUG_Q_DISTANT_AGENTS, NULL, on_distant_agent, s);
    (void)plug_view(v, MU_Q_MASTERS, NULL, on_member_version, s);
    (void)plug_view(v, MU_Q_MASTER, NULL, on_master, s);
    (void)plug_view(v, MU_Q_MASTERS, NULL, on_member, s);
    (void)plug_view(v, MU_Q_REGISTRY, NULL, on_registry, s);
    const struct mu_store_calls *store =
        v->host->find_interface(v->host, MU_STORE_INTERFACE, &instance);
    if (store != NULL) {
        store->problems(instance, on_store_problem, s);
    }
    metric_problems(s, metrics);
    (void)plug_view(v, MU_Q_SCHEDULER, NULL, on_scheduler, s);
    node_problems(s);
    /* While the app scheduler loads, there are no apps to report. on_scheduler() has
     * already reported the loading as a problem. */
    int rc = metrics->read_status;
    rc = rc < 0 ? rc : plug_view(v, MU_Q_APPS, NULL, on_app, s);
    if (rc >= 0) {
        (void)plug_view(v, MU_Q_PODS, NULL, on_app, s);
        if (s->has_backups &&
            (store == NULL || v->host->find_interface(v->host, PLUG_BACKUPS_INTERFACE,
                                                      &instance) == NULL)) {
            problem(s, ABOUT("backups"),
                    "apps have the field 'backup', but the leader makes no backups: "
                    "load the extensions backups and store");
        }
        s->deployments = (uint32_t)s->cluster->deployments.count;
    }
    (void)plug_view(v, MU_Q_FRAMEWORKS, NULL, count_tasks, s);
    app_problems(s);
    field_problems(s);
    struct mu_buf text;
    mu_buf_init(&text, 16384);
    mst_put_orphan_problem(&text, v);
    problem(s, ABOUT("orphans", .command = "muster orphan list"), mu_buf_str(&text));
    (void)plug_view(v, MU_Q_HOMES, PLUG_HOMES_MISPLACED, on_misplaced_home, s);
    mu_buf_clear(&text);
    mst_exempt_put_problem(metrics->exempt, &text);
    problem(s, ABOUT("run_tasks"), mu_buf_str(&text));
    mu_buf_release(&text);
    /* MU_E_UNSUPPORTED: this master has no app scheduler. */
    return rc > 0 || rc == MU_E_UNSUPPORTED ? 0 : rc;
}

static enum mst_progress pass_finding(struct mst_survey *survey)
{
    struct status_survey *s = (struct status_survey *)survey;
    if (s->next == NULL) {
        s->status = s->read_status;
        return MST_ANSWERED;
    }
    const struct mu_finding f = mst_findings_get(&s->findings, s->next);
    s->next = s->next->next;
    s->cb(s->arg, &f);
    return MST_GOES_ON;
}

static enum mst_progress judge_next_app(struct mst_survey *survey)
{
    struct status_survey *s = (struct status_survey *)survey;
    if (s->next_app == s->app_ids.count) {
        mst_outages_report(&s->outages, &s->findings);
        s->next = s->findings.by_key.first;
        survey->answer = pass_finding;
        return MST_GOES_ON;
    }
    const struct plug_viewer *v = &survey->cluster.viewer;
    struct summary one = {
        .cluster = &survey->cluster, .findings = &s->findings, .outages = &s->outages};
    const char *id = s->app_ids.v[s->next_app++];
    int rc = plug_view(v, MU_Q_APPS, id, on_app, &one);
    rc = rc != 0 ? rc : plug_view(v, MU_Q_PODS, id, on_app, &one);
    s->read_status = rc < 0 ? rc : s->read_status;
    return MST_GOES_ON;
}

static enum mst_progress collect_findings(struct mst_survey *survey)
{
    struct status_survey *s = (struct status_survey *)survey;
    struct summary all = {.viewer = survey->cluster.viewer,
                          .cluster = &survey->cluster,
                          .findings = &s->findings,
                          .outages = &s->outages,
                          .postponed = &s->app_ids};
    s->read_status = read_summary(&all, s);
    survey->answer = judge_next_app;
    return MST_GOES_ON;
}

static void write_sentences(struct mu_jw *w, const struct mu_strings *texts)
{
    for (size_t i = 0; i < texts->count; i++) {
        mu_jw_string(w, texts->v[i]);
    }
}

static void write_app_counts(struct mu_jw *w, const struct summary *s)
{
    mu_jw_kv_int(w, "apps", s->apps);
    plug_kv_object(w, "instances");
    mu_jw_kv_int(w, "running", s->running);
    mu_jw_kv_int(w, "wanted", s->wanted);
    if (s->surplus > 0) {
        mu_jw_kv_int(w, "surplus", s->surplus);
    }
    if (s->unknown > 0) {
        mu_jw_kv_int(w, "unknown", s->unknown);
    }
    mu_jw_object_end(w);
    mu_jw_kv_int(w, "tasks", s->tasks);
    mu_jw_kv_int(w, "deployments", s->deployments);
}

static void
write_remarks(struct mu_jw *w, const char *key, const struct mu_strings *texts)
{
    if (texts->count > 0) {
        plug_kv_array(w, key);
        write_sentences(w, texts);
        mu_jw_array_end(w);
    }
}

static enum mst_progress answer(struct mst_survey *survey)
{
    struct mst *m = survey->m;
    struct mu_http_exchange *x = survey->x;
    struct summary s = {.viewer = survey->cluster.viewer,
                        .cluster = &survey->cluster,
                        .outages = &((struct status_survey *)survey)->outages};
    struct mu_buf problems;
    struct mu_jw list;
    struct mst_object o;
    mu_buf_init(&problems, (size_t)16 * 1024 * 1024);
    mu_jw_init(&list, &problems);
    mst_array_begin(&s.named_apps);
    for (size_t i = 0; i < sizeof(s.by_status) / sizeof(s.by_status[0]); i++) {
        mu_buf_init(&s.by_status[i].names, 4096);
    }
    /* This pass counts and collects the problems at the same time. The problems go to a
     * buffer of their own, because the counts come first in the answer. */
    mu_jw_array_begin(&list);
    add_lost_hosts(&s);
    (void)read_summary(&s, (const struct status_survey *)survey); /* a problem says why */
    size_t outages = mst_outages_write(s.outages, &list, &s.named_apps.w);
    write_sentences(&list, &s.problems);
    write_sentences(&list, &s.late);
    mu_jw_array_end(&list);
    mst_object_begin(&o);
    (void)plug_view(&s.viewer, MU_Q_PROCESS, NULL, on_process, &o.w);
    (void)plug_view(&s.viewer, MU_Q_MASTER, NULL, write_leadership,
                    &(struct leadership_writer){&o.w, s.cluster});
    plug_kv_array(&o.w, "masters");
    (void)plug_view(&s.viewer, MU_Q_MASTERS, NULL, write_listed,
                    &(struct master_list){&o.w, plug_seats_find(s.viewer.host)});
    mu_jw_array_end(&o.w);
    plug_kv_array(&o.w, "registries");
    (void)plug_view(&s.viewer, MU_Q_REGISTRY, NULL, write_registry, &o.w);
    mu_jw_array_end(&o.w);
    plug_floating_write_addresses(m->host, &o.w);
    write_app_counts(&o.w, &s);
    mst_exempt_write(((const struct status_survey *)survey)->exempt, &o.w);
    mst_array_write(&s.named_apps, &o.w, "problem_apps");
    mst_array_drop(&s.named_apps);
    mst_exposure_advise(&s.viewer, &s.advice);
    mst_plugins_advise(m, &s.advice);
    write_remarks(&o.w, "advice", &s.advice);
    note_unnamed_rollbacks(&s);
    mst_outages_add_causes(s.outages, &s.causes);
    mst_causes_write(&s.causes, &o.w, &s.notes);
    write_remarks(&o.w, "notes", &s.notes);
    plug_kv_uint(&o.w, "outages", outages);
    mu_jw_kv_bool(&o.w, "problems_complete", true);
    mu_jw_key(&o.w, "problems");
    mu_jw_raw(&o.w, problems.data, problems.len);
    if (mu_buf_ok(&problems)) {
        mst_object_reply(&o, m, x);
    } else {
        /* The list of problems ends in the middle, so the answer is not valid JSON. */
        mst_object_drop(&o);
        mst_refuse(m, x, 500, MST_TOO_LONG);
    }
    for (size_t i = 0; i < sizeof(s.by_status) / sizeof(s.by_status[0]); i++) {
        mu_buf_release(&s.by_status[i].names);
    }
    mu_buf_release(&problems);
    mu_strings_release(&s.advice);
    mu_strings_release(&s.notes);
    mu_strings_release(&s.noted_apps);
    mst_causes_release(&s.causes);
    mu_strings_release(&s.problems);
    mu_strings_release(&s.late);
    return MST_ANSWERED;
}

static enum mst_progress read_queue(struct mst_survey *survey)
{
    ((struct status_survey *)survey)->read_status =
        mst_cluster_complete(&survey->cluster);
    survey->answer = collect_findings;
    /* A client gets the queue and the apps of one moment. */
    return survey->x != NULL ? answer(survey) : MST_GOES_ON;
}

/* Each job has metrics, so reading them is a step of its own. */
static enum mst_progress read_metrics(struct mst_survey *survey)
{
    survey->m->host->metrics_each(survey->m->host, on_metric, survey);
    survey->answer = read_queue;
    return MST_GOES_ON;
}

static void release_status(struct mst_survey *survey)
{
    struct status_survey *s = (struct status_survey *)survey;
    mst_exempt_destroy(s->exempt);
    mst_outages_release(&s->outages);
    mst_findings_release(&s->findings);
    mu_strings_release(&s->app_ids);
    if (s->done != NULL) {
        s->done(s->arg, s->status);
    }
}

static enum mst_progress find_exempt(struct mst_survey *survey)
{
    struct status_survey *s = (struct status_survey *)survey;
    if (!mst_exempt_step(s->exempt)) {
        survey->answer = read_metrics;
    }
    return MST_GOES_ON;
}

static struct status_survey *plan_status(struct mst *m, struct mu_http_exchange *x)
{
    struct status_survey *s = mst_survey_create(m, x, mst_on_status, sizeof(*s));
    struct mst_cluster *c = &s->survey.cluster;
    s->exempt = mst_exempt_create(&c->viewer);
    s->survey.answer = find_exempt;
    s->survey.release = release_status;
    mst_cluster_plan_unreachable(c);
    mst_cluster_plan_nodes(c);
    mst_cluster_plan_crowds(c, NULL);
    mst_cluster_plan_counts(c, NULL);
    return s;
}

int mst_survey_findings(void *instance,
                        mu_finding_cb cb,
                        void (*done)(void *arg, int status),
                        void *arg)
{
    struct mst *m = instance;
    struct plug_leadership now;
    plug_leadership_note(&now, m->core);
    if (m->is_stopping || !now.leads) {
        return MU_E_NOT_LEADER;
    }
    struct status_survey *s = plan_status(m, NULL);
    s->cb = cb;
    s->done = done;
    s->arg = arg;
    s->status = MU_E_NOT_LEADER; /* unless it gets to its end */
    mst_survey_queue(&s->survey);
    return 0;
}

void mst_on_status(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    (void)req;
    bool may_wait = true;
    if (!mst_get_flag(arg, x, "wait", &may_wait)) {
        return;
    }
    bool leads =
        may_wait ? mst_lead(arg, x, mst_on_status) : mst_lead_now(arg, x, mst_on_status);
    if (!leads) {
        return;
    }
    mst_survey_run(&plan_status(arg, x)->survey);
}
