/* The real extension `projects` in a simulated cluster, in virtual time.
 *
 * The project /shop has the app `web`, the job `report` and the secret `shop/key`. A
 * release is a number, which is the command of both and the end of the secret's value.
 * The world mocks the store, both schedulers and their routes. Each commit and each
 * response is a step of its own, and a seed chooses their order. So the leader can die
 * before a commit, or between a commit and its response. */
#ifndef TESTS_RELEASE_WORLD_H
#define TESTS_RELEASE_WORLD_H

#include "extension/projects/project.h"

enum { WORLD_RELEASES = 5 };

/* What the app scheduler does with the deployment of a release. */
enum world_verdict {
    WORLD_SUCCEEDS,
    WORLD_FAILS,
    WORLD_FAILS_LATE,
    WORLD_ENDS_UNREADY,
    WORLD_CRASHES_AND_STAYS, /* after its deployment */
    WORLD_HANGS,
    WORLD_IS_REFUSED
};

struct mu_http_exchange {
    struct mu_http_request request;
    char body[512];
    int status; /* 0: no response yet */
};

struct world_state {
    int app, job, secret, pinned; /* the release that each has */
    bool has_old_job;             /* `shop.old`, which each release prunes */
    size_t unfinished_records;
};

/* Release 1 runs. There is one world at a time. */
void world_begin(uint64_t seed, const enum world_verdict verdicts[WORLD_RELEASES]);
void world_end(void);
/* Returns false if nothing happens within five virtual seconds, apart from timers. */
bool world_step(void);
void world_kill_leader(void);

void world_submit(struct mu_http_exchange *x, int release);
void world_roll_back(struct mu_http_exchange *x);
struct world_state world_look(void);
/* The releases whose job and secret a scheduled run would get now. */
struct world_run {
    int job, secret;
};
struct world_run world_scheduled_run(void);
bool world_has_passed(int release);
const struct prj_book *world_book(void);
uint32_t world_default_rollback(void);

#endif
