/* Progress of slow launches. The app scheduler gives up a launch that shows no progress
 * within --task_launch_timeout. To keep slow launches alive, the simulated containerizer
 * reports progress whenever the agent asks. */
#include "sim.h"

static void on_seen(struct sim *s, struct event *e)
{
    const struct agent_node *n = &s->agents[e->agent];
    if (n->up && n->gen == e->gen) {
        struct agent_event ev = {.type = AGENT_EV_SEEN,
                                 .container_id = &e->id,
                                 .token = s->now.mono_ms,
                                 .text = "pulling image 'x'"};
        sim_agent_step(s, e->agent, &ev);
    }
}

void sim_launch_look(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct event *e = sim_later(s, 0, "seen", on_seen);
    e->agent = i;
    e->gen = s->agents[i].gen;
    e->id = fx->container_id;
}
