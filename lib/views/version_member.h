/* Writes a version of Muster as members of a JSON object. */
#ifndef PLUG_VERSION_MEMBER_H
#define PLUG_VERSION_MEMBER_H

#include "kit/json_members.h"
#include "peers/mesos_release.h"

/* Write one of Muster's own versions, and its build if it has one. text may be NULL. */
static inline void
plug_kv_version(struct mu_jw *w, const char *key, const char *build_key, const char *text)
{
    if (text != NULL) {
        size_t len = plug_release_len(text);
        mu_jw_key(w, key);
        mu_jw_string_len(w, text, len);
        plug_kv_optional(w, build_key, text[len] != '\0' ? text + len + 1 : NULL);
    }
}

#endif
