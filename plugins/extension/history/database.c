/* See database.h. After a statement has failed, the later ones of the same operation do
 * nothing. So only hst_db_run() handles errors. */
#include "database.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <sqlite3.h>

#include "kit/alloc.h"
#include "kit/codec_routes.h"

enum {
    MINUTE_MS = 60000,
    QUARTER_MS = 15 * MINUTE_MS,
    REPORT_MS = 5000, /* of request_counts.h */
    POINTS_MAX = 720,
    PAGE_SAMPLES = 2000,
    MEMORY_BYTES = 16 << 20,
    SPARED_BYTES = 64 << 20,
};

struct hst_db {
    char *path, *aside; /* path is NULL for a database in memory */
    int64_t max_bytes, now_ms;
    sqlite3 *sql;
    int status, write_status; /* of this operation, and of the last one that wrote */
    bool is_writing;
    int64_t file, origin, seq;
    char trouble[200];
};

/* Rows have four classes, which trim() treats apart: 0 for changes and releases, 1 for
 * other entries, and the two lengths of periods. */
#define CLASS_OF(kind) "(" kind " NOT IN ('change', 'release'))"
#define SHOWN "at, kind, text, bad, app, user, host, task, state, version, number"
#define EACH_SUM(f)                                                                      \
    f(requests) "," f(errors) "," f(slow) "," f(readings) "," f(cpu) "," f(mem)
#define NAMED(c) #c
#define GIVEN(c) "ifnull(:" #c ", 0)"
#define ADDED(c) #c " = " #c " + excluded." #c
#define COPIED(c) #c " = excluded." #c
#define TOTAL(c) "CAST(total(" #c ") AS INT) AS " #c

static const char schema[] =
    "BEGIN; CREATE TABLE file AS SELECT abs(random() / 2) AS id;"
    "CREATE TABLE entries(seq INTEGER PRIMARY KEY, key TEXT NOT NULL UNIQUE,"
    " at INT NOT NULL, kind TEXT NOT NULL, text TEXT NOT NULL, bad, app, user, host,"
    " task, state, version, number, model);"
    "CREATE INDEX by_time ON entries(at);"
    "CREATE INDEX by_app ON entries(app, model);"
    "CREATE INDEX of_hosts ON entries(host, at) WHERE kind = 'host';"
    "CREATE INDEX of_releases ON entries(app, version) WHERE kind = 'release';"
    "CREATE TABLE names(id INTEGER PRIMARY KEY, name TEXT UNIQUE, day);"
    "CREATE TABLE periods(id INTEGER PRIMARY KEY, step INT, at INT, origin INT, ms INT,"
    " seq INT UNIQUE, UNIQUE(step, at, origin));"
    "CREATE TABLE samples(period INT, subject INT, requests, errors, slow, readings, cpu,"
    " mem, PRIMARY KEY(period, subject)) WITHOUT ROWID;"
    "CREATE TRIGGER ended AFTER DELETE ON periods"
    " BEGIN DELETE FROM samples WHERE period = old.id; END;"
    "CREATE TABLE floors(class INTEGER PRIMARY KEY, at);"
    "CREATE TABLE cursors(peer PRIMARY KEY, file, after) WITHOUT ROWID;"
    "PRAGMA user_version = 1; COMMIT";

/* ---- statements ---- */

static void put(json_t *object, const char *key, int64_t number)
{
    json_object_set_new(object, key, json_integer(number));
}

static void script(struct hst_db *db, const char *text)
{
    if (db->status == SQLITE_OK) {
        db->status = sqlite3_exec(db->sql, text, NULL, NULL, NULL);
    }
}

static json_t *row_of(sqlite3_stmt *s)
{
    json_t *row = json_object();
    for (int i = 0; i < sqlite3_column_count(s); i++) {
        if (sqlite3_column_type(s, i) == SQLITE_INTEGER) {
            put(row, sqlite3_column_name(s, i), sqlite3_column_int64(s, i));
        } else if (sqlite3_column_type(s, i) == SQLITE_TEXT) {
            json_object_set_new(row, sqlite3_column_name(s, i),
                                plug_string((const char *)sqlite3_column_text(s, i)));
        }
    }
    return row;
}

/* Run a statement, in which :x is the member x of `in`. Returns an array of objects. */
static json_t *rows(struct hst_db *db, const json_t *in, const char *text)
{
    json_t *all = json_array();
    if (db->status != SQLITE_OK) {
        return all;
    }
    sqlite3_stmt *s = sqlite3_next_stmt(db->sql, NULL);
    while (s != NULL && strcmp(sqlite3_sql(s), text) != 0) {
        s = sqlite3_next_stmt(db->sql, s);
    }
    int rc = s != NULL ? SQLITE_OK : sqlite3_prepare_v2(db->sql, text, -1, &s, NULL);
    for (int i = 1; rc == SQLITE_OK && i <= sqlite3_bind_parameter_count(s); i++) {
        const json_t *v = json_object_get(in, sqlite3_bind_parameter_name(s, i) + 1);
        rc = json_is_integer(v) ? sqlite3_bind_int64(s, i, json_integer_value(v))
                                : sqlite3_bind_text(s, i, json_string_value(v), -1, NULL);
    }
    if (rc == SQLITE_OK) {
        while ((rc = sqlite3_step(s)) == SQLITE_ROW) {
            json_array_append_new(all, row_of(s));
        }
    }
    (void)sqlite3_reset(s); /* repeats the error */
    db->status = rc == SQLITE_DONE ? SQLITE_OK : rc;
    return all;
}

/* Like rows(). Returns the first number of the result, or 0. */
static int64_t run(struct hst_db *db, const json_t *in, const char *text)
{
    json_auto_t *all = rows(db, in, text);
    return json_integer_value(
        json_object_iter_value(json_object_iter(json_array_get(all, 0))));
}

static void drop_statements(struct hst_db *db)
{
    for (sqlite3_stmt *s; db->sql != NULL && (s = sqlite3_next_stmt(db->sql, NULL));) {
        (void)sqlite3_finalize(s);
    }
}

/* ---- the file ---- */

json_t *hst_db_close(struct hst_db *db, json_t *in)
{
    (void)in;
    drop_statements(db);
    (void)sqlite3_close(mu_steal(&db->sql));
    return NULL;
}

static int64_t last_seq(struct hst_db *db)
{
    return run(db, NULL,
               "SELECT max(s) FROM (SELECT max(seq) AS s FROM entries"
               " UNION ALL SELECT max(seq) FROM periods)");
}

static void open_file(struct hst_db *db)
{
    if (db->path != NULL) {
        /* SQLite would let everybody read the file. It reports a failure by itself. */
        (void)mknod(db->path, S_IFREG | 0600, 0);
    } else if (db->max_bytes > MEMORY_BYTES) {
        db->max_bytes = MEMORY_BYTES;
    }
    db->status = sqlite3_open_v2(db->path != NULL ? db->path : ":memory:", &db->sql,
                                 SQLITE_OPEN_READWRITE, NULL);
    /* With an exclusive lock SQLite maps no file, so a bad disk raises no SIGBUS. */
    script(db, "PRAGMA locking_mode = EXCLUSIVE; PRAGMA cache_size = -512;"
               "PRAGMA temp_store = MEMORY; PRAGMA synchronous = FULL;"
               "PRAGMA wal_autocheckpoint = 250; PRAGMA journal_size_limit = 1048576;"
               "PRAGMA cell_size_check = ON");
    int64_t format = run(db, NULL, "PRAGMA user_version");
    if (format == 0) {
        script(db, "PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = WAL");
        script(db, schema);
    } else if (format != 1) {
        db->status = SQLITE_FORMAT;
    }
    db->file = run(db, NULL, "SELECT id FROM file");
    db->origin = run(db, NULL, "SELECT random()");
    /* A power cut may undo rows that peers have read. Their numbers must not return. */
    db->seq = last_seq(db);
    db->seq = db->seq > db->now_ms * 1000 ? db->seq : db->now_ms * 1000;
    if (db->status != SQLITE_OK) {
        (void)hst_db_close(db, NULL);
    }
}

/* The last free space belongs to the registry, which deployments need. */
static void begin_writing(struct hst_db *db)
{
    struct statvfs fs;
    db->is_writing = true;
    script(db, "BEGIN");
    if (db->status == SQLITE_OK && db->path != NULL && statvfs(db->path, &fs) == 0 &&
        fs.f_bavail * fs.f_frsize < SPARED_BYTES && fs.f_bavail < fs.f_blocks / 10) {
        db->status = SQLITE_FULL;
    }
}

/* Drop the oldest tenth of the largest class, until the file is small enough. The floor
 * keeps peers from bringing these rows back. */
static void trim(struct hst_db *db)
{
    for (int round = 0; round < 100; round++) {
        int64_t pages =
            run(db, NULL, "PRAGMA page_count") - run(db, NULL, "PRAGMA freelist_count");
        if (pages * run(db, NULL, "PRAGMA page_size") <= db->max_bytes) {
            return;
        }
        json_auto_t *classes = rows(
            db, NULL,
            "SELECT " CLASS_OF(
                "kind") " AS class, count(*) / 10 AS tenth,"
                        " sum(length(text) + 3 * length(key) + 150) AS bytes FROM "
                        "entries GROUP BY 1"
                        " UNION ALL SELECT step, count(*) / 10,"
                        " sum(90 + 25 * (SELECT count(*) FROM samples WHERE period = id))"
                        " FROM periods GROUP BY 1 ORDER BY 3 DESC");
        json_t *c = json_array_get(classes, 0);
        put(c, "now", db->now_ms);
        put(c, "at",
            run(db, c,
                "SELECT at FROM entries WHERE " CLASS_OF(
                    "kind") " = :class UNION ALL"
                            " SELECT at FROM periods WHERE step = :class"
                            " ORDER BY 1 LIMIT 1 OFFSET ifnull(:tenth, 0)"));
        run(db, c, "DELETE FROM entries WHERE at <= :at AND :class = " CLASS_OF("kind"));
        run(db, c, "DELETE FROM periods WHERE at <= :at AND step = :class");
        run(db, c, "REPLACE INTO floors VALUES(ifnull(:class, 1), min(:at, :now))");
    }
}

static json_t *attempt(struct hst_db *db, hst_operation *op, json_t *in)
{
    db->status = SQLITE_OK;
    db->is_writing = false;
    if (db->path != NULL && access(db->path, F_OK) < 0 && errno == ENOENT) {
        (void)hst_db_close(db, NULL); /* somebody has deleted the file */
    }
    if (db->sql == NULL && op != hst_db_close) {
        open_file(db);
    }
    json_t *out = op(db, in);
    if (db->is_writing) {
        trim(db);
        script(db, "COMMIT");
        db->write_status = db->status;
    }
    drop_statements(db);
    if (db->sql != NULL && !sqlite3_get_autocommit(db->sql)) {
        (void)sqlite3_exec(db->sql, "ROLLBACK", NULL, NULL, NULL);
    }
    if (db->status != SQLITE_OK) {
        json_decref(mu_steal(&out));
    }
    return out;
}

json_t *hst_db_run(struct hst_db *db, hst_operation *op, json_t *in, int64_t wall_ms)
{
    db->now_ms = wall_ms;
    json_t *out = attempt(db, op, in);
    if (db->path != NULL &&
        (db->status == SQLITE_CORRUPT || db->status == SQLITE_NOTADB)) {
        (void)hst_db_close(db, NULL);
        /* SQLite discards the write-ahead log when it finds the new, empty file. */
        out = rename(db->path, db->aside) == 0 ? attempt(db, op, in) : NULL;
    } else if (db->status == SQLITE_BUSY) {
        /* Masters whose registry is not on the disk may share a --work_dir. This one
         * copies from the owner of the file, and the owner from this one. */
        (void)hst_db_close(db, NULL);
        free(mu_steal(&db->path));
        out = attempt(db, op, in);
    }
    int status = db->status != SQLITE_OK ? db->status : db->write_status;
    const char *text =
        status == SQLITE_FULL ? "cannot grow, because the disk is full. Free some space"
        : status == SQLITE_FORMAT
            ? "has the format of a later version. Upgrade the master"
        : status != SQLITE_OK ? "cannot be used. Check " HST_FILE " in --work_dir: "
        : db->path != NULL && access(db->aside, F_OK) == 0
            ? "was damaged. It has begun anew, with the copies of other masters if there "
              "are any. Delete " HST_FILE ".damaged in --work_dir"
            : "";
    bool is_told =
        status == SQLITE_OK || status == SQLITE_FULL || status == SQLITE_FORMAT;
    (void)snprintf(db->trouble, sizeof(db->trouble), "%s%s", text,
                   is_told ? "" : sqlite3_errstr(status));
    return out;
}

const char *hst_db_trouble(const struct hst_db *db)
{
    return db->trouble;
}

bool hst_db_is_displaced(const struct hst_db *db)
{
    return db->path == NULL && db->aside != NULL;
}

struct hst_db *hst_db_create(const char *dir, uint64_t max_bytes)
{
    struct hst_db *db = PLUG_NEW(struct hst_db);
    db->max_bytes = max_bytes < INT64_MAX ? (int64_t)max_bytes : INT64_MAX;
    if (dir != NULL) {
        db->path = plug_format("%s/" HST_FILE, dir);
        db->aside = plug_format("%s.damaged", db->path);
    }
    return db;
}

void hst_db_destroy(struct hst_db *db)
{
    if (db != NULL) {
        (void)hst_db_close(db, NULL);
        free(db->path);
        free(db->aside);
        free(db);
    }
}

/* ---- writing ---- */

static void add_entries(struct hst_db *db, const json_t *entries, bool is_copy)
{
    size_t i;
    json_t *e;
    json_array_foreach (entries, i, e) {
        /* Each new leader sees all hosts connect, which is no news. An entry from
         * a clock that was ahead does not count as the latest. */
        if (!is_copy && strcmp(plug_text(e, "kind"), "host") == 0 &&
            run(db, e,
                "SELECT state = :state FROM entries WHERE kind = 'host' AND host = :host"
                " AND at <= :at + 60000 ORDER BY at DESC, seq DESC LIMIT 1")) {
            continue;
        }
        put(e, "seq", ++db->seq);
        run(db, e,
            "INSERT OR IGNORE INTO entries SELECT :seq, :key, :at, :kind, :text, :bad,"
            " :app, :user, :host, :task, :state, :version, :number, :model WHERE NOT"
            " EXISTS (SELECT 1 FROM floors WHERE at >= :at AND class = " CLASS_OF(
                ":kind") ")");
    }
}

json_t *hst_db_add(struct hst_db *db, json_t *in)
{
    begin_writing(db);
    add_entries(db, json_object_get(in, "entries"), false);
    return json_object();
}

static int64_t oldest_ms(const struct hst_db *db, int64_t step_ms)
{
    return db->now_ms - (step_ms == MINUTE_MS ? 2 : 30) * HST_DAY_MS - QUARTER_MS;
}

#define PUT_SAMPLE                                                                       \
    "INSERT INTO samples SELECT :period, id, " EACH_SUM(                                 \
        GIVEN) " FROM names"                                                             \
               " WHERE name = :name ON CONFLICT DO UPDATE SET "

/* Only its origin adds to a period. So of two copies, the larger one is the newer one. */
static void add_period(struct hst_db *db, json_t *p, bool is_copy)
{
    static const char add[] = PUT_SAMPLE EACH_SUM(ADDED);
    static const char copy[] = PUT_SAMPLE EACH_SUM(
        COPIED) " WHERE excluded.requests + excluded.readings > requests + readings";
    const char *name;
    json_t *s;
    put(p, "oldest", oldest_ms(db, plug_number(p, "step")));
    run(db, p, "DELETE FROM periods WHERE step = :step AND at < :oldest");
    if (!run(db, p,
             "SELECT :at >= :oldest AND NOT EXISTS"
             " (SELECT 1 FROM floors WHERE class = :step AND at >= :at)")) {
        return;
    }
    int64_t changes = sqlite3_total_changes64(db->sql);
    run(db, p,
        "INSERT OR IGNORE INTO periods VALUES(NULL, :step, :at, :origin, 0, NULL)");
    put(p, "id",
        run(db, p,
            "SELECT id FROM periods WHERE (step, at, origin) = (:step, :at, :origin)"));
    run(db, p,
        is_copy ? "UPDATE periods SET ms = :ms WHERE id = :id AND ms < :ms"
                : "UPDATE periods SET ms = ms + :ms WHERE id = :id");
    json_object_foreach (json_object_get(p, "samples"), name, s) {
        json_object_set_new(s, "name", plug_string(name));
        put(s, "period", plug_number(p, "id"));
        put(s, "day", plug_number(p, "at") / HST_DAY_MS);
        run(db, s,
            "INSERT INTO names VALUES(NULL, :name, :day)"
            " ON CONFLICT DO UPDATE SET day = :day WHERE day < :day");
        run(db, s, is_copy ? copy : add);
    }
    /* A copy without news gets no new number, or masters would pass it around forever. */
    if (sqlite3_total_changes64(db->sql) != changes) {
        put(p, "seq", ++db->seq);
        run(db, p, "UPDATE periods SET seq = :seq WHERE id = :id");
    }
    run(db, NULL,
        "DELETE FROM names WHERE day < (SELECT min(at) / 86400000 FROM"
        " (SELECT min(at) AS at FROM periods WHERE step = 60000"
        " UNION ALL SELECT min(at) FROM periods WHERE step = 900000))");
}

json_t *hst_db_measure(struct hst_db *db, json_t *in)
{
    begin_writing(db);
    for (int64_t step = MINUTE_MS; step <= QUARTER_MS; step *= 15) {
        json_auto_t *p = json_copy(in);
        put(p, "step", step);
        put(p, "at", plug_number(in, "at") / step * step);
        put(p, "origin", db->origin);
        add_period(db, p, false);
    }
    return json_object();
}

/* ---- reading ---- */

json_t *hst_db_apps(struct hst_db *db, json_t *in)
{
    return json_pack("{s:o}", "rows",
                     rows(db, in,
                          "SELECT app FROM entries WHERE app NOT NULL UNION SELECT model"
                          " FROM entries INDEXED BY by_app WHERE model NOT NULL"));
}

json_t *hst_db_timeline(struct hst_db *db, json_t *in)
{
    /* '0' is the character after '/'. */
    return json_pack(
        "{s:o}", "rows",
        rows(db, in,
             "WITH visible AS (SELECT value FROM json_each(:visible))"
             " SELECT seq, " SHOWN " FROM entries INDEXED BY by_time"
             " WHERE at BETWEEN :since AND :at AND (at < :at OR seq < :seq)"
             " AND (:app IS NULL OR app = :app OR (app > :app || '/' AND app < :app || "
             "'0'))"
             " AND (:user IS NULL OR user = :user) AND (:host IS NULL OR host = :host)"
             " AND (:kind IS NULL OR kind = :kind) AND (:is_administrator"
             "  OR (:sees_apps AND (app NOT NULL OR kind IN ('host', 'leader', "
             "'history')))"
             "  OR (app IN visible AND ifnull(model, app) IN visible))"
             " ORDER BY at DESC, seq DESC LIMIT :limit"));
}

json_t *hst_db_marks(struct hst_db *db, json_t *in)
{
    json_auto_t *all =
        rows(db, in,
             "SELECT app, max(2 * version + (kind = 'release')) AS mark FROM entries"
             " NOT INDEXED WHERE number NOT NULL GROUP BY app");
    json_t *marks = json_object(), *row;
    size_t i;
    json_array_foreach (all, i, row) {
        put(marks, plug_text(row, "app"), plug_number(row, "mark"));
    }
    return marks;
}

static void add_series(json_t *out, const json_t *points, int64_t count)
{
    static const struct {
        const char *name, *sum, *per;
        double factor;
    } all[] = {{"requests", "requests", "ms", 1000},
               {"errors", "errors", "ms", 1000},
               {"slow", "slow", "ms", 1000},
               {"cpus", "cpu", "readings", 0.001},
               {"mem", "mem", "readings", 1.0 / 1024}};
    for (size_t k = 0; k < MU_COUNT_OF(all); k++) {
        json_t *values = json_array(), *p;
        bool is_rate = all[k].factor > 1;
        uint64_t total = 0;
        size_t i;
        for (int64_t n = 0; n < count; n++) {
            json_array_append_new(values, json_null());
        }
        json_array_foreach (points, i, p) {
            int64_t sum = plug_number(p, all[k].sum), per = plug_number(p, all[k].per);
            total += (uint64_t)sum;
            if (per > 0) {
                /* A period that has just begun may hold a whole report. */
                per = is_rate && per < REPORT_MS ? REPORT_MS : per;
                json_array_set_new(values, (size_t)plug_number(p, "i"),
                                   json_real((double)sum * all[k].factor / (double)per));
            }
        }
        json_object_set_new(json_object_get(out, "series"), all[k].name, values);
        if (is_rate) {
            put(json_object_get(out, "totals"), all[k].name, (int64_t)total);
        }
    }
}

json_t *hst_db_stats(struct hst_db *db, json_t *in)
{
    int64_t now = db->now_ms, since = plug_number(in, "since");
    since = since > now                     ? now
            : since < now - 30 * HST_DAY_MS ? now - 30 * HST_DAY_MS
                                            : since;
    bool has_minutes =
        since >= oldest_ms(db, MINUTE_MS) &&
        !run(db, in, "SELECT at >= :since FROM floors WHERE class = 60000");
    int64_t step = has_minutes ? MINUTE_MS : QUARTER_MS, width = step;
    while (now / width - since / width >= POINTS_MAX) {
        width += step;
    }
    put(in, "step", step);
    put(in, "width", width);
    put(in, "from", since / width * width);
    put(in, "id", run(db, in, "SELECT id FROM names WHERE name = :name"));
    json_auto_t *points =
        rows(db, in,
             "SELECT (at - :from) / :width AS i, " TOTAL(ms) ", " EACH_SUM(
                 TOTAL) " FROM periods LEFT JOIN samples ON period = id AND subject = :id"
                        " WHERE step = :step AND at >= :from GROUP BY 1");
    /* A host may run any app, so its graph has the releases of all. */
    json_t *r,
        *releases = rows(db, in,
                         "SELECT * FROM (SELECT version AS at_ms, app, number, user, "
                         "min(bad) AS failed"
                         " FROM entries INDEXED BY of_releases WHERE kind = 'release' "
                         "AND version >= :from"
                         " AND (app = :name OR :name GLOB '@*') GROUP BY app, version"
                         " ORDER BY 1 DESC LIMIT 200) ORDER BY 1");
    size_t i;
    json_array_foreach (releases, i, r) {
        json_object_set_new(r, "failed", json_boolean(plug_number(r, "failed")));
    }
    json_t *out = json_pack("{s:{},s:{},s:o}", "series", "totals", "releases", releases);
    put(out, "from_ms", plug_number(in, "from"));
    put(out, "step_ms", width);
    put(out, "is_known", plug_number(in, "id"));
    add_series(out, points, now / width - since / width + 1);
    return out;
}

/* ---- copying ---- */

json_t *hst_db_cursor(struct hst_db *db, json_t *in)
{
    json_auto_t *all = rows(db, in, "SELECT file, after FROM cursors WHERE peer = :peer");
    return json_array_size(all) > 0 ? json_incref(json_array_get(all, 0)) : json_object();
}

json_t *hst_db_export(struct hst_db *db, json_t *in)
{
    json_auto_t *page = json_pack("{s:[]}", "periods");
    put(page, "file", db->file);
    put(page, "after",
        plug_number(in, "file") == db->file ? plug_number(in, "after") : 0);
    int64_t last = last_seq(db);
    int64_t upto =
        run(db, page,
            "SELECT seq FROM entries WHERE seq > :after UNION ALL"
            " SELECT seq FROM periods WHERE seq > :after ORDER BY 1 LIMIT 1 OFFSET 500");
    put(page, "upto", upto != 0 ? upto : last);
    json_auto_t *periods =
        rows(db, page,
             "SELECT * FROM periods WHERE seq > :after AND seq <= :upto ORDER BY seq");
    size_t i, k, count = 0;
    json_t *p, *s;
    json_array_foreach (periods, i, p) {
        json_auto_t *samples = rows(
            db, p,
            "SELECT name, " EACH_SUM(NAMED) " FROM samples JOIN names ON id = subject"
                                            " WHERE period = :id");
        json_object_set_new(p, "samples", json_object());
        json_array_foreach (samples, k, s) {
            json_object_set(json_object_get(p, "samples"), plug_text(s, "name"), s);
            json_object_del(s, "name");
        }
        json_array_append(json_object_get(page, "periods"), p);
        count += k;
        if (count >= PAGE_SAMPLES) {
            put(page, "upto", plug_number(p, "seq"));
            break;
        }
    }
    json_object_set_new(
        page, "entries",
        rows(db, page,
             "SELECT * FROM entries WHERE seq > :after AND seq <= :upto ORDER BY seq"));
    put(page, "has_more", plug_number(page, "upto") < last);
    mu_auto_free char *text = json_dumps(page, JSON_COMPACT);
    return json_pack("{s:s}", "page", text);
}

json_t *hst_db_import(struct hst_db *db, json_t *in)
{
    json_auto_t *page = json_loads(plug_text(in, "page"), 0, NULL);
    json_auto_t *cursor = hst_db_cursor(db, in);
    int64_t after = plug_number(page, "after");
    size_t i;
    json_t *p;
    /* If the file was set aside since the question, the page does not follow the cursor.
     */
    if (plug_number(page, "upto") > after &&
        (after == 0 || after == plug_number(cursor, "after"))) {
        begin_writing(db);
        add_entries(db, json_object_get(page, "entries"), true);
        json_array_foreach (json_object_get(page, "periods"), i, p) {
            add_period(db, p, true);
        }
        json_object_set(page, "peer", json_object_get(in, "peer"));
        run(db, page, "REPLACE INTO cursors VALUES(:peer, :file, :upto)");
    }
    return json_pack("{s:i}", "has_more",
                     db->is_writing && plug_number(page, "has_more"));
}
