/* A plugin moves the seats among seven masters (interfaces/seats.h), while the other
 * faults go on. It takes no care of the quorum, and each master learns the seats at
 * another time. The log must be safe whatever the seats say, and must follow them in the
 * end. */
#include "world.h"

static void tell(struct world *w, size_t k)
{
    struct plug_seats *s = &w->nodes[k].seats;
    *s = (struct plug_seats){
        .quorum = w->quorum, .count = (uint32_t)w->count, .voters = (uint32_t)w->members};
    for (size_t i = 0; i < w->count; i++) {
        (void)snprintf(s->v[i].address, sizeof(s->v[i].address), "%s",
                       w->nodes[i].address);
        s->v[i].votes = w->seated >> i & 1;
    }
}

/* This goes on for ever, because a machine that is replaced gets a new address. */
static void on_news(struct world *w, struct event *e)
{
    tell(w, e->to);
    world_later(w, world_rand(w, 100, 8000), on_news)->to = e->to;
}

static void start_all(struct world *w)
{
    for (size_t k = 0; k < w->count && !w->failed; k++) {
        if (!w->nodes[k].up && (w->faults_over || !w->nodes[k].is_listed)) {
            world_start(w, k);
        }
    }
}

static void on_change(struct world *w, struct event *e)
{
    (void)e;
    if (w->faults_over) {
        return;
    }
    world_later(w, world_rand(w, 2000, 30000), on_change);
    if (faults_members(w) == NULL) {
        return; /* there is no log yet */
    }
    start_all(w);
    w->quorum = (uint32_t)world_rand(w, 2, 3);
    w->members = 2 * w->quorum - 1;
    for (w->seated = 0; (size_t)__builtin_popcount(w->seated) < w->members;) {
        w->seated |= 1u << world_rand(w, 0, w->count - 1);
    }
    w->resized++;
    world_note(w, "the seats are %#x", w->seated);
}

void seats_begin(struct world *w)
{
    w->seated = (1u << w->members) - 1;
    w->faults.returns = 900000; /* as in sizes.c */
    for (size_t k = 0; k < w->count; k++) {
        tell(w, k);
        world_later(w, 100, on_news)->to = k;
    }
    world_later(w, world_rand(w, 1000, 30000), on_change);
}

/* faults_end() elects one of the first nodes, and a leader must have a seat. */
void seats_end(struct world *w)
{
    w->seated = (1u << w->members) - 1;
    if (w->resized > 0) {
        start_all(w);
    }
}
