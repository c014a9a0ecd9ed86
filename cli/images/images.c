/* See images.h. */
#include "cli/images/images.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/archive.h"
#include "cli/images/builder.h"
#include "cli/images/old_builds.h"
#include "cli/images/pack.h"
#include "cli/images/platforms.h"
#include "cli/images/upload.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "containers/images/built.h"
#include "containers/images/pushed.h"

/* The `image_id` of a pack in the masters' list. */
#define PACK_ID "files"

int cli_images_list(struct cli_session *s, json_t **out)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", "/muster/images", NULL, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "%s keeps no images.", cli_client_shown_url(s->client));
        cli_hint(s, "It is an older master, or has --no-images, or lacks that plugin. "
                    "Upgrade it, or name an "
                    "image of a registry.");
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

/* *out also gets the "marks" and "stages" for old_builds.h. */
static int
build_image(struct cli_session *s, const json_t *wish, const char *platform, json_t **out)
{
    const char *container = cli_text(wish, "container");
    mu_auto_free char *marks =
        mu_xasprintf(PLUG_PUSHED_HOST "%s" PLUG_BUILT_SUFFIX "%s%s",
                     cli_text(wish, "path"), container[0] != '\0' ? "-" : "", container);
    json_auto_t *stages = json_array();
    const struct cli_build build = {.order = json_object_get(wish, "build"),
                                    .platform = platform,
                                    .tag = cli_text(wish, "tag"),
                                    .marks = marks,
                                    .stages = stages};
    int status = cli_builder_build(s, &build, out);
    if (status == CLI_DONE) {
        (void)json_object_set_new(*out, "marks", json_string(marks));
        (void)json_object_set(*out, "stages", stages);
    } else {
        cli_old_builds_note_failure(s, marks, stages);
    }
    return status;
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
    if (is_chosen || cli_has(&s->args, CLI_FORCE) ||
        strcmp(s->command->name, "diff") == 0) {
        cli_hint(s, "Warning: %s", text);
        return CLI_DONE;
    }
    cli_error(s, "%s", text);
    cli_hint(s, "Build it for that. If some agents can run it as it is, add --force.");
    return CLI_FAILED;
}

/* *out is an answer of cli_builder_inspect() in all->local. Wishes with the same source
 * get the same one. */
static int find_local_image(struct cli_session *s,
                            struct cli_images *all,
                            const json_t *wish,
                            json_t **out)
{
    const json_t *order = json_object_get(wish, "build");
    const json_t *platforms = json_object_get(all->cluster, "platforms");
    const char *tag = cli_text(wish, order != NULL ? "tag" : "local");
    const json_t *wanted = json_object_get(order, "platform");
    const char *platform =
        json_string_value(wanted != NULL ? wanted : json_array_get(platforms, 0));
    mu_auto_free char *key =
        order != NULL ? json_dumps(order, JSON_SORT_KEYS) : mu_xstrdup(tag);
    *out = json_object_get(all->local, key);
    if (*out != NULL) {
        return CLI_DONE;
    }
    int status = order != NULL
                     ? build_image(s, wish, platform != NULL ? platform : "linux", out)
                     : cli_builder_inspect(s, tag, out);
    if (status != CLI_DONE) {
        return status;
    }
    (void)json_object_set_new_nocheck(all->local, key, *out);
    return check_platform(s, all->cluster, tag, cli_text(*out, "platform"),
                          wanted != NULL);
}

/* The file has no name, so it goes with the process. /tmp is often in memory. */
static int open_image_file(struct cli_session *s)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the command has one thread */
    const char *folder = getenv("TMPDIR");
    folder = folder != NULL && folder[0] != '\0' ? folder : "/var/tmp";
    mu_auto_free char *path = mu_xasprintf("%s/muster-image-XXXXXX", folder);
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0) {
        cli_error(s, "Cannot save the image in %s: %s. Set TMPDIR to another folder.",
                  folder, mu_strerror(-errno));
        return -1;
    }
    (void)unlink(path); /* this process has just made it */
    return fd;
}

static int save_local_image(struct cli_session *s, json_t *local)
{
    struct mu_error err;
    json_t *blobs;
    int fd = open_image_file(s);
    if (fd < 0) {
        return CLI_FAILED;
    }
    (void)json_object_set_new(local, "fd", json_integer(fd));
    int status = cli_builder_save(s, cli_text(local, "id"), fd);
    if (status != CLI_DONE) {
        return status;
    }
    if (cli_archive_read(fd, &blobs, &err) < 0) {
        cli_error(s, "Cannot read the image %s: %s.", cli_text(local, "id"), err.text);
        return CLI_FAILED;
    }
    (void)json_object_set_new(local, "blobs", blobs);
    return CLI_DONE;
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

int cli_images_get(struct cli_session *s,
                   struct cli_images *all,
                   const json_t *wish,
                   json_t **out)
{
    const char *repository = cli_text(wish, "path") + 1;
    json_t *local = NULL;
    if (repository[0] == '\0' || repository[strlen(repository) - 1] == '/') {
        cli_error(s, "An image needs the id of an app or job, such as shop/web.");
        return CLI_FAILED;
    }
    if (cli_has(&s->args, CLI_NO_BUILD)) {
        return keep_stored_image(s, wish, out);
    }
    begin_images(all);
    int status = all->cluster != NULL ? CLI_DONE : cli_images_list(s, &all->cluster);
    status = status != CLI_DONE ? status : find_local_image(s, all, wish, &local);
    const char *kept =
        find_kept_image(all, repository, "image_id", cli_text(local, "id"));
    if (status == CLI_DONE && kept == NULL && json_object_get(local, "blobs") == NULL) {
        status = save_local_image(s, local);
    }
    /* This follows the saving, because another command may remove a marked build. */
    if (json_object_get(local, "marks") != NULL) {
        cli_old_builds_replace(s, local, json_object_get(all->cluster, "images"));
        (void)json_object_del(local, "marks");
    }
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *blobs = json_object_get(local, "blobs");
    const char *digest =
        cli_text(json_array_get(blobs, json_array_size(blobs) - 1), "digest");
    json_t *name = kept != NULL
                       ? json_string(kept)
                       : json_sprintf(PLUG_PUSHED_HOST "/%s@%s", repository, digest);
    if (kept == NULL && find_kept_image(all, repository, "digest", digest) == NULL) {
        json_t *unsent = json_copy(local);
        (void)json_object_set_new(unsent, "repository", json_string(repository));
        (void)json_array_append_new(all->unsent, unsent);
    }
    *out =
        json_pack("{s:o, s:O}", "name", name, "facts", json_object_get(local, "facts"));
    return CLI_DONE;
}

/* all->cluster stays NULL if the masters have --no-images or --no-store. */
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

int cli_images_pack(struct cli_session *s,
                    struct cli_images *all,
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
        int fd = open_image_file(s);
        if (fd < 0) {
            return CLI_FAILED;
        }
        (void)json_object_set_new_nocheck(all->local, key, cli_pack_write(fd, order));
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
            all->unsent,
            json_pack("{sssssssOsO}", "name", name, "repository", use->repository, "id",
                      PACK_ID, "fd", json_object_get(use->pack, "fd"), "blobs", blobs));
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
        cli_hint(s, "Pushed the %s of %s (%s sent).",
                 cli_is(image, "id", PACK_ID) ? "read-only files" : "image",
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
    json_decref(all->cluster);
    json_decref(all->local);
    json_decref(all->pulled);
    json_decref(all->unsent);
}
