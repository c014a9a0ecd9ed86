/* See run.h. */
#include "cli/compose/run.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/apply/apply.h"
#include "cli/apply/diff.h"
#include "cli/compose/images.h"
#include "cli/compose/run_secrets.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/pulls.h"
#include "cli/jobs/requests.h"
#include "cli/jobs/runs.h"
#include "cli/logs/writers.h"
#include "cli/projects/requests.h"
#include "cli/translate/apps.h"
#include "cli/translate/reading/forms.h"

/* ---- the copy of the service ---- */

static void add_run_text(struct cmp_run *r,
                         struct cmp_node *map,
                         const char *key,
                         const char *text,
                         bool is_listed)
{
    if (!mu_utf8_is_valid(text, strlen(text))) {
        cmp_error(r, NULL, "An argument for '%s' is not UTF-8.", key);
        return;
    }
    struct cmp_node *n = cmp_new(r, CLI_NODE_SCALAR, map);
    n->text = text;
    n->is_quoted = true;
    if (!is_listed) {
        cmp_put(map, key, n);
        return;
    }
    if (cmp_member(map, key) == NULL) {
        cmp_put(map, key, cmp_new(r, CLI_NODE_LIST, map));
    }
    cmp_append(cmp_member(map, key), n);
}

/* The flags are read like a file that overrides the service. */
static void merge_run_flags(struct verb *v, struct cmp_run *r, struct cmp_node *copy)
{
    static const struct {
        const char *key;
        enum cli_option option;
        bool is_listed;
    } rows[] = {
        {"user", VERB_USER, false},
        {"working_dir", VERB_WORKDIR, false},
        {"entrypoint", VERB_ENTRYPOINT, false},
        {"environment", CLI_ENV, true},
        {"labels", CLI_LABEL, true},
        {"volumes", VERB_MOUNT, true},
        {"cap_add", VERB_CAP_ADD, true},
        {"cap_drop", VERB_CAP_DROP, true},
    };
    const struct cli_arguments *args = &v->s->args;
    const struct cmp_node line = {.place = {"command line", 1, 1}, .folder = ""};
    struct cmp_node *root = cmp_new(r, CLI_NODE_MAP, &line);
    struct cmp_node *over =
        cmp_map_at(r, cmp_map_at(r, root, "services"), args->words.v[0]);
    const char *text;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        for (size_t k = 0; (text = verb_value_at(v, rows[i].option, k)) != NULL; k++) {
            const char *pair = rows[i].option == CLI_ENV ? verb_variable(v, text) : NULL;
            add_run_text(r, over, rows[i].key, pair != NULL ? pair : text,
                         rows[i].is_listed);
        }
    }
    for (size_t i = 1; i < args->words.count; i++) {
        add_run_text(r, over, "command", args->words.v[i], true);
    }
    const char *policy = cli_pulls_override(v->s);
    /* The search for the image follows `never`. In a file, it would get a warning. */
    if (policy != NULL) {
        cmp_put_text(r, over, "pull_policy",
                     strcmp(policy, "never") == 0 ? "missing" : policy);
    }
    if (verb_has(v, VERB_ENTRYPOINT)) {
        cmp_remove(copy, cmp_member(copy, "command"));
    }
    cmp_forms_settle(r, root);
    if (!cmp_has_failed(r)) {
        cmp_forms_merge(r, cmp_key_find(cmp_key_find(NULL, "services"), "*"), copy, over);
    }
}

/* Of `x-muster`, a job keeps what its program sees. */
static void rewrite_own_members(struct cmp_run *r, struct cmp_node *copy)
{
    static const char *const moved[] = {
        "env", "secrets", "files",          "user",
        "mem", "cpus",    "resourceLimits", "sharedNetworks"};
    const struct cmp_node *old = cmp_get(copy, "x-muster");
    if (old == NULL) {
        return;
    }
    struct cmp_node *own = cmp_new(r, CLI_NODE_MAP, old);
    CMP_EACH(member, old)
    {
        if (member->key != NULL &&
            (strcmp(member->key, "run") == 0 || strcmp(member->key, "mounts") == 0)) {
            cmp_put(own, member->key, cmp_copy(r, member));
        }
    }
    struct cmp_node *run = cmp_map_at(r, own, "run");
    for (size_t i = 0; i < MU_COUNT_OF(moved); i++) {
        if (cmp_member(old, moved[i]) != NULL) {
            cmp_put(run, moved[i], cmp_copy(r, cmp_member(old, moved[i])));
        }
    }
    if (cmp_get(old, "container.docker") != NULL) {
        cmp_put(run, "docker", cmp_copy(r, cmp_get(old, "container.docker")));
    }
    cmp_remove(run, cmp_member(run, "restart"));
    cmp_put(copy, "x-muster", own);
}

static void add_one_off(void *arg, struct cmp_run *r, const struct cmp_project *project)
{
    static const char *const of_servers[] = {
        "ports", "expose",     "healthcheck", "restart",    "scale",   "container_name",
        "tty",   "stdin_open", "pre_start",   "post_start", "pre_stop"};
    static const char *const of_deploy[] = {"replicas", "mode", "update_config",
                                            "restart_policy", "labels"};
    struct verb *v = arg;
    verb_edit_builds(v, r, project);
    struct cmp_node *services = cmp_get(project->root, "services");
    struct cmp_node *copy = cmp_copy(r, cmp_member(services, v->wishes.services[0]));
    struct cmp_node *deploy = cmp_map_at(r, copy, "deploy"),
                    *placement = cmp_map_at(r, deploy, "placement");
    for (size_t i = 0; i < MU_COUNT_OF(of_servers); i++) {
        cmp_remove(copy, cmp_member(copy, of_servers[i]));
    }
    for (size_t i = 0; i < MU_COUNT_OF(of_deploy); i++) {
        cmp_remove(deploy, cmp_member(deploy, of_deploy[i]));
    }
    cmp_remove(placement, cmp_member(placement, "max_replicas_per_node"));
    CMP_EACH(network, cmp_get(copy, "networks"))
    {
        cmp_become(network,
                   cmp_new(r, CLI_NODE_MAP, network)); /* without aliases and addresses */
    }
    rewrite_own_members(r, copy);
    merge_run_flags(v, r, copy);
    /* In the bridge form, a job gets its volumes from a service that it depends on. */
    if (cmp_get(copy, "volumes") != NULL) {
        (void)cmp_map_at(r, cmp_map_at(r, copy, "depends_on"), v->wishes.services[0]);
    }
    if (cmp_member(services, v->wishes.one_off) != NULL) {
        cmp_error(r, NULL, "The project has a service '%s'. Choose another --name.",
                  v->wishes.one_off);
    }
    cmp_put(services, v->wishes.one_off, copy);
}

/* ---- the run ---- */

/* A job that has succeeded stays as it is, so that the next `up` still sees its change.
 */
static int find_untouched(struct verb *v, json_t **out)
{
    size_t i;
    json_t *job;
    int status = verb_running_apps(v, out);
    json_auto_t *jobs = status == CLI_DONE ? cli_jobs_below(v->s, v->group) : NULL;
    json_array_foreach (jobs, i, job) {
        if (cli_is(json_object_get(job, "lastRun"), "status", "SUCCESS") &&
            !json_is_true(json_object_get(job, "once"))) {
            (void)json_object_set(*out, cli_text(job, "id"), job);
        }
    }
    return status;
}

/* A deploy would give these services the local files and settings. */
static int start_stopped_dependencies(struct verb *v)
{
    json_auto_t *project = NULL;
    int status = v->wishes.skips_needs ? CLI_DONE
                                       : cli_project_get(v->s, v->group, false, &project);
    size_t i;
    const json_t *row;
    struct mu_strings stopped = {0};
    json_auto_t *needed = verb_chosen_services(v, true);
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        const char *id = cli_text(row, "id"), *name = verb_service_name(v, id);
        if (json_is_true(json_object_get(row, "stopped")) &&
            json_object_get(needed, name) != NULL &&
            strcmp(name, v->wishes.services[0]) != 0) {
            mu_strings_add(&stopped, id);
        }
    }
    if (status == CLI_DONE && stopped.count > 0) {
        status = cli_project_act(v->s, v->group, "start", &stopped);
    }
    mu_strings_release(&stopped);
    return status;
}

static int run_awaited_jobs(struct verb *v, const json_t *awaited)
{
    int status = CLI_DONE;
    json_auto_t *jobs = awaited != NULL ? cli_jobs_below(v->s, v->group) : NULL;
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(awaited); i++) {
        const char *id = json_string_value(json_array_get(awaited, i));
        if (!cli_is(json_object_get(cli_find(jobs, "id", id), "lastRun"), "status",
                    "SUCCESS")) {
            status = cli_run_and_follow(v->s, id, NULL, NULL);
        }
    }
    return status;
}

/* `place` is VOLUME[/PATH]. */
static const char *path_in_file(struct verb *v, const json_t *run, const char *place)
{
    const char *volume = mu_arena_memdup(&v->texts.arena, place, strcspn(place, "/"));
    const char *rest = place + strlen(volume);
    const json_t *mount =
        cli_find(json_object_get(cli_description(run), "mounts"), "volume", volume);
    bool is_whole = strcmp(rest, "/.") == 0 || cli_volume_has_one_file(volume);
    return mu_arena_printf(&v->texts.arena, "%s%s",
                           mount != NULL ? cli_text(mount, "source") : volume,
                           is_whole ? "" : rest);
}

/* `run -v ./backup:/b` is the usual way to get a dump out of a volume. */
static void warn_of_one_way_mount(struct verb *v, const json_t *run, const char *flag)
{
    size_t len = strcspn(flag, ":"), i;
    if ((flag[0] != '.' && flag[0] != '~') || flag[len] == '\0' || flag[len + 1] != '/') {
        return;
    }
    mu_auto_free char *source = mu_xstrndup(flag, len);
    mu_auto_free char *target = mu_xstrndup(flag + len + 1, strcspn(flag + len + 1, ":"));
    const json_t *mount;
    json_array_foreach (json_object_get(run, "volumes"), i, mount) {
        const char *place = cli_text(mount, "hostPath"),
                   *path = cli_text(mount, "containerPath");
        mu_auto_free char *volume = mu_xstrndup(place, strcspn(place, "/"));
        const json_t *loan =
            cli_find(json_object_get(run, "borrows"), "containerPath", volume);
        if (loan == NULL || !cli_is(mount, "mode", "RW") || path[0] != '/' ||
            strcmp(cmp_absolute(&v->texts, path), cmp_absolute(&v->texts, target)) != 0) {
            continue;
        }
        cli_hint(v->s,
                 "Warning: Nothing is copied back to %s. What the run writes to %s stays "
                 "in a volume of the cluster. "
                 "Write to standard output, as in 'run -T ... > FILE', or fetch it "
                 "afterwards:",
                 source, target);
        cli_hint(v->s, "  muster volume copy %s:%s NEW_PATH", v->group + 1,
                 path_in_file(v, run, place));
    }
}

static int
run_one_off(struct verb *v, const struct cli_applied *applied, const uint64_t key[2])
{
    struct cli_session *s = v->s;
    json_t *job = applied->one_off;
    bool detaches = verb_has(v, VERB_RUN_DETACH), attaches = !detaches;
    s->out = v->out;
    s->err = v->err;
    const char *flag;
    for (size_t i = 0; (flag = verb_value_at(v, VERB_MOUNT, i)) != NULL; i++) {
        warn_of_one_way_mount(v, json_object_get(job, "run"), flag);
    }
    if (attaches) {
        cli_run_make_attachable(s, job, key);
    } else if (detaches) {
        verb_pass(v, CLI_DETACH, NULL);
    }
    v->has_program_status = !detaches;
    int status = cli_run_and_follow(s, cli_text(job, "id"), job, attaches ? key : NULL);
    /* The leader refuses this while the run goes on. After a lost connection, its output
     * is still needed. */
    if (verb_has(v, VERB_RM) && !detaches && status != CLI_NOT_RUN) {
        struct cli_reply r;
        mu_auto_free char *path = cli_job_path(cli_text(job, "id"), NULL, "");
        (void)cli_ask(s, "DELETE", path, NULL, &r); /* it also goes by itself */
        cli_reply_release(&r);
    }
    return status;
}

int verb_run(struct verb *v)
{
    uint64_t bits[3];
    if (getentropy(bits, sizeof(bits)) < 0) {
        cli_error(v->s, "The system gives no random numbers.");
        return CLI_FAILED;
    }
    const uint64_t key[2] = {bits[0] >> 1, bits[1] >> 1};
    const char *name = cli_value(&v->s->args, VERB_RUN_NAME);
    const char *id = cli_text(json_object_get(v->outline, "ids"), v->wishes.services[0]);
    struct mu_arena *arena = &v->texts.arena;
    char *copy = mu_arena_printf(
        arena, "%.52s-run-%s", strrchr(id, '/') + 1,
        name != NULL ? name : mu_arena_printf(arena, "%06x", (unsigned)(bits[2] >> 40)));
    for (char *dot; (dot = strchr(copy, '.')) != NULL;) {
        *dot = '-';
    }
    struct cli_applied applied = {0};
    json_auto_t *untouched = NULL;
    int status = start_stopped_dependencies(v);
    status = status != CLI_DONE ? status : find_untouched(v, &untouched);
    v->wishes.untouched = untouched;
    v->wishes.one_off = copy;
    v->wishes.edit = add_one_off;
    v->wishes.arg = v;
    if (status == CLI_DONE && verb_has(v, CLI_DRY_RUN)) {
        status = cli_diff(v->s);
        return status != CLI_DONE && status != CLI_DIFFERENT
                   ? status
                   : verb_say_undone(v, v->wishes.services[0], "run a new container");
    }
    status = status != CLI_DONE ? status : cli_apply_and_tell(v->s, &applied);
    status = status != CLI_DONE ? status : run_awaited_jobs(v, applied.awaited_jobs);
    struct mu_strings copies = {0};
    if (status == CLI_DONE) {
        status = verb_run_secrets_store(v, applied.run_secrets, bits[2], applied.one_off,
                                        &copies);
    }
    status = status != CLI_DONE ? status : run_one_off(v, &applied, key);
    if (!verb_has(v, VERB_RUN_DETACH)) {
        verb_run_secrets_delete(v, &copies);
    }
    mu_strings_release(&copies);
    cli_applied_release(&applied);
    return status;
}
