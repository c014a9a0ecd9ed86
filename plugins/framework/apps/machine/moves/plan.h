/* Computes how many instances an app may launch and kill now, to move its instances off
 * agents that are drained or in maintenance. The functions change no state.
 *
 * The app's upgradeStrategy limits this, as in a rolling upgrade (deployments/rolling.h).
 * There are two ways:
 *
 * - If the strategy allows additional instances, the replacements start first. An old
 *   instance is killed when enough other instances are up.
 * - Otherwise one instance at a time is killed before its replacement starts. This needs
 *   enough other instances that are up, and an offer that would fit the replacement. So
 *   no instance is killed that cannot be replaced.
 *
 * The instances of an app with own or borrowed persistent volumes cannot move. They are
 * killed as far as the strategy allows, and start again when their agents accept tasks
 * again.
 *
 * An instance is called idle if it serves no users: it is starting, not healthy, not
 * ready, or unreachable. An idle instance is killed as soon as its replacement runs. */
#ifndef MU_APPS_MACHINE_MOVES_PLAN_H
#define MU_APPS_MACHINE_MOVES_PLAN_H

#include <muster/app.h>

struct tally;

struct moves_plan {
    uint32_t leaving; /* instances that must leave, without those being killed */
    /* How many instances may exist beyond the wanted number. Instances that are being
     * killed do not count. */
    uint32_t extra;
    uint32_t want; /* instances to launch: replacements and other missing instances */
    /* How many leaving instances may be killed: idle instances, and instances that are
     * up. */
    uint32_t kill_idle, kill_up;
    /* One leaving instance may be killed as soon as its replacement would fit into an
     * offer. The killed instance must be idle if is_idle_next is true. */
    bool asks_for_room, is_idle_next;
    /* The upgradeStrategy allows neither an additional instance nor a missing instance,
     * so no instance can move. */
    bool is_forbidden;
    /* An instance stays, because it must end before another one can use its volumes, and
     * minimumHealthCapacity does not allow that. */
    bool is_held;
    uint32_t up, min_up; /* instances that are up, and how many must be */
};

/* def: the version to launch; NULL: none. count: the wanted number of instances. */
void moves_plan(const struct tally *t,
                const struct mu_app *def,
                uint32_t count,
                struct moves_plan *out);

#endif
