/* Remembers how each app has answered in the last two to four minutes. A release takes
 * its baseline from here.
 *
 * A zeroed struct is empty. The time comes from the caller. No I/O. */
#ifndef JDG_RECENT_H
#define JDG_RECENT_H

#include "base/map.h"
#include "outage.h"

struct jdg_recent {
    struct mu_map windows[2]; /* by app id: the current window, and the one before */
    uint64_t end_ms;          /* of the current window */
};

void jdg_recent_add(struct jdg_recent *r,
                    const char *app_id,
                    const struct jdg_counts *c,
                    uint64_t now_ms);
/* The app's requests say nothing about its last good version at present. So keep what is
 * known, however long that lasts. */
void jdg_recent_keep(struct jdg_recent *r, const char *app_id, uint64_t now_ms);
/* Ignore the app's failures for as long as a rollback usually takes. */
void jdg_recent_excuse(struct jdg_recent *r, const char *app_id, uint64_t now_ms);
struct jdg_baseline
jdg_recent_get(struct jdg_recent *r, const char *app_id, uint64_t now_ms);
void jdg_recent_forget(struct jdg_recent *r, const char *app_id);
void jdg_recent_release(struct jdg_recent *r);

#endif
