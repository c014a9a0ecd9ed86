/* See access_setup.h. */
#include "process/access_setup.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <muster/acl_review.h>
#include <muster/kind/api.h>

#include "access/acls.h"
#include "access/gate.h"
#include "access/rate_limits.h"
#include "access/sessions.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "credentials/credentials.h"
#include "credentials/digest.h"
#include "flags/options.h"
#include "flags/passwords.h"
#include "host/host.h"
#include "interfaces/identities.h"
#include "join/secure_dir.h"
#include "system/file.h"

#define FILE_MAX (4u * 1024 * 1024)
/* RFC 7518, section 3.2: a key for HS256 must not be shorter than its digest. */
#define KEY_MIN 32u

/* A changed file is read when it has stayed the same from one look to the next, so that a
 * file that is being written is not read. */
#define LOOK_MS 1000u

/* The content of the files. A member is NULL if its flag is not set. */
struct settings {
    struct credentials *users;      /* --credentials */
    struct credentials *http_users; /* --http_credentials */
    struct credentials *own;        /* --credential */
    struct acls *acls;
    char *acls_text;
    struct rate_limits *rates;
    char *token_key;
};

struct access_setup;
typedef int (*read_cb)(const struct access_setup *s,
                       struct settings *out,
                       struct mu_error *err);

struct watched_file {
    const char *flag, *path;
    read_cb read;
    struct stat used; /* when the file was last read */
    struct stat seen; /* at the last look */
    bool is_broken;
};

struct access_setup {
    const struct mu_host *host;
    struct rt_host *services;
    const struct options *options;
    struct http_server *http;
    struct settings now;
    char *host_file; /* see watch_host_file(); NULL: none */
    MU_VEC(struct watched_file) files;
    struct mu_timer *timer;
    /* The values of the header Authorization. Plugins may have kept an old value, so all
     * stay until the end. */
    struct mu_strings authorizations;
    struct access_gate *gate;
    struct sessions sessions;
};

static bool is_master(const struct access_setup *s)
{
    return (s->options->roles & MU_ROLE_MASTER) != 0;
}

/* Only masters and `muster scheduler` have the flag --credentials, and keep sessions for
 * people who sign in. */
static bool can_lead(const struct access_setup *s)
{
    return (s->options->roles & (MU_ROLE_MASTER | MU_ROLE_SCHEDULER)) != 0;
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

static int read_credentials_at(const struct access_setup *s,
                               const char *flag,
                               const char *path,
                               struct credentials **out,
                               struct mu_error *err)
{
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

static int read_credentials(const struct access_setup *s,
                            const char *flag,
                            struct credentials **out,
                            struct mu_error *err)
{
    return read_credentials_at(s, flag, text_flag(s, flag), out, err);
}

/* In Mesos, --http_credentials names a file. In Marathon, its value is
 * "user:password". */
static int read_http_credentials(const struct access_setup *s,
                                 struct settings *out,
                                 struct mu_error *err)
{
    const char *value = text_flag(s, "http_credentials");
    if (value == NULL || value[0] == '/') {
        return read_credentials(s, "http_credentials", &out->http_users, err);
    }
    int status = credentials_parse_pair(value, &out->http_users, err);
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
    struct settings *settings = out;
    settings->acls_text = mu_xstrdup(text);
    return acls_parse(text, &settings->acls, err);
}

static int
read_acls(const struct access_setup *s, struct settings *out, struct mu_error *err)
{
    return read_json(s, "acls", parse_acls, out, err);
}

static int parse_rates(const char *text, void *out, struct mu_error *err)
{
    return rate_limits_parse(text, out, err);
}

static int
read_rates(const struct access_setup *s, struct settings *out, struct mu_error *err)
{
    return read_json(s, "rate_limits", parse_rates, &out->rates, err);
}

static int
read_users(const struct access_setup *s, struct settings *out, struct mu_error *err)
{
    return read_credentials(s, "credentials", &out->users, err);
}

static int
read_token_key(const struct access_setup *s, struct settings *out, struct mu_error *err)
{
    const char *path = text_flag(s, "jwt_secret_key");
    if (path == NULL) {
        return 0;
    }
    int status = read_secrets(s, "jwt_secret_key", path, &out->token_key, err);
    if (status == 0 && strlen(out->token_key) < KEY_MIN) {
        return mu_fail(err, MU_E_INVALID,
                       "--jwt_secret_key: file '%s': shorter than %u characters, so that "
                       "it could be guessed",
                       path, KEY_MIN);
    }
    return status;
}

/* ---- this process as a client of others ---- */

/* Read Marathon's flags for signing in to the masters. */
static int read_marathons_own(const struct access_setup *s,
                              struct settings *out,
                              struct mu_error *err)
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
    int status = credentials_parse_pair(pair, &out->own, err);
    explicit_bzero(pair, strlen(pair));
    free(pair);
    if (text != NULL) {
        explicit_bzero(text, strlen(text));
        free(text);
    }
    return status < 0 ? mu_wrap(err, status, "--mesos_authentication_principal") : 0;
}

static int
read_own(const struct access_setup *s, struct settings *out, struct mu_error *err)
{
    if (s->options->command == OPTIONS_SCHEDULER) {
        int own = read_marathons_own(s, out, err);
        if (own < 0 || out->own != NULL) {
            return own;
        }
    }
    int status = read_credentials(s, "credential", &out->own, err);
    if (status == 0 && out->own != NULL && credentials_count(out->own) != 1) {
        status = mu_fail(err, MU_E_INVALID,
                         "--credential: file '%s': more than one credential",
                         text_flag(s, "credential"));
    }
    struct stat info;
    if (status == 0 && s->host_file != NULL && stat(s->host_file, &info) == 0 &&
        strcmp(credentials_principal(out->own, 0), PLUG_MASTERS_NAME) == 0) {
        credentials_destroy(mu_steal(&out->own));
        status = read_credentials_at(s, "credential", s->host_file, &out->own, err);
    }
    return status;
}

/* Without --credential, a master uses its first user. All masters have
 * the same list, so they can sign in to each other with that entry. `muster scheduler`
 * has no such default, because its masters may be Mesos masters, which must not receive
 * the entry. */
static const struct credentials *own_credential(const struct access_setup *s)
{
    if (s->now.own != NULL || !is_master(s)) {
        return s->now.own;
    }
    /* If members need not sign in, a user's password must not travel to them. */
    bool needs_one = mu_flags_bool(s->options->flags, "authenticate_agents");
    return s->now.users == NULL && needs_one ? s->now.http_users : s->now.users;
}

/* Tell the host how to check permissions, and how this process signs in. */
static void set_access(struct access_setup *s)
{
    const struct credentials *own = own_credential(s);
    struct mu_strings *all = &s->authorizations;
    if (own != NULL) {
        MU_AUTO_BUF(value, 256u * 1024);
        access_authorization_append(&value, credentials_principal(own, 0),
                                    credentials_secret(own, 0));
        if (all->count == 0 || strcmp(all->v[all->count - 1], mu_buf_str(&value)) != 0) {
            mu_strings_add(all, mu_buf_str(&value));
        }
        explicit_bzero(value.data, value.len);
    }
    const struct rt_access access = {
        .may = s->gate != NULL ? access_gate_may : NULL,
        .authorization = own != NULL ? all->v[all->count - 1] : NULL,
        .arg = s->gate,
    };
    rt_host_set_access(s->services, &access);
}

/* ---- the gate ---- */

static void find_realms(const struct access_setup *s, bool out[ACCESS_REALM_COUNT])
{
    const struct mu_flags *f = s->options->flags;
    out[ACCESS_READ] = mu_flags_bool(f, "authenticate_http_readonly");
    out[ACCESS_CHANGE] = mu_flags_bool(f, "authenticate_http_readwrite");
    out[ACCESS_MEMBERS] = is_master(s) && mu_flags_bool(f, "authenticate_agents");
    out[ACCESS_FRAMEWORKS] =
        is_master(s) && mu_flags_bool(f, "authenticate_http_frameworks");
}

/* A daemon that has no other password accepts the one with which it signs in itself. */
static const struct credentials *http_users(const struct access_setup *s)
{
    bool has_others =
        s->now.users != NULL || s->now.http_users != NULL || s->now.token_key != NULL;
    return has_others || passwords_are_optional(s->options->flags) ||
                   text_flag(s, "credential") == NULL
               ? s->now.http_users
               : s->now.own;
}

static bool has_passwords(const struct access_setup *s)
{
    return s->now.users != NULL || http_users(s) != NULL;
}

static int check_realms(const struct access_setup *s,
                        const bool realms[ACCESS_REALM_COUNT],
                        struct mu_error *err)
{
    if (realms[ACCESS_MEMBERS] && s->now.token_key != NULL && !has_passwords(s)) {
        return mu_fail(err, MU_E_INVALID,
                       "agents must sign in, but --jwt_secret_key gives them no "
                       "password: name a file with credentials in --credentials");
    }
    bool has_people = has_passwords(s) || s->now.token_key != NULL;
    if (has_people || !(realms[ACCESS_READ] || realms[ACCESS_CHANGE] ||
                        realms[ACCESS_MEMBERS] || realms[ACCESS_FRAMEWORKS])) {
        return 0;
    }
    return mu_fail(
        err, MU_E_INVALID,
        "a flag --authenticate_... is on, but nobody could sign in: name a file "
        "with credentials in --%s",
        can_lead(s) ? "credentials" : "http_credentials");
}

static void warn_if_open(const struct access_setup *s, const bool *realms)
{
    if (!realms[ACCESS_CHANGE] && !s->options->serves_own_machine) {
        s->host->log(
            s->host, MU_WARN,
            "everybody who reaches the ports of this process can run commands on "
            "the hosts of the cluster",
            "ip=%s protect_with=%s", s->options->listen_ip, "muster init");
    }
}

static struct access_gate_config make_config(const struct access_setup *s)
{
    struct access_gate_config cfg = {
        .host = s->host,
        .users = {s->now.users, http_users(s)},
        .token_key = s->now.token_key,
        .token_key_len = s->now.token_key != NULL ? strlen(s->now.token_key) : 0,
        .permissions = {.acls = s->now.acls},
        .marathon_realm =
            can_lead(s) ? mu_flags_string(s->options->flags, "http_realm") : "",
        .rates = s->now.rates,
        .http = s->http,
    };
    if (own_credential(s) != NULL) {
        cfg.permissions.member = credentials_principal(own_credential(s), 0);
    }
    find_realms(s, cfg.must_sign_in);
    return cfg;
}

static int create_gate(struct access_setup *s, struct mu_error *err)
{
    struct access_gate_config cfg = make_config(s);
    int status = check_realms(s, cfg.must_sign_in, err);
    warn_if_open(s, cfg.must_sign_in);
    bool has_people = has_passwords(s) || s->now.token_key != NULL;
    if (status < 0 || (!has_people && s->now.acls == NULL && s->now.rates == NULL)) {
        return status;
    }
    status = digest_start(err);
    if (status < 0) {
        return status;
    }
    s->gate = access_gate_create(&cfg);
    return access_gate_is_closed(s->gate)
               ? rt_host_offer(s->host, MU_GATE_INTERFACE, &access_gate_calls, s->gate,
                               err)
               : 0;
}

static int start_sessions(struct access_setup *s, struct mu_error *err)
{
    if (!can_lead(s)) {
        return 0;
    }
    s->sessions = (struct sessions){
        .host = s->host,
        .gate = s->gate,
        .has_passwords = has_passwords(s),
    };
    int status = is_master(s) ? sessions_start(&s->sessions, "master", err) : 0;
    bool has_port = (s->options->roles & MU_ROLE_SCHEDULER) != 0;
    return status == 0 && has_port ? sessions_start(&s->sessions, "marathon", err)
                                   : status;
}

/* ---- settings that cannot be meant ---- */

static void
on_doubtful_rule(void *arg, size_t line, const char *action, const char *advice)
{
    const struct access_setup *s = arg;
    s->host->log(s->host, MU_WARN, "a rule of --acls does not do what it seems to do",
                 "line=%zu action=%s advice=%s", line, action, advice);
}

static void review_rules(struct access_setup *s)
{
    void *instance;
    const struct mu_acl_review_interface *reviewer =
        s->host->find_interface(s->host, "acl_review", &instance);
    if (reviewer == NULL) {
        return;
    }
    const struct access_gate_config cfg = make_config(s);
    MU_VEC(const char *) names = {0};
    for (size_t i = 0; i < MU_COUNT_OF(cfg.users); i++) {
        for (size_t k = 0; cfg.users[i] != NULL && k < credentials_count(cfg.users[i]);
             k++) {
            MU_VEC_PUSH(&names, credentials_principal(cfg.users[i], k));
        }
    }
    const struct mu_acl_review review = {
        .struct_size = sizeof(review),
        .text = s->now.acls_text,
        .names = names.v,
        .name_count = names.count,
        .has_all_people = is_master(s) && cfg.token_key == NULL,
        .has_all_frameworks = cfg.must_sign_in[ACCESS_FRAMEWORKS],
        .find_action = acls_find_action,
        .warn = on_doubtful_rule,
        .arg = s,
    };
    reviewer->run(instance, &review);
    MU_VEC_RELEASE(&names);
}

/* All masters have the same credentials. So if this master would refuse its own
 * credential, the others do too. */
static void review_own(const struct access_setup *s)
{
    const struct credentials *const lists[] = {
        s->now.users, credentials_others(s->now.users), s->now.http_users,
        credentials_others(s->now.http_users)};
    const char *name = credentials_principal(s->now.own, 0);
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        if (lists[i] != NULL &&
            credentials_check(lists[i], name, credentials_secret(s->now.own, 0)) !=
                NULL) {
            return;
        }
    }
    s->host->log(s->host, MU_WARN,
                 "--credentials lacks the password of --credential, so masters refuse "
                 "each other: write the same password into both files",
                 "principal=%s file=%s", name, text_flag(s, "credential"));
}

void access_setup_review(struct access_setup *s)
{
    if (s->now.acls != NULL) {
        review_rules(s);
    }
    if (is_master(s) && s->now.own != NULL && s->now.users != NULL) {
        review_own(s);
    }
}

/* ---- changed files ---- */

static void settings_release(struct settings *t)
{
    credentials_destroy(t->users);
    credentials_destroy(t->http_users);
    credentials_destroy(t->own);
    acls_destroy(t->acls);
    free(t->acls_text);
    rate_limits_destroy(t->rates);
    if (t->token_key != NULL) {
        explicit_bzero(t->token_key, strlen(t->token_key));
        free(t->token_key);
    }
}

/* Use the members that `fresh` has. Return the members that they replace. */
static struct settings exchange(struct settings *now, const struct settings *fresh)
{
    struct settings old = {0};
#define EXCHANGE(member)                                                                 \
    if (fresh->member != NULL) {                                                         \
        old.member = now->member;                                                        \
        now->member = fresh->member;                                                     \
    }
    EXCHANGE(users)
    EXCHANGE(http_users)
    EXCHANGE(own)
    EXCHANGE(acls)
    EXCHANGE(acls_text)
    EXCHANGE(rates)
    EXCHANGE(token_key)
#undef EXCHANGE
    return old;
}

/* A missing file has only zeros. */
static struct stat look_at(const char *path)
{
    struct stat info;
    return stat(path, &info) == 0 ? info : (struct stat){0};
}

/* The time of the last status change also covers a new owner or mode. */
static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec &&
           a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* Return whether the process has new settings. A broken file is not read again until it
 * changes. */
static bool read_again(struct access_setup *s, struct watched_file *f)
{
    const struct mu_host *h = s->host;
    struct settings fresh = {0};
    struct mu_error err;
    int status = f->read(s, &fresh, &err);
    struct stat after = look_at(f->path);
    if (!is_same_file(&after, &f->seen)) {
        settings_release(&fresh); /* somebody has begun to write it meanwhile */
        return false;
    }
    f->used = f->seen;
    f->is_broken = status < 0;
    if (status < 0) {
        h->log(h, MU_ERROR, "the changed file cannot be used, keeping the old settings",
               "flag=--%s file=%s reason=%s", f->flag, f->path, err.text);
        settings_release(&fresh);
        return false;
    }
    struct settings old = exchange(&s->now, &fresh);
    if (s->gate != NULL) {
        const struct access_gate_config cfg = make_config(s);
        access_gate_change(s->gate, &cfg, s->http);
    }
    set_access(s);
    settings_release(&old);
    h->log(h, MU_INFO, "the changed file is in use", "flag=--%s file=%s", f->flag,
           f->path);
    return true;
}

static void look_at_files(void *arg)
{
    struct access_setup *s = arg;
    bool has_news = false;
    size_t broken = 0;
    s->timer = s->host->timer_start(s->host, LOOK_MS, look_at_files, s);
    for (size_t i = 0; i < s->files.count; i++) {
        struct watched_file *f = &s->files.v[i];
        struct stat info = look_at(f->path);
        bool is_quiet = is_same_file(&info, &f->seen);
        f->seen = info;
        if (is_quiet && !is_same_file(&info, &f->used)) {
            has_news = read_again(s, f) || has_news;
        }
        broken += f->is_broken;
    }
    s->host->gauge_set(s->host, "access/unusable_files", (double)broken);
    if (has_news) {
        access_setup_review(s);
    }
}

/* Read the value of a flag for the first time. If it names a file, watch that file. */
static int
read_first(struct access_setup *s, const char *flag, read_cb read, struct mu_error *err)
{
    const char *path = text_flag(s, flag);
    /* These flags have the settings themselves, unless they begin with a slash. */
    bool is_inline =
        path != NULL && path[0] != '/' &&
        (read == read_http_credentials || read == read_acls || read == read_rates);
    struct stat info = path != NULL && !is_inline ? look_at(path) : (struct stat){0};
    /* A pipe can be read only once. */
    if (S_ISREG(info.st_mode)) {
        MU_VEC_PUSH(&s->files,
                    ((struct watched_file){flag, path, read, info, info, false}));
    }
    return read(s, &s->now, err);
}

/* On a master's host, the master and the agent have the same --credential. The agent
 * prefers the credential of its host, which may appear beside that file at any time. */
static void watch_host_file(struct access_setup *s)
{
    const char *path = text_flag(s, "credential");
    const char *slash = path != NULL ? strrchr(path, '/') : NULL;
    if (can_lead(s) || slash == NULL || strcmp(slash + 1, SECURE_DIR_MEMBER) != 0) {
        return;
    }
    s->host_file = mu_xasprintf("%.*s/" SECURE_DIR_HOST, (int)(slash - path), path);
    struct stat info = look_at(s->host_file);
    MU_VEC_PUSH(&s->files, ((struct watched_file){"credential", s->host_file, read_own,
                                                  info, info, false}));
}

static int read_all(struct access_setup *s, struct mu_error *err)
{
    bool has_marathons =
        s->options->command == OPTIONS_SCHEDULER && text_flag(s, "credential") == NULL;
    int status = can_lead(s) ? read_first(s, "credentials", read_users, err) : 0;
    status = status < 0 ? status
                        : read_first(s, "http_credentials", read_http_credentials, err);
    status = status < 0 ? status
                        : read_first(s,
                                     has_marathons ? "mesos_authentication_secret_file"
                                                   : "credential",
                                     read_own, err);
    status = status < 0 ? status : read_first(s, "jwt_secret_key", read_token_key, err);
    status = status < 0 ? status : read_first(s, "acls", read_acls, err);
    return status < 0 || !can_lead(s) ? status
                                      : read_first(s, "rate_limits", read_rates, err);
}

/* ---- life ---- */

int access_setup_open(struct rt_host *services,
                      struct http_server *http,
                      const struct options *options,
                      struct access_setup **out,
                      struct mu_error *err)
{
    struct access_setup *s = MU_NEW(struct access_setup);
    *s = (struct access_setup){.host = rt_host_get(services),
                               .services = services,
                               .options = options,
                               .http = http};
    watch_host_file(s);
    int status = read_all(s, err);
    status = status == 0 ? create_gate(s, err) : status;
    status = status == 0 ? start_sessions(s, err) : status;
    if (status < 0) {
        access_setup_close(s);
        return status;
    }
    set_access(s);
    if (s->files.count > 0) {
        look_at_files(s);
    }
    *out = s;
    return 0;
}

struct access_gate *access_setup_gate(const struct access_setup *s)
{
    return s->gate;
}

struct http_gate access_setup_http_gate(const struct access_setup *s)
{
    const struct http_gate open = {.answered = access_tell_change,
                                   .arg = (void *)(uintptr_t)s->host};
    return s->gate != NULL ? access_gate_functions(s->gate) : open;
}

void access_setup_close(struct access_setup *s)
{
    if (s == NULL) {
        return;
    }
    s->host->timer_cancel(s->host, s->timer);
    rt_host_set_access(s->services, &(struct rt_access){0});
    access_gate_destroy(s->gate);
    settings_release(&s->now);
    MU_VEC_RELEASE(&s->files);
    free(s->host_file);
    for (size_t i = 0; i < s->authorizations.count; i++) {
        explicit_bzero(s->authorizations.v[i], strlen(s->authorizations.v[i]));
    }
    mu_strings_release(&s->authorizations);
    free(s);
}
