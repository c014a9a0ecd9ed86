/* See closing.h. */
#include "cli/apply/closing.h"

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "kit/texts.h"

enum { CALLERS_TEXT_MAX = 64 * 1024 };

bool cli_closing_is_due(struct cli_session *s, const struct cli_stack *stack)
{
    if (!stack->is_private || stack->one_off != NULL) {
        return false;
    }
    json_auto_t *answer = cli_peek_json(s, "/muster/network?view=open");
    size_t i;
    const json_t *project;
    json_array_foreach (json_object_get(answer, "open_projects"), i, project) {
        if (json_equal(project, json_object_get(stack->group, "id"))) {
            return true;
        }
    }
    return false;
}

static void join_texts(const json_t *list, struct mu_buf *out)
{
    size_t i;
    const json_t *text;
    json_array_foreach (list, i, text) {
        (void)mu_buf_printf(out, "%s%s", i > 0 ? ", " : "",
                            json_is_string(text) ? json_string_value(text) : "");
    }
}

static void print_lines_to_add(struct cli_session *s, const json_t *services)
{
    size_t i;
    const json_t *service;
    bool lists_all = false;
    cli_hint(s, "  services:");
    json_array_foreach (services, i, service) {
        MU_AUTO_BUF(callers, CALLERS_TEXT_MAX);
        MU_AUTO_BUF(groups, CALLERS_TEXT_MAX);
        join_texts(json_object_get(service, "callers"), &callers);
        join_texts(json_object_get(service, "reachable_from"), &groups);
        cli_hint(s, "    %s:", cli_text(service, "service"));
        cli_hint(s, "      x-muster:");
        cli_hint(s, "        reachableFrom: [%s]  # called by %s", mu_buf_str(&groups),
                 mu_buf_str(&callers));
        size_t k;
        const json_t *group;
        json_array_foreach (json_object_get(service, "reachable_from"), k, group) {
            lists_all |= plug_same_text(json_string_value(group), "/");
        }
    }
    if (lists_all) {
        cli_hint(s,
                 "'/' opens a service to all containers, including previews. Only that "
                 "covers callers on a bridge, so move them to the private network and "
                 "list their projects instead. Leave it out if the caller was this "
                 "project itself, before it left the bridge.");
    }
}

void cli_closing_run(struct cli_session *s, const struct cli_stack *stack)
{
    const char *project = cli_text(stack->group, "id");
    mu_auto_free char *path = mu_xasprintf("/muster/network/close?project=%s", project);
    struct cli_reply reply = {0};
    int status = cli_ask(s, "POST", path, NULL, &reply);
    const json_t *services = json_object_get(reply.json, "services");
    const char *host = cli_text(reply.json, "silent_host");
    if (status != CLI_DONE || !cli_reply_is_good(&reply)) {
        cli_hint(s,
                 "%s is deployed, but may still be open to older projects. The next "
                 "deploy tries to close it again. %s",
                 project, cli_text(reply.json, "message"));
    } else if (host[0] != '\0') {
        cli_hint(s,
                 "%s stays open to the projects that ran before the upgrade, because the "
                 "host %s has not reported its connections. Upgrade or reconnect that "
                 "host, and deploy again.",
                 project, host);
    } else if (json_array_size(services) > 0) {
        cli_hint(s,
                 "%s is now closed to other projects, except to those that have called "
                 "it or name its services. Add these lines to the Compose file to state "
                 "that. Leave out the callers that should be refused:",
                 project);
        print_lines_to_add(s, services);
    } else if (json_is_true(json_object_get(reply.json, "was_open"))) {
        cli_hint(s,
                 "%s is now closed to other projects. They reach only its published "
                 "ports and domains.",
                 project);
    }
    cli_reply_release(&reply);
}
