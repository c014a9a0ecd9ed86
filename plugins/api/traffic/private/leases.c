/* Each address that was ever used has a file in DIR/leases. While it is leased, the file
 * has three lines: the key, the member, and the task's container. Afterwards it is empty,
 * and its time says when the lease ended. No write is synced, because a failure of the
 * host ends all leases. Callbacks only store results, and settle() decides. */
#include "private/leases.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "addresses.h"
#include "containers/sandbox_file.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "private/links.h"
#include "services/reach.h"

enum {
    FIRST_TASK = 2,
    BLOCK_TASKS = 253,
    SPARE_ADDRESSES = 32, /* with fewer, the host asks for another block */
    SWEEP_MS = 1000,
    LEASE_FILE_MAX = SVC_MEMBER_MAX + 1024,
    LEASE_FILES_MAX = 4 * SVC_BLOCKS_MAX * BLOCK_TASKS
};

enum lease_state {
    LEASE_FREE,
    LEASE_UNSTORED, /* chosen, but the disk does not have it yet */
    LEASE_HELD,
    LEASE_ENDING /* the filter removes its rules and flows */
};

struct lease {
    struct prv_leases *l;
    uint32_t address;
    enum lease_state state;
    /* All are NULL for a link whose task is unknown. */
    char *key, *member, *container;
    char *last_member; /* NULL: not known */
    int64_t ended_ms;
    uint64_t change; /* the number of its last change of the filter */
    bool is_busy;    /* a worker writes its file, or connects its link */
    int disk_status, written_status;
};

/* A call of lease() or connect() that has no answer yet. */
struct lease_call {
    struct lease_call *next;
    struct prv_leases *l;
    char *key, *member, *task_id, *namespace_path;
    mu_lease_cb lease_cb;
    mu_connected_cb connected_cb;
    void *arg;
    bool is_cancelled, is_done;
    struct lease *working_on;
    struct prv_link link;
    int status;
    struct mu_error error;
};

struct prv_leases {
    const struct mu_host *host;
    const struct mu_core *core; /* NULL: not started */
    struct prv_filter *filter;
    const struct prv_leases_events *events;
    void *arg;
    struct plug_jobs jobs;
    char *dir, *obstacle;
    struct prv_place place;
    struct svc_block blocks[SVC_BLOCKS_MAX];
    struct mu_map by_address, by_key; /* the first owns the leases */
    struct lease_call *calls;         /* the oldest comes first */
    size_t wanted_blocks;
    int64_t held_back_since_ms; /* see prv_leases_hold_back() */
    /* Numbers of changes of the filter: the last, the one that the running
     * prv_filter_sync() covers, and the last that is in effect. */
    uint64_t changed, syncing, synced;
    struct mu_timer *soon, *sweep;
    bool is_stopping;
};

static void settle(void *arg);

static void settle_soon(struct prv_leases *l)
{
    if (l->soon == NULL && !l->is_stopping) {
        l->soon = l->host->timer_start(l->host, 0, settle, l);
    }
}

/* ---- leases ---- */

static struct lease *lease_at(struct prv_leases *l, uint32_t address)
{
    struct lease *s = mu_map_get(&l->by_address, trf_ip_format(address).s);
    if (s == NULL) {
        s = PLUG_NEW(struct lease);
        *s = (struct lease){.l = l, .address = address};
        mu_map_put(&l->by_address, trf_ip_format(address).s, s);
    }
    return s;
}

static void tell_filter(struct lease *s)
{
    prv_filter_set_lease(s->l->filter, s->address, s->member);
    s->change = ++s->l->changed;
}

static void
hold(struct lease *s, const char *key, const char *member, const char *container)
{
    s->state = LEASE_HELD;
    s->key = plug_strdup(key);
    s->member = plug_strdup(member);
    s->container = plug_strdup(container);
    mu_map_put(&s->l->by_key, key, s);
    tell_filter(s);
}

static void forget_holder(struct lease *s)
{
    if (s->key != NULL && mu_map_get(&s->l->by_key, s->key) == s) {
        mu_map_remove(&s->l->by_key, s->key);
    }
    free(mu_steal(&s->key));
    free(mu_steal(&s->member));
    free(mu_steal(&s->container));
}

size_t prv_leases_count(const struct prv_leases *l, uint32_t block)
{
    size_t count = 0;
    mu_map_foreach (e, &l->by_address) {
        const struct lease *s = e->value;
        count += s->state != LEASE_FREE &&
                 (block == 0 ||
                  trf_range_has((struct trf_range){block, SVC_BLOCK_BITS}, s->address));
    }
    return count;
}

static bool is_held_back(const struct lease *s)
{
    return s->state == LEASE_FREE && s->l->held_back_since_ms != 0 &&
           s->ended_ms >= s->l->held_back_since_ms;
}

/* Peers and clients may remember an address, so the one that has rested longest wins. But
 * a member first takes back what is held back for it, or a crash loop would use up all.
 */
static struct lease *choose_address(struct prv_leases *l, const char *member)
{
    struct lease *best = NULL;
    for (size_t i = 0; i < l->place.block_count * BLOCK_TASKS; i++) {
        uint32_t offset = FIRST_TASK + (uint32_t)(i % BLOCK_TASKS);
        struct lease *s = lease_at(l, l->blocks[i / BLOCK_TASKS].first + offset);
        if (is_held_back(s) && !s->is_busy && s->last_member != NULL &&
            strcmp(s->last_member, member) == 0) {
            return s;
        }
        if (s->state == LEASE_FREE && !s->is_busy && !is_held_back(s) &&
            (best == NULL || s->ended_ms < best->ended_ms)) {
            best = s;
        }
    }
    return best;
}

/* ---- the disk ---- */

static void write_lease(void *arg)
{
    struct lease *s = arg;
    mu_auto_free char *path =
        plug_format("%s/%s", s->l->dir, trf_ip_format(s->address).s);
    mu_auto_free char *text =
        s->key != NULL ? plug_format("%s\n%s\n%s\n", s->key, s->member, s->container)
                       : plug_strdup("");
    (void)mkdir(s->l->dir, 0700); /* open() reports the failure */
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    s->written_status = fd < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    plug_close(fd);
}

/* If the file of an ended lease cannot be emptied, the next agent ends it again. */
static void on_written(void *arg)
{
    struct lease *s = arg;
    s->is_busy = false;
    s->disk_status = s->written_status;
    if (s->state == LEASE_UNSTORED && s->disk_status == 0) {
        s->state = LEASE_HELD;
    }
    settle_soon(s->l);
}

static void store(struct lease *s)
{
    s->is_busy = true;
    plug_jobs_work(&s->l->jobs, write_lease, on_written, s);
}

static void read_lease(struct prv_leases *l, int dir, const char *name)
{
    char text[LEASE_FILE_MAX], *rest = text;
    struct stat st;
    if (trf_ip_parse(name) == 0 || fstatat(dir, name, &st, 0) < 0) {
        return;
    }
    struct lease *s = lease_at(l, trf_ip_parse(name));
    s->ended_ms = (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000;
    if (plug_read_file(dir, name, text, sizeof(text)) > 0) {
        const char *key = strsep(&rest, "\n"), *member = strsep(&rest, "\n"),
                   *container = strsep(&rest, "\n");
        /* No task has got a lease whose file is incomplete. */
        if (rest != NULL && svc_is_member(member)) {
            hold(s, key, member, container);
        }
    }
}

/* ---- the agent's tasks ---- */

static bool is_live(const struct mu_local_task_row *row)
{
    return !row->completed && !mu_task_state_is_terminal(row->state);
}

static void on_live_container(void *arg, const void *data)
{
    const struct mu_local_task_row *row = data;
    if (is_live(row)) {
        mu_map_put(arg, row->container->s, arg);
    }
}

/* A later run of a task may have the same id, but never the same container. */
static void on_task_of_call(void *arg, const void *data)
{
    const struct mu_local_task_row *row = data;
    if (is_live(row) && mu_pairs_get(&row->info->labels, MU_LABEL_MEMBER) != NULL) {
        *(struct mu_container_id *)arg = *row->container;
    }
}

/* Make a lease again whose file is lost, while its task runs. */
static void on_running_task(void *arg, const void *data)
{
    struct prv_leases *l = arg;
    const struct mu_local_task_row *row = data;
    const char *member = mu_pairs_get(&row->info->labels, MU_LABEL_MEMBER);
    for (size_t i = 0; member != NULL && is_live(row) && i < row->status_count; i++) {
        struct lease *s = mu_map_get(&l->by_address, row->statuses[i].ip);
        if (s != NULL && s->state == LEASE_HELD && s->key == NULL &&
            svc_is_member(member)) {
            hold(s, row->container->s, member, row->container->s);
            store(s);
        }
    }
}

static void on_link_found(void *arg, uint32_t address)
{
    lease_at(arg, address)->state = LEASE_HELD;
}

static void end_lease(struct lease *s)
{
    mu_text_set(&s->last_member, s->member);
    forget_holder(s);
    s->state = LEASE_ENDING;
    s->ended_ms = s->l->host->wall_ms(s->l->host);
    tell_filter(s);
    store(s);
}

static void on_sweep(void *arg)
{
    struct prv_leases *l = arg;
    struct mu_map live = {0};
    l->sweep = NULL;
    bool knows_tasks =
        l->core->query(l->core, MU_Q_LOCAL_TASKS, NULL, on_live_container, &live) >= 0;
    for (const struct lease_call *c = l->calls; c != NULL; c = c->next) {
        const struct lease *s = mu_map_get(&l->by_key, c->key);
        if (s != NULL) {
            mu_map_put(&live, s->container, l);
        }
    }
    mu_map_foreach (e, &l->by_address) {
        struct lease *s = e->value;
        if (s->is_busy || s->state == LEASE_FREE || s->state == LEASE_ENDING) {
            continue;
        }
        if (knows_tasks && (s->key == NULL || mu_map_get(&live, s->container) == NULL) &&
            !prv_link_exists(s->address)) {
            end_lease(s);
        } else if (s->state == LEASE_UNSTORED) {
            store(s);
        }
    }
    mu_map_release(&live);
    settle_soon(l);
}

/* ---- calls ---- */

static void begin_lease(struct prv_leases *l, const struct lease_call *c)
{
    struct lease *s = choose_address(l, c->member);
    if (s != NULL) {
        struct mu_container_id container = {0};
        (void)l->core->query(l->core, MU_Q_LOCAL_TASKS, c->task_id, on_task_of_call,
                             &container);
        hold(s, c->key, c->member, container.s[0] != '\0' ? container.s : c->key);
        s->state = LEASE_UNSTORED;
        s->disk_status = 0;
        store(s);
    }
}

static void connect_link(void *arg)
{
    struct lease_call *c = arg;
    c->status = prv_link_connect(&c->link, c->namespace_path, &c->error);
}

static void on_link_connected(void *arg)
{
    struct lease_call *c = arg;
    c->working_on->is_busy = false;
    c->working_on = NULL;
    c->is_done = true;
    settle_soon(c->l);
}

/* The answer to lease() does not wait for the filter, so the rules are made while the
 * container starts. connect() waits for them. */
static void advance(struct prv_leases *l, struct lease_call *c)
{
    struct lease *s = mu_map_get(&l->by_key, c->key);
    if (s == NULL && c->connected_cb != NULL) {
        c->status = mu_fail(&c->error, MU_E_NOT_FOUND, "the container has no address");
        c->is_done = true;
    } else if (s == NULL && l->obstacle == NULL) {
        begin_lease(l, c);
    }
    if (s == NULL || s->state != LEASE_HELD || l->place.block_count == 0) {
        return;
    }
    c->link = (struct prv_link){.address = s->address,
                                .gateway = prv_gateway(&l->place),
                                .host_address = prv_host_address(&l->place),
                                .mtu = l->place.mtu,
                                .range = l->place.range};
    if (c->lease_cb != NULL) {
        c->is_done = true;
    } else if (!s->is_busy && s->change <= l->synced) {
        s->is_busy = true;
        c->working_on = s;
        plug_jobs_work(&l->jobs, connect_link, on_link_connected, c);
    }
}

static void answer(const struct lease_call *c)
{
    const char *text = c->status < 0 ? c->error.text : "";
    if (c->connected_cb != NULL) {
        c->connected_cb(c->arg, c->status, text);
        return;
    }
    const struct trf_ip address = trf_ip_format(c->link.address),
                        gateway = trf_ip_format(c->link.gateway),
                        range = trf_range_format(c->link.range);
    const struct mu_network_lease lease = {.struct_size = sizeof(lease),
                                           .mtu = c->link.mtu,
                                           .address = address.s,
                                           .gateway = gateway.s,
                                           .range = range.s};
    c->lease_cb(c->arg, c->status, text, c->status < 0 ? NULL : &lease);
}

static void remove_call(struct lease_call *c)
{
    PLUG_UNLINK(&c->l->calls, c);
    free(c->key);
    free(c->member);
    free(c->task_id);
    free(c->namespace_path);
    free(c);
}

static void on_synced(void *arg)
{
    struct prv_leases *l = arg;
    l->synced = l->syncing;
    mu_map_foreach (e, &l->by_address) {
        struct lease *s = e->value;
        if (s->state == LEASE_ENDING && s->change <= l->synced) {
            s->state = LEASE_FREE;
        }
    }
    settle_soon(l);
}

static void settle_blocks(struct prv_leases *l, size_t waiting)
{
    size_t used = waiting;
    for (size_t i = 0; i < l->place.block_count; i++) {
        used += prv_leases_count(l, l->blocks[i].first);
    }
    mu_map_foreach (e, &l->by_address) {
        used += is_held_back(e->value);
    }
    size_t wanted = used == 0 ? 0 : (used + SPARE_ADDRESSES - 1) / BLOCK_TASKS + 1;
    wanted = wanted < SVC_BLOCKS_MAX ? wanted : SVC_BLOCKS_MAX;
    if (wanted != l->wanted_blocks) {
        l->wanted_blocks = wanted;
        l->events->wants_blocks(l->arg, wanted);
    }
}

static void settle(void *arg)
{
    struct prv_leases *l = arg;
    size_t waiting = 0;
    l->soon = NULL;
    /* A callback may add and cancel calls, but only this loop removes them. */
    for (struct lease_call *c = l->calls, *next; c != NULL; c = next) {
        if (l->core != NULL && !c->is_done && !c->is_cancelled && c->working_on == NULL) {
            advance(l, c);
            waiting += !c->is_done && mu_map_get(&l->by_key, c->key) == NULL;
        }
        if (c->is_done && !c->is_cancelled) {
            answer(c);
        }
        next = c->next;
        if (c->working_on == NULL && (c->is_done || c->is_cancelled)) {
            remove_call(c);
        }
    }
    if (l->core == NULL || l->is_stopping) {
        return;
    }
    if (l->syncing == l->synced && l->changed > l->synced) {
        l->syncing = l->changed;
        prv_filter_sync(l->filter, on_synced, l);
    }
    if (l->sweep == NULL && prv_leases_count(l, 0) > 0) {
        l->sweep = l->host->timer_start(l->host, SWEEP_MS, on_sweep, l);
    }
    settle_blocks(l, waiting);
}

static struct lease_call *add_call(struct prv_leases *l, const char *key, void *arg)
{
    struct lease_call **at = &l->calls;
    while (*at != NULL) {
        at = &(*at)->next;
    }
    *at = PLUG_NEW(struct lease_call);
    **at = (struct lease_call){.l = l, .key = plug_strdup(key), .arg = arg};
    settle_soon(l);
    return *at;
}

static void ask_lease(void *instance,
                      const char *key,
                      const struct mu_task_info *task,
                      mu_lease_cb cb,
                      void *arg)
{
    struct lease_call *c = add_call(instance, key, arg);
    c->lease_cb = cb;
    c->member = plug_strdup(mu_pairs_get(&task->labels, MU_LABEL_MEMBER));
    c->task_id = plug_strdup(task->id.s);
    if (c->member == NULL || !svc_is_member(c->member) || strchr(key, '\n') != NULL) {
        c->status = mu_fail(&c->error, MU_E_INVALID,
                            "the task's label " MU_LABEL_MEMBER " is not valid");
        c->is_done = true;
    }
}

static void ask_connect(void *instance,
                        const char *key,
                        const char *namespace_path,
                        mu_connected_cb cb,
                        void *arg)
{
    struct lease_call *c = add_call(instance, key, arg);
    c->connected_cb = cb;
    c->namespace_path = plug_strdup(namespace_path);
}

static void cancel_calls(void *instance, const void *arg)
{
    struct prv_leases *l = instance;
    for (struct lease_call *c = l->calls; c != NULL; c = c->next) {
        if (c->arg == arg) {
            c->is_cancelled = true;
            settle_soon(l);
        }
    }
}

static bool waits_for(void *instance, const char *key, struct mu_buf *text)
{
    const struct prv_leases *l = instance;
    const struct lease *s = mu_map_get(&l->by_key, key);
    const struct lease_call *c = l->calls;
    while (c != NULL && (c->is_cancelled || strcmp(c->key, key) != 0)) {
        c = c->next;
    }
    if (c == NULL) {
        return false;
    }
    if (l->obstacle != NULL && (s == NULL || l->place.block_count == 0)) {
        mu_buf_printf(text, "the private network: %s", l->obstacle);
    } else if (l->place.block_count == 0) {
        mu_buf_puts(text, "the private network: the leading master has not given this "
                          "host a block of addresses yet");
    } else if (s == NULL) {
        mu_buf_printf(text,
                      "an address of the private network: all %zu of this host are in "
                      "use%s, and it has got no further block of --private_range",
                      l->place.block_count * BLOCK_TASKS,
                      l->held_back_since_ms != 0
                          ? " or held back while an unreachable agent's host still runs"
                          : "");
    } else if (s->state == LEASE_UNSTORED && s->disk_status < 0) {
        mu_buf_printf(text, "the disk: its address cannot be stored in %s: %s", l->dir,
                      mu_strerror(s->disk_status));
    } else {
        mu_buf_puts(text, "this host's rules for the private network");
    }
    return true;
}

const struct mu_network_calls prv_leases_calls = {.struct_size = sizeof(prv_leases_calls),
                                                  .lease = ask_lease,
                                                  .connect = ask_connect,
                                                  .cancel = cancel_calls,
                                                  .waits_for = waits_for};

/* ---- life ---- */

struct prv_leases *prv_leases_create(const struct mu_host *host)
{
    struct prv_leases *l = PLUG_NEW(struct prv_leases);
    l->host = l->jobs.host = host;
    return l;
}

void prv_leases_start(struct prv_leases *l,
                      const struct mu_core *core,
                      const char *dir,
                      struct prv_filter *filter,
                      const struct prv_leases_events *events,
                      void *arg)
{
    struct mu_strings names = {0};
    l->core = core;
    l->filter = filter;
    l->events = events;
    l->arg = arg;
    l->dir = plug_format("%s/leases", dir);
    int fd = open(l->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0) {
        (void)plug_read_names(fd, LEASE_FILES_MAX, &names); /* the links tell the rest */
    }
    for (size_t i = 0; i < names.count; i++) {
        read_lease(l, fd, names.v[i]);
    }
    plug_close(fd);
    mu_strings_release(&names);
    /* The containers of a deleted work directory may still have their addresses. */
    prv_links_each(on_link_found, l);
    (void)core->query(core, MU_Q_LOCAL_TASKS, NULL, on_running_task, l);
    settle_soon(l);
}

void prv_leases_set_place(struct prv_leases *l, const struct prv_place *place)
{
    l->place = place != NULL ? *place : (struct prv_place){0};
    for (size_t i = 0; i < l->place.block_count; i++) {
        l->blocks[i] = l->place.blocks[i];
    }
    l->place.blocks = l->blocks;
    settle_soon(l);
}

void prv_leases_set_obstacle(struct prv_leases *l, const char *text)
{
    mu_text_set(&l->obstacle, text);
    settle_soon(l);
}

void prv_leases_hold_back(struct prv_leases *l, int64_t since_ms)
{
    if (since_ms != l->held_back_since_ms) {
        l->held_back_since_ms = since_ms;
        settle_soon(l);
    }
}

void prv_leases_stop(struct prv_leases *l, mu_cb stopped_cb, void *arg)
{
    l->is_stopping = true;
    l->host->timer_cancel(l->host, mu_steal(&l->soon));
    l->host->timer_cancel(l->host, mu_steal(&l->sweep));
    plug_jobs_wait(&l->jobs, stopped_cb, arg);
}

void prv_leases_destroy(struct prv_leases *l)
{
    if (l == NULL) {
        return;
    }
    for (struct lease_call *c = l->calls, *next; c != NULL; c = next) {
        next = c->next;
        remove_call(c);
    }
    mu_map_foreach (e, &l->by_address) {
        struct lease *s = e->value;
        forget_holder(s);
        free(s->last_member);
        free(s);
    }
    mu_map_release(&l->by_address);
    mu_map_release(&l->by_key);
    free(l->dir);
    free(l->obstacle);
    free(l);
}
