/* See facts.h. */
#include "cli/translate/facts.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/images/images.h"
#include "cli/images/platforms.h"
#include "cli/images/pulls.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "cli/translate/carried.h"
#include "cli/translate/choice.h"
#include "cli/translate/digests.h"
#include "cli/translate/postponed.h"
#include "containers/compose_labels.h"
#include "containers/images/codec_credentials.h"
#include "containers/images/pins.h"
#include "peers/refusal.h"
#include "system/clock.h"

/* A search asks the first hosts for their copy, and then lets one host pull. If that
 * fails, the image may have been loaded on one of the other hosts. */
enum search_stage { ASK_FIRST, ASK_TO_PULL, ASK_REST, ASKED_ALL };
/* After a failover, the agents need some time to return. */
enum { FIRST_HOSTS = 8, FACTS_PATIENCE_MS = 10 * 1000 };

struct image_search {
    const char *app, *image;
    const char *node; /* NULL: any agent */
    enum search_stage stage;
    int host;
    uint64_t stuck_ms; /* since when no agent answers; 0: one does */
    const json_t *facts;
    const char *why; /* there are no facts */
    bool is_refused; /* `why` is from a pull */
    bool never_pulls;
    bool is_optional; /* the search does not wait for agents */
};

struct image_searches {
    struct cli_status_line line;
    struct cmp_apps *all;
    struct image_search *v;
    size_t count;
};

static bool forbids_pulls(const struct cli_session *s)
{
    const char *policy = cli_pulls_override(s);
    return policy != NULL && strcmp(policy, "never") == 0;
}

static void
note_no_facts(struct cmp_run *r, struct image_search *q, const struct cli_reply *reply)
{
    bool is_past_end = strcmp(reply->refusal.s, PLUG_NO_AGENT) == 0;
    if (!q->is_refused && (q->why == NULL || !is_past_end)) {
        q->why = mu_arena_strdup(&r->arena, cli_text(reply->json, "message"));
        q->is_refused = reply->status == 422;
    }
    q->host++;
    if (is_past_end || reply->status == 422 ||
        (q->stage == ASK_FIRST && q->host == FIRST_HOSTS)) {
        q->stage = q->stage == ASK_FIRST && q->never_pulls ? ASK_REST : q->stage + 1;
        q->host = q->stage == ASK_REST ? FIRST_HOSTS : 0;
    }
}

/* Ask until the search is over or must wait. Returns what cli_wait() expects. */
static int
pursue_search(struct image_searches *w, struct image_search *q, const char **doing)
{
    struct cmp_run *r = w->all->r;
    int status = CLI_DONE;
    while (status == CLI_DONE && q->stage != ASKED_ALL) {
        struct cli_reply reply;
        json_auto_t *body =
            json_pack("{sssssbsiss*}", "app", q->app, "image", q->image, "pull",
                      q->stage == ASK_TO_PULL, "host", q->host, "node", q->node);
        status = cli_ask(w->line.s, "POST", "/muster/image-facts", body, &reply);
        bool is_stuck = (reply.status >= 502 && reply.status <= 504) ||
                        (q->host == 0 && strcmp(reply.refusal.s, PLUG_NO_AGENT) == 0);
        uint64_t now_ms = rt_clock_now_ms();
        q->stuck_ms = !is_stuck ? 0 : q->stuck_ms != 0 ? q->stuck_ms : now_ms;
        if (status != CLI_DONE) {
            /* cli_ask() has printed the error. */
        } else if (reply.status == 202 || (is_stuck && !q->is_optional &&
                                           now_ms - q->stuck_ms < FACTS_PATIENCE_MS)) {
            if (*doing == NULL) {
                *doing = mu_arena_printf(&r->arena, "%s. %s", q->image,
                                         cli_text(reply.json, "message"));
            }
            status = CLI_LOOK_AGAIN;
        } else if (cli_reply_is_good(&reply)) {
            q->facts = reply.json;
            q->stage = ASKED_ALL;
            (void)json_array_append_new(w->all->facts, json_incref(reply.json));
        } else if (reply.status == 400 || reply.status == 401 || reply.status == 403 ||
                   cli_reply_has_no_route(&reply)) {
            q->why = mu_arena_strdup(&r->arena, cli_text(reply.json, "message"));
            q->stage = ASKED_ALL;
        } else {
            note_no_facts(r, q, &reply);
        }
        cli_reply_release(&reply);
    }
    return status;
}

static int look_for_facts(void *arg)
{
    struct image_searches *w = arg;
    const char *doing = NULL;
    bool is_pulling = false;
    for (size_t i = 0; i < w->count; i++) {
        const char *own = NULL;
        int status = pursue_search(w, &w->v[i], &own);
        if (status != CLI_DONE && status != CLI_LOOK_AGAIN) {
            return status;
        }
        if (own != NULL && !is_pulling) {
            doing = own;
            is_pulling = w->v[i].stage == ASK_TO_PULL || w->v[i].stuck_ms != 0;
        }
    }
    /* A look at a host's own copy is too short to be worth a line. */
    if (is_pulling || (doing != NULL && rt_clock_now_ms() - w->line.began_ms > 3000)) {
        mu_auto_free char *text = mu_xasprintf("Waiting for the image %s", doing);
        cli_status_line_show(&w->line, text);
    }
    return doing != NULL ? CLI_LOOK_AGAIN : CLI_DONE;
}

static bool
is_stored_image(const struct cmp_apps *all, const struct cmp_app *a, const char *image)
{
    const json_t *app = cli_find(all->cluster->apps, "id", a->id);
    return cli_is(json_object_get(json_object_get(app, "container"), "docker"), "image",
                  image);
}

static bool may_stop(const struct cli_session *s, enum cli_option guard)
{
    return s->mode == CLI_MODE_DEPLOY && !cli_skips_guard(&s->args, guard);
}

/* An engine pulls an image that has only one platform, even if it cannot run it. One that
 * fits some hosts may have versions for the others, so that is no finding. */
static void report_misfits(struct cli_session *s,
                           struct cmp_apps *all,
                           struct image_search *const *of_app)
{
    json_auto_t *listing = NULL;
    bool has_asked = false;
    for (size_t i = 0; i < all->count; i++) {
        const char *platform =
            of_app[i] != NULL ? cli_text(of_app[i]->facts, "platform") : "";
        if (platform[0] == '\0') {
            continue;
        }
        if (!has_asked) {
            listing = cli_peek_json(s, "/muster/images");
            has_asked = true;
        }
        if (cli_platform_fit(listing, platform) != CLI_FITS_NONE) {
            continue;
        }
        const char *image = cmp_image_name(&all->v[i]);
        mu_auto_free char *text = cli_platform_explain(listing, image, platform);
        bool stops =
            may_stop(s, GUARD_PLATFORM) && !is_stored_image(all, &all->v[i], image);
        (stops ? cmp_error
               : cmp_warn)(all->r, all->v[i].service, "%s%s", text,
                           stops ? " Name another image, or add --allow-other-platform "
                                   "if the hosts emulate that architecture."
                                 : "");
    }
}

static void report_unknown_image(struct cli_session *s,
                                 struct cmp_apps *all,
                                 const struct cmp_app *a,
                                 const struct image_search *q)
{
    const json_t *app = cli_find(all->cluster->apps, "id", a->id);
    /* A database could begin to write outside a persistent volume. The search cannot use
     * a pullConfig, so such a service would never pass. */
    bool has_login = cmp_get(a->service, "x-muster.container.docker.pullConfig") != NULL;
    bool stops = may_stop(s, GUARD_UNKNOWN_IMAGE) &&
                 !is_stored_image(all, a, cmp_image_name(a)) && !has_login;
    (stops ? cmp_error : cmp_warn)(
        all->r, a->service,
        "No host can tell the volumes, ports and check of '%s'. %s %s%s", q->image,
        q->why,
        stops         ? "Fix that, or add --allow-unknown-image to go on without them."
        : app != NULL ? "The service keeps those that it has."
                      : "Only those in the file count.",
        has_login ? " This search does not use 'pullConfig'. Name the image's volumes in "
                    "'volumes', or first pull it on one host."
                  : "");
    if (stops && forbids_pulls(s)) {
        cmp_error(all->r, NULL, "To let a host pull the image, leave out --pull never.");
    } else if (stops && q->is_refused) {
        cmp_error(all->r, NULL,
                  "If the image is private, run 'docker login', and deploy with "
                  "--with-registry-auth.");
    }
}

/* If a project's credentials have expired, the agent runs a job from the image of a
 * service with the same name. The hosts may have that image only under its digest. */
static void search_image_of_service(struct cmp_choice *c,
                                    struct cmp_apps *all,
                                    struct image_search *q)
{
    mu_auto_free char *secret = plug_registry_secret(all->group, q->image);
    if (!q->is_refused || json_object_get(all->cluster->secret_names, secret) == NULL) {
        return;
    }
    for (size_t i = 0; i < all->count && q->facts == NULL && c->status == CLI_DONE; i++) {
        if (!is_stored_image(all, &all->v[i], q->image)) {
            continue;
        }
        json_auto_t *images = cli_pulls_current_images(c->s, all->v[i].id), *facts = NULL;
        const struct plug_image pin = {.name = q->image,
                                       .digest = json_string_value(json_object_get(
                                           json_array_get(images, 0), "digest"))};
        mu_auto_free char *image = plug_image_task_name(&pin);
        c->status = cmp_ask_facts(c->s, q->app, image, &facts);
        if (json_object_get(facts, "unknown") == NULL) {
            (void)json_array_append(all->facts, facts);
            q->facts = facts;
        }
    }
}

/* Returns true if the service gets an image of this machine instead of the named one. */
static bool adopt_local_image(struct cmp_choice *c,
                              struct cmp_apps *all,
                              struct cmp_app *a,
                              const struct image_search *q)
{
    const struct cmp_app *owner = a->original != NULL ? a->original : a;
    const struct cli_found_image found = {
        .facts = q->facts,
        .is_refused = q->is_refused || (q->facts == NULL && forbids_pulls(c->s))};
    json_auto_t *wish = json_pack("{s:s++, s:b, s:s}", "path", all->group, "/",
                                  owner->name, "isJob", owner->is_job, "local", q->image);
    json_auto_t *image = NULL;
    /* The copy on this machine may be older than the deployed image. */
    bool must_pull = cmp_has_pull_policy(c->s, a, "always") &&
                     !cli_skips_guard(&c->s->args, GUARD_PULL);
    if (c->images != NULL && c->status == CLI_DONE && !must_pull) {
        c->status = cli_images_adopt(c->s, c->images, wish, &found, &image);
    }
    if (image != NULL) {
        (void)json_object_set(a->docker, "image", json_object_get(image, "name"));
        a->image_facts = json_object_get(image, "facts"); /* c->images owns them */
    }
    return image != NULL;
}

static int search_one_image(struct cli_session *s, struct image_search q, json_t **out)
{
    struct cmp_run r = {0};
    struct cmp_apps all = {.r = &r, .facts = json_array()};
    struct image_searches w = {.all = &all, .v = &q, .count = 1};
    cli_status_line_begin(&w.line, s, "The search for the image");
    int status = cli_wait(&w.line, look_for_facts, &w);
    cli_status_line_clear(&w.line);
    cli_status_line_release(&w.line);
    *out = q.facts != NULL ? json_deep_copy(q.facts)
                           : json_pack("{sssb}", "unknown", q.why != NULL ? q.why : "",
                                       "refused", q.is_refused);
    json_decref(all.facts);
    mu_arena_release(&r.arena);
    return status;
}

/* Returns "" unless the image may have been built or loaded on the host. containerd's
 * store gives such an image its ID as a digest. */
static const char *local_image_id(const struct cmp_app *a, const struct image_search *q)
{
    const char *id = cli_text(q->facts, "id"), *digest = cmp_digests_find(a, q->facts);
    bool is_local =
        strchr(q->image, '@') == NULL && (digest == NULL || strcmp(digest, id) == 0);
    return is_local ? id : "";
}

/* Each host may have its own build, so the one that runs the service decides. Returns ""
 * if it does not respond. */
static const char *confirm_image_id(struct cmp_choice *c,
                                    struct cmp_apps *all,
                                    const struct cmp_app *a,
                                    const struct image_search *q)
{
    const json_t *app = cli_find(all->cluster->apps, "id", a->id);
    const char *node =
        cli_text(json_array_get(json_object_get(app, "tasks"), 0), "slaveId");
    if (node[0] == '\0') {
        return cli_text(q->facts, "id");
    }
    json_auto_t *facts = NULL;
    const struct image_search own = {.app = q->app,
                                     .image = q->image,
                                     .node = node,
                                     .never_pulls = true,
                                     .is_optional = true};
    c->status = search_one_image(c->s, own, &facts);
    return mu_arena_strdup(&all->r->arena, cli_text(facts, "id"));
}

/* An image without a digest cannot be pinned. Its ID in a label makes a rebuild a change
 * of the service. */
static void label_image_id(struct cmp_choice *c,
                           struct cmp_apps *all,
                           struct cmp_app *a,
                           const struct image_search *q)
{
    bool has_new_name = !is_stored_image(all, a, cmp_image_name(a));
    const json_t *labels = json_object_get(cmp_stored(all, a), "labels");
    const char *id = has_new_name ? "" : cli_text(labels, PLUG_LABEL_IMAGE_ID);
    const char *found = local_image_id(a, q);
    if (id[0] == '\0') {
        id = found[0] != '\0' && cmp_rides_along(all, a, has_new_name) ? found : "";
    } else if (found[0] != '\0' && strcmp(found, id) != 0 && !cmp_is_withheld(all, a)) {
        found = confirm_image_id(c, all, a, q);
        if (found[0] != '\0' && strcmp(found, id) != 0) {
            id = found;
            (void)json_array_append_new(all->out->corrections,
                                        json_pack("{s:s, s:s++}", "id", a->id, "text",
                                                  "The host has another image '",
                                                  q->image, "'."));
        }
    }
    if (id[0] != '\0') {
        cmp_json_set(json_object_get(a->json, "labels"), PLUG_LABEL_IMAGE_ID,
                     json_string(id));
    }
}

static void take_search_result(struct cmp_choice *c,
                               struct cmp_apps *all,
                               struct cmp_app *a,
                               struct image_search *q)
{
    if (a->is_job) {
        search_image_of_service(c, all, q);
    }
    if (adopt_local_image(c, all, a, q)) {
        return;
    }
    cmp_digests_adopt(all, a, q->facts);
    if (!a->is_job) {
        label_image_id(c, all, a, q);
    }
    if (!all->is_private) {
        a->bridge_facts = q->facts;
    } else if (q->facts != NULL) {
        a->image_facts = q->facts;
    } else {
        report_unknown_image(c->s, all, a, q);
    }
}

void cmp_read_facts(void *arg, struct cmp_apps *all)
{
    struct cmp_choice *c = arg;
    struct image_searches w = {
        .all = all, .v = mu_arena_calloc(&all->r->arena, all->count, sizeof(*w.v))};
    struct image_search *of_app[CMP_SERVICES_MAX] = {0};
    if (c->status != CLI_DONE || cmp_has_failed(all->r)) {
        return;
    }
    json_auto_t *digests = cmp_digests_choose(c, all);
    if (c->status != CLI_DONE) {
        return;
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *a = &all->v[i];
        /* A host may have another image under the tag than the service will run. */
        const struct plug_image pin = {
            .name = cmp_image_name(a),
            .digest = json_string_value(json_object_get(digests, a->id))};
        mu_auto_free char *image = plug_image_task_name(&pin);
        if (a->is_left_out || a->image_facts != NULL || image[0] == '\0') {
            continue;
        }
        struct image_search *q = w.v;
        while (q < w.v + w.count && strcmp(q->image, image) != 0) {
            q++;
        }
        if (q == w.v + w.count) {
            /* The id of a job has dots, but the group of an image is a path. */
            w.v[w.count++] = (struct image_search){
                .app = mu_arena_printf(&all->r->arena, "%s/%s", all->group, a->name),
                .image = mu_arena_strdup(&all->r->arena, image),
                .is_optional = !all->is_private,
                .never_pulls = forbids_pulls(c->s) ||
                               (!all->is_private && c->s->mode != CLI_MODE_DEPLOY)};
        }
        of_app[i] = q;
    }
    cli_status_line_begin(&w.line, c->s, "The search for the images");
    c->status = cli_wait(&w.line, look_for_facts, &w);
    cli_status_line_clear(&w.line);
    cli_status_line_release(&w.line);
    for (size_t i = 0; i < all->count && c->status == CLI_DONE; i++) {
        if (of_app[i] != NULL) {
            take_search_result(c, all, &all->v[i], of_app[i]);
        }
    }
    if (c->status == CLI_DONE && all->is_private) {
        report_misfits(c->s, all, of_app);
    }
}

int cmp_ask_facts(struct cli_session *s, const char *app, const char *image, json_t **out)
{
    return search_one_image(s, (struct image_search){.app = app, .image = image}, out);
}

/* Compose's specification, "Using build and image": pull, and build if that fails. */
bool cmp_needs_build(void *arg, const json_t *wish)
{
    struct cmp_choice *c = arg;
    const char *image = cli_text(wish, "otherwise");
    mu_auto_free char *stored = NULL;
    json_auto_t *facts = NULL;
    if (c->status != CLI_DONE) {
        return false;
    }
    c->status = cli_images_stored(c->s, wish, &stored);
    bool prefers_build = false;
    if (c->status == CLI_DONE) {
        c->status =
            cli_images_prefers_build(c->s, c->images, wish, stored, &prefers_build);
    }
    if (prefers_build) {
        return true;
    }
    /* An outage of the registry must not replace what runs with this machine's files. */
    if (c->status != CLI_DONE || strcmp(stored, image) == 0) {
        return false;
    }
    const struct image_search q = {.app = cli_text(wish, "path"),
                                   .image = image,
                                   .never_pulls =
                                       forbids_pulls(c->s) ||
                                       json_is_true(json_object_get(wish, "neverPull"))};
    c->status = search_one_image(c->s, q, &facts);
    if (json_object_get(facts, "unknown") == NULL) {
        /* A host that has built the image has its name, but no other host can pull it. */
        return json_is_true(json_object_get(facts, "built"));
    }
    if (q.never_pulls || plug_image_is_pushed(stored)) {
        return true;
    }
    bool is_refused = json_is_true(json_object_get(facts, "refused"));
    if (is_refused) {
        cli_hint(c->s, "No host can pull %s, so it is built here. %s", image,
                 cli_text(facts, "unknown"));
    }
    return is_refused;
}
