/* A request that reads many tasks before it answers. It reads them in slices, so that the
 * loop serves other clients in between.
 *
 * A handler creates a survey, plans what it needs (cluster.h), and runs it. The survey of
 * a small cluster is answered at once. Others take turns. If the leadership changes
 * meanwhile, the handler gets the request again. A survey frees itself. */
#ifndef MST_SURVEY_H
#define MST_SURVEY_H

#include "instance.h"
#include "kit/leadership.h"
#include "master/cluster.h"

enum mst_progress {
    MST_ANSWERED,
    MST_GOES_ON, /* more is planned */
    MST_YIELDS   /* it waits for another survey, until mst_surveys_resume() */
};

struct mst_survey {
    struct mst_cluster cluster;
    struct mst *m;
    struct mu_http_exchange *x;
    /* Called whenever all that was planned has been read. */
    enum mst_progress (*answer)(struct mst_survey *s);
    /* Releases the owner's other members. May be NULL. */
    void (*release)(struct mst_survey *s);
    /* Private: */
    mu_http_handler_cb handler;
    struct plug_leadership leadership;
    bool is_waiting;
    struct mst_survey *next;
};

/* Return a zeroed struct of `size` bytes, whose first member is a survey. Its cluster has
 * the viewer of the request. If x is NULL, the survey sees everything, and is only
 * released when it cannot go on. */
void *mst_survey_create(struct mst *m,
                        struct mu_http_exchange *x,
                        mu_http_handler_cb handler,
                        size_t size);
void mst_survey_run(struct mst_survey *s);
/* Run it from a later turn on. */
void mst_survey_queue(struct mst_survey *s);
/* Free a survey that has not run. */
void mst_survey_destroy(struct mst_survey *s);
/* Give turns again to the surveys that have yielded. */
void mst_surveys_resume(struct mst *m);
/* Refuse the requests of all surveys. Call this when the plugin stops. */
void mst_surveys_stop(struct mst *m);

#endif
