/* The one rule about versions: masters, agents and CLIs work together if their minor
 * versions are at most one apart. Stored data is exempt, and so are the peers and clients
 * of Mesos and Marathon. The package applies the same rule in scripts/debian/preinst.
 * The functions are pure, so any thread may call them. */
#ifndef PLUG_VERSIONS_H
#define PLUG_VERSIONS_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

enum { PLUG_VERSION_REFUSAL_MAX = 512 };

struct plug_version {
    unsigned major, minor;
};

/* Read a number and the dot behind it. Returns the rest of the text, or NULL. */
static inline const char *plug_version_part(const char *text, unsigned *out)
{
    size_t len = text != NULL ? strspn(text, "0123456789") : 0;
    if (len == 0 || len > 4 || text[len] != '.') {
        return NULL;
    }
    *out = 0;
    for (size_t i = 0; i < len; i++) {
        *out = 10 * *out + (unsigned)(text[i] - '0');
    }
    return text + len + 1;
}

/* Accepts "0.7.0", and "0.7.0+git1234.1e73e57a". text may be NULL. */
static inline bool plug_version_parse(const char *text, struct plug_version *out)
{
    return plug_version_part(plug_version_part(text, &out->major), &out->minor) != NULL;
}

/* Return true if the rule refuses this pair, and write the reason. The names say who has
 * each version, such as "the agent". Another major version is one of Mesos or Marathon,
 * and is not judged. Neither is a missing or malformed version. */
static inline bool plug_versions_refuse(const char *a_name,
                                        const char *a,
                                        const char *b_name,
                                        const char *b,
                                        char out_reason[PLUG_VERSION_REFUSAL_MAX])
{
    struct plug_version va, vb;
    if (!plug_version_parse(a, &va) || !plug_version_parse(b, &vb) ||
        va.major != vb.major || (va.minor <= vb.minor + 1 && vb.minor <= va.minor + 1)) {
        return false;
    }
    bool is_a_older = va.minor < vb.minor;
    (void)snprintf(out_reason, PLUG_VERSION_REFUSAL_MAX,
                   "%.100s has version %u.%u and %.100s has %u.%u, but only neighbouring "
                   "minor versions work together. Upgrade %.100s to %u.%u.0 first",
                   a_name, va.major, va.minor, b_name, vb.major, vb.minor,
                   is_a_older ? a_name : b_name, va.major,
                   (is_a_older ? vb.minor : va.minor) - 1);
    return true;
}

#endif
