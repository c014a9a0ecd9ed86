/* See agent.h. */
#include "agent.h"

#include "join/secure_dir.h"

struct storing {
    struct identities *s;
    struct mu_http_exchange *x;
    char *dir, *secret;
    int status;
    struct mu_error err;
};

/* The answer is the last line of kit/codec_channel.h. */
static void
answer_leader(const struct identities *s, struct mu_http_exchange *x, const char *reason)
{
    json_auto_t *j =
        json_pack("{s:b, s:o}", "ok", reason[0] == '\0', "reason", plug_string(reason));
    mu_auto_free char *text = json_dumps(j, JSON_COMPACT);
    mu_auto_free char *line = mu_xasprintf("%s\n", text);
    s->host->http_reply(x, 200, NULL, 0, line, strlen(line));
}

static void store_on_worker(void *arg)
{
    struct storing *v = arg;
    mu_auto_free char *present = NULL;
    struct idn_id had, given;
    v->status = secure_dir_agent_secret(v->dir, &present, &v->err);
    if (v->status < 0 || strcmp(present, v->secret) == 0) {
        return;
    }
    /* A join, or another agent of this host, has been quicker. */
    if (idn_secret_id(present, &had) && idn_secret_id(v->secret, &given) &&
        strcmp(had.s, given.s) != 0) {
        return;
    }
    v->status = secure_dir_set_agent_secret(v->dir, v->secret, &v->err);
}

static void on_own_stored(void *arg)
{
    mu_auto_free struct storing *v = arg;
    v->s->is_storing_own = false;
    answer_leader(v->s, v->x, v->status < 0 ? v->err.text : "");
    free(v->secret);
    free(v->dir);
}

/* Return the folder of --credential, or NULL if a person has made that file. */
static char *find_secure_dir(const struct identities *s)
{
    const char *path = mu_core_flag(s->core, "credential").text;
    const char *slash = path != NULL ? strrchr(path, '/') : NULL;
    if (slash == NULL || strcmp(slash + 1, SECURE_DIR_MEMBER) != 0) {
        return NULL;
    }
    mu_auto_free char *dir = mu_xstrndup(path, (size_t)(slash - path));
    struct mu_error err;
    return secure_dir_check(dir, &err) < 0 ? mu_steal(&dir) : NULL;
}

static void
on_handout(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct identities *s = arg;
    json_auto_t *body = json_loadb(req->body, req->body_len, 0, NULL);
    const char *secret = plug_text(body, "secret");
    mu_auto_free char *dir = find_secure_dir(s);
    if (dir == NULL || req->principal == NULL) {
        answer_leader(s, x, "its --credential was set up by hand");
    } else if (strcmp(req->principal, "leader:channel") != 0 || secret[0] == '\0') {
        plug_refuse(s->host, x, 403, "Only the leader gives an agent its credential.");
    } else if ((s->roles & MU_ROLE_MASTER) != 0) {
        answer_leader(s, x, "its agent runs in the process of a master");
    } else if (s->is_storing_own || s->is_stopping) {
        answer_leader(s, x, "its agent is busy");
    } else {
        struct storing *v = MU_NEW(struct storing);
        *v = (struct storing){s, x, mu_steal(&dir), .secret = mu_xstrdup(secret)};
        s->is_storing_own = true;
        plug_jobs_work(&s->jobs, store_on_worker, on_own_stored, v);
    }
}

int idn_agent_serve(struct identities *s, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"POST", IDN_PATH, MU_ACTION_CHANGE, PLUG_AT_AGENT, on_handout},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = s};
    return plug_routes_add(&s->routes, &table, err);
}
