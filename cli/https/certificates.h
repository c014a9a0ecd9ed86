/* `muster https ...` and `muster certificate ...`. Commands return the exit status. */
#ifndef MU_CLI_CERTIFICATES_H
#define MU_CLI_CERTIFICATES_H

#include <jansson.h>

struct cli_session;

/* Every command but `certificate list`. */
int cli_https_change(struct cli_session *s);
int cli_certificate_list(struct cli_session *s);
/* After a release: wait a while for the certificates of these apps, and say why one is
 * missing. The release has succeeded in any case. */
void cli_certificates_report(struct cli_session *s, const json_t *apps);

#endif
