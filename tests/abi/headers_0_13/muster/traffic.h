/* What api plugins need to send traffic to tasks. Since 0.9. Loop thread only.
 *
 * On a master, watch_tasks() of struct mu_core reports the tasks of all frameworks, and
 * holds their kills, so that a task can be taken out of a load balancer before it gets
 * the signal. On an agent, route_traffic() gives tasks their name server.
 *
 * Call either function in attach(). The struct must stay valid until the plugin is
 * destroyed, and its callbacks end when the plugin is told to stop. The result is
 * MU_E_UNSUPPORTED if the process lacks the role, or has eight watchers.
 *
 * A watcher's `task` may be NULL for a while, and tasks then cost nothing. When it is set
 * again, call report_tasks() outside the callbacks until it returns false, at first with
 * a zeroed `place`. Each call reports a few tasks, some perhaps twice, and holds none.
 * Calling watch_tasks() again does the same in one step. */
#ifndef MU_TRAFFIC_H
#define MU_TRAFFIC_H

#include <muster/buf.h>
#include <muster/task.h>

MU_EXTERN_C_BEGIN

/* The master sends a held kill after this time, whatever the watchers say. */
#define MU_KILL_HOLD_MAX_MS (10u * 60 * 1000)

enum mu_fitness {
    /* The task runs, but this master has no results of its checks yet. That is so after a
     * start, and after a failover. Treat the task as before. */
    MU_FITNESS_UNKNOWN = 0,
    MU_FIT,    /* it runs, and is healthy and ready as far as it has checks */
    MU_UNFIT,  /* it starts, fails a check, or its agent is unreachable */
    MU_DOOMED, /* somebody has asked for its end */
    MU_ENDED   /* the last event of the task */
};

struct mu_task_event { /* valid during the callback */
    uint32_t struct_size;
    uint32_t fitness; /* enum mu_fitness */
    const struct mu_task_info *info;
    const char *ip; /* of the container; "": that of the agent, or not known */
};

struct mu_report_place { /* only report_tasks() reads the members */
    struct mu_agent_id agent;
    uint64_t task;
};

/* The callbacks may query views and call hold_kill(), and nothing else of the core. */
struct mu_task_watcher {
    uint32_t struct_size;
    void *arg;
    /* This master has begun or ceased to lead. A new leader learns the tasks of an agent
     * when the agent returns. At the end, forget all tasks and holds. */
    void (*leading)(void *arg, bool is_leading);
    /* The row of an agent or a framework has appeared, changed or gone. The tasks of an
     * agent that returns are reported before the agent. */
    void (*agent)(void *arg, const char *agent_id);
    void (*framework)(void *arg, const char *framework_id);
    /* A task is new to this master, or has another fitness or address. For MU_DOOMED,
     * return true to hold the kill. Then call hold_kill() with a phrase such as "3
     * connections on host2 to end" as often as that changes, and with NULL to let the
     * kill go. A task without a kill, such as one that has ended, is ignored there. */
    bool (*task)(void *arg, const struct mu_task_event *ev);
};

/* Says that this agent's host forwards traffic to tasks, so that plugins on the leader
 * know whom to wait for (routes_traffic of struct mu_agent_row). MU_E_EXISTS: another
 * plugin has said so. */
struct mu_traffic_host {
    uint32_t struct_size;
    void *arg;
    /* Called before each launch; may be NULL. It may fill the two empty buffers with
     * name_server and search_domains of struct mu_task_info. */
    void (*resolver)(void *arg,
                     const struct mu_task_info *task,
                     struct mu_buf *out_server,
                     struct mu_buf *out_search);
};

MU_EXTERN_C_END
#endif
