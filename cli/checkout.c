/* See checkout.h. */
#include "cli/checkout.h"

#include "base/alloc.h"
#include "kit/program_call.h"

enum { CHECKOUT_OUTPUT_MAX = 64 * 1024, CHECKOUT_LIMIT_MS = 30 * 1000 };

static void drop_git_message(void *arg, const char *text, bool is_stderr)
{
    (void)arg, (void)text, (void)is_stderr;
}

char *cli_checkout_ask(const char *directory, const char *const *argv)
{
    MU_AUTO_BUF(output, CHECKOUT_OUTPUT_MAX);
    struct program_call call = {.argv = argv,
                                .dir = directory,
                                .output = &output,
                                .line = drop_git_message,
                                .limit_ms = CHECKOUT_LIMIT_MS};
    if (program_call(&call) != 0 || output.len == 0 || !mu_buf_ok(&output)) {
        return NULL;
    }
    const char *text = mu_buf_str(&output);
    return mu_xstrndup(text, output.len - (text[output.len - 1] == '\n'));
}
