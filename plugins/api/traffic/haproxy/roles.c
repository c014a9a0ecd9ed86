/* See roles.h. */
#include "roles.h"

#include <inttypes.h>

#include "answers.h"
#include "commands.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "socket.h"

enum {
    ROLE_POLL_MS = 250,
    /* A new worker judges by a single check, which must not cost any connections. */
    DOUBT_POLLS = 4,
    SEARCH_POLLS = 20, /* a search may fail, so it is repeated after so many */
    SESSIONS_PER_LINE = 200,
    QUESTION_BYTES_MAX = 16 * 1024 * 1024
};

/* What is known of the check of one server. It outlasts a reload. */
struct server_role {
    char *instance_id, *service_id, *port_id;
    bool passes;
    char *why;            /* it does not pass; NULL: it does, or there is no result yet */
    uint64_t failed_poll; /* the first one with `why` */
    uint64_t seen_poll;   /* the last one at which the model had the server */
    bool is_told;
};

struct hap_roles {
    const struct mu_host *host;
    const struct hap_process *process; /* NULL: this is closing */
    void (*tell)(void *arg, const struct svc_line *line);
    void *arg;
    struct mu_map servers; /* a server's name -> struct server_role */
    struct mu_timer *timer;
    struct hap_call *poll;
    uint64_t polls;

    /* The search for sessions in old workers. It has its own call, since one may hang. */
    struct hap_call *search;
    bool must_search;
    size_t next_old;
    int old_worker;

    mu_cb closed_cb;
    void *closed_arg;
};

/* Returns true if r is closing, and must not be used. */
static bool settle_closing(struct hap_roles *r)
{
    if (r->process != NULL) {
        return false;
    }
    if (r->timer == NULL && r->poll == NULL && r->search == NULL) {
        mu_cb cb = r->closed_cb;
        void *arg = r->closed_arg;
        free(r);
        cb(arg);
    }
    return true;
}

/* ---- results ---- */

static void tell_role(const struct hap_roles *r, struct server_role *x)
{
    x->is_told = true;
    r->tell(r->arg, &(struct svc_line){.type = SVC_LINE_ROLE,
                                       .id = x->instance_id,
                                       .service_id = x->service_id,
                                       .port_id = x->port_id,
                                       .is_gateway =
                                           !hap_process_view(r->process).model->has_inner,
                                       .passes = x->passes,
                                       .text = x->why});
}

static void drop_role(struct hap_roles *r, const char *name)
{
    struct server_role *x = mu_map_remove(&r->servers, name);
    x->passes = false;
    free(mu_steal(&x->why));
    if (r->process != NULL) {
        tell_role(r, x);
    }
    r->must_search = true;
    free(x->instance_id);
    free(x->service_id);
    free(x->port_id);
    free(x);
}

static void meet_servers(struct hap_roles *r, const struct hap_pool *p)
{
    mu_map_foreach (e, &p->servers) {
        const struct hap_server *s = e->value;
        bool is_checked =
            s->up_count > 0 || (s->leaving_count > 0 && s->presence != HAP_ABSENT);
        if (!is_checked || s->instance_id == NULL) {
            continue;
        }
        struct server_role *x = mu_map_get(&r->servers, s->name);
        if (x == NULL) {
            x = PLUG_NEW(struct server_role);
            x->instance_id = plug_strdup(s->instance_id);
            x->service_id = plug_strdup(p->service->id);
            x->port_id = plug_strdup(p->port_id);
            (void)mu_map_add(&r->servers, s->name, x);
        }
        x->seen_poll = r->polls;
    }
}

/* Take one line of "show stat" (management.txt, section 9.1). */
static void take_role(struct hap_roles *r, char *line)
{
    enum { NAME = 1, STATE = 17, CHECK = 36, CODE, FIELDS };
    char *f[FIELDS];
    struct server_role *x = hap_split(line, ',', f, FIELDS) == FIELDS
                                ? mu_map_get(&r->servers, f[NAME])
                                : NULL;
    if (x == NULL) {
        return;
    }
    const char *check = f[CHECK] + strspn(f[CHECK], "* "); /* a check is under way */
    bool passes = strcmp(check, "L7OK") == 0;
    bool has_ended = check[0] == 'L' || strcmp(check, "SOCKERR") == 0;
    /* While the state and the last check disagree, the earlier result stays. */
    if (!has_ended || passes == (strncmp(f[STATE], "DOWN", 4) == 0)) {
        return;
    }
    char *why = passes ? NULL
                : strcmp(check, "L7STS") == 0
                    ? plug_format("status %" PRIu64, hap_number(f[CODE]))
                    : plug_strdup(strncmp(check, "L7", 2) == 0 ? "no HTTP response"
                                                               : "no connection");
    bool is_news = !x->is_told || passes != x->passes || !plug_same_text(why, x->why);
    x->failed_poll = x->why == NULL ? r->polls : x->failed_poll;
    x->passes = passes;
    free(x->why);
    x->why = why;
    if (is_news) {
        tell_role(r, x);
    }
}

static void on_role_stats(void *arg, char *answer)
{
    struct hap_roles *r = arg;
    r->poll = NULL;
    if (settle_closing(r) || answer == NULL) {
        return;
    }
    for (char *line; (line = hap_next_line(&answer)) != NULL;) {
        take_role(r, line);
    }
}

/* ---- old workers ---- */

static bool has_lost_role(const struct hap_roles *r, const struct server_role *x)
{
    return x == NULL || (x->why != NULL && r->polls >= x->failed_poll + DOUBT_POLLS);
}

static bool
must_end_session(const struct hap_roles *r, const char *backend, const char *server)
{
    if (strchr(server, HAP_ROLE_MARK) != NULL) {
        return has_lost_role(r, mu_map_get(&r->servers, server));
    }
    const struct hap_pool *p =
        mu_map_get(&hap_process_view(r->process).model->backends, backend);
    if (p != NULL && p->service != NULL && p->role_path == NULL) {
        return false;
    }
    /* The session may be older than the check of its port. */
    size_t len = strlen(server);
    mu_map_foreach (e, &r->servers) {
        if (strncmp(e->key, server, len) == 0 && e->key[len] == HAP_ROLE_MARK &&
            has_lost_role(r, e->value)) {
            return true;
        }
    }
    return false;
}

/* A line of "show sess" begins with "0x5f0: proto=tcpv4 src=ADDRESS fe=inner.in be=b7
 * srv=NAME". Return the session's id if it must end, or NULL. */
static const char *session_to_end(const struct hap_roles *r, char *line)
{
    enum { ID, BACKEND = 4, SERVER, NEXT, FIELDS };
    char *f[FIELDS];
    if (hap_split(line, ' ', f, FIELDS) < FIELDS || strncmp(f[BACKEND], "be=", 3) != 0 ||
        strncmp(f[SERVER], "srv=", 4) != 0) {
        return NULL;
    }
    f[ID][strspn(f[ID], "0123456789abcdefx")] = '\0';
    return must_end_session(r, f[BACKEND] + 3, f[SERVER] + 4) ? f[ID] : NULL;
}

static void search_next_worker(struct hap_roles *r);

/* Also takes the answer to the shutdowns, which lists no session. */
static void on_old_sessions(void *arg, char *answer)
{
    struct hap_roles *r = arg;
    r->search = NULL;
    if (settle_closing(r)) {
        return;
    }
    MU_AUTO_BUF(commands, QUESTION_BYTES_MAX);
    size_t count = 0;
    for (char *line; answer != NULL && count < SESSIONS_PER_LINE &&
                     (line = hap_next_line(&answer)) != NULL;) {
        const char *id = session_to_end(r, line);
        if (id != NULL) {
            (void)mu_buf_printf(&commands, "%s@!%d shutdown session %s",
                                count++ > 0 ? ";" : "", r->old_worker, id);
        }
    }
    r->must_search |= count == SESSIONS_PER_LINE;
    if (count > 0) {
        r->search = hap_ask_master(r->host, hap_process_view(r->process).dir,
                                   mu_buf_str(&commands), on_old_sessions, r);
    } else {
        search_next_worker(r);
    }
}

static void search_next_worker(struct hap_roles *r)
{
    struct hap_process_view v = hap_process_view(r->process);
    if (!v.is_steady) {
        r->must_search = true;
    } else if (r->next_old < v.processes->old_count) {
        r->old_worker = v.processes->old[r->next_old++];
        mu_auto_free char *line = plug_format("@!%d show sess", r->old_worker);
        r->search = hap_ask_master(r->host, v.dir, line, on_old_sessions, r);
    }
}

/* ---- the poll ---- */

static void on_role_poll_due(void *arg)
{
    struct hap_roles *r = arg;
    r->timer = NULL;
    if (settle_closing(r)) {
        return;
    }
    struct hap_process_view v = hap_process_view(r->process);
    MU_AUTO_BUF(lines, QUESTION_BYTES_MAX);
    r->polls++;
    mu_list_each (const struct hap_pool, p, &v.model->role_pools, with_role) {
        if (v.runs && p->service != NULL && p->number != 0) {
            meet_servers(r, p);
            (void)mu_buf_printf(&lines, HAP_SERVERS_COMMAND "\n",
                                hap_backend_name(p->number).text);
        }
    }
    mu_map_foreach_safe (e, &r->servers) {
        const struct server_role *x = e->value;
        r->must_search |= x->why != NULL && r->polls == x->failed_poll + DOUBT_POLLS;
        if (x->seen_poll != r->polls) {
            drop_role(r, e->key);
        }
    }
    if (v.is_steady && r->poll == NULL && lines.len > 0) {
        r->poll = hap_ask_worker(r->host, v.dir, mu_buf_str(&lines), on_role_stats, r);
    }
    if (r->search == NULL && (r->must_search || r->polls % SEARCH_POLLS == 0)) {
        r->must_search = false;
        r->next_old = 0;
        search_next_worker(r);
    }
    hap_roles_wake(r);
}

/* ---- the owner's calls ---- */

struct hap_roles *hap_roles_open(const struct mu_host *host,
                                 const struct hap_process *process,
                                 void (*tell)(void *arg, const struct svc_line *line),
                                 void *arg)
{
    struct hap_roles *r = PLUG_NEW(struct hap_roles);
    *r = (struct hap_roles){.host = host, .process = process, .tell = tell, .arg = arg};
    return r;
}

void hap_roles_wake(struct hap_roles *r)
{
    if (r->timer == NULL &&
        !mu_list_empty(&hap_process_view(r->process).model->role_pools)) {
        r->timer = r->host->timer_start(r->host, ROLE_POLL_MS, on_role_poll_due, r);
    }
}

void hap_roles_report_again(struct hap_roles *r)
{
    mu_map_foreach (e, &r->servers) {
        ((struct server_role *)e->value)->is_told = false;
    }
}

void hap_roles_retract(struct hap_roles *r)
{
    mu_map_foreach_safe (e, &r->servers) {
        drop_role(r, e->key);
    }
}

void hap_roles_close(struct hap_roles *r, mu_cb closed_cb, void *arg)
{
    r->process = NULL;
    r->closed_cb = closed_cb;
    r->closed_arg = arg;
    hap_roles_retract(r);
    mu_map_release(&r->servers);
    if (r->poll != NULL) {
        hap_call_cancel(r->poll);
    }
    if (r->search != NULL) {
        hap_call_cancel(r->search);
    }
    r->host->timer_cancel(r->host, r->timer);
    r->timer = r->host->timer_start(r->host, 0, on_role_poll_due, r);
}
