/* The book as JSON: in the store, and for people. These functions are pure. */
#ifndef ALERTS_CODEC_H
#define ALERTS_CODEC_H

#include "kit/codec_routes.h"
#include "kit/records.h"
#include "machine/book.h"

/* Backups have the settings, but not the state, so that a restore repeats no alert. */
#define AL_SETTINGS_KEY "settings"
#define AL_STATE_KEY "~state"
extern const struct plug_record_kind al_kinds[];

/* The caller frees both texts. */
void al_book_encode(const struct al_book *b, char **out_settings, char **out_state);
/* Fill an empty book that has its times. A text is NULL if it was never stored. Returns
 * false if one is damaged. */
bool al_book_decode(struct al_book *b, const char *settings, const char *state);

json_t *al_time_json(int64_t wall_ms); /* NULL for 0 */
json_t *al_item_json(const struct al_item *a);

#endif
