/* See resolving.h. */
#include "machine/deployments/resolving.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "containers/images/pins.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
#include "machine/apps/digests.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/launch/bad_host.h"
#include "machine/machine.h"
#include "machine/orphans/wait.h"
#include "machine/releases/faults.h"
#include "machine/tasks/ahead_info.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"
#include "views/runtimes.h"

#define RESOLVE_REPEAT_MS 1000u
#define RESOLVE_KEEP_MS 60000u /* on the agent, after the last PREPARE */
#define RESOLVE_PAUSE_MAX_MS 60000u
#define RESOLVE_SILENCE_S 20u /* of the registry; then the version goes on without it */

struct resolution {
    /* The definition with the answers so far. The app may have been scaled since. */
    struct mu_app *draft;
    /* The running question. agent_id is empty if there is none. */
    struct mu_task_id id;
    struct mu_agent_id agent_id;
    char *host;
    char *doing;   /* the agent's last report; NULL: none */
    char *failure; /* of the last attempt; NULL: none */
    uint32_t failures;
    uint64_t next_ms, pause_ms;
    uint64_t moved_ms; /* since then, the agent has only waited for the registry */
    struct sched_timer timer;
};

/* The index of the first pending image, or the number of images. */
static size_t first_pending(const struct mu_app *def)
{
    size_t i = 0;
    while (i < plug_image_count(def) && !plug_image_at(def, i).is_pending) {
        i++;
    }
    return i;
}

/* ---- the choice of the agent ---- */

static void collect_own_hosts(const struct scheduler *s,
                              const struct sched_app *a,
                              struct mu_omap *out)
{
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        mu_omap_put(out, t->agent->id.s, out);
    }
    for (const struct sched_home *h = homes_first(s, a->id); h != NULL;
         h = homes_next(s, h)) {
        mu_omap_put(out, h->agent_id.s, out);
    }
}

/* A local image is most likely on a host of the app, so these come first. Then come the
 * agents that can answer. The hash spreads the apps, and after a failure it alone decides
 * in every second attempt. After one host has failed, the others that can answer go
 * before all of these. */
static const struct known_host *
choose_resolver(const struct scheduler *s, const struct sched_app *a, uint32_t failures)
{
    struct mu_omap own = {0};
    if (failures % 2 == 0) {
        collect_own_hosts(s, a, &own);
    }
    /* After a failover, the app's own hosts may still return. */
    bool needs_own = own.count > 0 && !s->hosts.is_complete && !s->may_kill_surplus;
    uint64_t seed = mu_hash64(failures, a->id, strlen(a->id)), best = 0;
    const struct known_host *found = NULL;
    const char *bad = bad_host_get(s, a);
    mu_omap_foreach (e, &s->hosts.all) {
        const struct known_host *h = e->value;
        bool is_own = mu_omap_get(&own, e->key) != NULL;
        bool can_fetch = (h->all.abilities & MU_CAN_PREPARE) != 0;
        bool is_second_try = bad != NULL && can_fetch && strcmp(bad, e->key) != 0;
        /* Only an engine also finds an image that exists in no registry. */
        bool sees_all = a->def->container_type != MU_CONTAINER_DOCKER ||
                        plug_has_engine(h->all.runtimes);
        uint64_t rank = (uint64_t)is_second_try << 63 | (uint64_t)sees_all << 62 |
                        (uint64_t)is_own << 61 | (uint64_t)can_fetch << 60 |
                        mu_hash64(seed, e->key, strlen(e->key)) >> 4;
        if (rank >= best && (is_own || !needs_own) && ahead_can_use(s, h, a->def)) {
            best = rank;
            found = h;
        }
    }
    mu_omap_release(&own);
    return found;
}

/* ---- questions ---- */

/* With keep_ms 0, the agent drops the question. */
static void
send_question(struct scheduler *s, const struct resolution *r, uint64_t keep_ms)
{
    if (s->link != LINK_SUBSCRIBED) {
        return;
    }
    const struct task_place place = {.app = r->draft,
                                     .task_id = r->id,
                                     .framework_id = s->framework_id,
                                     .agent_id = r->agent_id,
                                     .default_user = s->cfg.user};
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_PREPARE);
    m.agent_id = r->agent_id;
    m.task_id = r->id;
    m.heartbeat_ms = keep_ms;
    m.latest_state = MU_PREPARE_RESOLVES;
    if (keep_ms > 0) {
        ahead_info_add_part(&place, first_pending(r->draft), &m);
    }
    emit_send(s, &m);
}

static void end_question(struct scheduler *s, struct resolution *r)
{
    if (!MU_ID_EMPTY(r->agent_id)) {
        send_question(s, r, 0);
        (void)mu_omap_remove(&s->resolving.by_id, r->id.s);
        r->agent_id = (struct mu_agent_id){0};
        mu_text_set(&r->doing, NULL);
    }
}

static void
ask_agent(struct scheduler *s, const struct sched_app *a, struct resolution *r)
{
    if (!ahead_can_use(s, mu_omap_get(&s->hosts.all, r->agent_id.s), a->def)) {
        end_question(s, r);
        const struct known_host *h = choose_resolver(s, a, r->failures);
        if (h == NULL) {
            return;
        }
        /* A new leader asks with the same id, so the agent's work goes on. */
        mu_auto_free char *about =
            mu_xasprintf("digest %zu %u", first_pending(r->draft), r->failures);
        ahead_info_id(r->draft, about, &r->id);
        r->agent_id = h->all.agent_id;
        r->moved_ms = s->now.mono_ms;
        mu_text_set(&r->host, h->all.hostname);
        mu_omap_put(&s->resolving.by_id, r->id.s, r);
    }
    send_question(s, r, RESOLVE_KEEP_MS);
}

/* ---- answers ---- */

/* Both texts may be NULL. The containers of a pod that share a tag share its digest. */
static void note_answer(struct scheduler *s,
                        struct resolution *r,
                        size_t index,
                        const char *digest,
                        const char *warning)
{
    const char *name = plug_image_at(r->draft, index).name;
    struct mu_pairs digests = {0};
    end_question(s, r);
    for (size_t i = 0; i < plug_image_count(r->draft); i++) {
        const struct plug_image image = plug_image_at(r->draft, i);
        const char *pin = mu_pairs_get(&r->draft->image_digests, image.part);
        if (image.is_pending && texts_equal(image.name, name)) {
            pin = digest;
            if (warning != NULL) {
                mu_pairs_set(&r->draft->image_warnings, image.part, warning);
            }
        }
        if (pin != NULL) {
            mu_pairs_add(&digests, image.part, pin);
        }
    }
    mu_pairs_release(&r->draft->image_digests);
    r->draft->image_digests = digests;
    mu_text_set(&r->failure, NULL);
    r->next_ms = r->pause_ms = 0;
    emit_log(s, warning != NULL ? MU_WARN : MU_INFO,
             "tag resolved: app=%s image=%s digest=%s warning=%s", r->draft->id, name,
             digest != NULL ? digest : "none", warning != NULL ? warning : "none");
}

/* Without the registry, the digest that the app runs is better than the one that a host
 * has under the tag, which may be much older. NULL: there is none, or it must not be
 * used. */
static const char *last_digest(const struct sched_app *a, const struct plug_image *image)
{
    const struct mu_app *good = image->force_pull ? NULL : digests_last_good(a);
    for (size_t i = 0; good != NULL && i < plug_image_count(good); i++) {
        const struct plug_image old = plug_image_at(good, i);
        if (old.digest != NULL && texts_equal(old.name, image->name)) {
            return old.digest;
        }
    }
    return NULL;
}

static char *agent_sentence(const char *intro, const char *host, const char *text)
{
    size_t len = strlen(text);
    return mu_xasprintf("%s on %s: %s%s", intro, host, text,
                        len > 0 && text[len - 1] == '.' ? "" : ".");
}

static void on_refusal(struct scheduler *s,
                       struct sched_app *a,
                       struct resolution *r,
                       const struct mu_task_status *st)
{
    if (!texts_equal(r->failure, st->message)) {
        emit_log(s, MU_WARN, "a tag cannot be resolved: app=%s host=%s reason=%s", a->id,
                 r->host, st->message);
    }
    end_question(s, r);
    mu_text_set(&r->failure, st->message);
    r->failures++;
    r->pause_ms = r->pause_ms == 0 ? RESOLVE_REPEAT_MS : 2 * r->pause_ms;
    r->pause_ms = r->pause_ms < RESOLVE_PAUSE_MAX_MS ? r->pause_ms : RESOLVE_PAUSE_MAX_MS;
    r->next_ms = later_ms(s->now.mono_ms, r->pause_ms);
    /* With TASK_LOST, the new version is not to blame. */
    if (st->state == MU_TASK_FAILED) {
        mu_auto_free char *reason =
            agent_sentence("The new version could not be fetched", r->host, st->message);
        (void)release_fail(s, a, reason);
    }
}

static void on_outcome(struct scheduler *s,
                       struct sched_app *a,
                       struct resolution *r,
                       const struct mu_msg *m)
{
    const struct mu_task_status *st = &m->statuses[0];
    size_t index = first_pending(r->draft);
    const struct plug_image image = plug_image_at(r->draft, index);
    const char *digest = plug_is_digest(m->text) ? m->text : NULL;
    const char *last = last_digest(a, &image);
    bool has_text = st->state != MU_TASK_DROPPED && st->message[0] != '\0';
    mu_auto_free char *warning = NULL;
    if (st->state == MU_TASK_LOST || (st->state == MU_TASK_FAILED && last == NULL)) {
        on_refusal(s, a, r, st);
        return;
    }
    /* Only the registry's digest will do. Other hosts may have a loaded copy of the
     * image, which has no digest, and no registry to pull from. */
    if (st->state == MU_TASK_FAILED || (digest != NULL && has_text)) {
        digest = last;
        warning =
            agent_sentence(last != NULL ? "The last digest stays, after this failure"
                                        : "No digest was found",
                           r->host, st->message);
    } else if (digest == NULL) {
        const char *why =
            st->state == MU_TASK_DROPPED
                ? "its agent is too old, or lacks the extension 'fetcher'"
                : "its agent is too old, or its containerizer lacks the method 'resolve'";
        warning =
            agent_sentence("No digest was found", r->host, has_text ? st->message : why);
    }
    note_answer(s, r, index, digest, warning);
}

/* A host without a network may need minutes to give up on the registry, although it has
 * the image. */
static void on_waiting(struct scheduler *s,
                       struct sched_app *a,
                       struct resolution *r,
                       const struct mu_msg *m)
{
    size_t index = first_pending(r->draft);
    const struct plug_image image = plug_image_at(r->draft, index);
    mu_text_set(&r->doing, m->statuses[0].message);
    if (m->heartbeat_ms > 0 || m->latest_state != MU_PREPARE_RESOLVES ||
        image.force_pull) {
        r->moved_ms = s->now.mono_ms;
    } else if (s->now.mono_ms - r->moved_ms >= RESOLVE_SILENCE_S * 1000ull) {
        mu_auto_free char *warning =
            mu_xasprintf("The registry has not responded to %s within %u seconds. It may "
                         "be down, or limit the pulls of that host.",
                         r->host, RESOLVE_SILENCE_S);
        note_answer(s, r, index, last_digest(a, &image), warning);
        app_mark_dirty(s, a);
    }
}

/* The agent has failed. Returns true if the next question would go to another one. */
static bool moves_question(struct scheduler *s,
                           const struct sched_app *a,
                           const struct resolution *r,
                           const char *cause)
{
    if (!bad_host_blame(s, a, &r->agent_id, cause)) {
        return false;
    }
    const struct known_host *h = choose_resolver(s, a, r->failures);
    return h != NULL && strcmp(h->all.agent_id.s, r->agent_id.s) != 0;
}

bool resolving_on_message(struct scheduler *s, const struct mu_msg *m)
{
    struct resolution *r = mu_omap_get(&s->resolving.by_id, m->task_id.s);
    if (r == NULL || m->status_count == 0 || strcmp(m->agent_id.s, r->agent_id.s) != 0) {
        return false;
    }
    struct sched_app *a = app_get(s, r->draft->id);
    if (m->statuses[0].state == MU_TASK_STAGING) {
        on_waiting(s, a, r, m);
    } else if (m->statuses[0].state == MU_TASK_FAILED &&
               moves_question(s, a, r, m->statuses[0].message)) {
        end_question(s, r);
        r->next_ms = 0;
        app_mark_dirty(s, a);
    } else {
        on_outcome(s, a, r, m);
        app_mark_dirty(s, a);
    }
    if (m->heartbeat_ms > 0 || m->statuses[0].state == MU_TASK_FINISHED) {
        release_progress(s, a, RESOLVE_REPEAT_MS);
    }
    return true;
}

/* ---- the resolutions ---- */

static void resolution_free(struct scheduler *s, struct resolution *r)
{
    timer_set(s, &r->timer, MU_NEVER_MS);
    (void)mu_omap_remove(&s->resolving.by_app, r->draft->id);
    (void)mu_omap_remove(&s->resolving.done, r->draft->id);
    mu_app_unref(r->draft);
    free(r->host);
    free(r->doing);
    free(r->failure);
    free(r);
}

/* The registry of the image may be an app of an earlier step. */
static bool is_due(const struct sched_app *a)
{
    if (!plug_images_are_pending(a->def) || a->def->instances == 0) {
        return false;
    }
    struct goal g;
    goal_of(a, &g);
    const struct deployment *d = a->deployment;
    return d == NULL || g.def == a->def ||
           (d->states[a->change].step <= d->current &&
            d->states[a->change].awaited == NULL);
}

static bool has_started(const struct sched_app *a)
{
    bool has = false;
    mu_omap_foreach (e, &a->tasks) {
        has = has ||
              ((const struct sched_task *)e->value)->version_ms == a->def->version_ms;
    }
    return has;
}

/* Return the resolution of the app's current version, or NULL if it needs none. */
static struct resolution *resolution_of(struct scheduler *s, const struct sched_app *a)
{
    struct resolution *r = mu_omap_get(&s->resolving.by_app, a->id);
    bool is_wanted = is_due(a);
    if (r != NULL && (!is_wanted || r->draft->last_config_ms != a->def->last_config_ms)) {
        end_question(s, r);
        resolution_free(s, r);
        r = NULL;
    }
    if (r != NULL || !is_wanted) {
        return r;
    }
    r = MU_NEW(struct resolution);
    r->draft = mu_app_clone(a->def);
    r->timer.kind = TIMER_RESOLVE;
    mu_omap_put(&s->resolving.by_app, a->id, r);
    while (has_started(a) && plug_images_are_pending(r->draft)) {
        note_answer(s, r, first_pending(r->draft), NULL,
                    "An older master has started the instances by their tag.");
    }
    return r;
}

void resolving_learn(struct scheduler *s, struct sched_app *a, size_t i, const char *name)
{
    struct resolution *r = resolution_of(s, a);
    const char *at = name != NULL ? strchr(name, '@') : NULL;
    bool has_digest = at != NULL && plug_is_digest(at + 1);
    if (r != NULL && plug_image_at(r->draft, i).is_pending) {
        note_answer(s, r, i, has_digest ? at + 1 : NULL,
                    has_digest ? NULL
                               : "The adopted instances were started by their tag.");
    }
}

void resolving_settle(struct scheduler *s, struct sched_app *a)
{
    struct resolution *r = resolution_of(s, a);
    if (r == NULL) {
        return;
    }
    if (s->now.mono_ms >= r->next_ms) {
        r->next_ms = later_ms(s->now.mono_ms, RESOLVE_REPEAT_MS);
        if (!plug_images_are_pending(r->draft)) {
            mu_omap_put(&s->resolving.done, a->id, r);
        } else if (!orphans_hold_launches(s)) { /* an orphan may bring the digests */
            ask_agent(s, a, r);
        }
    }
    timer_set(s, &r->timer, r->next_ms);
}

void resolving_on_timer(struct scheduler *s, struct sched_timer *t)
{
    const struct resolution *r = mu_container_of(t, struct resolution, timer);
    app_mark_dirty(s, app_get(s, r->draft->id));
}

struct mu_app *resolving_take_result(struct scheduler *s)
{
    while (s->resolving.done.first != NULL) {
        const struct resolution *r = s->resolving.done.first->value;
        const struct sched_app *a = app_get(s, r->draft->id);
        (void)mu_omap_remove(&s->resolving.done, a->id);
        /* A command may have changed the app in this step. And the record of the version
         * must not get a failure that the record of its deployment lacks. */
        if (plug_images_are_pending(a->def) &&
            a->def->last_config_ms == r->draft->last_config_ms &&
            (a->deployment == NULL || a->deployment->release.halt != HALT_FAILING)) {
            struct mu_app *def = mu_app_clone(a->def);
            mu_pairs_copy(&def->image_digests, &r->draft->image_digests);
            mu_pairs_copy(&def->image_warnings, &r->draft->image_warnings);
            return def;
        }
    }
    return NULL;
}

void resolving_clear(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->resolving.by_app) {
        resolution_free(s, e->value);
    }
    mu_omap_release(&s->resolving.by_app);
    mu_omap_release(&s->resolving.by_id);
    mu_omap_release(&s->resolving.done);
}

/* ---- for users ---- */

const char *resolving_agent(const struct scheduler *s, const struct sched_app *a)
{
    const struct resolution *r = mu_omap_get(&s->resolving.by_app, a->id);
    return r != NULL && !MU_ID_EMPTY(r->agent_id) ? r->agent_id.s : NULL;
}

bool resolving_put_waiting(const struct scheduler *s,
                           const struct sched_app *a,
                           struct mu_buf *out)
{
    const struct resolution *r = mu_omap_get(&s->resolving.by_app, a->id);
    if (r != NULL && !plug_images_are_pending(r->draft)) {
        (void)mu_buf_puts(out, "the registry is storing the digest of the image");
        return true;
    }
    if (r == NULL || (MU_ID_EMPTY(r->agent_id) && r->failure == NULL)) {
        return false;
    }
    (void)mu_buf_printf(out, "the digest of %s is not known yet",
                        plug_image_at(r->draft, first_pending(r->draft)).name);
    if (!MU_ID_EMPTY(r->agent_id)) {
        (void)mu_buf_printf(out, ": the agent on %s is %s", r->host,
                            r->doing != NULL ? r->doing : "being asked for it");
    }
    if (r->failure != NULL) {
        (void)mu_buf_printf(out, " (the last attempt failed: %s)", r->failure);
    }
    return true;
}
