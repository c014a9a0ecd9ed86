/* See pods.h. */
#include "cli/commands/pods.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

bool cli_is_pod(const json_t *definition)
{
    return json_is_array(json_object_get(definition, "containers"));
}

/* Return the id of the pod's running deployment, or "" if the deployment has already
 * ended. The caller frees the string. */
static char *find_deployment(struct cli_session *s, const char *id)
{
    struct cli_reply r;
    char *found = NULL;
    if (cli_ask(s, "GET", "/v2/deployments", NULL, &r) == CLI_DONE) {
        size_t i;
        size_t k;
        json_t *one;
        json_t *pod;
        json_array_foreach (r.json, i, one) {
            json_array_foreach (json_object_get(one, "affectedPods"), k, pod) {
                if (found == NULL && json_is_string(pod) &&
                    strcmp(json_string_value(pod), id) == 0) {
                    found = mu_xstrdup(cli_text(one, "id"));
                }
            }
        }
    }
    cli_reply_release(&r);
    return found != NULL ? found : mu_xstrdup("");
}

int cli_change_pod(struct cli_session *s,
                   const char *method,
                   const char *id,
                   const char *part,
                   const json_t *body,
                   struct cli_reply *out)
{
    mu_auto_free char *encoded = id != NULL ? cli_encode_app(id) : mu_xstrdup("");
    mu_auto_free char *path =
        mu_xasprintf("/v2/pods%s%s%s", encoded, part,
                     cli_has(&s->args, CLI_FORCE) ? "?force=true" : "");
    int status = cli_ask(s, method, path, body, out);
    if (status != CLI_DONE || out->status < 200 || out->status >= 300) {
        return status;
    }
    /* The answer to DELETE has no body. */
    if (out->json == NULL) {
        out->json = json_object();
    }
    if (cli_text(out->json, "deploymentId")[0] == '\0') {
        const char *name = id != NULL ? id : cli_text(out->json, "id");
        mu_auto_free char *deployment = find_deployment(s, name);
        (void)json_object_set_new(out->json, "deploymentId", json_string(deployment));
    }
    return status;
}
