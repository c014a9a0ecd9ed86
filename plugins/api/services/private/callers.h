/* The leader's knowledge of the connections between projects: the refused ones, and the
 * exemptions of an upgrade (exemptions.h). It joins the catalog, the jobs, the hosts'
 * reports and the store. The state is `callers` of struct prl_network. Loop thread. */
#ifndef PRL_CALLERS_H
#define PRL_CALLERS_H

#include "network.h"

#define PRL_EXEMPTIONS_KEY "exemptions"

/* Read the exemptions, or make them if the store is one of 0.6.0. Then keep the table and
 * the store in step with them. */
void prl_callers_settle(struct prl_network *n);
/* Call it once a second. */
void prl_callers_tick(struct prl_network *n);
/* A line of the type SVC_LINE_CALL. */
void prl_callers_heard(struct prl_network *n, const struct svc_line *line);
/* Keep only the callers that the hosts have reported, and those that name a service.
 * Returns false, and changes nothing, while the leader cannot read the jobs. */
bool prl_callers_close(struct prl_network *n, const char *project);
bool prl_callers_are_stored(const struct prl_network *n);
void prl_callers_release(struct prl_callers *c);

/* What would allow the calls to one service. */
struct prl_remedy {
    const struct svl_app *app;
    struct mu_strings callers;        /* ids, or SVC_BRIDGES */
    struct mu_strings reachable_from; /* the whole list, with the present entries */
    bool is_for_preview;              /* the refused caller is one */
};
typedef void (*prl_remedy_cb)(void *arg, const struct prl_remedy *remedy);
/* Call cb for each service with calls that only an exemption allows. */
void prl_callers_each_exempt(const struct prl_network *n, prl_remedy_cb cb, void *arg);
/* Call cb for each recent refusal that the policy would repeat. */
void prl_callers_each_refused(const struct prl_network *n, prl_remedy_cb cb, void *arg);

#endif
