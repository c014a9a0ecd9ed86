/* See rule.h. */
#include "rule.h"

#include <inttypes.h>

#include "apps/rollback/protection.h"
#include "base/hash.h"
#include "interfaces/turns.h"
#include "kit/alloc.h"

struct trn_name trn_name_of(const char *path)
{
    struct trn_name name;
    char text[sizeof(name) + 1];
    (void)snprintf(text, sizeof(text), "%016" PRIx64,
                   mu_siphash(0, 0, path, strlen(path)));
    memcpy(name.digits, text, sizeof(name));
    return name;
}

int trn_name_compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct trn_name));
}

bool trn_has_name(const struct trn_turn *t, const struct trn_name *name)
{
    return bsearch(name, t->names, t->name_count, sizeof(*name), trn_name_compare) !=
           NULL;
}

size_t trn_shared_names(const struct trn_turn *a, const struct trn_turn *b)
{
    const struct trn_turn *few = a->name_count < b->name_count ? a : b;
    size_t count = 0;
    for (size_t i = 0; i < few->name_count; i++) {
        count += trn_has_name(few == a ? b : a, &few->names[i]);
    }
    return count;
}

bool trn_is_open(const struct trn_turn *t, int64_t now_ms)
{
    /* A clock that was set back must not block all releases. */
    return t->until_ms > now_ms && t->until_ms - now_ms <= 2 * (int64_t)PLUG_TURN_MS;
}

enum trn_verdict trn_judge(const struct trn_turns *all,
                           const struct trn_turn *wanted,
                           int64_t seen_ms,
                           int64_t now_ms)
{
    bool is_stale = false, is_overtaken = false;
    for (size_t i = 0; i < all->count; i++) {
        const struct trn_turn *other = &all->v[i];
        if (other->ticket == wanted->ticket || trn_shared_names(other, wanted) == 0) {
            continue;
        }
        if (trn_is_open(other, now_ms)) {
            return TRN_BUSY;
        }
        is_stale |= other->until_ms > seen_ms && other->until_ms <= now_ms;
        is_overtaken |= other->ticket > wanted->ticket;
    }
    /* An overtaken run reads the cluster again too. It succeeds if the later run has
     * brought the same files. */
    return is_stale ? TRN_STALE : is_overtaken ? TRN_OVERTAKEN : TRN_FREE;
}

int64_t trn_known_until(const struct trn_turns *all, int64_t ticket, const char *app_id)
{
    const struct trn_name name = trn_name_of(app_id);
    int64_t known_ms = ticket;
    for (size_t i = 0; i < all->count; i++) {
        const struct trn_turn *t = &all->v[i];
        /* Each run has passed this check when it took its turn. */
        int64_t ms = t->ticket == ticket ? t->since_ms : t->until_ms;
        if (ms > known_ms && trn_has_name(t, &name)) {
            known_ms = ms;
        }
    }
    return known_ms;
}

/* Only the app that has failed knows its rollback. The other apps of that deployment
 * just return to an earlier configuration, and may keep what protects them. */
static bool takes_release_back(const struct trn_version *versions, size_t count)
{
    bool does = versions[0].is_rollback;
    for (size_t i = 2; !does && i < count && versions[1].was_given_up; i++) {
        const struct mu_app *back =
            plug_protected_version(versions[i].app, versions[1].app, NULL, NULL);
        does = mu_app_same_config(versions[0].app, versions[i].app) ||
               mu_app_same_config(versions[0].app, back);
        mu_app_unref(back);
    }
    return does;
}

bool trn_is_changed(const struct trn_version *versions,
                    size_t count,
                    int64_t known_ms,
                    int64_t now_ms)
{
    for (size_t i = 0; i < count && versions[i].app->version_ms > known_ms; i++) {
        const struct mu_app *app = versions[i].app;
        /* A version from the future is older than a change of the clock. A run changes
         * its own holders before its release. */
        if (app->version_ms > now_ms || app->holds_only) {
            continue;
        }
        bool is_new = i + 1 < count ? !mu_app_same_config(app, versions[i + 1].app)
                                    : app->last_config_ms > known_ms;
        if (is_new && !takes_release_back(versions + i, count - i)) {
            return true;
        }
    }
    return false;
}
