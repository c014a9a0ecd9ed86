/* See requests.h. */
#include "requests.h"

#include "answers.h"
#include "ejections.h"
#include "kit/alloc.h"

/* management.txt, section 9.1. These columns never move. */
enum request_column {
    COLUMN_BACKEND = 0,
    COLUMN_SERVER = 1,
    COLUMN_OPEN = 4,
    COLUMN_SESSIONS = 7,
    COLUMN_DRESP = 11,
    COLUMN_ECON = 13,
    COLUMN_ERESP = 14,
    COLUMN_WRETR = 15,
    COLUMN_WREDIS = 16,
    COLUMN_2XX = 40,
    COLUMN_5XX = 43,
    COLUMN_OTHER = 44,
    COLUMN_SRV_ABRT = 50,
    COLUMN_COUNT
};

enum {
    HANG_MS = 10000,
    HANG_REQUESTS = 5,
    HANG_ARRIVALS = 3,
    REPEATS_KEPT = 100,
    HABIT_MIN = 5,
    HABIT_MAX = 20,
    HABIT_LOSS = 9, /* for a slow answer, so nine of ten must be prompt */
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t growth_of(uint64_t now, uint64_t *last)
{
    uint64_t growth = now > *last ? now - *last : 0;
    *last += growth;
    return growth;
}

/* Take up to `most` from the stock, and return how much that was. */
static uint64_t draw(uint64_t *stock, uint64_t most)
{
    uint64_t drawn = smaller(*stock, most);
    *stock -= drawn;
    return drawn;
}

void hap_requests_notice(struct hap_pool *p, uint64_t sessions, uint64_t open)
{
    p->tally.is_due |= growth_of(sessions, &p->tally.sessions) > 0 || p->tally.was_open;
    p->tally.was_open = open > 0;
}

static bool is_urgent_pool(const struct hap_pool *p)
{
    bool is_judged =
        !hap_is_tcp(p->live_kind) && p->service != NULL && p->service->has_release;
    return is_judged || mu_list_linked(&p->watched);
}

void hap_requests_ask(const struct hap_model *m, bool only_urgent, struct mu_buf *out)
{
    /* The notes are read until they have expired, because they then begin at zero. */
    if (!only_urgent && m->notes.count > 0) {
        (void)mu_buf_puts(out, HAP_NOTES_COMMAND "\n");
    }
    mu_map_foreach (e, &m->backends) {
        const struct hap_pool *p = e->value;
        if (only_urgent ? is_urgent_pool(p) : p->tally.is_due) {
            (void)mu_buf_printf(out, "%sshow stat %s 6 -1\n",
                                out->len == 0 ? HAP_NOTES_COMMAND "\n" : "", e->key);
        }
    }
}

/* ---- the stick table ---- */

/* `what` is a status, "slow", or both, as in "503slow". */
static void add_server_note(struct hap_server_tally *t, const char *what, uint64_t count)
{
    if (strncmp(what, "101", 3) == 0) {
        t->upgrades += count;
    } else if (strncmp(what, "501", 3) == 0 || strncmp(what, "505", 3) == 0) {
        t->unsupported += count;
    } else {
        t->unavailable += strncmp(what, "503", 3) == 0 ? count : 0;
        t->slow += strstr(what, "slow") != NULL ? count : 0;
    }
}

/* The key is BACKEND for stalled uploads, or BACKEND/SERVER/WHAT. */
static void add_note(const struct hap_model *m, char *key, uint64_t count, uint64_t users)
{
    char *f[3];
    size_t parts = hap_split(key, '/', f, 3);
    struct hap_pool *p = mu_map_get(&m->backends, key);
    struct hap_server *s = p != NULL && parts == 3 ? mu_map_get(&p->servers, f[1]) : NULL;
    if (p != NULL && parts == 1) {
        p->tally.stalled += count;
        p->tally.uploads = users;
    } else if (s != NULL) {
        add_server_note(&s->tally, f[2], count);
    }
}

/* A line is "0x55d0: key=b1/10.0.0.1:80/slow use=0 exp=59748 gpc0=1". */
static void take_notes(struct hap_model *m, char *answer)
{
    struct mu_map notes = {0};
    for (char *line; (line = hap_next_line(&answer)) != NULL;) {
        char *key = strstr(line, " key=");
        const char *value = strstr(line, " gpc0="), *use = strstr(line, " use=");
        if (key == NULL || value == NULL || use == NULL) {
            continue;
        }
        uint64_t now = hap_number(value + strlen(" gpc0="));
        key += strlen(" key=");
        key[strcspn(key, " ")] = '\0';
        uint64_t *last = mu_map_remove(&m->notes, key);
        last = last != NULL ? last : PLUG_NEW(uint64_t);
        uint64_t growth = now >= *last ? now - *last : now; /* or it had expired */
        *last = now;
        free(mu_map_put(&notes, key, last));
        add_note(m, key, m->drops_counts ? 0 : growth, hap_number(use + strlen(" use=")));
    }
    hap_drop_notes(m);
    m->notes = notes;
}

/* ---- the counters ---- */

static void report_count(const struct hap_model *m, struct svc_line line)
{
    if (line.requests > 0 && !m->drops_counts && m->counted != NULL) {
        m->counted(m->counted_arg, &line);
    }
}

/* A short stall makes many answers slow at once, so one look takes at most half. */
static void note_habit(struct hap_server_tally *t, uint64_t prompt, uint64_t slow)
{
    uint64_t habit = t->habit + prompt;
    (void)draw(&habit, smaller(slow * HABIT_LOSS, habit - t->habit / 2));
    t->habit = (uint32_t)smaller(habit, HABIT_MAX);
}

/* Returns how many more open requests hang. Their timeout would come long after a
 * canary's promotion, and after the visitors have left. Long polls and batches also wait,
 * so something must show that answers are due: the other servers give them, or this one
 * used to, and requests keep coming. */
static uint64_t count_hung(const struct hap_model *m,
                           struct hap_server *s,
                           uint64_t open,
                           bool has_answered)
{
    struct hap_server_tally *t = &s->tally;
    const struct hap_pool *p = s->pool;
    t->hung = draw(&open, t->hung);
    t->older = draw(&open, has_answered ? open : t->older);
    (void)draw(&open, p->tally.uploads);
    uint64_t count = smaller(t->waiting, open), others = p->servers.count - 1;
    t->arrivals += open > t->waiting;
    t->waiting = open;
    if (has_answered || count + t->hung == 0) {
        t->silent_ms = m->now_ms;
        t->prompt = p->tally.prompt;
        t->arrivals = open > 0;
        return 0;
    }
    uint64_t due =
        others > 0 ? smaller(count, (p->tally.prompt - t->prompt) / others) : 0;
    /* A new instance that hangs from its start is judged by the one that it replaces. */
    bool is_successor = t->answers == 0 && p->tally.prompt == t->prompt;
    uint32_t habit = is_successor ? p->tally.habit : t->habit;
    if (habit < HABIT_MIN || t->arrivals < HANG_ARRIVALS) {
        count = due;
    }
    uint64_t silence_ms = m->now_ms - t->silent_ms;
    if (silence_ms < HANG_MS || silence_ms < p->live_slow_ms ||
        count + t->hung < HANG_REQUESTS) {
        return 0;
    }
    t->prompt += due * others;
    t->waiting -= count;
    t->hung += count;
    return count;
}

/* Returns how many requests have ended without an answer and without a repeat. `known`
 * sessions have had another outcome.
 *
 * eresp rises for an error of the connection, and again for the missing answer. HAProxy
 * 2.6 takes a reset for such an error, and 3.0 every hang-up. So the count lies between
 * half of eresp and all of it. The sessions that have ended decide within that range.
 * They cannot decide alone, because clients give up, and long answers end late. */
static uint64_t
count_broken(struct hap_server *s, char *const *f, uint64_t known, uint64_t retried)
{
    /* eresp includes the breaks after a good head. A client can cause those. */
    uint64_t most = hap_number(f[COLUMN_ERESP]);
    (void)draw(&most, hap_number(f[COLUMN_SRV_ABRT]));
    most = growth_of(most, &s->tally.broken);
    uint64_t stalled = draw(&s->pool->tally.stalled, (most + 1) / 2);
    (void)draw(&most, 2 * stalled);
    uint64_t least = (most - smaller(most, retried) + 1) / 2;

    uint64_t ended = hap_number(f[COLUMN_SESSIONS]);
    (void)draw(&ended, hap_number(f[COLUMN_OPEN]));
    ended = growth_of(ended, &s->tally.ended);
    (void)draw(&ended, known + stalled);
    return ended < least ? least : smaller(ended, most);
}

/* `lost` of the server's repeats have ended with an error for the visitor. */
static void report_server(const struct hap_model *m, struct hap_server *s, uint64_t lost)
{
    struct hap_server_tally *t = &s->tally;
    struct hap_outcomes o = t->unreported;
    t->unreported = (struct hap_outcomes){0};
    (void)draw(&o.repeats, lost);
    /* Many servers close a connection just when the next request arrives. That can happen
     * once for each answer, and says nothing against them. */
    t->excuses += o.requests - o.bad;
    o.repeats -= draw(&t->excuses, o.repeats);
    t->excuses = smaller(t->excuses, REPEATS_KEPT);
    t->unsettled = smaller(t->unsettled, REPEATS_KEPT);
    uint64_t more = lost + o.repeats;
    if (s->instance_id != NULL) {
        report_count(m, (struct svc_line){.type = SVC_LINE_REQUESTS,
                                          .id = s->instance_id,
                                          .agent_id = s->agent_id,
                                          .requests = o.requests + more,
                                          .bad = o.bad + more,
                                          .slow = o.slow,
                                          .not_503 = o.not_503 + more,
                                          .repeated = o.repeats});
    }
}

/* A request counts when its outcome is known. The number of sessions would also have
 * those that still wait, and those that the client has given up. */
static void count_server(const struct hap_model *m, struct hap_server *s, char *const *f)
{
    struct hap_server_tally *t = &s->tally;
    uint64_t answers = 0;
    for (size_t i = COLUMN_2XX; i <= COLUMN_OTHER; i++) {
        answers += hap_number(f[i]);
    }
    answers = growth_of(answers, &t->answers);
    uint64_t errors =
        growth_of(hap_number(f[COLUMN_5XX]) + hap_number(f[COLUMN_OTHER]), &t->errors);
    s->pool->tally.explained += errors;
    errors -= draw(&t->unsupported, errors);
    uint64_t others = errors - draw(&t->unavailable, errors);

    /* A refusal raises one of these two, and a hang-up raises both. */
    uint64_t retried = growth_of(hap_number(f[COLUMN_WRETR]), &t->retried);
    uint64_t moved = growth_of(hap_number(f[COLUMN_WREDIS]), &t->moved);
    uint64_t refused = growth_of(hap_number(f[COLUMN_ECON]), &t->refused);
    s->pool->tally.refused += refused;

    uint64_t repeats = retried > moved ? retried : moved;
    uint64_t failed = refused + repeats;
    uint64_t broken = count_broken(s, f, answers + failed, retried);
    s->pool->tally.explained += broken;
    failed += broken;
    uint64_t slow = draw(&t->slow, answers);
    s->pool->tally.prompt += answers - slow;
    note_habit(t, answers - slow, slow);
    if (answers > 0) {
        s->pool->tally.habit = t->habit;
    }
    answers += draw(&t->upgrades, UINT64_MAX);
    bool has_answered = answers > 0;

    /* The end of a request that has hung does not count again. */
    failed -= draw(&t->hung, failed);
    repeats = smaller(repeats, failed);
    answers -= draw(&slow, draw(&t->hung, slow));
    failed += count_hung(m, s, hap_number(f[COLUMN_OPEN]), has_answered);
    errors = smaller(errors, answers);
    if (s->instance_id != NULL && !t->is_mixed) {
        struct hap_outcomes *o = &t->unreported;
        o->requests += answers + failed - repeats;
        o->bad += errors + failed - repeats;
        o->slow += slow;
        o->not_503 += smaller(others, answers) + failed - repeats;
        /* A hang-up raises wretr twice if the same server gets the request again. */
        (void)draw(&repeats, (retried - smaller(retried, moved)) / 2);
        o->repeats += repeats;
        t->unsettled += repeats;
        /* HAProxy itself takes out a server that refuses connections, as one does while
         * it starts, and brings it back within a second. */
        uint64_t refusals = refused + retried + moved - 2 * smaller(retried, moved);
        const struct hap_sample sample = {.good = answers - errors,
                                          .bad =
                                              errors + failed - smaller(refusals, failed),
                                          .slow = slow};
        hap_sample_add(&t->unread, &sample);
    }
    t->is_mixed = false;
}

/* After a second hang-up, the rules of config.c respond with 502, or without Lua refuse
 * the response. No server counts that 502, so it is blamed on the servers that have
 * caused repeats. */
static void settle_repeats(const struct hap_model *m,
                           struct hap_pool *p,
                           char *const *f,
                           uint64_t unconnected)
{
    uint64_t lost = growth_of(hap_number(f[COLUMN_5XX]), &p->tally.errors);
    (void)draw(&lost, p->tally.explained + unconnected);
    p->tally.explained = 0;
    lost += growth_of(hap_number(f[COLUMN_DRESP]), &p->tally.denied);
    /* Earlier repeats take only the blame that the latest ones leave. */
    uint64_t for_earlier = lost;
    mu_map_foreach (e, &p->servers) {
        (void)draw(&for_earlier,
                   ((struct hap_server *)e->value)->tally.unreported.repeats);
    }
    lost -= for_earlier;
    mu_map_foreach (e, &p->servers) {
        struct hap_server *s = e->value;
        if (s->tally.unsettled > 0) {
            uint64_t own =
                draw(&s->tally.unsettled, draw(&lost, s->tally.unreported.repeats));
            own += draw(&s->tally.unsettled, draw(&for_earlier, s->tally.unsettled));
            report_server(m, s, own);
        }
    }
}

/* The backend's line follows those of its servers. Its econ has theirs, and the requests
 * that found no server. */
static void count_unserved(struct hap_model *m, struct hap_pool *p, char *const *f)
{
    uint64_t count = growth_of(hap_number(f[COLUMN_ECON]), &p->tally.unconnected);
    settle_repeats(m, p, f, count);
    count -= draw(&p->tally.refused, count);
    p->tally.stalled = 0;
    p->tally.is_due = false;
    hap_ejections_read(m, p, count);
    if (p->service != NULL) {
        report_count(m, (struct svc_line){.type = SVC_LINE_REQUESTS,
                                          .service_id = p->service->id,
                                          .requests = count,
                                          .bad = count});
    }
}

/* A backend's econ has the connections that were refused or timed out at their last try,
 * and those that found no server. */
static void count_tcp(struct hap_model *m, struct hap_pool *p, char *const *f)
{
    uint64_t begun = growth_of(hap_number(f[COLUMN_SESSIONS]), &p->tally.connections);
    uint64_t failed = growth_of(hap_number(f[COLUMN_ECON]), &p->tally.unconnected);
    p->tally.is_due = false;
    hap_ejections_read(m, p, failed);
    if (p->service != NULL) {
        /* A connection may have begun before the last look. */
        report_count(m, (struct svc_line){.type = SVC_LINE_TCP_COUNTS,
                                          .service_id = p->service->id,
                                          .requests = begun > failed ? begun : failed,
                                          .bad = failed});
    }
}

void hap_requests_take(struct hap_model *m, char *answer)
{
    if (strncmp(answer, "# table:", strlen("# table:")) == 0) {
        take_notes(m, answer);
        return;
    }
    /* Only the backend's line tells how repeats have ended. The last look at a server
     * before its removal has no such line. */
    bool has_backend = strstr(answer, ",BACKEND,") != NULL;
    for (char *line; (line = hap_next_line(&answer)) != NULL;) {
        char *f[COLUMN_COUNT];
        struct hap_pool *p = hap_split(line, ',', f, COLUMN_COUNT) == COLUMN_COUNT
                                 ? mu_map_get(&m->backends, f[COLUMN_BACKEND])
                                 : NULL;
        if (p == NULL) {
            continue;
        }
        struct hap_server *s = mu_map_get(&p->servers, f[COLUMN_SERVER]);
        bool is_backend = strcmp(f[COLUMN_SERVER], "BACKEND") == 0;
        bool is_tcp = hap_is_tcp(p->live_kind);
        if (is_backend && is_tcp) {
            count_tcp(m, p, f);
        } else if (is_backend) {
            count_unserved(m, p, f);
        } else if (s != NULL && !is_tcp) {
            count_server(m, s, f);
            if (!has_backend || s->tally.unsettled == 0) {
                report_server(m, s, 0);
            }
        }
    }
}

void hap_requests_reset(struct hap_model *m)
{
    hap_drop_notes(m);
    mu_map_foreach (e, &m->pools) {
        struct hap_pool *p = e->value;
        p->tally = (struct hap_pool_tally){0};
        mu_map_foreach (s, &p->servers) {
            ((struct hap_server *)s->value)->tally = (struct hap_server_tally){0};
        }
    }
}
