/* A host's table of services: its lines, its copy, its addresses and its file. And the
 * programs that outlive the agent. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "api/traffic/local_table.h"
#include "api/traffic/program.h"
#include "base/alloc.h"
#include "lib/test_host.h"

/* The lines of these tests have ' for ". */
static char *quoted(const char *text)
{
    char *line = mu_xstrdup(text);
    for (char *c = line; (c = strchr(c, '\'')) != NULL;) {
        *c = '"';
    }
    return line;
}

static int decode(const char *text, struct svc_line *out)
{
    struct mu_error err;
    mu_auto_free char *line = quoted(text);
    return svc_decode_line(line, strlen(line), out, &err);
}

/* ---- lines ---- */

/* Hosts have such lines on their disks, and neighbouring versions send them. */
static const char *const good_lines[] = {
    "{'type':'service','n':7,'id':'/shop/"
    "db','name':'db.shop.muster','address':'198.18.3.4',"
    "'ports':[{'id':'http','http':true,'sticky':true,'doors':[{'kind':'inner','port':80},"
    "{'kind':'public','port':8000,'groups':['a','*']},"
    "{'kind':'route','host':'*.example.org','path':'/api','https':true}]}]}\n",
    "{'type':'service','id':'/a','ports':[{'id':'0','http':true,'http2':true,"
    "'doors':[{'kind':'route','host':'a','path':'/b','prefers_https':true,"
    "'strip':true,'redirect_to':'c','timeout':9,'allowed':['::1']}]}]}\n",
    "{'type':'instance','id':'f/t','state':'leaving','agent':'S1','agent_ip':'10.0.0.1',"
    "'service':'/shop/db','task':'t','task_name':'a\\nb','discovery_name':'d',"
    "'framework_name':'m','container_ip':'fd00::2','endpoints':[{'service':'/shop/db',"
    "'port_id':'http','ip':'10.0.0.1','port':31000}],'listed':[{'name':'n',"
    "'protocol':'tcp','port':80}],'host_ports':[31000,65535]}\n",
    "{'type':'node','id':'f','kind':'framework','name':'m','ip':'10.0.0.9','port':8080}"
    "\n",
    "{'type':'hello','id':'S1','text':'a,b','names':true,'gateway':true,"
    "'gateway_ip':'127.0.0.1','http_port':80,'https_port':443}\n",
    "{'type':'problem','id':'p','service':'/a','text':'It is taken.'}\n",
    "{'type':'connections','id':'f/t','open':1}\n",
    "{'type':'applied','n':9}\n",
    /* A host of 0.6.0 reads only `closed`. */
    "{'type':'service','id':'/a/b','member':'/a/b open','closed':true,'project':true,"
    "'ports':[]}\n",
    "{'type':'service','id':'/a/b','member':'/a/b open','project':true,"
    "'exempt':['/c','bridge'],'ports':[]}\n",
    "{'type':'call','id':'/c/d','service':'/a/b','passes':true}\n",
};

static void each_line_is_written_as_it_was_read(void **state)
{
    (void)state;
    for (size_t k = 0; k < MU_COUNT_OF(good_lines); k++) {
        struct svc_line line;
        MU_AUTO_BUF(out, SVC_LINE_MAX);
        assert_int_equal(decode(good_lines[k], &line), 0);
        if (line.service != NULL) {
            struct svc_service *clone = svc_service_clone(line.service);
            svc_encode_service(&out, clone, line.number);
            svc_service_destroy(clone);
        } else if (line.instance != NULL) {
            svc_encode_instance(&out, line.instance, line.number);
        } else if (line.node != NULL) {
            svc_encode_node(&out, line.node, line.number);
        } else {
            svc_encode_line(&out, &line);
        }
        mu_auto_free char *expected = quoted(good_lines[k]);
        assert_string_equal(mu_buf_str(&out), expected);
        svc_line_release(&line);
    }
}

static void the_guarded_door_of_the_previous_release_is_read(void **state)
{
    (void)state;
    struct svc_line line;
    assert_int_equal(
        decode("{'type':'service','id':'/a','ports':[{'id':'0','http':true,'doors':["
               "{'kind':'site','site':'route','host':'a','allowed':['::1']}]},"
               "{'id':'closed/','dead_end':true,'http':true,"
               "'doors':[{'kind':'route','host':'a'}]}]}",
               &line),
        0);
    assert_int_equal(line.service->port_count, 1);
    assert_true(svc_has_guarded_route(&line.service->ports[0]));
    svc_line_release(&line);
}

static void a_line_may_be_cut_or_damaged_at_every_byte(void **state)
{
    (void)state;
    for (size_t k = 0; k < MU_COUNT_OF(good_lines); k++) {
        mu_auto_free char *text = quoted(good_lines[k]);
        size_t len = strlen(text) - 1;
        for (size_t at = 0; at < len; at++) {
            struct svc_line line;
            struct mu_error err;
            assert_int_equal(svc_decode_line(text, at, &line, &err), MU_E_INVALID);
            assert_int_equal(line.type, SVC_LINE_SKIPPED);
            svc_line_release(&line);
            char original = text[at];
            text[at] = '9';
            if (svc_decode_line(text, len, &line, &err) < 0) {
                assert_true(!line.service && !line.instance && !line.node);
            }
            svc_line_release(&line);
            text[at] = original;
        }
    }
}

#define SERVICE(members) "{'type':'service','n':5,'id':'/a'," members "}"
#define DOOR(members) SERVICE("'ports':[{'id':'0','doors':[{" members "}]}]")
#define ENDPOINT(members)                                                                \
    "{'type':'instance','n':5,'id':'t','state':'up','endpoints':[{'service':'/a',"       \
    "'port_id':'0'," members "}]}"

static void a_bad_entry_is_removed_and_news_are_skipped(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int status;
        uint32_t type;
    } rows[] = {
        {SERVICE("'name':'A.muster'"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {SERVICE("'name':'a..muster'"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {SERVICE("'address':'127.0.0.1'"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {SERVICE("'address':'1.2.3.4 }'"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {SERVICE("'ports':[{'id':'0'},{'id':'0'}]"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {SERVICE("'ports':[7]"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {DOOR("'kind':'inner'"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {DOOR("'kind':'inner','port':65536"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {DOOR("'kind':'route','host':'a b'"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {DOOR("'kind':'route','path':'/a;b'"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {DOOR("'kind':'route','groups':['\\n']"), MU_E_INVALID, SVC_LINE_SERVICE_GONE},
        {ENDPOINT("'ip':'host1','port':1"), MU_E_INVALID, SVC_LINE_INSTANCE_GONE},
        {ENDPOINT("'ip':'10.0.0.1','port':-1"), MU_E_INVALID, SVC_LINE_INSTANCE_GONE},
        {ENDPOINT("'port':1"), MU_E_INVALID, SVC_LINE_INSTANCE_GONE},
        {"{'type':'service','n':5,'id':''}", MU_E_INVALID, SVC_LINE_SKIPPED},
        {"{'type':'settled','n':5}", MU_E_INVALID, SVC_LINE_SKIPPED},
        {"{'type':'later','n':5,'id':7}", 0, SVC_LINE_SKIPPED},
        {"{'type':'node','n':5,'id':'a','kind':'later'}", 0, SVC_LINE_NODE_GONE},
        {DOOR("'kind':'later','port':[]"), 0, SVC_LINE_SERVICE},
        {ENDPOINT("'ip':'::1','port':1,'later':{}"), 0, SVC_LINE_INSTANCE},
    };
    for (size_t k = 0; k < MU_COUNT_OF(rows); k++) {
        struct svc_line line;
        if (decode(rows[k].text, &line) != rows[k].status || line.type != rows[k].type ||
            line.number != 5) {
            fail_msg("%s has the type %u", rows[k].text, line.type);
        }
        svc_line_release(&line);
    }
}

static bool note_line(void *arg, const char *line, size_t len)
{
    mu_buf_printf(arg, "<%.*s>", line != NULL ? (int)len : 4,
                  line != NULL ? line : "long");
    return true;
}

static void the_splitter_takes_any_pieces_and_skips_a_long_line(void **state)
{
    (void)state;
    static const char text[] = "ab\n\ncde\nrest";
    struct svc_splitter s = {0};
    MU_AUTO_BUF(seen, 100);
    for (size_t cut = 0; cut < sizeof(text); cut++) {
        mu_buf_clear(&seen);
        svc_splitter_release(&s);
        svc_split(&s, text, cut, note_line, &seen);
        svc_split(&s, text + cut, sizeof(text) - 1 - cut, note_line, &seen);
        assert_string_equal(mu_buf_str(&seen), "<ab><><cde>");
    }
    mu_auto_free char *filler = mu_xcalloc(1, SVC_LINE_MAX);
    svc_split(&s, filler, SVC_LINE_MAX, note_line, &seen);
    svc_split(&s, "x\ny\n", 4, note_line, &seen);
    assert_string_equal(mu_buf_str(&seen), "<ab><><cde><long><y>");
}

/* ---- the copy ---- */

#define BEGIN "{'type':'begin'}\n"
#define END "{'type':'end'}\n"
#define ABOUT(type, id) "{'type':'" type "','id':'" id "'}\n"
#define NAMED(id) "{'type':'service','id':'" id "','name':'" id ".muster'}\n"
#define TASK(id, agent, state)                                                           \
    "{'type':'instance','id':'" id "','agent':'" agent "','state':'" state "',"          \
    "'endpoints':[{'service':'" agent                                                    \
    "-vip','port_id':'0','ip':'10.0.0.1','port':1}]}\n"

static bool pass_to_table(void *arg, const char *text, size_t len)
{
    struct svc_line line;
    struct mu_error err;
    assert_int_equal(svc_decode_line(text, len, &line, &err), 0);
    trf_table_feed_events.line(arg, &line);
    svc_line_release(&line);
    return true;
}

static void feed(struct trf_table *t, const char *lines)
{
    struct svc_splitter s = {0};
    mu_auto_free char *text = quoted(lines);
    svc_split(&s, text, strlen(text), pass_to_table, t);
    trf_table_feed_events.paused(t);
}

static void expect_table(const struct trf_table *t, const char *expected)
{
    MU_AUTO_BUF(out, 1000);
    mu_map_foreach (e, &t->copy.table.services) {
        mu_buf_printf(&out, "%s ", e->key);
    }
    mu_map_foreach (e, &t->copy.table.instances) {
        const struct svc_instance *i = e->value;
        mu_buf_printf(&out, "%s%c ", e->key, "?+-!"[i->state]);
    }
    assert_string_equal(mu_buf_str(&out), expected);
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void open_table(struct test_host *th, struct trf_table *t, bool is_stored)
{
    *t = (struct trf_table){.host = th->host, .addresses.range = {0x0a630000, 24}};
    trf_table_load(t, is_stored ? th->work_dir : NULL, true);
}

static void close_table(struct test_host *th, struct trf_table *t)
{
    bool is_closed = false;
    if (t->store != NULL) {
        trf_store_close(t->store, set_flag, &is_closed);
        assert_true(test_host_run_until(th, &is_closed, TEST_LIMIT_MS));
    }
    trf_table_release(t);
}

static void a_snapshot_removes_what_it_lacks_except_on_awaited_agents(void **state)
{
    static const char *const steps[][2] = {
        {BEGIN NAMED("app") NAMED("b-vip") TASK("a1", "a", "up") TASK("b1", "b", "up")
             TASK("b2", "b", "up") TASK("c1", "c", "unknown") END,
         "app b-vip a1+ b1+ b2+ c1- "},
        /* This snapshot breaks off. */
        {BEGIN ABOUT("awaited", "a"), "app b-vip a1+ b1+ b2+ c1- "},
        {BEGIN ABOUT("awaited", "b") ABOUT("awaited", "c") ABOUT("settled", "c") END,
         "b-vip b1+ b2+ "},
        {ABOUT("settled", "other") END TASK("b1", "b", "unknown"), "b-vip b1+ b2+ "},
        {ABOUT("settled", "b"), "b1+ "},
        {TASK("b1", "b", "leaving") ABOUT("instance_gone", "other"), "b1! "},
        {BEGIN END, ""},
    };
    struct trf_table t;
    open_table(*state, &t, false);
    for (size_t k = 0; k < MU_COUNT_OF(steps); k++) {
        feed(&t, steps[k][0]);
        expect_table(&t, steps[k][1]);
    }
    close_table(*state, &t);
}

/* ---- addresses and the disk ---- */

static void change_service(struct trf_table *t, const char *type, int number)
{
    mu_auto_free char *line = mu_xasprintf(
        "{'type':'%s','id':'s%d','name':'s%d.muster'}\n", type, number, number);
    feed(t, line);
}

static uint32_t address_of(const struct trf_table *t, int number)
{
    mu_auto_free char *id = mu_xasprintf("s%d", number);
    const struct svc_service *s = mu_map_get(&t->copy.table.services, id);
    assert_non_null(s);
    return s->address != NULL ? trf_ip_parse(s->address) : 0;
}

static void addresses_stay_and_rest_across_restarts(void **state)
{
    enum { ROOM = 253 }; /* a /24 without .0, .1 and .255 */
    uint32_t first[ROOM - 1];
    struct trf_table t;
    open_table(*state, &t, true);
    assert_true(t.is_behind);
    feed(&t, BEGIN END);
    for (int k = 0; k < ROOM - 1; k++) {
        change_service(&t, "service", k);
        first[k] = address_of(&t, k);
        assert_in_range(first[k], 0x0a630002, 0x0a6300fe);
    }
    assert_int_equal(t.addresses.used.count, ROOM - 1);
    change_service(&t, "service_gone", 0);
    change_service(&t, "service_gone", 1);
    /* Each round opens the changes, and then the snapshot that replaces them. */
    for (int round = 0; round < 2; round++) {
        close_table(*state, &t);
        mu_auto_free char *marker =
            mu_xasprintf("%s/table.current", ((struct test_host *)*state)->work_dir);
        assert_int_equal(round == 0 ? unlink(marker) : 0, 0);
        open_table(*state, &t, true);
        assert_int_equal(t.is_behind, round == 0);
        feed(&t, BEGIN);
        for (int k = ROOM - 2; k >= 2; k--) {
            change_service(&t, "service", k);
            assert_int_equal(address_of(&t, k), first[k]);
        }
        feed(&t, END);
    }
    change_service(&t, "service", 1000);
    assert_true(address_of(&t, 1000) != first[0] && address_of(&t, 1000) != first[1]);
    change_service(&t, "service", 1);
    assert_int_equal(address_of(&t, 1), first[1]);
    change_service(&t, "service", 1001); /* only a resting address is left */
    assert_int_equal(address_of(&t, 1001), first[0]);
    change_service(&t, "service", 1002);
    assert_int_equal(address_of(&t, 1002), 0);
    close_table(*state, &t);
}

static off_t stored_bytes(const struct test_host *th)
{
    struct stat st;
    mu_auto_free char *path = mu_xasprintf("%s/table", th->work_dir);
    assert_int_equal(stat(path, &st), 0);
    return st.st_size;
}

static void changes_do_not_let_the_file_grow_for_ever(void **state)
{
    struct trf_table t;
    open_table(*state, &t, true);
    feed(&t, BEGIN END);
    for (int k = 0; k < 1500; k++) { /* 600 kB */
        feed(&t, TASK("a1", "a", "down") TASK("a1", "a", "up"));
    }
    close_table(*state, &t);
    assert_in_range(stored_bytes(*state), 1, 400 * 1000);
    open_table(*state, &t, true);
    expect_table(&t, "a1+ ");
    close_table(*state, &t);
}

/* The linker puts this in the place of trf_feed_send(). The feed is a struct mu_buf. */
void note_sent(void *out, const struct svc_line *line) __asm__("__wrap_trf_feed_send");
void note_sent(void *out, const struct svc_line *line)
{
    (void)mu_buf_printf(out, "%s=%d ", line->id, (int)line->open);
}

static void only_an_instance_that_had_connections_is_reported_as_drained(void **state)
{
    (void)state;
    MU_AUTO_BUF(sent, 1000);
    struct trf_table t = {.feed = (void *)&sent};
    trf_table_hap_events.connections(&t, "busy", 2);
    trf_table_hap_events.connections(&t, "idle", 0);
    trf_table_hap_events.connections(&t, "busy", 0);
    trf_table_hap_events.connections(&t, "busy", 0);
    assert_string_equal(mu_buf_str(&sent), "busy=2 busy=0 ");
    trf_table_release(&t);
}

static void a_damaged_file_is_replaced(void **state)
{
    struct test_host *th = *state;
    struct trf_table t;
    open_table(th, &t, true);
    feed(&t, BEGIN NAMED("app") END);
    close_table(th, &t);
    mu_auto_free char *path = mu_xasprintf("%s/table", th->work_dir);
    FILE *file = fopen(path, "r+");
    assert_non_null(file);
    assert_true(fputs("damage", file) >= 0 && fclose(file) == 0);
    for (int round = 0; round < 2; round++) {
        open_table(th, &t, true);
        assert_int_equal(t.is_behind, round == 0);
        expect_table(&t, round == 0 ? "" : "app ");
        feed(&t, BEGIN NAMED("app") END);
        close_table(th, &t);
    }
}

static void after_a_full_disk_the_next_agent_waits_for_the_leader(void **state)
{
    struct test_host *th = *state;
    struct trf_table t;
    open_table(th, &t, true);
    feed(&t, BEGIN NAMED("app") END);
    close_table(th, &t);
    open_table(th, &t, true);
    assert_false(t.is_behind);
    struct rlimit old;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    assert_int_equal(sigaction(SIGXFSZ, &ignore, NULL), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, old.rlim_max}), 0);
    feed(&t, NAMED("new"));
    while (t.problems.count == 0) {
        uv_run(th->loop, UV_RUN_ONCE);
    }
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    feed(&t, NAMED("newer"));
    expect_table(&t, "app new newer ");
    close_table(th, &t);
    open_table(th, &t, true);
    assert_true(t.is_behind);
    expect_table(&t, "app ");
    close_table(th, &t);
}

/* ---- programs ---- */

struct watcher {
    struct trf_program *program;
    bool has_run, has_ended, has_printed;
    enum trf_start how;
    char text[600];
};

static void on_running(void *arg, enum trf_start how)
{
    struct watcher *w = arg;
    w->has_run = true;
    w->how = how;
}

static void on_ended(void *arg, const char *why)
{
    struct watcher *w = arg;
    w->has_ended = true;
    (void)snprintf(w->text, sizeof(w->text), "%s", why);
}

static void on_output(void *arg, const char *line)
{
    struct watcher *w = arg;
    w->has_printed = true;
    (void)snprintf(w->text, sizeof(w->text), "%s", line);
}

static void open_shell(struct test_host *th, struct watcher *w, const char *script)
{
    static const struct trf_program_events events = {
        .running = on_running, .ended = on_ended, .output = on_output};
    const char *const argv[] = {"/bin/sh", "-c", script, NULL};
    *w = (struct watcher){0};
    w->program = trf_program_open(
        th->host, &(struct trf_program_spec){"sh", th->work_dir, argv, &events, w});
    assert_true(test_host_run_until(th, &w->has_run, TEST_LIMIT_MS));
}

static void close_shell(struct test_host *th, struct watcher *w, bool must_end)
{
    bool is_closed = false;
    trf_program_close(w->program, must_end, set_flag, &is_closed);
    assert_true(test_host_run_until(th, &is_closed, TEST_LIMIT_MS));
    assert_int_equal(trf_program_runs(th->work_dir, "sh"), !must_end);
}

static void a_program_is_found_again_and_restarted(void **state)
{
    struct test_host *th = *state;
    struct watcher w;
    open_shell(th, &w, "echo hello; exec sleep 600");
    assert_int_equal(w.how, TRF_STARTED);
    assert_true(test_host_run_until(th, &w.has_printed, TEST_LIMIT_MS));
    assert_string_equal(w.text, "hello");
    close_shell(th, &w, false);
    open_shell(th, &w, "echo hello; exec sleep 600");
    assert_int_equal(w.how, TRF_FOUND);
    close_shell(th, &w, false);
    open_shell(th, &w, "echo broken; exit 3");
    assert_int_equal(w.how, TRF_FOUND_OUTDATED);
    trf_program_restart(w.program);
    for (int k = 0; k < 2; k++) {
        w.has_ended = false;
        assert_true(test_host_run_until(th, &w.has_ended, TEST_LIMIT_MS));
    }
    assert_string_equal(w.text, "it exited with status 3: broken");
    close_shell(th, &w, true);
    while (wait(NULL) > 0) { /* the found process was a child of this one */
    }
}

static void a_pid_with_another_start_time_is_not_ours(void **state)
{
    struct test_host *th = *state;
    struct watcher w;
    open_shell(th, &w, "exec sleep 600");
    assert_true(trf_program_runs(th->work_dir, "sh"));
    mu_auto_free char *path = mu_xasprintf("%s/sh.pid", th->work_dir);
    FILE *file = fopen(path, "r+");
    assert_non_null(file);
    assert_true(fseek(file, 25, SEEK_SET) == 0 && fputs("1 ", file) >= 0);
    assert_true(fseek(file, 27, SEEK_SET) == 0 && fputs("              ", file) >= 0);
    assert_int_equal(fclose(file), 0);
    assert_false(trf_program_runs(th->work_dir, "sh"));
    close_shell(th, &w, true);
}

static int open_host(void **state)
{
    *state = test_host_open();
    return 0;
}

static int close_host(void **state)
{
    test_host_close(*state);
    return 0;
}

int main(void)
{
#define WITH_HOST(test) cmocka_unit_test_setup_teardown(test, open_host, close_host)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_line_is_written_as_it_was_read),
        cmocka_unit_test(the_guarded_door_of_the_previous_release_is_read),
        cmocka_unit_test(a_line_may_be_cut_or_damaged_at_every_byte),
        cmocka_unit_test(a_bad_entry_is_removed_and_news_are_skipped),
        cmocka_unit_test(the_splitter_takes_any_pieces_and_skips_a_long_line),
        WITH_HOST(a_snapshot_removes_what_it_lacks_except_on_awaited_agents),
        WITH_HOST(addresses_stay_and_rest_across_restarts),
        WITH_HOST(changes_do_not_let_the_file_grow_for_ever),
        cmocka_unit_test(only_an_instance_that_had_connections_is_reported_as_drained),
        WITH_HOST(a_damaged_file_is_replaced),
        WITH_HOST(after_a_full_disk_the_next_agent_waits_for_the_leader),
        WITH_HOST(a_program_is_found_again_and_restarted),
        WITH_HOST(a_pid_with_another_start_time_is_not_ours),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
