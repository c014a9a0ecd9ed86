/* The actions that access control allows or forbids. Since ABI version 0.4.
 *
 * Each HTTP route names the action that it performs. Before the core calls the route's
 * handler, the core identifies the sender of the request (the principal). The rules of
 * --acls must allow the principal to perform the action on at least one object, or the
 * core refuses the request. The handler then asks may() of struct mu_host about each
 * object that it shows or changes, such as an app or a task.
 *
 * Without flags for authentication, everybody may do everything.
 */
#ifndef MU_ACCESS_H
#define MU_ACCESS_H

#include <muster/abi.h>

MU_EXTERN_C_BEGIN

/* Since 0.6. When a custom executor calls its agent, the executor's principal is this
 * prefix followed by the id of the executor's container. */
#define MU_PRINCIPAL_EXECUTOR "executor:"

/* may() of struct mu_host (host.h) has the argument `object`, a string that names the
 * target of the action. The comment on each action says what to pass as that string.
 * After a semicolon, some comments add what the action covers. Most actions have the
 * names that Mesos uses in --acls. */
enum mu_action {
    MU_ACTION_NONE = 0, /* not valid: a route must name its action */
    /* Allowed for every client, even without credentials. Use it for responses that
     * reveal nothing about the cluster, such as /health and the files of the web page. */
    MU_ACTION_OPEN = 1,
    MU_ACTION_READ = 2,      /* no object; reads that no other action covers */
    MU_ACTION_CHANGE = 3,    /* no object; changes that no other action covers */
    MU_ACTION_VIEW_APPS = 4, /* the app's or group's id, such as "/shop/web" */
    /* The app's or group's id; also covers changes to the app's running tasks. */
    MU_ACTION_CHANGE_APPS = 5,
    MU_ACTION_VIEW_FRAMEWORKS = 6,   /* the framework's user */
    MU_ACTION_VIEW_TASKS = 7,        /* the task's user */
    MU_ACTION_ACCESS_SANDBOXES = 8,  /* the task's user; files and output */
    MU_ACTION_RUN_IN_CONTAINERS = 9, /* the task's user; terminals and commands */
    MU_ACTION_ACCESS_LOGS = 10,      /* no object; logs of masters and agents */
    MU_ACTION_VIEW_FLAGS = 11,       /* no object */
    MU_ACTION_GET_ENDPOINTS = 12,    /* the path */
    MU_ACTION_REGISTER_AGENTS = 13,  /* no object; agents' calls to the master */
    MU_ACTION_REGISTER_MASTERS = 14, /* no object; calls between masters */
    MU_ACTION_RUN_TASKS = 15,        /* the system user that the task runs as */
    /* since 0.5 */
    MU_ACTION_REGISTER_FRAMEWORKS = 16, /* the framework's role */
    MU_ACTION_TEARDOWN_FRAMEWORKS = 17, /* the framework's principal */
    MU_ACTION_RESERVE = 18,             /* the role */
    MU_ACTION_UNRESERVE = 19,           /* the principal that reserved the resources */
    MU_ACTION_CREATE_VOLUMES = 20,      /* the role */
    MU_ACTION_DESTROY_VOLUMES = 21,     /* the principal that created the volume */
    MU_ACTION_VIEW_ROLES = 22,          /* the role */
    MU_ACTION_VIEW_EXECUTORS = 23,      /* the executor's user */
    /* since 0.6 */
    /* For a route that accepts calls of different kinds. This action has no object. The
     * handler asks may() about each call. */
    MU_ACTION_OPERATE = 24,
    MU_ACTION_VIEW_QUOTAS = 25,       /* the role */
    MU_ACTION_CHANGE_QUOTAS = 26,     /* the role */
    MU_ACTION_CHANGE_WEIGHTS = 27,    /* the role */
    MU_ACTION_VIEW_MAINTENANCE = 28,  /* no object; the schedule */
    MU_ACTION_VIEW_MACHINES = 29,     /* no object; which machines are drained or down */
    MU_ACTION_PLAN_MAINTENANCE = 30,  /* no object */
    MU_ACTION_START_MAINTENANCE = 31, /* no object */
    MU_ACTION_STOP_MAINTENANCE = 32,  /* no object */
    MU_ACTION_DRAIN_AGENTS = 33,      /* no object */
    MU_ACTION_DEACTIVATE_AGENTS = 34, /* no object */
    MU_ACTION_REACTIVATE_AGENTS = 35, /* no object */
    MU_ACTION_MARK_AGENTS_GONE = 36,  /* no object */
    MU_ACTION_SET_LOG_LEVEL = 37,     /* no object */
    MU_ACTION_VIEW_CONTAINERS = 38,   /* the user of the container's task */
    MU_ACTION_LAUNCH_CONTAINERS = 39, /* the user of the enclosing task */
    MU_ACTION_WRITE_TO_CONTAINERS = 40, /* the task's user; the input of a program */
    MU_ACTION_READ_CONTAINERS = 41,     /* the task's user; the output of a program */
    MU_ACTION_KILL_CONTAINERS = 42,     /* the task's user */
    MU_ACTION_WAIT_FOR_CONTAINERS = 43, /* the task's user */
    MU_ACTION_REMOVE_CONTAINERS = 44,   /* the task's user */
    MU_ACTION_REMOVE_IMAGES = 45,       /* no object */
    /* These four actions correspond to RESERVE, UNRESERVE, CREATE_VOLUMES and
     * DESTROY_VOLUMES, and have the same objects and rules. They are for operators, who
     * have no framework. */
    MU_ACTION_ORDER_RESERVE = 46,
    MU_ACTION_ORDER_UNRESERVE = 47,
    MU_ACTION_ORDER_CREATE_VOLUMES = 48,
    MU_ACTION_ORDER_DESTROY_VOLUMES = 49,
    /* Since 0.7, for frameworks and for operators. The object is the role. */
    MU_ACTION_RESIZE_VOLUMES = 50,
    MU_ACTION_ORDER_RESIZE_VOLUMES = 51,
    /* Since 0.9. The object is the source of a secret, such as "shop/db". Both actions
     * have the same rules, and differ only if no rule matches. The first is for a person
     * who adds a secret to an app. The second is for a secret that an app or task has
     * already, and for the tasks of frameworks. */
    MU_ACTION_USE_SECRETS = 52,
    MU_ACTION_KEEP_SECRETS = 53,
    /* Since 0.9. For a person who lets an app receive the traffic of an address. */
    MU_ACTION_CLAIM_HOSTS = 54, /* the host name, or the IP address of a VIP label */
    MU_ACTION_CLAIM_PORTS = 55, /* the public port */
    /* Since 0.9. The object is the name of a stored secret. Nobody can read its value. */
    MU_ACTION_SET_SECRETS = 56, /* also covers its deletion */
    /* Since 0.10. The app's id; restores from backups, and moves to other hosts. */
    MU_ACTION_RESTORE_VOLUMES = 57,
};

MU_EXTERN_C_END
#endif
