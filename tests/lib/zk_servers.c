/* See zk_servers.h. */
#include "lib/zk_servers.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/freeze.h"

#define CONTROL_MS 90000

static const char *setting(const char *name)
{
    const char *value = getenv(name);
    if (value == NULL) {
        fail_msg("%s is not set: run this test through the script "
                 "tests/integration/with-zookeeper",
                 name);
    }
    return value;
}

size_t zk_servers_count(void)
{
    size_t count = 1;
    for (const char *c = setting("MUSTER_TEST_ZK"); *c != '\0'; c++) {
        count += *c == ',';
    }
    return count;
}

char *zk_servers_url(const char *path)
{
    return mu_xasprintf("zk://%s%s", setting("MUSTER_TEST_ZK"), path);
}

char *zk_server_url(size_t number, const char *path)
{
    const char *at = setting("MUSTER_TEST_ZK");
    for (size_t i = 1; i < number; i++) {
        at = strchr(at, ',');
        assert_non_null(at);
        at++;
    }
    return mu_xasprintf("zk://%.*s%s", (int)strcspn(at, ","), at, path);
}

static int send_signal(size_t number, int signo)
{
    mu_auto_free char *path =
        mu_xasprintf("%s/%zu/pid", setting("MUSTER_TEST_ZK_DIR"), number);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    int pid = 0;
    assert_int_equal(fscanf(f, "%d", &pid), 1);
    fclose(f);
    assert_true(pid > 1);
    assert_int_equal(kill(pid, signo), 0);
    return pid;
}

void zk_server_freeze(size_t number)
{
    test_freeze(send_signal(number, 0));
}

void zk_server_resume(size_t number)
{
    (void)send_signal(number, SIGCONT);
}

/* ---- zookeepers.py, on a worker thread so that the loop keeps running ---- */

struct run {
    char *command;
    char answer[64];
    int status;
    bool ended;
};

static void do_run(void *arg)
{
    struct run *r = arg;
    FILE *f = popen(r->command, "r");
    if (f == NULL) {
        r->status = -1;
        return;
    }
    r->answer[fread(r->answer, 1, sizeof(r->answer) - 1, f)] = '\0';
    r->status = pclose(f);
}

static void run_ended(void *arg)
{
    struct run *r = arg;
    r->ended = true;
}

static void run_control(struct test_host *th, const char *words, struct run *r)
{
    *r = (struct run){0};
    r->command =
        mu_xasprintf("exec python3 '%s' %s", setting("MUSTER_TEST_ZK_CONTROL"), words);
    assert_int_equal(th->host->work(th->host, do_run, run_ended, r), 0);
    assert_true(test_host_run_until(th, &r->ended, CONTROL_MS));
    if (r->status != 0) {
        fail_msg("%s: %d", r->command, r->status);
    }
    free(r->command);
}

void zk_servers_do(struct test_host *th, const char *verb, size_t number)
{
    mu_auto_free char *words =
        number != 0 ? mu_xasprintf("%s %zu", verb, number) : mu_xstrdup(verb);
    struct run r;
    run_control(th, words, &r);
}

size_t zk_servers_leader(struct test_host *th)
{
    struct run r;
    run_control(th, "leader", &r);
    size_t number = 0;
    assert_int_equal(sscanf(r.answer, "%zu", &number), 1);
    return number;
}

void zk_servers_heal(struct test_host *th)
{
    zk_servers_do(th, "resume", 0);
    zk_servers_do(th, "start", 0);
    zk_servers_do(th, "wait", 0);
}
