/* See admission.h. */
#include "backup/admission.h"

#include "common/leadership.h"
#include "master/leader.h"
#include "requests/answers.h"

bool mst_backup_admit(struct mst *m, struct mu_http_exchange *x, mu_http_handler_cb again)
{
    struct plug_leadership leadership;
    plug_leadership_note(&leadership, m->core);
    /* mst_lead() waits until the leader has loaded its state. A leader that waits for a
     * restore never does that. */
    if (!leadership.leads && !mst_lead(m, x, again)) {
        return false;
    }
    struct plug_viewer viewer;
    mst_viewer_init(m, m->host->http_request_of(x), &viewer);
    if (!plug_is_administrator(&viewer)) {
        mst_refuse(m, x, 403,
                   "A backup holds all apps and their passwords, so it is only for "
                   "administrators: --acls does not allow it.");
        return false;
    }
    if (m->is_stopping) {
        mst_refuse(m, x, 503, "This master is stopping.");
        return false;
    }
    return true;
}
