/* See commit.h. */
#include "cli/apply/commit.h"

#include <string.h>
#include <sys/stat.h>

#include "apps/applying/commit_subject.h"
#include "base/alloc.h"
#include "base/utf8.h"
#include "kit/program_call.h"

enum { GIT_LIMIT_MS = 5000, GIT_OUTPUT_MAX = 64 * 1024 };

static void skip_git_line(void *arg, const char *text, bool is_stderr)
{
    (void)arg;
    (void)text;
    (void)is_stderr;
}

/* Return the first line that git prints in the directory of the files, or NULL. */
static char *ask_git_for_line(const struct cli_session *s, const char *const *argv)
{
    const char *source = NULL;
    for (size_t i = 0; i < s->args.values.count && source == NULL; i++) {
        source =
            s->args.values.v[i].option == CLI_SOURCE ? s->args.values.v[i].text : NULL;
    }
    struct stat st;
    mu_auto_free char *path = mu_xstrdup(source != NULL ? source : ".");
    bool is_directory = stat(path, &st) == 0 && S_ISDIR(st.st_mode);
    char *slash = strrchr(path, '/');
    if (!is_directory && slash != NULL) {
        slash[1] = '\0';
    }
    MU_AUTO_BUF(text, GIT_OUTPUT_MAX);
    struct program_call call = {.argv = argv,
                                .dir = is_directory || slash != NULL ? path : ".",
                                .output = &text,
                                .line = skip_git_line,
                                .limit_ms = GIT_LIMIT_MS};
    if (program_call(&call) != 0 || text.len == 0) {
        return NULL;
    }
    return mu_xstrndup(mu_buf_str(&text), strcspn(mu_buf_str(&text), "\r\n"));
}

char *cli_commit_find(const struct cli_session *s)
{
    static const char *const argv[] = {
        "git", "describe", "--always", "--dirty", "--abbrev=64", "--exclude=*", NULL};
    return ask_git_for_line(s, argv);
}

char *cli_commit_subject(const struct cli_session *s)
{
    static const char *const argv[] = {
        "git",         "log", "-1", "--no-show-signature", "--encoding=UTF-8",
        "--format=%s", NULL};
    mu_auto_free char *line = ask_git_for_line(s, argv);
    if (line == NULL) {
        return NULL;
    }
    size_t len = mu_utf8_whole(line, strnlen(line, PLUG_SUBJECT_BYTES_MAX));
    return len > 0 && mu_utf8_is_valid(line, len) ? mu_xstrndup(line, len) : NULL;
}
