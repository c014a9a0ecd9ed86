/* The commands MU_CMD_SECRET_*. A new value and the new versions of the
 * apps that use it are one proposal, and so one commit and one deployment.
 *
 * The scheduler removes old values with a command of its own. So no removal overtakes a
 * rollback that needs the value. */
#ifndef MU_APPS_MACHINE_SECRETS_SETTING_H
#define MU_APPS_MACHINE_SECRETS_SETTING_H

#include "machine/commands/proposal.h"

/* The leader holds all values in memory, and a backup holds them too. */
#define SECRETS_COUNT_MAX 10000u
#define SECRETS_BYTES_MAX (64u * 1024 * 1024)

/* With create_only, the command stores the value and changes no app. */
void secrets_propose_set(struct scheduler *s, struct proposal *p, struct outcome *o);
/* MU_E_CONFLICT: a secret has another current value. MU_E_NOT_FOUND: a value is gone. */
void secrets_propose_select(const struct scheduler *s,
                            struct proposal *p,
                            int64_t now_ms,
                            struct outcome *o);
/* Without an id, the command removes the old values that nothing pins. */
void secrets_propose_delete(struct scheduler *s, struct proposal *p, struct outcome *o);
void secrets_record_proposal(const struct proposal *p, struct record_list *out);
void secrets_apply(struct scheduler *s, const struct proposal *p);
/* Return true if the caller must queue the command that removes old values. */
bool secrets_need_sweep(struct scheduler *s);

#endif
