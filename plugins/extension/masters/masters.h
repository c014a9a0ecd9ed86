/* The state of the extension `masters`. README.md says which file does what. Loop thread
 * only, except `install`, which belongs to a worker while is_installing is set. */
#ifndef MASTERS_MASTERS_H
#define MASTERS_MASTERS_H

#include <muster/kind/api.h>

#include "interfaces/seats.h"
#include "kit/master_calls.h"
#include "kit/records.h"
#include "kit/route_table.h"
#include "membership.h"
#include "zk/session.h"

#define MASTERS_PATH "/muster/masters"

/* What a master says about itself. */
struct masters_report {
    uint32_t id;
    uint32_t epoch, serial; /* of the roster on its disk */
    bool is_up, follows, votes;
    bool leads;
    char version[128];
};

struct masters_peer {
    struct masters *owner;
    struct masters_report report; /* only the id is set before the first answer */
};

/* ZooKeeper's configuration. */
struct masters_config {
    bool is_known;
    int64_t version;
    uint32_t count, ids[ROSTER_MEMBERS_MAX];
};

struct masters_request;

struct masters {
    const struct mu_host *host;
    const struct mu_core *core;
    const char *dir; /* NULL: the cluster is not secure */
    char *password;
    uint32_t self;
    char *certificate;    /* of the row `self` */
    struct roster roster; /* the newest one that is known. No members: there is none */
    struct plug_seats seats;

    /* survey.c */
    struct plug_calls calls;
    struct masters_peer peers[ROSTER_MEMBERS_MAX];
    size_t awaited;      /* the answers that the present survey lacks */
    struct roster found; /* the newest roster of a peer, if it is newer than `roster` */
    mu_cb surveyed_cb;
    struct zks_url url;
    struct zks *zk;
    struct masters_config config;

    /* driver.c */
    struct plug_records records;
    bool is_loaded; /* this master leads, and has read the store */
    bool has_surveyed_as_leader, surveys_as_leader;
    bool is_stored;        /* the store has `roster` */
    struct roster storing; /* no members: no commit runs */
    bool is_reconfiguring, is_installing, is_installed;
    struct {
        struct roster roster;
        int status;
        struct mu_error error;
    } install;
    uint32_t disk_epoch, disk_serial;
    bool has_no_links;                 /* the logs were opened with --quorum=1 */
    uint64_t changed_ms;               /* when `roster` last changed */
    char trouble[MEMBERSHIP_TEXT_MAX]; /* why the last step has failed; "": it has not */
    struct mu_timer *timer;
    mu_cb changed_cb; /* a waiting request may be able to go on */
    mu_cb stopped_cb; /* not NULL: the plugin stops */
    void *stopped_arg;

    /* ports.c */
    bool is_restarting;

    /* routes.c */
    struct plug_routes routes;
    struct masters_request *requests; /* oldest first */
};

#endif
