/* See losses.h. */
#include "cli/apply/losses.h"

#include <string.h>

#include "apps/applying/guards.h"
#include "base/alloc.h"
#include "cli/apply/replaced.h"
#include "cli/apply/unguarded.h"
#include "cli/command.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/host/systemctl.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/translate/stores.h"
#include "os/beyond_posix.h"

/* A second container holds the volume, so the files are those after a clean stop. */
static void explain_loss(struct cli_session *s, const json_t *app, const char *path)
{
    size_t i;
    const json_t *task;
    cli_hint(s,
             "Warning: This release destroys the data of %s in %s, which is a volume "
             "without a name.",
             cli_service_name(s, cli_text(app, "id")), path);
    json_array_foreach (json_object_get(app, "tasks"), i, task) {
        const char *id = cli_text(task, "id");
        cli_hint(
            s,
            "  To keep it, first run on %s: c=$(docker ps -qf label=MESOS_TASK_ID=%s); "
            "docker create --name keep-%s --volumes-from $c $(docker inspect -f "
            "'{{.Image}}' $c) true",
            cli_text(task, "host"), id, id);
        cli_hint(
            s,
            "  After the release, this writes it out for 'muster volume copy': mkdir "
            "saved && docker cp 'keep-%s:%s/.' - | sudo tar x --numeric-owner -C saved",
            id, path);
    }
    cli_hint(s,
             "  If it holds nothing to keep, give the service 'x-muster: {mounts: {%s: "
             "temporary}}'.",
             path);
}

/* Somebody who moves from Compose has data in the volumes of the local engine. */
static void warn_of_docker_volumes(struct cli_session *s, const json_t *fresh)
{
    static const char *const argv[] = {"timeout", "5",  "docker", "volume",
                                       "ls",      "-q", NULL};
    mu_auto_free char *names = NULL;
    struct mu_error err;
    /* Most machines that fail here have no Docker, and so no such volumes. */
    if (json_object_size(fresh) == 0 || cli_program_run(argv, &names, &err) < 0) {
        return;
    }
    for (char *rest = names, *name; (name = os_split(&rest, "\n")) != NULL;) {
        if (json_object_get(fresh, name) != NULL) {
            cli_hint(
                s,
                "Warning: The volume %s starts without the data of Docker's volume %s on "
                "this machine. To bring it in, run 'docker compose stop' and 'muster "
                "compose import-data'.",
                cli_text(fresh, name), name);
        }
    }
}

/* Outside the private form, a volume does not follow a service that is renamed. */
static void
warn_of_renaming(struct cli_session *s, const struct cli_stack *stack, const json_t *old)
{
    size_t i, k;
    const json_t *volume, *app, *stored = stack->cluster.apps;
    json_array_foreach (json_object_get(json_object_get(old, "container"), "volumes"), i,
                        volume) {
        const char *name = cli_text(volume, "containerPath");
        json_array_foreach (json_object_get(stack->group, "apps"), k, app) {
            if (json_object_get(cmp_stored_volume(app, name), "persistent") != NULL &&
                cli_find(stored, "id", cli_text(app, "id")) == NULL) {
                cli_hint(s,
                         "Warning: The volume %s of %s starts empty. The data stays with "
                         "%s, and 'muster volume copy' can bring it over.",
                         name, cli_service_name(s, cli_text(app, "id")),
                         cli_service_name(s, cli_text(old, "id")));
            }
        }
    }
}

static void warn_of_empty_volumes(struct cli_session *s, const struct cli_stack *stack)
{
    size_t i;
    const json_t *old;
    warn_of_docker_volumes(s, stack->fresh_volumes);
    json_array_foreach (stack->cluster.apps, i, old) {
        if (!stack->is_private && cli_find(json_object_get(stack->group, "apps"), "id",
                                           cli_text(old, "id")) == NULL) {
            warn_of_renaming(s, stack, old);
        }
    }
}

static int
refuse_release(struct cli_session *s, const struct cli_stack *stack, const json_t *hazard)
{
    if (cli_is(hazard, "kind", "secondService")) {
        cli_error(s, "Nothing is changed, because two databases on the same files would "
                     "destroy them.");
        cli_hint(s, "If the services can share their files, add --allow-shared-data.");
        return CLI_FAILED;
    }
    if (cli_is(hazard, "kind", "splitData")) {
        cli_error(s,
                  "Nothing is changed, because the replicas would have different data.");
        cli_hint(s, "To go on anyway, add --allow-data-loss.");
        return CLI_FAILED;
    }
    if (cli_is(hazard, "kind", "replacedBindMount")) {
        cli_error(s,
                  "Nothing is changed, because a service would start without its data.");
        if (stack->one_off != NULL) {
            cli_hint(s, "Run 'muster compose up' first.");
        } else if (json_object_size(stack->keepable_volumes) > 0) {
            cli_hint(s, "To give the new path the data of the old one, add "
                        "--keep-mount-data. To start empty, add --allow-data-loss.");
        } else {
            cli_hint(s, "To keep the data where it is, go on mounting it by its old "
                        "path. To move it, run 'muster compose stop', fetch it with "
                        "'muster volume copy', deploy with --allow-data-loss, stop "
                        "again, copy it in, and start. With that flag alone, the service "
                        "starts empty, and the data stays in its volume.");
        }
        return CLI_FAILED;
    }
    if (cli_is(hazard, "kind", "needsDocker")) {
        cli_error(
            s, "Nothing is changed, because %s needs a host with Docker.",
            cli_service_name(s, cli_text(hazard, json_object_get(hazard, "job") != NULL
                                                     ? "job"
                                                     : "app")));
        cli_hint(s, "If that is intended, add --allow-docker-only.");
        return CLI_FAILED;
    }
    cli_error(s, "Nothing is changed, because services would lose their data.");
    cli_hint(s, "Save it as shown above, and then add --allow-data-loss.%s",
             stack->group != NULL && !stack->is_private
                 ? " With --network=private, later releases keep such data."
                 : "");
    return CLI_FAILED;
}

int cli_losses_check(struct cli_session *s,
                     const struct cli_stack *stack,
                     const json_t *diff,
                     const json_t *job_diff)
{
    warn_of_empty_volumes(s, stack);
    json_auto_t *hazards = json_array();
    (void)json_array_extend(hazards, json_object_get(diff, "hazards"));
    int status = cli_unguarded_find(s, stack, diff, hazards);
    if (status != CLI_DONE) {
        return status;
    }
    if (cli_find(hazards, "kind", "replacedBindMount") == NULL) {
        cli_replaced_find(s, stack, hazards);
    }
    (void)json_array_extend(hazards, json_object_get(job_diff, "hazards"));
    size_t i;
    const json_t *hazard, *obstacle = NULL;
    json_array_foreach (hazards, i, hazard) {
        const json_t *app = cli_find(stack->cluster.apps, "id", cli_text(hazard, "app"));
        if (app != NULL && cli_is(hazard, "kind", "anonymousVolume")) {
            explain_loss(s, app, cli_text(hazard, "path"));
        } else {
            cli_hint(s, "Warning: %s", cli_text(hazard, "message"));
        }
        if (obstacle == NULL && json_is_true(json_object_get(hazard, "needsForce")) &&
            !cli_skips_named_guard(&s->args,
                                   plug_hazard_guard(cli_text(hazard, "kind")))) {
            obstacle = hazard;
        }
    }
    /* The leader would refuse too, but only after secrets, files and jobs have changed.
     */
    return obstacle != NULL && s->mode == CLI_MODE_DEPLOY
               ? refuse_release(s, stack, obstacle)
               : CLI_DONE;
}
