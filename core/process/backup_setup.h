/* Connects the warden (master/backup/warden.h) to the drivers and the flags of this
 * process. It also searches other registry plugins for state, and loads them only for
 * that search. Loop thread. */
#ifndef MU_PROCESS_BACKUP_SETUP_H
#define MU_PROCESS_BACKUP_SETUP_H

#include <muster/host.h>

struct backup_setup;
struct mu_buf;
struct role_drivers;
struct runtime;

/* Set rt->backup and drivers->warden. Call this after the drivers were created, and
 * before they start. Errors: MU_E_INVALID (--empty_registry). */
MU_NODISCARD int
backup_setup_open(struct runtime *rt, struct role_drivers *drivers, struct mu_error *err);
/* See warden_explain(). */
void backup_setup_explain(const struct backup_setup *b, struct mu_buf *out);
/* Call this after the roles have stopped. cb runs when no search is left, which may be
 * inside this call. b may be NULL, also in backup_setup_destroy(). */
void backup_setup_stop(struct backup_setup *b, mu_cb cb, void *arg);
void backup_setup_destroy(struct backup_setup *b);

#endif
