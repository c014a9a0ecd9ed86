/* See lines.h. The common beginning and end are skipped. Between them, a table holds the
 * length of the longest common subsequence for each pair of remainders. */
#include "definitions/changes/lines.h"

#include "definitions/changes/hiding.h"
#include "kit/alloc.h"

enum { SHOWN_LINES_MAX = 1000, SHOWN_LINE_BYTES = 1000 };

struct line {
    const char *text, *shown;
    size_t len; /* with its line break */
};
struct side {
    struct line *v;
    size_t count, cap;
    char *hidden;
};

static void split_side(const char *text, struct side *out)
{
    *out = (struct side){.hidden = mrt_text_hidden(text)};
    out->v = plug_grow(NULL, 0, &out->cap, sizeof(*out->v));
    for (const char *shown = out->hidden; *text != '\0';) {
        size_t len = strcspn(text, "\n");
        len += text[len] != '\0';
        out->v = plug_grow(out->v, out->count, &out->cap, sizeof(*out->v));
        out->v[out->count++] = (struct line){text, shown, len};
        text += len;
        shown += strcspn(shown, "\n");
        shown += *shown != '\0';
    }
}

static bool is_same_line(const struct line *a, const struct line *b)
{
    return a->len == b->len && memcmp(a->text, b->text, a->len) == 0;
}

/* Return the table, with rows of m + 1 cells. NULL: the budget does not suffice. */
static uint16_t *count_common(
    const struct line *a, size_t n, const struct line *b, size_t m, size_t *budget)
{
    size_t width = m + 1;
    if (n == 0 || m == 0 || (n + 1) * width > *budget) {
        return NULL;
    }
    *budget -= (n + 1) * width; /* a budget is far below 65,536 squared */
    uint16_t *common = plug_alloc_array((n + 1) * width, sizeof(*common));
    for (size_t i = n; i-- > 0;) {
        for (size_t k = m; k-- > 0;) {
            uint16_t *c = &common[i * width + k];
            *c = is_same_line(&a[i], &b[k]) ? (uint16_t)(c[width + 1] + 1)
                 : c[width] > c[1]          ? c[width]
                                            : c[1];
        }
    }
    return common;
}

/* Write one of ' ', '-' and '+' for each step that leads from a to b. */
static void find_edits(const struct line *a,
                       size_t n,
                       const struct line *b,
                       size_t m,
                       size_t *budget,
                       char *out)
{
    size_t width = m + 1;
    uint16_t *common = count_common(a, n, b, m, budget);
    for (size_t i = 0, k = 0; i < n || k < m; out++) {
        if (i == n || k == m || common == NULL) {
            *out = i < n ? '-' : '+';
        } else if (is_same_line(&a[i], &b[k])) {
            *out = ' ';
        } else {
            *out = common[(i + 1) * width + k] >= common[i * width + k + 1] ? '-' : '+';
        }
        i += *out != '+';
        k += *out != '-';
    }
    free(common);
}

static void add_formatted(struct mu_strings *out, char *text)
{
    mu_strings_add(out, text);
    free(text);
}

static void show_edits(const char *edits,
                       const struct side *a,
                       const struct side *b,
                       struct mu_strings *out)
{
    size_t i = 0, k = 0, left_out = 0;
    bool was_shown = false;
    for (const char *e = edits; *e != '\0'; e++) {
        bool is_shown =
            *e != ' ' || (e > edits && e[-1] != ' ') || (e[1] != ' ' && e[1] != '\0');
        if (is_shown && out->count >= SHOWN_LINES_MAX) {
            left_out++;
        } else if (is_shown) {
            const struct line *l = *e == '+' ? &b->v[k] : &a->v[i];
            size_t len = strcspn(l->shown, "\n");
            if (!was_shown) {
                add_formatted(out, plug_format("@@ -%zu +%zu @@", i + 1, k + 1));
            }
            add_formatted(
                out, plug_format("%c%.*s%s", *e,
                                 len > SHOWN_LINE_BYTES ? SHOWN_LINE_BYTES : (int)len,
                                 l->shown, len > SHOWN_LINE_BYTES ? "..." : ""));
            if (*e != ' ' && l->text[l->len - 1] != '\n') {
                mu_strings_add(out, "\\ no line break at the end");
            }
        }
        was_shown = is_shown;
        i += *e != '+';
        k += *e != '-';
    }
    if (left_out > 0) {
        add_formatted(out, plug_format("\\ and %zu more lines", left_out));
    }
}

void mrt_lines_compare(const char *before,
                       const char *after,
                       size_t *budget,
                       struct mu_strings *out)
{
    struct side a, b;
    split_side(before, &a);
    split_side(after, &b);
    size_t head = 0, tail = 0, both = a.count < b.count ? a.count : b.count;
    while (head < both && is_same_line(&a.v[head], &b.v[head])) {
        head++;
    }
    while (head + tail < both &&
           is_same_line(&a.v[a.count - 1 - tail], &b.v[b.count - 1 - tail])) {
        tail++;
    }
    char *edits = plug_alloc(a.count + b.count + 1);
    memset(edits, ' ', head);
    find_edits(a.v + head, a.count - head - tail, b.v + head, b.count - head - tail,
               budget, edits + head);
    memset(edits + strlen(edits), ' ', tail);
    show_edits(edits, &a, &b, out);
    free(edits);
    free(a.v);
    free(a.hidden);
    free(b.v);
    free(b.hidden);
}
