/* The part of a deployment that concerns some of its apps. */
#ifndef PLUG_DEPLOYMENT_PART_H
#define PLUG_DEPLOYMENT_PART_H

#include <muster/kind/api.h>

struct plug_deployment_part {
    struct mu_deployment_row row;
    /* Memory that the row points to. */
    const char **affected;
    struct mu_deployment_step *steps;
    struct mu_deployment_action *actions;
};

/* Copy d without the apps that is_wanted refuses. The steps keep their numbers, so a step
 * may become empty. The strings are borrowed from d. Returns false if no app is left.
 * The caller must release *out in either case. */
bool plug_deployment_part(const struct mu_deployment_row *d,
                          bool (*is_wanted)(void *arg, const char *app_id),
                          void *arg,
                          struct plug_deployment_part *out);
void plug_deployment_part_release(struct plug_deployment_part *p);

#endif
