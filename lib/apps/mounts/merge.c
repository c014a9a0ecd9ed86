/* See merge.h. A rule that lacks a fact asks for it and goes on as if the path were
 * absent, because only a round without questions counts. */
#include "apps/mounts/merge.h"

/* Between the name of a database and the suffix of its log, as in app.db-wal and
 * app.duckdb.wal. */
#define LOG_SEPARATORS "-."

static const struct vf_entry no_entry = {
    .kind = VF_OTHER, .hash = VF_ABSENT, .was = VF_ABSENT, .path = ""};

static bool is_equal(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- lists ---- */

static int compare_merged(const void *a, const void *b)
{
    const struct vf_entry *x = a, *y = b;
    int order = strcmp(x->path, y->path);
    return order != 0 ? order : x->kind - y->kind;
}

void merge_sort(struct merge_entries *list)
{
    size_t sorted = 1;
    while (sorted < list->count &&
           compare_merged(&list->v[sorted - 1], &list->v[sorted]) <= 0) {
        sorted++;
    }
    if (sorted < list->count) {
        qsort(list->v, list->count, sizeof(*list->v), compare_merged);
    }
}

/* The index of the first entry that is not before `path`. */
static size_t first_from(const struct merge_entries *list, const char *path)
{
    size_t low = 0, high = list->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(list->v[middle].path, path) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct vf_entry *merge_find(const struct merge_entries *list, const char *path)
{
    size_t i = first_from(list, path);
    return i < list->count && is_equal(list->v[i].path, path) ? &list->v[i] : NULL;
}

struct vf_entry *
merge_find_next(const struct merge_entries *list, size_t *io_at, const char *path)
{
    for (; *io_at < list->count; ++*io_at) {
        int order = strcmp(list->v[*io_at].path, path);
        if (order >= 0) {
            return order == 0 ? &list->v[*io_at] : NULL;
        }
    }
    return NULL;
}

const char *merge_path_above(const struct merge_paths *paths, const char *path)
{
    for (size_t i = 0; i < paths->count; i++) {
        size_t len = strlen(paths->v[i]);
        if (has_prefix(path, paths->v[i]) &&
            (len == 0 || path[len] == '\0' || path[len] == '/')) {
            return paths->v[i];
        }
    }
    return NULL;
}

static char *directory_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return mu_xstrndup(path, slash != NULL ? (size_t)(slash - path) : 0);
}

/* The text with which all paths below the directory begin. */
static char *prefix_of(const char *directory)
{
    return mu_xasprintf("%s%s", directory, directory[0] != '\0' ? "/" : "");
}

/* ---- facts ---- */

static const char *own_text(struct merge *m, char *text)
{
    MU_VEC_PUSH(&m->texts, text);
    return text;
}

static void add_question(struct merge *m, enum vf_kind kind, const char *path)
{
    MU_VEC_PUSH(&m->asked, ((struct vf_entry){.kind = (char)kind, .path = path}));
}

void merge_ask(struct merge *m, const char *path)
{
    add_question(m, VF_STAT, path);
}

static const struct vf_entry *look_at(struct merge *m, const char *path)
{
    const struct vf_entry *found = merge_find(&m->found, path);
    if (found == NULL) {
        add_question(m, VF_STAT, own_text(m, mu_xstrdup(path)));
    }
    return found != NULL ? found : &no_entry;
}

/* In m->listing, an entry with the directory's prefix says that it has been listed. */
static void need_listing(struct merge *m, const char *directory)
{
    mu_auto_free char *prefix = prefix_of(directory);
    if (merge_find(&m->listing, prefix) == NULL) {
        add_question(m, VF_LIST, own_text(m, mu_xstrdup(directory)));
    }
}

static void publish_questions(struct merge *m)
{
    merge_sort(&m->asked);
    for (size_t i = 0; i < m->asked.count; i++) {
        struct vf_entry e = m->asked.v[i];
        if (i > 0 && compare_merged(&m->asked.v[i - 1], &e) == 0) {
            continue;
        }
        MU_VEC_PUSH(&m->questions, e);
        if (e.kind == VF_LIST) {
            e.path = own_text(m, prefix_of(e.path));
            MU_VEC_PUSH(&m->listing, e);
        } else {
            e.kind = VF_OTHER;
            vf_set_hash(e.hash, VF_BLOCKED);
            MU_VEC_PUSH(&m->found, e);
        }
    }
    MU_VEC_RELEASE(&m->asked);
    merge_sort(&m->found);
}

void merge_learn(struct merge *m, const struct vf_entry *question, struct vf_entry fact)
{
    fact.target = fact.data = NULL;
    if (question->kind == VF_STAT) {
        fact.path = question->path;
        *merge_find(&m->found, question->path) = fact;
    } else if (!is_equal(fact.hash, VF_ABSENT)) {
        mu_auto_free char *prefix = prefix_of(question->path);
        fact.path = own_text(m, mu_xasprintf("%s%s", prefix, fact.path));
        MU_VEC_PUSH(&m->listing, fact);
    }
}

/* ---- what is the service's ---- */

static bool is_deletion(const struct vf_entry *target)
{
    return is_equal(target->hash, VF_ABSENT);
}

static bool is_as_sent(const struct vf_entry *base, const char *hash)
{
    return base != NULL && (is_equal(hash, base->hash) || is_equal(hash, base->was));
}

/* The path must exist. */
static bool is_written_by_service(struct merge *m, const char *path)
{
    const struct vf_entry *base = merge_find(&m->base, path);
    if (base == NULL) {
        return true;
    }
    const struct vf_entry *found = look_at(m, path);
    return found->is_open || !is_as_sent(base, found->hash);
}

/* No list of names can know every database. But neither a database nor its log is a text,
 * so .env.example may change beside the service's .env, and a program beside its log. */
static bool may_be_database(const struct vf_entry *found)
{
    return found->kind == VF_FILE && !found->is_text;
}

/* An interrupted first deploy may go on with the log of a file that it was importing. */
static bool is_of_release(const struct merge *m, const char *path)
{
    const struct vf_entry *base = merge_find(&m->base, path),
                          *target = merge_find(&m->target, path);
    return base != NULL && target != NULL &&
           (!is_equal(base->was, base->hash) || !(base->is_seed || target->is_fill));
}

/* Web servers keep compressed and converted copies beside the files that they serve. */
static bool is_suffix_of_copy(const char *suffix)
{
    static const char *const suffixes[] = {".avif", ".br", ".gz", ".webp", ".zst"};
    bool is = false;
    for (size_t i = 0; i < MU_COUNT_OF(suffixes); i++) {
        is |= is_equal(suffix, suffixes[i]);
    }
    return is;
}

/* A database applies any log that it finds beside its file. */
static const char *find_database_of(struct merge *m, const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    /* Leading dots are no name: "." and ".." would not even be paths. */
    name += strspn(name, ".");
    for (const char *end = name; (end = strpbrk(end, LOG_SEPARATORS)) != NULL; end++) {
        mu_auto_free char *other = mu_xstrndup(path, (size_t)(end - path));
        if (end == name || is_suffix_of_copy(end) ||
            !may_be_database(look_at(m, other))) {
            continue;
        }
        if (!is_of_release(m, other) || is_written_by_service(m, other)) {
            return look_at(m, other)->path;
        }
    }
    return NULL;
}

/* Only a file's own name can undo an edit, or replace what may be a database. */
static bool is_named_to_win(const struct merge *m, const struct vf_entry *target)
{
    bool is = false;
    for (size_t i = 0; i < m->overwritten.count; i++) {
        is |= is_equal(m->overwritten.v[i], target->path);
    }
    return is && !target->is_fill;
}

static bool is_log_name(const char *name, const char *database)
{
    const char *suffix = has_prefix(name, database) ? name + strlen(database) : "";
    return strspn(suffix, LOG_SEPARATORS) > 0 && strchr(suffix, '/') == NULL &&
           !is_suffix_of_copy(suffix);
}

void merge_add_overwritten_logs(struct merge *m)
{
    for (size_t i = 0; i < m->overwritten.count; i++) {
        struct vf_entry log = no_entry;
        log.path = m->overwritten.v[i];
        for (size_t k = 0; k < m->overwritten.count; k++) {
            const struct vf_entry *database = merge_find(&m->target, m->overwritten.v[k]);
            if (database != NULL && is_named_to_win(m, database) &&
                is_log_name(log.path, database->path) &&
                merge_find(&m->base, log.path) == NULL &&
                merge_find(&m->target, log.path) == NULL) {
                MU_VEC_PUSH(&m->target, log);
                merge_sort(&m->target);
            }
        }
    }
}

static bool
is_overwritten_with(const struct merge *m, const char *log, const char *database)
{
    const struct vf_entry *base = merge_find(&m->base, log),
                          *target = merge_find(&m->target, log);
    return target != NULL && is_named_to_win(m, target) &&
           (base == NULL || !base->is_seed) &&
           is_named_to_win(m, merge_find(&m->target, database));
}

/* The newest rows of a database can be in its log alone, and a killed service has no
 * open files. */
static const char *find_log_of(struct merge *m, const char *path)
{
    mu_auto_free char *directory = directory_of(path);
    need_listing(m, directory);
    for (size_t i = first_from(&m->listing, path);
         i < m->listing.count && has_prefix(m->listing.v[i].path, path); i++) {
        const struct vf_entry *e = &m->listing.v[i];
        if (e->kind == VF_FILE && is_log_name(e->path, path) &&
            !is_overwritten_with(m, e->path, path) &&
            may_be_database(look_at(m, e->path)) && is_written_by_service(m, e->path)) {
            return e->path;
        }
    }
    return NULL;
}

/* The path up to the first separator in its name, without a number at the end. The parts
 * of one database have the same stem, as in log.1.aof and log.2.rdb, or 03.log and
 * 05.ldb. */
static char *stem_of(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    name += strspn(name, ".");
    size_t len = strcspn(name, LOG_SEPARATORS);
    while (len > 0 && name[len - 1] >= '0' && name[len - 1] <= '9') {
        len--;
    }
    return mu_xstrndup(path, (size_t)(name - path) + len);
}

static bool has_stem(const char *path, const char *stem)
{
    mu_auto_free char *own = stem_of(path);
    return is_equal(own, stem);
}

/* Whether a text may be the log of a database, as that of Redis is. */
static bool has_binary_part(const struct merge *m, const char *path)
{
    mu_auto_free char *stem = stem_of(path);
    for (size_t i = first_from(&m->target, stem);
         i < m->target.count && has_prefix(m->target.v[i].path, stem); i++) {
        const struct vf_entry *e = &m->target.v[i];
        if (e->kind == VF_FILE && !e->is_text && !is_deletion(e) &&
            !is_equal(e->path, path) && has_stem(e->path, stem)) {
            return true;
        }
    }
    return false;
}

/* Fill m->used, unless it is about this directory already. */
static void list_used_files(struct merge *m, const char *directory)
{
    if (m->used_directory != NULL && is_equal(m->used_directory, directory)) {
        return;
    }
    mu_auto_free char *prefix = prefix_of(directory);
    m->used_directory = own_text(m, mu_xstrdup(directory));
    m->used.count = 0;
    for (size_t i = first_from(&m->base, prefix);
         i < m->base.count && has_prefix(m->base.v[i].path, prefix); i++) {
        const struct vf_entry *sent = &m->base.v[i];
        const struct vf_entry *target = merge_find(&m->target, sent->path);
        bool has_left = target == NULL || target->is_fill || is_deletion(target);
        if (has_left && strchr(sent->path + strlen(prefix), '/') == NULL &&
            !is_named_to_win(m, sent) && look_at(m, sent->path)->kind == VF_FILE &&
            is_written_by_service(m, sent->path)) {
            MU_VEC_PUSH(&m->used, sent->path);
        }
    }
}

/* Redis and LevelDB replace their files by others with new names. So a development copy
 * can lack the one sent file to which the service has written, and still replace it. */
static const char *find_used_part(struct merge *m, const char *path)
{
    mu_auto_free char *directory = directory_of(path), *stem = stem_of(path);
    list_used_files(m, directory);
    for (size_t i = 0; i < m->used.count; i++) {
        const char *other = m->used.v[i];
        if (!is_equal(other, path) && has_stem(other, stem)) {
            return other;
        }
    }
    return NULL;
}

/* Such as "2.base.rdb", but not "20270108.bak". */
static bool is_numbered_suffix(const char *suffix)
{
    size_t digits = strspn(suffix, "0123456789");
    return digits > 0 && suffix[digits] == '.' &&
           strchr(suffix + digits + 1, '.') != NULL && strchr(suffix, '/') == NULL;
}

/* log.aof.manifest, log.aof.2.base.rdb and log.aof.2.incr.aof are one database, though
 * the service may have changed only one of them. A name with one dot belongs to no such
 * set, so app.js may change beside app.1.log.gz. */
static const char *find_numbered_part(struct merge *m, const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    const char *first = strchr(name + strspn(name, "."), '.');
    const char *dot = first != NULL ? strchr(first + 1, '.') : NULL;
    if (dot == NULL || look_at(m, path)->kind != VF_FILE) {
        return NULL;
    }
    while (!is_numbered_suffix(dot + 1) && strchr(dot + 1, '.') != NULL) {
        dot = strchr(dot + 1, '.');
    }
    mu_auto_free char *directory = directory_of(path),
                      *prefix = mu_xstrndup(path, (size_t)(dot + 1 - path));
    need_listing(m, directory);
    const char *part = NULL;
    /* The loop goes on after a match, so that one round asks about all parts. */
    for (size_t i = first_from(&m->listing, prefix);
         i < m->listing.count && has_prefix(m->listing.v[i].path, prefix); i++) {
        const struct vf_entry *e = &m->listing.v[i];
        if (e->kind == VF_FILE && is_numbered_suffix(e->path + strlen(prefix)) &&
            !is_suffix_of_copy(strrchr(e->path, '.')) && !is_equal(e->path, path) &&
            (!is_of_release(m, e->path) || is_written_by_service(m, e->path))) {
            part = e->path;
        }
    }
    return part;
}

typedef bool (*merge_test_cb)(const struct merge *m, const struct vf_entry *e);

static bool is_foreign_file(const struct merge *m, const struct vf_entry *e)
{
    /* Tools keep caches among dependencies, as in .cache and __pycache__. */
    bool is_hidden = e->path[0] == '.' || strstr(e->path, "/.") != NULL ||
                     strstr(e->path, "__pycache__/") != NULL;
    return e->kind != VF_DIRECTORY && !is_hidden && merge_find(&m->base, e->path) == NULL;
}

static bool is_staying(const struct merge *m, const struct vf_entry *e)
{
    const struct vf_entry *base = merge_find(&m->base, e->path),
                          *target = merge_find(&m->target, e->path);
    return base == NULL || base->is_seed || target == NULL || !is_deletion(target);
}

/* Search the whole tree. Each round lists one more level. */
static const char *find_below(struct merge *m, const char *directory, merge_test_cb test)
{
    mu_auto_free char *prefix = prefix_of(directory);
    need_listing(m, directory);
    for (size_t i = first_from(&m->listing, prefix);
         i < m->listing.count && has_prefix(m->listing.v[i].path, prefix); i++) {
        const struct vf_entry *e = &m->listing.v[i];
        /* Muster's own files are in the top directory. */
        if (e->kind == VF_LIST || has_prefix(e->path, VF_OWN)) {
            continue;
        }
        if (test(m, e)) {
            return e->path;
        }
        if (e->kind == VF_DIRECTORY) {
            need_listing(m, e->path);
        }
    }
    return NULL;
}

/* ---- the rules ---- */

/* A deletion replaces nothing above its path, and a directory that this merge creates
 * removes the obstacle. */
static const char *present_version(const struct merge *m, size_t index)
{
    const struct vf_entry *target = &m->target.v[index];
    const char *hash = m->steps[index].found->hash;
    if (!is_equal(hash, VF_BLOCKED)) {
        return hash;
    }
    mu_auto_free char *directory = directory_of(target->path);
    const struct vf_entry *above = merge_find(&m->target, directory);
    bool is_cleared =
        above != NULL && m->steps[above - m->target.v].outcome == MERGE_WRITE;
    return is_deletion(target) || is_cleared ? VF_ABSENT : hash;
}

/* The release changes the path, and its content shows no change of the service, or the
 * user overwrites it. Even then, a database goes only as a whole, and while it is closed.
 */
static enum merge_outcome
guard_databases(struct merge *m, const struct vf_entry *target, struct merge_step *step)
{
    const struct vf_entry *found = look_at(m, target->path);
    bool wins = is_named_to_win(m, target);
    if (found->is_open && (!wins || may_be_database(found))) {
        return MERGE_OPEN;
    }
    if (may_be_database(found) && (step->other = find_log_of(m, target->path)) != NULL) {
        return MERGE_HAS_LOG;
    }
    bool may_be_log =
        (vf_is_content(target->hash) && !target->is_text) || may_be_database(found);
    if (may_be_log && !wins &&
        (step->other = find_database_of(m, target->path)) != NULL) {
        return MERGE_IS_LOG;
    }
    if (may_be_log && !wins && (step->other = find_used_part(m, target->path)) != NULL) {
        return MERGE_IS_PART;
    }
    if (!wins && (step->other = find_numbered_part(m, target->path)) != NULL) {
        return MERGE_IS_PART;
    }
    return MERGE_WRITE;
}

/* The first rule that matches counts. */
static enum merge_outcome judge_path(struct merge *m, size_t index)
{
    const struct vf_entry *target = &m->target.v[index];
    struct merge_step *step = &m->steps[index];
    const struct vf_entry *base = step->base != NULL ? step->base : &no_entry;
    bool wins = is_named_to_win(m, target);

    /* The release has not changed the path, so the service may do what it likes. */
    if (!wins && is_equal(target->hash, base->hash) &&
        is_equal(target->hash, base->was)) {
        return MERGE_NOTHING;
    }
    if (step->found == NULL) {
        add_question(m, VF_STAT, target->path);
        return MERGE_NOTHING;
    }
    const char *now = present_version(m, index);
    if (is_equal(now, target->hash) || (base->is_seed && is_deletion(target))) {
        return MERGE_NOTHING;
    }
    /* Only an interrupted first deploy has announced such a file. */
    if (target->is_fill && !m->is_new && !is_equal(target->hash, base->hash)) {
        return MERGE_AMBIGUOUS;
    }
    if (is_equal(now, VF_BLOCKED)) {
        return MERGE_CHANGED;
    }
    if (!wins && !is_equal(now, VF_ABSENT) && !is_as_sent(base, now)) {
        /* An interrupted change that is taken back has nothing to take back here. */
        if (is_equal(target->hash, base->was)) {
            return MERGE_NOTHING;
        }
        if (target->is_fill || !step->found->is_text ||
            merge_path_above(&m->overwritten, target->path) == NULL ||
            has_binary_part(m, target->path)) {
            step->other = find_numbered_part(m, target->path);
            return MERGE_CHANGED;
        }
    }
    if (step->found->kind == VF_DIRECTORY && !is_deletion(target) &&
        (step->other = find_below(m, target->path, is_staying)) != NULL) {
        return MERGE_NOT_EMPTY;
    }
    return guard_databases(m, target, step);
}

/* Somebody will list `uploads` in order to import it. The next checkout has others. */
static void guard_listed_path(struct merge *m, const char *path)
{
    const struct merge_paths one = {.v = &path, .count = 1};
    bool is_searched = false;
    const char *data = NULL;
    for (size_t i = first_from(&m->target, path);
         i < m->target.count && has_prefix(m->target.v[i].path, path); i++) {
        const struct vf_entry *target = &m->target.v[i];
        struct merge_step *step = &m->steps[i];
        if (step->outcome != MERGE_WRITE || !is_deletion(target) ||
            step->found->kind == VF_DIRECTORY ||
            merge_path_above(&one, target->path) == NULL ||
            merge_path_above(&m->overwritten, target->path) != NULL) {
            continue;
        }
        if (!is_searched) {
            is_searched = true;
            data = look_at(m, path)->kind == VF_DIRECTORY
                       ? find_below(m, path, is_foreign_file)
                       : NULL;
        }
        if (data != NULL) {
            step->outcome = MERGE_AMONG_DATA;
            step->other = data;
        }
    }
}

static void hold_if_deleted(struct merge *m, const struct vf_entry *target)
{
    struct merge_step *step = target != NULL ? &m->steps[target - m->target.v] : NULL;
    if (step != NULL && step->outcome == MERGE_WRITE &&
        (is_deletion(target) || step->found->kind == VF_DIRECTORY)) {
        step->outcome = MERGE_HELD;
    }
}

bool merge_is_edit(const struct merge_step *step, const char *target_hash)
{
    return step->outcome == MERGE_CHANGED && step->found != NULL && step->other == NULL &&
           !is_equal(target_hash, VF_ABSENT) && !step->found->is_open &&
           !may_be_database(step->found);
}

/* A conflict keeps everything in its directory, and the way to it. Otherwise a rollback
 * could remove half of a database that has several files. */
static void hold_deletions(struct merge *m)
{
    mu_auto_free char *prefix = NULL;
    for (size_t i = 0; i < m->target.count; i++) {
        const char *path = m->target.v[i].path;
        if (!merge_is_conflict(m->steps[i].outcome) ||
            merge_is_edit(&m->steps[i], m->target.v[i].hash) ||
            (prefix != NULL && has_prefix(path, prefix))) {
            continue;
        }
        mu_auto_free char *directory = directory_of(path);
        free(prefix);
        prefix = prefix_of(directory);
        for (size_t k = first_from(&m->target, prefix);
             k < m->target.count && has_prefix(m->target.v[k].path, prefix); k++) {
            hold_if_deleted(m, &m->target.v[k]);
        }
        for (char *end = directory + strlen(directory); end != NULL;
             end = strrchr(directory, '/')) {
            *end = '\0';
            hold_if_deleted(m, merge_find(&m->target, directory));
        }
    }
}

/* The text that lists the parts of a database must go on naming those that stay. */
static void hold_lists_of_parts(struct merge *m)
{
    for (size_t i = 0; i < m->target.count; i++) {
        if (m->steps[i].outcome != MERGE_IS_PART) {
            continue;
        }
        mu_auto_free char *stem = stem_of(m->target.v[i].path);
        for (size_t k = first_from(&m->target, stem);
             k < m->target.count && has_prefix(m->target.v[k].path, stem); k++) {
            if (m->steps[k].outcome == MERGE_WRITE &&
                !is_named_to_win(m, &m->target.v[k]) &&
                has_stem(m->target.v[k].path, stem)) {
                m->steps[k].outcome = MERGE_HELD;
            }
        }
    }
}

/* ---- the next manifest ---- */

static void record_step(struct merge *m, size_t index)
{
    struct vf_entry *e = &m->target.v[index];
    const struct merge_step *step = &m->steps[index];
    const struct vf_entry *base = step->base != NULL ? step->base : &no_entry;
    const char *now = step->found != NULL ? present_version(m, index) : base->hash;
    bool wins = is_named_to_win(m, e);
    bool is_there = is_equal(now, e->hash);
    vf_set_hash(e->was, is_equal(now, base->hash) ? base->hash : base->was);
    /* The service had this version first, and the release has only a copy of it. */
    bool is_copy = is_there && !is_equal(e->was, now) && vf_is_content(now);
    /* A database that the service has changed stays changed. Otherwise, after a deploy
     * from the old server, the committed version would replace it. */
    bool stays_changed = is_copy && !wins && step->base != NULL && step->found != NULL &&
                         may_be_database(step->found);
    if (step->outcome == MERGE_WRITE ||
        (step->outcome == MERGE_NOTHING && is_there && !stays_changed)) {
        e->is_seed |= !wins && (is_copy || (base->is_seed && is_as_sent(base, e->hash)));
        /* After a crash, an entry with one version would pass for finished, and an
         * overwritten file for a conflict. */
        if (step->outcome == MERGE_WRITE &&
            (is_equal(e->was, e->hash) ||
             !(is_as_sent(base, now) || is_equal(now, VF_ABSENT)))) {
            vf_set_hash(e->was, now);
        }
    } else {
        e->is_seed |= base->is_seed;
        vf_set_hash(e->hash, e->was);
    }
    e->is_tracked &= !e->is_seed;
    e->is_listed &= !e->is_seed;
}

bool merge_decide(struct merge *m)
{
    m->questions.count = 0;
    m->used_directory = NULL;
    merge_sort(&m->listing);
    free(m->steps);
    m->steps = mu_xcalloc(m->target.count + 1, sizeof(*m->steps));
    for (size_t i = 0, base = 0, found = 0; i < m->target.count; i++) {
        m->steps[i].base = merge_find_next(&m->base, &base, m->target.v[i].path);
        m->steps[i].found = merge_find_next(&m->found, &found, m->target.v[i].path);
        m->steps[i].outcome = judge_path(m, i);
    }
    for (size_t i = 0; i < m->listed.count; i++) {
        guard_listed_path(m, m->listed.v[i]);
    }
    if (m->asked.count > 0) {
        publish_questions(m);
        return false;
    }
    hold_deletions(m);
    hold_lists_of_parts(m);
    for (size_t i = 0; i < m->target.count; i++) {
        record_step(m, i);
    }
    return true;
}

void merge_release(struct merge *m)
{
    for (size_t i = 0; i < m->texts.count; i++) {
        free(m->texts.v[i]);
    }
    MU_VEC_RELEASE(&m->texts);
    MU_VEC_RELEASE(&m->questions);
    MU_VEC_RELEASE(&m->asked);
    MU_VEC_RELEASE(&m->found);
    MU_VEC_RELEASE(&m->listing);
    MU_VEC_RELEASE(&m->used);
    free(m->steps);
    m->steps = NULL;
}
