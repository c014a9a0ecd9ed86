/* See rotation.h. */
#include "rotation.h"

#include "answers.h"
#include "base/vec.h"
#include "interfaces/seats.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
#include "kit/texts.h"
#include "peers.h"
#include "rights/viewer.h"

/* A commit ends after this many values or bytes. */
enum { RESEAL_VALUES = 200, RESEAL_BYTES = 256 * 1024 };

enum rotation_phase {
    ROTATION_NEW,
    ROTATION_ASKS,
    ROTATION_GIVES,
    ROTATION_TURNS,
    ROTATION_SEALS
};

struct sec_rotation {
    struct sec_routes *routes;
    struct mu_http_exchange *x;
    const char *key_path, *principal;
    bool may_be_plain;
    enum rotation_phase phase;
    MU_VEC(struct sec_peer) peers;
    size_t awaited; /* answers of peers, or of the app scheduler */
    char *failure;  /* the first one */
    struct sec_key key;
    struct mu_strings batch; /* name, sealed text and version of each value */
    size_t batch_bytes, sealed_count;
    struct mu_strings unreadable; /* names */
};

static void step_rotation(struct sec_rotation *r);

/* `master` is NULL for the leader. */
static void fail_rotation(struct sec_rotation *r, const char *master, const char *why)
{
    const struct mu_host *host = r->routes->host;
    if (r->failure == NULL) {
        r->failure = plug_format(
            "The master %s %s. %s%s",
            master != NULL ? master : host->master_address(host),
            r->phase <= ROTATION_ASKS ? "cannot get a new key"
                                      : "has not finished the rotation",
            why,
            r->phase <= ROTATION_ASKS ? "" : " No secret is lost. Repeat the command.");
    }
}

/* ---- the masters ---- */

static const char *fault_of_peer(const struct sec_rotation *r, const struct sec_peer *p)
{
    struct sec_key key;
    bool is_known = sec_ring_find(r->key_path, p->present.s, &key);
    sec_key_release(&key);
    if (p->is_old) {
        return "It is too old, or lacks 'secrets' in its --api. Upgrade all masters "
               "first.";
    }
    if (!is_known) {
        return "It has no key, or one that the leader lacks. Give all masters the same "
               "key first: 'muster help secret key' shows how.";
    }
    return r->phase > ROTATION_ASKS && !plug_is_listed(&p->ids, r->key.id.s)
               ? "It has not kept the new key."
               : NULL;
}

static void on_rotation_answer(struct sec_peer *p, const char *failure)
{
    struct sec_rotation *r = p->owner;
    failure = failure != NULL ? failure : fault_of_peer(r, p);
    if (failure != NULL) {
        fail_rotation(r, p->address, failure);
    }
    r->awaited--;
    step_rotation(r);
}

static void add_rotation_peer(void *arg, const struct sec_member *m)
{
    struct sec_rotation *r = arg;
    struct sec_peer p = {.calls = &r->routes->keys->calls,
                         .key_path = r->key_path,
                         .on_answer = on_rotation_answer,
                         .owner = r};
    (void)snprintf(p.address, sizeof(p.address), "%s", m->address);
    MU_VEC_PUSH(&r->peers, p);
    if (m->state == MU_MEMBER_AWAY) {
        fail_rotation(r, m->address,
                      plug_seats_find(r->routes->host) != NULL
                          ? "It is away. Start it or remove it first."
                          : "It is away. Start it first. If it is gone for good, restart "
                            "the other masters in turn, so that they forget it.");
    } else if (!m->is_private && !r->may_be_plain) {
        fail_rotation(r, m->address,
                      "The masters may talk without TLS, so a person who has the old key "
                      "could read the new one on the network. To accept that, add "
                      "--without-tls (in the API, withoutTls=true).");
    }
}

static void find_rotation_peers(struct sec_rotation *r)
{
    struct mu_error err;
    if (sec_key_check(r->key_path, &err) < 0) {
        fail_rotation(r, NULL, err.text);
    }
    const struct mu_host *host = r->routes->host;
    sec_each_member(&r->routes->keys->calls, add_rotation_peer, r);
    /* The election knows only the masters that this process has seen. */
    const struct plug_seats *seats = plug_seats_find(host);
    if (r->failure == NULL && seats != NULL && seats->count > r->peers.count + 1) {
        r->failure = plug_strdup("A master is away, so it cannot get a new key. 'muster "
                                 "master list' names it. Start it or remove it first.");
    }
}

static void call_rotation_peers(struct sec_rotation *r)
{
    for (size_t i = 0; r->failure == NULL && i < r->peers.count; i++) {
        struct sec_peer *p = &r->peers.v[i];
        struct mu_error err;
        int rc = 0;
        if (r->phase == ROTATION_ASKS) {
            sec_peer_ask(p);
        } else {
            rc = sec_peer_give(p, r->phase == ROTATION_TURNS ? r->key.id.s : "", &err);
        }
        r->awaited += rc == 0;
        if (rc < 0) {
            fail_rotation(r, p->address, err.text);
        }
    }
}

static void make_next_key(struct sec_rotation *r)
{
    char digits[2 * SEC_KEY_BYTES + 1];
    struct mu_error err;
    if (sec_random_text(digits, sizeof(digits) - 1) < 0) {
        fail_rotation(r, NULL, "It has no random numbers.");
    } else if (sec_key_parse(digits, &r->key, &err) < 0 ||
               sec_ring_add(r->key_path, digits, &err) < 0) {
        fail_rotation(r, NULL, err.text);
    }
    explicit_bzero(digits, sizeof(digits));
}

/* ---- the values ---- */

static void reseal_row(void *arg, const void *data)
{
    struct sec_rotation *r = arg;
    const struct mu_secret_row *row = data;
    if (r->batch.count / 3 >= RESEAL_VALUES || r->batch_bytes >= RESEAL_BYTES ||
        strcmp(sec_key_of_sealed(row->sealed).s, r->key.id.s) == 0) {
        return;
    }
    struct mu_error err;
    struct mu_buf value;
    MU_AUTO_BUF(sealed, SEC_SEALED_MAX);
    mu_buf_init(&value, SEC_SEALED_MAX);
    if (sec_ring_open(r->key_path, row->name, row->sealed, &value, &err) < 0) {
        if (r->unreadable.count == 0 ||
            strcmp(r->unreadable.v[r->unreadable.count - 1], row->name) != 0) {
            mu_strings_add(&r->unreadable, row->name);
        }
    } else if (sec_seal(&r->key, row->name,
                        (struct mu_slice){mu_buf_str(&value), value.len}, &sealed,
                        &err) < 0) {
        fail_rotation(r, NULL, err.text);
    } else {
        mu_strings_add(&r->batch, row->name);
        mu_strings_add(&r->batch, mu_buf_str(&sealed));
        mu_strings_add(&r->batch, row->version);
        r->batch_bytes += sealed.len;
    }
    sec_wipe(&value);
}

static void on_resealed(void *arg, const struct mu_command_result *result)
{
    struct sec_rotation *r = arg;
    if (result->status < 0) {
        mu_auto_free char *why = plug_format(
            "It cannot store the values (%s).",
            result->text != NULL ? result->text : mu_strerror(result->status));
        fail_rotation(r, NULL, why);
    }
    r->awaited--;
    step_rotation(r);
}

static void reseal_some(struct sec_rotation *r)
{
    const struct mu_core *core = r->routes->core;
    struct mu_error err;
    mu_strings_release(&r->unreadable);
    int rc = core->query(core, MU_Q_SECRETS, NULL, reseal_row, r);
    const struct mu_command_request command = {.struct_size = sizeof(command),
                                               .type = MU_CMD_SECRET_SET,
                                               .ids = (const char *const *)r->batch.v,
                                               .id_count = r->batch.count};
    if (rc >= 0 && r->batch.count > 0) {
        rc = core->submit(core, &command, on_resealed, r, &err);
        r->awaited += rc >= 0;
    }
    if (rc < 0) {
        fail_rotation(r, NULL, "It does not lead any more.");
    }
    r->sealed_count += r->batch.count / 3;
    r->batch_bytes = 0;
    mu_strings_release(&r->batch);
}

/* ---- the whole ---- */

static void end_rotation(struct sec_rotation *r)
{
    const struct mu_host *host = r->routes->host;
    if (r->failure != NULL) {
        host->log(host, MU_WARN, "key of the secrets not rotated",
                  "principal=%s reason=%s", r->principal, r->failure);
        plug_refuse(host, r->x, 409, "%s", r->failure);
    } else {
        struct sec_answer a;
        host->log(host, MU_INFO, "key of the secrets rotated",
                  "principal=%s key=%s values=%zu", r->principal, r->key.id.s,
                  r->sealed_count);
        sec_answer_begin(&a);
        mu_jw_kv_string(&a.w, "key", r->key.id.s);
        mu_jw_kv_int(&a.w, "masters", (int64_t)r->peers.count + 1);
        mu_jw_kv_int(&a.w, "values", (int64_t)r->sealed_count);
        sec_write_texts(&a.w, "unreadable", &r->unreadable);
        sec_answer_send(&a, host, r->x, 200);
    }
    for (size_t i = 0; i < r->peers.count; i++) {
        mu_strings_release(&r->peers.v[i].ids);
    }
    MU_VEC_RELEASE(&r->peers);
    mu_strings_release(&r->unreadable);
    sec_key_release(&r->key);
    r->routes->keys->rotation = NULL;
    sec_keys_forget(r->routes->keys);
    plug_jobs_end(&r->routes->changes);
    free(r->failure);
    free(r);
}

static void step_rotation(struct sec_rotation *r)
{
    struct mu_error err;
    while (r->awaited == 0 && r->failure == NULL && r->phase != ROTATION_SEALS) {
        r->phase++;
        if (r->phase == ROTATION_GIVES) {
            make_next_key(r);
        }
        if (r->phase != ROTATION_SEALS) {
            call_rotation_peers(r);
        } else if (sec_ring_turn(r->key_path, r->key.id.s, &err) < 0) {
            fail_rotation(r, NULL, err.text);
        }
    }
    if (r->awaited == 0 && r->failure == NULL) {
        reseal_some(r);
    }
    if (r->awaited == 0) {
        end_rotation(r);
    }
}

void sec_on_rotate(void *routes,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    struct sec_routes *s = routes;
    struct plug_viewer v;
    plug_viewer_init(&v, s->host, s->core, req);
    bool may_be_plain = strcmp(req->query, "withoutTls=true") == 0;
    int rc = s->core->query(s->core, MU_Q_SECRETS, NULL, plug_ignore_row, NULL);
    if (!plug_is_administrator(&v) || !plug_may(&v, MU_ACTION_SET_SECRETS, NULL)) {
        plug_refuse(s->host, x, 403, "Only an administrator may rotate the key.");
    } else if (!may_be_plain && req->query[0] != '\0' &&
               strcmp(req->query, "withoutTls=false") != 0) {
        plug_refuse(s->host, x, 400,
                    "The only parameter is withoutTls, which is true or false.");
    } else if (rc < 0) {
        sec_refuse_code(s->host, x, rc);
    } else if (s->keys->rotation != NULL) {
        plug_refuse(s->host, x, 409,
                    "The key is being rotated. Wait for the rotation to finish.");
    } else {
        struct sec_rotation *r = PLUG_NEW(struct sec_rotation);
        *r = (struct sec_rotation){.routes = s,
                                   .x = x,
                                   .key_path = s->keys->key_path,
                                   .principal =
                                       req->principal != NULL ? req->principal : "-",
                                   .may_be_plain = may_be_plain};
        s->keys->rotation = r;
        plug_jobs_begin(&s->changes);
        find_rotation_peers(r);
        step_rotation(r);
    }
}

void sec_rotation_stop(const struct sec_keys *k)
{
    struct sec_rotation *r = k->rotation;
    if (r != NULL) {
        fail_rotation(r, NULL, "It is stopping.");
    }
}
