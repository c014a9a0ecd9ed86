/* Run whole commands as if they wrote to a terminal. A child process acts as the
 * master. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <netinet/in.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/command_table.h"
#include "cli/commands/secrets.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/session.h"

/* The fake master sends each answer once. Answers with the same path are sent in the
 * order of the list. All other requests get 404, as from a master that is too old to have
 * the path. */
struct answer {
    const char *path; /* NULL ends the list */
    int status;
    const char *body;
    bool is_cut; /* the connection ends before the answer does */
};

enum { ANSWERS_MAX = 16 };

static const struct answer *
find_answer(const struct answer *answers, bool *used, const char *request)
{
    static const struct answer too_old = {"", 404, "{\"message\":\"URI not found: x\"}",
                                          false};
    size_t len = strcspn(request, " ");
    for (size_t i = 0; answers[i].path != NULL; i++) {
        if (!used[i] && strlen(answers[i].path) == len &&
            strncmp(answers[i].path, request, len) == 0) {
            used[i] = true;
            return &answers[i];
        }
    }
    return &too_old;
}

static void serve(int listener, const struct answer *answers)
{
    bool used[ANSWERS_MAX] = {false};
    for (;;) {
        char request[4096] = "";
        int fd = accept(listener, NULL, NULL);
        size_t len = 0;
        ssize_t n = 1;
        while (n > 0 && strstr(request, "\r\n\r\n") == NULL) {
            n = read(fd, request + len, sizeof(request) - 1 - len);
            len += n > 0 ? (size_t)n : 0;
        }
        if (strncmp(request, "GET ", 4) == 0) {
            const struct answer *a = find_answer(answers, used, request + 4);
            (void)dprintf(fd,
                          "HTTP/1.1 %d OK\r\nConnection: close\r\n"
                          "Content-Length: %zu\r\n\r\n%s",
                          a->status, strlen(a->body) + a->is_cut, a->body);
        }
        close(fd);
    }
}

/* Run a command and return its exit status. Its standard output is copied to `out`. */
static int
run(const struct answer *answers, const char *name, const char *const *argv, char *out)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(listener, 16), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &len), 0);
    pid_t master = fork();
    if (master == 0) {
        /* A test that fails never reaches its kill(), so the child must die with its
         * parent. */
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        serve(listener, answers);
    }
    close(listener);
    struct cli_session s = {.command = cli_command_find(name)};
    struct mu_error err;
    int argc = 0;
    while (argv[argc] != NULL) {
        argc++;
    }
    assert_int_equal(cli_arguments_parse(s.command, argc, argv, &s.args, &err), 0);
    s.wants_json = cli_has(&s.args, CLI_JSON);
    s.out = (struct cli_screen){
        .fd = memfd_create("out", MFD_CLOEXEC), .is_terminal = true, .width = 80};
    s.err = (struct cli_screen){.fd = STDERR_FILENO};
    char *url = mu_xasprintf("http://127.0.0.1:%u", (unsigned)ntohs(address.sin_port));
    assert_int_equal(cli_client_create(url, NULL, &s.interrupt, &s.client, &err), 0);
    int status = s.command->run(&s);
    ssize_t size = pread(s.out.fd, out, 4095, 0);
    assert_true(size >= 0);
    out[size] = '\0';
    close(s.out.fd);
    free(url);
    cli_client_destroy(s.client);
    cli_arguments_release(&s.args);
    kill(master, SIGKILL);
    assert_int_equal(waitpid(master, NULL, 0), master);
    return status;
}

static void events_cannot_control_the_terminal(void **state)
{
    (void)state;
    static const struct answer answers[] = {{"/v2/events?plan-format=light&embed=muster",
                                             200,
                                             "data: {\"a\":\t\"\x7f\xc2\x9b"
                                             "2J\", \"b\": 0.1}\n\n",
                                             false},
                                            {NULL, 0, NULL, false}};
    char out[4096];
    /* The command connects again when the stream ends. The master answers that second
     * request with 404, so the command ends. */
    assert_int_equal(run(answers, "events", (const char *const[]){"--json", NULL}, out),
                     CLI_FAILED);
    assert_string_equal(out, "{\"a\":\"\\u007f\\u009b2J\",\"b\":0.1}\n");
}

static void status_shows_the_leader_of_a_master_without_musters_api(void **state)
{
    (void)state;
    static const struct answer answers[] = {
        {"/v2/info", 200, "{\"buildref\":\"0.0.9\",\"leader\":\"m2.example:8080\"}",
         false},
        {"/v2/apps?embed=apps.counts&embed=apps.deployments", 200, "{\"apps\":[]}",
         false},
        {"/v2/deployments", 200, "[]", false},
        {NULL, 0, NULL, false}};
    char out[4096];
    assert_int_equal(run(answers, "status", (const char *const[]){NULL}, out), CLI_DONE);
    assert_non_null(strstr(out, "Leader       m2.example:8080\n"));
    assert_non_null(strstr(out, "Version      0.0.9\n"));
    /* Marathon's API does not tell how many agents there are. */
    assert_null(strstr(out, "Agents"));
}

static void the_status_names_each_master(void **state)
{
    (void)state;
    static const struct answer answers[] = {
        {"/muster/status?wait=false", 200,
         "{\"version\":\"2\",\"leader\":{\"hostname\":\"m2\",\"port\":5050},\"masters\":["
         "{\"hostname\":\"m2\",\"port\":5050,\"version\":\"2\",\"status\":\"leading\"},"
         "{\"hostname\":\"m1\",\"port\":5050,\"version\":\"1\",\"status\":\"standby\"},"
         "{\"hostname\":\"m3\",\"port\":5051,\"version\":\"2\",\"status\":\"standby\"},"
         "{\"hostname\":\"m4\",\"port\":5050,\"version\":\"2\",\"status\":\"away\"}]}",
         false},
        {NULL, 0, NULL, false}};
    char out[4096];
    assert_int_equal(run(answers, "status", (const char *const[]){NULL}, out), CLI_DONE);
    assert_non_null(strstr(out, "Leader       m2:5050\n"
                                "Standby      m1:5050, version 1\n"
                                "             m3:5051\n"
                                "Away         m4:5050\n"));
}

static void the_status_shows_consequences_on_request(void **state)
{
    (void)state;
    static const struct answer answers[] = {
        {"/muster/status?wait=false", 200,
         "{\"apps\":2,\"instances\":{\"running\":9,\"wanted\":7,\"surplus\":3},"
         "\"causes\":[{\"severity\":\"critical\",\"text\":\"the cause\","
         "\"details\":[{\"text\":\"an effect\"}]}]}",
         false},
        {NULL, 0, NULL, false}};
    char out[4096];
    assert_int_equal(run(answers, "status", (const char *const[]){NULL}, out), CLI_DONE);
    assert_ptr_equal(strstr(out, "Problems     the cause\n"), out);
    assert_null(strstr(out, "an effect"));
    assert_non_null(strstr(out, "6 of 7 instances running, and 3 surplus\n"));
    assert_int_equal(
        run(answers, "status", (const char *const[]){"--details", NULL}, out), CLI_DONE);
    assert_non_null(strstr(out, "the cause\n             - an effect\n"));
}

static void app_show_lists_the_host_and_state_of_volumes(void **state)
{
    (void)state;
    static const struct answer answers[] = {
        {"/muster/apps/db", 200,
         "{\"id\":\"/db\",\"tasks\":[],\"volumes\":["
         "{\"path\":\"data\",\"size\":104857600,\"state\":\"used\",\"task\":\"db.1\","
         "\"host\":\"h1\"},"
         "{\"path\":\"data\",\"size\":104857600,\"state\":\"waiting\",\"host\":\"h2\"},"
         "{\"path\":\"data\",\"size\":104857600,\"state\":\"kept\",\"host\":\"h3\"}]}",
         false},
        {NULL, 0, NULL, false}};
    char out[4096];
    assert_int_equal(run(answers, "app show", (const char *const[]){"db", NULL}, out),
                     CLI_DONE);
    assert_non_null(strstr(out, "h1    used by db.1"));
    assert_non_null(strstr(out, "its instance is not running"));
    assert_non_null(strstr(out, "unused until the app starts or scales up"));
}

static void app_show_leaves_out_defaults_without_effect(void **state)
{
    (void)state;
    static const struct answer answers[] = {
        {"/muster/apps/db", 200,
         "{\"definition\":{\"residency\":{\"taskLostBehavior\":\"WAIT_FOREVER\"},"
         "\"portDefinitions\":[{\"port\":80}],\"requirePorts\":true,"
         "\"healthChecks\":[{\"protocol\":\"HTTP\",\"delaySeconds\":15},"
         "{\"protocol\":\"MESOS_HTTP\",\"delaySeconds\":15}]}}",
         false},
        {NULL, 0, NULL, false}};
    char out[4096];
    assert_int_equal(run(answers, "app show", (const char *const[]){"db", NULL}, out),
                     CLI_DONE);
    assert_null(strstr(out, "residency"));
    assert_null(strstr(out, "service port"));
    assert_non_null(strstr(out, "protocol=HTTP\n"));
    assert_non_null(strstr(out, "protocol=MESOS_HTTP delaySeconds=15\n"));
}

#define OUTPUT(task) "/muster/tasks/" task "/output?stream=stdout"

static void logs_end_the_line_and_reset_the_colour_when_a_stream_breaks(void **state)
{
    (void)state;
    static const struct answer answers[] = {
        {"/muster/apps/web", 200,
         "{\"tasks\":[{\"id\":\"web.1\"},{\"id\":\"web.2\"}],\"task_count\":2}", false},
        {OUTPUT("web.1"), 200, "\x1b[31mred", true},
        {OUTPUT("web.1") "&offset=8", 404, "{\"message\":\"The task is gone.\"}", false},
        {OUTPUT("web.2"), 200, "plain\n", false},
        {NULL, 0, NULL, false}};
    char out[4096];
    assert_int_equal(run(answers, "app logs",
                         (const char *const[]){"web", "--stream=stdout", NULL}, out),
                     CLI_NOT_FOUND);
    assert_string_equal(out, "web.1 | \x1b[31mred\x1b[0m\nweb.2 | plain\n");
}

static void logs_include_the_tasks_from_all_pages_of_the_task_list(void **state)
{
    (void)state;
    static const struct answer answers[] = {
        {"/muster/apps/web", 200, "{\"tasks\":[{\"id\":\"web.1\"}],\"task_count\":2}",
         false},
        {"/muster/tasks?offset=0&app=%2Fweb", 200,
         "{\"tasks\":[{\"id\":\"web.1\",\"app\":\"/web\"}],\"count\":2}", false},
        {"/muster/tasks?offset=1&app=%2Fweb", 200,
         "{\"tasks\":[{\"id\":\"web.2\",\"app\":\"/web\"}],\"count\":2}", false},
        {OUTPUT("web.1"), 200, "one\n", false},
        {OUTPUT("web.2"), 200, "two\n", false},
        {NULL, 0, NULL, false}};
    char out[4096];
    assert_int_equal(run(answers, "app logs",
                         (const char *const[]){"web", "--stream=stdout", NULL}, out),
                     CLI_DONE);
    assert_string_equal(out, "web.1 | one\nweb.2 | two\n");
}

static void a_secret_loses_only_the_end_of_a_single_line(void **state)
{
    (void)state;
#define BYTES(text) text, sizeof(text) - 1
    static const struct {
        const char *given;
        size_t len;
        const char *stored; /* NULL: as it was given */
    } rows[] = {
        {BYTES("pw\n"), "pw"},
        {BYTES(" p\tw \r\n"), " p\tw "},
        {BYTES("\n"), ""},
        {BYTES("\xef\xbb\xbfpw"), "pw"},
        {BYTES("\xff\xfep\0w\0\r\0\n\0"), "pw"},
        {BYTES(""), NULL},
        {BYTES("pw"), NULL},
        {BYTES("pw\n\n"), NULL},
        {BYTES("-----BEGIN\r\nkey\r\n"), NULL},
        {BYTES("\x93\xe4\n"), NULL},
        {BYTES("\x01p\n"), NULL},
        {BYTES("\xff\xfepw"), NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const char *stored = rows[i].stored != NULL ? rows[i].stored : rows[i].given;
        MU_AUTO_BUF(value, 100);
        (void)mu_buf_append(&value, rows[i].given, rows[i].len);
        cli_secret_trim(&value);
        assert_int_equal(value.len,
                         rows[i].stored != NULL ? strlen(stored) : rows[i].len);
        assert_true(memcmp(mu_buf_str(&value), stored, value.len) == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_cannot_control_the_terminal),
        cmocka_unit_test(status_shows_the_leader_of_a_master_without_musters_api),
        cmocka_unit_test(the_status_names_each_master),
        cmocka_unit_test(the_status_shows_consequences_on_request),
        cmocka_unit_test(app_show_lists_the_host_and_state_of_volumes),
        cmocka_unit_test(app_show_leaves_out_defaults_without_effect),
        cmocka_unit_test(logs_end_the_line_and_reset_the_colour_when_a_stream_breaks),
        cmocka_unit_test(logs_include_the_tasks_from_all_pages_of_the_task_list),
        cmocka_unit_test(a_secret_loses_only_the_end_of_a_single_line),
    };
    return cmocka_run_group_tests_name("cli_commands", tests, NULL, NULL);
}
