/* The book of a project: its releases, and what the leader remembers of its apps and
 * jobs. The functions turn facts into releases. They are pure, and copy their arguments.
 *
 * A *member* is an app, a pod or a job. Only the ids of jobs lack the first slash. A
 * release names versions, and holds no definitions. Times are those of the wall clock. */
#ifndef PRJ_BOOK_H
#define PRJ_BOOK_H

#include <muster/task.h>

#include "base/vec.h"
#include "images/table.h"

enum {
    PRJ_RELEASES_MAX = 30,
    PRJ_ANNOUNCED_MS = 30000, /* from an announcement to the last of its requests */
};

enum prj_kind {
    PRJ_CHANGE,
    PRJ_APPLY,
    PRJ_EDIT,
    PRJ_RESTART,
    PRJ_ROLLBACK,
    PRJ_VARIABLES
};
enum prj_outcome {
    PRJ_UNKNOWN,
    PRJ_RUNNING,
    PRJ_PAUSED,
    PRJ_SUCCEEDED,
    PRJ_FAILED,
    PRJ_CANCELLED,
    PRJ_INTERRUPTED,
    /* The deployment has succeeded and stays, but something does not work. Clients and
     * the store call this `failed`, which older versions understand. */
    PRJ_FLAWED
};
enum prj_event {
    PRJ_UPDATED,
    PRJ_CREATED,
    PRJ_RESTARTED,
    PRJ_DELETED,
    /* The next ones are in no release. */
    PRJ_SCALED, /* also a job that was paused or resumed */
    PRJ_FOUND,  /* a job that is older than the book */
    PRJ_CLOSED  /* the last request of an apply or a rollback; it has no id */
};
/* The work that waits until the project has no deployment. */
enum prj_chore {
    PRJ_NO_CHORE,
    PRJ_RESUME_JOBS,
    PRJ_DROP_JOBS, /* only a leader of 0.4.0 begins this */
    PRJ_REMOVE_REST,
    PRJ_REMOVE_PART,
    PRJ_FINISH_ROLLBACK /* a service of the newest release has gone back alone */
};

struct prj_change {
    char *id;
    enum prj_event event;
    int64_t before_ms, after_ms; /* versions; 0: none, or not known */
    uint32_t count_before, count_after;
    bool is_ahead; /* the release has failed, but the app keeps it to protect its data */
};

struct prj_secret_change {
    char *name, *before, *after; /* versions */
};
struct prj_secret_changes {
    struct prj_secret_change *v;
    size_t count, cap;
};

/* The bytes of one version of a secret that a stored variable has filled. */
struct prj_span {
    char *secret, *version; /* NULL outside the book */
    char *variable;         /* the name of its secret */
    size_t start, len;
};
struct prj_spans {
    struct prj_span *v;
    size_t count, cap;
};

/* What a release record (releases/record.h) says about all its changes. */
struct prj_label {
    struct mu_uuid id;
    enum prj_kind kind;
    char *author, *commit, *subject;
    char *project;     /* NULL for an apply */
    uint32_t restores; /* a number of that project */
};

struct prj_release {
    uint32_t number, restores;
    enum prj_kind kind;
    enum prj_outcome outcome;
    int64_t at_ms, version_ms; /* of its first and its last step */
    char *author, *commit, *deployment, *reason;
    bool is_partial; /* its last request has not arrived */
    bool is_undone;  /* the scheduler has taken its apps back */
    bool is_removal; /* by `remove` or `delete` */
    MU_VEC(struct prj_change) changes;
    struct mu_strings
        unready; /* with PRJ_FLAWED: the members that did not work, if known */
    /* Only a release that has come with a record has the rest. */
    char *record;
    char *subject; /* of the commit */
    struct prj_secret_changes secrets;
    struct mu_pairs origins, origins_before; /* those that it has changed; "": none */
};

struct prj_member {
    char *id;
    int64_t version_ms; /* the newest version that the book knows */
    int64_t config_ms;  /* the version that has brought its configuration */
    int64_t applied_ms; /* the version that the last apply has left; 0: none */
    uint32_t count;     /* its instances, unless a person has suspended it */
    bool is_stopped;    /* by `stop` or `down` */
    bool is_doomed;     /* the chore deletes it, or waits for its deletion */
    bool is_in_preview; /* in one inside the project: see previews/parents.h */
    /* The repository, files and variables of its last release, as JSON. NULL: not known.
     */
    char *origin;
};

/* An apply without a release record has several requests. They belong to one release. */
struct prj_intent {
    enum prj_kind kind; /* PRJ_CHANGE: there is none */
    char *author, *commit;
    int64_t at_ms;
    uint32_t number, restores; /* number 0: it has changed nothing yet */
    bool is_announced, is_closed;
    bool has_only_jobs; /* the announcement has named no app; this is not stored */
};

/* See previews/README.md. */
struct prj_preview {
    int64_t expires_ms; /* 0: the project has no expiry */
    int64_t lifetime_ms;
    bool is_pending;        /* nothing is deployed yet */
    char *author;           /* of the last renewal */
    struct mu_strings keep; /* --preview-keep, which only clients read */
};

struct prj_book {                        /* zeroed: empty */
    MU_VEC(struct prj_release) releases; /* oldest first */
    MU_VEC(struct prj_member) members;   /* by id */
    struct prj_intent intent;
    struct prj_preview preview;
    struct mu_pairs secrets; /* name -> the version that a Compose file has stored */
    struct prj_spans spans;  /* see variables.h */
    struct prj_image_table images;
    int64_t since_ms; /* when the book was begun */
    int64_t seen_ms;  /* the newest version of any app */
    uint32_t last_number;
    bool is_down;
    bool is_preview_parent; /* it has had no members but those of previews inside it */
    enum prj_chore chore;
    char *chore_author;
    struct mu_pairs dropped; /* the volumes that PRJ_REMOVE_PART deletes: id -> app */
    char *problem;           /* why the last chore has failed */
};

struct prj_fact {
    enum prj_event event;
    enum prj_kind source; /* PRJ_CHANGE: nobody has seen the request */
    const char *id, *author, *deployment;
    const char *undoes; /* the deployment that this one takes back */
    int64_t at_ms;      /* also the member's new version */
    uint32_t count_before, count;
    bool is_prelude; /* the holders of an apply, which go ahead of its services */
    struct prj_label
        label;      /* borrowed; with an empty id, no record has made this change */
    bool is_revert; /* that record takes its own change back */
    /* Why the scheduler has taken the app's last version back by itself; NULL: it has
     * not. */
    const char *failure;
    bool is_in_subgroup;
    bool is_in_preview; /* as in struct prj_member. Such a change is in no release */
};

static inline bool prj_is_preview(const struct prj_book *b)
{
    return b->preview.expires_ms != 0 && !b->preview.is_pending;
}

static inline bool prj_is_deployed(const struct prj_release *r)
{
    return r->outcome == PRJ_SUCCEEDED || r->outcome == PRJ_FLAWED;
}

static inline bool prj_is_job(const char *id)
{
    return id[0] != '/';
}

/* The pointers are valid until the book changes. NULL: there is none. */
struct prj_member *prj_book_member(const struct prj_book *b, const char *id);
struct prj_release *prj_book_numbered(const struct prj_book *b, uint32_t number);

/* Give the facts in the order of their times. */
void prj_book_record(struct prj_book *b, const struct prj_fact *f);
void prj_book_announce(struct prj_book *b,
                       enum prj_kind kind,
                       const char *author,
                       const char *commit,
                       int64_t now_ms);

/* A release record is about to make changes. */
void prj_book_expect(struct prj_book *b, const struct prj_label *label, int64_t now_ms);
void prj_book_record_secret(struct prj_book *b,
                            const struct prj_label *label,
                            const struct prj_secret_change *change,
                            int64_t at_ms);
/* Returns false if the book has no space for it. "" removes the origin. */
bool prj_book_record_origin(struct prj_book *b,
                            const struct prj_label *label,
                            const char *id,
                            const char *origin);
void prj_book_record_revert(struct prj_book *b,
                            const struct prj_label *label,
                            bool was_refused);
/* Make a deployed release PRJ_FLAWED, and leave any other alone. `id` names an app that
 * is not ready or a job that has failed. NULL: the client has failed for another reason.
 */
void prj_release_record_flaw(struct prj_release *r, const char *id);
/* Lend the origin that a member had after this release. NULL: none. */
const char *
prj_book_origin_at(const struct prj_book *b, const struct prj_member *m, uint32_t number);
/* For the projects around or inside its own, a rollback is just an edit. */
struct prj_label prj_label_in(const struct prj_label *label, const char *project);
bool prj_is_commit(const char *text);

/* This also forgets the last chore and its doomed members. */
void prj_book_set_chore(struct prj_book *b, enum prj_chore chore, const char *author);
void prj_book_drop_oldest(struct prj_book *b);
bool prj_book_is_sound(const struct prj_book *b);
void prj_preview_release(struct prj_preview *preview);
void prj_book_release(struct prj_book *b);

void prj_secret_changes_add(struct prj_secret_changes *all,
                            const char *name,
                            const char *before,
                            const char *after);
const struct prj_secret_change *
prj_secret_change_get(const struct prj_secret_changes *all, const char *name);
void prj_secret_changes_release(struct prj_secret_changes *all);

void prj_spans_add(struct prj_spans *all, const struct prj_span *span);
void prj_spans_release(struct prj_spans *all);

#endif
