/* See flags_help.h. */
#include "flags/flags_help.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "flags/flags.h"

#define INDENT 26u
#define WIDTH 80u

/* The placeholder for the value, such as N in --port=N. It is NULL for a boolean. */
static const char *value_name(const struct mu_flag *flag)
{
    if (flag->value_name != NULL) {
        return flag->value_name;
    }
    switch ((enum mu_flag_type)flag->type) {
    case MU_FLAG_STRING:
        return "TEXT";
    case MU_FLAG_BOOL:
        return NULL;
    case MU_FLAG_INT:
        return "N";
    case MU_FLAG_BYTES:
        return "BYTES";
    case MU_FLAG_DURATION:
        return "DURATION";
    case MU_FLAG_LIST:
        return "A,B,...";
    }
    return "VALUE";
}

/* "--port=N", "--[no-]hostname_lookup" */
static void put_usage(struct mu_buf *out, const struct flags_shown *shown)
{
    const char *value = value_name(shown->flag);
    if (value == NULL) {
        (void)mu_buf_printf(out, "--[no-]%s", shown->full_name);
    } else {
        (void)mu_buf_printf(out, "--%s=%s", shown->full_name, value);
    }
}

/* Print the remarks that follow the help text, such as "(default: 5050)". */
static void put_notes(struct mu_buf *out, const struct mu_flag *flag)
{
    if ((flag->bits & MU_FLAG_REQUIRED) != 0) {
        (void)mu_buf_puts(out, " (required)");
    }
    if ((flag->bits & MU_FLAG_REPEATABLE) != 0) {
        (void)mu_buf_puts(out, " (can be repeated)");
    }
    if ((flag->bits & MU_FLAG_DEPRECATED) != 0) {
        (void)mu_buf_puts(out, " (deprecated)");
    }
    /* The help must not show a secret. */
    if (flag->default_text != NULL && (flag->bits & MU_FLAG_SECRET) == 0) {
        (void)mu_buf_printf(out, " (default: %s)", flag->default_text);
    }
}

/* Print text from `column` on. Lines have at most WIDTH columns, and all but the first
 * are indented. */
static void put_wrapped(struct mu_buf *out, const char *text, size_t column)
{
    for (const char *p = text; *p != '\0';) {
        size_t len = strcspn(p, " ");
        /* A word that is longer than a line stays whole. */
        if (column > INDENT && column + 1 + len > WIDTH) {
            (void)mu_buf_printf(out, "\n%*s", (int)INDENT, "");
            column = INDENT;
        } else if (column > INDENT) {
            (void)mu_buf_putc(out, ' ');
            column++;
        }
        (void)mu_buf_append(out, p, len);
        column += len;
        p += len;
        while (*p == ' ') {
            p++;
        }
    }
    (void)mu_buf_putc(out, '\n');
}

static void put_text_flag(void *arg, const struct flags_shown *shown)
{
    struct mu_buf *out = arg;
    MU_AUTO_BUF(text, 16384);
    put_usage(&text, shown);
    size_t usage_len = text.len;
    (void)mu_buf_printf(out, "  %s", mu_buf_str(&text));
    /* The help text begins on the next line if the usage is too long. */
    if (usage_len + 3 > INDENT) {
        (void)mu_buf_printf(out, "\n%*s", (int)INDENT, "");
    } else {
        (void)mu_buf_printf(out, "%*s", (int)(INDENT - usage_len - 2), "");
    }
    mu_buf_clear(&text);
    (void)mu_buf_puts(&text, shown->flag->help);
    put_notes(&text, shown->flag);
    put_wrapped(out, mu_buf_str(&text), INDENT);
}

void flags_help_text(const struct flags *f, struct mu_buf *out)
{
    for (size_t i = 0; i < flags_table_count(f); i++) {
        const struct flags_table *t = flags_table_get(f, i);
        (void)mu_buf_printf(out, "\n%s:\n", t->title);
        size_t before = out->len;
        flags_table_each(f, i, put_text_flag, out);
        if (out->len == before) {
            (void)mu_buf_puts(out, "  no flags\n");
        }
    }
}

/* Append text to a roff page. Backslashes, hyphens, and dots or quotes at the start of a
 * line are escaped. */
static void flags_help_roff(struct mu_buf *out, const char *text)
{
    bool at_start = true;
    for (const char *p = text; *p != '\0'; p++) {
        /* roff treats a line that begins with '.' or '\'' as a command. */
        if (at_start && (*p == '.' || *p == '\'')) {
            (void)mu_buf_puts(out, "\\&");
        }
        if (*p == '\\') {
            (void)mu_buf_puts(out, "\\e");
        } else if (*p == '-') {
            (void)mu_buf_puts(out, "\\-");
        } else {
            (void)mu_buf_putc(out, *p);
        }
        at_start = *p == '\n';
    }
}

static void put_man_flag(void *arg, const struct flags_shown *shown)
{
    struct mu_buf *out = arg;
    MU_AUTO_BUF(text, 16384);
    put_usage(&text, shown);
    (void)mu_buf_puts(out, ".TP\n.B ");
    flags_help_roff(out, mu_buf_str(&text));
    mu_buf_clear(&text);
    (void)mu_buf_puts(&text, shown->flag->help);
    put_notes(&text, shown->flag);
    (void)mu_buf_putc(out, '\n');
    flags_help_roff(out, mu_buf_str(&text));
    (void)mu_buf_putc(out, '\n');
}

void flags_help_man(const struct flags *f, struct mu_buf *out)
{
    for (size_t i = 0; i < flags_table_count(f); i++) {
        const struct flags_table *t = flags_table_get(f, i);
        size_t before = out->len;
        (void)mu_buf_puts(out, ".SS ");
        flags_help_roff(out, t->title);
        (void)mu_buf_putc(out, '\n');
        size_t head_end = out->len;
        flags_table_each(f, i, put_man_flag, out);
        if (out->len == head_end) {
            out->len = before; /* remove the heading of a section without flags */
            out->data[before] = '\0';
        }
    }
}
