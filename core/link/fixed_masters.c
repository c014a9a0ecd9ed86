/* See fixed_masters.h. */
#include "link/fixed_masters.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/parse.h"
#include "kit/texts.h"
#include "link/link_client.h"
#include "link/link_http.h"

/* How long to try one master. That is enough time for the master to redirect the agent,
 * and for the leader to register the agent. */
#define NEXT_MS 2000u
/* The pauses between two questions, and the wait for an answer. */
enum { SEARCH_MS = 500, WATCH_MS = 1000, IDLE_MS = 3000, SILENCE_MS = 1500 };
#define PAUSE_MAX_MS 15000u

struct fixed_masters {
    const struct mu_host *host;
    struct link_client *link;
    char *list;
    fixed_masters_cb store;
    void *arg;
    struct mu_strings all, learned; /* `all` begins with the addresses of `list` */
    size_t at, asked_at;            /* in `all`: the link's turn and the question's */
    struct mu_timer *next, *pause;
    struct link_http *question; /* NULL: the list never changes */
    char *asked;
    size_t misses;   /* questions since the last answer that was worth staying for */
    char leader[64]; /* the id of the leader that the link has, or has had last */
    bool works;      /* a master has spoken on the current link */
    bool is_fresh;   /* `leader` may not be that master yet */
    bool is_named;   /* another master has named `asked` as the leader */
    bool is_untried; /* `leader` has not spoken on a link yet */
    bool is_held;    /* and it answers questions, so it is only busy */
};

static void add_new(struct mu_strings *to, const char *list)
{
    while (*(list += strspn(list, ",")) != '\0') {
        mu_auto_free char *one = mu_xstrndup(list, strcspn(list, ","));
        if (!plug_is_listed(to, one)) {
            mu_strings_add(to, one);
        }
        list += strlen(one);
    }
}

static void set_learned(struct fixed_masters *f, const char *learned)
{
    mu_strings_release(&f->all);
    mu_strings_release(&f->learned);
    add_new(&f->all, f->list);
    add_new(&f->all, learned);
    add_new(&f->learned, learned);
}

static void on_next(void *arg)
{
    struct fixed_masters *f = arg;
    f->next = NULL;
    if (!f->is_held) {
        link_client_set_master(f->link, f->all.v[++f->at % f->all.count]);
    }
}

struct fixed_masters *fixed_masters_create(const struct mu_host *host,
                                           struct link_client *link,
                                           const char *list)
{
    struct fixed_masters *f = MU_NEW(struct fixed_masters);
    *f = (struct fixed_masters){.host = host, .link = link, .list = mu_xstrdup(list)};
    set_learned(f, "");
    link_client_set_master(link, f->all.v[0]);
    return f;
}

/* ---- directions ---- */

static void on_answer(void *arg, int status, const char *text);

static void on_pause(void *arg)
{
    struct fixed_masters *f = arg;
    struct mu_buf request;
    f->pause = NULL;
    mu_buf_init(&request, (size_t)64 * 1024);
    plug_request_begin(&request, "GET", "/muster/directions", f->asked);
    plug_request_header(&request, "Authorization",
                        f->host->member_authorization(f->host));
    plug_request_end(&request, NULL, 0);
    if (link_http_send(f->question, f->asked, &request, SILENCE_MS, false, NULL) < 0) {
        on_answer(f, MU_E_UNAVAILABLE, "");
    }
}

/* NULL stands for the next address of the list. */
static void ask(struct fixed_masters *f, const char *address, uint64_t pause_ms)
{
    char *copy =
        mu_xstrdup(address != NULL ? address : f->all.v[++f->asked_at % f->all.count]);
    free(f->asked);
    f->asked = copy;
    host_timer_stop(f->host, &f->pause);
    f->pause = f->host->timer_start(f->host, pause_ms, on_pause, f);
}

/* The address of a cluster's only master is no news. */
static void learn(struct fixed_masters *f, const char *learned)
{
    struct mu_strings got = {0};
    add_new(&got, learned);
    bool is_news = got.count != f->learned.count && got.count + f->learned.count > 1;
    for (size_t i = 0; i < got.count && f->learned.count > 0; i++) {
        is_news = is_news || !plug_is_listed(&f->learned, got.v[i]);
    }
    mu_strings_release(&got);
    if (is_news) {
        set_learned(f, learned);
        mu_auto_free char *text = mu_xasprintf("%s\n%s\n", f->list, learned);
        f->host->log(f->host, MU_INFO, "the masters have changed", "masters=%s", learned);
        f->store(f->arg, text);
    }
}

static void turn_to_leader(struct fixed_masters *f)
{
    if (f->works) { /* to a master that is silent, or to its former process */
        link_client_set_master(f->link, NULL);
    }
    f->is_untried = true;
    add_new(&f->all, f->asked);
    link_client_set_master(f->link, f->asked);
}

/* Another master means another TLS handshake. So each round without success lengthens the
 * pause, or thousands of agents would keep a master too busy to answer in time. */
static uint64_t pause_after(const struct fixed_masters *f, int status, uint64_t wished_ms)
{
    /* An older master has no such route. */
    bool is_idle = f->all.count == 1 || (status >= 400 && status < 500);
    uint64_t rounds = f->misses / f->all.count;
    uint64_t ms = (is_idle ? IDLE_MS : f->works ? WATCH_MS : SEARCH_MS) * (rounds + 1);
    if (status == -ETIMEDOUT && !is_idle && rounds == 0) {
        return 0;
    }
    /* An agent without a leader cannot wait for its turn. */
    ms = wished_ms > ms && (f->works || f->is_held) ? wished_ms : ms;
    return ms < PAUSE_MAX_MS ? ms : PAUSE_MAX_MS;
}

/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
static void on_answer(void *arg, int status, const char *text)
{
    struct fixed_masters *f = arg;
    char id[sizeof(f->leader)], where[300], list[1025], wish[8] = "";
    bool is_good = status == 200 && strchr(text, '\n') != NULL &&
                   sscanf(text, "%63s %299s %1024s %7s", id, where, list, wish) >= 3;
    bool leads = is_good && strcmp(where, "here") == 0;
    bool was_named = f->is_named;
    /* A master that the cluster has lost may come back with a leader of its own. */
    bool is_trusted = !f->works || was_named || f->learned.count == 0 ||
                      plug_is_listed(&f->learned, f->asked);
    bool is_new = is_good && is_trusted && !f->is_fresh && strcmp(id, f->leader) != 0;
    if ((is_good && f->is_fresh) || (is_new && leads)) {
        memcpy(f->leader, id, strlen(id) + 1);
        f->is_fresh = false;
    }
    bool is_ours = is_good && strcmp(id, f->leader) == 0;
    if (is_new && leads) {
        turn_to_leader(f);
    } else if (is_ours && f->works) {
        learn(f, list);
    }
    f->is_named = is_new && !leads;
    bool was_held = f->is_held;
    f->is_held = is_ours && leads && f->is_untried;
    /* The link has moved on if this leader was silent or stood by in between. */
    if (f->is_held && !was_held && !is_new) {
        turn_to_leader(f);
    }
    /* A standby has more time for questions than the leader. */
    bool stays =
        f->is_held || (is_ours && !f->is_untried && (!leads || f->all.count == 1));
    f->misses = f->is_held || (stays && f->works) ? 0 : f->misses + 1;
    uint64_t ms;
    uint64_t pause_ms =
        pause_after(f, status, mu_parse_u64(wish, &ms, NULL) < 0 ? 0 : ms);
    if (f->is_named) {
        ask(f, where, was_named ? pause_ms : 0);
    } else {
        ask(f, stays ? f->asked : NULL, pause_ms);
    }
}

void fixed_masters_learn(struct fixed_masters *f,
                         const char *text,
                         fixed_masters_cb store,
                         void *arg)
{
    static const struct link_http_events events = {.done = on_answer};
    size_t len = strlen(f->list);
    if (text != NULL && strncmp(text, f->list, len) == 0 && text[len] == '\n') {
        set_learned(f, text + len + 1);
        f->host->log(f->host, MU_INFO, "using the stored list of masters", "masters=%s",
                     text + len + 1);
    }
    f->store = store;
    f->arg = arg;
    f->question = link_http_create(f->host, &events, f);
    ask(f, f->all.v[0], 0);
}

/* ---- the link ---- */

bool fixed_masters_are_several(const struct fixed_masters *f)
{
    return f != NULL && f->all.count > 1;
}

void fixed_masters_link_down(struct fixed_masters *f)
{
    if (f != NULL) {
        if (f->pause != NULL && (f->works || f->is_held)) { /* the pause may be long */
            f->misses = 0;
            ask(f, f->asked, f->host->random(f->host) % SEARCH_MS);
        }
        f->works = f->is_fresh = false;
    }
    /* The link client retries within NEXT_MS. The first failure starts the timer, and
     * later failures do not restart the timer. */
    if (fixed_masters_are_several(f) && f->next == NULL) {
        f->next = f->host->timer_start(f->host, NEXT_MS, on_next, f);
    }
}

void fixed_masters_link_works(struct fixed_masters *f)
{
    if (f == NULL || f->works) {
        return;
    }
    host_timer_stop(f->host, &f->next);
    f->works = f->is_fresh = true;
    f->is_untried = f->is_held = f->is_named = false;
    if (f->question != NULL) {
        if (link_http_is_busy(f->question)) { /* its answer may be outdated */
            link_http_close(f->question);
        }
        f->misses = 0;
        ask(f, link_client_master(f->link), 0);
    }
}

void fixed_masters_destroy(struct fixed_masters *f)
{
    if (f == NULL) {
        return;
    }
    host_timer_stop(f->host, &f->next);
    host_timer_stop(f->host, &f->pause);
    if (f->question != NULL) {
        link_http_destroy(f->question);
    }
    mu_strings_release(&f->all);
    mu_strings_release(&f->learned);
    free(f->asked);
    free(f->list);
    free(f);
}
