/* Reads the labels and Muster's own parameters of a task into its conduct. They are the
 * form in which masters of all releases send these facts, and in which journals store
 * them. No containerizer reads that form. Pure.
 *
 * The parameter `hook` begins a hook, and says when it runs. The parameters hook-arg,
 * hook-env, hook-user, hook-workdir and hook-privileged behind it describe its program.
 */
#include "conduct.h"

#include <muster/network.h>

#include "apps/app_of_task.h"
#include "apps/compose_service.h"
#include "containers/compose_labels.h"
#include "containers/images/ids.h"
#include "containers/may_finish.h"
#include "containers/output_limit.h"
#include "containers/partners.h"
#include "containers/required_mounts.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "params.h"
#include "text.h"
#include "values.h"

#define HOOK_PARTS " hook-arg hook-env hook-user hook-workdir hook-privileged "

static const char *const join_keys[MU_NAMESPACE_COUNT] = {" join-network ", " join-pid ",
                                                          " join-ipc "};
static const char *const share_keys[MU_NAMESPACE_COUNT] = {" share-network ",
                                                           " share-pid ", " share-ipc "};

static const char *value_of(const struct mu_pair *p)
{
    return p->value != NULL ? p->value : "";
}

/* ---- hooks ---- */

static void add_hook_part(struct mu_hook *hook, const struct mu_pair *p)
{
    if (plug_option_is_in(" hook-arg ", p->key)) {
        mu_strings_add(&hook->args, value_of(p));
    } else if (plug_option_is_in(" hook-env ", p->key)) {
        mu_strings_add(&hook->env, value_of(p));
    } else if (plug_option_is_in(" hook-user ", p->key)) {
        mu_text_set(&hook->user, value_of(p));
    } else if (plug_option_is_in(" hook-workdir ", p->key)) {
        mu_text_set(&hook->workdir, value_of(p));
    } else {
        hook->is_privileged = true;
    }
}

/* Returns the end of a sentence about the parameter, or NULL if it is valid. */
static const char *read_hook_parameter(const struct mu_pair *p,
                                       struct mu_container_conduct *c)
{
    const char *value = value_of(p);
    int64_t seconds = 0;
    if (plug_option_is_in(" hook ", p->key)) {
        bool is_start = dkr_equal(value, "post-start");
        if (!is_start && !dkr_equal(value, "pre-stop")) {
            return "must be post-start or pre-stop";
        }
        c->hooks = plug_grow(c->hooks, c->hook_count, &c->hook_cap, sizeof(*c->hooks));
        c->hooks[c->hook_count++] =
            (struct mu_hook){.moment = is_start ? MU_POST_START : MU_PRE_STOP};
    } else if (plug_option_is_in(HOOK_PARTS, p->key)) {
        if (c->hook_count == 0) {
            return "needs a 'hook' before it";
        }
        if (plug_option_is_in(" hook-privileged ", p->key) && !dkr_equal(value, "true")) {
            return "must be true, or absent";
        }
        add_hook_part(&c->hooks[c->hook_count - 1], p);
    } else if (plug_option_is_in(" hook-kill-after ", p->key) &&
               !c->kill_after_ms.is_given) {
        if (dkr_parse_int(value, &seconds, NULL) < 0 || seconds < 0 ||
            seconds > INT32_MAX) {
            return "must be a number of seconds";
        }
        c->kill_after_ms = dkr_number_of(seconds * 1000);
    }
    return NULL;
}

static void release_hooks(struct mu_container_conduct *c)
{
    for (size_t i = 0; i < c->hook_count; i++) {
        mu_strings_release(&c->hooks[i].args);
        mu_strings_release(&c->hooks[i].env);
        free(c->hooks[i].user);
        free(c->hooks[i].workdir);
    }
    free(mu_steal(&c->hooks));
    c->hook_count = c->hook_cap = 0;
}

/* After an error, the conduct has no hooks. */
static int read_hooks(const struct mu_pairs *parameters,
                      struct mu_container_conduct *c,
                      struct mu_error *err)
{
    const char *key = NULL, *fault = NULL;
    for (size_t i = 0; fault == NULL && i < parameters->count; i++) {
        key = parameters->v[i].key;
        fault = read_hook_parameter(&parameters->v[i], c);
    }
    for (size_t i = 0; fault == NULL && i < c->hook_count; i++) {
        if (c->hooks[i].args.count == 0) {
            key = "hook";
            fault = "needs a 'hook-arg' behind it";
        }
    }
    if (fault == NULL) {
        return 0;
    }
    release_hooks(c);
    return mu_fail(err, MU_E_INVALID, "docker parameter '%s' %s", key, fault);
}

/* ---- other containers ---- */

/* A joiner counts as harmless, so it must not get the host's network or that of a third
 * container. */
static bool has_own_network(const struct mu_container_info *info)
{
    return info->network != 0 && info->network != MU_NETWORK_HOST &&
           dkr_params_network(&info->parameters) == NULL &&
           plug_option_find(&info->parameters, " join-network ") == NULL;
}

static void read_partners(const struct mu_container_info *info,
                          struct mu_container_conduct *c)
{
    const struct mu_pairs *list = &info->parameters;
    c->partner = plug_strdup(plug_partner_name(list));
    for (size_t k = 0; k < MU_NAMESPACE_COUNT; k++) {
        c->joins[k] = plug_option_find(list, join_keys[k]) != NULL;
        bool may_share = k != MU_NAMESPACE_NETWORK || has_own_network(info);
        for (size_t i = 0; may_share && i < list->count; i++) {
            if (plug_option_is_in(share_keys[k], list->v[i].key)) {
                mu_strings_add(&c->shares[k], value_of(&list->v[i]));
            }
        }
    }
}

static int
check_joins(const struct mu_pairs *list, const char *network, struct mu_error *err)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct mu_pair *p = &list->v[i];
        if (!plug_option_is_in(PLUG_OPTIONS_JOIN, p->key)) {
            continue;
        }
        if (p->value == NULL || !dkr_equal(p->value, plug_partner_name(list))) {
            return mu_fail(err, MU_E_INVALID,
                           "all docker parameters 'join-...' must name the same app");
        }
        if (plug_option_is_in(" join-network ", p->key) && !dkr_equal(network, "none")) {
            return mu_fail(
                err, MU_E_INVALID,
                "docker parameter 'join-network' needs the network mode 'none'");
        }
    }
    return 0;
}

static void read_named_containers(const struct mu_pairs *list, struct mu_strings *out)
{
    for (size_t i = 0; i < list->count; i++) {
        const char *value = value_of(&list->v[i]);
        if (plug_option_is_in(" net network pid ipc ", list->v[i].key) &&
            dkr_starts_with(value, "container:")) {
            value += strlen("container:");
        } else if (!plug_option_is_in(" volumes-from link ", list->v[i].key)) {
            continue;
        }
        value += value[0] == '/';
        mu_auto_free char *name = plug_copy(value, strcspn(value, ":"));
        mu_strings_add(out, name);
    }
}

/* ---- logs ---- */

static void read_log_size(const struct mu_pairs *list, struct mu_container_conduct *c)
{
    enum { FILES_OF_LOCAL = 5 }; /* Docker's default for that driver */
    const char *driver = "json-file";
    int64_t bytes = 0, files = 0;
    for (size_t i = 0; i < list->count; i++) {
        const char *value = value_of(&list->v[i]);
        /* An invalid number sets no limit here. The engine refuses it. */
        if (plug_option_is_in(" log-driver ", list->v[i].key)) {
            driver = value;
        } else if (!plug_option_is_in(" log-opt ", list->v[i].key)) {
            continue;
        } else if (dkr_starts_with(value, "max-size=")) {
            (void)!dkr_parse_size(value + strlen("max-size="), &bytes, NULL);
        } else if (dkr_starts_with(value, "max-file=")) {
            (void)!dkr_parse_int(value + strlen("max-file="), &files, NULL);
        }
    }
    bool is_local = dkr_equal(driver, "local");
    if (files <= 0) {
        files = is_local ? FILES_OF_LOCAL : 1;
    }
    if (bytes <= 0) {
        return;
    }
    uint64_t all = 0;
    if (!__builtin_mul_overflow(bytes, files, &all)) {
        c->log_max_bytes = all < PLUG_OUTPUT_MAX_MIN ? PLUG_OUTPUT_MAX_MIN : all;
    }
    if (is_local || dkr_equal(driver, "json-file")) {
        c->log_file_bytes = (uint64_t)bytes;
        c->log_files = (uint64_t)files;
    }
}

/* ---- labels ---- */

static bool has_label(const struct mu_task_info *task, const char *label)
{
    return mu_pairs_get(&task->labels, label) != NULL;
}

static char *copy_label(const struct mu_task_info *task, const char *label)
{
    return plug_strdup(mu_pairs_get(&task->labels, label));
}

static void split_lines(const char *text, struct mu_strings *out)
{
    for (const char *at = text; at != NULL && *(at += strspn(at, "\n")) != '\0';) {
        mu_auto_free char *line = plug_copy(at, strcspn(at, "\n"));
        mu_strings_add(out, line);
        at += strlen(line);
    }
}

/* A pod has the label on its executor. */
static bool is_confined(const struct mu_task_info *task)
{
    const struct mu_executor_info *e = task->executor;
    bool is_in_group =
        e != NULL && (e->type == MU_EXECUTOR_GROUP || !MU_ID_EMPTY(task->group));
    return has_label(task, PLUG_LABEL_CONFINED) ||
           (is_in_group && mu_pairs_get(&e->labels, PLUG_LABEL_CONFINED) != NULL);
}

static void read_labels(const struct mu_task_info *task, struct mu_container_conduct *c)
{
    c->is_service = plug_is_task_of_service(task);
    c->signals_only_first_process = has_label(task, PLUG_LABEL_DOCKER_STOP);
    c->may_finish = has_label(task, PLUG_LABEL_MAY_FINISH);
    c->waits_for_client = has_label(task, PLUG_LABEL_ATTACHED);
    c->is_confined = is_confined(task);
    c->first_app_id = copy_label(task, PLUG_LABEL_FIRST_ID);
    c->partner_task = copy_label(task, PLUG_LABEL_PARTNER);
    c->engine_name = copy_label(task, PLUG_LABEL_CONTAINER_NAME);
    c->image_id = copy_label(task, PLUG_LABEL_IMAGE_ID);
    c->image_since = copy_label(task, PLUG_LABEL_IMAGE_SINCE);
    c->earlier_image_id = copy_label(task, PLUG_LABEL_EARLIER_IMAGE);
    split_lines(mu_pairs_get(&task->labels, PLUG_LABEL_REQUIRED_VOLUMES),
                &c->required_volumes);
    const char *number = mu_pairs_get(&task->labels, MU_LABEL_NUMBER);
    if (number != NULL) {
        c->number = dkr_number_of((int64_t)plug_scan_u64(&number));
    }
}

struct mu_container_conduct *mu_container_conduct_create(const struct mu_task_info *task)
{
    struct mu_container_conduct *c = PLUG_NEW(struct mu_container_conduct);
    struct plug_app_id app;
    if (plug_app_of_task(task->id.s, &app)) {
        c->app_id = plug_strdup(app.s);
    }
    c->is_job_run = plug_is_task_of_run(task->id.s);
    c->limit_grace_ms = plug_limit_grace_ms(task);
    read_labels(task, c);
    if (task->container.type == MU_CONTAINER_DOCKER) {
        const struct mu_pairs *parameters = &task->container.parameters;
        (void)read_hooks(parameters, c, NULL); /* no such container was launched */
        read_partners(&task->container, c);
        read_named_containers(parameters, &c->named_containers);
        read_log_size(parameters, c);
    }
    return c;
}

void mu_container_conduct_destroy(struct mu_container_conduct *c)
{
    if (c == NULL) {
        return;
    }
    char *const texts[] = {c->app_id,       c->first_app_id,    c->partner,
                           c->partner_task, c->engine_name,     c->image_id,
                           c->image_since,  c->earlier_image_id};
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        free(texts[i]);
    }
    for (size_t k = 0; k < MU_NAMESPACE_COUNT; k++) {
        mu_strings_release(&c->shares[k]);
    }
    release_hooks(c);
    mu_strings_release(&c->named_containers);
    mu_strings_release(&c->required_volumes);
    free(c);
}

int dkr_conduct_check(const struct mu_pairs *parameters,
                      const char *network,
                      struct mu_error *err)
{
    struct mu_container_conduct unused = {0};
    int rc = check_joins(parameters, network, err);
    if (rc == 0) {
        rc = read_hooks(parameters, &unused, err);
    }
    release_hooks(&unused);
    return rc;
}
