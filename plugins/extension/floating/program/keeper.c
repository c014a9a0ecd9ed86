/* See keeper.h. */
#include "program/keeper.h"

#include <signal.h>
#include <sys/wait.h>

#include "host/gateway.h"
#include "host/tools.h"
#include "program/kernel.h"
#include "system/clock.h"

enum {
    LOOK_MS = 500,
    GATEWAY_CHECKS = 3, /* a restart of HAProxy is no reason to move */
    ORDER_MS = 2000,    /* after this silence, the agent counts as gone */
    LISTEN_MS = 2500,   /* by then, a host that hears no holder has taken the address */
    START_MS = 15000,
    CALL_LIMIT_S = 60,
};

/* ---- looking ---- */

static void look_at_link(struct flo_keeper *k)
{
    bool was_held = k->link.is_held;
    /* After a failure, the last result stays. */
    (void)flo_link_find(&k->order.address, k->order.own_ip, &k->link);
    if (was_held && k->link.is_own) {
        /* An IPv6 address that goes during the look seems to have lost its mark. */
        (void)flo_link_find(&k->order.address, k->order.own_ip, &k->link);
    }
}

static void look_at_programs(struct flo_keeper *k)
{
    const struct flo_order *o = &k->order;
    if (flo_gateway_serves(o->gateway_dir, &o->address.ip)) {
        k->gateway_credit = GATEWAY_CHECKS;
    } else if (k->gateway_credit > 0) {
        k->gateway_credit--;
    }
    k->lack[0] = '\0';
    if (k->machine.phase != FLO_OFF || flo_check_tools(k->lack)) {
        if (o->address.is_provided) {
            (void)flo_check_program(o->program, k->lack);
        }
    }
}

static enum flo_outcome look_at_call(struct flo_keeper *k, uint64_t now_ms)
{
    if (!k->machine.is_calling) {
        return FLO_NO_NEWS;
    }
    if (k->call.pid == 0) {
        return FLO_FAILED; /* call_provider() has given the reason */
    }
    if (flo_child_poll(&k->call)) {
        int status = k->call.status;
        if (status == 0) {
            return FLO_SUCCEEDED;
        }
        FLO_PRINT(k->failure, "%s %s %d", k->order.program,
                  WIFEXITED(status) ? "exited with status" : "got signal",
                  WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
    } else if ((now_ms - k->called_ms) / 1000 >= CALL_LIMIT_S) {
        flo_child_kill(&k->call);
        FLO_PRINT(k->failure, "%s did not finish within %d seconds", k->order.program,
                  CALL_LIMIT_S);
    } else {
        return FLO_NO_NEWS;
    }
    FLO_PRINT(k->output, "%s", k->call.line);
    return FLO_FAILED;
}

static enum flo_wish wish_of(const struct flo_keeper *k)
{
    return k->must_end && k->order.wish != FLO_DROP ? FLO_END : k->order.wish;
}

static struct flo_facts look_around(struct flo_keeper *k)
{
    const struct flo_address *a = &k->order.address;
    struct flo_facts f = {.wish = wish_of(k), .is_provided = a->is_provided};
    bool has_news = rt_clock_now_ms() >= k->look_at_ms;
    if (has_news) {
        k->look_at_ms = rt_clock_now_ms() + LOOK_MS;
        look_at_programs(k);
    }
    has_news |= flo_child_poll(&k->keepalived.child);
    has_news |= flo_keepalived_read(&k->keepalived, &f.had_rival);
    if (has_news) {
        look_at_link(k);
    }
    f.now_ms = rt_clock_now_ms();
    f.is_on_link = k->link.is_on_link;
    f.holds = k->link.is_held;
    f.may_have_rival = a->may_have_rival;
    /* A holder whose program is gone still serves, but a standby could not take over. */
    f.is_fit = k->gateway_credit > 0 && k->link.obstacle[0] == '\0' &&
               (f.holds || k->lack[0] == '\0');
    f.can_start = a->may_join && flo_ips_has(&a->peers, &k->link.source);
    f.runs = k->keepalived.child.pid != 0;
    f.outcome = look_at_call(k, f.now_ms);
    return f;
}

/* ---- acting ---- */

static void call_provider(struct flo_keeper *k, uint64_t now_ms)
{
    const struct flo_order *o = &k->order;
    k->called_ms = now_ms;
    if (!flo_check_program(o->program, k->failure)) {
        k->output[0] = '\0';
    } else if (!flo_child_start(&k->call,
                                FLO_WORDS(o->program, o->address.ip.s, o->hostname),
                                SIGKILL)) {
        FLO_PRINT(k->failure, "%s cannot be started", o->program);
        FLO_PRINT(k->output, "%s", k->call.line);
    }
}

static void clean_up(struct flo_keeper *k)
{
    flo_kernel_release(&k->order.address.ip);
    if (k->has_paused) {
        k->has_paused = false;
        flo_kernel_resume_clients(&k->order.address);
    }
    FLO_PRINT(k->crash, "%s", k->keepalived.child.line);
    look_at_link(k);
}

bool flo_keeper_turn(struct flo_keeper *k)
{
    const struct flo_address *a = &k->order.address;
    bool is_first = k->look_at_ms == 0;
    const struct flo_facts f = look_around(k);
    uint32_t effects = flo_machine_step(&k->machine, &f);
    uint32_t priority =
        flo_priority(&a->peers, &k->link.source,
                     k->order.has_majority && f.now_ms - k->ordered_ms < ORDER_MS);
    if ((effects & FLO_FX_CANCEL_CALL) != 0) {
        flo_child_kill(&k->call);
    }
    /* An earlier keeper may have left its route. */
    if ((effects & FLO_FX_ACCEPT) != 0 || is_first) {
        flo_kernel_accept(&a->ip, k->machine.accepts);
    }
    if ((effects & FLO_FX_PAUSE_CLIENTS) != 0) {
        k->has_paused = true;
        flo_kernel_pause_clients(a);
        k->machine.since_ms = rt_clock_now_ms(); /* nft is slow on a busy host */
    }
    if ((effects & FLO_FX_STOP) != 0) {
        flo_child_signal(&k->keepalived.child, SIGTERM);
    }
    if ((effects & FLO_FX_KILL) != 0) {
        flo_child_kill(&k->keepalived.child);
    }
    if ((effects & FLO_FX_CLEAN) != 0) {
        clean_up(k);
    }
    if ((effects & FLO_FX_START) != 0) {
        flo_keepalived_start(&k->keepalived, a, &k->link, priority);
    } else if (k->machine.phase == FLO_ON) {
        flo_keepalived_update(&k->keepalived, a, &k->link, priority);
    }
    if ((effects & FLO_FX_CALL) != 0) {
        call_provider(k, f.now_ms);
    }
    return (effects & FLO_FX_EXIT) == 0;
}

/* ---- describing ---- */

static enum flo_state explain(struct flo_status *s, enum flo_state state, const char *why)
{
    FLO_PRINT(s->why, "%s", why);
    return state;
}

static enum flo_state describe_other(const struct flo_keeper *k, struct flo_status *s)
{
    const struct flo_machine *m = &k->machine;
    uint64_t now_ms = rt_clock_now_ms();
    enum flo_state waiting = now_ms - k->began_ms < START_MS ? FLO_STARTING : FLO_UNFIT;
    if (wish_of(k) >= FLO_YIELD) {
        return explain(s, FLO_LEAVING, "it is drained, cut off, or stops");
    }
    if (k->link.obstacle[0] != '\0') {
        bool is_elsewhere = k->link.name[0] == '\0' && !k->link.is_own;
        return explain(s, is_elsewhere ? FLO_ELSEWHERE : FLO_UNFIT, k->link.obstacle);
    }
    if (k->lack[0] != '\0') {
        return explain(s, FLO_UNFIT, k->lack);
    }
    if (k->gateway_credit == 0 || (m->phase == FLO_OFF && wish_of(k) == FLO_CARRY_ON)) {
        return explain(s, waiting,
                       "its gateway does not serve. See 'muster service list'");
    }
    if (m->phase == FLO_ON && k->keepalived.has_spoken &&
        now_ms - m->since_ms >= LISTEN_MS) {
        return k->keepalived.has_fault
                   ? explain(s, FLO_UNFIT,
                             "keepalived cannot use its link. See the host's journal")
                   : FLO_STANDBY;
    }
    if (m->crashes > 0) {
        FLO_PRINT(
            s->why,
            "keepalived has exited, and is started again. See the host's journal%s%s",
            k->crash[0] != '\0' ? ": " : "", k->crash);
        return FLO_UNFIT;
    }
    return m->phase == FLO_OFF
               ? explain(s, waiting, "the active gateway has not learnt of it yet")
               : explain(s, FLO_STARTING, "it listens for an active gateway");
}

void flo_keeper_describe(const struct flo_keeper *k, struct flo_status *out)
{
    *out = (struct flo_status){.ip = k->order.address.ip,
                               .source = k->link.source,
                               .peers_hash = k->keepalived.peers_hash};
    if (!k->link.is_held) {
        out->state = describe_other(k, out);
        return;
    }
    out->state = FLO_HOLDING;
    out->awaits_provider = k->order.address.is_provided && k->machine.successes == 0;
    if (k->machine.failures > 0) {
        FLO_PRINT(out->why, "%s", k->failure);
        FLO_PRINT(out->output, "%s", k->output);
    }
}
