/* See fixed_masters.h. */
#include "link/fixed_masters.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "link/link_client.h"

/* How long to try one master. That is enough time for the master to redirect the agent,
 * and for the leader to register the agent. */
#define NEXT_MS 2000u

struct fixed_masters {
    const struct mu_host *host;
    struct link_client *link;
    char *list;
    size_t at; /* the offset of the current address in `list` */
    struct mu_timer *next;
};

static void name_current(struct fixed_masters *f)
{
    const char *at = f->list + f->at;
    mu_auto_free char *master = mu_xstrndup(at, strcspn(at, ","));
    link_client_set_master(f->link, master);
}

static void on_next(void *arg)
{
    struct fixed_masters *f = arg;
    f->next = NULL;
    f->at += strcspn(f->list + f->at, ",");
    f->at = f->list[f->at] == ',' ? f->at + 1 : 0;
    name_current(f);
}

struct fixed_masters *fixed_masters_create(const struct mu_host *host,
                                           struct link_client *link,
                                           const char *list)
{
    struct fixed_masters *f = MU_NEW(struct fixed_masters);
    *f = (struct fixed_masters){.host = host, .link = link, .list = mu_xstrdup(list)};
    name_current(f);
    return f;
}

bool fixed_masters_are_several(const struct fixed_masters *f)
{
    return f != NULL && strchr(f->list, ',') != NULL;
}

void fixed_masters_link_down(struct fixed_masters *f)
{
    /* The link client retries within NEXT_MS. The first failure starts the timer, and
     * later failures do not restart the timer. */
    if (fixed_masters_are_several(f) && f->next == NULL) {
        f->next = f->host->timer_start(f->host, NEXT_MS, on_next, f);
    }
}

void fixed_masters_link_works(struct fixed_masters *f)
{
    if (f != NULL) {
        host_timer_stop(f->host, &f->next);
    }
}

void fixed_masters_destroy(struct fixed_masters *f)
{
    if (f != NULL) {
        fixed_masters_link_works(f);
        free(f->list);
        free(f);
    }
}
