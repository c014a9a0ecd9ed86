/* GET /muster/openapi.json: this plugin's openapi.json, the parts that the other plugins
 * of the process have added (kit/openapi.h), and the schema of definitions. Each request
 * merges them anew, so that an idle master keeps nothing but pointers. Loop thread. */
#ifndef MST_CODEC_OPENAPI_H
#define MST_CODEC_OPENAPI_H

#include "instance.h"

/* The function `add` of the interface "openapi". */
void mst_openapi_add(void *instance, const char *plugin, const char *part);
void mst_openapi_release(struct mst *m);
void mst_on_openapi(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);

#endif
