/* The services of DC/OS' VIP labels. All ports with the same label share one service.
 *
 * A port of such a service exists while a definition or a task uses it. It is HTTP if a
 * definition says so, and no other definition or framework uses it for something else.
 */
#ifndef SVL_VIPS_H
#define SVL_VIPS_H

#include "services/traffic/labels.h"
#include "structs.h"

/* A VIP is open to everybody. So the tasks of such a member of the private network have
 * no part in one. `s` is the service of their app, or NULL if that is not known. */
bool svl_vips_exclude(const char *member, const struct svc_service *s);
/* Add a use to the list. Returns NULL if the list is full. */
struct svl_vip_use *svl_vips_use(struct svl_catalog *c,
                                 struct svl_vip_uses *uses,
                                 const struct plug_vip *label,
                                 enum svl_vote vote);
/* End all uses, and empty the list. To replace a list, fill the new one first. */
void svl_vips_drop(struct svl_catalog *c, struct svl_vip_uses *uses);
/* c->own_ips has gained or lost this address. */
void svl_vips_check(struct svl_catalog *c, const char *ip);
/* The private network uses `size` addresses from `first`, so no VIP may have them. */
void svl_vips_spare(struct svl_catalog *c, uint32_t first, uint32_t size);

#endif
