/* See transfer.h. An import has these steps: read the source, compare it with the
 * cluster, let the master check the definitions without storing them, show the plan, and
 * ask the user. Only after these steps does the import change anything. So the user sees
 * all problems before the first change. With --move, this file creates the apps without
 * instances. Then the code in cli/move shifts the instances from the other cluster to
 * this cluster. */
#include "cli/commands/transfer.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/collection.h"
#include "cli/commands/job_transfer.h"
#include "cli/commands/old_versions.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/connect.h"
#include "cli/documents/document.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/jobs/import.h"
#include "cli/move/choice.h"
#include "cli/move/move.h"
#include "cli/session.h"
#include "cli/user_files.h"

/* Marathon leaves out each part that an `embed` does not name. */
#define ALL_DEFINITIONS                                                                  \
    "/v2/"                                                                               \
    "groups?embed=group.groups&embed=group.apps&embed=group.pods&embed=group.apps."      \
    "muster"

/* ---- the source ---- */

/* The apps to import, and where they come from. */
struct source {
    const char *name;
    /* The source is a cluster, which may be Marathon or Muster. NULL: it is a file. */
    struct cli_other_cluster *cluster;
    bool asks; /* the user must agree, unless --yes is given */
};

/* Marathon cannot have Muster's own members, so an import from it neither compares nor
 * removes those that the apps have got here. */
static bool is_marathon(const struct source *from)
{
    return from->cluster != NULL && from->cluster->is_marathon;
}

static const char *definitions_path(const struct source *from)
{
    return is_marathon(from) ? "/v2/groups" : ALL_DEFINITIONS;
}

/* If the source is a scheduler of jobs, this does the whole import, and writes no *out.
 */
static int read_cluster(struct cli_session *s, const struct source *from, json_t **out)
{
    int status = cli_other_open(s, from->name, from->cluster);
    if (status != CLI_DONE) {
        return status;
    }
    struct cli_reply r;
    cli_other_switch(s, from->cluster);
    status = cli_ask(s, "GET", "/v2/info", NULL, &r);
    cli_other_switch(s, from->cluster);
    from->cluster->is_marathon = strncmp(cli_text(r.json, "buildref"), "muster", 6) != 0;
    bool has_no_apps = r.status == 404;
    cli_reply_release(&r);
    if (status != CLI_DONE ||
        (has_no_apps && cli_import_foreign_jobs(s, from->cluster, &status))) {
        return status;
    }
    cli_other_switch(s, from->cluster);
    status = cli_get(s, definitions_path(from), out);
    cli_other_switch(s, from->cluster);
    return status;
}

static int read_file(struct cli_session *s, const struct source *from, json_t **out)
{
    struct mu_error err;
    if (cli_documents_read_json(from->name, out, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_FAILED;
    }
    return CLI_DONE;
}

static int read_own(struct cli_session *s, const char *path, struct cli_collection *out)
{
    json_t *root = NULL;
    struct mu_error err;
    int status = cli_get(s, path, &root);
    if (status == CLI_DONE && cli_collection_read(root, out, &err) < 0) {
        cli_error(s, "%s", err.text);
        status = CLI_FAILED;
    }
    json_decref(root);
    return status;
}

/* Keep only the parts that --group names. */
static int select_groups(struct cli_session *s, struct cli_collection *c)
{
    json_t *ids = json_array();
    for (size_t i = 0; i < s->args.values.count; i++) {
        const char *text = s->args.values.v[i].text;
        if (s->args.values.v[i].option == CLI_GROUP) {
            /* An empty value would become "/" and select the whole cluster, for example
             * if a script's variable is unset. Use an id that matches nothing instead. */
            mu_auto_free char *id = text[0] == '\0' ? mu_xstrdup("''") : cli_app_id(text);
            (void)json_array_append_new(ids, json_string_nocheck(id));
        }
    }
    const char *unknown = json_array_size(ids) > 0 ? cli_collection_select(c, ids) : NULL;
    int status = unknown == NULL ? CLI_DONE : CLI_NOT_FOUND;
    if (unknown != NULL) {
        cli_error(s, "--group: there is no group or app %s %s.", unknown,
                  cli_has(&s->args, CLI_MOVE_BACK) ? "in this cluster" : "to import");
    }
    json_decref(ids);
    return status;
}

/* ---- the plan ---- */

struct plan {
    struct cli_collection c;
    /* Definitions of apps. `keep` has the apps and pods that exist with a different
     * definition, and are not replaced because --replace is missing. */
    json_t *create, *replace, *keep;
    json_t *same;                    /* apps that exist with the same definition */
    json_t *new_pods, *changed_pods; /* to create, and to replace */
    json_t *refused;                 /* {"id": "/a", "reason": "..."} */
    json_t *warnings;                /* {"id": "/a", "message": "..."} */
    json_t *versions;                /* older versions to copy (old_versions.h) */
    bool lacks_versions;             /* some versions cannot be read or copied */
    bool is_whole_cluster;           /* the source has the root group */
    struct cli_job_plan jobs;
    struct cli_choice choice; /* the apps that a move takes or leaves */
};

/* A move sets the numbers of instances itself. So give each imported definition the
 * number that this cluster has now, or 0 for a new app. Then the numbers do not make two
 * definitions differ, and replacing a definition does not scale the app. */
static void keep_instances(json_t *definitions, const json_t *present, bool is_pod)
{
    size_t i;
    json_t *one;
    json_array_foreach (definitions, i, one) {
        const json_t *old = cli_find(present, "id", cli_text(one, "id"));
        cli_collection_set_instances(one, is_pod,
                                     old == NULL ? 0 : cli_collection_instances(old));
    }
}

static void classify_pods(struct plan *p, const json_t *present, bool replaces)
{
    size_t i;
    json_t *pod;
    json_array_foreach (p->c.pods, i, pod) {
        const json_t *old = cli_find(present, "id", cli_text(pod, "id"));
        if (old == NULL) {
            (void)json_array_append(p->new_pods, pod);
        } else if (!json_equal(old, pod)) {
            (void)json_array_append(replaces ? p->changed_pods : p->keep, pod);
        }
    }
}

/* An export from before 0.6.0 has no description, and the leader keeps the stored one. */
static bool is_same_app(const json_t *old, const json_t *app)
{
    json_auto_t *stored = json_deep_copy(old);
    if (json_object_get(app, "compose") == NULL) {
        (void)json_object_del(stored, "compose"); /* it may be absent */
    }
    return json_equal(stored, app);
}

/* Compare the import with the cluster, and leave out the groups that exist already. */
static void classify(struct plan *p, const struct cli_collection *present, bool replaces)
{
    size_t i;
    json_t *app;
    json_array_foreach (p->c.apps, i, app) {
        /* cli_collection_read() has given both definitions the same form, so json_equal()
         * can compare them. */
        const json_t *old = cli_find(present->apps, "id", cli_text(app, "id"));
        (void)json_array_append(old == NULL             ? p->create
                                : is_same_app(old, app) ? p->same
                                : replaces              ? p->replace
                                                        : p->keep,
                                app);
    }
    classify_pods(p, present->pods, replaces);
    for (i = json_array_size(p->c.groups); i > 0; i--) {
        const json_t *group = json_array_get(p->c.groups, i - 1);
        bool is_there = false;
        size_t k;
        json_t *old;
        json_array_foreach (present->groups, k, old) {
            is_there |= json_equal(old, group);
        }
        const char *id = json_string_value(group);
        if (is_there && json_object_get(p->c.enforcing, id) != NULL &&
            json_object_get(present->enforcing, id) == NULL) {
            (void)json_array_append_new(
                p->warnings, json_pack("{s:s, s:s}", "id", id, "message",
                                       "'enforceRole' is not imported, because the group "
                                       "exists. Set it with PATCH /v2/groups/ID."));
        }
        if (is_there) {
            (void)json_array_remove(p->c.groups, i - 1);
        }
    }
}

/* Keep the master's list of the fields that do not take effect. */
static void take_warnings(struct plan *p, const struct cli_reply *r)
{
    (void)json_array_extend(p->warnings, json_object_get(r->json, "warnings"));
    if (cli_integer(r->json, "moreWarnings") > 0) {
        (void)json_array_append_new(
            p->warnings,
            json_pack("{s:s, s:s}", "id", "/", "message",
                      "There are more warnings than one response can hold. Import fewer "
                      "apps at once, with --group, to see them all."));
    }
}

static const char *dry_run_path(const struct cli_session *s)
{
    return cli_is_strict(s) ? "/v2/groups?" CLI_WHOLE
                              "&dryRun=true&force=true&embed=warnings&strict=true"
                            : "/v2/groups?" CLI_WHOLE
                              "&dryRun=true&force=true&embed=warnings";
}

/* A dry run of a group stores nothing. This takes over the reference to `apps`. */
static int
try_apps(struct cli_session *s, const char *key, json_t *apps, struct cli_reply *out)
{
    /* Without the member `groups`, the groups of the cluster stay out of the check. */
    json_t *body = json_pack("{s:s, s:o}", "id", "/", key, apps);
    /* Without force=true, the master could refuse the check because a deployment is
     * running. In a dry run, force=true does not cancel that deployment. */
    int status = cli_ask(s, "PUT", dry_run_path(s), body, out);
    json_decref(body);
    return status;
}

/* Return why the scheduler refuses a role, or NULL. It does not say of which app. */
static const char *role_refusal(const struct cli_reply *r)
{
    const json_t *first = json_array_get(json_object_get(r->json, "details"), 0);
    return strcmp(cli_text(first, "path"), "/role") == 0
               ? json_string_value(json_array_get(json_object_get(first, "errors"), 0))
               : NULL;
}

/* Try each app alone, and move those whose role is refused to p->refused. */
static int
take_refused_roles(struct cli_session *s, struct plan *p, const char *key, json_t *apps)
{
    int status = CLI_DONE;
    for (size_t i = 0; i < json_array_size(apps) && status == CLI_DONE;) {
        json_t *app = json_array_get(apps, i);
        struct cli_reply r;
        status = try_apps(s, key, json_pack("[O]", app), &r);
        if (status == CLI_DONE && role_refusal(&r) != NULL) {
            (void)json_array_append_new(
                p->refused, json_pack("{s:s, s:s+}", "id", cli_text(app, "id"), "reason",
                                      "role: ", role_refusal(&r)));
            (void)json_array_remove(apps, i);
        } else {
            i++;
        }
        cli_reply_release(&r);
    }
    return status;
}

static bool is_claim_conflict(const struct cli_reply *r)
{
    const json_t *first = json_array_get(json_object_get(r->json, "details"), 0);
    return cli_is(first, "path", "/expose");
}

static bool has_expose(const json_t *definition)
{
    return json_array_size(json_object_get(definition, "expose")) > 0;
}

/* Append the definitions, and note their ids. Returns whether one of them has `expose`.
 */
static bool add_imported(json_t *out, json_t *ids, const json_t *definitions)
{
    bool has = false;
    size_t i;
    json_t *one;
    json_array_foreach (definitions, i, one) {
        has = has || has_expose(one);
        (void)json_array_append(out, one);
        (void)json_object_set_new(ids, cli_text(one, "id"), json_true());
    }
    return has;
}

/* A new app may take a public port or a host from an app that the same import changes. So
 * conflicts are checked once, among all definitions as they will be. */
static int
check_claims(struct cli_session *s, const struct plan *p, const json_t *present_apps)
{
    json_auto_t *ids = json_object(), *apps = json_array(), *pods = json_array();
    bool has_claims = add_imported(apps, ids, p->create);
    has_claims |= add_imported(apps, ids, p->replace);
    has_claims |= add_imported(pods, ids, p->new_pods);
    has_claims |= add_imported(pods, ids, p->changed_pods);
    if (!has_claims) {
        return CLI_DONE;
    }
    /* The request would delete the apps at the top level that it lacks. */
    size_t i;
    json_t *one;
    json_array_foreach (present_apps, i, one) {
        const char *id = cli_text(one, "id");
        if (has_expose(one) && strrchr(id, '/') == id &&
            json_object_get(ids, id) == NULL) {
            (void)json_array_append(apps, one);
        }
    }
    json_auto_t *body =
        json_pack("{s:s, s:O, s:O}", "id", "/", "apps", apps, "pods", pods);
    struct cli_reply r;
    int status = cli_ask(s, "PUT", dry_run_path(s), body, &r);
    if (status == CLI_DONE && is_claim_conflict(&r)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* Let the master check the definitions. An app that the master refuses must not block the
 * other apps, so the check is repeated without that app. */
static int
check_apps(struct cli_session *s, struct plan *p, const char *key, json_t *apps)
{
    mu_auto_free char *prefix = mu_xasprintf("/%s(", key);
    /* Each iteration removes an app or ends the loop. */
    while (json_array_size(apps) > 0) {
        size_t count = json_array_size(apps);
        struct cli_reply r;
        int status = try_apps(s, key, json_incref(apps), &r);
        bool is_good = status == CLI_DONE && cli_reply_is_good(&r);
        take_warnings(p, &r);
        if (status == CLI_DONE && role_refusal(&r) != NULL) {
            status = take_refused_roles(s, p, key, apps);
        } else if (status == CLI_DONE && !is_good) {
            (void)cli_take_refused(apps, prefix, json_object_get(r.json, "details"),
                                   p->refused);
        }
        if (status == CLI_DONE && !is_good && json_array_size(apps) == count) {
            is_good = is_claim_conflict(&r); /* see check_claims() */
            status = is_good ? CLI_DONE : cli_reply_explain(s, &r);
        }
        cli_reply_release(&r);
        if (status != CLI_DONE || is_good) {
            return status;
        }
    }
    return CLI_DONE;
}

/* An import sends groups without their other members. Show these members to the master in
 * a dry run, so that it warns of misspelled ones. Its other objections do not matter. */
static int check_groups(struct cli_session *s, struct plan *p)
{
    int status = CLI_DONE;
    for (size_t i = 0; i < json_array_size(p->c.rests) && status == CLI_DONE; i++) {
        struct cli_reply r;
        status = cli_ask(s, "PUT", dry_run_path(s), json_array_get(p->c.rests, i), &r);
        if (status == CLI_DONE && r.status == 400 && cli_is_strict(s)) {
            status = cli_reply_explain(s, &r);
        }
        take_warnings(p, &r);
        cli_reply_release(&r);
    }
    return status;
}

/* Find the older versions to copy. A file has none. */
static int
find_versions(struct cli_session *s, struct plan *p, struct cli_other_cluster *cluster)
{
    const struct {
        const json_t *apps;
        enum cli_app_fate fate;
    } lists[] = {{p->create, CLI_APP_CREATED},
                 {p->replace, CLI_APP_REPLACED},
                 /* An import that was interrupted may not have copied the versions of
                  * these apps. */
                 {p->same, CLI_APP_SAME}};
    int status = CLI_DONE;
    for (size_t i = 0; i < MU_COUNT_OF(lists) && cluster != NULL; i++) {
        status = status != CLI_DONE
                     ? status
                     : cli_old_versions_find(s, cluster, lists[i].apps, lists[i].fate,
                                             p->versions, &p->lacks_versions);
    }
    return status;
}

static void say_apps(struct cli_session *s,
                     const json_t *versions,
                     const char *title,
                     const json_t *apps)
{
    size_t i;
    json_t *app;
    json_array_foreach (apps, i, app) {
        const char *reason = cli_text(app, "reason");
        if (reason[0] != '\0') {
            cli_say(s, "  %-8s %s: %s", title, cli_text(app, "id"), reason);
        } else {
            int instances = (int)cli_collection_instances(app);
            const char *id = cli_text(app, "id");
            size_t older = json_array_size(json_object_get(versions, id));
            mu_auto_free char *copies = older == 0
                                            ? mu_xstrdup("")
                                            : mu_xasprintf(", copy %zu older version%s",
                                                           older, older == 1 ? "" : "s");
            cli_say(s, "  %-8s %s (%d instance%s%s)", title, id, instances,
                    instances == 1 ? "" : "s", copies);
        }
    }
}

/* Say each text once, with all definitions that it concerns. */
static void say_warnings(struct cli_session *s, const json_t *warnings)
{
    json_t *by_text = json_object();
    size_t i;
    json_t *one;
    json_array_foreach (warnings, i, one) {
        const char *text = cli_text(one, "message");
        if (json_object_get(by_text, text) == NULL) {
            (void)json_object_set_new(by_text, text, json_array());
        }
        (void)json_array_append(json_object_get(by_text, text), one);
    }
    if (json_object_size(by_text) > 0) {
        cli_say(s, "What does not take effect in Muster:");
    }
    const char *text;
    json_t *list;
    json_object_foreach (by_text, text, list) {
        for (i = 0; i + 1 < json_array_size(list); i++) {
            cli_say(s, "  %s,", cli_text(json_array_get(list, i), "id"));
        }
        cli_say(s, "  %s: %s", cli_text(json_array_get(list, i), "id"), text);
    }
    json_decref(by_text);
}

static void say_plan(struct cli_session *s, const struct plan *p, bool is_cluster)
{
    size_t i;
    json_t *text;
    say_apps(s, p->versions, "create", p->create);
    say_apps(s, p->versions, "create", p->new_pods);
    say_apps(s, p->versions, "replace", p->replace);
    say_apps(s, p->versions, "replace", p->changed_pods);
    say_apps(s, p->versions, "keep", p->keep);
    say_apps(s, p->versions, "same", p->same);
    say_apps(s, p->versions, "refuse", p->refused);
    json_array_foreach (p->c.groups, i, text) {
        cli_say(s, "  %-8s %s (group)", "create", json_string_value(text));
    }
    say_apps(s, NULL, "move", p->choice.moving);
    say_apps(s, NULL, "stay", p->choice.staying);
    cli_job_plan_print(s, &p->jobs);
    if (json_array_size(p->keep) > 0) {
        cli_say(s,
                "The apps marked 'keep' already exist. Use --replace to replace them.");
    }
    say_warnings(s, p->warnings);
    json_t *notes = cli_collection_notes(&p->c);
    if (json_array_size(notes) > 0) {
        cli_say(s, "What Muster does differently from Marathon:");
    }
    json_array_foreach (notes, i, text) {
        cli_say(s, "  %s", json_string_value(text));
    }
    json_decref(notes);
    if (is_cluster && json_array_size(p->create) > 0 &&
        !cli_has(&s->args, CLI_SUSPENDED) && !cli_has(&s->args, CLI_MOVE)) {
        cli_say(s, "The apps keep running in the other cluster, so they will run in "
                   "both. --suspended creates them without instances, and --move stops "
                   "the old instances.");
    }
}

/* ---- the change ---- */

/* A group that got enforceRole later may have older apps with another role. It would
 * refuse them as new apps, so it gets enforceRole after them. In a cluster, an app
 * without a role is such an app. In a file with one group, it wants the group's role. */
static bool is_enforced_last(const struct plan *p, const char *group)
{
    const json_t *lists[] = {p->create, p->new_pods};
    size_t len = strlen(group), i;
    bool is = false;
    json_t *one;
    if (json_object_get(p->c.enforcing, group) == NULL) {
        return false;
    }
    for (size_t k = 0; k < MU_COUNT_OF(lists); k++) {
        json_array_foreach (lists[k], i, one) {
            const char *id = cli_text(one, "id"), *role = cli_text(one, "role");
            is = is || (strncmp(id, group, len) == 0 && id[len] == '/' &&
                        (role[0] != '\0' || p->is_whole_cluster) &&
                        strcmp(role, group + 1) != 0);
        }
    }
    return is;
}

static void say_not_enforced(struct cli_session *s, const char *group)
{
    cli_hint(s, "%s: 'enforceRole' is not imported, because the masters refuse it.",
             group);
}

static int enforce_last(struct cli_session *s, const struct plan *p)
{
    int status = CLI_DONE;
    for (size_t i = 0; i < json_array_size(p->c.groups) && status == CLI_DONE; i++) {
        const char *id = json_string_value(json_array_get(p->c.groups, i));
        if (!is_enforced_last(p, id)) {
            continue;
        }
        mu_auto_free char *encoded = cli_encode_app(id);
        mu_auto_free char *path = mu_xasprintf("/v2/groups%s", encoded);
        json_t *body = json_pack("{s:b}", "enforceRole", true);
        struct cli_reply r;
        status = cli_ask(s, "PATCH", path, body, &r);
        if (status == CLI_DONE && r.status == 422) {
            say_not_enforced(s, id);
        } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
            status = cli_reply_explain(s, &r);
        }
        json_decref(body);
        cli_reply_release(&r);
    }
    return status;
}

/* Create the groups that do not exist yet. Apps create their groups themselves, but
 * groups without apps would be missing. */
static int create_groups(struct cli_session *s, const struct plan *p)
{
    size_t i;
    json_t *id;
    json_array_foreach (p->c.groups, i, id) {
        const char *group = json_string_value(id);
        json_t *body = json_pack(
            "{s:O, s:O*}", "id", id, "enforceRole",
            is_enforced_last(p, group) ? NULL : json_object_get(p->c.enforcing, group));
        struct cli_reply r;
        int status = cli_ask(s, "POST", "/v2/groups", body, &r);
        json_decref(body);
        /* 409 means that the group already exists. */
        if (status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 409) {
            status = cli_reply_explain(s, &r);
        }
        cli_reply_release(&r);
        if (status != CLI_DONE) {
            return status;
        }
    }
    return CLI_DONE;
}

/* If a version cannot be copied, only record that. The import of the pods and the move
 * still continue. */
static int
copy_versions(struct cli_session *s, struct plan *p, struct cli_other_cluster *cluster)
{
    int status = json_object_size(p->versions) == 0
                     ? CLI_DONE
                     : cli_old_versions_copy(s, cluster, p->versions);
    p->lacks_versions |= status == CLI_FAILED;
    return status == CLI_FAILED ? CLI_DONE : status;
}

/* Follow the deployment that the reply names. With --move, return at once, because the
 * code in cli/move waits for the deployments and shows their progress. */
static int follow(struct cli_session *s, struct cli_reply *r)
{
    if (cli_has(&s->args, CLI_MOVE) && cli_reply_is_good(r)) {
        cli_reply_release(r);
        return CLI_DONE;
    }
    return cli_follow_change(s, r, CLI_OTHER_GOAL, NULL);
}

/* Create or replace the pods with a PUT of the root group. The body lists only pods, so
 * the master leaves the apps of the group as they are. */
static int apply_pods(struct cli_session *s, const struct plan *p, const char *query)
{
    json_t *pods = json_deep_copy(p->new_pods);
    size_t i;
    json_t *pod;
    int status = CLI_DONE;
    if (cli_has(&s->args, CLI_SUSPENDED)) {
        json_array_foreach (pods, i, pod) {
            cli_collection_set_instances(pod, true, 0);
        }
    }
    (void)json_array_extend(pods, p->changed_pods);
    if (json_array_size(pods) > 0) {
        struct cli_reply r;
        json_t *body = json_pack("{s:s, s:O}", "id", "/", "pods", pods);
        mu_auto_free char *path = mu_xasprintf("/v2/groups?%s", query);
        status = cli_ask(s, "PUT", path, body, &r);
        json_decref(body);
        if (status == CLI_DONE) {
            status = follow(s, &r);
        } else {
            cli_reply_release(&r);
        }
    }
    json_decref(pods);
    return status;
}

static int apply(struct cli_session *s, struct plan *p, const struct source *from)
{
    mu_auto_free char *guards = cli_guards_marathon_query(&s->args);
    mu_auto_free char *query =
        mu_xasprintf("%s%s", guards, is_marathon(from) ? "" : "&" CLI_WHOLE);
    json_t *apps = json_deep_copy(p->create);
    size_t i;
    json_t *app;
    if (cli_has(&s->args, CLI_SUSPENDED)) {
        json_array_foreach (apps, i, app) {
            cli_collection_set_instances(app, false, 0);
        }
    }
    /* The apps that are replaced may be serving users, so --suspended does not apply to
     * them. All apps are sent in one deployment, which starts them in the order of their
     * dependencies. */
    (void)json_array_extend(apps, p->replace);
    int status = create_groups(s, p);
    /* The releases of the apps may run jobs. */
    status = status == CLI_DONE ? cli_job_plan_store(s, &p->jobs) : status;
    if (status == CLI_DONE && json_array_size(apps) > 0) {
        struct cli_reply r;
        mu_auto_free char *path = mu_xasprintf("/v2/apps?partialUpdate=false&%s", query);
        status = cli_ask(s, "PUT", path, apps, &r);
        /* The apps exist now. Their deployment may wait for hours, and the user may stop
         * this command meanwhile. So copy the versions first. */
        int copied = status == CLI_DONE && cli_reply_is_good(&r)
                         ? copy_versions(s, p, from->cluster)
                         : CLI_DONE;
        if (status == CLI_DONE) {
            status = follow(s, &r);
        } else {
            cli_reply_release(&r);
        }
        status = status == CLI_DONE ? copied : status;
    } else if (status == CLI_DONE) {
        status = copy_versions(s, p, from->cluster);
    }
    json_decref(apps);
    status = status == CLI_DONE ? apply_pods(s, p, query) : status;
    return status == CLI_DONE ? enforce_last(s, p) : status;
}

/* ---- the command ---- */

static int make_plan(struct cli_session *s, struct plan *p, const struct source *from)
{
    bool moves = cli_has(&s->args, CLI_MOVE), replaces = cli_has(&s->args, CLI_REPLACE);
    /* cli_choice_make() needs the numbers of instances in the source. keep_instances()
     * overwrites these numbers, so `source` holds a copy. */
    struct cli_collection source = {0}, present = {0};
    int status = read_own(s, definitions_path(from), &present);
    (void)json_array_extend(p->warnings, p->c.dropped);
    if (status == CLI_DONE && moves) {
        source = (struct cli_collection){.apps = json_deep_copy(p->c.apps),
                                         .pods = json_deep_copy(p->c.pods),
                                         .changed = json_incref(p->c.changed)};
        keep_instances(p->c.apps, present.apps, false);
        keep_instances(p->c.pods, present.pods, true);
    }
    if (status == CLI_DONE) {
        classify(p, &present, replaces);
        cli_collection_find_clashes(p->create, present.apps, p->replace, p->warnings);
        cli_collection_find_clashes(p->replace, present.apps, p->replace, p->warnings);
    }
    /* The check is also part of --dry-run, which then shows the apps that the master
     * refuses. */
    status = status == CLI_DONE ? check_groups(s, p) : status;
    status = status == CLI_DONE ? check_apps(s, p, "apps", p->create) : status;
    status = status == CLI_DONE ? check_apps(s, p, "apps", p->replace) : status;
    status = status == CLI_DONE ? check_apps(s, p, "pods", p->new_pods) : status;
    status = status == CLI_DONE ? check_apps(s, p, "pods", p->changed_pods) : status;
    status = status == CLI_DONE ? check_claims(s, p, present.apps) : status;
    status = status == CLI_DONE ? cli_job_plan_make(s, p->c.jobs, p->warnings, &p->jobs)
                                : status;
    status = status == CLI_DONE ? find_versions(s, p, from->cluster) : status;
    if (status == CLI_DONE && moves) {
        const struct cli_choice_input input = {.source = &source,
                                               .target = &present,
                                               .refused = p->refused,
                                               .replaces = replaces};
        cli_choice_make(&input, &p->choice);
    }
    cli_collection_release(&source);
    cli_collection_release(&present);
    return status;
}

static void print_plan(struct cli_session *s, const struct plan *p)
{
    /* "O*" leaves out the members that only a move or a source with jobs has. */
    cli_print_json(
        s,
        json_pack(
            "{s:O, s:O, s:O, s:O, s:O, s:O, s:O, s:O, s:O, s:O, s:o, s:O*, s:O*, s:O*}",
            "create", p->create, "groups", p->c.groups, "replace", p->replace, "keep",
            p->keep, "same", p->same, "refuse", p->refused, "versions", p->versions,
            "create_pods", p->new_pods, "replace_pods", p->changed_pods, "warnings",
            p->warnings, "notes", cli_collection_notes(&p->c), "move", p->choice.moving,
            "stay", p->choice.staying, "jobs", p->jobs.rows));
}

static int import_plan(struct cli_session *s, struct plan *p, const struct source *from)
{
    int status = make_plan(s, p, from);
    if (status != CLI_DONE) {
        return status;
    }
    if (!s->wants_json) {
        say_plan(s, p, from->cluster != NULL);
    }
    bool has_work =
        json_array_size(p->create) + json_array_size(p->replace) > 0 ||
        json_array_size(p->new_pods) + json_array_size(p->changed_pods) > 0 ||
        json_array_size(p->c.groups) > 0 || cli_job_plan_has(&p->jobs, "create") ||
        cli_job_plan_has(&p->jobs, "replace") || json_object_size(p->versions) > 0 ||
        json_array_size(p->choice.moving) > 0;
    if (cli_has(&s->args, CLI_DRY_RUN) || !has_work) {
        if (s->wants_json) {
            print_plan(s, p);
        } else {
            cli_say(s, has_work ? "Nothing has changed yet: this was a dry run."
                                : "There is nothing to import.");
        }
    } else if (from->asks && !cli_confirm(s, "Import this?")) {
        cli_error(s, "Nothing has changed.");
        return CLI_FAILED;
    } else {
        status = apply(s, p, from);
        if (status == CLI_DONE && cli_has(&s->args, CLI_MOVE)) {
            status = cli_move_run(s, from->cluster, &p->choice);
        }
    }
    /* A script must learn that something is missing, although the rest has been
     * imported. */
    bool is_partial = json_array_size(p->refused) > 0 || p->lacks_versions ||
                      cli_job_plan_has(&p->jobs, "refuse") ||
                      json_array_size(p->choice.staying) > 0;
    return status == CLI_DONE && is_partial ? CLI_FAILED : status;
}

/* --move-back creates no apps, because the earlier move has left the definitions in the
 * other cluster. */
static int move_back(struct cli_session *s, struct plan *p, const struct source *from)
{
    struct cli_collection own = {0};
    int status = read_own(s, "/v2/groups", &own);
    status = status == CLI_DONE ? select_groups(s, &own) : status;
    if (status == CLI_DONE) {
        const struct cli_choice_input input = {
            .source = &own, .target = &p->c, .is_back = true};
        cli_choice_make(&input, &p->choice);
    }
    cli_collection_release(&own);
    if (status != CLI_DONE) {
        return status;
    }
    bool has_work = json_array_size(p->choice.moving) > 0;
    if (!s->wants_json) {
        say_apps(s, NULL, "move", p->choice.moving);
        say_apps(s, NULL, "stay", p->choice.staying);
        cli_say(s, has_work ? "The other cluster runs its own definitions. Changes that "
                              "were made here do not move back."
                            : "There is nothing to move back.");
    }
    if (cli_has(&s->args, CLI_DRY_RUN) || !has_work) {
        if (s->wants_json) {
            cli_print_json(s, json_pack("{s:O, s:O}", "move", p->choice.moving, "stay",
                                        p->choice.staying));
        } else if (has_work) {
            cli_say(s, "Nothing has changed yet: this was a dry run.");
        }
    } else if (from->asks && !cli_confirm(s, "Move this back?")) {
        cli_error(s, "Nothing has changed.");
        return CLI_FAILED;
    } else {
        status = cli_move_run(s, from->cluster, &p->choice);
    }
    return status == CLI_DONE && json_array_size(p->choice.staying) > 0 ? CLI_FAILED
                                                                        : status;
}

static int
import_source(struct cli_session *s, const struct source *from, const json_t *json)
{
    struct plan p = {.create = json_array(),
                     .replace = json_array(),
                     .keep = json_array(),
                     .same = json_array(),
                     .new_pods = json_array(),
                     .changed_pods = json_array(),
                     .refused = json_array(),
                     .warnings = json_array(),
                     .versions = json_object(),
                     .is_whole_cluster = strcmp(cli_text(json, "id"), "/") == 0};
    struct mu_error err;
    int status = CLI_FAILED;
    if (cli_collection_read(json, &p.c, &err) < 0) {
        cli_error(s, "%s: %s", from->name, err.text);
    } else if (cli_has(&s->args, CLI_MOVE_BACK)) {
        status = move_back(s, &p, from);
    } else {
        status = select_groups(s, &p.c);
        status = status == CLI_DONE ? import_plan(s, &p, from) : status;
    }
    cli_choice_release(&p.choice);
    cli_job_plan_release(&p.jobs);
    json_decref(p.create);
    json_decref(p.replace);
    json_decref(p.keep);
    json_decref(p.same);
    json_decref(p.new_pods);
    json_decref(p.changed_pods);
    json_decref(p.refused);
    json_decref(p.warnings);
    json_decref(p.versions);
    cli_collection_release(&p.c);
    return status;
}

int cli_import_apps(struct cli_session *s, const json_t *json)
{
    const struct source from = {.name = s->args.words.v[0]};
    return import_source(s, &from, json);
}

/* Return the mistake in the options of a move, or NULL. */
static const char *check_options(const struct cli_arguments *args, bool is_cluster)
{
    bool is_back = cli_has(args, CLI_MOVE_BACK);
    if (!cli_has(args, CLI_MOVE) && !is_back) {
        return cli_has(args, CLI_SETTLE) ? "--settle needs --move or --move-back." : NULL;
    }
    if (!is_cluster) {
        return "A move needs the address of the other cluster, such as "
               "http://old-marathon:8080.";
    }
    if (is_back && (cli_has(args, CLI_MOVE) || cli_has(args, CLI_REPLACE))) {
        return "--move-back cannot be used with --move or --replace.";
    }
    if (cli_has(args, CLI_SUSPENDED)) {
        return "A move starts instances, so it cannot be used with --suspended.";
    }
    return cli_has(args, CLI_DETACH) ? "A move continues only while the command is "
                                       "running, so it cannot be used with --detach."
                                     : NULL;
}

int cli_import(struct cli_session *s)
{
    struct cli_other_cluster cluster = {0};
    struct source from = {.name = s->args.words.v[0],
                          .asks = !cli_has(&s->args, CLI_YES)};
    /* A master's address needs its scheme here. Otherwise it would look like the name of
     * a file. */
    from.cluster = strstr(from.name, "://") != NULL ? &cluster : NULL;
    const char *mistake = check_options(&s->args, from.cluster != NULL);
    if (mistake != NULL) {
        cli_error(s, "%s", mistake);
        return CLI_USAGE;
    }
    json_t *json = NULL;
    int status =
        from.cluster != NULL ? read_cluster(s, &from, &json) : read_file(s, &from, &json);
    if (json != NULL &&
        (cli_has(&s->args, CLI_MOVE) || cli_has(&s->args, CLI_MOVE_BACK))) {
        status = cli_move_check_clusters(s, &cluster);
    }
    if (json != NULL && status == CLI_DONE) {
        status = import_source(s, &from, json);
    }
    json_decref(json);
    cli_other_close(&cluster);
    return status;
}

/* ---- export ---- */

int cli_export(struct cli_session *s)
{
    json_t *root;
    int status = cli_get(s, ALL_DEFINITIONS, &root);
    if (status != CLI_DONE) {
        return status;
    }
    status = cli_jobs_export(s, root);
    if (status != CLI_DONE) {
        json_decref(root);
        return status;
    }
    struct cli_collection c;
    struct mu_error err;
    /* The export itself is `root`. The collection only checks the answer, and counts
     * what it holds. */
    if (cli_collection_read(root, &c, &err) < 0) {
        cli_error(s, "%s", err.text);
        cli_collection_release(&c);
        json_decref(root);
        return CLI_FAILED;
    }
    cli_collection_strip(root);
    const char *path = s->args.words.count == 0 ? "-" : s->args.words.v[0];
    /* Standard output is for pipes, so it gets only the JSON. */
    if (strcmp(path, "-") == 0) {
        cli_print_json(s, root);
    } else {
        char *text = json_dumps(root, JSON_INDENT(2));
        mu_auto_free char *whole = mu_xasprintf("%s\n", text);
        status = cli_write_file(s, path, whole, strlen(whole));
        free(text);
        json_decref(root);
        if (status == CLI_DONE) {
            size_t apps = json_array_size(c.apps), groups = json_array_size(c.groups);
            size_t pods = json_array_size(c.pods);
            mu_auto_free char *of_pods =
                pods == 0 ? mu_xstrdup("")
                          : mu_xasprintf(", %zu pod%s", pods, pods == 1 ? "" : "s");
            size_t jobs = json_array_size(c.jobs);
            mu_auto_free char *of_jobs =
                jobs == 0 ? mu_xstrdup("")
                          : mu_xasprintf(", %zu job%s", jobs, jobs == 1 ? "" : "s");
            cli_say(s,
                    "%s has %zu app%s%s%s and %zu group%s. 'muster import %s' reads it.",
                    path, apps, apps == 1 ? "" : "s", of_pods, of_jobs, groups,
                    groups == 1 ? "" : "s", path);
        }
    }
    cli_collection_release(&c);
    return status;
}
