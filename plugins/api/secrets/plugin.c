/* The api plugin `secrets`: stored secrets on masters and agents. See README.md. */
#include <muster/plugin.h>
#include <muster/sealing.h>

#include "agent.h"
#include "codec.h"
#include "delivery.h"
#include "interfaces/gateway_keys.h"
#include "join/secrets_key.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "kit/route_table.h"
#include "ring.h"
#include "rotation.h"
#include "run_copies.h"
#include "system/file.h"

#include "api_secrets_openapi.h" /* NOLINT(include): the build makes it */

enum { SECRETS_TICK_MS = 5000, LEADER_WAIT_MS = 10 * 1000 };

struct secrets {
    const struct mu_host *host;
    char *key_path;
    bool makes_key; /* at key_path, unless the file exists */
    bool has_key_flag;
    uint32_t roles;
    struct sec_keys keys;
    struct plug_routes served;
    struct sec_routes routes;
    struct sec_delivery delivery;
    struct sec_agent agent;
    int provide_status;
    struct mu_timer *timer;
    unsigned stopping_parts;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static const struct mu_flag secrets_flags[] = {
    {"key", MU_FLAG_STRING, 0, NULL, "FILE",
     "For masters: the file with the key that encrypts stored secrets. All masters need "
     "the same key, and 'muster secret key create' creates one. The file is read at each "
     "use. By default it is secrets.key in --secure_dir, and 'muster local' creates one "
     "in --work_dir."},
    {0},
};

static int secrets_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    const char *path = mu_flags_string(values, "key");
    /* With file://, the flag's value would be the key, and /flags would show it. */
    if (path != NULL &&
        strspn(path, "0123456789abcdefABCDEF") >= (size_t)2 * SEC_KEY_BYTES) {
        return mu_fail(err, MU_E_INVALID,
                       "--secrets_key takes the path of the key's file, without file://, "
                       "and not the key");
    }
    struct secrets *s = PLUG_NEW(struct secrets);
    s->host = host;
    s->key_path = path != NULL && path[0] != '\0' ? plug_strdup(path) : NULL;
    s->has_key_flag = path != NULL;
    *out_instance = s;
    return 0;
}

/* By default, the key lies in --secure_dir. `muster local` makes its own key. */
static void choose_default_key(struct secrets *s, const struct mu_core *core)
{
    const char *secure_dir = mu_core_flag(core, "secure_dir").text;
    if (secure_dir != NULL) {
        mu_auto_free char *dir = file_absolute(secure_dir);
        s->key_path = plug_format("%s/" SECRETS_KEY_FILE, dir);
    } else if ((s->roles & MU_ROLE_AGENT) != 0) {
        s->key_path =
            plug_format("%s/secure/" SECRETS_KEY_FILE, s->host->work_dir(s->host));
        s->makes_key = true;
    }
}

static void make_own_key(const struct secrets *s)
{
    mu_auto_free char *dir = plug_format("%s/secure", s->host->work_dir(s->host));
    struct mu_error err;
    if (file_make_dirs(dir, 0755, &err) < 0 ||
        secrets_key_provide(s->key_path, &err) < 0) {
        /* A full disk must not keep the tasks of a cluster without secrets down. */
        s->host->log(s->host, MU_WARN, "no key for secrets was made", "reason=%s",
                     err.text);
    }
}

static void secrets_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct secrets *s = instance;
    plug_openapi_add(s->host, "secrets", openapi_part);
    s->roles = roles;
    if (!s->has_key_flag && (roles & MU_ROLE_MASTER) != 0) {
        choose_default_key(s, core);
    }
    s->keys = (struct sec_keys){.host = s->host, .core = core, .key_path = s->key_path};
    s->delivery =
        (struct sec_delivery){.host = s->host, .core = core, .key_path = s->key_path};
    s->keys.jobs.host = s->host;
    s->keys.calls = (struct plug_calls){s->host, core, .jobs = &s->keys.jobs};
    plug_routes_init(&s->served, s->host, core, roles);
    s->served.to_leader.wait_ms = LEADER_WAIT_MS;
    s->served.to_leader.refuse = plug_refuse_with_reason;
    sec_routes_init(&s->routes, &s->keys);
    sec_agent_init(&s->agent, s->host, core);
    if ((roles & MU_ROLE_AGENT) != 0 && core->provide_secrets != NULL) {
        s->provide_status = core->provide_secrets(core, &s->agent.source);
    }
}

static void on_secrets_tick(void *arg)
{
    struct secrets *s = arg;
    s->timer = s->host->timer_start(s->host, SECRETS_TICK_MS, on_secrets_tick, s);
    sec_keys_survey(&s->keys);
    sec_delivery_tidy(&s->delivery);
    sec_run_copies_sweep(&s->routes);
}

static int serve_secrets(struct secrets *s, struct mu_error *err)
{
    static const char one[] = "/muster/secrets/{name...}";
    static const struct plug_route values[] = {
        {"GET", "/muster/secrets", MU_ACTION_READ, PLUG_AT_LEADER, sec_on_list},
        {"PUT", one, MU_ACTION_SET_SECRETS, PLUG_AT_LEADER, sec_on_set},
        {"DELETE", one, MU_ACTION_SET_SECRETS, PLUG_AT_LEADER, sec_on_delete},
        {"POST", SEC_ROTATE_PATH, MU_ACTION_CHANGE, PLUG_AT_LEADER, sec_on_rotate},
    };
    static const struct plug_route keys[] = {
        {"GET", SEC_KEY_PATH, MU_ACTION_READ, PLUG_AT_ANY_MASTER, sec_on_key},
        {"PUT", SEC_KEY_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY | PLUG_VITAL, sec_on_key},
    };
    static const struct plug_route asks[] = {
        {"POST", SEC_ASK_PATH, MU_ACTION_REGISTER_AGENTS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY | PLUG_VITAL, sec_on_ask},
    };
    /* The nonce in the request takes the place of a sign-in. */
    static const struct plug_route tickets[] = {
        {"POST", SEC_TICKET_PATH, MU_ACTION_OPEN, PLUG_AT_AGENT | PLUG_VITAL,
         sec_on_ticket},
    };
    const struct plug_route_table tables[] = {
        {PLUG_ROWS(values), .arg = &s->routes},
        {PLUG_ROWS(keys), .arg = &s->keys},
        {PLUG_ROWS(asks), .arg = &s->delivery},
        {PLUG_ROWS(tickets), .arg = &s->agent},
    };
    return plug_routes_add_all(&s->served, tables, MU_COUNT_OF(tables), err);
}

static int secrets_start(void *instance, struct mu_error *err)
{
    struct secrets *s = instance;
    bool is_master = (s->roles & MU_ROLE_MASTER) != 0;
    struct mu_error why;
    if (!is_master && (s->roles & MU_ROLE_AGENT) == 0) {
        return mu_fail(
            err, MU_E_UNSUPPORTED,
            "--api: secrets is a plugin for masters and agents. Remove it here");
    }
    if (s->provide_status < 0) {
        return mu_fail(err, s->provide_status,
                       "another plugin provides this agent's secrets. Take one of the "
                       "two out of --api");
    }
    if (s->makes_key) {
        make_own_key(s);
    }
    /* Neither fault is a reason to stay out of the cluster. An agent may have inherited
     * the flag from settings that it shares with a master. */
    if (s->key_path != NULL && !is_master) {
        s->host->log(s->host, MU_WARN,
                     "--secrets_key has no effect on an agent. Only masters need the key",
                     NULL);
    } else if (s->key_path != NULL && sec_key_check(s->key_path, &why) < 0) {
        s->host->log(s->host, MU_WARN, "this master has no key for stored secrets",
                     "reason=%s", why.text);
    }
    int rc = serve_secrets(s, err);
    if (rc == 0 && is_master) {
        s->timer = s->host->timer_start(s->host, SECRETS_TICK_MS, on_secrets_tick, s);
    }
    return rc;
}

static void on_part_stopped(void *arg)
{
    struct secrets *s = arg;
    if (--s->stopping_parts == 0) {
        s->stopped_cb(s->stopped_arg);
    }
}

static void secrets_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct secrets *s = instance;
    s->stopped_cb = stopped_cb;
    s->stopped_arg = arg;
    s->host->timer_cancel(s->host, mu_steal(&s->timer));
    sec_delivery_stop(&s->delivery);
    sec_rotation_stop(&s->keys);
    s->stopping_parts = 3;
    plug_routes_stop(&s->served);
    sec_routes_stop(&s->routes, on_part_stopped, s);
    sec_keys_stop(&s->keys, on_part_stopped, s);
    sec_agent_stop(&s->agent, on_part_stopped, s);
}

static void secrets_destroy(void *instance)
{
    struct secrets *s = instance;
    sec_agent_release(&s->agent);
    sec_keys_release(&s->keys);
    plug_routes_release(&s->served);
    free(s->key_path);
    free(s);
}

/* ---- the interface "sealing" ---- */

/* Put a sentence in front of an error, whose own subject is "It". */
static int
name_master(const struct secrets *s, int rc, const char *fault, struct mu_error *err)
{
    if (rc >= 0 || err == NULL) {
        return rc;
    }
    const struct mu_error why = *err;
    return mu_fail(err, rc, "The master %s %s. %s", s->host->master_address(s->host),
                   fault, why.text);
}

static int
read_present_key(const struct secrets *s, struct sec_key *out, struct mu_error *err)
{
    return name_master(s, sec_key_read(s->key_path, out, err),
                       "has no key for secrets: see 'muster help secret key'", err);
}

static int offer_seal(void *instance,
                      const char *name,
                      const char *value,
                      struct mu_buf *out,
                      struct mu_error *err)
{
    struct sec_key key;
    int rc = read_present_key(instance, &key, err);
    rc = rc < 0 ? rc
                : sec_seal(&key, name, (struct mu_slice){value, strlen(value)}, out, err);
    sec_key_release(&key);
    return rc < 0 || mu_buf_ok(out) ? rc
                                    : mu_fail(err, MU_E_LIMIT, "The value is too long.");
}

static int offer_open(void *instance,
                      const char *name,
                      const char *sealed,
                      struct mu_buf *out,
                      struct mu_error *err)
{
    const struct secrets *s = instance;
    return name_master(s, sec_ring_open(s->key_path, name, sealed, out, err),
                       "cannot open the value", err);
}

static int offer_export(void *instance, struct mu_buf *out, struct mu_error *err)
{
    const struct secrets *s = instance;
    struct sec_key key;
    int rc = read_present_key(s, &key, err);
    sec_key_release(&key);
    if (rc == 0) {
        sec_ring_list(s->key_path, NULL, out);
    }
    return rc < 0 || mu_buf_ok(out)
               ? rc
               : mu_fail(err, MU_E_LIMIT, "There are too many keys.");
}

static int offer_add(void *instance, const char *keys, struct mu_error *err)
{
    struct secrets *s = instance;
    int rc = sec_ring_add(s->key_path, keys, err);
    sec_keys_survey(&s->keys);
    return name_master(s, rc, "cannot store the keys", err);
}

static const struct mu_sealing_calls sealing_calls = {
    sizeof(sealing_calls), offer_seal, offer_open, offer_export, offer_add};

static void *offer_ask_key(
    void *instance, const char *name, const char *version, mu_secrets_cb cb, void *arg)
{
    return sec_agent_ask_key(&((struct secrets *)instance)->agent, name, version, cb,
                             arg);
}

static void offer_cancel(void *instance, void *request)
{
    struct sec_agent *a = &((struct secrets *)instance)->agent;
    a->source.cancel(a, request);
}

static const struct plug_key_fetcher_calls fetcher_calls = {sizeof(fetcher_calls),
                                                            offer_ask_key, offer_cancel};
static const struct mu_interface secrets_offers[] = {
    {PLUG_KEY_FETCHER_INTERFACE, &fetcher_calls},
    {MU_SEALING_INTERFACE, &sealing_calls},
    {0}};

static const struct mu_api_ops secrets_ops = {.struct_size = sizeof(secrets_ops),
                                              .attach = secrets_attach};

MU_PLUGIN_DEFINE(api_secrets) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "secrets",
    .version = MU_PLUGIN_VERSION,
    .summary = "stored secrets: /muster/secrets on masters, and their values for agents",
    .flags = secrets_flags,
    .ops = &secrets_ops,
    .create = secrets_create,
    .start = secrets_start,
    .stop = secrets_stop,
    .destroy = secrets_destroy,
    .interfaces = secrets_offers,
};
