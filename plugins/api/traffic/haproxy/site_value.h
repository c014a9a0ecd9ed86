/* The texts in which the map has the settings of a door, so that they need no reload:
 *
 *     site:NETWORKS:HOST:PREFIX:TIMEOUT_MS:STRICT:[more:ID:LIMIT:HEADERS:][auth:CREDENTIALS:]
 *
 * The door's usual value follows, and "-" stands for an absent setting. No backend has
 * the name "site", "more" or "auth", so a worker without the rules of site_rules.c keeps
 * the door closed. A route with "more" counts its clients under ID, and has the headers
 * of the route whose ID is HEADERS. It also obeys these entries, which would not fit into
 * one command with the rest:
 *
 *     BACKEND.maintenance  site:NETWORKS:RETRY_AFTER_S
 *     BACKEND.page         the page of the maintenance mode, in Base64
 *     BACKEND.headers.ID   a text of services/traffic/headers.h, in Base64
 *
 * No I/O. */
#ifndef HAP_SITE_VALUE_H
#define HAP_SITE_VALUE_H

#include "services/table.h"

#define HAP_SITE "site:"
#define HAP_MORE "more:"
#define HAP_AUTH "auth:"

/* Returns NULL if the door has no such settings. The caller frees the text. */
char *hap_site_value(const struct svc_service *s,
                     const struct svc_port *port,
                     const struct svc_door *d);
/* Add the entries of the port's backend. The keys lack the backend and its dot. */
void hap_site_entries(const struct svc_service *s,
                      const struct svc_port *port,
                      struct mu_pairs *out);
/* Whether a value of the map, which may be NULL, admits only some clients. */
bool hap_site_is_guarded(const char *value);

#endif
