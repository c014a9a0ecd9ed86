/* Since 0.14. The source in a description (compose.h): an opaque text with which Muster
 * names the changes of a service. mu_compose_equal() ignores it.
 *
 * The description must come from mu_compose_create(). */
#ifndef MU_COMPOSE_SOURCE_H
#define MU_COMPOSE_SOURCE_H

#include <muster/compose.h>

MU_EXTERN_C_BEGIN

/* Returns NULL if there is none, or if c is NULL. */
MU_API const char *mu_compose_get_source(const struct mu_compose *c);
/* Store a copy of the text, which may be NULL. */
MU_API void mu_compose_set_source(struct mu_compose *c, const char *text);

MU_EXTERN_C_END
#endif
