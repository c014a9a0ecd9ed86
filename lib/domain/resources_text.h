/* A helper for the flag --resources. It is declared here and not in muster/resources.h,
 * so plugins cannot use it. Any thread may call it. */
#ifndef MU_DOMAIN_RESOURCES_TEXT_H
#define MU_DOMAIN_RESOURCES_TEXT_H

#include <stdbool.h>

/* Does the text name this resource, in any role? The agent detects a resource
 * automatically only if the user has not named it. The parsed list cannot answer this
 * question: "cpus:0" names cpus, but produces no entry. */
bool mu_resources_text_names(const char *text, const char *name);

#endif
