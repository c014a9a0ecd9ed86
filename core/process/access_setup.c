/* See access_setup.h. */
#include "process/access_setup.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <muster/kind/api.h>

#include "access/acls.h"
#include "access/credentials.h"
#include "access/digest.h"
#include "access/gate.h"
#include "access/rate_limits.h"
#include "access/sessions.h"
#include "base/alloc.h"
#include "flags/options.h"
#include "host/host.h"
#include "http/http_server.h"
#include "system/file.h"

#define FILE_MAX (4u * 1024 * 1024)
/* RFC 7518, section 3.2: a key for HS256 must not be shorter than its digest. */
#define KEY_MIN 32u

struct access_setup {
    const struct mu_host *host;
    struct rt_host *services;
    const struct options *options;
    struct credentials *users;      /* --credentials */
    struct credentials *http_users; /* --http_credentials */
    struct credentials *own;        /* --credential */
    struct acls *acls;
    struct rate_limits *rates;
    char *token_key;
    struct mu_buf authorization;
    struct access_gate *gate;
    struct sessions sessions;
};

static bool is_master(const struct access_setup *s)
{
    return (s->options->roles & MU_ROLE_MASTER) != 0;
}

/* Only a process with an app scheduler has the flag --credentials and keeps sessions for
 * people who sign in. Every master has an app scheduler, but an agent does not. */
static bool has_scheduler(const struct access_setup *s)
{
    return (s->options->roles & MU_ROLE_SCHEDULER) != 0;
}

static const char *text_flag(const struct access_setup *s, const char *name)
{
    const char *text = mu_flags_string(s->options->flags, name);
    return text != NULL && text[0] != '\0' ? text : NULL;
}

/* ---- files ---- */

static int read_secrets(const struct access_setup *s,
                        const char *flag,
                        const char *path,
                        char **out_text,
                        struct mu_error *err)
{
    struct stat info;
    int status = file_read_text(path, FILE_MAX, out_text, err);
    if (status < 0) {
        return mu_wrap(err, status, "--%s", flag);
    }
    if (stat(path, &info) == 0 && (info.st_mode & S_IROTH) != 0) {
        s->host->log(
            s->host, MU_WARN,
            "every user of this host can read a file with secrets: use chmod 600",
            "flag=--%s file=%s", flag, path);
    }
    return 0;
}

static int read_credentials(const struct access_setup *s,
                            const char *flag,
                            struct credentials **out,
                            struct mu_error *err)
{
    const char *path = text_flag(s, flag);
    char *text = NULL;
    if (path == NULL) {
        return 0;
    }
    int status = read_secrets(s, flag, path, &text, err);
    if (status < 0) {
        return status;
    }
    status = credentials_parse(text, out, err);
    explicit_bzero(text, strlen(text));
    free(text);
    return status < 0 ? mu_wrap(err, status, "--%s: file '%s'", flag, path) : 0;
}

/* In Mesos, --http_credentials names a file. In Marathon, its value is
 * "user:password". */
static int read_http_credentials(struct access_setup *s, struct mu_error *err)
{
    const char *value = text_flag(s, "http_credentials");
    if (value == NULL || value[0] == '/') {
        return read_credentials(s, "http_credentials", &s->http_users, err);
    }
    int status = credentials_parse_pair(value, &s->http_users, err);
    /* The value may be a password without a user, so do not show it. */
    return status == MU_E_INVALID
               ? mu_fail(err, status,
                         "--http_credentials: neither the path of a file, which begins "
                         "with /, nor USER:PASSWORD")
               : status;
}

/* Read a flag whose value is JSON, or the path of a JSON file. *out stays NULL if the
 * flag is not set. */
static int read_json(const struct access_setup *s,
                     const char *flag,
                     int (*parse)(const char *text, void *out, struct mu_error *err),
                     void *out,
                     struct mu_error *err)
{
    const char *value = text_flag(s, flag);
    mu_auto_free char *text = NULL;
    int status = 0;
    if (value == NULL) {
        return 0;
    }
    const char *path = value[0] == '/' ? value : NULL;
    if (path != NULL) {
        status = file_read_text(path, FILE_MAX, &text, err);
    }
    if (status == 0) {
        status = parse(text != NULL ? text : value, out, err);
        if (status < 0 && text != NULL) {
            (void)mu_wrap(err, status, "file '%s'", path);
        }
    }
    return status < 0 ? mu_wrap(err, status, "--%s", flag) : 0;
}

static int parse_acls(const char *text, void *out, struct mu_error *err)
{
    return acls_parse(text, out, err);
}

static int parse_rates(const char *text, void *out, struct mu_error *err)
{
    return rate_limits_parse(text, out, err);
}

static int read_token_key(struct access_setup *s, struct mu_error *err)
{
    const char *path = text_flag(s, "jwt_secret_key");
    if (path == NULL) {
        return 0;
    }
    int status = read_secrets(s, "jwt_secret_key", path, &s->token_key, err);
    if (status == 0 && strlen(s->token_key) < KEY_MIN) {
        return mu_fail(err, MU_E_INVALID,
                       "--jwt_secret_key: file '%s': shorter than %u characters, so that "
                       "it could be guessed",
                       path, KEY_MIN);
    }
    return status;
}

/* ---- this process as a client of others ---- */

/* Read Marathon's flags for signing in to the masters. */
static int read_marathons_own(struct access_setup *s, struct mu_error *err)
{
    const char *principal = text_flag(s, "mesos_authentication_principal");
    const char *secret = text_flag(s, "mesos_authentication_secret");
    const char *path = text_flag(s, "mesos_authentication_secret_file");
    char *text = NULL;
    if (principal == NULL || (secret == NULL && path == NULL) ||
        !mu_flags_bool(s->options->flags, "mesos_authentication")) {
        return 0;
    }
    if (path != NULL) {
        int status =
            read_secrets(s, "mesos_authentication_secret_file", path, &text, err);
        if (status < 0) {
            return status;
        }
        text[strcspn(text, "\r\n")] = '\0';
    }
    char *pair = mu_xasprintf("%s:%s", principal, text != NULL ? text : secret);
    int status = credentials_parse_pair(pair, &s->own, err);
    explicit_bzero(pair, strlen(pair));
    free(pair);
    if (text != NULL) {
        explicit_bzero(text, strlen(text));
        free(text);
    }
    return status < 0 ? mu_wrap(err, status, "--mesos_authentication_principal") : 0;
}

static int read_own(struct access_setup *s, struct mu_error *err)
{
    if (s->options->command == OPTIONS_SCHEDULER) {
        int own = read_marathons_own(s, err);
        if (own < 0 || s->own != NULL) {
            return own;
        }
    }
    int status = read_credentials(s, "credential", &s->own, err);
    if (status == 0 && s->own != NULL && credentials_count(s->own) != 1) {
        status = mu_fail(err, MU_E_INVALID,
                         "--credential: file '%s': more than one credential",
                         text_flag(s, "credential"));
    }
    return status;
}

/* Without --credential, a master uses the first entry of --credentials. All masters have
 * the same list, so they can sign in to each other with that entry. `muster scheduler`
 * has no such default, because its masters may be Mesos masters, which must not receive
 * the entry. */
static const struct credentials *own_credential(const struct access_setup *s)
{
    return s->own != NULL || !is_master(s) ? s->own : s->users;
}

static void make_authorization(struct access_setup *s)
{
    const struct credentials *own = own_credential(s);
    mu_buf_init(&s->authorization, 256u * 1024);
    if (own != NULL) {
        access_authorization_append(&s->authorization, credentials_principal(own, 0),
                                    credentials_secret(own, 0));
    }
}

/* ---- the gate ---- */

/* True if --http_credentials is "user:password". As in Marathon, all clients must then
 * sign in, both to read and to change. */
static bool has_pair(const struct access_setup *s)
{
    const char *value = text_flag(s, "http_credentials");
    return value != NULL && value[0] != '/';
}

static void find_realms(const struct access_setup *s, bool out[ACCESS_REALM_COUNT])
{
    const struct mu_flags *f = s->options->flags;
    out[ACCESS_READ] = has_pair(s) || mu_flags_bool(f, "authenticate_http_readonly");
    out[ACCESS_CHANGE] = has_pair(s) || mu_flags_bool(f, "authenticate_http_readwrite");
    out[ACCESS_MEMBERS] = is_master(s) && mu_flags_bool(f, "authenticate_agents");
    /* A framework can run commands on all hosts. So by default, frameworks must sign in
     * whenever people must sign in to make changes. An explicit value of
     * --authenticate_http_frameworks overrides this default. */
    out[ACCESS_FRAMEWORKS] =
        is_master(s) && (mu_flags_is_set(f, "authenticate_http_frameworks")
                             ? mu_flags_bool(f, "authenticate_http_frameworks")
                             : out[ACCESS_CHANGE]);
}

static int check_realms(const struct access_setup *s,
                        const bool realms[ACCESS_REALM_COUNT],
                        struct mu_error *err)
{
    bool has_people = s->users != NULL || s->http_users != NULL || s->token_key != NULL;
    if (has_people || !(realms[ACCESS_READ] || realms[ACCESS_CHANGE] ||
                        realms[ACCESS_MEMBERS] || realms[ACCESS_FRAMEWORKS])) {
        return 0;
    }
    return mu_fail(
        err, MU_E_INVALID,
        "a flag --authenticate_... is on, but nobody could sign in: name a file "
        "with credentials in --%s",
        has_scheduler(s) ? "credentials" : "http_credentials");
}

static void warn_if_open(const struct access_setup *s, const bool *realms)
{
    const char *ip = s->options->listen_ip;
    bool is_private = strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
    if (!realms[ACCESS_CHANGE] && !is_private) {
        mu_auto_free char *remedy =
            mu_xasprintf("muster init, or --%s=FILE --authenticate_http_readwrite",
                         has_scheduler(s) ? "credentials" : "http_credentials");
        s->host->log(
            s->host, MU_WARN,
            "everybody who reaches the ports of this process can run commands on "
            "the hosts of the cluster",
            "ip=%s protect_with=%s", ip, remedy);
    }
}

static int read_all(struct access_setup *s, struct mu_error *err)
{
    int status =
        has_scheduler(s) ? read_credentials(s, "credentials", &s->users, err) : 0;
    status = status == 0 ? read_http_credentials(s, err) : status;
    status = status == 0 ? read_own(s, err) : status;
    status = status == 0 ? read_token_key(s, err) : status;
    status = status == 0 ? read_json(s, "acls", parse_acls, &s->acls, err) : status;
    if (status == 0 && has_scheduler(s)) {
        status = read_json(s, "rate_limits", parse_rates, &s->rates, err);
    }
    return status;
}

static int
set_gate(struct access_setup *s, struct http_server *http, struct mu_error *err)
{
    struct access_gate_config cfg = {
        .host = s->host,
        .users = {s->users, s->http_users},
        .token_key = s->token_key,
        .token_key_len = s->token_key != NULL ? strlen(s->token_key) : 0,
        .permissions = {.acls = s->acls},
        .marathon_realm =
            has_scheduler(s) ? mu_flags_string(s->options->flags, "http_realm") : "",
        .rates = s->rates,
    };
    if (own_credential(s) != NULL) {
        cfg.permissions.member = credentials_principal(own_credential(s), 0);
    }
    find_realms(s, cfg.must_sign_in);
    int status = check_realms(s, cfg.must_sign_in, err);
    warn_if_open(s, cfg.must_sign_in);
    bool has_people = s->users != NULL || s->http_users != NULL || s->token_key != NULL;
    if (status < 0 || (!has_people && s->acls == NULL && s->rates == NULL)) {
        return status;
    }
    status = digest_start(err);
    if (status < 0) {
        return status;
    }
    s->gate = access_gate_create(&cfg);
    struct http_gate functions = access_gate_functions(s->gate);
    http_server_set_gate(http, &functions);
    return 0;
}

static int start_sessions(struct access_setup *s, struct mu_error *err)
{
    if (!has_scheduler(s)) {
        return 0;
    }
    s->sessions = (struct sessions){
        .host = s->host,
        .gate = s->gate,
        .has_passwords = s->users != NULL || s->http_users != NULL,
    };
    int status = is_master(s) ? sessions_start(&s->sessions, "master", err) : 0;
    return status == 0 ? sessions_start(&s->sessions, "marathon", err) : status;
}

int access_setup_open(struct rt_host *services,
                      struct http_server *http,
                      const struct options *options,
                      struct access_setup **out,
                      struct mu_error *err)
{
    struct access_setup *s = MU_NEW(struct access_setup);
    *s = (struct access_setup){
        .host = rt_host_get(services), .services = services, .options = options};
    int status = read_all(s, err);
    status = status == 0 ? set_gate(s, http, err) : status;
    status = status == 0 ? start_sessions(s, err) : status;
    if (status < 0) {
        access_setup_close(s);
        return status;
    }
    make_authorization(s);
    const struct rt_access access = {
        .may = s->gate != NULL ? access_gate_may : NULL,
        .authorization = s->authorization.data,
        .arg = s->gate,
    };
    rt_host_set_access(services, &access);
    *out = s;
    return 0;
}

struct access_gate *access_setup_gate(const struct access_setup *s)
{
    return s->gate;
}

void access_setup_close(struct access_setup *s)
{
    if (s == NULL) {
        return;
    }
    rt_host_set_access(s->services, &(struct rt_access){0});
    access_gate_destroy(s->gate);
    credentials_destroy(s->users);
    credentials_destroy(s->http_users);
    credentials_destroy(s->own);
    acls_destroy(s->acls);
    rate_limits_destroy(s->rates);
    if (s->token_key != NULL) {
        explicit_bzero(s->token_key, strlen(s->token_key));
        free(s->token_key);
    }
    if (s->authorization.data != NULL) {
        explicit_bzero(s->authorization.data, s->authorization.len);
    }
    mu_buf_release(&s->authorization);
    free(s);
}
