/* The leader's copies of the images that projects pull with their registry credentials.
 * It finds these images in the definitions, does what keeping.h decides, and tells agents
 * the name of a copy. Only the records of the copies outlast a leader. Loop thread. */
#ifndef IMAGES_KEEPER_H
#define IMAGES_KEEPER_H

#include "records.h"

struct img_keeper {
    struct img_records *records;
    struct mu_map by_claim;      /* struct kept; see containers/images/kept.h */
    struct mu_strings platforms; /* of the hosts */
    uint64_t survey_due_ms;
};

int img_keeper_serve(struct img_keeper *k, struct mu_error *err);
/* Call this often. Returns true while attempts are under way. */
bool img_keeper_step(struct img_keeper *k);
/* End all downloads, because a push needs room. Returns false if there were none. */
bool img_keeper_give_way(struct img_keeper *k);
/* Returns the name of a record, or NULL. */
const char *
img_keeper_copy(const struct img_keeper *k, const char *claim, const char *platform);
void img_keeper_problems(struct img_keeper *k, const struct mu_problem_reader *reader);
/* End all attempts, and free all memory. The keeper stays usable. */
void img_keeper_clear(struct img_keeper *k);

#endif
