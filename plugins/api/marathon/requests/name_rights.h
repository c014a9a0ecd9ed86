/* Decides who may give an app a name below "muster". The name db.shop.muster belongs to
 * the people who may change the app /shop/db, whether that app exists or not.
 *
 * An id with dots gives the same name as one without: /db.shop is db.shop.muster too. A
 * team whose group is /example.org needs no right to /org/example, unless the cluster or
 * the rules show that /org is somebody else's. */
#ifndef MRT_NAME_RIGHTS_H
#define MRT_NAME_RIGHTS_H

#include "rights/viewer.h"

/* Return NULL if the person may give the app this alias, or with alias NULL the name of
 * its id. Otherwise return the id that the person lacks the right to. The caller frees
 * it. */
char *
mrt_name_obstacle(const struct plug_viewer *v, const char *app_id, const char *alias);

#endif
