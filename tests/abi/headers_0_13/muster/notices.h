/* Notices, since 0.10: a plugin tells what has happened, once.
 *
 * The extension `history` keeps a notice, and `alerts` sends it on if it is urgent. Both
 * get the events of the app scheduler by themselves. A fault that lasts is no notice, but
 * a problem (problems.h). Loop thread. */
#ifndef MU_NOTICES_H
#define MU_NOTICES_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_HISTORY_INTERFACE "history"
#define MU_ALERTS_INTERFACE "alerts"

struct mu_task_status;

/* Valid during the call. Only `kind` and `text` are required. */
struct mu_notice {
    uint32_t struct_size;
    const char *kind; /* one word: "change", "job", "backup" */
    /* Sentences, without values of variables or secrets, and without a task's output. */
    const char *text;
    /* An app's id or a job's path. Everybody who may view it may read the notice. Without
     * it, only administrators may. */
    const char *app_id;
    const char *principal; /* who has caused it */
    const char *command;   /* shows more: "muster job show nightly" */
    bool is_urgent;        /* something has failed */
    const char *agent_id;  /* the notice is about this agent */
    /* With one of these two, the history makes the entry by itself and ignores `text`: a
     * request for a change that has succeeded, or the last status of a job's task. */
    const struct mu_http_request *request;
    const struct mu_task_status *ended;
};

struct mu_notice_calls {
    uint32_t struct_size;
    void (*tell)(void *instance, const struct mu_notice *notice); /* never waits */
};

static inline void mu_notice_tell(const struct mu_host *h, const struct mu_notice *notice)
{
    const char *const names[] = {MU_HISTORY_INTERFACE, MU_ALERTS_INTERFACE};
    for (size_t i = 0; i < 2 && h->find_interface != NULL; i++) {
        void *instance;
        const struct mu_notice_calls *calls =
            (const struct mu_notice_calls *)h->find_interface(h, names[i], &instance);
        if (calls != NULL) {
            calls->tell(instance, notice);
        }
    }
}

MU_EXTERN_C_END
#endif
