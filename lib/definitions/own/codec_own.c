/* See codec_own.h. */
#include "definitions/own/codec_own.h"

#include <string.h>

#include "base/alloc.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/own/codec_anonymous.h"
#include "definitions/own/codec_backup.h"
#include "definitions/own/codec_compose.h"
#include "definitions/own/codec_ends.h"
#include "definitions/own/codec_every_host.h"
#include "definitions/own/codec_expose.h"
#include "definitions/own/codec_failover.h"
#include "definitions/own/codec_files.h"
#include "definitions/own/codec_kept_defaults.h"
#include "definitions/own/codec_lending.h"
#include "definitions/own/codec_reach.h"
#include "definitions/own/codec_release.h"
#include "definitions/own/codec_starts.h"

static const struct own_member {
    const char *key;
    /* Replaces the app's value. For `null`, it removes the value. */
    void (*decode)(const struct mrt_at *at, const json_t *body, struct mu_app *app);
    void (*keep)(struct mu_app *app, const struct mu_app *stored);
    void (*settle)(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
    void (*write)(struct mu_jw *w, const struct mu_app *app);
} own_members[] = {
    {"expose", mrt_expose_decode, mrt_expose_keep, mrt_expose_settle, mrt_expose_write},
    {"everyHost", mrt_every_host_decode, mrt_every_host_keep, mrt_every_host_settle,
     mrt_every_host_write},
    {"borrows", mrt_borrows_decode, mrt_borrows_keep, mrt_borrows_settle,
     mrt_borrows_write},
    {"fillVolumes", mrt_fill_decode, mrt_fill_keep, mrt_fill_settle, mrt_fill_write},
    {"anonymousVolumes", mrt_anonymous_decode, mrt_anonymous_keep, NULL,
     mrt_anonymous_write},
    {"files", mrt_files_decode, mrt_files_keep, mrt_files_settle, mrt_files_write},
    {"reachableFrom", mrt_reachable_decode, mrt_reachable_keep, mrt_reachable_settle,
     mrt_reachable_write},
    {"segments", mrt_segments_decode, mrt_segments_keep, mrt_segments_settle,
     mrt_segments_write},
    {"aliases", mrt_aliases_decode, mrt_aliases_keep, mrt_aliases_settle,
     mrt_aliases_write},
    {"sharedNetworks", mrt_shared_decode, mrt_shared_keep, mrt_shared_settle,
     mrt_shared_write},
    {"directPeers", mrt_peers_decode, mrt_peers_keep, mrt_peers_settle, mrt_peers_write},
    {"directClients", mrt_clients_decode, mrt_clients_keep, mrt_clients_settle,
     mrt_clients_write},
    {"quickFailover", mrt_quick_decode, mrt_quick_keep, NULL, mrt_quick_write},
    {"keepSpread", mrt_spread_decode, mrt_spread_keep, NULL, mrt_spread_write},
    {"neverTwice", mrt_once_decode, mrt_once_keep, NULL, mrt_once_write},
    /* These come last, because their checks read other members. */
    {"release", mrt_release_decode, mrt_release_keep, mrt_release_settle,
     mrt_release_write},
    {"holdsOnly", mrt_holder_decode, mrt_holder_keep, mrt_holder_settle,
     mrt_holder_write},
    {"mayFinish", mrt_finish_decode, mrt_finish_keep, mrt_finish_settle,
     mrt_finish_write},
    {"mayEndAtStart", mrt_early_decode, mrt_early_keep, NULL, mrt_early_write},
    {"dockerStop", mrt_docker_stop_decode, mrt_docker_stop_keep, mrt_docker_stop_settle,
     mrt_docker_stop_write},
    {"dependsOn", mrt_order_decode, mrt_order_keep, NULL, mrt_order_write},
    {"whenUnhealthy", mrt_unhealthy_decode, mrt_unhealthy_keep, NULL,
     mrt_unhealthy_write},
    {"maxRestarts", mrt_restarts_decode, mrt_restarts_keep, NULL, mrt_restarts_write},
    {"rerun", mrt_rerun_decode, mrt_rerun_keep, NULL, mrt_rerun_write},
    {"keptDefaults", mrt_kept_defaults_decode, mrt_kept_defaults_keep, NULL,
     mrt_kept_defaults_write},
    {"compose", mrt_compose_decode, mrt_compose_keep, NULL, mrt_compose_write},
    {"backup", mrt_backup_decode, mrt_backup_keep, mrt_backup_settle, mrt_backup_write},
};

void mrt_refuse_build(const struct mrt_at *at, const json_t *body)
{
    /* Marathon ignores unknown members, so a team may keep a build's number there. */
    if (json_is_object(mrt_get(at, body, "build"))) {
        mrt_refuse(at, "build",
                   "names a directory on your computer, which only 'muster apply' can "
                   "build. Use that command, or name an image of 'muster image push'.");
    } else if (mrt_get(at, body, "build") != NULL) {
        mrt_drop(at, body, "build", "has no effect. Only 'muster apply' builds images.");
    }
}

void mrt_own_decode(const struct mrt_at *at,
                    const json_t *body,
                    const struct mu_app *base,
                    const struct mrt_stored *stored,
                    struct mu_app *app)
{
    struct mu_app *old =
        base == NULL && stored != NULL && stored->find != NULL && app->id != NULL
            ? stored->find(stored->arg, app->id, app->pod != NULL)
            : NULL;
    for (size_t i = 0; i < MU_COUNT_OF(own_members); i++) {
        const struct own_member *m = &own_members[i];
        bool is_named = json_object_get(body, m->key) != NULL;
        if (app->pod != NULL &&
            (mrt_is_lending_member(m->key) || mrt_is_start_member(m->key) ||
             m->decode == mrt_finish_decode || m->decode == mrt_docker_stop_decode ||
             m->decode == mrt_anonymous_decode || m->decode == mrt_early_decode ||
             m->decode == mrt_backup_decode || m->decode == mrt_kept_defaults_decode ||
             m->decode == mrt_compose_decode)) {
            /* A warning would not do, because the pod would run without its data or
             * backups, or would run again. */
            if (is_named) {
                mrt_refuse(at, m->key, "is only for apps");
            }
            continue;
        }
        MRT_ALLOW(at, body, m->key); /* so that a misspelled name gets a suggestion */
        if (is_named) {
            m->decode(at, body, app);
        } else if (old != NULL) {
            m->keep(app, old);
        }
        if (m->settle != NULL && !mrt_problems_shape(at->problems)) {
            m->settle(at, app, !is_named);
        }
    }
    if (!mrt_problems_shape(at->problems)) {
        mrt_starts_settle(app);
        mrt_failover_settle(at, body, base != NULL ? base : old, app);
    }
    if (app->pod == NULL) {
        mrt_refuse_build(at, body);
    }
    if (stored != NULL && stored->decode_fields != NULL) {
        stored->decode_fields(stored->arg, at, body, base != NULL ? base : old, app);
    }
    mu_app_unref(old);
}

void mrt_own_write(struct mu_jw *w, const struct mu_app *app)
{
    for (size_t i = 0; i < MU_COUNT_OF(own_members); i++) {
        own_members[i].write(w, app);
    }
    for (size_t i = 0; i < app->field_count; i++) {
        mu_jw_key(w, app->fields[i].name);
        mu_jw_raw(w, app->fields[i].json, strlen(app->fields[i].json));
    }
}
