/* See upgrade_hosts.h. */
#include "cli/ssh/upgrade_hosts.h"

#include <inttypes.h>

#include "cli/commands/backup.h"
#include "cli/connection/api.h"
#include "cli/connection/profile.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/ssh/client_addresses.h"
#include "cli/ssh/known.h"
#include "cli/ssh/settle.h"
#include "join/authority.h"
#include "system/clock.h"

/* Hosts report their requests every five seconds. */
enum { UPGRADE_CALM_MS = 12000 };
/* With the leader last among the masters, there is only one election. */
enum upgrade_turn { TURN_OF_STANDBYS, TURN_OF_LEADER, TURN_OF_AGENTS, UPGRADE_TURNS };

struct host_upgrade {
    struct cli_remotes all;
    json_t *status, *nodes, *authority; /* from before the upgrade */
};

static void release_host_upgrade(struct host_upgrade *u)
{
    cli_remotes_close(&u->all);
    json_decref(u->status);
    json_decref(u->nodes);
    json_decref(u->authority);
}

/* ---- checks ---- */

static int read_cluster(struct host_upgrade *u)
{
    struct cli_session *s = u->all.s;
    int status = cli_get(s, "/muster/nodes", &u->nodes);
    if (status != CLI_DONE) {
        return status;
    }
    const char *refusal = cli_client_version_refusal(s->client);
    if (refusal != NULL) {
        cli_error(s, "%s.", refusal);
        return CLI_FAILED;
    }
    u->authority = cli_peek_json(s, "/muster/join");
    if (cli_is(u->authority, "authority", "")) {
        cli_error(s, "This needs port 5050 of a cluster that 'muster setup' or 'muster "
                     "init' has created. Run 'muster login HOST', or upgrade with apt.");
        return CLI_FAILED;
    }
    return cli_get(s, "/muster/status", &u->status);
}

static bool is_row_reached(const struct host_upgrade *u, const json_t *row)
{
    for (size_t i = 0; i < u->all.hosts.count; i++) {
        if (cli_settle_is_host(u->all.hosts.v[i], row)) {
            return true;
        }
    }
    return false;
}

static int reach_row(struct host_upgrade *u, const json_t *row)
{
    const char *name = cli_text(row, "hostname"), *ip = cli_text(row, "ip");
    if (cli_is(row, "status", "away") || cli_is(row, "status", "unreachable")) {
        cli_error(
            u->all.s,
            "%s is not connected. Bring it back or remove it first. See 'muster status'.",
            name);
        return CLI_FAILED;
    }
    if (is_row_reached(u, row)) {
        return CLI_DONE;
    }
    mu_auto_free char *known = cli_known_find(cli_text(u->authority, "authority"), ip);
    if (known == NULL || cli_remotes_add(&u->all, known) != CLI_DONE ||
        !is_row_reached(u, row)) {
        cli_error(u->all.s,
                  "Say how ssh reaches %s (%s): muster upgrade PACKAGE [USER@]HOST...",
                  name, ip);
        return CLI_FAILED;
    }
    return CLI_DONE;
}

static int reach_all_hosts(struct host_upgrade *u)
{
    const struct cli_arguments *args = &u->all.s->args;
    json_auto_t *rows = json_array();
    (void)json_array_extend(rows, json_object_get(u->status, "masters"));
    (void)json_array_extend(rows, json_object_get(u->nodes, "nodes"));
    int status = CLI_DONE;
    for (size_t i = 1; status == CLI_DONE && i < args->words.count; i++) {
        status = cli_remotes_add(&u->all, args->words.v[i]);
    }
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(rows); i++) {
        status = reach_row(u, json_array_get(rows, i));
    }
    return status;
}

static bool is_same_authority(const char *a, const char *b)
{
    char first[AUTHORITY_FINGERPRINT_SIZE], second[AUTHORITY_FINGERPRINT_SIZE];
    struct mu_error err;
    return authority_fingerprint(a, first, &err) == 0 &&
           authority_fingerprint(b, second, &err) == 0 && strcmp(first, second) == 0;
}

static int stage_package(const struct host_upgrade *u, struct cli_remote *h)
{
    if (!is_same_authority(cli_remote_result(h, "ca"),
                           cli_text(u->authority, "authority"))) {
        cli_error(u->all.s,
                  "%s does not belong to the cluster that you are logged in to. See "
                  "'muster use'.",
                  h->destination);
        return CLI_FAILED;
    }
    cli_hint(u->all.s, "%s: checking the package", h->destination);
    int status = cli_remote_upload(h);
    if (status == CLI_DONE) {
        status = CLI_REMOTE_STEP(h, "check_upgrade");
    }
    return status == CLI_DONE ? CLI_REMOTE_STEP(h, "simulate", "muster") : status;
}

/* Otherwise a second run would carry the problem that has stopped the first to all hosts.
 */
static int accept_problems(const struct host_upgrade *u)
{
    struct cli_session *s = u->all.s;
    const json_t *problems = json_object_get(u->status, "problems");
    cli_settle_list_problems(s, u->status);
    bool goes_on = json_array_size(problems) == 0 || cli_has(&s->args, CLI_YES) ||
                   cli_confirm(s, "Upgrade in spite of these problems?");
    return goes_on ? CLI_DONE : CLI_FAILED;
}

static int prepare_upgrade(struct host_upgrade *u)
{
    int status = cli_remotes_read_package(&u->all, u->all.s->args.words.v[0]);
    if (status == CLI_DONE) {
        status = read_cluster(u);
    }
    if (status == CLI_DONE) {
        status = reach_all_hosts(u);
    }
    if (status == CLI_DONE) {
        status = accept_problems(u);
    }
    for (size_t i = 0; status == CLI_DONE && i < u->all.hosts.count; i++) {
        status = stage_package(u, u->all.hosts.v[i]);
    }
    if (status != CLI_DONE) {
        return status;
    }
    cli_known_store(&u->all, cli_text(u->authority, "authority"));
    /* The backup has passwords, so it must not land in a repository. */
    mu_auto_free char *dir = cli_profile_own_dir();
    mu_auto_free char *path = mu_xasprintf("%s/before-upgrade-%" PRId64 ".backup", dir,
                                           rt_clock_wall_ms() / 1000);
    return cli_backup_save_to(u->all.s, path);
}

/* ---- changes ---- */

static enum upgrade_turn turn_of_host(const struct host_upgrade *u,
                                      const struct cli_remote *h)
{
    if (cli_settle_is_host(h, json_object_get(u->status, "leader"))) {
        return TURN_OF_LEADER;
    }
    return cli_remote_is(h, "role", "master") ? TURN_OF_STANDBYS : TURN_OF_AGENTS;
}

/* Fills the object with the ids of the apps' tasks that run on the host. */
static int
list_tasks_on(const struct host_upgrade *u, const struct cli_remote *h, json_t *ids)
{
    json_auto_t *response = NULL;
    int status = cli_get(u->all.s, "/v2/tasks?status=running", &response);
    const json_t *tasks = json_object_get(response, "tasks"),
                 *nodes = json_object_get(u->nodes, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        size_t count = cli_settle_is_host(h, node) ? json_array_size(tasks) : 0;
        for (size_t k = 0; k < count; k++) {
            const json_t *task = json_array_get(tasks, k);
            if (cli_is(task, "slaveId", cli_text(node, "id"))) {
                (void)json_object_set_new(ids, cli_text(task, "id"), json_true());
            }
        }
    }
    return status;
}

/* A replacement would leave no problem in the status. */
static int check_tasks_survived(const struct host_upgrade *u,
                                const struct cli_remote *h,
                                json_t *before)
{
    json_auto_t *after = json_object();
    int status = list_tasks_on(u, h, after);
    if (status != CLI_DONE) {
        return status;
    }
    const char *id;
    json_t *value;
    json_object_foreach (before, id, value) {
        if (json_object_get(after, id) == NULL) {
            cli_error(u->all.s,
                      "A task has stopped during the upgrade. See 'muster task show %s'.",
                      id);
            return CLI_FAILED;
        }
    }
    return CLI_DONE;
}

static int upgrade_one_host(const struct host_upgrade *u, struct cli_remote *h)
{
    struct cli_session *s = u->all.s;
    const char *version = cli_remote_result(h, "package");
    struct cli_settle settle = {.all = &u->all,
                                .known_problems = json_object_get(u->status, "problems")};
    /* The checks have taken time, in which another host may have failed. */
    int status = cli_settle_wait(&settle);
    if (status != CLI_DONE) {
        return status;
    }
    settle.upgraded = h;
    if (cli_remote_is(h, "version", version)) {
        cli_hint(s, "%s: has %s already", h->destination, version);
        return cli_settle_wait(&settle);
    }
    json_auto_t *tasks = json_object();
    status = list_tasks_on(u, h, tasks);
    if (status != CLI_DONE) {
        return status;
    }
    cli_hint(s, "%s: installing %s", h->destination, version);
    status = CLI_REMOTE_STEP(h, "upgrade");
    if (status != CLI_DONE) {
        return status;
    }
    cli_hint(s, "%s: watching the cluster", h->destination);
    settle.calm_ms = UPGRADE_CALM_MS;
    status = cli_settle_wait(&settle);
    return status == CLI_DONE ? check_tasks_survived(u, h, tasks) : status;
}

int cli_upgrade_hosts(struct cli_session *s)
{
    __attribute__((cleanup(release_host_upgrade))) struct host_upgrade u = {.all.s = s};
    int status = prepare_upgrade(&u);
    if (status != CLI_DONE) {
        cli_hint(s, "No host was changed.");
        return status;
    }
    for (enum upgrade_turn turn = TURN_OF_STANDBYS; turn < UPGRADE_TURNS; turn++) {
        for (size_t i = 0; i < u.all.hosts.count; i++) {
            struct cli_remote *h = u.all.hosts.v[i];
            status = turn_of_host(&u, h) == turn ? upgrade_one_host(&u, h) : CLI_DONE;
            if (status != CLI_DONE) {
                cli_hint(s,
                         "The upgrade has stopped at %s. Fix the cause and run it again, "
                         "or install the old package there with apt.",
                         h->destination);
                return status;
            }
        }
    }
    if (!s->wants_json) {
        cli_say(s, "All hosts run the new package.");
    }
    return cli_client_addresses_repair(&u.all);
}
