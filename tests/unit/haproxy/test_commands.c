/* Which commands a change of the table becomes, and what is made of the answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/traffic/haproxy/answers.h"
#include "api/traffic/haproxy/commands.h"
#include "api/traffic/haproxy/config.h"
#include "api/traffic/haproxy/requests.h"
#include "kit/alloc.h"

#define PROMPT "\n> "
/* A worker with /web at 10.0.0.1:80 on a.test, and one spare backend for HTTP. */
#define WORKER                                                                           \
    "0x1 frame 0123456789abcdef\n0x2 pool:/web,p b1:http\n0x3 route:a.test/ b1\n"        \
    "0x4 spare:b2 http\n" PROMPT "1\n# be_id be_name\n"                                  \
    "9 b1 1 10.0.0.1:80 10.0.0.1 2 0 1 1 0 1 0 1 6 0 0 0 - 80\n" PROMPT
#define ADD(backend, at)                                                                 \
    "add server " backend "/" at " " at " id 2 " HAP_SERVER_OPTIONS "\n"                 \
    "enable server " backend "/" at "\n"
#define REMOVE(backend, at)                                                              \
    "disable server " backend "/" at "\nshow table notes\nshow stat " backend            \
    " 4 1\ndel server " backend "/" at "\n"

struct bench {
    struct hap_model m;
    struct hap_facts facts;
    struct hap_batch batch;
    struct mu_buf said;
};

static void set_route(struct bench *b, const char *id, const char *host, const char *path)
{
    char port_id[] = "p";
    mu_auto_free char *own_host = plug_strdup(host);
    mu_auto_free char *own_path = plug_strdup(path);
    struct svc_door door = {.kind = SVC_ROUTE, .host = own_host, .path = own_path};
    struct svc_port port = {
        .id = port_id, .is_http = true, .doors = &door, .door_count = 1};
    hap_model_set_service(&b->m, id,
                          &(struct svc_service){.ports = &port, .port_count = 1}, NULL);
}

/* The state 0 stands for no instance. */
static void
move(struct bench *b, const char *id, const char *ip, uint32_t from, uint32_t to)
{
    char service[] = "/web", port_id[] = "p";
    mu_auto_free char *own_id = plug_strdup(id);
    mu_auto_free char *own_ip = plug_strdup(ip);
    struct svc_endpoint e = {
        .service = service, .port_id = port_id, .ip = own_ip, .port = 80};
    struct svc_instance before = {
        .id = own_id, .state = from, .endpoints = &e, .endpoint_count = 1};
    struct svc_instance after = before;
    after.state = to;
    hap_model_change_instance(&b->m, from != 0 ? &before : NULL, to != 0 ? &after : NULL);
}

static const char *commands_of(struct bench *b)
{
    hap_batch_release(&b->batch);
    mu_buf_init(&b->batch.text, 1 << 20);
    hap_write_changes(&b->m, false, &b->batch);
    return mu_buf_str(&b->batch.text);
}

static int answer_with(struct bench *b, const char *answers)
{
    mu_auto_free char *text = plug_strdup(answers);
    return hap_take_answers(&b->m, &b->batch, text, NULL);
}

static void on_problem(void *arg, const char *id, const char *text)
{
    (void)mu_buf_printf(arg, "%s: %s\n", id, text != NULL ? text : "none");
}

static const char *problems_of(struct bench *b)
{
    mu_buf_clear(&b->said);
    hap_model_review(&b->m, on_problem, &b->said);
    return mu_buf_str(&b->said);
}

static void on_count(void *arg, const char *id, uint32_t count)
{
    (void)mu_buf_printf(arg, "%s=%u", id, count);
}

/* One round of counting, in which the workers have so many sessions at 10.0.0.1:80. */
static const char *counts_of(struct bench *b, int current, int old)
{
    struct mu_map names = {0};
    hap_list_draining(&b->m, true, &names);
    mu_map_release(&names);
    for (int is_old = 0; is_old < 2; is_old++) {
        mu_auto_free char *text =
            plug_format("# pxname,svname,qcur,qmax,scur\nb1,10.0.0.1:80,0,0,%d,9\n",
                        is_old ? old : current);
        hap_take_connections(&b->m, is_old, text);
    }
    mu_buf_clear(&b->said);
    hap_report_draining(&b->m, on_count, &b->said);
    return mu_buf_str(&b->said);
}

static int open_bench(void **state)
{
    struct bench *b = PLUG_NEW(struct bench);
    char worker[] = WORKER;
    *state = b;
    hap_model_init(&b->m, 1);
    mu_buf_init(&b->said, 1 << 20);
    b->m.is_gateway = b->m.has_http = true;
    set_route(b, "/web", "a.test", NULL);
    move(b, "one", "10.0.0.1", 0, SVC_UP);
    assert_true(hap_learn(&b->m, worker, &b->facts));
    assert_string_equal(commands_of(b), "");
    return 0;
}

static int close_bench(void **state)
{
    struct bench *b = *state;
    hap_model_release(&b->m);
    hap_batch_release(&b->batch);
    mu_buf_release(&b->said);
    free(b);
    return 0;
}

static void new_servers_are_enabled_before_old_ones_are_disabled(void **state)
{
    struct bench *b = *state;
    move(b, "one", "10.0.0.1", SVC_UP, SVC_LEAVING);
    move(b, "two", "10.0.0.2", 0, SVC_UP);
    assert_string_equal(commands_of(b),
                        ADD("b1", "10.0.0.2:80") REMOVE("b1", "10.0.0.1:80"));
    assert_false(b->m.lacks_backends);
}

static void on_requests(void *arg, const struct svc_line *line)
{
    if (strcmp(line->id, "two") == 0) {
        (void)mu_buf_printf(arg, "%d/%d ", (int)line->bad, (int)line->requests);
    }
}

static void show_server(struct bench *b, int host, int open, int answers, int timeouts)
{
    mu_auto_free char *line = plug_format(
        "b1,10.0.0.%d:80,,,%d,,,%d,,,,,,,%d,,,,,,,,,,,,,,,,,,,,,,,,,,%d,,,,,,,,,,,,\n",
        host, open, open + answers + timeouts, timeouts, answers);
    hap_requests_take(&b->m, line);
}

/* Each second, "two" gets two requests that stay open. After 13 seconds all time out. */
static void requests_hang_if_other_instances_answer(void **state)
{
    static const struct {
        int others, slow, uploads; /* each second */
        int own;                   /* answers in six seconds */
        uint32_t slow_ms;
        const char *said;
    } rows[] = {{2, .said = "20/20 2/2 2/2 2/2 "},
                {0, .said = "26/26 "},
                {2, .slow = 2, .said = "26/26 "},
                {2, .uploads = 2, .said = "26/26 "},
                {2, .slow_ms = 12000, .said = "24/24 2/2 "},
                {2, .own = 1, .said = "0/1 0/1 26/26 "}};
    struct bench *b = *state;
    move(b, "two", "10.0.0.2", 0, SVC_UP);
    struct hap_pool *pool = mu_map_get(&b->m.backends, "b1");
    b->m.counted = on_requests;
    b->m.counted_arg = &b->said;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        hap_requests_reset(&b->m);
        mu_buf_clear(&b->said);
        pool->live_slow_ms = rows[i].slow_ms;
        for (int s = 1; s <= 13; s++) {
            mu_auto_free char *notes =
                plug_format("# table:\n0x1: key=b1 use=%d gpc0=0\n"
                            "0x2: key=b1/10.0.0.1:80/slow use=0 gpc0=%d\n",
                            s * rows[i].uploads, s * rows[i].slow);
            b->m.now_ms += 1000;
            hap_requests_take(&b->m, notes);
            show_server(b, 1, 0, s * rows[i].others, 0);
            show_server(b, 2, s * 2, s / 6 * rows[i].own, 0);
        }
        show_server(b, 2, 0, 2 * rows[i].own, 26);
        assert_string_equal(mu_buf_str(&b->said), rows[i].said);
    }
}

/* "two" gives some answers. Then no server answers, as behind a locked database. */
static void requests_hang_if_a_prompt_instance_falls_silent(void **state)
{
    static const struct {
        int answers, slow;
        int open[5]; /* every five seconds */
        const char *said;
        bool is_new; /* the answers were those of its predecessor */
    } rows[] = {{20, 0, {4, 8, 12, 16, 20}, "8/8 4/4 4/4 ", true},
                {4, 0, {4, 8, 12, 16, 20}, "", true},
                {20, 0, {4, 8, 12, 16, 20}, "0/20 8/8 4/4 4/4 ", false},
                {20, 1, {4, 8, 12, 16, 20}, "0/20 8/8 4/4 4/4 ", false},
                {20, 5, {4, 8, 12, 16, 20}, "0/20 ", false}, /* long polls */
                {4, 0, {4, 8, 12, 16, 20}, "0/4 ", false},
                {20, 0, {9, 30, 30, 30, 30}, "0/20 ", false}, /* a batch */
                {20, 0, {1, 2, 3, 4, 4}, "0/20 ", false}};
    struct bench *b = *state;
    move(b, "two", "10.0.0.2", 0, SVC_UP);
    b->m.counted = on_requests;
    b->m.counted_arg = &b->said;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        hap_requests_reset(&b->m);
        mu_buf_clear(&b->said);
        mu_auto_free char *notes = plug_format(
            "# table:\n0x2: key=b1/10.0.0.2:80/slow use=0 gpc0=%d\n", rows[i].slow);
        hap_requests_take(&b->m, notes);
        show_server(b, rows[i].is_new ? 1 : 2, 0, rows[i].answers, 0);
        for (size_t k = 0; k < PLUG_COUNT_OF(rows[i].open); k++) {
            b->m.now_ms += 5000;
            show_server(b, 2, rows[i].open[k], rows[i].is_new ? 0 : rows[i].answers, 0);
        }
        assert_string_equal(mu_buf_str(&b->said), rows[i].said);
    }
}

/* A database that moves makes all requests of that moment slow. Lasting slow answers are
 * different: they are long polls. */
static void a_short_stall_does_not_excuse_a_later_hang(void **state)
{
    static const struct {
        int slow_looks;
        const char *said;
    } rows[] = {{1, "8/8 "}, {2, "8/8 "}, {3, ""}};
    struct bench *b = *state;
    move(b, "two", "10.0.0.2", 0, SVC_UP);
    b->m.counted = on_requests;
    b->m.counted_arg = &b->said;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        hap_requests_reset(&b->m);
        int answers = 20;
        show_server(b, 2, 0, answers, 0);
        for (int look = 1; look <= rows[i].slow_looks; look++) {
            mu_auto_free char *notes = plug_format(
                "# table:\n0x2: key=b1/10.0.0.2:80/slow use=0 gpc0=%d\n", 5 * look);
            hap_requests_take(&b->m, notes);
            answers += 5;
            b->m.now_ms += 5000;
            show_server(b, 2, 0, answers, 0);
        }
        mu_buf_clear(&b->said);
        for (int open = 4; open <= 12; open += 4) {
            b->m.now_ms += 5000;
            show_server(b, 2, open, answers, 0);
        }
        assert_string_equal(mu_buf_str(&b->said), rows[i].said);
    }
}

static void a_failure_counts_once_however_often_eresp_rises(void **state)
{
    static const struct {
        int sessions, open, eresp, retries, answers, stalled;
        int errors; /* 5xx of the backend */
        const char *said;
    } rows[] = {
        {20, 0, 10, .answers = 10, .said = "10/20 "},
        {20, 0, 20, .answers = 10, .said = "10/20 "},
        {25, 5, 13, .answers = 10, .said = "10/20 "},
        /* The only server gets each repeat, which raises wretr twice. */
        {4, 0, 4, .retries = 4, .errors = 2, .said = "2/2 "},
        {20, 0, 10, .retries = 20, .answers = 10, .said = "0/10 "},
        {20, 0, 10, .retries = 10, .answers = 10, .errors = 5, .said = "5/15 "},
        {12, 0, 10, .retries = 20, .answers = 2, .said = "8/10 "},
        {13, 10, 6, .answers = 10, .said = "3/13 "}, /* the answers are long */
        {20, 0, 0, .answers = 10, .said = "0/10 "},  /* clients have given up */
        {20, 0, 6, .stalled = 3, .said = ""},
        {4, 0, 8, .stalled = 3, .said = "1/1 "},
    };
    struct bench *b = *state;
    move(b, "two", "10.0.0.2", 0, SVC_UP);
    b->m.counted = on_requests;
    b->m.counted_arg = &b->said;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        hap_requests_reset(&b->m);
        mu_buf_clear(&b->said);
        mu_auto_free char *notes =
            plug_format("# table:\n0x1: key=b1 use=0 gpc0=%d\n", rows[i].stalled);
        mu_auto_free char *line =
            plug_format("b1,10.0.0.2:80,,,%d,,,%d,,,,,,,%d,%d,,,,,,,,,,,,,,,,,,,,,,,,,%d,"
                        ",,,,,,,,,,\n",
                        rows[i].open, rows[i].sessions, rows[i].eresp, rows[i].retries,
                        rows[i].answers);
        hap_requests_take(&b->m, notes);
        mu_auto_free char *both =
            plug_format("%sb1,BACKEND%s%d,,,,,,,,\n", line,
                        ",,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,", rows[i].errors);
        hap_requests_take(&b->m, both);
        assert_string_equal(mu_buf_str(&b->said), rows[i].said);
    }
}

static void on_errors(void *arg, const struct svc_line *line)
{
    (void)mu_buf_printf(arg, "%d bad, %d not 503, %d slow", (int)line->bad,
                        (int)line->not_503, (int)line->slow);
}

/* The instance has answered 10 requests with a status of 500 or more. */
static void a_503_is_told_from_other_failures(void **state)
{
    static const char *const rows[][2] = {{"slow", "10 bad, 10 not 503, 4 slow"},
                                          {"503", "10 bad, 6 not 503, 0 slow"},
                                          {"503slow", "10 bad, 6 not 503, 4 slow"},
                                          {"501slow", "6 bad, 6 not 503, 0 slow"}};
    struct bench *b = *state;
    b->m.counted = on_errors;
    b->m.counted_arg = &b->said;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        hap_requests_reset(&b->m);
        mu_buf_clear(&b->said);
        mu_auto_free char *notes = plug_format(
            "# table:\n0x1: key=b1/10.0.0.1:80/%s use=0 gpc0=4\n", rows[i][0]);
        char line[] =
            "b1,10.0.0.1:80,,,0,,,10,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,,10,,,,,,,,,\n";
        hap_requests_take(&b->m, notes);
        hap_requests_take(&b->m, line);
        assert_string_equal(mu_buf_str(&b->said), rows[i][1]);
    }
}

static void an_address_stays_while_any_instance_has_it(void **state)
{
    struct bench *b = *state;
    move(b, "two", "10.0.0.1", 0, SVC_UP);
    move(b, "one", "10.0.0.1", SVC_UP, SVC_LEAVING);
    assert_string_equal(commands_of(b), "");
    assert_string_equal(counts_of(b, 3, 3), "one=0");
}

static void only_proof_from_all_workers_ends_a_drain(void **state)
{
    struct bench *b = *state;
    move(b, "one", "10.0.0.1", SVC_UP, SVC_LEAVING);
    assert_string_equal(counts_of(b, 0, 0), ""); /* it is not withdrawn yet */
    (void)commands_of(b);
    assert_int_equal(
        answer_with(b, PROMPT PROMPT PROMPT "Server still has connections" PROMPT), 0);
    assert_string_equal(counts_of(b, 2, 1), "one=3");
    assert_string_equal(counts_of(b, 2, 1), "");
    assert_string_equal(counts_of(b, 0, 1), "one=1");
    assert_string_equal(counts_of(b, 0, 0), "one=0");
    assert_true(mu_list_empty(&b->m.draining));
}

static void a_wrong_or_missing_answer_is_an_error(void **state)
{
    struct bench *b = *state;
    move(b, "two", "10.0.0.2", 0, SVC_UP);
    (void)commands_of(b);
    assert_int_equal(answer_with(b, "New server registered.\n" PROMPT PROMPT), 0);
    assert_int_equal(answer_with(b, "New server registered.\n" PROMPT), MU_E_PROTOCOL);
    assert_int_equal(
        answer_with(b, "New server registered.\n" PROMPT "Proxy is disabled." PROMPT),
        MU_E_PROTOCOL);
}

static void a_backend_serves_only_one_service_ever(void **state)
{
    struct bench *b = *state;
    set_route(b, "/a b;\n", "b.test", "/x");
    assert_string_equal(commands_of(b), "del map table.map spare:b2\n"
                                        "add map table.map pool:/a%20b%3b%0a,p b2:http\n"
                                        "add map table.map route:b.test/x/ b2\n");
    assert_false(b->m.lacks_backends);
    hap_model_set_service(&b->m, "/a b;\n", NULL, NULL);
    assert_string_equal(commands_of(b), "del map table.map pool:/a%20b%3b%0a,p\n"
                                        "del map table.map route:b.test/x/\n");
    set_route(b, "/next", "c.test", NULL);
    assert_string_equal(commands_of(b), "");
    assert_true(b->m.lacks_backends);
}

static void a_bad_value_becomes_a_problem_and_no_command(void **state)
{
    static const char *const routes[][2] = {{"a b", "/"},  {"a;b", "/"},  {"a\nb", "/"},
                                            {"", "/"},     {NULL, "/"},   {"a/b", "/"},
                                            {"a", "/x y"}, {"a", "/x;y"}, {"a", "/x\ny"},
                                            {"a", "/x\\"}, {"a", "x"},    {"a", ""}};
    static const char *const ips[] = {"0.0.0.0",         "::", "host",
                                      "10.0.0.2 backup", "",   NULL};
    struct bench *b = *state;
    for (size_t i = 0; i < PLUG_COUNT_OF(routes); i++) {
        set_route(b, "/bad", routes[i][0], routes[i][1]);
        assert_string_equal(commands_of(b), "");
        assert_non_null(strstr(problems_of(b), "/bad: An address of the port 'p'"));
        hap_model_set_service(&b->m, "/bad", NULL, NULL);
        assert_string_equal(problems_of(b), "/bad: none\n");
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(ips); i++) {
        move(b, "bad", ips[i], 0, SVC_UP);
        assert_string_equal(commands_of(b), "");
    }
}

static void a_door_passes_to_its_next_claimant_without_a_gap(void **state)
{
    struct bench *b = *state;
    set_route(b, "/zoo", "a.test", "/");
    assert_null(strstr(commands_of(b), "route:"));
    assert_non_null(strstr(problems_of(b), "/zoo: The address a.test/ leads to /web"));
    hap_model_set_service(&b->m, "/web", NULL, NULL);
    assert_string_equal(commands_of(b), "set map table.map route:a.test/ b2\n" REMOVE(
                                            "b1", "10.0.0.1:80"));
    assert_string_equal(problems_of(b), "/zoo: none\n");
}

static void a_cut_list_of_workers_is_refused(void **state)
{
    static const char whole[] = "#<PID> <type> <reloads>\n7 master 3 [failed: 1] 0d\n"
                                "# workers\n30 worker 0 0d\n"
                                "# old workers\n10 worker 3 0d\n20 worker 1 0d\n\n";
    struct hap_processes p = {0};
    (void)state;
    for (size_t len = 0; len < sizeof(whole); len++) {
        mu_auto_free char *text = plug_copy(whole, len);
        assert_int_equal(hap_read_processes(text, &(bool){false}, &p),
                         len == sizeof(whole) - 1);
    }
    assert_true(p.reloads == 3 && p.worker == 30 && p.old_count == 2 && p.old[0] == 20);
}

static void a_worker_of_haproxy_3_1_counts_only_when_it_answers(void **state)
{
    static const struct {
        const char *version, *info, *workers;
        int worker; /* 0: ask again */
        size_t old_count;
    } rows[] = {
        {"2.6.12-1", "", "30 worker 0\n", 30, 2},
        {"3.0.11-1", "", "30 worker 0\n", 30, 2},
        {"3.1.0", "", "30 worker 0\n", 0, 0},
        {"3.2.26-1", "Name: HAProxy\nPid: 20\n\n", "30 worker 0\n", 0, 0},
        {"3.2.26-1", "Name: HAProxy\nPid: 30\n\n", "30 worker 0\n", 30, 2},
        {"3.2.26-1", "Name: HAProxy\nPid: 20\n\n", "", 20, 1}, /* a reload has failed */
    };
    (void)state;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        mu_auto_free char *text =
            plug_format("%s7 master 3 [failed: 0] 0d %s \n# workers\n%s"
                        "# old workers\n10 worker 3\n20 worker 1\n\n",
                        rows[i].info, rows[i].version, rows[i].workers);
        struct hap_processes p = {0};
        bool lists_early = false;
        assert_int_equal(hap_read_processes(text, &lists_early, &p), rows[i].worker != 0);
        assert_int_equal(p.worker, rows[i].worker);
        assert_int_equal(p.old_count, rows[i].old_count);
    }
}

static void the_answers_of_another_worker_are_refused(void **state)
{
    (void)state;
    char own[] = "Name: HAProxy\nPid: 30\n\n> done\n> ";
    char other[] = "Name: HAProxy\nPid: 301\n\n> done\n> ";
    char cut[] = "Name: HAProxy\nPid: 30";
    assert_string_equal(hap_answers_of(own, 30), "done\n> ");
    assert_null(hap_answers_of(other, 30));
    assert_null(hap_answers_of(cut, 30));
    assert_null(hap_answers_of(NULL, 30));
}

#define BENCH(test) cmocka_unit_test_setup_teardown(test, open_bench, close_bench)

static void only_a_gateway_speaks_http_to_a_port_that_is_tcp_inside(void **state)
{
    (void)state;
    char id[] = "p", host[] = "a.test";
    struct svc_door doors[] = {{.kind = SVC_INNER, .port = 9000},
                               {.kind = SVC_ROUTE, .host = host}};
    struct svc_port port = {.id = id,
                            .is_http = true,
                            .is_tcp_inside = true,
                            .doors = doors,
                            .door_count = 2};
    for (int is_gateway = 0; is_gateway < 2; is_gateway++) {
        struct hap_model m;
        hap_model_init(&m, 1);
        m.is_gateway = is_gateway;
        m.has_inner = !is_gateway;
        hap_model_set_service(&m, "/web",
                              &(struct svc_service){.ports = &port, .port_count = 1},
                              "198.18.0.2");
        const struct hap_pool *p = mu_map_get(&m.pools, "/web,p");
        assert_int_equal(p->kind, is_gateway ? HAP_HTTP : HAP_TCP);
        hap_model_release(&m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BENCH(new_servers_are_enabled_before_old_ones_are_disabled),
        BENCH(an_address_stays_while_any_instance_has_it),
        BENCH(only_proof_from_all_workers_ends_a_drain),
        BENCH(requests_hang_if_other_instances_answer),
        BENCH(a_503_is_told_from_other_failures),
        BENCH(requests_hang_if_a_prompt_instance_falls_silent),
        cmocka_unit_test(a_worker_of_haproxy_3_1_counts_only_when_it_answers),
        BENCH(a_short_stall_does_not_excuse_a_later_hang),
        BENCH(a_failure_counts_once_however_often_eresp_rises),
        BENCH(a_wrong_or_missing_answer_is_an_error),
        BENCH(a_backend_serves_only_one_service_ever),
        BENCH(a_bad_value_becomes_a_problem_and_no_command),
        BENCH(a_door_passes_to_its_next_claimant_without_a_gap),
        cmocka_unit_test(only_a_gateway_speaks_http_to_a_port_that_is_tcp_inside),
        cmocka_unit_test(a_cut_list_of_workers_is_refused),
        cmocka_unit_test(the_answers_of_another_worker_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
