/* See codec_files.h. */
#include "definitions/own/codec_files.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_executor.h"
#include "apps/app_secrets.h"
#include "apps/task_files.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "containers/images/pins.h"
#include "definitions/codec_env.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"

enum {
    FILES_MAX = 256,   /* each path is compared with all others */
    ENTRIES_MAX = 512, /* with folders and links */
    FILE_PATH_MAX = 1024,
    /* A stored definition has at most 1 MiB, and one message launches a whole pod. */
    CONTENTS_MAX = 512 * 1024,
};

/* ---- paths ---- */

/* The path without "." and without repeated or final slashes. The caller frees it. */
static char *shortest_path(const char *path)
{
    char *out = mu_xstrdup(path);
    size_t root = path[0] == '/', at = root;
    for (const char *p = path; *p != '\0'; p += strspn(p, "/")) {
        size_t len = strcspn(p, "/");
        if (len > 1 || (len == 1 && p[0] != '.')) {
            if (at > root) {
                out[at++] = '/';
            }
            memcpy(out + at, p, len);
            at += len;
        }
        p += len;
    }
    out[at] = '\0';
    return out;
}

/* Return whether `path` is `dir` or lies below it. */
static bool is_at_or_below(const char *path, const char *dir)
{
    size_t len = strlen(dir);
    return len > 0 && strncmp(path, dir, len) == 0 &&
           (path[len] == '\0' || path[len] == '/');
}

static const char *file_path_fault(const char *given, const char *path)
{
    const char *slash = strrchr(given, '/');
    const char *name = slash != NULL ? slash + 1 : given;
    if (name[0] == '\0' || strcmp(name, ".") == 0) {
        return "must end with the name of a file";
    }
    for (const char *p = path; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ' || *p == '\\') {
            return "must not contain control characters or '\\'. Write '/' between "
                   "directories.";
        }
    }
    for (const char *p = path; *p != '\0'; p += strspn(p, "/")) {
        size_t len = strcspn(p, "/");
        if (len == 2 && memcmp(p, "..", 2) == 0) {
            return "must not contain '..'. A relative path is in the sandbox, and an "
                   "absolute one in the container.";
        }
        if (len > NAME_MAX || strlen(path) > FILE_PATH_MAX) {
            return "is too long: at most 1024 bytes, and 255 between two slashes";
        }
        p += len;
    }
    return is_at_or_below(path, "stdout") || is_at_or_below(path, "stderr")
               ? "is the task's log file. Choose another name."
               : NULL;
}

/* ---- reading ---- */

/* A number is refused, because people mean 420 in octal, and programs mean 0644. */
static uint32_t read_file_mode(const struct mrt_at *in, const json_t *o)
{
    const json_t *given = mrt_get(in, o, "mode");
    const char *text = json_is_string(given) ? json_string_value(given) : "";
    text += strncmp(text, "0o", 2) == 0 ? 2 : 0;
    size_t len = strspn(text, "01234567");
    uint32_t mode = 0;
    for (size_t i = 0; i < len && mode <= 0777; i++) {
        mode = mode * 8 + (uint32_t)(text[i] - '0');
    }
    if (given == NULL) {
        return 0;
    }
    if (len < 3 || text[len] != '\0' || mode > 0777) {
        mrt_refuse(in, "mode",
                   "must be octal digits in quotes, such as \"0400\" or \"0755\", and at "
                   "most \"0777\"");
    } else if (mode == 0 || ((mode & 0400) == 0 && mrt_get(in, o, "owner") == NULL)) {
        mrt_refuse(in, "mode",
                   "must let the task's user read the file, as \"0400\" does");
    }
    return mode & 0777;
}

/* The program base64 breaks its lines, and YAML keeps the breaks. */
static bool tidy_base64(char *text)
{
    size_t len = 0;
    for (const char *p = text; *p != '\0'; p++) {
        if (strchr(" \t\r\n", *p) == NULL) {
            text[len++] = *p;
        }
    }
    text[len] = '\0';
    MU_AUTO_BUF(bytes, len + 1);
    return base64_decode(text, len, BASE64_PADDED, &bytes) == 0;
}

static bool check_blob(const struct mrt_at *in, const json_t *o, const char *name)
{
    const char *digest = strchr(name, '@');
    if (!plug_image_is_pushed(name) || digest == NULL || !plug_is_digest(digest + 1)) {
        mrt_refuse(in, "blob",
                   "must have the form " PLUG_PUSHED_HOST "/REPOSITORY@sha256:DIGEST");
        return false;
    }
    if (mrt_get(in, o, "mode") != NULL || mrt_get(in, o, "owner") != NULL) {
        mrt_refuse(in, "blob",
                   "contains its own modes and owners. Remove 'mode' and 'owner'.");
        return false;
    }
    return true;
}

/* Returns the kind, or 0. The caller frees *out_source. */
static uint32_t
read_file_content(const struct mrt_at *in, const json_t *o, char **out_source)
{
    int count = (mrt_get(in, o, "text") != NULL) + (mrt_get(in, o, "base64") != NULL) +
                (mrt_get(in, o, "secret") != NULL) + (mrt_get(in, o, "folder") != NULL) +
                (mrt_get(in, o, "link") != NULL) + (mrt_get(in, o, "blob") != NULL);
    if (mrt_get(in, o, "from") != NULL) {
        mrt_refuse(in, "from",
                   "names a file on your computer, which only 'muster apply' can read. "
                   "Use that command, or send the content as 'text' or 'base64'.");
    } else if (count != 1) {
        mrt_problem_add(in->problems, MRT_MODEL, in->path,
                        "needs exactly one of 'text', 'base64' and 'secret', or else "
                        "'folder', 'link' or 'blob'");
    } else if (json_is_true(mrt_get(in, o, "folder"))) {
        *out_source = mu_xstrdup("");
        return MU_FILE_FOLDER;
    } else if (mrt_get(in, o, "folder") != NULL) {
        mrt_refuse(in, "folder", "must be true");
    } else if (mrt_read_text(in, o, "link", out_source)) {
        if (**out_source != '\0' && strlen(*out_source) < PATH_MAX &&
            mrt_get(in, o, "mode") == NULL) {
            return MU_FILE_LINK;
        }
        mrt_refuse(in, "link",
                   "must be a path of 1 to 4095 bytes, and a link has no 'mode'");
    } else if (mrt_read_text(in, o, "blob", out_source)) {
        return check_blob(in, o, *out_source) ? MU_FILE_BLOB : 0;
    } else if (mrt_read_text(in, o, "text", out_source)) {
        return MU_FILE_TEXT;
    } else if (mrt_read_text(in, o, "base64", out_source)) {
        if (tidy_base64(*out_source)) {
            return MU_FILE_BASE64;
        }
        mrt_refuse(in, "base64", "must be Base64, as the program 'base64' writes it");
    } else if (mrt_read_word(in, o, "secret", out_source)) {
        if (mrt_secret_source_fault(*out_source) == NULL) {
            return MU_FILE_SECRET;
        }
        mrt_refuse(in, "secret",
                   "must be a secret's source such as shop/db, without '..'");
    }
    return 0;
}

static void read_file_entry(const struct mrt_at *in, const json_t *o, struct mu_app *app)
{
    mu_auto_free char *given = NULL;
    mu_auto_free char *source = NULL;
    bool has_path = mrt_read_word(in, o, "path", &given);
    mu_auto_free char *path = has_path ? shortest_path(given) : NULL;
    const char *fault = has_path ? file_path_fault(given, path) : "is missing";
    if (fault != NULL) {
        mrt_refuse(in, "path", fault);
    }
    uint32_t kind = read_file_content(in, o, &source), mode = read_file_mode(in, o);
    /* A wrong entry keeps its place, so that later problems have the right index. */
    mu_files_add(&app->files, kind != 0 ? kind : MU_FILE_TEXT, fault == NULL ? path : "",
                 kind != 0 ? source : "")
        ->mode = mode;
    mu_auto_free char *owner = NULL;
    uint32_t uid, gid;
    if (mrt_read_text(in, o, "owner", &owner)) {
        (void)mu_files_add(&app->files, MU_FILE_OWNER, fault == NULL ? path : "", owner);
        if (!plug_file_owner_parse(owner, &uid, &gid)) {
            mrt_refuse(in, "owner",
                       "must be the numbers of a user and a group in quotes, such as "
                       "\"999:999\"");
        }
    }
    if (fault == NULL && path[0] != '/' && (owner != NULL || kind >= MU_FILE_FOLDER)) {
        mrt_refuse(in, "path",
                   "must be absolute for 'folder', 'link', 'blob' and 'owner'");
    }
}

void mrt_files_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *list = mrt_read_array(at, body, "files");
    size_t i;
    json_t *o;
    mu_files_release(&app->files);
    size_t file_count = 0;
    json_array_foreach (list, i, o) {
        file_count += !json_is_true(json_object_get(o, "folder")) &&
                      !json_is_string(json_object_get(o, "link")) &&
                      !json_is_string(json_object_get(o, "blob"));
    }
    if (file_count > FILES_MAX || json_array_size(list) > ENTRIES_MAX) {
        mrt_refuse(at, "files",
                   file_count > FILES_MAX ? "got too many entries, expected 256 or less"
                                          : "got too many entries, expected 512 or less "
                                            "with directories and links");
        return;
    }
    json_array_foreach (list, i, o) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "files", i, path);
        if (json_is_object(o)) {
            read_file_entry(&(struct mrt_at){at->problems, path}, o, app);
        } else {
            mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsobject");
        }
    }
}

void mrt_files_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_files_append(&app->files, &stored->files);
}

/* ---- checking ---- */

static void add_mount_point(struct mu_strings *points, const char *written)
{
    mu_auto_free char *path = shortest_path(written != NULL ? written : "");
    mu_strings_add(points, path);
}

static void list_mount_points(const struct mu_app *app, struct mu_strings *out)
{
    for (size_t i = 0; app->pod != NULL && i < app->pod->container_count; i++) {
        const struct mu_pod_container *c = &app->pod->containers[i];
        for (size_t k = 0; k < c->mount_count; k++) {
            add_mount_point(out, c->mounts[k].path);
        }
    }
    if (app->pod != NULL) {
        return;
    }
    for (size_t i = 0; i < app->volumes.count; i++) {
        add_mount_point(out, app->volumes.v[i].container_path);
    }
    for (size_t i = 0; i < app->disk_count; i++) {
        add_mount_point(out, app->disks[i].container_path);
    }
    for (size_t i = 0; i < app->borrows.count; i++) {
        add_mount_point(out, app->borrows.v[i].key);
    }
    for (size_t i = 0; i < app->externals.count; i++) {
        add_mount_point(out, app->externals.v[i].container_path);
    }
    for (size_t i = 0; i < app->secret_volumes.count; i++) {
        add_mount_point(out, app->secret_volumes.v[i].key);
    }
}

static bool may_hold_entries(const struct mu_task_file *f)
{
    return f->kind == MU_FILE_FOLDER || f->kind == MU_FILE_BLOB;
}

/* A file with an absolute path is mounted, so it may lie in a volume. In the sandbox, the
 * volume would hide the file. */
static const char *file_place_fault(const struct mu_app *app,
                                    const struct mu_task_file *f,
                                    const struct mu_strings *points)
{
    bool is_in_folder = false;
    for (const struct mu_task_file *other = app->files.v; other < f; other++) {
        bool is_below =
            other->kind != MU_FILE_OWNER && is_at_or_below(f->path, other->path);
        is_in_folder = is_below ? other->kind == MU_FILE_FOLDER : is_in_folder;
        if ((is_below && !may_hold_entries(other)) ||
            is_at_or_below(other->path, f->path)) {
            return "is the path of an earlier entry, or one of the two is inside the "
                   "other.";
        }
    }
    if (f->kind == MU_FILE_LINK && !is_in_folder) {
        return "must be inside an earlier entry with 'folder', because it is a link.";
    }
    for (size_t i = 0; i < points->count; i++) {
        /* A folder may hold mount points. */
        bool may_hold = may_hold_entries(f) && strcmp(points->v[i], f->path) != 0;
        if (is_at_or_below(points->v[i], f->path) && !may_hold) {
            return "is the path of a volume, or of a directory above one.";
        }
        if (f->path[0] != '/' && is_at_or_below(f->path, points->v[i])) {
            return "is inside a volume, which would hide the file.";
        }
    }
    return NULL;
}

void mrt_files_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    const char *hint = is_kept ? " The stored definition has these files. Send new "
                                 "'files', or null to remove them."
                               : "";
    char path[MRT_PATH_MAX], member[MRT_PATH_MAX];
    if (app->files.count == 0) {
        return;
    }
    if (plug_app_has_executor(app)) {
        mrt_path(at, "files", path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "An app with a custom 'executor' cannot have 'files'. Remove one "
                        "of the two.%s",
                        hint);
    }
    if (plug_files_bytes(app) > CONTENTS_MAX) {
        mrt_path(at, "files", path);
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "have more than 512 KiB of 'text' and 'base64' together%s. Put "
                        "large files into the image, or download them.%s",
                        app->pod != NULL ? ", counted once for each container" : "",
                        hint);
    }
    struct mu_strings points = {0};
    list_mount_points(app, &points);
    for (size_t i = 0, owners = 0; i < app->files.count; i++) {
        if (app->files.v[i].kind == MU_FILE_OWNER) {
            owners++;
            continue;
        }
        const char *fault = file_place_fault(app, &app->files.v[i], &points);
        if (fault != NULL) {
            mrt_path_index(at, "files", i - owners, path);
            mrt_path(&(struct mrt_at){at->problems, path}, "path", member);
            mrt_problem_add(at->problems, MRT_MODEL, member, "%s%s", fault, hint);
        }
    }
    mu_strings_release(&points);
}

/* ---- writing ---- */

static const char *file_source_key(const struct mu_task_file *f)
{
    switch (f->kind) {
    case MU_FILE_TEXT:
        return "text";
    case MU_FILE_BASE64:
        return "base64";
    case MU_FILE_LINK:
        return "link";
    case MU_FILE_BLOB:
        return "blob";
    default:
        return "secret";
    }
}

void mrt_files_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->files.count == 0) {
        return;
    }
    plug_kv_array(w, "files");
    for (size_t i = 0; i < app->files.count; i++) {
        const struct mu_task_file *f = &app->files.v[i];
        char mode[16];
        if (f->kind == MU_FILE_OWNER) {
            continue;
        }
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "path", f->path);
        if (f->kind == MU_FILE_FOLDER) {
            mu_jw_kv_bool(w, "folder", true);
        } else {
            mu_jw_kv_string(w, file_source_key(f), f->source);
        }
        plug_kv_optional(w, "owner", plug_file_owner(&app->files, i));
        (void)snprintf(mode, sizeof(mode), "%04o", (unsigned)f->mode); /* fits */
        plug_kv_optional(w, "mode", f->mode != 0 ? mode : NULL);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}
