/* See codec_compose.h. */
#include "definitions/own/codec_compose.h"

#include <muster/compose_source.h>

#include "apps/compose/codec_write.h"
#include "apps/compose/derive.h"

enum { COMPOSE_ENTRIES_MAX = 2000, SOURCE_BYTES_MAX = 16 * 1024 };

static void
decode_compose_port(const struct mrt_at *at, const json_t *o, struct mu_compose *c)
{
    int64_t number = 0;
    struct mu_compose_port port = {0};
    (void)mrt_read_bool(at, o, "udp", &port.is_udp); /* it may be absent */
    if (!mrt_read_int(at, o, "port", 1, UINT16_MAX, &number)) {
        mrt_refuse(at, "port", "must be a number from 1 to 65535");
        return;
    }
    port.number = (uint16_t)number;
    mu_compose_add_port(c, port);
}

static void
decode_compose_mount(const struct mrt_at *at, const json_t *o, struct mu_compose *c)
{
    struct mu_compose_mount *m = mu_compose_add_mount(c, &(struct mu_compose_mount){0});
    int kind = mrt_read_enum(at, o, "kind", plug_compose_kind_words());
    int sharing = mrt_read_enum(at, o, "sharing", plug_compose_sharing_words());
    m->kind = kind > 0 ? (uint32_t)kind : MU_COMPOSE_VOLUME;
    m->sharing = sharing > 0 ? (uint32_t)sharing : MU_COMPOSE_SINGLE;
    /* These may be absent, and report a wrong type themselves. */
    (void)mrt_read_text(at, o, "source", &m->source);
    (void)mrt_read_text(at, o, "volume", &m->volume);
    (void)mrt_read_strings(at, o, "writers", &m->writers);
    if (m->writers.count > COMPOSE_ENTRIES_MAX) {
        mrt_refuse(at, "writers", "must have at most 2000 entries");
    }
    if (!mrt_read_text(at, o, "target", &m->target)) {
        mrt_refuse(at, "target", "is required");
        mu_text_set(&m->target, "");
    }
}

static void decode_compose_list(const struct mrt_at *at,
                                const json_t *o,
                                const char *key,
                                void (*decode)(const struct mrt_at *,
                                               const json_t *,
                                               struct mu_compose *),
                                struct mu_compose *c)
{
    const json_t *list = mrt_read_array(at, o, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (i == COMPOSE_ENTRIES_MAX || !json_is_object(json_array_get(list, i))) {
            mrt_refuse(at, key, "must be a list of at most 2000 objects");
            return;
        }
        char path[MRT_PATH_MAX];
        mrt_path_index(at, key, i, path);
        decode(&(struct mrt_at){at->problems, path}, json_array_get(list, i), c);
    }
}

/* A source must not stop a deploy. */
static void
decode_compose_source(const struct mrt_at *at, const json_t *o, struct mu_compose *c)
{
    char *text = json_dumps(mrt_read_object(at, o, "source"),
                            JSON_COMPACT | JSON_REAL_PRECISION(15));
    if (text != NULL && strlen(text) > SOURCE_BYTES_MAX) {
        mrt_drop(
            at, o, "source",
            "is larger than 16 KiB, so changes are not named by their Compose keys.");
    } else {
        mu_compose_set_source(c, text);
    }
    free(text);
}

void mrt_compose_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *o = mrt_read_object(at, body, "compose");
    if (o == NULL) {
        mu_app_set_compose(app, NULL);
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "compose", path);
    const struct mrt_at in = {at->problems, path};
    struct mu_compose *c = mu_compose_create();
    /* These may be absent, and report a wrong type themselves. */
    (void)mrt_read_text(&in, o, "project", &c->project);
    (void)mrt_read_text(&in, o, "service", &c->service);
    (void)mrt_read_text(&in, o, "directory", &c->directory);
    (void)mrt_read_bool(&in, o, "onlyVolumes", &c->only_owns_volumes);
    (void)mrt_read_bool(&in, o, "private", &c->is_private);
    (void)mrt_read_bool(&in, o, "derived", &c->is_derived);
    (void)mrt_read_bool(&in, o, "stopsBeforeJobs", &c->stops_before_jobs);
    (void)mrt_read_bool(&in, o, "restartsOnlyAsServer", &c->restarts_only_as_server);
    decode_compose_list(&in, o, "ports", decode_compose_port, c);
    decode_compose_list(&in, o, "mounts", decode_compose_mount, c);
    decode_compose_source(&in, o, c);
    mu_app_set_compose(app, c);
}

void mrt_compose_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_app_set_compose(app, mu_compose_ref(stored->compose));
}

void mrt_compose_write(struct mu_jw *w, const struct mu_app *app)
{
    const struct mu_compose *c = app->compose != NULL ? mu_compose_ref(app->compose)
                                                      : plug_compose_derive(app, NULL);
    plug_compose_write(w, c);
    mu_compose_unref(c);
}
