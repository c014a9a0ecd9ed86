/* Moves instances between the cluster of the session and another one. The move polls both
 * clusters, and carries out the steps that step.h chooses from their current state. So it
 * does not matter if a request or its answer is lost, or if a master dies. Each function
 * prints its errors, and returns the exit status. */
#ifndef MU_CLI_MOVE_MOVE_H
#define MU_CLI_MOVE_MOVE_H

struct cli_choice;
struct cli_other_cluster;
struct cli_session;

/* Fail if `other` is the session's own cluster under a second address. A move would scale
 * that cluster's apps to 0. */
int cli_move_check_clusters(struct cli_session *s, struct cli_other_cluster *other);

/* Move the chosen apps, which must exist in both clusters. */
int cli_move_run(struct cli_session *s,
                 struct cli_other_cluster *other,
                 const struct cli_choice *choice);

#endif
