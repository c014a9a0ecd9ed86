/* Writes the reservations and the disk of a resource in the form of Mesos.
 *
 * The core stores these details in the member `role` of struct mu_resource, after the
 * role and a space, as words such as "dynamic=web,ops,team=a" and
 * "volume=data-1,ops,data,rw". */
#ifndef PLUG_RESOURCE_DETAILS_H
#define PLUG_RESOURCE_DETAILS_H

#include <muster/json_writer.h>

/* Write the members role, reservation, reservations and disk. Members without a value are
 * left out. */
void plug_write_details(struct mu_jw *w, const char *role);

#endif
