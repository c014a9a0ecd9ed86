/* Decides what an app or a pod asks for: its name, its ports, and the doors by which
 * clients reach them. claims.h then decides between apps that ask for the same.
 *
 * The functions are pure. `problems` gets a sentence for each wish that cannot be met,
 * and may be NULL. */
#ifndef SVL_DOORS_H
#define SVL_DOORS_H

#include <muster/app.h>

#include "services/table.h"

/* These limits keep the line of a service short, and the matching of ports quick. */
enum { SVL_PORTS_MAX = 256, SVL_DOORS_MAX = 1024 };

struct svl_port_id {
    char s[128];
};

/* The caller owns the result. */
struct svc_service *svl_service_of(const struct mu_app *app, struct mu_strings *problems);
/* Return "db.shop" for /shop/db. The caller frees it. */
char *svl_dotted_name(const char *id);
/* Write the id of the app's port. Returns false if the service lacks that port. */
bool svl_port_id(const struct mu_app *app, size_t index, struct svl_port_id *out);
/* Whether the app's port takes UDP. Its id is then also in `udp_ports`, with a prefix. */
bool svl_port_has_udp(const struct mu_app *app, size_t index);
/* Return the service's port with this id, or NULL. */
struct svc_port *svl_port_get(const struct svc_service *s, const char *id);
/* Whether s has a door of this kind and port. Routes have the port 0. s may be NULL. */
bool svl_has_door(const struct svc_service *s, uint32_t kind, uint16_t port);
void svl_door_remove(struct svc_port *p, size_t index);
/* Return "the public port 80" or "the route a.example.org/api". Doors with the same text
 * exclude each other. The caller frees it. */
char *svl_door_text(const struct svc_door *d);
/* Add a sentence, unless the list has it already. */
void svl_problem(struct mu_strings *problems, const char *fmt, ...) MU_PRINTF(2, 3);

#endif
