/* Writes a member of a JSON object with one call, for the kinds of values that have no
 * _kv function in <muster/json_writer.h>. */
#ifndef PLUG_JSON_MEMBERS_H
#define PLUG_JSON_MEMBERS_H

#include <muster/json_writer.h>

/* Begin an object. The caller ends it with mu_jw_object_end(). */
static inline void plug_kv_object(struct mu_jw *w, const char *key)
{
    mu_jw_key(w, key);
    mu_jw_object_begin(w);
}

/* Begin an array. The caller ends it with mu_jw_array_end(). */
static inline void plug_kv_array(struct mu_jw *w, const char *key)
{
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
}

static inline void plug_kv_uint(struct mu_jw *w, const char *key, uint64_t value)
{
    mu_jw_key(w, key);
    mu_jw_uint(w, value);
}

/* Leave the member out if text is NULL. */
static inline void plug_kv_optional(struct mu_jw *w, const char *key, const char *text)
{
    if (text != NULL) {
        mu_jw_kv_string(w, key, text);
    }
}

/* Leave the member out if text is NULL or empty. */
static inline void plug_kv_nonempty(struct mu_jw *w, const char *key, const char *text)
{
    plug_kv_optional(w, key, text != NULL && text[0] != '\0' ? text : NULL);
}

#endif
