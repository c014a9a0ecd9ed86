/* See tools.h. */
#include "host/tools.h"

#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "kit/alloc.h"
#include "kit/program_call.h"

enum { TOOL_WORDS_MAX = 16, TOOL_LIMIT_MS = 5000 };

static bool is_program(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0;
}

char *flo_tool_find(const char *name)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment */
    const char *own = getenv("PATH");
    mu_auto_free char *dirs = plug_format("%s:" FLO_SYSTEM_PATH, own != NULL ? own : "");
    for (char *rest = dirs, *dir; (dir = strsep(&rest, ":")) != NULL;) {
        mu_auto_free char *path = plug_format("%s/%s", dir, name);
        if (dir[0] == '/' && is_program(path)) {
            return mu_steal(&path);
        }
    }
    return NULL;
}

bool flo_tool_run(const char *const *words, struct mu_buf *out)
{
    mu_auto_free char *path = flo_tool_find(words[0]);
    const char *argv[TOOL_WORDS_MAX + 1] = {path};
    for (size_t i = 1; words[i] != NULL; i++) {
        MU_PRE(i < TOOL_WORDS_MAX);
        argv[i] = words[i];
    }
    struct program_call call = {.argv = argv, .output = out, .limit_ms = TOOL_LIMIT_MS};
    return path != NULL && program_call(&call) == 0;
}

bool flo_check_tools(char out_why[FLO_PHRASE_BYTES])
{
    static const struct {
        const char *name, *package;
    } tools[] = {{"keepalived", "keepalived"}, {"ip", "iproute2"}};
    for (size_t i = 0; i < PLUG_COUNT_OF(tools); i++) {
        mu_auto_free char *path = flo_tool_find(tools[i].name);
        if (path == NULL) {
            flo_print(out_why, FLO_PHRASE_BYTES,
                      "%s is not installed. Run there: apt install %s", tools[i].name,
                      tools[i].package);
            return false;
        }
    }
    if (geteuid() != 0) {
        flo_print(out_why, FLO_PHRASE_BYTES,
                  "only root can take an address. Run the agent as root");
        return false;
    }
    return true;
}

/* Cut the path down to its last part that another user than root could replace. Returns
 * false if there is none. */
static bool find_open_part(char *path)
{
    for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0') {
        struct stat st;
        if (stat(path, &st) < 0 || st.st_uid != 0) {
            return true;
        }
        bool is_sticky = S_ISDIR(st.st_mode) && (st.st_mode & S_ISVTX) != 0;
        mode_t others = st.st_gid == 0 ? S_IWOTH : S_IWOTH | S_IWGRP;
        if (!is_sticky && (st.st_mode & others) != 0) {
            return true;
        }
    }
    return false;
}

bool flo_check_program(const char *path, char out_why[FLO_PHRASE_BYTES])
{
    mu_auto_free char *given = plug_strdup(path);
    mu_auto_free char *real = realpath(path, NULL);
    if (real == NULL || !is_program(real)) {
        flo_print(
            out_why, FLO_PHRASE_BYTES,
            "the provider's script %s is missing, or not executable. Install it there",
            path);
        return false;
    }
    const char *part = find_open_part(given) ? given : find_open_part(real) ? real : NULL;
    if (part != NULL) {
        flo_print(out_why, FLO_PHRASE_BYTES,
                  "the provider's script runs as root, but others may change %s. Use "
                  "'chown root' and 'chmod go-w'",
                  part);
    }
    return part == NULL;
}
