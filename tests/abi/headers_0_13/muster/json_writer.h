/* Writes JSON directly into a mu_buf. This is faster than building a tree first.
 *
 * The writer adds commas and escapes strings. Give a key before each member of an object,
 * with mu_jw_key or one of the _kv functions. Objects and arrays may be nested 64 levels
 * deep. Invalid UTF-8 in a string becomes U+FFFD, so the output is always valid JSON.
 * Numbers in thousandths are written exactly: 300 becomes 0.3, and 1000 becomes 1.
 */
#ifndef MU_JSON_WRITER_H
#define MU_JSON_WRITER_H

#include <muster/buf.h>

MU_EXTERN_C_BEGIN

struct mu_jw {
    struct mu_buf *out;
    uint64_t has_member; /* one bit per level: a comma must come before the next value */
    uint32_t depth;
    bool after_key;
};

MU_API void mu_jw_init(struct mu_jw *w, struct mu_buf *out);
MU_API void mu_jw_object_begin(struct mu_jw *w);
MU_API void mu_jw_object_end(struct mu_jw *w);
MU_API void mu_jw_array_begin(struct mu_jw *w);
MU_API void mu_jw_array_end(struct mu_jw *w);
MU_API void mu_jw_key(struct mu_jw *w, const char *key);
MU_API void mu_jw_string(struct mu_jw *w, const char *s); /* NULL becomes null */
MU_API void mu_jw_string_len(struct mu_jw *w, const char *s, size_t len);
MU_API void mu_jw_int(struct mu_jw *w, int64_t v);
MU_API void mu_jw_uint(struct mu_jw *w, uint64_t v);
/* Write a number of thousandths in the shortest exact form: 1, 0.3, 0.125. */
MU_API void mu_jw_milli(struct mu_jw *w, int64_t milli);
/* Write a number of thousandths, always with a decimal point: 1.0, 0.3. */
MU_API void mu_jw_milli_double(struct mu_jw *w, int64_t milli);
/* Write the shortest text that a parser reads as the same number. Infinity and NaN become
 * null. */
MU_API void mu_jw_double(struct mu_jw *w, double v);
MU_API void mu_jw_bool(struct mu_jw *w, bool v);
MU_API void mu_jw_null(struct mu_jw *w);
/* Write one complete JSON value as it is. The writer does not check it. */
MU_API void mu_jw_raw(struct mu_jw *w, const char *json, size_t len);

static inline void mu_jw_kv_string(struct mu_jw *w, const char *key, const char *s)
{
    mu_jw_key(w, key);
    mu_jw_string(w, s);
}
static inline void mu_jw_kv_int(struct mu_jw *w, const char *key, int64_t v)
{
    mu_jw_key(w, key);
    mu_jw_int(w, v);
}
static inline void mu_jw_kv_milli(struct mu_jw *w, const char *key, int64_t milli)
{
    mu_jw_key(w, key);
    mu_jw_milli(w, milli);
}
static inline void mu_jw_kv_bool(struct mu_jw *w, const char *key, bool v)
{
    mu_jw_key(w, key);
    mu_jw_bool(w, v);
}

MU_EXTERN_C_END
#endif
