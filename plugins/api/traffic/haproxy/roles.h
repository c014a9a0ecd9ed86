/* Reads the results of the role checks of one HAProxy, and reports their changes.
 *
 * The current worker routes by them and closes connections without any help. But an old
 * worker makes no checks. So this module closes its connections to the instances that
 * have lost their role. It rests while no port has a role check. Loop thread only. */
#ifndef HAP_ROLES_H
#define HAP_ROLES_H

#include "process.h"

struct hap_roles;

/* `tell` gets lines of the type SVC_LINE_ROLE. */
struct hap_roles *hap_roles_open(const struct mu_host *host,
                                 const struct hap_process *process,
                                 void (*tell)(void *arg, const struct svc_line *line),
                                 void *arg);
/* The process is not used after this call. closed_cb comes from the loop. */
void hap_roles_close(struct hap_roles *r, mu_cb closed_cb, void *arg);

/* A service has changed. */
void hap_roles_wake(struct hap_roles *r);
/* Tell all results again with the next poll. */
void hap_roles_report_again(struct hap_roles *r);
/* Report each result as over, inside this call. */
void hap_roles_retract(struct hap_roles *r);

#endif
