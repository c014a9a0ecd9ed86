/* See builds.h. */
#include "cli/images/builds.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/builder.h"
#include "cli/images/old_builds.h"
#include "cli/images/reuse/bases.h"
#include "cli/images/reuse/hash.h"
#include "cli/images/reuse/history.h"
#include "cli/images/reuse/inputs.h"
#include "cli/session.h"
#include "containers/images/built.h"
#include "system/clock.h"

/* All wishes with the same order share one. */
struct cli_planned_build {
    struct cli_planned_build *earlier;
    json_t *wish; /* the first one */
    const json_t *order;
    const char *platform;
    struct cli_build_inputs inputs;
    char *digest;      /* of `inputs`, the platform and the base images; NULL: unknown */
    json_t *bases;     /* `hashed` of reuse/bases.h */
    json_t *local;     /* in all->local; NULL: the builder has not run */
    bool is_in_engine; /* its tag names the chosen image, although the builder has not run
                        */
};

static bool leader_keeps_builds(const struct cli_images *all)
{
    return json_is_true(json_object_get(all->cluster, "keeps_builds"));
}

static struct cli_planned_build *find_planned_build(const struct cli_images *all,
                                                    const json_t *wish)
{
    struct cli_planned_build *b = all->builds;
    while (b != NULL && !json_equal(b->order, json_object_get(wish, "build"))) {
        b = b->earlier;
    }
    return b;
}

static struct cli_planned_build *plan_build(struct cli_images *all, const json_t *wish)
{
    struct cli_planned_build *b = mu_xcalloc(1, sizeof(*b));
    *b = (struct cli_planned_build){
        .earlier = all->builds, .wish = json_deep_copy(wish), .bases = json_object()};
    b->order = json_object_get(b->wish, "build");
    const json_t *platform = json_object_get(b->order, "platform");
    if (platform == NULL) {
        platform = json_array_get(json_object_get(all->cluster, "platforms"), 0);
    }
    b->platform = json_is_string(platform) ? json_string_value(platform) : "linux";
    if (leader_keeps_builds(all)) {
        cli_build_inputs_read(b->order, &b->inputs);
    }
    all->builds = b;
    return b;
}

static void find_build_digest(struct cli_session *s,
                              const struct cli_images *all,
                              struct cli_planned_build *b)
{
    if (b->digest != NULL || b->inputs.obstacle != NULL || !leader_keeps_builds(all)) {
        return;
    }
    const struct cli_base_search search = {b->platform, b->bases,
                                           json_object_get(all->cluster, "images"),
                                           cli_text(b->wish, "path") + 1};
    struct digest hash = b->inputs.hash;
    cli_hash_text(&hash, b->platform);
    for (size_t i = 0; i < b->inputs.bases.count; i++) {
        mu_auto_free char *base = cli_base_identify(s, &search, b->inputs.bases.v[i]);
        if (base == NULL) {
            b->inputs.obstacle = "the digest of a base image cannot be determined";
            return;
        }
        cli_hash_text(&hash, base);
    }
    b->digest = cli_hash_format(&hash);
}

/* ---- running the builder ---- */

/* After an edit during the build, nobody knows which version the image has. */
static void confirm_build_inputs(struct cli_planned_build *b)
{
    struct cli_build_inputs now;
    cli_build_inputs_read(b->order, &now);
    if (now.obstacle != NULL || !digest_equal(&now.hash, &b->inputs.hash)) {
        b->inputs.obstacle = "its files changed during the build";
        free(mu_steal(&b->digest));
    }
    cli_build_inputs_release(&now);
}

static int run_planned_build(struct cli_session *s,
                             struct cli_images *all,
                             struct cli_planned_build *b)
{
    if (b->local != NULL) {
        return CLI_DONE;
    }
    const char *container = cli_text(b->wish, "container");
    mu_auto_free char *marks = mu_xasprintf(
        PLUG_PUSHED_HOST "%s" PLUG_BUILT_SUFFIX "%s%s", cli_text(b->wish, "path"),
        container[0] != '\0' ? "-" : "", container);
    json_auto_t *stages = json_array(), *order = json_deep_copy(b->order);
    if (all->explicit_options != NULL) {
        (void)json_array_extend(json_object_get(order, "options"), all->explicit_options);
    }
    const struct cli_build build = {.order = order,
                                    .platform = b->platform,
                                    .tag = cli_text(b->wish, "tag"),
                                    .marks = marks,
                                    .stages = stages};
    int status = cli_builder_build(s, &build, &b->local);
    if (status != CLI_DONE) {
        cli_old_builds_note_failure(s, marks, stages);
        return status;
    }
    mu_auto_free char *key = json_dumps(b->order, JSON_SORT_KEYS);
    (void)json_object_set_new_nocheck(all->local, key != NULL ? key : marks, b->local);
    (void)json_object_set_new(b->local, "marks", json_string(marks));
    (void)json_object_set(b->local, "stages", stages);
    if (leader_keeps_builds(all) && b->inputs.obstacle == NULL) {
        confirm_build_inputs(b);
    }
    /* A forced build gets its digest only here, because --pull changes the base images.
     */
    find_build_digest(s, all, b);
    if (b->inputs.obstacle != NULL) {
        cli_hint(s, "Note: The next deploy builds %s again, because %s.", build.tag,
                 b->inputs.obstacle);
    }
    all->builds_again |= b->digest == NULL;
    return CLI_DONE;
}

/* Give the engine the image's usual tags. The deploy still uses the stored image. */
static int build_for_engine(struct cli_session *s,
                            struct cli_images *all,
                            struct cli_planned_build *b)
{
    if (b->local != NULL || b->is_in_engine) {
        return CLI_DONE;
    }
    int status = run_planned_build(s, all, b);
    if (status == CLI_DONE) {
        cli_old_builds_replace(s, b->local, json_object_get(all->cluster, "images"));
        (void)json_object_del(b->local, "marks");
    }
    return status;
}

static bool has_base_image(const struct cli_planned_build *b, const char *tag)
{
    mu_auto_free char *wanted = plug_image_plain_name(tag);
    for (size_t i = 0; i < b->inputs.bases.count; i++) {
        mu_auto_free char *base = plug_image_plain_name(b->inputs.bases.v[i]);
        if (strcmp(base, wanted) == 0) {
            return true;
        }
    }
    return false;
}

static bool may_build_on(const struct cli_planned_build *b,
                         const struct cli_planned_build *other)
{
    size_t i;
    const json_t *option;
    json_array_foreach (json_object_get(other->order, "options"), i, option) {
        const char *word = json_string_value(option);
        if (strncmp(word, "--tag=", 6) == 0 && has_base_image(b, word + 6)) {
            return true;
        }
    }
    return b->inputs.obstacle != NULL || has_base_image(b, cli_text(other->wish, "tag"));
}

/* FROM may name the image of an earlier service, whose build was skipped. */
static int provide_base_images(struct cli_session *s,
                               struct cli_images *all,
                               const struct cli_planned_build *b)
{
    for (struct cli_planned_build *other = b->earlier; other != NULL;
         other = other->earlier) {
        int status = may_build_on(b, other) ? build_for_engine(s, all, other) : CLI_DONE;
        if (status != CLI_DONE) {
            return status;
        }
    }
    return CLI_DONE;
}

/* ---- the choice ---- */

/* An outdated tag would give old code to a later FROM or `docker push`. */
static int refresh_engine_tag(struct cli_session *s,
                              struct cli_images *all,
                              struct cli_planned_build *b,
                              const char *chosen_id)
{
    json_auto_t *tagged = cli_builder_find(s, cli_text(b->wish, "tag"));
    b->is_in_engine = cli_is(tagged, "id", chosen_id);
    return tagged != NULL ? build_for_engine(s, all, b) : CLI_DONE;
}

static struct cli_stored_build newest_stored_build(const struct cli_images *all,
                                                   const struct cli_planned_build *b,
                                                   const char *path)
{
    return cli_builds_find_stored(json_object_get(all->cluster, "images"), path + 1,
                                  b->digest);
}

/* Returns false if the builder must run. */
static bool choose_earlier_build(struct cli_session *s,
                                 struct cli_images *all,
                                 struct cli_planned_build *b,
                                 const json_t *wish,
                                 struct cli_build_choice *out)
{
    const char *path = cli_text(wish, "path");
    find_build_digest(s, all, b);
    if (b->digest == NULL) {
        return false;
    }
    const struct cli_stored_build stored = newest_stored_build(all, b, path);
    out->built_ms = stored.built_ms;
    mu_auto_free char *tag = cli_builds_find_explicit(s, path, cli_text(wish, "tag"),
                                                      b->digest, &out->built_ms);
    if (tag == NULL) {
        out->stored = stored.image;
        return stored.image != NULL;
    }
    if (json_object_get(all->local, tag) == NULL) {
        (void)json_object_set_new(all->local, tag, cli_builder_find(s, tag));
    }
    out->local = json_object_get(all->local, tag);
    return out->local != NULL;
}

static int choose_new_build(struct cli_session *s,
                            struct cli_images *all,
                            struct cli_planned_build *b,
                            const json_t *wish,
                            struct cli_build_choice *out)
{
    const char *path = cli_text(wish, "path");
    int status = run_planned_build(s, all, b);
    out->local = b->local;
    if (status != CLI_DONE || b->digest == NULL) {
        return status;
    }
    /* This build must count as the newest, even if another machine's clock is ahead. */
    int64_t last_ms = newest_stored_build(all, b, path).built_ms,
            now_ms = rt_clock_wall_ms();
    out->built_ms = now_ms > last_ms ? now_ms : last_ms + 1;
    if (all->explicit_options == NULL) {
        return CLI_DONE;
    }
    const struct cli_finished_build finished = {.inputs = b->digest,
                                                .tag = cli_text(wish, "tag"),
                                                .built_ms = out->built_ms,
                                                .image = b->local};
    return cli_builds_mark_explicit(s, path, &finished);
}

int cli_builds_choose(struct cli_session *s,
                      struct cli_images *all,
                      const json_t *wish,
                      struct cli_build_choice *out)
{
    struct cli_planned_build *b = find_planned_build(all, wish);
    *out = (struct cli_build_choice){.is_repeated = b != NULL};
    if (b == NULL) {
        b = plan_build(all, wish);
    }
    int status = provide_base_images(s, all, b);
    if (status != CLI_DONE) {
        return status;
    }
    bool is_forced = cli_has(&s->args, CLI_BUILD) || b->inputs.skips_cache ||
                     json_is_true(json_object_get(wish, "alwaysBuilds"));
    if (is_forced || !choose_earlier_build(s, all, b, wish, out)) {
        status = choose_new_build(s, all, b, wish, out);
    } else if (!out->is_repeated) {
        status =
            refresh_engine_tag(s, all, b,
                               out->stored != NULL ? cli_text(out->stored, "image_id")
                                                   : cli_text(out->local, "id"));
    }
    out->inputs = b->digest;
    out->bases = b->bases;
    return status;
}

void cli_builds_release(struct cli_images *all)
{
    while (all->builds != NULL) {
        struct cli_planned_build *b = all->builds;
        all->builds = b->earlier;
        cli_build_inputs_release(&b->inputs);
        json_decref(b->wish);
        json_decref(b->bases);
        free(b->digest);
        free(b);
    }
}
