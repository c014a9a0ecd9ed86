/* See runner.h. */
#include "contract/runner.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "contract/containers.h"
#include "contract/report.h"
#include "contract/sequences.h"

/* So many tests in a row have waited in vain if the server is down. */
enum { TIMEOUTS_MAX = 3, WORLDS_PER_TEST = 10 };

static struct {
    size_t passed, failed, untested, abandoned;
    size_t timeouts; /* in a row */
    struct mu_strings gaps;
} totals;

/* ---- the server ---- */

static int wait_for(pid_t pid)
{
    int status = 0;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

static bool run_command(const char *command)
{
    mu_auto_free char *text = mu_xstrdup(command);
    char shell[] = "/bin/sh", option[] = "-c";
    char *const argv[] = {shell, option, text, NULL};
    pid_t pid;
    return posix_spawn(&pid, shell, NULL, NULL, argv, environ) == 0 && wait_for(pid) == 0;
}

#define RULE_COMMANDS "The commands of pause= and resume= exit with 0."

void server_pause(void)
{
    trace("the server is paused");
    report->is_server_paused = true;
    require_rule(run_command(kit.pause), RULE_COMMANDS, "'%s' has failed.", kit.pause);
    /* A signal takes effect later, and answers may still be on their way. */
    kit_sleep(&kit, 300);
}

void server_resume(void)
{
    trace("the server is resumed");
    require_rule(run_command(kit.resume), RULE_COMMANDS, "'%s' has failed.", kit.resume);
    report->is_server_paused = false;
}

/* ---- the process of a test ---- */

static jmp_buf clean_up;
static bool can_clean_up;

static void end_test(void)
{
    if (can_clean_up) {
        can_clean_up = false;
        longjmp(clean_up, 1);
    }
    _exit(1);
}

static void die_with_parent(pid_t parent)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent) {
        _exit(1);
    }
}

pid_t helper_start(int *out_fd)
{
    int fds[2];
    pid_t parent = getpid();
    assert_int_equal(pipe2(fds, O_CLOEXEC), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        die_with_parent(parent);
        kit_expect_progress(&kit, 0);
    }
    close(fds[pid == 0 ? 0 : 1]);
    *out_fd = fds[pid == 0 ? 1 : 0];
    return pid;
}

void helper_send(int fd, unsigned long long number)
{
    assert_int_equal(write(fd, &number, sizeof(number)), sizeof(number));
}

unsigned long long helper_receive(int fd)
{
    unsigned long long number;
    (void)alarm(0); /* the helper has its own time limits */
    require(read(fd, &number, sizeof(number)) == sizeof(number),
            "The second process of the test has crashed, or the plugin has blocked it.");
    kit_expect_progress(&kit, 0);
    return number;
}

unsigned long long helper_kill(pid_t pid, int fd, unsigned long long last)
{
    unsigned long long number;
    (void)kill(pid, SIGKILL);
    (void)wait_for(pid);
    /* A child of the helper may still have the other end. */
    (void)fcntl(fd, F_SETFL, O_NONBLOCK);
    while (read(fd, &number, sizeof(number)) == sizeof(number)) {
        last = number;
    }
    close(fd);
    return last;
}

static void report_test_rule(const struct contract_test *t)
{
    mu_auto_free char *sentence = mu_xasprintf("%s.", t->name);
    for (char *p = sentence; (p = strchr(p, '_')) != NULL;) {
        *p = ' ';
    }
    sentence[0] = (char)toupper(sentence[0]);
    report_rule(t->rule != NULL ? t->rule : sentence);
}

_Noreturn static void be_test(const struct contract_test *t)
{
    static void *state; /* it must survive longjmp() */
    /* The host's own checks are those of cmocka, which otherwise exit without a word. */
    setenv("CMOCKA_TEST_ABORT", "1", 1);
    kit_expect_progress(&kit, 0);
    report_rule("The plugin can be created and started with the given flags.");
    if (t->setup != NULL) {
        (void)t->setup(&state);
    }
    report_test_rule(t);
    /* Containers outlive this process, so they are destroyed after a failure too. */
    if (setjmp(clean_up) == 0) {
        can_clean_up = kit.plugin->kind == MU_KIND_CONTAINERIZER;
        t->run(&state);
        can_clean_up = false;
    }
    if (t->teardown != NULL) {
        (void)t->teardown(&state);
    }
    if (report->outcome != OUTCOME_NONE) {
        _exit(1); /* the test has not freed its memory */
    }
    exit(0);
}

/* ---- the runner's process ---- */

void runner_explain_end(int status)
{
    int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    report->outcome = OUTCOME_FAILED;
    if (number == SIGALRM) {
        report->is_timeout = true;
        strcpy(report->rule, "Methods and callbacks return at once. A plugin never waits "
                             "for a server on the event loop's thread.");
        strcpy(report->found, "The test has made no progress after the last call.");
    } else {
        snprintf(report->found, sizeof(report->found),
                 "The test's process has ended with %s %d. Any messages are above.",
                 number != 0 ? "signal" : "exit status",
                 number != 0 ? number : WEXITSTATUS(status));
    }
}

/* Return the wait status. As in system(3), Ctrl-C ends only the child, so that the caller
 * can resume the server. */
static int run_process(const struct contract_test *t, const char *scratch)
{
    pid_t parent = getpid();
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        die_with_parent(parent);
        if (scratch != NULL) {
            setenv("TMPDIR", scratch, 1);
        }
        be_test(t);
    }
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    struct sigaction before;
    sigaction(SIGINT, &ignore, &before);
    int status = pid > 0 ? wait_for(pid) : W_EXITCODE(127, 0);
    sigaction(SIGINT, &before, NULL);
    return status;
}

static void run_one(const struct contract_test *t)
{
    static char scratch[4096];
    const char *tmp = getenv("TMPDIR");
    if (report == NULL) {
        report = mmap(NULL, sizeof(*report), PROT_READ | PROT_WRITE,
                      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    }
    /* A containerizer's directory may have mounts and sockets, so it stays where it is.
     */
    bool has_scratch = kit.plugin->kind != MU_KIND_CONTAINERIZER;
    snprintf(scratch, sizeof(scratch), "%s/muster-contract-XXXXXX", tmp ? tmp : "/tmp");
    if (report == MAP_FAILED || (has_scratch && mkdtemp(scratch) == NULL)) {
        perror("cannot prepare a test");
        exit(2);
    }
    memset(report, 0, sizeof(*report));
    report->end = end_test;
    kit.world += WORLDS_PER_TEST;
    int status = run_process(t, has_scratch ? scratch : NULL);
    if (report->is_server_paused && !run_command(kit.resume)) {
        fprintf(stderr, "The server may still be paused: '%s' has failed.\n", kit.resume);
    }
    if (has_scratch) {
        test_remove_tree(scratch);
    }
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGINT) {
        exit(130);
    }
    if (status != 0 && report->outcome == OUTCOME_NONE) {
        runner_explain_end(status);
    }
}

bool runner_probe(const struct contract_test *test)
{
    run_one(test);
    return report->outcome == OUTCOME_NONE;
}

/* The text may quote a plugin's output, and must stay one line. */
static void print_line(const char *label, const char *text)
{
    fputs(label, stdout);
    for (const unsigned char *p = (const unsigned char *)text; *p != '\0'; p++) {
        if (*p == '\n') {
            fputs("\\n", stdout);
        } else if (*p < ' ') {
            printf("\\x%02x", *p);
        } else {
            putchar(*p);
        }
    }
    putchar('\n');
}

static void print_failure(const char *name)
{
    size_t count = report->call_count;
    size_t first = count > REPORT_CALLS ? count - REPORT_CALLS : 0;
    print_line("[  FAILED  ] ", name);
    print_line("    Rule:  ", report->rule);
    print_line("    Found: ", report->found);
    if (report->seed[0] != '\0') {
        print_line("    Seed:  ", report->seed);
    }
    puts("    Calls:");
    if (first > 0) {
        printf("        (%zu earlier lines)\n", first);
    }
    for (size_t i = first; i < count; i++) {
        print_line("        ", report->calls[i % REPORT_CALLS]);
    }
}

static void add_gap(const char *gap)
{
    for (size_t i = 0; i < totals.gaps.count; i++) {
        if (strcmp(totals.gaps.v[i], gap) == 0) {
            return;
        }
    }
    mu_strings_add(&totals.gaps, gap);
}

void runner_note_unclaimed(const char *ability)
{
    add_gap(ability);
}

static bool is_left_out(const char *name)
{
    uint32_t matches = 0;
    for (size_t i = 0; i < kit.skip_count; i++) {
        matches |= fnmatch(kit.skips[i], name, 0) == 0 ? 1u << i : 0;
    }
    kit.skips_used |= matches;
    bool is_chosen = kit.only == NULL || fnmatch(kit.only, name, 0) == 0;
    kit.is_only_used |= is_chosen;
    if (is_chosen && matches != 0) {
        mu_auto_free char *gap = mu_xasprintf("%s (accepted with skip=)", name);
        printf("[ LEFT OUT ] %s\n", name);
        add_gap(gap);
    }
    return !is_chosen || matches != 0;
}

void runner_run(const struct contract_test *tests, size_t count)
{
    for (const struct contract_test *t = tests; t < tests + count; t++) {
        if (is_left_out(t->name)) {
            continue;
        }
        if (totals.timeouts == TIMEOUTS_MAX) {
            totals.abandoned++;
            continue;
        }
        if (t->steps > 0) {
            sequences_search(t, run_one);
        } else {
            run_one(t);
        }
        totals.timeouts = report->is_timeout ? totals.timeouts + 1 : 0;
        if (report->outcome == OUTCOME_FAILED) {
            totals.failed++;
            print_failure(t->name);
        } else if (report->outcome == OUTCOME_NONE) {
            totals.passed++;
            printf("[       OK ] %s%s%s\n", t->name, t->steps > 0 ? ", " : "",
                   report->seed);
        } else {
            bool is_open = report->outcome == OUTCOME_UNTESTED;
            totals.untested += is_open;
            printf("[ %s ] %s\n", is_open ? "UNTESTED" : " SKIPPED", t->name);
        }
        if (report->outcome == OUTCOME_UNTESTED || report->outcome == OUTCOME_UNCLAIMED) {
            add_gap(report->found);
        }
    }
}

int runner_finish(void)
{
    bool is_complete = totals.untested == 0 && totals.passed > 0;
    if (totals.failed > 0) {
        printf("[  FAILED  ] %zu of %zu test(s).", totals.failed,
               totals.failed + totals.passed);
    } else {
        printf("[%s] %zu test(s).", is_complete ? "  PASSED  " : "INCOMPLETE",
               totals.passed);
    }
    for (size_t i = 0; i < totals.gaps.count; i++) {
        printf(" NOT TESTED: %s.", totals.gaps.v[i]);
    }
    if (kit.suite != NULL) {
        printf(" NOT TESTED: all suites but %s.", kit.suite);
    }
    if (kit.only != NULL) {
        printf(" NOT TESTED: all tests but %s.", kit.only);
    }
    if (totals.abandoned > 0) {
        printf(" NOT TESTED: the last %zu test(s), because %d in a row got no answer. Is "
               "the server running?",
               totals.abandoned, TIMEOUTS_MAX);
    }
    printf("\n");
    mu_strings_release(&totals.gaps);
    return totals.failed > 0 ? 1 : is_complete ? 0 : 3;
}
