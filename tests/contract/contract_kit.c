/* See contract_kit.h. */
#include "contract/contract_kit.h"

#include <dlfcn.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/flag_values.h"
#include "base/hash.h"
#include "base/parse.h"
#include "contract/report.h"
#include "loader/loader.h"
#include "system/clock.h"

#define WALL_MS INT64_C(1400000000000)
#define TURNS 20

struct mu_timer {
    struct mu_timer *next;
    uint64_t due_ms;
    mu_cb cb;
    void *arg;
};

/* ---- the virtual host ---- */

static struct kit *kit_of(const struct mu_host *h)
{
    return h->impl;
}

static void
virtual_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h;
    (void)fmt;
    if (level <= MU_WARN) {
        fprintf(stderr, "%s\n", message);
    }
}

static uint64_t virtual_now_ms(const struct mu_host *h)
{
    return kit_of(h)->now_ms;
}

static int64_t virtual_wall_ms(const struct mu_host *h)
{
    return WALL_MS + (int64_t)kit_of(h)->now_ms - kit_of(h)->wall_back_ms;
}

static uint64_t virtual_random(const struct mu_host *h)
{
    (void)h;
    return 4;
}

static struct uv_loop_s *virtual_loop(const struct mu_host *h)
{
    (void)h;
    return NULL;
}

static const char *virtual_work_dir(const struct mu_host *h)
{
    (void)h;
    return NULL;
}

static struct mu_timer *
virtual_timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct kit *k = kit_of(h);
    struct mu_timer *t = MU_NEW(struct mu_timer);
    *t = (struct mu_timer){.due_ms = k->now_ms + delay_ms, .cb = cb, .arg = arg};
    struct mu_timer **at = &k->timers;
    while (*at != NULL && (*at)->due_ms <= t->due_ms) {
        at = &(*at)->next;
    }
    t->next = *at;
    *at = t;
    return t;
}

static void virtual_timer_cancel(const struct mu_host *h, struct mu_timer *t)
{
    struct mu_timer **at = &kit_of(h)->timers;
    while (t != NULL && *at != t) {
        assert_non_null(*at); /* the timer has fired or was cancelled before */
        at = &(*at)->next;
    }
    if (t != NULL) {
        *at = t->next;
        free(t);
    }
}

/* Let the next timer expire. Return false if no timer is running. */
static bool virtual_turn(struct kit *k)
{
    struct mu_timer *t = k->timers;
    if (t == NULL) {
        return false;
    }
    k->timers = t->next;
    k->now_ms = t->due_ms;
    mu_cb cb = t->cb;
    void *arg = t->arg;
    free(t);
    cb(arg);
    return true;
}

static void virtual_begin_work(const struct mu_host *h, const char *what)
{
    (void)h;
    (void)what;
}

/* Each slice is as short as possible, so that a plugin's pauses are tested too. */
static bool virtual_has_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

static const void *
virtual_find_interface(const struct mu_host *h, const char *name, void **out_instance)
{
    (void)h;
    (void)name;
    *out_instance = NULL;
    return NULL;
}

static const struct mu_host virtual_table = {
    .struct_size = sizeof(struct mu_host),
    .abi_major = MU_ABI_MAJOR,
    .abi_minor = MU_ABI_MINOR,
    .log = virtual_log,
    .now_ms = virtual_now_ms,
    .wall_ms = virtual_wall_ms,
    .random = virtual_random,
    .loop = virtual_loop,
    .timer_start = virtual_timer_start,
    .begin_work = virtual_begin_work,
    .has_time = virtual_has_time,
    .find_interface = virtual_find_interface,
    .timer_cancel = virtual_timer_cancel,
    .work_dir = virtual_work_dir,
};

/* ---- the timers of an instance ---- */

/* Each instance has a host of its own, which counts its timers. */
struct instance_host {
    struct mu_host table;
    const struct mu_host *shared;
    struct instance_host *next;
    void *instance;
    size_t timers;
    bool is_stopping, is_stopped;
};

struct counted_timer {
    struct instance_host *owner;
    struct mu_timer *timer;
    mu_cb cb;
    void *arg;
};

static struct instance_host *instance_hosts;

static void on_counted_timer(void *arg)
{
    struct counted_timer t = *(struct counted_timer *)arg;
    free(arg);
    t.owner->timers--;
    t.cb(t.arg);
}

static struct mu_timer *
counted_timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct instance_host *owner = instance_hosts;
    while (&owner->table != h) {
        owner = owner->next;
    }
    require_rule(!owner->is_stopped, RULE_STOP, "It has started a timer afterwards.");
    struct counted_timer *t = MU_NEW(struct counted_timer);
    *t = (struct counted_timer){.owner = owner, .cb = cb, .arg = arg};
    t->timer = owner->shared->timer_start(owner->shared, delay_ms, on_counted_timer, t);
    owner->timers++;
    return (struct mu_timer *)(void *)t;
}

static void counted_timer_cancel(const struct mu_host *h, struct mu_timer *timer)
{
    struct counted_timer *t = (void *)timer;
    (void)h;
    if (t != NULL) {
        t->owner->shared->timer_cancel(t->owner->shared, t->timer);
        t->owner->timers--;
        free(t);
    }
}

static struct instance_host *add_instance_host(const struct mu_host *shared)
{
    struct instance_host *h = MU_NEW(struct instance_host);
    *h = (struct instance_host){
        .table = *shared, .shared = shared, .next = instance_hosts};
    h->table.timer_start = counted_timer_start;
    h->table.timer_cancel = counted_timer_cancel;
    return instance_hosts = h;
}

/* ---- the plugin ---- */

_Noreturn static void fail_load(const char *what, const char *subject)
{
    fprintf(stderr, "%s '%s'\n", what, subject);
    exit(2);
}

static void load_plugin(struct kit *k, const char *path, uint32_t kind)
{
    /* dlopen() would look for a name without a slash among the system's libraries. */
    mu_auto_free char *file = mu_xasprintf("%s%s", path[0] == '/' ? "" : "./", path);
    struct mu_error err;
    if (loader_check_length(file, &err) < 0) {
        fail_load(err.text, path);
    }
    void *handle = dlopen(file, RTLD_NOW | RTLD_LOCAL);
    if (handle == NULL) {
        fail_load("cannot load", dlerror());
    }
    k->plugin = dlsym(handle, "mu_plugin");
    const char *under = strchr(strrchr(file, '/'), '_');
    if (k->plugin == NULL || under == NULL) {
        fail_load("a plugin is a file KIND_NAME.so that defines mu_plugin, unlike", path);
    }
    mu_auto_free char *name = mu_xstrndup(under + 1, strcspn(under + 1, "."));
    if (loader_check(k->plugin, kind != 0 ? kind : k->plugin->kind, name, &err) < 0) {
        fail_load(err.text, path);
    }
}

static void assign_flag(struct kit *k, const char *argument)
{
    const char *equals = strchr(argument, '=');
    struct mu_error err;
    if (strncmp(argument, "--", 2) != 0 || equals == NULL) {
        fail_load("not an argument of a contract suite:", argument);
    }
    mu_auto_free char *name = mu_xstrndup(argument + 2, (size_t)(equals - argument) - 2);
    MU_AUTO_BUF(value, 1 << 20);
    for (const char *p = equals + 1; *p != '\0'; p++) {
        if (p[0] == '@' && p[1] != '@') {
            mu_buf_printf(&value, "%u", k->world);
        } else {
            mu_buf_putc(&value, *p);
            p += *p == '@';
        }
    }
    /* The daemon's spelling has the plugin's name in front of the table's. */
    mu_auto_free char *prefix = mu_xasprintf("%s_", k->plugin->name);
    size_t skip = strncmp(name, prefix, strlen(prefix)) == 0 ? strlen(prefix) : 0;
    for (const struct mu_flag *f = k->plugin->flags; f != NULL && f->name != NULL; f++) {
        skip = strcmp(f->name, name) == 0 ? 0 : skip;
    }
    if (mu_flags_assign(k->flags, name + skip, mu_buf_str(&value), &err) < 0) {
        fail_load(err.text, argument);
    }
}

static uint32_t parse_seconds(const char *argument)
{
    uint64_t seconds = 0;
    if (mu_parse_u64(strchr(argument, '=') + 1, &seconds, NULL) < 0 || seconds == 0 ||
        seconds > 3600) {
        fail_load("give 1 to 3600 seconds, unlike", argument);
    }
    return (uint32_t)seconds * 1000;
}

static bool take_setting(struct kit *k, const char *argument)
{
    const struct {
        const char *prefix;
        const char **text;
        uint32_t *ms;
    } settings[] = {
        {"suite=", &k->suite, NULL},      {"image=", &k->image, NULL},
        {"only=", &k->only, NULL},        {"pause=", &k->pause, NULL},
        {"resume=", &k->resume, NULL},    {"timeout=", NULL, &k->limit_ms},
        {"lease=", NULL, &k->lease_ms},   {"races=", NULL, &k->race_ms},
        {"random=", NULL, &k->random_ms},
    };
    for (size_t i = 0; i < MU_COUNT_OF(settings); i++) {
        size_t len = strlen(settings[i].prefix);
        if (strncmp(argument, settings[i].prefix, len) != 0) {
            continue;
        }
        if (settings[i].text != NULL) {
            *settings[i].text = argument + len;
        } else {
            *settings[i].ms = parse_seconds(argument);
        }
        return true;
    }
    return false;
}

void kit_load(struct kit *k, int argc, char **argv, uint32_t kind)
{
    static const struct mu_flag no_flags[] = {{0}};
    /* Only muster-contract has a runner, whose users must not wait long in vain. */
    *k = (struct kit){.limit_ms = kind == 0 ? 10000 : TEST_LIMIT_MS,
                      .lease_ms = 30000,
                      .race_ms = 3000,
                      .seed = rt_clock_now_us() % 1000000000};
    if (argc < 2) {
        fail_load("a plugin's path is missing after", argv[0]);
    }
    load_plugin(k, argv[1], kind);
    /* A containerizer has four random tests, and an election's sequences are slow. */
    k->random_ms = k->plugin->kind == MU_KIND_REGISTRY ? 15000 : 10000;
    struct mu_error err;
    const struct mu_flag *table = k->plugin->flags != NULL ? k->plugin->flags : no_flags;
    if (mu_flags_create(table, &k->flags, &err) < 0) {
        fail_load(err.text, argv[1]);
    }
    for (int i = 2; i < argc; i++) {
        if (strcmp(argv[i], "virtual") == 0) {
            k->is_virtual = true;
        } else if (strcmp(argv[i], "durable") == 0) {
            k->is_durable = true;
        } else if (strncmp(argv[i], "seed=", strlen("seed=")) == 0) {
            if (mu_parse_u64(argv[i] + strlen("seed="), &k->seed, NULL) < 0) {
                fail_load("a seed is a number, unlike", argv[i]);
            }
        } else if (take_setting(k, argv[i])) {
            continue;
        } else if (k->skip_count == MU_COUNT_OF(k->skips) ||
                   k->argument_count == MU_COUNT_OF(k->arguments)) {
            fail_load("too many arguments, beginning with", argv[i]);
        } else if (strncmp(argv[i], "skip=", 5) == 0) {
            k->skips[k->skip_count++] = argv[i] + 5;
        } else {
            k->arguments[k->argument_count++] = argv[i];
        }
    }
}

void kit_unload(struct kit *k)
{
    mu_flags_destroy(k->flags);
}

static void assign_flags(struct kit *k)
{
    for (size_t i = 0; i < k->argument_count; i++) {
        assign_flag(k, k->arguments[i]);
    }
}

static const char *lasting_dir;

static const char *lasting_work_dir(const struct mu_host *h)
{
    (void)h;
    return lasting_dir;
}

void kit_host_open(struct kit *k)
{
    k->world++;
    assign_flags(k);
    if (k->is_virtual) {
        k->table = virtual_table;
        k->table.impl = k;
        k->host = &k->table;
    } else {
        k->th = test_host_open();
        k->host = k->th->host;
    }
    if (!k->is_virtual && k->lasting_dir != NULL) {
        lasting_dir = k->lasting_dir;
        k->table = *k->host;
        k->table.work_dir = lasting_work_dir;
        k->host = &k->table;
    }
}

/* As in the daemon, create() gets only flags that the plugin has accepted. */
static void check_flags(const struct kit *k)
{
    struct mu_setup setup = {
        .struct_size = sizeof(setup), .is_master = true, .has_work_dir = true};
    MU_AUTO_BUF(errors, 65536);
    if (loader_check_flags(k->plugin, k->flags, &setup, &errors)) {
        return;
    }
    /* The suites have no election around the plugin, so either kind will do. */
    setup.has_shared_election = true;
    mu_buf_clear(&errors);
    if (!loader_check_flags(k->plugin, k->flags, &setup, &errors)) {
        fputs(mu_buf_str(&errors), stderr);
        fail_load("these flags are refused by the plugin", k->plugin->name);
    }
}

void kit_check_flags(struct kit *k)
{
    assign_flags(k);
    check_flags(k);
}

/* A hash of the working directory and the environment, which all plugins share. */
static uint64_t hash_process(void)
{
    char dir[PATH_MAX];
    uint64_t hash = getcwd(dir, sizeof(dir)) != NULL ? mu_hash64(0, dir, strlen(dir)) : 0;
    for (char **variable = environ; variable != NULL && *variable != NULL; variable++) {
        hash = mu_hash64(hash, *variable, strlen(*variable));
    }
    return hash;
}

void kit_create(struct kit *k)
{
    struct mu_error err;
    k->process_hash = hash_process();
    trace("create()");
    check_flags(k);
    struct instance_host *h = add_instance_host(k->host);
    int rc = k->plugin->create(&h->table, k->flags, &k->instance, &err);
    h->instance = k->instance;
    require(rc >= 0, "create has returned %s.", status_text(rc, err.text));
}

void kit_start(struct kit *k)
{
    struct mu_error err;
    trace("start()");
    int rc = k->plugin->start(k->instance, &err);
    require(rc >= 0, "start has returned %s.", status_text(rc, err.text));
}

/* The newest host comes first, and an earlier instance may have had the same address. */
static struct instance_host *host_of(const struct kit *k)
{
    struct instance_host *h = instance_hosts;
    while (h->instance != k->instance) {
        h = h->next;
    }
    return h;
}

static void on_stopped(void *arg)
{
    struct instance_host *h = arg;
    require_rule(!h->is_stopped, RULE_ONCE, "The callback of stop has run twice.");
    require_rule(h->timers == 0, RULE_STOP, "A timer is still running.");
    h->is_stopped = true;
}

void kit_ask_stop(struct kit *k)
{
    struct instance_host *h = host_of(k);
    trace("stop()");
    h->is_stopping = true;
    k->plugin->stop(k->instance, on_stopped, h);
    require_later(h->is_stopped);
}

void kit_destroy(struct kit *k, bool was_started)
{
    if (was_started) {
        if (!host_of(k)->is_stopping) {
            kit_ask_stop(k);
        }
        kit_await(k, &host_of(k)->is_stopped, "the callback of stop");
    }
    trace("destroy()");
    k->plugin->destroy(k->instance);
    k->instance = NULL;
    require_rule(report == NULL || k->process_hash == hash_process(),
                 "A plugin never calls setenv or chdir.",
                 "The environment or the working directory has changed.");
}

void kit_host_close(struct kit *k)
{
    report_rule(RULE_STOP);
    if (k->is_virtual) {
        require(k->timers == NULL, "A timer is still running.");
    } else {
        test_host_close(k->th);
    }
    k->host = NULL;
}

void kit_expect_progress(const struct kit *k, uint64_t wait_ms)
{
    if (report != NULL) {
        (void)alarm((unsigned)((wait_ms + k->limit_ms) / 1000 + 1));
    }
}

bool kit_run_until(struct kit *k, const bool *flag)
{
    kit_expect_progress(k, k->limit_ms);
    if (!k->is_virtual) {
        return *flag || test_host_run_until(k->th, flag, k->limit_ms);
    }
    while (!*flag && virtual_turn(k)) {
    }
    return *flag;
}

void kit_await(struct kit *k, const bool *flag, const char *what)
{
    uint64_t began_ms = k->host->now_ms(k->host);
    if (kit_run_until(k, flag)) {
        return;
    }
    /* The timers of libuv may be a little early. */
    bool is_late = k->host->now_ms(k->host) - began_ms + 100 >= k->limit_ms;
    require(is_late,
            "The test waits for %s, but the plugin has no timer or request left.", what);
    if (report != NULL) {
        report->is_timeout = true;
    }
    fail_msg(
        "The test has waited %u s for %s. If the server is only slow, raise timeout=.",
        k->limit_ms / 1000, what);
}

bool kit_run_for(struct kit *k, const bool *flag, uint64_t ms)
{
    bool is_over = false;
    /* This timer also keeps the loop alive. */
    struct mu_timer *timer = k->host->timer_start(k->host, ms, kit_set_flag, &is_over);
    kit_expect_progress(k, ms);
    while (!*flag && !is_over) {
        (void)(k->is_virtual ? virtual_turn(k)
                             : test_host_run_until(k->th, flag, ms < 20 ? 1 : 20));
    }
    if (!is_over) {
        k->host->timer_cancel(k->host, timer);
    }
    return *flag;
}

void kit_sleep(struct kit *k, uint64_t ms)
{
    const bool never = false;
    (void)kit_run_for(k, &never, ms);
}

void kit_turn(struct kit *k)
{
    if (!k->is_virtual) {
        test_host_turn(k->th, TURNS);
        return;
    }
    for (int i = 0; i < TURNS && virtual_turn(k); i++) {
    }
}

void kit_set_flag(void *arg)
{
    *(bool *)arg = true;
}
