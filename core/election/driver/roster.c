/* See roster.h. */
#include "election/driver/roster.h"

#include <string.h>

#include "base/alloc.h"
#include "election/driver/member.h"
#include "interfaces/seats.h"
#include "peers/member.h"

struct seat {
    struct seat *next; /* sorted by hostname, address and port */
    struct mu_member member;
    bool is_away, is_listed; /* is_listed: named in the election's latest list */
    uint64_t away_at_ms;     /* on host->now_ms */
    int64_t away_wall_ms;
};

struct roster {
    const struct mu_host *host;
    const struct seat *own;
    struct seat *seats; /* one for each master, always including this master */
};

/* A master's place is its hostname, IP address and port. Masters are compared by place,
 * because a master that restarts gets a new id. */
static int compare_places(const struct mu_member *a, const struct mu_member *b)
{
    int order = strcmp(a->hostname, b->hostname);
    order = order != 0 ? order : strcmp(a->ip, b->ip);
    return order != 0 ? order : (int)a->port - (int)b->port;
}

static struct seat *find(const struct roster *r, const struct mu_member *m)
{
    for (struct seat *s = r->seats; s != NULL; s = s->next) {
        if (compare_places(&s->member, m) == 0) {
            return s;
        }
    }
    return NULL;
}

static struct seat *add(struct roster *r, const struct mu_member *m)
{
    struct seat **at = &r->seats;
    while (*at != NULL && compare_places(&(*at)->member, m) < 0) {
        at = &(*at)->next;
    }
    struct seat *s = MU_NEW(struct seat);
    plug_member_copy(&s->member, m);
    s->next = *at;
    *at = s;
    return s;
}

static void drop(struct roster *r, struct seat *gone)
{
    struct seat **at = &r->seats;
    while (*at != gone) {
        at = &(*at)->next;
    }
    *at = gone->next;
    plug_member_release(&gone->member);
    free(gone);
}

static void
log_master(const struct roster *r, int level, const char *text, const struct mu_member *m)
{
    char address[MEMBER_ADDRESS_MAX];
    member_address(m, address);
    r->host->log(r->host, level, text, "hostname=%s address=%s id=%s", m->hostname,
                 address, m->id);
}

static void drop_longest_away(struct roster *r)
{
    struct seat *oldest = NULL;
    for (struct seat *s = r->seats; s != NULL; s = s->next) {
        if (s->is_away && (oldest == NULL || s->away_at_ms < oldest->away_at_ms)) {
            oldest = s;
        }
    }
    if (oldest != NULL) {
        drop(r, oldest);
    }
}

static void take_seat(struct roster *r, struct seat *s, const struct mu_member *m)
{
    if (s->is_away) {
        log_master(r, MU_INFO, "a master is back", m);
    }
    s->is_away = false;
    s->is_listed = true;
    plug_member_release(&s->member);
    plug_member_copy(&s->member, m);
}

static void on_members(void *arg, const struct mu_member *const *members, size_t count)
{
    struct roster *r = arg;
    for (struct seat *s = r->seats; s != NULL; s = s->next) {
        s->is_listed = false;
    }
    /* Update the known masters first, so that a new master cannot replace a master that
     * has just returned. After a crash, the list can name an address twice for a moment.
     * The newer entry is later in the list, so it overwrites the older entry. */
    for (size_t i = 0; i < count; i++) {
        struct seat *s = find(r, members[i]);
        if (s != NULL) {
            take_seat(r, s, members[i]);
        }
    }
    for (struct seat *s = r->seats; s != NULL; s = s->next) {
        /* Never mark this master as away. It is running, even if it does not stand for
         * election at the moment. */
        if (!s->is_listed && !s->is_away && s != r->own) {
            s->is_away = true;
            s->away_at_ms = r->host->now_ms(r->host);
            s->away_wall_ms = r->host->wall_ms(r->host);
            log_master(r, MU_WARN, "a master has left the election", &s->member);
        }
    }
    for (size_t i = count; i-- > 0;) {
        if (find(r, members[i]) == NULL) {
            drop_longest_away(r);
            (void)add(r, members[i]);
            log_master(r, MU_INFO, "a master has joined the election", members[i]);
        }
    }
}

static bool is_removed(const struct roster *r, const struct mu_member *m)
{
    const struct plug_seats *seats = plug_seats_find(r->host);
    char address[MEMBER_ADDRESS_MAX];
    member_address(m, address);
    for (uint32_t i = 0; seats != NULL && i < seats->count; i++) {
        if (strcmp(seats->v[i].address, address) == 0) {
            return false;
        }
    }
    return seats != NULL;
}

static void drop_forgotten(struct roster *r)
{
    uint64_t now = r->host->now_ms(r->host);
    struct seat *next;
    for (struct seat *s = r->seats; s != NULL; s = next) {
        next = s->next;
        if (s->is_away &&
            (now - s->away_at_ms >= ROSTER_AWAY_MAX_MS || is_removed(r, &s->member))) {
            drop(r, s);
        }
    }
}

int roster_query(struct roster *r,
                 const struct mu_member *leader,
                 mu_row_cb cb,
                 void *arg)
{
    int rows = 0;
    drop_forgotten(r);
    if (leader != NULL) {
        const struct mu_member_row row = {.member = leader, .state = MU_MEMBER_LEADS};
        cb(arg, &row);
        rows++;
    }
    for (const struct seat *s = r->seats; s != NULL; s = s->next) {
        if (leader != NULL && compare_places(&s->member, leader) == 0) {
            continue;
        }
        const struct mu_member_row row = {
            .member = &s->member,
            .state = s->is_away ? MU_MEMBER_AWAY : MU_MEMBER_STANDS_BY,
            .away_ms = s->is_away ? s->away_wall_ms : 0,
        };
        cb(arg, &row);
        rows++;
    }
    return rows;
}

bool roster_has_host(const struct roster *r, const char *hostname)
{
    for (const struct seat *s = r->seats; s != NULL; s = s->next) {
        if (!s->is_away && strcmp(s->member.hostname, hostname) == 0) {
            return true;
        }
    }
    return false;
}

void roster_metrics(struct roster *r, mu_metric_cb cb, void *arg)
{
    size_t present = 0;
    size_t away = 0;
    drop_forgotten(r);
    for (const struct seat *s = r->seats; s != NULL; s = s->next) {
        present += !s->is_away;
        away += s->is_away;
    }
    cb(arg, "election/masters", (double)present);
    cb(arg, "election/masters_away", (double)away);
}

/* ---- life ---- */

struct roster *roster_create(const struct mu_host *host, const struct mu_member *self)
{
    struct roster *r = MU_NEW(struct roster);
    r->host = host;
    r->own = add(r, self);
    return r;
}

int roster_start(struct roster *r,
                 const struct mu_election_ops *ops,
                 void *election,
                 struct mu_error *err)
{
    bool can_watch = ops->watch_members != NULL;
    return can_watch ? ops->watch_members(election, on_members, r, err) : 0;
}

void roster_destroy(struct roster *r)
{
    if (r == NULL) {
        return;
    }
    while (r->seats != NULL) {
        drop(r, r->seats);
    }
    free(r);
}
