/* See world.h. */
#include "world.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "agent/codec/agent_json.h"
#include "domain/reservation.h"
#include "lib/invariants.h"

static void set(char *out, const char *text)
{
    memcpy(out, text, strlen(text) + 1);
}

static struct happening *happen(struct world *w, enum agent_event_type type)
{
    MU_VEC_PUSH_ZERO(&w->due);
    struct happening *h = &w->due.v[w->due.count - 1];
    h->ev.type = type;
    return h;
}

static struct happening *happen_to(struct world *w,
                                   enum agent_event_type type,
                                   const struct mu_container_id *id,
                                   int status,
                                   const char *text)
{
    struct happening *h = happen(w, type);
    h->id = *id;
    h->ev.status = status;
    (void)snprintf(h->text, sizeof(h->text), "%s", text);
    return h;
}

static struct container *find(struct world *w, const struct mu_container_id *id)
{
    for (size_t i = 0; i < w->containers.count; i++) {
        if (strcmp(w->containers.v[i].id.s, id->s) == 0) {
            return &w->containers.v[i];
        }
    }
    return NULL;
}

void world_message(struct world *w, struct mu_msg *m)
{
    struct happening *h = happen(w, AGENT_EV_MESSAGE);
    h->ev.link = w->link;
    mu_msg_move(&h->msg, m);
}

static void master_takes(struct world *w, const struct mu_msg *m)
{
    if (!w->has_master) {
        return;
    }
    if (m->type == MU_MSG_REGISTER || m->type == MU_MSG_REREGISTER) {
        struct mu_msg answer;
        mu_msg_init(&answer,
                    m->type == MU_MSG_REGISTER ? MU_MSG_REGISTERED : MU_MSG_REREGISTERED);
        set(answer.agent_id.s, m->type == MU_MSG_REGISTER ? "m-S0" : m->agent->id.s);
        answer.heartbeat_ms = 75000;
        answer.epoch = w->epoch;
        answer.abilities = MU_ABILITIES;
        w->registrations++;
        world_message(w, &answer);
    } else if (m->type == MU_MSG_STATUS_UPDATE && w->acknowledges &&
               m->statuses[0].uuid.s[0] != '\0') {
        world_ack(w, &m->statuses[0]);
    }
}

void world_ack(struct world *w, const struct mu_task_status *s)
{
    struct mu_msg ack;
    mu_msg_init(&ack, MU_MSG_ACK_UPDATE);
    ack.framework_id = s->framework_id;
    ack.task_id = s->task_id;
    ack.uuid = s->uuid;
    world_message(w, &ack);
}

static void launch(struct world *w, const struct agent_effect *fx)
{
    struct container *c = find(w, &fx->container_id);
    if (c == NULL) {
        MU_VEC_PUSH_ZERO(&w->containers);
        c = &w->containers.v[w->containers.count - 1];
        c->id = fx->container_id;
        c->task = fx->task->id;
        mu_pairs_copy(&c->env, &fx->env);
    }
    if (w->launch_status < 0) {
        happen_to(w, AGENT_EV_LAUNCHED, &fx->container_id, w->launch_status,
                  "no such image");
        return;
    }
    c->starts++;
    c->running = true;
    c->removed = false;
    if (!w->is_slow) {
        struct happening *h = happen_to(w, AGENT_EV_LAUNCHED, &fx->container_id, 0, "");
        h->status = (struct mu_container_status){.struct_size = sizeof(h->status),
                                                 .ip = "172.17.0.2",
                                                 .pid = 4711,
                                                 .detail = ""};
        /* world_step() sets the pointer again, because the array may move. */
        h->ev.container = &h->status;
    }
}

void world_exit(struct world *w, struct container *c, int wait_status, bool oom)
{
    c->running = false;
    c->exit = (struct mu_container_exit){.struct_size = sizeof(c->exit),
                                         .has_status = true,
                                         .wait_status = wait_status,
                                         .oom = oom,
                                         .message = "it has ended"};
    if (w->a != NULL) {
        struct happening *h = happen_to(w, AGENT_EV_EXITED, &c->id, 0, "");
        h->exit = c->exit;
    }
}

static void destroy(struct world *w, const struct agent_effect *fx)
{
    struct container *c = find(w, &fx->container_id);
    if (w->destroy_status < 0) {
        happen_to(w, AGENT_EV_DESTROYED, &fx->container_id, w->destroy_status,
                  "device is busy");
        return;
    }
    if (c != NULL && c->running) {
        world_exit(w, c, SIGKILL, false);
    }
    if (c != NULL) {
        c->removed = true;
    }
    happen_to(w, AGENT_EV_DESTROYED, &fx->container_id, 0, "");
}

static void
on_known(void *arg, const char *containerizer, const struct mu_container_known *k)
{
    struct world *w = arg;
    struct container *c = find(w, &k->spec.id);
    struct happening *h = happen_to(w, AGENT_EV_CONTAINER, &k->spec.id, 0, "");
    if (containerizer[0] == '\0') {
        /* The agent must not start a container before the journal has the containerizer's
         * name. */
        assert_true(c == NULL || c->starts == 0);
        return;
    }
    if (c != NULL && c->running) {
        h->ev.running = true;
        h->status = (struct mu_container_status){.struct_size = sizeof(h->status),
                                                 .ip = "172.17.0.2",
                                                 .pid = 4711,
                                                 .detail = ""};
    } else if (c != NULL && c->starts > 0) {
        h->exit = c->removed ? (struct mu_container_exit){.struct_size = sizeof(h->exit),
                                                          .message = "forgotten"}
                             : c->exit;
    }
}

/* Destroy the containers that the agent does not know. Every containerizer does this when
 * it recovers. */
static void remove_orphans(struct world *w)
{
    for (size_t i = 0; i < w->containers.count; i++) {
        bool known = false;
        for (size_t k = 0; k < w->due.count; k++) {
            known = known || (w->due.v[k].ev.type == AGENT_EV_CONTAINER &&
                              strcmp(w->due.v[k].id.s, w->containers.v[i].id.s) == 0);
        }
        if (!known) {
            w->containers.v[i].running = false;
            w->containers.v[i].removed = true;
        }
    }
}

static void recover(struct world *w)
{
    (void)agent_known(w->a, on_known, w);
    remove_orphans(w);
    happen(w, AGENT_EV_RECOVERED);
}

static void journalled(struct world *w, uint64_t token)
{
    struct happening *h = happen(w, AGENT_EV_JOURNALLED);
    h->ev.token = token;
    h->ev.status = w->journal_status;
}

static void take_record(void *arg, const struct agent_record *r)
{
    struct world *w = arg;
    MU_VEC_PUSH_ZERO(&w->journal);
    mu_buf_init(&w->journal.v[w->journal.count - 1], MU_JOURNAL_RECORD_MAX);
    agent_record_encode(&w->journal.v[w->journal.count - 1], r);
}

static void journal(struct world *w, const struct agent_effect *fx)
{
    if (w->journal_status == 0) {
        take_record(w, &fx->record);
    }
    journalled(w, fx->token);
}

static void compact(struct world *w, uint64_t token)
{
    w->compactions++;
    struct happening *h = happen(w, AGENT_EV_COMPACTED);
    h->ev.token = token;
    h->ev.status = w->journal_status;
    if (w->journal_status < 0) {
        return;
    }
    for (size_t i = 0; i < w->journal.count; i++) {
        mu_buf_release(&w->journal.v[i]);
    }
    w->journal.count = 0;
    agent_snapshot(w->a, take_record, w);
}

static void forget_probe(struct world *w, uint64_t token)
{
    w->given_up++;
    for (size_t i = 0; i < w->probes.count; i++) {
        if (w->probes.v[i].token == token) {
            mu_probe_release(&w->probes.v[i]);
            MU_VEC_REMOVE(&w->probes, i);
            return;
        }
    }
    fail_msg("the agent cancelled probe %llu, which is not running",
             (unsigned long long)token);
}

static void remove_sandbox(struct world *w, const char *sandbox)
{
    MU_VEC_PUSH(&w->removed, mu_xstrdup(sandbox));
    struct happening *h = happen(w, AGENT_EV_REMOVED);
    h->ev.status = w->remove_status;
    (void)snprintf(h->text, sizeof(h->text), "%s", sandbox);
    w->room.free_bytes += w->remove_status == 0 ? w->sandbox_bytes : 0;
}

struct world_volume *world_volume(struct world *w, const char *role)
{
    for (size_t i = 0; i < w->volumes.count; i++) {
        if (strcmp(w->volumes.v[i].role, role) == 0) {
            return &w->volumes.v[i];
        }
    }
    return NULL;
}

/* Create or remove volumes in the same way as core/agent/driver/disk/volumes.c. */
static void change_volumes(struct world *w, const struct mu_operation *o)
{
    bool is_done = false;
    for (size_t i = 0; i < w->marks.count; i++) {
        is_done = is_done || strcmp(w->marks.v[i].s, o->uuid.s) == 0;
    }
    for (size_t i = 0; w->volume_status == 0 && i < o->resources.count; i++) {
        const char *role = o->resources.v[i].role;
        struct world_volume *old = world_volume(w, role);
        assert_true(reservation_is_volume(role));
        if (o->type == MU_OPERATION_CREATE && old == NULL) {
            MU_VEC_PUSH(&w->volumes, ((struct world_volume){mu_xstrdup(role), 0}));
        } else if (o->type == MU_OPERATION_DESTROY && !is_done && old != NULL) {
            free(old->role);
            MU_VEC_REMOVE(&w->volumes, (size_t)(old - w->volumes.v));
        }
    }
    if (o->type == MU_OPERATION_DESTROY && !is_done && w->volume_status == 0) {
        MU_VEC_PUSH(&w->marks, o->uuid);
    }
    if (w->removes_slowly && o->type == MU_OPERATION_DESTROY) {
        return;
    }
    struct happening *h = happen(w, AGENT_EV_VOLUMES);
    memcpy(h->id.s, o->uuid.s, sizeof(o->uuid.s));
    h->ev.status = w->volume_status;
    (void)snprintf(h->text, sizeof(h->text), "%s", "no room");
}

static void forget_mark(struct world *w, const struct mu_uuid *operation)
{
    for (size_t i = 0; i < w->marks.count; i++) {
        if (strcmp(w->marks.v[i].s, operation->s) == 0) {
            MU_VEC_REMOVE(&w->marks, i);
            return;
        }
    }
}

static void look(struct world *w, const struct agent_effect *fx)
{
    w->looks++;
    if (w->doing != NULL) {
        struct happening *h = happen_to(w, AGENT_EV_SEEN, &fx->container_id, 0, w->doing);
        h->ev.token = w->progress;
    }
}

/* Effects for custom executors. */
static void tell(struct world *w, struct agent_effect *fx)
{
    if (fx->type == AGENT_FX_TELL) {
        MU_VEC_PUSH(&w->told, fx->msg);
        fx->msg = (struct mu_msg){0}; /* the world owns it from here on */
    } else if (fx->type == AGENT_FX_RECALL) {
        (void)snprintf(w->recalled, sizeof(w->recalled), "%s", fx->text);
    } else if (fx->type == AGENT_FX_FORWARD) {
        (void)snprintf(w->forwarded, sizeof(w->forwarded), "%s", fx->text);
    } else if (fx->type == AGENT_FX_DISMISS) {
        w->dismissed++;
    } else {
        mu_resources_release(&w->limit);
        mu_resources_copy(&w->limit, &fx->resources);
    }
}

static void prepare(struct world *w, const struct agent_effect *fx)
{
    if (!w->is_slow_fetch) {
        happen_to(w, AGENT_EV_PREPARED, &fx->container_id, w->prepare_status,
                  w->prepare_status < 0 ? "fetch 'x': no such file" : "");
    }
}

static void terminate(struct world *w, const struct agent_effect *fx)
{
    struct container *c = find(w, &fx->container_id);
    assert_int_equal(fx->signal, SIGTERM);
    if (c != NULL && c->running) {
        c->terms++;
        if (!w->ignores_term) {
            world_exit(w, c, SIGTERM, false);
        }
    }
}

static void apply(struct world *w, struct agent_effect *fx)
{
    switch ((enum agent_effect_type)fx->type) {
    case AGENT_FX_JOURNAL:
        journal(w, fx);
        break;
    case AGENT_FX_SEND:
        assert_int_equal(fx->link, w->link);
        MU_VEC_PUSH_ZERO(&w->sent);
        mu_msg_copy(&w->sent.v[w->sent.count - 1], &fx->msg);
        master_takes(w, &fx->msg);
        break;
    case AGENT_FX_RECONNECT:
        w->reconnects++;
        break;
    case AGENT_FX_RECOVER:
        recover(w);
        break;
    case AGENT_FX_CHOOSE:
        happen_to(w, AGENT_EV_CHOSEN, &fx->container_id, w->choose_status,
                  w->choose_status < 0 ? "no containerizer takes it" : "mesos");
        break;
    case AGENT_FX_PREPARE:
        prepare(w, fx);
        break;
    case AGENT_FX_LAUNCH:
        launch(w, fx);
        break;
    case AGENT_FX_SIGNAL:
        terminate(w, fx);
        break;
    case AGENT_FX_DESTROY:
        destroy(w, fx);
        break;
    case AGENT_FX_REMOVE_SANDBOX:
        remove_sandbox(w, fx->sandbox);
        break;
    case AGENT_FX_MEASURE:
        happen(w, AGENT_EV_ROOM);
        break;
    case AGENT_FX_COMPACT:
        compact(w, fx->token);
        break;
    case AGENT_FX_SHUTDOWN:
        w->shutdowns++;
        break;
    case AGENT_FX_PROBE:
        MU_VEC_PUSH(&w->probes, fx->probe);
        fx->probe = (struct mu_probe){0}; /* the world owns it from here on */
        break;
    case AGENT_FX_UNPROBE:
        forget_probe(w, fx->token);
        break;
    case AGENT_FX_LOOK:
        look(w, fx);
        break;
    case AGENT_FX_UNPREPARE:
        w->unprepared++;
        break;
    case AGENT_FX_VOLUMES:
        change_volumes(w, &fx->record.operation);
        break;
    case AGENT_FX_VOLUMES_DONE:
        forget_mark(w, &fx->record.uuid);
        break;
    case AGENT_FX_ATTACH:
    case AGENT_FX_DETACH:
        w->attach(w, fx);
        break;
    case AGENT_FX_RECALL:
    case AGENT_FX_DISMISS:
    case AGENT_FX_FORWARD:
    case AGENT_FX_TELL:
    case AGENT_FX_LIMIT:
        tell(w, fx);
        break;
    case AGENT_FX_LOG:
        assert_true(fx->text[0] != '\0');
        break;
    }
}

static void step(struct world *w, struct agent_event *ev)
{
    ev->now = w->now;
    struct agent_effects fx = {0};
    agent_step(w->a, ev, &fx);
    struct mu_error err;
    if (agent_check(w->a, &err) < 0) {
        fail_msg("invariant: %s", err.text);
    }
    for (size_t i = 0; i < fx.count; i++) {
        apply(w, &fx.v[i]);
    }
    agent_effects_release(&fx);
}

void world_event(struct world *w, struct agent_event *ev)
{
    step(w, ev);
}

void world_answer(struct world *w, const struct mu_probe_outcome *o)
{
    assert_true(w->probes.count > 0);
    struct mu_probe p = w->probes.v[0];
    MU_VEC_REMOVE(&w->probes, 0);
    struct agent_event ev = {.type = AGENT_EV_PROBED, .probe = &p, .outcome = o};
    step(w, &ev);
    mu_probe_release(&p);
}

bool world_step(struct world *w)
{
    if (w->due.count == 0) {
        return false;
    }
    struct happening h = w->due.v[0];
    MU_VEC_REMOVE(&w->due, 0);
    struct mu_uuid operation;
    memcpy(operation.s, h.id.s, sizeof(operation.s));
    h.ev.operation = &operation;
    h.ev.container_id = &h.id;
    h.ev.text = h.text;
    h.ev.why = "it is in use";
    h.ev.room = &w->room;
    h.ev.msg = &h.msg;
    h.ev.container = h.status.struct_size != 0 ? &h.status : NULL;
    h.ev.exit = h.exit.struct_size != 0 ? &h.exit : NULL;
    step(w, &h.ev);
    mu_msg_release(&h.msg);
    return true;
}

void world_settle(struct world *w)
{
    for (unsigned i = 0; world_step(w); i++) {
        assert_true(i < 100000); /* otherwise, events would never end */
    }
}

void world_pass(struct world *w, uint64_t ms)
{
    uint64_t end = w->now.mono_ms + ms;
    world_settle(w);
    for (;;) {
        uint64_t at = agent_deadline_ms(w->a);
        if (at > end) {
            break;
        }
        uint64_t to = at > w->now.mono_ms ? at : w->now.mono_ms + 1;
        w->now.wall_ms += (int64_t)(to - w->now.mono_ms);
        w->now.mono_ms = to;
        struct agent_event tick = {.type = AGENT_EV_TICK};
        step(w, &tick);
        world_settle(w);
    }
    if (end > w->now.mono_ms) {
        w->now.wall_ms += (int64_t)(end - w->now.mono_ms);
        w->now.mono_ms = end;
    }
}

void world_init(struct world *w)
{
    *w = (struct world){.now = {1000, 1399360089000},
                        .seed = 7,
                        .has_master = true,
                        .acknowledges = true,
                        .max_tasks = 10,
                        .gc_delay_ms = 3600000};
}

void world_boot(struct world *w)
{
    assert_null(w->a);
    struct agent_config cfg = {
        .work_dir = w->work_dir != NULL ? w->work_dir : "/w",
        .seed = ++w->seed,
        .registration_backoff_ms = 1000,
        .follows_election = w->follows_election,
        .default_kill_grace_ms = 3000,
        .max_completed_tasks = w->max_tasks,
        .gc_delay_ms = w->gc_delay_ms,
        .gc_disk_headroom_ppm = 100000,
        .disk_watch_ms = w->disk_watch_ms,
        .executor_registration_ms = 60000,
        .executor_reregistration_ms = 2000,
        .executor_shutdown_ms = 5000,
        .environment = w->environment,
        .has_local_ip = true,
    };
    cfg.info.ip = mu_xstrdup("10.0.0.9");
    cfg.info.port = 5051;
    cfg.info.abilities = MU_CAN_CHECK | MU_CAN_EXECUTE | w->more_abilities;
    struct mu_error err;
    const char *resources =
        w->resources != NULL ? w->resources : "cpus:4;mem:4096;ports:[31000-32000]";
    assert_int_equal(mu_resources_parse(resources, "*", &cfg.info.resources, &err), 0);
    w->a = agent_create(&cfg);
    mu_agent_info_release(&cfg.info);
    for (size_t i = 0; i < w->journal.count; i++) {
        struct agent_record r;
        assert_int_equal(
            agent_record_decode(w->journal.v[i].data, w->journal.v[i].len, &r, &err), 0);
        struct agent_event ev = {.type = AGENT_EV_REPLAY, .record = &r};
        step(w, &ev);
        agent_record_release(&r);
    }
    struct agent_event ev = {.type = AGENT_EV_REPLAYED};
    step(w, &ev);
    world_dial(w);
}

void world_dial(struct world *w)
{
    w->link++;
    happen(w, AGENT_EV_MASTER)->ev.link = w->link;
}

void world_retire(struct world *w)
{
    (void)happen(w, AGENT_EV_RETIRE);
}

void world_crash(struct world *w)
{
    agent_destroy(w->a);
    w->a = NULL;
    for (size_t i = 0; i < w->due.count; i++) {
        mu_msg_release(&w->due.v[i].msg);
    }
    w->due.count = 0;
    for (size_t i = 0; i < w->probes.count; i++) {
        mu_probe_release(&w->probes.v[i]);
    }
    w->probes.count = 0;
}

void world_open(struct world *w)
{
    world_init(w);
    world_boot(w);
    world_settle(w);
}

void world_release(struct world *w)
{
    world_crash(w);
    free(w->due.v);
    free(w->probes.v);
    mu_checks_release(&w->checks);
    for (size_t i = 0; i < w->journal.count; i++) {
        mu_buf_release(&w->journal.v[i]);
    }
    free(w->journal.v);
    for (size_t i = 0; i < w->sent.count; i++) {
        mu_msg_release(&w->sent.v[i]);
    }
    free(w->sent.v);
    for (size_t i = 0; i < w->removed.count; i++) {
        free(w->removed.v[i]);
    }
    free(w->removed.v);
    for (size_t i = 0; i < w->volumes.count; i++) {
        free(w->volumes.v[i].role);
    }
    free(w->volumes.v);
    free(w->marks.v);
    for (size_t i = 0; i < w->told.count; i++) {
        mu_msg_release(&w->told.v[i]);
    }
    free(w->told.v);
    mu_resources_release(&w->limit);
    for (size_t i = 0; i < w->containers.count; i++) {
        mu_pairs_release(&w->containers.v[i].env);
    }
    free(w->containers.v);
}

void world_run(struct world *w, const char *task, const char *resources)
{
    struct mu_task_info *t = mu_task_info_create();
    set(t->id.s, task);
    set(t->framework_id.s, "m-0000");
    set(t->agent_id.s, "m-S0");
    struct mu_error err;
    assert_int_equal(mu_resources_parse(resources, "*", &t->resources, &err), 0);
    mu_pairs_add(&t->command.env, "MESOS_TASK_ID", "mine wins");
    mu_checks_copy(&t->checks, &w->checks);
    t->container = w->container;
    struct mu_framework_info f = {.capabilities = 0, .role = w->role};
    set(f.id.s, "m-0000");
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RUN_TASK);
    mu_msg_add_framework(&m, &f);
    mu_msg_add_task(&m, t);
    mu_task_info_unref(t);
    world_message(w, &m);
}

struct mu_task_info *world_task(const char *task, const char *resources)
{
    struct mu_task_info *t = mu_task_info_create();
    set(t->id.s, task);
    set(t->framework_id.s, "m-0000");
    set(t->agent_id.s, "m-S0");
    struct mu_error err;
    assert_int_equal(mu_resources_parse(resources, "*", &t->resources, &err), 0);
    return t;
}

void world_run_tasks(struct world *w,
                     struct mu_task_info *const *tasks,
                     size_t count,
                     uint32_t capabilities)
{
    struct mu_framework_info f = {.capabilities = capabilities};
    set(f.id.s, "m-0000");
    struct mu_msg m;
    mu_msg_init(&m, count > 1 ? MU_MSG_RUN_GROUP : MU_MSG_RUN_TASK);
    mu_msg_add_framework(&m, &f);
    for (size_t i = 0; i < count; i++) {
        mu_msg_add_task(&m, tasks[i]);
    }
    world_message(w, &m);
}

const char *world_told(struct world *w, char *out, size_t size)
{
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; i < w->told.count; i++) {
        struct mu_msg *m = &w->told.v[i];
        const char *task = m->task_count > 0 ? m->tasks[0]->id.s : m->task_id.s;
        n +=
            (size_t)snprintf(out + n, size - n, "%s%s%s%s", n > 0 ? " " : "",
                             mu_msg_type_name(m->type), task[0] != '\0' ? ":" : "", task);
        mu_msg_release(m);
    }
    w->told.count = 0;
    return out;
}

void world_answer_volume(
    struct world *w, uint32_t event, uint64_t token, int status, const char *text)
{
    struct happening *h = happen(w, (enum agent_event_type)event);
    h->ev.token = token;
    h->ev.status = status;
    h->ev.running = status < 0 && status != -EIO && status != -EBUSY;
    (void)snprintf(h->text, sizeof(h->text), "%s", text);
}

void world_kill(struct world *w, const char *task, bool has_grace, uint64_t grace_ms)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_KILL_TASK);
    set(m.framework_id.s, "m-0000");
    set(m.task_id.s, task);
    m.has_grace = has_grace;
    m.grace_ms = grace_ms;
    world_message(w, &m);
}

struct container *world_container(struct world *w, const char *task)
{
    for (size_t i = 0; i < w->containers.count; i++) {
        if (strcmp(w->containers.v[i].task.s, task) == 0) {
            return &w->containers.v[i];
        }
    }
    return NULL;
}

static bool is_update_of(const struct mu_msg *m, const char *task)
{
    return m->type == MU_MSG_STATUS_UPDATE && strcmp(m->statuses[0].task_id.s, task) == 0;
}

const char *world_states(struct world *w, const char *task, char *out, size_t size)
{
    size_t n = 0;
    const char *last = "";
    out[0] = '\0';
    for (size_t i = 0; i < w->sent.count; i++) {
        if (is_update_of(&w->sent.v[i], task) &&
            strcmp(w->sent.v[i].statuses[0].uuid.s, last) != 0) {
            last = w->sent.v[i].statuses[0].uuid.s;
            n += (size_t)snprintf(out + n, size - n, "%s%s", n > 0 ? " " : "",
                                  mu_task_state_name(w->sent.v[i].statuses[0].state));
        }
    }
    return out;
}

const struct mu_task_status *world_last_status(struct world *w, const char *task)
{
    for (size_t i = w->sent.count; i-- > 0;) {
        if (is_update_of(&w->sent.v[i], task)) {
            return &w->sent.v[i].statuses[0];
        }
    }
    return NULL;
}

size_t world_count_sent(const struct world *w, enum mu_msg_type type)
{
    size_t n = 0;
    for (size_t i = 0; i < w->sent.count; i++) {
        n += w->sent.v[i].type == type;
    }
    return n;
}

struct mu_msg *world_last_sent(struct world *w, enum mu_msg_type type)
{
    for (size_t i = w->sent.count; i-- > 0;) {
        if (w->sent.v[i].type == type) {
            return &w->sent.v[i];
        }
    }
    return NULL;
}

static void count_live(void *arg, const void *row)
{
    size_t *n = arg;
    *n += !((const struct mu_local_task_row *)row)->completed;
}

size_t world_live_tasks(struct world *w)
{
    size_t n = 0;
    assert_true(agent_query(w->a, MU_Q_LOCAL_TASKS, NULL, count_live, &n) >= 0);
    return n;
}
