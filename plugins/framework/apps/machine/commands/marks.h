/* Marks: names that the registry keeps beside the apps. There are two kinds.
 *
 * A group mark keeps a group that has no apps. A group with apps needs no mark, because
 * the ids of its apps imply the group, unless it has enforceRole or a quota. A callback
 * mark is a URL that events are sent to. */
#ifndef MU_APPS_MACHINE_COMMANDS_MARKS_H
#define MU_APPS_MACHINE_COMMANDS_MARKS_H

#include "machine/commands/proposal.h"
#include "machine/store/records.h"

/* Add the mark of record r. This is called while the scheduler loads the registry. */
void marks_load(struct scheduler *s, const struct scheduler_mark_record *r);
void marks_clear(struct scheduler *s);

/* Append to p->marks the marks that the command of p adds or removes. If the command is
 * refused, fill o with the reason. p->deployment->changes must already be complete and
 * sorted. */
void marks_propose(const struct scheduler *s, struct proposal *p, struct outcome *o);
void marks_record(const struct proposal *p, struct record_list *out);
void marks_apply(struct scheduler *s, const struct proposal *p);
void marks_release(struct proposal *p);

/* Rows of MU_Q_GROUPS and MU_Q_CALLBACKS. */
int marks_query(const struct scheduler *s, uint32_t type, mu_row_cb cb, void *arg);

#endif
