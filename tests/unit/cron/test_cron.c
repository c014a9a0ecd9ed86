/* Cron lines and time zones: tables of cases, and a comparison with the C library's clock
 * minute by minute. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/prng.h"
#include "cron/zone.h"
#include "lib/stride.h"

#define SYSTEM_ZONES "/usr/share/zoneinfo"
#define DAY_S INT64_C(86400)

/* The system's files list each change until 2037 ("fat"), or leave to their last rule all
 * that it can say ("slim"). So each test runs with both kinds. */
static char folders[2][64];

static void shell(const char *fmt, ...) MU_PRINTF(1, 2);
static void shell(const char *fmt, ...)
{
    char command[512];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(command, sizeof(command), fmt, ap);
    va_end(ap);
    assert_int_equal(system(command), 0);
}

static int make_folders(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        snprintf(folders[i], sizeof(folders[i]), "/tmp/muster-test-XXXXXX");
        assert_non_null(mkdtemp(folders[i]));
        shell("PATH=$PATH:/usr/sbin zic -b %s -d %s " SYSTEM_ZONES "/tzdata.zi",
              i == 0 ? "fat" : "slim", folders[i]);
    }
    return 0;
}

static int remove_folders(void **state)
{
    (void)state;
    shell("rm -r %s %s", folders[0], folders[1]);
    return 0;
}

static struct cron_line *line_of(const char *text)
{
    struct cron_line *line = NULL;
    struct mu_error err;
    if (cron_parse(text, &line, &err) < 0) {
        fail_msg("'%s': %s", text, err.text);
    }
    return line;
}

static const struct cron_zone *zone_of(struct cron_zones *zones, const char *name)
{
    const struct cron_zone *zone = NULL;
    struct mu_error err;
    if (cron_zone_get(zones, name, &zone, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return zone;
}

/* `minute` is such as 2026-03-29T01:00, in UTC. */
static int64_t moment(const char *minute)
{
    mu_auto_free char *text = mu_xasprintf("%.16sZ", minute);
    int64_t ms = 0;
    assert_int_equal(mu_time_parse(text, &ms, NULL), 0);
    return ms;
}

/* `times` is a start, and then the due times that follow it. "-" says that none follows.
 */
struct due_case {
    const char *line, *zone, *times;
};

static void check_case(struct cron_zones *zones, const struct due_case *c)
{
    struct cron_line *line = line_of(c->line);
    const struct cron_zone *zone = zone_of(zones, c->zone);
    int64_t at = moment(c->times);
    for (const char *p = c->times; (p = strchr(p, ' ')) != NULL;) {
        p++;
        int64_t want = *p == '-' ? 0 : moment(p), got = cron_next(line, zone, at);
        if (got != want) {
            char text[MU_TIME_TEXT];
            mu_time_format(got, text);
            fail_msg("'%s' in %s: %s instead of %.16s", c->line, c->zone, text, p);
        }
        assert_true(want == 0 || cron_next(line, zone, want - 1) == want);
        at = want;
    }
    cron_line_destroy(line);
}

static void check_cases(const struct due_case *cases, size_t count)
{
    const char *const places[] = {NULL, folders[0], folders[1]};
    for (size_t k = 0; k < MU_COUNT_OF(places); k++) {
        struct cron_zones *zones = cron_zones_create(places[k]);
        for (size_t i = 0; i < count; i++) {
            check_case(zones, &cases[i]);
        }
        cron_zones_destroy(zones);
    }
}

static void lines_are_due_at_their_times(void **state)
{
    (void)state;
    /* 2026-01-01 is a Thursday. */
    static const struct due_case cases[] = {
        {"* * * * *", "UTC", "2026-12-31T23:58 2026-12-31T23:59 2027-01-01T00:00"},
        {" 05\t3  * * ? \n", "UTC", "2026-01-01T03:05 2026-01-02T03:05"},
        {"*/25 * * * *", "UTC", "2026-01-01T00:25 2026-01-01T00:50 2026-01-01T01:00"},
        {"*/60 */24 * * *", "UTC", "2026-01-01T00:00 2026-01-02T00:00"},
        {"10/40 1 * * *", "UTC", "2026-01-01T01:10 2026-01-01T01:50 2026-01-02T01:10"},
        {"1,10-20/7 0 * * *", "UTC",
         "2026-01-01T00:00 2026-01-01T00:01 2026-01-01T00:10 2026-01-01T00:17 "
         "2026-01-02T00:01"},
        {"0 22-2/2 * * *", "UTC",
         "2026-01-01T03:00 2026-01-01T22:00 2026-01-02T00:00 2026-01-02T02:00 "
         "2026-01-02T22:00"},
        {"0 0 */15 * *", "UTC",
         "2026-01-01T00:00 2026-01-16T00:00 2026-01-31T00:00 2026-02-01T00:00"},
        {"0 0 1 nov-Jan *", "UTC",
         "2026-01-01T00:00 2026-11-01T00:00 2026-12-01T00:00 2027-01-01T00:00"},
        {"0 0 * * 0", "UTC", "2026-01-01T00:00 2026-01-04T00:00 2026-01-11T00:00"},
        {"0 0 ? * 7", "UTC", "2026-01-01T00:00 2026-01-04T00:00 2026-01-11T00:00"},
        {"0 0 * * 6-7", "UTC", "2026-01-03T00:00 2026-01-04T00:00 2026-01-10T00:00"},
        {"0 0 * * SAT-MON", "UTC",
         "2026-01-01T00:00 2026-01-03T00:00 2026-01-04T00:00 2026-01-05T00:00 "
         "2026-01-10T00:00"},
        {"0 0 31 * *", "UTC", "2026-01-31T00:00 2026-03-31T00:00 2026-05-31T00:00"},
        {"0 0 L * *", "UTC", "2028-01-31T00:00 2028-02-29T00:00 2028-03-31T00:00"},
        {"0 0 L-29 * *", "UTC", "2026-01-02T00:00 2026-03-02T00:00 2026-04-01T00:00"},
        {"0 0 1,l * *", "UTC", "2026-01-01T00:00 2026-01-31T00:00 2026-02-01T00:00"},
        /* Saturday the 31st, and Sunday the 31st */
        {"0 0 LW 1,5 *", "UTC", "2026-01-01T00:00 2026-01-30T00:00 2026-05-29T00:00"},
        /* a Thursday, a Sunday and a Saturday */
        {"0 0 15W 1,2,8 *", "UTC",
         "2026-01-01T00:00 2026-01-15T00:00 2026-02-16T00:00 2026-08-14T00:00"},
        {"0 0 1W 8 *", "UTC", "2026-01-01T00:00 2026-08-03T00:00"},
        {"0 0 31W 4,5 *", "UTC", "2026-01-01T00:00 2026-05-29T00:00"},
        {"0 0 * * FRIL", "UTC", "2026-06-26T00:00 2026-07-31T00:00 2026-08-28T00:00"},
        {"0 0 * * 7#1,3#2", "UTC",
         "2026-01-01T00:00 2026-01-04T00:00 2026-01-14T00:00 2026-02-01T00:00"},
        {"0 0 * * thu#5", "UTC", "2026-01-01T00:00 2026-01-29T00:00 2026-04-30T00:00"},
        /* Both day fields must match. */
        {"0 9 1-7 * 1-5", "UTC",
         "2026-01-01T09:00 2026-01-02T09:00 2026-01-05T09:00 2026-01-06T09:00 "
         "2026-01-07T09:00 2026-02-02T09:00"},
        /* 2100 is no leap year. The second line has the longest gap that exists. */
        {"0 0 29 2 *", "UTC", "2096-02-29T00:00 2104-02-29T00:00"},
        {"0 0 29 2 MON", "UTC", "2072-02-29T00:00 2112-02-29T00:00"},
        {"0 0 1 1 * 2027,2098-2099", "UTC",
         "2026-01-01T00:00 2027-01-01T00:00 2098-01-01T00:00 2099-01-01T00:00 -"},
        {"0 * 1 1 * 2099", "Europe/Berlin", "2026-01-01T00:00 2098-12-31T23:00"},
        {"0 0 1 1 * *", "UTC", "2099-01-01T00:00 2100-01-01T00:00"},
        {"* * * * * 2020", "Europe/Berlin", "2026-01-01T00:00 -"},
        {"@hourly", "Asia/Kathmandu", "2026-01-01T00:00 2026-01-01T00:15"},
        {"@DAILY", "America/New_York", "2026-01-01T00:00 2026-01-01T05:00"},
        {"@weekly", "Etc/GMT+1", "2026-01-01T00:00 2026-01-04T01:00"},
        {"@monthly", "UTC", "2026-01-01T00:00 2026-02-01T00:00"},
        {" @yearly ", "UTC", "2026-01-01T00:00 2027-01-01T00:00"},
    };
    check_cases(cases, MU_COUNT_OF(cases));
}

static void clock_changes_neither_drop_nor_double_a_time(void **state)
{
    (void)state;
    static const struct due_case cases[] = {
        /* 02:00 to 02:59 does not exist. Nomad ran the first line thousands of times. */
        {"0 2 * * *", "Europe/Berlin",
         "2026-03-28T01:00 2026-03-29T01:00 2026-03-30T00:00"},
        {"30 2 * * *", "Europe/Berlin",
         "2026-03-28T01:30 2026-03-29T01:00 2026-03-30T00:30"},
        {"0,30 2,3 * * *", "Europe/Berlin",
         "2026-03-29T00:00 2026-03-29T01:00 2026-03-29T01:30 2026-03-30T00:00"},
        {"30 * * * *", "Europe/Berlin",
         "2026-03-29T00:00 2026-03-29T00:30 2026-03-29T01:30"},
        {"30 */2 * * *", "Europe/Berlin", "2026-03-28T23:30 2026-03-29T02:30"},
        /* 02:30 occurs twice. The second case begins between the two. */
        {"30 2 * * *", "Europe/Berlin",
         "2026-10-24T00:30 2026-10-25T00:30 2026-10-26T01:30"},
        {"30 2 * * *", "Europe/Berlin", "2026-10-25T01:10 2026-10-26T01:30"},
        {"30 0-23 * * *", "Europe/Berlin", "2026-10-25T00:30 2026-10-25T02:30"},
        {"30 * * * *", "Europe/Berlin",
         "2026-10-25T00:00 2026-10-25T00:30 2026-10-25T01:30 2026-10-25T02:30"},
        /* Midnight does not exist, and half a year later 23:30 occurs twice. */
        {"0 0 * * *", "America/Santiago",
         "2026-09-05T04:00 2026-09-06T04:00 2026-09-07T03:00"},
        {"30 * 4 4 * 2026", "America/Santiago", "2026-04-05T02:30 2026-04-05T03:30 -"},
        /* The clock jumps from 02:00 to 02:30. */
        {"15 2 * * *", "Australia/Lord_Howe",
         "2026-10-02T15:45 2026-10-03T15:30 2026-10-04T15:15"},
        {"45 2 * * *", "Australia/Lord_Howe", "2026-10-03T00:00 2026-10-03T15:45"},
        {"0 * * * *", "Australia/Lord_Howe", "2026-10-03T14:30 2026-10-03T16:00"},
        /* Metronome found a time that was a month in the past. */
        {"55 23 * * *", "Europe/Rome", "2019-03-30T22:55 2019-03-31T21:55"},
        /* 30 December 2011 did not exist. */
        {"0 12 * * *", "Pacific/Apia",
         "2011-12-29T22:00 2011-12-30T10:00 2011-12-30T22:00"},
        /* UTC never moves. */
        {"30 2 * * *", "UTC", "2026-03-28T02:30 2026-03-29T02:30 2026-03-30T02:30"},
        /* This line follows the clock, which skips its only time in each year. */
        {"0 */24 * 3 SUN#2", "America/Havana", "2040-01-01T00:00 -"},
        /* No file lists these years. */
        {"30 2 * * *", "Europe/Berlin",
         "2090-03-25T01:30 2090-03-26T01:00 2090-03-27T00:30"},
    };
    check_cases(cases, MU_COUNT_OF(cases));
}

static void wrong_lines_are_refused_with_their_field(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "has 0"},
        {"* * * *", "has 4"},
        {"0 0 0 * * * 2030", "has 7"},
        {"60 * * * *", "minute cannot be '60'"},
        {"99999999999999999999 * * * *", "minute"},
        {"1,,2 * * * *", "minute cannot be ''"},
        {"? * * * *", "minute"},
        {"-1 * * * *", "minute"},
        {"1- * * * *", "minute"},
        {"*/0 * * * *", "a step from 1 to 60"},
        {"*/90 * * * *", "a step from 1 to 60"},
        {"* 24 * * *", "hour cannot be '24'"},
        {"* * 0 * *", "day of the month"},
        {"* * 32W * *", "day of the month"},
        {"* * L-31 * *", "day of the month"},
        {"* * 1#2 * *", "day of the month"},
        {"* * * 13 *", "line's month"},
        {"* * * MON *", "line's month"},
        {"* * * * 8", "day of the week"},
        {"* * * * MONDAY", "day of the week"},
        {"* * * * 1#6", "day of the week"},
        {"* * * * 1#0", "day of the week"},
        {"* * * * L", "day of the week"},
        {"0 0 12 * * ?", "no field for seconds"},
        {"* * * * * 2100", "year"},
        {"* * * * * 2031-2030", "year"},
        {"@reboot", "use @hourly"},
        {"* * * * \xc3\xa4", "character 9"},
        {"0 0 31 2 *", "never comes"},
        {"0 0 31 4,6,9,11 *", "never comes"},
        {"0 0 30W 2 *", "never comes"},
        {"0 0 29 2 * 2027", "never comes"},
        {"0 0 1-7 * FRI#2", "must both match"},
        {"0 0 LW * SUN", "must both match"},
    };
    struct cron_line *line = NULL;
    struct mu_error err = {0};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        if (cron_parse(cases[i][0], &line, &err) != MU_E_INVALID ||
            strstr(err.text, cases[i][1]) == NULL) {
            fail_msg("'%s': %s", cases[i][0], line != NULL ? "accepted" : err.text);
        }
    }
    mu_auto_free char *wide = mu_xasprintf("* * * * *%2000s", "");
    assert_int_equal(cron_parse(wide, &line, &err), MU_E_INVALID);
    assert_non_null(strstr(err.text, "at most 1024"));
}

static void a_line_tells_whether_it_restricts_both_days(void **state)
{
    (void)state;
    static const char *const lines[] = {"0 9 1-7 * 1-5", "0 0 L * 5L", "0 0 */2 * MON",
                                        "0 0 ? * MON",   "0 0 1 * *",  "0 0 1-31 * MON",
                                        "0 0 1 * 1-7"};
    for (size_t i = 0; i < MU_COUNT_OF(lines); i++) {
        struct cron_line *line = line_of(lines[i]);
        assert_int_equal(cron_restricts_both_days(line), i < 3);
        cron_line_destroy(line);
    }
}

/* ---- zones ---- */

static void only_zones_of_the_folder_are_read(void **state)
{
    (void)state;
    static const struct {
        const char *name, *text;
        int code;
    } cases[] = {
        {"", "such as", MU_E_INVALID},
        {"../Asia/Tokyo", "such as", MU_E_INVALID},
        {"Indiana/../../Asia/Tokyo", "such as", MU_E_INVALID},
        {"/Lima", "such as", MU_E_INVALID},
        {"Indiana//Knox", "such as", MU_E_INVALID},
        {"localtime", "such as", MU_E_INVALID},
        {"Indiana", "tzdata", MU_E_NOT_FOUND},
        {"Atlantis", "'Atlantis' is not in", MU_E_NOT_FOUND},
        {"Pipe", "is not in", MU_E_NOT_FOUND},
        {"Text", "not a valid TZif", MU_E_INVALID},
        {"Leaps", "leap seconds", MU_E_INVALID},
    };
    mu_auto_free char *folder = mu_xasprintf("%s/America", folders[0]);
    shell("cd %s && cp Lima localtime && mkfifo Pipe && echo text >Text && "
          "echo 'Leap 1972 Jun 30 23:59:60 + S' >leaps && "
          "echo 'Zone Leaps 0 - UTC' | PATH=$PATH:/usr/sbin zic -L leaps -d . -",
          folder);
    struct cron_zones *zones = cron_zones_create(folder);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const struct cron_zone *zone;
        struct mu_error err = {0};
        if (cron_zone_get(zones, cases[i].name, &zone, &err) != cases[i].code ||
            strstr(err.text, cases[i].text) == NULL) {
            fail_msg("'%s': %d %s", cases[i].name, err.code, err.text);
        }
    }
    assert_int_equal(cron_zone_offset_s(zone_of(zones, "UTC"), 0), 0);
    cron_zones_destroy(zones);
}

static void a_zone_follows_its_file_and_outlives_it(void **state)
{
    (void)state;
    struct cron_zones *zones = cron_zones_create(folders[0]);
    int64_t at = moment("2026-01-01T00:00");
    shell("cd %s && cp Europe/Berlin Moving", folders[0]);
    const struct cron_zone *zone = zone_of(zones, "Moving");
    assert_int_equal(cron_zone_offset_s(zone, at), 3600);
    static const char *const steps[] = {"cp Asia/Tokyo new && mv new Moving",
                                        "echo damaged >Moving", "rm Moving"};
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        shell("cd %s && %s", folders[0], steps[i]);
        assert_ptr_equal(zone_of(zones, "Moving"), zone);
        assert_int_equal(cron_zone_offset_s(zone, at), 9 * 3600);
    }
    cron_zones_destroy(zones);
}

static void a_cut_file_is_refused_at_every_byte(void **state)
{
    (void)state;
    static uint8_t data[8192];
    FILE *f = fopen(SYSTEM_ZONES "/Europe/Berlin", "rb");
    assert_non_null(f);
    size_t size = fread(data, 1, sizeof(data), f);
    fclose(f);
    for (size_t len = 0; len <= size; len++) {
        mu_auto_free uint8_t *part = mu_xmemdup(data, len);
        struct cron_zone zone = {0};
        assert_int_equal(cron_zone_decode(part, len, &zone, NULL),
                         len == size ? 0 : MU_E_INVALID);
        cron_zone_release(&zone);
    }
}

/* ---- the C library as a second opinion ---- */

static struct tm libc_clock(int64_t at_s)
{
    struct tm tm;
    time_t t = (time_t)at_s;
    assert_non_null(localtime_r(&t, &tm));
    return tm;
}

static void libc_use(const char *tz)
{
    setenv("TZ", tz, 1);
    tzset();
}

/* No zone uses most of these forms today, but zic writes them. */
static void the_last_rule_of_a_file_has_all_forms_of_posix(void **state)
{
    (void)state;
    static const char *const rules[] = {
        "<+0330>-3:30<+0430>,J79/24,J263/24", "AAA3BBB1:30:15,59/-2,300/100",
        "IST-1GMT0,M10.5.0,M3.5.0/1", "<-02>+2<-01>,M2.5.4/-1,M10.1.6/0:30", "AAA-5:45"};
    for (size_t i = 0; i <= MU_COUNT_OF(rules); i++) {
        /* RFC 8536, 3.3.1: the last one is summer time all year. */
        bool is_last = i == MU_COUNT_OF(rules);
        /* Two blocks of 51 bytes, each with one type and one byte of names. */
        char file[200] = {'T', 'Z', 'i', 'f', '3', [39] = 1, [43] = 1};
        memcpy(file + 51, file, 51);
        int len = snprintf(file + 102, 98, "\n%s\n",
                           is_last ? "EST5EDT,0/0,J365/25" : rules[i]);
        struct cron_zone zone;
        assert_int_equal(cron_zone_decode((uint8_t *)file, 102 + len, &zone, NULL), 0);
        libc_use(is_last ? "EDT4" : rules[i]);
        for (int64_t t = moment("2027-01-01T00:00") / 1000, end = t + 731 * DAY_S;
             t < end; t += 1800 * (int64_t)test_stride()) {
            assert_int_equal(cron_zone_offset_s(&zone, t * 1000),
                             libc_clock(t).tm_gmtoff);
        }
        cron_zone_release(&zone);
    }
}

struct random_line {
    char text[128];
    uint64_t minutes, hours, weekdays;
    bool has_star;
};

/* Choose hours near `hour`, so that the line meets the clock change. */
static struct random_line random_line(struct mu_prng *prng, int hour)
{
    struct random_line l = {.has_star = mu_prng_range(prng, 0, 2) == 0};
    int a = (int)mu_prng_range(prng, 0, 3) * 15, b = (int)mu_prng_range(prng, 0, 59);
    int first = (hour + 22 + (int)mu_prng_range(prng, 0, 3)) % 24;
    int second = (first + (int)mu_prng_range(prng, 0, 2)) % 24;
    int step = (int)mu_prng_range(prng, 1, 3), days = (int)mu_prng_range(prng, 1, 2);
    l.minutes = UINT64_C(1) << a | UINT64_C(1) << b;
    for (int v = 0; v < 24; v++) {
        l.hours |= (uint64_t)(l.has_star ? v % step == 0 : v == first || v == second)
                   << v;
        l.weekdays |= (uint64_t)(v % days == 0) << v;
    }
    if (l.has_star) {
        snprintf(l.text, sizeof(l.text), "%d,%d */%d * * */%d", a, b, step, days);
    } else {
        snprintf(l.text, sizeof(l.text), "%d,%d %d,%d * * */%d", a, b, first, second,
                 days);
    }
    return l;
}

/* `local` counts minutes since 1970, which began with a Thursday. */
static bool shows(const struct random_line *l, int64_t local)
{
    return (l->minutes >> (local % 60) & l->hours >> (local / 60 % 24) &
            l->weekdays >> ((local / 1440 + 4) % 7) & 1) != 0;
}

enum { WINDOW = 3 * 1440 };

/* Do what a daemon does that wakes each minute. `clock` has the readings. */
static void check_window(const char *name,
                         const struct cron_zone *zone,
                         const struct random_line *l,
                         int64_t start,
                         const int64_t *clock)
{
    struct cron_line *line = line_of(l->text);
    int64_t handled = clock[0], next = cron_next(line, zone, start * 60000);
    for (int64_t i = 1; i < WINDOW; i++) {
        bool is_due = l->has_star && shows(l, clock[i]);
        while (!l->has_star && handled < clock[i]) {
            is_due = shows(l, ++handled) || is_due;
        }
        int64_t now = (start + i) * 60000;
        /* A leader may ask at any moment, also inside the hour that repeats. */
        if (is_due != (next == now) ||
            (i % 29 == 0 && cron_next(line, zone, now - 1) != next)) {
            fail_msg("'%s' in %s at %lld: due %d", l->text, name, (long long)now, is_due);
        }
        next = is_due ? cron_next(line, zone, now) : next;
    }
    cron_line_destroy(line);
}

static void check_change(const char *name,
                         const struct cron_zone *zone,
                         int64_t near_s,
                         struct mu_prng *prng)
{
    static int64_t clock[WINDOW];
    int64_t start = near_s / 60 - WINDOW / 2;
    int hour = 0;
    for (int64_t i = 0; i < WINDOW; i++) {
        clock[i] = start + i + libc_clock((start + i) * 60).tm_gmtoff / 60;
        hour = i > 0 && clock[i] != clock[i - 1] + 1 ? (int)(clock[i] / 60 % 24) : hour;
    }
    for (int round = 0; round < 3; round++) {
        struct random_line l = random_line(prng, hour);
        check_window(name, zone, &l, start, clock);
    }
}

/* Compare the offsets from 1980, when all had become whole minutes, to 2060. Return the
 * number of clock changes that were also compared minute by minute. */
static size_t check_zone(const char *folder, const char *name, struct mu_prng *prng)
{
    struct cron_zones *zones = cron_zones_create(folder);
    const struct cron_zone *zone = zone_of(zones, name);
    mu_auto_free char *tz = mu_xasprintf(":%s/%s", folder, name);
    libc_use(tz);
    size_t changes = 0;
    int64_t t = moment("1980-01-01T00:00") / 1000,
            end = moment("2060-01-01T00:00") / 1000;
    for (; t < end; t += 100 * DAY_S) {
        long offset = libc_clock(t).tm_gmtoff;
        if (cron_zone_offset_s(zone, t * 1000) != offset) {
            fail_msg("%s at %lld: the offset is not %ld", tz, (long long)t, offset);
        }
        if (libc_clock(t + 100 * DAY_S).tm_gmtoff != offset &&
            mu_prng_range(prng, 0, 199) == 0) {
            int64_t day = t;
            while (libc_clock(day + DAY_S).tm_gmtoff == offset) {
                day += DAY_S;
            }
            check_change(tz, zone, day + DAY_S / 2, prng);
            changes++;
        }
    }
    cron_zones_destroy(zones);
    return changes;
}

static void all_zones_agree_with_the_c_library(void **state)
{
    (void)state;
    struct mu_prng prng;
    mu_prng_seed(&prng, 1);
    FILE *list = fopen(SYSTEM_ZONES "/zone1970.tab", "r");
    assert_non_null(list);
    size_t count = 0, changes = 0;
    for (char row[1024], name[80]; fgets(row, sizeof(row), list) != NULL;) {
        if (row[0] != '#' && sscanf(row, "%*s %*s %79s", name) == 1 &&
            count++ % test_stride() == 0) {
            changes +=
                check_zone(folders[0], name, &prng) + check_zone(folders[1], name, &prng);
        }
    }
    fclose(list);
    print_message("%zu zones, %zu clock changes\n", count, changes);
    assert_true(count > 300 && changes >= 60 / test_stride());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_are_due_at_their_times),
        cmocka_unit_test(clock_changes_neither_drop_nor_double_a_time),
        cmocka_unit_test(wrong_lines_are_refused_with_their_field),
        cmocka_unit_test(a_line_tells_whether_it_restricts_both_days),
        cmocka_unit_test(only_zones_of_the_folder_are_read),
        cmocka_unit_test(a_zone_follows_its_file_and_outlives_it),
        cmocka_unit_test(a_cut_file_is_refused_at_every_byte),
        cmocka_unit_test(the_last_rule_of_a_file_has_all_forms_of_posix),
        cmocka_unit_test(all_zones_agree_with_the_c_library),
    };
    return cmocka_run_group_tests(tests, make_folders, remove_folders);
}
