/* Functions that the sanitizers call. Only the programs of a build with ASan have them.
 *
 * Muster's programs start each other with empty environments, as other users, and with
 * output that nobody reads. So the settings are compiled in, and each report is also
 * appended to one file, which exists only under tests/runner/without-reports. */
#include <fcntl.h>
#include <stddef.h>
#include <sys/syscall.h>
#include <unistd.h>

#define REPORTS "/var/cache/muster-sanitizers/reports"

/* NOLINTBEGIN: the sanitizers choose these names */
const char *__asan_default_options(void);
const char *__ubsan_default_options(void);
const char *__lsan_default_suppressions(void);
void __sanitizer_on_print(const char *text);

const char *__asan_default_options(void)
{
    /* The last option keeps malloc() from reading the clock, which would deadlock under
     * libfaketime. */
    return "print_suppressions=0:quarantine_size_mb=64:"
           "allocator_release_to_os_interval_ms=-1";
}

const char *__ubsan_default_options(void)
{
    return "halt_on_error=1:print_stacktrace=1";
}

/* tests/lib/test_host.c has the same function, and gives the reason. */
__attribute__((weak)) const char *__lsan_default_suppressions(void)
{
    return "leak:libzookeeper_mt.so\n";
}

/* The sanitizer holds its locks, so this must call no function that it intercepts. */
__attribute__((no_sanitize("address", "undefined"))) void
__sanitizer_on_print(const char *text)
{
    long fd = syscall(SYS_openat, AT_FDCWD, REPORTS, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd < 0) {
        return;
    }
    const volatile char *end = text; /* volatile, or the compiler would call strlen() */
    while (*end != '\0') {
        end++;
    }
    (void)syscall(SYS_write, fd, text, (size_t)(end - text)); /* stderr has it too */
    (void)syscall(SYS_close, fd);
}
/* NOLINTEND */
