/* See staging.h. */
#include "master/backup/staging.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"

#define MARK "!restore"
#define PIECE_KEY MARK "/%04zu"
/* Such a batch fits into one request of ZooKeeper, and takes a few milliseconds. */
#define BATCH_BYTES STAGING_PIECE_BYTES
#define BATCH_OPS 1000u

void staging_write_get(const char *file,
                       size_t len,
                       size_t store_count,
                       size_t number,
                       struct staging_write *out)
{
    size_t pieces = (len + STAGING_PIECE_BYTES - 1) / STAGING_PIECE_BYTES;
    *out = (struct staging_write){0};
    if (number < pieces) {
        size_t at = number * STAGING_PIECE_BYTES;
        size_t left = len - at;
        (void)snprintf(out->text, sizeof(out->text), PIECE_KEY, number);
        out->op = (struct mu_registry_op){
            out->text, file + at,
            left < STAGING_PIECE_BYTES ? left : STAGING_PIECE_BYTES};
        return;
    }
    out->store = store_count - 1 - (number - pieces);
    out->is_last = out->store == 0;
    (void)snprintf(out->text, sizeof(out->text), "%zu", pieces);
    out->op = (struct mu_registry_op){MARK, out->text, strlen(out->text)};
}

bool staging_read(struct backup_entries home, struct mu_buf *out)
{
    struct mu_registry_op e;
    if (!backup_entries_take(&home, &e) || strcmp(e.key, MARK) != 0) {
        return false;
    }
    /* A longer restore that was given up may have left more pieces. If the number or a
     * piece is damaged, the file's checksum shows it. */
    mu_auto_free char *text = mu_xstrndup(e.value, e.value_len);
    uint64_t pieces = 0;
    if (mu_parse_u64(text, &pieces, NULL) < 0) {
        return true;
    }
    for (uint64_t i = 0; i < pieces && backup_entries_take(&home, &e); i++) {
        (void)mu_buf_append(out, e.value, e.value_len);
    }
    return true;
}

/* ---- carrying a restore out ---- */

static bool take_own(struct backup_entries *list, struct mu_registry_op *out)
{
    return list->len > 0 && list->data[0] == BACKUP_OWN_KEY &&
           backup_entries_take(list, out);
}

void staging_change_init(struct staging_change *c,
                         struct backup_entries have,
                         const struct backup_entries *want)
{
    *c = (struct staging_change){.own = have};
    if (want != NULL) {
        struct mu_registry_op e;
        while (take_own(&have, &e)) {
        }
        c->have = have;
        c->want = *want;
    }
}

/* Take the smallest key from the two lists. Return false if that entry stays as it is. */
static bool take_difference(struct staging_change *c, struct mu_registry_op *out)
{
    /* Each list begins with its first key. */
    int order = c->have.len == 0   ? 1
                : c->want.len == 0 ? -1
                                   : strcmp(c->have.data, c->want.data);
    struct mu_registry_op old = {0};
    if (order <= 0) {
        (void)backup_entries_take(&c->have, &old);
    }
    if (order < 0) {
        *out = (struct mu_registry_op){.key = old.key};
        return true;
    }
    (void)backup_entries_take(&c->want, out);
    return old.value == NULL || old.value_len != out->value_len ||
           memcmp(old.value, out->value, old.value_len) != 0;
}

bool staging_change_next(struct staging_change *c)
{
    struct mu_registry_op op = {0};
    size_t bytes = 0;
    c->batch.count = 0;
    while ((c->have.len > 0 || c->want.len > 0) && bytes < BATCH_BYTES &&
           c->batch.count < BATCH_OPS) {
        if (take_difference(c, &op)) {
            MU_VEC_PUSH(&c->batch, op);
            bytes += strlen(op.key) + op.value_len;
        }
    }
    /* The '!' keys go last and together, because they make the next leader go on. */
    if (c->batch.count == 0) {
        while (take_own(&c->own, &op)) {
            const struct mu_registry_op removal = {.key = op.key};
            MU_VEC_PUSH(&c->batch, removal);
        }
    }
    return c->batch.count > 0;
}

void staging_change_release(struct staging_change *c)
{
    MU_VEC_RELEASE(&c->batch);
    *c = (struct staging_change){0};
}
