/* A model of the epochs when ZooKeeper is replaced. README.md describes it.
 *
 * There are two ensembles and one registry. The old ensemble has high czxids, and the new
 * one has low czxids. Each master belongs to one ensemble during a candidacy. A master
 * never notices that it was deposed, and may take each of its steps as late as it likes.
 * The registry is one number, the highest epoch that it has seen: log.pml shows that the
 * replicated log behaves in this way. The macros MUTANT_... add faults that the search
 * must find. */

#define MASTERS 3
#ifndef ELECTIONS
#define ELECTIONS 6 /* of both ensembles together */
#endif
#define OLD 0
#define NEW 1
#ifndef MARGIN
#define MARGIN 8 /* of a raise. Like the real margin, it exceeds the number of elections */
#endif

/* The ensembles. */
byte czxid[2];  /* the last transaction */
byte first[2];  /* the czxid of the leader's znode; 0: there is no leader */
byte offset[2];
byte elections;

/* The registry, and what the checks remember. */
byte fence;       /* the highest epoch */
byte fence_of;    /* the ensemble that gave this epoch */
byte writer;      /* the master that may commit, plus 1 */
byte newest[2];   /* by ensemble: the highest czxid whose master has recovered the registry */

mtype = { STANDBY, FIRST, HALF, ELECTED, REFUSED, LEADING };
mtype state[MASTERS] = STANDBY;
byte home[MASTERS];  /* its ensemble */
byte own[MASTERS];   /* the czxid of its znode */
byte epoch[MASTERS];
byte rival[MASTERS]; /* the epoch that has refused it */
byte rival_of[MASTERS];

/* Important cases that a step has reached. The search fails unless it reaches each of them. */
#define HEALED 1
#define DEPOSED_RAISE_REFUSED 2
#define OLD_WRITER_FENCED 4
#define OLD_ENSEMBLE_HEALED 8
hidden byte seen;
#define SHOWN(what) :: seen & what -> assert(true)

#define IS_FIRST(m) (first[home[m]] == own[m])

inline stand_by(m) {
    first[home[m]] = (IS_FIRST(m) -> 0 : first[home[m]]);
    writer = (writer == m + 1 -> 0 : writer);
    state[m] = STANDBY;
    home[m] = 0;
    own[m] = 0;
    epoch[m] = 0;
    rival[m] = 0;
    rival_of[m] = 0
}

/* The znode of master m has become the first one. The ensemble has deposed the last leader. */
inline elect(m, z) {
    printf("step: ensemble %d elects master %d\n", z, m);
    elections++;
    czxid[z]++;
    first[z] = czxid[z];
    home[m] = z;
    own[m] = czxid[z];
    state[m] = FIRST
}

inline read_offset(m, next) {
    printf("step: master %d reads the offset\n", m);
    epoch[m] = own[m] + offset[home[m]];
    state[m] = next
}

/* The question for the lease: does the master's znode still exist? */
inline confirm(m, next) {
    printf("step: master %d asks for its lease\n", m);
    if
    :: IS_FIRST(m) -> state[m] = next
    :: else -> stand_by(m)
    fi
}

inline recover(m) {
    printf("step: master %d recovers with epoch %d\n", m, epoch[m]);
    if
    :: epoch[m] < fence ->
        rival[m] = fence;
        rival_of[m] = fence_of;
        state[m] = REFUSED
    :: else ->
        /* A deposed master does not take the registry from its successor. */
        assert(own[m] >= newest[home[m]]);
        seen = (offset[home[m]] > 0 -> (home[m] == NEW -> HEALED : OLD_ENSEMBLE_HEALED) : 0);
        newest[home[m]] = own[m];
        fence = epoch[m];
        fence_of = home[m];
        writer = m + 1;
        state[m] = LEADING
    fi
}

inline commit(m) {
    printf("step: master %d commits\n", m);
    if
    :: writer == m + 1 -> assert(own[m] == newest[home[m]])
    :: else ->
        seen = (home[m] == OLD && fence_of == NEW -> OLD_WRITER_FENCED : 0);
        stand_by(m)
    fi
}

#ifdef MUTANT_NO_CHECK
#define MAY_RAISE(m) true
#else
#define MAY_RAISE(m) IS_FIRST(m)
#endif

inline raise(m) {
    printf("step: master %d raises the epochs above %d\n", m, rival[m]);
#ifdef MUTANT_OWN_EPOCH
    epoch[m] = rival[m] + 1;
    state[m] = ELECTED
#else
    if
    :: MAY_RAISE(m) ->
        /* An ordinary failover changes no offset, so that older versions can still lead. */
        assert(rival_of[m] != home[m]);
        offset[home[m]] = rival[m] - own[m] + MARGIN
    :: else -> seen = DEPOSED_RAISE_REFUSED
    fi;
    stand_by(m)
#endif
}

#ifdef MUTANT_LATE_OFFSET
#define FIRST_STEP(m) confirm(m, HALF)
#define SECOND_STEP(m) read_offset(m, ELECTED)
#else
#define FIRST_STEP(m) read_offset(m, HALF)
#define SECOND_STEP(m) confirm(m, ELECTED)
#endif

#define MAY_STAND(m) (state[m] == STANDBY && elections < ELECTIONS)
#define STEPS_OF(m)                                                                              \
    :: d_step { MAY_STAND(m) -> seen = 0; elect(m, OLD) }                                        \
    :: d_step { MAY_STAND(m) -> seen = 0; elect(m, NEW) }                                        \
    :: d_step { state[m] == FIRST -> seen = 0; FIRST_STEP(m) }                                   \
    :: d_step { state[m] == HALF -> seen = 0; SECOND_STEP(m) }                                   \
    :: d_step { state[m] == ELECTED -> seen = 0; recover(m) }                                    \
    :: d_step { state[m] == REFUSED -> seen = 0; raise(m) }                                      \
    :: d_step { state[m] == LEADING -> seen = 0; commit(m) }                                     \
    :: d_step { state[m] != STANDBY -> seen = 0; printf("step: master %d dies\n", m); stand_by(m) }

active proctype world() {
    /* The old ensemble has written the registry. */
    czxid[OLD] = 20;
    newest[OLD] = 20;
    fence = 20;
end:
    do
    :: atomic {
        if
        STEPS_OF(0)
        STEPS_OF(1)
        STEPS_OF(2)
        fi;
        if
        :: seen == 0
        SHOWN(HEALED)
        SHOWN(DEPOSED_RAISE_REFUSED)
        SHOWN(OLD_WRITER_FENCED)
        SHOWN(OLD_ENSEMBLE_HEALED)
        fi
    }
    od
}
