/* The option --containerizers of `muster setup`, `muster init` and the joins. It chooses
 * the container runtime of a new host. It never switches a host whose agent has run,
 * because a switch needs a drain. */
#ifndef MU_CLI_HOST_RUNTIME_H
#define MU_CLI_HOST_RUNTIME_H

#include <stdbool.h>

#include <muster/error.h>

struct cli_local;
struct cli_session;

/* Prints an error if the option has an unknown value. */
bool cli_runtime_is_valid(struct cli_session *s);
bool cli_runtime_wants_native(const struct cli_session *s);
/* Check that this host can get the runtime. It reports with cli_local_lack(). */
void cli_runtime_check(struct cli_local *h);
/* Write the agent's flag, if the option changes it. */
MU_NODISCARD int cli_runtime_adopt(const struct cli_local *h, struct mu_error *err);

#endif
