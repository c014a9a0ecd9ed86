/* See checkout.h. */
#include "cli/checkout.h"

#include <string.h>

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

bool cli_checkout_tracks(const char *path)
{
    mu_auto_free char *real = realpath(path, NULL);
    if (real == NULL) {
        return false;
    }
    const char *name = strrchr(real, '/') + 1;
    mu_auto_free char *directory = mu_xstrndup(real, (size_t)(name - real));
    mu_auto_free char *listed =
        cli_checkout_ask(directory, CLI_GIT("ls-files", "--", name));
    return listed != NULL;
}
