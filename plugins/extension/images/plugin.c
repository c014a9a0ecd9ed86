/* The extension `images`: pushed images on masters and agents. See README.md. */
#include <muster/kind/extension.h>
#include <muster/store.h>

#include "claims.h"
#include "interfaces/projects.h"
#include "interfaces/pushed_images.h"
#include "keeper.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "logins.h"
#include "needs.h"
#include "platforms.h"
#include "readers.h"
#include "registry.h"
#include "room.h"
#include "routes.h"
#include "unpack.h"

#include "extension_images_openapi.h" /* NOLINT(include): the build makes it */

enum { HURRY_MS = 100, STEP_MS = 2000, TIDY_MS = 60 * 1000, STOP_POLL_MS = 5 };

struct images {
    struct img_env env;
    uint32_t roles;
    struct img_shelf shelf;
    struct img_copies copies;
    struct img_records records;
    struct img_keeper keeper;
    struct img_logins logins;
    struct img_routes routes;
    struct img_registry registry;
    struct img_claims claims;
    struct img_unpacker unpacker;
    struct mu_timer *timer;
    uint64_t tidied_ms;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static const struct mu_flag images_flags[] = {
    {"size", MU_FLAG_BYTES, 0, "20GB", NULL,
     "For masters: the maximum total size of pushed images."},
    {"disk_reserve", MU_FLAG_BYTES, 0, "2GB", NULL,
     "For masters: the disk space in --work_dir that pushed images must leave free."},
    {"keep", MU_FLAG_DURATION, 0, "1days", NULL,
     "For masters: how long an unused pushed image is kept. After the image is removed, "
     "its files stay on disk for the same time again. Agents keep their copies of unused "
     "read-only mounts for this time too, but at most 15 minutes."},
    {0},
};

/* ---- interfaces ---- */

static void hold_image(void *instance, const char *image)
{
    img_registry_hold(&((struct images *)instance)->registry, image);
}

static void release_image(void *instance, const char *image)
{
    img_registry_let_go(&((struct images *)instance)->registry, image);
}

static const char *trouble_of_image(void *instance, const char *image)
{
    return img_registry_trouble(&((struct images *)instance)->registry, image);
}

static const char *copy_for(void *instance, const char *claim, const char *agent_id)
{
    const struct images *m = instance;
    return img_keeper_copy(&m->keeper, claim, img_platform_of(&m->env, agent_id).s);
}

static bool find_copy(void *instance, const char *claim, plug_copy_cb cb, void *arg)
{
    return img_claims_find(&((struct images *)instance)->claims, claim, cb, arg);
}

static void forget_copy(void *instance, const void *arg)
{
    img_claims_forget(&((struct images *)instance)->claims, arg);
}

static bool
ask_need(void *instance, const struct mu_strings *names, plug_need_cb cb, void *arg)
{
    return img_needs_ask(&((struct images *)instance)->env, names, cb, arg);
}

static void *unpack_blobs(void *instance,
                          struct mu_task_info *task,
                          const char *anchor,
                          mu_secrets_cb cb,
                          void *arg)
{
    return img_unpack_begin(&((struct images *)instance)->unpacker, task, anchor, cb,
                            arg);
}

static int refusal_of_image(void *instance,
                            const char *path,
                            const char *image,
                            bool is_dry_run,
                            struct mu_buf *out)
{
    struct images *m = instance;
    bool has_rules = m->records.store.calls != NULL || (m->roles & MU_ROLE_MASTER) == 0;
    /* A name without a digest can only mean a registry of the user's on that port. */
    return has_rules && plug_image_is_pushed(image) && strchr(image, '@') != NULL
               ? img_records_refusal(&m->records, path, image, is_dry_run, out)
               : 0;
}

static const char *only_copy(void *instance, const char *address)
{
    return img_records_only_copy(&((struct images *)instance)->records, address);
}

static bool is_in_group(const char *id, const char *group)
{
    return strncmp(id, group, strlen(group)) == 0 && id[strlen(group)] == '/';
}

static bool knows_users(struct img_records *r)
{
    return img_find_users(r) == 0 && img_records_blindness(r) == NULL;
}

static void
list_of_group(void *instance, const char *group, bool only_own, struct mu_pairs *out)
{
    struct img_records *r = &((struct images *)instance)->records;
    if (only_own && !knows_users(r)) {
        return;
    }
    mu_map_foreach (e, &r->by_name) {
        const struct img_record *record = e->value;
        mu_auto_free char *app_id = plug_format("/%s", record->image.repository);
        bool is_own = record->need != IMG_AWAITED;
        for (size_t i = 0; i < record->users.count; i++) {
            is_own &= is_in_group(record->users.v[i], group);
        }
        if (is_in_group(app_id, group) && !record->is_leaving && (is_own || !only_own)) {
            mu_pairs_add(out, e->key, app_id);
        }
    }
}

static void remove_unused(void *instance, const struct mu_strings *names)
{
    struct img_records *r = &((struct images *)instance)->records;
    size_t count = knows_users(r) ? names->count : 0;
    for (size_t i = 0; i < count; i++) {
        const struct img_record *record = mu_map_get(&r->by_name, names->v[i]);
        if (record != NULL && !record->is_leaving && record->users.count == 0) {
            img_records_remove(r, names->v[i], NULL, NULL);
        }
    }
}

static void each_problem(void *instance, const struct mu_problem_reader *reader)
{
    img_records_problems(&((struct images *)instance)->records, reader);
    img_room_problems(&((struct images *)instance)->records, reader);
    img_keeper_problems(&((struct images *)instance)->keeper, reader);
}

/* ---- life ---- */

static void on_tidy_scan(void *arg, int status, struct mu_slice why)
{
    (void)status, (void)why; /* a push or a copy reports a disk that fails */
    img_records_tidy(&((struct images *)arg)->records);
}

static void on_step(void *arg);

static void step_now(void *arg)
{
    struct images *m = arg;
    const struct mu_host *host = m->env.host;
    uint64_t tidy_ms = m->env.keep_ms / 4 < TIDY_MS ? m->env.keep_ms / 4 : TIDY_MS;
    uint64_t step_ms = tidy_ms < STEP_MS ? tidy_ms : STEP_MS;
    bool has_images =
        m->shelf.files.count + m->copies.wanted.count > 0 || m->records.hold_ms != 0;
    if (m->tidied_ms == 0 ||
        (has_images && host->now_ms(host) - m->tidied_ms >= tidy_ms)) {
        m->tidied_ms = host->now_ms(host);
        img_shelf_scan(&m->shelf, on_tidy_scan, m);
        img_copies_expire(&m->copies);
    }
    img_copies_step(&m->copies);
    bool is_keeping = img_keeper_step(&m->keeper);
    if (img_records_step(&m->records) || is_keeping ||
        (m->copies.leads && !img_copies_are_known(&m->copies))) {
        step_ms = HURRY_MS;
    }
    host->timer_cancel(host, m->timer);
    m->timer = host->timer_start(host, step_ms, on_step, m);
}

static void on_step(void *arg)
{
    ((struct images *)arg)->timer = NULL;
    step_now(arg);
}

static int images_create(const struct mu_host *host,
                         const struct mu_flags *values,
                         void **out_instance,
                         struct mu_error *err)
{
    uint64_t keep_ms = mu_flags_duration_ms(values, "keep");
    if (keep_ms < 1000 || keep_ms > UINT64_C(3650) * 24 * 3600 * 1000) {
        return mu_fail(err, MU_E_INVALID, "--images_keep must be from 1secs to 3650days");
    }
    struct images *m = PLUG_NEW(struct images);
    m->env.host = host;
    m->env.size_bytes = mu_flags_bytes(values, "size");
    m->env.reserve_bytes = mu_flags_bytes(values, "disk_reserve");
    m->env.keep_ms = keep_ms;
    m->copies = (struct img_copies){.env = &m->env, .shelf = &m->shelf};
    m->records = (struct img_records){.env = &m->env, .copies = &m->copies};
    m->keeper.records = &m->records;
    m->logins.env = &m->env;
    m->claims.registry = &m->registry;
    m->routes = (struct img_routes){.env = &m->env,
                                    .records = &m->records,
                                    .shelf = &m->shelf,
                                    .keeper = &m->keeper,
                                    .waits_cb = step_now,
                                    .arg = m};
    m->registry.env = &m->env;
    img_unpacker_init(&m->unpacker, &m->registry);
    mu_list_init(&m->records.changes);
    mu_list_init(&m->registry.pulls);
    mu_list_init(&m->logins.tests);
    mu_list_init(&m->claims.all);
    *out_instance = m;
    return 0;
}

static void images_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct images *m = instance;
    m->roles = roles;
    m->env.core = core;
    m->env.calls = (struct plug_calls){.host = m->env.host, .core = core};
    plug_routes_init(&m->env.routes, m->env.host, core, roles);
    plug_openapi_add(m->env.host, "images", openapi_part);
}

static int images_start(void *instance, struct mu_error *err)
{
    struct images *m = instance;
    if ((m->roles & MU_ROLE_AGENT) != 0) {
        img_trees_start(&m->unpacker.trees);
    }
    if ((m->roles & MU_ROLE_MASTER) == 0) {
        return 0;
    }
    img_shelf_init(&m->shelf, &m->env);
    int rc = img_routes_add(&m->routes, err);
    rc = rc < 0 ? rc : img_copies_serve(&m->copies, err);
    rc = rc < 0 ? rc : img_readers_serve(&m->records, err);
    rc = rc < 0 ? rc : img_needs_serve(&m->records, err);
    rc = rc < 0 ? rc : img_keeper_serve(&m->keeper, err);
    rc = rc < 0 ? rc : img_logins_serve(&m->logins, err);
    rc = rc < 0 ? rc : img_records_open(&m->records, err);
    if (rc == 0) {
        step_now(m);
    }
    return rc;
}

static void on_stop_poll(void *arg)
{
    struct images *m = arg;
    if (m->env.busy == 0) {
        m->stopped_cb(m->stopped_arg);
    } else {
        (void)m->env.host->timer_start(m->env.host, STOP_POLL_MS, on_stop_poll, m);
    }
}

static void images_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct images *m = instance;
    m->env.is_stopping = true;
    m->stopped_cb = stopped_cb;
    m->stopped_arg = arg;
    m->env.host->timer_cancel(m->env.host, mu_steal(&m->timer));
    if ((m->roles & MU_ROLE_MASTER) != 0) {
        plug_routes_stop(&m->env.routes);
        img_logins_stop(&m->logins);
        img_keeper_clear(&m->keeper);
        img_records_close(&m->records);
    }
    img_trees_stop(&m->unpacker.trees);
    img_registry_stop(&m->registry);
    plug_calls_stop(&m->env.calls);
    (void)m->env.host->timer_start(m->env.host, 0, on_stop_poll, m);
}

static void images_destroy(void *instance)
{
    struct images *m = instance;
    img_claims_release(&m->claims);
    img_unpacker_release(&m->unpacker);
    img_registry_release(&m->registry);
    img_copies_release(&m->copies);
    img_shelf_release(&m->shelf);
    plug_routes_release(&m->env.routes);
    free(m);
}

static const struct mu_api_ops images_ops = {sizeof(images_ops), images_attach};
static const struct plug_pushed_calls pushed_calls = {sizeof(pushed_calls),
                                                      hold_image,
                                                      release_image,
                                                      trouble_of_image,
                                                      refusal_of_image,
                                                      only_copy,
                                                      unpack_blobs,
                                                      img_unpack_cancel,
                                                      img_unpack_progress,
                                                      copy_for,
                                                      find_copy,
                                                      forget_copy,
                                                      ask_need};
static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      each_problem};
static const struct plug_group_images_calls group_calls = {sizeof(group_calls),
                                                           list_of_group, remove_unused};
static const struct mu_interface images_offers[] = {
    {PLUG_GROUP_IMAGES_INTERFACE, &group_calls},
    {PLUG_PUSHED_INTERFACE, &pushed_calls},
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {0}};
static const struct mu_need images_needs[] = {{MU_STORE_INTERFACE, MU_ROLE_MASTER}, {0}};

MU_PLUGIN_DEFINE(extension_images) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "images",
    .version = MU_PLUGIN_VERSION,
    .summary = "keeps pushed images on the masters, and serves them on agents",
    .flags = images_flags,
    .ops = &images_ops,
    .create = images_create,
    .start = images_start,
    .stop = images_stop,
    .destroy = images_destroy,
    .interfaces = images_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_AGENT,
    .needs = images_needs,
};
