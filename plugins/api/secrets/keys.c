/* See keys.h. */
#include "keys.h"

#include "answers.h"
#include "codec.h"
#include "common/alloc.h"
#include "common/json_members.h"

enum { KEY_CALL_MS = 3000 };

struct known_master {
    struct sec_keys *keys;
    struct mu_http_call *call;
    bool is_listed, has_answered, was_logged;
    struct sec_key_id id; /* empty: it has no key */
};

struct sec_key_id sec_keys_own_id(const struct sec_keys *k)
{
    struct sec_key key;
    struct mu_error err;
    int rc = sec_key_read(k->key_path, &key, &err);
    sec_key_release(&key);
    return rc == 0 ? key.id : (struct sec_key_id){""};
}

void sec_on_key(void *keys, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct sec_keys *k = keys;
    struct sec_key_id id = sec_keys_own_id(k);
    struct sec_answer a;
    (void)req;
    sec_answer_begin(&a);
    plug_kv_nonempty(&a.w, "key", id.s);
    sec_answer_send(&a, k->host, x, 200);
}

static bool lacks_wanted_key(const struct known_master *m)
{
    return m->is_listed && m->has_answered && strcmp(m->id.s, m->keys->wanted.s) != 0;
}

static void publish_survey(struct sec_keys *k)
{
    size_t count = 0;
    mu_map_foreach (e, &k->masters) {
        struct known_master *m = e->value;
        bool lacks = lacks_wanted_key(m);
        if (lacks && !m->was_logged) {
            k->host->log(
                k->host, MU_WARN,
                "a master lacks the key of the stored secrets, so tasks that use "
                "them cannot start while it leads",
                "master=%s has_key=%s needs_key=%s", e->key,
                m->id.s[0] != '\0' ? m->id.s : "none", k->wanted.s);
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
        if (lacks_wanted_key(m)) {
            mu_auto_free char *text = plug_format(
                "The master %s has %s%s, but the secrets need the key %s. Give it that "
                "key as --secrets_key. 'muster secret key export' prints it on a master "
                "that has it.",
                e->key, m->id.s[0] != '\0' ? "the key " : "no key", m->id.s, k->wanted.s);
            mu_jw_string(w, text);
        }
    }
}

static void on_key_answer(void *arg, const struct mu_http_answer *answer)
{
    struct known_master *m = arg;
    struct sec_keys *k = m->keys;
    m->call = NULL;
    k->call_count--;
    /* A master without this plugin answers 404. Other failures tell nothing. */
    if (answer->status == 200 || answer->status == 404) {
        struct sec_message said;
        (void)sec_decode(answer->body, answer->body_len, &said); /* else it has no key */
        (void)snprintf(m->id.s, sizeof(m->id.s), "%s", said.key);
        sec_message_release(&said);
        m->has_answered = true;
        publish_survey(k);
    }
    if (k->stopped_cb != NULL && k->call_count == 0) {
        k->stopped_cb(k->stopped_arg);
    }
}

static struct known_master *list_master(struct sec_keys *k, const char *address)
{
    struct known_master *m = mu_map_get(&k->masters, address);
    if (m == NULL) {
        m = PLUG_NEW(struct known_master);
        m->keys = k;
        mu_map_put(&k->masters, address, m);
    }
    m->is_listed = true;
    return m;
}

static void ask_standby(void *arg, const void *data)
{
    struct sec_keys *k = arg;
    const struct mu_member_row *row = data;
    if (row->state != MU_MEMBER_STANDS_BY) {
        return;
    }
    const char *name = row->member->hostname;
    mu_auto_free char *address = plug_format(
        strchr(name, ':') != NULL ? "[%s]:%u" : "%s:%u", name, row->member->port);
    mu_auto_free char *url = plug_format("http://%s" SEC_KEY_PATH, address);
    struct known_master *m = list_master(k, address);
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "GET",
                                    .url = url,
                                    .timeout_ms = KEY_CALL_MS,
                                    .max_body = 4096,
                                    .on_done = on_key_answer,
                                    .arg = m,
                                    .bits = MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER};
    struct mu_error err;
    if (m->call == NULL && k->host->http_request(k->host, &ask, &m->call, &err) == 0) {
        k->call_count++;
    }
}

struct latest_value {
    int64_t set_ms;
    struct sec_key_id key;
};

static void find_latest_value(void *arg, const void *data)
{
    struct latest_value *l = arg;
    const struct mu_secret_row *row = data;
    if (row->set_ms > l->set_ms) {
        *l = (struct latest_value){row->set_ms, sec_key_of_sealed(row->sealed)};
    }
}

void sec_keys_survey(struct sec_keys *k)
{
    struct latest_value latest = {0};
    if (k->stopped_cb != NULL) {
        return;
    }
    /* A standby gets no rows. */
    (void)k->core->query(k->core, MU_Q_SECRETS, NULL, find_latest_value, &latest);
    k->wanted = latest.key;
    mu_map_foreach (e, &k->masters) {
        ((struct known_master *)e->value)->is_listed = false;
    }
    if (k->wanted.s[0] != '\0') {
        struct known_master *self = list_master(k, k->host->master_address(k->host));
        self->id = sec_keys_own_id(k);
        self->has_answered = true;
        (void)k->core->query(k->core, MU_Q_MASTERS, NULL, ask_standby, k);
    }
    mu_map_foreach_safe (e, &k->masters) {
        const struct known_master *m = e->value;
        if (!m->is_listed && m->call == NULL) {
            free(mu_map_remove(&k->masters, e->key));
        }
    }
    publish_survey(k);
}

void sec_keys_stop(struct sec_keys *k, mu_cb cb, void *arg)
{
    k->stopped_cb = cb;
    k->stopped_arg = arg;
    mu_map_foreach (e, &k->masters) {
        const struct known_master *m = e->value;
        if (m->call != NULL) {
            k->host->http_cancel(m->call);
        }
    }
    if (k->call_count == 0) {
        (void)k->host->timer_start(k->host, 0, cb, arg); /* never cancelled */
    }
}

void sec_keys_release(struct sec_keys *k)
{
    mu_map_foreach (e, &k->masters) {
        free(e->value);
    }
    mu_map_release(&k->masters);
}
