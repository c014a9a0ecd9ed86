/* Reads names and numbers as people type them: with blanks at the ends, and with a comma
 * as the decimal point. Pure functions. */
#ifndef MRT_JSON_WORDS_H
#define MRT_JSON_WORDS_H

#include <muster/error.h>

/* Return the start of the text after its leading blanks. *out_len is its length without
 * the blanks at the end. A no-break space is treated as a blank, because text copied from
 * web pages contains it. */
const char *mrt_word(const char *text, size_t *out_len);
/* Remove the blanks at both ends, in place. */
void mrt_word_trim(char *text);
/* Convert "0.5", " 2 " or "0,5" to thousandths. Returns MU_E_INVALID if the text is not a
 * number or is ambiguous, such as "1,500". err contains the reason. */
int mrt_word_milli(const char *text, int64_t *out_milli, struct mu_error *err);

#endif
