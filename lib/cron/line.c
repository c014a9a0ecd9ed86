/* Parses cron lines, and finds the dates and times that match them. */
#include "cron/line.h"

#include <strings.h>

#include "base/alloc.h"
#include "base/calendar.h"
#include "base/check.h"

#define CRON_TEXT_MAX 1024u
#define FIRST_YEAR 1970
#define LAST_YEAR 2099
/* The rarest dates, such as a 29 February that is a Monday, are at most 40 years
 * apart. */
#define SEARCH_YEARS 40

enum field { MINUTE, HOUR, DAY, MONTH, WEEKDAY, YEAR, FIELD_COUNT };

struct cron_line {
    /* For each field, a bit for each plain value. Bit 0 is the field's lowest value. */
    uint64_t values[FIELD_COUNT][3];
    uint32_t before_last;    /* L-n, as bit n. L is L-0 */
    uint32_t near_workdays;  /* nW, as bit n */
    bool has_last_workday;   /* LW */
    uint8_t nth_weekdays[7]; /* for the weekday d: d#n as bit n, and dL as bit 0 */
    bool has_every_year, follows_clock;
};

struct field_rule {
    const char *name;
    int low, high;
    int count;         /* of different values: the weekday 7 is the weekday 0 */
    const char *names; /* three letters for each value, from `low` on */
    const char *more;  /* for messages: what it takes besides numbers */
};

static const struct field_rule field_rules[FIELD_COUNT] = {
    {"minute", 0, 59, 60, "", ""},
    {"hour", 0, 23, 24, "", ""},
    {"day of the month", 1, 31, 31, "", ", L, L-3, LW or 15W"},
    {"month", 1, 12, 12, "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC", " or JAN to DEC"},
    {"day of the week", 0, 7, 7, "SUNMONTUEWEDTHUFRISAT",
     ", SUN to SAT, FRIL (the last Friday) or FRI#2 (the second)"},
    {"year", FIRST_YEAR, LAST_YEAR, LAST_YEAR - FIRST_YEAR + 1, "",
     " (a line has no field for seconds)"},
};

static const struct {
    const char *name, *line;
} short_forms[] = {
    {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
    {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
    {"@hourly", "0 * * * *"},
};

static bool has_value(const struct cron_line *line, enum field f, int64_t value)
{
    int64_t bit = value - field_rules[f].low;
    return bit >= 0 && bit < field_rules[f].count &&
           (line->values[f][bit / 64] >> (bit % 64) & 1) != 0;
}

static bool has_every_value(const struct cron_line *line, enum field f)
{
    return line->values[f][0] == (UINT64_C(1) << field_rules[f].count) - 1;
}

/* Matching */

/* The day from Monday to Friday that is nearest to `day`, within the same month. */
static int nearest_workday(int day, int first_weekday, int last_day)
{
    int weekday = (first_weekday + day - 1) % 7;
    if (weekday == 6) {
        return day == 1 ? 3 : day - 1;
    }
    if (weekday == 0) {
        return day == last_day ? day - 2 : day + 1;
    }
    return day;
}

/* The days of a month that match both day fields. The day n is the bit n. */
static uint64_t matching_days(const struct cron_line *line, int64_t year, int month)
{
    int last = mu_days_in_month(year, month);
    MU_ASSERT(last >= 28);
    int first_weekday = mu_weekday(mu_date_to_days((struct mu_date){year, month, 1}));
    uint64_t by_day = line->values[DAY][0] << 1;
    uint64_t by_weekday = 0;
    for (int day = 1; day <= last; day++) {
        if ((line->before_last >> (last - day) & 1) != 0) {
            by_day |= UINT64_C(1) << day;
        }
        if ((line->near_workdays >> day & 1) != 0 ||
            (line->has_last_workday && day == last)) {
            by_day |= UINT64_C(1) << nearest_workday(day, first_weekday, last);
        }
        int weekday = (first_weekday + day - 1) % 7;
        unsigned places = 1u << (day + 6) / 7 | (day + 7 > last ? 1u : 0u);
        if (has_value(line, WEEKDAY, weekday) ||
            (line->nth_weekdays[weekday] & places) != 0) {
            by_weekday |= UINT64_C(1) << day;
        }
    }
    return by_day & by_weekday;
}

/* The lowest bit that is set and not below `from`, or -1. */
static int first_bit(uint64_t bits, int from)
{
    bits = bits >> from << from;
    return bits == 0 ? -1 : __builtin_ctzll(bits);
}

/* The first matching day that is not before from_day, or CRON_NEVER. */
static int64_t first_day(const struct cron_line *line, int64_t from_day)
{
    struct mu_date d = mu_date_from_days(from_day);
    int64_t last_year = line->has_every_year ? d.year + SEARCH_YEARS : LAST_YEAR;
    for (; d.year <= last_year; d = (struct mu_date){d.year + 1, 1, 1}) {
        if (!line->has_every_year && !has_value(line, YEAR, d.year)) {
            continue;
        }
        for (; d.month <= 12; d.month++, d.day = 1) {
            d.day = has_value(line, MONTH, d.month)
                        ? first_bit(matching_days(line, d.year, d.month), d.day)
                        : -1;
            if (d.day > 0) {
                return mu_date_to_days(d);
            }
        }
    }
    return CRON_NEVER;
}

/* The first matching minute of a day that is not before `from`, or -1. */
static int first_minute(const struct cron_line *line, int from)
{
    int minute = first_bit(line->values[MINUTE][0], from % 60);
    if (has_value(line, HOUR, from / 60) && minute >= 0) {
        return from / 60 * 60 + minute;
    }
    int hour = first_bit(line->values[HOUR][0], from / 60 + 1);
    return hour < 0 ? -1 : hour * 60 + first_bit(line->values[MINUTE][0], 0);
}

int64_t cron_line_match(const struct cron_line *line, int64_t from_s)
{
    int64_t minutes = from_s < 0 ? 0 : (from_s + 59) / 60;
    int64_t today = minutes / 1440;
    int minute = first_minute(line, (int)(minutes % 1440));
    int64_t day = first_day(line, minute < 0 ? today + 1 : today);
    if (day == CRON_NEVER) {
        return CRON_NEVER;
    }
    return day * CRON_DAY_S +
           (day == today ? minute : first_minute(line, 0)) * INT64_C(60);
}

bool cron_line_follows_clock(const struct cron_line *line)
{
    return line->follows_clock;
}

bool cron_restricts_both_days(const struct cron_line *line)
{
    return !has_every_value(line, DAY) && !has_every_value(line, WEEKDAY);
}

/* Parsing. Each take_*() advances *p only if it returns true. */

static bool take_word(const char **p, const char *word)
{
    size_t len = strlen(word);
    if (strncasecmp(*p, word, len) != 0) {
        return false;
    }
    *p += len;
    return true;
}

static bool take_between(const char **p, int low, int high, int *out)
{
    const char *at = *p;
    int value = 0;
    for (; *at >= '0' && *at <= '9' && value <= high; at++) {
        value = value * 10 + (*at - '0');
    }
    if (at == *p || value < low || value > high) {
        return false;
    }
    *p = at;
    *out = value;
    return true;
}

static bool take_value(const char **p, const struct field_rule *rule, int *out)
{
    for (const char *name = rule->names; *name != '\0'; name += 3) {
        if (strncasecmp(*p, name, 3) == 0) {
            *p += 3;
            *out = rule->low + (int)(name - rule->names) / 3;
            return true;
        }
    }
    return take_between(p, rule->low, rule->high, out);
}

/* Read L, L-n, LW or nW. */
static bool parse_special_day(struct cron_line *line, const char *p)
{
    int n = 0;
    if (strcasecmp(p, "LW") == 0) {
        line->has_last_workday = true;
        return true;
    }
    if (take_word(&p, "L")) {
        if ((take_word(&p, "-") && !take_between(&p, 0, 30, &n)) || *p != '\0') {
            return false;
        }
        line->before_last |= 1u << n;
        return true;
    }
    if (!take_between(&p, 1, 31, &n) || strcasecmp(p, "W") != 0) {
        return false;
    }
    line->near_workdays |= 1u << n;
    return true;
}

/* Read dL or d#n. */
static bool parse_special_weekday(struct cron_line *line, const char *p)
{
    int weekday;
    int n = 0;
    if (!take_value(&p, &field_rules[WEEKDAY], &weekday) ||
        !(take_word(&p, "L") || (take_word(&p, "#") && take_between(&p, 1, 5, &n))) ||
        *p != '\0') {
        return false;
    }
    line->nth_weekdays[weekday % 7] |= (uint8_t)(1u << n);
    return true;
}

/* Read `*`, a or a-b, each with an optional step. */
static bool parse_range(struct cron_line *line, enum field f, const char *p)
{
    const struct field_rule *rule = &field_rules[f];
    int from = rule->low;
    int to = rule->high;
    int step = 1;
    if (take_word(&p, "*") || ((f == DAY || f == WEEKDAY) && take_word(&p, "?"))) {
        line->follows_clock |= f == HOUR;
        line->has_every_year |= f == YEAR && *p == '\0';
    } else if (!take_value(&p, rule, &from)) {
        return false;
    } else if (take_word(&p, "-")) {
        if (!take_value(&p, rule, &to)) {
            return false;
        }
    } else if (*p != '/') {
        to = from;
    }
    if ((take_word(&p, "/") && !take_between(&p, 1, rule->count, &step)) || *p != '\0' ||
        (f == YEAR && to < from)) {
        return false;
    }
    /* A range such as 22-2 or FRI-MON goes on at the field's lowest value. */
    for (int v = from; v <= (to < from ? to + rule->count : to); v += step) {
        int bit = (v - rule->low) % rule->count;
        line->values[f][bit / 64] |= UINT64_C(1) << (bit % 64);
    }
    return true;
}

static int
parse_field(struct cron_line *line, enum field f, char *text, struct mu_error *err)
{
    const struct field_rule *rule = &field_rules[f];
    for (char *item; (item = strsep(&text, ",")) != NULL;) {
        if (parse_range(line, f, item) || (f == DAY && parse_special_day(line, item)) ||
            (f == WEEKDAY && parse_special_weekday(line, item))) {
            continue;
        }
        if (strchr(item, '/') != NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "the cron line's %s cannot be '%.24s': use values from %d to "
                           "%d, and a step from 1 to %d",
                           rule->name, item, rule->low, rule->high, rule->count);
        }
        return mu_fail(err, MU_E_INVALID,
                       "the cron line's %s cannot be '%.24s': use *, %d to %d%s",
                       rule->name, item, rule->low, rule->high, rule->more);
    }
    return 0;
}

static int parse_fields(struct cron_line *line, const char *text, struct mu_error *err)
{
    mu_auto_free char *copy = mu_xstrdup(text);
    char *fields[FIELD_COUNT];
    unsigned count = 0;
    for (char *rest = copy, *word; (word = strsep(&rest, " ")) != NULL;) {
        if (*word != '\0' && count++ < FIELD_COUNT) {
            fields[count - 1] = word;
        }
    }
    if (count != YEAR && count != FIELD_COUNT) {
        return mu_fail(err, MU_E_INVALID,
                       "a cron line has five fields (minute, hour, day of the month, "
                       "month, day of the week) and may have a year, but '%.60s' has %u",
                       text, count);
    }
    line->has_every_year = count == YEAR;
    for (unsigned f = 0; f < count; f++) {
        int status = parse_field(line, (enum field)f, fields[f], err);
        if (status < 0) {
            return status;
        }
    }
    return 0;
}

/* Turn white space into blanks, and refuse what a message could not quote. */
static int clean_text(char *text, struct mu_error *err)
{
    if (strlen(text) > CRON_TEXT_MAX) {
        return mu_fail(err, MU_E_INVALID, "a cron line has at most %u characters",
                       CRON_TEXT_MAX);
    }
    size_t len = 0;
    for (size_t i = 0; text[i] != '\0'; i++) {
        if (strchr(" \t\r\n", text[i]) != NULL) {
            text[i] = ' ';
        } else if (text[i] < '!' || text[i] > '~') {
            return mu_fail(err, MU_E_INVALID,
                           "the cron line's character %zu is not printable ASCII", i + 1);
        } else {
            len = i + 1;
        }
    }
    text[len] = '\0';
    return 0;
}

int cron_parse(const char *text, struct cron_line **out, struct mu_error *err)
{
    mu_auto_free char *copy = mu_xstrndup(text, CRON_TEXT_MAX + 1);
    int status = clean_text(copy, err);
    if (status < 0) {
        return status;
    }
    text = copy + strspn(copy, " ");
    for (size_t i = 0; i < MU_COUNT_OF(short_forms); i++) {
        if (strcasecmp(text, short_forms[i].name) == 0) {
            text = short_forms[i].line;
        }
    }
    if (*text == '@') {
        return mu_fail(err, MU_E_INVALID,
                       "'%.24s' is not a cron line: use @hourly, @daily, @weekly, "
                       "@monthly, @yearly or five fields",
                       text);
    }
    struct cron_line line = {0};
    status = parse_fields(&line, text, err);
    if (status < 0) {
        return status;
    }
    if (first_day(&line, 0) == CRON_NEVER) {
        return mu_fail(
            err, MU_E_INVALID, "the date of the cron line '%.60s' never comes: %s", text,
            cron_restricts_both_days(&line)
                ? "the day of the month and the day of the week must both match"
                : "its months have no such day");
    }
    *out = mu_xmemdup(&line, sizeof(line));
    return 0;
}

void cron_line_destroy(struct cron_line *line)
{
    free(line);
}
