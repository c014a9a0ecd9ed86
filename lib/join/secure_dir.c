/* See secure_dir.h. */
#include "join/secure_dir.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "credentials/credentials.h"
#include "join/as_owner.h"
#include "join/authority.h"
#include "join/secrets_key.h"
#include "system/file.h"

enum { FILE_MAX = 1024 * 1024, SECRET_LEN = 24, MODE_PUBLIC = 0644, MODE_PRIVATE = 0600 };

/* The files that a master sends to a joining host. The host ignores all other files in
 * the answer. */
static const struct {
    const char *name;
    unsigned mode;
    bool for_agents;
} shared[] = {
    {"ca.pem", MODE_PUBLIC, true},
    {"member.json", MODE_PRIVATE, true},
    {"credentials.json", MODE_PRIVATE, false},
    {"acls.json", MODE_PUBLIC, false},
    {"ca.key", MODE_PRIVATE, false},
    {"agent.json", MODE_PRIVATE, false},
};

/* Agents run other people's programs, so an agent's credential must not be enough to
 * control the cluster. The ACLs deny it all actions in this list, but let it register.
 * Each entry is an action and the name of the rule's object field. */
static const char *const denied_to_agents[][2] = {
    {"view_apps", "apps"},
    {"change_apps", "apps"},
    {"view_cluster", "cluster"},
    {"change_cluster", "cluster"},
    {"view_tasks", "users"},
    {"view_frameworks", "users"},
    {"access_sandboxes", "users"},
    {"launch_nested_container_sessions_under_parent_with_user", "users"},
    {"view_flags", "flags"},
    {"get_endpoints", "paths"},
};

/* A new user gets these rights only from a rule that names the user. A scheduler in a
 * process of its own signs in as muster-master, and launches the tasks of all apps. */
static const char *const for_administrators[][2] = {
    {"access_mesos_logs", "logs"},
    {"use_secrets", "secrets"},
    {"register_masters", "masters"},
};

/* ---- files ---- */

int secure_dir_read(const char *dir, const char *name, char **out, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    return file_read_text(path, FILE_MAX, out, err);
}

static int write_one(const char *dir,
                     const char *name,
                     const char *text,
                     unsigned mode,
                     struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    return file_write_text(path, text, mode, err);
}

/* The leader then gives the agent a new one. */
static int remove_host_file(const char *dir, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/" SECURE_DIR_HOST, dir);
    return unlink(path) < 0 && errno != ENOENT
               ? mu_fail(err, -errno, "file '%s': %s", path, mu_strerror(-errno))
               : 0;
}

/* host.pem is written last. A folder without host.pem is left over from an interrupted
 * attempt, and may be used again. */
int secure_dir_check(const char *dir, struct mu_error *err)
{
    mu_auto_free char *last = mu_xasprintf("%s/host.pem", dir);
    return access(last, F_OK) < 0
               ? 0
               : mu_fail(err, -EEXIST, "'%s' belongs to a secure cluster already", dir);
}

static int make_dir(const char *dir, struct mu_error *err)
{
    int status = file_prepare_dir(dir, err);
    if (status == 0 && chmod(dir, 0755) < 0) {
        return mu_fail(err, -errno, "directory '%s': %s", dir, mu_strerror(-errno));
    }
    return status;
}

static int make_tokens_dir(const char *dir, struct mu_error *err)
{
    mu_auto_free char *tokens = mu_xasprintf("%s/tokens", dir);
    AS_OWNER_OF(dir);
    return mkdir(tokens, 0700) < 0 && errno != EEXIST
               ? mu_fail(err, -errno, "directory '%s': %s", tokens, mu_strerror(-errno))
               : 0;
}

/* ---- the key of the secrets. It is not in `shared`, since it must not be replaced, and
 * a cluster may have none. ---- */

static int secure_dir_provide_key(const char *dir, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
    int status = file_make_dirs(dir, 0755, err);
    status = status < 0 ? status : secrets_key_provide(path, err);
    return status < 0 ? status : 0;
}

static int give_key(const char *dir, json_t *files, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
    struct secrets_key key;
    int status = secrets_key_read(path, &key, err);
    if (status == 0) {
        json_object_set_new(files, SECRETS_KEY_FILE, json_string(key.digits));
    }
    /* MU_E_INVALID would blame the host that wants to join. */
    return status == -ENOENT ? 0 : status == MU_E_INVALID ? -EIO : status;
}

static int take_key(const char *dir, const json_t *files, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/" SECRETS_KEY_FILE, dir);
    const char *text = json_string_value(json_object_get(files, SECRETS_KEY_FILE));
    struct secrets_key key;
    if (text == NULL) {
        return 0;
    }
    int status = secrets_key_parse(text, &key, err);
    return status < 0 ? status : secrets_key_write(path, key.digits, true, err);
}

/* ---- the first master ---- */

/* A secret has 24 characters. Each is one of 31 letters and digits, which gives about 118
 * random bits. The table lists '2' twice, so that it has 32 entries. Characters that look
 * alike are left out, because people type the administrator's password. */
static int make_secret(char out[SECRET_LEN + 1], struct mu_error *err)
{
    static const char letters[] = "abcdefghjkmnpqrstuvwxyz234567892";
    unsigned char bytes[SECRET_LEN];
    if (getentropy(bytes, sizeof(bytes)) < 0) {
        return mu_fail(err, -errno, "no random numbers");
    }
    for (size_t i = 0; i < SECRET_LEN; i++) {
        out[i] = letters[bytes[i] % 32];
    }
    out[SECRET_LEN] = '\0';
    return 0;
}

/* Return a credentials file in the format of Mesos. Each pair is a principal and its
 * secret. The caller frees the text. */
static char *format_credentials(const char *const (*pairs)[2], size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(list, json_pack("{s:s, s:s}", "principal", pairs[i][0],
                                              "secret", pairs[i][1]));
    }
    json_t *file = json_pack("{s:o}", "credentials", list);
    char *text = json_dumps(file, JSON_INDENT(1));
    json_decref(file);
    return text;
}

static int write_credentials(const char *dir,
                             const char *name,
                             const char *const (*pairs)[2],
                             size_t count,
                             struct mu_error *err)
{
    mu_auto_free char *text = format_credentials(pairs, count);
    return write_one(dir, name, text, MODE_PRIVATE, err);
}

static int write_all_credentials(const char *dir, char *password, struct mu_error *err)
{
    char master[SECRET_LEN + 1], agent[SECRET_LEN + 1];
    int status = make_secret(password, err);
    status = status < 0 ? status : make_secret(master, err);
    status = status < 0 ? status : make_secret(agent, err);
    if (status < 0) {
        return status;
    }
    const char *const pairs[][2] = {
        {"admin", password}, {"muster-master", master}, {"muster-agent", agent}};
    status = write_credentials(dir, "credentials.json", pairs, 3, err);
    status =
        status < 0 ? status : write_credentials(dir, "member.json", &pairs[1], 1, err);
    return status < 0 ? status : write_credentials(dir, "agent.json", &pairs[2], 1, err);
}

static int write_authority(const char *dir, struct mu_error *err)
{
    mu_auto_free char *key = NULL;
    mu_auto_free char *open_key = NULL;
    mu_auto_free char *cert = NULL;
    int status = authority_make_key(&key, &open_key, err);
    status = status < 0 ? status : authority_create(key, &cert, err);
    status = status < 0 ? status : write_one(dir, "ca.key", key, MODE_PRIVATE, err);
    return status < 0 ? status : write_one(dir, "ca.pem", cert, MODE_PUBLIC, err);
}

int secure_dir_sign(const char *dir,
                    const char *public_key,
                    const char *const *names,
                    size_t name_count,
                    char **out_cert,
                    struct mu_error *err)
{
    mu_auto_free char *ca = NULL;
    mu_auto_free char *ca_key = NULL;
    int status = secure_dir_read(dir, "ca.pem", &ca, err);
    status = status < 0 ? status : secure_dir_read(dir, "ca.key", &ca_key, err);
    return status < 0 ? status
                      : authority_issue(ca, ca_key, public_key, names, name_count,
                                        out_cert, err);
}

int secure_dir_add_name(const char *dir, const char *name, struct mu_error *err)
{
    mu_auto_free char *ca = NULL;
    mu_auto_free char *ca_key = NULL;
    mu_auto_free char *old = NULL;
    mu_auto_free char *key = NULL;
    mu_auto_free char *cert = NULL;
    int status = secure_dir_read(dir, "ca.pem", &ca, err);
    status = status < 0 ? status : secure_dir_read(dir, "ca.key", &ca_key, err);
    status = status < 0 ? status : secure_dir_read(dir, "host.pem", &old, err);
    status = status < 0 ? status : secure_dir_read(dir, "host.key", &key, err);
    status =
        status < 0 ? status : authority_add_name(ca, ca_key, old, key, name, &cert, err);
    return status < 0 ? status : write_one(dir, "host.pem", cert, MODE_PUBLIC, err);
}

static int write_acls(const char *dir, struct mu_error *err)
{
    json_t *file = json_pack("{s:b}", "permissive", true);
    for (size_t i = 0; i < MU_COUNT_OF(denied_to_agents); i++) {
        json_t *rule = json_pack("{s:{s:[s]}, s:{s:s}}", "principals", "values",
                                 "muster-agent", denied_to_agents[i][1], "type", "NONE");
        json_object_set_new(file, denied_to_agents[i][0], json_pack("[o]", rule));
    }
    for (size_t i = 0; i < MU_COUNT_OF(for_administrators); i++) {
        const char *object = for_administrators[i][1];
        json_t *rules =
            json_pack("[{s:{s:[s, s]}, s:{s:s}}, {s:{s:s}, s:{s:s}}]", "principals",
                      "values", "admin", "muster-master", object, "type", "ANY",
                      "principals", "type", "NONE", object, "type", "ANY");
        json_object_set_new(file, for_administrators[i][0], rules);
    }
    /* An agent reads the table of services, which has the apps of all users. */
    json_object_set_new(file, "register_agents",
                        json_pack("[{s:{s:[s, s]}, s:{s:s}}, {s:{s:s}, s:{s:s}}]",
                                  "principals", "values", "muster-agent", "muster-master",
                                  "agents", "type", "ANY", "principals", "type", "NONE",
                                  "agents", "type", "ANY"));
    mu_auto_free char *text = json_dumps(file, JSON_INDENT(1));
    json_decref(file);
    return write_one(dir, "acls.json", text, MODE_PUBLIC, err);
}

int secure_dir_create(const char *dir,
                      const char *const *names,
                      size_t name_count,
                      char **out_password,
                      struct mu_error *err)
{
    char password[SECRET_LEN + 1];
    mu_auto_free char *key = NULL;
    mu_auto_free char *open_key = NULL;
    mu_auto_free char *cert = NULL;
    int status = secure_dir_check(dir, err);
    status = status < 0 ? status : make_dir(dir, err);
    status = status < 0 ? status : make_tokens_dir(dir, err);
    status = status < 0 ? status : secure_dir_provide_key(dir, err);
    status = status < 0 ? status : write_authority(dir, err);
    status = status < 0 ? status : write_all_credentials(dir, password, err);
    status = status < 0 ? status : write_acls(dir, err);
    status = status < 0 ? status
                        : write_one(dir, SECURE_DIR_HOSTS, SECURE_DIR_NO_HOSTS,
                                    MODE_PRIVATE, err);
    status = status < 0 ? status : remove_host_file(dir, err);
    status = status < 0 ? status : authority_make_key(&key, &open_key, err);
    status = status < 0 ? status
                        : secure_dir_sign(dir, open_key, names, name_count, &cert, err);
    status = status < 0 ? status : write_one(dir, "host.key", key, MODE_PRIVATE, err);
    status = status < 0 ? status : write_one(dir, "host.pem", cert, MODE_PUBLIC, err);
    if (status == 0) {
        *out_password = mu_xstrdup(password);
    }
    return status;
}

/* ---- other hosts ---- */

static int read_credentials(const char *dir,
                            const char *name,
                            struct credentials **out,
                            struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    int status = secure_dir_read(dir, name, &text, err);
    if (status == 0 && credentials_parse(text, out, err) < 0) {
        /* MU_E_INVALID would blame the host that wants to join. */
        return mu_wrap(err, -EIO, "file '%s/%s'", dir, name);
    }
    return status;
}

int secure_dir_member(const char *dir,
                      char **out_name,
                      char **out_secret,
                      struct mu_error *err)
{
    struct credentials *one = NULL;
    AS_OWNER_OF(dir);
    int status = read_credentials(dir, "member.json", &one, err);
    if (status == 0) {
        *out_name = mu_xstrdup(credentials_principal(one, 0));
        *out_secret = mu_xstrdup(credentials_secret(one, 0));
    }
    credentials_destroy(one);
    return status;
}

/* Read member.json or agent.json, with the password that the masters accept now. An
 * administrator may have changed that password only in credentials.json. */
static int
read_current(const char *dir, const char *name, char **out, struct mu_error *err)
{
    struct credentials *one = NULL;
    struct credentials *all = NULL;
    int status = read_credentials(dir, "credentials.json", &all, err);
    if (status == -ENOENT) {
        return secure_dir_read(dir, name, out, err); /* --credentials is somewhere else */
    }
    status = status < 0 ? status : read_credentials(dir, name, &one, err);
    const char *pair[1][2] = {{status == 0 ? credentials_principal(one, 0) : NULL, NULL}};
    for (size_t i = 0; status == 0 && i < credentials_count(all); i++) {
        if (strcmp(credentials_principal(all, i), pair[0][0]) == 0) {
            pair[0][1] = credentials_secret(all, i);
        }
    }
    if (status == 0 && pair[0][1] == NULL) {
        status = mu_fail(err, -ENOENT,
                         "the name '%s' of %s is missing in '%s/credentials.json'; add "
                         "it there, and make a new token",
                         pair[0][0], name, dir);
    }
    if (status == 0) {
        *out = format_credentials((const char *const(*)[2])pair, 1);
    }
    credentials_destroy(one);
    credentials_destroy(all);
    return status;
}

int secure_dir_export(const char *dir,
                      bool is_master,
                      json_t **out_files,
                      struct mu_error *err)
{
    json_t *files = json_object();
    for (size_t i = 0; i < MU_COUNT_OF(shared); i++) {
        const char *name = shared[i].name;
        if (!is_master && !shared[i].for_agents) {
            continue;
        }
        /* An agent signs in with a credential that has fewer rights, so it gets
         * agent.json as its member.json. */
        bool is_credential = strcmp(name, "member.json") == 0;
        char *text = NULL;
        int status = is_credential || strcmp(name, "agent.json") == 0
                         ? read_current(dir, is_master ? name : "agent.json", &text, err)
                         : secure_dir_read(dir, name, &text, err);
        if (status < 0) {
            json_decref(files);
            return status;
        }
        json_object_set_new(files, name, json_string(text));
        free(text);
    }
    int status = is_master ? give_key(dir, files, err) : 0;
    if (status < 0) {
        json_decref(files);
        return status;
    }
    *out_files = files;
    return 0;
}

int secure_dir_import(const char *dir,
                      const char *key,
                      const char *cert,
                      const json_t *files,
                      struct mu_error *err)
{
    int status = make_dir(dir, err);
    status = status < 0 ? status : take_key(dir, files, err);
    status = status < 0 ? status : remove_host_file(dir, err);
    if (status == 0 && json_object_get(files, "ca.key") != NULL) {
        status = make_tokens_dir(dir, err);
    }
    for (size_t i = 0; i < MU_COUNT_OF(shared) && status == 0; i++) {
        const char *text = json_string_value(json_object_get(files, shared[i].name));
        if (text != NULL) {
            status = write_one(dir, shared[i].name, text, shared[i].mode, err);
        }
    }
    /* An agent's own port accepts only one credential, which all agents share. Without
     * ACLs, one agent could use it to reach the tasks of another agent. So write ACLs
     * that deny this credential access to the agent's tasks. The masters' acls.json is
     * not sent to agents, because the administrator's rules in it name people. */
    if (status == 0 && json_object_get(files, "acls.json") == NULL) {
        status = write_acls(dir, err);
    }
    status = status < 0 ? status : write_one(dir, "host.key", key, MODE_PRIVATE, err);
    return status < 0 ? status : write_one(dir, "host.pem", cert, MODE_PUBLIC, err);
}

char *secure_dir_find_password(const char *dir)
{
    struct credentials *all = NULL;
    struct mu_error err;
    char *password = NULL;
    int status = read_credentials(dir, "credentials.json", &all, &err);
    for (size_t i = 0; status == 0 && i < credentials_count(all); i++) {
        if (password == NULL && strcmp(credentials_principal(all, i), "admin") == 0) {
            password = mu_xstrdup(credentials_secret(all, i));
        }
    }
    credentials_destroy(all);
    return password;
}

int secure_dir_write_profile(const char *dir,
                             const char *config_dir,
                             const char *password,
                             struct mu_error *err)
{
    mu_auto_free char *ca = mu_xasprintf("%s/ca.pem", dir);
    mu_auto_free char *found = password == NULL ? secure_dir_find_password(dir) : NULL;
    json_t *file =
        json_pack("{s:s, s:s, s:s, s:s*}", "url", "https://127.0.0.1:8080", "ca", ca,
                  "user", "admin", "password", password != NULL ? password : found);
    mu_auto_free char *text = json_dumps(file, JSON_INDENT(1));
    json_decref(file);
    return write_one(config_dir, "client.json", text, MODE_PRIVATE, err);
}

/* ---- the agent's credential ---- */

bool secure_dir_is_own(const char *secret)
{
    return strncmp(secret, SECURE_DIR_OWN_PREFIX, strlen(SECURE_DIR_OWN_PREFIX)) == 0;
}

char *secure_dir_format_agent(const char *secret)
{
    const char *const pair[][2] = {{"muster-agent", secret}};
    return format_credentials(pair, 1);
}

int secure_dir_shared_secret(const char *dir, char **out, struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    struct credentials *one = NULL;
    int status = read_current(dir, "agent.json", &text, err);
    status = status < 0 ? status : credentials_parse(text, &one, err);
    if (status == 0) {
        *out = mu_xstrdup(credentials_secret(one, 0));
    }
    credentials_destroy(one);
    return status;
}

/* Returns 1 if member.json is that of a master, and 0 if it is that of an agent. */
static int has_masters_credential(const char *dir, struct mu_error *err)
{
    mu_auto_free char *name = NULL;
    mu_auto_free char *secret = NULL;
    int status = secure_dir_member(dir, &name, &secret, err);
    if (status != 0 || strcmp(name, "muster-agent") == 0) {
        return status;
    }
    return strcmp(name, "muster-master") == 0
               ? 1
               : mu_fail(err, MU_E_UNSUPPORTED, "'%s/member.json' was made by hand", dir);
}

int secure_dir_agent_secret(const char *dir, char **out, struct mu_error *err)
{
    struct credentials *one = NULL;
    int is_master = has_masters_credential(dir, err);
    if (is_master < 0) {
        return is_master;
    }
    AS_OWNER_OF(dir);
    int status = is_master ? read_credentials(dir, SECURE_DIR_HOST, &one, err) : -ENOENT;
    if (status < 0) {
        status = read_credentials(dir, SECURE_DIR_MEMBER, &one, err);
    }
    if (status == 0) {
        *out = mu_xstrdup(credentials_secret(one, 0));
    }
    credentials_destroy(one);
    return status;
}

int secure_dir_set_agent_secret(const char *dir, const char *secret, struct mu_error *err)
{
    /* A lost or damaged member.json of an agent is replaced too. */
    bool is_master = has_masters_credential(dir, err) == 1;
    mu_auto_free char *text = secure_dir_format_agent(secret);
    mu_auto_free char *path =
        mu_xasprintf("%s/%s", dir, is_master ? SECURE_DIR_HOST : SECURE_DIR_MEMBER);
    if (!is_master || secure_dir_is_own(secret)) {
        return file_write_text(path, text, MODE_PRIVATE, err);
    }
    int status = remove_host_file(dir, err);
    return status < 0 ? status : file_sync_parent(path, err);
}

/* ---- flags ---- */

static void put_common_flags(struct mu_buf *out, const char *dir)
{
    (void)mu_buf_printf(out,
                        "ssl_cert_file=%s/host.pem\n"
                        "ssl_key_file=%s/host.key\n"
                        "ssl_ca_file=%s/ca.pem\n"
                        "ssl_verify_server_cert=true\n"
                        "credential=%s/member.json\n"
                        "authenticate_http_readonly=true\n"
                        "authenticate_http_readwrite=true\n"
                        "acls=%s/acls.json\n",
                        dir, dir, dir, dir, dir);
}

/* Is `key` a whole line of `text`, or the part of a line before its '='? */
static bool has_key(const char *text, const char *key, size_t len)
{
    for (const char *line = text; line != NULL; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strcspn(line, "=\n") == len && strncmp(line, key, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Add flags to a file that an administrator may have changed. Remove the old lines that
 * set one of these flags. Such lines are left over from another cluster, and the flag
 * would otherwise be set twice. */
static void merge(const char *before, const char *flags, struct mu_buf *out)
{
    for (const char *line = before; *line != '\0';) {
        size_t len = strcspn(line, "\n");
        size_t key_len = strcspn(line, "=\n");
        if (key_len == 0 || !has_key(flags, line, key_len)) {
            (void)mu_buf_printf(out, "%.*s\n", (int)len, line);
        }
        line += len + (line[len] == '\n');
    }
    (void)mu_buf_puts(out, flags);
}

/* Does a line of `text` set this flag, in any of the usual forms? */
static bool sets_flag(const char *text, const char *name)
{
    for (const char *line = text; line != NULL; line = strchr(line, '\n')) {
        line += strspn(line, "\n\t -");
        line += strncmp(line, "no-", 3) == 0 || strncmp(line, "no_", 3) == 0 ? 3 : 0;
        size_t len = strcspn(line, "=#\n\r\t ");
        if (len == strlen(name) && strncmp(line, name, len) == 0) {
            return true;
        }
    }
    return false;
}

/* An administrator's own choice stays. If the file chooses the api plugins, it may lack
 * the one that has these flags. */
static void put_traffic_flags(const char *before, struct mu_buf *out)
{
    static const char *const names[] = {"services", "gateway"};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        if (!sets_flag(before, names[i]) && !sets_flag(before, "api")) {
            (void)mu_buf_printf(out, "%s=true\n", names[i]);
        }
    }
}

static int
add_flags(const char *path, const char *flags, bool is_agent, struct mu_error *err)
{
    mu_auto_free char *before = NULL;
    struct mu_buf text;
    int status = file_read_text(path, FILE_MAX, &before, err);
    if (status < 0 && status != -ENOENT) {
        return status;
    }
    mu_buf_init(&text, (size_t)2 * FILE_MAX);
    merge(before != NULL ? before : "", flags, &text);
    if (is_agent) {
        put_traffic_flags(before != NULL ? before : "", &text);
    }
    status = file_write_text(path, mu_buf_str(&text), MODE_PUBLIC, err);
    mu_buf_release(&text);
    return status;
}

int secure_dir_configure(const char *dir,
                         const char *config_dir,
                         bool is_master,
                         const char *master,
                         struct mu_error *err)
{
    struct mu_buf flags;
    mu_buf_init(&flags, FILE_MAX);
    int status = file_prepare_dir(config_dir, err);
    if (status == 0 && is_master) {
        (void)mu_buf_puts(&flags,
                          "# The rest makes this a master of a secure cluster.\n");
        put_common_flags(&flags, dir);
        (void)mu_buf_printf(&flags,
                            "credentials=%s/credentials.json\n"
                            "authenticate_agents=true\n"
                            "secure_dir=%s\n",
                            dir, dir);
        mu_auto_free char *path = mu_xasprintf("%s/master.conf", config_dir);
        status = add_flags(path, mu_buf_str(&flags), false, err);
        mu_buf_clear(&flags);
    }
    (void)mu_buf_puts(&flags, "# The rest makes this an agent of a secure cluster.\n");
    put_common_flags(&flags, dir);
    (void)mu_buf_printf(&flags, "http_credentials=%s/%s\n", dir,
                        is_master ? "credentials.json" : "member.json");
    if (master != NULL) {
        (void)mu_buf_printf(&flags, "master=%s\n", master);
    }
    mu_auto_free char *path = mu_xasprintf("%s/agent.conf", config_dir);
    status = status < 0 ? status : add_flags(path, mu_buf_str(&flags), true, err);
    mu_buf_release(&flags);
    return status;
}

int secure_dir_set_flag(const char *config_dir,
                        bool is_master,
                        const char *name,
                        const char *value,
                        struct mu_error *err)
{
    mu_auto_free char *path =
        mu_xasprintf("%s/%s.conf", config_dir, is_master ? "master" : "agent");
    mu_auto_free char *line = mu_xasprintf("%s=%s\n", name, value);
    return add_flags(path, line, false, err);
}

int secure_dir_end_gateway(const char *config_dir, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/agent.conf", config_dir);
    mu_auto_free char *text = NULL;
    int status = file_read_text(path, FILE_MAX, &text, err);
    if (status == 0 && has_key(text, "gateway", strlen("gateway"))) {
        return add_flags(path, "gateway=false\n", false, err);
    }
    return status == -ENOENT ? 0 : status;
}
