/* Agents, frameworks and their holdings around an allocator, for its tests.
 *
 * The kit does what the master does: it makes the offers that the allocator decides on,
 * and knows which resources of each agent are free. A holding is an offer, or the task
 * that came from it. A resource that is offered twice fails the test at once.
 */
#ifndef ALLOCATOR_KIT_H
#define ALLOCATOR_KIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "master/machine/offers/allocator/allocator.h"

struct world_agent {
    struct alloc_agent alloc;
    struct mu_resources total, free;
};

struct world_framework {
    struct alloc_framework alloc;
    char id[16];
};

struct holding {
    struct alloc_seat *seat;
    struct world_framework *framework;
    struct world_agent *agent;
    struct mu_resources resources;
};

struct world {
    struct allocator al;
    struct quantity_names names;
    struct { /* removed ones are NULL */
        struct world_agent **v;
        size_t count, cap;
    } agents;
    struct {
        struct world_framework **v;
        size_t count, cap;
    } frameworks;
    struct {
        struct holding **v;
        size_t count, cap;
    } holdings;
    uint64_t now_ms;
    char trace[512]; /* of the last run: the framework of each offer, in order */
    size_t asked;    /* how often the last run has asked for the resources of an agent */
};

void world_create(struct world *w);
void world_destroy(struct world *w);
/* A new agent, which is active. */
struct world_agent *world_add_agent(struct world *w, const char *resources);
void world_remove_agent(struct world *w, struct world_agent *a);
/* A new framework, which takes offers. roles: "a,b/c". */
struct world_framework *
world_add_framework(struct world *w, const char *id, const char *roles);
/* Remove the framework and free all its holdings. */
void world_remove_framework(struct world *w, struct world_framework *f);
void world_set_roles(struct world *w, struct world_framework *f, const char *roles);
/* Run the allocator. Returns the trace. */
const char *world_run(struct world *w);
/* The holding ends. */
void world_free(struct world *w, struct holding *h);
/* The holding ends, and the framework refuses its resources for refuse_ms. */
void world_decline(struct world *w, struct holding *h, uint64_t refuse_ms);
/* The framework uses only a part of the offer from now on. */
void world_use(struct world *w, struct holding *h, const char *part);
/* The newest holding of the framework; the test fails if there is none. */
struct holding *world_last(struct world *w, const struct world_framework *f);
/* The amount of this resource that all frameworks hold in `role` and in the roles below
 * it. */
int64_t world_held(const struct world *w, const char *role, const char *resource);

#endif
