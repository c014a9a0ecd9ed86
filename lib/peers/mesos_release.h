/* What masters and agents say about themselves in Mesos' APIs and in the election.
 *
 * Clients choose their behaviour by the version of Mesos, and some refuse to work with an
 * old one. So `version` always names the release of Mesos whose APIs Muster has. Muster's
 * own version stands beside it, in `muster_version`. Inside Muster, for example in struct
 * mu_member and in the rows of agents, a version is always Muster's own. It may end with
 * "+" and the name of the build, which answers show in a member of its own. */
#ifndef PLUG_MESOS_RELEASE_H
#define PLUG_MESOS_RELEASE_H

#include <stddef.h>
#include <string.h>

#define PLUG_MESOS_VERSION "1.11.0"

/* The length of one of Muster's own versions without its build. */
static inline size_t plug_release_len(const char *version)
{
    return strcspn(version, "+");
}

/* Return the name of the master's capability i (MasterInfo.Capability.Type). Returns NULL
 * after the last one. */
static inline const char *plug_master_capability(size_t i)
{
    static const char *const names[] = {"AGENT_UPDATE", "AGENT_DRAINING", "QUOTA_V2"};
    return i < sizeof(names) / sizeof(names[0]) ? names[i] : NULL;
}

#endif
