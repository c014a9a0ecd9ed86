/* See book.h. */
#include "book.h"

#include <string.h>

#include <muster/time.h>

#include "base/alloc.h"

enum { SWEEP_MAX = 500 };

const struct plug_record_kind ppl_kinds[PPL_SHELVES + 1] = {
    {"user/", PLUG_FIELDS(USER)},   {"token/", PLUG_FIELDS(TOKEN)},
    {"head", PLUG_FIELDS(HEAD)},    {"~head", PLUG_FIELDS(HEAD)},
    {"~gone/", PLUG_FIELDS(GRAVE)}, {0},
};

bool ppl_has(const json_t *record, const char *member, const char *text)
{
    return strcmp(plug_text(record, member), text) == 0;
}

void ppl_set(json_t *record, const char *member, const char *text)
{
    (void)json_object_set_new(record, member, plug_string(text));
}

void ppl_book_release(struct ppl_book *b)
{
    for (size_t i = 0; i < PPL_SHELVES; i++) {
        json_decref(b->shelves[i]);
    }
    *b = (struct ppl_book){0};
}

static const json_t *head_of(const struct ppl_book *b, enum ppl_shelf shelf)
{
    return json_object_get(b->shelves[shelf], "");
}

bool ppl_book_set(struct ppl_book *b, const char *key, json_t *record)
{
    size_t i = 0;
    while (i < PPL_SHELVES &&
           strncmp(key, ppl_kinds[i].prefix, strlen(ppl_kinds[i].prefix)) != 0) {
        i++;
    }
    if (i == PPL_SHELVES || !(json_is_object(record) || json_is_null(record)) ||
        (i == PPL_HEAD && plug_get_number(record, HEAD.format) != PPL_FORMAT)) {
        return false;
    }
    key += strlen(ppl_kinds[i].prefix);
    b->shelves[i] = b->shelves[i] != NULL ? b->shelves[i] : json_object();
    (void)(json_is_null(record) ? json_object_del(b->shelves[i], key)
                                : json_object_set(b->shelves[i], key, record));
    /* Each change writes both heads, and a restore replaces only one. So every later
     * leader sees the restore too. */
    b->is_suspended = head_of(b, PPL_HEAD) != NULL &&
                      !json_equal(head_of(b, PPL_HEAD), head_of(b, PPL_WITNESS));
    return true;
}

void ppl_put(json_t *change, enum ppl_shelf shelf, const char *name, json_t *record)
{
    mu_auto_free char *key = mu_xasprintf("%s%s", ppl_kinds[shelf].prefix, name);
    (void)json_object_set_new(change, key, record != NULL ? record : json_null());
}

void ppl_bury(json_t *change, const json_t *record, int64_t until_ms)
{
    ppl_put(change, PPL_GONE, plug_get_text(record, USER.id),
            json_pack("{s:I}", "expires", (json_int_t)until_ms));
}

void ppl_bury_password(json_t *change, const json_t *user, int64_t until_ms)
{
    ppl_put(change, PPL_GONE, plug_get_text(user, USER.stamp),
            json_pack("{s:I}", "expires", (json_int_t)until_ms));
}

const char *ppl_password_of(const struct ppl_book *b, const json_t *user)
{
    return json_object_get(b->shelves[PPL_GONE], plug_get_text(user, USER.stamp)) == NULL
               ? plug_get_text(user, USER.hash)
               : "";
}

static bool is_buried(const struct ppl_book *b, const json_t *record)
{
    return json_object_get(b->shelves[PPL_GONE], plug_get_text(record, USER.id)) != NULL;
}

const char *ppl_era(const struct ppl_book *b)
{
    return plug_get_text(head_of(b, PPL_HEAD), HEAD.era);
}

void ppl_seal(const struct ppl_book *b,
              json_t *change,
              const char *serial,
              bool is_new_era)
{
    json_t *head = json_pack("{s:i,s:s,s:s}", "format", PPL_FORMAT, "serial", serial,
                             "era", is_new_era ? serial : ppl_era(b));
    /* During a suspension, the witness matches no backup, not even the newest one. */
    ppl_put(change, PPL_WITNESS, "",
            b->is_suspended && !is_new_era ? NULL : json_incref(head));
    ppl_put(change, PPL_HEAD, "", head);
}

json_t *ppl_user(const struct ppl_book *b, const char *name)
{
    json_t *user = json_object_get(b->shelves[PPL_USERS], name);
    return is_buried(b, user) ? NULL : user;
}

json_t *ppl_user_of(const struct ppl_book *b, const char *principal)
{
    size_t len = strlen(MU_PRINCIPAL_USER);
    return strncmp(principal, MU_PRINCIPAL_USER, len) == 0 ? ppl_user(b, principal + len)
                                                           : NULL;
}

json_t *ppl_token(const struct ppl_book *b, const char *id)
{
    return json_object_getn(b->shelves[PPL_TOKENS], id, strnlen(id, PPL_ID_DIGITS));
}

bool ppl_is_pipeline(const json_t *token)
{
    return plug_has_text(token, TOKEN.kind, "pipeline");
}

/* How long before its end a token is a problem. */
static int64_t notice_ms_of(const json_t *token)
{
    int64_t life_ms =
        plug_get_number(token, TOKEN.expires) - plug_get_number(token, TOKEN.created);
    if (life_ms > 28 * PPL_DAY_MS) {
        return 14 * PPL_DAY_MS;
    }
    /* A token that was made for a few days is meant to end. */
    bool is_in_use = ppl_is_pipeline(token) && plug_get_number(token, TOKEN.used) != 0;
    return is_in_use && life_ms >= 7 * PPL_DAY_MS ? life_ms / 4 : 0;
}

enum ppl_token_state
ppl_state_of(const struct ppl_book *b, const json_t *token, int64_t now_ms)
{
    const json_t *user = ppl_user_of(b, plug_get_text(token, TOKEN.maker));
    /* The id keeps the tokens of a removed user away from a new one with that name. */
    if (plug_has_text(token, TOKEN.hash, "") || is_buried(b, token) ||
        !plug_has_text(token, TOKEN.owner, plug_get_text(user, USER.id)) ||
        (!ppl_is_pipeline(token) &&
         !(plug_has_text(token, TOKEN.stamp, plug_get_text(user, USER.stamp)) &&
           plug_has_text(token, TOKEN.era, ppl_era(b))))) {
        return PPL_REVOKED;
    }
    int64_t left_ms = plug_get_number(token, TOKEN.expires) - now_ms;
    return left_ms <= 0                    ? PPL_EXPIRED
           : b->is_suspended               ? PPL_SUSPENDED
           : left_ms < notice_ms_of(token) ? PPL_EXPIRING
                                           : PPL_ACTIVE;
}

void ppl_sweep(const struct ppl_book *b, json_t *change, int64_t now_ms)
{
    static const enum ppl_shelf shelves[] = {PPL_USERS, PPL_TOKENS, PPL_GONE};
    for (size_t i = 0; i < MU_COUNT_OF(shelves); i++) {
        const char *name;
        const json_t *record;
        json_object_foreach (b->shelves[shelves[i]], name, record) {
            /* The list shows a token for a week after its end. */
            bool is_over =
                shelves[i] == PPL_USERS
                    ? is_buried(b, record)
                    : plug_get_number(record, TOKEN.expires) < now_ms - 7 * PPL_DAY_MS;
            if (is_over && json_object_size(change) < SWEEP_MAX) {
                ppl_put(change, shelves[i], name, NULL);
            }
        }
    }
}

struct ppl_rights ppl_rights_of(const json_t *record)
{
    return (struct ppl_rights){ppl_role_parse(plug_get_text(record, USER.role)),
                               plug_get_text(record, USER.apps),
                               plug_get_text(record, USER.hosts),
                               plug_get_text(record, USER.ports)};
}

json_t *ppl_row(const json_t *record)
{
    static const char *const shown[] = {"id",    "name",  "role",    "apps",    "hosts",
                                        "ports", "maker", "created", "expires", "used"};
    json_t *row = json_object();
    for (size_t i = 0; i < MU_COUNT_OF(shown); i++) {
        const json_t *value = json_object_get(record, shown[i]);
        char time[MU_TIME_TEXT];
        if (json_is_integer(value)) {
            mu_time_format(json_integer_value(value), time);
            ppl_set(row, shown[i], time);
        } else if (json_is_string(value)) {
            ppl_set(row, shown[i], json_string_value(value));
        }
    }
    return row;
}
