/* A leader of the plugin `services` with virtual time, a fake core, and fake hosts. JSON
 * is written with ' for ". The app scheduler's framework is "F", named "marathon". The
 * agent "aN" has the address 10.0.0.N and the name hostN. */
#ifndef TEST_SERVICES_WORLD_H
#define TEST_SERVICES_WORLD_H

#include "leader.h"
#include "services/copy.h"

enum { WORLD_AGENTS = 10, WORLD_HOSTS = 67, WORLD_VERSIONS = 64 };

enum world_agent { AGENT_ABSENT, AGENT_AWAITED, AGENT_PLAIN, AGENT_ROUTING, AGENT_DEAD };

/* A fake host, and its end of the feed. */
struct mu_stream {
    const struct mu_stream_events *events; /* NULL: it has no feed */
    void *arg;
    struct mu_buf unread;
    struct svc_splitter splitter;
    bool is_stalled, is_mute; /* it does not read; it does not confirm */
    size_t bytes, snapshots;
    uint64_t confirmed;
    struct svc_copy copy;
};

/* The part of the plugin in a fake store. */
struct mu_store {
    struct mu_store_user user;
    struct mu_map entries;  /* key -> text */
    struct mu_pairs commit; /* that is under way; "" deletes */
    mu_registry_done_cb done;
    void *arg;
    bool is_loaded, is_damaged;
    bool is_slow; /* only world_store_answer() ends a commit */
};

struct world {
    struct mu_store store;
    const char *member, *ip; /* of the next tasks; NULL: none, and Docker's first */
    struct svl_leader leader;
    const void *jobs;                /* that interface */
    const void *https;               /* that interface */
    const struct mu_flag_row *flags; /* the last has no name */
    void (*between_steps)(void);     /* runs once, where a long answer could pause */
    struct mu_stream hosts[WORLD_HOSTS];
    enum world_agent agents[WORLD_AGENTS];
    bool are_awaited_dead; /* the hosts of awaited agents seem dead */
    bool has_releases;     /* all apps, until world_end_release() */
    bool is_loading;       /* the app scheduler */
    bool is_unsubscribed;  /* the app scheduler */
    const char *orphans;   /* the ids of the tasks of which it has no record */
    const struct mu_app_task_row *record; /* of each task; may be NULL */
    const char *unreachable;              /* the ids of such agents */
    const void *identities;               /* the calls of that interface */
    const char *stranger;                 /* the agent of a task in its view */
    int empty_agent_parts; /* that the reader of agents gets before its rows */
    bool is_busy;          /* each slice has one step */
    int empty_parts; /* that a reader gets before its rows, each in a slice of its own */
    const char *hidden;                      /* may() refuses this object */
    struct mu_app *versions[WORLD_VERSIONS]; /* of all apps that exist, oldest first */
    struct mu_map tasks;
    uint64_t now_ms;
    int64_t elected_ms;
    size_t queries;
    size_t other_tasks; /* of the framework K, named "kafka", as its row counts them */
    struct mu_buf said; /* the calls of hold_kill(), and warnings */
    struct mu_buf text;
};
extern struct world w;

int world_setup(void **state);
int world_teardown(void **state);
/* Run until nothing is due, and then for ms. */
void world_run(uint64_t ms);
/* Run the timers that are due now, once. */
void world_turn(void);
/* Another master leads. It knows no tasks, and awaits all agents. */
void world_fail_over(void);

/* Switch the private network on. The store is not loaded yet. */
void world_network(const char *range);
void world_store_load(bool is_restored);
/* End the commit that is under way, if there is one. */
void world_store_answer(int status, bool is_stored);
/* Replace the entries of `to`. from NULL: with none. */
void world_store_copy(struct mu_map *to, const struct mu_map *from);

void world_agent(int n, enum world_agent state);
/* The app scheduler adopts tasks of the app. */
void world_adopt(const char *app, const char *other_orphans);
/* A definition with "containers" is a pod. */
void world_put(const char *json);
void world_delete(const char *id);
void world_end_release(const char *id);
/* `ports` are those of DiscoveryInfo. Returns whether the kill is held. */
bool world_task(const char *framework,
                const char *id,
                int agent,
                const char *ports,
                uint32_t fitness);
/* Host n says hello as the agent an. */
void world_connect(int n);
void world_say(int n, const char *text);
void world_hang_up(int n);

/* "NAME, PORT http 80 :8000 example.org/api@", or "none". A colon marks a public port,
 * and @ a door from a label. Valid until the next call. */
const char *world_service(const struct svc_table *t, const char *id);
/* "up PORT=10.0.0.1:31000", or "none". */
const char *world_instance(const struct svc_table *t, const char *id);
/* The body of the answer, with ' for ". */
const char *world_report(const char *query);

#endif
