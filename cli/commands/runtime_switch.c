/* See runtime_switch.h. */
#include "cli/commands/runtime_switch.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/drain.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

static void say_obstacle(struct cli_session *s, const json_t *obstacle)
{
    const char *name = cli_text(obstacle, "name"), *what = cli_text(obstacle, "what");
    if (cli_is(obstacle, "kind", "anonymous_volume")) {
        cli_say(s, "%s would lose the data in its anonymous volume '%s'.", name, what);
    } else if (cli_is(obstacle, "kind", "image")) {
        cli_say(s,
                "%s may not follow: no registry has confirmed its image '%s'. Push the "
                "image to a registry. Or run 'muster image push IMAGE PROJECT/NAME', and "
                "deploy the name that it prints.",
                name, what);
    } else {
        cli_say(s, "%s cannot follow: %s needs Docker.", name, what);
    }
}

/* The caller owns *out. A host with Docker runs every setting and every image. */
static int
read_obstacles(struct cli_session *s, const json_t *node, bool is_native, json_t **out)
{
    json_auto_t *answer = NULL;
    mu_auto_free char *id = cli_encode(cli_text(node, "id"));
    mu_auto_free char *path = mu_xasprintf("/muster/nodes/%s/switch", id);
    int status = cli_view_own(s, path, &answer);
    if (status != CLI_DONE) {
        return status;
    }
    *out = json_array();
    size_t i;
    json_t *obstacle;
    json_array_foreach (json_object_get(answer, "obstacles"), i, obstacle) {
        if (is_native || cli_is(obstacle, "kind", "anonymous_volume")) {
            (void)json_array_append(*out, obstacle);
        }
    }
    return CLI_DONE;
}

/* Without another host, a drain would wait for replacements until its deadline. */
static bool would_wait_in_vain(struct cli_session *s, const json_t *node)
{
    if (cli_has(&s->args, CLI_DEADLINE) || cli_has(&s->args, CLI_FORCE) ||
        cli_integer(node, "tasks") == 0) {
        return false;
    }
    json_auto_t *all = cli_peek_json(s, "/muster/nodes");
    return json_array_size(json_object_get(all, "nodes")) == 1;
}

int cli_node_switch(struct cli_session *s)
{
    const char *runtime = s->args.words.v[1];
    bool is_native = strcmp(runtime, "native") == 0;
    if (!is_native && strcmp(runtime, "docker") != 0) {
        cli_error(s, "The runtime is 'native' or 'docker', not '%s'.", runtime);
        return CLI_USAGE;
    }
    json_auto_t *node = NULL;
    json_auto_t *obstacles = NULL;
    int status = cli_find_node(s, s->args.words.v[0], false, &node);
    status = status != CLI_DONE ? status : read_obstacles(s, node, is_native, &obstacles);
    if (status != CLI_DONE) {
        return status;
    }
    const char *host = cli_text(node, "hostname");
    size_t count = json_array_size(obstacles);
    bool is_refused = count > 0 && !cli_has(&s->args, CLI_YES);
    bool is_dry_run = cli_has(&s->args, CLI_DRY_RUN);
    for (size_t i = 0; i < count && !s->wants_json; i++) {
        say_obstacle(s, json_array_get(obstacles, i));
    }
    if (s->wants_json && (is_refused || is_dry_run)) {
        cli_print_json(s, json_pack("{s:s, s:s, s:s, s:O}", "node", cli_text(node, "id"),
                                    "hostname", host, "result", "not begun", "obstacles",
                                    obstacles));
    } else if (count == 0 && !s->wants_json) {
        cli_say(s, "All tasks of %s can follow.", host);
    }
    if (is_native && !s->wants_json) {
        cli_hint(s, "The host itself was not checked. It cannot be a native host if its "
                    "agent has logged 'native containers cannot run the type DOCKER'.");
    }
    if (is_dry_run) {
        return is_refused ? CLI_FAILED : CLI_DONE;
    }
    if (is_refused) {
        cli_error(s, "%s was not drained.", host);
        cli_hint(s, "Change these apps first, or go on with --yes. Apps that need Docker "
                    "then move to a host that has it, or wait. Data that Docker keeps "
                    "does not move with them.");
        return CLI_FAILED;
    }
    if (would_wait_in_vain(s, node)) {
        cli_error(s, "%s was not drained. It is the only host, so its tasks cannot move.",
                  host);
        cli_hint(s, "To stop them until the switch is over, add --deadline=1s.");
        return CLI_FAILED;
    }
    status = cli_node_drain(s);
    if (status == CLI_DONE) {
        cli_hint(s, "Before that, restart its agent with --containerizers=%s.",
                 is_native ? "native" : "docker,mesos");
    }
    return status;
}
