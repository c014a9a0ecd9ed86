/* See backup_file.h. */
#include "backup/backup_file.h"

#include <inttypes.h>
#include <string.h>

#include <muster/store.h>

#include "base/hash.h"

#define TITLE "Muster backup "
#define FIRST_LINE TITLE "1\n"
#define FIRST_LINE_WITH_OTHERS TITLE "2\n"
#define FIRST_LINE_BYTES (sizeof(FIRST_LINE) - 1)
#define HEAD_BYTES (FIRST_LINE_BYTES + 3 * sizeof(uint64_t))
#define CHECKSUM_BYTES sizeof(uint32_t)
#define NO_STORE UINT64_MAX

const char *backup_store_name(enum backup_store store)
{
    return store == BACKUP_MASTER ? "master" : "apps";
}

static void put_number(struct mu_buf *out, uint64_t value, size_t bytes)
{
    uint8_t raw[sizeof(value)];
    for (size_t i = 0; i < bytes; i++) {
        raw[i] = (uint8_t)(value >> (8 * i));
    }
    (void)mu_buf_append(out, raw, bytes);
}

static uint64_t get_number(const char *at, size_t bytes)
{
    uint64_t value = 0;
    for (size_t i = 0; i < bytes; i++) {
        value |= (uint64_t)(uint8_t)at[i] << (8 * i);
    }
    return value;
}

/* ---- entries ---- */

void backup_entries_append(struct mu_buf *out,
                           const char *key,
                           const void *value,
                           size_t len)
{
    (void)mu_buf_append(out, key, strlen(key) + 1);
    put_number(out, len, sizeof(uint32_t));
    if (len > 0) {
        (void)mu_buf_append(out, value, len);
    }
}

bool backup_entries_take(struct backup_entries *list, struct mu_registry_op *out)
{
    const char *key_end = list->len > 0 ? memchr(list->data, '\0', list->len) : NULL;
    if (key_end == NULL) {
        return false;
    }
    size_t head = (size_t)(key_end - list->data) + 1 + sizeof(uint32_t);
    if (head > list->len) {
        return false;
    }
    uint64_t len = get_number(key_end + 1, sizeof(uint32_t));
    if (len > list->len - head) {
        return false;
    }
    *out = (struct mu_registry_op){list->data, list->data + head, (size_t)len};
    list->data += head + len;
    list->len -= head + (size_t)len;
    return true;
}

/* True if every registry accepts these entries. */
static bool are_valid(struct backup_entries list)
{
    const char *last = "";
    struct mu_registry_op e;
    while (backup_entries_take(&list, &e)) {
        if ((uint8_t)e.key[0] <= BACKUP_OWN_KEY || strcmp(last, e.key) >= 0 ||
            strlen(e.key) > MU_REGISTRY_KEY_MAX || e.value_len > MU_REGISTRY_VALUE_MAX) {
            return false;
        }
        last = e.key;
    }
    return list.len == 0;
}

static bool are_valid_stores(struct backup_entries list)
{
    struct mu_registry_op e;
    while (backup_entries_take(&list, &e)) {
        if (!are_valid((struct backup_entries){e.value, e.value_len})) {
            return false;
        }
    }
    return list.len == 0;
}

/* ---- stores by their names ---- */

/* BACKUP_STORES if the store has no fixed place. */
static enum backup_store place_of(const char *store)
{
    enum backup_store place = 0;
    while (place < BACKUP_STORES && strcmp(store, backup_store_name(place)) != 0) {
        place++;
    }
    return place;
}

struct backup_entries backup_file_get(const struct backup_file *file, const char *store)
{
    enum backup_store place = place_of(store);
    if (place < BACKUP_STORES) {
        return file->stores[place];
    }
    struct backup_entries list = file->others;
    struct mu_registry_op e;
    while (backup_entries_take(&list, &e)) {
        if (strcmp(e.key, store) == 0) {
            return (struct backup_entries){e.value, e.value_len};
        }
    }
    return (struct backup_entries){"", 0};
}

void backup_file_add(struct backup_file *file,
                     const char *store,
                     struct backup_entries entries,
                     struct mu_buf *others)
{
    enum backup_store place = place_of(store);
    file->has_master = file->has_master || place == BACKUP_MASTER;
    if (place < BACKUP_STORES) {
        file->stores[place] = entries;
    } else if (entries.len > 0) {
        backup_entries_append(others, store, entries.data, entries.len);
        file->others = (struct backup_entries){mu_buf_str(others), others->len};
    }
}

static bool is_among(const char *name, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (names[i] != NULL && strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

const char *backup_file_find_other(const struct backup_file *file,
                                   const char *const *names,
                                   size_t count)
{
    for (enum backup_store i = 0; i < BACKUP_STORES; i++) {
        if (file->stores[i].len > 0 && !is_among(backup_store_name(i), names, count)) {
            return backup_store_name(i);
        }
    }
    struct backup_entries list = file->others;
    struct mu_registry_op e;
    while (backup_entries_take(&list, &e)) {
        if (!is_among(e.key, names, count)) {
            return e.key;
        }
    }
    return NULL;
}

/* ---- the file ---- */

static void put_head(const struct backup_file *file, struct mu_buf *out)
{
    const struct backup_entries *stores = file->stores;
    (void)mu_buf_reserve(out, HEAD_BYTES + stores[BACKUP_MASTER].len +
                                  stores[BACKUP_APPS].len + file->others.len +
                                  CHECKSUM_BYTES);
    (void)mu_buf_puts(out, file->others.len > 0 ? FIRST_LINE_WITH_OTHERS : FIRST_LINE);
    put_number(out, (uint64_t)file->saved_ms, sizeof(uint64_t));
    put_number(out, file->has_master ? stores[BACKUP_MASTER].len : NO_STORE,
               sizeof(uint64_t));
    put_number(out, stores[BACKUP_APPS].len, sizeof(uint64_t));
}

bool backup_file_encode_part(const struct backup_file *file,
                             size_t max,
                             uint32_t *crc,
                             struct mu_buf *out)
{
    size_t before = out->len, begin = HEAD_BYTES;
    if (before == 0) {
        put_head(file, out);
    }
    for (size_t i = 0; i <= BACKUP_STORES && mu_buf_ok(out); i++) {
        const struct backup_entries *list =
            i < BACKUP_STORES ? &file->stores[i] : &file->others;
        size_t end = begin + list->len;
        if (out->len < end && max > 0) {
            size_t len = end - out->len < max ? end - out->len : max;
            (void)mu_buf_append(out, list->data + (out->len - begin), len);
            max -= len;
        }
        begin = end;
    }
    *crc = mu_crc32c(*crc, mu_buf_str(out) + before, out->len - before);
    if (mu_buf_ok(out) && out->len < begin) {
        return true;
    }
    put_number(out, *crc, CHECKSUM_BYTES);
    return false;
}

static int check_first_line(const char *data, size_t len, struct mu_error *err)
{
    size_t title_len = strlen(TITLE);
    if (len == 0) {
        return mu_fail(err, MU_E_CORRUPT, "it is empty");
    }
    size_t line_len = len < FIRST_LINE_BYTES ? len : FIRST_LINE_BYTES;
    if (memcmp(data, FIRST_LINE, line_len) == 0 ||
        memcmp(data, FIRST_LINE_WITH_OTHERS, line_len) == 0) {
        return 0;
    }
    if (len > title_len && memcmp(data, TITLE, title_len) == 0 &&
        data[title_len] >= '1' && data[title_len] <= '9') {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "it has a newer format, so it needs a newer version of Muster");
    }
    return mu_fail(err, MU_E_INVALID, "it is not a file of 'muster backup save'");
}

int backup_file_decode(const void *data,
                       size_t len,
                       struct backup_file *out,
                       struct mu_error *err)
{
    const char *bytes = data;
    int rc = check_first_line(bytes, len, err);
    if (rc < 0) {
        return rc;
    }
    if (len < HEAD_BYTES + CHECKSUM_BYTES) {
        return mu_fail(err, MU_E_CORRUPT, "it is cut off after %zu bytes", len);
    }
    const char *numbers = bytes + FIRST_LINE_BYTES;
    uint64_t master_len = get_number(numbers + sizeof(uint64_t), sizeof(uint64_t));
    uint64_t apps_len = get_number(numbers + 2 * sizeof(uint64_t), sizeof(uint64_t));
    bool has_master = master_len != NO_STORE;
    master_len = has_master ? master_len : 0;
    /* With these limits, the sum below cannot overflow. */
    if (master_len > UINT32_MAX || apps_len > UINT32_MAX) {
        return mu_fail(err, MU_E_CORRUPT, "it is damaged: its header is wrong");
    }
    uint64_t size = HEAD_BYTES + master_len + apps_len + CHECKSUM_BYTES;
    bool has_others = memcmp(bytes, FIRST_LINE_WITH_OTHERS, FIRST_LINE_BYTES) == 0;
    if (len < size || (len > size && !has_others)) {
        return mu_fail(err, MU_E_CORRUPT,
                       "it is %s: it has %zu bytes instead of %" PRIu64,
                       len < size ? "cut off" : "damaged", len, size);
    }
    size_t covered = len - CHECKSUM_BYTES;
    if (mu_crc32c(0, bytes, covered) != get_number(bytes + covered, CHECKSUM_BYTES)) {
        return mu_fail(err, MU_E_CORRUPT, "it is damaged: its checksum is wrong");
    }
    const struct backup_file file = {
        .saved_ms = (int64_t)get_number(numbers, sizeof(uint64_t)),
        .has_master = has_master,
        .stores = {{bytes + HEAD_BYTES, (size_t)master_len},
                   {bytes + HEAD_BYTES + master_len, (size_t)apps_len}},
        .others = {bytes + size - CHECKSUM_BYTES, len - (size_t)size},
    };
    if (!are_valid(file.stores[BACKUP_MASTER]) || !are_valid(file.stores[BACKUP_APPS]) ||
        !are_valid_stores(file.others)) {
        return mu_fail(err, MU_E_CORRUPT, "it is damaged: it has an invalid entry");
    }
    *out = file;
    return 0;
}

/* ---- what the keys mean; lib/codec writes them ---- */

static bool begins_with(const char *key, const char *prefix)
{
    return strncmp(key, prefix, strlen(prefix)) == 0;
}

bool backup_leaves_out(const char *store, const char *key)
{
    const char *slash = strcmp(store, BACKUP_PLUGINS) == 0 ? strchr(key, '/') : NULL;
    return slash != NULL && slash[1] == MU_STORE_NO_BACKUP;
}

bool backup_is_setting(const char *store, const char *key)
{
    enum backup_store place = place_of(store);
    if (place == BACKUP_STORES) {
        /* Like its agents, a new cluster has the records of their credentials. */
        return key[0] != BACKUP_OWN_KEY && strcmp(key, "framework") != 0 &&
               !begins_with(key, "extension_identities/") &&
               !backup_leaves_out(store, key);
    }
    if (place == BACKUP_MASTER) {
        return key[0] != BACKUP_OWN_KEY && !begins_with(key, "agents/");
    }
    return begins_with(key, "apps/") || begins_with(key, "groups/") ||
           begins_with(key, "callbacks/") || begins_with(key, "secrets/");
}

struct backup_counts backup_file_count(const struct backup_file *file)
{
    struct backup_counts counts = {0};
    for (enum backup_store store = 0; store < BACKUP_STORES; store++) {
        struct backup_entries list = file->stores[store];
        struct mu_registry_op e;
        while (backup_entries_take(&list, &e)) {
            counts.apps += begins_with(e.key, "apps/");
            counts.tasks += begins_with(e.key, "tasks/");
            counts.agents += begins_with(e.key, "agents/");
            counts.settings += backup_is_setting(backup_store_name(store), e.key);
        }
    }
    struct backup_entries others = file->others;
    struct mu_registry_op store;
    while (backup_entries_take(&others, &store)) {
        struct backup_entries list = {store.value, store.value_len};
        struct mu_registry_op e;
        while (backup_entries_take(&list, &e)) {
            counts.settings += backup_is_setting(store.key, e.key);
            counts.jobs +=
                strcmp(store.key, "jobs") == 0 && begins_with(e.key, "states/");
        }
    }
    return counts;
}
