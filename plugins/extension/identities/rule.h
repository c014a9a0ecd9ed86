/* Decides which credential may be which agent, and what the removal of an agent revokes.
 *
 * Only hosts' own credentials and the shared one have limits. An administrator has made
 * every other name, and answers for it. No I/O. */
#ifndef IDENTITIES_RULE_H
#define IDENTITIES_RULE_H

#include "book.h"

struct idn_world {
    struct idn_book *book;
    struct plug_agent_finder agents;
    int64_t wall_ms;
    bool awaits_store; /* the book may lack changes of the last leader */
    bool has_followed; /* since its start, this master has got a leader's changes */
};

struct plug_standing idn_standing(const struct idn_world *w, const char *agent_id);
bool idn_is_shared(const char *principal);
/* Do hosts get credentials of their own? */
bool idn_wants_own(const struct idn_book *b);
/* Is this the name of the record, or of one of its agents? */
bool idn_has_name(const struct idn_record *r, const char *name);

/* These four are the calls of interfaces/identities.h. */
const char *idn_revocation(const struct idn_book *b, const char *principal);
int idn_admit(const struct idn_world *w,
              const char *principal,
              const struct plug_agent_claim *claim,
              struct mu_error *err);
bool idn_speaks_for(const struct idn_world *w,
                    const char *principal,
                    const char *agent_id);
bool idn_is_locked_out(const struct idn_world *w, const char *agent_id);

/* Give the agent, which the leader knows, to this record. */
void idn_bind(const struct idn_world *w,
              struct idn_record *r,
              const char *agent_id,
              bool is_proven);
/* Revoke the record if its host has been removed. */
void idn_settle_record(const struct idn_world *w, struct idn_record *r);
/* The agent has just been marked gone. */
void idn_on_gone(const struct idn_world *w, const char *agent_id);

#endif
