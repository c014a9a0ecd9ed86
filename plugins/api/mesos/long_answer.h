/* A master's answer that lists all agents, or all frameworks and their tasks. Such an
 * answer can have 100 MB, so it is written in pieces (common/pieces.h). The tasks may
 * change between two pieces. Each task appears once, in the state that it has when it is
 * written. */
#ifndef MSO_LONG_ANSWER_H
#define MSO_LONG_ANSWER_H

#include <muster/json_writer.h>

#include "instance.h"

struct mso_long;

/* Begin an answer with a JSON object. The caller writes its first members with
 * mso_long_writer(), and chooses the lists that follow with the two mso_long_add
 * functions. */
struct mso_long *mso_long_begin(const struct mso_route *r,
                                struct mu_http_exchange *x,
                                const struct mu_http_request *req);
struct mu_jw *mso_long_writer(struct mso_long *l);
const struct plug_viewer *mso_long_viewer(const struct mso_long *l);
/* id selects one agent or framework, and NULL selects all. If is_full is true, the answer
 * also lists each reservation and volume. */
void mso_long_add_slaves(struct mso_long *l, const char *id, bool is_full);
void mso_long_add_frameworks(struct mso_long *l, const char *id);
/* Write the chosen lists, then an empty list for each key in `empty`, and send the
 * answer. `empty` ends with NULL. It is not copied, so it must stay valid until the
 * answer is complete. */
void mso_long_send(struct mso_long *l, const char *const *empty);

#endif
