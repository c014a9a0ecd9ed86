/* Which callers still reach a Compose project as they did under version 0.6.0, where
 * projects were open to each other. README.md has the design.
 *
 * A group is that of svc_group_len(), or SVC_BRIDGES. The maps are sets. Pure. */
#ifndef PRL_EXEMPTIONS_H
#define PRL_EXEMPTIONS_H

#include <muster/buf.h>
#include <muster/task.h>

#include "base/map.h"

struct prl_exemptions {
    struct mu_map old_groups; /* they ran before the upgrade, and are no previews */
    struct mu_map waiting;    /* the old projects that no `up` has closed yet */
    /* "CALLER SERVICE": the caller has connected to the service, or names it. */
    struct mu_map calls;
    bool has_changed; /* the owner clears it */
};

/* This app or job ran before the upgrade. `id` may be SVC_BRIDGES. */
void prl_exemptions_admit(struct prl_exemptions *x, const char *id, bool is_of_project);
/* Note a call, if the caller is exempt. So no call gives anybody access. */
void prl_exemptions_note(struct prl_exemptions *x,
                         const char *caller,
                         const char *service);
/* From now on, only the groups with a call reach this project. */
void prl_exemptions_close(struct prl_exemptions *x, const char *project);
/* Append the groups that are exempt for this service. */
void prl_exemptions_list(const struct prl_exemptions *x,
                         const char *service,
                         struct mu_strings *out);

struct prl_exemption_facts {
    const struct mu_map *groups; /* those that exist */
    bool (*is_needed)(void *arg, const char *caller, const char *service);
    void *arg;
};
/* Forget the groups that are gone, so that a new one cannot inherit a name's access. Also
 * forget the calls of closed projects that need no exemption any more. */
void prl_exemptions_prune(struct prl_exemptions *x,
                          const struct prl_exemption_facts *facts);

/* The stored form has one line for each entry, and is never empty. The decoder fills a
 * zeroed struct, and returns false for a damaged text. */
void prl_exemptions_encode(const struct prl_exemptions *x, struct mu_buf *out);
bool prl_exemptions_decode(const char *text, struct prl_exemptions *out);
void prl_exemptions_release(struct prl_exemptions *x);

/* The service with which an entry of `calls` ends. */
const char *prl_call_service(const char *call);

#endif
