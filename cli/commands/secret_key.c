/* See secret_key.h. */
#include "cli/commands/secret_key.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/documents/clean_text.h"
#include "cli/exit_status.h"
#include "cli/host/local.h"
#include "cli/session.h"
#include "join/secrets_key.h"
#include "system/file.h"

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
                       "'%s' exists already, and a key is never replaced", path);
    }
    return status < 0 ? status : secrets_key_read(path, out, err);
}

static int read_given_key(const char *file, struct secrets_key *out, struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    int status = cli_text_read(file, &text, err);
    if (status == 0 && secrets_key_parse(text, out, err) < 0) {
        return mu_wrap(err, MU_E_INVALID, "%s", cli_text_name(file));
    }
    return status;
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

static int export_key(struct cli_session *s, const char *own, const char *file)
{
    struct secrets_key key;
    struct mu_error err;
    int status = secrets_key_read(own, &key, &err);
    if (status == -ENOENT) {
        cli_error(s, "This host has no key in %s.", own);
        cli_hint(s,
                 "Run this on a master. For 'muster local', name its work_dir in --dir.");
        return CLI_NOT_FOUND;
    }
    if (status == 0 && strcmp(file, "-") == 0) {
        cli_say(s, "%s", key.digits);
        return CLI_DONE;
    }
    status = status < 0 ? status : secrets_key_write(file, &key, false, &err);
    return status < 0 ? cli_local_report(s, status, &err) : describe_key(s, &key, file);
}

/* Put a new key, or the one in the file `source`, into `path`. NULL is this host's. */
static int install_key(struct cli_session *s, const char *path, const char *source)
{
    struct secrets_key key;
    struct mu_error err;
    mu_auto_free char *dir = secure_dir(s);
    mu_auto_free char *own = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
    bool is_new_dir = path == NULL && access(dir, F_OK) < 0;
    path = path != NULL ? path : own;
    int status = source != NULL ? read_given_key(source, &key, &err) : 0;
    status = status == 0 && is_new_dir ? file_make_dirs(dir, 0755, &err) : status;
    if (status == 0) {
        status = source != NULL ? secrets_key_write(path, &key, true, &err)
                                : create_key(path, &key, &err);
    }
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

int cli_secret_key(struct cli_session *s)
{
    const char *verb = s->args.words.v[0];
    const char *file = s->args.words.count > 1 ? s->args.words.v[1] : NULL;
    if (strcmp(verb, "create") == 0 && (file == NULL || strcmp(file, "-") != 0)) {
        return install_key(s, file, NULL);
    }
    if (strcmp(verb, "import") == 0 && file != NULL) {
        return install_key(s, NULL, file);
    }
    if (strcmp(verb, "export") == 0 && file != NULL) {
        mu_auto_free char *dir = secure_dir(s);
        mu_auto_free char *own = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
        return export_key(s, own, file);
    }
    cli_error(
        s,
        "muster secret key needs 'create [FILE]', 'export FILE|-' or 'import FILE|-'.");
    return CLI_USAGE;
}
