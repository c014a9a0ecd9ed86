/* See parts.h. */
#include "parts.h"

#include <errno.h>
#include <string.h>

#include "backup/backup_file.h"
#include "interfaces/supplies.h"
#include "kit/alloc.h"

/* A part lives as long as the process, so callbacks may close it at any time. */
struct mu_store {
    struct sto_parts *all;
    const char *name;
    struct mu_omap entries; /* key -> struct value */
    size_t bytes, pending_bytes;
    struct mu_store_user user; /* zeroed: the part is not open */
    bool is_told;              /* the user's latest event was `loaded` */
    bool owes_lost;            /* implies is_told */
    char *damage;
};

struct value {
    size_t len;
    bool is_removal; /* only in a commit */
    char bytes[];
};

struct commit {
    struct mu_list link;
    struct mu_store *part;
    uint64_t token;         /* 0: its leadership has ended */
    struct mu_omap changes; /* key -> struct value */
    size_t bytes;
    bool is_wipe;
    mu_registry_done_cb cb; /* NULL: close has called it */
    void *arg;
};

/* ---- entries ---- */

static struct mu_store *part_of(struct sto_parts *p, const char *name)
{
    struct mu_store *s = mu_omap_get(&p->parts, name);
    if (s == NULL) {
        s = PLUG_NEW(struct mu_store);
        (void)mu_omap_put(&p->parts, name, s);
        *s = (struct mu_store){.all = p, .name = mu_omap_find(&p->parts, name)->key};
    }
    return s;
}

static struct value *value_create(const void *bytes, size_t len)
{
    struct value *v = plug_alloc(sizeof(*v) + len + 1);
    v->len = len;
    if (len > 0) {
        memcpy(v->bytes, bytes, len);
    }
    return v;
}

static size_t size_of(const char *key, const struct value *v)
{
    return v != NULL && !v->is_removal ? strlen(key) + v->len : 0;
}

/* Takes v. */
static void set_entry(struct mu_store *s, const char *key, struct value *v)
{
    struct value *old = mu_omap_remove(&s->entries, key);
    s->bytes = s->bytes - size_of(key, old) + size_of(key, v);
    free(old);
    free(v->is_removal ? v : mu_omap_put(&s->entries, key, v));
}

static void release_values(struct mu_omap *map)
{
    mu_omap_foreach (e, map) {
        free(e->value);
    }
    mu_omap_release(map);
}

/* ---- telling the plugins ---- */

static void finish(struct commit *c, int status, const char *text)
{
    mu_list_remove(&c->link);
    c->part->pending_bytes -= c->bytes;
    release_values(&c->changes);
    if (c->cb != NULL) {
        c->cb(c->arg, status, text);
    }
    free(c);
}

static struct commit *oldest(const struct sto_parts *p, const struct mu_store *s)
{
    mu_list_each (struct commit, c, &p->commits, link) {
        if (s == NULL || c->part == s) {
            return c;
        }
    }
    return NULL;
}

static void report_damage(struct mu_store *s, const char *why);

static void settle_part(struct mu_store *s)
{
    const struct sto_parts *p = s->all;
    if (oldest(p, s) != NULL) {
        return;
    }
    if (s->owes_lost) {
        s->owes_lost = s->is_told = false;
        s->user.lost(s->user.arg);
    }
    if (!p->is_loaded || s->user.loaded == NULL || s->is_told || s->damage != NULL) {
        return;
    }
    if (s->bytes > s->user.max_bytes) {
        mu_auto_free char *why = plug_format("they have %zu bytes, and its limit is %u",
                                             s->bytes, s->user.max_bytes);
        report_damage(s, why);
    } else {
        s->is_told = true;
        s->user.loaded(s->user.arg, p->core->is_restored(p->core));
    }
}

static void on_turn(void *arg)
{
    struct sto_parts *p = arg;
    p->turn = NULL;
    for (struct commit *c; (c = oldest(p, NULL)) != NULL && c->token == 0;) {
        finish(c, MU_E_UNKNOWN_OUTCOME,
               "the leadership has ended before the registry confirmed the change");
    }
    mu_omap_foreach (e, &p->parts) {
        settle_part(e->value);
    }
}

static void settle_later(struct sto_parts *p)
{
    if (p->turn == NULL && !p->is_stopped) {
        p->turn = p->host->timer_start(p->host, 0, on_turn, p);
    }
}

/* ---- events of the core ---- */

static void on_attach(void *instance, const struct mu_framework_core *core)
{
    ((struct sto_parts *)instance)->core = core;
}

static void on_entry(void *instance, const char *key, const void *value, size_t len)
{
    const char *slash = strchr(key, '/');
    if (slash != NULL) {
        mu_auto_free char *name = mu_xstrndup(key, (size_t)(slash - key));
        set_entry(part_of(instance, name), slash + 1, value_create(value, len));
    }
}

static void on_recovered(void *instance, int status, const char *text)
{
    struct sto_parts *p = instance;
    (void)text; /* the core reports errors */
    p->is_loaded = status == 0 && !p->is_stopped;
    p->is_unreadable = status == MU_E_CORRUPT;
    settle_later(p);
}

static void on_follow(void *instance)
{
    struct sto_parts *p = instance;
    p->is_loaded = p->is_unreadable = false;
    mu_list_each (struct commit, c, &p->commits, link) {
        c->token = 0;
    }
    mu_omap_foreach (e, &p->parts) {
        struct mu_store *s = e->value;
        s->owes_lost = s->is_told;
        s->bytes = 0;
        release_values(&s->entries);
        free(mu_steal(&s->damage));
    }
    settle_later(p);
}

static void on_committed(void *instance, uint64_t token, int status, const char *text)
{
    struct sto_parts *p = instance;
    if (!p->is_loaded) {
        return;
    }
    /* After any other error, the registry may differ from the memory. It also accepts no
     * commit before the next leadership. */
    if (status < 0 && status != -ENOSPC && status != -EDQUOT && status != -ENOBUFS &&
        status != -E2BIG) {
        p->host->log(p->host, MU_WARN,
                     "ending the leadership, because the outcome of a commit is unknown",
                     "error=%s", text != NULL ? text : mu_strerror(status));
        on_follow(p);
        p->core->abdicate(p->core);
        return;
    }
    /* A refusal may overtake older commits. */
    mu_list_each (struct commit, c, &p->commits, link) {
        if (c->token != token) {
            continue;
        }
        for (struct mu_omap_entry *e = c->changes.first; status == 0 && e != NULL;
             e = e->next) {
            set_entry(c->part, e->key, mu_steal(&e->value));
        }
        if (status == 0 && c->is_wipe) {
            p->host->log(p->host, MU_WARN, "entries of a plugin wiped", "name=%s",
                         c->part->name);
            free(mu_steal(&c->part->damage));
        }
        settle_later(p);
        finish(c, status, text != NULL || status == 0 ? text : mu_strerror(status));
        return;
    }
}

static void on_metrics(void *instance, mu_metric_cb cb, void *arg)
{
    const struct sto_parts *p = instance;
    double damaged = 0;
    mu_omap_foreach (e, &p->parts) {
        damaged += ((const struct mu_store *)e->value)->damage != NULL;
    }
    cb(arg, "store/damaged_parts", damaged);
    cb(arg, "store/unreadable", p->is_unreadable);
}

const struct mu_framework_ops sto_owner = {
    .struct_size = sizeof(sto_owner),
    .attach = on_attach,
    .follow = on_follow,
    .store = BACKUP_PLUGINS,
    .entry = on_entry,
    .recovered = on_recovered,
    .committed = on_committed,
    .fenced = on_follow,
    .metrics = on_metrics,
};

/* ---- calls of the plugins ---- */

static int check_loaded(const struct sto_parts *p, bool is_ready, struct mu_error *err)
{
    if (p->core == NULL || p->is_stopped || !p->core->may_act(p->core)) {
        return mu_fail(err, MU_E_NOT_LEADER, "this master does not lead");
    }
    return p->is_loaded && is_ready
               ? 0
               : mu_fail(
                     err, MU_E_UNAVAILABLE,
                     "the store of plugins is not loaded, and 'muster status' says why");
}

static int check_part(const struct mu_store *s, struct mu_error *err)
{
    return s->damage != NULL
               ? mu_fail(err, MU_E_CORRUPT, "the entries of '%s' cannot be used: %s",
                         s->name, s->damage)
               : check_loaded(s->all, s->is_told && !s->owes_lost, err);
}

static int open_part(void *instance,
                     const struct mu_host *host,
                     const struct mu_store_user *user,
                     struct mu_store **out,
                     struct mu_error *err)
{
    struct sto_parts *p = instance;
    if (!MU_HAS(struct mu_store_user, user, arg) || user->loaded == NULL ||
        user->lost == NULL || user->max_bytes == 0 ||
        user->max_bytes > MU_STORE_BYTES_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "a user of the store needs struct_size, both callbacks, and "
                       "max_bytes from 1 to %u",
                       MU_STORE_BYTES_MAX);
    }
    struct mu_store *s = part_of(p, p->plugin_of(host));
    if (s->user.loaded != NULL) {
        return mu_fail(err, MU_E_EXISTS, "'%s' has opened the store already", s->name);
    }
    s->user = *user;
    settle_later(p);
    *out = s;
    return 0;
}

static void close_part(struct mu_store *s)
{
    if (s == NULL) {
        return;
    }
    s->user = (struct mu_store_user){0};
    s->is_told = s->owes_lost = false;
    /* The commits stay, because the memory must get their changes. A callback cannot
     * remove one. */
    mu_list_each (struct commit, c, &s->all->commits, link) {
        if (c->part == s && !c->is_wipe && c->cb != NULL) {
            mu_registry_done_cb cb = c->cb;
            c->cb = NULL;
            cb(c->arg, MU_E_UNKNOWN_OUTCOME,
               "the store was closed before the registry confirmed the change");
        }
    }
}

static int
get_entry(struct mu_store *s, const char *key, struct mu_slice *out, struct mu_error *err)
{
    int rc = check_part(s, err);
    const struct value *v = rc == 0 ? mu_omap_get(&s->entries, key) : NULL;
    if (v != NULL) {
        *out = (struct mu_slice){v->bytes, v->len};
    }
    return rc < 0 ? rc : v != NULL;
}

static int list_entries(struct mu_store *s,
                        const char *prefix,
                        mu_registry_entry_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    int rc = check_part(s, err);
    const struct mu_omap_entry *e =
        rc == 0 ? mu_omap_lower_bound(&s->entries, prefix) : NULL;
    for (; e != NULL && strncmp(e->key, prefix, strlen(prefix)) == 0; e = e->next) {
        const struct value *v = e->value;
        cb(arg, e->key, v->bytes, v->len);
    }
    return rc;
}

/* Takes the changes of `c`. */
static void send_commit(struct commit c)
{
    struct sto_parts *p = c.part->all;
    struct mu_registry_op *ops = plug_alloc_array(c.changes.count + 1, sizeof(*ops));
    size_t count = 0;
    mu_omap_foreach (e, &c.changes) {
        const struct value *v = e->value;
        ops[count++] = (struct mu_registry_op){plug_format("%s/%s", c.part->name, e->key),
                                               v->is_removal ? NULL : v->bytes, v->len};
    }
    c.token = ++p->token;
    c.part->pending_bytes += c.bytes;
    struct commit *kept = plug_copy(&c, sizeof(c));
    mu_list_init(&kept->link);
    mu_list_append(&p->commits, &kept->link);
    p->core->commit(p->core, ops, count, c.token);
    while (count > 0) {
        free((void *)(uintptr_t)ops[--count].key);
    }
    free(ops);
}

static void add_change(struct commit *c, const struct mu_registry_op *op)
{
    struct value *v = value_create(op->value, op->value != NULL ? op->value_len : 0);
    v->is_removal = op->value == NULL;
    c->bytes += strlen(op->key) + v->len;
    (void)mu_omap_put(&c->changes, op->key, v);
}

static int commit_entries(struct mu_store *s,
                          const struct mu_registry_op *ops,
                          size_t count,
                          mu_registry_done_cb cb,
                          void *arg,
                          struct mu_error *err)
{
    struct commit c = {.part = s, .cb = cb, .arg = arg};
    size_t after = s->bytes;
    int rc = count > 0 ? check_part(s, err)
                       : mu_fail(err, MU_E_INVALID, "a commit needs a key");
    for (const struct mu_registry_op *op = ops; rc == 0 && op < ops + count; op++) {
        if (op->key == NULL || op->key[0] == '\0' || strlen(op->key) > MU_STORE_KEY_MAX ||
            mu_omap_get(&c.changes, op->key) != NULL) {
            rc = mu_fail(
                err, MU_E_INVALID,
                "the key '%.64s' must have 1 to %u bytes, and be in a commit once",
                op->key != NULL ? op->key : "", MU_STORE_KEY_MAX);
        } else if (op->value != NULL && op->value_len > MU_REGISTRY_VALUE_MAX) {
            rc = mu_fail(err, MU_E_LIMIT,
                         "the value of '%.64s' has %zu bytes, and the limit is %u",
                         op->key, op->value_len, MU_REGISTRY_VALUE_MAX);
        } else {
            add_change(&c, op);
            after += size_of(op->key, mu_omap_get(&c.changes, op->key));
            after -= size_of(op->key, mu_omap_get(&s->entries, op->key));
        }
    }
    /* Each earlier commit may still fail, so its removals do not count yet. */
    if (rc == 0 && after + s->pending_bytes > s->user.max_bytes) {
        rc =
            s->pending_bytes > 0
                ? mu_fail(err, -EAGAIN,
                          "earlier commits of '%s' may fill its limit of %u bytes",
                          s->name, s->user.max_bytes)
                : mu_fail(err, MU_E_LIMIT,
                          "the entries of '%s' would have %zu bytes, and its limit is %u",
                          s->name, after, s->user.max_bytes);
    }
    if (rc == 0) {
        send_commit(c);
    } else {
        release_values(&c.changes);
    }
    return rc;
}

static void report_damage(struct mu_store *s, const char *why)
{
    const struct mu_host *host = s->all->host;
    if (s->damage == NULL && s->all->is_loaded && !s->owes_lost) {
        s->damage = plug_strdup(why);
        s->owes_lost = s->is_told;
        host->log(host, MU_ERROR, "a plugin cannot use its stored entries",
                  "name=%s error=%s", s->name, why);
        settle_later(s->all);
    }
}

static void
list_problems(void *instance, void (*cb)(void *arg, const char *text), void *arg)
{
    const struct sto_parts *p = instance;
    mu_omap_foreach (e, &p->parts) {
        const struct mu_store *s = e->value;
        if (s->damage != NULL) {
            mu_auto_free char *text =
                plug_format("the plugin %s cannot use its stored entries (see 'A damaged "
                            "store of plugins' in the manual): %s",
                            s->name, s->damage);
            cb(arg, text);
        } else if (plug_is_scarce(s->bytes, s->user.max_bytes)) {
            mu_auto_free char *text =
                plug_format("the plugin %s stores %zu of at most %u bytes, and can soon "
                            "store no change. Delete what it need not keep",
                            s->name, s->bytes, s->user.max_bytes);
            cb(arg, text);
        }
    }
}

const struct mu_store_calls sto_interface = {
    .struct_size = sizeof(sto_interface),
    .open = open_part,
    .close = close_part,
    .get = get_entry,
    .list = list_entries,
    .commit = commit_entries,
    .report_damage = report_damage,
    .problems = list_problems,
};

int sto_wipe(struct sto_parts *p,
             const char *plugin,
             mu_registry_done_cb cb,
             void *arg,
             struct mu_error *err)
{
    struct mu_store *s = mu_omap_get(&p->parts, plugin);
    int rc = check_loaded(p, true, err);
    if (rc < 0) {
        return rc;
    }
    if (s == NULL || (s->entries.count == 0 && s->damage == NULL)) {
        return mu_fail(err, MU_E_NOT_FOUND, "no plugin '%.64s' has stored entries",
                       plugin);
    }
    if (oldest(p, s) != NULL || (s->user.loaded != NULL && s->damage == NULL)) {
        return mu_fail(err, MU_E_CONFLICT,
                       "'%s' works with its entries, so switch it off first", s->name);
    }
    struct commit c = {.part = s, .is_wipe = true, .cb = cb, .arg = arg};
    mu_omap_foreach (e, &s->entries) {
        add_change(&c, &(struct mu_registry_op){.key = e->key});
    }
    send_commit(c);
    return 0;
}

void sto_stop(struct sto_parts *p)
{
    on_follow(p);
    p->is_stopped = true;
}

void sto_release(struct sto_parts *p)
{
    mu_omap_foreach (e, &p->parts) {
        release_values(&((struct mu_store *)e->value)->entries);
    }
    release_values(&p->parts);
}
