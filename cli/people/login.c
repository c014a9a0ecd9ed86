/* See login.h. The password goes only to the user's URL, and only over a connection that
 * the confirmed CA vouches for. The old profile stays until the password has worked. */
#include "cli/people/login.h"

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
#include "cli/connection/master_urls.h"
#include "cli/connection/profile.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/people/clusters.h"
#include "cli/session.h"
#include "cli/user_files.h"
#include "join/authority.h"
#include "join/join_tokens.h"
#include "system/clock.h"
#include "system/file.h"

enum { TEXT_MAX = 1024 * 1024, POLL_MS = 1000, APPROVAL_MINUTES = 10 };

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
    cli_hint(s, "An administrator can read the correct fingerprint on a master:");
    cli_hint(s,
             "  openssl x509 -in /etc/muster/secure/ca.pem -noout -fingerprint -sha256");
    if (given != NULL) {
        cli_error(s, "That is not the fingerprint in --ca-sha256, so nothing was sent.");
    } else if (isatty(STDIN_FILENO) != 1) {
        cli_error(s, "There is no terminal to ask on. Give the correct fingerprint in "
                     "--ca-sha256.");
    } else {
        return cli_confirm_if_interactive(s, "Are they the same?");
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

/* Later requests carry this password or token. Both may be NULL. */
static int connect_with(struct cli_session *s,
                        const struct cli_profile *p,
                        char *password,
                        char *token)
{
    struct mu_error err;
    struct cli_profile with = *p;
    with.password = password;
    with.token = token;
    cli_client_destroy(mu_steal(&s->client));
    s->url_source = "the command line";
    return cli_client_create(p->url, &with, &s->interrupt, &s->client, &err) < 0
               ? fail(s, &err)
               : CLI_DONE;
}

/* Ask for the token that belongs to `claim`, and put it into the profile once a user has
 * approved. Prints nothing. The status is 0 if no master answers. */
static struct cli_reply
ask_for_token(struct cli_session *s, struct cli_profile *p, const char *claim)
{
    struct cli_answer answer = {0};
    struct cli_reply r = {0};
    if (cli_client_call(s->client, "POST", "/muster/people/login", claim, &answer,
                        NULL) == 0) {
        r.status = answer.status;
        r.json = json_loads(mu_buf_str(&answer.body), 0, NULL);
    }
    mu_buf_release(&answer.body);
    if (r.status == 200 && !cli_is(r.json, "secret", "")) {
        free(p->user);
        free(mu_steal(&p->password));
        p->user = mu_xstrdup(cli_text(r.json, "name"));
        p->token = mu_xstrdup(cli_text(r.json, "secret"));
    }
    return r;
}

static int approve_code(struct cli_session *s, const char *code)
{
    struct cli_reply r;
    json_auto_t *body = json_pack("{s:s}", "code", code);
    int status = cli_ask(s, "POST", "/muster/people/approve", body, &r);
    if (status == CLI_DONE && r.status / 100 != 2) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* Sets p->token, unless the cluster has no users. With a session, the command approves
 * its own code. */
static int wait_for_token(struct cli_session *s, struct cli_profile *p, bool has_session)
{
    char code[64] = "";
    struct mu_error err;
    mu_auto_free char *secret = NULL;
    if (join_token_make_claim(&secret, &err) < 0) {
        return fail(s, &err);
    }
    mu_auto_free char *claim = mu_xasprintf("{\"secret\":\"%s\"}", secret);
    uint64_t until_ms = rt_clock_now_ms() + (uint64_t)APPROVAL_MINUTES * 60000;
    int status = CLI_DONE;
    for (bool waits = true; waits && status == CLI_DONE;) {
        struct cli_reply r = ask_for_token(s, p, claim);
        if (p->token != NULL || (r.status != 202 && code[0] == '\0' && !has_session)) {
            waits = false;
        } else if (rt_clock_now_ms() > until_ms) {
            cli_error(s, "The code was not approved within %d minutes.",
                      APPROVAL_MINUTES);
            status = CLI_FAILED;
        } else if (r.status == 202 &&
                   strncmp(cli_text(r.json, "code"), code, sizeof(code) - 1) != 0) {
            /* A new leader has another code. */
            (void)snprintf(code, sizeof(code), "%s", cli_text(r.json, "code"));
            if (has_session) {
                status = approve_code(s, code);
            } else {
                cli_hint(s, "Open %s/#/login, and type the code %s", p->url, code);
                cli_hint(s,
                         "To type a password here, as admin must: muster login %s NAME",
                         p->url);
            }
        } else if (r.status == 202 || r.status == 429 || r.status == 0 ||
                   r.status > 500) {
            if (has_session) {
                code[0] = '\0'; /* another login of the user has displaced the approval */
            }
            (void)cli_interrupt_wait(&s->interrupt,
                                     POLL_MS); /* Ctrl-C ends the process */
        } else {
            status = cli_reply_explain(s, &r);
        }
        cli_reply_release(&r);
    }
    return status;
}

static int refuse_password(struct cli_session *s, const struct cli_profile *p)
{
    cli_error(s, "The master refuses this password for %s.", p->user);
    return CLI_FAILED;
}

/* Exchange a user's password for a token. A name of --credentials keeps its password. */
static int exchange_password(struct cli_session *s, struct cli_profile *p)
{
    struct cli_reply r;
    json_auto_t *body =
        json_pack("{s:s, s:s}", "principal", p->user, "secret", p->password);
    int status = cli_ask(s, "POST", "/muster/session", body, &r);
    if (status == CLI_DONE && r.status == 403) {
        status = refuse_password(s, p);
    } else if (status == CLI_DONE && (r.status == 429 || r.status >= 500)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    mu_auto_free char *session = mu_xstrdup(cli_client_session(s->client));
    if (status != CLI_DONE || strncmp(session, "mu_", 3) != 0) {
        return status;
    }
    status = connect_with(s, p, NULL, session);
    if (status == CLI_DONE) {
        status = wait_for_token(s, p, true);
        (void)cli_ask(s, "DELETE", "/muster/session", NULL, &r); /* or it expires */
        cli_reply_release(&r);
    }
    return status;
}

/* Sets p->masters. A user who may not see the cluster learns of no other master. */
static int check_secret(struct cli_session *s, struct cli_profile *p)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", "/muster/status", NULL, &r);
    if (status == CLI_DONE && r.status == 401) {
        status = refuse_password(s, p);
    } else if (status == CLI_DONE && r.status != 403 && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE && r.status == 403) {
        cli_hint(s, "%s may not list the masters, so commands use only this one.",
                 p->user);
    }
    /* A public authority does not vouch for the masters behind a console. */
    p->masters =
        cli_list_masters(cli_client_shown_url(s->client), p->ca != NULL ? r.json : NULL);
    cli_reply_release(&r);
    return status;
}

static int sign_in(struct cli_session *s, struct cli_profile *p)
{
    bool has_name = s->args.words.count > 1;
    int status = connect_with(s, p, NULL, NULL);
    if (status == CLI_DONE && !has_name && isatty(STDIN_FILENO) == 1) {
        status = cli_find_master(s);
        status = status == CLI_DONE ? wait_for_token(s, p, false) : status;
    }
    status = status == CLI_DONE && p->token == NULL ? read_password(s, p) : status;
    status = status == CLI_DONE && has_name ? exchange_password(s, p) : status;
    status = status == CLI_DONE ? connect_with(s, p, p->password, p->token) : status;
    status = status == CLI_DONE ? check_secret(s, p) : status;
    return status == CLI_DONE ? cli_clusters_store(s, p) : status;
}

/* Sets p->url if the user has named a console whose certificate the system trusts. A bare
 * HOST always means a master, because an app may have the same name on port 443. */
static bool find_console(struct cli_session *s,
                         const char *url,
                         const char *address,
                         struct cli_profile *p)
{
    if (strncmp(url, "https://", 8) != 0 || cli_has(&s->args, CLI_CA) ||
        cli_has(&s->args, CLI_CA_SHA256)) {
        return false;
    }
    struct cli_answer answer = {0};
    int len = (int)strcspn(url + 8, "/");
    mu_auto_free char *whole =
        mu_xasprintf("https://%.*s%s", len, address, address[len] != '\0' ? ":443" : "");
    if (cli_client_create(whole, NULL, &s->interrupt, &s->client, NULL) == 0 &&
        cli_client_peek(s->client, "/muster/session", &answer, NULL) == 0 &&
        answer.status == 401) {
        json_auto_t *body = json_loads(mu_buf_str(&answer.body), 0, NULL);
        p->url = cli_is(body, "message", "") ? NULL : mu_steal(&whole);
    }
    mu_buf_release(&answer.body);
    return p->url != NULL;
}

#define CA_FILE_STEM "%s/ca-%.16s"

/* Sets p->url and p->ca. */
static int
confirm_authority(struct cli_session *s, const char *address, struct cli_profile *p)
{
    const char *ca_file = cli_value(&s->args, CLI_CA);
    char digits[AUTHORITY_FINGERPRINT_SIZE];
    struct mu_error err;
    mu_auto_free char *ca = NULL;
    mu_auto_free char *first = NULL;
    int rc = ca_file != NULL ? file_read_text(ca_file, TEXT_MAX, &ca, &err)
                             : fetch_authority(address, &ca, &err);
    if (rc < 0 || authority_first_cert(ca, &first, &err) < 0 ||
        authority_fingerprint(ca, digits, &err) < 0) {
        int status = fail(s, &err);
        cli_hint(s,
                 "The cluster's CA comes from a master's port 5050, or from --ca=FILE.");
        cli_hint(s, "Write a console with a public certificate as https://NAME.");
        return status;
    }
    if (!is_trusted(s, digits)) {
        return CLI_FAILED;
    }
    p->url = mu_xasprintf("https://%s", address);
    /* A fingerprint covers only the first certificate of a file. `ca` may lack the last
     * line break. */
    bool is_one = cli_has(&s->args, CLI_CA_SHA256) || strstr(first, ca) != NULL;
    /* Each CA has a file of its own, so other profiles keep their CAs. */
    p->ca = is_one ? mu_xasprintf(CA_FILE_STEM ".pem", p->dir, digits)
                   : mu_xasprintf(CA_FILE_STEM "-%s.pem", p->dir, digits, address);
    return file_make_dirs(p->dir, 0700, &err) < 0 ||
                   file_write_text(p->ca, is_one ? first : ca, 0600, &err) < 0
               ? fail(s, &err)
               : CLI_DONE;
}

int cli_login(struct cli_session *s)
{
    const char *url = s->args.words.v[0], *name = cli_value(&s->args, CLI_AS_CLUSTER);
    mu_auto_free char *address = NULL;
    /* The URL is not repeated, because it may hold a password. */
    if (strpbrk(url, "@, ") != NULL || cli_has(&s->args, CLI_URL) ||
        cli_join_address(url, &address, NULL) < 0) {
        cli_error(s,
                  "Name one master of a secure cluster, as HOST or https://HOST:PORT.");
        cli_hint(s, "A cluster without TLS needs no login. Set MUSTER_URL instead.");
        return CLI_USAGE;
    }
    if (name != NULL && !cli_clusters_is_name(name)) {
        cli_error(s, "--as takes letters, digits, dots and hyphens, not '%s'.", name);
        return CLI_USAGE;
    }
    mu_auto_free char *dir = cli_profile_own_dir();
    struct cli_profile p = {
        .user = mu_xstrdup(s->args.words.count > 1 ? s->args.words.v[1] : "admin"),
        .dir = file_absolute(dir)};
    int status =
        find_console(s, url, address, &p) ? CLI_DONE : confirm_authority(s, address, &p);
    if (status == CLI_DONE) {
        p.cluster = name != NULL ? mu_xstrdup(name) : cli_clusters_choose_name(&p);
        status = sign_in(s, &p);
    }
    cli_client_destroy(mu_steal(&s->client));
    cli_profile_release(&p);
    return status;
}

int cli_login_as_admin(struct cli_session *s,
                       const char *address,
                       const char *ca,
                       const char *password)
{
    const char *name = cli_value(&s->args, CLI_AS_CLUSTER);
    char digits[AUTHORITY_FINGERPRINT_SIZE];
    struct mu_error err;
    mu_auto_free char *first = NULL;
    if (authority_first_cert(ca, &first, &err) < 0 ||
        authority_fingerprint(ca, digits, &err) < 0) {
        return fail(s, &err);
    }
    mu_auto_free char *dir = cli_profile_own_dir();
    __attribute__((cleanup(cli_profile_release))) struct cli_profile p = {
        .url = mu_xasprintf("https://%s", address),
        .user = mu_xstrdup("admin"),
        .password = mu_xstrdup(password),
        .dir = file_absolute(dir)};
    p.ca = mu_xasprintf(CA_FILE_STEM ".pem", p.dir, digits);
    if (file_make_dirs(p.dir, 0700, &err) < 0 ||
        file_write_text(p.ca, first, 0600, &err) < 0) {
        return fail(s, &err);
    }
    p.cluster = name != NULL ? mu_xstrdup(name) : cli_clusters_choose_name(&p);
    int status = connect_with(s, &p, p.password, NULL);
    if (status == CLI_DONE) {
        (void)cli_client_await_name(s->client); /* the next request reports a failure */
        status = check_secret(s, &p);
    }
    return status == CLI_DONE ? cli_clusters_store(s, &p) : status;
}
