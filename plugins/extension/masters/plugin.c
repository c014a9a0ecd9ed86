/* The extension `masters` adds, replaces and removes the masters of a cluster that
 * `muster init --start` has made. See plugins/extension/masters/README.md, and README.md
 * for the other files. Without a roster on the disk it only answers GET /muster/masters.
 */
#include <errno.h>
#include <stdlib.h>

#include <muster/kind/extension.h>
#include <muster/problems.h>

#include "base/alloc.h"
#include "driver.h"
#include "join/roster_dir.h"
#include "kit/openapi.h"
#include "routes.h"
#include "survey.h"

#include "extension_masters_openapi.h" /* NOLINT(include): the build makes it */

_Static_assert((int)PLUG_SEATS_MAX == (int)ROSTER_MEMBERS_MAX, "each master has a row");

/* ---- interfaces ---- */

static const struct plug_seats *get_seats(void *instance)
{
    return &((const struct masters *)instance)->seats;
}

static void on_problem(const void *arg, const char *key, const char *text)
{
    const struct mu_problem_reader *reader = arg;
    const struct mu_finding f = {.key = key,
                                 .text = text,
                                 .command = "muster master list",
                                 .cause = strcmp(key, "masters") == 0 ? MU_A_LOST_MASTER
                                                                      : NULL};
    reader->tell(reader->arg, &f, NULL);
}

static void each_problem(void *instance, const struct mu_problem_reader *reader)
{
    const struct masters *m = instance;
    struct membership_facts facts;
    if (m->zk == NULL || m->stopped_cb != NULL) {
        return;
    }
    survey_facts(m, &facts, NULL);
    membership_problems(&facts, on_problem, reader);
    if (m->trouble[0] != '\0') {
        on_problem(reader, "masters", m->trouble);
    }
}

/* ---- life ---- */

/* The core declares and describes these flags. */
static const struct mu_flag masters_flags[] = {
    {"secure_dir", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME | MU_FLAG_HIDDEN, NULL, NULL, ""},
    {"zk", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME | MU_FLAG_HIDDEN | MU_FLAG_SECRET, NULL,
     NULL, ""},
    {"quorum", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME | MU_FLAG_HIDDEN, "1", NULL, ""},
    {0},
};

static void masters_destroy(void *instance)
{
    struct masters *m = instance;
    roster_release(&m->roster);
    roster_release(&m->found);
    roster_release(&m->install.roster);
    zks_url_release(&m->url);
    free(m->password);
    free(m->certificate);
    plug_routes_release(&m->routes);
    free(m);
}

/* The logs ask for the seats when they open, which is before an extension starts. So the
 * roster is read in `create`. */
static int read_roster(struct masters *m, const char *zk, struct mu_error *err)
{
    struct roster r = {0};
    int status = roster_dir_read(m->dir, &r, &m->self, err);
    if (status == -ENOENT) {
        return 0;
    }
    status = status < 0 ? status : roster_dir_password(m->dir, &m->password, err);
    if (status == 0 && m->self == 0) {
        status = mu_fail(err, MU_E_INVALID,
                         "this host was removed from the masters: 'muster master token "
                         "HOST' on a master invites it again");
    }
    mu_auto_free char *login =
        status == 0 ? mu_xasprintf("muster:%s", m->password) : NULL;
    if (status == 0 && zk != NULL && zks_url_parse(zk, &m->url, NULL) == 0 &&
        m->url.auth != NULL && strcmp(m->url.auth, login) == 0) {
        m->certificate = mu_xstrdup(roster_get(&r, m->self)->certificate);
        driver_adopt(m, &r);
    } else if (status == 0) {
        /* Never change the voters of somebody else's ZooKeeper. */
        m->host->log(
            m->host, MU_WARN,
            "the list of masters is not used, because --zk names another ZooKeeper",
            "dir=%s/masters", m->dir);
    }
    roster_release(&r);
    return status;
}

static int masters_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    struct masters *m = MU_NEW(struct masters);
    const char *dir = mu_flags_string(values, "secure_dir");
    m->host = host;
    m->dir = dir != NULL && dir[0] != '\0' ? dir : NULL;
    m->changed_cb = routes_go_on;
    m->has_no_links = mu_flags_int(values, "quorum") == 1;
    int status = m->dir != NULL ? read_roster(m, mu_flags_string(values, "zk"), err) : 0;
    if (status < 0) {
        masters_destroy(m);
        return status;
    }
    *out_instance = m;
    return 0;
}

static void masters_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct masters *m = instance;
    m->core = core;
    m->calls = (struct plug_calls){.host = m->host, .core = core};
    plug_routes_init(&m->routes, m->host, core, roles);
    plug_openapi_add(m->host, "masters", openapi_part);
}

static int masters_start(void *instance, struct mu_error *err)
{
    struct masters *m = instance;
    int status = routes_add(m, err);
    if (status < 0 || m->roster.count == 0) {
        return status;
    }
    /* The logs and the other masters know this master by the roster's address. */
    const char *listed =
        m->seats.v[roster_get(&m->roster, m->self) - m->roster.members].address;
    const char *own = m->host->master_address(m->host);
    if (own == NULL || strcmp(own, listed) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "this master has the address %s, but the list of masters has %s: "
                       "restore its flags for the address and the port",
                       own != NULL ? own : "(none)", listed);
    }
    return driver_start(m, err);
}

static void masters_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct masters *m = instance;
    m->stopped_cb = stopped_cb;
    m->stopped_arg = arg;
    plug_routes_stop(&m->routes);
    routes_go_on(m);
    if (m->zk != NULL) {
        driver_stop(m);
    } else {
        (void)m->host->timer_start(m->host, 0, stopped_cb, arg);
    }
}

static const struct mu_api_ops masters_ops = {sizeof(masters_ops), masters_attach};
static const struct plug_seats_calls seats_calls = {sizeof(seats_calls), get_seats};
static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      each_problem};
static const struct mu_interface masters_offers[] = {
    {PLUG_SEATS_INTERFACE, &seats_calls}, {MU_PROBLEMS_INTERFACE, &problem_calls}, {0}};

MU_PLUGIN_DEFINE(extension_masters) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "masters",
    .version = MU_PLUGIN_VERSION,
    .summary = "adds, replaces and removes masters: /muster/masters",
    .flags = masters_flags,
    .ops = &masters_ops,
    .create = masters_create,
    .start = masters_start,
    .stop = masters_stop,
    .destroy = masters_destroy,
    .interfaces = masters_offers,
    .roles = MU_ROLE_MASTER,
};
