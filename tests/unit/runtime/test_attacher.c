/* The attacher, with the extension that runs the program of --volume_program. The tests
 * check what the program's answers mean, and what happens when the program hangs or
 * outlives the agent. All mounts are in a mount namespace that ends with this process. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/plugin.h>
#include <muster/volumes.h>

#include "agent/driver/attach/attacher.h"
#include "base/alloc.h"
#include "base/flag_values.h"
#include "host/host.h"
#include "lib/test_host.h"

#define LONG_MS TEST_LIMIT_MS

extern const struct mu_plugin mu_plugin;

static struct test_host *th;
static struct mu_flags *flags;
static void *extension;
static struct attacher *attacher;
static char program[512];
static bool has_answered, has_stopped;
static struct agent_event answer;
static char answer_text[512];

static void on_answer(void *arg, struct agent_event *ev)
{
    (void)arg;
    answer = *ev;
    (void)snprintf(answer_text, sizeof(answer_text), "%s", ev->text);
    has_answered = true;
}

static void on_stopped(void *arg)
{
    (void)arg;
    has_stopped = true;
}

/* Write the program as a shell script with this text. In the script, $1 is the command,
 * and $dir is the work_dir. */
static void write_program(const char *text)
{
    (void)snprintf(program, sizeof(program), "%s/program", th->work_dir);
    FILE *f = fopen(program, "we");
    assert_non_null(f);
    (void)fprintf(f, "#!/bin/sh\ndir='%s'\n%s\n", th->work_dir, text);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(chmod(program, 0755), 0);
}

/* A host takes each interface only once, but a test may start the extension again. */
static int forward(void *call,
                   const struct mu_volume_order *o,
                   mu_volume_cb cb,
                   void *arg,
                   struct mu_error *err)
{
    const struct mu_volume_driver *d = mu_plugin.interfaces[0].table;
    return (*(const bool *)call ? d->attach : d->detach)(extension, o, cb, arg, err);
}

static bool is_attach;
static const struct mu_volume_driver forwarder = {sizeof(forwarder), NULL, forward,
                                                  forward};

static void open_attacher(uint64_t limit_ms)
{
    mu_auto_free char *limit = mu_xasprintf("%ums", (unsigned)limit_ms);
    assert_int_equal(mu_flags_create(mu_plugin.flags, &flags, NULL), 0);
    assert_int_equal(mu_flags_assign(flags, "volume_program", program, NULL), 0);
    assert_int_equal(mu_flags_assign(flags, "volume_program_timeout", limit, NULL), 0);
    assert_int_equal(mu_plugin.create(th->host, flags, &extension, NULL), 0);
    assert_int_equal(mu_plugin.start(extension, NULL), 0);
    attacher = attacher_create(&(struct attacher_config){.host = th->host,
                                                         .work_dir = th->work_dir,
                                                         .hostname = "node-1",
                                                         .can_attach = true,
                                                         .answer = on_answer});
}

static void close_attacher(void)
{
    has_stopped = false;
    attacher_stop(attacher);
    mu_plugin.stop(extension, on_stopped, NULL);
    assert_true(test_host_run_until(th, &has_stopped, LONG_MS));
    attacher_destroy(attacher);
    mu_plugin.destroy(extension);
    mu_flags_destroy(flags);
}

static int setup(void **state)
{
    (void)state;
    th = test_host_open();
    (void)snprintf(program, sizeof(program), "%s/program", th->work_dir);
    mu_auto_free char *meta = mu_xasprintf("%s/meta", th->work_dir);
    assert_int_equal(mkdir(meta, 0700), 0);
    return rt_host_offer(th->host, MU_VOLUMES, &forwarder, &is_attach, NULL);
}

static int teardown(void **state)
{
    (void)state;
    /* The attacher mounts this folder, and a mount keeps it busy. */
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/attached", th->work_dir);
    (void)umount2(path, MNT_DETACH);
    test_host_close(th);
    return 0;
}

static void begin(uint32_t type)
{
    struct agent_effect fx = {.type = type, .token = 7, .text = mu_xstrdup("www")};
    struct mu_external_volume *v = mu_external_volumes_add(&fx.record.attached);
    v->container_path = mu_xstrdup("/data");
    v->name = mu_xstrdup("a b/c");
    v->provider = mu_xstrdup("dvdi");
    v->size_milli = 1024000;
    mu_pairs_add(&v->options, "dvdi/driver", "x");
    has_answered = false;
    is_attach = type == AGENT_FX_ATTACH;
    attacher_order(attacher, &fx);
    mu_external_volumes_release(&fx.record.attached);
    free(fx.text);
}

static void order(uint32_t type)
{
    begin(type);
    assert_true(test_host_run_until(th, &has_answered, LONG_MS));
    assert_int_equal(answer.token, 7);
    assert_int_equal(answer.type,
                     type == AGENT_FX_ATTACH ? AGENT_EV_ATTACHED : AGENT_EV_DETACHED);
}

static void each_answer_of_the_program_gives_the_right_status(void **state)
{
    static const struct {
        const char *program;
        int attach, detach;
        bool may_be_attached;
        const char *text;
    } t[] = {
        {"echo '{}'", MU_E_PROTOCOL, 0, true, "the program has mounted nothing at "},
        {"echo '{\"busy\":\"node-2 has it\"}'", -EBUSY, -EIO, false, "node-2 has it"},
        {"echo '{\"error\":\"gone\"}'; exit 1", -EIO, -EIO, false, "gone"},
        {"exit 3", -EIO, -EIO, false, "attach' ended with status 3"},
        {"kill -9 $$", -ECANCELED, -ECANCELED, true, "attach' was ended by signal 9"},
        {"echo hello", MU_E_PROTOCOL, MU_E_PROTOCOL, true,
         "the program has not responded with a JSON object"},
        {"echo '{\"error\":1}'", MU_E_PROTOCOL, MU_E_PROTOCOL, true,
         "member 'error': a string was expected"},
        {"echo '[]'", MU_E_PROTOCOL, MU_E_PROTOCOL, true, "a JSON object was expected"},
        {":", MU_E_PROTOCOL, MU_E_PROTOCOL, true,
         "the program has not responded with a JSON object"},
        {"head -c 100000 /dev/zero", -E2BIG, -E2BIG, true, "printed too much output"},
    };
    (void)state;
    open_attacher(LONG_MS);
    for (size_t i = 0; i < MU_COUNT_OF(t); i++) {
        write_program(t[i].program);
        order(AGENT_FX_ATTACH);
        assert_int_equal(answer.status, t[i].attach);
        assert_int_equal(answer.running, t[i].may_be_attached);
        if (strstr(answer_text, t[i].text) == NULL) {
            fail_msg("row %zu: %s", i, answer_text);
        }
        order(AGENT_FX_DETACH);
        assert_int_equal(answer.status, t[i].detach);
    }
    assert_int_equal(unlink(program), 0);
    order(AGENT_FX_ATTACH);
    assert_int_equal(answer.status, -ENOEXEC);
    assert_false(answer.running);
    close_attacher();
}

static void the_program_gets_all_fields_of_the_volume_as_json(void **state)
{
    (void)state;
    open_attacher(LONG_MS);
    write_program("cat >\"$dir/order\"; echo '{}'");
    order(AGENT_FX_DETACH);
    char wanted[1024], got[1024] = "", path[512];
    (void)snprintf(wanted, sizeof(wanted),
                   "{\"name\":\"a b/c\",\"provider\":\"dvdi\",\"options\":{\"dvdi/"
                   "driver\":\"x\"},\"size\":1024,\"shared\":false,\"host\":\"node-1\","
                   "\"path\":\"%s/attached/dvdi.a%%20b%%2Fc\",\"user\":\"www\"}\n",
                   th->work_dir);
    (void)snprintf(path, sizeof(path), "%s/order", th->work_dir);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    (void)fread(got, 1, sizeof(got) - 1, f);
    (void)fclose(f);
    assert_string_equal(got, wanted);
    close_attacher();
}

static void a_mounted_volume_is_attached(void **state)
{
    (void)state;
    if (!test_is_full_root()) {
        skip();
    }
    open_attacher(LONG_MS);
    write_program("path=$(sed 's/.*\"path\":\"\\([^\"]*\\)\".*/\\1/')\n"
                  "case $1 in\n"
                  "attach) mount -t tmpfs none \"$path\" ;;\n"
                  "detach) [ -e \"$dir/forgets\" ] || umount \"$path\" ;;\n"
                  "esac && echo '{}'");
    order(AGENT_FX_ATTACH);
    assert_int_equal(answer.status, 0);
    order(AGENT_FX_ATTACH); /* again, as if the agent had lost its journal */
    assert_int_equal(answer.status, -EEXIST);
    assert_true(answer.running);
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/forgets", th->work_dir);
    assert_int_equal(mkdir(path, 0700), 0);
    order(AGENT_FX_DETACH);
    assert_int_equal(answer.status, MU_E_PROTOCOL);
    assert_int_equal(rmdir(path), 0);
    order(AGENT_FX_DETACH);
    assert_int_equal(answer.status, 0);
    (void)snprintf(path, sizeof(path), "%s/attached", th->work_dir);
    assert_int_equal(access(path, F_OK), -1); /* nothing is left */
    close_attacher();
}

static void a_volume_program_that_hangs_times_out(void **state)
{
    (void)state;
    open_attacher(1000);
    write_program("sleep 1000 & wait");
    order(AGENT_FX_ATTACH);
    assert_int_equal(answer.status, -ETIMEDOUT);
    assert_true(answer.running);
    close_attacher();
}

static void a_restarted_agent_waits_for_a_volume_program_that_still_runs(void **state)
{
    (void)state;
    open_attacher(LONG_MS);
    write_program("until [ -e \"$dir/go-on\" ]; do sleep 0.01; done; echo '{}'");
    begin(AGENT_FX_DETACH);
    close_attacher();
    assert_false(has_answered);
    open_attacher(LONG_MS);
    order(AGENT_FX_DETACH);
    assert_int_equal(answer.status, -EBUSY);
    assert_non_null(strstr(answer_text, "has not ended since the agent was restarted"));
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/go-on", th->work_dir);
    assert_int_equal(mkdir(path, 0700), 0);
    for (int i = 0; answer.status == -EBUSY && i < 100000; i++) {
        order(AGENT_FX_DETACH);
    }
    assert_int_equal(answer.status, 0);
    close_attacher();
}

/* The extension stops before the agent, which may still give orders. */
static void a_stopping_agent_starts_no_program(void **state)
{
    (void)state;
    open_attacher(LONG_MS);
    write_program("echo '{}'");
    attacher_stop(attacher);
    begin(AGENT_FX_ATTACH);
    mu_auto_free char *path = mu_xasprintf("%s/attached", th->work_dir);
    assert_int_equal(access(path, F_OK), -1);
    close_attacher();
    assert_false(has_answered);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_answer_of_the_program_gives_the_right_status),
        TEST(the_program_gets_all_fields_of_the_volume_as_json),
        TEST(a_mounted_volume_is_attached),
        TEST(a_volume_program_that_hangs_times_out),
        TEST(a_restarted_agent_waits_for_a_volume_program_that_still_runs),
        TEST(a_stopping_agent_starts_no_program),
    };
    if (test_is_full_root() &&
        (unshare(CLONE_NEWNS) < 0 ||
         mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) < 0)) {
        perror("a mount namespace for this test");
        return 77;
    }
    return cmocka_run_group_tests_name("attacher", tests, NULL, NULL);
}
