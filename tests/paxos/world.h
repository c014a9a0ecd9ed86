/* The simulator of the replicated log: replicas with simulated disks and a simulated
 * network, in virtual time, from one seed. The state machine is the real one, and its
 * messages and entries pass through the real codecs.
 * plugins/registry/replicated_log/README.md explains the protocol and its terms.
 *
 *   world.c    time, network, processes
 *   disk.c     disks
 *   faults.c   the faults
 *   sizes.c    operators who change the number of masters
 *   seats.c    a plugin that moves the seats
 *   ensembles.c  ZooKeeper ensembles that are emptied or replaced
 *   main.c     clients, command line
 *   checks.c   the rules that must hold
 */
#ifndef PAXOS_WORLD_H
#define PAXOS_WORLD_H

#include <stdio.h>

#include "base/heap.h"
#include "base/prng.h"
#include "base/vec.h"
#include "disk.h"
#include "replicated_log/paxos/health.h"
#include "replicated_log/paxos/machine.h"

#define NODES_MAX 7
#define ENSEMBLES_MAX 8
#define KEYS 24
#define FAULTS_END_MS 180000u /* the end of the faults */
#define CONVERGED_MS 400000u  /* by this time all logs must be equal */
#define DISASTER_MS 460000u   /* the end of a run that loses a quorum of disks */

struct world;

struct event {
    struct mu_heap_node node;
    void (*run)(struct world *w, struct event *e);
    size_t to, from;
    uint64_t gen, number; /* gen: the incarnation of the process that the event is for */
    struct mu_buf bytes;
};

/* A write that waits for the disk. */
struct disk_op {
    bool is_rewrite; /* replaces the whole journal */
    entries v;       /* one entry, unless it is a rewrite */
};

/* The election of a master by an ensemble. czxid 0: none. */
struct term {
    size_t ensemble;
    int64_t czxid; /* of the master's znode */
};

struct ensemble {
    int64_t czxid; /* of its last transaction */
    uint64_t offset, last_epoch;
    int64_t leader_czxid; /* of the leader's znode; 0: there is no leader */
    size_t leader;
    uint64_t leader_gen;
};

/* A wrong rule for the repair of the epochs, which the checks must find. */
enum mistake {
    MISTAKE_NONE,
    MISTAKE_OWN_EPOCH,   /* a refused master goes on with a higher epoch */
    MISTAKE_NO_CHECK,    /* a deposed master may raise the epochs */
    MISTAKE_NO_PATIENCE, /* a master raises the epochs while its rival lives */
};

struct node {
    bool up, led;
    bool is_working; /* a WORK event is on its way */
    uint64_t gen, wake, id, epoch;
    uint32_t quorum;   /* the value of --quorum */
    uint64_t asked_at; /* the highest acknowledged position at its election */
    struct paxos *p;
    struct plug_seats seats; /* as far as this master knows them */
    char address[40];
    struct disk disk; /* the data that is durable */
    MU_VEC(struct disk_op) queue;
    uint64_t disk_at;  /* when the last write in the queue is durable */
    uint64_t ahead_ms; /* how far its clock is ahead */
    uint64_t seen;     /* the highest position that was checked */
    /* The id of the replica whose disk this node has lost. It is reset to 0 when that
     * replica is no longer a member. */
    uint64_t lost_id;
    bool is_listed;   /* the other masters know its address */
    bool is_damaged;  /* the replica must refuse its file, which has a wrong bit */
    bool disk_failed; /* writes fail until the next start */
    /* ensembles.c. `elected` is the latest election of this master, and `term` is the one
     * under which it acts. */
    size_t ensemble;
    struct term elected, term;
    uint64_t elected_epoch, own_epoch, refused_ms, not_before_ms;
};

/* A batch that a client has sent. `after` is the highest position that was acknowledged
 * when the client sent the batch. `position` is where the batch was chosen, or 0. */
struct token {
    uint64_t epoch, after, position;
    bool acked, refused;
};

/* What the checks have seen of one position in the replicas. */
struct chosen {
    /* NULL if the replicas got only whole maps, and not this single value. */
    struct paxos_value *value;
    uint64_t state; /* hash of the map at this position; 0: not known */
    /* The latest epoch that is known to have begun at or before this position. */
    uint64_t epoch;
};

/* The chance of each fault in ppm, per second or per message. */
struct faults {
    uint32_t crash, all_crash, partition, isolate, lose, twice, late, disk_fails,
        lose_disk, replace, damage, tear, jump, stale_leader, crash_on_answer, unaware,
        returns;
};

/* A leadership, and the committed position of the leader when the leadership began. */
struct reign {
    uint64_t epoch, committed;
    struct term term;
};

struct world {
    uint64_t seed, now_ms, last_id, last_epoch, next_election_ms;
    struct mu_prng prng;
    struct mu_heap heap;
    struct faults faults;
    bool faults_over, trace, failed;
    char failure[400];
    uint64_t hash, events;
    uint64_t output; /* the hash of everything that was sent and stored, in order */
    size_t count;    /* number of nodes */
    /* The number of masters that the log should have. They are the first nodes. */
    size_t members;
    /* The last node is a spare: one master more than the log has members. */
    bool has_spare;
    uint32_t seated; /* seats.c; bit k: node k shall vote. 0: the run has no seats */
    uint32_t quorum;
    struct node nodes[NODES_MAX];
    uint64_t cut_until[NODES_MAX][NODES_MAX];
    /* The ids of the connected replicas. 0: not connected. */
    uint64_t known[NODES_MAX][NODES_MAX];
    MU_VEC(struct chosen) chosen; /* index: position - 1 */
    MU_VEC(struct token) tokens;  /* index: token - 1 */
    MU_VEC(struct reign) reigns;
    uint64_t highest_acked;
    struct ensemble ensembles[ENSEMBLES_MAX];
    size_t ensemble_count; /* 0: faults.c elects the masters */
    enum mistake mistake;
    size_t raises;
    size_t acked, unknown, refused, crashes, reigns_led, disks_lost, cuts, snapshots,
        members_written, refused_disks, torn, restarts_from_nothing, disasters, resized;
};

/* world.c */
uint64_t world_rand(struct world *w, uint64_t low, uint64_t high);
bool world_chance(struct world *w, uint32_t ppm);
struct event *world_later(struct world *w,
                          uint64_t delay_ms,
                          void (*run)(struct world *w, struct event *e));
void world_note(struct world *w, const char *fmt, ...) MU_PRINTF(2, 3);
void world_fail(struct world *w, const char *fmt, ...) MU_PRINTF(2, 3);
/* Create `members` + `more` nodes. The additional nodes are a spare, or masters that
 * operators may add later. */
void world_init(struct world *w, uint64_t seed, size_t members, size_t more);
void world_run_until(struct world *w, uint64_t at_ms);
void world_release(struct world *w);
/* Start the process of node k. It reads its disk. */
void world_start(struct world *w, size_t k);
void world_crash(struct world *w, size_t k);
/* Empty the disk of node k, whose process must be down. */
void world_wipe(struct world *w, size_t k);
/* Set whether the masters know the address of node k. The masters learn of the change
 * after a delay. */
void world_list(struct world *w, size_t k, bool is_listed);
void world_step(struct world *w, size_t k, struct paxos_event *ev);
bool world_reaches(const struct world *w, size_t a, size_t b);
void world_connect(struct world *w, size_t a, size_t b);
void world_disconnect(struct world *w, size_t a, size_t b);

/* faults.c */
/* Return the members according to the most advanced replica, or NULL if no log exists. */
const struct paxos_members *faults_members(const struct world *w);
/* world.c calls the next three functions at the moments when a fault is most likely to
 * reveal a mistake. This function is called when replica k has sent a promise or a
 * vote. */
void faults_answered(struct world *w, size_t k);
/* Called when leader k writes a new list of members. */
void faults_exchanging(struct world *w, size_t k);
/* Called when the quorum has changed, and leader k asks the new members for their
 * promises. */
void faults_resizing(struct world *w, size_t k);
/* Tell node k that it is elected. */
void faults_lead(struct world *w, size_t k, uint64_t epoch);
void faults_begin(struct world *w);
/* Start the spare now or later. A simulated operator starts and removes the spare. */
void faults_spare(struct world *w, bool from_the_start);
void faults_end(struct world *w);
/* After the faults, a quorum of members loses its disks at once. */
void faults_disaster(struct world *w);

/* sizes.c */
void sizes_begin(struct world *w);
void sizes_end(struct world *w);

/* seats.c */
/* Call this before the first node starts. */
void seats_begin(struct world *w);
void seats_end(struct world *w);

/* ensembles.c */
void ensembles_begin(struct world *w);
/* The log has accepted or refused the elected node k. */
void ensembles_led(struct world *w, size_t k, int status);
void ensembles_lost(struct world *w, size_t k);

/* main.c */
void client_led(struct world *w, size_t k, int status);
void client_done(struct world *w, uint64_t token, int status);
void client_lost(struct world *w, size_t k); /* node k has stopped leading */

/* checks.c */
void check_node(struct world *w, size_t k);
/* The entries of a new journal must restore the map of their position. */
void check_rewrite(struct world *w, size_t k, const struct paxos_entries *list);
void check_led(struct world *w, size_t k);
void check_acked(struct world *w, uint64_t token);
void check_end(struct world *w);
/* After faults_disaster(), no replica may lead or acknowledge anything, because the
 * remaining members are a minority. Each replica must report what it waits for. */
void check_disaster(struct world *w, size_t reigns_before, size_t acked_before);

#endif
