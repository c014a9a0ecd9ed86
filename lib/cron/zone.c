#include "cron/zone.h"

#include "base/alloc.h"
#include "base/calendar.h"

#define TZIF_HEADER_SIZE 44u
#define TZIF_TYPE_SIZE 6u
#define TZIF_FOOTER_MAX 128u

/* Looking up */

static int64_t yearly_local_s(const struct cron_yearly *y, int64_t year)
{
    int64_t days =
        mu_date_to_days((struct mu_date){year, y->form == 'M' ? y->month : 1, 1});
    if (y->form == 'M') {
        int day = (y->day - mu_weekday(days) + 7) % 7 + (y->week - 1) * 7;
        /* The week 5 means the last one. */
        days += day < mu_days_in_month(year, y->month) ? day : day - 7;
    } else if (y->form == 'J') {
        /* This form never counts 29 February. */
        days += y->day >= 60 && mu_days_in_month(year, 2) == 29 ? y->day : y->day - 1;
    } else {
        days += y->day;
    }
    return days * 86400 + y->time_s;
}

static struct cron_span span_by_rule(const struct cron_zone *zone, int64_t at_s)
{
    struct cron_span span = {zone->standard_offset_s, INT64_MAX};
    if (!zone->has_summer) {
        return span;
    }
    int64_t latest_s = INT64_MIN;
    int64_t this_year = mu_date_from_days(at_s / 86400).year;
    /* The time of a rule can be a week, and can move a change into another year. */
    for (int64_t year = this_year - 2; year <= this_year + 2; year++) {
        const struct cron_change changes[] = {
            {yearly_local_s(&zone->summer_start, year) - zone->standard_offset_s,
             zone->summer_offset_s},
            {yearly_local_s(&zone->summer_end, year) - zone->summer_offset_s,
             zone->standard_offset_s},
        };
        for (const struct cron_change *c = changes; c < changes + 2; c++) {
            /* If summer time lasts all year, it ends and starts at the same moment. The
             * later year wins. */
            if (c->at_s <= at_s && c->at_s >= latest_s) {
                latest_s = c->at_s;
                span.offset_s = c->offset_s;
            } else if (c->at_s > at_s && c->at_s < span.end_s) {
                span.end_s = c->at_s;
            }
        }
    }
    return span;
}

struct cron_span cron_zone_span(const struct cron_zone *zone, int64_t at_s)
{
    size_t passed = 0;
    for (size_t end = zone->change_count; passed < end;) {
        size_t middle = passed + (end - passed) / 2;
        if (zone->changes[middle].at_s <= at_s) {
            passed = middle + 1;
        } else {
            end = middle;
        }
    }
    if (passed == zone->change_count && zone->has_rule) {
        return span_by_rule(zone, at_s);
    }
    return (struct cron_span){
        passed == 0 ? zone->first_offset_s : zone->changes[passed - 1].offset_s,
        passed == zone->change_count ? INT64_MAX : zone->changes[passed].at_s,
    };
}

int32_t cron_zone_offset_s(const struct cron_zone *zone, int64_t at_ms)
{
    return cron_zone_span(zone, at_ms / 1000 - (at_ms % 1000 < 0 ? 1 : 0)).offset_s;
}

/* The footer's rule, such as CET-1CEST,M3.5.0,M10.5.0/3 (RFC 8536, section 3.3) */

static bool rule_char(const char **p, char c)
{
    bool is_there = **p == c;
    *p += is_there ? 1 : 0;
    return is_there;
}

static bool rule_number(const char **p, int low, int high, int *out)
{
    const char *start = *p;
    for (*out = 0; **p >= '0' && **p <= '9' && *out <= high; (*p)++) {
        *out = *out * 10 + (**p - '0');
    }
    return *p != start && *out >= low && *out <= high;
}

static bool rule_name(const char **p)
{
    if (rule_char(p, '<')) {
        *p += strcspn(*p, ">");
        return rule_char(p, '>');
    }
    size_t len = strspn(*p, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");
    *p += len;
    return len > 0;
}

/* Read [+-]h[:mm[:ss]]. */
static bool rule_time(const char **p, int max_hours, int32_t *out_s)
{
    bool is_negative = !rule_char(p, '+') && rule_char(p, '-');
    int hours;
    int minutes = 0;
    int seconds = 0;
    if (!rule_number(p, 0, max_hours, &hours) ||
        (rule_char(p, ':') && !rule_number(p, 0, 59, &minutes)) ||
        (rule_char(p, ':') && !rule_number(p, 0, 59, &seconds))) {
        return false;
    }
    *out_s = (hours * 3600 + minutes * 60 + seconds) * (is_negative ? -1 : 1);
    return true;
}

static bool rule_offset(const char **p, int32_t *out_s)
{
    int32_t west_s;
    if (!rule_time(p, 24, &west_s)) {
        return false;
    }
    *out_s = -west_s;
    return true;
}

static bool rule_yearly(const char **p, struct cron_yearly *y)
{
    bool is_valid = rule_char(p, ',');
    if (rule_char(p, 'M')) {
        y->form = 'M';
        is_valid = is_valid && rule_number(p, 1, 12, &y->month) && rule_char(p, '.') &&
                   rule_number(p, 1, 5, &y->week) && rule_char(p, '.') &&
                   rule_number(p, 0, 6, &y->day);
    } else {
        y->form = rule_char(p, 'J') ? 'J' : 'D';
        is_valid = is_valid && rule_number(p, y->form == 'J' ? 1 : 0, 365, &y->day);
    }
    y->time_s = 2 * 3600;
    return is_valid && (!rule_char(p, '/') || rule_time(p, 167, &y->time_s));
}

static bool parse_rule(const char *p, struct cron_zone *zone)
{
    zone->has_rule = true;
    if (!rule_name(&p) || !rule_offset(&p, &zone->standard_offset_s)) {
        return false;
    }
    zone->has_summer = *p != '\0';
    zone->summer_offset_s = zone->standard_offset_s + 3600;
    return !zone->has_summer ||
           (rule_name(&p) && (*p == ',' || rule_offset(&p, &zone->summer_offset_s)) &&
            rule_yearly(&p, &zone->summer_start) && rule_yearly(&p, &zone->summer_end) &&
            *p == '\0');
}

static bool decode_footer(const uint8_t *data, size_t size, struct cron_zone *zone)
{
    const uint8_t *end =
        size >= 2 && data[0] == '\n' ? memchr(data + 1, '\n', size - 1) : NULL;
    if (end == NULL || (size_t)(end - data) > TZIF_FOOTER_MAX) {
        return false;
    }
    mu_auto_free char *rule =
        mu_xstrndup((const char *)data + 1, (size_t)(end - data) - 1);
    return *rule == '\0' || parse_rule(rule, zone);
}

/* The list of changes (RFC 8536, sections 3.1 and 3.2) */

struct tzif_block {
    const uint8_t *times, *indexes, *types;
    size_t time_size, time_count, type_count, leap_count;
    size_t size; /* with the header */
};

static uint32_t tzif_u32(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static bool
find_block(const uint8_t *data, size_t size, size_t time_size, struct tzif_block *out)
{
    if (size < TZIF_HEADER_SIZE || memcmp(data, "TZif", 4) != 0) {
        return false;
    }
    uint64_t leaps = tzif_u32(data + 28);
    uint64_t times = tzif_u32(data + 32);
    uint64_t types = tzif_u32(data + 36);
    /* The three other counts are those of lists of bytes. */
    uint64_t total = TZIF_HEADER_SIZE + leaps * (time_size + 4) +
                     times * (time_size + 1) + types * TZIF_TYPE_SIZE +
                     tzif_u32(data + 20) + tzif_u32(data + 24) + tzif_u32(data + 40);
    if (total > size) {
        return false;
    }
    *out = (struct tzif_block){
        .times = data + TZIF_HEADER_SIZE,
        .indexes = data + TZIF_HEADER_SIZE + times * time_size,
        .types = data + TZIF_HEADER_SIZE + times * (time_size + 1),
        .time_size = time_size,
        .time_count = (size_t)times,
        .type_count = (size_t)types,
        .leap_count = (size_t)leaps,
        .size = (size_t)total,
    };
    return true;
}

static bool decode_offset(const struct tzif_block *b, size_t type, int32_t *out_s)
{
    if (type >= b->type_count) {
        return false;
    }
    *out_s = (int32_t)tzif_u32(b->types + type * TZIF_TYPE_SIZE);
    return *out_s >= -CRON_OFFSET_MAX_S && *out_s <= CRON_OFFSET_MAX_S;
}

static bool decode_changes(const struct tzif_block *b, struct cron_zone *zone)
{
    zone->changes = mu_xcalloc(b->time_count, sizeof(*zone->changes));
    zone->change_count = b->time_count;
    for (size_t i = 0; i < b->time_count; i++) {
        const uint8_t *p = b->times + i * b->time_size;
        struct cron_change *c = &zone->changes[i];
        c->at_s = b->time_size == 4
                      ? (int32_t)tzif_u32(p)
                      : (int64_t)((uint64_t)tzif_u32(p) << 32 | tzif_u32(p + 4));
        if (!decode_offset(b, b->indexes[i], &c->offset_s) ||
            (i > 0 && c->at_s <= c[-1].at_s)) {
            return false;
        }
    }
    return decode_offset(b, 0, &zone->first_offset_s);
}

int cron_zone_decode(const uint8_t *data,
                     size_t size,
                     struct cron_zone *out,
                     struct mu_error *err)
{
    struct tzif_block b = {0};
    struct cron_zone zone = {0};
    bool is_valid = find_block(data, size, 4, &b);
    /* Since version 2, a block with times of 64 bits and the footer follow. */
    if (is_valid && data[4] != 0) {
        data += b.size;
        size -= b.size;
        is_valid = find_block(data, size, 8, &b) &&
                   decode_footer(data + b.size, size - b.size, &zone);
    }
    if (is_valid && b.leap_count > 0) {
        return mu_fail(err, MU_E_INVALID,
                       "it counts leap seconds, and the system's clock does not");
    }
    if (!is_valid || !decode_changes(&b, &zone)) {
        cron_zone_release(&zone);
        return mu_fail(err, MU_E_INVALID, "its file is not a valid TZif file");
    }
    *out = zone;
    return 0;
}

void cron_zone_release(struct cron_zone *zone)
{
    free(zone->changes);
    *zone = (struct cron_zone){0};
}
