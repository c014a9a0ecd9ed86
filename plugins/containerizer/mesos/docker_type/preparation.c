#include "preparation.h"

#include "kit/alloc.h"
#include "settings.h"

enum { CLIENT_PATIENCE_MS = 60000 };

struct nat_preparation {
    struct nat_container *c;
    nat_prepared_cb cb;
    struct mu_timer *timer;
};

static void finish_preparation(struct nat_preparation *p, int code, const char *text)
{
    struct nat_container *c = p->c;
    nat_prepared_cb cb = p->cb;
    c->preparation = NULL;
    free(p);
    cb(c, code, text);
}

static void on_preparation_due(void *arg)
{
    struct nat_preparation *p = arg;
    if (p->c->docker->description->waits_for_client && p->c->client == NULL) {
        finish_preparation(p, MU_E_UNAVAILABLE, NAT_NO_CLIENT);
    } else {
        finish_preparation(p, 0, "");
    }
}

static void wait_for_client(struct nat_preparation *p)
{
    const struct nat_container *c = p->c;
    const struct mu_host *h = c->n->host;
    bool may_come = c->docker->description->waits_for_client && c->client_calls == NULL;
    h->timer_cancel(h, p->timer);
    p->timer =
        h->timer_start(h, may_come ? CLIENT_PATIENCE_MS : 0, on_preparation_due, p);
}

void nat_preparation_begin(struct nat_container *c, nat_prepared_cb cb)
{
    struct nat_preparation *p = PLUG_NEW(struct nat_preparation);
    *p = (struct nat_preparation){.c = c, .cb = cb};
    c->preparation = p;
    wait_for_client(p);
}

void nat_preparation_on_client(struct nat_container *c)
{
    if (c->preparation != NULL) {
        wait_for_client(c->preparation);
    }
}

void nat_preparation_cancel(struct nat_container *c)
{
    struct nat_preparation *p = mu_steal(&c->preparation);
    if (p != NULL) {
        c->n->host->timer_cancel(c->n->host, p->timer);
        free(p);
    }
}
