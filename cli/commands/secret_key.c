/* See secret_key.h. */
#include "cli/commands/secret_key.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "cli/connection/api.h"
#include "cli/connection/connect.h"
#include "cli/documents/clean_text.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/host/local.h"
#include "cli/session.h"
#include "credentials/digest.h"
#include "join/secrets_key.h"
#include "system/file.h"

struct secrets_key_id {
    char s[17];
};

/* The id that the masters show for this key. It reveals nothing of the key. */
static int secrets_key_identify(const struct secrets_key *key,
                                struct secrets_key_id *out,
                                struct mu_error *err)
{
    static const char digits[] = "0123456789abcdef";
    uint8_t bytes[sizeof(key->digits) / 2] = {0};
    struct digest digest;
    int status = digest_start(err);
    if (status < 0) {
        return status;
    }
    for (size_t i = 0; i < 2 * sizeof(bytes); i++) {
        size_t digit = (size_t)(strchr(digits, key->digits[i]) - digits);
        bytes[i / 2] = (uint8_t)((size_t)bytes[i / 2] << 4 | digit);
    }
    digest_of(bytes, sizeof(bytes), &digest);
    for (size_t i = 0; i < sizeof(out->s) / 2; i++) {
        (void)snprintf(out->s + 2 * i, 3, "%02x", digest.bytes[i]);
    }
    return 0;
}

static char *secure_dir(struct cli_session *s)
{
    CLI_LOCAL(h, s);
    return mu_steal(&h.secure);
}

static int create_key(const char *path, struct secrets_key *out, struct mu_error *err)
{
    int status = secrets_key_provide(path, err);
    if (status == 0) {
        return mu_fail(err, MU_E_EXISTS,
                       "'%s' exists already. 'muster secret key rotate' replaces a key",
                       path);
    }
    return status < 0 ? status : secrets_key_read(path, out, err);
}

/* The keys of a master, as in plugins/api/secrets/ring.h. The present one is first. */
struct key_ring {
    struct secrets_key *v;
    size_t count, cap;
};

static int read_given_keys(const char *file, struct key_ring *out, struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    int status = cli_text_read(file, &text, err);
    for (const char *at = text;
         status == 0 && (*(at += strspn(at, " \t\r\n")) != '\0' || out->count == 0);
         at += strcspn(at, "\n")) {
        mu_auto_free char *line = mu_xstrndup(at, strcspn(at, "\n"));
        struct secrets_key key;
        if (secrets_key_parse(line, &key, err) < 0) {
            return mu_wrap(err, MU_E_INVALID, "%s", cli_text_name(file));
        }
        MU_VEC_PUSH(out, key);
    }
    return status;
}

static int is_former_key(const struct dirent *e)
{
    const size_t at = sizeof(SECRETS_KEY_FILE),
                 digits = sizeof(struct secrets_key_id) - 1;
    return strncmp(e->d_name, SECRETS_KEY_FILE ".", at) == 0 &&
           strlen(e->d_name) == at + digits &&
           strspn(e->d_name + at, "0123456789abcdef") == digits;
}

/* Append a line for each key of this host. */
static int read_own_keys(const char *dir,
                         struct secrets_key *out_present,
                         struct mu_buf *out,
                         struct mu_error *err)
{
    mu_auto_free char *own = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
    int status = secrets_key_read(own, out_present, err);
    if (status < 0) {
        return status;
    }
    (void)mu_buf_printf(out, "%s\n", out_present->digits);
    struct dirent **files = NULL;
    int count = scandir(dir, &files, is_former_key, alphasort);
    status = count < 0
                 ? mu_fail(err, -errno, "directory '%s': %s", dir, mu_strerror(-errno))
                 : 0;
    for (int i = 0; i < count; i++) {
        struct secrets_key key;
        mu_auto_free char *path = mu_xasprintf("%s/%s", dir, files[i]->d_name);
        status = status < 0 ? status : secrets_key_read(path, &key, err);
        if (status == 0 && strcmp(key.digits, out_present->digits) != 0) {
            (void)mu_buf_printf(out, "%s\n", key.digits);
        }
        free(files[i]);
    }
    free(files);
    return status;
}

/* A host that has one of the keys belongs to their cluster, and keeps its present key. */
static int import_keys(const char *dir,
                       const struct key_ring *given,
                       struct secrets_key *out_present,
                       struct mu_error *err)
{
    mu_auto_free char *own = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
    MU_AUTO_BUF(has, SIZE_MAX / 2);
    bool is_related = false;
    (void)read_own_keys(dir, out_present, &has, NULL); /* the writes report the faults */
    for (size_t i = 0; i < given->count; i++) {
        is_related = is_related || strstr(mu_buf_str(&has), given->v[i].digits) != NULL;
    }
    int status = is_related ? 0 : secrets_key_write(own, given->v->digits, true, err);
    for (size_t i = 0; status == 0 && given->count > 1 && i < given->count; i++) {
        struct secrets_key_id id = {""};
        status = secrets_key_identify(&given->v[i], &id, err);
        mu_auto_free char *path = mu_xasprintf("%s.%s", own, id.s);
        status =
            status < 0 ? status : secrets_key_write(path, given->v[i].digits, true, err);
    }
    return status < 0 ? status : secrets_key_read(own, out_present, err);
}

static int
describe_key(struct cli_session *s, const struct secrets_key *key, const char *file)
{
    struct secrets_key_id id;
    struct mu_error err;
    if (secrets_key_identify(key, &id, &err) < 0) {
        return cli_local_report(s, MU_E_UNAVAILABLE, &err);
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s}", "key", id.s, "file", file));
    } else {
        cli_say(s, "%s holds the key %s.", file, id.s);
    }
    return CLI_DONE;
}

static int export_key(struct cli_session *s, const char *file)
{
    struct secrets_key key;
    struct mu_error err;
    mu_auto_free char *dir = secure_dir(s);
    MU_AUTO_BUF(keys, SIZE_MAX / 2);
    int status = read_own_keys(dir, &key, &keys, &err);
    if (status == -ENOENT) {
        cli_error(s, "This host has no key in %s/" SECRETS_KEY_FILE ".", dir);
        cli_hint(s,
                 "Run this on a master. For 'muster local', name its work_dir in --dir.");
        return CLI_NOT_FOUND;
    }
    if (status == 0 && strcmp(file, "-") == 0) {
        for (size_t at = 0; at < keys.len; at += sizeof(key.digits)) {
            cli_say(s, "%.64s", keys.data + at);
        }
        return CLI_DONE;
    }
    if (status == 0) {
        mu_auto_free char *lines = mu_xstrndup(keys.data, keys.len - 1);
        status = secrets_key_write(file, lines, false, &err);
    }
    return status < 0 ? cli_local_report(s, status, &err) : describe_key(s, &key, file);
}

/* Put a new key, or the one in the file `source`, into `path`. NULL is this host's. */
static int install_key(struct cli_session *s, const char *path, const char *source)
{
    struct secrets_key key = {""};
    struct mu_error err;
    mu_auto_free char *dir = secure_dir(s);
    mu_auto_free char *own = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
    bool is_new_dir = path == NULL && access(dir, F_OK) < 0;
    path = path != NULL ? path : own;
    struct key_ring given = {0};
    int status = source != NULL ? read_given_keys(source, &given, &err) : 0;
    status = status == 0 && is_new_dir ? file_make_dirs(dir, 0755, &err) : status;
    if (status == 0) {
        status = source != NULL ? import_keys(dir, &given, &key, &err)
                                : create_key(path, &key, &err);
    }
    MU_VEC_RELEASE(&given);
    status = status < 0 ? cli_local_report(s, status, &err) : describe_key(s, &key, path);
    if (status == CLI_DONE && source == NULL) {
        cli_hint(s, "Keep a copy in a safe place, and give the same key to every master: "
                    "'muster help secret key' shows how.");
    }
    /* The package gives the folder to the master's user when the master starts. */
    if (status == CLI_DONE && (is_new_dir || path != own)) {
        cli_hint(s,
                 "Restart the master. Unless the package starts it from /etc/muster, "
                 "it needs --secrets_key=%s.",
                 path);
    }
    return status;
}

static int report_rotation(struct cli_session *s, json_t *answer)
{
    mu_auto_free char *lost = cli_joined(json_object_get(answer, "unreadable"));
    if (s->wants_json) {
        cli_print_json(s, json_incref(answer));
    } else {
        cli_say(s,
                "All masters have the new key %s. Values that were re-encrypted: %lld.",
                cli_text(answer, "key"),
                json_integer_value(json_object_get(answer, "values")));
    }
    cli_hint(s, "New backups need this key. Save it on a master with 'muster secret key "
                "export FILE'.");
    if (lost[0] != '\0') {
        cli_error(s,
                  "The leader cannot open some values of these secrets, so those stay as "
                  "they were: %s.",
                  lost);
    }
    return lost[0] != '\0' ? CLI_FAILED : CLI_DONE;
}

static int rotate_key(struct cli_session *s)
{
    int status =
        cli_connect(s, cli_value(&s->args, CLI_URL), cli_value(&s->args, CLI_CA));
    if (status != CLI_DONE) {
        return status;
    }
    struct cli_reply r;
    status = cli_ask(s, "POST",
                     cli_has(&s->args, CLI_WITHOUT_TLS)
                         ? "/muster/secrets-key/rotate?withoutTls=true"
                         : "/muster/secrets-key/rotate",
                     NULL, &r);
    if (status == CLI_DONE && r.status == 404) {
        cli_error(s, "The master is too old to rotate the key, or stores no secrets. "
                     "Upgrade all masters first.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE) {
        status =
            cli_reply_is_good(&r) ? report_rotation(s, r.json) : cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    cli_disconnect(s, status);
    return status;
}

int cli_secret_key(struct cli_session *s)
{
    const char *verb = s->args.words.v[0];
    const char *file = s->args.words.count > 1 ? s->args.words.v[1] : NULL;
    bool rotates = strcmp(verb, "rotate") == 0;
    if (cli_has(&s->args, rotates ? CLI_DIR : CLI_WITHOUT_TLS)) {
        cli_error(s, "%s",
                  rotates ? "'rotate' asks the leader, so it takes --url and not --dir."
                          : "--without-tls is only for 'rotate'.");
        return CLI_USAGE;
    }
    if (rotates && file == NULL) {
        return rotate_key(s);
    }
    if (strcmp(verb, "create") == 0 && (file == NULL || strcmp(file, "-") != 0)) {
        return install_key(s, file, NULL);
    }
    if (strcmp(verb, "import") == 0 && file != NULL) {
        return install_key(s, NULL, file);
    }
    if (strcmp(verb, "export") == 0 && file != NULL) {
        return export_key(s, file);
    }
    cli_error(s, "muster secret key needs 'create [FILE]', 'export FILE|-', 'import "
                 "FILE|-' or 'rotate'.");
    return CLI_USAGE;
}
