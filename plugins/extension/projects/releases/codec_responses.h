/* Makes, reads and sends the responses that pass between the parts of a release. Each
 * function that fills a response releases its earlier content. Loop thread. */
#ifndef REL_CODEC_RESPONSES_H
#define REL_CODEC_RESPONSES_H

#include <jansson.h>

#include "releases/subrequest.h"

void rel_response_refuse(struct rel_response *out, int status, const char *message);
/* The reader is needed only for a failure. */
void rel_response_of_command(struct rel_response *out,
                             const struct plug_viewer *reader,
                             const struct mu_command_result *result);

/* A new object. A body that is plain text becomes its `message`. */
json_t *rel_response_json(const struct rel_response *r);
/* The caller frees these texts. The first is the reason of a refusal. The second is the
 * deployment that a command has begun or that is in its way, or NULL. */
char *rel_response_message(const struct rel_response *r);
char *rel_response_deployment(const struct rel_response *r, int64_t *out_version_ms);

/* Takes `body`. */
void rel_respond(const struct mu_host *host,
                 struct mu_http_exchange *x,
                 int status,
                 json_t *body,
                 const struct mu_strings *warnings);
/* Could the same action on the project succeed in a moment? */
bool rel_response_is_temporary(const struct rel_response *response);

#endif
