/* See values.h. */
#include "cli/translate/values.h"

#include <ctype.h>
#include <math.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/parse.h"

/* Whole numbers up to this are exact in a double. */
#define AMOUNT_MAX 1e15

/* Read digits with a fraction, and move *s behind them. */
static bool take_amount(const char **s, double *out)
{
    size_t len = strspn(*s, "0123456789.");
    mu_auto_free char *digits = mu_xstrndup(*s, len);
    *s += len;
    return mu_parse_double(digits, out, NULL) == 0;
}

bool cmp_parse_bytes(const char *text, int64_t *out_bytes)
{
    static const char units[] = "kmgtp";
    double amount = -1;
    if (strcmp(text, "-1") != 0) {
        if (!take_amount(&text, &amount)) {
            return false;
        }
        text += *text == ' ';
        const char *unit =
            *text != '\0' ? strchr(units, tolower((unsigned char)*text)) : NULL;
        if (unit != NULL) {
            amount = ldexp(amount, 10 * (int)(unit - units + 1));
            text += strcasecmp(text + 1, "ib") == 0 ? 2 : 1;
        }
        if ((*text != '\0' && strcasecmp(text, "b") != 0) || amount > AMOUNT_MAX) {
            return false;
        }
    }
    *out_bytes = (int64_t)amount;
    return true;
}

bool cmp_parse_duration(const char *text, int64_t *out_ms)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"ns", 1e-6}, {"us", 1e-3}, {"µs", 1e-3},  {"ms", 1},     {"s", 1e3},
                 {"m", 6e4},   {"h", 3.6e6}, {"d", 8.64e7}, {"w", 6.048e8}};
    double sum_ms = 0;
    for (bool is_done = strcmp(text, "0") == 0; !is_done; is_done = *text == '\0') {
        double amount;
        size_t u = 0;
        if (!take_amount(&text, &amount)) {
            return false;
        }
        while (u < MU_COUNT_OF(units) && !cmp_begins(text, units[u].name)) {
            u++;
        }
        if (u == MU_COUNT_OF(units)) {
            return false;
        }
        sum_ms += amount * units[u].ms;
        text += strlen(units[u].name);
    }
    if (sum_ms > AMOUNT_MAX) {
        return false;
    }
    *out_ms = llround(sum_ms);
    return true;
}

bool cmp_parse_mode(const char *text, bool is_quoted, unsigned *out_mode)
{
    unsigned base = is_quoted || text[0] == '0' ? 8 : 10, mode = 0;
    text += cmp_begins(text, "0o") ? 2 : 0;
    for (const char *c = text; *c != '\0'; c++) {
        unsigned digit = (unsigned)(*c - '0');
        mode = mode * base + digit;
        if (digit >= base || mode > 07777) {
            return false;
        }
    }
    if (text[0] != '\0') {
        *out_mode = mode;
    }
    return text[0] != '\0';
}

bool cmp_parse_range(const char *text, struct cmp_range *out)
{
    const char *dash = strchr(text, '-');
    mu_auto_free char *start = mu_xstrndup(text, strcspn(text, "-"));
    uint64_t first, last;
    if (mu_parse_u64(start, &first, NULL) < 0 ||
        mu_parse_u64(dash != NULL ? dash + 1 : start, &last, NULL) < 0 || first > last ||
        last > UINT16_MAX) {
        return false;
    }
    *out = (struct cmp_range){(unsigned)first, (unsigned)last};
    return true;
}

/* Append the word at s, and return its end. Returns NULL if a quote stays open. */
static const char *take_word(const char *s, struct mu_buf *word)
{
    char quote = '\0';
    for (; *s != '\0' && (quote != '\0' || strchr(" \t\r\n;&|<>", *s) == NULL); s++) {
        if (*s == '\\' && quote != '\'') {
            if (*++s == '\0') {
                return NULL;
            }
            (void)mu_buf_putc(word, *s);
        } else if (quote == '\0' ? *s == '"' || *s == '\'' : *s == quote) {
            quote = (char)(quote == '\0' ? *s : '\0');
        } else {
            (void)mu_buf_putc(word, *s);
        }
    }
    return quote == '\0' ? s : NULL;
}

struct cmp_node *cmp_split_words(struct cmp_run *r, const struct cmp_node *line)
{
    struct cmp_node *list = cmp_new(r, CLI_NODE_LIST, line);
    MU_AUTO_BUF(word, CMP_TEXT_MAX);
    for (const char *s = line->text; *(s += strspn(s, " \t\r\n")) != '\0';) {
        /* Compose drops the rest of the line without a word. */
        if (strchr(";&|<>", *s) != NULL) {
            cmp_error(r, line,
                      "No shell runs '%s', so '%c' means nothing. Write sh -c '...', or "
                      "put the character in quotes.",
                      line->key, *s);
            break;
        }
        mu_buf_clear(&word);
        s = take_word(s, &word);
        if (s == NULL || list->count == CMP_MEMBERS_MAX) {
            cmp_error(r, line, "'%s' has %s.", line->key,
                      s == NULL ? "a quote that is not closed, or ends with a backslash"
                                : "more than 2000 words");
            break;
        }
        struct cmp_node *n = cmp_new(r, CLI_NODE_SCALAR, line);
        n->text = mu_arena_strdup(&r->arena, mu_buf_str(&word));
        cmp_append(list, n);
    }
    return list;
}

double cmp_number(const struct cmp_node *map, const char *path, double if_absent)
{
    double number;
    return mu_parse_double(cmp_text(map, path, ""), &number, NULL) == 0 ? number
                                                                        : if_absent;
}
