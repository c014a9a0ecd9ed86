/* See codec.h. */
#include "codec.h"

#include <muster/time.h>

#include "kit/json_members.h"

enum { FORMAT = 1 };
#define ITEM "{s:i,s:s,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:I,s:I}"

#define AL_SLOT_FIELDS(F)                                                                \
    F(NUMBER_ID, id) F(TEXT, name) F(TEXT, kind) F(TEXT, apps) F(TEXT, sealed)
PLUG_SHAPE(AL_SLOT, AL_SLOT_FIELDS);
#define AL_MUTE_FIELDS(F) F(TEXT_ID, app) F(NUMBER, until)
PLUG_SHAPE(AL_MUTE, AL_MUTE_FIELDS);
#define AL_SETTINGS_FIELDS(F)                                                            \
    F(NUMBER, format) F(RECORD_LIST, slots, AL_SLOT) F(RECORD_LIST, mutes, AL_MUTE)
PLUG_SHAPE(AL_SETTINGS, AL_SETTINGS_FIELDS);

#define AL_LOSS_FIELDS(F) F(NUMBER_ID, id) F(NUMBER, dropped)
PLUG_SHAPE(AL_LOSS, AL_LOSS_FIELDS);
#define AL_ITEM_FIELDS(F)                                                                \
    F(NUMBER, state)                                                                     \
    F(TEXT_ID, key)                                                                      \
    F(TEXT, text)                                                                        \
    F(TEXT, command)                                                                     \
    F(TEXT, app)                                                                         \
    F(TEXT, cause)                                                                       \
    F(NUMBER, since) F(NUMBER, until) F(NUMBER, to) F(NUMBER, explained) F(NUMBER, bad)
PLUG_SHAPE(AL_ITEM, AL_ITEM_FIELDS);
#define AL_TOLD_FIELDS(F) F(NUMBER, hash) F(NUMBER, at)
PLUG_SHAPE(AL_TOLD, AL_TOLD_FIELDS);
/* `told` is a long list of AL_TOLD, which is not matched with the stored one. */
#define AL_STATE_FIELDS(F)                                                               \
    F(NUMBER, format)                                                                    \
    F(NUMBER, floor)                                                                     \
    F(RECORD_LIST, slots, AL_LOSS)                                                       \
    F(RECORD_LIST, alerts, AL_ITEM) F(RECORD_LIST, news, AL_ITEM) F(LIST, told)
PLUG_SHAPE(AL_STATE, AL_STATE_FIELDS);

const struct plug_record_kind al_kinds[] = {
    {AL_SETTINGS_KEY, PLUG_FIELDS(AL_SETTINGS)},
    {AL_STATE_KEY, PLUG_FIELDS(AL_STATE)},
    {0},
};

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
    if ((settings != NULL && plug_get_number(set, AL_SETTINGS.format) != FORMAT) ||
        (state != NULL && plug_get_number(had, AL_STATE.format) != FORMAT)) {
        return false;
    }
    uint32_t known = 0;
    size_t i;
    json_t *row;
    json_array_foreach (plug_get(set, AL_SETTINGS.slots), i, row) {
        const json_t *own = json_array_get(plug_get(had, AL_STATE.slots), i);
        if (i >= AL_RECEIVERS_MAX || plug_get_text(row, AL_SLOT.name)[0] == '\0') {
            continue;
        }
        b->receivers[i] =
            (struct al_receiver){.name = mu_xstrdup(plug_get_text(row, AL_SLOT.name)),
                                 .kind = mu_xstrdup(plug_get_text(row, AL_SLOT.kind)),
                                 .apps = mu_xstrdup(plug_get_text(row, AL_SLOT.apps)),
                                 .sealed = mu_xstrdup(plug_get_text(row, AL_SLOT.sealed)),
                                 .id = plug_get_number(row, AL_SLOT.id)};
        /* After a restore, the state may be about another receiver in this slot. */
        if (plug_get_number(own, AL_LOSS.id) == b->receivers[i].id) {
            known |= 1u << i;
            b->receivers[i].dropped = (uint32_t)plug_get_number(own, AL_LOSS.dropped);
        }
    }
    json_array_foreach (plug_get(set, AL_SETTINGS.mutes), i, row) {
        (void)al_mute(b, plug_get_text(row, AL_MUTE.app),
                      plug_get_number(row, AL_MUTE.until));
    }
    b->version = b->stored = 1;
    if (known == 0) {
        b->floor_wall_ms = b->wall_ms;
        b->version += al_has_listeners(b);
        return true;
    }
    b->floor_wall_ms = plug_get_number(had, AL_STATE.floor);
    json_array_foreach (plug_get(had, AL_STATE.told), i, row) {
        const struct al_told t = {plug_get_number(row, AL_TOLD.hash),
                                  plug_get_number(row, AL_TOLD.at)};
        MU_VEC_PUSH(&b->told, t);
    }
    return decode_items(b, plug_get(had, AL_STATE.alerts), false, known) &&
           decode_items(b, plug_get(had, AL_STATE.news), true, known);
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
