/* A test world around one agent state machine: a journal, a containerizer, a master and a
 * clock. All of them are plain data. Nothing happens by itself: world_step() handles one
 * event that is due, so that a test can stop, or crash the agent, between any two
 * events. */
#ifndef TEST_AGENT_WORLD_H
#define TEST_AGENT_WORLD_H

#include "agent/machine/agent.h"
#include "base/vec.h"

struct container {
    struct mu_container_id id;
    struct mu_task_id task;
    unsigned starts, terms; /* number of starts, number of SIGTERMs */
    bool running, removed;
    struct mu_container_exit exit; /* set when it has ended */
    struct mu_pairs env;
};

struct happening { /* an event for the agent, not delivered yet */
    struct agent_event ev;
    struct agent_record record;
    struct mu_msg msg;
    struct mu_container_id id;
    char text[256];
    struct mu_container_status status;
    struct mu_container_exit exit;
};

/* The directory of a persistent volume. */
struct world_volume {
    char *role;    /* as in struct mu_resource */
    unsigned data; /* what a task has written; 0: it is empty */
};

struct world {
    struct agent *a;
    struct mu_now now;
    uint64_t seed;
    MU_VEC(struct mu_buf) journal; /* encoded records */
    MU_VEC(struct container) containers;
    MU_VEC(struct happening) due;
    MU_VEC(struct mu_msg) sent; /* messages from the agent, oldest first */
    MU_VEC(char *) removed;     /* paths of removed sandboxes */
    MU_VEC(struct world_volume) volumes;
    /* The ids of DESTROY operations that have removed their volumes. An id stays here
     * until the agent forgets that operation. */
    MU_VEC(struct mu_uuid) marks;
    int volume_status;
    bool removes_slowly; /* the data of volumes takes very long to remove */
    /* Carries out ATTACH and DETACH. The test answers with world_answer_volume(). */
    void (*attach)(struct world *w, const struct agent_effect *fx);
    struct agent_room room; /* size and free space of the disk */
    /* The disk space that each removal of a sandbox frees. */
    uint64_t sandbox_bytes;
    int remove_status;
    /* Probes that the agent has started and that are not answered, oldest first. */
    MU_VEC(struct mu_probe) probes;
    /* Number of probes that the agent has cancelled. */
    size_t given_up;
    /* What a slow launch is doing, and how far it is. NULL: the containerizer cannot
     * tell. */
    const char *doing;
    uint64_t progress;
    size_t looks; /* how often the agent has polled a launch's progress */
    /* Events for custom executors, oldest first. A test takes them with world_told(). */
    MU_VEC(struct mu_msg) told;
    /* The addresses in the newest AGENT_FX_RECALL and AGENT_FX_FORWARD, and the number of
     * AGENT_FX_DISMISS effects. */
    char recalled[64], forwarded[64];
    size_t dismissed;
    struct mu_resources limit; /* the newest limits that a container got */
    /* Number of sandbox preparations that the agent has cancelled. */
    size_t unprepared;
    uint64_t link;
    /* The master answers. */
    bool has_master;
    uint64_t epoch; /* of the master's leadership */
    /* The master acknowledges status updates. */
    bool acknowledges;
    /* Containers ignore SIGTERM. */
    bool ignores_term;
    /* The containerizer does not answer launches. */
    bool is_slow;
    /* Preparations of sandboxes are not answered. */
    bool is_slow_fetch;
    int journal_status, choose_status, prepare_status, launch_status, destroy_status;
    char *role; /* of the framework */
    /* more_abilities are the agent's abilities besides MU_CAN_CHECK. */
    uint32_t more_abilities;
    bool follows_election; /* for the next boot */
    /* The checks and the container of tasks that world_run() starts. */
    struct mu_checks checks;
    struct mu_container_info container;
    unsigned max_tasks;
    struct mu_pairs environment; /* for the next boot; borrowed */
    const char *work_dir;
    const char *resources; /* of the agent; NULL: cpus:4;mem:4096;ports:[31000-32000] */
    uint64_t gc_delay_ms, disk_watch_ms;
    size_t shutdowns, reconnects, compactions;
    unsigned registrations;
};

void world_init(struct world *w);
/* world_init(), world_boot() and world_settle(). */
void world_open(struct world *w);
/* Start a new agent process. It replays the journal. */
void world_boot(struct world *w);
void world_dial(struct world *w); /* open a new link to the master */
/* An operator removes the agent from the cluster for good. */
void world_retire(struct world *w);
/* End the agent process. The journal and the containers stay. */
void world_crash(struct world *w);
/* Give the agent one event now. */
void world_event(struct world *w, struct agent_event *ev);
/* Handle one event that is due. Returns false if there is none. */
bool world_step(struct world *w);
/* Handle events until none is due. */
void world_settle(struct world *w);
/* Let time pass. The agent gets a TICK at each deadline on the way. */
void world_pass(struct world *w, uint64_t ms);
void world_release(struct world *w);
/* The master sends RUN_TASK. */
void world_run(struct world *w, const char *task, const char *resources);
/* Create a task of the framework m-0000. The caller may change it, and releases it. */
struct mu_task_info *world_task(const char *task, const char *resources);
/* The master sends RUN_TASK for one task, or RUN_GROUP for several. The framework has the
 * given capabilities. */
void world_run_tasks(struct world *w,
                     struct mu_task_info *const *tasks,
                     size_t count,
                     uint32_t capabilities);
/* The events that custom executors got since the last call: "RUN_TASK:a ACK_UPDATE:a". */
const char *world_told(struct world *w, char *out, size_t size);
/* Tell the agent the outcome of its oldest probe. The caller calls world_settle(). */
void world_answer(struct world *w, const struct mu_probe_outcome *o);
/* Answer an ATTACH or DETACH. The agent receives the answer in a later step. */
void world_answer_volume(
    struct world *w, uint32_t event, uint64_t token, int status, const char *text);
void world_kill(struct world *w, const char *task, bool has_grace, uint64_t grace_ms);
void world_ack(struct world *w, const struct mu_task_status *s);
void world_message(struct world *w, struct mu_msg *m); /* moves *m */
/* The directory of the volume, or NULL. */
struct world_volume *world_volume(struct world *w, const char *role);
/* The container of a task, or NULL if none was started. */
struct container *world_container(struct world *w, const char *task);
void world_exit(struct world *w, struct container *c, int wait_status, bool oom);
/* The states in the updates of a task, in the order in which they were sent:
 * "TASK_RUNNING TASK_FINISHED". Updates that were sent again count once. */
const char *world_states(struct world *w, const char *task, char *out, size_t size);
const struct mu_task_status *world_last_status(struct world *w, const char *task);
size_t world_count_sent(const struct world *w, enum mu_msg_type type);
struct mu_msg *world_last_sent(struct world *w, enum mu_msg_type type);
/* Number of tasks that the agent does not list as completed. */
size_t world_live_tasks(struct world *w);

#endif
