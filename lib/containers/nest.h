/* Where the nested containers of a custom executor have their sandboxes.
 *
 * The executor can replace everything in its sandbox `runs/ID` by links, so root must not
 * create or mount a sandbox there. The sandboxes are in the "nest" instead, which belongs
 * to the agent: `nest/ID/tasks/NESTED_ID`. The executor's sandbox has links to them. */
#ifndef PLUG_NEST_H
#define PLUG_NEST_H

#include <stdbool.h>
#include <string.h>

/* The first len bytes of `path` name an executor's sandbox: turn them into the name of
 * its nest. If to_nest is false, do the opposite. Returns false if they name something
 * else.
 */
static inline bool plug_nest_swap(char *path, size_t len, bool to_nest)
{
    const size_t n = strlen("/runs/");
    while (len > 0 && path[len - 1] != '/') {
        len--;
    }
    if (len < n || memcmp(path + len - n, to_nest ? "/runs/" : "/nest/", n) != 0) {
        return false;
    }
    memcpy(path + len - n, to_nest ? "/nest/" : "/runs/", n);
    return true;
}

#endif
