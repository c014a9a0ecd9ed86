/* Writes a description (<muster/compose.h>) as JSON. The API and the store use the same
 * form. */
#ifndef PLUG_COMPOSE_CODEC_WRITE_H
#define PLUG_COMPOSE_CODEC_WRITE_H

#include <muster/json_writer.h>

#include "apps/compose/words.h"

static inline void
plug_compose_text_write(struct mu_jw *w, const char *key, const char *text)
{
    if (text != NULL) {
        mu_jw_kv_string(w, key, text);
    }
}

static inline void plug_compose_flag_write(struct mu_jw *w, const char *key, bool is_set)
{
    if (is_set) {
        mu_jw_kv_bool(w, key, true);
    }
}

static inline void plug_compose_mount_write(struct mu_jw *w,
                                            const struct mu_compose_mount *m)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "target", m->target);
    mu_jw_kv_string(w, "kind", plug_compose_kind_words()[m->kind]);
    plug_compose_text_write(w, "source", m->source);
    plug_compose_text_write(w, "volume", m->volume);
    if (m->sharing != MU_COMPOSE_SINGLE) {
        mu_jw_kv_string(w, "sharing", plug_compose_sharing_words()[m->sharing]);
    }
    if (m->writers.count > 0) {
        mu_jw_key(w, "writers");
        mu_jw_array_begin(w);
        for (size_t i = 0; i < m->writers.count; i++) {
            mu_jw_string(w, m->writers.v[i]);
        }
        mu_jw_array_end(w);
    }
    mu_jw_object_end(w);
}

/* Write the member `compose`, unless c is NULL. */
static inline void plug_compose_write(struct mu_jw *w, const struct mu_compose *c)
{
    if (c == NULL) {
        return;
    }
    mu_jw_key(w, "compose");
    mu_jw_object_begin(w);
    plug_compose_text_write(w, "project", c->project);
    plug_compose_text_write(w, "service", c->service);
    plug_compose_text_write(w, "directory", c->directory);
    plug_compose_flag_write(w, "onlyVolumes", c->only_owns_volumes);
    plug_compose_flag_write(w, "private", c->is_private);
    plug_compose_flag_write(w, "derived", c->is_derived);
    plug_compose_flag_write(w, "stopsBeforeJobs", c->stops_before_jobs);
    plug_compose_flag_write(w, "restartsOnlyAsServer", c->restarts_only_as_server);
    if (c->port_count > 0) {
        mu_jw_key(w, "ports");
        mu_jw_array_begin(w);
        for (size_t i = 0; i < c->port_count; i++) {
            mu_jw_object_begin(w);
            mu_jw_kv_int(w, "port", c->ports[i].number);
            plug_compose_flag_write(w, "udp", c->ports[i].is_udp);
            mu_jw_object_end(w);
        }
        mu_jw_array_end(w);
    }
    if (c->mount_count > 0) {
        mu_jw_key(w, "mounts");
        mu_jw_array_begin(w);
        for (size_t i = 0; i < c->mount_count; i++) {
            plug_compose_mount_write(w, &c->mounts[i]);
        }
        mu_jw_array_end(w);
    }
    mu_jw_object_end(w);
}

#endif
