/* See images.h. */
#include "cli/images/images.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/images/builder.h"
#include "cli/images/builds.h"
#include "cli/images/export/export.h"
#include "cli/images/pack.h"
#include "cli/images/platforms.h"
#include "cli/images/pulls.h"
#include "cli/images/reuse/bases.h"
#include "cli/images/reuse/history.h"
#include "cli/images/reuse/kept_bases.h"
#include "cli/images/upload.h"
#include "cli/output/amounts.h"
#include "cli/projects/requests.h"
#include "cli/session.h"
#include "containers/images/built.h"
#include "containers/images/repo_digests.h"
#include "interfaces/pushed_images.h"

int cli_images_list(struct cli_session *s, json_t **out)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", "/muster/images", NULL, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "%s keeps no images.", cli_client_shown_url(s->client));
        cli_hint(s, "It lacks the extension images. Name an image of a registry.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        *out = json_incref(r.json);
    }
    cli_reply_release(&r);
    return status;
}

static const json_t *member_at(const json_t *json, const char *first, const char *second)
{
    return json_object_get(json_object_get(json, first), second);
}

int cli_images_stored(struct cli_session *s, const json_t *wish, char **out_name)
{
    struct cli_reply r;
    const char *id = cli_text(wish, "path"), *container = cli_text(wish, "container");
    bool is_job = json_is_true(json_object_get(wish, "isJob"));
    mu_auto_free char *plain = is_job ? cli_job_id(id) : mu_xstrdup(id);
    mu_auto_free char *encoded = cli_encode_app(plain);
    mu_auto_free char *path = mu_xasprintf("%s%s",
                                           is_job                 ? "/muster/jobs/"
                                           : container[0] != '\0' ? "/v2/pods"
                                                                  : "/v2/apps",
                                           encoded);
    int status = cli_ask(s, "GET", path, NULL, &r);
    const json_t *run = is_job ? member_at(r.json, "definition", "run")
                               : member_at(r.json, "app", "container");
    const json_t *part =
        cli_find(json_object_get(r.json, "containers"), "name", container);
    const json_t *found[] = {member_at(run, "docker", "image"),
                             json_object_get(member_at(run, "ucr", "image"), "id"),
                             member_at(part, "image", "id")};
    const char *name = "";
    for (size_t i = 0; i < MU_COUNT_OF(found); i++) {
        name = json_is_string(found[i]) ? json_string_value(found[i]) : name;
    }
    if (status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 404) {
        status = cli_reply_explain(s, &r);
    }
    *out_name = mu_xstrdup(name);
    cli_reply_release(&r);
    return status;
}

static int keep_stored_image(struct cli_session *s, const json_t *wish, json_t **out)
{
    mu_auto_free char *stored = NULL;
    int status = cli_images_stored(s, wish, &stored);
    if (status != CLI_DONE) {
        return status;
    }
    const char *name =
        plug_image_is_pushed(stored) ? stored : cli_text(wish, "otherwise");
    if (name[0] == '\0') {
        cli_error(s, "%s has no pushed image yet. Leave out --no-build.",
                  cli_text(wish, "path"));
        return CLI_FAILED;
    }
    *out = json_pack("{s:s}", "name", name);
    return CLI_DONE;
}

/* `is_chosen`: the file has asked for this platform, so the hosts may emulate it. */
static int check_platform(struct cli_session *s,
                          const json_t *listing,
                          const char *tag,
                          const char *platform,
                          bool is_chosen)
{
    enum cli_fit fit = cli_platform_fit(listing, platform);
    if (fit == CLI_FITS_ALL) {
        return CLI_DONE;
    }
    mu_auto_free char *text = cli_platform_explain(listing, tag, platform);
    if (fit == CLI_FITS_SOME) {
        cli_hint(s,
                 "Warning: %s Its tasks fail on some hosts, unless a constraint keeps "
                 "them away.",
                 text);
        return CLI_DONE;
    }
    if (is_chosen || cli_skips_guard(&s->args, GUARD_PLATFORM) ||
        s->mode == CLI_MODE_COMPARE) {
        cli_hint(s, "Warning: %s", text);
        return CLI_DONE;
    }
    cli_error(s, "%s", text);
    cli_hint(s, "Build it for that. If some agents can run it as it is, add "
                "--allow-other-platform.");
    return CLI_FAILED;
}

static bool demands_pull(const struct cli_session *s, const json_t *wish)
{
    const char *flag = cli_pulls_override(s);
    return flag != NULL ? strcmp(flag, "always") == 0
                        : json_is_true(json_object_get(wish, "alwaysPulls"));
}

/* `down --volumes` deletes a service, but keeps the data in its bind mounts. */
static int find_image_of_removed(struct cli_session *s, const char *path, char **name)
{
    struct cli_image_table table = {0};
    mu_auto_free char *project = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path));
    int status = project[0] != '\0' ? cli_project_images(s, project, &table) : CLI_DONE;
    free(*name);
    *name = mu_xstrdup(cli_text(cli_find(table.apps, "id", path), "image"));
    cli_image_table_release(&table);
    return status;
}

/* Append the row of the wish's present image, or null. */
static int add_deployed_row(struct cli_session *s,
                            const struct cli_images *all,
                            const json_t *wish,
                            json_t *rows)
{
    bool is_certain;
    mu_auto_free char *name = NULL;
    const json_t *images = json_object_get(all->cluster, "images");
    const json_t *guess =
        cli_bases_guess_current(images, cli_text(wish, "path") + 1, &is_certain);
    int status = is_certain ? CLI_DONE : cli_images_stored(s, wish, &name);
    if (status == CLI_DONE && name != NULL && name[0] == '\0') {
        status = find_image_of_removed(s, cli_text(wish, "path"), &name);
    }
    json_t *row = name != NULL ? cli_find(images, "name", name) : NULL;
    if (row == NULL && guess != NULL) {
        row = cli_find(images, "name", cli_text(guess, "name"));
    }
    (void)json_array_append(rows, row != NULL ? row : json_null());
    return status;
}

static int choose_built_image(struct cli_session *s,
                              struct cli_images *all,
                              const json_t *wish,
                              struct cli_build_choice *out)
{
    json_auto_t *rows = json_array();
    const json_t *sharers = json_object_get(wish, "sharers");
    int status = add_deployed_row(s, all, wish, rows);
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(sharers); i++) {
        status = add_deployed_row(s, all, json_array_get(sharers, i), rows);
    }
    *out = (struct cli_build_choice){0};
    return status != CLI_DONE
               ? status
               : cli_builds_choose(s, all, wish, rows, demands_pull(s, wish), out);
}

/* Wishes with the same source get the same local image. */
static int choose_image(struct cli_session *s,
                        struct cli_images *all,
                        const json_t *wish,
                        struct cli_build_choice *out)
{
    if (json_object_get(wish, "build") != NULL) {
        return choose_built_image(s, all, wish, out);
    }
    const char *tag = cli_text(wish, "local");
    *out = (struct cli_build_choice){.local = json_object_get(all->local, tag)};
    out->is_repeated = out->local != NULL;
    if (out->is_repeated) {
        return CLI_DONE;
    }
    int status = cli_builder_inspect(s, tag, &out->local);
    if (status == CLI_DONE) {
        (void)json_object_set_new_nocheck(all->local, tag, out->local);
    }
    return status;
}

/* Return the name of the repository's image with this member, if the masters have it. */
static const char *find_kept_image(const struct cli_images *all,
                                   const char *repository,
                                   const char *member,
                                   const char *value)
{
    size_t i;
    const json_t *image;
    const char *name = NULL;
    json_array_foreach (json_object_get(all->cluster, "images"), i, image) {
        if (cli_is(image, "repository", repository) && cli_is(image, member, value) &&
            (cli_is(image, "state", "stored") || cli_is(image, "state", "complete")) &&
            (name == NULL || json_is_true(json_object_get(image, "runs")))) {
            name = cli_text(image, "name");
        }
    }
    return name;
}

static void begin_images(struct cli_images *all)
{
    if (all->local == NULL) {
        all->local = json_object();
        all->unsent = json_array();
    }
}

/* Queue the image, unless the masters have both it and the record of its build. */
static void queue_local_image(struct cli_images *all,
                              const json_t *wish,
                              const char *name,
                              const struct cli_build_choice *choice)
{
    const char *repository = cli_text(wish, "path") + 1;
    const json_t *row = cli_find(json_object_get(all->cluster, "images"), "name", name);
    const struct cli_finished_build finished = {choice->inputs, choice->built_ms,
                                                choice->local, choice->bases,
                                                cli_text(wish, "tag")};
    json_auto_t *build =
        json_object_get(wish, "build") != NULL &&
                json_is_true(json_object_get(all->cluster, "keeps_builds"))
            ? cli_builds_encode(&finished, json_object_get(row, "build"))
            : NULL;
    bool is_kept = find_kept_image(all, repository, "name", name) != NULL;
    if ((is_kept && build == NULL) || cli_find(all->unsent, "name", name) != NULL) {
        return;
    }
    json_t *unsent = json_pack("{sssssssO*}", "name", name, "repository", repository,
                               "id", cli_text(choice->local, "id"), "build", build);
    if (!is_kept) {
        (void)json_object_update_missing(unsent, choice->local);
    }
    (void)json_array_append_new(all->unsent, unsent);
}

/* A stored record may name no bases, and a newer base may give the same image. */
static void queue_base_record(struct cli_images *all,
                              const struct cli_build_choice *choice)
{
    if (!json_equal(cli_bases_of(choice->stored, CLI_REGISTRY_BASES),
                    json_object_get(choice->bases, CLI_REGISTRY_BASES)) &&
        cli_find(all->unsent, "name", cli_text(choice->stored, "name")) == NULL) {
        /* NULL is not appended. */
        (void)json_array_append_new(all->unsent,
                                    cli_builds_amend(choice->stored, choice->bases));
    }
}

static int name_chosen_image(struct cli_session *s,
                             struct cli_images *all,
                             const json_t *wish,
                             const struct cli_build_choice *choice,
                             json_t **out)
{
    const char *repository = cli_text(wish, "path") + 1;
    const json_t *order = json_object_get(wish, "build");
    const json_t *about =
        choice->stored != NULL ? json_object_get(choice->stored, "build") : choice->local;
    if (!choice->is_repeated &&
        check_platform(s, all->cluster, cli_text(wish, order != NULL ? "tag" : "local"),
                       cli_text(about, "platform"),
                       json_object_get(order, "platform") != NULL) != CLI_DONE) {
        return CLI_FAILED;
    }
    const char *kept =
        choice->stored != NULL
            ? cli_text(choice->stored, "name")
            : find_kept_image(all, repository, "image_id", cli_text(about, "id"));
    if (kept == NULL && json_object_get(about, "blobs") == NULL &&
        cli_export_list(s, choice->local) != CLI_DONE) {
        return CLI_FAILED;
    }
    const json_t *blobs = json_object_get(about, "blobs");
    const char *digest =
        cli_text(json_array_get(blobs, json_array_size(blobs) - 1), "digest");
    mu_auto_free char *name =
        kept != NULL ? mu_xstrdup(kept)
                     : mu_xasprintf(PLUG_PUSHED_HOST "/%s@%s", repository, digest);
    if (choice->stored == NULL) {
        queue_local_image(all, wish, name, choice);
    } else {
        queue_base_record(all, choice);
    }
    *out =
        json_pack("{s:s, s:O*}", "name", name, "facts", json_object_get(about, "facts"));
    return CLI_DONE;
}

int cli_images_get(struct cli_session *s,
                   struct cli_images *all,
                   const json_t *wish,
                   json_t **out)
{
    const char *repository = cli_text(wish, "path") + 1;
    if (repository[0] == '\0' || repository[strlen(repository) - 1] == '/') {
        cli_error(s, "An image needs the id of an app or job, such as shop/web.");
        return CLI_FAILED;
    }
    if (cli_has(&s->args, CLI_NO_BUILD)) {
        return keep_stored_image(s, wish, out);
    }
    begin_images(all);
    int status = all->cluster != NULL ? CLI_DONE : cli_images_list(s, &all->cluster);
    if (status != CLI_DONE) {
        return status;
    }
    struct cli_build_choice choice;
    status = choose_image(s, all, wish, &choice);
    if (status == CLI_DONE) {
        status = name_chosen_image(s, all, wish, &choice, out);
    }
    /* This follows the saving, because another command may remove a marked build. */
    if (json_object_get(wish, "build") != NULL) {
        cli_builds_mark(s, all, choice.local);
    }
    return status;
}

/* all->cluster stays NULL if the masters lack the extension images. */
static int look_for_image_store(struct cli_session *s, struct cli_images *all)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", "/muster/images", NULL, &r);
    if (status == CLI_DONE && cli_reply_is_good(&r)) {
        all->cluster = json_incref(r.json);
    } else if (status == CLI_DONE && !cli_reply_has_no_route(&r) && r.status != 409) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_images_prefers_build(struct cli_session *s,
                             struct cli_images *all,
                             const json_t *wish,
                             const char *stored,
                             bool *out)
{
    const char *tag = cli_text(wish, "tag");
    bool pulls = demands_pull(s, wish);
    int status = pulls || all->cluster != NULL ? CLI_DONE : look_for_image_store(s, all);
    const json_t *images = json_object_get(all->cluster, "images");
    *out =
        !pulls && json_is_true(json_object_get(all->cluster, "keeps_builds")) &&
        (cli_is(json_object_get(cli_find(images, "name", stored), "build"), "tag", tag) ||
         cli_builds_awaits_deploy(s, images, cli_text(wish, "path"), tag));
    return status;
}

/* Return the digests of the row's bases from registries, after a pull. */
static json_t *pull_bases_of_row(struct cli_session *s,
                                 struct cli_images *all,
                                 const json_t *row,
                                 size_t *out_count)
{
    const char *name, *platform = cli_text(json_object_get(row, "build"), "platform");
    const json_t *old;
    json_auto_t *hashed = json_object();
    json_t *pulled = json_object();
    mu_auto_free char *key = mu_xasprintf("bases for %s", platform);
    if (json_object_get(all->local, key) == NULL) {
        (void)json_object_set_new(all->local, key, json_object());
    }
    const struct cli_base_search search = {
        platform, json_object_get(all->local, key), hashed,
        json_object_get(all->cluster, "images"), cli_text(row, "repository")};
    json_object_foreach (cli_bases_of(row, CLI_REGISTRY_BASES), name, old) {
        const struct cli_base base =
            cli_base_identify(s, &search, name, json_string_value(old), CLI_BASE_PULLED);
        if (base.digest != NULL && !base.is_local) {
            (void)json_object_set_new(pulled, name, json_string(base.digest));
            ++*out_count;
        } else if (!base.is_local) {
            cli_hint(
                s,
                "Warning: %s, the base image of /%s, is not pulled. 'docker pull %s' "
                "on this machine shows why.",
                name, search.repository, name);
        }
    }
    return pulled;
}

int cli_images_pull_bases(struct cli_session *s,
                          struct cli_images *all,
                          const char *path,
                          size_t *out_count)
{
    json_auto_t *rows = json_array(), *wish = json_pack("{ss}", "path", path);
    *out_count = 0;
    begin_images(all);
    int status = all->cluster != NULL ? CLI_DONE : look_for_image_store(s, all);
    status = status != CLI_DONE ? status : add_deployed_row(s, all, wish, rows);
    const json_t *row = json_array_get(rows, 0);
    if (status != CLI_DONE || cli_bases_of(row, CLI_REGISTRY_BASES) == NULL) {
        return status;
    }
    json_auto_t *pulled = pull_bases_of_row(s, all, row, out_count);
    /* A base that was not pulled keeps what an earlier pull has found. */
    cli_bases_add_pulled(json_object_get(all->cluster, "images"), row, pulled);
    if (*out_count == 0 || (cli_bases_of(row, CLI_PULLED_BASES) == NULL &&
                            json_equal(pulled, cli_bases_of(row, CLI_REGISTRY_BASES)))) {
        return CLI_DONE;
    }
    json_auto_t *fields = json_pack("{sO}", CLI_PULLED_BASES, pulled);
    json_auto_t *amended = cli_builds_amend(row, fields);
    if (amended == NULL) {
        cli_error(s,
                  "%s has too many base images to record a pull. Use 'up --pull always'.",
                  path);
        return CLI_FAILED;
    }
    return cli_upload_image(s, amended, &all->sent_bytes);
}

static const char *digits_of_id(const json_t *image)
{
    const char *id = cli_text(image, "id"), *colon = strchr(id, ':');
    return colon != NULL ? colon + 1 : id;
}

/* Only a digest of the tag's own repository counts. An engine that has pulled the pushed
 * copy also lists a digest of the cluster's store. */
static bool is_published_as(const json_t *image, const char *tag)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(image, "digests"), i, entry) {
        if (plug_repo_digest(json_string_value(entry), tag) != NULL) {
            return true;
        }
    }
    return false;
}

/* `is_deployed`: the stored definition names the image. It is then replaced only if it
 * cannot start again, so that neither a new native host nor an outage of the registry
 * restarts a service. */
static bool must_push(const struct cli_found_image *found,
                      const json_t *local,
                      const char *tag,
                      bool is_deployed)
{
    if (found->facts != NULL) {
        return !is_deployed &&
               strcmp(digits_of_id(found->facts), digits_of_id(local)) == 0;
    }
    /* containerd's store also has digests for images that no registry has. */
    bool is_unpublished = !is_published_as(local, tag);
    return is_deployed ? found->is_refused && is_unpublished
                       : found->is_refused || is_unpublished;
}

int cli_images_adopt(struct cli_session *s,
                     struct cli_images *all,
                     const json_t *wish,
                     const struct cli_found_image *found,
                     json_t **out)
{
    const char *tag = cli_text(wish, "local");
    *out = NULL;
    if (strchr(tag, '@') != NULL ||
        (found->facts != NULL && (is_published_as(found->facts, tag) ||
                                  json_object_get(found->facts, "id") == NULL))) {
        return CLI_DONE;
    }
    if (all->cluster == NULL) {
        all->cluster = cli_peek_json(s, "/muster/images");
    }
    if (!json_is_true(json_object_get(all->cluster, "has_native_hosts"))) {
        return CLI_DONE;
    }
    begin_images(all);
    struct cli_build_choice choice = {.local = json_object_get(all->local, tag)};
    choice.is_repeated = choice.local != NULL;
    if (!choice.is_repeated && (choice.local = cli_builder_find(s, tag)) != NULL) {
        (void)json_object_set_new_nocheck(all->local, tag, choice.local);
    }
    mu_auto_free char *stored = NULL;
    int status = choice.local != NULL ? cli_images_stored(s, wish, &stored) : CLI_DONE;
    if (status != CLI_DONE || choice.local == NULL ||
        !must_push(found, choice.local, tag, strcmp(stored, tag) == 0)) {
        return status;
    }
    status = name_chosen_image(s, all, wish, &choice, out);
    bool is_published = is_published_as(choice.local, tag);
    if (status == CLI_DONE && (!plug_image_is_pushed(stored) ||
                               (is_published && !cli_is(*out, "name", stored)))) {
        cli_hint(s,
                 "Native hosts cannot pull %s, so %s gets the image of this machine.%s",
                 tag, cli_text(wish, "path"),
                 is_published ? " If its registry needs a login, deploy with "
                                "--with-registry-auth instead."
                              : "");
    }
    return status;
}

int cli_images_pack(struct cli_session *s,
                    struct cli_images *all,
                    const struct cli_scans *scans,
                    const json_t *order,
                    json_t **out)
{
    begin_images(all);
    *out = NULL;
    int status = all->cluster != NULL ? CLI_DONE : look_for_image_store(s, all);
    if (all->cluster == NULL) {
        return status;
    }
    mu_auto_free char *key = json_dumps(order, JSON_SORT_KEYS);
    if (json_object_get(all->local, key) == NULL) {
        int fd = cli_builder_open_file(s);
        if (fd < 0) {
            return CLI_FAILED;
        }
        (void)json_object_set_new_nocheck(all->local, key,
                                          cli_pack_write(fd, scans, order));
    }
    *out = json_object_get(all->local, key);
    return CLI_DONE;
}

char *cli_images_name_pack(struct cli_images *all, const struct cli_pack_use *use)
{
    json_auto_t *blobs = cli_pack_finish(use->pack, use->points);
    if (blobs == NULL) {
        return NULL;
    }
    const char *digest =
        cli_text(json_array_get(blobs, json_array_size(blobs) - 1), "digest");
    char *name = mu_xasprintf(PLUG_PUSHED_HOST "/%s@%s", use->repository, digest);
    if (use->is_needed &&
        find_kept_image(all, use->repository, "digest", digest) == NULL &&
        cli_find(all->unsent, "name", name) == NULL) {
        (void)json_array_append_new(
            all->unsent, json_pack("{sssssssOsO}", "name", name, "repository",
                                   use->repository, "id", CLI_PACK_ID, "fd",
                                   json_object_get(use->pack, "fd"), "blobs", blobs));
    }
    return name;
}

int cli_images_push(struct cli_session *s, struct cli_images *all)
{
    size_t i;
    const json_t *image;
    json_array_foreach (all->unsent, i, image) {
        char sent[CLI_AMOUNT_TEXT];
        int64_t before = all->sent_bytes;
        int status = cli_upload_image(s, image, &all->sent_bytes);
        if (status != CLI_DONE) {
            return status;
        }
        if (json_object_get(image, "blobs") == NULL) {
            continue;
        }
        cli_detail(s, "Pushed the %s of %s (%s sent).",
                   cli_is(image, "id", CLI_PACK_ID) ? "read-only files" : "image",
                   cli_text(image, "repository"),
                   cli_format_bytes((double)(all->sent_bytes - before), sent));
    }
    return CLI_DONE;
}

void cli_images_release(struct cli_images *all)
{
    const char *key;
    json_t *local;
    json_object_foreach (all->local, key, local) {
        if (json_object_get(local, "fd") != NULL) {
            (void)close((int)cli_integer(local, "fd")); /* nobody needs its bytes */
        }
    }
    cli_builds_release(all);
    json_decref(all->explicit_options);
    json_decref(all->cluster);
    json_decref(all->local);
    json_decref(all->pulled);
    json_decref(all->unsent);
}
