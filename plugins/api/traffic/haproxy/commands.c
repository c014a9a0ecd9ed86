/* See commands.h. */
#include "commands.h"

#include <inttypes.h>

#include "answers.h"
#include "config.h"
#include "ejections.h"
#include "kit/alloc.h"
#include "pins.h"
#include "requests.h"
#include "site_value.h"

/* HAProxy checks a new server a second after its addition, if the check is enabled by
 * then. Every host would connect to every new instance. */
#define SWEEPS_BEFORE_CHECK 3

#define CHECK_IS_ENABLED 4 /* a bit of srv_check_state */

struct hap_expected {
    const char *answer;         /* its beginning; "": none; NULL: counters */
    struct hap_server *deleted; /* by this command, unless it has connections */
};

void hap_batch_release(struct hap_batch *b)
{
    mu_buf_release(&b->text);
    free(b->expected);
    *b = (struct hap_batch){0};
}

static MU_PRINTF(2, 3) struct hap_expected *command(struct hap_batch *b,
                                                    const char *fmt,
                                                    ...)
{
    char *line = NULL;
    va_list args;
    va_start(args, fmt);
    int len = vasprintf(&line, fmt, args);
    va_end(args);
    if (len < 0) {
        abort(); /* no memory */
    }
    (void)mu_buf_printf(&b->text, "%s\n", line);
    free(line);
    b->expected = plug_grow(b->expected, b->count, &b->cap, sizeof(*b->expected));
    b->expected[b->count] = (struct hap_expected){.answer = ""};
    return &b->expected[b->count++];
}

static struct hap_expected *
server_command(struct hap_batch *b, const char *verb, const struct hap_server *s)
{
    return command(b, "%s %s/%s", verb, hap_backend_name(s->pool->number).text, s->name);
}

static void sweep_later(struct hap_model *m, struct hap_server *s)
{
    mu_list_remove(&s->swept);
    mu_list_append(&m->swept, &s->swept);
}

static void
give_backend(struct hap_model *m, struct hap_pool *p, const char *name, uint32_t kind)
{
    p->number = (uint32_t)hap_number(name + 1);
    p->live_kind = kind;
    (void)mu_map_put(&m->backends, hap_backend_name(p->number).text, p);
}

/* ---- changes ---- */

bool hap_has_changes(const struct hap_model *m)
{
    return !mu_list_empty(&m->changed_pools) || !mu_list_empty(&m->changed_doors) ||
           !mu_list_empty(&m->changed_servers);
}

static void write_slow_limit(struct hap_pool *p, struct hap_batch *b)
{
    uint32_t slow_ms = p->service != NULL && p->number != 0 ? p->service->slow_ms : 0;
    if (slow_ms != p->live_slow_ms && slow_ms == 0) {
        command(b, "del map " HAP_MAP " %s", hap_backend_name(p->number).text);
    } else if (slow_ms != p->live_slow_ms) {
        command(b, "%s map " HAP_MAP " %s %" PRIu32, p->live_slow_ms == 0 ? "add" : "set",
                hap_backend_name(p->number).text, slow_ms);
    }
    p->live_slow_ms = slow_ms;
}

static void write_pins(const struct hap_model *m, struct hap_pool *p, struct hap_batch *b)
{
    struct hap_word backend = hap_backend_name(p->number);
    struct mu_map pins = {0};
    if (p->number != 0) {
        hap_pins_list(m, p, &pins);
    }
    mu_map_foreach (e, &pins) {
        const char *live = mu_map_get(&p->live_pins, e->key), *value = e->value;
        if (live == NULL || strcmp(live, value) != 0) {
            command(b, "%s map " HAP_MAP " %s.%s %s", live == NULL ? "add" : "set",
                    backend.text, e->key, value);
        }
    }
    mu_map_foreach (e, &p->live_pins) {
        if (mu_map_get(&pins, e->key) == NULL) {
            command(b, "del map " HAP_MAP " %s.%s", backend.text, e->key);
        }
    }
    hap_drop_pins(&p->live_pins);
    p->live_pins = pins;
}

static void
write_pool_change(struct hap_model *m, struct hap_pool *p, struct hap_batch *b)
{
    struct mu_map *spares = &m->spares[p->kind];
    if (p->service == NULL && p->servers.count == 0) {
        /* Its backend is not used again: a request may still wait for it. */
        if (p->number != 0) {
            command(b, "del map " HAP_MAP " pool:%s", p->key);
        }
        write_slow_limit(p, b);
        write_pins(m, p, b);
        hap_drop_pool(m, p);
        return;
    }
    if (p->service != NULL && p->number == 0 && p->role_path == NULL &&
        spares->first != NULL) {
        give_backend(m, p, spares->first->key, p->kind);
        struct hap_word name = hap_backend_name(p->number);
        (void)mu_map_remove(spares, spares->first->key);
        command(b, "del map " HAP_MAP " spare:%s", name.text);
        command(b, "add map " HAP_MAP " pool:%s %s:%s", p->key, name.text,
                hap_kind_names[p->kind]);
    }
    write_slow_limit(p, b);
    m->lacks_backends |= p->service != NULL && p->live_kind != p->kind;
    bool is_fed = p->service != NULL && p->number != 0;
    if (p->is_fed != is_fed) {
        p->is_fed = is_fed;
        mu_map_foreach (e, &p->servers) {
            (void)hap_touch_server(m, p, e->key);
        }
    }
}

static void set_server(struct hap_batch *b, const struct hap_server *s, const char *what)
{
    command(b, "set server %s/%s %s", hap_backend_name(s->pool->number).text, s->name,
            what);
}

static void add_role_server(struct hap_server *s, struct hap_batch *b)
{
    const char *mark = strchr(s->name, HAP_ROLE_MARK);
    uint32_t kind = s->pool->live_kind;
    uint64_t port = hap_number(mark + 1);
    /* A check of the traffic's own port inherits its protocol, unless the port is named.
     */
    mu_auto_free char *other = port != hap_number(strrchr(s->name, ':') + 1)
                                   ? plug_format(" port %" PRIu64 " check-proto h1", port)
                                   : NULL;
    s->number = ++s->pool->last_server_number;
    s->tally = (struct hap_server_tally){0};
    command(
        b, "add server %s/%s %.*s id %" PRIu32 " weight 0 " HAP_ROLE_CHECK_OPTIONS "%s%s",
        hap_backend_name(s->pool->number).text, s->name, (int)(mark - s->name), s->name,
        s->number, other != NULL ? other : "", hap_kind_options(kind))
        ->answer = "New server registered";
}

/* HAProxy takes a server that is enabled for good. So the server has no weight until it
 * is marked as down, and then only its check can give it traffic. If the agent dies in
 * between, the next one finds the weight 0, and begins again. */
static void switch_role_on(struct hap_server *s, struct hap_batch *b)
{
    if (s->presence == HAP_ABSENT) {
        add_role_server(s, b);
    } else {
        set_server(b, s, "weight 0");
    }
    server_command(b, "enable health", s);
    server_command(b, "enable server", s);
    set_server(b, s, "health down");
    set_server(b, s, "weight 1");
    s->presence = HAP_ON;
}

static bool has_role_check(const struct hap_server *s)
{
    return strchr(s->name, HAP_ROLE_MARK) != NULL;
}

static void switch_on(struct hap_model *m, struct hap_server *s, struct hap_batch *b)
{
    if (has_role_check(s)) {
        switch_role_on(s, b);
        return;
    }
    struct hap_word backend = hap_backend_name(s->pool->number);
    if (s->presence == HAP_ABSENT) {
        s->number = ++s->pool->last_server_number;
        s->tally = (struct hap_server_tally){0};
        command(b, "add server %s/%s %s id %" PRIu32 " " HAP_SERVER_OPTIONS "%s",
                backend.text, s->name, s->name, s->number,
                hap_kind_options(s->pool->live_kind))
            ->answer = "New server registered";
        s->sweeps_left = SWEEPS_BEFORE_CHECK;
    }
    if (s->pool->live_kind == HAP_STICKY) {
        command(b, "enable dynamic-cookie backend %s", backend.text);
    }
    server_command(b, "enable server", s);
    s->presence = HAP_ON;
    sweep_later(m, s);
}

static void write_deletion(struct hap_server *s, struct hap_batch *b)
{
    /* A leaving instance keeps its connections for as long as it passes its role check.
     */
    if (has_role_check(s) && s->leaving_count > 0) {
        return;
    }
    if (has_role_check(s)) {
        server_command(b, "disable server", s);
    }
    /* The counters go with the server. */
    if (!hap_is_tcp(s->pool->live_kind)) {
        if (!b->has_notes) {
            command(b, HAP_NOTES_COMMAND)->answer = NULL;
        }
        b->has_notes = true;
        command(b, "show stat %s 4 %" PRIu32, hap_backend_name(s->pool->number).text,
                s->number)
            ->answer = NULL;
    }
    *server_command(b, "del server", s) = (struct hap_expected){"Server deleted", s};
}

static void switch_off(struct hap_model *m, struct hap_server *s, struct hap_batch *b)
{
    if (has_role_check(s)) {
        set_server(b, s, "weight 0");
    } else {
        server_command(b, "disable server", s);
    }
    write_deletion(s, b);
    s->presence = HAP_OFF;
    s->used = 1; /* until there is proof of the contrary */
    sweep_later(m, s);
}

static void
write_door_change(struct hap_model *m, struct hap_door *d, struct hap_batch *b)
{
    const struct hap_claim *c = hap_door_winner(d);
    if (c == NULL || c->pool->number == 0) {
        if (d->live_value != NULL) {
            command(b, "del map " HAP_MAP " %s", d->key);
        }
        free(mu_steal(&d->live_value));
        hap_drop_unused_door(m, d);
        return;
    }
    mu_auto_free char *value = hap_door_value(c, c->pool->number, c->pool->live_kind);
    if (d->live_value == NULL || strcmp(d->live_value, value) != 0) {
        command(b, "%s map " HAP_MAP " %s %s", d->live_value == NULL ? "add" : "set",
                d->key, value);
        free(d->live_value);
        d->live_value = plug_strdup(value);
    }
}

/* A guarded route comes first and goes last, or an open route above it would get its
 * requests for a moment. */
static void write_door_changes(struct hap_model *m, struct hap_batch *b)
{
    for (int turn = 0; turn < 3; turn++) {
        mu_list_each_safe (struct hap_door, d, &m->changed_doors, changed) {
            const struct hap_claim *c = hap_door_winner(d);
            int own = c != NULL && hap_site_is_guarded(c->site) ? 0
                      : hap_site_is_guarded(d->live_value)      ? 2
                                                                : 1;
            if (own == turn) {
                mu_list_remove(&d->changed);
                write_door_change(m, d, b);
            }
        }
    }
}

static void write_sweep(struct hap_model *m, struct hap_batch *b)
{
    mu_list_each_safe (struct hap_server, s, &m->swept, swept) {
        if (mu_list_linked(&s->changed)) {
            continue;
        }
        if (s->presence == HAP_OFF) {
            write_deletion(s, b);
            continue;
        }
        if (s->presence == HAP_ON && s->sweeps_left > 0 && --s->sweeps_left == 0) {
            server_command(b, "enable health", s);
            /* No check would bring back a server that was taken out before now. */
            command(b, "set server %s/%s health up",
                    hap_backend_name(s->pool->number).text, s->name);
        }
        if (s->presence == HAP_ABSENT || s->sweeps_left == 0) {
            mu_list_remove(&s->swept);
        }
    }
}

void hap_write_changes(struct hap_model *m, bool is_sweep, struct hap_batch *b)
{
    struct mu_map touched = {0}; /* the keys of pools */
    mu_list_each_safe (struct hap_pool, p, &m->changed_pools, changed) {
        mu_list_remove(&p->changed);
        (void)mu_map_put(&touched, p->key, m);
        write_pool_change(m, p, b);
    }
    hap_ejections_settle(m);
    /* Whether a mute server is wanted depends on the others of its pool. */
    if (!mu_list_empty(&m->changed_servers)) {
        mu_list_each (struct hap_server, s, &m->mute_servers, mute) {
            (void)hap_touch_server(m, s->pool, s->name);
        }
    }
    if (is_sweep) {
        write_sweep(m, b);
    }
    mu_list_each (struct hap_server, s, &m->changed_servers, changed) {
        if (s->pool->is_fed && hap_server_is_wanted(s) && s->presence != HAP_ON) {
            switch_on(m, s, b);
        }
        (void)mu_map_put(&touched, s->pool->key, m);
    }
    /* Now the new servers are on, and the leaving ones not yet off. */
    mu_map_foreach (e, &touched) {
        struct hap_pool *p = mu_map_get(&m->pools, e->key);
        if (p != NULL) {
            write_pins(m, p, b);
        }
    }
    mu_map_release(&touched);
    write_door_changes(m, b);
    mu_list_each_safe (struct hap_server, s, &m->changed_servers, changed) {
        mu_list_remove(&s->changed);
        if (!hap_server_is_wanted(s) && s->presence == HAP_ON) {
            switch_off(m, s, b);
        }
        hap_drop_unused_server(m, s);
    }
    mu_list_each (struct hap_leaver, l, &m->draining, link) {
        l->is_withdrawn = true;
    }
}

int hap_take_answers(struct hap_model *m,
                     const struct hap_batch *b,
                     char *answers,
                     struct mu_error *err)
{
    const char *line = mu_buf_str(&b->text);
    for (size_t i = 0; i < b->count; i++) {
        const struct hap_expected *e = &b->expected[i];
        char *answer = hap_next_answer(&answers);
        int len = (int)strcspn(line, "\n");
        if (answer == NULL) {
            return mu_fail(err, MU_E_PROTOCOL, "no answer to '%.*s'", len, line);
        }
        answer += strspn(answer, "\n");
        bool is_done =
            e->answer == NULL ||
            (*e->answer != '\0' ? strstr(answer, e->answer) != NULL : *answer == '\0');
        if (e->answer == NULL) {
            hap_requests_take(m, answer);
        } else if (e->deleted != NULL && is_done) {
            e->deleted->presence = HAP_ABSENT;
            (void)hap_touch_server(m, e->deleted->pool, e->deleted->name);
        } else if (e->deleted == NULL && !is_done) {
            return mu_fail(err, MU_E_PROTOCOL, "'%.*s' in answer to '%.*s'",
                           (int)strcspn(answer, "\n"), answer, len, line);
        }
        line += len + 1;
    }
    return 0;
}

/* ---- what a worker has ---- */

static void forget_all(struct hap_model *m)
{
    mu_map_release(&m->backends);
    for (size_t kind = 0; kind < HAP_KINDS; kind++) {
        mu_map_release(&m->spares[kind]);
    }
    m->lacks_backends = false;
    mu_map_foreach (e, &m->doors) {
        free(mu_steal(&hap_touch_door(m, e->key)->live_value));
    }
    mu_map_foreach (e, &m->pools) {
        struct hap_pool *p = hap_touch_pool(m, e->key);
        p->number = p->live_slow_ms = 0;
        p->live_kind = HAP_NO_KIND;
        hap_drop_pins(&p->live_pins);
        mu_map_foreach (se, &p->servers) {
            struct hap_server *s = hap_touch_server(m, p, se->key);
            s->presence = HAP_ABSENT;
            s->used_in_old = 0;
        }
    }
}

void hap_forget_worker(struct hap_model *m)
{
    struct hap_batch none = {0};
    size_t known = m->backends.count;
    for (size_t kind = HAP_TCP; kind < HAP_KINDS; kind++) {
        known += m->spares[kind].count;
    }
    if (known > 0) {
        forget_all(m);
    }
    hap_write_changes(m, false, &none);
    hap_batch_release(&none);
}

static uint32_t kind_named(const char *name)
{
    uint32_t kind = HAP_KINDS - 1;
    while (kind != HAP_NO_KIND && strcmp(name, hap_kind_names[kind]) != 0) {
        kind--;
    }
    return kind;
}

static void learn_entry(struct hap_model *m,
                        const char *key,
                        const char *value,
                        struct hap_facts *facts)
{
    const char *colon = strchr(value, ':');
    const char *dot = strchrnul(key, '.');
    mu_auto_free char *backend = plug_format("%.*s", (int)(dot - key), key);
    struct hap_pool *p = mu_map_get(&m->backends, backend);
    if (strcmp(key, "frame") == 0) {
        (void)snprintf(facts->frame, sizeof(facts->frame), "%.16s", value);
    } else if (p != NULL && *dot != '\0') {
        free(mu_map_put(&p->live_pins, dot + 1, plug_strdup(value)));
    } else if (p != NULL) {
        p->live_slow_ms = (uint32_t)hap_number(value);
    } else if (strncmp(key, "listen:", 7) == 0) {
        (void)mu_map_put(&facts->listeners, key + 7, facts);
    } else if (strncmp(key, "spare:", 6) == 0) {
        (void)mu_map_put(&m->spares[kind_named(value)], key + 6, m);
    } else if (strncmp(key, "pool:", 5) == 0) {
        if (colon != NULL && kind_named(colon + 1) != HAP_NO_KIND) {
            give_backend(m, hap_touch_pool(m, key + 5), value, kind_named(colon + 1));
        }
    } else {
        struct hap_door *d = hap_touch_door(m, key);
        free(d->live_value);
        d->live_value = plug_strdup(value);
    }
}

static void learn_server(struct hap_model *m, char *line)
{
    enum { BACKEND = 1, NUMBER, NAME, ADMIN_STATE = 6, WEIGHT, CHECK_STATE = 13, FIELDS };
    char *f[FIELDS];
    struct hap_pool *p = hap_split(line, ' ', f, FIELDS) == FIELDS
                             ? mu_map_get(&m->backends, f[BACKEND])
                             : NULL;
    if (p != NULL) {
        struct hap_server *s = hap_touch_server(m, p, f[NAME]);
        bool is_checked = (hap_number(f[CHECK_STATE]) & CHECK_IS_ENABLED) != 0;
        /* Bit 0 is maintenance by a command. */
        s->presence = (hap_number(f[ADMIN_STATE]) & 1) != 0 ? HAP_OFF : HAP_ON;
        s->sweeps_left = is_checked ? 0 : 1;
        if (has_role_check(s)) {
            s->presence = is_checked && hap_number(f[WEIGHT]) > 0 ? s->presence : HAP_OFF;
            s->sweeps_left = 0;
        }
        s->number = (uint32_t)hap_number(f[NUMBER]);
        if (s->number > p->last_server_number) {
            p->last_server_number = s->number;
        }
        s->used = 1;
        sweep_later(m, s);
    }
}

bool hap_learn(struct hap_model *m, char *answers, struct hap_facts *facts)
{
    char *map = hap_next_answer(&answers);
    char *servers = hap_next_answer(&answers);
    if (servers == NULL) {
        return false;
    }
    forget_all(m);
    facts->frame[0] = '\0';
    mu_map_release(&facts->listeners);
    for (char *line; (line = hap_next_line(&map)) != NULL;) {
        char *f[3];
        if (hap_split(line, ' ', f, 3) == 3 && strncmp(f[0], "0x", 2) == 0) {
            learn_entry(m, f[1], f[2], facts);
        }
    }
    for (char *line; (line = hap_next_line(&servers)) != NULL;) {
        learn_server(m, line);
    }
    return true;
}

/* ---- connections of leaving instances ---- */

void hap_list_draining(struct hap_model *m, bool of_old_workers, struct mu_map *out_names)
{
    mu_list_each (struct hap_leaver, l, &m->draining, link) {
        for (size_t i = 0; l->is_withdrawn && i < l->server_count; i++) {
            struct hap_server *s = l->servers[i];
            s->used_in_old = 0;
            if (of_old_workers ? s->pool->number != 0 : s->presence == HAP_OFF) {
                (void)mu_map_put(out_names, hap_backend_name(s->pool->number).text, m);
            }
        }
    }
}

/* A deletion proves that a server is drained, but idle connections prevent it for
 * seconds. They carry no request any more, so it is enough that the server has no
 * session. The count of used connections in "show servers conn" can be too low. */
void hap_take_connections(struct hap_model *m, bool of_old_worker, char *answer)
{
    enum { BACKEND = 0, NAME = 1, USED = 4, FIELDS };
    for (char *line; (line = hap_next_line(&answer)) != NULL;) {
        char *f[FIELDS];
        if (hap_split(line, ',', f, FIELDS) < FIELDS) {
            continue;
        }
        struct hap_pool *p = mu_map_get(&m->backends, f[BACKEND]);
        struct hap_server *s = p != NULL ? mu_map_get(&p->servers, f[NAME]) : NULL;
        if (s != NULL && of_old_worker) {
            s->used_in_old += (uint32_t)hap_number(f[USED]);
        } else if (s != NULL) {
            s->used = (uint32_t)hap_number(f[USED]);
        }
    }
}

void hap_report_draining(struct hap_model *m,
                         void (*cb)(void *arg, const char *instance_id, uint32_t count),
                         void *arg)
{
    mu_list_each_safe (struct hap_leaver, l, &m->draining, link) {
        uint32_t count = 0;
        if (!l->is_withdrawn) {
            continue;
        }
        for (size_t i = 0; i < l->server_count; i++) {
            const struct hap_server *s = l->servers[i];
            /* A server that is on belongs to another instance by now. */
            if (s->presence != HAP_ON) {
                count += s->used_in_old + (s->presence == HAP_OFF ? s->used : 0);
            }
        }
        if (count == 0) {
            mu_list_remove(&l->link);
        }
        if (!l->is_reported || l->reported != count) {
            l->is_reported = true;
            l->reported = count;
            cb(arg, l->id, count);
        }
    }
}
