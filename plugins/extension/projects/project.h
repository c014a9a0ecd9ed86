/* The leader's memory of all projects. It begins anew with each leadership. Loop thread.
 */
#ifndef PRJ_PROJECT_H
#define PRJ_PROJECT_H

#include "book.h"
#include "kit/jobs.h"
#include "kit/records.h"
#include "kit/route_table.h"
#include "survey.h"

/* What the schedulers do not store about a change. recorder.c uses each note once. */
enum prj_note_type {
    PRJ_NOTE_DEPLOYMENT,
    PRJ_NOTE_JOB,
    PRJ_NOTE_PRELUDE,
    PRJ_NOTE_CLOSING,
    PRJ_NOTE_LISTING /* what a release record lists. Its intent is closed already */
};
struct prj_note {
    enum prj_note_type type;
    enum prj_kind source;
    int64_t at_ms; /* the version of the deployment, if there is one */
    char *author, *deployment, *undoes;
    struct mu_strings ids, unlisted, secrets;
    bool has_failed;
};

/* A definition that the book names, and that its scheduler does not keep. */
struct prj_copy {
    const struct mu_app *app; /* one of these two */
    const struct job *job;
    size_t stored_bytes; /* 0: the store has no room for it */
    bool is_needed;
};

/* What one leader knows about the removal of a preview. */
struct prj_reaping {
    uint64_t not_before_ms; /* on the monotonic clock; 0: not set yet */
    bool is_requested;      /* the removal has no response yet */
    const char *obstacle;   /* a constant sentence; NULL: none */
};

struct prj_operation;
struct rel_record;

struct prj_project {
    char *id;
    bool is_read; /* from the store */
    struct prj_book book;
    struct mu_omap copies; /* by prj_copy_name() */
    struct prj_survey survey;
    MU_VEC(struct prj_note) notes;
    uint64_t stored_hash; /* of the book's record */
    uint64_t version;     /* of struct prj, at the last change of that record */
    bool lacks_room;      /* in the store */
    uint64_t due_ms;      /* the next look at it; 0: none */
    struct prj_operation *operation;
    bool is_at_chore; /* a command of its chore has no answer yet */
    struct prj_reaping reaping;
};

struct prj {
    const struct mu_host *host;
    struct prj_sources from;
    struct plug_routes routes;
    struct plug_records records;
    struct plug_jobs commands; /* that the schedulers have not answered */
    struct mu_watch *watch;
    struct mu_omap projects;
    MU_VEC(struct rel_record *) releases; /* oldest first: see releases/runner.h */
    bool has_census;
    int64_t watching_since_ms;
    int64_t restored_ms; /* when this leader restored the state; 0: it did not */
    struct mu_timer *timer;
    uint64_t timer_ms;
    mu_cb on_timer;
    mu_cb maintenance_changed; /* see interfaces/maintenance.h */
    void *maintenance_arg;
    /* Of codec_records.c: */
    struct mu_omap unsaved;
    uint64_t version;
    size_t stored_bytes;
};

/* Find or add the project. Its book is empty until it is read. */
struct prj_project *prj_project_get(struct prj *p, const char *id);
void prj_project_forget(struct prj *p, struct prj_project *j);
/* Have the timer look at the project, at the latest after this time. j may be NULL. */
void prj_look_within(struct prj *p, struct prj_project *j, uint64_t delay_ms);
/* The result is valid until the next note. */
struct prj_note *prj_note_add(struct prj *p,
                              struct prj_project *j,
                              enum prj_note_type type,
                              enum prj_kind source,
                              const char *author);
void prj_notes_clear(struct prj_project *j);

struct prj_copy_name {
    char s[40];
};
struct prj_copy_name prj_copy_name(const char *id, int64_t version_ms);
void prj_copy_destroy(struct prj_copy *c);
/* Lend a definition from the survey or the copies. NULL: it is not kept. */
const struct mu_app *
prj_app_at(const struct prj_project *j, const char *id, int64_t version_ms);
const struct job *
prj_job_at(const struct prj_project *j, const char *id, int64_t version_ms);

bool prj_project_exists(const struct prj_project *j);
/* Does a `muster apply` have its turn for this app or job? */
bool prj_is_being_applied(const struct prj *p, const char *id);

#endif
