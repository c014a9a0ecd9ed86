/* See rules.h. */
#include "leader/rules.h"

enum { OBSTACLES_MAX = 5 };

static const struct flo_status *find_status(const struct flo_report *r,
                                            const struct flo_ip *ip)
{
    static const struct flo_status unknown = {.state = FLO_UNKNOWN};
    for (size_t i = 0; r != NULL && i < r->count; i++) {
        if (flo_ip_equals(&r->v[i].ip, ip)) {
            return &r->v[i];
        }
    }
    return &unknown;
}

const struct flo_status *flo_status_of(const struct flo_host *h, const struct flo_ip *ip)
{
    return find_status(h->is_fresh ? h->report : NULL, ip);
}

/* A full list loses its oldest peer that is no host any more. */
static bool make_room(struct flo_address *a, const struct mu_map *hosts)
{
    if (a->peers.count < FLO_PEERS_MAX) {
        return true;
    }
    struct flo_ips former = a->peers;
    mu_map_foreach (e, hosts) {
        const struct flo_host *h = e->value;
        (void)flo_ips_remove(&former, &find_status(h->report, &a->ip)->source);
    }
    return former.count > 0 && flo_ips_remove(&a->peers, &former.v[0]);
}

/* A peer goes only on its own word. A dead or removed host may return with its old plan,
 * and would take the address if it heard no holder. */
bool flo_rules_learn(struct flo_plan *plan,
                     const struct mu_map *hosts,
                     const struct flo_report *before,
                     const struct flo_report *now)
{
    bool has_changed = false;
    for (size_t i = 0; i < plan->count; i++) {
        struct flo_address *a = &plan->v[i];
        const struct flo_ip *was = &find_status(before, &a->ip)->source;
        const struct flo_ip *source = &find_status(now, &a->ip)->source;
        if (a->is_suspended && now->is_gateway && source->s[0] != '\0') {
            a->is_suspended = false;
            has_changed = true;
        }
        if (!now->is_gateway || (source->s[0] != '\0' && !flo_ip_equals(was, source))) {
            has_changed |= flo_ips_remove(&a->peers, was);
        }
        if (now->is_gateway && source->s[0] != '\0' && !flo_ips_has(&a->peers, source) &&
            make_room(a, hosts)) {
            has_changed |= flo_ips_add(&a->peers, source);
        }
    }
    return has_changed;
}

/* The other gateways, as one host sees them. */
struct others {
    size_t able, starting, silent; /* the first two leave out those that are leaving */
    size_t holders, unsettled_holders, outdated_holders;
};

static struct others count_others(const struct mu_map *hosts,
                                  const struct flo_host *own,
                                  const struct flo_ip *ip,
                                  uint32_t peers_hash)
{
    struct others o = {0};
    mu_map_foreach (e, hosts) {
        const struct flo_host *h = e->value;
        const struct flo_status *s = flo_status_of(h, ip);
        bool holds = s->state == FLO_HOLDING;
        if (h != own && h->report != NULL) {
            o.able += !h->is_leaving && (holds || s->state == FLO_STANDBY);
            o.starting += !h->is_leaving && h->is_fresh &&
                          (s->state == FLO_STARTING || s->state == FLO_LEAVING ||
                           s->state == FLO_UNKNOWN);
            o.silent += !h->is_fresh;
            o.holders += holds;
            o.unsettled_holders += holds && s->awaits_provider;
            o.outdated_holders += holds && s->peers_hash != peers_hash;
        }
    }
    return o;
}

void flo_rules_address(const struct mu_map *hosts,
                       const struct flo_host *to,
                       struct flo_address *a)
{
    const struct others o = count_others(hosts, to, &a->ip, flo_ips_hash(&a->peers));
    /* A standby hears a holder. Without its agent, that one learns of no new peer. */
    bool is_holder_hidden = o.holders == 0 && o.able > 0;
    a->may_join = o.outdated_holders == 0 && !is_holder_hidden &&
                  flo_ips_has(&a->peers, &flo_status_of(to, &a->ip)->source);
    a->must_stay = o.able == 0;
    a->may_have_rival = o.silent > 0;
}

bool flo_rules_must_wait(const struct mu_map *hosts,
                         const struct flo_host *leaver,
                         const struct flo_ip *ip)
{
    const struct others o = count_others(hosts, leaver, ip, 0);
    enum flo_state state = flo_status_of(leaver, ip)->state;
    if (state == FLO_HOLDING) {
        return o.able + o.starting > 0;
    }
    if (state == FLO_STANDBY) { /* it may have taken over since its report */
        return o.able > 0;
    }
    /* A silent gateway may be the holder. */
    return state == FLO_LEAVING && o.able > 0 &&
           (o.unsettled_holders > 0 || o.holders + o.silent == 0);
}

enum flo_verdict flo_rules_verdict(const struct mu_map *hosts, const struct flo_ip *ip)
{
    size_t counts[FLO_STATES] = {0};
    mu_map_foreach (e, hosts) {
        const struct flo_host *h = e->value;
        if (h->report != NULL || (!h->is_fresh && !h->lacks_plugin)) {
            counts[flo_status_of(h, ip)->state]++;
        }
    }
    if (counts[FLO_HOLDING] > 0) {
        return counts[FLO_HOLDING] == 1 ? FLO_HELD : FLO_SEVERAL;
    }
    /* A standby hears a holder, and a host can hold the address without its agent. */
    bool may_be_held =
        counts[FLO_STANDBY] + counts[FLO_STARTING] + counts[FLO_UNKNOWN] > 0;
    return may_be_held || hosts->count == 0 ? FLO_NOT_KNOWN : FLO_NONE;
}

/* ---- trials ---- */

static bool may_be_gateway(const struct flo_host *h)
{
    return !h->is_away && (h->report != NULL ? h->report->is_gateway : !h->is_fresh);
}

static const struct flo_trial *answer_of(const struct flo_host *h,
                                         const struct flo_trial *trial)
{
    return h->report != NULL && h->report->trial.number == trial->number
               ? &h->report->trial
               : NULL;
}

bool flo_rules_is_tried(const struct mu_map *hosts, const struct flo_trial *trial)
{
    mu_map_foreach (e, hosts) {
        const struct flo_host *h = e->value;
        if (may_be_gateway(h) && !h->lacks_plugin && answer_of(h, trial) == NULL) {
            return false;
        }
    }
    return true;
}

static const char *obstacle_of(const struct flo_host *h,
                               const struct flo_trial *answer,
                               const struct flo_ips *peers)
{
    if (answer == NULL) {
        return h->lacks_plugin ? FLO_LACKS_PLUGIN
                               : "its agent has not responded. Try again";
    }
    if (answer->obstacle[0] != '\0') {
        return answer->obstacle;
    }
    if (flo_ips_has(peers, &answer->source)) {
        return "another gateway has the same own address in that network, so they do not "
               "share it";
    }
    return peers->count == FLO_PEERS_MAX ? "the address has too many gateways" : NULL;
}

bool flo_rules_admit(const struct mu_map *hosts,
                     const struct flo_trial *trial,
                     bool is_forced,
                     struct flo_ips *out_peers,
                     struct mu_buf *why)
{
    size_t unable = 0;
    bool is_own = false, is_answered = false;
    out_peers->count = 0;
    mu_map_foreach (e, hosts) {
        const struct flo_host *h = e->value;
        if (!may_be_gateway(h)) {
            continue;
        }
        const struct flo_trial *answer = answer_of(h, trial);
        const char *obstacle = obstacle_of(h, answer, out_peers);
        is_own |= answer != NULL && answer->is_own;
        if (answer != NULL && obstacle == NULL) {
            is_answered |= answer->is_answered;
            (void)flo_ips_add(out_peers, &answer->source);
        } else if (unable++ < OBSTACLES_MAX) {
            (void)mu_buf_printf(why, "%s cannot hold %s: %s. ", h->name, trial->ip.s,
                                obstacle);
        }
    }
    if (unable + out_peers->count == 0) {
        (void)mu_buf_puts(why, "No connected host has a gateway that other machines can "
                               "reach. Start an agent with --gateway. ");
    }
    if (is_own || out_peers->count == 0) {
        return false;
    }
    /* A gateway keeps an address that the masters have lost, and a new one hears it. */
    is_answered = is_answered && count_others(hosts, NULL, &trial->ip, 0).holders == 0;
    if (is_answered) {
        (void)mu_buf_printf(why,
                            "Another machine responds at %s. Choose a free address. If a "
                            "router responds for all addresses, use --force. ",
                            trial->ip.s);
    } else if (unable > 0) {
        (void)mu_buf_puts(why, "With --force, the other gateways share the address. ");
    }
    return is_forced || (unable == 0 && !is_answered);
}
