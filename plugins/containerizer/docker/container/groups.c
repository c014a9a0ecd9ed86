#include "groups.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "containers/cgroup_usage.h"
#include "signals/pid_signal.h"

enum { GROUP_PATH_MAX = 1024, GROUPS_TEXT_MAX = 4096 };

/* Return true if a list of controllers, such as "cpu,cpuacct", contains the
 * controller. */
static bool has_controller(const char *list, size_t len, const char *controller)
{
    size_t wanted = strlen(controller);
    for (size_t at = 0; at <= len;) {
        size_t part = 0;
        while (at + part < len && list[at + part] != ',') {
            part++;
        }
        if (part == wanted && memcmp(list + at, controller, wanted) == 0) {
            return true;
        }
        at += part + 1;
    }
    return false;
}

/* If the agent runs in a container itself, it may see only the lower part of the path. So
 * remove leading components of the path until the directory exists. The component with
 * the container's id must stay, because a shorter path would be another group. */
static bool find_below(const char *root,
                       const char *controller,
                       const char *path,
                       const char *engine_id,
                       char *out,
                       size_t size)
{
    while (path != NULL && strstr(path, engine_id) != NULL) {
        int len = snprintf(out, size, "%s/%s%s", root, controller, path);
        if (len > 0 && (size_t)len < size && access(out, F_OK) == 0) {
            return true;
        }
        path = strchr(path + 1, '/');
    }
    return false;
}

bool dkr_groups_find(const char *root,
                     const char *text,
                     const char *controller,
                     const char *engine_id,
                     char *out,
                     size_t size)
{
    char path[GROUP_PATH_MAX];
    /* Each line is "NUMBER:CONTROLLERS:PATH". */
    for (const char *line = text; *line != '\0';) {
        size_t len = strcspn(line, "\n");
        const char *list = memchr(line, ':', len);
        const char *end =
            list != NULL ? memchr(list + 1, ':', len - (size_t)(list + 1 - line)) : NULL;
        if (end != NULL &&
            has_controller(list + 1, (size_t)(end - list - 1), controller)) {
            int n = snprintf(path, sizeof(path), "%.*s", (int)(line + len - end - 1),
                             end + 1);
            return n > 0 && (size_t)n < sizeof(path) &&
                   find_below(root, controller, path, engine_id, out, size);
        }
        line += len + (line[len] == '\n');
    }
    return false;
}

int dkr_groups_usage(const char *root,
                     int64_t pid,
                     const char *engine_id,
                     struct mu_container_usage *out)
{
    char text[GROUPS_TEXT_MAX];
    char cpu[GROUP_PATH_MAX];
    char memory[GROUP_PATH_MAX];
    struct mu_container_usage usage = {.struct_size = sizeof(usage)};
    bool is_read = false;

    /* The engine reports pid 0 if the pid is not known. Without an id, every path would
     * match. */
    if (pid <= 0 || engine_id[0] == '\0' ||
        dkr_proc_read(pid, "cgroup", text, sizeof(text)) <= 0) {
        return -ESRCH;
    }
    /* Hosts with both cgroup versions have the controllers in v1. */
    if (dkr_groups_find(root, text, "cpuacct", engine_id, cpu, sizeof(cpu)) &&
        dkr_groups_find(root, text, "memory", engine_id, memory, sizeof(memory))) {
        is_read = plug_cgroup_usage_v1(cpu, memory, &usage);
    } else if (dkr_groups_find(root, text, "", engine_id, cpu, sizeof(cpu))) {
        is_read = plug_cgroup_usage_v2(cpu, &usage);
    }
    if (!is_read) {
        return -ESRCH;
    }
    *out = usage;
    return 0;
}
