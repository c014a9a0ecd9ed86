/* See report.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <muster/error.h>

/* These two use the macros of cmocka, which report.h replaces. */
static void fail_in_cmocka(const char *text)
{
    fail_msg("%s", text);
}

static void skip_in_cmocka(void)
{
    skip();
}

#include "contract/report.h"

struct report *report;

static bool is_open(void)
{
    return report != NULL && report->outcome == OUTCOME_NONE;
}

void trace(const char *fmt, ...)
{
    if (is_open()) {
        char *line = report->calls[report->call_count++ % REPORT_CALLS];
        va_list ap;
        va_start(ap, fmt);
        vsnprintf(line, sizeof(report->calls[0]), fmt, ap);
        va_end(ap);
    }
}

static const char *name_of(int status)
{
    switch (status) {
#define NAME(name, code, text)                                                           \
    case code:                                                                           \
        return #name;
        MU_ERRORS(NAME)
    default:
        break;
    }
#if defined(__GLIBC__) && __GLIBC_MINOR__ >= 32
    return strerrorname_np(-status);
#else
    return NULL;
#endif
}

const char *status_text(intmax_t status, const char *text)
{
    static char texts[4][REPORT_TEXT / 2];
    static unsigned turn;
    char *out = texts[turn++ % 4];
    const char *name = status < 0 && status > INT32_MIN ? name_of((int)status) : NULL;
    int len = name == NULL
                  ? snprintf(out, sizeof(texts[0]), "%jd", status)
                  : snprintf(out, sizeof(texts[0]), "%s%s (%s)",
                             name[0] == 'E' ? "-" : "", name, mu_strerror((int)status));
    if (status < 0 && text != NULL) {
        snprintf(out + len, sizeof(texts[0]) - (size_t)len, ": %s", text);
    }
    return out;
}

void report_rule(const char *rule)
{
    if (is_open()) {
        snprintf(report->rule, sizeof(report->rule), "%s", rule);
    }
}

/* Only the first outcome counts, because the clean-up after it may fail too. */
_Noreturn static void end_test(enum outcome outcome, const char *text)
{
    if (is_open()) {
        snprintf(report->found, sizeof(report->found), "%s", text);
        report->outcome = outcome;
    }
    if (report != NULL) {
        report->end();
    } else if (outcome == OUTCOME_FAILED) {
        fail_in_cmocka(text);
    } else {
        skip_in_cmocka();
    }
    abort(); /* not reached */
}

void report_failure(const char *rule, const char *fmt, ...)
{
    char text[REPORT_TEXT];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    if (rule != NULL) {
        report_rule(rule);
    }
    end_test(OUTCOME_FAILED, text);
}

void report_skip(const char *gap)
{
    end_test(gap != NULL ? OUTCOME_UNTESTED : OUTCOME_SKIPPED, gap != NULL ? gap : "");
}

void report_unclaimed(const char *ability)
{
    end_test(OUTCOME_UNCLAIMED, ability);
}

void report_numbers(const char *what, intmax_t is, intmax_t wanted)
{
    require(is == wanted, "`%s` is %s, but must be %s.", what, status_text(is, NULL),
            status_text(wanted, NULL));
}

void report_bytes(const char *what, const void *is, const void *wanted, size_t len)
{
    const unsigned char *a = is, *b = wanted;
    for (size_t i = 0; i < len; i++) {
        require(a[i] == b[i], "Byte %zu of `%s` is 0x%02x, but must be 0x%02x.", i, what,
                a[i], b[i]);
    }
}

void report_texts(const char *what, const char *is, const char *wanted)
{
    require(is != NULL, "`%s` is NULL, but must be \"%.200s\".", what, wanted);
    require(strcmp(is, wanted) == 0, "`%s` is \"%.200s\", but must be \"%.200s\".", what,
            is, wanted);
}
