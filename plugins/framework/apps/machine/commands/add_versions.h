/* The command that stores older versions of an app, so that users can roll back to these
 * versions. Only the app's list of versions changes. */
#ifndef MU_APPS_MACHINE_COMMANDS_ADD_VERSIONS_H
#define MU_APPS_MACHINE_COMMANDS_ADD_VERSIONS_H

struct outcome;
struct proposal;
struct scheduler;

/* Add the given versions to p, or fill o with the reason why one of them is refused. */
void add_versions(const struct scheduler *s, struct proposal *p, struct outcome *o);

#endif
