/* The records in the store. docs/design/stored-data.md describes them. No I/O. */
#ifndef CERTIFICATES_CODEC_H
#define CERTIFICATES_CODEC_H

#include "book.h"

#define CRT_SETTINGS_KEY "_settings" /* every other key is a host name */

/* The caller frees the text. NULL: delete the record. */
char *crt_name_encode(const struct crt_name *n);
bool crt_name_decode(struct crt_book *b, const char *name, const char *text);
/* A text of NULL gives the settings of a new cluster. Returns NULL for bad text. */
json_t *crt_settings_decode(const char *text);

#endif
