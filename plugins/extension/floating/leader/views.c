/* See views.h. */
#include "leader/views.h"

#include "kit/administrator.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "views/problem_keys.h"

/* The reports of a move do not arrive together, and a restart of an agent is no fault. */
enum { MOVE_MS = 3000, RESTART_OF_AGENT_MS = 10000 };

static const char list_command[] = "muster address list";

void flo_views_list(const struct flo_leader *l, struct flo_ips *out)
{
    out->count = 0;
    for (size_t i = 0; i < l->plan.count; i++) {
        (void)flo_ips_add(out, &l->plan.v[i].ip);
    }
    mu_map_foreach (e, &l->hosts) {
        const struct flo_host *h = e->value;
        size_t count = h->report != NULL ? h->report->count : 0;
        for (size_t i = 0; i < count && out->count < PLUG_COUNT_OF(out->v); i++) {
            (void)flo_ips_add(out, &h->report->v[i].ip);
        }
    }
}

/* ---- answers ---- */

static void
write_gateway(const struct flo_host *h, const struct flo_ip *ip, struct mu_jw *w)
{
    const struct flo_status *s = flo_status_of(h, ip);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "host", h->name);
    mu_jw_kv_string(w, "state", flo_state_names[s->state]);
    mu_jw_kv_bool(w, "answers", h->is_fresh);
    plug_kv_nonempty(w, "source", s->source.s);
    plug_kv_nonempty(w, "why",
                     h->is_fresh       ? s->why
                     : h->lacks_plugin ? FLO_LACKS_PLUGIN
                                       : "its agent does not respond");
    if (s->awaits_provider) {
        mu_jw_kv_bool(w, "awaits_provider", true);
    }
    mu_jw_object_end(w);
}

static void
write_address(const struct flo_leader *l, const struct flo_ip *ip, struct mu_jw *w)
{
    static const char *const verdicts[] = {[FLO_NOT_KNOWN] = "unknown",
                                           [FLO_HELD] = "held",
                                           [FLO_NONE] = "none",
                                           [FLO_SEVERAL] = "several"};
    size_t at = flo_plan_find(&l->plan, ip);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "address", ip->s);
    mu_jw_kv_string(w, "state",
                    flo_ips_has(&l->plan.removed, ip)
                        ? "removed"
                        : verdicts[flo_rules_verdict(&l->hosts, ip)]);
    if (at < l->plan.count) {
        mu_jw_kv_bool(w, "provider", l->plan.v[at].is_provided);
        mu_jw_kv_int(w, "router_id", l->plan.v[at].router_id);
    }
    plug_kv_array(w, "holders");
    mu_map_foreach (e, &l->hosts) {
        const struct flo_host *h = e->value;
        if (flo_status_of(h, ip)->state == FLO_HOLDING) {
            mu_jw_string(w, h->name);
        }
    }
    mu_jw_array_end(w);
    plug_kv_array(w, "gateways");
    mu_map_foreach (e, &l->hosts) {
        const struct flo_host *h = e->value;
        if (h->report != NULL || !h->is_fresh) {
            write_gateway(h, ip, w);
        }
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

void flo_views_write(const struct flo_leader *l, struct mu_jw *w)
{
    struct flo_ips all;
    flo_views_list(l, &all);
    plug_kv_array(w, "addresses");
    for (size_t i = 0; i < all.count; i++) {
        write_address(l, &all.v[i], w);
    }
    mu_jw_array_end(w);
}

void flo_views_write_wait(const struct flo_leader *l,
                          const char *agent_id,
                          struct mu_jw *w)
{
    const struct flo_host *h = mu_map_get(&l->hosts, agent_id);
    for (size_t i = 0; h != NULL && i < l->plan.count; i++) {
        if (flo_rules_must_wait(&l->hosts, h, &l->plan.v[i].ip)) {
            mu_auto_free char *text =
                plug_format("another gateway to take the address %s, which '%s' shows",
                            l->plan.v[i].ip.s, list_command);
            mu_jw_kv_string(w, "address_wait", text);
            return;
        }
    }
}

/* ---- problems ---- */

static void tell_of_gateway(const struct flo_host *h,
                            const struct flo_ip *ip,
                            bool may_quote,
                            const struct mu_problem_reader *reader)
{
    const struct flo_status *s = flo_status_of(h, ip);
    mu_auto_free char *text = NULL;
    const char *kind = "";
    if (s->state == FLO_HOLDING && s->why[0] != '\0') {
        kind = s->awaits_provider ? MU_KEY_OUTAGE : "";
        text = plug_format("the provider may not send the floating IP %s to %s. The "
                           "provider's script is retried there, because %s",
                           ip->s, h->name, s->why);
    } else if (s->state == FLO_UNFIT || s->state == FLO_ELSEWHERE) {
        kind = s->state == FLO_ELSEWHERE ? PLUG_KEY_ADVICE : "";
        text =
            plug_format("%s cannot take the floating IP %s: %s", h->name, ip->s, s->why);
    } else {
        return;
    }
    mu_auto_free char *key = plug_format("%saddress/%s/%s", kind, ip->s, h->name);
    const struct mu_finding f = {.key = key, .text = text, .command = list_command};
    reader->tell(reader->arg, &f, may_quote && s->output[0] != '\0' ? s->output : NULL);
}

static void
put_holders(const struct flo_leader *l, const struct flo_ip *ip, struct mu_buf *text)
{
    const char *gap = "";
    mu_map_foreach (e, &l->hosts) {
        const struct flo_host *h = e->value;
        if (flo_status_of(h, ip)->state == FLO_HOLDING) {
            (void)mu_buf_printf(text, "%s%s", gap, h->name);
            gap = ", ";
        }
    }
}

/* A host can hold the IP without its agent, but only a standby would hear it. So if the
 * remaining gateways are unfit, the IP has most likely gone with the lost host. */
static bool has_only_unfit_gateways(const struct flo_leader *l, const struct flo_ip *ip)
{
    size_t counts[FLO_STATES] = {0};
    mu_map_foreach (e, &l->hosts) {
        counts[flo_status_of(e->value, ip)->state]++;
    }
    return counts[FLO_UNFIT] > 0 &&
           counts[FLO_HOLDING] + counts[FLO_STANDBY] + counts[FLO_STARTING] == 0;
}

static void tell_of_holders(const struct flo_leader *l,
                            const struct flo_finding *found,
                            const struct mu_problem_reader *reader)
{
    const char *ip = found->ip.s;
    uint64_t patience_ms =
        found->verdict == FLO_NOT_KNOWN ? RESTART_OF_AGENT_MS : MOVE_MS;
    if (found->verdict == FLO_HELD ||
        found->verdict != flo_rules_verdict(&l->hosts, &found->ip) ||
        l->host->now_ms(l->host) - found->since_ms < patience_ms) {
        return;
    }
    MU_AUTO_BUF(text, FLO_MESSAGE_BYTES);
    const struct flo_address *a = &l->plan.v[flo_plan_find(&l->plan, &found->ip)];
    if (a->is_suspended) {
        (void)mu_buf_printf(
            &text,
            "the floating IP %s comes from a backup, and no gateway has it. Unless "
            "another cluster still uses it, run 'muster address add %s%s'",
            ip, ip, a->is_provided ? " --provider" : "");
    } else if (found->verdict == FLO_SEVERAL) {
        (void)mu_buf_printf(&text, "more than one host holds the floating IP %s: ", ip);
        put_holders(l, &found->ip, &text);
        (void)mu_buf_puts(&text, ". They do not hear each other. Let their firewalls "
                                 "accept VRRP, which is IP protocol 112");
    } else if (found->verdict == FLO_NONE) {
        (void)mu_buf_printf(&text,
                            "no host holds the floating IP %s, so its visitors get no "
                            "response. '%s' says why",
                            ip, list_command);
    } else {
        (void)mu_buf_printf(&text,
                            "no host whose agent responds holds the floating IP %s. '%s' "
                            "shows the gateways",
                            ip, list_command);
    }
    bool is_outage = found->verdict == FLO_NONE || has_only_unfit_gateways(l, &found->ip);
    mu_auto_free char *key =
        plug_format("%saddress/%s", is_outage ? MU_KEY_OUTAGE : "", ip);
    const struct mu_finding f = {
        .key = key, .text = mu_buf_str(&text), .command = list_command};
    reader->tell(reader->arg, &f, NULL);
}

static void tell_of_stray(const struct flo_ip *ip, const struct mu_problem_reader *reader)
{
    mu_auto_free char *key = plug_format("address/%s", ip->s);
    mu_auto_free char *text = plug_format(
        "the gateways have the floating IP %s, which the masters do not know. Keep it "
        "with 'muster address add', or give it up with 'muster address remove'",
        ip->s);
    const struct mu_finding f = {.key = key, .text = text, .command = list_command};
    reader->tell(reader->arg, &f, NULL);
}

void flo_views_problems(const struct flo_leader *l,
                        const struct mu_problem_reader *reader)
{
    struct flo_ips all;
    flo_views_list(l, &all);
    for (size_t i = 0; i < l->plan.count; i++) {
        /* The output of the provider's program may show its login. */
        bool may_quote =
            !reader->is_survey && plug_administers(l->host, reader->principal);
        if (flo_ip_equals(&l->findings[i].ip, &l->plan.v[i].ip)) {
            tell_of_holders(l, &l->findings[i], reader);
        }
        mu_map_foreach (e, &l->hosts) {
            tell_of_gateway(e->value, &l->plan.v[i].ip, may_quote, reader);
        }
    }
    for (size_t i = l->plan.count; i < all.count; i++) {
        if (!flo_ips_has(&l->plan.removed, &all.v[i])) {
            tell_of_stray(&all.v[i], reader);
        }
    }
}
