/* The simulator: a whole cluster in one process, in virtual time, from one seed.
 *
 * The nodes run the real state machines, and messages and records pass through the real
 * codecs. The simulator plays the rest of the world:
 *
 *   links       delay and lose messages, break, and are cut by partitions
 *   journals    may lose the records that they have not acknowledged
 *   containers  outlive their agent
 *   registries  apply batches whole and in order, and may lose unacknowledged ones
 *   processes   crash and restart
 *   a user      sends commands and remembers which ones were acknowledged
 *
 * One generator makes all random numbers. Events run in the order of their time. Events
 * of the same millisecond run in the order in which sim_later() got them.
 *
 *   sim.c       time, events, faults, command line
 *   master.c    the masters' processes: master and app scheduler
 *   election.c  ZooKeeper's sessions and znodes, and the masters' leases
 *   permits.c   standbys depose a leader that is silent
 *   store.c     the registries, which refuse the batches of an old leader
 *   agent.c     the agents with their journals, containers and links
 *   links.c     the real code of core/link, with knocks, on the connections of wire.c
 *   probes.c    the checks of tasks
 *   launches.c  the progress of slow launches
 *   ahead.c     what agents fetch before an old instance stops
 *   user.c      the user
 *   decliner.c  a framework that declines every offer
 *   rivals.c    other frameworks, which launch tasks and misbehave
 *   programs.c  the custom executors of these frameworks
 *   operator.c  an operator, who drains agents
 *   moves.c     the rule that apps leave drained agents
 *   placement.c an app on every host, and the rebalancing of the others
 *   releases.c  canaries and rollbacks, and the rules for them
 *   pods.c      the apps that are pods
 *   disks.c     the directories of persistent volumes on the agents
 *   residents.c the apps with persistent volumes, which must not lose their data
 *   checks.c    what must hold after every event and at the end
 *   waiting.c   the rule that an instance starts as soon as it fits on an agent
 *   health.c    the rules for the health of instances
 *   traffic.c   hosts that send traffic to tasks, and the rules for held kills
 *   silence.c   drills for dead hosts and false alarms
 *   job_*.c     the seeds for jobs: see jobs.h
 */
#ifndef SIM_H
#define SIM_H

#include <stdio.h>

#include "agent/machine/agent.h"
#include "base/heap.h"
#include "base/omap.h"
#include "base/prng.h"
#include "base/vec.h"
#include "election/machine/permits.h"
#include "lib/fake_jobs.h"
#include "machine/scheduler.h"
#include "master/machine/master.h"

#define MASTERS_MAX 3
#define AGENTS_MAX 4
#define APPS_MAX 4
#define RIVALS_MAX 3
/* Runs with this seed or a higher one have rivals. */
#define SIM_RIVAL_SEEDS 1000000u
/* Runs with this seed or a higher one have an operator, too. */
#define SIM_OPERATOR_SEEDS 2000000u
/* Runs with this seed or a higher one end with a disaster. */
#define SIM_DISASTER_SEEDS 3000000u
/* Runs with this seed or a higher one have jobs, and nothing of the three above. */
#define SIM_JOB_SEEDS 4000000u
/* A run has an app with persistent volumes if its seed modulo 1,000,000 is at least this
 * number. */
#define SIM_RESIDENT_SEEDS 500000u
/* The app scheduler gets only one or two offers at a time if the run's seed modulo
 * 500,000 is at least this number. */
#define SIM_PACED_SEEDS 250000u
/* The app with volumes is a pod if the seed's last five digits are at least these. */
#define SIM_RESIDENT_POD_SEEDS 90000u
/* The 10,000 seeds from here on, in each 100,000, use placement.c. */
#define SIM_PLACEMENT_SEEDS 70000u
/* In the 10,000 seeds from these last five digits on, apps have the member `release`. */
#define SIM_RELEASE_SEEDS 40000u
/* In seeds with this digit of thousands, masters load and drop their state in many steps,
 * and users change apps while tasks are loaded. */
#define SIM_SLOW_LOAD_THOUSAND 7u
/* Seeds with this digit load slowly too, and run the real link (links.c). */
#define SIM_LINK_THOUSAND 8u
/* In seeds with this digit, the leader notices silent hosts (silence.c). */
#define SIM_SILENCE_THOUSAND 6u
/* The masters' --agent_reregister_timeout. */
#define SIM_REREGISTER_MS 600000u
/* Faults and the user's commands end at this time. */
#define FAULT_TIME_MS (10u * 60 * 1000)
/* At this time the cluster must be in the state that the user asked for. */
#define CONVERGE_TIME_MS (40u * 60 * 1000)

struct sim;

/* Something that happens later. sim_run_until() calls run, and then frees the event and
 * its bytes. */
struct event {
    struct mu_heap_node node;
    void (*run)(struct sim *s, struct event *e);
    const char *name;
    /* The incarnation of the process that the event is for. run ignores the event if the
     * process has restarted since. 0: the event is for no process. */
    uint64_t gen;
    size_t agent, master;
    uint64_t link, token;
    int status;
    struct mu_buf bytes; /* an encoded message */
    struct mu_container_id id;
    uint64_t number;
    struct mu_probe probe;
};

struct container {
    struct mu_container_id id;
    struct mu_task_id task;
    char cmd[32];
    unsigned starts;
    struct mu_resources needs;
    bool running, ended, removed;
    struct mu_container_exit exit;
    uint64_t run_number; /* an "own_end" event with another number is ignored */
    /* How the container's checks end (enum mood in probes.c), and until when. */
    int mood;
    uint64_t mood_until;
    struct sim_program *program; /* the custom executor; NULL if a task runs here */
};

/* A connection between an agent and a master's process. Messages stay in order. */
struct conn {
    size_t master;
    uint64_t master_gen;
    uint64_t agent_link, master_link; /* master_link: 0 until the first message arrives */
    uint64_t gen, opened_at;
    bool open, is_closing; /* is_closing: the master reads no more */
    /* When the last message of each direction arrives. The next message must not arrive
     * earlier. */
    uint64_t to_master_at, to_agent_at;
};

/* The directory of a persistent volume. */
struct sim_volume {
    /* The id of a DESTROY that has failed on the disk and that the agent still repeats.
     * The id is empty if there is no such operation. */
    struct mu_uuid open_destroy;
    bool has_data;   /* a task has used the volume */
    bool is_claimed; /* it is kept, and a user has tried to restore it */
};

struct agent_node {
    bool is_changed;            /* since the last sim_check_always() */
    char resources[64];         /* in the format of --resources */
    struct mu_pairs attributes; /* rack */
    bool up, connecting;
    uint64_t gen, wake_gen;
    struct agent *a;
    /* The first `durable` records are acknowledged. A crash may lose the others. */
    MU_VEC(struct mu_buf) journal;
    size_t durable;
    MU_VEC(struct container *) containers;
    struct mu_omap volumes; /* id -> struct sim_volume * */
    struct mu_omap kept;    /* the same for kept volumes, which keep their ids here */
    /* Ids of the operations that have destroyed volumes. The agent may repeat such an
     * operation, and the simulated disk then destroys nothing. */
    struct mu_omap destroyed;
    struct conn conn;
    uint64_t last_link, backoff_ms;
    size_t leader; /* as last reported by the leader detector; MASTERS_MAX: none yet */
    /* The epoch of the leader with which the agent registered last, and the time of that
     * leader's last message. */
    uint64_t newest_epoch, newest_at;
    /* The agent is partitioned until this time. Messages are lost, and neither end is
     * notified. */
    uint64_t silent_until;
    size_t total_starts;
};

enum store_name { STORE_MASTER, STORE_APPS, STORE_JOBS, STORE_COUNT };

struct commit {
    enum store_name store;
    uint64_t token, gen, serial, epoch, submitted_at;
    MU_VEC(char *) keys;
    MU_VEC(struct mu_buf) values; /* data NULL: delete the key */
};

struct user_command {
    uint32_t type;
    struct mu_app *app; /* for MU_CMD_APPS_PUT: a reference that the command owns */
    char id[MU_ID_MAX]; /* of a task or a deployment */
    bool force, wipe;
    struct mu_strings ids; /* for MU_CMD_VOLUME_RESTORE */
    unsigned tries;        /* how often the standby has tried to pass the command on */
};

/* What the user knows about an app: the last acknowledged state and, if a later command
 * got no answer, the state that this command may have caused. */
struct app_truth {
    char id[32];
    /* The last acknowledged state. */
    bool exists;
    uint32_t instances;
    char cmd[32];
    /* The other possible state. It is only valid while `unsure` is set. */
    bool unsure;
    bool maybe_exists;
    uint32_t maybe_instances;
    char maybe_cmd[32];
    /* The command under way and the state that it asks for. */
    uint64_t token; /* 0: no command is under way */
    bool want_exists;
    uint32_t want_instances;
    char want_cmd[32];
    size_t asked; /* the master that executes the command */
    size_t via;   /* the standby that passes the command on; MASTERS_MAX: none */
    struct user_command wish;
    uint64_t asked_ms;  /* when the user sent the last command */
    uint64_t killed_ms; /* when the user last asked to kill a task; 0: never */
    /* The user stopped a deployment, so tasks of an older version may stay. */
    bool stopped;
    /* The same after a release that has failed without a rollback. */
    bool has_given_up;
    /* When the scheduler last replaced an unhealthy instance, and the epoch of that
     * leader. The time is 0 if there was none, or if an instance became healthy since. */
    uint64_t replaced_ms, replaced_epoch;
    char replaced[MU_ID_MAX]; /* the task that was replaced */
    /* staged_ms of the app's newest task at the time of that replacement */
    int64_t replaced_newest_ms;
    size_t starts; /* of containers; only silence.c counts them */
};

/* The times at which instances began to wait, oldest first. This covers only instances
 * that are ready and fit on an agent. */
#define WAITS_MAX 16u
struct app_waits {
    uint64_t since[WAITS_MAX];
    size_t count;
};

/* The chance of each fault, in ppm per opportunity. A seed enables a random subset. */
struct faults {
    uint32_t master_crash, agent_crash, cut, partition, slow_commit, commit_fails,
        commit_refused, launch_fails, prepare_fails, destroy_fails, slow_launch,
        duplicate, master_freeze, master_cut, zk_cut, wrong_depose, all_masters_crash,
        lost_reply, session_early, pair_cut, by_standby, stale_detector, outage;
};

/* Resources that the declining framework has refused. */
struct refusal {
    struct mu_agent_id agent;
    struct mu_resources what;
    uint64_t until, epoch; /* epoch: of the leader that got the refusal */
};

/* A framework of rivals.c. */
struct sim_rival_task;
struct sim_rival {
    struct mu_framework_id id;
    uint64_t link; /* to `master`; 0: not connected */
    size_t master;
    unsigned launched;
    bool is_over; /* it was torn down */
    MU_VEC(struct sim_rival_task) tasks;
};

/* An ordered map. It only accepts the batches of the leader that took it over last. */
struct store {
    struct mu_omap map; /* values are struct mu_buf * */
    uint64_t epoch;
};

/* One master's process, and what ZooKeeper knows about it. */
struct master_node {
    bool up, is_changed; /* is_changed: since the last sim_check_always() */
    uint64_t gen, wake_gen, scheduler_link, decliner_link;
    struct master *master;
    struct scheduler *scheduler;
    struct fake_jobs *jobs; /* those of the simulation */
    bool leading, abdicating;
    size_t told_leader; /* as last reported by ZooKeeper; MASTERS_MAX: none */
    uint64_t epoch, lease_until;
    int64_t skew_ms;       /* how far its wall clock is ahead of the others */
    uint64_t frozen_until; /* the end of a SIGSTOP, which delays all its events */
    uint64_t cut_until;    /* the master is cut off from all nodes until this time */
    uint64_t zk_cut_until; /* it is cut off from ZooKeeper until this time */
    uint64_t znode;        /* the number of its znode in ZooKeeper; 0: none */
    /* The process's copy of `znode`. It is stale until the process learns of a change. */
    uint64_t own_znode;
    /* The session in ZooKeeper, and when ZooKeeper last received a request in this
     * session. */
    uint64_t session, heard_at;
    uint64_t own_session; /* the session that the process knows */
    struct store own;     /* the registry `in_memory`, which is lost with the process */
    MU_VEC(struct commit *) commits; /* not answered yet, oldest first */
    uint64_t commit_at;
    uint64_t refused_at;  /* when the store "apps" was last full; 0: never */
    uint64_t answered_at; /* when the last commit was answered */
    uint64_t answered_in; /* how long that commit took */
    /* For permits.c: the master's state as a leader, and its state as a standby. */
    struct permits *permits;
    struct silence silence;
    /* The leader that has given this standby its permit, and the leader's znode. */
    size_t silent_master;
    uint64_t silent_znode;
    uint64_t question; /* the number of the standby's last request for a permit */
    uint64_t mark;     /* the number that ZooKeeper stores with the znode */
    /* Task id -> host. The scheduler has chosen the host, and it sends the task once the
     * registry has stored the task's record. */
    struct mu_omap chosen;
};

struct sim {
    uint64_t seed;
    struct mu_prng prng, permit_prng;
    struct mu_now now;
    struct mu_heap heap;
    uint64_t hash, events;
    bool trace, faults_over, has_had_disaster, failed;
    char failure[512];
    struct faults faults;
    FILE *golden; /* gets a copy of the trace; may be NULL */

    size_t master_count;
    struct master_node masters[MASTERS_MAX];
    /* A master and another node cannot reach each other until this time. All other nodes
     * still reach both. The second index counts the masters first and then the agents. */
    uint64_t apart_until[MASTERS_MAX][MASTERS_MAX + AGENTS_MAX];
    struct store shared[STORE_COUNT]; /* all masters use these */
    /* If true, each process has its own store "master", as with the registry
     * `in_memory`. */
    bool own_master_store;
    uint64_t last_znode, last_session, last_link, commit_serial, command_token;
    size_t planned_moves; /* by all rebalancings so far */
    size_t failovers, freezes, master_cuts, fenced, unknown, partitions, pair_cuts,
        early_sessions, passed_on, silent_leaders, last_leader;
    struct mu_omap asked_to_stop; /* ids of tasks for which a scheduler has sent KILL */
    /* Ids of tasks that the registry has stored as killing or has deleted. */
    struct mu_omap may_stop;
    /* Ids of pod instances in which a container has failed. The agent stops the other
     * containers of such an instance. */
    struct mu_omap bereft;
    /* Ids of the homes (see residents.c) that a user has wiped or tried to wipe. */
    struct mu_omap wiped;
    /* Ids of homes whose data may be destroyed, because a user wants it. */
    struct mu_omap may_go;
    /* Id of a preparation -> struct sim_fetch, and the ids of those that have succeeded.
     */
    struct mu_omap fetches, fetched;

    struct fake_jobs release_jobs; /* the runs that releases have started */

    bool crowded; /* agents are small, so instances often fit on no agent */
    uint32_t tasks_per_offer;
    size_t agent_count;
    struct agent_node agents[AGENTS_MAX];

    bool has_decliner;
    struct mu_framework_id decliner_id;
    MU_VEC(struct refusal) refusals;

    struct sim_traffic *traffic; /* NULL: no host sends traffic to tasks */

    struct sim_links *links; /* NULL: agent.c imitates the links */
    struct wire *wire;       /* of `links` */

    struct sim_jobs *jobs; /* NULL: the masters have no job scheduler */

    size_t rival_count;
    struct sim_rival rivals[RIVALS_MAX];

    size_t app_count;
    struct app_truth apps[APPS_MAX];
    struct app_waits waits[APPS_MAX];
    bool user_off;
    uint64_t user_pause_ms; /* the longest pause between two commands */
    struct mu_omap shown;   /* task id -> struct shown, see health.c */
    /* Ids of tasks that the leader of ending_epoch has decided to kill. The registry may
     * not have stored the decision yet. */
    struct mu_omap ending;
    uint64_t ending_epoch;
    uint64_t outage_until; /* the checks of all tasks fail until this time */
    size_t replaced;       /* number of instances replaced because they were unhealthy */
    size_t commands, acknowledged, crashes, cuts;
};

/* sim.c */
/* The number of agent i as the second index of apart_until. */
#define SIM_AGENT(i) (MASTERS_MAX + (i))
bool sim_apart(const struct sim *s, size_t master, size_t part);
uint64_t sim_rand(struct sim *s, uint64_t low, uint64_t high);
/* Return true with a chance of ppm in a million, but always return false in drills and
 * after the faults are over. */
bool sim_chance(struct sim *s, uint32_t ppm);
struct event *sim_later(struct sim *s,
                        uint64_t delay_ms,
                        const char *name,
                        void (*run)(struct sim *s, struct event *e));
/* End the run as failed. Only the first failure is kept. */
void sim_fail(struct sim *s, const char *fmt, ...) MU_PRINTF(2, 3);
/* Write a line to the trace. The lines are part of the hash that two runs must share. */
void sim_note(struct sim *s, const char *fmt, ...) MU_PRINTF(2, 3);
void sim_init(struct sim *s, uint64_t seed);
void sim_run_until(struct sim *s, uint64_t mono_ms);
void sim_release(struct sim *s);
/* Master k dies, and starts again later. */
void sim_master_fails(struct sim *s, size_t k);

/* pods.c */
bool sim_is_pod(const char *app_id);
/* Return the type of query to use for this app. `type` is MU_Q_APPS or MU_Q_APP_TASKS.
 * For a pod, the result is the matching query for pods. */
uint32_t sim_view(const char *app_id, uint32_t type);
/* The command that the user has chosen. */
const char *sim_app_cmd(const struct mu_app *app);
void sim_app_set_cmd(struct mu_app *app, const char *cmd);
/* Convert the app into a pod. The app must have a command. */
void sim_make_pod(struct mu_app *app);
/* Return true if the task is a container of a pod, and set out to its instance. */
bool sim_instance_of(const char *task, struct mu_task_id *out);
/* The container of this task has failed. */
void sim_container_lost(struct sim *s, const char *task);

/* master.c: k is the master's number */
void sim_master_start(struct sim *s, size_t k);
void sim_master_crash(struct sim *s, size_t k);
void sim_master_message(struct sim *s, size_t k, uint64_t link, const struct mu_msg *m);
void sim_master_link_closed(struct sim *s, size_t k, uint64_t link);
void sim_command(struct sim *s,
                 size_t k,
                 const struct mu_command_request *cmd,
                 uint64_t token);
/* Return true if master k leads and its scheduler accepts commands: all of them, or with
 * app_id those that change the definition of that app. */
bool sim_takes(const struct sim *s, size_t k, const char *app_id);
/* Return the master that accepts commands and can be reached, or MASTERS_MAX. */
size_t sim_ready(const struct sim *s);
/* Return true if master k acts as the leader: it runs, leads, and its lease holds. */
bool sim_leads(const struct sim *s, size_t k);
void sim_master_elected(struct sim *s, size_t k, uint64_t epoch);
void sim_master_lost(struct sim *s, size_t k, const char *why);
/* A state machine of master k gives up the leadership. */
void sim_master_abdicate(struct sim *s, size_t k);
struct mu_now sim_master_now(const struct sim *s, size_t k);
void sim_master_release(struct sim *s, size_t k);
/* Schedule an event of master k's process. Its run function must begin with
 * sim_master_runs(). */
struct event *sim_master_later(struct sim *s,
                               size_t k,
                               uint64_t delay,
                               const char *name,
                               void (*run)(struct sim *s, struct event *e));
/* Return true if the process of this event still runs. If it is frozen, the event is
 * scheduled again for the time when it wakes up, and the result is false. */
bool sim_master_runs(struct sim *s, struct event *e);
void sim_master_step(struct sim *s, size_t k, struct master_event *ev);
/* Call this when the deadline of master k may have moved outside a step. */
void sim_master_arm(struct sim *s, size_t k);
void sim_scheduler_step(struct sim *s, size_t k, struct scheduler_event *ev);

/* election.c */
/* The process of master k has started. */
void sim_election_start(struct sim *s, size_t k);
void sim_election_join(struct sim *s, size_t k);
/* Master k gives up its place in the election. Its znode is deleted as soon as the master
 * reaches ZooKeeper. */
void sim_election_leave(struct sim *s, size_t k);
void sim_election_died(struct sim *s, size_t k);
/* Return the master with the lowest znode in ZooKeeper, or MASTERS_MAX. */
size_t sim_election_leader(const struct sim *s);
/* Delete the znode of master k. */
void sim_election_depose(struct sim *s, size_t k);
/* ZooKeeper ends the session of master k too early, as if its clock were wrong. */
void sim_election_expire(struct sim *s, size_t k);
/* Return true if neither agents nor users reach master k. */
bool sim_is_cut(const struct sim *s, size_t k);

/* permits.c */
/* The process of master k has started. */
void sim_permits_start(struct sim *s, size_t k);
/* Return the end of master k's lease. Until this time it certainly leads. */
uint64_t sim_lease_until(const struct sim *s, size_t k);

/* store.c */
struct commit *
sim_commit_create(struct sim *s, size_t k, enum store_name store, uint64_t token);
void sim_commit_add(struct commit *c, struct mu_buf *key, struct mu_buf *value);
void sim_commit_submit(struct sim *s, size_t k, struct commit *c);
/* Master k dies or steps down. The store applies a random number of the master's waiting
 * commits, oldest first. The other commits are lost. */
void sim_commits_lost(struct sim *s, size_t k);
void sim_recover(struct sim *s, size_t k, uint64_t epoch);
/* Return true if the registry of master k lists the agent as unreachable. */
bool sim_is_unreachable(struct sim *s, size_t k, const struct mu_agent_id *id);
bool sim_loads_slowly(const struct sim *s);
void sim_load(struct sim *s, size_t k, uint64_t epoch);
void sim_load_jobs(struct sim *s, size_t k, uint64_t epoch);
void sim_store_release(struct store *store);

/* agent.c */
void sim_agent_start(struct sim *s, size_t i);
void sim_agent_crash(struct sim *s, size_t i);
/* The host dies with its containers, and perhaps with its journal. */
void sim_agent_lose(struct sim *s, size_t i, bool loses_journal);
/* Send a message from the agent's master to the agent, with the delay of the link. */
void sim_agent_deliver(struct sim *s, size_t i, const struct mu_msg *m);
/* Pass a message of a master to agent i. */
void sim_agent_hear(struct sim *s, size_t i, uint64_t link, const struct mu_msg *m);
/* Agent i has handled m, which the leader of this epoch has sent. */
void sim_agent_note_leader(
    struct sim *s, size_t i, const struct mu_msg *m, uint64_t epoch, bool keeps_link);
/* Break the connection. Both ends notice the break later. */
void sim_agent_cut(struct sim *s, size_t i);
/* The master closes the connection. What it has sent still arrives. */
void sim_agent_close(struct sim *s, size_t i);
/* The leader has changed. The agent's leader detector notifies the agent later. */
void sim_agent_new_leader(struct sim *s, size_t i);
void sim_agent_release(struct sim *s, size_t i);
/* Give the agent's state machine this event at once. */
void sim_agent_step(struct sim *s, size_t i, struct agent_event *ev);
/* Return the id of agent i. The id is empty if the agent is down or has no id yet. */
struct mu_agent_id sim_agent_id(const struct sim *s, size_t i);

/* Schedule an event of the agent's process. Its run function must begin with
 * sim_agent_runs(), which returns false if the process has ended since. */
struct event *sim_agent_later(struct sim *s,
                              size_t i,
                              uint64_t delay,
                              const char *name,
                              void (*run)(struct sim *s, struct event *e));
bool sim_agent_runs(const struct sim *s, const struct event *e);
/* A container on agent i, or NULL. */
struct container *sim_container(struct sim *s, size_t i, const char *id);

/* The container ends, if it runs. */
void sim_container_end(
    struct sim *s, size_t i, struct container *c, int wait_status, const char *message);

/* links.c. The functions of the first group work in all seeds. */
void sim_links_start(struct sim *s);
void sim_links_release(struct sim *s);
/* Master k has begun to accept agents. */
void sim_link_opened(struct sim *s, size_t k);
/* The app scheduler of master k has loaded a slice of its tasks. */
void sim_link_note_loading(struct sim *s, size_t k, bool has_more);

void sim_link_start_agent(struct sim *s, size_t i);
void sim_link_end_agent(struct sim *s, size_t i);
void sim_link_name_leader(struct sim *s, size_t i, size_t k);
/* Apply AGENT_FX_SEND or AGENT_FX_RECONNECT. */
void sim_link_apply(struct sim *s, size_t i, const struct agent_effect *fx);
void sim_link_start_master(struct sim *s, size_t k);
/* Master k has stepped down or died. */
void sim_link_stop_leading(struct sim *s, size_t k);
/* These do the work of the functions sim_agent_...() with the same names. */
void sim_link_deliver(struct sim *s, size_t i, const struct mu_msg *m);
void sim_link_cut(struct sim *s, size_t i);
void sim_link_close(struct sim *s, size_t i);
void sim_check_links(struct sim *s);

/* probes.c: the answer to AGENT_FX_PROBE */
void sim_probe(struct sim *s, size_t i, const struct agent_effect *fx);

/* disks.c */
/* The answer to AGENT_FX_VOLUMES. */
void sim_disk_apply(struct sim *s, size_t i, const struct mu_operation *o);
/* Return true if all volumes in r exist on agent i. The driver starts no task whose
 * volume is missing. */
bool sim_disk_has(const struct sim *s, size_t i, const struct mu_resources *r);
/* The agent will not ask for this operation again. */
/* Choose the kept volumes of one instance, and append the ids of a command that restores
 * them in place of this home. Returns false if nothing is kept. */
bool sim_disk_claim(struct sim *s,
                    const char *app_id,
                    const char *home,
                    struct mu_strings *ids);
void sim_disk_forget(struct sim *s, size_t i, const struct mu_uuid *operation);
void sim_disk_release(struct agent_node *n);

/* residents.c */
bool sim_has_residents(const struct sim *s);
bool sim_is_resident(const char *app_id);
/* Find a volume that the app has dropped, in the view of master k, and allow its
 * destruction. out_id has MU_ID_MAX bytes. */
bool sim_choose_dropped(struct sim *s, size_t k, const struct mu_app *app, char *out_id);
/* Give the app persistent volumes. */
void sim_make_resident(struct sim *s, struct mu_app *app);
/* Give the app other resources, ports and volume sizes. */
void sim_resize_resident(struct sim *s, struct mu_app *app);
/* Count the volumes of a pod's executor for the one container that mounts them. */
void sim_add_shared_volumes(const struct mu_task_info *t, struct mu_resources *needs);
/* Does the app ask for more memory than any host has? */
bool sim_is_oversized(const struct sim *s, const char *app_id);
/* The store "apps" is about to accept this change of a home. */
void sim_check_home_change(struct sim *s, const char *key, const struct mu_buf *value);
/* The directory of the volume was removed. */
void sim_check_destroyed(struct sim *s,
                         const char *volume_id,
                         const struct sim_volume *v,
                         bool keeps);
/* A container has started on agent i. */
void sim_check_volumes(struct sim *s, size_t i, const struct container *c);
/* Check the homes at the end of the run. Master k is the leader. */
void sim_check_homes(struct sim *s, size_t k);

/* ahead.c */
void sim_add_download(const struct sim *s, struct mu_app *app);
/* Agent i gets PREPARE. Returns true if `out` is its answer. */
bool sim_ahead_hear(struct sim *s, size_t i, const struct mu_msg *m, struct mu_msg *out);
/* The scheduler of master k has decided to kill the task, and no user has asked for it.
 */
void sim_check_fetched(struct sim *s, size_t k, const struct scheduler_task_record *task);
void sim_ahead_release(struct sim *s);

/* silence.c */
bool sim_notices_silence(const struct sim *s);
bool sim_has_drills(const struct sim *s);
/* The nodes have been started. */
void sim_run_drills(struct sim *s);
void sim_silence_note_start(struct sim *s, const struct container *c);

/* disaster.c */
void sim_disaster(struct sim *s);

/* launches.c: the answer to AGENT_FX_LOOK */
void sim_launch_look(struct sim *s, size_t i, const struct agent_effect *fx);

/* user.c */
void sim_user_start(struct sim *s);
/* Send master k a command for this app, unless one is under way. */
void sim_user_act(struct sim *s, size_t k, struct app_truth *t);
void sim_user_reply(struct sim *s, uint64_t token, const struct scheduler_reply *reply);
void sim_user_master_died(struct sim *s, size_t k);
void sim_user_release(struct sim *s);

/* decliner.c */
/* Master k leads and has read its registry, so the framework subscribes. */
void sim_decliner_join(struct sim *s, size_t k);
void sim_decliner_hear(struct sim *s, size_t k, const struct mu_msg *m);
void sim_decliner_note(struct sim *s, size_t k, const struct master_record *r);
void sim_decliner_release(struct sim *s);

/* rivals.c */
void sim_rivals_start(struct sim *s);
/* Master k leads and has read its registry, so the frameworks subscribe. */
void sim_rivals_join(struct sim *s, size_t k);
/* Return true while an agent may still have to repeat an update that a rival has
 * ignored. */
bool sim_rivals_may_owe_acknowledgement(const struct sim *s);
/* Returns false if the link belongs to no rival. */
bool sim_rivals_hear(struct sim *s, size_t k, uint64_t link, const struct mu_msg *m);
/* Return true if the id belongs to a framework of decliner.c or rivals.c. */
bool sim_is_foreign(const struct sim *s, const char *framework_id);
void sim_rivals_release(struct sim *s);

/* programs.c */
/* A container has started. If the container belongs to a custom executor, start the
 * simulated executor. */
void sim_program_start(struct sim *s,
                       size_t i,
                       struct container *c,
                       const struct mu_task_info *info);
void sim_program_hear(struct sim *s, size_t i, const struct agent_effect *fx);
void sim_program_limit(struct sim *s, size_t i, const struct agent_effect *fx);
void sim_program_release(struct container *c);

/* operator.c */
void sim_operator_start(struct sim *s);
/* Master k sends m to agent i. */
void sim_operator_look(struct sim *s, size_t k, size_t i, const struct mu_msg *m);

/* placement.c */
bool sim_has_placement(const struct sim *s);
void sim_placement_start(struct sim *s);
/* Returns false if c is not of the app that runs on every host. */
bool sim_check_daemon_start(struct sim *s, size_t agent, const struct container *c);
void sim_check_plan(struct sim *s, const struct scheduler_reply *reply);
/* Does a move tie the app's next launch to one host? */
bool sim_is_moving(const struct sim *s, size_t k, const char *app_id);
void sim_placement_check_end(struct sim *s);

/* releases.c */
void sim_releases_start(struct sim *s);
/* Do the apps have `whenUnhealthy`, `dependsOn`, `maxRestarts` and `rerun`? */
bool sim_has_start_rules(const struct sim *s);
void sim_add_release(struct sim *s, struct mu_app *app);
/* The store "apps" is about to accept this change. */
void sim_check_release_change(struct sim *s, const char *key, const struct mu_buf *value);
/* The scheduler of master k has decided to kill this task, and no user has asked for it.
 */
void sim_check_canaries(struct sim *s,
                        size_t k,
                        const struct scheduler_task_record *task);
const struct job_calls *sim_find_jobs(void *arg, void **out_instance);
/* The scheduler of master k asks for the start or the stop of a run. */
void sim_job_command(struct sim *s, size_t k, const struct scheduler_effect *fx);
/* Does the app wait for a deployment that runs its jobs? */
bool sim_owes_jobs(struct sim *s, const char *app_id);
void sim_releases_check_end(struct sim *s);

/* moves.c */
/* Fail the run if a task stays on this drained host without a valid reason. */
void sim_check_moves(struct sim *s, size_t k, const char *host);

/* checks.c */
/* The tasks that run on agent i must not use more resources than the agent has. */
void sim_check_room(struct sim *s, size_t i);
/* The store "apps" is about to accept this change from master k. value->data is NULL if
 * the key is deleted. */
void sim_check_apps_change(struct sim *s,
                           size_t k,
                           const char *key,
                           const struct mu_buf *value);
/* The largest number of instances that the definitions of the app allow, including old
 * definitions. The result is 0 if the app has no definition. */
size_t sim_most_instances(struct sim *s, const char *app_id);
/* A leader acknowledges the command about app t. */
void sim_check_acknowledged(struct sim *s, const struct app_truth *t);
/* A container has started on this agent. */
void sim_check_start(struct sim *s, size_t agent, const struct container *c);
/* An agent is about to stop a container. */
void sim_check_stop(struct sim *s, const struct container *c, const char *how);
/* Agent i has registered with the leader of this epoch and keeps the connection. */
void sim_check_leaves(struct sim *s, size_t i, uint64_t epoch);
void sim_check_always(struct sim *s);
size_t sim_running_containers(const struct sim *s, size_t i);
/* The updates of agent i that are not acknowledged. */
double sim_pending_updates(const struct sim *s, size_t i);
void sim_check_end(struct sim *s);

/* health.c */
void sim_check_health(struct sim *s);
/* A check of the task has failed, so a leader may show the task as unhealthy. */
void sim_health_failed(struct sim *s, const char *task);
/* The scheduler of master k stores decisions. Some of these decisions may kill tasks. */
void sim_check_ends(struct sim *s, size_t k, const struct scheduler_effect *commit);
void sim_check_health_event(struct sim *s, size_t k, const struct mu_event *ev);
void sim_health_release(struct sim *s);

/* traffic.c */
void sim_traffic_start(struct sim *s);
/* The watchers for a new process of master k, or NULL. */
const struct watchers *sim_traffic_watchers(struct sim *s, size_t k);
/* Master k sends m to an agent. */
void sim_traffic_look(struct sim *s, size_t k, const struct mu_msg *m);
/* A check of the task has failed. */
void sim_traffic_failed(struct sim *s, const char *task);
void sim_traffic_check_end(struct sim *s);
void sim_traffic_release(struct sim *s);

/* waiting.c */
/* The scheduler of master k has chosen this host for the task, and stores the launch
 * before it sends the task. */
void sim_check_launch_chosen(struct sim *s, size_t k, const char *task, const char *host);
/* Master k has sent the task to the agent, or has given up the launch. */
void sim_check_launch_over(struct sim *s, size_t k, const char *task);
/* Master k has stopped leading, so it does not send the chosen tasks. */
void sim_check_launches_lost(struct sim *s, size_t k);
void sim_check_waiting(struct sim *s);
/* Return true if the app waits for instances that fit on no agent. */
bool sim_lacks_room(const struct sim *s, const char *app_id);

#endif
