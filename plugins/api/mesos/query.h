/* Reads the query of a request as Mesos does: invalid values are ignored. */
#ifndef MSO_QUERY_H
#define MSO_QUERY_H

#include <muster/http.h>
#include <muster/ids.h>

/* Return the id that the query asks for, or NULL if it asks for none. A value that is too
 * long for an id becomes "", which matches nothing. */
const char *
mso_query_id(const struct mu_http_request *req, const char *name, char out[MU_ID_MAX]);
size_t
mso_query_size(const struct mu_http_request *req, const char *name, size_t otherwise);

#endif
