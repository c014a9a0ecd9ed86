/* Random histories of one writable bind mount, with a file system in memory. A checkout
 * is edited and deployed, releases are rolled back and restored, and a service writes in
 * between. Any merge may crash after any of its changes. */
#include "cm.h"

#include <ctype.h>

#include <inttypes.h>
#include <stdio.h>

#include "apps/mounts/merge.h"
#include "base/prng.h"
#include "lib/stride.h"

/* In the order of strcmp(). A history replaces "?" by a random word. */
static const char *const patterns[] = {
    "a?",  "a?-wal", "a?.wal", "a?x", "d",     "d/?", "d/?-log",
    "d/z", "v",      "v/?",    "v/w", "v/w/?", "v2",
};
enum { PATHS = MU_COUNT_OF(patterns), RELEASES_MAX = 64 };
#define LISTED "v"

enum author { BY_RELEASE, BY_SERVICE, BY_LAPTOP };
enum { ABSENT = 0, DIRECTORY = 1 };

struct node {
    uint32_t content; /* ABSENT, DIRECTORY, or a file's bytes. An odd one is binary */
    enum author author;
    bool is_open;
};

struct tree {
    struct node at[PATHS];
};

struct volume {
    struct tree files;
    struct vf_entry manifest[PATHS]; /* `path` is NULL if there is no entry */
    bool is_touched[PATHS];          /* the service has written or deleted the path */
};

struct world {
    struct mu_prng prng;
    uint64_t seed;
    char names[PATHS][24];
    uint32_t last_content;
    struct tree checkout; /* files BY_LAPTOP are untracked */
    struct tree releases[RELEASES_MAX];
    size_t release_count;
    struct volume volume, backup;
    bool has_backup;
};

struct run {
    const struct tree *tree;
    bool is_rollback;   /* it skips conflicts, where a deploy stops */
    int overwritten;    /* the index of a path, or -1 */
    size_t crash_after; /* SIZE_MAX: never */
    /* The results: */
    size_t changes, conflicts;
    enum merge_outcome outcomes[PATHS];
};

static size_t seen_outcomes[MERGE_AMBIGUOUS + 1];

#define EXPECT(w, i, condition)                                                          \
    do {                                                                                 \
        if (!(condition)) {                                                              \
            fail_msg("seed %" PRIu64 ", '%s': %s", (w)->seed, (w)->names[i],             \
                     #condition);                                                        \
        }                                                                                \
    } while (0)

static size_t pick(struct world *w, size_t count)
{
    return (size_t)mu_prng_below(&w->prng, count);
}

/* ---- the file system ---- */

static bool is_file(struct node n)
{
    return n.content > DIRECTORY;
}

static bool is_binary(struct node n)
{
    return is_file(n) && n.content % 2 == 1;
}

static bool lies_below(const char *path, const char *directory)
{
    size_t len = strlen(directory);
    return len == 0 || (strncmp(path, directory, len) == 0 && path[len] == '/');
}

/* -1 for the top directory. */
static int parent_of(const struct world *w, size_t i)
{
    int parent = -1;
    for (size_t k = 0; k < i; k++) {
        parent = lies_below(w->names[i], w->names[k]) ? (int)k : parent;
    }
    return parent;
}

static const char *name_of(const struct world *w, int i)
{
    return i < 0 ? "" : w->names[i];
}

static int index_of(const struct world *w, const char *path)
{
    for (size_t i = 0; i < PATHS; i++) {
        if (strcmp(w->names[i], path) == 0) {
            return (int)i;
        }
    }
    return -1;
}

static bool is_log_of(const struct world *w, size_t log, size_t database)
{
    size_t len = strlen(w->names[database]);
    return strncmp(w->names[log], w->names[database], len) == 0 &&
           (w->names[log][len] == '-' || w->names[log][len] == '.');
}

static bool is_blocked(const struct world *w, const struct tree *t, size_t i)
{
    int parent = parent_of(w, i);
    return parent >= 0 && (is_file(t->at[parent]) || is_blocked(w, t, (size_t)parent));
}

static bool has_children(const struct world *w, const struct tree *t, size_t i)
{
    for (size_t k = i + 1; k < PATHS; k++) {
        if (lies_below(w->names[k], w->names[i]) && t->at[k].content != ABSENT) {
            return true;
        }
    }
    return false;
}

/* As the kernel does, it refuses to lose a directory's files, or to write below a file.
 */
static bool put(const struct world *w, struct tree *t, size_t i, struct node n)
{
    if (is_blocked(w, t, i) || (n.content != DIRECTORY && has_children(w, t, i))) {
        return false;
    }
    for (int k = parent_of(w, i); k >= 0 && n.content != ABSENT;
         k = parent_of(w, (size_t)k)) {
        t->at[k].content = DIRECTORY;
    }
    t->at[i] = n;
    return true;
}

static struct vf_entry entry_of(const struct world *w, size_t i, struct node n)
{
    struct vf_entry e = {.kind = VF_OTHER, .hash = VF_ABSENT, .path = w->names[i]};
    if (n.content == DIRECTORY) {
        e.kind = e.hash[0] = VF_DIRECTORY;
    } else if (is_file(n)) {
        e.kind = VF_FILE;
        (void)snprintf(e.hash, sizeof(e.hash), "%016" PRIx32, n.content);
    }
    return e;
}

static void answer(const struct world *w,
                   const struct tree *t,
                   struct merge *m,
                   const struct vf_entry *question)
{
    int at = index_of(w, question->path);
    if (question->kind == VF_STAT) {
        struct node n = at >= 0 ? t->at[at] : (struct node){0};
        struct vf_entry e = entry_of(w, 0, n);
        e.is_open = n.is_open;
        e.is_text = is_file(n) && !is_binary(n);
        if (at >= 0 && is_blocked(w, t, (size_t)at)) {
            vf_set_hash(e.hash, VF_BLOCKED);
        }
        merge_learn(m, question, e);
        return;
    }
    /* An agent would refuse the whole request. */
    EXPECT(w, 0,
           question->path[0] == '\0' || (at >= 0 && t->at[at].content == DIRECTORY));
    for (size_t i = 0; i < PATHS; i++) {
        if (parent_of(w, i) == at && t->at[i].content != ABSENT) {
            struct vf_entry e = entry_of(w, i, t->at[i]);
            vf_set_hash(e.hash, VF_ANY);
            e.path += at < 0 ? 0 : strlen(question->path) + 1;
            merge_learn(m, question, e);
        }
    }
}

/* ---- a driver ---- */

static bool is_named(const struct run *r, size_t i)
{
    return r->overwritten == (int)i;
}

static bool is_below_named(const struct world *w, const struct run *r, size_t i)
{
    return r->overwritten >= 0 && lies_below(w->names[i], w->names[r->overwritten]);
}

static bool is_new_volume(const struct volume *v)
{
    for (size_t i = 0; i < PATHS; i++) {
        if (v->manifest[i].path != NULL || v->files.at[i].content != ABSENT) {
            return false;
        }
    }
    return true;
}

static void decide(const struct world *w,
                   const struct volume *v,
                   const struct run *r,
                   struct merge *m)
{
    for (size_t i = 0; i < PATHS; i++) {
        const struct vf_entry *base = &v->manifest[i];
        struct node n = r->tree->at[i];
        struct vf_entry e = entry_of(w, i, n);
        e.is_fill = is_file(n) && n.author == BY_LAPTOP;
        e.is_tracked = !e.is_fill;
        e.is_text = is_file(n) && !is_binary(n);
        if (base->path != NULL) {
            MU_VEC_PUSH(&m->base, *base);
        }
        if (n.content != ABSENT || base->is_tracked || base->is_seed) {
            MU_VEC_PUSH(&m->target, e);
        }
    }
    m->is_new = is_new_volume(v);
    MU_VEC_PUSH(&m->listed, LISTED);
    if (r->overwritten >= 0) {
        MU_VEC_PUSH(&m->overwritten, w->names[r->overwritten]);
    }
    for (int round = 0; !merge_decide(m); round++) {
        EXPECT(w, 0, round < PATHS);
        for (size_t i = 0; i < m->questions.count; i++) {
            answer(w, &v->files, m, &m->questions.v[i]);
        }
    }
}

static void store_manifest(const struct world *w,
                           struct volume *v,
                           const struct merge *m,
                           bool is_done)
{
    for (size_t i = 0; i < m->target.count; i++) {
        struct vf_entry e = m->target.v[i];
        if (is_done) {
            memcpy(e.was, e.hash, sizeof(e.was));
        }
        bool is_gone = strcmp(e.was, VF_ABSENT) == 0 && strcmp(e.hash, VF_ABSENT) == 0;
        v->manifest[index_of(w, e.path)] = is_gone ? (struct vf_entry){0} : e;
    }
}

/* Removals come first and backwards, as in both real drivers. */
static bool make_changes(const struct world *w, struct volume *v, struct run *r)
{
    for (size_t turn = 0; turn < 2 * (size_t)PATHS; turn++) {
        size_t i = turn < PATHS ? PATHS - 1 - turn : turn - PATHS;
        struct node now = v->files.at[i], goal = r->tree->at[i];
        bool is_due = turn < PATHS
                          ? now.content != ABSENT && !(is_file(now) && is_file(goal))
                          : goal.content != ABSENT;
        if (r->outcomes[i] != MERGE_WRITE || !is_due) {
            continue;
        }
        if (r->changes++ == r->crash_after) {
            return false;
        }
        bool is_made = put(w, &v->files, i, turn < PATHS ? (struct node){0} : goal);
        /* Only a directory with the service's files may refuse to go. */
        EXPECT(w, i, is_made || goal.content == ABSENT);
        v->is_touched[i] = !is_made;
    }
    return true;
}

/* Returns whether the merge has come to its end. */
static bool run_merge(const struct world *w, struct volume *v, struct run *r)
{
    struct merge m = {0};
    decide(w, v, r, &m);
    for (size_t i = 0; i < m.target.count; i++) {
        r->outcomes[index_of(w, m.target.v[i].path)] = m.steps[i].outcome;
        r->conflicts += merge_is_conflict(m.steps[i].outcome);
        seen_outcomes[m.steps[i].outcome]++;
    }
    bool is_done = r->is_rollback || r->conflicts == 0;
    if (is_done) {
        store_manifest(w, v, &m, false);
        /* The user has given these files to the release, even if the merge crashes. */
        for (size_t i = 0; i < PATHS; i++) {
            if (r->outcomes[i] == MERGE_WRITE
                    ? is_named(r, i) || is_below_named(w, r, i)
                    : is_named(r, i) && is_file(r->tree->at[i]) &&
                          r->tree->at[i].author == BY_RELEASE) {
                v->files.at[i].author = BY_RELEASE;
            }
        }
        is_done = make_changes(w, v, r);
    }
    if (is_done) {
        store_manifest(w, v, &m, true);
    }
    merge_release(&m);
    MU_VEC_RELEASE(&m.base);
    MU_VEC_RELEASE(&m.target);
    MU_VEC_RELEASE(&m.listed);
    MU_VEC_RELEASE(&m.overwritten);
    return is_done;
}

/* ---- the properties ---- */

/* The service's own bytes. Once a release has the same ones, they may follow it. */
static bool is_unsaved(const struct world *w, const struct volume *v, size_t i)
{
    struct node n = v->files.at[i];
    const struct vf_entry *sent = &v->manifest[i];
    const struct vf_entry e = entry_of(w, i, n);
    return is_file(n) && n.author == BY_SERVICE && strcmp(sent->hash, e.hash) != 0 &&
           strcmp(sent->was, e.hash) != 0;
}

static size_t length_of_stem(const char *path)
{
    size_t len = strcspn(path, "-.");
    while (len > 0 && isdigit((unsigned char)path[len - 1])) {
        len--;
    }
    return len;
}

/* Whether k is a sent file with the stem of i that the service has changed or opened. */
static bool
is_used_sibling(const struct world *w, const struct volume *v, size_t k, size_t i)
{
    const struct vf_entry *sent = &v->manifest[k];
    const struct vf_entry e = entry_of(w, k, v->files.at[k]);
    size_t len = length_of_stem(w->names[i]);
    return k != i && len == length_of_stem(w->names[k]) &&
           strncmp(w->names[i], w->names[k], len) == 0 &&
           parent_of(w, k) == parent_of(w, i) && sent->path != NULL &&
           is_file(v->files.at[k]) &&
           (v->files.at[k].is_open ||
            (strcmp(sent->hash, e.hash) != 0 && strcmp(sent->was, e.hash) != 0));
}

static void check_changed_path(const struct world *w,
                               const struct volume *before,
                               const struct run *r,
                               size_t i)
{
    const struct node old = before->files.at[i], now = w->volume.files.at[i];
    /* A named directory only resolves conflicts, and only over texts. */
    bool is_resolved =
        is_below_named(w, r, i) && !is_binary(old) &&
        strcmp(before->manifest[i].was, entry_of(w, i, r->tree->at[i]).hash) != 0;
    EXPECT(w, i, !old.is_open && (!is_unsaved(w, before, i) || is_resolved));
    /* A copy in the project gives a deploy no right to delete the original. */
    EXPECT(
        w, i,
        !(is_file(old) && old.author == BY_SERVICE && r->tree->at[i].content == ABSENT) ||
            (is_resolved && !before->manifest[i].is_seed));
    for (size_t k = 0; k < PATHS; k++) {
        if (is_unsaved(w, before, k) || before->files.at[k].is_open) {
            EXPECT(w, i,
                   !(is_log_of(w, k, i) && is_binary(old) &&
                     is_binary(before->files.at[k])));
            EXPECT(w, i,
                   !(is_log_of(w, i, k) && is_binary(before->files.at[k]) &&
                     (is_binary(old) || is_binary(now))));
        }
        if (is_used_sibling(w, before, k, i) && r->tree->at[k].content == ABSENT &&
            is_binary(before->files.at[k]) && !is_named(r, k)) {
            EXPECT(w, i, !is_binary(old) && !is_binary(now));
        }
        /* An imported database is the service's, even before it has written to it. */
        if (before->files.at[k].author == BY_LAPTOP && is_binary(before->files.at[k]) &&
            !(is_file(r->tree->at[k]) && r->tree->at[k].author == BY_RELEASE) &&
            !before->manifest[k].is_tracked &&
            strcmp(before->manifest[k].was, before->manifest[k].hash) == 0) {
            EXPECT(w, i, !(is_log_of(w, i, k) && is_binary(now)));
        }
        if (is_file(old) && r->tree->at[i].content == ABSENT) {
            struct node other = before->files.at[k];
            bool is_edit = r->outcomes[k] == MERGE_CHANGED &&
                           r->tree->at[k].content != ABSENT && !is_binary(other) &&
                           !other.is_open;
            EXPECT(w, i,
                   is_edit || !(merge_is_conflict(r->outcomes[k]) &&
                                lies_below(w->names[i], name_of(w, parent_of(w, k)))));
            EXPECT(w, i,
                   is_below_named(w, r, i) || !(lies_below(w->names[i], LISTED) &&
                                                lies_below(w->names[k], LISTED) &&
                                                is_file(before->files.at[k]) &&
                                                before->manifest[k].path == NULL));
        }
    }
}

static void
check_safety(const struct world *w, const struct volume *before, const struct run *r)
{
    for (size_t i = 0; i < PATHS; i++) {
        const struct node old = before->files.at[i], now = w->volume.files.at[i];
        if (old.content == now.content) {
            continue;
        }
        if (is_file(now) && now.author == BY_LAPTOP) {
            bool is_resumed =
                strcmp(before->manifest[i].hash, entry_of(w, i, now).hash) == 0 &&
                strcmp(before->manifest[i].was, VF_ABSENT) == 0;
            EXPECT(w, i, is_new_volume(before) || is_resumed);
        }
        /* Overwriting names only the release's files. */
        if (before->manifest[i].path == NULL) {
            EXPECT(w, i,
                   !is_unsaved(w, before, i) ||
                       ((is_named(r, i) || is_below_named(w, r, i)) &&
                        r->tree->at[i].content != ABSENT));
        }
        EXPECT(w, i, !(is_binary(old) && old.is_open));
        if (!is_named(r, i)) {
            check_changed_path(w, before, r, i);
        }
    }
}

/* A guard must not stop a change that is harmless. */
static void
check_freedom(const struct world *w, const struct volume *before, const struct run *r)
{
    for (size_t i = 0; i < PATHS; i++) {
        struct node goal = r->tree->at[i], old = before->files.at[i];
        bool is_harmless = is_file(goal) && goal.author != BY_LAPTOP &&
                           old.content != DIRECTORY && !is_blocked(w, &before->files, i);
        bool is_as_sent = old.content == ABSENT || old.content == goal.content ||
                          strcmp(before->manifest[i].hash, entry_of(w, i, old).hash) == 0;
        bool is_beside_database = old.is_open;
        for (size_t k = 0; k < PATHS; k++) {
            is_beside_database |= is_log_of(w, i, k) && is_binary(before->files.at[k]) &&
                                  (is_binary(old) || is_binary(goal));
            is_beside_database |=
                is_log_of(w, k, i) && is_binary(old) && is_binary(before->files.at[k]);
            is_beside_database |= !is_named(r, i) && is_used_sibling(w, before, k, i) &&
                                  (r->tree->at[k].content == ABSENT ||
                                   r->tree->at[k].author == BY_LAPTOP) &&
                                  (is_binary(old) || is_binary(goal));
        }
        bool may_win = is_named(r, i) && !(is_binary(old) && is_beside_database);
        if (is_harmless && (may_win || (is_as_sent && !is_beside_database))) {
            EXPECT(w, i, !merge_is_conflict(r->outcomes[i]));
        }
        /* What the release does not change is never in its way. */
        const struct vf_entry e = entry_of(w, i, goal), *sent = &before->manifest[i];
        if (!is_named(r, i) && strcmp(sent->was, e.hash) == 0 &&
            strcmp(sent->hash, e.hash) == 0) {
            EXPECT(w, i, r->outcomes[i] == MERGE_NOTHING);
        }
        /* Neither is a change that it takes back after a crash. */
        if (!is_named(r, i) && goal.author == BY_RELEASE &&
            strcmp(sent->was, e.hash) == 0 && is_unsaved(w, before, i)) {
            EXPECT(w, i, r->outcomes[i] == MERGE_NOTHING);
        }
    }
}

static void check_result(const struct world *w, const struct run *r)
{
    for (size_t i = 0; r->conflicts == 0 && i < PATHS; i++) {
        struct node goal = r->tree->at[i], now = w->volume.files.at[i];
        bool is_released = goal.author != BY_LAPTOP &&
                           (is_file(goal) || (is_file(now) && now.author == BY_RELEASE));
        if (is_released &&
            (!w->volume.is_touched[i] || (is_named(r, i) && is_file(goal)))) {
            EXPECT(w, i, now.content == goal.content);
        }
    }
    struct volume copy = w->volume;
    struct run again = {.tree = r->tree,
                        .is_rollback = r->is_rollback,
                        .overwritten = -1,
                        .crash_after = SIZE_MAX};
    (void)run_merge(w, &copy, &again);
    EXPECT(w, 0, r->conflicts > 0 || (again.changes == 0 && again.conflicts == 0));
}

static void
expect_same_files(const struct world *w, const struct tree *a, const struct tree *b)
{
    for (size_t i = 0; i < PATHS; i++) {
        EXPECT(w, i,
               a->at[i].content == b->at[i].content ||
                   (!is_file(a->at[i]) && !is_file(b->at[i])));
    }
}

static bool merge_and_check(struct world *w,
                            const struct tree *tree,
                            bool is_rollback,
                            int overwritten)
{
    const struct volume before = w->volume;
    struct run r = {.tree = tree,
                    .is_rollback = is_rollback,
                    .overwritten = overwritten,
                    .crash_after = pick(w, 4) == 0 ? pick(w, 4) : SIZE_MAX};
    bool is_done = run_merge(w, &w->volume, &r);
    check_safety(w, &before, &r);
    check_freedom(w, &before, &r);
    if (is_done) {
        check_result(w, &r);
    } else if (r.conflicts == 0) {
        struct volume whole = before, resumed = w->volume;
        EXPECT(w, 0,
               run_merge(w, &whole,
                         &(struct run){.tree = tree,
                                       .is_rollback = is_rollback,
                                       .overwritten = overwritten,
                                       .crash_after = SIZE_MAX}));
        EXPECT(w, 0,
               run_merge(w, &resumed,
                         &(struct run){.tree = tree,
                                       .is_rollback = is_rollback,
                                       .overwritten = overwritten,
                                       .crash_after = SIZE_MAX}));
        expect_same_files(w, &whole.files, &resumed.files);
    }
    return is_done && r.conflicts == 0;
}

/* ---- the history ---- */

static struct node new_node(struct world *w, size_t i, enum author author)
{
    bool may_be_directory = i + 1 < PATHS && lies_below(w->names[i + 1], w->names[i]);
    if (pick(w, 4) == 0) {
        return (struct node){0};
    }
    if (may_be_directory && pick(w, 2) == 0) {
        return (struct node){.content = DIRECTORY};
    }
    w->last_content += 1 + (uint32_t)pick(w, 2);
    return (struct node){.content = w->last_content, .author = author};
}

static void edit_checkout(struct world *w)
{
    size_t i = pick(w, PATHS), choice = pick(w, 12);
    struct node n = new_node(w, i, choice == 0 ? BY_LAPTOP : BY_RELEASE);
    if (choice == 1 && is_file(w->volume.files.at[i])) {
        n = (struct node){
            .content = w->volume.files.at[i].content}; /* `compose cp` and `git add` */
    } else if (choice == 2) {
        for (size_t k = 0; k < PATHS; k++) { /* a fresh clone */
            w->checkout.at[k] = w->checkout.at[k].author == BY_LAPTOP ? (struct node){0}
                                                                      : w->checkout.at[k];
        }
    } else if (choice == 3) {
        for (size_t k = PATHS; k-- > i + 1;) { /* `rm -r` */
            (void)(lies_below(w->names[k], w->names[i]) &&
                   put(w, &w->checkout, k, (struct node){0}));
        }
    }
    (void)put(w, &w->checkout, i, n);
}

static void run_service(struct world *w)
{
    size_t i = pick(w, PATHS);
    struct node *at = &w->volume.files.at[i];
    if (pick(w, 4) == 0) {
        at->is_open = is_file(*at) && !at->is_open;
        return;
    }
    const struct tree before = w->volume.files;
    (void)put(w, &w->volume.files, i, new_node(w, i, BY_SERVICE));
    for (size_t k = 0; k < PATHS; k++) {
        w->volume.is_touched[k] |= w->volume.files.at[k].content != before.at[k].content;
    }
}

static void deploy(struct world *w)
{
    const struct volume before = w->volume;
    if (!merge_and_check(w, &w->checkout, false,
                         pick(w, 4) == 0 ? (int)pick(w, PATHS) : -1)) {
        return;
    }
    struct tree *release = &w->releases[w->release_count++];
    bool is_pristine = w->release_count > 1;
    for (size_t i = 0; i < PATHS; i++) {
        release->at[i] =
            w->checkout.at[i].author == BY_LAPTOP ? (struct node){0} : w->checkout.at[i];
        is_pristine = is_pristine && !before.is_touched[i] &&
                      !before.files.at[i].is_open &&
                      w->checkout.at[i].author != BY_LAPTOP &&
                      before.files.at[i].content == release[-1].at[i].content &&
                      !before.manifest[i].is_seed &&
                      strcmp(before.manifest[i].was, before.manifest[i].hash) == 0;
    }
    if (is_pristine) {
        struct volume back = w->volume;
        EXPECT(w, 0,
               run_merge(w, &back,
                         &(struct run){.tree = release - 1,
                                       .is_rollback = true,
                                       .overwritten = -1,
                                       .crash_after = SIZE_MAX}));
        expect_same_files(w, &back.files, &before.files);
    }
}

static void live(uint64_t seed)
{
    mu_auto_free struct world *w = mu_xcalloc(1, sizeof(*w));
    w->seed = seed;
    w->last_content = DIRECTORY;
    mu_prng_seed(&w->prng, seed);
    const char word[] = {(char)('a' + pick(w, 20)), pick(w, 2) == 0 ? '.' : 'b', 'c',
                         '\0'};
    for (size_t i = 0; i < PATHS; i++) {
        int len = (int)strcspn(patterns[i], "?");
        bool has_word = patterns[i][len] != '\0';
        (void)snprintf(w->names[i], sizeof(w->names[i]), "%.*s%s%s", len, patterns[i],
                       has_word ? word : "", patterns[i] + len + has_word);
        EXPECT(w, i, i == 0 || strcmp(w->names[i - 1], w->names[i]) < 0);
    }
    /* A busy service causes conflicts, and a quiet one lets the releases move on. */
    size_t writes = pick(w, 4);
    for (size_t step = 0; step < RELEASES_MAX; step++) {
        size_t choice = pick(w, 13 + writes);
        if (choice < 7 || step < 6) {
            edit_checkout(w);
        } else if (choice < 10 || w->release_count == 0) {
            deploy(w);
        } else if (choice == 10) {
            (void)merge_and_check(w, &w->releases[pick(w, w->release_count)], true, -1);
        } else if (choice == 11 || (choice == 12 && !w->has_backup)) {
            w->backup = w->volume;
            w->has_backup = true;
        } else if (choice == 12) {
            w->volume = w->backup;
            (void)merge_and_check(w, &w->releases[w->release_count - 1], true, -1);
        } else {
            run_service(w);
        }
    }
}

static void random_histories_keep_the_data_and_serve_the_release(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= test_rounds(6000); seed++) {
        live(seed);
    }
    for (size_t i = 0; i < MU_COUNT_OF(seen_outcomes); i++) {
        assert_true(seen_outcomes[i] > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_histories_keep_the_data_and_serve_the_release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
