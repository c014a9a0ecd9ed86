/* Finds the reason of a failure in the output of skopeo, umoci and other programs. Does
 * no I/O. */
#ifndef NAT_TOOL_TEXT_H
#define NAT_TOOL_TEXT_H

#include <stddef.h>

/* Copy the last non-empty line of the output to `out`, without the prefix that the
 * program puts before each message. The result is one line of printable text, or "" if
 * the output has no such line. */
void nat_tool_reason(const char *output, char *out, size_t size);

#endif
