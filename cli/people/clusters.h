/* The user's logins. The current one is client.json with known-masters
 * (connection/profile.h). Each other one waits as the same two files in clusters/NAME/.
 * Files are only renamed, so an interruption loses no login. */
#ifndef MU_CLI_CLUSTERS_H
#define MU_CLI_CLUSTERS_H

#include <stdbool.h>

struct cli_profile;
struct cli_session;

bool cli_clusters_is_name(const char *name);
/* The name for a login without --as. The caller frees it. */
char *cli_clusters_choose_name(const struct cli_profile *p);

/* Make `p` the current login. Like the commands, this returns the exit status. */
int cli_clusters_store(struct cli_session *s, const struct cli_profile *p);
int cli_use(struct cli_session *s);
int cli_logout(struct cli_session *s);

#endif
