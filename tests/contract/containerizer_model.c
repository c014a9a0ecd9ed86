/* Random operations on a containerizer (sequences.h): launches, signals, exits, destroys,
 * and kills of the plugin's process, with several containers at once.
 *
 * Each container runs a probe, which prints what it sees and then responds to pings. The
 * model is the exact output of each probe, and the content of each volume. After each
 * step, the test pings all containers, so that harm to a bystander shows too. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "contract/containers.h"
#include "contract/report.h"
#include "contract/sequences.h"
#include "contract/suites.h"

enum { STEPS = 14, RUNNING_MAX = 4, VOLUMES = 2, NOBODY = 65534, VALUE_MAX = 20000 };
enum { BOXES_MAX = 2 * STEPS }; /* a step launches at most two containers */
/* Each test adds one of these, so that a plugin's author can accept its lack alone. */
enum feature { PLAIN, VOLUMES_TOO, USERS_TOO, KILLS_TOO };
enum box_state {
    RUNNING,
    UNSURE,    /* the process has died during its launch or its destroy */
    EXITING,   /* while no process had the plugin */
    FORGOTTEN, /* recover does not get it */
    GONE,
};
enum mount { NO_MOUNT, READ_ONLY, WRITABLE };

enum { SIGNALLED = 128 };

#define AGENTS_VARIABLE "MUSTER_CONTRACT_SECRET"

/* Each container of the sequence has the box with the index of its run. */
struct box {
    enum box_state state;
    struct mu_container_id id;
    uint64_t seed;
    enum mount mounts[VOLUMES];
    int exit_code; /* above SIGNALLED: the command sends itself a signal */
    bool was_signalled;
    size_t pings;
    char output[2 * VALUE_MAX];
};

static struct model {
    enum feature feature;
    struct box boxes[BOXES_MAX];
    size_t box_count, next_step, pings;
} * m;
static struct world *w;

MU_PRINTF(2, 3) static void expect_output(struct box *b, const char *fmt, ...)
{
    size_t len = strlen(b->output);
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(b->output + len, sizeof(b->output) - len, fmt, ap);
    va_end(ap);
}

static struct run *run_of(const struct box *b)
{
    return &w->runs[b - m->boxes];
}

static void write_file(const char *dir, const char *name, const char *text)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    require(fd >= 0 && write(fd, text, strlen(text)) >= 0 && fchmod(fd, 0644) == 0,
            "The test cannot write %s: %s.", path, mu_strerror(-errno));
    close(fd);
}

static char *volume_dir(size_t volume)
{
    return mu_xasprintf("%s/volume%zu", kit.lasting_dir, volume);
}

/* ---- the containers ---- */

/* The probe prints VALUE, and the last of many other variables. */
static void add_variables(struct mu_prng *dice, struct run *r, struct mu_buf *seen)
{
    static const char *const pieces[] = {"a",  " ",  "=",  "$HOME", "'",       "%s",
                                         "\"", "\\", "\n", "*",     "\xc3\xa4"};
    static const size_t lengths[] = {0, 5, 40, VALUE_MAX - 10};
    MU_AUTO_BUF(value, VALUE_MAX);
    for (size_t len = lengths[mu_prng_below(dice, MU_COUNT_OF(lengths))];
         value.len < len;) {
        mu_buf_puts(&value, pieces[mu_prng_below(dice, MU_COUNT_OF(pieces))]);
    }
    bool has_value = mu_prng_below(dice, 5) > 0;
    if (has_value) {
        mu_pairs_add(&r->env, "VALUE", mu_buf_str(&value));
    }
    for (size_t i = mu_prng_below(dice, 4) == 0 ? 300 : 2; i > 0; i--) {
        mu_auto_free char *name = mu_xasprintf("VALUE_%zu", i);
        mu_pairs_add(&r->env, name, name);
    }
    /* Programs and runtimes have their own values for some names. */
    mu_pairs_add(&r->env, "HOME", "/of/task");
    mu_pairs_add(&r->env, "value", "last");
    mu_buf_printf(seen, "<%s> VALUE_1 /of/task last unset\n",
                  has_value ? mu_buf_str(&value) : "unset");
}

static int choose_exit_code(struct mu_prng *dice)
{
    static const int codes[] = {0, 1, 125, 126, 127, SIGNALLED, SIGNALLED + SIGKILL};
    return mu_prng_below(dice, 4) == 0 ? (int)mu_prng_below(dice, SIGNALLED)
                                       : codes[mu_prng_below(dice, MU_COUNT_OF(codes))];
}

/* The probe also shows what a container must not inherit from the agent: its directory,
 * its stdin, and the signals that it ignores. */
static char *
write_probe(const struct box *b, bool has_image, bool shows_user, const char *on_ping)
{
    MU_AUTO_BUF(text, 2 * VALUE_MAX);
    mu_buf_printf(&text, "%s", has_image ? "cd \"$MESOS_SANDBOX\"; " : "");
    mu_buf_puts(
        &text,
        "trap 'echo HUP' HUP; trap 'echo USR1' USR1; trap 'echo USR2' USR2; "
        "[ . -ef \"$MESOS_SANDBOX\" ] || echo the directory is not the sandbox; cat; "
        "sh -c 'kill -PIPE $$; echo SIGPIPE is ignored'; "
        /* A process in the background must end with the command. */
        "(trap '' HUP USR1 USR2; exec sleep 1000) & "
        "printf '<%s> %s\\n' \"${VALUE-unset}\" "
        "\"$VALUE_1 $HOME $value ${" AGENTS_VARIABLE "-unset}\"; ");
    mu_buf_printf(&text,
                  "%swhile [ -e run ]; do if [ -e ping ]; then rm ping; %secho pong; fi; "
                  "sleep 0.02; done; %*s%sexit %d",
                  shows_user ? "echo $(id -u) $(id -G); " : "", on_ping,
                  b->seed % 4 == 0 ? VALUE_MAX : 0, "",
                  b->exit_code > SIGNALLED ? "kill -KILL $$; " : "", b->exit_code);
    return mu_buf_take(&text);
}

/* Make the run of a box. It depends only on the seed, so a new process gets the same. */
static struct run *describe(struct box *b)
{
    struct mu_prng dice;
    MU_AUTO_BUF(seen, sizeof(b->output));
    MU_AUTO_BUF(on_ping, 1024);
    mu_prng_seed(&dice, b->seed);
    struct run *r = run_new_as(w, b->id.s[0] != '\0' ? &b->id : NULL);
    b->id = r->id;
    b->exit_code = choose_exit_code(&dice);
    add_variables(&dice, r, &seen);
    factory->fill(r->task, "");
    /* Without an image, a volume's place is in the sandbox. */
    bool has_image = r->task->container.image != NULL;
    for (size_t i = 0; m->feature == VOLUMES_TOO && i < VOLUMES; i++) {
        b->mounts[i] = (enum mount)mu_prng_below(&dice, WRITABLE + 1);
        mu_auto_free char *from = volume_dir(i);
        mu_auto_free char *to = mu_xasprintf("%sdata%zu", has_image ? "/" : "", i);
        if (b->mounts[i] != NO_MOUNT) {
            r->task->container.type =
                has_image ? r->task->container.type : MU_CONTAINER_MESOS;
            (void)mu_volumes_add(&r->task->container.volumes, to, from,
                                 b->mounts[i] == READ_ONLY);
            mu_buf_printf(&on_ping, "cat %s/host; (printf x >>%s/%s); ", to, to, b->id.s);
        }
    }
    bool is_nobody = m->feature == USERS_TOO && mu_prng_below(&dice, 3) > 0;
    if (is_nobody) {
        factory->set_nobody(r->task);
        assert_int_equal(chown(r->sandbox, NOBODY, NOBODY), 0);
        mu_buf_printf(&seen, "%d %d\n", NOBODY, NOBODY);
    }
    free(r->task->command.value);
    r->task->command.value = write_probe(b, has_image, is_nobody, mu_buf_str(&on_ping));
    if (b->output[0] == '\0') {
        expect_output(b, "%s", mu_buf_str(&seen));
    }
    return r;
}

static void await_output(const struct box *b)
{
    const struct run *r = run_of(b);
    for (uint64_t end_ms = kit.host->now_ms(kit.host) + kit.limit_ms;;
         kit_sleep(&kit, 5)) {
        mu_auto_free char *text = run_read_file(r, "stdout");
        size_t same = 0;
        while (text[same] != '\0' && text[same] == b->output[same]) {
            same++;
        }
        if (text[same] == '\0' && b->output[same] == '\0') {
            return;
        }
        bool is_begun = text[same] == '\0' || strcmp(text, "(no such file)") == 0;
        require(is_begun && !r->exited && kit.host->now_ms(kit.host) < end_ms,
                "From byte %zu on, the stdout of %s has \"%.60s\", but must have "
                "\"%.60s\".%s",
                same, r->task->id.s, text + same, b->output + same,
                r->exited ? " The container has ended." : "");
    }
}

static void check_volumes(void)
{
    for (size_t i = 0; m->feature == VOLUMES_TOO && i < VOLUMES; i++) {
        mu_auto_free char *dir = volume_dir(i);
        for (const struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
            struct stat st;
            mu_auto_free char *path = mu_xasprintf("%s/%s", dir, b->id.s);
            size_t size = stat(path, &st) == 0 ? (size_t)st.st_size : 0;
            size_t wanted = b->mounts[i] == WRITABLE ? b->pings : 0;
            require(size == wanted,
                    "The host has %zu bytes that %s has written to a %s volume, but must "
                    "have %zu.",
                    size, run_of(b)->task->id.s,
                    b->mounts[i] == WRITABLE ? "writable" : "read-only", wanted);
        }
    }
}

static void ping_all(void)
{
    m->pings++;
    for (size_t i = 0; m->feature == VOLUMES_TOO && i < VOLUMES; i++) {
        mu_auto_free char *dir = volume_dir(i);
        mu_auto_free char *text = mu_xasprintf("volume %zu at %zu\n", i, m->pings);
        write_file(dir, "host", text);
    }
    for (struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
        for (size_t i = 0; b->state == RUNNING && i < VOLUMES; i++) {
            if (b->mounts[i] != NO_MOUNT) {
                expect_output(b, "volume %zu at %zu\n", i, m->pings);
            }
        }
        if (b->state == RUNNING) {
            b->pings++;
            expect_output(b, "pong\n");
            write_file(run_of(b)->sandbox, "ping", "");
        }
    }
    for (const struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
        if (b->state == RUNNING) {
            await_output(b);
            require(!run_of(b)->exited, "%s runs, but has got the event exited.",
                    run_of(b)->task->id.s);
        }
    }
    check_volumes();
}

/* ---- steps ---- */

static struct box *add_box(struct mu_prng *dice)
{
    struct box *b = &m->boxes[m->box_count++];
    b->seed = mu_prng_next(dice);
    write_file(describe(b)->sandbox, "run", "");
    return b;
}

/* A plugin may refuse what it cannot do. It must not ignore it. */
static void report_refusal(const struct run *r, const char *reason)
{
    if (r->task->container.volumes.count > 0 || m->feature == USERS_TOO) {
        mu_auto_free char *gap =
            mu_xasprintf("%s (the plugin refuses them: %.200s)",
                         m->feature == USERS_TOO ? "users" : "volumes", reason);
        report_skip(gap);
    }
    fail_msg("The launch of %s has failed: %s.", r->task->id.s, reason);
}

static void launch(struct mu_prng *dice, size_t count)
{
    struct box *first = &m->boxes[m->box_count];
    for (size_t i = 0; i < count; i++) {
        struct run *r = run_of(add_box(dice));
        struct mu_error err = {.text = "can_run has returned 0"};
        const struct mu_container_spec spec = run_spec(r);
        if (w->ops->can_run(kit.instance, &spec, &err) != 1) {
            report_refusal(r, err.text);
        }
        run_ask_launch(r);
    }
    for (const struct box *b = first; b < first + count; b++) {
        const struct run *r = run_of(b);
        kit_await(&kit, &r->launched, "the callback of launch");
        if (r->launch_status != 0) {
            report_refusal(r, r->text);
        }
        await_output(b);
        require(r->pid == 0 ||
                    (r->pid > 1 && (kill((pid_t)r->pid, 0) == 0 || errno == EPERM)),
                "launch has reported the pid %jd, which is no process of the container.",
                (intmax_t)r->pid);
    }
}

static void on_launched_again(void *is_done,
                              int status,
                              const char *text,
                              const struct mu_container_status *container)
{
    (void)container;
    trace("launch -> %s", status_text(status, text));
    kit_set_flag(is_done);
}

/* The agent may repeat every call. The plugin may refuse this one, but a second probe
 * would show in the output. */
static void step_launch_again(struct mu_prng *dice, struct box *b)
{
    (void)dice;
    const struct mu_container_spec spec = run_spec(run_of(b));
    struct mu_error err;
    bool is_done = false;
    trace("%s: launch, a second time", run_of(b)->task->id.s);
    if (w->ops->launch(kit.instance, &spec, on_launched_again, &is_done, &err) >= 0) {
        kit_await(&kit, &is_done, "the callback of launch");
    }
}

/* The container never runs, so the calls for it must not reach another process. */
static void step_fail_launch(struct mu_prng *dice, struct box *bystander)
{
    (void)bystander;
    struct box *b = add_box(dice);
    struct run *r = run_of(b);
    b->state = GONE;
    mu_text_set(&r->task->command.value, NULL);
    mu_text_set(&r->task->container.image, NULL);
    factory->fill_failing(r->task);
    if (run_try_launch(r) >= 0) {
        (void)world_terminate(w, &r->id);
        if (mu_prng_below(dice, 2) == 0) {
            kit_await(&kit, &r->launched, "the callback of launch");
        }
    }
    run_destroy(r);
}

static void send_signal(struct box *b, int number, const char *name)
{
    struct mu_error err = {0};
    int rc = w->ops->kill(kit.instance, &b->id, number, &err);
    trace("%s: kill(SIG%s) returns %s", run_of(b)->task->id.s, name,
          status_text(rc, err.text));
    require(rc == 0 || (rc == MU_E_UNSUPPORTED && number != SIGKILL), "kill has failed.");
    b->was_signalled |= rc == 0;
    if (rc == 0 && number != SIGKILL) {
        expect_output(b, "%s\n", name);
        await_output(b);
    }
}

static void step_signal(struct mu_prng *dice, struct box *b)
{
    static const struct {
        int number;
        const char *name;
    } signals[] = {{SIGHUP, "HUP"}, {SIGUSR1, "USR1"}, {SIGUSR2, "USR2"}};
    size_t i = mu_prng_below(dice, MU_COUNT_OF(signals));
    send_signal(b, signals[i].number, signals[i].name);
}

static bool is_zombie(int64_t pid)
{
    siginfo_t child = {0};
    return pid != 0 &&
           waitid(P_PID, (id_t)pid, &child, WEXITED | WNOHANG | WNOWAIT) == 0 &&
           child.si_pid != 0;
}

static void await_destroyed(struct box *b)
{
    enum { REAP_TURNS = 100, REAP_TURN_MS = 5 };
    struct run *r = run_of(b);
    b->state = GONE;
    run_wait_destroyed(r);
    /* A plugin may learn of the end before SIGCHLD, and reap the process in a later turn
     * of the loop. The limit counts turns, so that a busy machine does not reach it. */
    for (int i = 0; is_zombie(r->pid); i++) {
        require(i < REAP_TURNS, "The process of %s is left as a zombie.", r->task->id.s);
        kit_sleep(&kit, REAP_TURN_MS);
    }
    require(world_terminate(w, &r->id) == -ESRCH,
            "kill must return -ESRCH for a container that is gone.");
}

static void destroy(struct box *b)
{
    run_ask_destroy(run_of(b));
    await_destroyed(b);
}

static void step_destroy(struct mu_prng *dice, struct box *b)
{
    const struct run *r = run_of(b);
    destroy(b);
    require(r->exited && r->how.was_killed && !r->how.oom,
            "The event exited does not say that destroy has ended the container.");
    if (mu_prng_below(dice, 2) == 0) {
        destroy(b);
    }
}

static void order_exit(const struct box *b, const char *sandbox)
{
    mu_auto_free char *path = mu_xasprintf("%s/run", sandbox);
    trace("the command of %s exits with %d", b->id.s, b->exit_code);
    assert_int_equal(unlink(path), 0);
}

static void check_exit(const struct box *b)
{
    const struct run *r = run_of(b);
    /* Some runtimes report a signal as a shell does. */
    if (!r->how.has_status || !WIFSIGNALED(r->how.wait_status) ||
        WTERMSIG(r->how.wait_status) != b->exit_code - SIGNALLED) {
        run_assert_exit_code(r, b->exit_code);
    }
    require(!r->how.oom && (!r->how.was_killed || b->was_signalled),
            "%s has ended by itself, but its exit has oom or was_killed.", r->task->id.s);
}

static void step_exit(struct mu_prng *dice, struct box *b)
{
    struct run *r = run_of(b);
    r->destroys_when_exited = mu_prng_below(dice, 2) == 0;
    order_exit(b, r->sandbox);
    run_wait_exit(r);
    check_exit(b);
    (r->destroys_when_exited ? await_destroyed : destroy)(b);
}

static void step_sigkill(struct mu_prng *dice, struct box *b)
{
    const struct mu_container_exit *how = &run_of(b)->how;
    send_signal(b, SIGKILL, "KILL");
    run_wait_exit(run_of(b));
    require(
        how->was_killed && how->has_status && !how->oom &&
            (WIFSIGNALED(how->wait_status) || WEXITSTATUS(how->wait_status) > SIGNALLED),
        "The event exited does not say that a signal of kill has ended the command.");
    step_destroy(dice, b);
}

/* The process dies while it launches a container, or destroys one. */
_Noreturn static void step_die(struct mu_prng *dice, struct box *victim)
{
    enum { CALL_MS = 300 };
    struct box *b =
        victim != NULL && mu_prng_below(dice, 3) == 0 ? victim : add_box(dice);
    bool destroys = b->state == RUNNING;
    b->state = UNSURE;
    sequence_die_soon(dice, CALL_MS);
    if (destroys) {
        trace("%s: destroy()", run_of(b)->task->id.s);
        w->ops->destroy(kit.instance, &b->id, run_on_destroyed, run_of(b));
    } else {
        run_ask_launch(run_of(b));
    }
    for (;;) {
        kit_sleep(&kit, 100);
    }
}

static void step(struct mu_prng *dice)
{
    static void (*const steps[])(struct mu_prng *, struct box *) = {
        step_signal,  step_signal,  step_exit,         step_exit,
        step_sigkill, step_destroy, step_launch_again, step_fail_launch};
    struct box *running[RUNNING_MAX];
    size_t count = 0;
    for (struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
        if (b->state == RUNNING) {
            running[count++] = b;
        }
    }
    struct box *b = count > 0 ? running[mu_prng_below(dice, count)] : NULL;
    if (m->feature == KILLS_TOO && mu_prng_below(dice, 4) == 0) {
        step_die(dice, b);
    } else if (b == NULL || mu_prng_below(dice, RUNNING_MAX - 1) >= count) {
        launch(dice, mu_prng_range(dice, 1, 2));
    } else {
        steps[mu_prng_below(dice, MU_COUNT_OF(steps))](dice, b);
    }
}

/* ---- the processes ---- */

static void begin_process(void)
{
    static struct world world;
    w = &world;
    kit_host_open(&kit);
    world_begin_instance(w);
}

/* Returns the number of known containers. Some have ended since the last process. */
static size_t describe_known(struct run **out_known)
{
    size_t count = 0;
    for (struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
        struct run *r = describe(b);
        uint64_t fate = (b->seed + m->next_step) % 6;
        r->was_interrupted = b->state == UNSURE;
        if (b->state == RUNNING && fate == 0) {
            b->state = EXITING;
            order_exit(b, r->sandbox);
            kit_sleep(&kit, 200);
        } else if (b->state == RUNNING && fate == 1) {
            trace("the agent has forgotten %s", r->task->id.s);
            b->state = FORGOTTEN;
        }
        if (b->state != GONE && b->state != FORGOTTEN) {
            out_known[count++] = r;
        }
    }
    return count;
}

static void recover_boxes(void)
{
    struct run *known[BOXES_MAX];
    world_recover(w, known, describe_known(known), true);
    for (struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
        struct run *r = run_of(b);
        switch (b->state) {
        case RUNNING:
            require(r->recovered_running, "recover says that %s does not run.",
                    r->task->id.s);
            break;
        case EXITING:
            if (r->recovered_running) {
                run_wait_exit(r);
            }
            check_exit(b);
            destroy(b);
            break;
        case UNSURE:
            destroy(b);
            break;
        case FORGOTTEN:
            b->state = GONE;
            run_wait_nothing_left(r);
            break;
        case GONE:
            break;
        }
    }
}

static void live(void)
{
    write_file(kit.lasting_dir, "input", "the agent's stdin\n");
    mu_auto_free char *input = mu_xasprintf("%s/input", kit.lasting_dir);
    assert_true(freopen(input, "r", stdin) != NULL);
    (void)signal(SIGPIPE, SIG_IGN); /* as in the agent */
    begin_process();
    recover_boxes();
    ping_all();
    while (m->next_step < sequence.count) {
        struct mu_prng dice;
        mu_prng_seed(&dice, sequence.steps[m->next_step++]);
        step(&dice);
        ping_all();
    }
    for (const struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
        if (b->state == RUNNING) {
            run_ask_destroy(run_of(b));
        }
    }
    for (struct box *b = m->boxes; b < m->boxes + m->box_count; b++) {
        if (b->state == RUNNING) {
            await_destroyed(b);
        }
    }
    check_volumes();
}

/* Containers outlive a failed test. recover destroys those that it is not given. */
static void clean_up(void)
{
    begin_process();
    world_recover(w, NULL, 0, false);
    kit_destroy(&kit, true);
}

/* It must leave the containers of the first agent alone. */
static void be_other_agent(void)
{
    trace("an agent with another work_dir starts and stops");
    kit.lasting_dir = NULL;
    clean_up();
}

static void run_model(enum feature feature)
{
    const char *tmp = getenv("TMPDIR");
    mu_auto_free char *top =
        mu_xasprintf("%s/muster-contract-XXXXXX", tmp != NULL ? tmp : "/tmp");
    assert_true(mkdtemp(top) != NULL && chmod(top, 0755) == 0);
    kit.lasting_dir = top;
    setenv("TMPDIR", top, 1);
    setenv(AGENTS_VARIABLE, "the agent's own variable", 1);
    for (size_t i = 0; i < VOLUMES; i++) {
        mu_auto_free char *dir = volume_dir(i);
        assert_true(mkdir(dir, 0777) == 0 && chmod(dir, 0777) == 0);
    }
    m = sequence_share(sizeof(*m));
    m->feature = feature;
    while (sequence_live(live)) {
        (void)sequence_live(be_other_agent);
    }
    if (report->outcome != OUTCOME_NONE) {
        (void)sequence_live(clean_up);
    }
    test_remove_tree(top);
    sequence_follow_outcome();
}

static void random_operations_match_the_model(void **state)
{
    (void)state;
    run_model(PLAIN);
}

static void random_operations_with_volumes_match_the_model(void **state)
{
    (void)state;
    if (geteuid() != 0) {
        report_skip("volumes (run as root)");
    }
    run_model(VOLUMES_TOO);
}

static void random_operations_with_users_match_the_model(void **state)
{
    (void)state;
    if (geteuid() != 0) {
        report_skip("users (run as root)");
    }
    run_model(USERS_TOO);
}

/* With this variable, the GNU C library prints the user of each program that it loads. */
static void variables_of_tasks_with_users_reach_no_program_of_root(void **state)
{
    w = *state;
    struct mu_error err = {.text = "no reason given"};
    if (geteuid() != 0) {
        report_skip("users (run as root)");
    }
    struct run *r = run_new(w);
    factory->fill(r->task, "echo done");
    factory->set_nobody(r->task);
    mu_pairs_add(&r->env, "LD_SHOW_AUXV", "1");
    assert_int_equal(chown(r->sandbox, NOBODY, NOBODY), 0);
    assert_int_equal(chmod(kit.host->work_dir(kit.host), 0711), 0);
    const struct mu_container_spec spec = run_spec(r);
    if (w->ops->can_run(kit.instance, &spec, &err) <= 0 || run_try_launch(r) < 0) {
        report_skip("users (the plugin refuses them)");
    }
    run_wait_for_text(r, "stdout", "done");
    mu_auto_free char *out = run_read_file(r, "stdout");
    for (const char *at = out; (at = strstr(at, "AT_EUID:")) != NULL;) {
        at += strlen("AT_EUID:");
        require(at[strspn(at, " ")] != '0', "A program of root has got LD_SHOW_AUXV.");
    }
    run_wait_exit(r);
}

static void random_operations_over_restarts_match_the_model(void **state)
{
    (void)state;
    run_model(KILLS_TOO);
}

void containerizer_model_suite(void)
{
    const struct contract_test tests[] = {
        RANDOM_TEST(random_operations_match_the_model,
                    "A container gets exactly its own variables and signals, and no call "
                    "for another container affects it.",
                    STEPS),
        RANDOM_TEST(random_operations_with_volumes_match_the_model,
                    "A volume shows the host's directory. Writes reach it, unless the "
                    "volume is read-only, and outlast the container.",
                    STEPS),
        RANDOM_TEST(random_operations_with_users_match_the_model,
                    "The command runs as the task's user, with only that user's groups.",
                    STEPS),
        TEST_WITH(variables_of_tasks_with_users_reach_no_program_of_root,
                  "Switch to the task's user before you set its variables, because they "
                  "can include PATH or LD_PRELOAD.",
                  world_setup, world_teardown),
        RANDOM_TEST(random_operations_over_restarts_match_the_model,
                    "All containers outlive a SIGKILL of the agent at any moment, and "
                    "recover takes over each of them. It destroys only the unknown "
                    "containers of its own agent.",
                    STEPS),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
