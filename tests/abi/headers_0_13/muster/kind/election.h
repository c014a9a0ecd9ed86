/* Plugins of the kind "election": they decide which master leads. A master can stand for
 * election (contend) and learn who leads (detect), both with the same instance.
 *
 * Each new leadership has a higher epoch than all earlier ones, on any master. The plugin
 * reports `lost` before another master can be elected, and never reports `elected` twice
 * without `lost` in between. Loop thread only. Callbacks that answer a call run exactly
 * once, never inside that call. */
#ifndef MU_KIND_ELECTION_H
#define MU_KIND_ELECTION_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

/* Describes a master. The plugin copies the strings that it receives. The strings in
 * events are valid during the callback. */
struct mu_member {
    uint32_t struct_size;
    const char *id;       /* a UUID, new at each start of the master */
    const char *hostname; /* the name that others connect to */
    const char *ip;       /* "10.0.0.1" */
    uint32_t port;        /* port of the Mesos APIs */
    /* Port of the Marathon API. 0: unknown, because another system wrote this entry. */
    uint32_t app_port;
    const char *version;
    /* The election's own name for this member, such as "json.info_0000000003". NULL: it
     * has none. */
    const char *znode;
};

struct mu_election_events {
    void (*elected)(void *arg, uint64_t epoch);
    void (*lost)(void *arg, const char *why);
    /* The leader has changed. NULL: no leader is known. */
    void (*leader)(void *arg, const struct mu_member *leader);
};

/* Since 0.4. Receives all masters that stand for election, including this master. The
 * master that has been a candidate for the longest time is first. */
typedef void (*mu_members_cb)(void *arg,
                              const struct mu_member *const *members,
                              size_t count);

/* Since 0.8. Receives the result of change_mark(), whose comment below explains marks.
 * mark is 0 if the current mark of this master's entry in the election is unknown. */
typedef void (*mu_mark_cb)(void *arg, uint64_t mark);

struct mu_election_ops {
    uint32_t struct_size;
    /* Called once, before start. events stays valid as long as the instance. */
    void (*listen)(void *instance, const struct mu_election_events *events, void *arg);
    int (*contend)(void *instance, const struct mu_member *self, struct mu_error *err);
    /* Give up the candidacy and the leadership, then call cb. No `elected` event
     * follows. */
    void (*withdraw)(void *instance, mu_cb cb, void *arg);
    /* Begin to report the leader. */
    int (*detect)(void *instance, struct mu_error *err);
    /* Optional (NULL): remove a member whose process is known to have ended, so that the
     * other members need not wait for its session to expire. proof describes how the
     * caller knows that the process has ended. Do nothing if the member's entry in the
     * election belongs to another member by now. */
    int (*depose)(void *instance,
                  const struct mu_member *member,
                  const char *proof,
                  struct mu_error *err);
    /* Optional: return the time at which the lease ends, on the clock of host->now_ms.
     * Until that time this master certainly leads, even if it receives nothing more from
     * the election. Return 0 if this master does not lead. If this function is NULL, the
     * leadership has no time limit. The core calls the function before it acts as the
     * leader, because a process that was frozen may read requests before its timers
     * run. */
    uint64_t (*lease_ms)(void *instance);
    /* Since 0.4, optional: begin to report the members of the election. cb gets the
     * complete list when it is known, and again after each change. cb may run before or
     * after the events that belong to the same change. The core calls watch_members at
     * most once. */
    int (*watch_members)(void *instance,
                         mu_members_cb cb,
                         void *arg,
                         struct mu_error *err);
    /* Since 0.8, optional. A plugin may have this function only together with
     * depose_marked. Give a new mark to this master's entry in the election, while this
     * master leads. A mark is a number that depose_marked must present to remove the
     * entry, so a new mark makes the earlier marks useless. Marks are greater than 0 and
     * never repeat. cb gets the new mark. If this returns an error, cb is not called. */
    int (*change_mark)(void *instance, mu_mark_cb cb, void *arg, struct mu_error *err);
    /* Since 0.8: like depose, but for a leader that may be alive. Do nothing if the
     * leader's entry is not member->znode, or if the entry no longer has this mark. */
    int (*depose_marked)(void *instance,
                         const struct mu_member *member,
                         uint64_t mark,
                         const char *proof,
                         struct mu_error *err);
    /* Since 0.9, optional. This master leads, but a registry has seen the higher `epoch`,
     * for example because the election has lost its data. Give all later leaderships, on
     * any master, epochs above it. The present leadership keeps its epoch, and the core
     * withdraws after this call. Change nothing if this master has been deposed, because
     * `epoch` may then be that of its successor. */
    int (*raise_epoch)(void *instance, uint64_t epoch, struct mu_error *err);
};

MU_EXTERN_C_END
#endif
