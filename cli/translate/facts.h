/* Asks the cluster what the images of a private project declare, and sets `image_facts`
 * of its apps. First it chooses the digests (digests.h), in both network forms. */
#ifndef MU_CLI_TRANSLATE_FACTS_H
#define MU_CLI_TRANSLATE_FACTS_H

#include "cli/translate/apps.h"

/* See `read_facts` of struct cmp_request. `arg` is a struct cmp_choice. */
void cmp_read_facts(void *arg, struct cmp_apps *all);
/* See `needs_build` of struct cmp_request. */
bool cmp_needs_build(void *arg, const json_t *wish);

struct cli_session;

/* Ask about one image, and return the exit status. *out gets the facts, or the reason in
 * its member "unknown", and "refused" if a pull has failed. The caller releases it in any
 * case. */
int cmp_ask_facts(struct cli_session *s,
                  const char *app,
                  const char *image,
                  json_t **out);

#endif
