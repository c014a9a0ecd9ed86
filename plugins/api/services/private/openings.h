/* Tells people which projects are open to others and which connections were refused, and
 * closes a project for `up`. callers.h has the facts. Loop thread. */
#ifndef PRL_OPENINGS_H
#define PRL_OPENINGS_H

#include <muster/json_writer.h>

#include "network.h"
#include "rights/viewer.h"

/* Append sentences about the projects that the viewer may see. */
void prl_openings_advise(const struct prl_network *n,
                         const struct plug_viewer *viewer,
                         struct mu_strings *out);
/* Write the field "open_projects": those that the viewer's next `up` would close. */
void prl_openings_write(const struct prl_network *n,
                        const struct plug_viewer *viewer,
                        struct mu_jw *w);
/* Whether this definition would get into another project if it were on a bridge, although
 * nothing of its group is there now. */
bool prl_bridge_gives_access(const struct prl_network *n, const char *id);

/* One POST /muster/network/close. The hosts report first, so that no call is missed. */
struct prl_closing {
    char project[MU_APP_ID_MAX];
    uint64_t probe, hosts_due_ms;
    bool was_open, is_closed;
};
void prl_closing_begin(struct prl_network *n, struct prl_closing *c);
/* Returns true when the outcome is certain and stored. Repeat the call until then. */
bool prl_closing_step(struct prl_network *n, struct prl_closing *c);
void prl_closing_write(const struct prl_network *n,
                       const struct prl_closing *c,
                       struct mu_jw *w);

#endif
