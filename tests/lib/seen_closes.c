/* ThreadSanitizer reports a race if one thread uses a file descriptor and another thread
 * closes the same number without a lock. Numbers of descriptors are reused, so the
 * sanitizer forgets all uses of a number when it sees close() for that number. libuv
 * closes with a raw system call, which the sanitizer cannot see. So a file that later
 * gets the same number in a worker looks like a race.
 *
 * This function takes the place of the C library's syscall() in tests with that
 * sanitizer. It turns libuv's raw system call into a call of close(), which the sanitizer
 * sees. */
#include <dlfcn.h>
#include <stdarg.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* This function also runs in child processes that a raw clone has created. The sanitizer
 * does not know about those processes, so it must not instrument this function. */
__attribute__((no_sanitize("thread"))) long syscall(long number, ...)
{
    static long (*next)(long, ...);
    long args[6];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < 6; i++) {
        args[i] = va_arg(list, long);
    }
    va_end(list);
    if (number == SYS_close) {
        return close((int)args[0]);
    }
    if (next == NULL) {
        /* C has no cast from an object's address to that of a function. */
        void *found = dlsym(RTLD_NEXT, "syscall");
        memcpy(&next, &found, sizeof(next));
    }
    return next(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}
