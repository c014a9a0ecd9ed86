/* The stored form of the fields that books and release records share. A field is left out
 * if it is NULL, 0, false or an empty map. The decoders accept NULL, and append to `out`.
 * The functions are pure. */
#ifndef PRJ_CODEC_FIELDS_H
#define PRJ_CODEC_FIELDS_H

#include "book.h"
#include "kit/codec_routes.h"
#include "kit/shapes.h"

void prj_put_text(json_t *o, struct plug_text_key field, const char *text);
void prj_put_number(json_t *o, struct plug_number_key field, int64_t number);
void prj_put_flag(json_t *o, struct plug_flag_key field, bool is_set);
char *prj_take_text(const json_t *o, struct plug_text_key field);
/* A word of a newer version is read as the first one. */
unsigned
prj_take_word(const json_t *o, struct plug_text_key field, const char *const *names);

json_t *prj_map_encode(const struct mu_pairs *pairs);
void prj_map_decode(json_t *o, struct mu_pairs *out);
json_t *prj_list_encode(const struct mu_strings *texts);
void prj_list_decode(const json_t *list, struct mu_strings *out);
json_t *prj_secret_changes_encode(const struct prj_secret_changes *all);
void prj_secret_changes_decode(const json_t *list, struct prj_secret_changes *out);

#endif
