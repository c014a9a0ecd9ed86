/* Limits the size of a container's stdout and stderr.
 *
 * The command writes to the files itself. From time to time the supervisor turns the
 * oldest part of a file into a hole, which frees its disk space. So no output is copied,
 * no new output is lost, no additional process is needed, and offsets stay valid for
 * programs that follow the file. Between two checks, a file can exceed its limit by as
 * much as the command can write in that time. */
#ifndef NAT_HELPER_OUTPUTS_H
#define NAT_HELPER_OUTPUTS_H

#include <stdint.h>
#include <sys/types.h>

enum { NAT_OUTPUTS = 2 };

struct nat_outputs {
    uint64_t max; /* bytes per file; 0: no limit */
    struct {
        int fd; /* writable, without O_APPEND; -1: none */
        /* `cut` is where the hole ends. `seen` is the file's size at the last check. */
        off_t cut, seen;
    } v[NAT_OUTPUTS];
};

void nat_outputs_init(struct nat_outputs *o, uint64_t max);
/* Take over the descriptors. An element of fds is -1 if that descriptor is missing. */
void nat_outputs_take(struct nat_outputs *o, const int fds[NAT_OUTPUTS]);
/* Remove the oldest output from files that exceed the limit. Returns the milliseconds
 * until the next check, or -1 for never. */
int nat_outputs_check(struct nat_outputs *o);

#endif
