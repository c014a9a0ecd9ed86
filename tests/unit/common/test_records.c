/* kit/records.h and kit/shapes.h, on a store in memory that answers when it is told to.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "kit/alloc.h"
#include "kit/records.h"

#define PET_FIELDS(F) F(TEXT_ID, name) F(NUMBER, age)
PLUG_SHAPE(PET, PET_FIELDS);
#define VISIT_FIELDS(F) F(NUMBER, day)
PLUG_SHAPE(VISIT, VISIT_FIELDS);
#define OWNER_FIELDS(F)                                                                  \
    F(FLAG, paid)                                                                        \
    F(MAP, notes)                                                                        \
    F(RECORD, best, PET)                                                                 \
    F(RECORD, last, VISIT)                                                               \
    F(RECORD_LIST, pets, PET) F(RECORD_LIST, visits, VISIT) F(RECORD_MAP, vets, VISIT)
PLUG_SHAPE(OWNER, OWNER_FIELDS);

static struct world {
    struct plug_records records;
    struct mu_store_user user;
    char stored[256], pending[256]; /* of the one key */
    mu_registry_done_cb done;
    void *done_arg;
    int refusal, warnings, losses, saves;
    const char *damage;
} w;

static void end_commit(int status)
{
    mu_registry_done_cb done = w.done;
    w.done = NULL;
    if (status == 0) {
        memcpy(w.stored, w.pending, sizeof(w.stored));
    }
    done(w.done_arg, status, NULL);
}

static int open_part(void *instance,
                     const struct mu_host *host,
                     const struct mu_store_user *user,
                     struct mu_store **out,
                     struct mu_error *err)
{
    (void)host, (void)err;
    w.user = *user;
    *out = instance;
    return 0;
}

static void close_part(struct mu_store *s)
{
    (void)s;
    if (w.done != NULL) {
        end_commit(MU_E_UNKNOWN_OUTCOME);
    }
}

static int
get(struct mu_store *s, const char *key, struct mu_slice *out, struct mu_error *err)
{
    (void)s, (void)key;
    *out = (struct mu_slice){w.stored, strlen(w.stored)};
    return w.refusal < 0 ? mu_fail(err, w.refusal, "no") : out->len > 0;
}

static int list(struct mu_store *s,
                const char *prefix,
                mu_registry_entry_cb cb,
                void *arg,
                struct mu_error *err)
{
    (void)s, (void)err;
    cb(arg, prefix, w.stored, strlen(w.stored));
    return w.refusal;
}

static int commit(struct mu_store *s,
                  const struct mu_registry_op *ops,
                  size_t count,
                  mu_registry_done_cb cb,
                  void *arg,
                  struct mu_error *err)
{
    (void)s, (void)err;
    assert_true(count == 1 && w.done == NULL);
    (void)snprintf(w.pending, sizeof(w.pending), "%.*s", (int)ops->value_len,
                   ops->value != NULL ? (const char *)ops->value : "");
    w.done = cb;
    w.done_arg = arg;
    return 0;
}

static void report_damage(struct mu_store *s, const char *why)
{
    (void)s;
    w.damage = why;
}

/* A sealed text is the number of its key and the value. The present key is 2. */
static int seal(void *instance,
                const char *name,
                const char *value,
                struct mu_buf *out,
                struct mu_error *err)
{
    (void)instance, (void)name, (void)err;
    (void)mu_buf_printf(out, "2%s", value);
    return 0;
}

static int unseal(void *instance,
                  const char *name,
                  const char *sealed,
                  struct mu_buf *out,
                  struct mu_error *err)
{
    (void)instance, (void)name, (void)err;
    (void)mu_buf_puts(out, sealed + 1);
    return '2' - sealed[0];
}

static const void *
find_interface(const struct mu_host *host, const char *name, void **out)
{
    static const struct mu_store_calls store = {
        sizeof(store), open_part, close_part, get, list, commit, report_damage, NULL};
    static const struct mu_sealing_calls sealing = {.seal = seal, .open = unseal};
    (void)host;
    *out = &w;
    return strcmp(name, MU_STORE_INTERFACE) == 0 ? (const void *)&store : &sealing;
}

static void
log_line(const struct mu_host *host, int level, const char *message, const char *fmt, ...)
{
    (void)host, (void)level, (void)message, (void)fmt;
    w.warnings++;
}

/* An exchange is the place for its status. */
static void reply(struct mu_http_exchange *x,
                  int status,
                  const struct mu_http_header *headers,
                  size_t count,
                  const void *body,
                  size_t len)
{
    (void)headers, (void)count, (void)body, (void)len;
    assert_int_equal(*(int *)(void *)x, 0);
    *(int *)(void *)x = status;
}

static void on_lost(void *arg)
{
    ((struct world *)arg)->losses++;
}

static void on_saved(void *arg)
{
    ((struct world *)arg)->saves++;
}

static void collect(void *arg, struct plug_batch *batch)
{
    (void)arg;
    plug_batch_put_bytes(batch, "raw", "x", 1);
}

static char *with_quotes(const char *text)
{
    char *copy = plug_strdup(text);
    for (char *c = copy; (c = strchr(c, '\'')) != NULL;) {
        *c = '"';
    }
    return copy;
}

static void lead(const char *stored)
{
    static const struct mu_host host = {
        .find_interface = find_interface, .log = log_line, .http_reply = reply};
    static const struct plug_record_kind kinds[] = {
        {"owner/", PLUG_FIELDS(OWNER)}, {"raw", NULL}, {0}};
    const struct plug_records_user user = {kinds, .lost = on_lost, .collect = collect,
                                           .saved = on_saved};
    mu_auto_free char *text = with_quotes(stored);
    w = (struct world){0};
    (void)snprintf(w.stored, sizeof(w.stored), "%s", text);
    assert_int_equal(plug_records_open(&w.records, &host, &user, &w, NULL), 0);
    w.user.loaded(w.user.arg, false);
}

static void write_record(const char *key, const char *written, const char *expected)
{
    mu_auto_free char *text = with_quotes(written), *result = with_quotes(expected);
    json_auto_t *record = json_loads(text, 0, NULL);
    plug_records_put(&w.records, key, record, NULL, NULL);
    end_commit(0);
    assert_string_equal(w.stored, result);
}

static void newer_fields_survive_a_rewrite(void **state)
{
    static const char *const rows[][3] = {
        /* stored, written, result */
        {"", "{'paid':true}", "{'paid':true}"},
        {"{'paid':true,'x':{'y':1}}", "{}", "{'x':{'y':1}}"},
        {"{'x':1}", "{'x':1,'paid':true}", "{'x':1,'paid':true}"},
        {"{'x':1}", "", ""},
        {"{'paid':7}", "{'paid':7,'notes':{}}", "{'paid':7,'notes':{}}"},
        {"{'notes':{'a':1}}", "{'notes':{'b':1}}", "{'notes':{'b':1}}"},
        {"{'last':{'day':1,'x':1}}", "{'last':{'day':2}}", "{'last':{'day':2,'x':1}}"},
        {"{'last':{'x':1}}", "{}", "{}"},
        {"{'best':{'name':'a','x':1}}", "{'best':{'name':'b'}}", "{'best':{'name':'b'}}"},
        {"{'pets':[{'name':'a','x':1},{'name':'b','x':2}]}",
         "{'pets':[{'name':'c'},{'name':'b','age':1},{'name':'a'}]}",
         "{'pets':[{'name':'c'},{'name':'b','age':1,'x':2},{'name':'a','x':1}]}"},
        {"{'visits':[{'day':1,'x':1},{'day':2,'x':2}]}",
         "{'visits':[{'day':2},{'day':3}]}", "{'visits':[{'day':2,'x':2},{'day':3}]}"},
        {"{'vets':{'a':{'x':1},'b':{'x':2}}}", "{'vets':{'b':{}}}",
         "{'vets':{'b':{'x':2}}}"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        lead(rows[i][0]);
        write_record("owner/a", rows[i][1], rows[i][2]);
        assert_int_equal(w.warnings, 0);
    }
}

/* Return true in a new process, which must abort. */
static bool is_doomed(void)
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        (void)prctl(PR_SET_DUMPABLE, 0);
        return true;
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
    return false;
}

static void a_fault_aborts_a_test_and_only_warns_elsewhere(void **state)
{
    static const char *const rows[][2] = {
        {"owner/a", "{'payd':true}"},
        {"owner/a", "{'paid':1}"},
        {"owner/a", "{'best':{'aeg':1}}"},
        {"owner/a", "{'pets':[{'age':'1'}]}"},
        {"owner/a", "{'pets':[1]}"},
        {"owner/a", "{'vets':{'a':{'x':1}}}"},
        {"owner/a", "[]"},
        {"onwer/a", "{}"},
    };
    (void)state;
    if (is_doomed()) {
        plug_set(NULL, PET.age, json_true());
        _exit(0);
    }
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        lead("");
        if (is_doomed()) {
            write_record(rows[i][0], rows[i][1], rows[i][1]);
            _exit(0);
        }
        assert_int_equal(unsetenv("MUSTER_TEST_STRICT"), 0);
        write_record(rows[i][0], rows[i][1], rows[i][1]);
        assert_int_equal(w.warnings, 1);
        assert_int_equal(setenv("MUSTER_TEST_STRICT", "1", 1), 0);
    }
}

static void change(uint64_t version, int *out_status)
{
    plug_records_answer(&w.records, (void *)out_status, version, json_object());
    plug_records_save(&w.records, version);
}

static void an_answer_waits_for_its_own_version(void **state)
{
    int first = 0, second = 0, third = 0;
    (void)state;
    lead("");
    change(1, &first);
    change(2, &second);
    assert_int_equal(first, 0);
    end_commit(0);
    assert_true(first == 200 && second == 0 && w.saves == 1);
    plug_records_save(&w.records, 2);
    end_commit(MU_E_LIMIT);
    assert_true(second == 504 && w.saves == 1 && w.records.failure.code == MU_E_LIMIT);
    change(3, &third);
    end_commit(0);
    plug_records_save(&w.records, 3);
    assert_true(third == 200 && w.records.failure.code == 0 && w.done == NULL);
}

static void the_end_of_a_leadership_answers_all(void **state)
{
    int status[5] = {0};
    (void)state;
    lead("");
    change(7, &status[0]);
    end_commit(0);
    w.refusal = MU_E_NOT_LEADER;
    change(8, &status[1]);
    assert_int_equal(status[1], 504);
    plug_records_answer(&w.records, (void *)&status[2], 9, json_object());
    w.user.lost(w.user.arg);
    assert_int_equal(status[2], 504);
    change(1, &status[3]);
    assert_int_equal(status[3], 504);
    w.refusal = 0;
    w.user.loaded(w.user.arg, false);
    change(1, &status[4]);
    plug_records_close(&w.records);
    plug_records_close(&w.records);
    assert_true(status[4] == 504 && w.losses == 2);
    assert_int_equal(plug_records_check(&w.records, NULL), MU_E_NOT_LEADER);
}

static bool decode(void *arg, const char *key, const char *value, size_t len)
{
    (void)arg, (void)key, (void)len;
    return value[0] == '{';
}

static void only_a_record_that_cannot_be_decoded_is_damage(void **state)
{
    (void)state;
    lead("{}");
    assert_true(plug_records_load(&w.records, "", decode, NULL, "bad"));
    w.refusal = MU_E_NOT_LEADER;
    assert_false(plug_records_load(&w.records, "", decode, NULL, "bad"));
    assert_null(w.damage);
    lead("?");
    assert_false(plug_records_load(&w.records, "", decode, NULL, "bad"));
    assert_string_equal(w.damage, "bad");
    plug_records_save(&w.records, 1);
    assert_true(w.done == NULL);
}

static void only_a_value_with_an_old_key_is_sealed_again(void **state)
{
    MU_AUTO_BUF(value, 100);
    mu_auto_free char *again = NULL;
    (void)state;
    lead("");
    assert_int_equal(plug_records_unseal(&w.records, "a b", "2x", &value, &again, NULL),
                     0);
    assert_null(again);
    assert_int_equal(plug_records_unseal(&w.records, "a b", "1y", &value, &again, NULL),
                     0);
    assert_string_equal(again, "2y");
    assert_string_equal(value.data, "xy");
    assert_true(plug_records_unseal(&w.records, "a b", "3z", &value, NULL, NULL) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(newer_fields_survive_a_rewrite),
        cmocka_unit_test(a_fault_aborts_a_test_and_only_warns_elsewhere),
        cmocka_unit_test(an_answer_waits_for_its_own_version),
        cmocka_unit_test(the_end_of_a_leadership_answers_all),
        cmocka_unit_test(only_a_record_that_cannot_be_decoded_is_damage),
        cmocka_unit_test(only_a_value_with_an_old_key_is_sealed_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
