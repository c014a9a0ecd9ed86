/* The state of the catalog (catalog.h). Each `id` is the key of the map that has the
 * object. Only the catalog's parts change these structs. */
#ifndef SVL_STRUCTS_H
#define SVL_STRUCTS_H

#include <muster/kind/api.h>
#include <muster/traffic.h>

#include "base/list.h"
#include "codec_discovery.h"
#include "services/table.h"

struct svl_agent {
    const char *id;
    char *hostname;
    char *ip;        /* at which others reach its tasks; NULL: not known */
    char *seen_ip;   /* see svl_catalog_agent_seen() */
    char *source_ip; /* see SVC_SOURCE */
    bool is_listed;  /* MU_Q_AGENTS has it. Otherwise it stays only for its tasks */
    bool is_awaited; /* it has not returned to this leader yet */
    bool routes_traffic, is_connected;
    bool is_silent, seems_dead;      /* see struct mu_agent_row */
    size_t task_count, member_count; /* all tasks, and those with a member */
    struct mu_list tasks;            /* svl_task.on_agent */
};

struct svl_framework {
    const char *id;
    char *name, *principal;
    bool is_listed;
    bool runs_apps;  /* it is the app scheduler's, now or formerly */
    bool was_warned; /* of a bad VIP label */
    size_t task_count;
};

/* One use of a port of a VIP, by a definition or by a task. */
enum svl_vote { SVL_FOR_TCP, SVL_FOR_HTTP, SVL_NO_VOTE, SVL_VOTES };
struct svl_vip_use {
    struct svl_vip *vip;
    uint16_t port;
    uint32_t vote;
    size_t task_port; /* of a task: the place in discovery.ports */
};
struct svl_vip_uses {
    struct svl_vip_use *v;
    size_t count;
};
struct svl_vip_port {
    uint16_t port;
    size_t uses[SVL_VOTES];
};
struct svl_vip {
    const char *id;
    const char *host; /* the end of the id */
    bool is_address;
    const char *refusal;        /* a sentence; NULL: the table has the service */
    struct svl_vip_port *ports; /* sorted */
    size_t port_count;
    struct mu_map tasks; /* id -> struct svl_task */
};

/* Mesos-DNS calls the app /shop/web both web-shop and web.shop. Other apps may have won
 * the first, or both. */
enum svl_mesos_names { SVL_BOTH_NAMES, SVL_DOTTED_NAME, SVL_NO_NAME };

struct svl_app {
    const char *id;
    /* NULL: tasks bear the id, but the scheduler has no definition for them. */
    const struct mu_app *def;
    bool is_deleted;           /* it stays while it has tasks, with its last definition */
    bool has_new_ports;        /* its tasks must be published again */
    bool is_private;           /* it counts in private_count */
    bool has_release;          /* a version is replacing another */
    bool is_releasing_project; /* it counts in releasing_projects */
    bool is_bridged;           /* it counts in bridged_projects */
    uint64_t version;          /* see svc_service */
    int64_t config_ms; /* last_config_ms of the definition for which that was chosen */
    uint32_t mesos_names;
    struct svl_task *tasks;
    struct mu_map bids; /* a claim's text -> struct svl_bid of claims.c */
    struct svl_vip_uses vips;
    struct mu_strings problems;
    struct traefik_part *traefik; /* NULL: Traefik gets nothing of it */

    struct mu_list served;          /* svl_task.served, in the order of served_since */
    size_t own_count, orphan_count; /* of `tasks`: see svl_task.is_own */
    /* One of its own tasks has been fit, or somebody has deleted it. */
    bool shuns_orphans;
    bool has_awaited_ports; /* false: no task has ever had awaits_ports */
    size_t healthy_count;   /* see last_resort.h */
    uint64_t successor_due_ms;
    /* Without `def`: the service as a host had it (kept.h), or NULL. And when the leader
     * learned it, by the wall clock. */
    struct svc_service *kept;
    int64_t kept_ms;
    bool is_confirmed;  /* an agent has reported a task of it that nobody was stopping */
    struct mu_map away; /* id -> struct svc_instance: orphans on awaited agents */
};

struct svl_task {
    const char *id;      /* of the instance */
    const char *task_id; /* the end of the id */
    struct svl_agent *agent;
    struct mu_list on_agent;
    struct svl_framework *framework;
    struct svl_app *app;          /* NULL: the task of another framework */
    struct svl_task *next, *prev; /* of the app */
    uint64_t joined;              /* a number that decreases along `next` */
    char *name, *ip;
    char *member; /* from its label, as is the number */
    uint32_t number;
    bool has_number, has_run;
    uint64_t version; /* see svc_instance */
    struct svl_discovery discovery;
    const struct mu_app *def; /* a reference to its version of the app; NULL: not known */
    uint16_t *host_ports;
    size_t host_port_count;
    char *private_ports; /* see open_ports.h */
    struct svl_vip_uses vips;
    uint32_t fitness;
    bool was_fit;            /* now, earlier, or perhaps under an earlier leader */
    bool is_leaving;         /* it is doomed, and hosts may have connections to it */
    bool is_inherited;       /* it ran before this catalog knew it */
    uint64_t traefik_answer; /* the last that had it (traefik/pollers.h) */
    uint32_t hold;           /* belongs to the catalog's owner */
    /* The app scheduler has had a record of it. Other tasks of an app are orphans. */
    bool is_own;
    bool was_unfit; /* under this leader */
    /* From the app scheduler's row. `is_wait_stale`: the row is only what an earlier
     * leader has stored. */
    bool awaits_ports, is_wait_stale;
    /* In its app's list from its first traffic until it is doomed. The change of the
     * table that began the traffic is 0 if that was under an earlier leader. */
    struct mu_list served;
    uint64_t served_since;
    struct {                          /* see last_resort.h */
        bool is_healthy, was_healthy; /* it counts in healthy_count, or once did */
        bool is_met;
        bool is_used; /* it gets traffic although it is not fit */
        uint64_t doubted_until_ms;
    } resort;
};

/* Where the address of a task with a member lies. */
enum svl_place {
    SVL_OUTSIDE, /* in a host's own network of the same name */
    SVL_INSIDE,
    SVL_ASTRAY /* in a block that does not lead to its host */
};

struct svl_catalog {
    const struct mu_host *host;
    const struct mu_core *core;
    struct svc_table table;
    /* An agent has appeared, changed or gone. `a` is valid during the call. */
    void (*agent_changed)(void *arg, const struct svl_agent *a);
    uint64_t (*change)(void *arg); /* the number of the table's latest change */
    enum svl_place (*place)(void *arg, const struct svl_agent *a, const char *ip);
    bool isolates_groups;
    const struct prl_exemptions *exemptions; /* NULL: not known */
    uint32_t private_first, private_size;    /* see svl_vips_spare() */
    void *arg;

    struct mu_reader *agent_reader; /* NULL: all agents have been read */
    bool has_apps;  /* the scheduler has loaded them, or this master has no scheduler */
    bool has_tasks; /* the core has reported all of them; belongs to the owner */
    size_t private_count; /* services in the private network */
    char *scheduler_id, *scheduler_name;
    uint32_t master_port, marathon_port; /* of this process; 0: none */
    struct mu_map agents, frameworks, tasks, apps, vips;
    struct mu_map claims;      /* text -> struct svl_claim of claims.c */
    struct mu_map own_ips;     /* of masters and agents -> size_t: how many have it */
    struct mu_map masters;     /* the ids of their nodes */
    struct mu_map sites;       /* likewise */
    struct mu_map maintenance; /* a project -> struct svc_maintenance */
    struct mu_map ports_up;    /* a service's id and a port's id -> size_t: instances */
    struct mu_map
        releasing_projects; /* a group -> size_t: Compose services in a release */
    /* A group and "/" -> size_t: Compose services with a definition or tasks on a bridge.
     */
    struct mu_map bridged_projects;
    struct mu_map unread;    /* the ids of apps whose definitions may have changed */
    struct mu_map unsettled; /* id -> struct svl_app whose service may have changed */
    struct mu_map away;    /* an agent's id -> struct mu_map: its part of svl_app.away */
    uint64_t joins;        /* the last svl_task.joined */
    struct mu_map delayed; /* id -> struct svl_task: see last_resort.h */
    struct mu_timer *delay_timer;
    bool is_retired;
    bool must_read_all, must_read_scheduler;
};

#endif
