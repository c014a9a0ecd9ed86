/* The text in which the map has the settings of a door, so that they need no reload:
 *
 *     site:NETWORKS:HOST:PREFIX:TIMEOUT_MS:STRICT:[auth:CREDENTIALS:]
 *
 * The door's usual value follows, and "-" stands for an absent setting. No backend has
 * the name "site" or "auth", so a worker without the rules of site_rules.c keeps the door
 * closed. No I/O. */
#ifndef HAP_SITE_VALUE_H
#define HAP_SITE_VALUE_H

#include "services/table.h"

#define HAP_SITE "site:"
#define HAP_AUTH "auth:"

/* Returns NULL if the door has no such settings. The caller frees the text. */
char *hap_site_value(const struct svc_port *port, const struct svc_door *d);
/* Whether a value of the map, which may be NULL, admits only some clients. */
bool hap_site_is_guarded(const char *value);

#endif
