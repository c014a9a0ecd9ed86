/* Converts text from users' files and requests to UTF-8, and checks it.
 *
 * Editors, spreadsheets and shells save text as UTF-8 with a byte-order mark, or as
 * UTF-16. Before you parse a text that a user has written, pass it through
 * mu_text_decode(). These functions have no side effects, and any thread may call
 * them. */
#ifndef MU_TEXT_H
#define MU_TEXT_H

#include <muster/buf.h>
#include <muster/error.h>

MU_EXTERN_C_BEGIN

/* Append the text to out as UTF-8, without its byte-order mark. data is UTF-8, or UTF-16
 * in either byte order. UTF-16 needs no mark if the text begins with an ASCII character.
 * The result contains no NUL byte. For UTF-16 input, the result is at most 1.5 times as
 * long as the input.
 *
 * Errors: MU_E_INVALID if data is neither UTF-8 nor UTF-16; the error text names the
 * line, the column and the likely cause. -E2BIG if out is full. */
MU_API MU_NODISCARD int
mu_text_decode(const char *data, size_t len, struct mu_buf *out, struct mu_error *err);

/* Compute the line and the column of the character that begins at s[at]. Both are counted
 * from 1. s must be valid UTF-8. */
MU_API void mu_text_place(const char *s, size_t at, size_t *out_line, size_t *out_column);

/* Since 0.9. Return the entry of `names` that a user probably meant with `name`, for "did
 * you mean ...?". Returns NULL if no entry is similar. */
MU_API const char *
mu_text_nearest(const char *name, const char *const *names, size_t count);

/* Since 0.9. */
enum mu_json_limits {
    MU_JSON_OBJECTS_MAX = 512 * 1024, /* objects and lists */
    MU_JSON_VALUES_MAX = 1024 * 1024, /* values of all types */
};

/* Since 0.9. Call this before you parse the JSON of a request into a tree, because a tree
 * can be a hundred times as large as its text. The syntax is not checked. A text that is
 * longer than MU_HTTP_BODY_MAX may have one value for every 8 bytes.
 *
 * Errors: MU_E_LIMIT, with a text such as "more than 524288 objects and lists". */
MU_API MU_NODISCARD int
mu_json_check_size(const char *text, size_t len, struct mu_error *err);

MU_EXTERN_C_END
#endif
