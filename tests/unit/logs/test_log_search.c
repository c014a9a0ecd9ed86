/* The search on one host, with real files and the real grep. */
#include "cm.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "containers/output_limit.h"
#include "extension/logs/marks.h"
#include "extension/logs/search.h"
#include "kit/alloc.h"

#define POD "web.instance-2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"
#define SANDBOX "./slaves/S/frameworks/F/executors/" POD "/runs/R/tasks/" POD ".c"
#define NOW_S 1000000

static char home[64], task[] = POD ".c", sandbox[] = SANDBOX;
static const struct lg_file file = {task, sandbox, "stdout", 0};
static atomic_bool stop;
static int fd;

static int set_up(void **state)
{
    (void)state;
    (void)snprintf(home, sizeof(home), "/tmp/muster-logs-XXXXXX");
    assert_int_equal(chdir(mkdtemp(home)), 0);
    char path[] = SANDBOX "/stdout";
    for (char *slash = path + 1; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        assert_int_equal(mkdir(path, 0700), 0);
    }
    atomic_store(&stop, false);
    fd = open(path, O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    return fd < 0;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    return remove(path);
}

static int tear_down(void **state)
{
    (void)state;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the test has one thread */
    return close(fd) | chdir("/") | nftw(home, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

static void put(const char *text, int age_s)
{
    const struct timespec at[2] = {{0, 0}, {NOW_S - age_s, 0}};
    assert_int_equal(pwrite(fd, text, strlen(text), lseek(fd, 0, SEEK_END)),
                     strlen(text));
    assert_int_equal(futimens(fd, at), 0);
}

static void put_noted(const char *text, int age_s)
{
    put(text, age_s);
    lg_marks_note(".", &file);
}

/* `wanted` has the kinds of the gaps, the lines from the newest on, and the beginning of
 * the reason. A '+' stands for a cut. */
static void expect(const char *pattern, int age_s, const char *wanted)
{
    json_auto_t *order =
        json_pack("{s:s,s:s,s:b,s:s,s:i,s:i}", "app", "/web", "framework", "F", "all",
                  true, "grep", pattern, "age_ms", age_s * 1000, "limit", 3);
    struct mu_buf out, got;
    mu_buf_init(&out, LG_ANSWER_BYTES);
    mu_buf_init(&got, 1000);
    lg_search(".", order, NOW_S * INT64_C(1000), &stop, &out);
    for (const char *at = out.data; *at != '\0'; at = strchr(at, '\n') + 1) {
        json_auto_t *line = json_loads(at, JSON_DISABLE_EOF_CHECK, NULL);
        bool is_last = json_object_get(line, "ok") != NULL;
        assert_true(strlen(plug_text(line, "text")) <= LG_LINE_BYTES);
        (void)mu_buf_printf(&got, "%s%.8s%s%.15s", plug_text(line, "kind"),
                            plug_text(line, "text"),
                            json_is_true(json_object_get(line, "cut")) ? "+" : "",
                            is_last ? plug_text(line, "reason") : ",");
    }
    assert_string_equal(mu_buf_str(&got), wanted);
    mu_buf_release(&out);
    mu_buf_release(&got);
}

static void patterns_and_lines_are_only_text(void **state)
{
    (void)state;
    put("--help\n--\n 1:\xff\xc3\xa4\n`id`", 0);
    expect("--help", 0, "--help,");
    expect("^--$|1|`id`", 0, "`id`, 1:?\xc3\xa4,--,");
    expect("(", 0, "grep: Unmatched");
}

static void limits_keep_the_newest_lines(void **state)
{
    (void)state;
    for (int i = 0; i <= 2500; i++) {
        mu_auto_free char *line = mu_xasprintf("%0*d\n", i == 2499 ? 100000 : 1, i);
        put(line, 0);
    }
    expect("", 0, "2500,00000000+,2498,+");
    expect("^[1-3]$", 0, "3,2,1,");
}

static void since_shows_whole_lines_also_of_an_emptied_file(void **state)
{
    (void)state;
    put_noted("a\nb", 300);
    put_noted("c\n", 200);
    put("d\n", 100);
    expect("", 50, "");
    expect("", 150, "d,");
    expect("", 200, "d,bc,");
    assert_int_equal(ftruncate(fd, 0), 0);
    put("e\nf\nlonger\n", 10);
    expect("", 150, "longer,f,e,");
}

static void marks_outlive_thinning_and_halving(void **state)
{
    (void)state;
    for (int age_s = 2100; age_s > 0; age_s--) {
        mu_auto_free char *line = mu_xasprintf("%08d and more text\n", age_s);
        put_noted(line, age_s);
    }
    assert_true(plug_output_cut(fd, lseek(fd, 0, SEEK_END), 25000) > 0);
    expect("0(530|500) ", 500, "00000500,");
    expect("(2000|0530) ", 3000, "halved,00000530,");
}

static void links_and_pipes_are_not_read(void **state)
{
    (void)state;
    mu_auto_free char *outside = mu_xasprintf("%s/stdout", home);
    put("secret\n", 0);
    assert_int_equal(rename(SANDBOX "/stdout", outside), 0);
    assert_int_equal(symlink(outside, SANDBOX "/stdout"), 0);
    assert_int_equal(mkfifo(SANDBOX "/stderr", 0600), 0);
    expect("", 0, "failed,failed,");
    assert_int_equal(rename(SANDBOX, "away"), 0);
    assert_int_equal(symlink(home, SANDBOX), 0);
    expect("", 0, "failed,");
}

static void marks_go_with_their_sandbox(void **state)
{
    (void)state;
    put_noted("a\n", 0);
    lg_marks_sweep(".");
    assert_int_equal(rmdir("output-times"), -1);
    assert_int_equal(rename(SANDBOX, "away"), 0);
    lg_marks_sweep(".");
    assert_int_equal(rmdir("output-times"), 0);
}

static void on_alarm(int number)
{
    (void)number;
    atomic_store(&stop, true);
}

static void a_pattern_that_takes_too_long_is_stopped(void **state)
{
    (void)state;
    mu_auto_free char *line = mu_xasprintf("%099d!\n", 0);
    mu_auto_free struct lg_hits *hits = MU_NEW(struct lg_hits);
    struct mu_error err;
    struct rusage used;
    for (int i = 0; i < 2000; i++) {
        put(line, 0);
    }
    assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
    assert_int_equal(
        sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL), 0);
    (void)alarm(1);
    assert_int_equal(lg_grep(fd, "^(0*)(0*)(0*)\\1\\2\\3!", 0, &stop, hits, &err),
                     -ECANCELED);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
    /* The flag has ended grep, and not its limit of processor time. */
    assert_int_equal(getrusage(RUSAGE_CHILDREN, &used), 0);
    assert_true(used.ru_utime.tv_sec + used.ru_stime.tv_sec < LG_SEARCH_S - 2);
    expect("0", 0, "the search took");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_pattern_that_takes_too_long_is_stopped),
        TEST(patterns_and_lines_are_only_text),
        TEST(limits_keep_the_newest_lines),
        TEST(since_shows_whole_lines_also_of_an_emptied_file),
        TEST(marks_outlive_thinning_and_halving),
        TEST(links_and_pipes_are_not_read),
        TEST(marks_go_with_their_sandbox),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
