/* See operation.h. */
#include "operation.h"

/* An earlier attempt may have left its scratch, which takes the room of the next one. */
static const enum bk_action opening[] = {BK_AWAIT_TURN, BK_AWAIT_HOSTS, BK_CLEAN_SOURCE,
                                         BK_CLEAN_TARGET, BK_BEGIN};
/* The first BK_STORE lets the next leader find the scratch, and the second one lets it
 * recognize the switch. A move looks for room twice, because the copy can take hours. */
static const enum bk_action plans[][13] = {
    [BK_BY_FREEZE] = {BK_STORE, BK_COPY_FROZEN, BK_UPLOAD, BK_PRUNE},
    [BK_BY_STOP] = {BK_STORE, BK_COPY, BK_HOLD, BK_AWAIT_QUIET, BK_COPY_STOPPED,
                    BK_RELEASE, BK_UPLOAD, BK_PRUNE},
    [BK_BY_COMMAND] = {BK_STORE, BK_DUMP, BK_COPY_DUMP, BK_UPLOAD, BK_PRUNE},
    [BK_TRIAL] = {BK_PLACE, BK_STORE, BK_DOWNLOAD, BK_CHECK},
    [BK_RESTORE] = {BK_PLACE, BK_STORE, BK_DOWNLOAD, BK_ADOPT, BK_STORE, BK_HOLD,
                    BK_AWAIT_QUIET, BK_SWITCH},
    [BK_MOVE] = {BK_PLACE, BK_STORE, BK_FETCH, BK_RECEIVE, BK_COPY, BK_PLACE, BK_HOLD,
                 BK_AWAIT_QUIET, BK_COPY_STOPPED, BK_ADOPT, BK_STORE, BK_SWITCH},
    [BK_DELETION] = {BK_PLACE, BK_STORE, BK_DELETE},
};
/* After the download, a restore copies what the backup lacks, as a move would. */
static const enum bk_action carrying[] = {
    BK_COPY, BK_HOLD, BK_AWAIT_QUIET, BK_COPY_STOPPED, BK_ADOPT, BK_STORE, BK_SWITCH};
static const enum bk_action starting[] = {BK_AWAIT_START, BK_AWAIT_BORROWERS, BK_NOTHING};
/* A launch that counts as failed may have had a process, so the disk has the last word.
 */
static const enum bk_action returning[] = {BK_CALL_OFF, BK_HOLD, BK_AWAIT_QUIET,
                                           BK_COMPARE, BK_RETURN};
static const enum bk_action ending[] = {BK_RELEASE, BK_CLEAN_SOURCE, BK_CLEAN_TARGET,
                                        BK_END};

static void go_to(struct bk_machine *m, const enum bk_action *at)
{
    m->at = *at == BK_NOTHING ? ending : at;
    m->is_ending = m->is_ending || m->at == ending;
    m->is_busy = false;
    m->since_ms = 0;
}

static void give_up(struct bk_machine *m, enum bk_fault fault)
{
    m->fault = fault;
    go_to(m, ending);
}

void bk_machine_init(struct bk_machine *m, enum bk_plan plan, uint32_t attempts)
{
    *m = (struct bk_machine){.plan = plan, .attempts = attempts, .at = opening};
}

static enum bk_fault fault_of_hold(const struct bk_machine *m, const struct bk_view *v)
{
    uint64_t held_ms = v->now_ms - m->held_ms;
    if (m->quiet != 0 && v->quiet != m->quiet) {
        return BK_HOLD_BROKEN;
    }
    if (m->plan == BK_BY_STOP && held_ms > m->max_pause_ms) {
        return BK_PAUSE_TOO_LONG;
    }
    if (m->quiet == 0 && held_ms > BK_PATIENCE_MS) {
        return BK_NEVER_QUIET;
    }
    /* The step would notice that too, but the app is down meanwhile. */
    return v->is_host_away ? BK_HOST_AWAY : BK_NO_FAULT;
}

static bool must_return(const struct bk_machine *m, const struct bk_view *v)
{
    if (m->plan != BK_MOVE || *m->at != BK_AWAIT_START || v->is_started ||
        !v->can_return || v->is_host_away) {
        return false;
    }
    uint64_t waited_ms = v->now_ms - m->since_ms;
    return v->is_cancelled || waited_ms > BK_PATIENCE_MS ||
           v->failed_launches >= BK_LAUNCHES_MAX ||
           (v->failed_launches > 0 && !v->is_launching && waited_ms > BK_RELAUNCH_MS);
}

/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
static enum bk_fault find_fault(const struct bk_machine *m, const struct bk_view *v)
{
    enum bk_action at = *m->at;
    /* Nothing can call a switch back, so only its answer counts. */
    if (m->is_ending || ((at == BK_SWITCH || at == BK_RETURN) && m->is_busy)) {
        return BK_NO_FAULT;
    }
    if (m->is_returning) {
        bool is_barred =
            !v->can_return || (m->holds && fault_of_hold(m, v) != BK_NO_FAULT);
        return is_barred ? BK_NOT_STARTED : BK_NO_FAULT;
    }
    if (at == BK_AWAIT_BORROWERS) {
        uint64_t limit_ms =
            v->borrowers == BK_BORROWER_FAILS ? BK_RELAUNCH_MS : BK_PATIENCE_MS;
        bool is_over = v->is_cancelled || v->now_ms - m->since_ms > limit_ms;
        return is_over && v->borrowers > BK_BORROWER_WAITS ? BK_BORROWER_DOWN
                                                           : BK_NO_FAULT;
    }
    if (at == BK_AWAIT_START) {
        /* After a failover, the way back opens only when the agents have come. */
        bool awaits_hosts = m->plan == BK_MOVE && !m->is_fresh && v->is_host_away &&
                            v->now_ms - m->since_ms <= BK_HOSTS_MS;
        bool is_over = (v->is_cancelled && !awaits_hosts) || !v->is_switched ||
                       v->now_ms - m->since_ms > BK_PATIENCE_MS;
        return is_over && !v->is_started ? BK_NOT_STARTED : BK_NO_FAULT;
    }
    if (v->is_cancelled) {
        return BK_CANCELLED;
    }
    /* A complete copy is worth saving, whatever has become of the instance. */
    if (v->is_home_changed && m->plan != BK_TRIAL && m->plan != BK_DELETION &&
        at != BK_UPLOAD && at != BK_PRUNE) {
        return BK_HOME_CHANGED;
    }
    if (at == BK_BEGIN && !m->is_busy && m->attempts >= BK_ATTEMPTS_MAX) {
        return BK_TOO_OFTEN;
    }
    return m->holds ? fault_of_hold(m, v) : BK_NO_FAULT;
}

/* Return true if a wait is over, or an action is not needed. */
static bool may_pass(struct bk_machine *m, const struct bk_view *v)
{
    enum bk_action at = *m->at;
    if (at == BK_AWAIT_QUIET) {
        m->quiet = v->quiet;
        return m->quiet != 0;
    }
    /* A borrower may wait for an app that only the next move lets start. */
    if (at == BK_AWAIT_BORROWERS) {
        return v->borrowers == BK_BORROWERS_RUN ||
               (v->borrowers == BK_BORROWER_WAITS &&
                v->now_ms - m->since_ms > BK_RELAUNCH_MS);
    }
    /* After a failover, the agents need a moment to find the new leader. */
    if (at == BK_AWAIT_HOSTS) {
        return !v->is_host_away || m->is_fresh || v->now_ms - m->since_ms > BK_HOSTS_MS;
    }
    return (at == BK_AWAIT_TURN && v->has_turn) ||
           (at == BK_AWAIT_START && v->is_started) || (at == BK_PRUNE && !v->is_proven) ||
           (at == BK_RELEASE && m->held_ms == 0);
}

static enum bk_action begin_action(struct bk_machine *m, uint64_t now_ms)
{
    m->is_busy = true;
    m->attempts += *m->at == BK_BEGIN;
    if (*m->at == BK_HOLD) {
        m->holds = true;
        m->held_ms = m->renewed_ms = now_ms;
    } else if (*m->at == BK_RELEASE) {
        m->holds = false;
        m->pause_ms = now_ms - m->held_ms;
        m->held_ms = 0;
    }
    return *m->at;
}

enum bk_action bk_machine_next(struct bk_machine *m, const struct bk_view *v)
{
    if (m->at == opening && v->is_switched) {
        go_to(m, starting);
    }
    for (;;) {
        m->since_ms = m->since_ms != 0 ? m->since_ms : v->now_ms;
        enum bk_fault fault = find_fault(m, v);
        if (must_return(m, v)) {
            m->is_returning = true;
            m->quiet = 0;
            go_to(m, returning);
        } else if (fault == BK_NOT_STARTED && v->is_started) {
            /* The last launch has succeeded after all. */
            go_to(m, ending);
        } else if (fault != BK_NO_FAULT) {
            /* While old backups are pruned, the new one is complete. */
            give_up(m, *m->at == BK_PRUNE ? BK_NO_FAULT : fault);
        } else if (!m->is_busy && may_pass(m, v)) {
            go_to(m, m->at + 1);
        } else {
            break;
        }
    }
    if (!m->is_busy && *m->at > BK_AWAIT_START) {
        return begin_action(m, v->now_ms);
    }
    if (m->holds && v->now_ms - m->renewed_ms >= BK_HOLD_MS / 6) {
        m->renewed_ms = v->now_ms;
        return BK_RENEW;
    }
    return BK_NOTHING;
}

void bk_machine_answer(struct bk_machine *m, enum bk_answer answer)
{
    enum bk_action at = *m->at;
    /* Holds and scratch also end by themselves, and the next backup prunes again. */
    bool is_optional = at == BK_RELEASE || at == BK_CLEAN_SOURCE ||
                       at == BK_CLEAN_TARGET || at == BK_PRUNE;
    if (answer == BK_NOT_YET) {
        m->is_busy = false;
    } else if (answer == BK_UNSURE && !is_optional) {
        /* The leadership is ending. The next view tells what has happened. */
        bk_machine_init(m, m->plan, m->attempts);
    } else if (answer == BK_FAILED && !is_optional) {
        give_up(m, m->is_returning ? BK_NOT_STARTED : BK_STEP_FAILED);
    } else if (at == BK_RETURN) {
        give_up(m, BK_WENT_BACK);
    } else if (at == BK_DOWNLOAD && m->carries) {
        go_to(m, carrying);
    } else if (at == BK_SWITCH) {
        m->holds = false;
        go_to(m, starting);
    } else {
        go_to(m, at == BK_BEGIN ? plans[m->plan] : m->at + 1);
    }
}

enum bk_readiness bk_judge_readiness(const struct bk_app_facts *f)
{
    bool has_settled = f->waited_ms >= BK_SETTLE_MS;
    /* Without a check, only time tells a running task from one that will crash again. */
    uint64_t proof_ms = f->has_failed ? 4 * BK_SETTLE_MS : BK_SETTLE_MS;
    bool is_proven = f->has_check ? f->healthy >= f->running : f->waited_ms >= proof_ms;
    bool is_well = f->running > 0 && f->unhealthy == 0 && !f->has_closed_port;
    if (f->wanted == 0 || (is_well && is_proven)) {
        return BK_READY;
    }
    bool is_down = f->unhealthy > 0 || (f->has_failed && f->running == 0) ||
                   (f->has_closed_port && f->waited_ms >= BK_PORT_MS);
    return (has_settled && is_down) || f->waited_ms > BK_PATIENCE_MS ? BK_UNREADY
                                                                     : BK_GETS_READY;
}
