/* See book.h. */
#include "book.h"

#include "kit/texts.h"

/* The files of folders travel between the holders and the services. */
enum { APPLY_MS = 3600 * 1000 };
enum { ORIGINS_BYTES_MAX = 128 * 1024, COMMIT_TEXT_MAX = 80 };

static size_t member_place(const struct prj_book *b, const char *id)
{
    size_t low = 0, high = b->members.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(b->members.v[middle].id, id) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct prj_member *prj_book_member(const struct prj_book *b, const char *id)
{
    size_t at = member_place(b, id);
    return at < b->members.count && strcmp(b->members.v[at].id, id) == 0
               ? &b->members.v[at]
               : NULL;
}

struct prj_release *prj_book_numbered(const struct prj_book *b, uint32_t number)
{
    for (size_t i = b->releases.count; i-- > 0;) {
        if (b->releases.v[i].number == number) {
            return &b->releases.v[i];
        }
    }
    return NULL;
}

static struct prj_change *change_in(const struct prj_release *r, const char *id)
{
    for (size_t i = 0; r != NULL && i < r->changes.count; i++) {
        if (strcmp(r->changes.v[i].id, id) == 0) {
            return &r->changes.v[i];
        }
    }
    return NULL;
}

void prj_book_set_chore(struct prj_book *b, enum prj_chore chore, const char *author)
{
    b->chore = chore;
    mu_pairs_release(&b->dropped);
    mu_text_set(&b->chore_author, author);
    for (size_t i = 0; i < b->members.count; i++) {
        b->members.v[i].is_doomed = false;
    }
}

static bool is_removing(const struct prj_book *b)
{
    return b->chore == PRJ_REMOVE_PART || b->chore == PRJ_REMOVE_REST;
}

/* ---- which release a fact belongs to ---- */

static bool intent_is_open(const struct prj_intent *in,
                           enum prj_kind kind,
                           const char *author,
                           int64_t now_ms)
{
    return in->kind == kind && !in->is_closed && plug_same_text(in->author, author) &&
           now_ms - in->at_ms < (in->is_announced ? PRJ_ANNOUNCED_MS : APPLY_MS);
}

static void
begin_intent(struct prj_book *b, enum prj_kind kind, const char *author, int64_t now_ms)
{
    if (is_removing(b)) {
        mu_text_set(&b->problem, "A deploy or rollback has interrupted the last removal, "
                                 "so some volumes, jobs or secrets may remain.");
    } else if (!intent_is_open(&b->intent, kind, author, now_ms)) {
        mu_text_set(&b->problem, NULL);
    }
    free(b->intent.author);
    free(b->intent.commit);
    b->intent =
        (struct prj_intent){.kind = kind, .author = mu_xstrdup(author), .at_ms = now_ms};
    /* The new definitions may need what the chore would delete. */
    prj_book_set_chore(b, PRJ_NO_CHORE, NULL);
}

void prj_book_announce(struct prj_book *b,
                       enum prj_kind kind,
                       const char *author,
                       const char *commit,
                       int64_t now_ms)
{
    const struct prj_release *begun = prj_book_numbered(b, b->intent.number);
    bool goes_on = begun != NULL && begun->is_partial &&
                   intent_is_open(&b->intent, kind, author, now_ms);
    begin_intent(b, kind, author, now_ms);
    b->intent.number = goes_on ? begun->number : 0;
    b->intent.commit = mu_xstrdup(commit);
    b->intent.is_announced = true;
}

/* Return whether the fact is a step of b->intent, which it may begin. */
static bool join_intent(struct prj_book *b, const struct prj_fact *f)
{
    struct prj_intent *in = &b->intent;
    bool is_job = f->id != NULL && prj_is_job(f->id);
    if (f->source == PRJ_EDIT) {
        return false;
    }
    /* The leader has died after the announcement. Jobs do not store their authors. */
    if (f->source == PRJ_CHANGE) {
        return in->is_announced && f->at_ms >= in->at_ms &&
               intent_is_open(in, in->kind, is_job ? in->author : f->author, f->at_ms);
    }
    /* Jobs are pruned after the deployment. */
    if (is_job && f->event == PRJ_DELETED && in->kind == f->source &&
        plug_same_text(in->author, f->author) && f->at_ms - in->at_ms < APPLY_MS) {
        return true;
    }
    if (!intent_is_open(in, f->source, f->author, f->at_ms) ||
        (is_job && !in->is_announced &&
         change_in(prj_book_numbered(b, in->number), f->id) != NULL)) {
        begin_intent(b, f->source, f->author, f->at_ms);
    }
    return true;
}

static struct prj_release *
begin_release(struct prj_book *b, enum prj_kind kind, const char *author, int64_t at_ms)
{
    if (b->releases.count >= PRJ_RELEASES_MAX) {
        prj_book_drop_oldest(b);
    }
    const struct prj_release r = {.number = ++b->last_number,
                                  .kind = kind,
                                  .at_ms = at_ms,
                                  .author = mu_xstrdup(author)};
    MU_VEC_PUSH(&b->releases, r);
    return &b->releases.v[b->releases.count - 1];
}

static struct prj_release *release_of_intent(struct prj_book *b, const struct prj_fact *f)
{
    struct prj_intent *in = &b->intent;
    struct prj_release *r = prj_book_numbered(b, in->number);
    /* A rollback needs the changes in their order, so only the newest release grows. */
    if (r == NULL || r->number != b->last_number) {
        if (r != NULL) {
            r->is_partial = false;
        }
        r = begin_release(b, in->kind, in->author, f->at_ms);
        in->number = r->number;
    }
    /* No PRJ_CLOSED follows after a failover, and the apps come last. */
    in->is_closed |= f->source == PRJ_CHANGE && f->deployment != NULL;
    r->is_partial =
        !in->is_closed && (r->is_partial || in->is_announced || f->is_prelude);
    r->restores = in->restores;
    mu_text_set(&r->commit, in->commit);
    return r;
}

static void note_step(struct prj_release *r, const struct prj_fact *f)
{
    if (f->deployment != NULL) {
        mu_text_set(&r->deployment, f->deployment);
    }
    if (f->deployment != NULL || r->deployment == NULL) {
        r->version_ms = f->at_ms;
    }
    if (f->deployment != NULL || r->deployment == NULL || r->outcome == PRJ_INTERRUPTED) {
        r->outcome = PRJ_RUNNING;
        mu_text_set(&r->reason, NULL);
        mu_strings_release(&r->unready);
    }
}

static struct prj_release *find_labelled(const struct prj_book *b,
                                         const struct prj_label *label)
{
    for (size_t i = b->releases.count; i-- > 0;) {
        if (plug_same_text(b->releases.v[i].record, label->id.s)) {
            return &b->releases.v[i];
        }
    }
    return NULL;
}

static struct prj_release *
release_of_label(struct prj_book *b, const struct prj_label *label, int64_t at_ms)
{
    struct prj_release *r = find_labelled(b, label);
    /* As in release_of_intent(), only the newest release grows. */
    if (r == NULL || r->number != b->last_number) {
        r = begin_release(b, label->kind, label->author, at_ms);
        r->record = mu_xstrdup(label->id.s);
        r->commit = mu_xstrdup(label->commit);
        r->subject = mu_xstrdup(label->subject);
        /* The project may have been removed meanwhile, with its numbers. */
        r->restores = label->restores < r->number ? label->restores : 0;
        r->outcome = PRJ_RUNNING;
    }
    return r;
}

static struct prj_release *release_for(struct prj_book *b, const struct prj_fact *f)
{
    struct prj_release *last = prj_book_numbered(b, b->last_number);
    if (!MU_ID_EMPTY(f->label.id)) {
        return release_of_label(b, &f->label, f->at_ms);
    }
    if (join_intent(b, f)) {
        return release_of_intent(b, f);
    }
    if (last != NULL && last->version_ms == f->at_ms) {
        return last;
    }
    return begin_release(b, f->event == PRJ_RESTARTED ? PRJ_RESTART : f->source,
                         f->author, f->at_ms);
}

static void close_intent(struct prj_book *b, const struct prj_fact *f)
{
    const struct prj_release *last = prj_book_numbered(b, b->last_number);
    /* The same definitions get another attempt. */
    bool is_retry = f->deployment != NULL && last != NULL &&
                    (last->outcome == PRJ_FAILED || last->outcome == PRJ_FLAWED ||
                     last->outcome == PRJ_INTERRUPTED) &&
                    !last->is_undone;
    if (!MU_ID_EMPTY(f->label.id)) {
        struct prj_release *own = find_labelled(b, &f->label);
        if (own != NULL || is_retry) {
            note_step(own != NULL ? own : release_of_label(b, &f->label, f->at_ms), f);
        }
        return;
    }
    bool is_joined = join_intent(b, f);
    MU_ASSERT(is_joined);
    b->intent.is_closed = true;
    if (b->intent.number != 0 || is_retry) {
        note_step(release_of_intent(b, f), f);
    }
}

/* ---- what a fact changes ---- */

/* A service can begin to crash after its deployment, and then goes back alone. The rest
 * of its release must follow, unless somebody has built on that release since. */
static bool
record_late_failure(struct prj_book *b, struct prj_member *m, const struct prj_fact *f)
{
    struct prj_release *r = prj_book_numbered(b, b->last_number);
    const struct prj_change *c = change_in(r, f->id);
    if (f->failure == NULL || r == NULL || c == NULL || c->after_ms != m->config_ms ||
        r->record == NULL || (r->kind != PRJ_APPLY && r->kind != PRJ_VARIABLES)) {
        return false;
    }
    if (!r->is_undone && !f->is_in_subgroup && !is_removing(b)) {
        prj_book_set_chore(b, PRJ_FINISH_ROLLBACK, NULL);
    }
    r->is_undone = true;
    r->outcome = PRJ_FAILED;
    mu_strings_release(&r->unready);
    mu_text_set(&r->reason, f->failure);
    m->applied_ms = r->kind == PRJ_APPLY ? f->at_ms : m->applied_ms;
    return true;
}

/* The scheduler's own rollback is the end of a release, and no new one. */
static bool
record_undoing(struct prj_book *b, struct prj_member *m, const struct prj_fact *f)
{
    for (size_t i = 0; f->undoes != NULL && i < b->releases.count; i++) {
        struct prj_release *r = &b->releases.v[i];
        if (plug_same_text(r->deployment, f->undoes)) {
            r->is_undone = true;
            m->applied_ms = r->kind == PRJ_APPLY ? f->at_ms : m->applied_ms;
            return true;
        }
    }
    return f->is_revert || record_late_failure(b, m, f);
}

static void record_change_of(struct prj_book *b,
                             struct prj_member *m,
                             const struct prj_fact *f,
                             uint32_t count)
{
    struct prj_release *r = release_for(b, f);
    struct prj_change *c = change_in(r, f->id);
    if (c == NULL) {
        const struct prj_change first = {.id = mu_xstrdup(f->id),
                                         .event = f->event == PRJ_SCALED ? PRJ_UPDATED
                                                                         : f->event,
                                         .before_ms = m->config_ms,
                                         .count_before = m->count};
        MU_VEC_PUSH(&r->changes, first);
        c = &r->changes.v[r->changes.count - 1];
    }
    c->after_ms = f->event == PRJ_DELETED ? 0 : f->at_ms;
    c->count_after = count;
    m->applied_ms = r->kind == PRJ_APPLY ? f->at_ms : m->applied_ms;
    r->is_removal |= m->is_doomed && is_removing(b);
    m->is_doomed = false;
    note_step(r, f);
}

void prj_book_record(struct prj_book *b, const struct prj_fact *f)
{
    if (f->event == PRJ_CLOSED) {
        close_intent(b, f);
        return;
    }
    size_t at = member_place(b, f->id);
    if (prj_book_member(b, f->id) == NULL) {
        MU_VEC_INSERT(&b->members, at, (struct prj_member){.id = mu_xstrdup(f->id)});
    }
    struct prj_member *m = &b->members.v[at];
    bool states_count = f->event != PRJ_SCALED || f->source == PRJ_APPLY ||
                        f->source == PRJ_ROLLBACK || f->undoes != NULL;
    bool ends = f->event == PRJ_DELETED || (states_count && f->count_before > 0);
    uint32_t count = f->count > 0 || ends ? f->count : m->count;
    /* So the `up` after a `down` is no release, and no rollback stops the project. */
    bool is_change = f->event < PRJ_SCALED ||
                     (f->event == PRJ_SCALED && states_count && count != m->count);
    if (is_change && f->is_in_preview) {
        m->is_doomed = false;
    } else if (is_change && !record_undoing(b, m, f)) {
        record_change_of(b, m, f, count);
    }
    m->count = count;
    m->version_ms = f->at_ms;
    m->config_ms = f->event == PRJ_SCALED ? m->config_ms : f->at_ms;
    if (f->event == PRJ_DELETED) {
        free(m->id);
        free(m->origin);
        MU_VEC_REMOVE(&b->members, at);
    } else if (!prj_is_job(f->id) && f->at_ms > b->seen_ms) {
        b->seen_ms = f->at_ms;
    }
}

/* ---- what only a release record knows ---- */

bool prj_is_commit(const char *text)
{
    size_t len = strspn(
        text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/");
    return len > 0 && len <= COMMIT_TEXT_MAX && text[len] == '\0';
}

struct prj_label prj_label_in(const struct prj_label *label, const char *project)
{
    if (label->project == NULL || strcmp(label->project, project) == 0) {
        return *label;
    }
    return (struct prj_label){.id = label->id, .kind = PRJ_EDIT, .author = label->author};
}

void prj_book_expect(struct prj_book *b, const struct prj_label *label, int64_t now_ms)
{
    /* The client has created the holders of its volumes, to upload files into them. */
    struct prj_release *begun = prj_book_numbered(b, b->intent.number);
    if (begun != NULL && begun->is_partial &&
        intent_is_open(&b->intent, label->kind, label->author, now_ms)) {
        begun->is_partial = false;
        begun->outcome = PRJ_RUNNING;
        mu_text_set(&begun->reason, NULL);
        mu_text_set(&begun->record, label->id.s);
        mu_text_set(&begun->commit, label->commit);
        mu_text_set(&begun->subject, label->subject);
    }
    begin_intent(b, label->kind, label->author, now_ms);
    b->intent.is_closed = true;
    b->since_ms = b->since_ms != 0 ? b->since_ms : now_ms;
}

void prj_book_record_secret(struct prj_book *b,
                            const struct prj_label *label,
                            const struct prj_secret_change *change,
                            int64_t at_ms)
{
    prj_secret_changes_add(&release_of_label(b, label, at_ms)->secrets, change->name,
                           change->before, change->after);
}

static void set_origin(struct prj_member *m, const char *origin)
{
    if (m != NULL) {
        mu_text_set(&m->origin, origin[0] != '\0' ? origin : NULL);
    }
}

bool prj_book_record_origin(struct prj_book *b,
                            const struct prj_label *label,
                            const char *id,
                            const char *origin)
{
    struct prj_member *m = prj_book_member(b, id);
    const char *before = m != NULL && m->origin != NULL ? m->origin : "";
    if (m == NULL || strcmp(before, origin) == 0) {
        return true;
    }
    size_t bytes = strlen(origin);
    for (size_t i = 0; i < b->members.count; i++) {
        const struct prj_member *other = &b->members.v[i];
        bytes += other != m && other->origin != NULL ? strlen(other->origin) : 0;
    }
    bool fits = bytes <= ORIGINS_BYTES_MAX;
    struct prj_release *r = find_labelled(b, label);
    if (r != NULL && fits) {
        mu_pairs_set(&r->origins, id, origin);
        mu_pairs_set(&r->origins_before, id, before);
    }
    set_origin(m, fits ? origin : "");
    return fits;
}

const char *
prj_book_origin_at(const struct prj_book *b, const struct prj_member *m, uint32_t number)
{
    for (size_t i = 0; i < b->releases.count; i++) {
        const struct prj_release *r = &b->releases.v[i];
        const char *origin = NULL;
        if (r->number >= number) {
            origin = mu_pairs_get(r->number == number ? &r->origins : &r->origins_before,
                                  m->id);
        }
        if (origin != NULL) {
            return origin[0] != '\0' ? origin : NULL;
        }
    }
    return m->origin;
}

void prj_book_record_revert(struct prj_book *b,
                            const struct prj_label *label,
                            bool was_refused)
{
    for (size_t i = 0; i < b->releases.count; i++) {
        struct prj_release *r = &b->releases.v[i];
        if (!plug_same_text(r->record, label->id.s)) {
            continue;
        }
        r->is_undone = true;
        if (was_refused) {
            r->outcome = PRJ_FAILED;
            mu_text_set(&r->reason, "The leader has refused its apps.");
        } else if (r->outcome == PRJ_FLAWED) {
            r->outcome = PRJ_FAILED;
        } else if (r->outcome == PRJ_SUCCEEDED) {
            r->outcome = PRJ_CANCELLED;
        }
        for (size_t k = 0; k < r->origins_before.count; k++) {
            const struct mu_pair *before = &r->origins_before.v[k];
            set_origin(prj_book_member(b, before->key), before->value);
        }
    }
}

void prj_release_record_flaw(struct prj_release *r, const char *id)
{
    if (!prj_is_deployed(r) || r->is_undone) {
        return;
    }
    r->outcome = PRJ_FLAWED;
    if (id != NULL && !plug_is_listed(&r->unready, id)) {
        mu_strings_add(&r->unready, id);
    }
    free(r->reason);
    if (r->unready.count == 0) {
        r->reason = mu_xstrdup("It stays deployed, but its command reported an error.");
        return;
    }
    const char *first = r->unready.v[0];
    r->reason = mu_xasprintf(
        "It stays deployed, but %s %s.%s", first,
        prj_is_job(first) ? "failed" : "was not ready",
        r->unready.count > 1 ? " Other services were not ready either." : "");
}

void prj_secret_changes_add(struct prj_secret_changes *all,
                            const char *name,
                            const char *before,
                            const char *after)
{
    const struct prj_secret_change c = {mu_xstrdup(name), mu_xstrdup(before),
                                        mu_xstrdup(after)};
    MU_VEC_PUSH(all, c);
}

const struct prj_secret_change *
prj_secret_change_get(const struct prj_secret_changes *all, const char *name)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].name, name) == 0) {
            return &all->v[i];
        }
    }
    return NULL;
}

void prj_secret_changes_release(struct prj_secret_changes *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->v[i].name);
        free(all->v[i].before);
        free(all->v[i].after);
    }
    MU_VEC_RELEASE(all);
}

void prj_spans_add(struct prj_spans *all, const struct prj_span *span)
{
    const struct prj_span copy = {mu_xstrdup(span->secret), mu_xstrdup(span->version),
                                  mu_xstrdup(span->variable), span->start, span->len};
    MU_VEC_PUSH(all, copy);
}

void prj_spans_release(struct prj_spans *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->v[i].secret);
        free(all->v[i].version);
        free(all->v[i].variable);
    }
    MU_VEC_RELEASE(all);
}

/* ---- the whole book ---- */

void prj_book_drop_oldest(struct prj_book *b)
{
    MU_PRE(b->releases.count > 0);
    struct prj_release *r = &b->releases.v[0];
    for (size_t i = 0; i < r->changes.count; i++) {
        free(r->changes.v[i].id);
    }
    MU_VEC_RELEASE(&r->changes);
    free(r->author);
    free(r->commit);
    free(r->subject);
    free(r->deployment);
    free(r->reason);
    free(r->record);
    prj_secret_changes_release(&r->secrets);
    mu_strings_release(&r->unready);
    mu_pairs_release(&r->origins);
    mu_pairs_release(&r->origins_before);
    MU_VEC_REMOVE(&b->releases, 0);
}

bool prj_book_is_sound(const struct prj_book *b)
{
    bool is = b->intent.number <= b->last_number && b->releases.count <= b->last_number;
    for (size_t i = 0; i < b->releases.count; i++) {
        const struct prj_release *r = &b->releases.v[i];
        is &= r->number + (b->releases.count - 1 - i) == b->last_number &&
              r->restores < r->number;
    }
    for (size_t i = 1; i < b->members.count; i++) {
        is &= strcmp(b->members.v[i - 1].id, b->members.v[i].id) < 0;
    }
    return is && b->intent.restores <= b->last_number;
}

void prj_preview_release(struct prj_preview *preview)
{
    free(preview->author);
    mu_strings_release(&preview->keep);
    *preview = (struct prj_preview){0};
}

void prj_book_release(struct prj_book *b)
{
    while (b->releases.count > 0) {
        prj_book_drop_oldest(b);
    }
    for (size_t i = 0; i < b->members.count; i++) {
        free(b->members.v[i].id);
        free(b->members.v[i].origin);
    }
    MU_VEC_RELEASE(&b->releases);
    MU_VEC_RELEASE(&b->members);
    mu_pairs_release(&b->secrets);
    prj_spans_release(&b->spans);
    prj_image_table_release(&b->images);
    free(b->intent.author);
    free(b->intent.commit);
    mu_pairs_release(&b->dropped);
    free(b->chore_author);
    prj_preview_release(&b->preview);
    free(b->problem);
    *b = (struct prj_book){0};
}
