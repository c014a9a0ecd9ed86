/* See machine.h. Each event first updates the machine's data. Then the zke_settle_*()
 * functions compare that data with the desired state, and emit actions that remove the
 * difference. So a lost, late or duplicate answer causes at most one more question. */
#include "machine.h"

#include "actions.h"
#include "candidacy.h"
#include "candidates.h"
#include "peers/member.h"

static void on_ready(struct zke_machine *m, const struct zke_event *ev)
{
    /* The answers to earlier questions were lost with the connection, so all questions
     * are asked again. */
    m->ready = true;
    m->session = ev->owner;
    m->timeout_ms = ev->timeout_ms;
    m->listing = false;
    m->list_again = true;
    m->next_ask_ms = 0;
    m->leaving_asked = false;
    m->czxid_asked = false;
    m->synced = false;
    /* The znode of the last session is gone, or ZooKeeper removes it soon. */
    if (ev->fresh) {
        m->listed = false;
        zke_candidacy_forget(m);
    } else if (m->candidacy == ZKE_CREATING || m->candidacy == ZKE_LOOKING) {
        zke_candidacy_enter(m, ZKE_UNKNOWN); /* the znode may exist */
    }
    /* The question for the leader's data was lost, so zke_settle_leader() must ask
     * again. */
    if (!m->data_known) {
        m->data_of[0] = '\0';
    }
}

static void on_expired(struct zke_machine *m, const struct zke_event *ev)
{
    m->ready = false;
    m->session = 0;
    m->listed = false;
    m->listing = false;
    m->smallest[0] = '\0';
    m->data_of[0] = '\0';
    m->data_known = false;
    m->lost_why = ev->text;
    zke_candidacy_forget(m);
}

static void settle_session(struct zke_machine *m)
{
    /* Do not replace the session while the connection is lost. The client may still
     * resume the present session. */
    if (m->restart_why != NULL && m->ready) {
        m->listing = false;
        m->ready = false;
        zke_act(m, ZKE_DO_RESTART, NULL)->text = m->restart_why;
    }
    m->restart_why = NULL;
}

void zke_step(struct zke_machine *m, const struct zke_event *ev)
{
    m->count = 0;
    /* Check the lease before handling the event, because the event may extend the lease.
     * If the lease has ended, another master may have been elected in the meantime. So
     * this leadership ends even if the event extends the lease. */
    m->lapsed = m->elected && ev->now_ms >= m->lease_ms;
    switch ((enum zke_event_type)ev->type) {
    case ZKE_EV_READY:
        on_ready(m, ev);
        break;
    case ZKE_EV_SUSPENDED:
        /* A leader goes on until its lease ends, because the session may be resumed. */
        m->ready = false;
        m->listing = false;
        break;
    case ZKE_EV_EXPIRED:
        on_expired(m, ev);
        break;
    case ZKE_EV_CHANGED:
        m->list_again = true;
        break;
    case ZKE_EV_CREATED:
        zke_on_created(m, ev);
        break;
    case ZKE_EV_LEFT:
        zke_on_left(m, ev);
        break;
    case ZKE_EV_SYNCED:
        m->synced = ev->outcome == ZKE_OK;
        break;
    case ZKE_EV_LISTED:
        zke_on_listed(m, ev);
        zke_members_on_listed(m, ev);
        break;
    case ZKE_EV_OWNER:
        zke_on_owner(m, ev);
        break;
    case ZKE_EV_ASKED:
        zke_on_asked(m, ev);
        break;
    case ZKE_EV_DATA:
        zke_on_data(m, ev);
        zke_members_on_data(m, ev);
        break;
    case ZKE_EV_WHOSE:
        zke_on_whose(m, ev);
        break;
    case ZKE_EV_CONTEND:
        zke_on_contend(m);
        break;
    case ZKE_EV_WITHDRAW:
        zke_on_withdraw(m, ev->now_ms);
        break;
    case ZKE_EV_DETECT:
        m->detects = true;
        m->list_again = true;
        break;
    case ZKE_EV_WATCH:
        zke_members_on_watch(m);
        break;
    case ZKE_EV_TICK:
        break;
    }
    /* The order of these calls matters: the core must be notified of a lost leadership
     * before the znode is deleted. */
    zke_settle_leadership(m, ev->now_ms);
    zke_settle_candidacy(m, ev->now_ms);
    zke_settle_list(m, ev->now_ms);
    zke_settle_leader(m, ev->now_ms);
    zke_settle_members(m);
    settle_session(m);
}

/* ---- for the driver ---- */

struct zke_machine *zke_machine_create(const char *self_id)
{
    struct zke_machine *m = plug_alloc(sizeof(*m));
    m->self_id = plug_strdup(self_id);
    m->retry_ms = m->list_retry_ms = m->data_retry_ms = ZKE_RETRY_MIN_MS;
    return m;
}

void zke_machine_destroy(struct zke_machine *m)
{
    if (m == NULL) {
        return;
    }
    plug_member_release(&m->self);
    plug_member_release(&m->data);
    plug_member_release(&m->told);
    zke_leftovers_release(&m->leftovers);
    zke_members_release(&m->members);
    free(m->self_id);
    free(m);
}

void zke_machine_set_self(struct zke_machine *m, const struct mu_member *self)
{
    plug_member_release(&m->self);
    plug_member_copy(&m->self, self);
    free(m->self_id);
    m->self_id = plug_strdup(self->id);
}

const struct zke_action *zke_actions(const struct zke_machine *m, size_t *out_count)
{
    *out_count = m->count;
    return m->actions;
}

static uint64_t sooner(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t zke_deadline_ms(const struct zke_machine *m)
{
    uint64_t at = UINT64_MAX;
    if (m->elected) {
        at = sooner(at, m->lease_ms);
    }
    if (m->withdraws) {
        at = sooner(at, m->withdraw_by_ms);
    }
    if (!m->ready) {
        return at;
    }
    bool waits_to_try =
        m->candidacy == ZKE_NONE
            ? m->contends
            : (m->candidacy == ZKE_LEAVING && !m->leaving_asked) ||
                  (m->candidacy == ZKE_IN && m->czxid == 0 && !m->czxid_asked);
    if (waits_to_try) {
        at = sooner(at, m->retry_at_ms);
    }
    if (zke_renews_lease(m)) {
        at = sooner(at, m->next_ask_ms);
    }
    if (zke_waits_for_data(m)) {
        at = sooner(at, m->data_retry_at_ms);
    }
    if (zke_lists_candidates(m)) {
        at = sooner(at, m->listing ? m->list_asked_ms + m->timeout_ms : m->next_list_ms);
    }
    return at;
}

uint64_t zke_lease_ms(const struct zke_machine *m)
{
    return m->elected ? m->lease_ms : 0;
}

const char *zke_own_znode(const struct zke_machine *m)
{
    return m->elected ? m->own : NULL;
}

const char *zke_candidate_znode(const struct zke_machine *m)
{
    return m->candidacy == ZKE_IN ? m->own : NULL;
}

uint64_t zke_raised_offset(const struct zke_machine *m, uint64_t rival)
{
    uint64_t offset = zke_offset_above(m->czxid, rival);
    return offset > m->offset ? offset : 0;
}

bool zke_stands(const struct zke_machine *m)
{
    return m->contends;
}

const char *zke_znode_of(const struct zke_machine *m, const struct mu_member *member)
{
    /* The driver uses the result to depose the leader. Return NULL while this master
     * leads, so that it never deposes itself. */
    bool is_it = m->told.id != NULL && member->id != NULL && !m->elected &&
                 strcmp(m->told.id, member->id) == 0 &&
                 (member->znode == NULL || strcmp(m->told.znode, member->znode) == 0);
    return is_it ? m->told.znode : NULL;
}
