/* Decides the changes of the masters. plugins/extension/masters/README.md describes the
 * rules. The code does no I/O and remembers nothing: each call looks at the facts, so a
 * new leader continues where the last one has stopped.
 *
 * ZooKeeper's configuration decides who votes. The roster's seats copy it, and the logs
 * follow the seats (interfaces/seats.h). */
#ifndef MASTERS_MEMBERSHIP_H
#define MASTERS_MEMBERSHIP_H

#include "join/roster.h"

enum { MEMBERSHIP_LOGS_MAX = 12, MEMBERSHIP_TEXT_MAX = 512 };

/* A set of masters. Bit i stands for members[i] of the roster. */
typedef uint32_t master_set;

struct membership_log {
    uint32_t quorum;
    master_set connected;
    master_set voters; /* the connected masters whose replicas are members */
};

struct membership_facts {
    const struct roster *roster;
    master_set leader;
    master_set up;      /* they answer, with the id that the roster gives them */
    master_set current; /* they have this roster on their disks */
    master_set follows; /* their ZooKeeper servers are in the ensemble, and serve them */
    master_set votes;   /* they know that they are members of all logs */
    bool has_config;    /* false: `servers` is the roster's guess */
    master_set servers; /* the voters in ZooKeeper's configuration */
    uint32_t server_count; /* including servers that are not in the roster */
    size_t log_count;
    struct membership_log logs[MEMBERSHIP_LOGS_MAX];
};

enum membership_step_kind {
    MEMBERSHIP_SETTLED,
    MEMBERSHIP_WAIT,
    MEMBERSHIP_STORE,     /* store `next`, and then install it */
    MEMBERSHIP_RECONFIG,  /* make `servers` the voters of ZooKeeper */
    MEMBERSHIP_HAND_OVER, /* the leader gives up its leadership */
};

struct membership_step {
    enum membership_step_kind kind;
    struct roster next;
    master_set servers;
    char text[MEMBERSHIP_TEXT_MAX]; /* what is done or awaited; empty if settled */
};

/* Choose the leader's next step. The caller releases out->next. */
void membership_next(const struct membership_facts *f, struct membership_step *out);

/* Admit the master m, which replaces the master with the name `replaces` unless that is
 * NULL. Or begin to remove a master. A name is a host, an address or an id.
 *
 * Both return 1 if the caller has to store *out_next and release it, or 0 if the roster
 * has the change already. Errors: MU_E_INVALID, MU_E_NOT_FOUND, MU_E_CONFLICT. */
MU_NODISCARD int membership_admit(const struct membership_facts *f,
                                  const struct roster_member *m,
                                  const char *replaces,
                                  struct roster *out_next,
                                  uint32_t *out_id,
                                  struct mu_error *err);
MU_NODISCARD int membership_remove(const struct membership_facts *f,
                                   const char *name,
                                   struct roster *out_next,
                                   struct mu_error *err);
/* Give the master with this name its address for clients. The result is as above. */
MU_NODISCARD int membership_set_client_address(const struct roster *r,
                                               const char *name,
                                               const char *client_address,
                                               struct roster *out_next,
                                               struct mu_error *err);
/* The masters of r whose removal or replacement begins with `next`, which is the result
 * of one of these two functions. */
master_set membership_dismissed(const struct roster *r, const struct roster *next);

master_set membership_seated(const struct roster *r, enum roster_seat seat);
/* How many more voters may fail if the masters `without` stop. The result is negative if
 * ZooKeeper or a log has no quorum then. */
int membership_margin(const struct membership_facts *f, master_set without);

enum membership_state {
    MEMBERSHIP_JOINING,
    MEMBERSHIP_SPARE,
    MEMBERSHIP_VOTING,
    MEMBERSHIP_AWAY,
    MEMBERSHIP_LEAVING,
};
enum membership_state membership_state(const struct membership_facts *f, size_t index);
/* Call cb with a key and a sentence for each thing that an operator should know. */
void membership_problems(const struct membership_facts *f,
                         void (*cb)(const void *arg, const char *key, const char *text),
                         const void *arg);

#endif
