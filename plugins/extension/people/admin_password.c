/* See admin_password.h. */
#include "admin_password.h"

#include <ctype.h>

#include "codec_admin_file.h"
#include "join/secure_dir.h"
#include "peers.h"

enum { RESEND_MS = 5000, MASTER_IDS_MAX = 64 * 1024 };

enum step { READ_FILE, CHECK_OLD, PROBE_MASTERS, WRITE_FILE, SEND_TO_MASTERS, FINISH };

static const enum step change_steps[] = {READ_FILE,  CHECK_OLD,       PROBE_MASTERS,
                                         WRITE_FILE, SEND_TO_MASTERS, FINISH};
static const enum step resend_steps[] = {READ_FILE, SEND_TO_MASTERS, FINISH};
static const enum step probed_steps[] = {READ_FILE, FINISH};
static const enum step receive_steps[] = {WRITE_FILE, FINISH};

/* One run through a list of steps. The first failure skips to FINISH. */
struct update {
    struct people *p;
    struct ppl_call *call; /* NULL for resend_steps */
    const enum step *next;
    enum step step;
    void (*finish)(struct update *u);
    struct ppl_admin_password password;
    int refusal; /* an HTTP status, with the reason in `err`; 0: none */
    struct mu_error err;
};

static void advance(void *arg);

/* ---- steps ---- */

/* On a worker. */
static void access_file(void *arg)
{
    struct update *u = arg;
    const char *dir = u->p->admin.dir;
    int rc = u->step == READ_FILE ? ppl_admin_file_read(dir, &u->password, &u->err)
                                  : ppl_admin_file_write(dir, &u->password, &u->err);
    u->refusal = rc < 0 ? 409 : 0;
}

static void check_old_password(struct update *u)
{
    const json_t *body = u->call->body;
    if (!ppl_is_same(ppl_sha256(plug_text(body, "old")).s,
                     ppl_sha256(u->password.secret).s)) {
        u->refusal = 403;
        (void)mu_fail(&u->err, MU_E_INVALID, "The old password is wrong");
        return;
    }
    free(mu_map_remove(&u->p->guesses, PPL_ADMIN_NAME));
    mu_text_set(&u->password.secret, plug_text(body, "password"));
    /* The time orders this change after one that only a stopped master has. */
    int64_t now_ms = ppl_now(u->p);
    u->password.serial = now_ms > u->password.serial ? now_ms : u->password.serial + 1;
}

static void
on_master_response(void *arg, const char *address, const struct mu_http_answer *a)
{
    struct update *u = arg;
    if (a->status == 200) {
        return;
    }
    u->refusal = 409;
    if (u->step == SEND_TO_MASTERS) {
        (void)mu_fail(&u->err, MU_E_UNAVAILABLE,
                      "The password is changed, but the master %s has not confirmed it. "
                      "Muster keeps trying. Check that master's log",
                      address);
    } else if (a->status < 0) {
        (void)mu_fail(
            &u->err, MU_E_UNAVAILABLE,
            "Nothing is changed, because the master %s does not respond. Try again",
            address);
    } else {
        (void)mu_fail(&u->err, MU_E_UNSUPPORTED,
                      "Nothing is changed, because the master %s cannot store the "
                      "password. Upgrade all masters, and give them the same flags",
                      address);
    }
}

static void ask_other_masters(struct update *u)
{
    json_auto_t *body = json_pack("{s:s}", "ask", PPL_ASK_ADMIN_PASSWORD);
    if (u->step == SEND_TO_MASTERS) {
        ppl_set(body, "secret", u->password.secret);
        (void)json_object_set_new(body, "serial", json_integer(u->password.serial));
    }
    mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
    const struct plug_question q = {"POST", PPL_PEER_PATH, .json = text};
    plug_ask_all(&u->p->questions, &q, on_master_response, advance, u);
}

static void advance(void *arg)
{
    struct update *u = arg;
    /* A master passes a new password on, because the sender may die halfway. */
    if (u->step == WRITE_FILE && u->password.serial > u->p->admin.serial) {
        u->p->admin.serial = u->password.serial;
        mu_text_set(&u->p->admin.informed, NULL);
    }
    u->step = u->refusal != 0 ? FINISH : *u->next++;
    switch (u->step) {
    case READ_FILE:
    case WRITE_FILE:
        plug_jobs_work(&u->p->jobs, access_file, advance, u);
        break;
    case CHECK_OLD:
        check_old_password(u);
        plug_jobs_later(&u->p->jobs, advance, u);
        break;
    case PROBE_MASTERS:
    case SEND_TO_MASTERS:
        ask_other_masters(u);
        break;
    case FINISH:
        u->finish(u);
        free(u->password.secret);
        free(u);
        break;
    }
}

static void begin_update(const struct update *u)
{
    advance(mu_xmemdup(u, sizeof(*u)));
}

/* ---- the user's request ---- */

bool ppl_is_file_admin(const struct people *p, const char *principal)
{
    return p->admin.dir != NULL && strcmp(principal, PPL_ADMIN_NAME) == 0;
}

static void finish_change(struct update *u)
{
    u->p->admin.is_changing = false;
    if (u->refusal != 0) {
        ppl_answer_no(u->call, u->refusal, "%s.", u->err.text);
        return;
    }
    ppl_announce(u->call, "The user admin changed the password.");
    ppl_answer(u->call, 200, json_pack("{s:s}", "name", PPL_ADMIN_NAME));
}

/* Basic authentication also carries tokens and the credentials of hosts. */
static bool suits_basic_auth(const char *password)
{
    for (const char *at = password; *at != '\0'; at++) {
        if (iscntrl((unsigned char)*at)) {
            return false;
        }
    }
    return strncmp(password, MU_TOKEN_PREFIX, strlen(MU_TOKEN_PREFIX)) != 0 &&
           !secure_dir_is_own(password);
}

void ppl_admin_change(struct ppl_call *c)
{
    if (!suits_basic_auth(plug_text(c->body, "password"))) {
        ppl_answer_no(c, 400,
                      "The password of admin must not contain control characters, or "
                      "begin with '%s' or '%s'.",
                      MU_TOKEN_PREFIX, SECURE_DIR_OWN_PREFIX);
    } else if (c->p->admin.is_changing) {
        ppl_answer_no(c, 409, "Another change of this password is in progress.");
    } else {
        c->p->admin.is_changing = true;
        begin_update(&(struct update){c->p, c, change_steps, .finish = finish_change});
    }
}

/* ---- between masters ---- */

static void finish_receiving(struct update *u)
{
    if (u->refusal != 0) {
        u->p->host->log(u->p->host, MU_WARN, "cannot store the password of admin",
                        "error=%s", u->err.text);
        ppl_answer_no(u->call, u->refusal, "%s.", u->err.text);
    } else {
        ppl_answer(u->call, 200, json_object());
    }
}

void ppl_admin_receive(struct ppl_call *c)
{
    struct update u = {c->p, c, probed_steps, .finish = finish_receiving};
    /* Administrators may call the masters' routes too, but must know the old password. */
    if (!c->p->is_running || c->p->admin.dir == NULL ||
        strcmp(c->req->principal, "muster-master") != 0) {
        ppl_answer_no(c, 403,
                      "Only the masters of 'muster init' exchange this password.");
        return;
    }
    if (!ppl_has(c->body, "secret", "")) {
        u.next = receive_steps;
        u.password.secret = mu_xstrdup(plug_text(c->body, "secret"));
        u.password.serial = plug_number(c->body, "serial");
    }
    begin_update(&u);
}

static void finish_resending(struct update *u)
{
    struct ppl_admin *a = &u->p->admin;
    a->is_resending = false;
    if (u->refusal != 0) {
        mu_text_set(&a->informed, NULL);
        a->resend_ms = u->p->host->now_ms(u->p->host) + RESEND_MS;
    }
}

/* A master gets a new id at each start. */
static void
append_master_id(void *ids, const char *address, const struct mu_member_row *row)
{
    (void)address;
    if (row->state != MU_MEMBER_AWAY) {
        (void)mu_buf_printf(ids, "%s ", row->member->id);
    }
}

void ppl_admin_tick(struct people *p)
{
    struct ppl_admin *a = &p->admin;
    if (a->serial == 0 || a->is_changing || a->is_resending ||
        p->host->now_ms(p->host) < a->resend_ms) {
        return;
    }
    MU_AUTO_BUF(ids, MASTER_IDS_MAX);
    plug_each_other_master(&p->questions, append_master_id, &ids);
    if (a->informed == NULL || strcmp(a->informed, mu_buf_str(&ids)) != 0) {
        mu_text_set(&a->informed, mu_buf_str(&ids));
        a->is_resending = true;
        begin_update(&(struct update){p, NULL, resend_steps, .finish = finish_resending});
    }
}

void ppl_admin_start(struct people *p)
{
    mu_auto_free char *dir = mu_xstrdup(mu_core_flag(p->core, "secure_dir").text);
    const char *file = mu_core_flag(p->core, "credentials").text;
    if (dir == NULL || file == NULL) {
        return;
    }
    mu_auto_free char *expected = mu_xasprintf("%s/credentials.json", dir);
    struct ppl_admin_password password;
    struct mu_error err;
    if (strcmp(file, expected) == 0 && ppl_admin_file_read(dir, &password, &err) == 0) {
        p->admin.dir = mu_steal(&dir);
        p->admin.serial = password.serial;
        free(password.secret);
    }
}
