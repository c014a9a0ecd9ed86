/* Finds the first syntax error in a JSON text, and describes its likely cause to the
 * author of the text.
 *
 * The function is called only after jansson has refused the text. jansson's own message
 * names a token, but does not recognise a typographic quotation mark or an extra comma.
 * Pure function. */
#ifndef MRT_JSON_FAULT_H
#define MRT_JSON_FAULT_H

#include <muster/error.h>

/* Returns MU_E_INVALID and a message such as "line 3, column 5: cause". Returns 0 if it
 * finds no error in the text. text is UTF-8. */
int mrt_json_fault(const char *text, size_t len, struct mu_error *err);
/* The same with only the cause in err. out_at gets the offset of the error. */
int mrt_json_fault_at(const char *text, size_t len, size_t *out_at, struct mu_error *err);

#endif
