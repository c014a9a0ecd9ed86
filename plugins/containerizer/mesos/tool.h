/* Runs a program on the host for the plugin: muster-image, skopeo and rm for the store of
 * images, and the plugins of container networks.
 *
 * The program is a child of muster-container (helper/exec.c). When the agent closes the
 * connection or dies, muster-container kills the program and all its descendants. Call
 * these functions on the loop thread only. */
#ifndef NAT_TOOL_H
#define NAT_TOOL_H

#include <stddef.h>

#include "instance.h"

struct nat_tool;

/* Describes a program. nat_tool_start() uses the struct and its strings only during the
 * call. */
struct nat_tool_ask {
    /* The working directory and the home directory of the program, and its directory for
     * temporary files. */
    const char *dir;
    /* Ends with NULL. argv[0] is searched for in the agent's PATH, unless it has a '/'.
     */
    const char *const *argv;
    const struct mu_pairs *env; /* more variables; NULL: none */
    /* The text for the program's stdin. NULL: none. A program with an input is expected
     * to answer on stdout, even if it fails. So the callback gets all of stdout in both
     * cases. But if the program fails and leaves stdout empty, the callback gets the last
     * line of stderr. Without an input, stdout and stderr go to the same file. */
    const char *input;
};

/* The program has ended. After a success, status is 0 and `text` is the program's output
 * (at most the last 64 KiB). After a failure, `text` gives the reason in one line,
 * usually the last line of the output. For a program with an input, `text` can be its
 * stdout instead (see nat_tool_ask.input). */
typedef void (*nat_tool_cb)(void *arg, int status, const char *text);

/* cb runs exactly once, never inside this call. */
struct nat_tool *nat_tool_start(struct nat_instance *n,
                                const struct nat_tool_ask *ask,
                                nat_tool_cb cb,
                                void *arg);
/* Is the program in the agent's PATH? */
bool nat_tool_exists(const struct nat_instance *n, const char *name);
/* End all programs, because the agent stops. Later calls of nat_tool_start() fail at
 * once. */
void nat_tools_stop(struct nat_instance *n);
/* End the program. cb follows soon, even if the program hangs in the kernel. */
void nat_tool_kill(struct nat_tool *t);
/* How many bytes the program has written so far, to files or elsewhere. Returns false if
 * the kernel does not report this number. */
bool nat_tool_written(const struct nat_tool *t, uint64_t *out_bytes);

/* Finds the reason of a failure in the output of skopeo and other programs. Does
 * no I/O. */

/* Copy the last non-empty line of the output to `out`, without the prefix that the
 * program puts before each message. The result is one line of printable text, or "" if
 * the output has no such line. */
void nat_tool_reason(const char *output, char *out, size_t size);

#endif
