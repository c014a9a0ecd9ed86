/* See epoch_repair.h. */
#include "store/epoch_repair.h"

#include <inttypes.h>

#include <muster/buf.h>

#define WHY_MAX 4096u
/* A refusal is logged after this time, because most refusals end earlier. */
#define TELL_MS 5000u
#define TELL_AGAIN_MS 60000u

bool epoch_repair_applies(const struct epoch_repair *r, const struct epoch_refusal *x)
{
    uint32_t state = MU_REGISTRY_RIVAL_UNKNOWN;
    return r->ops != NULL && x->ops->rival_epoch != NULL &&
           x->ops->rival_epoch(x->store, &state) > x->epoch;
}

static void
tell_failure(const struct epoch_repair *r, const struct epoch_refusal *x, const char *why)
{
    r->host->log(r->host, MU_ERROR,
                 "this master cannot lead, because the registry has a higher epoch than "
                 "its election",
                 "store=%s reason=%s", x->name, why);
}

static void tell_rival(const struct epoch_repair *r, const struct epoch_refusal *x)
{
    struct mu_buf why;
    mu_buf_init(&why, WHY_MAX);
    if (x->ops->explain != NULL) {
        x->ops->explain(x->instance, x->name, &why);
    }
    tell_failure(r, x, why.len > 0 ? mu_buf_str(&why) : "another master may still write");
    mu_buf_release(&why);
}

static void
raise_above(struct epoch_repair *r, const struct epoch_refusal *x, uint64_t rival)
{
    struct mu_error err;
    int rc = r->ops->raise_epoch != NULL
                 ? r->ops->raise_epoch(r->instance, rival, &err)
                 : mu_fail(&err, MU_E_UNSUPPORTED,
                           "this election plugin cannot raise its epochs");
    if (rc < 0) {
        tell_failure(r, x, err.text);
        return;
    }
    r->host->log(r->host, MU_WARN,
                 "the registry has a higher epoch than the election: raising the "
                 "election's epochs",
                 "store=%s epoch=%" PRIu64 " registry_epoch=%" PRIu64, x->name, x->epoch,
                 rival);
}

bool epoch_repair_try(struct epoch_repair *r, const struct epoch_refusal *x)
{
    uint64_t now_ms = r->host->now_ms(r->host);
    uint64_t held_ms = now_ms - x->since_ms;
    uint32_t state = MU_REGISTRY_RIVAL_UNKNOWN;
    uint64_t rival = x->ops->rival_epoch(x->store, &state);
    if (state == MU_REGISTRY_RIVAL_ENDED) {
        if (now_ms < r->not_before_ms) {
            return false;
        }
        r->not_before_ms = now_ms + EPOCH_REPAIR_AGAIN_MS;
        raise_above(r, x, rival);
        return true;
    }
    if (held_ms >= TELL_MS && now_ms >= r->tell_at_ms) {
        r->tell_at_ms = now_ms + TELL_AGAIN_MS;
        tell_rival(r, x);
    }
    /* A leader of another election keeps the registry as long as it lives. This master
     * does not even stand for election again, because each election gives a higher epoch,
     * which would depose that leader sooner or later. */
    return state != MU_REGISTRY_RIVAL_LIVES && held_ms >= EPOCH_REPAIR_HOLD_MS;
}
