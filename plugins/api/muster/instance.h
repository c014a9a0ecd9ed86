/* The instance of the api plugin `muster`. Everything runs on the loop thread, unless a
 * header says otherwise. Names that several files use begin with mst_. */
#ifndef MST_INSTANCE_H
#define MST_INSTANCE_H

#include <muster/kind/api.h>

#include "kit/jobs.h"
#include "kit/pieces.h"
#include "kit/to_leader.h"
#include "rights/viewer.h"

struct mst {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    bool is_stopping, allows_reboot;
    struct plug_jobs jobs;               /* work that delays the plugin's stop */
    struct plug_to_leader to_leader;     /* master/leader.c */
    struct plug_relays relays;           /* master/agents.c: requests for agents */
    struct mst_changes *changes;         /* master/changes.c; NULL while unused */
    struct mst_history *history;         /* master/history.c; NULL: no app scheduler */
    struct mst_tallies *tallies;         /* master/tallies.c; NULL: no app scheduler */
    struct mst_plugins *plugins;         /* master/plugins.c; NULL: no master */
    struct mst_last_output *last_output; /* releases/last_output.c; may be NULL */
    struct plug_pieces *long_answers;    /* answers being sent in pieces */
    struct mst_upload *upload;           /* backup/backup.c; NULL: none */
    uint64_t last_turn_ms;               /* master/directions.c */
    /* fields/codec_openapi.c */
    struct mst_openapi_part *openapi_parts;
    /* master/survey.c */
    struct mst_survey *surveys;    /* in the order of their turns */
    struct mu_timer *survey_timer; /* NULL: no turn is due */
    /* agent/transfer.c */
    struct mst_transfer *transfers;
    size_t transfer_count;
    struct mu_timer *transfer_timer; /* NULL: no transfer waits */
    bool has_file_job;               /* volumes/contents.c */
    struct mst_question *questions;  /* images/codec_questions.c */
    /* agent/exec.c */
    struct mst_session *sessions;
    size_t session_count;
};

/* Initialize `out` for the user who sent the request. The viewer hides the objects that
 * this user may not see (rights/viewer.h). */
static inline void mst_viewer_init(const struct mst *m,
                                   const struct mu_http_request *req,
                                   struct plug_viewer *out)
{
    plug_viewer_init(out, m->host, m->core, req);
}

#endif
