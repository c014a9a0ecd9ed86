/* The commands that show the state of the cluster, kill tasks and cancel deployments.
 * Each returns the exit status. */
#ifndef MU_CLI_CLUSTER_H
#define MU_CLI_CLUSTER_H

struct cli_session;

int cli_status(struct cli_session *s);
int cli_node_list(struct cli_session *s);
int cli_node_show(struct cli_session *s);
int cli_task_list(struct cli_session *s);
int cli_task_kill(struct cli_session *s);
int cli_deployment_list(struct cli_session *s);
int cli_deployment_promote(struct cli_session *s);
int cli_deployment_cancel(struct cli_session *s);

#endif
