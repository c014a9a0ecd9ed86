/* The speed and the memory of native containers. The benchmark prints its results but
 * does not check them. Goals: less than 10 ms for a launch, more than 300 launches per
 * second, and less than 1 MB of overhead for each running task. */
#include "kit.h"

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"

#define ONE_BY_ONE 200
#define AT_ONCE 300
#define RUNNING 100

static double now_ms(struct kit *k)
{
    uv_update_time(k->th->loop);
    return (double)uv_hrtime() / 1e6; /* NOLINT(banned): finer than host->now_ms */
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static void launch_one_by_one(struct kit *k)
{
    static double took[ONE_BY_ONE];
    for (int i = 0; i < ONE_BY_ONE; i++) {
        double start = now_ms(k);
        kit_launch(k, "one", "exit 0");
        took[i] = now_ms(k) - start;
        (void)kit_wait_exit(k, "one");
        assert_int_equal(kit_destroy(k, "one"), 0);
        k->exit_count = 0;
    }
    qsort(took, ONE_BY_ONE, sizeof(took[0]), by_value);
    printf("  launch to answer, one by one:  p50 %.2f ms, p99 %.2f ms\n",
           took[ONE_BY_ONE / 2], took[ONE_BY_ONE * 99 / 100]);
}

static void id_of(int i, char out[static 16])
{
    snprintf(out, 16, "b%d", i);
}

static void launch_at_once(struct kit *k, int count, const char *command)
{
    static struct kit_answer answers[AT_ONCE];
    char id[16];
    memset(answers, 0, sizeof(answers));
    double start = now_ms(k);
    for (int i = 0; i < count; i++) {
        id_of(i, id);
        kit_launch_task(k, id, kit_task(command), &answers[i]);
    }
    for (int i = 0; i < count; i++) {
        kit_wait(k, &answers[i].done);
        assert_int_equal(answers[i].status, 0);
    }
    double took = now_ms(k) - start;
    printf("  %d launches at once:          %.0f launches/s (%.2f ms each)\n", count,
           count * 1000.0 / took, took / count);
}

static void destroy_all(struct kit *k, int count)
{
    static struct kit_answer ends[AT_ONCE];
    char id[16];
    memset(ends, 0, sizeof(ends));
    double start = now_ms(k);
    for (int i = 0; i < count; i++) {
        id_of(i, id);
        kit_destroy_async(k, id, &ends[i]);
    }
    for (int i = 0; i < count; i++) {
        kit_wait(k, &ends[i].done);
        assert_int_equal(ends[i].status, 0);
    }
    double took = now_ms(k) - start;
    printf("  %d destroyed at once:         %.0f/s\n", count, count * 1000.0 / took);
    k->exit_count = 0;
}

static long field_kb(const char *pid, const char *name)
{
    char path[300], line[256];
    long kb = 0;
    snprintf(path, sizeof(path), "/proc/%s/smaps_rollup", pid);
    FILE *f = fopen(path, "r");
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        if (strncmp(line, name, strlen(name)) == 0) {
            (void)sscanf(line + strlen(name), "%ld", &kb);
        }
    }
    if (f != NULL) {
        fclose(f);
    }
    return kb;
}

static bool is_supervisor(const char *pid)
{
    char path[300], name[32] = "";
    snprintf(path, sizeof(path), "/proc/%s/comm", pid);
    FILE *f = fopen(path, "r");
    bool is_it = f != NULL && fgets(name, sizeof(name), f) != NULL &&
                 strncmp(name, "muster-containe", 15) == 0;
    if (f != NULL) {
        fclose(f);
    }
    return is_it;
}

static void print_memory(void)
{
    long count = 0, pss = 0, dirty = 0;
    DIR *d = opendir("/proc");
    struct dirent *e;
    while (d != NULL && (e = readdir(d)) != NULL) {
        if (e->d_name[0] >= '1' && e->d_name[0] <= '9' && is_supervisor(e->d_name)) {
            count++;
            pss += field_kb(e->d_name, "Pss:");
            dirty += field_kb(e->d_name, "Private_Dirty:");
        }
    }
    if (d != NULL) {
        closedir(d);
    }
    printf("  memory of a supervisor:        %ld kB proportional, %ld kB private "
           "(%ld of them)\n",
           count > 0 ? pss / count : 0, count > 0 ? dirty / count : 0, count);
}

struct program {
    struct mu_exec *x;
    bool ended;
};

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    (void)arg;
    (void)fd;
    (void)data;
    (void)len;
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    assert_true(how->has_status);
    ((struct program *)arg)->ended = true;
}

static const struct mu_exec_events exec_events = {on_output, on_ended, NULL};

static void begin_program(struct kit *k, struct program *p)
{
    const char *const argv[] = {"/bin/true", NULL};
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec), .argv = argv};
    const struct mu_container_id id = {"host"};
    p->ended = false;
    assert_int_equal(k->ops->exec(k->instance, &id, &spec, &exec_events, p, &p->x, NULL),
                     0);
}

/* Run programs in a running container, as health checks do. */
static void run_programs(struct kit *k)
{
    static double took[ONE_BY_ONE];
    static struct program p[AT_ONCE];
    kit_launch(k, "host", "exec sleep 1000");
    for (int i = 0; i < ONE_BY_ONE; i++) {
        double start = now_ms(k);
        begin_program(k, &p[0]);
        kit_wait(k, &p[0].ended);
        took[i] = now_ms(k) - start;
    }
    qsort(took, ONE_BY_ONE, sizeof(took[0]), by_value);
    printf("  program to its end, one by one: p50 %.2f ms, p99 %.2f ms\n",
           took[ONE_BY_ONE / 2], took[ONE_BY_ONE * 99 / 100]);
    double start = now_ms(k);
    for (int i = 0; i < AT_ONCE; i++) {
        begin_program(k, &p[i]);
    }
    for (int i = 0; i < AT_ONCE; i++) {
        kit_wait(k, &p[i].ended);
    }
    printf("  %d programs at once:          %.0f/s\n", AT_ONCE,
           AT_ONCE * 1000.0 / (now_ms(k) - start));
    assert_int_equal(kit_destroy(k, "host"), 0);
    k->exit_count = 0;
}

static void measure(const char *launcher)
{
    printf("launcher=%s\n", launcher);
    struct kit *k = kit_open(launcher, NULL, NULL);
    launch_at_once(k, RUNNING, "exec sleep 1000");
    print_memory();
    destroy_all(k, RUNNING);
    launch_at_once(k, AT_ONCE, "exec sleep 1000");
    destroy_all(k, AT_ONCE);
    launch_one_by_one(k);
    run_programs(k);
    kit_close(k);
}

static void figures(void **state)
{
    (void)state;
    measure("posix");
    if (kit_is_root()) {
        measure("linux");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(figures)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
