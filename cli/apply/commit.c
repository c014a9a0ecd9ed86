/* See commit.h. */
#include "cli/apply/commit.h"

#include <libgen.h>
#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "kit/program_call.h"

enum { GIT_LIMIT_MS = 5000 };

static void skip_git_line(void *arg, const char *text, bool is_stderr)
{
    (void)arg;
    (void)text;
    (void)is_stderr;
}

char *cli_commit_find(const struct cli_session *s)
{
    const char *source = NULL;
    for (size_t i = 0; i < s->args.values.count && source == NULL; i++) {
        source =
            s->args.values.v[i].option == CLI_SOURCE ? s->args.values.v[i].text : NULL;
    }
    static const char *const argv[] = {
        "git", "describe", "--always", "--dirty", "--abbrev=64", "--exclude=*", NULL};
    struct stat st;
    mu_auto_free char *path = mu_xstrdup(source != NULL ? source : ".");
    MU_AUTO_BUF(text, 256);
    struct program_call call = {
        .argv = argv,
        .dir = stat(path, &st) == 0 && S_ISDIR(st.st_mode)
                   ? path
                   : dirname(path), /* NOLINT(concurrency-mt-unsafe) */
        .output = &text,
        .line = skip_git_line,
        .limit_ms = GIT_LIMIT_MS};
    if (program_call(&call) != 0 || text.len == 0) {
        return NULL;
    }
    return mu_xstrndup(mu_buf_str(&text), strcspn(mu_buf_str(&text), "\n"));
}
