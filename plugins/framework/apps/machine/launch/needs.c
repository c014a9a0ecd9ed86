/* See needs.h. The need counts an offer once for all its apps. So while an entry belongs
 * to a need, the entry's counts are relative to the need's counts: joining subtracts the
 * need's counts, and leaving adds them. The unsigned numbers may wrap around in between,
 * which does no harm. */
#include "machine/launch/needs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "launch/matcher.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/roles.h"

#define KEY_MAX (1u << 20)

static void add(struct offer_counts *to, const struct offer_counts *more)
{
    to->processed += more->processed;
    to->unused += more->unused;
    for (size_t i = 0; i < MATCH_REASON_COUNT; i++) {
        to->declined[i] += more->declined[i];
        to->checked[i] += more->checked[i];
    }
}

static void subtract(struct offer_counts *from, const struct offer_counts *less)
{
    from->processed -= less->processed;
    from->unused -= less->unused;
    for (size_t i = 0; i < MATCH_REASON_COUNT; i++) {
        from->declined[i] -= less->declined[i];
        from->checked[i] -= less->checked[i];
    }
}

static struct need *need_of(struct scheduler *s, const struct launch_entry *e)
{
    const struct mu_app *app = e->def;
    MU_AUTO_BUF(key, KEY_MAX);
    /* An app that waits for certain hosts has a need of its own. */
    if (app->every_host || e->move != NULL) {
        (void)mu_buf_puts(&key, app->id);
    } else {
        match_put_key(app, &key);
    }
    struct need *n = mu_omap_get(&s->needs, mu_buf_str(&key));
    if (n == NULL) {
        /* The key is stored behind the struct, in the same allocation. */
        n = mu_xcalloc(1, sizeof(*n) + key.len + 1);
        memcpy(n->key, mu_buf_str(&key), key.len + 1);
        mu_list_init(&n->apps);
        mu_omap_put(&s->needs, n->key, n);
    }
    /* A need without apps is new, or a round of offers holds it. In the second case, the
     * app may return with another role. */
    if (n->count == 0) {
        if (n->role != NULL) {
            roles_count_need(s, n->role, -1);
        }
        mu_text_set(&n->role, app->disk_count > 0 ? "" : roles_of_app(s, app));
        roles_count_need(s, n->role, 1);
    }
    return n;
}

static void free_if_idle(struct scheduler *s, struct need *n)
{
    if (n->count == 0 && n->holders == 0) {
        (void)mu_omap_remove(&s->needs, n->key);
        roles_count_need(s, n->role, -1);
        free(n->role);
        free(n);
    }
}

void needs_hold(struct need *n)
{
    n->holders++;
}

void needs_release(struct scheduler *s, struct need *n)
{
    n->holders--;
    free_if_idle(s, n);
}

void needs_join(struct scheduler *s, struct launch_entry *e)
{
    MU_PRE(e->need == NULL && e->def != NULL);
    struct need *n = need_of(s, e);
    e->need = n;
    e->refused_before = n->counts.processed;
    subtract(&e->counts, &n->counts);
    mu_list_append(&n->apps, &e->in_need);
    n->count++;
}

/* Has the need refused an offer since the entry joined it? */
static bool was_refused(const struct launch_entry *e)
{
    return e->need != NULL && e->need->counts.processed != e->refused_before;
}

void needs_counts(const struct launch_entry *e, struct offer_counts *out)
{
    *out = e->counts;
    if (e->need != NULL) {
        add(out, &e->need->counts);
    }
    if (was_refused(e)) {
        out->last_unused_ms = e->need->counts.last_unused_ms;
    }
}

const char *needs_refusal(const struct launch_entry *e)
{
    return was_refused(e) ? e->need->refusal : e->refusal;
}

void needs_leave(struct scheduler *s, struct launch_entry *e)
{
    struct need *n = e->need;
    if (n == NULL) {
        return;
    }
    if (was_refused(e)) {
        (void)snprintf(e->refusal, sizeof(e->refusal), "%.*s",
                       (int)sizeof(e->refusal) - 1, n->refusal);
    }
    struct offer_counts counts;
    /* needs_counts() adds the counts of e->need, so call it before e->need is cleared. */
    needs_counts(e, &counts);
    e->counts = counts;
    e->need = NULL;
    mu_list_remove(&e->in_need);
    n->count--;
    free_if_idle(s, n);
}

void needs_forget_offers(struct launch_entry *e)
{
    MU_PRE(e->need == NULL);
    e->counts = (struct offer_counts){0};
    e->refusal[0] = '\0';
}

void needs_refuse(struct need *n, enum match_reason reason, int64_t wall_ms)
{
    n->counts.processed++;
    n->counts.unused++;
    n->counts.last_unused_ms = wall_ms;
    n->counts.declined[reason]++;
    /* The checks run in the order of the reasons, so the offer has passed all earlier
     * checks. */
    for (size_t i = 0; i <= reason; i++) {
        n->counts.checked[i]++;
    }
}

void needs_count_use(struct launch_entry *e, const struct need *n, bool refused)
{
    /* needs_refuse() also counts this offer for the need, as unused. But this entry has
     * used the offer, so correct the entry's counts. */
    if (refused && e->need == n) {
        e->counts.unused--;
    } else {
        e->counts.processed++;
    }
}
