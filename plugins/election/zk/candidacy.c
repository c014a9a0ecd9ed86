/* See candidacy.h. */
#include "candidacy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions.h"

/* A withdrawal ends after this time, even if the znode still exists. */
#define WITHDRAW_MS 1000u
#define ASKS_PER_TIMEOUT 8u
/* The lease is shorter than the session timeout by a quarter. machine.h explains why. */
#define LEASE_MARGIN 4u

#define TO(state) (1u << ZKE_##state)

/* The states that may follow each state. machine.h describes them. The session can end in
 * any state, so NONE may follow every state. */
static const unsigned next_states[] = {
    [ZKE_NONE] = TO(NONE) | TO(CREATING),
    [ZKE_CREATING] = TO(NONE) | TO(UNKNOWN) | TO(IN) | TO(LEAVING),
    [ZKE_UNKNOWN] = TO(NONE) | TO(LOOKING),
    [ZKE_LOOKING] = TO(NONE) | TO(UNKNOWN) | TO(IN) | TO(LEAVING),
    [ZKE_IN] = TO(NONE) | TO(LEAVING),
    [ZKE_LEAVING] = TO(NONE),
};

void zke_candidacy_enter(struct zke_machine *m, enum zke_candidacy next)
{
    if ((next_states[m->candidacy] & 1u << next) == 0) {
        abort(); /* a bug in the machine */
    }
    m->candidacy = next;
}

void zke_candidacy_forget(struct zke_machine *m)
{
    zke_candidacy_enter(m, ZKE_NONE);
    m->is_stale = false;
    m->own[0] = '\0';
    m->czxid = 0;
    m->czxid_asked = false;
    m->leaving_asked = false;
    m->lease_ms = 0;
    m->has_own = false;
    /* The path may have been deleted and created again. In that case ZooKeeper starts
     * again at number 0, and live masters may get the names that m->leftovers lists. */
    zke_leftovers_release(&m->leftovers);
}

/* This master's znode does not exist any more. The last list of candidates is out of
 * date, too. */
static void own_is_gone(struct zke_machine *m)
{
    zke_candidacy_forget(m);
    m->listed = false;
    m->list_again = true;
}

static void refused(struct zke_machine *m, const struct zke_event *ev, const char *text)
{
    m->retry_at_ms = ev->now_ms + zke_next_retry_ms(&m->retry_ms);
    zke_note(m, MU_ERROR, text, m->own, ev->outcome == ZKE_REFUSED ? ev->text : NULL);
}

/* The znode in ev belongs to this master. Become a candidate with it. */
static void take(struct zke_machine *m, const struct zke_event *ev)
{
    (void)snprintf(m->own, sizeof(m->own), "%s", ev->name);
    m->czxid = ev->czxid; /* 0: still to be looked up */
    m->czxid_asked = false;
    m->lease_ms = 0;
    m->next_ask_ms = 0;
    m->retry_ms = ZKE_RETRY_MIN_MS;
    m->list_again = true;
    zke_candidacy_enter(m, m->is_stale ? ZKE_LEAVING : ZKE_IN);
    m->is_stale = false;
    if (m->candidacy == ZKE_IN) {
        zke_note(m, MU_INFO, "standing for election", m->own, NULL);
    }
}

void zke_on_created(struct zke_machine *m, const struct zke_event *ev)
{
    if (m->candidacy != ZKE_CREATING) {
        /* Ignore a late answer. Either an earlier session sent the request, or the state
         * LOOKING will find the new znode. */
        return;
    }
    enum zke_label label;
    int32_t number;
    if (ev->outcome == ZKE_OK && ev->name != NULL &&
        zke_name_parse(ev->name, &label, &number)) {
        take(m, ev);
    } else if (ev->outcome == ZKE_OK) {
        /* ZooKeeper writes negative numbers after 2^31 znodes. The masters cannot use
         * such a number to decide which candidate is first. */
        zke_act(m, ZKE_DO_REMOVE, ev->name);
        zke_candidacy_forget(m);
        refused(m, ev,
                "no master can become a candidate, because ZooKeeper has used up the "
                "numbers of this path: delete the path");
    } else if (ev->outcome == ZKE_LOST) {
        zke_candidacy_enter(m, ZKE_UNKNOWN);
        m->next_list_ms = ev->now_ms + ZKE_PAUSE_MS;
    } else if (ev->outcome == ZKE_GONE) {
        /* The parent path is missing. The next ZKE_DO_LIST fails too, so the machine
         * replaces the session. The new session creates the path. */
        zke_candidacy_forget(m);
        m->retry_at_ms = ev->now_ms + ZKE_PAUSE_MS;
        m->list_again = true;
    } else {
        zke_candidacy_forget(m);
        refused(m, ev, "the znode of this master cannot be created");
    }
}

void zke_on_left(struct zke_machine *m, const struct zke_event *ev)
{
    if (m->candidacy != ZKE_LEAVING || strcmp(ev->name, m->own) != 0) {
        return;
    }
    m->leaving_asked = false;
    if (ev->outcome == ZKE_OK || ev->outcome == ZKE_GONE) {
        own_is_gone(m);
    } else if (ev->outcome == ZKE_REFUSED) {
        refused(m, ev, "the znode of this master cannot be deleted");
    } else {
        m->retry_at_ms = ev->now_ms + ZKE_PAUSE_MS;
    }
}

/* Handle the answer to ZKE_DO_LOOK for this master's own znode. */
static void on_own(struct zke_machine *m, const struct zke_event *ev)
{
    m->czxid_asked = false;
    if (ev->outcome == ZKE_OK && ev->owner == m->session) {
        m->czxid = ev->czxid;
    } else if (ev->outcome == ZKE_GONE || ev->outcome == ZKE_OK) {
        m->lost_why = "the znode of this master is gone";
        own_is_gone(m);
    } else {
        m->retry_at_ms = ev->now_ms + ZKE_PAUSE_MS;
    }
}

void zke_on_owner(struct zke_machine *m, const struct zke_event *ev)
{
    if (m->candidacy == ZKE_IN && strcmp(ev->name, m->own) == 0) {
        on_own(m, ev);
        return;
    }
    if (m->candidacy != ZKE_LOOKING || m->looks_left == 0) {
        return;
    }
    m->looks_left--;
    if (ev->outcome == ZKE_OK && ev->owner == m->session) {
        take(m, ev);
    } else if (ev->outcome == ZKE_LOST) {
        zke_candidacy_enter(m, ZKE_UNKNOWN); /* list and look again */
        m->looks_left = 0;
        m->next_list_ms = ev->now_ms + ZKE_PAUSE_MS;
    } else if (m->looks_left == 0) {
        zke_candidacy_forget(m); /* no znode is ours, so it was never created */
    }
}

void zke_on_asked(struct zke_machine *m, const struct zke_event *ev)
{
    if (m->candidacy != ZKE_IN || strcmp(ev->name, m->own) != 0) {
        return;
    }
    if (ev->outcome == ZKE_OK) {
        uint64_t lease = ev->asked_ms + m->timeout_ms - m->timeout_ms / LEASE_MARGIN;
        m->lease_ms = lease > m->lease_ms ? lease : m->lease_ms;
        /* The offset was read after the last leader had gone, and before the next one
         * can come. So it is at least the last leader's, and at most the next one's. */
        m->offset = m->elected ? m->offset : ev->offset;
    } else if (ev->outcome == ZKE_GONE) {
        m->lost_why = "the znode of this master is gone";
        own_is_gone(m);
    } else if (ev->outcome == ZKE_REFUSED) {
        m->next_ask_ms = ev->now_ms + zke_next_retry_ms(&m->retry_ms);
        zke_note(m, MU_ERROR, "the lease cannot be renewed", m->own, ev->text);
    }
}

void zke_on_contend(struct zke_machine *m)
{
    m->contends = true;
    m->is_stale = m->candidacy == ZKE_CREATING || m->candidacy == ZKE_UNKNOWN ||
                  m->candidacy == ZKE_LOOKING;
    m->retry_at_ms = 0;
}

void zke_on_withdraw(struct zke_machine *m, uint64_t now_ms)
{
    m->contends = false;
    m->withdraws = true;
    m->retry_at_ms = 0;
    m->withdraw_by_ms = now_ms + WITHDRAW_MS;
}

/* ---- the consequences of an event ---- */

static bool may_lead(const struct zke_machine *m, uint64_t now_ms)
{
    return m->contends && m->candidacy == ZKE_IN && m->czxid != 0 && m->listed &&
           m->has_own && strcmp(m->smallest, m->own) == 0 && now_ms < m->lease_ms;
}

void zke_settle_leadership(struct zke_machine *m, uint64_t now_ms)
{
    bool leads = may_lead(m, now_ms) && !m->lapsed;
    if (m->elected && !leads) {
        const char *why = m->lost_why;
        if (why == NULL) {
            why = m->withdraws || !m->contends ? "withdrawn"
                  : m->lapsed || now_ms >= m->lease_ms
                      ? "ZooKeeper has not answered for most of the session timeout"
                      : "another master has a lower number";
        }
        m->elected = false;
        zke_act(m, ZKE_TELL_LOST, NULL)->text = why;
    } else if (!m->elected && leads) {
        m->elected = true;
        /* The czxid is the number of the transaction that has created the znode.
         * ZooKeeper's transactions are numbered in order, so a later leader has a higher
         * epoch. */
        zke_act(m, ZKE_TELL_ELECTED, m->own)->epoch = zke_epoch(m->czxid, m->offset);
    } else {
        m->lost_why = NULL;
        return;
    }
    m->lost_why = NULL;
    if (!m->elected && m->candidacy == ZKE_IN) {
        /* The epoch comes from the znode, so the next leadership needs a new znode. */
        zke_candidacy_enter(m, ZKE_LEAVING);
    }
}

bool zke_renews_lease(const struct zke_machine *m)
{
    return m->candidacy == ZKE_IN && m->ready && m->listed &&
           strcmp(m->smallest, m->own) == 0;
}

void zke_settle_candidacy(struct zke_machine *m, uint64_t now_ms)
{
    if (!m->contends && m->candidacy == ZKE_IN) {
        zke_candidacy_enter(m, ZKE_LEAVING);
    }
    bool is_out = m->candidacy == ZKE_NONE || (!m->ready && m->candidacy != ZKE_IN);
    if (m->withdraws && (is_out || now_ms >= m->withdraw_by_ms)) {
        m->withdraws = false;
        zke_act(m, ZKE_TELL_WITHDRAWN, NULL);
    }
    bool may_try = m->ready && now_ms >= m->retry_at_ms;
    if (m->candidacy == ZKE_LEAVING && may_try && !m->leaving_asked) {
        m->leaving_asked = true;
        zke_act(m, ZKE_DO_LEAVE, m->own);
    } else if (m->candidacy == ZKE_NONE && m->contends && may_try) {
        zke_candidacy_enter(m, ZKE_CREATING);
        zke_act(m, ZKE_DO_CREATE, NULL);
    }
    bool looks = m->candidacy == ZKE_IN && m->czxid == 0 && may_try;
    if (zke_renews_lease(m) && now_ms >= m->next_ask_ms) {
        m->next_ask_ms = now_ms + m->timeout_ms / ASKS_PER_TIMEOUT;
        zke_act(m, ZKE_DO_ASK, m->own);
        /* ASK only checks that the znode exists. LOOK also checks that it belongs to this
         * session. */
        looks = true;
    }
    if (looks && !m->czxid_asked) {
        m->czxid_asked = true;
        zke_act(m, ZKE_DO_LOOK, m->own);
    }
}
