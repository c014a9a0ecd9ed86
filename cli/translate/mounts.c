/* See mounts.h. */
#include "cli/translate/mounts.h"

#include <errno.h>
#include <limits.h>
#include <math.h>
#include <string.h>
#include <sys/stat.h>

#include "apps/backups/pins.h"
#include "apps/mounts/parameters.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/utf8.h"
#include "cli/fields.h"
#include "cli/images/key_files.h"
#include "cli/translate/blobs.h"
#include "cli/translate/carried.h"
#include "cli/translate/copies.h"
#include "cli/translate/postponed.h"
#include "cli/translate/stored/uses.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"
#include "containers/required_mounts.h"
#include "rights/settings.h"

enum {
    /* A volume can grow later, but it cannot shrink. */
    VOLUME_DEFAULT_MB = 1024,
    /* The masters' limits for `files` and for a stored secret. */
    SENT_FILES_MAX = CMP_COPIED_FILES_MAX,
    SENT_BYTES_MAX = CMP_COPIED_BYTES_MAX,
    SECRET_BYTES_MAX = CLI_SECRET_BYTES_MAX,
    SENT_DEPTH_MAX = 16,
};

struct mounting {
    struct cmp_apps *all;
    struct cmp_run *r;
    struct cmp_app *a;
    size_t sent_bytes;
    struct cmp_node *files; /* a list of maps with the members of `files` */
    const char *sent_root;  /* the real path of the mount that is being sent */
    bool is_suspect;        /* the file that is being sent may hold a key */
};

static json_t *base64_json(const char *data, size_t len)
{
    MU_AUTO_BUF(text, 2 * CMP_TEXT_MAX);
    base64_append(&text, data, len, BASE64_PADDED);
    return json_string(mu_buf_str(&text));
}

/* The end of a refusal that only the bridge form needs. */
static const char *way_out(const struct mounting *m)
{
    return m->all->is_private || cmp_is_global(m->a)
               ? ""
               : " With --network=private, the file works as it is.";
}

/* ---- files ---- */

static struct cmp_node *add_sent_file(struct mounting *m,
                                      const struct cmp_node *at,
                                      const char *path,
                                      const char *mode)
{
    struct cmp_node *file = cmp_new(m->r, CLI_NODE_MAP, at);
    cmp_put_text(m->r, file, "path", path);
    if (strcmp(mode, "0444") != 0) {
        cmp_put_text(m->r, file, "mode", mode);
    }
    cmp_append(m->files, file);
    return file;
}

static bool is_beyond_limits(const struct mounting *m)
{
    size_t count = 0;
    CMP_EACH(file, m->files)
    {
        count += cmp_get(file, "folder") == NULL && cmp_get(file, "link") == NULL &&
                 cmp_get(file, "blob") == NULL;
    }
    return count > SENT_FILES_MAX || m->sent_bytes > SENT_BYTES_MAX;
}

static bool is_sending_too_much(struct mounting *m, const struct cmp_node *at)
{
    if (!is_beyond_limits(m)) {
        return false;
    }
    cmp_error(m->r, at,
              "The files of '%s' are more than the 256 files and 512 KiB that a "
              "definition can hold. Put them into the image.%s",
              m->a->service->key, way_out(m));
    return true;
}

static void
put_content(struct mounting *m, struct cmp_node *file, const char *data, size_t len)
{
    MU_AUTO_BUF(encoded, 2 * CMP_TEXT_MAX);
    bool is_text = strlen(data) == len && mu_utf8_is_valid(data, len);
    if (!is_text) {
        base64_append(&encoded, data, len, BASE64_PADDED);
        data = mu_buf_str(&encoded);
    } else if (strstr(data, "PRIVATE KEY-----") != NULL) {
        cmp_warn(m->r, file,
                 "'%s' has a private key, which everybody who may see the app can read. "
                 "Move it to 'secrets'.",
                 cmp_text(file, "path", ""));
    }
    m->sent_bytes += strlen(data);
    cmp_put_text(m->r, file, is_text ? "text" : "base64",
                 mu_arena_strdup(&m->r->arena, data));
}

/* Whether programs only read a folder at this path, although it is mounted for writing.
 */
static bool is_for_settings(const char *target)
{
    static const char *const starts[] = {"/docker-entrypoint", "/etc/nginx",
                                         "/usr/share/nginx",   "/etc/prometheus",
                                         "/etc/grafana",       "/etc/mysql"};
    for (size_t i = 0; i < MU_COUNT_OF(starts); i++) {
        if (cmp_begins(target, starts[i])) {
            return true;
        }
    }
    return false;
}

/* Return the absolute path without links. *out_mode is 0 if there is no such file. */
static const char *real_path_of(struct cmp_run *r, const char *path, unsigned *out_mode)
{
    MU_AUTO_BUF(real, PATH_MAX);
    *out_mode = r->world->find(r->world->arg, path, &real);
    return *out_mode != 0 ? mu_arena_strdup(&r->arena, mu_buf_str(&real))
                          : cmp_absolute(r, path);
}

/* The top-level secret whose file this is, or NULL. */
static const struct cmp_node *secret_in(struct mounting *m, const char *path)
{
    unsigned mode;
    const char *real = real_path_of(m->r, path, &mode);
    CMP_EACH(secret, cmp_get(m->all->root, "secrets"))
    {
        const struct cmp_node *file = cmp_get(secret, "file");
        if (file != NULL && !cmp_is_full(m->r) &&
            strcmp(real, real_path_of(m->r, cmp_path(m->r, file->folder, file->text),
                                      &mode)) == 0) {
            return secret;
        }
    }
    return NULL;
}

/* A file that holds a secret must not get into the definition, also not with its folder.
 */
static bool may_be_sent(struct mounting *m, const struct cmp_node *at, const char *path)
{
    unsigned mode;
    const char *real = real_path_of(m->r, path, &mode);
    const struct cmp_node *secret = secret_in(m, path);
    if (secret != NULL) {
        cmp_error(m->r, at,
                  "'%s' holds the secret '%s', which must not get into the definition. "
                  "Name it in the service's 'secrets', and mount only other files.",
                  path, secret->key);
        return false;
    }
    if (strcmp(strrchr(real, '/'), "/.env") == 0) {
        cmp_warn(m->r, at,
                 "Everybody who may see the app can read '%s'. If it has passwords, move "
                 "it to 'secrets'.",
                 path);
    }
    return true;
}

/* Whether the stored entry of `files` shows this content already. */
static bool shows_content(const json_t *old, const struct mu_buf *bytes)
{
    json_auto_t *encoded = base64_json(mu_buf_str(bytes), bytes->len);
    return json_equal(json_object_get(old, "base64"), encoded) ||
           (strlen(mu_buf_str(bytes)) == bytes->len &&
            cli_is(old, "text", mu_buf_str(bytes)));
}

/* Return true if the content of a key file has become a stored secret. `is_suspect`: the
 * file may have passwords, whatever its content looks like. */
static bool store_as_secret(struct mounting *m,
                            struct cmp_node *file,
                            const char *path,
                            const struct mu_buf *bytes,
                            bool is_suspect)
{
    const struct cmp_copy_place at = {m->all, m->a, file, cmp_text(file, "path", "")};
    const json_t *old = cmp_copies_stored(&at);
    bool was_secret = json_object_get(old, "secret") != NULL;
    bool is_key =
        cli_has_private_key(mu_buf_str(bytes), strlen(mu_buf_str(bytes)), bytes->len) ||
        (path != NULL && secret_in(m, path) != NULL);
    if (!m->all->is_private || bytes->len == 0 || !(is_key || is_suspect || was_secret)) {
        return false;
    }
    bool is_large = bytes->len > SECRET_BYTES_MAX;
    if (is_large || (!was_secret && m->all->cluster->lacks_secrets)) {
        cmp_warn(m->r, file, "Everybody who may see the app can read %s, because %s.",
                 at.target,
                 is_large
                     ? "a secret has at most 256 KiB"
                     : "the masters store no secrets. See 'muster secret key create'");
        return false;
    }
    /* The masters may have got their key for secrets since the last deploy. */
    if (shows_content(old, bytes)) {
        if (cmp_files_must_wait(m->all, m->a)) {
            return false;
        }
        (void)json_array_append_new(
            m->all->out->corrections,
            json_pack(
                "{s:s, s:s+}", "id", m->a->id, "text", at.target,
                " becomes a stored secret. Earlier versions of the app still show it."));
    }
    const struct cmp_app *owner = m->a->original != NULL ? m->a->original : m->a;
    const char *place = mu_arena_printf(&m->r->arena, "%s:%s", owner->name, at.target);
    const char *name = mu_arena_printf(&m->r->arena, "%s/%s", m->all->group + 1,
                                       cmp_store_name(m->r, "file", place));
    cmp_json_set(m->all->out->secrets, name,
                 m->all->reads_secrets ? base64_json(mu_buf_str(bytes), bytes->len)
                                       : json_null());
    cmp_put_text(m->r, file, "secret", name);
    return true;
}

/* Give the entry its content, after its owner and mode. `path` is its file, or NULL. */
static bool fill_file(struct mounting *m,
                      struct cmp_node *file,
                      const char *path,
                      const struct mu_buf *bytes)
{
    bool looks_secret = path != NULL && cmp_copies_look_secret(file, path);
    if (store_as_secret(m, file, path, bytes, m->is_suspect || looks_secret)) {
        return true;
    }
    put_content(m, file, mu_buf_str(bytes), bytes->len);
    return path == NULL || (m->all->is_private && bytes->len == 0) ||
           may_be_sent(m, file, path);
}

/* Return false if the path must not be opened. */
static bool check_sent_path(struct mounting *m,
                            const struct cmp_node *entry,
                            const char *path,
                            int depth,
                            unsigned *out_mode)
{
    const char *real = real_path_of(m->r, path, out_mode);
    m->sent_root = depth == 0 ? real : m->sent_root;
    if (*out_mode == 0) {
        return true; /* the reading names the cause */
    }
    /* A container would see only the link, and not the user's file behind it. */
    if (!cmp_lies_in(real, m->sent_root)) {
        cmp_error(m->r, entry,
                  "'%s' is a symlink that points outside the mounted directory. Remove "
                  "it, or mount its target.",
                  path);
        return false;
    }
    /* The opening of a pipe would wait for a writer. */
    if (!S_ISREG(*out_mode) && !S_ISDIR(*out_mode)) {
        cmp_error(m->r, entry,
                  "'%s' is a pipe, a socket or a device, so it cannot be sent along. For "
                  "one of the host, write an absolute path.",
                  path);
        return false;
    }
    return true;
}

/* Send a file of the user's machine, or the files of a folder. */
static bool send_path(struct mounting *m,
                      const struct cmp_node *entry,
                      const char *path,
                      const char *target,
                      int depth)
{
    MU_AUTO_BUF(bytes, SENT_BYTES_MAX);
    bool is_folder = false, is_read_only = cmp_is(entry, "read_only", "true");
    unsigned mode;
    if (!check_sent_path(m, entry, path, depth, &mode)) {
        return false;
    }
    int status =
        depth > SENT_DEPTH_MAX ? -ELOOP : cmp_read(m->r, path, &bytes, &is_folder);
    if (status == -EFBIG) {
        m->sent_bytes += SENT_BYTES_MAX + 1;
        return !is_sending_too_much(m, entry);
    }
    if (status < 0) {
        cmp_error(
            m->r, entry,
            "'%s' cannot be read: %s. For data, use a named volume, such as data:%s.%s",
            path, mu_strerror(status), cmp_text(entry, "target", ""), way_out(m));
        return false;
    }
    if (depth == 0 && is_folder &&
        (bytes.len == 0 || (!is_read_only && !is_for_settings(target)))) {
        cmp_error(m->r, entry,
                  "The directory '%s' is on this machine, and the service runs on "
                  "another. For data, use a named volume, such as data:%s. To send its "
                  "files along, add ':ro'.%s",
                  path, target, way_out(m));
        return false;
    }
    if (depth == 0 && !is_read_only) {
        cmp_warn(m->r, entry,
                 "The service gets a copy of '%s' that it cannot change. If that is "
                 "enough, add ':ro'.%s",
                 path,
                 m->all->is_private && !cmp_is_global(m->a)
                     ? " If not, make it 'both' in 'x-muster.mounts'."
                     : "");
    }
    if (!is_folder) {
        bool is_program = (mode & S_IXUSR) != 0;
        const struct cmp_copy_place at = {m->all, m->a, entry, target};
        struct cmp_node *file =
            add_sent_file(m, entry, target, is_program ? "0555" : "0444");
        json_auto_t *scan =
            depth == 0 && is_read_only ? cmp_copies_look(m->r, path) : NULL;
        if (cmp_copies_are_exact(&at, scan)) {
            cmp_copies_put_rights(&at, file, json_object_get(scan, "top"));
        }
        return fill_file(m, file, path, &bytes) && !is_sending_too_much(m, entry);
    }
    for (const char *name = mu_buf_str(&bytes); *name != '\0'; name += strlen(name) + 1) {
        if (!mu_utf8_is_valid(name, strlen(name))) {
            cmp_error(m->r, entry, "A name in '%s' is not UTF-8. Rename that file.",
                      path);
            return false;
        }
        if (!send_path(m, entry, mu_arena_printf(&m->r->arena, "%s/%s", path, name),
                       mu_arena_printf(&m->r->arena, "%s/%s", target, name), depth + 1)) {
            return false;
        }
    }
    return true;
}

static struct cmp_node *
add_folder(struct mounting *m, const struct cmp_node *at, const char *path)
{
    struct cmp_node *folder = add_sent_file(m, at, path, "0444");
    cmp_put_text(m->r, folder, "folder", "true")->is_quoted = false;
    return folder;
}

static bool send_exact_folder(struct mounting *m,
                              const struct cmp_copy_place *at,
                              const char *path,
                              const json_t *scan)
{
    size_t i;
    const json_t *found;
    cmp_copies_put_rights(at, add_folder(m, at->entry, at->target),
                          json_object_get(scan, "top"));
    json_array_foreach (json_object_get(scan, "entries"), i, found) {
        MU_AUTO_BUF(bytes, SENT_BYTES_MAX);
        const char *from =
            mu_arena_printf(&m->r->arena, "%s/%s", path, cli_text(found, "path"));
        const char *to =
            mu_arena_printf(&m->r->arena, "%s/%s", at->target, cli_text(found, "path"));
        unsigned mode = (unsigned)cli_integer(found, "mode");
        struct cmp_node *file = S_ISDIR(mode) ? add_folder(m, at->entry, to)
                                              : add_sent_file(m, at->entry, to, "0444");
        cmp_copies_put_rights(at, file, found);
        m->is_suspect = json_is_true(json_object_get(found, "isExtra"));
        if (S_ISLNK(mode)) {
            cmp_put_text(m->r, file, "link",
                         mu_arena_strdup(&m->r->arena, cli_text(found, "link")));
        } else if (S_ISREG(mode) && (!cmp_read_file(m->r, at->entry, from, &bytes) ||
                                     !fill_file(m, file, from, &bytes))) {
            return false;
        }
    }
    return !is_sending_too_much(m, at->entry);
}

static bool
send_blob(struct mounting *m, const struct cmp_copy_place *at, const char *path)
{
    size_t i;
    const json_t *key, *pack = cmp_blobs_get(at);
    if (json_is_null(pack)) {
        cmp_warn(m->r, at->entry,
                 "The definition lacks '%s', which only 'muster apply' can upload.",
                 path);
        return true;
    }
    /* A single key file leaves nothing to pack. */
    bool is_only_key = json_array_size(json_object_get(pack, "layers")) == 0;
    if (!is_only_key) {
        cmp_put_text(m->r, add_sent_file(m, at->entry, at->target, "0444"), "blob",
                     cmp_blobs_name(at));
    }
    m->is_suspect = true;
    json_array_foreach (json_object_get(pack, "keys"), i, key) {
        MU_AUTO_BUF(bytes, SECRET_BYTES_MAX);
        const char *rest =
            is_only_key ? ""
                        : mu_arena_printf(&m->r->arena, "/%s", cli_text(key, "path"));
        const char *from = mu_arena_printf(&m->r->arena, "%s%s", path, rest);
        struct cmp_node *file = add_sent_file(
            m, at->entry, mu_arena_printf(&m->r->arena, "%s%s", at->target, rest),
            "0444");
        cmp_copies_put_rights(at, file, key);
        if (!cmp_read_file(m->r, at->entry, from, &bytes) ||
            !fill_file(m, file, from, &bytes)) {
            return false;
        }
    }
    return !is_sending_too_much(m, at->entry);
}

/* The scan of a folder that gets an exact copy, or NULL. The caller releases it. */
static json_t *
scan_exact_folder(struct mounting *m, const struct cmp_copy_place *at, const char *path)
{
    unsigned mode;
    const struct cmp_world *w = m->r->world;
    if (!cmp_is_global(m->a) || !m->all->is_private || w->scan == NULL) {
        return json_incref(
            json_object_get(m->all->scans, cmp_text(at->entry, "scan", "")));
    }
    /* paths.c plans only blobs for a global service, which can have no volume. */
    json_auto_t *order = json_pack("{sssbsi}", "folder", real_path_of(m->r, path, &mode),
                                   "sendsIgnored", true, "maxBytes", SENT_BYTES_MAX);
    json_auto_t *scan =
        order != NULL && S_ISDIR(mode) && cmp_is(at->entry, "read_only", "true")
            ? w->scan(w->arg, order)
            : NULL;
    bool is_whole = json_object_get(scan, "entries") != NULL &&
                    json_object_get(scan, "error") == NULL;
    return is_whole && cmp_copies_are_exact(at, scan) ? json_incref(scan) : NULL;
}

static bool send_mount(struct mounting *m,
                       const struct cmp_node *entry,
                       const char *path,
                       const char *target)
{
    unsigned mode;
    const struct cmp_copy_place at = {m->all, m->a, entry, cmp_absolute(m->r, target)};
    cmp_blobs_find_missing(&at, path);
    cmp_copies_find_missing(&at, path);
    if (cmp_blobs_get(&at) != NULL) {
        return send_blob(m, &at, path);
    }
    json_auto_t *scan = scan_exact_folder(m, &at, path);
    if (scan != NULL) {
        return send_exact_folder(m, &at, path, scan);
    }
    if (cmp_get(entry, "copies") == NULL) {
        return send_path(m, entry, path, target, 0);
    }
    m->sent_root = real_path_of(m->r, path, &mode);
    CMP_EACH(file, cmp_get(entry, "copies"))
    {
        const char *name = cmp_text(file, "path", "");
        m->is_suspect = cmp_is(file, "is_ignored", "true");
        if (!send_path(m, entry, mu_arena_printf(&m->r->arena, "%s/%s", path, name),
                       mu_arena_printf(&m->r->arena, "%s/%s", target, name), 1)) {
            return false;
        }
    }
    return true;
}

/* Return the top-level volume, secret or config that the entry names, or NULL. */
static const struct cmp_node *
declaration_of(struct mounting *m, const struct cmp_node *entry, const char *section)
{
    const char *source = cmp_text(entry, "source", "");
    const struct cmp_node *declared = cmp_member(cmp_get(m->all->root, section), source);
    if (declared == NULL) {
        cmp_error(m->r, entry, "'%s' is not among the top-level '%s'. Declare it there.",
                  source, section);
    }
    return declared;
}

/* Append the value of a secret or config. A failure is an error. */
static bool
read_content(struct mounting *m, const struct cmp_node *declared, struct mu_buf *out)
{
    const struct cmp_node *file = cmp_get(declared, "file");
    const struct cmp_node *variable = cmp_get(declared, "environment");
    const char *content =
        variable != NULL ? variable->value : cmp_text(declared, "content", NULL);
    if (file != NULL) {
        return cmp_read_file(m->r, file, cmp_path(m->r, file->folder, file->text), out);
    }
    if (content != NULL && mu_buf_puts(out, content) == 0) {
        return true;
    }
    if (content != NULL) {
        cmp_error(m->r, declared, "'%s' is larger than %zu KiB.", declared->key,
                  out->max / 1024);
    } else if (variable != NULL) {
        cmp_error(m->r, declared,
                  "'%s' needs the variable %s. Set it, or add it to .env.", declared->key,
                  variable->text);
    } else {
        cmp_error(m->r, declared, "'%s' has no value. Give it a 'file'.", declared->key);
    }
    return false;
}

static void mount_config(struct mounting *m, const struct cmp_node *entry)
{
    const struct cmp_node *config = declaration_of(m, entry, "configs");
    MU_AUTO_BUF(bytes, SENT_BYTES_MAX);
    if (config == NULL) {
        return;
    }
    const char *target = cmp_text(entry, "target", config->key);
    const struct cmp_node *file = cmp_get(config, "file");
    const char *path = file != NULL ? cmp_path(m->r, file->folder, file->text) : NULL;
    if (cmp_is(config, "external", "true")) {
        cmp_error(m->r, config,
                  "Muster stores no configs of their own. Give '%s' a 'file', or make it "
                  "a secret.",
                  config->key);
    } else if (read_content(m, config, &bytes)) {
        target = target[0] == '/' ? target : mu_arena_printf(&m->r->arena, "/%s", target);
        struct cmp_node *copy =
            add_sent_file(m, entry, target, cmp_text(entry, "mode", "0444"));
        cmp_copies_put_declared(&(struct cmp_copy_place){m->all, m->a, entry, target},
                                copy, path);
        (void)fill_file(m, copy, path, &bytes); /* it reports its error */
    }
    if (cmp_get(config, "name") != NULL) {
        cmp_needless(m->r, "configs.*.name");
    }
}

static void mount_secret(struct mounting *m, const struct cmp_node *entry)
{
    const struct cmp_node *secret = declaration_of(m, entry, "secrets");
    if (secret == NULL) {
        return;
    }
    /* The project's own secrets lie below its group, so that two projects never share
     * one. */
    const char *name = cmp_text(secret, "name", secret->key);
    if (!cmp_is(secret, "external", "true")) {
        MU_AUTO_BUF(value, SECRET_BYTES_MAX);
        name = mu_arena_printf(&m->r->arena, "%s/%s", m->all->group + 1, name);
        const struct cmp_node *variable = cmp_get(secret, "environment");
        json_t *parts =
            variable != NULL ? cmp_stored_parts(m->all, variable->value) : NULL;
        if (parts != NULL) {
            cmp_json_set(m->all->out->secrets, name, parts);
        } else if (!m->all->reads_secrets) {
            cmp_json_set(m->all->out->secrets, name, json_null());
        } else if (json_object_get(m->all->out->secrets, name) == NULL &&
                   read_content(m, secret, &value)) {
            cmp_json_set(m->all->out->secrets, name,
                         base64_json(mu_buf_str(&value), value.len));
        }
    }
    const char *target =
        cmp_path(m->r, "/run/secrets", cmp_text(entry, "target", secret->key));
    const struct cmp_node *file = cmp_get(secret, "file");
    struct cmp_node *copy =
        add_sent_file(m, entry, target, cmp_text(entry, "mode", "0444"));
    cmp_put_text(m->r, copy, "secret", name);
    cmp_copies_put_declared(&(struct cmp_copy_place){m->all, m->a, entry, target}, copy,
                            file != NULL ? cmp_path(m->r, file->folder, file->text)
                                         : NULL);
}

/* ---- volumes ---- */

static void add_mount(struct mounting *m,
                      const struct cmp_node *entry,
                      const char *target,
                      const char *source)
{
    (void)json_array_append_new(
        m->a->volumes,
        json_pack("{ssssss}", "containerPath", target, "hostPath", source, "mode",
                  cmp_is(entry, "read_only", "true") ? "RO" : "RW"));
}

/* Add an entry to one of the labels of required_mounts.h. */
static void require_source(struct mounting *m, const char *label, const char *entry)
{
    json_t *labels = json_object_get(m->a->json, "labels");
    const char *entries = cli_text(labels, label);
    const json_t *stored = json_object_get(cmp_stored(m->all, m->a), "labels");
    if (cmp_rides_along(m->all, m->a, json_object_get(stored, label) != NULL)) {
        cmp_json_set(labels, label,
                     json_sprintf("%s%s\n", entries[0] != '\0' ? entries : "\n", entry));
    }
}

static bool is_placed(const struct cmp_app *a)
{
    return cmp_is(a->service, "deploy.mode", "global") ||
           cmp_get(a->service, "deploy.placement.constraints") != NULL ||
           cmp_get(a->service, "x-muster.constraints") != NULL;
}

static void
mount_host_path(struct mounting *m, const struct cmp_node *entry, const char *target)
{
    const char *source = cmp_text(entry, "source", "");
    if (source[0] == '\0') {
        cmp_error(m->r, entry, "A bind mount needs a 'source'.");
    } else if (source[0] != '/') {
        if (send_mount(m, entry, cmp_path(m->r, entry->folder, source), target) &&
            source[0] == '~') {
            cmp_warn(m->r, entry,
                     "'%s' is copied from this machine, and everybody who may see the "
                     "app can read it. If it has passwords, move it to 'secrets'.",
                     source);
        }
    } else {
        add_mount(m, entry, target, source);
        /* This is mostly ${PWD}/NAME. */
        if (cmp_lies_in(source, m->r->world->folder)) {
            cmp_warn(m->r, entry,
                     "'%s' means a path of the host that runs the service. To send your "
                     "files along, write a relative path.",
                     source);
        }
        if (cmp_is(entry, "bind.create_host_path", "false")) {
            require_source(m, PLUG_LABEL_REQUIRED_BINDS, cmp_absolute(m->r, target));
        }
        if (strstr(source, "/docker.sock") != NULL && m->all->cluster->host_count != 1) {
            cmp_warn(m->r, entry,
                     "Through this socket, the service sees only the containers of its "
                     "own host.");
        }
        if (cmp_is(entry, "read_only", "true") || strstr(source, ".sock") != NULL ||
            (m->all->is_private && plug_is_stateless_path(source))) {
            return;
        }
        m->a->must_stop_first = true;
        if (!is_placed(m->a) && !m->all->is_private) {
            cmp_warn(
                m->r, entry,
                "Each host has its own '%s', and the service may move to another host. "
                "Use a named volume, or choose the host in 'deploy.placement'.",
                source);
        }
    }
}

/* Append a member of `docker run --mount`, which is a line of CSV. */
static void put_mount_member(struct mu_buf *out, const char *key, const char *value)
{
    bool needs_quotes = strpbrk(value, ",\"\r\n") != NULL;
    (void)mu_buf_printf(out, ",%s%s=", needs_quotes ? "\"" : "", key);
    for (; *value != '\0'; value++) {
        (void)mu_buf_append(out, *value == '"' ? "\"\"" : value, *value == '"' ? 2 : 1);
    }
    (void)mu_buf_puts(out, needs_quotes ? "\"" : "");
}

static bool is_mounted_now(const struct cmp_apps *all, const char *name)
{
    size_t i, k;
    const json_t *app, *parameter;
    bool is = false;
    json_array_foreach (all->cluster->apps, i, app) {
        const json_t *docker =
            json_object_get(json_object_get(app, "container"), "docker");
        json_array_foreach (json_object_get(docker, "parameters"), k, parameter) {
            PLUG_AUTO_MOUNT_PARAMETER p = {0};
            is |= plug_mount_parameter_parse(cli_text(parameter, "key"),
                                             cli_text(parameter, "value"), &p) &&
                  strcmp(p.source, name) == 0;
        }
    }
    return is;
}

/* Compose's name may be that of any volume on a host. So a deployer's new volume gets a
 * name that only its group can have. */
static const char *engine_volume_name(const struct mounting *m,
                                      const struct cmp_node *volume)
{
    const char *usual =
        mu_arena_printf(&m->r->arena, "%s_%s", m->all->project, volume->key);
    if (m->a->is_job || cmp_get(volume, "driver_opts") != NULL ||
        strcmp(cmp_text(volume, "driver", "local"), "local") != 0) {
        return usual;
    }
    mu_auto_free char *own = plug_own_volume_name(m->a->id, volume->key);
    bool is_walled = m->all->is_private && m->all->cluster->approvals != NULL;
    return is_mounted_now(m->all, own) || (is_walled && !is_mounted_now(m->all, usual))
               ? mu_arena_strdup(&m->r->arena, own)
               : usual;
}

/* The part of a mount's text that has the volume's options, as written below. */
static char *options_in(const char *mount)
{
    const char *key = strstr(mount, "volume-opt=");
    char *options = mu_xstrdup(key != NULL ? key : "");
    static const char *const flags[] = {",volume-nocopy", ",readonly"};
    for (size_t i = 0; i < MU_COUNT_OF(flags); i++) {
        size_t len = strlen(options), flag_len = strlen(flags[i]);
        if (len >= flag_len && strcmp(options + len - flag_len, flags[i]) == 0) {
            options[len - flag_len] = '\0';
        }
    }
    return options;
}

static bool have_same_options(const char *mount, const char *other)
{
    mu_auto_free char *a = options_in(mount), *b = options_in(other);
    return strcmp(a, b) == 0;
}

/* Docker ignores the options of a volume that exists, so the service would go on writing
 * to the old storage. `mount` is the new parameter. */
static void
check_volume_options(struct mounting *m, const struct cmp_node *volume, const char *mount)
{
    size_t i, k;
    const json_t *app, *parameter;
    PLUG_AUTO_MOUNT_PARAMETER wanted = {0};
    if (m->all->renames_volumes || cmp_is(volume, "external", "true") ||
        !plug_mount_parameter_parse("mount", mount, &wanted)) {
        return;
    }
    bool is_mounted = false, is_same = false;
    json_array_foreach (m->all->cluster->apps, i, app) {
        const json_t *docker =
            json_object_get(json_object_get(app, "container"), "docker");
        json_array_foreach (json_object_get(docker, "parameters"), k, parameter) {
            PLUG_AUTO_MOUNT_PARAMETER p = {0};
            if (plug_mount_parameter_parse(cli_text(parameter, "key"),
                                           cli_text(parameter, "value"), &p) &&
                p.is_of_compose && strcmp(p.source, wanted.source) == 0) {
                is_mounted = true;
                is_same |= have_same_options(p.from_source, wanted.from_source);
            }
        }
    }
    if (is_mounted && !is_same) {
        cmp_error(m->r, volume,
                  "The 'driver_opts' of '%s' have changed, but Docker keeps those of the "
                  "existing volume '%s'. Give the volume a new 'name'. Or run 'docker "
                  "volume rm' on each host, and add --rename-volumes.",
                  volume->key, wanted.source);
    }
}

/* A volume that Docker keeps on each host. `volume` is NULL if it has no name. */
static void mount_engine_volume(struct mounting *m,
                                const struct cmp_node *entry,
                                const char *target,
                                const struct cmp_node *volume)
{
    MU_AUTO_BUF(text, CMP_TEXT_MAX);
    (void)mu_buf_puts(&text, "type=volume");
    put_mount_member(&text, "target", target);
    if (volume != NULL) {
        const char *usual = cmp_is(volume, "external", "true")
                                ? volume->key
                                : engine_volume_name(m, volume);
        put_mount_member(&text, "source", cmp_text(volume, "name", usual));
        m->a->must_stop_first |= !cmp_is(entry, "read_only", "true");
        if (cmp_is(volume, "external", "true")) {
            require_source(m, PLUG_LABEL_REQUIRED_VOLUMES,
                           cmp_text(volume, "name", usual));
        }
    }
    if (cmp_get(volume, "driver") != NULL || cmp_get(volume, "driver_opts") != NULL) {
        put_mount_member(&text, "volume-driver", cmp_text(volume, "driver", "local"));
    }
    cmp_sort(cmp_get(volume, "driver_opts"), "");
    CMP_EACH(option, cmp_get(volume, "driver_opts"))
    {
        mu_auto_free char *pair = mu_xasprintf("%s=%s", option->key, option->text);
        put_mount_member(&text, "volume-opt", pair);
    }
    (void)mu_buf_puts(&text, cmp_is(entry, "read_only", "true") ? ",readonly" : "");
    (void)mu_buf_puts(&text,
                      cmp_is(entry, "volume.nocopy", "true") ? ",volume-nocopy" : "");
    m->r->counted_bytes += text.len;
    if (cmp_get(entry, "volume.subpath") != NULL || cmp_get(volume, "x-muster") != NULL ||
        !mu_buf_ok(&text)) {
        cmp_error(
            m->r, entry,
            "Docker keeps this volume, so it can have neither 'subpath' nor 'x-muster'.");
    } else if (!cmp_is_full(m->r)) {
        if (volume != NULL) {
            check_volume_options(m, volume, mu_buf_str(&text));
        }
        cmp_app_parameter(m->a, "mount", mu_buf_str(&text));
    }
}

/* Another service that uses the volume, or NULL. */
static const struct cmp_app *other_user(const struct mounting *m, const char *volume)
{
    for (const struct cmp_app *other = m->all->v; other < m->a; other++) {
        CMP_EACH(entry, cmp_get(other->service, "volumes"))
        {
            if (!other->is_job && cmp_is(entry, "type", "volume") &&
                cmp_is(entry, "source", volume)) {
                return other;
            }
        }
    }
    return NULL;
}

static void
add_persistent(struct mounting *m, const struct cmp_node *volume, const char *name)
{
    size_t index;
    const json_t *earlier;
    json_array_foreach (m->a->volumes, index, earlier) {
        if (strcmp(json_string_value(json_object_get(earlier, "containerPath")), name) ==
            0) {
            return;
        }
    }
    const struct cmp_node *own = cmp_get(volume, "x-muster");
    double mb = ceil(cmp_number(own, "size", VOLUME_DEFAULT_MB * 1048576.0) / 1048576);
    if (mb < 2) {
        cmp_error(m->r, own,
                  "This 'size' is too small. Give it a unit, as in 500m or 10g.");
    }
    json_t *persistent = own != NULL ? cmp_json_merge(NULL, own) : json_object();
    cmp_json_set(persistent, "size", cmp_json_number(mb));
    (void)json_array_append_new(m->a->volumes,
                                json_pack("{ssssso}", "containerPath", name, "mode", "RW",
                                          "persistent", persistent));
    m->a->has_persistent_volume = true;
}

static void mount_persistent(struct mounting *m,
                             const struct cmp_node *entry,
                             const char *target,
                             const struct cmp_node *volume)
{
    const struct cmp_app *other = other_user(m, volume->key);
    if (other != NULL) {
        cmp_error(
            m->r, entry,
            "'%s' and '%s' both use the volume '%s', but may run on different hosts. "
            "Give each its own volume, put this one on NFS with 'driver_opts', or "
            "mount an absolute path and choose one host in 'deploy.placement'.%s",
            other->service->key, m->a->service->key, volume->key, way_out(m));
    }
    if (cmp_number(m->a->service, "deploy.replicas",
                   cmp_number(m->a->service, "scale", 1)) > 1) {
        cmp_warn(m->r, entry,
                 "Each instance of '%s' gets its own volume '%s'. They share no files.",
                 m->a->service->key, volume->key);
    }
    if (cmp_get(volume, "name") != NULL) {
        cmp_warn(m->r, cmp_get(volume, "name"),
                 "'name' has no effect. To use a volume that Docker has on the host, add "
                 "'external: true'.");
    }
    const char *name = cmp_volume_name(m->r, volume->key);
    const char *below = cmp_text(entry, "volume.subpath", NULL);
    if (below != NULL &&
        strstr(mu_arena_printf(&m->r->arena, "/%s/", below), "/../") != NULL) {
        cmp_error(m->r, entry,
                  "A 'subpath' must stay inside its volume. Write it without '..'.");
    }
    add_persistent(m, volume, name);
    add_mount(m, entry, target,
              below != NULL ? mu_arena_printf(&m->r->arena, "%s/%s", name, below) : name);
}

/* A job has no instance that could own a volume. It can use those of a service that runs
 * before it, at the paths at which that service has them. */
static void borrow_volume(struct mounting *m, const struct cmp_node *entry)
{
    const char *source = cmp_text(entry, "source", "");
    CMP_EACH(need, cmp_get(m->a->service, "depends_on"))
    {
        const struct cmp_app *other = cmp_app_find(m->all, need->key);
        if (other == NULL || other->is_job ||
            cmp_is(other->service, "deploy.mode", "global") ||
            (m->a->lender != NULL && m->a->lender != other)) {
            continue;
        }
        CMP_EACH(own, cmp_get(other->service, "volumes"))
        {
            if (cmp_is(own, "source", source) &&
                cmp_is(own, "target", cmp_text(entry, "target", "")) &&
                strcmp(cmp_text(own, "volume.subpath", ""),
                       cmp_text(entry, "volume.subpath", "")) == 0) {
                m->a->lender = other;
                cmp_warn(m->r, entry,
                         "'%s' runs as a job on the host of '%s', and gets all volumes, "
                         "variables, secrets and files of that service, as that service "
                         "has them.",
                         m->a->service->key, other->service->key);
                return;
            }
        }
    }
    cmp_error(m->r, entry,
              "'%s' runs as a job, which can use the volume '%s' only if one service in "
              "its 'depends_on' has it at the same path. "
              "Otherwise put the volume on NFS with 'driver_opts', or do this work in "
              "the entrypoint of the service that has it.%s",
              m->a->service->key, source, way_out(m));
}

/* Only the user knows which hosts have an external volume. With several hosts, each
 * deploy or failover could choose a host that lacks it, or has another of that name. */
static void
check_external_host(struct mounting *m, const struct cmp_node *entry, const char *name)
{
    bool can_move = m->all->cluster->host_count > 1 && !m->a->is_left_out;
    if (!can_move || is_placed(m->a) || cmp_is(cmp_wish(entry), "kind", "anywhere")) {
        return;
    }
    const char *other_way =
        m->all->is_private
            ? mu_arena_printf(&m->r->arena,
                              " If every host has the same files in it, write "
                              "'x-muster: {mounts: {%s: anywhere}}'.",
                              cmp_text(entry, "target", ""))
            : "";
    cmp_error(
        m->r, entry,
        "Docker keeps the volume '%s' on one host, but the service could start on any "
        "host. Choose the host in 'deploy.placement', or remove 'external'.%s",
        name, other_way);
}

static void
mount_volume(struct mounting *m, const struct cmp_node *entry, const char *target)
{
    if (cmp_text(entry, "source", "")[0] == '\0') {
        if (cmp_wish(entry) == NULL && !m->a->is_job) {
            cmp_warn(m->r, entry,
                     "This volume has no name, so its data is lost when the container is "
                     "replaced. To keep it, write data:%s.%s",
                     target, way_out(m));
        }
        mount_engine_volume(m, entry, target, NULL);
        return;
    }
    const struct cmp_node *volume = declaration_of(m, entry, "volumes");
    if (volume == NULL) {
        return;
    }
    bool has_driver = strcmp(cmp_text(volume, "driver", "local"), "local") != 0 ||
                      cmp_first(cmp_get(volume, "driver_opts")) != NULL;
    bool is_external = cmp_is(volume, "external", "true");
    if (is_external) {
        check_external_host(m, entry, volume->key);
    }
    for (struct cmp_store *s = m->all->stores; s != NULL; s = s->next) {
        if (strcmp(s->shown, volume->key) == 0) {
            cmp_warn(m->r, entry,
                     "A global service gets its own volume '%s' on each host, and does "
                     "not see the files of the other services.",
                     volume->key);
        }
    }
    /* An app for every host has no instances that could own persistent volumes. */
    if (has_driver || is_external || cmp_is(m->a->service, "deploy.mode", "global")) {
        mount_engine_volume(m, entry, target, volume);
    } else if (m->a->is_job) {
        borrow_volume(m, entry);
    } else {
        mount_persistent(m, entry, target, volume);
    }
}

/* A mount hides what an exact folder has at its place. */
static void cover_copies(struct mounting *m, const char *target)
{
    target = cmp_absolute(m->r, target);
    CMP_EACH(file, m->files)
    {
        if (cmp_get(file, "owner") != NULL &&
            cmp_lies_in(cmp_text(file, "path", ""), target)) {
            cmp_remove(m->files, file);
        }
    }
}

/* In an exact folder, the agent makes the mount points of volumes, but not those of the
 * engine's own mounts. */
static void
add_mount_point(struct mounting *m, const struct cmp_node *at, const char *target)
{
    size_t i;
    const json_t *volume;
    const char *folder = NULL;
    target = cmp_absolute(m->r, target);
    CMP_EACH(file, m->files)
    {
        const char *path = cmp_text(file, "path", "");
        folder =
            cmp_get(file, "folder") != NULL && cmp_lies_in(target, path) ? path : folder;
        /* A blob brings its own mount points. */
        if (cmp_get(file, "blob") != NULL && cmp_lies_in(target, path)) {
            folder = NULL;
        }
    }
    bool is_missing = folder != NULL && strcmp(folder, target) != 0;
    json_array_foreach (m->a->volumes, i, volume) {
        const char *path = cli_text(volume, "containerPath");
        is_missing =
            is_missing && !(cmp_lies_in(target, path) && cmp_lies_in(path, folder));
    }
    if (is_missing) {
        (void)add_folder(m, at, target);
    }
}

static void mount_entry(struct mounting *m, const struct cmp_node *entry)
{
    char *target = mu_arena_strdup(&m->r->arena, cmp_text(entry, "target", ""));
    for (size_t len = strlen(target); len > 1 && target[len - 1] == '/'; len--) {
        target[len - 1] = '\0';
    }
    if (cmp_get(entry, "store") != NULL || cmp_is(entry, "type", "bind")) {
        cover_copies(m, target);
    } else {
        add_mount_point(m, entry, target);
    }
    if (target[0] != '/' || cmp_get(entry, "type") == NULL) {
        cmp_error(m->r, entry,
                  "A volume needs a 'type', and an absolute path as its 'target', as in "
                  "data:/var/lib/data.");
    } else if (cmp_get(entry, "store") != NULL) {
        add_mount(m, entry, target, cmp_text(entry, "store", ""));
    } else if (cmp_is(entry, "type", "bind")) {
        mount_host_path(m, entry, target);
    } else if (cmp_is(entry, "type", "volume")) {
        mount_volume(m, entry, target);
    } else if (strchr(target, ':') != NULL) {
        cmp_error(m->r, entry, "The 'target' of a tmpfs must not have a colon.");
    } else {
        cmp_app_parameter(
            m->a, "tmpfs",
            mu_arena_printf(&m->r->arena, "%s:%s,size=%s,mode=%s", target,
                            cmp_is(entry, "read_only", "true") ? "ro" : "rw",
                            cmp_text(entry, "tmpfs.size", "50%"),
                            cmp_text(entry, "tmpfs.mode", "1777")));
    }
}

void cmp_mounts_write(struct cmp_apps *all, struct cmp_app *a)
{
    struct mounting m = {all, all->r, a, 0, cmp_new(all->r, CLI_NODE_LIST, NULL),
                         "",  false};
    a->missing_paths = cmp_new(all->r, CLI_NODE_MAP, NULL);
    /* With sorted entries, another order in the file restarts nothing. */
    cmp_sort(cmp_get(a->service, "volumes"), "target");
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        mount_entry(&m, entry);
        m.is_suspect = false;
    }
    CMP_EACH(n, cmp_get(a->service, "tmpfs"))
    {
        add_mount_point(&m, n,
                        mu_arena_memdup(&m.r->arena, n->text, strcspn(n->text, ":")));
    }
    bool was_too_much = is_beyond_limits(&m);
    CMP_EACH(entry, cmp_get(a->service, "configs"))
    {
        if (!cmp_is_full(all->r)) {
            mount_config(&m, entry);
        }
    }
    CMP_EACH(entry, cmp_get(a->service, "secrets"))
    {
        mount_secret(&m, entry);
    }
    if (was_too_much || is_sending_too_much(&m, a->service)) {
        return;
    }
    cmp_sort(m.files, "path");
    CMP_EACH(file, m.files)
    {
        /* Of two files with one path, the later one hides the earlier. */
        if (!cmp_is(file->next, "path", cmp_text(file, "path", ""))) {
            (void)json_array_append_new(a->files, cmp_json_merge(NULL, file));
        }
    }
}
