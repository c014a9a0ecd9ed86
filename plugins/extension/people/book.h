/* The records of users and tokens, as plugins/extension/people/README.md lists them.
 *
 * The book holds only what the store has confirmed. A *change* is a JSON object with the
 * store's keys, in which null deletes a record. No I/O: the time comes from the caller.
 */
#ifndef PEOPLE_BOOK_H
#define PEOPLE_BOOK_H

#include "kit/codec_routes.h"
#include "kit/records.h"
#include "roles.h"

enum { PPL_FORMAT = 1, PPL_ID_DIGITS = 8, PPL_NAME_MAX = 63 };
#define PPL_DAY_MS (24 * INT64_C(3600000))

/* No backup has the last two. */
enum ppl_shelf { PPL_USERS, PPL_TOKENS, PPL_HEAD, PPL_WITNESS, PPL_GONE, PPL_SHELVES };

/* Code that takes either a user or a token reads their common fields as a user's. */
#define INVITATION_FIELDS(F) F(TEXT_ID, hash) F(TEXT, era) F(NUMBER, expires)
PLUG_SHAPE(INVITATION, INVITATION_FIELDS);
#define USER_FIELDS(F)                                                                   \
    F(TEXT_ID, id)                                                                       \
    F(NUMBER, created)                                                                   \
    F(TEXT, name)                                                                        \
    F(TEXT, role)                                                                        \
    F(TEXT, apps)                                                                        \
    F(TEXT, hosts)                                                                       \
    F(TEXT, ports) F(TEXT, hash) F(TEXT, stamp) F(RECORD, invitation, INVITATION)
PLUG_SHAPE(USER, USER_FIELDS);
#define TOKEN_FIELDS(F)                                                                  \
    F(TEXT_ID, id)                                                                       \
    F(NUMBER, created)                                                                   \
    F(TEXT, name)                                                                        \
    F(TEXT, role)                                                                        \
    F(TEXT, apps)                                                                        \
    F(TEXT, hosts)                                                                       \
    F(TEXT, ports)                                                                       \
    F(TEXT, hash)                                                                        \
    F(TEXT, stamp)                                                                       \
    F(TEXT, kind)                                                                        \
    F(TEXT, maker) F(TEXT, owner) F(TEXT, era) F(NUMBER, expires) F(NUMBER, used)
PLUG_SHAPE(TOKEN, TOKEN_FIELDS);
/* The head and its witness must be equal, so a new serial inherits no unknown fields. */
#define HEAD_FIELDS(F) F(NUMBER, format) F(TEXT_ID, serial) F(TEXT, era)
PLUG_SHAPE(HEAD, HEAD_FIELDS);
#define GRAVE_FIELDS(F) F(NUMBER, expires)
PLUG_SHAPE(GRAVE, GRAVE_FIELDS);
/* By enum ppl_shelf. */
extern const struct plug_record_kind ppl_kinds[PPL_SHELVES + 1];

struct ppl_book {
    json_t *shelves[PPL_SHELVES];
    bool is_suspended; /* the records come from a backup, and may be outdated */
};

enum ppl_token_state {
    PPL_ACTIVE,
    PPL_EXPIRING,
    PPL_EXPIRED,
    PPL_REVOKED,
    PPL_SUSPENDED
};

void ppl_book_release(struct ppl_book *b);
/* Returns false if this version has no such record. */
bool ppl_book_set(struct ppl_book *b, const char *key, json_t *record);
/* Takes the record. NULL deletes. */
void ppl_put(json_t *change, enum ppl_shelf shelf, const char *name, json_t *record);
/* Make sure that no restore brings this user or token back. */
void ppl_bury(json_t *change, const json_t *record, int64_t until_ms);
void ppl_bury_password(json_t *change, const json_t *user, int64_t until_ms);
/* Return the hash of the user's password, or "". */
const char *ppl_password_of(const struct ppl_book *b, const json_t *user);
/* Mark the change as newer than all backups. A new era ends the suspension, all sessions
 * and all invitations. */
void ppl_seal(const struct ppl_book *b,
              json_t *change,
              const char *serial,
              bool is_new_era);
const char *ppl_era(const struct ppl_book *b);
/* Delete some of the records that nobody needs. */
void ppl_sweep(const struct ppl_book *b, json_t *change, int64_t now_ms);

/* These lend a record, or return NULL. */
json_t *ppl_user(const struct ppl_book *b, const char *name);
json_t *ppl_user_of(const struct ppl_book *b, const char *principal);
json_t *ppl_token(const struct ppl_book *b, const char *id);

bool ppl_has(const json_t *record, const char *member, const char *text);
void ppl_set(json_t *record, const char *member, const char *text);
bool ppl_is_pipeline(const json_t *token);
enum ppl_token_state
ppl_state_of(const struct ppl_book *b, const json_t *token, int64_t now_ms);
struct ppl_rights ppl_rights_of(const json_t *record);
/* What an answer may show of a record. */
json_t *ppl_row(const json_t *record);

#endif
