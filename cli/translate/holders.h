/* Decides which app has each store (stores.h), and writes the persistent volumes and the
 * `borrows` of the services.
 *
 * A volume stays with the app that has it, and other services borrow it. A new volume of
 * one service is that service's own. Other new volumes go to a holder: an app without a
 * task, one for each set of services that their volumes tie to one host. */
#ifndef MU_CLI_TRANSLATE_HOLDERS_H
#define MU_CLI_TRANSLATE_HOLDERS_H

#include "apps/applying/owners.h"
#include "cli/translate/apps.h"

#define CMP_LABEL_HOLDER PLUG_LABEL_HOLDER

/* Whether the service's replicas must be on different hosts. */
bool cmp_must_spread(const struct cmp_app *a);
void cmp_holders_plan(struct cmp_apps *all);
/* Add the holders to the group, and the apps that stay for their volumes. The services
 * must be finished. */
void cmp_holders_write(struct cmp_apps *all, json_t *group);
/* Replace the finished services and jobs of the group with apps that only own their
 * volumes. A later release finds each volume where it would have created it. */
void cmp_holders_isolate(struct cmp_apps *all, json_t *group, json_t *out_withheld);
/* Is this a stored app whose service is in no profile of the file? */
bool cmp_has_left_file(const struct cmp_apps *all, const char *id);

#endif
