/* Fills DIR/history.db with 30 days of 100 apps and 5 hosts, through the product's code.
 * Prints its size and its slowest graph as JSON. The data has gaps, so a master with
 * --work_dir=DIR is also a way to look at the page's graphs.
 *
 * Usage: bench_history DIR [APPS] */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "database.h"

enum { HOSTS = 5, MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS };

static struct hst_db *db;
static json_int_t now_ms;

/* Returns the milliseconds that the operation has taken. */
static double timed(hst_operation *op, json_t *in)
{
    struct timespec a, b;
    clock_gettime(CLOCK_MONOTONIC, &a);
    json_t *out = hst_db_run(db, op, in, now_ms);
    if (out == NULL) {
        fprintf(stderr, "the history %s\n", hst_db_trouble(db));
        exit(1);
    }
    free(json_dumps(out, JSON_COMPACT));
    json_decref(out);
    json_decref(in);
    clock_gettime(CLOCK_MONOTONIC, &b);
    return (double)(b.tv_sec - a.tv_sec) * 1e3 + (double)(b.tv_nsec - a.tv_nsec) / 1e6;
}

static const char *name_of(int i)
{
    static char name[32];
    snprintf(name, sizeof(name), "%s%d", i < 0 ? "@host" : "/shop/app", abs(i));
    return i == 0 ? "/shop/web" : name;
}

static void measure(int apps, json_int_t at, int minutes)
{
    json_t *samples = json_object();
    for (int i = -HOSTS; i < apps; i++) {
        int noise = (int)((at / MINUTE_MS + i) * (at / MINUTE_MS) % 97);
        int load = 200 + abs((int)(at % HST_DAY_MS / MINUTE_MS) - 720) + noise;
        json_object_set_new(
            samples, name_of(i),
            json_pack("{s:i,s:i,s:i,s:i,s:i,s:i}", "requests", 5 * load * minutes,
                      "errors", (noise == 3 ? 200 : 2) * minutes, "slow",
                      noise / 4 * minutes, "readings", 3 * minutes, "cpu",
                      3 * load * minutes, "mem", 3 * (300000 + 100 * load) * minutes));
    }
    timed(hst_db_measure, json_pack("{s:I,s:i,s:o}", "at", at, "ms", minutes * MINUTE_MS,
                                    "samples", samples));
}

/* Each app has one release a day, which ends four tasks. */
static void release(const char *app, json_int_t at, int number)
{
    json_t *entries = json_array();
    for (int i = 0; i < 6; i++) {
        int is_bad = i == 1 && number % 7 == 0;
        json_t *id = json_sprintf("%s.2c4b4a5e-6f1d-4b0c-9d3c-%lld", app + 6, at + i);
        json_array_append_new(
            entries,
            json_pack(
                "{s:o,s:O*,s:I,s:I,s:s,s:s,s:s,s:o*,s:i,s:o}", "key", id, "task",
                i > 1 ? id : NULL, "at", at + i, "version", at, "app", app, "kind",
                i == 0   ? "change"
                : i == 1 ? "release"
                         : "task",
                i > 1 ? "host" : "user", i > 1 ? "host1" : "ann", "number",
                i > 1 ? NULL : json_integer(number), "bad", is_bad, "text",
                i == 0 ? json_sprintf("%s was changed: container.docker.image.", app)
                : i == 1
                    ? json_sprintf("The release of version %d of %s has %s.", number, app,
                                   is_bad ? "failed" : "succeeded")
                    : json_sprintf("%s.3b7e11 was stopped on host1: ended by signal 15.",
                                   app + 6)));
    }
    timed(hst_db_add, json_pack("{s:o}", "entries", entries));
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        fprintf(stderr, "usage: bench_history DIR [APPS]\n");
        return 2;
    }
    int apps = argc > 2 ? (int)strtol(argv[2], NULL, 10) : 100;
    now_ms = (json_int_t)time(NULL) * 1000;
    db = hst_db_create(argv[1], 512 << 20);
    for (json_int_t age = 30 * HST_DAY_MS; age > 0;) {
        int minutes = age > 2 * HST_DAY_MS + HOUR_MS ? 15 : 1;
        if (age / HOUR_MS != 9 && age / HOUR_MS / 12 != 9 && age / MINUTE_MS / 5 != 5) {
            measure(apps, now_ms - age, minutes);
        }
        age -= (json_int_t)minutes * MINUTE_MS;
    }
    for (int i = 0; i < 30 * apps; i++) {
        release(name_of(i % apps), now_ms - (29 - i / apps) * HST_DAY_MS - HOUR_MS / 4,
                1 + i / apps);
    }
    hst_db_close(db, NULL);
    static const json_int_t hours[] = {720, 168, 48, 24, 1};
    double slowest = 0;
    for (int i = -HOSTS; i < apps; i += 5) {
        for (size_t k = 0; k < sizeof(hours) / sizeof(hours[0]); k++) {
            double ms =
                timed(hst_db_stats, json_pack("{s:s,s:I}", "name", name_of(i), "since",
                                              now_ms - hours[k] * HOUR_MS));
            slowest = ms > slowest ? ms : slowest;
        }
    }
    hst_db_destroy(db);
    char path[4096];
    struct stat st;
    snprintf(path, sizeof(path), "%s/" HST_FILE, argv[1]);
    if (stat(path, &st) < 0) {
        return 1;
    }
    printf("{\"size_mb\": %.1f, \"slowest_graph_ms\": %.1f}\n", (double)st.st_size / 1e6,
           slowest);
    return 0;
}
