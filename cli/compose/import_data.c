/* See import_data.h. */
#include "cli/compose/import_data.h"

#include <errno.h>
#include <string.h>
#include <sys/utsname.h>

#include "base/alloc.h"
#include "cli/apply/apply.h"
#include "cli/compose/images.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/definition.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/builder.h"
#include "cli/images/images.h"
#include "cli/output/amounts.h"
#include "cli/translate/stack.h"
#include "cli/translate/stores.h"
#include "cli/volumes/imports.h"
#include "cli/volumes/selection.h"
#include "cli/volumes/titles.h"
#include "cli/volumes/written.h"
#include "kit/texts.h"
#include "os/beyond_posix.h"

#define ASKING_DOCKER "Asking Docker for the project's containers"
#define COMPOSE_LABEL "com.docker.compose."

struct data_target {
    struct cli_import import;
    bool is_chosen;     /* a service of the arguments mounts the volume */
    bool is_replicated; /* the old or the new replicas have a volume each */
};

struct data_import {
    struct verb *v;
    const char *project; /* in Docker Compose */
    json_t *containers, *group, *volumes;
    json_t *withheld; /* see struct cmp_wishes. NULL: the project is deployed */
    struct cli_stack local;
    MU_VEC(struct data_target) targets;
    bool is_incomplete;
};

/* ---- the old containers ---- */

static const char *label_of_container(const json_t *container, const char *label)
{
    return cli_text(json_object_get(json_object_get(container, "Config"), "Labels"),
                    label);
}

/* Replace d->containers. Muster's own containers have the label of the project too. */
static int inspect_containers(struct data_import *d)
{
    struct cli_session *s = d->v->s;
    mu_auto_free char *ids =
        cli_builder_try(s, ASKING_DOCKER,
                        json_pack("[sss+s]", "ps", "-aq",
                                  "--filter=label=" COMPOSE_LABEL "project=", d->project,
                                  "--filter=label=" COMPOSE_LABEL "oneoff"));
    json_auto_t *words = json_pack("[ss]", "container", "inspect");
    for (char *rest = ids, *id; ids != NULL && (id = os_split(&rest, "\n")) != NULL;) {
        (void)json_array_append_new(words, id[0] != '\0' ? json_string(id) : NULL);
    }
    if (ids != NULL && json_array_size(words) == 2) {
        cli_error(s,
                  "Docker Compose has no containers of the project %s on this machine.",
                  d->project);
        cli_hint(s, "Run this command on the old server, after 'docker compose stop'. If "
                    "the project has another name there, add --from=NAME. If its "
                    "containers were removed, 'docker compose create' brings them back, "
                    "but with empty anonymous volumes.");
        return CLI_NOT_FOUND;
    }
    mu_auto_free char *text =
        ids != NULL ? cli_builder_try(s, ASKING_DOCKER, json_incref(words)) : NULL;
    json_decref(d->containers);
    d->containers = text != NULL ? json_loads(text, 0, NULL) : NULL;
    if (d->containers == NULL) {
        cli_error(s, "'docker ps' or 'docker inspect' has failed. Run this command as "
                     "root on the server where Docker Compose has run the project.");
        return CLI_FAILED;
    }
    return CLI_DONE;
}

/* The paths of another machine's engine may exist here too, with other data. */
static int check_engine_is_local(struct cli_session *s)
{
    struct utsname own;
    mu_auto_free char *name = cli_builder_try(
        s, ASKING_DOCKER, json_pack("[ss]", "info", "--format={{.Name}}"));
    if (name == NULL || uname(&own) < 0) {
        return CLI_DONE; /* Podman has no such field */
    }
    name[strcspn(name, "\n")] = '\0';
    if (strcmp(name, own.nodename) != 0) {
        cli_error(s,
                  "The Docker engine runs on %s, so its data is not on this machine. "
                  "Run this command there.",
                  name);
        return CLI_FAILED;
    }
    return CLI_DONE;
}

static bool is_chosen_service(const struct verb *v, const char *service)
{
    return v->wishes.service_count == 0 ||
           plug_is_among(service, v->wishes.services, v->wishes.service_count);
}

static bool writes_to_target(const json_t *mount, const struct data_target *t)
{
    mu_auto_free char *real = realpath(cli_text(mount, "Source"), NULL);
    bool writes = false;
    for (size_t i = 0; real != NULL && i < t->import.sources.count; i++) {
        const char *path = t->import.sources.v[i].path;
        writes |= cmp_lies_in(real, path) || cmp_lies_in(path, real);
    }
    return writes && json_is_true(json_object_get(mount, "RW"));
}

static int check_containers_are_stopped(const struct data_import *d)
{
    size_t i, k;
    const json_t *container, *mount;
    json_array_foreach (d->containers, i, container) {
        bool writes = false;
        json_array_foreach (json_object_get(container, "Mounts"), k, mount) {
            for (size_t n = 0; n < d->targets.count; n++) {
                writes |= writes_to_target(mount, &d->targets.v[n]);
            }
        }
        const json_t *state = json_object_get(container, "State");
        if (writes && (json_is_true(json_object_get(state, "Running")) ||
                       json_is_true(json_object_get(state, "Paused")))) {
            const char *name = cli_text(container, "Name");
            cli_error(d->v->s,
                      "The container %s is running, so its data can change. Run 'docker "
                      "compose stop' first.",
                      name + (name[0] == '/'));
            return CLI_CONFLICT;
        }
    }
    return CLI_DONE;
}

/* ---- which mount belongs to which volume ---- */

/* The app, or the member `run` of the job. The caller owns it. NULL: neither. */
static json_t *read_service(const struct data_import *d, const char *service)
{
    const char *id = cli_text(json_object_get(d->v->outline, "ids"), service);
    json_t *app = json_object_get(d->withheld, service);
    if (app != NULL) {
        json_t *run = json_object_get(app, "run");
        return json_incref(run != NULL ? run : app);
    }
    app = cli_find(json_object_get(d->group, "apps"), "id", id);
    if (app != NULL || id[0] == '\0') {
        return json_incref(app);
    }
    mu_auto_free char *job_id = cli_job_id(id);
    json_auto_t *job = verb_glance(d->v->s, "/muster/jobs/", job_id);
    return json_incref(json_object_get(json_object_get(job, "definition"), "run"));
}

static const json_t *mounts_of_service(const json_t *service)
{
    const json_t *container = json_object_get(service, "container");
    return json_object_get(container != NULL ? container : service, "volumes");
}

/* What the service mounts at the path, as "VOLUME" or "VOLUME/PATH" if it is a volume. */
static const char *find_mounted(const json_t *service, const char *path)
{
    size_t i, len = strlen(path);
    const json_t *entry;
    json_array_foreach (mounts_of_service(service), i, entry) {
        const char *target = cli_text(entry, "containerPath");
        if (strncmp(target, path, len) == 0 &&
            target[len + strspn(target + len, "/")] == '\0') {
            return cli_text(entry, "hostPath");
        }
    }
    return "";
}

static bool keeps_data_in(const json_t *service, const char *volume)
{
    return (json_object_get(cmp_stored_volume(service, volume), "persistent") != NULL ||
            cli_find(json_object_get(service, "borrows"), "volume", volume) != NULL) &&
           cli_volume_kind(service, volume) != MU_COMPOSE_FILES;
}

/* Returns NULL if the volume does not exist. `place` is the name of an anonymous one. */
static struct data_target *find_target(struct data_import *d,
                                       const json_t *service,
                                       const char *name,
                                       const char *place)
{
    const json_t *loan = cli_find(json_object_get(service, "borrows"), "volume", name);
    const char *owner = loan != NULL ? cli_text(loan, "app") : cli_text(service, "id");
    size_t i, count = 0;
    const json_t *row, *found = NULL;
    json_array_foreach (json_object_get(d->volumes, "volumes"), i, row) {
        if (cli_is_volume(row, owner, name)) {
            found = row;
            count++;
        }
    }
    for (i = 0; i < d->targets.count; i++) {
        if (d->targets.v[i].import.volume.volume == found) {
            return &d->targets.v[i];
        }
    }
    if (found == NULL) {
        return NULL;
    }
    const struct data_target t = {
        .import = {.volume = {.s = d->v->s, .volume = found, .must_be_idle = true},
                   .name = cli_volume_row_kind(found) == MU_COMPOSE_ANONYMOUS
                               ? place
                               : cli_volume_name(found),
                   .folder = cli_find(d->local.folders, "volume", name)},
        .is_replicated = count > 1};
    MU_VEC_PUSH(&d->targets, t);
    return &d->targets.v[d->targets.count - 1];
}

static bool covers_source(const struct cli_import_source *outer,
                          const struct cli_import_source *inner)
{
    return outer->below[0] == '\0' || cmp_lies_in(inner->below, outer->below);
}

static void add_source(struct data_target *t, struct cli_import_source source)
{
    for (size_t i = t->import.sources.count; i-- > 0;) {
        const struct cli_import_source *known = &t->import.sources.v[i];
        t->is_replicated |= strcmp(known->below, source.below) == 0 &&
                            strcmp(known->path, source.path) != 0;
        if (covers_source(known, &source)) {
            return;
        }
        if (covers_source(&source, known)) {
            MU_VEC_REMOVE(&t->import.sources, i);
        }
    }
    MU_VEC_PUSH(&t->import.sources, source);
}

/* `is_lacking`: the cluster should have a volume for the mount. */
static void report_left_out(struct data_import *d,
                            const char *service,
                            const json_t *mount,
                            bool is_lacking)
{
    if (!is_chosen_service(d->v, service) ||
        !json_is_true(json_object_get(mount, "RW"))) {
        return;
    }
    d->is_incomplete |= is_lacking;
    cli_hint(d->v->s, "%s: %s of %s is not imported, because %s. Its data stays in %s.",
             is_lacking ? "Warning" : "Note", cli_text(mount, "Destination"), service,
             is_lacking ? "the cluster has no volume for it yet"
                        : "Muster does not keep that mount in a volume",
             cli_text(mount, "Source"));
}

static int match_mount(struct data_import *d,
                       const char *name,
                       const json_t *service,
                       const json_t *mount)
{
    struct mu_arena *arena = &d->v->texts.arena;
    const char *path = cli_text(mount, "Destination");
    char *below = mu_arena_strdup(arena, find_mounted(service, path));
    const char *volume = os_split(&below, "/");
    bool is_bind = cli_is(mount, "Type", "bind"),
         has_data = keeps_data_in(service, volume);
    if (!is_bind && !cli_is(mount, "Type", "volume")) {
        return CLI_DONE;
    }
    struct data_target *t =
        has_data
            ? find_target(d, service, volume, mu_arena_printf(arena, "%s:%s", name, path))
            : NULL;
    if (t == NULL) {
        report_left_out(d, name, mount, has_data || service == NULL);
        return CLI_DONE;
    }
    mu_auto_free char *real = realpath(cli_text(mount, "Source"), NULL);
    if (real == NULL) {
        cli_error(d->v->s, "Cannot read %s: %s.%s", cli_text(mount, "Source"),
                  mu_strerror(-errno),
                  errno == EACCES ? " Run this command as root." : "");
        return CLI_FAILED;
    }
    /* Docker names the whole volume, also for a mount with a subpath. */
    bool is_whole = !is_bind || below == NULL || strcmp(below, ".") == 0;
    add_source(t, (struct cli_import_source){.path = mu_arena_strdup(arena, real),
                                             .below = is_whole ? "" : below,
                                             .is_bind = is_bind});
    t->is_chosen |= is_chosen_service(d->v, name);
    return CLI_DONE;
}

static bool is_row_matched(const struct data_import *d, const json_t *row)
{
    bool is = false;
    for (size_t i = 0; i < d->targets.count; i++) {
        is |= cli_is_volume(d->targets.v[i].import.volume.volume, cli_text(row, "app"),
                            cli_text(row, "path"));
    }
    return is;
}

static void report_unmatched_volumes(struct data_import *d)
{
    size_t i;
    const json_t *row;
    json_array_foreach (json_object_get(d->volumes, "volumes"), i, row) {
        uint32_t kind = cli_volume_row_kind(row);
        if (cli_volume_is_of_instance(row) && kind != MU_COMPOSE_FILES &&
            kind != MU_COMPOSE_PIN && !is_row_matched(d, row)) {
            cli_hint(d->v->s,
                     "Note: %s gets no data, because no old container mounts it.",
                     cli_volume_name(row));
        }
    }
}

static void drop_unwanted_targets(struct data_import *d)
{
    for (size_t i = d->targets.count; i-- > 0;) {
        struct data_target *t = &d->targets.v[i];
        if (t->is_chosen && t->is_replicated) {
            cli_hint(d->v->s,
                     "Warning: %s is not imported, because each replica has a volume of "
                     "its own. Fill them with 'muster volume copy --replace'.",
                     t->import.name);
            d->is_incomplete = true;
        }
        if (!t->is_chosen || t->is_replicated) {
            cli_import_release(&t->import);
            MU_VEC_REMOVE(&d->targets, i);
        }
    }
}

static int match_mounts(struct data_import *d)
{
    size_t i, k;
    const json_t *container, *mount;
    int status = CLI_DONE;
    json_array_foreach (d->containers, i, container) {
        const char *name = label_of_container(container, COMPOSE_LABEL "service");
        /* A container of `docker compose run` has anonymous volumes of its own. */
        if (strcmp(label_of_container(container, COMPOSE_LABEL "oneoff"), "True") == 0) {
            continue;
        }
        json_auto_t *service = read_service(d, name);
        json_array_foreach (json_object_get(container, "Mounts"), k, mount) {
            status = status != CLI_DONE ? status : match_mount(d, name, service, mount);
        }
    }
    if (status == CLI_DONE && d->v->wishes.service_count == 0) {
        report_unmatched_volumes(d);
    }
    drop_unwanted_targets(d);
    if (status == CLI_DONE && d->targets.count == 0) {
        cli_error(d->v->s, "No volume of %s matches a mount of the old containers.",
                  d->v->group + 1);
        return CLI_NOT_FOUND;
    }
    return status;
}

/* A service that starts on empty volumes may initialize a database, or send mail. */
static int create_volumes(struct data_import *d)
{
    struct verb *v = d->v;
    struct cli_applied applied = {0};
    const struct cli_screen out = v->s->out;
    v->wishes.withheld = d->withheld = json_object();
    v->wishes.edit = verb_edit_builds;
    v->wishes.arg = v;
    v->s->is_brief = !v->s->is_verbose;
    v->s->has_more_steps = true;
    v->s->out = v->s->err;
    int status = cli_apply_and_tell(v->s, &applied);
    v->s->out = out;
    v->wishes.withheld = NULL;
    cli_applied_release(&applied);
    return status;
}

static int prepare_project(struct data_import *d)
{
    struct verb *v = d->v;
    size_t i;
    const json_t *row;
    json_auto_t *apps = NULL;
    int status = verb_read_apps(v, &apps);
    bool is_deployed = false;
    json_array_foreach (apps, i, row) {
        is_deployed |= cli_row_is_service(row);
    }
    if (status == CLI_DONE && !is_deployed) {
        status = create_volumes(d);
    }
    mu_auto_free char *group = cli_encode(v->group);
    mu_auto_free char *path = mu_xasprintf("/muster/volumes?app=%s", group);
    status = status != CLI_DONE ? status : verb_read_definitions(v, &d->group);
    status = status != CLI_DONE ? status : cli_get(v->s, path, &d->volumes);
    struct cli_images blobs = {0};
    v->wishes.skips_images = true;
    status = status != CLI_DONE ? status : verb_translate(v, &blobs, false, &d->local);
    cli_images_release(&blobs);
    return status;
}

/* ---- the import ---- */

static int check_target(struct data_import *d, struct cli_import *m)
{
    struct cli_session *s = d->v->s;
    json_auto_t *written = json_object();
    int status =
        cli_written_find(&m->volume, (struct cli_written_search){.top = ""}, written);
    bool has_data = json_object_size(written) > 0;
    const char *not_kept = cli_text(m->volume.volume, "notKept");
    if (m->volume.is_in_use) {
        cli_hint(s, "Run 'muster compose stop' first.");
    } else if (status == CLI_DONE && has_data && !verb_has(d->v, VERB_REPLACE_DATA)) {
        cli_error(
            s,
            "%s already has data in the cluster. --replace puts the old server's data "
            "in its place, so all that the cluster's services have written is gone "
            "from the volume. The host retains the replaced data for a while.",
            m->name);
        return CLI_CONFLICT;
    } else if (status == CLI_DONE && has_data && not_kept[0] != '\0') {
        cli_error(s, "The import would destroy the data that %s has in the cluster. %s",
                  m->name, not_kept);
        return CLI_CONFLICT;
    } else if (status == CLI_DONE && has_data) {
        cli_hint(s,
                 "Warning: This replaces the data of %s in the cluster, with all that "
                 "its services have written there since an earlier import.",
                 m->name);
    }
    return status != CLI_DONE ? status : cli_import_list(m);
}

static int replace_target(struct data_import *d, struct cli_import *m)
{
    struct cli_session *s = d->v->s;
    char amount[CLI_AMOUNT_TEXT];
    const char *kept = "";
    int status = cli_import_replace(m, &kept);
    if (status != CLI_DONE) {
        cli_hint(s, "The import is incomplete. Repeat it with --replace before you start "
                    "the project.");
        return status;
    }
    cli_say(s, "%s: imported and verified %zu file%s, %s.", m->name, m->file_count,
            m->file_count == 1 ? "" : "s", cli_format_bytes((double)m->bytes, amount));
    if (kept[0] != '\0' && cli_text(m->volume.volume, "notKept")[0] == '\0') {
        cli_say(s, "  The former content is retained: muster volume restore %s", kept);
    }
    if (m->volume.has_lost_owners) {
        cli_hint(s,
                 "Warning: Some files of %s have not kept their owners, because the "
                 "agent on %s does not run as root.",
                 m->name, cli_text(m->volume.volume, "host"));
    }
    return CLI_DONE;
}

static int check_and_upload(struct data_import *d)
{
    int status = check_containers_are_stopped(d);
    for (size_t i = 0; status == CLI_DONE && i < d->targets.count; i++) {
        status = check_target(d, &d->targets.v[i].import);
    }
    for (size_t i = 0; status == CLI_DONE && i < d->targets.count; i++) {
        status = cli_import_upload(&d->targets.v[i].import);
    }
    /* The hashes do not show a file that a restarted container has added. */
    status = status != CLI_DONE ? status : inspect_containers(d);
    status = status != CLI_DONE ? status : check_containers_are_stopped(d);
    if (status != CLI_DONE) {
        cli_hint(d->v->s, "No volume was replaced.");
    }
    return status;
}

static int run_import(struct data_import *d)
{
    struct cli_session *s = d->v->s;
    int status = inspect_containers(d);
    status = status != CLI_DONE ? status : check_engine_is_local(s);
    status = status != CLI_DONE ? status : prepare_project(d);
    status = status != CLI_DONE ? status : match_mounts(d);
    status = status != CLI_DONE ? status : check_and_upload(d);
    for (size_t i = 0; status == CLI_DONE && i < d->targets.count; i++) {
        status = replace_target(d, &d->targets.v[i].import);
    }
    if (status == CLI_DONE && d->is_incomplete) {
        cli_error(s, "Some data was not imported. The warnings above name it.");
        return CLI_FAILED;
    }
    if (status == CLI_DONE) {
        cli_say(s, "Start the project with 'muster compose up -d'.");
    }
    return status;
}

int verb_import_data(struct verb *v)
{
    const char *from = cli_value(&v->s->args, VERB_OLD_PROJECT);
    struct data_import d = {
        .v = v,
        .project = from != NULL
                       ? from
                       : cli_text(json_object_get(v->outline, "config"), "name")};
    int status = run_import(&d);
    for (size_t i = 0; i < d.targets.count; i++) {
        cli_import_release(&d.targets.v[i].import);
    }
    MU_VEC_RELEASE(&d.targets);
    json_decref(d.containers);
    json_decref(d.group);
    json_decref(d.volumes);
    json_decref(d.withheld);
    cli_stack_release(&d.local);
    return status;
}
