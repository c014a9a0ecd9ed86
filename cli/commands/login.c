/* See login.h. The password goes only to the user's URL, and only over a connection that
 * the confirmed CA vouches for. The old profile stays until the password has worked. */
#include "cli/commands/login.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/commands/secrets.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/connect.h"
#include "cli/connection/join_request.h"
#include "cli/connection/profile.h"
#include "cli/exit_status.h"
#include "cli/session.h"
#include "cli/user_files.h"
#include "join/authority.h"
#include "system/file.h"

enum { TEXT_MAX = 1024 * 1024 };

static int fail(struct cli_session *s, const struct mu_error *err)
{
    cli_error(s, "%s", err->text);
    return err->code == MU_E_UNAVAILABLE ? CLI_UNREACHABLE : CLI_FAILED;
}

/* Only a master's Mesos port gives out the CA, and people know the other port better. */
static int fetch_authority(const char *address, char **out_ca, struct mu_error *err)
{
    size_t len = (size_t)(strrchr(address, ':') - address);
    struct cli_join_server server = {
        .address = strcmp(address + len, ":8080") == 0
                       ? mu_xasprintf("%.*s:5050", (int)len, address)
                       : mu_xstrdup(address)};
    int status = cli_join_open(&server, NULL, err);
    *out_ca = mu_steal(&server.ca);
    cli_join_close(&server);
    return status;
}

/* OpenSSL writes capitals and colons. */
static bool is_same_digits(const char *given, const char *digits)
{
    for (; *given != '\0'; given++) {
        if (*given != ':' && tolower((unsigned char)*given) != *digits++) {
            return false;
        }
    }
    return *digits == '\0';
}

static bool is_trusted(struct cli_session *s, const char *digits)
{
    const char *given = cli_value(&s->args, CLI_CA_SHA256);
    if (given != NULL ? is_same_digits(given, digits) : cli_has(&s->args, CLI_CA)) {
        return true;
    }
    MU_AUTO_BUF(shown, 128);
    for (const char *p = digits; *p != '\0'; p += 2) {
        (void)mu_buf_printf(&shown, "%s%c%c", p == digits ? "" : ":", toupper(p[0]),
                            toupper(p[1]));
    }
    cli_hint(s, "The SHA-256 fingerprint of the server's CA is");
    cli_hint(s, "  %s", mu_buf_str(&shown));
    cli_hint(s, "An administrator reads the right one on a master:");
    cli_hint(s,
             "  openssl x509 -in /etc/muster/secure/ca.pem -noout -fingerprint -sha256");
    if (given != NULL) {
        cli_error(s, "That is not the fingerprint in --ca-sha256, so nothing was sent.");
    } else if (isatty(STDIN_FILENO) != 1) {
        cli_error(s,
                  "There is no terminal to ask on. Give the right one in --ca-sha256.");
    } else {
        return cli_confirm(s, "Are they the same?");
    }
    return false;
}

static int read_password(struct cli_session *s, struct cli_profile *p)
{
    MU_AUTO_BUF(typed, TEXT_MAX);
    mu_auto_free char *prompt = mu_xasprintf("The password of %s (not shown): ", p->user);
    struct termios terminal;
    int status = CLI_DONE;
    if (tcgetattr(STDIN_FILENO, &terminal) == 0) {
        status = cli_secret_ask(s, prompt, &terminal, &typed);
    } else if (cli_read_input("-", &typed) == 0) {
        cli_secret_trim(&typed);
    }
    p->password = mu_xstrdup(mu_buf_str(&typed));
    if (status == CLI_DONE && typed.len == 0) {
        cli_error(s, "The password is empty. Type it, or give it on standard input.");
        return CLI_USAGE;
    }
    return status;
}

/* Sets p->masters. A user who may not see the cluster learns of no other master. */
static int check_password(struct cli_session *s, struct cli_profile *p)
{
    struct mu_error err;
    struct cli_reply r;
    if (cli_client_create(p->url, p, &s->interrupt, &s->client, &err) < 0) {
        return fail(s, &err);
    }
    s->url_source = "the command line";
    int status = cli_ask(s, "GET", "/muster/status", NULL, &r);
    if (status == CLI_DONE && r.status == 401) {
        cli_error(s, "The master refuses this password for %s.", p->user);
        status = CLI_FAILED;
    } else if (status == CLI_DONE && r.status != 403 && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE && r.status == 403) {
        cli_hint(s, "%s may not list the masters, so commands use only this one.",
                 p->user);
    }
    p->masters = cli_list_masters(s->client, r.json);
    cli_reply_release(&r);
    cli_client_destroy(mu_steal(&s->client));
    return status;
}

static int store(struct cli_session *s, const struct cli_profile *p)
{
    struct mu_error err;
    mu_auto_free char *path = mu_xasprintf("%s/client.json", p->dir);
    mu_auto_free char *kept = mu_xasprintf("%s.old", path);
    json_auto_t *before = json_load_file(path, 0, NULL);
    json_auto_t *file = json_pack("{s:s, s:s, s:s, s:s}", "url", p->url, "ca", p->ca,
                                  "user", p->user, "password", p->password);
    mu_auto_free char *text = json_dumps(file, JSON_INDENT(1));
    if (text == NULL) {
        cli_error(s, "The name or the password is not UTF-8, and cannot be stored.");
        return CLI_FAILED;
    }
    /* The file may hold the user's only copy of another password. */
    if (!json_equal(before, file) && rename(path, kept) == 0) {
        cli_hint(s, "The former profile is in %s.", kept);
    }
    if (cli_profile_write_masters(p, p->masters, &err) < 0 ||
        file_write_text(path, text, 0600, &err) < 0) {
        return fail(s, &err);
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s, s:s}", "url", p->url, "user", p->user,
                                    "file", path));
    } else {
        cli_say(s, "Signed in as %s. The password is in %s.", p->user, path);
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the commands for users have one thread */
    if (getenv("MUSTER_URL") != NULL || getenv("MUSTER_CA") != NULL) {
        cli_hint(s, "Unset MUSTER_URL and MUSTER_CA, because they win over that file.");
    }
    return CLI_DONE;
}

static int
sign_in(struct cli_session *s, struct cli_profile *p, const char *ca, const char *digits)
{
    struct mu_error err;
    /* Each CA has a file of its own, so the old profile keeps its CA. */
    p->ca = mu_xasprintf("%s/ca-%.16s.pem", p->dir, digits);
    int status = read_password(s, p);
    if (status == CLI_DONE && (file_make_dirs(p->dir, 0700, &err) < 0 ||
                               file_write_text(p->ca, ca, 0600, &err) < 0)) {
        return fail(s, &err);
    }
    status = status == CLI_DONE ? check_password(s, p) : status;
    return status == CLI_DONE ? store(s, p) : status;
}

int cli_login(struct cli_session *s)
{
    const char *url = s->args.words.v[0], *ca_file = cli_value(&s->args, CLI_CA);
    char digits[AUTHORITY_FINGERPRINT_SIZE];
    struct mu_error err;
    mu_auto_free char *address = NULL;
    mu_auto_free char *ca = NULL;
    /* The URL is not repeated, because it may hold a password. */
    if (strpbrk(url, "@, ") != NULL || cli_has(&s->args, CLI_URL) ||
        cli_join_address(url, &address, &err) < 0) {
        cli_error(s,
                  "Name one master of a secure cluster, as HOST or https://HOST:PORT.");
        cli_hint(s, "A cluster without TLS needs no login. Set MUSTER_URL instead.");
        return CLI_USAGE;
    }
    int rc = ca_file != NULL ? file_read_text(ca_file, TEXT_MAX, &ca, &err)
                             : fetch_authority(address, &ca, &err);
    if (rc < 0 || authority_fingerprint(ca, digits, &err) < 0) {
        int status = fail(s, &err);
        cli_hint(s,
                 "The cluster's CA comes from a master's port 5050, or from --ca=FILE.");
        return status;
    }
    if (!is_trusted(s, digits)) {
        return CLI_FAILED;
    }
    mu_auto_free char *dir = cli_profile_own_dir();
    struct cli_profile p = {
        .url = mu_xasprintf("https://%s", address),
        .user = mu_xstrdup(s->args.words.count > 1 ? s->args.words.v[1] : "admin"),
        .dir = file_absolute(dir)};
    int status = sign_in(s, &p, ca, digits);
    cli_profile_release(&p);
    return status;
}
