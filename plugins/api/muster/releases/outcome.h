/* What has become of a deployment, and its promotion. The result comes from the versions
 * that the deployment has made, so it survives a failover. */
#ifndef MST_OUTCOME_H
#define MST_OUTCOME_H

#include <muster/json_writer.h>

#include "instance.h"

void mst_on_outcome(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);
void mst_on_fewer_ports(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);
void mst_on_promote(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);

/* Call cb for each version of an app or pod, the newest first. */
void mst_each_version(const struct plug_viewer *v,
                      const struct mu_app *app,
                      mu_row_cb cb,
                      void *arg);
/* Write the members `phase`, `undoes`, `canaries`, `wait_kind` and `wait_app`. */
void mst_write_phase(struct mu_jw *w, const struct mu_deployment_row *d);
/* Write an object. The caller writes its key. */
void mst_write_evidence(struct mu_jw *w,
                        const struct mu_app *app,
                        const struct mu_evidence *e);
/* Write the member `key`, if the release of this version of the app has failed. */
void mst_write_release_failure(struct mu_jw *w,
                               const char *key,
                               const struct plug_viewer *v,
                               const struct mu_app *app,
                               int64_t version_ms);

#endif
