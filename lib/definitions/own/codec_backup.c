/* See codec_backup.h. */
#include "definitions/own/codec_backup.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "base/alloc.h"
#include "cron/cron.h"
#include "interfaces/role_check.h"
#include "kit/json_members.h"

enum { BACKUP_FREEZE, BACKUP_STOP, BACKUP_COMMAND };
enum { BACKUP_TEXT_MAX = 1024, BACKUP_JSON_MAX = 64 * 1024, BACKUP_SECONDS_MAX = 86400 };

/* Each function copy_...() checks a member, and writes it or its default. */

static void copy_target(const struct mrt_at *at, const json_t *o, struct mu_jw *w)
{
    mu_auto_free char *to = NULL;
    if (!mrt_read_word(at, o, "to", &to) || to[0] == '\0' || to[0] == '-' ||
        strlen(to) > 63 ||
        to[strspn(to, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0') {
        mrt_refuse(at, "to",
                   "must be the name of a target of 'muster backup target add': up to 63 "
                   "lower-case letters, digits and dashes");
    }
    mu_jw_kv_string(w, "to", to);
}

static void copy_schedule(const struct mrt_at *at,
                          const json_t *o,
                          const char *usual,
                          struct mu_jw *w)
{
    mu_auto_free char *text = mu_xstrdup(usual);
    struct cron_line *line = NULL;
    struct mu_error err;
    (void)mrt_read_word(at, o, "schedule", &text);
    if (strlen(text) > BACKUP_TEXT_MAX) {
        mrt_refuse(at, "schedule", "must not be longer than 1024 characters");
    } else if (cron_parse(text, &line, &err) < 0) {
        mrt_refuse(at, "schedule", err.text);
    } else {
        cron_line_destroy(line);
    }
    mu_jw_kv_string(w, "schedule", text);
}

static void copy_zone(const struct mrt_at *at, const json_t *o, struct mu_jw *w)
{
    mu_auto_free char *name = mu_xstrdup("UTC");
    if (mrt_read_word(at, o, "timezone", &name)) {
        struct cron_zones *zones = cron_zones_create(NULL);
        const struct cron_zone *zone;
        struct mu_error err;
        if (cron_zone_get(zones, name, &zone, &err) < 0) {
            mrt_refuse(at, "timezone", err.text);
        }
        cron_zones_destroy(zones);
    }
    mu_jw_kv_string(w, "timezone", name);
}

static void copy_seconds(const struct mrt_at *at,
                         const json_t *o,
                         const char *key,
                         int64_t value,
                         struct mu_jw *w)
{
    (void)mrt_read_int(at, o, key, 1, BACKUP_SECONDS_MAX, &value);
    mu_jw_kv_int(w, key, value);
}

static bool copy_cmd(const struct mrt_at *at, const json_t *o, struct mu_jw *w)
{
    mu_auto_free char *cmd = NULL;
    if (!mrt_read_text(at, o, "cmd", &cmd)) {
        return false;
    }
    if (cmd[strspn(cmd, " \t\r\n")] == '\0') {
        mrt_refuse(at, "cmd", "must not be empty");
    }
    mu_jw_kv_string(w, "cmd", cmd);
    return true;
}

static bool copy_dump_path(const struct mrt_at *at, const json_t *o, struct mu_jw *w)
{
    mu_auto_free char *path = NULL;
    if (!mrt_read_word(at, o, "path", &path)) {
        return false;
    }
    size_t len = strlen(path);
    if (len > 0 && path[len - 1] == '/') {
        path[len - 1] = '\0';
    }
    mu_auto_free char *framed = mu_xasprintf("/%s/", path);
    if (len > BACKUP_TEXT_MAX || strstr(framed, "//") != NULL ||
        strstr(framed, "/./") != NULL || strstr(framed, "/../") != NULL) {
        mrt_refuse(at, "path",
                   "must be a relative path such as \"data/dump\", without '.' and '..'");
    }
    mu_jw_kv_string(w, "path", path);
    return true;
}

static void copy_method(const struct mrt_at *at, const json_t *o, struct mu_jw *w)
{
    static const char *const names[] = {"freeze", "stop", "command", NULL};
    static const int64_t pauses_s[] = {10, 120, 3600};
    int method = mrt_read_enum(at, o, "method", names);
    method = method < 0 ? BACKUP_FREEZE : method;
    mu_jw_kv_string(w, "method", names[method]);
    bool dumps = method == BACKUP_COMMAND;
    const char *fault = dumps ? "is needed for the method \"command\""
                              : "is only for the method \"command\"";
    if (copy_cmd(at, o, w) != dumps) {
        mrt_refuse(at, "cmd", fault);
    }
    if (copy_dump_path(at, o, w) != dumps) {
        mrt_refuse(at, "path", fault);
    }
    copy_seconds(at, o, "maxPauseSeconds", pauses_s[method], w);
    /* A pause would cost the holder its role. */
    bool follows_role = false;
    if (mrt_read_bool(at, o, "followsRole", &follows_role) && follows_role) {
        if (!dumps) {
            mrt_refuse(at, "followsRole", fault);
        }
        mu_jw_kv_bool(w, "followsRole", true);
    }
}

static void copy_keep(const struct mrt_at *at, const json_t *backup, struct mu_jw *w)
{
    static const struct {
        const char *key;
        int64_t usual;
    } periods[] = {{"last", 3},   {"hourly", 0},  {"daily", 7},
                   {"weekly", 4}, {"monthly", 6}, {"yearly", 0}};
    const json_t *o = mrt_read_object(at, backup, "keep");
    char path[MRT_PATH_MAX];
    mrt_path(at, "keep", path);
    const struct mrt_at in = {at->problems, path};
    int64_t sum = 0;
    plug_kv_object(w, "keep");
    for (size_t i = 0; i < MU_COUNT_OF(periods); i++) {
        int64_t count = o == NULL ? periods[i].usual : 0;
        (void)mrt_read_int(&in, o, periods[i].key, 0, 10000, &count);
        if (count > 0) {
            mu_jw_kv_int(w, periods[i].key, count);
        }
        sum += count;
    }
    mu_jw_object_end(w);
    if (sum == 0) {
        mrt_refuse(at, "keep",
                   "would keep no backup. Set 'last', 'hourly', 'daily', 'weekly', "
                   "'monthly' or 'yearly' to 1 or more.");
    }
}

static void copy_verify(const struct mrt_at *at, const json_t *backup, struct mu_jw *w)
{
    const json_t *o = mrt_read_object(at, backup, "verify");
    char path[MRT_PATH_MAX];
    mrt_path(at, "verify", path);
    const struct mrt_at in = {at->problems, path};
    plug_kv_object(w, "verify");
    copy_schedule(&in, o, "0 5 * * 0", w);
    (void)copy_cmd(&in, o, w);
    copy_seconds(&in, o, "timeLimitSeconds", 3600, w);
    mu_jw_object_end(w);
}

void mrt_backup_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *o = mrt_read_object(at, body, "backup");
    mu_text_set(&app->backup_json, NULL);
    if (o == NULL) {
        return;
    }
    char path[MRT_PATH_MAX];
    mrt_path(at, "backup", path);
    const struct mrt_at in = {at->problems, path};
    MU_AUTO_BUF(text, BACKUP_JSON_MAX);
    struct mu_jw w;
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    copy_target(&in, o, &w);
    copy_schedule(&in, o, "0 3 * * *", &w);
    copy_zone(&in, o, &w);
    copy_method(&in, o, &w);
    copy_keep(&in, o, &w);
    copy_verify(&in, o, &w);
    mu_jw_object_end(&w);
    if (text.overflow) {
        mrt_refuse(at, "backup",
                   "must not be larger than 64 KiB. Put long commands into 'files'.");
    } else {
        app->backup_json = mu_xstrdup(mu_buf_str(&text));
    }
}

void mrt_backup_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_text_set(&app->backup_json, stored->backup_json);
}

void mrt_backup_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (app->backup_json == NULL) {
        return;
    }
    json_auto_t *o = json_loads(app->backup_json, 0, NULL);
    const char *dump = json_string_value(json_object_get(o, "path"));
    mu_auto_free char *volume =
        dump != NULL ? mu_xstrndup(dump, strcspn(dump, "/")) : NULL;
    const char *key = "backup", *fault = NULL;
    if (app->disk_count == 0) {
        fault = app->borrows.count > 0 ? "saves only the app's own persistent volumes. "
                                         "Give it to the app that owns the volume."
                                       : "needs an app with a persistent volume.";
    } else if (dump != NULL && app->holds_only) {
        key = "backup/method";
        fault = "cannot be \"command\", because an app with 'holdsOnly' has no task.";
    } else if (dump != NULL && plug_disk_at(app, volume) == NULL) {
        key = "backup/path";
        fault = "must begin with the containerPath of a persistent volume.";
    } else if (json_is_true(json_object_get(o, "followsRole")) &&
               !plug_has_role_check(app)) {
        key = "backup/followsRole";
        fault = "needs an entry of 'expose' with a 'roleCheck'.";
    }
    if (fault != NULL) {
        char path[MRT_PATH_MAX];
        mrt_path(at, key, path);
        mrt_problem_add(
            at->problems, MRT_MODEL, path, "%s%s", fault,
            is_kept ? " The stored definition has 'backup'. Send null to remove it."
                    : "");
    }
}

void mrt_backup_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->backup_json != NULL) {
        mu_jw_key(w, "backup");
        mu_jw_raw(w, app->backup_json, strlen(app->backup_json));
    }
}
