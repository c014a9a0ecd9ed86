/* The version of this process with the name of its build, as the package has it:
 * "0.3.0+git1234.1e73e57a". The name is in a file beside the daemon, so that a new commit
 * changes no program. Without that file, there is no "+". Main thread. */
#ifndef MU_PROCESS_VERSION_H
#define MU_PROCESS_VERSION_H

/* The first call reads the file. Make it early, because an upgrade replaces the file. */
const char *version_with_build(void);

#endif
