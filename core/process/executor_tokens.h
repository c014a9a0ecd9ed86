/* The tokens with which custom executors sign in at their agent. A token is valid only
 * for the executor that it was issued to. The agent keeps the signing key in a file, so
 * that the tokens stay valid when the agent restarts. Loop thread. */
#ifndef MU_PROCESS_EXECUTOR_TOKENS_H
#define MU_PROCESS_EXECUTOR_TOKENS_H

#include <muster/host.h>
#include <muster/locked/agent.h>

struct access_gate;
struct token_maker;

/* Read the key from <work_dir>/meta/executor_key, or create it. With is_required, an
 * executor without a token is refused. A wrong token is always refused.
 * If gate is not NULL, it receives the key, so that executors can also use their tokens
 * for the operator API. */
MU_NODISCARD int executor_tokens_open(const struct mu_host *host,
                                      const char *work_dir,
                                      bool is_required,
                                      struct access_gate *gate,
                                      struct token_maker **out,
                                      struct mu_error *err);
struct executor_tokens executor_tokens_functions(struct token_maker *m);
/* Return whether this value of the header Authorization has an executor's token, and if
 * so append its principal. m and authorization may be NULL. */
bool executor_tokens_identify(struct token_maker *m,
                              const char *authorization,
                              struct mu_buf *out_principal);
void executor_tokens_close(struct token_maker *m); /* NULL is accepted */

#endif
