/* Reservations and persistent volumes in the master: operations of an ACCEPT, and the
 * status updates that frameworks get for them. */
#include "master_kit.h"

#include <muster/access.h>

#include "base/alloc.h"

#define S0 MASTER_ID "-S0"
#define ROLE "web"
#define MINE "web dynamic=web,ops"
#define VOLUME "web dynamic=web,ops volume=data-1,ops,data,rw"
#define READ_ONLY "web dynamic=web,ops volume=data-1,ops,other,ro"
#define SHARED "web dynamic=web,ops volume=data-1,%01ops,data,rw"
#define SHARED_READ_ONLY "web dynamic=web,ops volume=data-1,%01ops,other,ro"

/* A framework of principal "ops" in role "web", with an offer of agent S0. */
struct scenery {
    struct kit k;
    uint64_t agent, link;
    struct mu_framework_id framework;
    bool is_exclusive; /* it subscribes without SHARED_RESOURCES */
    struct mu_msg msg; /* the next ACCEPT */
};

static void begin_accept(struct scenery *s)
{
    struct mu_offer o;
    kit_take_offer(&s->k, s->link, &o);
    mu_msg_init(&s->msg, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&s->msg, &o.id);
    mu_offer_release(&o);
    kit_forget(&s->k);
}

static uint64_t join_with(struct kit *k,
                          const char *id,
                          const struct mu_resources *resources,
                          uint32_t abilities)
{
    struct mu_agent_info info;
    agent_info(&info, id, "host1");
    mu_resources_copy(&info.resources, resources);
    info.abilities = MU_CAN_RESERVE | MU_CAN_RESIZE | abilities;
    struct mu_msg msg;
    mu_msg_init(&msg, id[0] == '\0' ? MU_MSG_REGISTER : MU_MSG_REREGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static uint64_t join(struct kit *k, const char *id, const struct mu_resources *resources)
{
    return join_with(k, id, resources, MU_CAN_SHARE);
}

static uint64_t subscribe(struct scenery *s)
{
    struct mu_framework_info info = framework_info(s->framework.s, "fw");
    info.capabilities |= s->is_exclusive ? 0 : (uint32_t)MU_CAP_SHARED_RESOURCES;
    mu_text_set(&info.role, ROLE);
    mu_text_set(&info.principal, "ops");
    info.failover_timeout_ms = 1000000;
    uint64_t link = kit_subscribe_info(&s->k, &info);
    mu_framework_info_release(&info);
    return link;
}

static void begin_with(struct scenery *s, void (*change)(struct master_config *cfg))
{
    *s = (struct scenery){0};
    kit_create(&s->k, change);
    kit_lead(&s->k);
    struct mu_resources all = {0};
    assert_int_equal(mu_resources_parse("cpus:4;mem:4096;disk:1000", "*", &all, NULL), 0);
    s->agent = join(&s->k, "", &all);
    mu_resources_release(&all);
    s->link = subscribe(s);
    s->framework = kit_expect(&s->k, s->link, MU_MSG_SUBSCRIBED)->framework_id;
    begin_accept(s);
}

static void begin(struct scenery *s)
{
    begin_with(s, NULL);
}

static void end(struct scenery *s)
{
    mu_msg_release(&s->msg);
    kit_destroy(&s->k);
}

static void add(struct scenery *s,
                uint32_t type,
                const char *id,
                const char *name,
                const char *role,
                int64_t amount)
{
    struct mu_operation op = {.type = type};
    struct mu_error err;
    mu_text_set(&op.id, id);
    if (mu_resources_add_scalar(&op.resources, name, role, amount * 1000, &err) < 0) {
        fail_msg("%s", err.text);
    }
    mu_msg_add_operation(&s->msg, &op);
    mu_operation_release(&op);
}

static void send(struct scenery *s)
{
    kit_message(&s->k, s->link, &s->msg);
}

/* The error of the operation, or "" if it has none. */
static const char *error_of(struct scenery *s, const char *id)
{
    for (size_t n = 0;; n++) {
        const struct mu_msg *m = kit_find(&s->k, s->link, MU_MSG_OPERATION_STATUS, n);
        if (m == NULL) {
            return "";
        }
        const struct mu_operation_status *status = &m->operation_statuses[0];
        if (strcmp(status->id, id) == 0) {
            assert_int_equal(status->state, MU_OPERATION_ERROR);
            assert_string_equal(status->uuid.s, "");
            return status->message;
        }
    }
}

static int64_t offered(struct scenery *s, const char *name, const char *role)
{
    struct mu_offer o;
    kit_take_offer(&s->k, s->link, &o);
    const struct mu_resource *r = mu_resources_find(&o.resources, name, role);
    int64_t amount = r != NULL ? r->scalar_milli / 1000 : 0;
    mu_offer_release(&o);
    return amount;
}

/* The task has 1 CPU, and 100 MB in this volume. */
static void launch(struct scenery *s, const char *id, const char *volume)
{
    struct mu_operation op = {.type = MU_OPERATION_LAUNCH};
    struct mu_task_info *info = task_info(s->framework.s, S0, id, "cpus:1;mem:10");
    assert_int_equal(
        mu_resources_add_scalar(&info->resources, "disk", volume, 100000, NULL), 0);
    mu_operation_add_task(&op, info);
    mu_task_info_unref(info);
    mu_msg_add_operation(&s->msg, &op);
    mu_operation_release(&op);
}

static void only_the_first_volume_of_an_agent_is_stored(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    s.k.hold_commits = true;
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    add(&s, MU_OPERATION_CREATE, NULL, "disk", VOLUME, 100);
    add(&s, MU_OPERATION_CREATE, NULL, "disk", MINE " volume=data-2,ops,more,rw", 100);
    send(&s);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_APPLY), 3);
    assert_int_equal(s.k.commits.count, 1);
    assert_non_null(
        mu_resources_find(&s.k.commits.v[0].record.agent.resources, "disk", VOLUME));
    end(&s);
}

struct shown_disk {
    int64_t reserved, configured;
};

static void check_shown_disk(void *arg, const void *row)
{
    const struct shown_disk *expected = arg;
    const struct mu_agent_row *a = row;
    assert_int_equal(mu_resources_find(a->total, "disk", ROLE)->scalar_milli,
                     expected->reserved * 1000);
    assert_int_equal(mu_resources_scalar(a->configured, "disk"),
                     expected->configured * 1000);
}

static void expect_disk(struct scenery *s, struct shown_disk expected)
{
    assert_int_equal(master_query(s->k.m, MU_Q_AGENTS, S0, check_shown_disk, &expected),
                     1);
}

static void the_row_of_an_agent_follows_its_resources(void **state)
{
    (void)state;
    struct scenery s;
    struct mu_resources all = {0};
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    send(&s);
    expect_disk(&s, (struct shown_disk){300, 1000});

    assert_int_equal(mu_resources_parse("cpus:4;mem:4096;disk:600", "*", &all, NULL), 0);
    assert_int_equal(mu_resources_add_scalar(&all, "disk", MINE, 400000, NULL), 0);
    (void)join(&s.k, S0, &all);
    expect_disk(&s, (struct shown_disk){400, 1000});

    assert_int_equal(mu_resources_add_scalar(&all, "disk", MINE, 100000, NULL), 0);
    (void)join(&s.k, S0, &all);
    expect_disk(&s, (struct shown_disk){500, 1100});
    mu_resources_release(&all);
    end(&s);
}

static void one_accept_can_reserve_create_and_launch(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    add(&s, MU_OPERATION_CREATE, "op", "disk", VOLUME, 100);
    launch(&s, "t1", VOLUME);
    send(&s);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_APPLY), 2);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_RUN_TASK), 1);
    const struct mu_msg *apply = kit_find(&s.k, s.agent, MU_MSG_APPLY, 1);
    assert_string_equal(apply->framework_id.s, s.framework.s);
    assert_string_equal(apply->operations[0].id, "op");
    assert_string_not_equal(apply->operations[0].uuid.s, "");
    assert_string_equal(apply->operations[0].resources.v[0].role, VOLUME);
    /* The changed resources are offered at once. */
    assert_int_equal(offered(&s, "disk", MINE), 200);
    assert_int_equal(offered(&s, "disk", "*"), 700);
    end(&s);
}

static void operators_see_the_reservations_of_an_offer(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    send(&s);
    struct mu_offer o;
    kit_take_offer(&s.k, s.link, &o);
    const struct mu_resources *r = master_offer_resources(s.k.m, o.id.s);
    assert_non_null(r);
    assert_non_null(mu_resources_find(r, "disk", MINE));
    assert_null(master_offer_resources(s.k.m, "unknown"));
    mu_offer_release(&o);
    end(&s);
}

static void
resize(struct scenery *s, uint32_t type, const char *id, int64_t was, int64_t by)
{
    add(s, type, id, "disk", VOLUME, was);
    s->msg.operations[s->msg.operation_count - 1].resize_milli = by * 1000;
}

static void a_volume_changes_its_size(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    add(&s, MU_OPERATION_CREATE, NULL, "disk", VOLUME, 100);
    resize(&s, MU_OPERATION_GROW, NULL, 100, 150);
    resize(&s, MU_OPERATION_SHRINK, NULL, 250, 20);
    resize(&s, MU_OPERATION_GROW, "full", 230, 71);
    resize(&s, MU_OPERATION_SHRINK, "nothing", 230, 230);
    resize(&s, MU_OPERATION_GROW, "stale", 100, 1);
    send(&s);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_APPLY), 4);
    assert_non_null(strstr(error_of(&s, "full"), "does not contain"));
    assert_non_null(strstr(error_of(&s, "nothing"), "size of the volume is not valid"));
    assert_non_null(strstr(error_of(&s, "stale"), "does not contain"));
    assert_int_equal(offered(&s, "disk", VOLUME), 230);
    end(&s);
}

static void wrong_operations_change_nothing(void **state)
{
    (void)state;
    static const struct {
        uint32_t type;
        const char *role;
        int64_t amount;
        const char *error;
    } cases[] = {
        {MU_OPERATION_RESERVE, "*", 1,
         "Resource disk(allocated: web):1 is not dynamically reserved"},
        {MU_OPERATION_RESERVE, "db dynamic=db,ops", 1,
         "A reserve operation was attempted for a resource with role 'db', but the "
         "resource was allocated to role 'web'"},
        {MU_OPERATION_RESERVE, "web dynamic=web,", 1,
         "A reserve operation was attempted by principal 'ops', but there is a resource "
         "in the request with no principal set"},
        {MU_OPERATION_RESERVE, "web dynamic=web,dev", 1,
         "A reserve operation was attempted by authenticated principal 'ops', which does "
         "not match a resource in the request with principal 'dev'"},
        {MU_OPERATION_RESERVE, MINE, 1001,
         "cpus(allocated: web):4; disk(allocated: web):1000; mem(allocated: web):4096 "
         "does not contain disk(allocated: web):1001"},
        {MU_OPERATION_UNRESERVE, MINE, 1,
         "cpus(allocated: web):4; disk(allocated: web):1000; mem(allocated: web):4096 "
         "does not contain disk(allocated: web)(reservations: [(DYNAMIC,web,ops)]):1"},
        {MU_OPERATION_UNRESERVE, "*", 1,
         "Resource disk(allocated: web):1 is not dynamically reserved"},
        {MU_OPERATION_CREATE, MINE, 1,
         "Not a persistent volume: disk(allocated: web)(reservations: "
         "[(DYNAMIC,web,ops)]):1"},
        {MU_OPERATION_CREATE, "* volume=id,ops,data,rw", 1,
         "Persistent volumes cannot be created from unreserved resources: "
         "disk(allocated: web)[id:data]:1"},
        {MU_OPERATION_CREATE, READ_ONLY, 1,
         "Read-only persistent volume not supported: disk(allocated: web)(reservations: "
         "[(DYNAMIC,web,ops)])[data-1:other]:1"},
        {MU_OPERATION_DESTROY, VOLUME, 1, "Persistent volumes not found"},
    };
    struct scenery s;
    begin(&s);
    char id[16];
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        (void)snprintf(id, sizeof(id), "op%zu", i);
        add(&s, cases[i].type, id, "disk", cases[i].role, cases[i].amount);
    }
    send(&s);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        (void)snprintf(id, sizeof(id), "op%zu", i);
        assert_string_equal(error_of(&s, id), cases[i].error);
    }
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_APPLY), 0);
    end(&s);
}

static void a_volume_needs_a_unique_id_and_cannot_be_destroyed_twice(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    add(&s, MU_OPERATION_CREATE, NULL, "disk", VOLUME, 100);
    add(&s, MU_OPERATION_CREATE, "same", "disk",
        "web dynamic=web,ops volume=data-1,ops,other,rw", 100);
    add(&s, MU_OPERATION_UNRESERVE, "volume", "disk", VOLUME, 100);
    add(&s, MU_OPERATION_DESTROY, NULL, "disk", VOLUME, 100);
    add(&s, MU_OPERATION_DESTROY, "twice", "disk", VOLUME, 100);
    add(&s, MU_OPERATION_UNRESERVE, NULL, "disk", MINE, 300);
    send(&s);
    assert_string_equal(error_of(&s, "same"), "Persistence ID 'data-1' already exists");
    assert_non_null(strstr(error_of(&s, "volume"), "cannot be unreserved directly"));
    assert_string_equal(error_of(&s, "twice"), "Persistent volumes not found");
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_APPLY), 4);
    assert_int_equal(offered(&s, "disk", "*"), 1000);
    end(&s);
}

static void create(struct scenery *s, const char *volume)
{
    add(s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    add(s, MU_OPERATION_CREATE, "create", "disk", volume, 100);
}

static void finish(struct scenery *s, const struct mu_framework_id *f, const char *task)
{
    kit_update(&s->k, s->agent, f->s, task, MU_TASK_FINISHED, task);
}

static void assert_offered_as(struct scenery *s, const char *volume)
{
    struct mu_offer o;
    kit_take_offer(&s->k, s->link, &o);
    const struct mu_resource *r = mu_resources_find(&o.resources, "disk", volume);
    assert_string_equal(r != NULL ? r->role : "", volume);
    mu_offer_release(&o);
}

static int order(struct scenery *s, uint32_t type, const char *volume)
{
    struct mu_order o = {.type = MU_ORDER_OPERATION,
                         .agent_id = {S0},
                         .operation = {.type = type, .resize_milli = 1000}};
    assert_int_equal(
        mu_resources_add_scalar(&o.operation.resources, "disk", volume, 100000, NULL), 0);
    return kit_order(&s->k, &o);
}

/* Launch a task that borrows VOLUME, and return its refusal or "". */
static const char *borrow(struct scenery *s, const char *id)
{
    struct mu_operation op = {.type = MU_OPERATION_LAUNCH};
    struct mu_task_info *info = task_info(s->framework.s, S0, id, "cpus:1;mem:10");
    mu_pairs_add(&info->borrowed_volumes, "data", "data-1");
    mu_operation_add_task(&op, info);
    mu_task_info_unref(info);
    mu_msg_add_operation(&s->msg, &op);
    mu_operation_release(&op);
    send(s);
    return kit_count(&s->k, s->agent, MU_MSG_RUN_TASK) > 0
               ? ""
               : kit_status(&s->k, s->link, id)->message;
}

static void subscribe_as_plugin(struct scenery *s)
{
    struct mu_framework_info info = framework_info(s->framework.s, "fw");
    struct mu_msg msg;
    info.capabilities |= (uint32_t)MU_CAP_MUSTER;
    mu_text_set(&info.role, ROLE);
    mu_text_set(&info.principal, "ops");
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&msg, &info);
    s->link = kit_link(&s->k);
    kit_step(&s->k, &(struct master_event){.type = MASTER_EV_MESSAGE,
                                           .link = s->link,
                                           .msg = &msg,
                                           .is_own = true});
    mu_msg_release(&msg);
    mu_framework_info_release(&info);
}

static void only_a_plugin_borrows_a_volume_which_then_stays(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    create(&s, VOLUME);
    assert_non_null(strstr(borrow(&s, "foreign"), "in the master's process"));
    subscribe_as_plugin(&s);
    begin_accept(&s);
    assert_string_equal(borrow(&s, "backup"), "");
    for (int attempt = 0; attempt < 2; attempt++) {
        subscribe_as_plugin(&s);
        begin_accept(&s);
        add(&s, MU_OPERATION_DESTROY, NULL, "disk", VOLUME, 100);
        add(&s, MU_OPERATION_UNRESERVE, NULL, "disk", MINE, 300);
        send(&s);
        assert_true(kit_logged(&s.k, "borrows one"));
        assert_int_equal(kit_logged(&s.k, "debug: operation dropped: type=DESTROY"),
                         attempt);
        assert_true(kit_logged(&s.k, "debug: operation dropped: type=UNRESERVE"));
    }
    assert_int_equal(order(&s, MU_OPERATION_DESTROY, VOLUME), MU_E_INVALID);
    finish(&s, &s.framework, "backup");
    assert_int_equal(order(&s, MU_OPERATION_DESTROY, VOLUME), 0);
    end(&s);
}

static void a_task_chooses_path_and_mode_of_its_volume(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    create(&s, VOLUME);
    launch(&s, "reader", READ_ONLY);
    launch(&s, "second", VOLUME);
    add(&s, MU_OPERATION_DESTROY, "used", "disk", VOLUME, 100);
    send(&s);
    const struct mu_task_info *t = kit_expect(&s.k, s.agent, MU_MSG_RUN_TASK)->tasks[0];
    assert_string_equal(mu_resources_find(&t->resources, "disk", VOLUME)->role,
                        READ_ONLY);
    assert_int_equal(kit_status(&s.k, s.link, "second")->state, MU_TASK_ERROR);
    assert_string_equal(error_of(&s, "used"), "Persistent volumes in use");
    assert_int_equal(offered(&s, "disk", VOLUME), 0);
    finish(&s, &s.framework, "reader");
    assert_offered_as(&s, VOLUME);
    /* An operation cannot change what CREATE has named either. */
    kit_forget(&s.k);
    assert_int_equal(order(&s, MU_OPERATION_GROW, READ_ONLY), 0);
    const struct mu_msg *apply = kit_expect(&s.k, s.agent, MU_MSG_APPLY);
    assert_string_equal(apply->operations[0].resources.v[0].role, VOLUME);
    assert_offered_as(&s, VOLUME);
    end(&s);
}

/* The framework of s takes no more offers, and a new one takes its place in s. */
static void next_framework(struct scenery *s, bool is_exclusive)
{
    begin_accept(s);
    kit_simple(&s->k, s->link, MU_MSG_SUPPRESS);
    send(s);
    s->framework = (struct mu_framework_id){0};
    s->is_exclusive = is_exclusive;
    s->link = subscribe(s);
    s->framework = kit_expect(&s->k, s->link, MU_MSG_SUBSCRIBED)->framework_id;
}

static void several_frameworks_use_a_shared_volume_that_counts_once(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    const struct mu_framework_id first = s.framework;
    create(&s, SHARED);
    launch(&s, "a", SHARED_READ_ONLY);
    launch(&s, "b", SHARED);
    launch(&s, "unshared", VOLUME);
    send(&s);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_RUN_TASK), 2);
    assert_int_equal(kit_status(&s.k, s.link, "unshared")->state, MU_TASK_ERROR);
    assert_offered_as(&s, SHARED);

    next_framework(&s, true);
    assert_int_equal(offered(&s, "disk", MINE), 200);
    assert_int_equal(offered(&s, "disk", SHARED), 0);
    begin_accept(&s);
    add(&s, MU_OPERATION_CREATE, "create", "disk",
        "web dynamic=web,ops volume=data-2,%01ops,data,rw", 100);
    send(&s);
    assert_non_null(strstr(error_of(&s, "create"), "no SHARED_RESOURCES capability"));
    kit_wait(&s.k, 5000);

    next_framework(&s, false);
    begin_accept(&s);
    launch(&s, "c", SHARED);
    send(&s);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_RUN_TASK), 1);
    /* The kit checks after each step that exactly one framework is charged. */
    static const char *const tasks[] = {"b", "a", "c"};
    for (size_t i = 0; i < MU_COUNT_OF(tasks); i++) {
        assert_int_equal(kit_metric(&s.k, "master/disk_used"), 100);
        assert_int_equal(order(&s, MU_OPERATION_DESTROY, SHARED), MU_E_INVALID);
        assert_int_equal(order(&s, MU_OPERATION_GROW, SHARED), MU_E_INVALID);
        finish(&s, i < 2 ? &first : &s.framework, tasks[i]);
    }
    assert_int_equal(kit_metric(&s.k, "master/disk_used"), 0);
    assert_int_equal(order(&s, MU_OPERATION_DESTROY, SHARED), 0);
    end(&s);
}

static void a_changed_shared_volume_leaves_all_offers(void **state)
{
    (void)state;
    static const uint32_t types[] = {MU_OPERATION_DESTROY, MU_OPERATION_SHRINK};
    for (size_t i = 0; i < MU_COUNT_OF(types); i++) {
        struct scenery s;
        begin(&s);
        create(&s, SHARED);
        launch(&s, "a", SHARED);
        add(&s, MU_OPERATION_DESTROY, "pending", "disk", SHARED, 100);
        send(&s);
        assert_string_equal(error_of(&s, "pending"), "Persistent volumes in use");
        struct mu_offer older;
        kit_take_offer(&s.k, s.link, &older);
        finish(&s, &s.framework, "a"); /* its CPU comes in a second offer */
        begin_accept(&s);
        add(&s, types[i], "change", "disk", SHARED, 100);
        s.msg.operations[0].resize_milli = 1000;
        send(&s);
        assert_string_equal(error_of(&s, "change"), "");
        assert_string_equal(kit_expect(&s.k, s.link, MU_MSG_RESCIND)->offer_ids[0].s,
                            older.id.s);
        assert_int_equal(offered(&s, "disk", SHARED), i == 0 ? 0 : 99);
        mu_offer_release(&older);
        end(&s);
    }
}

static void a_dropped_operation_without_an_id_is_logged_and_counted(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_DESTROY, NULL, "disk", VOLUME, 100);
    send(&s);
    assert_true(kit_logged(&s.k, "operation dropped: type=DESTROY"));
    mu_msg_init(&s.msg, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&s.msg, &(struct mu_offer_id){"ended"});
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 300);
    launch(&s, "a", VOLUME); /* its update tells the framework */
    send(&s);
    assert_true(kit_logged(&s.k, "operation dropped: type=RESERVE"));
    assert_int_equal(kit_metric(&s.k, "master/dropped_operations"), 2);
    end(&s);
}

/* The agent reports that an operation has finished. The report names the operation of the
 * first APPLY that the kit still has, if there is one. */
static void report(struct scenery *s, const char *id, const char *uuid)
{
    struct mu_operation_status status = {.state = MU_OPERATION_FINISHED};
    mu_text_set(&status.id, id);
    (void)snprintf(status.uuid.s, sizeof(status.uuid.s), "%s", uuid);
    (void)snprintf(status.agent_id.s, sizeof(status.agent_id.s), "%s", S0);
    const struct mu_msg *apply = kit_find(&s->k, s->agent, MU_MSG_APPLY, 0);
    if (apply != NULL) {
        status.operation = apply->operations[0].uuid;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_OPERATION_STATUS);
    msg.framework_id = s->framework;
    mu_msg_add_operation_status(&msg, &status);
    mu_operation_status_release(&status);
    kit_message(&s->k, s->agent, &msg);
}

static void ask(struct scenery *s, const char *id, const char *agent)
{
    struct mu_operation_status status = {0};
    mu_text_set(&status.id, id);
    (void)snprintf(status.agent_id.s, sizeof(status.agent_id.s), "%s", agent);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RECONCILE_OPERATIONS);
    mu_msg_add_operation_status(&msg, &status);
    mu_operation_status_release(&status);
    kit_forget(&s->k);
    kit_message(&s->k, s->link, &msg);
}

static const struct mu_operation_status *answer(struct scenery *s)
{
    const struct mu_msg *m = kit_expect(&s->k, s->link, MU_MSG_OPERATION_STATUS);
    assert_int_equal(m->operation_status_count, 1);
    return &m->operation_statuses[0];
}

static void acknowledge(struct scenery *s, const char *id, const char *uuid)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACK_OPERATION);
    msg.operation_id = mu_xstrdup(id);
    (void)snprintf(msg.agent_id.s, sizeof(msg.agent_id.s), "%s", S0);
    (void)snprintf(msg.uuid.s, sizeof(msg.uuid.s), "%s", uuid);
    kit_message(&s->k, s->link, &msg);
}

static void a_finished_operation_is_kept_until_it_is_acknowledged(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, "op1", "disk", MINE, 300);
    send(&s);
    report(&s, "op1", "u1");
    assert_string_equal(answer(&s)->uuid.s, "u1");
    s.link = subscribe(&s); /* another scheduler takes over */
    assert_string_equal(answer(&s)->uuid.s, "u1");
    ask(&s, "op1", "");
    assert_int_equal(answer(&s)->state, MU_OPERATION_FINISHED);
    assert_string_equal(answer(&s)->uuid.s, "");
    acknowledge(&s, "op1", "other");
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_ACK_OPERATION), 0);
    acknowledge(&s, "op1", "u1");
    assert_string_equal(kit_expect(&s.k, s.agent, MU_MSG_ACK_OPERATION)->uuid.s, "u1");
    ask(&s, "op1", "");
    assert_int_equal(answer(&s)->state, MU_OPERATION_UNKNOWN);
    assert_string_equal(
        answer(&s)->message,
        "Reconciliation: Operation is unknown and no 'agent_id' was provided");
    ask(&s, "op1", S0);
    assert_string_equal(answer(&s)->message, "Reconciliation: Operation is unknown");
    end(&s);
}

static void metrics_show_the_operations_that_are_known(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, "op1", "disk", MINE, 300);
    send(&s);
    assert_int_equal((int)kit_metric(&s.k, "master/operations/reserve/pending"), 1);
    report(&s, "op1", "u1");
    assert_int_equal((int)kit_metric(&s.k, "master/operations/reserve/pending"), 0);
    assert_int_equal((int)kit_metric(&s.k, "master/operations/reserve/finished"), 1);
    assert_int_equal((int)kit_metric(&s.k, "master/operations/finished"), 1);
    assert_int_equal((int)kit_metric(&s.k, "master/operations/create/total"), 0);
    /* The master has not seen this operation, as after a failover. So it does not know
     * the operation's type. */
    report(&s, "op2", "u2");
    assert_int_equal((int)kit_metric(&s.k, "master/operations/total"), 2);
    acknowledge(&s, "op1", "other");
    acknowledge(&s, "op1", "u1");
    acknowledge(&s, "op2", "u2");
    assert_int_equal((int)kit_metric(&s.k, "master/operations/total"), 0);
    assert_int_equal((int)kit_metric(&s.k, "master/operations/reserve/total"), 0);
    assert_int_equal((int)kit_metric(&s.k, "master/valid_operation_status_updates"), 2);
    assert_int_equal(
        (int)kit_metric(&s.k, "master/valid_operation_status_update_acknowledgements"),
        2);
    assert_int_equal(
        (int)kit_metric(&s.k, "master/invalid_operation_status_update_acknowledgements"),
        1);
    end(&s);
}

static void an_operation_that_got_lost_is_dropped(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, "op1", "disk", MINE, 300);
    send(&s);
    kit_forget(&s.k);
    struct mu_resources all = {0};
    assert_int_equal(mu_resources_parse("cpus:4;mem:4096;disk:1000", "*", &all, NULL), 0);
    kit_close(&s.k, s.agent);
    s.agent = join(&s.k, S0, &all);
    mu_resources_release(&all);
    assert_int_equal(answer(&s)->state, MU_OPERATION_DROPPED);
    assert_int_equal(offered(&s, "disk", "*"), 1000);
    end(&s);
}

/* The registry stores only the resources from the agent's flags, without dynamic
 * reservations and volumes. */
static void reservations_of_an_agent_need_no_registry_write(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    size_t commits = s.k.commit_count;
    struct mu_resources all = {0};
    assert_int_equal(mu_resources_parse("cpus:4;mem:4096;disk:700", "*", &all, NULL), 0);
    assert_int_equal(mu_resources_add_scalar(&all, "disk", MINE, 200000, NULL), 0);
    assert_int_equal(mu_resources_add_scalar(&all, "disk", VOLUME, 100000, NULL), 0);
    kit_close(&s.k, s.agent);
    s.agent = join(&s.k, S0, &all);
    assert_int_equal(s.k.commit_count, commits);
    assert_int_equal(offered(&s, "disk", VOLUME), 100);
    /* After a failover, the master learns the volume from the agent. */
    kit_lost(&s.k);
    kit_elect(&s.k, 2);
    kit_entry(&s.k, S0, MASTER_AGENT_ADMITTED);
    kit_recovered(&s.k, 0);
    s.agent = join(&s.k, S0, &all);
    mu_resources_release(&all);
    s.link = subscribe(&s);
    assert_int_equal(offered(&s, "disk", VOLUME), 100);
    report(&s, "op1", "u1"); /* the master does not know this operation */
    assert_string_equal(answer(&s)->uuid.s, "u1");
    acknowledge(&s, "op1", "u1");
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_ACK_OPERATION), 1);
    end(&s);
}

static void the_master_acknowledges_for_frameworks_that_have_ended(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    add(&s, MU_OPERATION_RESERVE, "op1", "disk", MINE, 300);
    send(&s);
    kit_simple(&s.k, s.link, MU_MSG_TEARDOWN);
    report(&s, "op1", "u1");
    assert_string_equal(kit_expect(&s.k, s.agent, MU_MSG_ACK_OPERATION)->uuid.s, "u1");
    end(&s);
}

static bool
may_only_reserve(void *arg, const char *principal, uint32_t action, const char *object)
{
    (void)arg;
    if (action == MU_ACTION_RESERVE || action == MU_ACTION_CREATE_VOLUMES) {
        assert_string_equal(principal, "ops");
        assert_string_equal(object, "web");
    }
    return action != MU_ACTION_UNRESERVE && action != MU_ACTION_CREATE_VOLUMES;
}

static void forbid(struct master_config *cfg)
{
    cfg->may = may_only_reserve;
}

static void operators_can_forbid_operations(void **state)
{
    (void)state;
    struct scenery s;
    begin_with(&s, forbid);
    add(&s, MU_OPERATION_RESERVE, NULL, "disk", MINE, 100);
    add(&s, MU_OPERATION_CREATE, "create", "disk", VOLUME, 100);
    add(&s, MU_OPERATION_UNRESERVE, "unreserve", "disk", MINE, 100);
    send(&s);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_APPLY), 1);
    assert_non_null(strstr(error_of(&s, "create"), "Not authorized"));
    assert_non_null(strstr(error_of(&s, "unreserve"), "Not authorized"));
    end(&s);
}

/* Both volumes would be in the same directory, so destroying one volume would destroy
 * both. */
static void a_volume_id_must_also_be_unique_on_the_disk_of_a_parent_role(void **state)
{
    (void)state;
    struct scenery s = {0};
    kit_create(&s.k, NULL);
    kit_lead(&s.k);
    struct mu_resources all = {0};
    assert_int_equal(
        mu_resources_parse("cpus:4;mem:4096;disk(" ROLE "):1000", "*", &all, NULL), 0);
    s.agent = join(&s.k, "", &all);
    mu_resources_release(&all);
    struct mu_framework_info info = framework_info("", "fw");
    mu_text_set(&info.role, ROLE "/api");
    mu_text_set(&info.principal, "ops");
    s.link = kit_subscribe_info(&s.k, &info);
    mu_framework_info_release(&info);
    begin_accept(&s);
    add(&s, MU_OPERATION_CREATE, "one", "disk", "web volume=data-1,ops,data,rw", 100);
    add(&s, MU_OPERATION_CREATE, "two", "disk", "web volume=data-1,ops,other,rw", 100);
    send(&s);
    assert_string_equal(error_of(&s, "one"), "");
    assert_string_equal(error_of(&s, "two"), "Persistence ID 'data-1' already exists");
    end(&s);
}

/* An agent withdraws its resources and reports them again at once, for example because
 * its disk was full for a moment. */
static void resources_that_come_back_before_the_registry_answers_are_offered(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    kit_register(&k, "host1");
    k.hold_commits = true;
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    mu_resources_release(&msg.agent->resources);
    kit_message(&k, kit_link(&k), &msg);
    kit_reregister(&k, S0, "host1");
    while (k.commits.count > 0) {
        kit_commit(&k, 0);
    }
    uint64_t framework = kit_subscribe(&k, "fw");
    assert_int_equal(kit_count(&k, framework, MU_MSG_OFFERS), 1);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_first_volume_of_an_agent_is_stored),
        cmocka_unit_test(the_row_of_an_agent_follows_its_resources),
        cmocka_unit_test(one_accept_can_reserve_create_and_launch),
        cmocka_unit_test(operators_see_the_reservations_of_an_offer),
        cmocka_unit_test(a_volume_changes_its_size),
        cmocka_unit_test(wrong_operations_change_nothing),
        cmocka_unit_test(a_volume_needs_a_unique_id_and_cannot_be_destroyed_twice),
        cmocka_unit_test(a_volume_id_must_also_be_unique_on_the_disk_of_a_parent_role),
        cmocka_unit_test(a_task_chooses_path_and_mode_of_its_volume),
        cmocka_unit_test(only_a_plugin_borrows_a_volume_which_then_stays),
        cmocka_unit_test(several_frameworks_use_a_shared_volume_that_counts_once),
        cmocka_unit_test(a_changed_shared_volume_leaves_all_offers),
        cmocka_unit_test(a_dropped_operation_without_an_id_is_logged_and_counted),
        cmocka_unit_test(a_finished_operation_is_kept_until_it_is_acknowledged),
        cmocka_unit_test(metrics_show_the_operations_that_are_known),
        cmocka_unit_test(an_operation_that_got_lost_is_dropped),
        cmocka_unit_test(reservations_of_an_agent_need_no_registry_write),
        cmocka_unit_test(the_master_acknowledges_for_frameworks_that_have_ended),
        cmocka_unit_test(operators_can_forbid_operations),
        cmocka_unit_test(
            resources_that_come_back_before_the_registry_answers_are_offered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
