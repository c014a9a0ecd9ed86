/* Lets the commands for apps also change pods. Marathon's API has separate paths for
 * pods, and names the deployment of a pod only in an HTTP header. */
#ifndef MU_CLI_PODS_H
#define MU_CLI_PODS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_reply;
struct cli_session;

/* Send a change of the pod `id`. If `id` is NULL, the request creates a new pod. `part`
 * follows the id in the path, such as "::restart", and may be "". The function adds the
 * member `deploymentId` to the answer, so that the answer looks like an answer about an
 * app. Returns the same values as cli_ask(). */
int cli_change_pod(struct cli_session *s,
                   const char *method,
                   const char *id,
                   const char *part,
                   const json_t *body,
                   struct cli_reply *out);
/* True if the definition describes a pod. */
bool cli_is_pod(const json_t *definition);

#endif
