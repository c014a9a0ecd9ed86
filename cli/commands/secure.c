/* See secure.h. These commands work on the files of this host, in the folder
 * DIR/secure. DIR is the value of --dir. */
#include "cli/commands/secure.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "cli/connection/join_request.h"
#include "cli/documents/clean_text.h"
#include "cli/exit_status.h"
#include "cli/session.h"
#include "join/authority.h"
#include "join/join_tokens.h"
#include "join/secrets_key.h"
#include "join/secure_dir.h"
#include "system/clock.h"
#include "system/file.h"

enum { HOST_NAME_SIZE = 256 };

static void add(struct mu_strings *out, const char *name)
{
    for (size_t i = 0; i < out->count; i++) {
        if (strcmp(out->v[i], name) == 0) {
            return;
        }
    }
    mu_strings_add(out, name);
}

/* The full name comes first, because other hosts can use it everywhere. */
static void add_own_names(struct mu_strings *out)
{
    char name[HOST_NAME_SIZE] = "";
    if (gethostname(name, sizeof(name) - 1) < 0) {
        return;
    }
    const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_family = AF_UNSPEC};
    struct addrinfo *found = NULL;
    if (getaddrinfo(name, NULL, &hints, &found) == 0) {
        if (found->ai_canonname != NULL) {
            add(out, found->ai_canonname);
        }
        freeaddrinfo(found);
    }
    add(out, name);
}

static void add_addresses(struct mu_strings *out)
{
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) < 0) {
        return;
    }
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        int family = i->ifa_addr != NULL ? i->ifa_addr->sa_family : AF_UNSPEC;
        socklen_t size = family == AF_INET    ? sizeof(struct sockaddr_in)
                         : family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                              : 0;
        char text[NI_MAXHOST];
        if (size != 0 &&
            getnameinfo(i->ifa_addr, size, text, sizeof(text), NULL, 0, NI_NUMERICHOST) ==
                0 &&
            strchr(text, '%') == NULL) { /* fe80::1%eth0 */
            add(out, text);
        }
    }
    freeifaddrs(all);
}

/* The names and addresses by which other hosts may reach this host: append the host's
 * short and full name, localhost, and the addresses of all interfaces. IPv6 link-local
 * addresses are left out. The first name is the one to show to others. The caller
 * releases *out. */
static void host_names(struct mu_strings *out)
{
    add_own_names(out);
    add(out, "localhost");
    add(out, "127.0.0.1");
    add(out, "::1");
    add_addresses(out);
}

static const char *config_dir(const struct cli_session *s)
{
    const char *dir = cli_value(&s->args, CLI_DIR);
    return dir != NULL ? dir : "/etc/muster";
}

static char *secure_dir(const struct cli_session *s)
{
    return mu_xasprintf("%s/secure", config_dir(s));
}

/* The systemd services of the package read their flags from config_dir(). A user who
 * starts the process by hand must pass the flags on the command line. */
static void say_how_to_start(struct cli_session *s, bool has_master, bool has_agent)
{
    bool has_both = has_master && has_agent;
    const char *services = has_both     ? "muster-master muster-agent"
                           : has_master ? "muster-master"
                                        : "muster-agent";
    cli_say(s, has_both ? "Start the master and the agent with the package's services:"
                        : "Start it with the package's service:");
    cli_say(s, "  systemctl enable %s", services);
    cli_say(s, "  systemctl restart %s", services);
    cli_say(s, "Or by hand:");
    if (has_master) {
        cli_say(
            s, "  muster master --work_dir=DIR $(sed -n 's/^[a-z]/--&/p' %s/master.conf)",
            config_dir(s));
    }
    if (has_agent) {
        /* The first host's agent.conf names no master. The service finds it by itself. */
        cli_say(s,
                "  muster agent --work_dir=%s $(sed -n 's/^[a-z]/--&/p' %s/agent.conf)",
                has_both ? "DIR2 --master=127.0.0.1:5050" : "DIR", config_dir(s));
    }
}

static int report(struct cli_session *s, int status, const struct mu_error *err)
{
    cli_error(s, "%s", err->text);
    if (status == -EACCES || status == -EPERM) {
        cli_hint(s, "Run this as root, or choose another folder with --dir.");
    }
    if (status == -EEXIST) {
        cli_hint(s, "'muster agent token HOST' invites another host to that cluster. To "
                    "leave the cluster, "
                    "stop the services and delete this folder. On a master, it holds the "
                    "key of the secrets.");
    }
    return status == -EEXIST || status == MU_E_EXISTS ? CLI_CONFLICT : CLI_FAILED;
}

int cli_init(struct cli_session *s)
{
    struct mu_error err;
    struct mu_strings names = {0};
    mu_auto_free char *dir = secure_dir(s);
    mu_auto_free char *password = NULL;
    host_names(&names);
    for (size_t i = 0; i < s->args.words.count; i++) {
        mu_strings_add(&names, s->args.words.v[i]);
    }
    int status = secure_dir_check(dir, &err);
    /* Write the flags before the certificates and credentials. If the command is
     * interrupted in between, the master refuses to start because these files are
     * missing. In the opposite order, the master would start without any security. */
    status =
        status < 0 ? status : secure_dir_configure(dir, config_dir(s), true, NULL, &err);
    status = status < 0 ? status
                        : secure_dir_create(dir, (const char *const *)names.v,
                                            names.count, &password, &err);
    status = status < 0 ? status
                        : secure_dir_write_profile(dir, config_dir(s), password, &err);
    if (status < 0) {
        mu_strings_release(&names);
        return report(s, status, &err);
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s}", "user", "admin", "password", password));
        mu_strings_release(&names);
        return CLI_DONE;
    }
    cli_say(s, "This host can be the first master of a secure cluster.");
    cli_say(s, "%s", "");
    cli_say(s, "  user      admin");
    cli_say(s, "  password  %s", password);
    cli_say(s, "%s", "");
    say_how_to_start(s, true, true);
    cli_say(s, "%s", "");
    cli_say(s, "To bring in another host, run here:");
    cli_say(s, "  muster agent token HOST     (or: muster master token HOST)");
    cli_say(s, "A backup's secrets need this cluster's key, so keep a copy of it:");
    cli_say(s, "  muster secret key export FILE");
    mu_strings_release(&names);
    return CLI_DONE;
}

/* ---- tokens ---- */

static int make_token(struct cli_session *s, bool is_master)
{
    const char *role = is_master ? "master" : "agent";
    struct mu_error err;
    struct mu_strings names = {0};
    char fingerprint[AUTHORITY_FINGERPRINT_SIZE], token[JOIN_TOKEN_TEXT_SIZE];
    mu_auto_free char *host = mu_xstrdup(s->args.words.v[0]);
    mu_auto_free char *dir = secure_dir(s);
    mu_auto_free char *tokens = mu_xasprintf("%s/tokens", dir);
    mu_auto_free char *ca = NULL;
    const struct join_invitation invitation = {.host = host, .is_master = is_master};
    if (!authority_is_name(host)) {
        cli_error(s, "'%s' is not a host name or IP address.", host);
        return CLI_USAGE;
    }
    int status = secure_dir_read(dir, "ca.pem", &ca, &err);
    if (status == -ENOENT) {
        cli_error(s, "This host is not a master of a secure cluster: %s", err.text);
        cli_hint(s, "'muster init' creates a secure cluster.");
        return CLI_FAILED;
    }
    status = status < 0 ? status : authority_fingerprint(ca, fingerprint, &err);
    status = status < 0 ? status
                        : join_token_make(tokens, &invitation, fingerprint,
                                          rt_clock_wall_ms() / 1000, token, &err);
    if (status < 0) {
        return report(s, status, &err);
    }
    host_names(&names);
    if (s->wants_json) {
        mu_auto_free char *url = mu_xasprintf("https://%s:5050", names.v[0]);
        cli_print_json(s, json_pack("{s:s, s:s}", "url", url, "token", token));
    } else {
        cli_say(s, "Run this on %s within a day. It works once:", host);
        cli_say(s, "  muster %s join https://%s:5050 %s", role, names.v[0], token);
    }
    mu_strings_release(&names);
    return CLI_DONE;
}

int cli_agent_token(struct cli_session *s)
{
    return make_token(s, false);
}

int cli_master_token(struct cli_session *s)
{
    return make_token(s, true);
}

/* ---- joining ---- */

static int take_answer(struct cli_session *s,
                       const char *address,
                       const char *key,
                       const json_t *answer,
                       struct mu_error *err)
{
    mu_auto_free char *dir = secure_dir(s);
    const char *cert = json_string_value(json_object_get(answer, "certificate"));
    const char *master = json_string_value(json_object_get(answer, "master"));
    bool is_master = json_is_true(json_object_get(answer, "is_master"));
    if (cert == NULL || master == NULL) {
        return mu_fail(err, MU_E_INVALID, "the master's answer has no certificate");
    }
    /* Several masters are found through ZooKeeper. For a single master, use the address
     * that has just answered. The name that the master reports, such as "localhost", may
     * mean another host here. */
    if (strncmp(master, "zk://", 5) != 0) {
        master = address;
    }
    /* A new master gets no master's address, because masters find each other through
     * ZooKeeper, which the administrator sets up. Write the flags before the files, for
     * the reason given in cli_init(). */
    int status = secure_dir_configure(dir, config_dir(s), is_master,
                                      is_master ? NULL : master, err);
    return status < 0
               ? status
               : secure_dir_import(dir, key, cert, json_object_get(answer, "files"), err);
}

static int join(struct cli_session *s, bool is_master)
{
    const char *token = s->args.words.v[1];
    const char *fingerprint = join_token_fingerprint(token);
    struct mu_error err;
    mu_auto_free char *address = NULL;
    mu_auto_free char *key = NULL;
    mu_auto_free char *public_key = NULL;
    json_t *answer = NULL;
    if (fingerprint == NULL) {
        cli_error(s, "This is not a token. A token has three parts, separated by dots.");
        return CLI_USAGE;
    }
    if (cli_join_address(s->args.words.v[0], &address, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_USAGE;
    }
    /* The request uses up the token, so check first that the answer can be stored. */
    mu_auto_free char *dir = secure_dir(s);
    int status = secure_dir_check(dir, &err);
    status = status < 0 ? status : authority_make_key(&key, &public_key, &err);
    status = status < 0 ? status
                        : cli_join_request(address, token, fingerprint, public_key,
                                           &answer, &err);
    status = status < 0 ? status : take_answer(s, address, key, answer, &err);
    bool was_master = json_is_true(json_object_get(answer, "is_master"));
    bool has_key =
        json_object_get(json_object_get(answer, "files"), SECRETS_KEY_FILE) != NULL;
    json_decref(answer);
    if (status == MU_E_EXISTS) {
        (void)mu_wrap(&err, status, "the join needs a new token");
    }
    if (status < 0) {
        return report(s, status, &err);
    }
    if (was_master && !has_key) {
        cli_hint(
            s, "That master has given no key for secrets. See 'muster help secret key'.");
    }
    if (was_master != is_master) {
        cli_hint(s, "The token was for %s, so this host is one now.",
                 was_master ? "a master" : "an agent");
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s}", "role", was_master ? "master" : "agent"));
        return CLI_DONE;
    }
    cli_say(s, "This host belongs to the cluster.");
    if (was_master) {
        cli_say(s,
                "Write the URL of ZooKeeper into %s/zk on every host, if that has not "
                "been done.",
                config_dir(s));
    }
    say_how_to_start(s, was_master, !was_master);
    return CLI_DONE;
}

int cli_agent_join(struct cli_session *s)
{
    return join(s, false);
}

int cli_master_join(struct cli_session *s)
{
    return join(s, true);
}

/* ---- the key of the secrets ---- */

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
        return report(s, MU_E_UNAVAILABLE, &err);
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
    return status < 0 ? report(s, status, &err) : describe_key(s, &key, file);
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
    status = status < 0 ? report(s, status, &err) : describe_key(s, &key, path);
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
        mu_auto_free char *own =
            mu_xasprintf("%s/secure/" SECRETS_KEY_FILE, config_dir(s));
        return export_key(s, own, file);
    }
    cli_error(
        s,
        "muster secret key needs 'create [FILE]', 'export FILE|-' or 'import FILE|-'.");
    return CLI_USAGE;
}
