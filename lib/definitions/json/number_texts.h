/* Puts quotation marks around numbers in places where a definition needs strings, such as
 * the values of `env` and `labels`.
 *
 * jansson turns a number into a double or a 64-bit integer. So 1.10 would become 1.1, and
 * a long serial number would be an error. In quotation marks, such numbers keep every
 * character. Pure functions. */
#ifndef MRT_JSON_NUMBER_TEXTS_H
#define MRT_JSON_NUMBER_TEXTS_H

#include <muster/buf.h>

/* Append the JSON text to out, with these numbers quoted. out must have space for 3 * len
 * bytes. Invalid JSON stays invalid. */
void mrt_json_quote_numbers(const char *json, size_t len, struct mu_buf *out);
/* Return true if all values inside a member of this name are strings. */
bool mrt_json_is_text_member(const char *name, size_t len);
/* Return true if the whole text is a valid JSON number. */
bool mrt_json_is_number(const char *s, size_t len);

#endif
