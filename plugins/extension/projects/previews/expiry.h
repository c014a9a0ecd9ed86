/* The rules for the expiry of a preview. README.md gives the reasons. The functions are
 * pure: they read the survey, and change only the project's `book.preview` and `reaping`.
 */
#ifndef PRJ_EXPIRY_H
#define PRJ_EXPIRY_H

#include "project.h"

struct prj_clocks {
    int64_t wall_ms;
    uint64_t monotonic_ms;
};

static inline struct prj_clocks prj_clocks_of(const struct mu_host *host)
{
    return (struct prj_clocks){host->wall_ms(host), host->now_ms(host)};
}

/* Does the project have an app or a job that was not deployed as a part of a preview? */
bool prj_has_permanent_member(const struct prj_project *j);
/* Is the project a preview, or still empty? */
bool prj_expiry_may_renew(const struct prj_project *j);
void prj_expiry_renew(struct prj_project *j,
                      int64_t lifetime_ms,
                      const char *author,
                      struct prj_clocks now);
/* Call this after each survey. restored_ms: when this leader restored the state, or 0. */
void prj_expiry_settle(struct prj_project *j, int64_t restored_ms, struct prj_clocks now);
/* The time until a settled preview is due. 0: it is due. */
uint64_t prj_expiry_remaining_ms(const struct prj_project *j, struct prj_clocks now);

#endif
