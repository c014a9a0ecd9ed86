/* See codec_records.h. */
#include "codec_records.h"

#include "base/hash.h"
#include "codec_fields.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_source.h"
#include "definitions/jobs/codec_job.h"
#include "definitions/json/codec_value.h"
#include "images/codec_table.h"
#include "images/row_shape.h"
#include "kit/codec_routes.h"
#include "records/app_json.h"
#include "releases/record_shape.h"

/* The projects share each of the first two amounts. Copies cannot push books out. */
#define BOOKS_BYTES ((size_t)6 << 20)
#define COPIES_BYTES ((size_t)8 << 20)
#define ALL_BYTES ((size_t)15 << 20)
#define ONE_BOOK_BYTES ((size_t)192 << 10)
#define OWN_COPIES_BYTES ((size_t)2 << 20)

#define CHANGE_FIELDS(F)                                                                 \
    F(TEXT_ID, id)                                                                       \
    F(TEXT, event)                                                                       \
    F(NUMBER, before)                                                                    \
    F(NUMBER, after) F(NUMBER, countBefore) F(NUMBER, countAfter) F(FLAG, ahead)
PLUG_SHAPE(CHANGE, CHANGE_FIELDS);
#define RELEASE_FIELDS(F)                                                                \
    F(NUMBER_ID, number)                                                                 \
    F(NUMBER, restores)                                                                  \
    F(TEXT, kind)                                                                        \
    F(TEXT, outcome)                                                                     \
    F(NUMBER, at)                                                                        \
    F(NUMBER, version)                                                                   \
    F(TEXT, author)                                                                      \
    F(TEXT, commit)                                                                      \
    F(TEXT, subject)                                                                     \
    F(TEXT, deployment)                                                                  \
    F(TEXT, reason)                                                                      \
    F(TEXT, record)                                                                      \
    F(FLAG, flawed)                                                                      \
    F(LIST, unready)                                                                     \
    F(LIST, secrets)                                                                     \
    F(MAP, origins)                                                                      \
    F(MAP, originsBefore)                                                                \
    F(FLAG, partial) F(FLAG, undone) F(FLAG, removal) F(RECORD_LIST, changes, CHANGE)
PLUG_SHAPE(RELEASE, RELEASE_FIELDS);
#define MEMBER_FIELDS(F)                                                                 \
    F(TEXT_ID, id)                                                                       \
    F(NUMBER, version)                                                                   \
    F(NUMBER, config)                                                                    \
    F(NUMBER, applied)                                                                   \
    F(NUMBER, count) F(FLAG, stopped) F(FLAG, doomed) F(FLAG, inPreview) F(TEXT, origin)
PLUG_SHAPE(MEMBER, MEMBER_FIELDS);
#define INTENT_FIELDS(F)                                                                 \
    F(TEXT, kind)                                                                        \
    F(TEXT, author)                                                                      \
    F(TEXT, commit)                                                                      \
    F(NUMBER_ID, at)                                                                     \
    F(NUMBER, number) F(NUMBER, restores) F(FLAG, announced) F(FLAG, closed)
PLUG_SHAPE(INTENT, INTENT_FIELDS);
#define PREVIEW_FIELDS(F)                                                                \
    F(NUMBER, expires) F(NUMBER, lifetime) F(FLAG, pending) F(TEXT, author) F(LIST, keep)
PLUG_SHAPE(PREVIEW, PREVIEW_FIELDS);
#define BOOK_FIELDS(F)                                                                   \
    F(RECORD_LIST, releases, RELEASE)                                                    \
    F(RECORD_LIST, members, MEMBER)                                                      \
    F(RECORD, intent, INTENT)                                                            \
    F(RECORD, preview, PREVIEW)                                                          \
    F(MAP, secrets)                                                                      \
    F(LIST, spans)                                                                       \
    F(MAP, dropped)                                                                      \
    F(RECORD_LIST, images, IMAGE_ROW)                                                    \
    F(MAP, pulled)                                                                       \
    F(NUMBER, since)                                                                     \
    F(NUMBER, seen)                                                                      \
    F(NUMBER, last)                                                                      \
    F(FLAG, down)                                                                        \
    F(FLAG, previewParent) F(TEXT, chore) F(TEXT, choreAuthor) F(TEXT, problem)
PLUG_SHAPE(BOOK, BOOK_FIELDS);

/* A copy is written once, so a newer version's fields stay without a declaration. */
const struct plug_record_kind prj_record_kinds[] = {{"p", PLUG_FIELDS(BOOK)},
                                                    {"c", NULL},
                                                    {"r", PLUG_FIELDS(REL_HEAD)},
                                                    {"d", NULL},
                                                    {"m", NULL},
                                                    {0}};
const char *const prj_kind_names[] = {"change",   "apply",     "edit", "restart",
                                      "rollback", "variables", NULL};
const char *const prj_outcome_names[] = {"unknown",     "running", "paused",
                                         "succeeded",   "failed",  "cancelled",
                                         "interrupted", "failed",  NULL};
const char *const prj_event_names[] = {"update", "create", "restart", "delete", NULL};
static const char *const chore_names[] = {"none", "resume",   "drop", "remove",
                                          "part", "rollback", NULL};

/* ---- books ---- */

static json_t *encode_change(const struct prj_change *c)
{
    json_t *o = json_object();
    prj_put_text(o, CHANGE.id, c->id);
    prj_put_text(o, CHANGE.event, prj_event_names[c->event]);
    prj_put_number(o, CHANGE.before, c->before_ms);
    prj_put_number(o, CHANGE.after, c->after_ms);
    prj_put_number(o, CHANGE.countBefore, c->count_before);
    prj_put_number(o, CHANGE.countAfter, c->count_after);
    prj_put_flag(o, CHANGE.ahead, c->is_ahead);
    return o;
}

static struct prj_change decode_change(const json_t *o)
{
    return (struct prj_change){
        .id = mu_xstrdup(plug_get_text(o, CHANGE.id)),
        .event = prj_take_word(o, CHANGE.event, prj_event_names),
        .before_ms = plug_get_number(o, CHANGE.before),
        .after_ms = plug_get_number(o, CHANGE.after),
        .count_before = (uint32_t)plug_get_number(o, CHANGE.countBefore),
        .count_after = (uint32_t)plug_get_number(o, CHANGE.countAfter),
        .is_ahead = plug_get_flag(o, CHANGE.ahead)};
}

static json_t *encode_release(const struct prj_release *r)
{
    json_t *o = json_object(), *changes = json_array();
    prj_put_number(o, RELEASE.number, r->number);
    prj_put_number(o, RELEASE.restores, r->restores);
    prj_put_text(o, RELEASE.kind, prj_kind_names[r->kind]);
    prj_put_text(o, RELEASE.outcome, prj_outcome_names[r->outcome]);
    prj_put_number(o, RELEASE.at, r->at_ms);
    prj_put_number(o, RELEASE.version, r->version_ms);
    prj_put_text(o, RELEASE.author, r->author);
    prj_put_text(o, RELEASE.commit, r->commit);
    prj_put_text(o, RELEASE.subject, r->subject);
    prj_put_text(o, RELEASE.deployment, r->deployment);
    prj_put_text(o, RELEASE.reason, r->reason);
    prj_put_flag(o, RELEASE.partial, r->is_partial);
    prj_put_flag(o, RELEASE.undone, r->is_undone);
    prj_put_flag(o, RELEASE.removal, r->is_removal);
    if (r->outcome == PRJ_FLAWED) {
        prj_put_flag(o, RELEASE.flawed, true);
        plug_set(o, RELEASE.unready, prj_list_encode(&r->unready));
    }
    prj_put_text(o, RELEASE.record, r->record);
    plug_set(o, RELEASE.secrets, prj_secret_changes_encode(&r->secrets));
    plug_set(o, RELEASE.origins, prj_map_encode(&r->origins));
    plug_set(o, RELEASE.originsBefore, prj_map_encode(&r->origins_before));
    for (size_t i = 0; i < r->changes.count; i++) {
        json_array_append_new(changes, encode_change(&r->changes.v[i]));
    }
    plug_set(o, RELEASE.changes, changes);
    return o;
}

static struct prj_release decode_release(const json_t *o)
{
    struct prj_release r = {.number = (uint32_t)plug_get_number(o, RELEASE.number),
                            .restores = (uint32_t)plug_get_number(o, RELEASE.restores),
                            .kind = prj_take_word(o, RELEASE.kind, prj_kind_names),
                            .outcome =
                                prj_take_word(o, RELEASE.outcome, prj_outcome_names),
                            .at_ms = plug_get_number(o, RELEASE.at),
                            .version_ms = plug_get_number(o, RELEASE.version),
                            .author = prj_take_text(o, RELEASE.author),
                            .commit = prj_take_text(o, RELEASE.commit),
                            .subject = prj_take_text(o, RELEASE.subject),
                            .deployment = prj_take_text(o, RELEASE.deployment),
                            .reason = prj_take_text(o, RELEASE.reason),
                            .is_partial = plug_get_flag(o, RELEASE.partial),
                            .is_undone = plug_get_flag(o, RELEASE.undone),
                            .is_removal = plug_get_flag(o, RELEASE.removal),
                            .record = prj_take_text(o, RELEASE.record)};
    /* An older leader keeps the flag, whatever it does to the release. */
    if (plug_get_flag(o, RELEASE.flawed) && r.outcome == PRJ_FAILED && !r.is_undone) {
        r.outcome = PRJ_FLAWED;
        prj_list_decode(plug_get(o, RELEASE.unready), &r.unready);
    }
    prj_secret_changes_decode(plug_get(o, RELEASE.secrets), &r.secrets);
    prj_map_decode(plug_get(o, RELEASE.origins), &r.origins);
    prj_map_decode(plug_get(o, RELEASE.originsBefore), &r.origins_before);
    size_t i;
    const json_t *change;
    json_array_foreach (plug_get(o, RELEASE.changes), i, change) {
        MU_VEC_PUSH(&r.changes, decode_change(change));
    }
    return r;
}

static json_t *encode_member(const struct prj_member *m)
{
    json_t *o = json_object();
    prj_put_text(o, MEMBER.id, m->id);
    prj_put_number(o, MEMBER.version, m->version_ms);
    prj_put_number(o, MEMBER.config, m->config_ms);
    prj_put_number(o, MEMBER.applied, m->applied_ms);
    prj_put_number(o, MEMBER.count, m->count);
    prj_put_flag(o, MEMBER.stopped, m->is_stopped);
    prj_put_flag(o, MEMBER.doomed, m->is_doomed);
    prj_put_flag(o, MEMBER.inPreview, m->is_in_preview);
    prj_put_text(o, MEMBER.origin, m->origin);
    return o;
}

static struct prj_member decode_member(const json_t *o)
{
    return (struct prj_member){.id = mu_xstrdup(plug_get_text(o, MEMBER.id)),
                               .version_ms = plug_get_number(o, MEMBER.version),
                               .config_ms = plug_get_number(o, MEMBER.config),
                               .applied_ms = plug_get_number(o, MEMBER.applied),
                               .count = (uint32_t)plug_get_number(o, MEMBER.count),
                               .is_stopped = plug_get_flag(o, MEMBER.stopped),
                               .is_doomed = plug_get_flag(o, MEMBER.doomed),
                               .is_in_preview = plug_get_flag(o, MEMBER.inPreview),
                               .origin = prj_take_text(o, MEMBER.origin)};
}

static json_t *encode_intent(const struct prj_intent *in)
{
    json_t *o = json_object();
    prj_put_text(o, INTENT.kind, prj_kind_names[in->kind]);
    prj_put_text(o, INTENT.author, in->author);
    prj_put_text(o, INTENT.commit, in->commit);
    prj_put_number(o, INTENT.at, in->at_ms);
    prj_put_number(o, INTENT.number, in->number);
    prj_put_number(o, INTENT.restores, in->restores);
    prj_put_flag(o, INTENT.announced, in->is_announced);
    prj_put_flag(o, INTENT.closed, in->is_closed);
    return o;
}

static struct prj_intent decode_intent(const json_t *o)
{
    return (struct prj_intent){.kind = prj_take_word(o, INTENT.kind, prj_kind_names),
                               .author = prj_take_text(o, INTENT.author),
                               .commit = prj_take_text(o, INTENT.commit),
                               .at_ms = plug_get_number(o, INTENT.at),
                               .number = (uint32_t)plug_get_number(o, INTENT.number),
                               .restores = (uint32_t)plug_get_number(o, INTENT.restores),
                               .is_announced = plug_get_flag(o, INTENT.announced),
                               .is_closed = plug_get_flag(o, INTENT.closed)};
}

static json_t *encode_preview(const struct prj_preview *preview)
{
    if (preview->expires_ms == 0) {
        return NULL;
    }
    json_t *o = json_object();
    prj_put_number(o, PREVIEW.expires, preview->expires_ms);
    prj_put_number(o, PREVIEW.lifetime, preview->lifetime_ms);
    prj_put_flag(o, PREVIEW.pending, preview->is_pending);
    prj_put_text(o, PREVIEW.author, preview->author);
    plug_set(o, PREVIEW.keep, prj_list_encode(&preview->keep));
    return o;
}

static struct prj_preview decode_preview(const json_t *o)
{
    struct prj_preview preview = {.expires_ms = plug_get_number(o, PREVIEW.expires),
                                  .lifetime_ms = plug_get_number(o, PREVIEW.lifetime),
                                  .is_pending = plug_get_flag(o, PREVIEW.pending),
                                  .author = prj_take_text(o, PREVIEW.author)};
    prj_list_decode(plug_get(o, PREVIEW.keep), &preview.keep);
    return preview;
}

static json_t *encode_spans(const struct prj_spans *all)
{
    json_t *list = all->count > 0 ? json_array() : NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct prj_span *s = &all->v[i];
        json_array_append_new(
            list, json_pack("{s:s, s:s, s:s, s:I, s:I}", "secret", s->secret, "version",
                            s->version, "variable", s->variable, "start",
                            (json_int_t)s->start, "length", (json_int_t)s->len));
    }
    return list;
}

static void decode_spans(const json_t *list, struct prj_spans *out)
{
    size_t i;
    const json_t *o;
    json_array_foreach (list, i, o) {
        const struct prj_span span = {
            mu_xstrdup(plug_text(o, "secret")), mu_xstrdup(plug_text(o, "version")),
            mu_xstrdup(plug_text(o, "variable")), (size_t)plug_number(o, "start"),
            (size_t)plug_number(o, "length")};
        MU_VEC_PUSH(out, span);
    }
}

static char *encode_book(const struct prj_book *b)
{
    json_auto_t *o = json_object();
    json_t *releases = json_array(), *members = json_array(), *secrets = json_object();
    for (size_t i = 0; i < b->releases.count; i++) {
        json_array_append_new(releases, encode_release(&b->releases.v[i]));
    }
    for (size_t i = 0; i < b->members.count; i++) {
        json_array_append_new(members, encode_member(&b->members.v[i]));
    }
    for (size_t i = 0; i < b->secrets.count; i++) {
        json_object_set_new(secrets, b->secrets.v[i].key,
                            json_string(b->secrets.v[i].value));
    }
    plug_set(o, BOOK.pulled, prj_map_encode(&b->images.pulled));
    plug_set(o, BOOK.images, prj_image_rows_encode(&b->images));
    plug_set(o, BOOK.dropped, prj_map_encode(&b->dropped));
    plug_set(o, BOOK.releases, releases);
    plug_set(o, BOOK.members, members);
    plug_set(o, BOOK.secrets, secrets);
    plug_set(o, BOOK.spans, encode_spans(&b->spans));
    plug_set(o, BOOK.intent, encode_intent(&b->intent));
    plug_set(o, BOOK.preview, encode_preview(&b->preview));
    prj_put_number(o, BOOK.since, b->since_ms);
    prj_put_number(o, BOOK.seen, b->seen_ms);
    prj_put_number(o, BOOK.last, b->last_number);
    prj_put_flag(o, BOOK.down, b->is_down);
    prj_put_flag(o, BOOK.previewParent, b->is_preview_parent);
    prj_put_text(o, BOOK.chore, chore_names[b->chore]);
    prj_put_text(o, BOOK.choreAuthor, b->chore_author);
    prj_put_text(o, BOOK.problem, b->problem);
    return json_dumps(o, JSON_COMPACT);
}

static bool decode_book(struct mu_slice text, struct prj_book *b)
{
    json_auto_t *o = json_loadb(text.data, text.len, 0, NULL);
    *b = (struct prj_book){.intent = decode_intent(plug_get(o, BOOK.intent)),
                           .preview = decode_preview(plug_get(o, BOOK.preview)),
                           .since_ms = plug_get_number(o, BOOK.since),
                           .seen_ms = plug_get_number(o, BOOK.seen),
                           .last_number = (uint32_t)plug_get_number(o, BOOK.last),
                           .is_down = plug_get_flag(o, BOOK.down),
                           .is_preview_parent = plug_get_flag(o, BOOK.previewParent),
                           .chore = prj_take_word(o, BOOK.chore, chore_names),
                           .chore_author = prj_take_text(o, BOOK.choreAuthor),
                           .problem = prj_take_text(o, BOOK.problem)};
    size_t i;
    const char *name;
    json_t *item;
    json_array_foreach (plug_get(o, BOOK.releases), i, item) {
        MU_VEC_PUSH(&b->releases, decode_release(item));
    }
    json_array_foreach (plug_get(o, BOOK.members), i, item) {
        MU_VEC_PUSH(&b->members, decode_member(item));
    }
    json_object_foreach (plug_get(o, BOOK.secrets), name, item) {
        mu_pairs_add(&b->secrets, name,
                     json_is_string(item) ? json_string_value(item) : "");
    }
    decode_spans(plug_get(o, BOOK.spans), &b->spans);
    prj_map_decode(plug_get(o, BOOK.pulled), &b->images.pulled);
    prj_image_rows_decode(plug_get(o, BOOK.images), &b->images);
    prj_map_decode(plug_get(o, BOOK.dropped), &b->dropped);
    return json_is_object(o) && prj_book_is_sound(b);
}

/* ---- copies ---- */

static void write_whole_job(struct mu_jw *w, const struct job *job)
{
    mu_jw_object_begin(w);
    mrt_job_write(w, job, true);
    mu_jw_object_end(w);
}

json_t *prj_job_comparable(const struct job *job)
{
    struct mu_jw w;
    MU_AUTO_BUF(text, MU_STORE_BYTES_MAX);
    mu_jw_init(&w, &text);
    write_whole_job(&w, job);
    json_t *c = json_loadb(mu_buf_str(&text), text.len, JSON_ALLOW_NUL, NULL);
    mrt_job_make_comparable(c);
    return c;
}

bool prj_jobs_are_alike(const struct job *a, const struct job *b, bool ignores_pause)
{
    struct job other = *b; /* borrows all members */
    other.schedule.is_enabled =
        ignores_pause ? a->schedule.is_enabled : b->schedule.is_enabled;
    json_auto_t *x = prj_job_comparable(a), *y = prj_job_comparable(&other);
    return json_equal(x, y) != 0;
}

void prj_copy_encode(const struct prj_copy *c, struct mu_buf *out)
{
    MU_PRE(c->app != NULL || c->job != NULL);
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_key(&w, c->app != NULL ? "app" : "job");
    if (c->app != NULL) {
        app_encode(&w, c->app);
    } else {
        write_whole_job(&w, c->job);
        mu_jw_kv_bool(&w, "walled", c->job->is_walled);
        mrt_source_encode(&w, c->job->task);
    }
    mu_jw_object_end(&w);
}

struct job *prj_job_copy_decode(const void *value, size_t len)
{
    struct mrt_problems problems = {0};
    json_auto_t *o = json_loadb(value, len, JSON_ALLOW_NUL, NULL);
    if (json_object_get(o, "job") == NULL) {
        return NULL;
    }
    struct job *job =
        mrt_job_decode(&(struct mrt_at){&problems, ""}, json_object_get(o, "job"),
                       &(struct mrt_job_source){0});
    job->is_walled = json_is_true(json_object_get(o, "walled"));
    mrt_source_decode(o, job->task);
    if (mrt_problems_any(&problems)) {
        job_unref(mu_steal(&job));
    }
    mrt_problems_release(&problems);
    return job;
}

struct mu_app *prj_app_copy_decode(const void *value, size_t len)
{
    struct mu_error ignored;
    mu_auto_jv struct mu_jv *o = mu_jv_parse(value, len);
    const struct mu_jv *app = mu_jv_get(o, "app");
    return app != NULL ? app_decode(&(struct mu_jr){.err = &ignored}, app) : NULL;
}

/* A copy that this version cannot read stays in the store, and counts as not kept. */
static void decode_copy(void *arg, const char *key, const void *value, size_t len)
{
    struct prj_project *j = arg;
    struct prj_copy *c = MU_NEW(struct prj_copy);
    c->app = prj_app_copy_decode(value, len);
    c->job = c->app == NULL ? prj_job_copy_decode(value, len) : NULL;
    c->stored_bytes = len;
    (void)mu_omap_put(&j->copies, strchr(key, ' ') + 1, c);
}

/* ---- the store ---- */

struct unsaved {
    char *text; /* NULL: a deletion */
    uint64_t version;
};

static size_t record_bytes(const struct prj *p, const char *key)
{
    const struct unsaved *u = mu_omap_get(&p->unsaved, key);
    struct mu_slice stored = {0};
    if (u != NULL) {
        return u->text != NULL ? strlen(key) + strlen(u->text) : 0;
    }
    return plug_records_get(&p->records, key, &stored, NULL) > 0
               ? strlen(key) + stored.len
               : 0;
}

/* All projects share the commits, so a record that the store would refuse must stay out.
 */
static bool
put_stored(struct prj *p, const char *key, const char *text, size_t limit_bytes)
{
    size_t old = record_bytes(p, key),
           bytes = text != NULL ? strlen(key) + strlen(text) : 0;
    if (bytes > old &&
        (p->stored_bytes - old + bytes > limit_bytes || bytes > MU_REGISTRY_VALUE_MAX)) {
        return false;
    }
    if (old + bytes == 0) {
        return true;
    }
    struct unsaved *u = mu_omap_get(&p->unsaved, key);
    if (u == NULL) {
        u = MU_NEW(struct unsaved);
        (void)mu_omap_put(&p->unsaved, key, u);
    }
    mu_text_set(&u->text, text);
    u->version = ++p->version;
    p->stored_bytes = p->stored_bytes - old + bytes;
    prj_look_within(p, NULL, 0);
    return true;
}

bool prj_records_put(struct prj *p, const char *key, const char *text)
{
    return put_stored(p, key, text, ALL_BYTES - BOOKS_BYTES / 4);
}

bool prj_records_erase(struct prj *p, const char *key)
{
    return record_bytes(p, key) > 0 && put_stored(p, key, NULL, 0);
}

char *prj_maintenance_key(const char *project)
{
    return mu_xasprintf("m%s", project);
}

void prj_records_collect(void *prj, struct plug_batch *batch)
{
    mu_omap_foreach (e, &((struct prj *)prj)->unsaved) {
        const char *text = ((const struct unsaved *)e->value)->text;
        plug_batch_put_bytes(batch, e->key, text, text != NULL ? strlen(text) : 0);
    }
}

void prj_records_forget_saved(struct prj *p, uint64_t version)
{
    mu_omap_foreach_safe (e, &p->unsaved) {
        struct unsaved *u = e->value;
        if (u->version <= version) {
            free(u->text);
            free(mu_omap_remove(&p->unsaved, e->key));
        }
    }
}

static void list_stored(void *arg, const char *key, const void *value, size_t len)
{
    struct prj *p = arg;
    (void)value;
    p->stored_bytes += strlen(key) + len;
    if (key[0] == 'p' && key[1] == '/') {
        (void)prj_project_get(p, key + 1);
    }
}

void prj_records_list(struct prj *p)
{
    p->version = p->stored_bytes = 0;
    (void)plug_records_list(&p->records, "", list_stored, p,
                            NULL); /* else `lost` follows */
}

int prj_records_read(struct prj *p, struct prj_project *j)
{
    mu_auto_free char *key = mu_xasprintf("p%s", j->id);
    mu_auto_free char *prefix = mu_xasprintf("c%s ", j->id);
    struct mu_slice text = {0};
    int rc = plug_records_get(&p->records, key, &text, NULL);
    if (rc < 0 || j->is_read) {
        return rc < 0 ? rc : 0;
    }
    j->is_read = true;
    /* The deletion of a project of this name may be on its way. */
    if (rc == 0 || mu_omap_get(&p->unsaved, key) != NULL) {
        return 0;
    }
    j->stored_hash = mu_hash64(0, text.data, text.len);
    if (!decode_book(text, &j->book)) {
        plug_records_damage(&p->records, NULL);
        return MU_E_CORRUPT;
    }
    rc = plug_records_list(&p->records, prefix, decode_copy, j, NULL);
    return rc < 0 ? rc : 0;
}

struct copying {
    struct prj *p;
    struct prj_project *j;
    const struct prj_survey *older;
    size_t bytes;
};

static struct prj_copy *
make_copy(const struct copying *w, const char *id, int64_t version_ms)
{
    const struct job *job = prj_is_job(id) ? prj_survey_job(&w->j->survey, id) : NULL;
    const struct mu_app *app =
        w->older != NULL ? prj_survey_version(w->older, id, version_ms) : NULL;
    if (app == NULL && (job == NULL || job->version_ms != version_ms)) {
        return NULL;
    }
    struct prj_copy *c = MU_NEW(struct prj_copy);
    c->app = app != NULL ? mu_app_ref(app) : NULL;
    c->job = app == NULL ? job_ref(job) : NULL;
    const struct prj_copy_name name = prj_copy_name(id, version_ms);
    mu_auto_free char *key = mu_xasprintf("c%s %s", w->j->id, name.s);
    MU_AUTO_BUF(text, MU_REGISTRY_VALUE_MAX);
    prj_copy_encode(c, &text);
    if (mu_buf_ok(&text) &&
        put_stored(w->p, key, mu_buf_str(&text), ALL_BYTES - BOOKS_BYTES / 2)) {
        c->stored_bytes = text.len;
    }
    (void)mu_omap_put(&w->j->copies, name.s, c);
    return c;
}

static void need_copy(struct copying *w, const char *id, int64_t version_ms)
{
    if (version_ms == 0 || w->bytes > OWN_COPIES_BYTES ||
        prj_survey_version(&w->j->survey, id, version_ms) != NULL) {
        return;
    }
    struct prj_copy *c = mu_omap_get(&w->j->copies, prj_copy_name(id, version_ms).s);
    c = c != NULL ? c : make_copy(w, id, version_ms);
    if (c != NULL && !c->is_needed) {
        c->is_needed = true;
        w->bytes += c->stored_bytes;
    }
}

static void
write_copies(struct prj *p, struct prj_project *j, const struct prj_survey *older)
{
    enum { FAVOURED_RELEASES = 3 };
    const struct prj_book *b = &j->book;
    struct copying w = {p, j, older, 0};
    for (size_t i = 0; i < b->members.count; i++) {
        need_copy(&w, b->members.v[i].id, b->members.v[i].config_ms);
        if (!prj_is_job(b->members.v[i].id)) {
            need_copy(&w, b->members.v[i].id, b->members.v[i].applied_ms);
        }
    }
    for (size_t age = 0;
         age < b->releases.count &&
         (age < FAVOURED_RELEASES || w.bytes < COPIES_BYTES / p->projects.count);
         age++) {
        const struct prj_release *r = &b->releases.v[b->releases.count - 1 - age];
        for (size_t i = 0; i < r->changes.count; i++) {
            need_copy(&w, r->changes.v[i].id, r->changes.v[i].before_ms);
        }
    }
    mu_omap_foreach_safe (e, &j->copies) {
        struct prj_copy *c = e->value;
        if (c->is_needed) {
            c->is_needed = false;
            continue;
        }
        mu_auto_free char *key = mu_xasprintf("c%s %s", j->id, e->key);
        (void)put_stored(p, key, NULL, 0); /* a deletion always fits */
        prj_copy_destroy(mu_omap_remove(&j->copies, e->key));
    }
}

static void trim_book(struct prj_book *b, size_t share_bytes)
{
    enum { RELEASE_BYTES = 300, CHANGE_BYTES = 110 };
    size_t kept = 0;
    for (size_t bytes = 0; kept < b->releases.count &&
                           (kept < 2 || (bytes < share_bytes && bytes < ONE_BOOK_BYTES));
         kept++) {
        const struct prj_release *r = &b->releases.v[b->releases.count - 1 - kept];
        bytes += RELEASE_BYTES * (1 + r->secrets.count);
        for (size_t i = 0; i < r->origins.count; i++) {
            bytes += 2 * (CHANGE_BYTES + strlen(r->origins.v[i].value));
        }
        for (size_t i = 0; i < r->changes.count; i++) {
            bytes += CHANGE_BYTES + strlen(r->changes.v[i].id);
        }
    }
    while (b->releases.count > kept) {
        prj_book_drop_oldest(b);
    }
}

void prj_records_write(struct prj *p,
                       struct prj_project *j,
                       const struct prj_survey *older)
{
    MU_PRE(j->is_read && prj_book_is_sound(&j->book));
    trim_book(&j->book, BOOKS_BYTES / p->projects.count);
    write_copies(p, j, older);
    mu_auto_free char *key = mu_xasprintf("p%s", j->id);
    mu_auto_free char *text = j->book.since_ms != 0 ? encode_book(&j->book) : NULL;
    uint64_t hash = text != NULL ? mu_hash64(0, text, strlen(text)) : 0;
    if (hash == j->stored_hash) {
        return;
    }
    if (text == NULL) { /* a later project of this name must begin without the mode */
        mu_auto_free char *mode = prj_maintenance_key(j->id);
        (void)prj_records_erase(p, mode);
    }
    bool fits = put_stored(p, key, text, ALL_BYTES);
    if (!fits && !j->lacks_room) {
        p->host->log(p->host, MU_WARN,
                     "the store has no room for the releases of a project", "project=%s",
                     j->id);
    }
    j->lacks_room = !fits;
    j->stored_hash = fits ? hash : j->stored_hash;
    j->version = p->version;
}
