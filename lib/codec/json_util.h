/* Reads JSON objects member by member. The reader remembers the first error, so a decoder
 * reads all members and checks for an error once at the end.
 *
 * The mu_jr_* functions return 0, false or NULL if the member is absent or null. A member
 * of the wrong type sets the reader's status, and the error text names the member.
 * Unknown members are ignored, so that peers of different versions can talk. Returned
 * strings belong to the parsed tree (json_tree.h), unless the function's comment says
 * otherwise. */
#ifndef MU_CODEC_JSON_UTIL_H
#define MU_CODEC_JSON_UTIL_H

#include <jansson.h>

#include <muster/error.h>
#include <muster/json_writer.h>
#include <muster/task.h>

#include "codec/json_tree.h"

struct mu_jr {
    int status; /* 0 or the first error's code */
    struct mu_error *err;
};

/* Write a readable error text that explains why and where the library jansson refused a
 * JSON text. Returns MU_E_INVALID. */
int mu_jr_explain(const json_error_t *where, struct mu_error *err);
/* Parse a JSON object of at most max bytes. Duplicate members are an error. The caller
 * owns the result. On an error the result is NULL, and the reader's status is set. */
struct mu_jv *mu_jr_load(struct mu_jr *r, const void *data, size_t len, size_t max);
/* Report an error in this member, unless the reader has an earlier error. */
void mu_jr_fail(struct mu_jr *r, const char *member, const char *what);
const char *mu_jr_string(struct mu_jr *r, const struct mu_jv *o, const char *key);
/* The caller frees the result. */
char *mu_jr_strdup(struct mu_jr *r, const struct mu_jv *o, const char *key);
int64_t mu_jr_int(struct mu_jr *r, const struct mu_jv *o, const char *key);
uint64_t
mu_jr_uint(struct mu_jr *r, const struct mu_jv *o, const char *key, uint64_t max);
bool mu_jr_bool(struct mu_jr *r, const struct mu_jv *o, const char *key);
const struct mu_jv *mu_jr_array(struct mu_jr *r, const struct mu_jv *o, const char *key);
/* Like mu_jr_array(), but each element must be an object. Use it if the elements become
 * structs, because link_server.c limits the memory of a message by counting objects. */
const struct mu_jv *
mu_jr_objects(struct mu_jr *r, const struct mu_jv *o, const char *key);
const struct mu_jv *mu_jr_object(struct mu_jr *r, const struct mu_jv *o, const char *key);
/* Copy a string to out. A string that does not fit into size bytes is an error. */
void mu_jr_text(
    struct mu_jr *r, const struct mu_jv *o, const char *key, char *out, size_t size);
#define MU_JR_ID(r, o, key, id_ptr)                                                      \
    mu_jr_text((r), (o), (key), (id_ptr)->s, sizeof((id_ptr)->s))

/* Write a member, unless s is NULL or empty. */
void mu_jw_opt_string(struct mu_jw *w, const char *key, const char *s);
/* Write a member, unless s is NULL. */
void mu_jw_opt_text(struct mu_jw *w, const char *key, const char *s);
/* Write a member, unless v is 0 or false. */
void mu_jw_opt_uint(struct mu_jw *w, const char *key, uint64_t v);
void mu_jw_opt_int(struct mu_jw *w, const char *key, int64_t v);
void mu_jw_opt_true(struct mu_jw *w, const char *key, bool v);

/* Values that occur in messages, in the journal and in the registry. Pairs are written as
 * [[key,value],...] and strings as [string,...]. A resource is [name,role,value]. The
 * value is a number in thousandths, a list of ranges [[begin,end],...], or a set
 * [item,...]. */
void mu_pairs_encode(struct mu_jw *w, const struct mu_pairs *p);
void mu_pairs_decode(struct mu_jr *r,
                     const struct mu_jv *o,
                     const char *key,
                     struct mu_pairs *out);
/* Decode pairs into memory that the caller provides. mu_pairs_packed_size() checks the
 * pairs and returns the number of bytes needed. If r has no error after that, call
 * mu_pairs_decode_packed() with a buffer `room` of this size. `out` then points into
 * `room`, so do not change or release `out`. */
size_t mu_pairs_packed_size(struct mu_jr *r, const struct mu_jv *o, const char *key);
void mu_pairs_decode_packed(const struct mu_jv *o,
                            const char *key,
                            void *room,
                            struct mu_pairs *out);
void mu_strings_encode(struct mu_jw *w, const struct mu_strings *s);
void mu_strings_decode(struct mu_jr *r,
                       const struct mu_jv *o,
                       const char *key,
                       struct mu_strings *out);
void mu_uris_encode(struct mu_jw *w, const struct mu_uris *u);
void mu_uris_decode(struct mu_jr *r,
                    const struct mu_jv *o,
                    const char *key,
                    struct mu_uris *out);
void mu_volumes_encode(struct mu_jw *w, const struct mu_volumes *v);
void mu_volumes_decode(struct mu_jr *r,
                       const struct mu_jv *o,
                       const char *key,
                       struct mu_volumes *out);
void mu_resources_encode(struct mu_jw *w, const struct mu_resources *res);
void mu_resources_decode(struct mu_jr *r,
                         const struct mu_jv *o,
                         const char *key,
                         struct mu_resources *out);

#endif
