/* See keys.h. */
#include "keys.h"

#include "kit/alloc.h"
#include "kit/texts.h"
#include "peers.h"

struct known_master {
    struct sec_peer peer; /* the first member */
    bool is_listed, has_answered, was_logged, is_private, is_given, has_refused;
};

void sec_on_key(void *keys, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct sec_keys *k = keys;
    sec_peer_serve(k->host, k->key_path, x, req);
}

/* The id of a key that the master needs and lacks, or NULL. An older value whose key the
 * leader lacks too is lost, and no fault of that master. */
static const char *lacked_key(const struct known_master *m)
{
    const struct sec_keys *k = m->peer.owner;
    for (size_t i = 0; m->is_listed && m->has_answered && i < k->used.count; i++) {
        const char *id = k->used.v[i];
        if (!plug_is_listed(&m->peer.ids, id) &&
            (strcmp(id, k->wanted.s) == 0 || plug_is_listed(&k->own, id))) {
            return id;
        }
    }
    return NULL;
}

static void publish_survey(struct sec_keys *k)
{
    size_t count = 0;
    mu_map_foreach (e, &k->masters) {
        struct known_master *m = e->value;
        bool lacks = lacked_key(m) != NULL;
        if (lacks && !m->was_logged) {
            k->host->log(
                k->host, MU_WARN,
                "a master lacks the key of the stored secrets, so tasks that use "
                "them cannot start while it leads",
                "master=%s has_key=%s needs_key=%s", e->key,
                m->peer.present.s[0] != '\0' ? m->peer.present.s : "none", lacked_key(m));
        }
        m->was_logged = lacks;
        count += lacks;
    }
    k->has_gauge = k->has_gauge || k->masters.count > 0;
    if (k->has_gauge) {
        k->host->gauge_set(k->host, "secrets/masters_without_key", (double)count);
    }
}

void sec_keys_write_problems(const struct sec_keys *k, struct mu_jw *w)
{
    mu_map_foreach (e, &k->masters) {
        const struct known_master *m = e->value;
        const char *id = m->peer.present.s;
        if (lacked_key(m) != NULL) {
            mu_auto_free char *text = plug_format(
                "The master %s has %s%s, but the secrets need the key %s. Give it that "
                "key with 'muster secret key import'. 'muster secret key export' prints "
                "it on a master "
                "that has it.",
                e->key, id[0] != '\0' ? "the key " : "no key", id, lacked_key(m));
            mu_jw_string(w, text);
        } else if (m->is_listed && m->has_answered && k->own.count > 1 &&
                   strcmp(id, k->own.v[0]) != 0) {
            mu_auto_free char *text =
                plug_format("The master %s would not seal with the leader's key %s. "
                            "'muster secret key rotate' gives all masters the same one.",
                            e->key, k->own.v[0]);
            mu_jw_string(w, text);
        }
    }
}

/* Without TLS, only the receiver's key protects the others. If that key has been
 * replaced, it may have been stolen. */
static bool should_get_keys(const struct sec_keys *k, const struct known_master *m)
{
    bool lacks = false;
    for (size_t i = 0; i < k->own.count; i++) {
        lacks = lacks || !plug_is_listed(&m->peer.ids, k->own.v[i]);
    }
    return lacks && m->is_listed && !m->peer.is_old && k->rotation == NULL &&
           !k->calls.is_stopping &&
           (m->is_private ||
            strcmp(m->peer.present.s, sec_ring_present(k->key_path).s) == 0);
}

static void on_key_answer(struct sec_peer *p, const char *failure)
{
    struct known_master *m = (struct known_master *)p;
    struct sec_keys *k = p->owner;
    struct mu_error err;
    if (m->is_given && failure != NULL && !m->has_refused) {
        k->host->log(k->host, MU_WARN, "a master has not taken the keys of the secrets",
                     "master=%s reason=%s", p->address, failure);
    }
    m->has_refused = m->is_given ? failure != NULL : m->has_refused;
    m->has_answered = m->has_answered || failure == NULL;
    m->is_given = failure == NULL && !m->is_given && should_get_keys(k, m) &&
                  sec_peer_give(p, "", &err) == 0;
    if (!m->is_given) {
        publish_survey(k);
    }
}

static struct known_master *list_master(struct sec_keys *k, const char *address)
{
    struct known_master *m = mu_map_get(&k->masters, address);
    if (m == NULL) {
        m = PLUG_NEW(struct known_master);
        m->peer = (struct sec_peer){.calls = &k->calls,
                                    .key_path = k->key_path,
                                    .on_answer = on_key_answer,
                                    .owner = k};
        (void)snprintf(m->peer.address, sizeof(m->peer.address), "%s", address);
        mu_map_put(&k->masters, address, m);
    }
    m->is_listed = true;
    return m;
}

static void free_master(struct known_master *m)
{
    mu_strings_release(&m->peer.ids);
    free(m);
}

static void ask_member(void *arg, const struct sec_member *member)
{
    struct sec_keys *k = arg;
    if (member->state == MU_MEMBER_AWAY) {
        return;
    }
    struct known_master *m = list_master(k, member->address);
    m->is_private = member->is_private;
    if (m->peer.call == NULL) {
        sec_peer_ask(&m->peer);
    }
}

struct latest_value {
    int64_t set_ms;
    struct sec_key_id key;
    struct mu_strings *used;
};

static void find_latest_value(void *arg, const void *data)
{
    struct latest_value *l = arg;
    const struct mu_secret_row *row = data;
    struct sec_key_id key = sec_key_of_sealed(row->sealed);
    if (key.s[0] != '\0' && !plug_is_listed(l->used, key.s)) {
        mu_strings_add(l->used, key.s);
    }
    if (row->set_ms > l->set_ms) {
        *l = (struct latest_value){row->set_ms, key, l->used};
    }
}

void sec_keys_forget(struct sec_keys *k)
{
    mu_map_foreach (e, &k->masters) {
        ((struct known_master *)e->value)->has_answered = false;
    }
    sec_keys_survey(k);
}

void sec_keys_survey(struct sec_keys *k)
{
    struct latest_value latest = {.used = &k->used};
    if (k->calls.is_stopping || k->rotation != NULL) {
        return;
    }
    mu_strings_release(&k->own);
    mu_strings_release(&k->used);
    /* A standby gets no rows. */
    (void)k->core->query(k->core, MU_Q_SECRETS, NULL, find_latest_value, &latest);
    k->wanted = latest.key;
    mu_map_foreach (e, &k->masters) {
        ((struct known_master *)e->value)->is_listed = false;
    }
    if (k->wanted.s[0] != '\0' || sec_ring_has_others(k->key_path)) {
        struct known_master *self = list_master(k, k->host->master_address(k->host));
        sec_ring_list(k->key_path, &k->own, NULL);
        self->peer.present = sec_ring_present(k->key_path);
        mu_strings_release(&self->peer.ids);
        mu_strings_copy(&self->peer.ids, &k->own);
        self->has_answered = true;
        sec_each_member(&k->calls, ask_member, k);
    }
    mu_map_foreach_safe (e, &k->masters) {
        const struct known_master *m = e->value;
        if (!m->is_listed && m->peer.call == NULL) {
            free_master(mu_map_remove(&k->masters, e->key));
        }
    }
    publish_survey(k);
}

void sec_keys_stop(struct sec_keys *k, mu_cb cb, void *arg)
{
    plug_calls_stop(&k->calls);
    plug_jobs_wait(&k->jobs, cb, arg);
}

void sec_keys_release(struct sec_keys *k)
{
    mu_map_foreach (e, &k->masters) {
        free_master(e->value);
    }
    mu_strings_release(&k->own);
    mu_strings_release(&k->used);
    mu_map_release(&k->masters);
}
