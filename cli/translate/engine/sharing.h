/* Services that run in the namespaces of another service, their partner
 * (containers/partners.h), or of a container that Muster does not manage. */
#ifndef MU_CLI_TRANSLATE_ENGINE_SHARING_H
#define MU_CLI_TRANSLATE_ENGINE_SHARING_H

#include "cli/translate/apps.h"

/* Take these keys out of the services, before the project has apps. A joiner then depends
 * on its partner. If it joins a network, it has none of its own. */
void cmp_sharing_expand(struct cmp_apps *all);
/* Keep each partner on the host of its joiners' volumes. The stores must have their
 * users. */
void cmp_sharing_plan(struct cmp_apps *all);
/* Write the parameters of all apps. */
void cmp_sharing_write(struct cmp_apps *all);

#endif
