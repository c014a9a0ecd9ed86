/* See builds.h. */
#include "cli/images/builds.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/builder.h"
#include "cli/images/old_builds.h"
#include "cli/images/reuse/bases.h"
#include "cli/images/reuse/dependents.h"
#include "cli/images/reuse/hash.h"
#include "cli/images/reuse/history.h"
#include "cli/images/reuse/inputs.h"
#include "cli/images/reuse/kept_bases.h"
#include "cli/images/reuse/pinned_order.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "containers/images/built.h"
#include "system/clock.h"

/* All wishes with the same order share one. */
struct cli_planned_build {
    struct cli_planned_build *earlier;
    json_t *wish; /* the first one */
    const json_t *order;
    char *platform;
    struct cli_build_inputs inputs;
    json_t *seen, *hashed; /* see reuse/bases.h */
    /* identify_bases() sets the next four, because each wish may keep other bases. */
    char *digest;  /* of `inputs`, the platform and the base images; NULL: unknown */
    json_t *bases; /* see struct cli_build_choice */
    json_t *pins;  /* the bases whose digests the builder must be told */
    bool needs_registry; /* the engine lacks a base */
    json_t *local;       /* in all->local; NULL: the builder has not run */
    json_t *built_on;    /* `bases` of that run */
    json_t *told;        /* the keys are the printed notes about bases */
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
    *b = (struct cli_planned_build){.earlier = all->builds,
                                    .wish = json_deep_copy(wish),
                                    .seen = json_object(),
                                    .hashed = json_object(),
                                    .told = json_object()};
    b->order = json_object_get(b->wish, "build");
    const json_t *platform = json_object_get(b->order, "platform");
    if (platform == NULL) {
        platform = json_array_get(json_object_get(all->cluster, "platforms"), 0);
    }
    /* A command that has waited reads the list of platforms again. */
    b->platform =
        mu_xstrdup(json_is_string(platform) ? json_string_value(platform) : "linux");
    if (leader_keeps_builds(all)) {
        cli_build_inputs_read(b->order, &b->inputs);
    }
    all->builds = b;
    return b;
}

static struct cli_base_search search_for_bases(const struct cli_images *all,
                                               const struct cli_planned_build *b)
{
    return (struct cli_base_search){b->platform, b->seen, b->hashed,
                                    json_object_get(all->cluster, "images"),
                                    cli_text(b->wish, "path") + 1};
}

/* The digests of the bases follow. */
static struct digest hash_without_bases(const struct cli_planned_build *b)
{
    struct digest hash = b->inputs.hash;
    cli_hash_text(&hash, b->platform);
    return hash;
}

/* `pins` may be NULL. Returns the name of a base that cannot be found, or NULL. */
static const char *identify_bases(struct cli_session *s,
                                  const struct cli_images *all,
                                  struct cli_planned_build *b,
                                  const json_t *pins,
                                  enum cli_base_source source)
{
    const struct cli_base_search search = search_for_bases(all, b);
    const char *missing = NULL;
    json_t *of_registry = json_object(), *local = json_object();
    free(mu_steal(&b->digest));
    json_decref(b->bases);
    json_decref(b->pins);
    b->bases = json_pack("{sOsoso}", "bases", b->hashed, CLI_REGISTRY_BASES, of_registry,
                         CLI_LOCAL_BASES, local);
    b->pins = json_object();
    b->needs_registry = false;
    if (b->inputs.recipe == NULL) {
        return NULL;
    }
    struct digest hash = hash_without_bases(b);
    for (size_t i = 0; i < b->inputs.bases.count; i++) {
        const char *name = b->inputs.bases.v[i];
        const char *pin = json_string_value(json_object_get(pins, name));
        const struct cli_base base = cli_base_identify(s, &search, name, pin, source);
        b->needs_registry |= !base.is_in_engine;
        if (base.digest == NULL) {
            missing = name;
            continue;
        }
        cli_hash_text(&hash, base.digest);
        if (strchr(name, '@') == NULL) {
            (void)json_object_set_new(base.is_local ? local : of_registry, name,
                                      json_string(base.digest));
        }
        if (base.digest == pin && !base.is_in_engine) {
            (void)json_object_set_new(b->pins, name, json_string(pin));
        }
    }
    if (missing == NULL && b->inputs.obstacle == NULL) {
        b->digest = cli_hash_format(&hash);
    }
    return missing;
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

static int run_builder_with_pins(struct cli_session *s,
                                 struct cli_planned_build *b,
                                 json_t *order,
                                 const struct cli_build *build)
{
    char *folder;
    int rc = cli_order_pin(order, &b->inputs, b->pins, &folder);
    if (rc < 0) {
        cli_error(s, "Cannot copy the Dockerfile of %s to /tmp: %s.", build->tag,
                  mu_strerror(rc));
    }
    int status = rc < 0 ? CLI_FAILED : cli_builder_build(s, build, &b->local);
    cli_order_unpin(folder);
    if (status != CLI_DONE && json_object_size(b->pins) > 0) {
        cli_hint(s,
                 "%s keeps the digests of its base images. If a registry has deleted "
                 "one, update them with 'muster compose pull'.",
                 build->tag);
    }
    return status;
}

static int run_planned_build(struct cli_session *s,
                             struct cli_images *all,
                             struct cli_planned_build *b)
{
    if (b->local != NULL && json_equal(b->built_on, b->bases)) {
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
                                    .path = cli_text(b->wish, "path"),
                                    .tag = cli_text(b->wish, "tag"),
                                    .marks = marks,
                                    .stages = stages};
    int status = run_builder_with_pins(s, b, order, &build);
    if (status != CLI_DONE) {
        cli_old_builds_note_failure(s, marks, stages);
        return status;
    }
    mu_auto_free char *key = mu_xasprintf("build %zu", json_object_size(all->local));
    (void)json_object_set_new(all->local, key, b->local);
    json_decref(b->built_on);
    b->built_on = json_incref(b->bases);
    (void)json_object_set_new(b->local, "marks", json_string(marks));
    (void)json_object_set(b->local, "stages", stages);
    (void)json_object_set(b->local, "is_preview", json_object_get(b->wish, "isPreview"));
    if (leader_keeps_builds(all) && b->inputs.obstacle == NULL) {
        confirm_build_inputs(b);
    }
    if (leader_keeps_builds(all) && b->digest == NULL) {
        cli_hint(s, "Note: The next deploy builds %s again, because %s.", build.tag,
                 b->inputs.obstacle != NULL
                     ? b->inputs.obstacle
                     : "the digest of a base image cannot be determined");
    }
    all->builds_again |= b->digest == NULL;
    return CLI_DONE;
}

void cli_builds_mark(struct cli_session *s, struct cli_images *all, json_t *local)
{
    if (json_object_get(local, "marks") == NULL) {
        return;
    }
    if (cli_old_builds_mark(s, local)) {
        all->s = s;
        all->replacing = all->replacing != NULL ? all->replacing : json_array();
        (void)json_array_append_new(all->replacing, json_copy(local));
    }
    (void)json_object_del(local, "marks");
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
        cli_builds_mark(s, all, b->local);
    }
    return status;
}

static bool may_build_on(const struct cli_planned_build *b,
                         const struct cli_planned_build *other)
{
    return b->inputs.obstacle != NULL ||
           cli_dependents_use(&b->inputs.bases, other->wish);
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

/* Whether a build of this CLI has given the engine's image this name. */
static bool has_name_mark(const json_t *image, const char *name)
{
    size_t i;
    const json_t *tag;
    mu_auto_free char *mark = plug_mark_of_name(name);
    json_array_foreach (json_object_get(image, "tags"), i, tag) {
        const char *text = json_string_value(tag);
        if (text != NULL && plug_image_is_mark(text) && strstr(text, mark) != NULL) {
            return true;
        }
    }
    return false;
}

/* An outdated tag would give old code to a later FROM or `docker push`. */
static int refresh_engine_tag(struct cli_session *s,
                              struct cli_images *all,
                              struct cli_planned_build *b,
                              const char *chosen_id)
{
    json_auto_t *tagged = cli_builder_find(s, cli_text(b->wish, "tag"));
    b->is_in_engine = cli_is(tagged, "id", chosen_id);
    if (tagged == NULL || b->is_in_engine || b->local != NULL) {
        return CLI_DONE;
    }
    if (!b->needs_registry) {
        return build_for_engine(s, all, b);
    }
    /* This deploy must not depend on a registry. The mark keeps the image itself. */
    if (has_name_mark(tagged, cli_text(b->wish, "tag"))) {
        free(cli_builder_try(s, "Removing a tag",
                             json_pack("[sss]", "rmi", "--", cli_text(b->wish, "tag"))));
    }
    return CLI_DONE;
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
    out->stored = out->local = NULL;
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

/* What the cluster knows about the bases of one wish. */
struct base_history {
    const json_t *current; /* the row of the service's present image, or NULL */
    json_t *pulled;
    json_t *kept; /* it includes `pulled` */
    bool has_data;
    const char *unknown; /* a base whose digest in `current` nobody knows, or NULL */
};

/* The record of a stored image may name no bases. That matters to a service with data. */
static void find_unknown_base(struct cli_session *s,
                              const struct cli_images *all,
                              const struct cli_planned_build *b,
                              struct base_history *h)
{
    if (!h->has_data || h->current == NULL ||
        cli_bases_of(h->current, CLI_REGISTRY_BASES) != NULL) {
        return;
    }
    const struct cli_base_search search = search_for_bases(all, b);
    for (size_t i = 0; i < b->inputs.bases.count; i++) {
        const char *name = b->inputs.bases.v[i];
        const struct cli_base base =
            cli_base_identify(s, &search, name, NULL, CLI_BASE_OF_BUILDER);
        if (strchr(name, '@') == NULL && (!base.is_local || base.is_doubtful)) {
            h->unknown = name;
        }
    }
}

/* Look for a build of the same files on the kept bases. That needs no registry. */
static bool choose_kept_build(struct cli_session *s,
                              struct cli_images *all,
                              struct cli_planned_build *b,
                              const json_t *wish,
                              const struct base_history *h,
                              struct cli_build_choice *out)
{
    /* `compose build` records no bases, and may have taken newer ones. */
    if (json_object_size(h->kept) > 0 &&
        cli_builds_awaits_deploy(s, json_object_get(all->cluster, "images"),
                                 cli_text(wish, "path"), cli_text(wish, "tag"))) {
        (void)identify_bases(s, all, b, NULL, CLI_BASE_OF_BUILDER);
        if (choose_earlier_build(s, all, b, wish, out) && out->local != NULL) {
            return true;
        }
    }
    (void)identify_bases(s, all, b, h->kept, CLI_BASE_OF_BUILDER);
    return choose_earlier_build(s, all, b, wish, out);
}

/* Takes `text`. A command may translate its files twice. */
static void tell_of_base(struct cli_session *s, struct cli_planned_build *b, char *text)
{
    if (json_object_get(b->told, text) == NULL) {
        (void)json_object_set_new_nocheck(b->told, text, json_true());
        cli_hint(s, "%s", text);
    }
    free(text);
}

static void name_changed_bases(struct cli_session *s,
                               struct cli_planned_build *b,
                               const char *path,
                               const struct base_history *h)
{
    for (size_t i = 0; i < b->inputs.bases.count; i++) {
        const char *name = b->inputs.bases.v[i];
        const char *before = cli_bases_digest(json_object_get(h->current, "build"), name);
        const char *after = cli_bases_digest(b->bases, name);
        if (before[0] != '\0' && after[0] != '\0' && strcmp(before, after) != 0) {
            tell_of_base(
                s, b,
                mu_xasprintf("The base image %s of %s changes from %.19s to %.19s.", name,
                             cli_service_name(s, path), before, after));
        }
    }
}

/* `is_asked`: the user has demanded or made this build. */
static int check_unknown_base(struct cli_session *s,
                              struct cli_planned_build *b,
                              const char *path,
                              const char *name,
                              bool is_asked)
{
    if (is_asked || cli_has(&s->args, CLI_FORCE) || s->mode == CLI_MODE_COMPARE) {
        tell_of_base(s, b,
                     mu_xasprintf("Warning: The base image %s of %s may change, because "
                                  "its deployed image has no record of it.",
                                  name, cli_service_name(s, path)));
        return CLI_DONE;
    }
    cli_error(s,
              "The base image %s of %s may change, because its deployed image has no "
              "record of it. Another version may convert or refuse the service's data.",
              name, cli_service_name(s, path));
    cli_hint(s,
             "Add --no-build to keep the deployed images, or --pull always to take the "
             "newest base. --build and --force take this machine's version.");
    return CLI_FAILED;
}

static bool has_pull_option(const json_t *options)
{
    size_t i;
    const json_t *option;
    json_array_foreach (options, i, option) {
        if (strcmp(json_string_value(option), CLI_PULL_OPTION) == 0) {
            return true;
        }
    }
    return false;
}

static int choose_build_and_bases(struct cli_session *s,
                                  struct cli_images *all,
                                  struct cli_planned_build *b,
                                  const json_t *wish,
                                  struct base_history *h,
                                  bool pulls,
                                  struct cli_build_choice *out)
{
    bool is_forced = cli_has(&s->args, CLI_BUILD) || b->inputs.skips_cache ||
                     json_is_true(json_object_get(wish, "alwaysBuilds"));
    bool builder_pulls = b->inputs.pulls || has_pull_option(all->explicit_options);
    if (!pulls && !builder_pulls) {
        find_unknown_base(s, all, b, h);
    }
    bool is_reused = !is_forced && !pulls && choose_kept_build(s, all, b, wish, h, out);
    bool is_asked = is_forced || all->explicit_options != NULL || out->local != NULL;
    bool stays =
        is_reused && cli_is(out->stored, "image_id", cli_text(h->current, "image_id"));
    if (h->unknown != NULL && !stays &&
        check_unknown_base(s, b, cli_text(wish, "path"), h->unknown, is_asked) !=
            CLI_DONE) {
        return CLI_FAILED;
    }
    if (!is_reused) {
        /* A newer program may convert the data, and no rollback undoes that. */
        const char *missing = identify_bases(
            s, all, b, h->has_data ? h->kept : h->pulled,
            pulls || builder_pulls ? CLI_BASE_PULLED : CLI_BASE_OF_BUILDER);
        if (missing != NULL && pulls && json_object_get(h->kept, missing) != NULL) {
            cli_error(s,
                      "Cannot pull %s, the base image of %s. 'docker pull %s' shows why.",
                      missing, cli_text(wish, "path"), missing);
            return CLI_FAILED;
        }
        is_reused = !is_forced && choose_earlier_build(s, all, b, wish, out);
    }
    if (!is_reused) {
        out->stored = NULL;
        return choose_new_build(s, all, b, wish, out);
    }
    const char *id = out->stored != NULL ? cli_text(out->stored, "image_id")
                                         : cli_text(out->local, "id");
    return out->is_repeated ? CLI_DONE : refresh_engine_tag(s, all, b, id);
}

static bool declares_volumes(const json_t *row)
{
    const json_t *facts = json_object_get(json_object_get(row, "build"), "facts");
    return json_array_size(json_object_get(facts, "volumes")) > 0;
}

static bool has_dependent_with_data(const json_t *images, const json_t *wish)
{
    bool is_certain;
    const char *path;
    const json_t *has_data;
    json_object_foreach (json_object_get(wish, "dependents"), path, has_data) {
        if (json_is_true(has_data) ||
            declares_volumes(cli_bases_guess_current(images, path + 1, &is_certain))) {
            return true;
        }
    }
    return false;
}

int cli_builds_choose(struct cli_session *s,
                      struct cli_images *all,
                      const json_t *wish,
                      const json_t *deployed,
                      bool pulls,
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
    const json_t *images = json_object_get(all->cluster, "images");
    json_auto_t *pulled = json_object(), *kept = json_object();
    struct base_history h = {.pulled = pulled,
                             .kept = kept,
                             .has_data = json_is_true(json_object_get(wish, "hasData")) ||
                                         has_dependent_with_data(images, wish)};
    if (json_is_object(json_array_get(deployed, 0))) {
        h.current = json_array_get(deployed, 0);
    }
    cli_bases_add_pulled(images, h.current, pulled);
    size_t i;
    const json_t *row;
    json_array_foreach (deployed, i, row) {
        h.has_data |= declares_volumes(row);
        /* A sharer's digests are only for a service that has none yet. */
        if (i == 0 || h.current == NULL) {
            cli_bases_add_pulled(images, row, kept);
            cli_bases_add_kept(images, row, kept);
        }
    }
    status = choose_build_and_bases(s, all, b, wish, &h, pulls, out);
    if (status == CLI_DONE) {
        name_changed_bases(s, b, cli_text(wish, "path"), &h);
    }
    /* Services with the same build share one run of the builder, which has set only the
     * first one's name. A push of another `image` would send an older build. */
    if (status == CLI_DONE && out->local != NULL && out->local == b->local &&
        json_object_get(wish, "otherwise") != NULL &&
        !cli_is(b->wish, "tag", cli_text(wish, "tag"))) {
        mu_auto_free char *marks =
            mu_xasprintf(PLUG_PUSHED_HOST "%s" PLUG_BUILT_SUFFIX, cli_text(wish, "path"));
        status =
            cli_builder_tag(s, cli_text(out->local, "id"), cli_text(wish, "tag"), marks);
    }
    out->inputs = b->digest;
    out->bases = b->bases;
    return status;
}

void cli_builds_release(struct cli_images *all)
{
    size_t i;
    const json_t *built, *pushed = json_object_get(all->cluster, "images");
    json_array_foreach (all->replacing, i, built) {
        /* Without the masters' list, every build would seem unused. */
        if (pushed == NULL || all->s->interrupt.caught != 0) {
            break;
        }
        cli_old_builds_remove(all->s, built, pushed);
        if (json_is_true(json_object_get(built, "is_preview"))) {
            cli_old_builds_sweep_previews(all->s, built, pushed);
        }
    }
    json_decref(mu_steal(&all->replacing));
    while (all->builds != NULL) {
        struct cli_planned_build *b = all->builds;
        all->builds = b->earlier;
        cli_build_inputs_release(&b->inputs);
        json_decref(b->wish);
        json_decref(b->seen);
        json_decref(b->hashed);
        json_decref(b->bases);
        json_decref(b->pins);
        json_decref(b->built_on);
        json_decref(b->told);
        free(b->digest);
        free(b->platform);
        free(b);
    }
}
