/* Tells a plugin whether a master that could take over is older than a feature. This is
 * the rule of the app scheduler's version_check.h. Loop thread. */
#ifndef PLUG_OLDER_MASTERS_H
#define PLUG_OLDER_MASTERS_H

#include <string.h>

#include <muster/kind/api.h>
#include <muster/kind/election.h>

struct plug_age_search {
    const char *since;
    bool has_older;
};

static inline void plug_note_master_age(void *arg, const void *row)
{
    struct plug_age_search *s = arg;
    const struct mu_member_row *listed = row;
    const char *version = listed->member->version;
    s->has_older |= listed->state != MU_MEMBER_AWAY && version != NULL &&
                    version[0] != '\0' && strverscmp(version, s->since) < 0;
}

static inline bool plug_has_older_master(const struct mu_core *core, const char *since)
{
    struct plug_age_search s = {since, false};
    return core->query(core, MU_Q_MASTERS, NULL, plug_note_master_age, &s) < 0 ||
           s.has_older;
}

#endif
