/* See balance.h. */
#include "machine/moves/balance.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_failover.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/prng.h"
#include "base/vec.h"
#include "containers/partners.h"
#include "launch/matcher.h"
#include "machine/deployments/rolling.h"

/* A host gets instances only from hosts whose load is more than a tenth higher. */
#define TOLERANCE 1.1
/* The planner blocks the master, so its work is limited. One unit is a look at a host or
 * an instance, and a comparison with an offer costs MATCH_WORK. */
#define WORK_MAX 20000000u
#define MATCH_WORK 100u

enum { CPUS, MEMORY, KINDS };

struct bin { /* the planner's state of a host */
    struct balance_host *host;
    size_t index;
    double total[KINDS], used[KINDS];
    bool is_stuck; /* nothing can leave it in this pass */
    struct {
        size_t *v;
        size_t count, cap;
    } instances;
};

struct balancer {
    struct balance *b;
    struct bin *bins;
    struct bin **order; /* the open hosts, emptiest first */
    size_t open_count, work;
    struct mu_prng prng;
};

struct choice {
    size_t instance;
    struct bin *to; /* NULL: no move */
    double peak;    /* the higher load of both hosts afterwards */
    size_t crowd;   /* instances of the same app that stay behind */
};

/* ---- which apps ---- */

bool balance_may_move(const struct mu_app *def)
{
    struct rolling_limits l;
    rolling_limits(def->instances, &def->upgrade, false, 0, &l);
    return !def->every_host && def->disk_count == 0 && def->borrows.count == 0 &&
           def->externals.count == 0 && !plug_has_mount(def, plug_mount_needs_its_host) &&
           plug_option_find(&def->parameters, PLUG_OPTIONS_JOIN PLUG_OPTIONS_SHARE) ==
               NULL &&
           l.min_healthy < l.max_capacity;
}

bool balance_may_spread(const struct mu_app *def)
{
    struct rolling_limits l;
    rolling_limits(def->instances, &def->upgrade, false, 0, &l);
    return def->instances > 1 && l.max_capacity > def->instances && !def->never_twice &&
           !plug_asks_for_one(def) && balance_may_move(def);
}

/* ---- loads ---- */

static double size_of(const struct mu_app *def, int kind)
{
    return (double)(kind == CPUS ? def->cpus_milli + def->executor_cpus_milli
                                 : def->mem_milli + def->executor_mem_milli);
}

/* The load with `more` further instances of def. def may be NULL. */
static double load_with(const struct bin *h, const struct mu_app *def, int more)
{
    double load = 0;
    for (int k = 0; k < KINDS; k++) {
        double used = h->used[k] + (def != NULL ? more * size_of(def, k) : 0);
        load = h->total[k] > 0 && used / h->total[k] > load ? used / h->total[k] : load;
    }
    return load;
}

static int by_load(const void *a, const void *b)
{
    const struct bin *x = *(struct bin *const *)a, *y = *(struct bin *const *)b;
    if (x->host->after != y->host->after) {
        return x->host->after < y->host->after ? -1 : 1;
    }
    return (x->index > y->index) - (x->index < y->index);
}

/* Set the load of h after a move, and keep the hosts sorted. */
static void update_load(struct balancer *p, struct bin *h)
{
    struct bin **v = p->order;
    struct bin **at = bsearch(&h, v, p->open_count, sizeof(*v), by_load);
    MU_ASSERT(at != NULL);
    size_t others = p->open_count - 1, low = 0, high = others;
    memmove(at, at + 1, (others - (size_t)(at - v)) * sizeof(*v));
    h->host->after = load_with(h, NULL, 0);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (by_load(&v[middle], &h) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    memmove(&v[low + 1], &v[low], (others - low) * sizeof(*v));
    v[low] = h;
    p->work += p->open_count / 4;
}

/* ---- where an instance may go ---- */

static size_t count_on(struct balancer *p, const struct bin *h, const struct mu_app *def)
{
    size_t n = 0;
    for (size_t i = 0; i < h->instances.count; i++) {
        n += p->b->instances[h->instances.v[i]].def == def;
    }
    p->work += h->instances.count;
    return n;
}

struct places {
    struct constraint_place *v;
    size_t count, cap;
};

static struct constraint_place place_of(const struct balance_host *h)
{
    return (struct constraint_place){h->all->hostname, &h->all->attributes};
}

/* Collect where the other instances of the app are. Only constraints need them. */
static void find_others(struct balancer *p, size_t instance, struct places *out)
{
    const struct balance_instance *all = p->b->instances;
    const struct mu_app *def = all[instance].def;
    size_t i = instance;
    while (def->constraint_count > 0 && i > 0 && all[i - 1].def == def) {
        i--;
    }
    for (; def->constraint_count > 0 && i < p->b->instance_count && all[i].def == def;
         i++) {
        if (i != instance) {
            MU_VEC_PUSH(out, place_of(&p->b->hosts[all[i].to]));
        }
    }
    p->work += out->count;
}

static size_t count_in_group(const char *field,
                             const struct balance_host *h,
                             const struct places *others)
{
    const char *own =
        constraint_field_value(field, h->all->hostname, &h->all->attributes);
    size_t n = 0;
    for (size_t i = 0; i < others->count && own != NULL; i++) {
        const char *value =
            constraint_field_value(field, others->v[i].host, others->v[i].attributes);
        n += value != NULL && strcmp(value, own) == 0;
    }
    return n;
}

/* GROUP_BY sees only groups that have instances. So it would let the last instance of a
 * group join another group. */
static bool keeps_groups(const struct mu_app *def,
                         const struct bin *from,
                         const struct bin *to,
                         const struct places *others)
{
    for (size_t i = 0; i < def->constraint_count; i++) {
        const struct mu_constraint *c = &def->constraints[i];
        if (c->op == MU_OP_GROUP_BY && count_in_group(c->field, to->host, others) >
                                           count_in_group(c->field, from->host, others)) {
            return false;
        }
    }
    return true;
}

/* Does an instance of def fit into `free` of h? If so, and if `out` is not NULL, *out
 * becomes what it takes. */
static bool fits_into(struct balancer *p,
                      const struct mu_app *def,
                      const struct bin *h,
                      const struct mu_resources *free,
                      const struct places *others,
                      struct mu_resources *out)
{
    struct match_request in = match_request_for(def, h->host->all);
    in.role = p->b->role;
    in.placed = others->v;
    in.placed_count = others->count;
    in.free = free;
    in.network = p->b->network;
    in.query_master = p->b->query_master;
    in.query_arg = p->b->query_arg;
    struct match_result m;
    match_offer(&in, &p->prng, &m);
    bool is_match = m.matched;
    if (out != NULL) {
        mu_resources_copy(out, &m.resources);
    }
    match_result_release(&m);
    p->work += MATCH_WORK + others->count * def->constraint_count * 10;
    return is_match;
}

static bool is_better(double peak, size_t crowd, const struct choice *best)
{
    return best->to == NULL || peak < best->peak ||
           (peak == best->peak && crowd > best->crowd);
}

/* Find the emptiest host that the instance should move to, unless no such move can be
 * better than `best`. */
static struct choice find_host(struct balancer *p,
                               struct bin *from,
                               size_t instance,
                               const struct choice *best)
{
    const struct mu_app *def = p->b->instances[instance].def;
    struct choice c = {.instance = instance, .crowd = count_on(p, from, def) - 1};
    struct places others = {0};
    double high = from->host->after, left = load_with(from, def, -1);
    /* The peak is at least `left`. This saves most comparisons with offers. */
    if (!is_better(left, c.crowd, best)) {
        return c;
    }
    find_others(p, instance, &others);
    for (size_t i = 0; i < p->open_count && c.to == NULL && p->work < WORK_MAX; i++) {
        struct bin *to = p->order[i];
        double low = to->host->after, reached = load_with(to, def, 1);
        p->work++;
        if (low * TOLERANCE >= high) {
            break;
        }
        c.peak = reached > left ? reached : left;
        /* A move must not just turn the difference round, nor gather the instances of an
         * app on fewer hosts. */
        if (c.peak < high && reached - left <= (high - low) / 2 &&
            count_on(p, to, def) <= c.crowd && keeps_groups(def, from, to, &others) &&
            fits_into(p, def, to, &to->host->free, &others, NULL)) {
            c.to = to;
        }
    }
    MU_VEC_RELEASE(&others);
    return c;
}

static struct choice choose_move(struct balancer *p, struct bin *from)
{
    struct choice best = {0};
    const struct mu_app *tried = NULL;
    for (size_t i = 0; i < from->instances.count && p->work < WORK_MAX; i++) {
        size_t instance = from->instances.v[i];
        if (p->b->instances[instance].def == tried) {
            continue;
        }
        tried = p->b->instances[instance].def;
        struct choice c = find_host(p, from, instance, &best);
        if (c.to != NULL && is_better(c.peak, c.crowd, &best)) {
            best = c;
        }
    }
    return best;
}

/* ---- moves ---- */

/* Free what an instance of def has on h. Its random ports are not known, and stay taken.
 */
static void give_back(struct balancer *p, const struct mu_app *def, struct bin *h)
{
    struct mu_resources taken = {0};
    bool are_fixed = true;
    for (size_t i = 0; i < ports_defined(def); i++) {
        uint16_t port;
        are_fixed = are_fixed && (!ports_wants(def, i, &port) || port != 0);
    }
    (void)fits_into(p, def, h, &h->host->all->resources, &(struct places){0}, &taken);
    for (size_t i = 0; i < taken.count; i++) {
        const struct mu_resources one = {.v = &taken.v[i], .count = 1, .cap = 1};
        if ((are_fixed || one.v->type == MU_VALUE_SCALAR) &&
            mu_resources_add(&h->host->free, &one, NULL) < 0) {
            break; /* the host then seems fuller than it is */
        }
    }
    mu_resources_release(&taken);
}

/* An instance that is chosen twice makes one move, or none if it is back where it was. */
static void note_move(struct balance *b, size_t instance)
{
    size_t kept = 0;
    for (size_t i = 0; i < b->move_count; i++) {
        b->moves[kept] = b->moves[i];
        kept += b->moves[i] != instance;
    }
    b->moves[kept] = instance;
    b->move_count = kept + (b->instances[instance].to != b->instances[instance].from);
}

static void make_move(struct balancer *p, struct bin *from, const struct choice *c)
{
    struct balance_instance *one = &p->b->instances[c->instance];
    struct mu_resources taken = {0};
    (void)fits_into(p, one->def, c->to, &c->to->host->free, &(struct places){0}, &taken);
    int rc = mu_resources_subtract(&c->to->host->free, &taken, NULL);
    MU_ASSERT(rc == 0);
    mu_resources_release(&taken);
    give_back(p, one->def, from);
    for (int k = 0; k < KINDS; k++) {
        from->used[k] -= size_of(one->def, k);
        c->to->used[k] += size_of(one->def, k);
    }
    update_load(p, from);
    update_load(p, c->to);
    size_t at = 0;
    while (from->instances.v[at] != c->instance) {
        at++;
    }
    MU_VEC_REMOVE(&from->instances, at);
    MU_VEC_PUSH(&c->to->instances, c->instance);
    one->to = c->to->index;
    note_move(p->b, c->instance);
}

/* Relieve the hosts until each is stuck. Returns true if an instance has moved. */
static bool run_pass(struct balancer *p)
{
    bool has_moved = false;
    for (size_t i = 0; i < p->open_count; i++) {
        p->order[i]->is_stuck = false;
    }
    for (size_t i = p->open_count; i > 0 && !p->b->is_partial;) {
        struct bin *from = p->order[--i];
        struct choice c = from->is_stuck ? (struct choice){0} : choose_move(p, from);
        from->is_stuck = c.to == NULL;
        p->b->is_partial = ++p->work >= WORK_MAX ||
                           (c.to != NULL && p->b->move_count == BALANCE_MOVES_MAX);
        if (c.to != NULL && !p->b->is_partial) {
            make_move(p, from, &c);
            has_moved = true;
            i = p->open_count;
        }
    }
    return has_moved;
}

/* One host has all instances of an app, which begin at `first`. Move one to the emptiest
 * other host. */
static bool part_instances(struct balancer *p, size_t first)
{
    const struct balance_instance *one = &p->b->instances[first];
    struct bin *from = &p->bins[one->to];
    struct choice c = {.instance = first};
    struct places others = {0};
    find_others(p, first, &others);
    for (size_t i = 0; i < p->open_count && c.to == NULL && p->work < WORK_MAX; i++) {
        struct bin *to = p->order[i];
        if (to != from && fits_into(p, one->def, to, &to->host->free, &others, NULL)) {
            c.to = to;
        }
    }
    MU_VEC_RELEASE(&others);
    p->b->is_partial =
        p->work >= WORK_MAX || (c.to != NULL && p->b->move_count == BALANCE_MOVES_MAX);
    if (c.to == NULL || p->b->is_partial) {
        return false;
    }
    make_move(p, from, &c);
    return true;
}

/* Give each app a second host, whatever the loads are. Returns true if an instance has
 * moved. */
static bool part_apps(struct balancer *p)
{
    const struct balance_instance *all = p->b->instances;
    size_t count = p->b->instance_count, end;
    bool has_moved = false;
    for (size_t first = 0; first < count && !p->b->is_partial; first = end) {
        bool is_together = p->b->hosts[all[first].to].is_open;
        for (end = first + 1; end < count && all[end].def == all[first].def; end++) {
            is_together = is_together && all[end].to == all[first].to;
        }
        if (is_together && end > first + 1 && part_instances(p, first)) {
            has_moved = true;
        }
    }
    p->work += count;
    return has_moved;
}

static void fill_bin(struct bin *h, struct balance_host *host, size_t index)
{
    static const char *const names[KINDS] = {"cpus", "mem"};
    *h = (struct bin){.host = host, .index = index};
    for (int k = 0; k < KINDS; k++) {
        h->total[k] = (double)mu_resources_scalar(&host->all->resources, names[k]);
        h->used[k] = h->total[k] - (double)mu_resources_scalar(&host->free, names[k]);
    }
    host->before = host->after = load_with(h, NULL, 0);
}

void balance_plan(struct balance *b)
{
    struct balancer p = {.b = b};
    mu_prng_seed(&p.prng, 1); /* it only picks ports */
    p.bins = mu_xcalloc(b->host_count + 1, sizeof(*p.bins));
    p.order = mu_xcalloc(b->host_count + 1, sizeof(*p.order));
    for (size_t i = 0; i < b->host_count; i++) {
        fill_bin(&p.bins[i], &b->hosts[i], i);
        if (b->hosts[i].is_open) {
            p.order[p.open_count++] = &p.bins[i];
        }
    }
    for (size_t i = 0; i < b->instance_count; i++) {
        b->instances[i].to = b->instances[i].from;
        MU_VEC_PUSH(&p.bins[b->instances[i].from].instances, i);
    }
    b->move_count = 0;
    b->is_partial = false;
    qsort(p.order, p.open_count, sizeof(*p.order), by_load);
    /* A move may make room for an instance of a host that was stuck. */
    while (part_apps(&p) || (!b->only_spreads && run_pass(&p))) {
    }
    for (size_t i = 0; i < b->host_count; i++) {
        MU_VEC_RELEASE(&p.bins[i].instances);
    }
    free(p.bins);
    free(p.order);
}
