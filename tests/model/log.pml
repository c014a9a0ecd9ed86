/* A model of the replicated log: promise, write, commit, catch-up. README.md describes it.
 *
 * A message that was sent stays in the network for ever, and receiving it only reads it. So a
 * message may be lost (it is never read), or arrive twice, late, or in another order. A
 * coordinator sends each message as early as it can. This also covers a slow coordinator,
 * because a message that is sent late has the same effect as a message that is read late.
 *
 * A replica's record holds only a ballot. That is enough, because a coordinator writes one
 * value per position and ballot, and VALUE has that value. The macros MUTANT_... add faults
 * that the search must find. */

#ifndef BALLOTS
#define BALLOTS 3 /* coordinator 0 (beside replica 0) uses 1 and 3, coordinator 1 uses 2 and 4 */
#endif
#ifndef LEARNERS
#define LEARNERS 7 /* bits: the replicas that catch up; the others keep all their records */
#endif
#define NOTHING 15 /* the value of a hole. A client's value is represented by the number of the first ballot that wrote this value */

#ifdef MUTANT_QUORUM_OF_ONE
#define QUORUM(votes) ((votes) != 0)
#else
#define QUORUM(votes) ((votes) == 3 || (votes) >= 5)
#endif
#define CHOSEN 8 /* replaces the votes once they are a quorum */

#ifdef MUTANT_BALLOT_AGAIN
#define RANK(b) (((b) + 1) / 2) /* two coordinators with the same ballot */
#else
#define RANK(b) (b)
#endif
#define OF(b) (((b) + 1) % 2) /* the ballot's coordinator */

/* The state of the replicas, which is on their disks. */
byte promised[3]; /* by replica: ballot */
byte record[6];   /* by replica and position: ballot, or 0 */
byte have[3];     /* by replica: the last position that is chosen and in its map */
#define RECORD(r, p) record[(r)*2 + (p)-1]

/* The state of the coordinators, which is lost when their process ends. */
mtype = { IDLE, PROMISING, SETTLING };
mtype state[2] = IDLE; /* also IDLE when it has sent all that it can send */
byte ballot[2];
byte must[2];   /* number of positions that were chosen when it began */
byte heard[2];  /* bits: the replicas whose PROMISED it has received */
byte upto[2];   /* the last chosen position that these answers report */
byte found[4];  /* by coordinator and position: the record after `upto` to write again */
byte settle[2]; /* it leads when all positions up to this one are chosen */
#define FOUND(c, p) found[(c)*2 + (p)-1]

/* The network. Only WRITE and WROTE need variables. A PROMISE? of any ballot can be received at
 * any time. The message COMMITTED of a ballot can be received once that ballot's votes are CHOSEN. The message VALUES can be received once `chosen` has the values. */
byte value[10]; /* by ballot and position: WRITE */
byte votes[10]; /* by ballot and position: WROTE: a bit for each replica */
#define VALUE(b, p) value[(b)*2 + (p)-1]
#define VOTES(b, p) votes[(b)*2 + (p)-1]

/* By position: the value that got a quorum first. No other value may ever get a quorum there. */
byte chosen[2];

#define BEGIN 0
#define ANSWER 1
#define ACCEPT 2
#define LEARN 3
hidden short step;         /* the next step: what, r, b and p in one number */
hidden byte what, r, b, p; /* kind of step, replica, ballot, position */
hidden byte c;             /* the coordinator of the ballot */
#define STEP(what, r, b, p) step = (what) | (r) << 3 | (b) << 6 | (p) << 9
hidden byte i, j;

/* Important cases that a step has reached. The search fails unless it reaches each of them. */
#define FILLED_A_HOLE 1
#define CHOSE_A_FOUND_VALUE 2
#define FETCHED 4
#define LAST_BALLOT_LED 8
#define LEARNED_BY_HINT 16
hidden byte seen;
#define SHOWN(what) :: seen & what -> assert(true)

/* ---- conditions of the steps ---- */

#ifdef MUTANT_BELOW_PROMISE
#define MAY_ACCEPT(r, b) true
#else
#define MAY_ACCEPT(r, b) (RANK(promised[r]) <= RANK(b))
#endif
#define VOTERS(b) (MAY_ACCEPT(0, b) | MAY_ACCEPT(1, b) << 1 | MAY_ACCEPT(2, b) << 2)
#define MAY_BE_CHOSEN(b, p) (VOTES(b, p) < CHOSEN && QUORUM(VOTES(b, p) | VOTERS(b)))
#define IS_NOW(b, s) (ballot[OF(b)] == (b) && state[OF(b)] == (s))
#define ASKS(b) ((b) <= BALLOTS && (ballot[OF(b)] < (b) || IS_NOW(b, PROMISING)))
#define IS_ASKED(r)                                                                              \
    ((ASKS(1) && MAY_ACCEPT(r, 1)) || (ASKS(2) && MAY_ACCEPT(r, 2)) ||                           \
     (ASKS(3) && MAY_ACCEPT(r, 3)) || (ASKS(4) && MAY_ACCEPT(r, 4)))

#define CAN_BEGIN(r, b) (ballot[OF(b)] < (b) && (b) <= BALLOTS && RANK(promised[r]) <= RANK(b))
#define CAN_ANSWER(r, b)                                                                         \
    (IS_NOW(b, PROMISING) && RANK(promised[r]) <= RANK(b) && !(heard[OF(b)] & 1 << (r)))
/* A replica accepts only if that matters: a coordinator may still read the record, or the
 * value may still need this vote. */
#define CAN_ACCEPT(r, b, p)                                                                      \
    (VALUE(b, p) != 0 && MAY_ACCEPT(r, b) &&                                                     \
     ((have[r] < (p) && RECORD(r, p) != (b) && IS_ASKED(r)) ||                                   \
      (!(VOTES(b, p) & 1 << (r)) && MAY_BE_CHOSEN(b, p))))
#define MAY_LEARN(r)                                                                             \
    ((LEARNERS & 1 << (r)) && (IS_ASKED(r) || ((r) < 2 && (ASKS((r) + 1) || ASKS((r) + 3)))))
#define CAN_LEARN(r) (MAY_LEARN(r) && have[r] < 2 && chosen[have[r]] != 0)

/* ---- coordinator ---- */

/* The coordinator hands out the map, and writes clients' values to all free positions at once. */
inline lead() {
    for (i : 1 .. 2) {
        if
        :: i > settle[c] -> VALUE(ballot[c], i) = ballot[c]
        :: i <= settle[c] && VALUE(ballot[c], i) != 0 ->
            assert(VALUE(ballot[c], i) == chosen[i - 1]) /* it hands out only chosen values */
        :: else
        fi;
    }
    seen = (ballot[c] == BALLOTS -> seen | LAST_BALLOT_LED : seen);
    settle[c] = 0;
    state[c] = IDLE;
}

#define IS_CHOSEN(b, p) (VALUE(b, p) == 0 || VOTES(b, p) == CHOSEN)
#ifdef MUTANT_EARLY_MAP
#define IS_SETTLED(c) true
#else
#define IS_SETTLED(c)                                                                            \
    ((settle[c] < 1 || IS_CHOSEN(ballot[c], 1)) && (settle[c] < 2 || IS_CHOSEN(ballot[c], 2)))
#endif

inline lead_if_settled() {
    if
    :: state[c] == SETTLING && IS_SETTLED(c) -> lead()
    :: else
    fi;
}

inline forget_answers(c) {
    heard[c] = 0;
    upto[c] = 0;
    FOUND(c, 1) = 0;
    FOUND(c, 2) = 0;
}

/* A quorum has promised. The coordinator fetches the chosen positions. If it has found values at later positions, it writes these values again. */
inline take() {
#ifdef MUTANT_NO_FETCH
    upto[c] = 0;
#endif
    seen = (upto[c] > have[c] -> seen | FETCHED : seen);
    upto[c] = (have[c] > upto[c] -> have[c] : upto[c]);
    settle[c] = upto[c];
    for (i : 1 .. 2) {
        settle[c] = (i > settle[c] && FOUND(c, i) != 0 -> i : settle[c]);
    }
    assert(settle[c] >= must[c]); /* it has all that was chosen before it began */
    for (i : 1 .. 2) {
        if
        :: i > upto[c] && i <= settle[c] ->
            VALUE(ballot[c], i) = (FOUND(c, i) != 0 -> VALUE(FOUND(c, i), i) : NOTHING)
        :: else
        fi;
    }
    must[c] = 0;
    state[c] = SETTLING;
    forget_answers(c);
    lead_if_settled();
}

/* The coordinator receives PROMISED from replica r. */
inline answer() {
    promised[r] = ballot[c];
    heard[c] = heard[c] | 1 << r;
    upto[c] = (have[r] > upto[c] -> have[r] : upto[c]);
    for (i : 1 .. 2) {
        if
#ifdef MUTANT_FIRST_VALUE
        :: i > have[r] && FOUND(c, i) == 0 -> FOUND(c, i) = RECORD(r, i)
#else
        :: i > have[r] && RANK(RECORD(r, i)) > RANK(FOUND(c, i)) -> FOUND(c, i) = RECORD(r, i)
#endif
        :: else
        fi;
    }
    if
    :: QUORUM(heard[c]) -> take()
    :: else
    fi;
}

/* A coordinator begins a ballot when it is elected or restarted, or tries another round. The
 * model starts the ballot with its first PROMISED. A promise that the coordinator never receives
 * (the replica crashed, or the answer was lost) only forbids other steps. So such a promise
 * needs no step of its own. */
inline begin() {
    ballot[c] = b;
    state[c] = PROMISING;
    settle[c] = 0;
    must[c] = (chosen[0] == 0 -> 0 : (chosen[1] == 0 -> 1 : 2));
    forget_answers(c);
    answer();
}

/* ---- replica ---- */

/* A replica that already has the chosen value keeps that value, and still votes. A vote counts
 * as soon as it is on the disk, even if the coordinator never receives it. */
inline accept() {
    RECORD(r, p) = (have[r] < p -> b : 0);
#ifndef MUTANT_NO_RAISE
    promised[r] = (RANK(promised[r]) > RANK(b) -> promised[r] : b);
#endif
    VOTES(b, p) = (VOTES(b, p) < CHOSEN -> VOTES(b, p) | 1 << r : CHOSEN);
    if
    :: VOTES(b, p) < CHOSEN && QUORUM(VOTES(b, p)) ->
        assert(chosen[p - 1] == 0 || chosen[p - 1] == VALUE(b, p));
        chosen[p - 1] = VALUE(b, p);
        VOTES(b, p) = CHOSEN;
        seen = (VALUE(b, p) == NOTHING -> seen | FILLED_A_HOLE : seen);
        seen = (VALUE(b, p) < b -> seen | CHOSE_A_FOUND_VALUE : seen);
        if
        :: ballot[c] == b -> lead_if_settled()
        :: else
        fi
    :: else
    fi;
}

/* A replica receives COMMITTED of ballot b. If its record has exactly that ballot, the record
 * has the chosen value. */
#ifdef MUTANT_ANY_RECORD
#define IS_MEANT(r, b, p) (RECORD(r, p) != 0)
#else
#define IS_MEANT(r, b, p) (RANK(RECORD(r, p)) == RANK(b))
#endif
/* A replica learns the next chosen value from COMMITTED, VALUES or SNAPSHOT. The last two need
 * no record. The state of the replica is the same after each of the three. */
inline learn() {
    p = have[r] + 1;
    for (i : 1 .. BALLOTS) {
        if
        :: VOTES(i, p) == CHOSEN && IS_MEANT(r, i, p) ->
            assert(VALUE(RECORD(r, p), p) == chosen[p - 1]);
            seen = seen | LEARNED_BY_HINT
        :: else
        fi;
    }
    have[r] = p;
    RECORD(r, p) = 0;
}

/* ---- forget details that no longer matter, so that the search has fewer states ---- */

#define IS_NAMED(b, p)                                                                           \
    (RECORD(0, p) == (b) || RECORD(1, p) == (b) || RECORD(2, p) == (b) || FOUND(0, p) == (b) ||  \
     FOUND(1, p) == (b))
#define IS_STUCK(c, p) (settle[c] >= (p) && !IS_CHOSEN(ballot[c], p) && !MAY_BE_CHOSEN(ballot[c], p))
#define MATTERS(r, b)                                                                            \
    (ASKS(b) || IS_NOW(b, SETTLING) || CAN_ACCEPT(r, b, 1) || CAN_ACCEPT(r, b, 2))

inline tidy_coordinators() {
    for (i : 0 .. 1) {
        if
        :: state[i] == PROMISING && !QUORUM(heard[i] | VOTERS(ballot[i])) ->
            forget_answers(i);
            must[i] = 0;
            state[i] = IDLE
        :: state[i] == SETTLING && (IS_STUCK(i, 1) || IS_STUCK(i, 2)) ->
            settle[i] = 0;
            state[i] = IDLE
        :: else
        fi;
    }
}

inline tidy_replicas() {
    for (i : 0 .. 2) {
        if
        :: !IS_ASKED(i) ->
            RECORD(i, 1) = 0;
            RECORD(i, 2) = 0;
            have[i] = (MAY_LEARN(i) -> have[i] : 0)
        :: else
        fi;
        for (j : 0 .. BALLOTS) {
            promised[i] = (promised[i] == j && !MATTERS(i, j) -> j + 1 : promised[i]);
        }
    }
}

inline tidy_network() {
    for (i : 1 .. BALLOTS) {
        for (j : 1 .. 2) {
            VOTES(i, j) = (VOTES(i, j) < CHOSEN && !MAY_BE_CHOSEN(i, j) -> 0 : VOTES(i, j));
            if
            :: !IS_NAMED(i, j) && !IS_NOW(i, SETTLING) && !CAN_ACCEPT(0, i, j) &&
               !CAN_ACCEPT(1, i, j) && !CAN_ACCEPT(2, i, j) ->
                VALUE(i, j) = 0;
                VOTES(i, j) = 0
            :: else
            fi;
        }
    }
}

/* ---- all possible steps ---- */

#define STEPS_WITH(r_, b_)                                                                       \
    :: CAN_BEGIN(r_, b_) -> STEP(BEGIN, r_, b_, 0)                                               \
    :: CAN_ANSWER(r_, b_) -> STEP(ANSWER, r_, b_, 0)                                             \
    :: CAN_ACCEPT(r_, b_, 1) -> STEP(ACCEPT, r_, b_, 1)                                          \
    :: CAN_ACCEPT(r_, b_, 2) -> STEP(ACCEPT, r_, b_, 2)
#define STEPS_OF(r_)                                                                             \
    STEPS_WITH(r_, 1) STEPS_WITH(r_, 2) STEPS_WITH(r_, 3) STEPS_WITH(r_, 4)                      \
    :: CAN_LEARN(r_) -> STEP(LEARN, r_, 0, 0)

active proctype world() {
end:
    do
    :: atomic {
        if
        STEPS_OF(0)
        STEPS_OF(1)
        STEPS_OF(2)
        fi;
        d_step {
            what = step & 7;
            r = step >> 3 & 7;
            b = step >> 6 & 7;
            p = step >> 9;
            c = OF(b);
            seen = 0;
            printf("step: replica %d, ballot %d, position or value %d: ", r, b, p);
            if
            :: what == BEGIN -> printf("begin\n"); begin()
            :: what == ANSWER -> printf("answer\n"); answer()
            :: what == ACCEPT -> printf("accept\n"); accept()
            :: what == LEARN -> printf("learn\n"); learn()
            fi;
#ifndef NO_TIDY
            tidy_coordinators();
            tidy_replicas();
            tidy_network();
#endif
            skip
        }
        if
        :: seen == 0
        SHOWN(FILLED_A_HOLE)
        SHOWN(CHOSE_A_FOUND_VALUE)
        SHOWN(FETCHED)
        SHOWN(LAST_BALLOT_LED)
        SHOWN(LEARNED_BY_HINT)
        fi
    }
    od
}
