/* See losses.h. */
#include "cli/apply/losses.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/command.h"
#include "cli/compose/facts.h"
#include "cli/compose/networks.h"
#include "cli/compose/stores.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/host/systemctl.h"
#include "cli/session.h"
#include "cli/volumes/scaling.h"
#include "os/beyond_posix.h"

static const json_t *docker_of(const json_t *app)
{
    return json_object_get(json_object_get(app, "container"), "docker");
}

static void put_path(json_t *paths, const char *path, size_t len, bool is_unnamed)
{
    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    (void)json_object_setn_new(paths, path, len, json_boolean(is_unnamed));
}

/* Fill `paths`: a path in the container -> whether a volume without a name is there. */
static int find_unnamed(struct cli_session *s, const json_t *app, json_t *paths)
{
    size_t i;
    json_t *one;
    json_auto_t *facts = NULL;
    int status =
        cmp_ask_facts(s, cli_text(app, "id"), cli_text(docker_of(app), "image"), &facts);
    if (json_object_get(facts, "unknown") != NULL) {
        cli_hint(
            s,
            "Warning: It is unknown whether the image of %s declares a VOLUME, whose "
            "data this release would lose. %s",
            cli_text(app, "id"), cli_text(facts, "unknown"));
    }
    json_array_foreach (json_object_get(facts, "volumes"), i, one) {
        if (json_is_string(one)) {
            put_path(paths, json_string_value(one), json_string_length(one), true);
        }
    }
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        one) {
        const char *path = cli_text(one, "containerPath");
        put_path(paths, path, strlen(path), false);
    }
    json_array_foreach (json_object_get(docker_of(app), "parameters"), i, one) {
        const char *value = cli_text(one, "value"), *target = strstr(value, "target=");
        if (cli_is(one, "key", "tmpfs")) {
            put_path(paths, value, strcspn(value, ":"), false);
        } else if (cli_is(one, "key", "mount") && target != NULL) {
            target += strlen("target=");
            put_path(paths, target, strcspn(target, ",\""),
                     strstr(value, "source=") == NULL);
        }
    }
    return status;
}

static bool has_text(const json_t *list, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(json_string_value(json_array_get(list, i)), text) == 0) {
            return true;
        }
    }
    return false;
}

/* A second container holds the volume, so the files are those after a clean stop. */
static void explain_loss(struct cli_session *s, const json_t *app, const char *path)
{
    size_t i;
    const json_t *task;
    cli_hint(s,
             "Warning: This release destroys the data of %s in %s, which is a volume "
             "without a name.",
             cli_text(app, "id"), path);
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

/* Warn of persistent volumes that the service no longer sees at their paths. Return true
 * if the cause is only a move out of the private form. */
static bool explain_unmounted(struct cli_session *s,
                              const json_t *old,
                              const json_t *now,
                              bool leaves)
{
    size_t i;
    const json_t *mount;
    bool has_any = false;
    json_array_foreach (json_object_get(json_object_get(old, "container"), "volumes"), i,
                        mount) {
        const char *path = cli_text(mount, "containerPath"),
                   *source = cli_text(mount, "hostPath");
        size_t len = strcspn(source, "/");
        mu_auto_free char *name = mu_xstrndup(source, len);
        const json_t *loan = cli_find(json_object_get(old, "borrows"), "volume", name);
        bool stays = cli_find(json_object_get(now, "borrows"), "volume", name) != NULL ||
                     (loan == NULL && cmp_stored_volume(now, name) != NULL);
        if (len > 0 && path[0] == '/' && !stays) {
            cli_hint(
                s,
                "Warning: %s no longer gets the volume %s at %s. The data stays in %s "
                "until 'muster volume delete', and 'muster volume copy' can bring it "
                "into another volume.",
                cli_text(old, "id"), name, path,
                loan != NULL ? cli_text(loan, "app") : "its home");
            has_any = true;
        }
    }
    return has_any && leaves;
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
                "this machine. 'muster volume copy --replace' brings files in.",
                cli_text(fresh, name), name);
        }
    }
}

/* Outside the private form, a volume does not follow a service that is renamed. */
static void
warn_of_renaming(struct cli_session *s, const struct cli_stack *stack, const json_t *old)
{
    size_t i, k;
    const json_t *volume, *app,
        *stored = json_object_get(json_object_get(stack->storage, "stored"), "apps");
    json_array_foreach (json_object_get(json_object_get(old, "container"), "volumes"), i,
                        volume) {
        const char *name = cli_text(volume, "containerPath");
        json_array_foreach (json_object_get(stack->group, "apps"), k, app) {
            if (json_object_get(cmp_stored_volume(app, name), "persistent") != NULL &&
                cli_find(stored, "id", cli_text(app, "id")) == NULL) {
                cli_hint(s,
                         "Warning: The volume %s of %s starts empty. The data stays with "
                         "%s, and 'muster volume copy' can bring it over.",
                         name, cli_text(app, "id"), cli_text(old, "id"));
            }
        }
    }
}

/* Return true if an app would run beside its successor on the same files. */
static bool
explain_twins(struct cli_session *s, const struct cli_stack *stack, const json_t *diff)
{
    const char *id;
    const json_t *volume;
    bool has_any = false;
    json_object_foreach (json_object_get(stack->storage, "moves"), id, volume) {
        cli_hint(s,
                 "Warning: '%s' moves from %s to another service, and both could use it "
                 "at once. Stop the old user first: muster app scale %s 0",
                 json_string_value(volume), id, id + 1);
        has_any = true;
    }
    json_object_foreach (json_object_get(stack->storage, "twins"), id, volume) {
        if (cli_find(json_object_get(stack->group, "apps"), "id", id) == NULL &&
            !cli_is(cli_find(json_object_get(diff, "apps"), "id", id), "action",
                    "delete")) {
            cli_hint(s,
                     "Warning: %s has left the file, but still uses '%s'. If it was "
                     "renamed, stop it first: muster app scale %s 0",
                     id, json_string_value(volume), id + 1);
            has_any = true;
        }
    }
    return has_any;
}

int cli_losses_check(struct cli_session *s,
                     const struct cli_stack *stack,
                     const json_t *diff)
{
    const json_t *old, *stored = json_object_get(stack->storage, "stored");
    size_t i;
    bool loses = false, may_stop = !cli_has(&s->args, CLI_FORCE) &&
                                   strcmp(s->command->name, "apply") == 0;
    cli_scaling_warn_diff(s, diff);
    if (explain_twins(s, stack, diff) && may_stop) {
        cli_error(s, "Nothing is changed, because two databases on the same files would "
                     "destroy them.");
        cli_hint(s, "If the services can share their files, add --force.");
        return CLI_FAILED;
    }
    warn_of_docker_volumes(s, json_object_get(stack->storage, "fresh"));
    json_array_foreach (json_object_get(stored, "apps"), i, old) {
        const char *path, *id = cli_text(old, "id");
        const json_t *is_unnamed,
            *change = cli_find(json_object_get(diff, "apps"), "id", id);
        const json_t *now = cli_find(json_object_get(stack->group, "apps"), "id", id);
        if (now == NULL && !json_is_true(json_object_get(stored, "isPrivate"))) {
            warn_of_renaming(s, stack, old);
        }
        if (now != NULL && cli_integer(now, "instances") > 0) {
            loses |=
                explain_unmounted(s, old, now,
                                  !json_is_true(json_object_get(stored, "isPrivate")) &&
                                      json_object_get(json_object_get(old, "labels"),
                                                      CMP_LABEL_PRIVATE) != NULL);
        }
        bool stops = json_array_size(json_object_get(change, "replaces")) > 0 ||
                     cli_is(change, "action", "delete") ||
                     (json_object_get(now, "instances") != NULL &&
                      cli_integer(now, "instances") == 0);
        if (!stops || json_array_size(json_object_get(old, "tasks")) == 0) {
            continue;
        }
        json_auto_t *paths = json_object();
        int status = find_unnamed(s, old, paths);
        if (status != CLI_DONE) {
            return status;
        }
        json_object_foreach (paths, path, is_unnamed) {
            if (json_is_true(is_unnamed) &&
                !has_text(
                    json_object_get(json_object_get(stack->storage, "temporary"), id),
                    path)) {
                explain_loss(s, old, path);
                loses = true;
            }
        }
    }
    if (!loses || !may_stop) {
        return CLI_DONE;
    }
    cli_error(s, "Nothing is changed, because services would lose their data.");
    cli_hint(s, "Save it as shown above, and then add --force.%s",
             json_is_true(json_object_get(stored, "isPrivate"))
                 ? ""
                 : " With --network=private, later releases keep such data.");
    return CLI_FAILED;
}
