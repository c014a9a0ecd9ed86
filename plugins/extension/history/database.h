/* The history's SQLite file. plugins/extension/history/README.md explains the tables and
 * the copying.
 *
 * Each operation takes a JSON object, returns one, and is one transaction. Operations
 * block, so worker.h runs them. Any thread may call them, but only one at a time. */
#ifndef HST_DATABASE_H
#define HST_DATABASE_H

#include <jansson.h>

#include <muster/error.h>

#define HST_FILE "history.db"
#define HST_DAY_MS INT64_C(86400000)

struct hst_db;
typedef json_t *hst_operation(struct hst_db *db, json_t *in);

/* The first operation opens the file. Without `dir`, the database is in memory. */
struct hst_db *hst_db_create(const char *dir, uint64_t max_bytes);
void hst_db_destroy(struct hst_db *db);
/* Returns NULL if the operation has failed. It may add members to `in`. */
json_t *hst_db_run(struct hst_db *db, hst_operation *op, json_t *in, int64_t wall_ms);
/* A phrase about a fault that lasts, or "". */
const char *hst_db_trouble(const struct hst_db *db);
/* Another process has the file, so this database is in memory. */
bool hst_db_is_displaced(const struct hst_db *db);

/* {entries: [{key, at, kind, text, ...}]}. An entry whose key is known is left out. */
hst_operation hst_db_add;
/* {at, ms, samples: {NAME: {requests, errors, slow, readings, cpu, mem}}} is added to the
 * minute and the quarter hour of `at`. NAME is an app's id, or '@' and a host. Requests
 * were counted for `ms`. cpu is in thousandths of a core, and mem in KiB. */
hst_operation hst_db_measure;
/* -> {rows: [{app}]}: all ids on which the right to read an entry depends. */
hst_operation hst_db_apps;
/* {since, at, seq, limit, and optionally app, user, host, kind, visible, sees_apps,
 * is_administrator} -> {rows}: the entries before (at, seq), newest first. `visible` is
 * the text of a JSON array of ids. */
hst_operation hst_db_timeline;
/* {name, since} -> the answer of /muster/stats, and is_known. */
hst_operation hst_db_stats;
/* -> {ID: mark}: twice the newest recorded version, plus 1 if it has an outcome. */
hst_operation hst_db_marks;

/* Copying. {peer} -> {file, after}: how far this database has read the peer's. */
hst_operation hst_db_cursor;
/* {file, after} -> {page}: a text with the next rows. */
hst_operation hst_db_export;
/* {peer, page} -> {has_more}. */
hst_operation hst_db_import;
hst_operation hst_db_close;

#endif
