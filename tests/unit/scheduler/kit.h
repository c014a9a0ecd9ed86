/* Helpers of the scheduler's tests: cmocka with the headers that it needs, and short
 * functions that make apps. */
#ifndef TEST_SCHEDULER_KIT_H
#define TEST_SCHEDULER_KIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <muster/app.h>

#include "apps/compose/conventions.h"
#include "apps/compose/derive.h"
#include "base/alloc.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* An app with command "sleep 1000", 0.1 cpus and 32 MB. The test may change it. */
static inline struct mu_app *make_app(const char *id, uint32_t instances)
{
    struct mu_app *a = mu_app_create();
    a->id = mu_xstrdup(id);
    a->cmd = mu_xstrdup("sleep 1000");
    a->instances = instances;
    a->cpus_milli = 100;
    a->mem_milli = 32000;
    return a;
}

/* As the leader stores the Compose service of a released client. */
static inline void make_service(struct mu_app *a)
{
    mu_pairs_add(&a->labels, PLUG_LABEL_PORT_VARIABLES, "false");
    mu_app_set_compose(a, plug_compose_derive(a, NULL));
}

static inline void set_text(char **member, const char *text)
{
    free(*member);
    *member = mu_xstrdup(text);
}

static inline struct mu_constraint *
add_constraint(struct mu_app *a, const char *field, uint32_t op, const char *value)
{
    struct mu_constraint *c = mu_app_add_constraint(a);
    c->field = mu_xstrdup(field);
    c->op = op;
    c->value = mu_xstrdup(value);
    return c;
}

#endif
