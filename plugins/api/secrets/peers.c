/* See peers.h. */
#include "peers.h"

#include "answers.h"
#include "codec.h"
#include "kit/alloc.h"
#include "kit/json_members.h"

enum { KEY_ASK_MS = 3000, KEY_GIVE_MS = 10 * 1000 };

/* The associated data, so that nobody can change `turn` on the way. */
#define PARCEL_NAME "keys %s"

/* ---- the members ---- */

struct member_walk {
    const char *own; /* "host:port" */
    bool has_certificate, may_be_plain;
    void (*cb)(void *arg, const struct sec_member *m);
    void *arg;
};

static void show_member(void *arg, const char *address, const struct mu_member_row *row)
{
    const struct member_walk *w = arg;
    size_t host_len = (size_t)(strrchr(address, ':') - address);
    bool is_loopback =
        strncmp(address, "127.", 4) == 0 && strspn(address, "0123456789.") == host_len;
    bool is_here = strncmp(address, w->own, host_len + 1) == 0;
    bool is_private = is_here || is_loopback || (w->has_certificate && !w->may_be_plain);
    w->cb(w->arg, &(struct sec_member){address, row->state, is_private});
}

void sec_each_member(const struct plug_calls *calls,
                     void (*cb)(void *arg, const struct sec_member *m),
                     void *arg)
{
    const struct mu_core *core = calls->core;
    struct member_walk w = {
        .own = calls->host->master_address(calls->host), .cb = cb, .arg = arg};
    w.has_certificate = mu_core_flag(core, "ssl_cert_file").text != NULL;
    w.may_be_plain = mu_core_flag(core, "ssl_enabled").is_off ||
                     mu_core_flag(core, "ssl_support_downgrade").is_on;
    plug_each_other_master(calls, show_member, &w);
}

/* ---- the sender ---- */

static void on_peer_answer(void *arg, const struct mu_http_answer *answer)
{
    struct sec_peer *p = arg;
    struct sec_message said;
    mu_auto_free char *failure = NULL;
    p->call = NULL;
    (void)sec_decode(answer->body, answer->body_len, &said); /* else it has no key */
    /* A master without this plugin answers 404. */
    if (answer->status == 200 || answer->status == 404) {
        (void)snprintf(p->present.s, sizeof(p->present.s), "%s", said.key);
        mu_strings_release(&p->ids);
        mu_strings_copy(&p->ids, &said.keys);
        p->is_old = answer->status == 404 || (said.key[0] != '\0' && p->ids.count == 0);
        if (p->is_old) {
            mu_strings_add(&p->ids, p->present.s);
        }
    } else if (said.message[0] != '\0') {
        failure = plug_strdup(said.message);
    } else {
        failure = plug_format("The request has failed: %s.",
                              answer->status < 0 ? mu_strerror(answer->status)
                                                 : mu_http_status_text(answer->status));
    }
    sec_message_release(&said);
    p->on_answer(p, failure);
}

static void call_peer(struct sec_peer *p, const char *parcel)
{
    bool gives = parcel != NULL;
    const struct plug_question q = {gives ? "PUT" : "GET", SEC_KEY_PATH, parcel,
                                    .timeout_ms = gives ? KEY_GIVE_MS : KEY_ASK_MS,
                                    .max_body = SEC_VALUE_MAX};
    p->call = plug_ask_master(p->calls, p->address, &q, on_peer_answer, p);
}

void sec_peer_ask(struct sec_peer *p)
{
    call_peer(p, NULL);
}

int sec_peer_give(struct sec_peer *p, const char *turn, struct mu_error *err)
{
    struct sec_key key;
    if (!sec_ring_find(p->key_path, p->present.s, &key)) {
        return mu_fail(err, MU_E_CONFLICT, "This master lacks its key.");
    }
    MU_AUTO_BUF(sealed, SEC_SEALED_MAX);
    MU_AUTO_BUF(body, SEC_SEALED_MAX);
    mu_auto_free char *name = plug_format(PARCEL_NAME, turn);
    struct mu_buf keys;
    mu_buf_init(&keys, SEC_SEALED_MAX);
    sec_ring_list(p->key_path, NULL, &keys);
    int rc = sec_seal(&key, name, (struct mu_slice){mu_buf_str(&keys), keys.len}, &sealed,
                      err);
    sec_wipe(&keys);
    sec_key_release(&key);
    sec_encode(&body, &(struct sec_message){.key = turn, .sealed = mu_buf_str(&sealed)});
    if (rc < 0) {
        return rc;
    }
    call_peer(p, mu_buf_str(&body));
    return 0;
}

/* ---- the receiver ---- */

static int
take_parcel(const char *path, const struct sec_message *parcel, struct mu_error *err)
{
    struct sec_key key;
    struct mu_buf keys;
    mu_auto_free char *name = plug_format(PARCEL_NAME, parcel->key);
    mu_buf_init(&keys, SEC_SEALED_MAX);
    int rc = sec_key_read(path, &key, err);
    /* The request may come twice, and masters on one host may share their files. */
    if (rc == 0 && strcmp(parcel->key, key.id.s) != 0) {
        /* A former key proves nothing, because it may have been stolen. */
        rc = sec_open(&key, name, parcel->sealed, &keys, NULL) == 0
                 ? sec_ring_add(path, mu_buf_str(&keys), err)
                 : mu_fail(err, MU_E_CONFLICT,
                           "It takes only keys that are sealed with its key %s.",
                           key.id.s);
        rc =
            rc < 0 || parcel->key[0] == '\0' ? rc : sec_ring_turn(path, parcel->key, err);
    }
    sec_wipe(&keys);
    sec_key_release(&key);
    return rc;
}

void sec_peer_serve(const struct mu_host *host,
                    const char *key_path,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    if (strcmp(req->method, "PUT") == 0) {
        struct sec_message parcel;
        struct mu_error err;
        (void)sec_decode(req->body, req->body_len, &parcel); /* else it does not open */
        int rc = take_parcel(key_path, &parcel, &err);
        sec_message_release(&parcel);
        if (rc < 0) {
            plug_refuse(host, x, 409, "%s", err.text);
            return;
        }
        host->log(host, MU_INFO, "keys of the secrets received", "from=%s key=%s",
                  req->peer, sec_ring_present(key_path).s);
    }
    struct mu_strings ids = {0};
    struct sec_answer a;
    sec_ring_list(key_path, &ids, NULL);
    sec_answer_begin(&a);
    plug_kv_nonempty(&a.w, "key", sec_ring_present(key_path).s);
    sec_write_texts(&a.w, "keys", &ids);
    sec_answer_send(&a, host, x, 200);
    mu_strings_release(&ids);
}
