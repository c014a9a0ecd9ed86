/* What this leader has seen of each agent: the kind of credential on its link, and the
 * pushed images that it was told to use. Nothing of it is stored. Functions with `void
 * *instance` are calls of interfaces/identities.h. Loop thread. */
#ifndef IDENTITIES_SEATS_H
#define IDENTITIES_SEATS_H

#include "identities.h"

enum idn_kind { IDN_OWN, IDN_SHARED, IDN_OF_MASTERS, IDN_HAND_MADE };

struct idn_seat {
    enum idn_kind kind;
    bool is_report_believed; /* about the images of its tasks */
    MU_VEC(char *) images;   /* the newest last */
    /* For handout.c. */
    uint64_t due_ms;
    unsigned tries;
    char *trouble; /* of the last try, or NULL */
};

void idn_seat(void *instance,
              const char *principal,
              const char *agent_id,
              bool has_registered);
void idn_grant_image(void *instance, const char *agent_id, const char *image);
void idn_grant_task(void *instance,
                    const char *agent_id,
                    const struct mu_task_info *task);
void idn_each_image(void *instance,
                    const char *principal,
                    void (*cb)(void *arg, const char *image),
                    void *arg);
/* The master's row of the agent has changed. */
void idn_seats_on_agent(void *instance, const char *agent_id);
/* The key or the policy has changed, so each agent may need another credential. */
void idn_seats_unsettle(struct identities *s);
void idn_seats_clear(struct identities *s);
/* A host has got the shared credential, or has used it. */
void idn_note_sharing(struct identities *s);

#endif
