/* See version.h. */
#include "process/version.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "system/file.h"
#include "system/programs.h"

const char *version_with_build(void)
{
    static char text[64];
    if (text[0] == '\0') {
        char build[40];
        mu_auto_free char *dir = programs_own_dir();
        mu_auto_free char *path = mu_xasprintf("%s/build-name", dir != NULL ? dir : "");
        (void)file_read_start(path, build, sizeof(build)); /* empty after an error */
        int len = (int)strspn(build, "abcdefghijklmnopqrstuvwxyz0123456789.");
        (void)snprintf(text, sizeof(text), MUSTER_VERSION "%s%.*s", len > 0 ? "+" : "",
                       len, build);
    }
    return text;
}
