/* `muster quota`: limits the resources that a team's top-level group can reserve. */
#ifndef MU_CLI_PEOPLE_QUOTAS_H
#define MU_CLI_PEOPLE_QUOTAS_H

struct cli_session;

int cli_quota_set(struct cli_session *s);
int cli_quota_list(struct cli_session *s);
int cli_quota_remove(struct cli_session *s);

#endif
