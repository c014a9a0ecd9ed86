/* The key's file, the sealed form of values, and the leader's answers to agents. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <unistd.h>

#include <muster/jobs.h>

#include "../../lib/test_flag_value.h"
#include "api/secrets/codec.h"
#include "api/secrets/delivery.h"
#include "api/secrets/peers.h"
#include "apps/prepared_view.h"
#include "interfaces/gateway_keys.h"
#include "interfaces/identities.h"
#include "kit/alloc.h"

#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
/* "tiger" as shop/db, from Python's package `cryptography`. Stored values must open for
 * ever, so never change this text. */
#define SEALED "1:630dcd2966c43366:AAECAwQFBgcICQoLM2uxfreSamKmpo9R5tfmMl5keqWY"
#define UUID "2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e1"
#define RUN "web.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e1"

static char key_path[] = "/tmp/muster-test-key-XXXXXX";

static int read_key_from(const char *text, struct sec_key *out)
{
    struct mu_error err;
    FILE *f = fopen(key_path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
    return sec_key_read(key_path, out, &err);
}

static void a_key_has_64_digits_and_nothing_else(void **state)
{
    static const char *const good[] = {KEY, KEY "\n", "\xef\xbb\xbf " KEY "\r\n"};
    static const char *const bad[] = {"", "0001", KEY "0", "0x" KEY, KEY "\n" KEY};
    struct sec_key key;
    struct mu_error err;
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(good); i++) {
        assert_int_equal(read_key_from(good[i], &key), 0);
        assert_string_equal(key.id.s, "630dcd2966c43366");
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(bad); i++) {
        assert_int_equal(read_key_from(bad[i], &key), MU_E_INVALID);
    }
    assert_int_equal(sec_key_read(NULL, &key, &err), MU_E_NOT_FOUND);
}

static void a_value_opens_only_unchanged_with_its_name_and_key(void **state)
{
    struct sec_key key;
    struct mu_error err;
    struct mu_buf value, sealed[2];
    (void)state;
    mu_buf_init(&value, SEC_SEALED_MAX);
    assert_int_equal(read_key_from(KEY, &key), 0);
    assert_int_equal(sec_open(&key, "shop/db", SEALED, &value, &err), 0);
    assert_string_equal(mu_buf_str(&value), "tiger");
    mu_buf_clear(&value);
    assert_int_equal(sec_open(&key, "shop/dc", SEALED, &value, &err), MU_E_INVALID);
    for (size_t i = 0; i < strlen(SEALED); i++) {
        char text[] = SEALED;
        text[i] = text[i] == 'a' ? 'b' : 'a';
        assert_true(sec_open(&key, "shop/db", text, &value, &err) < 0);
        text[i] = '\0';
        assert_true(sec_open(&key, "shop/db", text, &value, &err) < 0);
    }
    for (size_t i = 0; i < 2; i++) {
        mu_buf_init(&sealed[i], SEC_SEALED_MAX);
        assert_int_equal(sec_seal(&key, "a", (struct mu_slice){"", 0}, &sealed[i], &err),
                         0);
        assert_int_equal(sec_open(&key, "a", sealed[i].data, &value, &err), 0);
    }
    assert_int_equal(value.len, 0);
    assert_string_not_equal(sealed[0].data, sealed[1].data);
    mu_buf_release(&sealed[0]);
    mu_buf_release(&sealed[1]);
    mu_buf_release(&value);
}

static void a_former_key_still_opens(void **state)
{
    struct sec_key old, new;
    struct mu_error err;
    MU_AUTO_BUF(text, 1024);
    mu_auto_free char *digits = plug_format("%064d\n", 1);
    mu_auto_free char *both = plug_format("%s" KEY "\n", digits);
    (void)state;
    assert_int_equal(read_key_from(KEY, &old), 0);
    assert_int_equal(sec_key_parse(digits, &new, &err), 0);
    assert_false(sec_ring_has_others(key_path));
    assert_int_equal(sec_ring_add(key_path, "0001\n", &err), MU_E_INVALID);
    assert_int_equal(sec_ring_add(NULL, digits, &err), MU_E_NOT_FOUND);
    assert_true(sec_ring_add("/dev/null/key", digits, &err) < 0);
    assert_int_equal(sec_ring_turn(key_path, new.id.s, &err), MU_E_NOT_FOUND);
    assert_int_equal(sec_ring_add(key_path, digits, &err), 0);
    assert_int_equal(sec_ring_open(key_path, "shop/db", SEALED, &text, &err), 0);
    assert_int_equal(sec_ring_turn(key_path, new.id.s, &err), 0);
    assert_int_equal(sec_ring_open(key_path, "shop/db", SEALED, &text, &err), 1);
    assert_string_equal(mu_buf_str(&text), "tigertiger");
    /* The second round is on a master that had no key. */
    for (int round = 0; round < 2; round++) {
        mu_auto_free char *old_file = plug_format("%s.%s", key_path, old.id.s);
        mu_auto_free char *new_file = plug_format("%s.%s", key_path, new.id.s);
        assert_int_equal(sec_ring_add(key_path, both, &err), 0);
        mu_buf_clear(&text);
        sec_ring_list(key_path, NULL, &text);
        assert_string_equal(mu_buf_str(&text), both);
        assert_int_equal(unlink(old_file) | unlink(new_file), 0);
        assert_int_equal(sec_ring_open(key_path, "shop/db", SEALED, &text, &err),
                         MU_E_CONFLICT);
        assert_int_equal(unlink(key_path), 0);
    }
}

/* ---- a leader with the agents a1 and a2. Only a1 has instances. ---- */

static struct {
    struct mu_app *old, *present, *run;
    const char *resolver_id, *prepared_id;
    int64_t registered_ms;
    int load_status, status;
    bool lacks_jobs;
    char answer[512], ticket[2][SEC_TOKEN_DIGITS + 1];
} leader;

static int fake_query(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    struct mu_app_task_row task = {
        .agent_id = "a1", .state = MU_TASK_STAGING, .app = leader.old};
    (void)c;
    if (type == MU_Q_AGENTS && key[0] == 'a') {
        cb(arg, &(struct mu_agent_row){.connected = true,
                                       .registered_ms = leader.registered_ms});
    } else if (type == MU_Q_APP_TASKS && strcmp(key, "/web") == 0) {
        task.id = "web." UUID "1";
        cb(arg, &task);
        task.id = "web." UUID "2";
        task.state = MU_TASK_KILLED;
        cb(arg, &task);
    } else if (type == MU_Q_POD_INSTANCES) {
        task.id = "pod.instance-" UUID "1";
        cb(arg, &task);
    } else if (type == MU_Q_APPS) {
        cb(arg, &(struct mu_app_row){.app = leader.present,
                                     .resolver_id = leader.resolver_id});
    } else if (type == MU_Q_APP_VERSIONS &&
               strcmp(key, PLUG_VERSION_PREPARED "web." UUID "7") == 0) {
        cb(arg, &(struct plug_prepared_row){leader.present, leader.prepared_id});
    } else if (type == MU_Q_SECRETS) {
        cb(arg, &(struct mu_secret_row){.name = key, .version = "1", .sealed = SEALED});
        cb(arg, &(struct mu_secret_row){.name = key, .version = "2", .sealed = SEALED});
    }
    return leader.load_status;
}

static int
fake_run(void *instance, const char *task, const char *agent, const struct mu_app **out)
{
    (void)instance;
    *out = strcmp(task, RUN "1") == 0 && strcmp(agent, "a1") == 0 ? leader.run : NULL;
    return leader.load_status;
}

static int fake_key(void *instance,
                    const char *agent,
                    const char *name,
                    const char *version,
                    struct mu_buf *out,
                    struct mu_error *err)
{
    (void)instance;
    return strcmp(agent, "a1") == 0
               ? mu_buf_puts(out, "tiger")
               : mu_fail(err, MU_E_NOT_FOUND, "%s %s", name, version);
}

static const char *signed_in = PLUG_SHARED_NAME;

static const struct mu_http_request *fake_request(const struct mu_http_exchange *x)
{
    static struct mu_http_request request;
    (void)x;
    request.principal = signed_in;
    return &request;
}

static bool fake_speaks_for(void *instance, const char *principal, const char *agent_id)
{
    (void)instance;
    return !plug_is_host(principal) ||
           strcmp(principal + strlen(PLUG_PRINCIPAL_HOST), agent_id) == 0;
}

static const void *
fake_interface(const struct mu_host *h, const char *name, void **out_instance)
{
    static const struct mu_jobs_interface jobs = {.struct_size = sizeof(jobs),
                                                  .find_task = fake_run};
    static const struct plug_key_keeper_calls keeper = {sizeof(keeper), fake_key};
    static const struct plug_identity_calls identities = {
        .struct_size = sizeof(identities), .speaks_for = fake_speaks_for};
    (void)h;
    *out_instance = NULL;
    if (strcmp(name, PLUG_KEY_KEEPER_INTERFACE) == 0) {
        return &keeper;
    }
    if (strcmp(name, PLUG_IDENTITIES_INTERFACE) == 0) {
        return &identities;
    }
    assert_string_equal(name, "jobs");
    return leader.lacks_jobs ? NULL : &jobs;
}

static int fake_connect(const struct mu_core *c,
                        const char *agent_id,
                        const struct mu_stream_events *events,
                        void *arg,
                        struct mu_stream **out,
                        struct mu_error *err)
{
    (void)c, (void)events, (void)arg, (void)err;
    *out = (void *)leader.ticket[agent_id[1] - '1'];
    return 0;
}

static int fake_write(struct mu_stream *s, const void *data, size_t len)
{
    const char *member = memmem(data, len, "\"ticket\":\"", 10);
    assert_non_null(member);
    memcpy(s, member + 10, SEC_TOKEN_DIGITS);
    return 0;
}

static void fake_close(struct mu_stream *s)
{
    (void)s;
}

static void fake_reply(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t count,
                       const void *body,
                       size_t len)
{
    (void)x, (void)headers, (void)count;
    leader.status = status;
    (void)snprintf(leader.answer, sizeof(leader.answer), "%.*s", (int)len,
                   (const char *)body);
}

static void
fake_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h, (void)level, (void)message, (void)fmt;
}

static uint64_t fake_now(const struct mu_host *h)
{
    (void)h;
    return 0;
}

static int ask(struct sec_delivery *d,
               const char *agent,
               const char *ticket,
               const char *task,
               const char *versions)
{
    mu_auto_free char *body = plug_format(
        "{\"agent\":\"%s\",\"ticket\":\"%s\",\"task\":\"%s\",\"nonce\":\"%032d\","
        "\"versions\":{%s}}",
        agent, ticket, task, 0, versions);
    sec_on_ask(d, NULL,
               &(struct mu_http_request){.body = body, .body_len = strlen(body)});
    assert_int_equal(strstr(leader.answer, "dGlnZXI=") != NULL, leader.status == 200);
    return leader.status;
}

static void define_versions(void)
{
    leader.old = mu_app_create();
    mu_pairs_add(&leader.old->secret_versions, "shop/db", "1");
    leader.run = mu_app_create();
    mu_pairs_add(&leader.run->secret_versions, "shop/db", "removed");
    leader.present = mu_app_create();
    mu_pairs_add(&leader.present->secret_versions, "shop/db", "2");
    mu_pairs_add(&leader.present->secret_versions, "shop/./db", "2");
    mu_pairs_add(&leader.present->secrets, "registry", "/shop/./db");
    mu_pairs_add(&leader.present->pull_secrets, "", "registry");
}

static void assert_only_prepared_agent_pulls(struct sec_delivery *d, const char *pull)
{
    leader.prepared_id = "a3";
    assert_int_equal(ask(d, "a2", leader.ticket[1], "web." UUID "7", pull), 409);
    leader.prepared_id = "a2";
    assert_int_equal(ask(d, "a2", leader.ticket[1], "web." UUID "7", pull), 200);
    assert_int_equal(ask(d, "a2", leader.ticket[1], "web." UUID "7", "\"shop/db\":\"2\""),
                     409);
}

static void an_agent_gets_only_the_values_of_its_own_tasks(void **state)
{
    static const char db[] = "\"shop/db\":\"1\"", pull[] = "\"shop/./db\":\"2\"";
    static const struct {
        const char *agent, *ticket, *task, *versions;
        int status;
    } cases[] = {
        {"a1", "", "web." UUID "1", db, 202},
        {"a2", "", "web." UUID "1", db, 202},
        {"a1", leader.ticket[0], "web." UUID "1", db, 200},
        {"a1", leader.ticket[0], "pod.instance-" UUID "1.main", db, 200},
        {"a1", leader.ticket[1], "web." UUID "1", db, 202},
        {"a2", leader.ticket[1], "web." UUID "1", db, 409},
        {"a1", leader.ticket[0], "", "\"a.org\":\"1\"", 200},
        {"a1", leader.ticket[1], "", "\"a.org\":\"1\"", 202},
        {"a2", leader.ticket[1], "", "\"a.org\":\"1\"", 409},
        {"x", leader.ticket[0], "web." UUID "1", db, 503},
        {"a1", leader.ticket[0], "web." UUID "2", db, 409},
        {"a1", leader.ticket[0], "web." UUID "3", db, 409},
        {"a1", leader.ticket[0], "of-a-framework", db, 409},
        {"a1", leader.ticket[0], "web." UUID "1", "\"shop/db\":\"2\"", 409},
        {"a1", leader.ticket[0], "web." UUID "1", "\"shop/db\":\"1\",\"b\":\"1\"", 409},
        {"a1", leader.ticket[0], "web." UUID "3", pull, 200},
        {"a2", leader.ticket[1], "web." UUID "3", pull, 409},
        {"a1", leader.ticket[0], RUN "1", "\"shop/db\":\"removed\"", 200},
        {"a2", leader.ticket[1], RUN "1", "\"shop/db\":\"removed\"", 409},
        {"a1", leader.ticket[0], RUN "2", "\"shop/db\":\"removed\"", 409},
        {"a1", leader.ticket[0], RUN "1", db, 409},
        {"a1", leader.ticket[0], RUN "2", pull, 409},
        {"a1", leader.ticket[0], "web." UUID "1", "", 400},
        {"a1", leader.ticket[0], "web." UUID "1", "\"shop/db\":1", 400},
    };
    const struct mu_host host = {.http_reply = fake_reply,
                                 .stream_write = fake_write,
                                 .stream_close = fake_close,
                                 .now_ms = fake_now,
                                 .log = fake_log,
                                 .http_request_of = fake_request,
                                 .struct_size = sizeof(host),
                                 .find_interface = fake_interface};
    const struct mu_core core = {.query = fake_query, .agent_connect = fake_connect};
    struct sec_delivery d = {.host = &host, .core = &core, .key_path = key_path};
    struct sec_key key;
    (void)state;
    assert_int_equal(read_key_from(KEY, &key), 0);
    define_versions();
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        assert_int_equal(
            ask(&d, cases[i].agent, cases[i].ticket, cases[i].task, cases[i].versions),
            cases[i].status);
    }
    /* Even the right ticket is of no use to another host. */
    signed_in = "host:a2";
    assert_int_equal(ask(&d, "a1", leader.ticket[0], "web." UUID "1", db), 503);
    signed_in = "host:a1";
    assert_int_equal(ask(&d, "a1", leader.ticket[0], "web." UUID "1", db), 200);
    signed_in = PLUG_SHARED_NAME;
    assert_only_prepared_agent_pulls(&d, pull);
    leader.resolver_id = "a3";
    assert_int_equal(ask(&d, "a2", leader.ticket[1], "web." UUID "3", pull), 409);
    leader.resolver_id = "a2";
    assert_int_equal(ask(&d, "a2", leader.ticket[1], "web." UUID "3", pull), 200);
    assert_int_equal(
        ask(&d, "a2", leader.ticket[1], "web." UUID "3", "\"shop/db\":\"2\""), 409);
    leader.load_status = MU_E_UNAVAILABLE;
    assert_int_equal(ask(&d, "a1", leader.ticket[0], "web." UUID "1", db), 503);
    assert_int_equal(ask(&d, "a1", leader.ticket[0], RUN "2", db), 503);
    leader.load_status = 0;
    leader.lacks_jobs = true;
    assert_int_equal(ask(&d, "a1", leader.ticket[0], RUN "1", "\"shop/db\":\"removed\""),
                     409);
    leader.registered_ms++;
    assert_int_equal(ask(&d, "a1", leader.ticket[0], "web." UUID "1", db), 202);
    assert_int_equal(ask(&d, "a1", leader.ticket[0], "web." UUID "1", db), 200);
    sec_delivery_stop(&d);
    mu_app_unref(leader.run);
    mu_app_unref(leader.old);
    mu_app_unref(leader.present);
}

/* ---- keys between masters ---- */

static int
give(const struct sec_key *with, const char *name, const char *turn, const char *keys)
{
    const struct mu_host host = {.http_reply = fake_reply, .log = fake_log};
    MU_AUTO_BUF(sealed, 1024);
    MU_AUTO_BUF(body, 1024);
    assert_int_equal(
        sec_seal(with, name, (struct mu_slice){keys, strlen(keys)}, &sealed, NULL), 0);
    sec_encode(&body, &(struct sec_message){.key = turn, .sealed = sealed.data});
    sec_peer_serve(&host, key_path, NULL,
                   &(struct mu_http_request){
                       .method = "PUT", .body = body.data, .body_len = body.len});
    return leader.status;
}

static void a_master_takes_keys_only_under_its_present_key(void **state)
{
    struct sec_key old, new;
    mu_auto_free char *digits = plug_format("%064d", 1);
    (void)state;
    assert_int_equal(read_key_from(KEY, &old), 0);
    assert_int_equal(sec_key_parse(digits, &new, NULL), 0);
    mu_auto_free char *turn = plug_format("keys %s", new.id.s);
    assert_int_equal(give(&new, "keys ", "", digits), 409);
    assert_int_equal(give(&old, "keys ", new.id.s, digits), 409);
    assert_false(sec_ring_has_others(key_path));
    assert_int_equal(give(&old, "keys ", "", digits), 200);
    assert_string_equal(sec_ring_present(key_path).s, old.id.s);
    assert_int_equal(give(&old, turn, new.id.s, digits), 200);
    assert_int_equal(give(&old, turn, new.id.s, digits), 200);
    assert_string_equal(sec_ring_present(key_path).s, new.id.s);
    assert_int_equal(give(&old, "keys ", "", digits), 409);
    for (int i = 0; i < 2; i++) {
        mu_auto_free char *file =
            plug_format("%s.%s", key_path, i == 0 ? old.id.s : new.id.s);
        assert_int_equal(unlink(file), 0);
    }
}

static const struct way {
    const char *to, *certificate, *enabled, *downgrade;
    bool is_private;
} * way;

static int query_way(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    if (type == MU_Q_FLAG_VALUE) {
        const struct mu_flag_row flags[] = {{"ssl_cert_file", way->certificate},
                                            {"ssl_enabled", way->enabled},
                                            {"ssl_support_downgrade", way->downgrade},
                                            {0}};
        return test_flag_value(flags, key, cb, arg);
    }
    cb(arg, &(struct mu_member_row){.member = &(struct mu_member){.hostname = way->to}});
    return 1;
}

static void note_privacy(void *arg, const struct sec_member *m)
{
    *(int *)arg = m->is_private;
}

static const char *first_master(const struct mu_host *h)
{
    (void)h;
    return "m1:1";
}

static void only_tls_and_the_own_host_are_private(void **state)
{
    static const struct way ways[] = {{"m1", NULL, NULL, "false", true},
                                      {"127.0.0.2", NULL, NULL, "false", true},
                                      {"127.example", NULL, NULL, "false", false},
                                      {"m2", NULL, NULL, "false", false},
                                      {"m2", "a.pem", NULL, "false", true},
                                      {"m2", "a.pem", "false", "false", false},
                                      {"m2", "a.pem", "true", "true", false}};
    (void)state;
    for (way = ways; way < ways + PLUG_COUNT_OF(ways); way++) {
        int is_private = -1;
        const struct plug_calls calls = {
            .host = &(struct mu_host){.master_address = first_master},
            .core = &(struct mu_core){.query = query_way}};
        sec_each_member(&calls, note_privacy, &is_private);
        assert_int_equal(is_private, way->is_private);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_has_64_digits_and_nothing_else),
        cmocka_unit_test(a_value_opens_only_unchanged_with_its_name_and_key),
        cmocka_unit_test(a_former_key_still_opens),
        cmocka_unit_test(an_agent_gets_only_the_values_of_its_own_tasks),
        cmocka_unit_test(a_master_takes_keys_only_under_its_present_key),
        cmocka_unit_test(only_tls_and_the_own_host_are_private),
    };
    int fd = mkstemp(key_path);
    if (fd < 0 || close(fd) < 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    (void)unlink(key_path); /* nothing more can be done */
    return failed;
}
