/* Writes the progress of a release record into the books of the projects that it
 * concerns. The changes of apps and jobs reach the books through recorder.h, which knows
 * them by the record's label. Loop thread. */
#ifndef REL_BOOKING_H
#define REL_BOOKING_H

#include "releases/record.h"

/* Call these before the first change, when the apps have changed, and at the end. A
 * release without any change only commits. */
void rel_booking_begin(struct rel_record *r);
void rel_booking_commit(const struct rel_record *r);
void rel_booking_finish(const struct rel_record *r);
/* Have each of the projects catch up, and then call cb, which may be NULL. */
typedef void (*rel_booking_cb)(const struct rel_record *r, struct prj_project *j);
void rel_booking_update(const struct rel_record *r, rel_booking_cb cb);
/* Call cb for the record's release in each book, after that book has caught up. This also
 * works for a record that is done. */
typedef void (*rel_release_cb)(void *arg,
                               const struct prj_book *b,
                               struct prj_release *release);
void rel_booking_each_release(const struct rel_record *r, rel_release_cb cb, void *arg);
/* The same for a release that has no record, such as the rollback of one app. Returns
 * false if `author` has made no release with that deployment. */
bool rel_booking_each_of_deployment(struct prj *p,
                                    const char *deployment,
                                    const char *author,
                                    rel_release_cb cb,
                                    void *arg);
/* Has a deploy without a record changed the project since this one was made? */
bool rel_booking_is_outdated(const struct rel_record *r);
/* Lend the recorded origin of an app or job. NULL: there is none. */
const char *rel_booking_origin(struct prj *p, const char *id);

#endif
