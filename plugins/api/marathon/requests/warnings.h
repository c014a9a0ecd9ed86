/* Tells a client which members of its change do not take effect, and refuses restrictions
 * that Muster cannot enforce. The decoders note the members that they drop
 * (definitions/json/notes.h), and definitions/codec_warnings.h finds the others. */
#ifndef MRT_REQUESTS_WARNINGS_H
#define MRT_REQUESTS_WARNINGS_H

#include "definitions/json/problems.h"
#include "requests/answer.h"

/* Add the warnings of these definitions to `notes`. */
void mrt_note_warnings(const struct mu_host *host,
                       const struct mu_core *core,
                       const struct mu_app *const *apps,
                       size_t count,
                       struct mrt_notes *notes);
/* Warn of ports that are HTTP only because of a host name, unless they are HTTP already.
 * This compares with the stored definitions, so call it before the command is submitted.
 */
void mrt_note_new_hosts(const struct mu_core *core,
                        const struct mu_command_request *cmd,
                        struct mrt_notes *notes);
/* Only the scheduler knows the role of an app that names none, so it may drop accepted
 * roles. Return how many each app of cmd has. The caller frees the result. */
size_t *mrt_count_accepted_roles(const struct mu_command_request *cmd);
/* Add a note for each of the first `count` apps of r that has fewer than `sent` says. */
void mrt_note_lost_roles(const struct mu_command_result *r,
                         const size_t *sent,
                         size_t count,
                         struct mrt_notes *notes);
/* Add a problem for each restriction in `notes` whose definition is not stored already.
 */
void mrt_refuse_unenforced(const struct plug_viewer *v,
                           const struct mrt_notes *notes,
                           struct mrt_problems *problems);
/* Name the first few different members in the headers of the answer. calls.c names the
 * unknown members. */
void mrt_warn_in_headers(const struct mrt_request *rq, const struct mrt_notes *notes);
/* The text of a hazard, without the names of apps that the user may not see. */
const char *mrt_hazard_text(const struct plug_viewer *v, const struct mu_hazard *h);
/* Name the first few hazards of an accepted change in the headers of the response. */
void mrt_warn_of_hazards(const struct mrt_request *rq, const struct mu_command_result *r);
/* Headers have little room. So the dry run of a group can answer with a list instead. */
bool mrt_wants_warning_list(const struct mu_http_request *req);
void mrt_warning_list_write(struct mu_jw *w, const struct mrt_notes *notes);

#endif
