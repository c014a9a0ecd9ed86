/* See prometheus.h. */
#include "views/prometheus.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "kit/alloc.h"
#include "views/metric_help.h"
#include "views/metric_name.h"

#define SAMPLE_MAX 2048 /* bytes for a sample's name, and again for its labels */
#define METRICS_AT_ONCE 16
#define VALUES_MAX ((size_t)1024 * 1024 * 1024) /* bytes */

static void write_name(struct mu_buf *out, const char *name)
{
    for (const char *p = name; *p != '\0'; p++) {
        bool plain = (*p >= 'a' && *p <= 'z') || (*p >= 'A' && *p <= 'Z') ||
                     (*p >= '0' && *p <= '9' && p > name);
        (void)mu_buf_putc(out, plain ? *p : '_');
    }
}

static void write_value(struct mu_buf *out, double value)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    (void)mu_buf_putc(out, ' ');
    mu_jw_double(&w, value);
    (void)mu_buf_putc(out, '\n');
}

static void write_label(struct mu_buf *out, const struct plug_prom_label *label)
{
    (void)mu_buf_printf(out, "%s=\"", label->name);
    for (const char *p = label->value; *p != '\0'; p++) {
        if (*p == '\n') {
            (void)mu_buf_puts(out, "\\n");
            continue;
        }
        if (*p == '"' || *p == '\\') {
            (void)mu_buf_putc(out, '\\');
        }
        (void)mu_buf_putc(out, *p);
    }
    (void)mu_buf_putc(out, '"');
}

/* ---- the host's metrics ---- */

/* `source` is the metric's name in the host, or the pattern of that name. */
static void describe(struct mu_buf *out, const char *name, const char *source)
{
    const char *help = plug_metric_help(source);
    if (help != NULL) {
        (void)mu_buf_puts(out, "# HELP ");
        write_name(out, name);
        (void)mu_buf_printf(out, " %s\n", help);
    }
    (void)mu_buf_puts(out, "# TYPE ");
    write_name(out, name);
    (void)mu_buf_printf(out, " %s\n", plug_metric_type(source));
}

/* A metric whose name has parts that become labels. */
struct sample {
    char *name, *labels; /* "master_frameworks_calls", "{framework=..." */
    double value;
    const char *pattern;
};
struct plug_prom {
    /* For each metric: the bytes of its value, its name and a NUL. */
    struct mu_buf values;
    size_t at; /* the next metric in `values` */
    /* A binary heap, which sorts the samples a little at a time. */
    struct sample *v;
    size_t count, cap;
    char *last_name; /* of the sample that was written last; NULL: none */
};

static bool is_before(const struct sample *x, const struct sample *y)
{
    int order = strcmp(x->name, y->name);
    return (order != 0 ? order : strcmp(x->labels, y->labels)) < 0;
}

static void push_sample(struct plug_prom *p, struct sample one)
{
    p->v = plug_grow(p->v, p->count, &p->cap, sizeof(*p->v));
    size_t i = p->count++;
    for (; i > 0 && is_before(&one, &p->v[(i - 1) / 2]); i = (i - 1) / 2) {
        p->v[i] = p->v[(i - 1) / 2];
    }
    p->v[i] = one;
}

static struct sample take_first_sample(struct plug_prom *p)
{
    const struct sample first = p->v[0], last = p->v[--p->count];
    size_t i = 0;
    for (size_t child = 1; child < p->count; child = 2 * i + 1) {
        child += child + 1 < p->count && is_before(&p->v[child + 1], &p->v[child]);
        if (!is_before(&p->v[child], &last)) {
            break;
        }
        p->v[i] = p->v[child];
        i = child;
    }
    p->v[i] = last;
    return first;
}

/* Write the fixed parts of the pattern. If its last part is a label, append "by_LABEL",
 * because the name without this suffix belongs to the metric that holds the total. */
static void write_pattern(struct mu_buf *out, const char *pattern)
{
    const char *p = pattern;
    while (*p != '\0') {
        if (*p != '{') {
            (void)mu_buf_putc(out, *p == '/' ? '_' : *p);
            p++;
            continue;
        }
        const char *end = strchr(p, '}');
        if (end[1] == '\0') {
            (void)mu_buf_puts(out, "by_");
            (void)mu_buf_append(out, p + 1, (size_t)(end - p - 1));
            return;
        }
        p = end + 2; /* the slash before the part stays */
    }
}

static void
add_sample(struct plug_prom *p, const struct plug_metric_name *n, double value)
{
    struct mu_buf name, labels;
    mu_buf_init(&name, SAMPLE_MAX);
    mu_buf_init(&labels, SAMPLE_MAX);
    write_pattern(&name, n->pattern);
    for (size_t i = 0; i < n->count; i++) {
        const struct plug_metric_part *part = &n->parts[i];
        char key[32], text[SAMPLE_MAX];
        (void)snprintf(key, sizeof(key), "%.*s", (int)part->key_len, part->key);
        (void)snprintf(text, sizeof(text), "%.*s", (int)part->len, part->value);
        (void)mu_buf_putc(&labels, i == 0 ? '{' : ',');
        write_label(&labels, &(struct plug_prom_label){key, text});
    }
    (void)mu_buf_putc(&labels, '}');
    push_sample(p, (struct sample){plug_strdup(mu_buf_str(&name)),
                                   plug_strdup(mu_buf_str(&labels)), value, n->pattern});
    mu_buf_release(&name);
    mu_buf_release(&labels);
}

static void keep_metric(void *arg, const char *name, double value)
{
    struct plug_prom *p = arg;
    (void)mu_buf_append(&p->values, &value, sizeof(value));
    (void)mu_buf_append(&p->values, name, strlen(name) + 1);
}

/* A metric without labels is written at once. The others follow when all are sorted. */
static void read_metric(struct plug_prom *p, struct mu_buf *out)
{
    struct plug_metric_name parsed;
    double value;
    const char *name = p->values.data + p->at + sizeof(value);
    memcpy(&value, p->values.data + p->at, sizeof(value));
    p->at += sizeof(value) + strlen(name) + 1;
    if (plug_metric_parse(name, &parsed)) {
        add_sample(p, &parsed, value);
        return;
    }
    describe(out, name, name);
    write_name(out, name);
    write_value(out, value);
}

static void write_first_sample(struct plug_prom *p, struct mu_buf *out)
{
    const struct sample one = take_first_sample(p);
    if (p->last_name == NULL || strcmp(p->last_name, one.name) != 0) {
        describe(out, one.name, one.pattern);
    }
    (void)mu_buf_puts(out, one.name);
    (void)mu_buf_puts(out, one.labels);
    write_value(out, one.value);
    free(p->last_name);
    p->last_name = one.name;
    free(one.labels);
}

struct plug_prom *plug_prom_open(const struct plug_viewer *v)
{
    struct plug_prom *p = PLUG_NEW(struct plug_prom);
    mu_buf_init(&p->values, VALUES_MAX);
    plug_view_metrics(v, keep_metric, p);
    return p;
}

bool plug_prom_write(struct plug_prom *p, struct mu_buf *out)
{
    if (!mu_buf_ok(&p->values)) {
        out->overflow = true;
        return false;
    }
    for (size_t i = 0; i < METRICS_AT_ONCE; i++) {
        if (p->at < p->values.len) {
            read_metric(p, out);
        } else if (p->count > 0) {
            write_first_sample(p, out);
        } else {
            return false;
        }
    }
    return true;
}

void plug_prom_close(struct plug_prom *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        free(p->v[i].name);
        free(p->v[i].labels);
    }
    free(p->v);
    free(p->last_name);
    mu_buf_release(&p->values);
    free(p);
}

void plug_prom_host(struct mu_buf *out, const struct plug_viewer *v)
{
    struct plug_prom *p = plug_prom_open(v);
    while (plug_prom_write(p, out)) {
    }
    plug_prom_close(p);
}

/* ---- other metrics ---- */

void plug_prom_gauge(struct mu_buf *out, const char *name, const char *help)
{
    (void)mu_buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
}

void plug_prom_sample(struct mu_buf *out,
                      const char *name,
                      const struct plug_prom_label *labels,
                      size_t count,
                      double value)
{
    (void)mu_buf_puts(out, name);
    for (size_t i = 0; i < count; i++) {
        (void)mu_buf_putc(out, i == 0 ? '{' : ',');
        write_label(out, &labels[i]);
    }
    if (count > 0) {
        (void)mu_buf_putc(out, '}');
    }
    write_value(out, value);
}

void plug_prom_reply(const struct mu_host *host,
                     struct mu_http_exchange *x,
                     const struct mu_buf *metrics)
{
    static const struct mu_http_header headers[] = {
        {"Content-Type", PLUG_PROMETHEUS_TYPE}};
    /* Never send a truncated list. With half of the metrics missing, the cluster would
     * seem to have lost half of its objects. */
    if (mu_buf_ok(metrics)) {
        host->http_reply(x, 200, headers, 1, mu_buf_str(metrics), metrics->len);
    } else {
        host->http_reply(x, 500, NULL, 0, NULL, 0);
    }
}
