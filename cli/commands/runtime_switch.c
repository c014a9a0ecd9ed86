/* See runtime_switch.h. */
#include "cli/commands/runtime_switch.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/drain.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"

static void say_obstacle(struct cli_session *s, const json_t *obstacle)
{
    const char *name = cli_text(obstacle, "name"), *what = cli_text(obstacle, "what");
    if (cli_is(obstacle, "kind", "anonymous_volume")) {
        cli_say(s, "%s would lose the data in its anonymous volume '%s'.", name, what);
    } else if (cli_is(obstacle, "kind", "image")) {
        cli_say(s, "%s cannot follow: its image was not pulled. %s", name,
                cli_text(obstacle, "message"));
    } else {
        cli_say(s, "%s cannot follow: %s needs Docker.", name, what);
    }
}

static void advise_on_images(struct cli_session *s, const char *host, bool is_native)
{
    cli_hint(s,
             "If the image registry no longer has an image, deploy the current one: "
             "'muster compose pull' and 'up', or 'muster app restart' for other apps.");
    cli_hint(s,
             "If the image registry refuses the pull, store the project's credentials: "
             "'muster compose up --with-registry-auth'.");
    if (is_native) {
        cli_hint(s,
                 "To keep an image that only Docker has, run 'muster image push IMAGE "
                 "PROJECT/NAME' on %s, and deploy the name that it prints.",
                 host);
    } else {
        cli_hint(s, "Docker's own images on %s were not checked.", host);
    }
}

struct image_check {
    struct cli_status_line line;
    const char *node;
    bool is_native;
    /* One obstacle for each image. A pull that succeeds removes its obstacle. */
    json_t *pending, *failed;
};

/* The store of native containers pulls for both directions. An engine cannot tell whether
 * a registry still has a digest, because it answers from its own copy of the manifest.
 * For a switch to Docker, the store's own copy must not count either. */
static int look_at_images(void *arg)
{
    struct image_check *c = arg;
    for (size_t i = 0; i < json_array_size(c->pending);) {
        json_t *obstacle = json_array_get(c->pending, i);
        json_auto_t *body =
            json_pack("{ss ss ss sb sb sb}", "app", cli_text(obstacle, "app"), "image",
                      cli_text(obstacle, "what"), "node", c->node, "native", true, "pull",
                      true, "fresh", !c->is_native);
        struct cli_reply reply = {0};
        int status = cli_ask(c->line.s, "POST", "/muster/image-facts", body, &reply);
        if (status != CLI_DONE) {
            cli_reply_release(&reply);
            return status;
        }
        const char *message = cli_text(reply.json, "message");
        (void)json_object_set_new(obstacle, "message", json_string(message));
        if (reply.status != 202) {
            if (!json_is_true(json_object_get(reply.json, "native"))) {
                (void)json_array_append(c->failed, obstacle);
            }
            (void)json_array_remove(c->pending, i);
        } else if (i++ == 0) {
            cli_status_line_show(&c->line, message);
        }
        cli_reply_release(&reply);
    }
    return json_array_size(c->pending) > 0 ? CLI_LOOK_AGAIN : CLI_DONE;
}

/* Let the host pull the images, and add an obstacle for each that it does not get. */
static int pull_images(struct cli_session *s,
                       const json_t *node,
                       bool is_native,
                       const json_t *images,
                       json_t *obstacles)
{
    size_t i;
    const json_t *row;
    json_auto_t *pending = json_array();
    json_array_foreach (images, i, row) {
        (void)json_array_append_new(
            pending, json_pack("{ss ss ss ss}", "name", cli_text(row, "name"), "app",
                               cli_text(row, "app"), "kind", "image", "what",
                               cli_text(row, "image")));
    }
    struct image_check c = {.node = cli_text(node, "id"),
                            .is_native = is_native,
                            .pending = pending,
                            .failed = obstacles};
    cli_status_line_begin(&c.line, s, NULL);
    int status = cli_wait(&c.line, look_at_images, &c);
    cli_status_line_clear(&c.line);
    cli_status_line_release(&c.line);
    /* A pull that hangs is an obstacle like any other, so that --yes can go on. */
    (void)json_array_extend(obstacles, pending);
    return status == CLI_TIMED_OUT ? CLI_DONE : status;
}

/* The caller owns *out in any case. A host with Docker runs every setting. */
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
    return pull_images(s, node, is_native, json_object_get(answer, "images"), *out);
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
    if (!s->wants_json && cli_find(obstacles, "kind", "image") != NULL) {
        advise_on_images(s, host, is_native);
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
