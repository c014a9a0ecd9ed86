/* The records of a plugin in its part of the store (<muster/store.h>).
 *
 * Each commit is checked against the declared fields (shapes.h), and keeps the stored
 * fields of newer versions. A plugin writes in one of two ways. It commits a change, and
 * goes on in the callback. Or it changes its memory, counts a version, and lets
 * plug_records_save() follow. Loop thread. */
#ifndef PLUG_RECORDS_H
#define PLUG_RECORDS_H

#include <muster/sealing.h>
#include <muster/store.h>

#include "kit/shapes.h"

/* The records whose keys begin with `prefix` are JSON objects of this shape. */
struct plug_record_kind {
    const char *prefix;
    const struct plug_field *shape; /* NULL: any bytes */
};

/* The changes of one commit. Begin with a zeroed one. */
struct plug_batch {
    struct plug_batch_entry *v;
    size_t count, cap;
};

/* Both copy their arguments. A value of NULL deletes the key, and so does JSON's null. */
void plug_batch_put(struct plug_batch *b, const char *key, const json_t *value);
void plug_batch_put_bytes(struct plug_batch *b,
                          const char *key,
                          const void *value,
                          size_t len);

/* Each member may be 0. */
struct plug_records_user {
    /* The first match counts, and a prefix of NULL ends the table. A key without a match
     * is a fault. Without a table, all values are any bytes. */
    const struct plug_record_kind *kinds;
    uint32_t max_bytes; /* 0: MU_STORE_BYTES_MAX */
    void (*loaded)(void *arg, bool is_restored);
    /* Follows each `loaded` once, at the latest in plug_records_close(). All commits and
     * waiting requests have had their answers, and the versions begin at 0 again. */
    void (*lost)(void *arg);
    /* For plug_records_save(): add all changes since `saved_version`, at least one. */
    void (*collect)(void *arg, struct plug_batch *batch);
    void (*saved)(void *arg); /* `saved_version` has risen */
};

/* The owner embeds a zeroed one, and only reads it. */
struct plug_records {
    const struct mu_store_calls *calls;     /* NULL: --no-store */
    const struct mu_sealing_calls *sealing; /* NULL: no plugin `secrets` */
    void *sealer;
    bool is_loaded; /* from `loaded` until damage or `lost` */
    uint64_t saved_version;
    struct mu_error failure; /* of the last save; code 0: none */
    /* Private: */
    const struct mu_host *host;
    struct plug_records_user user;
    void *arg;
    struct mu_store *part;
    bool owes_lost, has_warned;
    uint64_t saving_version;
    struct plug_stored_answer *answers;
};

/* Call these in `start` and `stop`. A missing store is no error: `loaded` never comes. */
int plug_records_open(struct plug_records *r,
                      const struct mu_host *host,
                      const struct plug_records_user *user,
                      void *arg,
                      struct mu_error *err);
void plug_records_close(struct plug_records *r);
/* Fail as soon as another master may lead, which is before `lost`. The errors here and
 * below are those of the store, and MU_E_UNSUPPORTED if there is none. */
int plug_records_check(const struct plug_records *r, struct mu_error *err);

/* ---- reading ---- */

/* A new object. NULL: it is missing, is no JSON, or cannot be read now. */
json_t *plug_records_read(const struct plug_records *r, const char *key);
/* As get() and list() of the store. */
int plug_records_get(const struct plug_records *r,
                     const char *key,
                     struct mu_slice *out,
                     struct mu_error *err);
int plug_records_list(const struct plug_records *r,
                      const char *prefix,
                      mu_registry_entry_cb cb,
                      void *arg,
                      struct mu_error *err);
/* Returns false for a value that it cannot decode. A 0 byte follows the value. */
typedef bool (*plug_decode_cb)(void *arg, const char *key, const char *value, size_t len);
/* Decode each record below the prefix, and report damage with `why`. After false, the
 * records are not loaded, and `lost` follows. */
bool plug_records_load(struct plug_records *r,
                       const char *prefix,
                       plug_decode_cb decode,
                       void *arg,
                       const char *why);
/* A `why` of NULL stands for "a record is damaged, or of a newer version". */
void plug_records_damage(struct plug_records *r, const char *why);

/* ---- writing ---- */

/* As commit() of the store: after an error, cb never runs. This releases the batch. */
int plug_records_try(struct plug_records *r,
                     struct plug_batch *batch,
                     mu_registry_done_cb cb,
                     void *arg,
                     struct mu_error *err);
/* The same, but cb gets each error, if need be inside this call. With a cb of NULL, an
 * error is logged. */
void plug_records_commit(struct plug_records *r,
                         struct plug_batch *batch,
                         mu_registry_done_cb cb,
                         void *arg);
/* plug_records_commit() for one record. */
void plug_records_put(struct plug_records *r,
                      const char *key,
                      const json_t *value,
                      mu_registry_done_cb cb,
                      void *arg);

/* Begin to store this version, unless it is stored or a save is under way. Call this
 * after each change, in `saved`, and regularly, because nothing else repeats a save. */
void plug_records_save(struct plug_records *r, uint64_t version);
/* Answer with 200 and `body` once this version is saved, or with 504 if a save fails or
 * the leadership ends. This takes `body`. */
void plug_records_answer(struct plug_records *r,
                         struct mu_http_exchange *x,
                         uint64_t version,
                         json_t *body);

/* ---- secrets ---- */

/* As seal() of sealing.h. The caller frees the text. NULL: an error. */
char *plug_records_seal(const struct plug_records *r,
                        const char *name,
                        const char *value,
                        struct mu_error *err);
/* Append the value. If its key has been replaced, *out_again gets a newly sealed text,
 * which the caller stores and frees. out_again may be NULL. Nothing announces a new key,
 * so open each value now and then. */
int plug_records_unseal(const struct plug_records *r,
                        const char *name,
                        const char *sealed,
                        struct mu_buf *out,
                        char **out_again,
                        struct mu_error *err);

#endif
