/* The report that the process prints when it dies of a bug: a failed assert or a fatal
 * signal.
 *
 * The report names the version, the signal, the loaded plugins and a backtrace. Then the
 * signal has its normal effect, such as a core dump.
 */
#ifndef MU_SYSTEM_CRASH_H
#define MU_SYSTEM_CRASH_H

/* Call this once at start-up. Reports go to fd. Under a sanitizer, only failed asserts
 * are reported here, because the sanitizer's own reports of signals are better. */
void crash_install(int fd);
/* Set the names of the loaded plugins, for the report. The text is copied and cut at 4
 * KiB. */
void crash_set_plugins(const char *text);

#endif
