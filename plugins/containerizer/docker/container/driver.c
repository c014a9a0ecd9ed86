#include "driver.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "client.h"
#include "codec_fallback.h"
#include "codec_slice.h"
#include "codec_submounts.h"
#include "container.h"
#include "containers/docker/text.h"
#include "containers/images/credentials.h"
#include "containers/images/kept.h"
#include "containers/oom.h"
#include "containers/task_network.h"
#include "engine/codec_answers.h"
#include "engine/codec_requests.h"
#include "engine/engine.h"
#include "engine_calls.h"
#include "exec/terminal.h"
#include "filled.h"
#include "hook_runs.h"
#include "images/earlier.h"
#include "images/image_gc.h"
#include "images/pulls.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "machine.h"
#include "naming.h"
#include "output/logs.h"
#include "owner.h"
#include "partner.h"
#include "parts.h"
#include "private.h"
#include "required.h"
#include "settings/spec.h"
#include "signals/pid_signal.h"

enum { NETWORK_TIMEOUT_MS = 30000 };

enum { SIGNAL_TIMEOUT_MS = 20000 };

enum posted {
    POSTED_LAUNCH = 1,
    POSTED_RECOVER = 2,
    POSTED_HINT = 4,
    POSTED_DESTROY = 8
};

static void run(struct dkr_container *c, const struct dkr_event *ev);

static void on_logs_closed(void *arg)
{
    struct dkr_container *c = arg;
    struct dkr_instance *in = c->in;
    dkr_container_free(c);
    plug_jobs_end(&in->jobs);
}

/* Close the log files, and then free the container. No other code uses the container any
 * more. */
static void let_go(struct dkr_container *c, bool is_removed)
{
    /* From here on, dkr_container_find() does not return the container. So the agent can
     * launch another container with the same id while the files are being closed. */
    c->is_gone = true;
    dkr_client_on_launched(c, "the container has not started");
    dkr_hooks_cancel(c);
    c->in->host->timer_cancel(c->in->host, mu_steal(&c->kill_timer));
    dkr_private_close(c, is_removed);
    plug_jobs_begin(&c->in->jobs);
    dkr_logs_close(c->logs, is_removed, on_logs_closed, c);
    c->logs = NULL;
}

/* ---- events from the agent ---- */

/* Deliver the events that post() has queued. They are delayed until the next loop
 * iteration, because the agent must not get a callback inside its own call. */

static void deliver(struct dkr_container *c)
{
    /* The agent may destroy a container in the same loop iteration in which it launches
     * the container. The machine must get the launch first, or it would forget the
     * container before the agent's launch has an answer. */
    static const struct {
        unsigned bit;
        enum dkr_event_type type;
    } order[] = {
        {POSTED_LAUNCH, DKR_EV_LAUNCH},
        {POSTED_RECOVER, DKR_EV_RECOVER},
        {POSTED_HINT, DKR_EV_HINT},
        {POSTED_DESTROY, DKR_EV_DESTROY},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(order) && !c->is_gone; i++) {
        if (c->posted & order[i].bit) {
            c->posted &= ~order[i].bit;
            run(c, &(struct dkr_event){.type = order[i].type,
                                       .was_launched = c->known_launched});
        }
    }
    if (c->machine.is_destroying) {
        dkr_private_abandon(c);
    }
}

static void on_wake(void *arg)
{
    struct dkr_instance *in = arg;
    struct dkr_container *next = NULL;

    in->wake = NULL;
    /* A container is freed in a later loop iteration, so next stays valid. */
    for (struct dkr_container *c = in->containers; c != NULL; c = next) {
        next = c->next;
        if (c->posted != 0) {
            deliver(c);
        }
    }
}

static void post(struct dkr_container *c, enum posted what)
{
    struct dkr_instance *in = c->in;
    c->posted |= what;
    /* One timer serves all containers of the instance. */
    if (in->wake == NULL) {
        in->wake = in->host->timer_start(in->host, 0, on_wake, in);
    }
}

/* ---- effects ---- */

static void have_image(struct dkr_container *c, bool force);

static void on_copy_found(void *arg, const char *name)
{
    struct dkr_container *c = arg;
    mu_auto_free char *refusal = mu_steal(&c->refusal);
    if (name == NULL) {
        run(c, &(struct dkr_event){
                   .type = DKR_EV_ANSWER, .outcome = DKR_REFUSED, .text = refusal});
        return;
    }
    mu_text_set(&c->image, name);
    c->has_fallback_image = true;
    have_image(c, false);
}

static bool seeks_copy(struct dkr_container *c, const char *refusal)
{
    mu_auto_free char *claim = c->has_fallback_image ? NULL : plug_claim_of_task(c->task);
    if (!plug_copy_find(c->in->host, claim, on_copy_found, c)) {
        return false;
    }
    mu_text_set(&c->refusal, refusal);
    return true;
}

static void on_image(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct dkr_container *c = arg;
    c->image_wait = NULL;
    if (outcome == DKR_REFUSED && dkr_fallback_choose(c)) {
        have_image(c, false);
        return;
    }
    if (outcome == DKR_REFUSED && seeks_copy(c, text)) {
        return;
    }
    plug_copy_forget(c->in->host, c);
    run(c, &(struct dkr_event){.type = DKR_EV_ANSWER, .outcome = outcome, .text = text});
}

static void on_timer(void *arg)
{
    struct dkr_container *c = arg;
    c->timer = NULL;
    run(c, &(struct dkr_event){.type = DKR_EV_TIMER});
}

static void stop_timer(struct dkr_container *c)
{
    c->in->host->timer_cancel(c->in->host, c->timer);
    c->timer = NULL;
}

static void on_logs_drained(void *arg)
{
    run(arg, &(struct dkr_event){.type = DKR_EV_LOGS_DONE});
}

static void cancel_call(struct dkr_container *c)
{
    /* The machine's current call is an engine call or one of the two steps of
     * DKR_FX_IMAGE: the search for credentials and the pull. At most one of these three
     * is under way, and the cancel functions accept NULL. */
    dkr_engine_cancel(c->call);
    c->call = NULL;
    c->is_waiting_for_log = false;
    dkr_client_cancel(c);
    dkr_filled_cancel(c);
    dkr_parts_cancel(c);
    dkr_private_cancel(c);
    dkr_owner_cancel(c);
    dkr_submounts_cancel(c);
    /* The pre-stop hooks are no call of the machine. */
    if (c->machine.owes_launched) {
        dkr_hooks_cancel(c);
    }
    plug_credentials_cancel(c->credentials_search);
    c->credentials_search = NULL;
    dkr_images_cancel(c->image_wait);
    c->image_wait = NULL;
    plug_copy_forget(c->in->host, c);
}

static void cancel_wait(struct dkr_container *c)
{
    dkr_engine_cancel(c->wait);
    c->wait = NULL;
}

static void set_timer(struct dkr_container *c, uint64_t delay_ms)
{
    stop_timer(c);
    c->timer = c->in->host->timer_start(c->in->host, delay_ms, on_timer, c);
}

static void on_credentials(void *arg, const struct plug_credentials *found)
{
    struct dkr_container *c = arg;
    const struct dkr_image_ask ask = {.ref = c->image,
                                      .force = c->must_pull,
                                      .credentials = found->login.header,
                                      .credentials_origin = found->origin,
                                      .task_id =
                                          c->in->guards_builds ? c->task->id.s : NULL};
    c->credentials_search = NULL;
    c->image_wait = dkr_images_ensure(c->in->images, &ask, on_image, c);
}

/* Find the credentials for the image, and then get the image. on_image() reports the
 * result. */
static void have_image(struct dkr_container *c, bool force)
{
    c->must_pull = force;
    /* The credentials may be in a file in the sandbox, so the search for them is
     * asynchronous. */
    const struct plug_credentials_ask ask = {.sandbox = c->sandbox,
                                             .image = c->image,
                                             .flag = c->in->docker_config,
                                             .pull_config = plug_pull_config(c->task)};
    c->credentials_search = plug_credentials_find(&c->in->jobs, &ask, on_credentials, c);
}

static void cover_submounts(struct dkr_container *c)
{
    dkr_fallback_encode(c);
    dkr_submounts_cover(c, dkr_owner_create);
}

static void on_network_seen(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    c->call = NULL;
    /* The create call reports a network that is missing. */
    if (reply->outcome == DKR_OK && !dkr_decode_is_host_bridge(reply->body, reply->len)) {
        c->in->host->log(c->in->host, MU_WARN,
                         "a container cannot find services by name, because its network "
                         "is no bridge with this host as its gateway",
                         "network=%s container=%s", c->network, c->id.s);
        free(c->create_body);
        free(c->bounded_body);
        c->create_body = mu_steal(&c->nameless_body);
        c->bounded_body = mu_steal(&c->nameless_bounded_body);
    }
    free(mu_steal(&c->network));
    free(mu_steal(&c->nameless_body));
    free(mu_steal(&c->nameless_bounded_body));
    dkr_slice_join(c, cover_submounts);
}

static void create_container(struct dkr_container *c)
{
    if (c->network == NULL) {
        dkr_slice_join(c, cover_submounts);
        return;
    }
    MU_AUTO_BUF(path, SIZE_MAX);
    (void)mu_buf_puts(&path, "/networks/");
    dkr_url_encode(&path, c->network);
    const struct dkr_ask ask = {
        .method = "GET", .path = mu_buf_str(&path), .timeout_ms = NETWORK_TIMEOUT_MS};
    c->call = dkr_engine_ask(c->in->engine, &ask, on_network_seen, c);
}

static void prepare_container(struct dkr_container *c)
{
    dkr_private_prepare(c, create_container);
}

static void check_required(struct dkr_container *c)
{
    dkr_required_check(c, prepare_container);
}

static void on_hooks_done(struct dkr_container *c, const char *failure)
{
    run(c, &(struct dkr_event){.type = DKR_EV_ANSWER,
                               .outcome = failure == NULL ? DKR_OK : DKR_REFUSED,
                               .text = failure});
}

static void end_launch(struct dkr_container *c, const struct dkr_effect *fx)
{
    /* The start counts as a use of the image. */
    dkr_image_gc_on_used(c->in->image_gc, c->image);
    if (fx->status == 0) {
        dkr_terminal_begin(c->in, c->machine.id, c->task);
        dkr_earlier_note(c->in, c->task, c->machine.id);
        dkr_naming_claim(c);
    }
    dkr_client_on_launched(c, fx->status == 0 ? NULL : fx->text);
    dkr_report_launched(c, fx->status, fx->text);
}

/* Carry out one effect. The callbacks of calls and timers run later, never inside this
 * function. */
static void apply(struct dkr_container *c, const struct dkr_effect *fx)
{
    switch (fx->type) {
    case DKR_FX_IMAGE:
        have_image(c, fx->force);
        break;
    case DKR_FX_CREATE:
        dkr_filled_expect(c, check_required);
        break;
    case DKR_FX_INSPECT_NAME:
    case DKR_FX_INSPECT:
    case DKR_FX_KILL:
    case DKR_FX_REMOVE:
        dkr_calls_begin(c, fx->type);
        break;
    case DKR_FX_START:
        dkr_filled_start(c);
        break;
    case DKR_FX_HOOKS:
        dkr_hooks_run(c, MU_POST_START, 0, on_hooks_done);
        break;
    case DKR_FX_CANCEL:
        cancel_call(c);
        break;
    case DKR_FX_WAIT:
        dkr_calls_wait(c);
        break;
    case DKR_FX_CANCEL_WAIT:
        cancel_wait(c);
        break;
    case DKR_FX_LOGS_FOLLOW:
        dkr_logs_follow(c->logs, dkr_calls_engine_id(c));
        break;
    case DKR_FX_LOGS_DRAIN:
        dkr_logs_drain(c->logs, c->machine.id, on_logs_drained, c);
        break;
    case DKR_FX_LOGS_STOP:
        dkr_logs_stop(c->logs);
        break;
    case DKR_FX_KILL_PID:
        dkr_pid_kill(c->in, c->machine.pid, c->machine.id);
        break;
    case DKR_FX_TIMER:
        set_timer(c, fx->delay_ms);
        break;
    case DKR_FX_TIMER_STOP:
        stop_timer(c);
        break;
    case DKR_FX_LAUNCHED:
        end_launch(c, fx);
        break;
    case DKR_FX_RECOVERED:
        if (fx->is_running) {
            dkr_earlier_note(c->in, c->task, c->machine.id);
        }
        dkr_naming_claim(c);
        dkr_report_recovered(c, fx->is_running, fx->exit);
        break;
    case DKR_FX_EXITED:
        /* The end counts as a use of the image. Otherwise the image of a long-running
         * task would look unused, and would be removed first. */
        dkr_image_gc_on_used(c->in->image_gc, c->image);
        dkr_private_report_exited(c, fx->exit);
        break;
    case DKR_FX_DESTROYED:
        dkr_report_destroyed(c, fx->status, fx->text);
        break;
    case DKR_FX_FORGET:
        dkr_naming_pass_on(c);
        let_go(c, true);
        /* A destroy that is still posted will never reach the machine. */
        dkr_report_destroyed(c, 0, "");
        break;
    }
}

static void run(struct dkr_container *c, const struct dkr_event *ev)
{
    struct dkr_effects fx;
    enum dkr_state before = c->machine.state;

    dkr_machine_step(&c->machine, ev, &fx);
    if (c->machine.state != before) {
        c->in->host->log(c->in->host, MU_TRACE, "docker container moves",
                         "container=%s from=%s to=%s", c->id.s, dkr_states[before].name,
                         dkr_states[c->machine.state].name);
    }
    if (c->machine.state == DKR_LOOK) {
        /* The container has started, so no create call follows. */
        free(c->create_body);
        free(c->bounded_body);
        c->create_body = c->bounded_body = NULL;
    }
    for (size_t i = 0; i < fx.count; i++) {
        apply(c, &fx.v[i]);
    }
}

/* ---- calls of the agent ---- */

static struct dkr_spec_options spec_options(const struct dkr_instance *in,
                                            const struct mu_task_info *task)
{
    const char *partner = NULL;
    /* Only a launch needs the partner, and reports that it is missing. */
    DKR_AUTO_CONDUCT(conduct, task);
    bool has_partner = dkr_partner_find(in, conduct, &partner, NULL) == 0;
    return (struct dkr_spec_options){
        .common = {.options = {.sandbox_directory = in->sandbox_directory,
                               .private_network = DKR_PRIVATE_NETWORK,
                               .avoids_private_network = true,
                               .limits_cpus = in->enable_cfs,
                               .limits_swap = in->limits_swap,
                               .host_memory_bytes = plug_host_memory_bytes(),
                               .api_version = dkr_engine_api_version(in->engine)},
                   .lacks = in->guards_host ? MU_CONTAINERIZER_OPENS_SUBPATHS : 0u,
                   .dns = in->dns,
                   .rlimits = in->rlimits},
        .partner = has_partner ? partner : NULL,
        .has_own_prefix = in->has_own_prefix};
}

/* On success the caller releases *out and frees *out_body. */
static int build(const struct dkr_instance *in,
                 const struct mu_container_spec *spec,
                 bool is_private,
                 const char *host_name,
                 struct dkr_spec *out,
                 char **out_body,
                 struct mu_error *err)
{
    const struct mu_task_info *task = spec->task;
    struct dkr_spec_options options = spec_options(in, task);
    options.common.options.host_name = host_name;
    options.common.options.avoids_private_network = !is_private;
    int rc = dkr_spec_build(spec, &options, out, err);
    if (rc < 0) {
        return rc;
    }
    /* Only the encoder detects strings that are not UTF-8. So the body is encoded even if
     * the caller only checks the task. */
    rc = dkr_encode_create(&out->fields, out_body, err);
    if (rc < 0) {
        dkr_spec_release(out);
    }
    return rc;
}

int dkr_container_check_spec(const struct dkr_instance *in,
                             const struct mu_container_spec *spec,
                             struct mu_error *err)
{
    struct dkr_spec built;
    char *body = NULL;
    int rc = build(in, spec, false, NULL, &built, &body, err);
    if (rc == 0) {
        free(body);
        dkr_spec_release(&built);
    }
    return rc;
}

/* NULL: create the container with the engine's default log settings. */
static char *encode_bounded(const struct dkr_instance *in, struct dkr_spec *built)
{
    char *body = NULL;
    return dkr_spec_bound_log(built, in->output_max) &&
                   dkr_encode_create(&built->fields, &body, NULL) == 0
               ? body
               : NULL;
}

static void build_nameless(struct dkr_container *c,
                           const struct mu_container_spec *spec,
                           const char *network)
{
    if (spec->task->name_server == NULL || dkr_equal(network, "host") ||
        dkr_equal(network, "bridge") || dkr_equal(network, "default") ||
        dkr_equal(network, "none") || dkr_starts_with(network, "container:")) {
        return;
    }
    struct dkr_spec_options options = spec_options(c->in, spec->task);
    options.common.options.host_name = c->host_name.s;
    options.common.options.omits_name_server = true;
    struct dkr_spec built = {0};
    if (dkr_spec_build(spec, &options, &built, NULL) == 0 &&
        dkr_encode_create(&built.fields, &c->nameless_body, NULL) == 0) {
        c->nameless_bounded_body = encode_bounded(c->in, &built);
        c->network = plug_strdup(network);
    }
    dkr_spec_release(&built);
}

/* The other bodies stay, in case the host has a network of its own with that name. */
static void build_private(struct dkr_container *c, const struct mu_container_spec *spec)
{
    struct dkr_spec built;
    char *body = NULL;
    dkr_private_open(c);
    /* These settings differ from the others only in constants, so they are valid. */
    if (c->private_net != NULL &&
        build(c->in, spec, true, c->host_name.s, &built, &body, NULL) == 0) {
        dkr_private_take_bodies(c, &built.fields, body, encode_bounded(c->in, &built));
        dkr_spec_release(&built);
    }
}

int dkr_container_launch(struct dkr_instance *in,
                         const struct mu_container_spec *spec,
                         bool is_rehearsal,
                         mu_launched_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    struct dkr_spec built;
    char *body = NULL;

    if (dkr_container_find(in, spec->id.s) != NULL) {
        return mu_fail(err, -EEXIST, "container '%s' exists already", spec->id.s);
    }
    const char *partner = NULL;
    const struct dkr_name_holders holders = {dkr_container_any_holds_name, in};
    const struct dkr_host_name host_name = dkr_host_names_choose(&holders, spec->task);
    DKR_AUTO_CONDUCT(conduct, spec->task);
    /* The container of a rehearsal never starts. */
    int rc = is_rehearsal ? 0 : dkr_partner_find(in, conduct, &partner, err);
    if (rc < 0 || (rc = dkr_naming_check(in, conduct, err)) < 0 ||
        (rc = build(in, spec, false, host_name.s, &built, &body, err)) < 0) {
        return rc;
    }
    for (size_t i = 0; i < built.description->ignored.count; i++) {
        in->host->log(in->host, MU_WARN, "docker parameter has no effect here",
                      "container=%s parameter=%s", spec->id.s,
                      built.description->ignored.v[i]);
    }
    struct dkr_container *c =
        dkr_container_create(in, spec, built.description->has_tty.is_on, false);
    c->handle = run;
    c->image = plug_strdup(built.description->image);
    c->machine.is_rehearsal = is_rehearsal;
    c->host_name = host_name;
    c->create_body = body;
    dkr_filled_init(c, built.description);
    const char *user = built.description->user;
    if (user != NULL && user[0] != '\0') {
        c->user_parameter = plug_strdup(user);
    }
    c->bounded_body = encode_bounded(in, &built);
    build_nameless(c, spec,
                   dkr_fields_find(&built.fields, "HostConfig.NetworkMode")->text);
    build_private(c, spec);
    c->launched_cb = cb;
    c->launched_arg = arg;
    dkr_spec_release(&built);
    post(c, POSTED_LAUNCH);
    return 0;
}

void dkr_container_recover(struct dkr_instance *in,
                           const struct mu_container_known *known)
{
    const struct dkr_spec_options options = spec_options(in, known->spec.task);
    struct dkr_spec built = {0};

    /* Build the settings again, because they tell whether the container has a terminal.
     * The container was launched from this spec, so building should succeed. If it fails
     * anyway, assume that there is no terminal. */
    bool is_built = dkr_spec_build(&known->spec, &options, &built, NULL) == 0;
    struct dkr_container *c = dkr_container_create(
        in, &known->spec, is_built && built.description->has_tty.is_on, true);
    c->handle = run;
    if (is_built) {
        c->image = plug_strdup(built.description->image);
        dkr_spec_release(&built);
    }
    c->known_launched = known->launched;
    c->may_have_other_name = true;
    c->may_be_renamed = dkr_naming_wish(c) != NULL;
    dkr_private_open(c);
    post(c, POSTED_RECOVER);
}

int dkr_container_progress(const struct dkr_container *c,
                           uint64_t *out_mark,
                           struct mu_buf *text)
{
    if (c->image_wait != NULL) {
        return dkr_images_progress(c->image_wait, out_mark, text);
    }
    if (c->hook_run != NULL) {
        return dkr_hooks_progress(c->hook_run, out_mark, text);
    }
    /* The other steps of a launch are short, unless the private network is not ready. */
    return c->private_net != NULL
               ? plug_network_progress(c->in->host, c->id.s, out_mark, text)
               : -ESRCH;
}

void dkr_container_destroy(struct dkr_container *c, mu_status_cb cb, void *arg)
{
    struct dkr_destroy_wait *wait = plug_alloc(sizeof(*wait));
    *wait = (struct dkr_destroy_wait){.next = c->destroys, .cb = cb, .arg = arg};
    /* The agent may ask several times. All requests get the same answer. */
    c->destroys = wait;
    post(c, POSTED_DESTROY);
}

/* A signal call that is under way. It does not point to the container, which may be freed
 * before the answer arrives. */
struct signal_call {
    const struct mu_host *host;
    struct mu_container_id id;
};

static void on_signalled(void *arg, const struct dkr_reply *reply)
{
    struct signal_call *s = arg;
    if (reply->outcome != DKR_OK) {
        /* Logging is enough: if the task does not end in time, the agent destroys it. */
        s->host->log(s->host, MU_WARN, "docker container could not be signalled",
                     "container=%s reason=%s", s->id.s, reply->text);
    }
    free(s);
}

int dkr_container_expect_end(struct dkr_container *c, struct mu_error *err)
{
    struct dkr_effects none;

    if (!dkr_machine_can_be_signalled(&c->machine)) {
        return mu_fail(err, -ESRCH, "container '%s' is not running: it is in state '%s'",
                       c->id.s, dkr_states[c->machine.state].name);
    }
    /* This event only sets a flag in the machine. It has no effects, so there is nothing
     * to carry out. */
    dkr_machine_step(&c->machine, &(struct dkr_event){.type = DKR_EV_KILL_SENT}, &none);
    return 0;
}

void dkr_container_signal(struct dkr_container *c, int signal_number)
{
    char format[64];
    struct dkr_endpoint kill = {"POST", format, SIGNAL_TIMEOUT_MS, false};

    (void)snprintf(format, sizeof(format), "/containers/@/kill?signal=%d",
                   signal_number); /* fits */
    struct signal_call *s = plug_alloc(sizeof(*s));
    *s = (struct signal_call){.host = c->in->host, .id = c->id};
    (void)dkr_calls_ask(c, &kill, NULL, on_signalled, s);
}

void dkr_containers_compare(struct dkr_instance *in, const struct dkr_list *list)
{
    for (struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        bool is_seen = false;
        for (size_t i = 0; i < list->count && !is_seen; i++) {
            is_seen =
                list->v[i].is_running && dkr_equal(list->v[i].container_id, c->id.s);
        }
        /* The engine may have compiled the list before the container started. So the list
         * is only a hint, and the machine asks the engine about this container. */
        if (!c->is_gone && !is_seen && c->machine.state == DKR_RUNNING) {
            post(c, POSTED_HINT);
        }
    }
}

void dkr_containers_stop(struct dkr_instance *in)
{
    struct dkr_container *next = NULL;

    /* The containers keep running. A restarted agent takes them over. */
    in->host->timer_cancel(in->host, in->wake);
    in->wake = NULL;
    in->host->timer_cancel(in->host, in->log_wait);
    in->log_wait = NULL;
    for (struct dkr_container *c = in->containers; c != NULL; c = next) {
        next = c->next;
        if (c->is_gone) {
            continue;
        }
        cancel_call(c);
        cancel_wait(c);
        stop_timer(c);
        /* Each callback of the agent runs exactly once, even if the launch did not
         * finish. */
        if (c->launched_cb != NULL) {
            c->launched_cb(c->launched_arg, -ECANCELED, "stopping", NULL);
        }
        dkr_report_destroyed(c, -ECANCELED, "stopping");
        let_go(c, false);
    }
}
