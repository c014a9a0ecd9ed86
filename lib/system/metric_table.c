/* See metric_table.h. */
#include "system/metric_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

struct passing_metric {
    double value;
    size_t number; /* in the order of arrival */
    char name[];
};

double *metric_table_value(struct metric_table *t, const char *name)
{
    double *value = mu_omap_get(&t->lasting, name);
    if (value == NULL) {
        value = MU_NEW(double);
        (void)mu_omap_put(&t->lasting, name, value); /* the key is new */
    }
    return value;
}

void metric_table_pass(struct metric_table *t, const char *name, double value)
{
    size_t size = strlen(name) + 1;
    struct passing_metric *m = mu_arena_alloc(&t->passing.memory, sizeof(*m) + size);
    m->value = value;
    m->number = t->passing.all.count;
    memcpy(m->name, name, size);
    MU_VEC_PUSH(&t->passing.all, m);
}

static int by_name_and_newest_first(const void *left, const void *right)
{
    const struct passing_metric *a = *(struct passing_metric *const *)left;
    const struct passing_metric *b = *(struct passing_metric *const *)right;
    int order = strcmp(a->name, b->name);
    return order != 0 ? order : (a->number < b->number) - (a->number > b->number);
}

static void release_passing(struct passing_metrics *p)
{
    free(p->all.v);
    mu_arena_release(&p->memory);
}

void metric_table_list(struct metric_table *t, mu_metric_cb cb, void *arg)
{
    /* cb may change the table. */
    struct passing_metrics p = t->passing;
    t->passing = (struct passing_metrics){0};
    if (p.all.count > 1) {
        qsort(p.all.v, p.all.count, sizeof(struct passing_metric *),
              by_name_and_newest_first);
    }
    const struct mu_omap_entry *e = t->lasting.first;
    for (size_t i = 0; i < p.all.count; i++) {
        const struct passing_metric *m = p.all.v[i];
        for (; e != NULL && strcmp(e->key, m->name) <= 0; e = e->next) {
            if (strcmp(e->key, m->name) != 0) {
                cb(arg, e->key, *(const double *)e->value);
            }
        }
        if (i == 0 || strcmp(p.all.v[i - 1]->name, m->name) != 0) {
            cb(arg, m->name, m->value);
        }
    }
    for (; e != NULL; e = e->next) {
        cb(arg, e->key, *(const double *)e->value);
    }
    release_passing(&p);
}

void metric_table_release(struct metric_table *t)
{
    mu_omap_foreach (e, &t->lasting) {
        free(e->value);
    }
    mu_omap_release(&t->lasting);
    release_passing(&t->passing);
    *t = (struct metric_table){0};
}
