/* See candidates.h. */
#include "candidates.h"

#include <stdio.h>

#include "actions.h"
#include "candidacy.h"
#include "peers/member.h"

static void zke_leftovers_add(struct zke_leftovers *l, const char *name)
{
    char(*grown)[ZKE_NAME_MAX] = plug_alloc_array(l->count + 1, sizeof(*grown));
    if (l->count > 0) {
        memcpy(grown, l->names, l->count * sizeof(*grown));
    }
    (void)snprintf(grown[l->count], sizeof(*grown), "%s", name);
    free(l->names);
    l->names = grown;
    l->count++;
}

static bool zke_leftovers_have(const struct zke_leftovers *l, const char *name)
{
    for (size_t i = 0; i < l->count; i++) {
        if (strcmp(l->names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- events ---- */

/* Find the candidates with the ZKE_LOOKS_MAX highest numbers. A znode that was just
 * created is among them. out gets their indexes in ev->names. */
static size_t newest(const struct zke_event *ev, size_t *out)
{
    int32_t numbers[ZKE_LOOKS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < ev->count; i++) {
        enum zke_label label;
        int32_t number;
        if (!zke_name_parse(ev->names[i], &label, &number) || label != ZKE_LABEL_JSON ||
            (count == ZKE_LOOKS_MAX && number <= numbers[count - 1])) {
            continue;
        }
        size_t at = count < ZKE_LOOKS_MAX ? count++ : count - 1;
        for (; at > 0 && numbers[at - 1] < number; at--) {
            numbers[at] = numbers[at - 1];
            out[at] = out[at - 1];
        }
        numbers[at] = number;
        out[at] = i;
    }
    return count;
}

/* The answer to CREATE was lost. Look at the newest znodes to see whether one is ours. */
static void look_at_all(struct zke_machine *m, const struct zke_event *ev)
{
    size_t which[ZKE_LOOKS_MAX] = {0};
    m->looks_left = newest(ev, which);
    for (size_t i = 0; i < m->looks_left; i++) {
        zke_act(m, ZKE_DO_LOOK, ev->names[which[i]]);
    }
    zke_candidacy_enter(m, ZKE_LOOKING);
    if (m->looks_left == 0) {
        zke_candidacy_forget(m);
    }
}

static void list_failed(struct zke_machine *m, const struct zke_event *ev)
{
    m->next_list_ms = ev->now_ms + ZKE_PAUSE_MS;
    if (ev->outcome == ZKE_GONE) {
        m->restart_why = "the path was deleted"; /* a new session creates it again */
    } else if (ev->outcome == ZKE_REFUSED) {
        m->next_list_ms = ev->now_ms + zke_next_retry_ms(&m->list_retry_ms);
        zke_note(m, MU_ERROR, "the candidates cannot be listed", NULL, ev->text);
    }
}

static void note_members(struct zke_machine *m, const struct zke_event *ev)
{
    int32_t least = INT32_MAX;
    m->smallest[0] = '\0';
    m->has_own = false;
    for (size_t i = 0; i < ev->count; i++) {
        enum zke_label label;
        int32_t number;
        if (!zke_name_parse(ev->names[i], &label, &number) ||
            zke_leftovers_have(&m->leftovers, ev->names[i])) {
            continue;
        }
        m->has_own = m->has_own || strcmp(ev->names[i], m->own) == 0;
        /* The parent znode has one counter for all its children. So the numbers can be
         * compared even if the names have different labels (names.h). */
        if (number <= least) {
            least = number;
            (void)snprintf(m->smallest, sizeof(m->smallest), "%s", ev->names[i]);
        }
    }
}

void zke_on_listed(struct zke_machine *m, const struct zke_event *ev)
{
    m->listing = false;
    if (ev->outcome != ZKE_OK) {
        list_failed(m, ev);
        return;
    }
    m->list_retry_ms = ZKE_RETRY_MIN_MS;
    m->listed = true;
    m->duplicate[0] = '\0';
    note_members(m, ev);
    if (strcmp(m->smallest, m->data_of) != 0) {
        m->data_of[0] = '\0';
        m->data_known = false;
        m->data_retry_ms = ZKE_RETRY_MIN_MS;
    }
    /* Without a SYNC, the list may come from a server that does not know this master's
     * znode yet. */
    if (m->candidacy == ZKE_UNKNOWN && m->synced) {
        look_at_all(m, ev);
    } else if (m->candidacy == ZKE_UNKNOWN) {
        m->next_list_ms = ev->now_ms + ZKE_PAUSE_MS;
    } else if (m->candidacy == ZKE_IN && m->czxid != 0 && !m->has_own) {
        m->lost_why = "the znode of this master was removed";
        zke_candidacy_forget(m);
    }
}

/* Return true if the znode belongs to this session, but is not the znode of this master's
 * current candidacy. Such a znode remains from a CREATE whose answer was lost. The znode
 * must be deleted, because it has the smallest number, and no other master can lead while
 * it exists. */
static bool is_duplicate(const struct zke_machine *m, const struct zke_event *ev)
{
    return ev->outcome == ZKE_OK && m->session != 0 && ev->owner == m->session &&
           strcmp(ev->name, m->own) != 0 &&
           (m->candidacy == ZKE_NONE || m->candidacy == ZKE_IN ||
            m->candidacy == ZKE_LEAVING);
}

/* Ignore a znode that belongs to no session. ZooKeeper never removes such a znode by
 * itself, and it would keep all masters with higher numbers from leading. */
static void leave_out(struct zke_machine *m, const char *name)
{
    zke_leftovers_add(&m->leftovers, name);
    zke_note(m, MU_WARN, "ignoring a candidate that belongs to no session", name, NULL);
    if (m->contends) {
        zke_act(m, ZKE_DO_REMOVE, name);
    }
    m->data_of[0] = '\0';
    m->listed = false;
    m->list_again = true;
}

void zke_on_whose(struct zke_machine *m, const struct zke_event *ev)
{
    if (ev->outcome == ZKE_OK && ev->owner == 0 && strcmp(ev->name, m->data_of) == 0) {
        leave_out(m, ev->name);
    }
}

void zke_on_data(struct zke_machine *m, const struct zke_event *ev)
{
    if (strcmp(ev->name, m->data_of) != 0 || m->data_known) {
        return;
    }
    if (ev->outcome == ZKE_OK && ev->owner == 0) {
        leave_out(m, ev->name);
        return;
    }
    if (is_duplicate(m, ev)) {
        (void)snprintf(m->duplicate, sizeof(m->duplicate), "%s", ev->name);
        m->data_of[0] = '\0';
        zke_act(m, ZKE_DO_REMOVE, ev->name);
        return;
    }
    if (ev->outcome == ZKE_OK || ev->outcome == ZKE_REFUSED) {
        plug_member_release(&m->data);
        m->data_known = true;
        if (ev->member != NULL) {
            plug_member_copy(&m->data, ev->member);
        } else {
            m->data_retry_at_ms = ev->now_ms + zke_next_retry_ms(&m->data_retry_ms);
        }
        if (ev->outcome == ZKE_REFUSED) {
            zke_note(m, MU_ERROR, "the leader's znode cannot be read", ev->name,
                     ev->text);
            /* A client without the right to read a znode may still ask for its owner. The
             * machine needs the owner, because it ignores a znode that belongs to no
             * session. */
            zke_act(m, ZKE_DO_WHOSE, ev->name);
        }
    } else { /* the znode was deleted after the list, or the answer was lost */
        m->data_of[0] = '\0';
        m->listed = false;
        m->next_list_ms = ev->outcome == ZKE_GONE ? 0 : ev->now_ms + ZKE_PAUSE_MS;
    }
}

/* ---- the consequences of an event ---- */

bool zke_lists_candidates(const struct zke_machine *m)
{
    return m->ready && (m->detects || m->members.is_watched || m->contends ||
                        m->candidacy != ZKE_NONE);
}

void zke_settle_list(struct zke_machine *m, uint64_t now_ms)
{
    if (!zke_lists_candidates(m)) {
        return;
    }
    if (m->listing) {
        /* A request to list the children may remain unanswered for ever (MESOS-9426).
         * Only a new session helps. */
        if (now_ms >= m->list_asked_ms + m->timeout_ms) {
            m->restart_why =
                "a request to list the masters got no answer within the session timeout";
        }
        return;
    }
    if (m->restart_why == NULL && (m->list_again || now_ms >= m->next_list_ms)) {
        m->listing = true;
        m->list_again = false;
        m->list_asked_ms = now_ms;
        m->next_list_ms = now_ms + m->timeout_ms / 2; /* in case the watch never fires */
        m->synced = false;
        if (m->candidacy == ZKE_UNKNOWN) {
            zke_act(m, ZKE_DO_SYNC, NULL);
        }
        zke_act(m, ZKE_DO_LIST, NULL);
    }
}

/* Report the leader to the core if it differs from the last reported leader. If leader is
 * NULL, no master leads. */
static void tell(struct zke_machine *m, const struct mu_member *leader)
{
    bool same = leader == NULL ? m->told.id == NULL
                               : m->told.id != NULL && m->told.znode != NULL &&
                                     strcmp(m->told.id, leader->id) == 0 &&
                                     strcmp(m->told.znode, leader->znode) == 0;
    if (!m->detects || same) {
        return;
    }
    plug_member_release(&m->told);
    if (leader != NULL) {
        plug_member_copy(&m->told, leader);
    }
    zke_act(m, ZKE_TELL_LEADER, NULL)->member = leader != NULL ? &m->told : NULL;
}

bool zke_waits_for_data(const struct zke_machine *m)
{
    return m->ready && m->listed && !m->elected && m->data_known && m->data.id == NULL &&
           strcmp(m->smallest, m->data_of) == 0 && strcmp(m->smallest, m->own) != 0;
}

void zke_settle_leader(struct zke_machine *m, uint64_t now_ms)
{
    if (m->elected) {
        struct mu_member self = m->self;
        self.znode = m->own;
        tell(m, &self);
        return;
    }
    /* This master does not lead. If the core was last told that this master leads, report
     * "no leader" at once, without waiting for a list. */
    bool told_self = m->told.id != NULL && strcmp(m->told.id, m->self_id) == 0;
    if (m->session == 0 || (!m->listed && told_self)) {
        tell(m, NULL);
        return;
    }
    if (!m->listed) {
        return;
    }
    if (m->smallest[0] == '\0' || strcmp(m->smallest, m->own) == 0 ||
        strcmp(m->smallest, m->duplicate) == 0) {
        tell(m, NULL); /* no candidate, or this master is first but not elected yet */
        return;
    }
    if (zke_waits_for_data(m) && now_ms >= m->data_retry_at_ms) {
        m->data_of[0] = '\0';
    }
    if (strcmp(m->smallest, m->data_of) != 0) {
        if (m->ready) {
            (void)snprintf(m->data_of, sizeof(m->data_of), "%s", m->smallest);
            m->data_known = false;
            zke_act(m, ZKE_DO_DATA, m->smallest);
        }
        return;
    }
    if (!m->data_known) {
        return;
    }
    bool is_own_old = m->data.id != NULL && strcmp(m->data.id, m->self_id) == 0;
    if (m->data.id == NULL || is_own_old) {
        /* The znode could not be read, or an earlier session of this process has created
         * it. So there is no leader to name. */
        tell(m, NULL);
        return;
    }
    struct mu_member leader = m->data;
    leader.znode = m->smallest;
    tell(m, &leader);
}
