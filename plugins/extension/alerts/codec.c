/* See codec.h. */
#include "codec.h"

#include <muster/time.h>

#include "kit/json_members.h"

enum { FORMAT = 1 };
#define ITEM "{s:i,s:s,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:I,s:I}"

static void encode_item(struct mu_jw *w, const struct al_item *a)
{
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "state", a->state);
    mu_jw_kv_string(w, "key", a->key);
    mu_jw_kv_string(w, "text", a->text);
    mu_jw_kv_string(w, "command", a->command);
    mu_jw_kv_string(w, "app", a->app);
    mu_jw_kv_string(w, "cause", a->cause);
    mu_jw_kv_int(w, "since", a->since_wall_ms);
    mu_jw_kv_int(w, "until", a->until_wall_ms);
    mu_jw_kv_int(w, "to", a->receivers);
    mu_jw_kv_int(w, "explained", a->explained);
    mu_jw_kv_int(w, "bad", (int64_t)a->bad_ms);
    mu_jw_object_end(w);
}

static bool
decode_items(struct al_book *b, const json_t *rows, bool is_news, uint32_t known)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        struct mu_finding f = {0};
        int state;
        json_int_t since, until, to, explained, bad;
        if (json_unpack(json_array_get(rows, i), ITEM, "state", &state, "key", &f.key,
                        "text", &f.text, "command", &f.command, "app", &f.app_id, "cause",
                        &f.cause, "since", &since, "until", &until, "to", &to,
                        "explained", &explained, "bad", &bad) < 0 ||
            state < 0 || state > AL_EVENT) {
            return false;
        }
        struct al_item *a = al_book_add(b, &f, is_news);
        a->state = (enum al_state)state;
        a->since_wall_ms = since;
        a->until_wall_ms = until;
        a->receivers = (uint32_t)to & known;
        a->explained = (uint32_t)explained;
        a->bad_ms = (uint64_t)bad;
    }
    return true;
}

/* A tree of jansson for a full book would make a long turn of the loop. */
static char *encode_state(const struct al_book *b)
{
    MU_AUTO_BUF(out, (size_t)AL_BYTES_MAX * 100); /* far more than the book can hold */
    struct mu_jw w;
    mu_jw_init(&w, &out);
    mu_jw_object_begin(&w);
    mu_jw_kv_int(&w, "format", FORMAT);
    mu_jw_kv_int(&w, "floor", b->floor_wall_ms);
    plug_kv_array(&w, "slots");
    for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
        mu_jw_object_begin(&w);
        mu_jw_kv_int(&w, "id", b->receivers[slot].id);
        mu_jw_kv_int(&w, "dropped", b->receivers[slot].dropped);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
    plug_kv_array(&w, "alerts");
    mu_map_foreach (e, &b->alerts) {
        encode_item(&w, e->value);
    }
    mu_jw_array_end(&w);
    plug_kv_array(&w, "news");
    for (size_t i = 0; i < b->news.count; i++) {
        encode_item(&w, b->news.v[i]);
    }
    mu_jw_array_end(&w);
    plug_kv_array(&w, "told");
    for (size_t i = 0; i < b->told.count; i++) {
        mu_jw_object_begin(&w);
        mu_jw_kv_int(&w, "hash", b->told.v[i].hash);
        mu_jw_kv_int(&w, "at", b->told.v[i].wall_ms);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    return mu_buf_take(&out);
}

static void append(json_t *object, const char *key, json_t *row)
{
    (void)json_array_append_new(json_object_get(object, key), row);
}

void al_book_encode(const struct al_book *b, char **out_settings, char **out_state)
{
    json_auto_t *settings =
        json_pack("{s:i,s:[],s:[]}", "format", FORMAT, "slots", "mutes");
    for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
        const struct al_receiver *r = &b->receivers[slot];
        append(settings, "slots",
               json_pack("{s:I,s:s*,s:s*,s:s*,s:s*}", "id", (json_int_t)r->id, "name",
                         r->name, "kind", r->kind, "apps", r->apps, "sealed", r->sealed));
    }
    for (size_t i = 0; i < b->mutes.count; i++) {
        const struct al_mark *m = &b->mutes.v[i];
        append(settings, "mutes",
               json_pack("{s:s,s:I}", "app", m->app, "until", (json_int_t)m->wall_ms));
    }
    *out_settings = json_dumps(settings, JSON_COMPACT);
    *out_state = encode_state(b);
}

bool al_book_decode(struct al_book *b, const char *settings, const char *state)
{
    json_auto_t *set = json_loads(settings, 0, NULL), *had = json_loads(state, 0, NULL);
    if ((settings != NULL && plug_number(set, "format") != FORMAT) ||
        (state != NULL && plug_number(had, "format") != FORMAT)) {
        return false;
    }
    uint32_t known = 0;
    size_t i;
    json_t *row;
    json_array_foreach (json_object_get(set, "slots"), i, row) {
        const json_t *own = json_array_get(json_object_get(had, "slots"), i);
        if (i >= AL_RECEIVERS_MAX || plug_text(row, "name")[0] == '\0') {
            continue;
        }
        b->receivers[i] =
            (struct al_receiver){.name = mu_xstrdup(plug_text(row, "name")),
                                 .kind = mu_xstrdup(plug_text(row, "kind")),
                                 .apps = mu_xstrdup(plug_text(row, "apps")),
                                 .sealed = mu_xstrdup(plug_text(row, "sealed")),
                                 .id = plug_number(row, "id")};
        /* After a restore, the state may be about another receiver in this slot. */
        if (plug_number(own, "id") == b->receivers[i].id) {
            known |= 1u << i;
            b->receivers[i].dropped = (uint32_t)plug_number(own, "dropped");
        }
    }
    json_array_foreach (json_object_get(set, "mutes"), i, row) {
        (void)al_mute(b, plug_text(row, "app"), plug_number(row, "until"));
    }
    b->version = b->stored = 1;
    if (known == 0) {
        b->floor_wall_ms = b->wall_ms;
        b->version += al_has_listeners(b);
        return true;
    }
    b->floor_wall_ms = plug_number(had, "floor");
    json_array_foreach (json_object_get(had, "told"), i, row) {
        const struct al_told t = {plug_number(row, "hash"), plug_number(row, "at")};
        MU_VEC_PUSH(&b->told, t);
    }
    return decode_items(b, json_object_get(had, "alerts"), false, known) &&
           decode_items(b, json_object_get(had, "news"), true, known);
}

json_t *al_time_json(int64_t wall_ms)
{
    char text[MU_TIME_TEXT];
    mu_time_format(wall_ms, text);
    return wall_ms != 0 ? json_string(text) : NULL;
}

json_t *al_item_json(const struct al_item *a)
{
    static const char *const states[] = {"pending", "firing", "resolved", "event"};
    return json_pack(
        "{s:s,s:s,s:s,s:s,s:s*,s:o*,s:o*,s:o*}", "state", states[a->state], "key", a->key,
        "text", a->text, "command", a->command, "app", a->app[0] != '\0' ? a->app : NULL,
        "since", al_time_json(a->since_wall_ms), "until", al_time_json(a->until_wall_ms),
        "affected_apps", a->explained > 0 ? json_integer(a->explained) : NULL);
}
