/* See join.h. In a managed cluster, a join has these steps:
 *
 *   1. Ask what the token is for, without using it, and check this host.
 *   2. Write a random claim into the file `joining`. While that file exists, the master
 *      does not start, and the token works again for this host alone.
 *   3. Use the token, and store the certificate and the cluster's files.
 *   4. Masters: set an old log aside, get a row in the roster, and store the roster.
 *   5. Delete `joining`, start the services, and wait.
 *
 * A second run repeats all steps, or only the last one if `joining` is gone. A member
 * whose credential the masters refuse uses its new token only for another one. An agent
 * whose certificate lacks its address repeats all steps, and so does a master that takes
 * its own place at a new address. */
#include "cli/host/join.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/commands/secrets.h"
#include "cli/connection/client.h"
#include "cli/connection/join_request.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/host/address.h"
#include "cli/host/local.h"
#include "cli/host/runtime.h"
#include "cli/host/systemctl.h"
#include "cli/host/units.h"
#include "cli/masters/list.h"
#include "cli/people/credentials.h"
#include "cli/session.h"
#include "cli/user_files.h"
#include "join/as_owner.h"
#include "join/authority.h"
#include "join/header_limit.h"
#include "join/join_tokens.h"
#include "join/one_port.h"
#include "join/roster_dir.h"
#include "join/secrets_key.h"
#include "join/secure_dir.h"
#include "system/clock.h"
#include "system/file.h"

/* A cluster that waits this long for the same thing needs the administrator. */
enum { STILL_MS = 20 * 1000 };

struct join {
    struct cli_local *h;
    struct cli_join_server server;
    const char *token, *replaced;
    bool is_master;
    char *claim;
    json_t *offer; /* the answer of step 1, which owns the next two strings */
    const char *host, *address; /* the address from which the master gets the requests */
    char *wanted;         /* the address that --address or the flags choose, or NULL */
    char *adopted;        /* the address that this join gives the host, or NULL */
    struct roster roster; /* the newest one that is known; it may be empty */
    char *identity;       /* the certificate of this host's ZooKeeper, or NULL */
    size_t turn;          /* counts the requests for a row */
    json_t *masters;      /* the last answer of /muster/masters */
    uint64_t changed_ms;  /* when that answer last changed */
};

static void release(struct join *j)
{
    cli_join_close(&j->server);
    free(j->claim);
    free(j->wanted);
    free(j->adopted);
    free(j->identity);
    json_decref(j->offer);
    json_decref(j->masters);
    roster_release(&j->roster);
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

/* The value for the agent's --master, or NULL. */
static char *choose_masters(const struct join *j, const json_t *answer)
{
    /* An agent has a ZooKeeper only if the administrator runs it. Such masters find each
     * other through it, and so does the agent of a master's host. */
    if (!j->server.is_managed && j->is_master) {
        return NULL;
    }
    if (strncmp(text_of(answer, "master"), "zk://", 5) == 0) {
        return mu_xstrdup(text_of(answer, "master"));
    }
    /* Use the address that has just answered. The name that the master reports, such as
     * "localhost", may mean another host here. */
    MU_AUTO_BUF(list, 4096);
    (void)mu_buf_puts(&list, j->server.address);
    for (size_t i = 0; i < j->roster.count; i++) {
        const struct roster_member *m = &j->roster.members[i];
        mu_auto_free char *other = cli_local_endpoint(m->address, m->port);
        if (strcmp(other, j->server.address) != 0) {
            (void)mu_buf_printf(&list, ",%s", other);
        }
    }
    return mu_xstrdup(mu_buf_str(&list));
}

/* The master has signed only one name and one address, but a host with several networks
 * may advertise others. A new master has the authority's key, so it signs all of them. */
static int sign_all_names(const struct join *j,
                          const json_t *files,
                          const char *public_key,
                          char **out_cert,
                          struct mu_error *err)
{
    struct mu_strings names = {0};
    mu_strings_add(&names, j->host);
    mu_strings_add(&names, j->address);
    cli_local_names(j->h, &names);
    int status =
        authority_issue(text_of(files, "ca.pem"), text_of(files, "ca.key"), public_key,
                        (const char *const *)names.v, names.count, out_cert, err);
    mu_strings_release(&names);
    return status;
}

static int
post_token(struct join *j, const char *public_key, json_t **out, struct mu_error *err)
{
    /* Without "identities", the previous release's master takes this host for one that
     * cannot check the credentials of hosts. */
    return cli_join_post(&j->server,
                         json_pack("{s:s, s:s, s:s*, s:b}", "token", j->token, "key",
                                   public_key, "claim", j->claim, "identities", true),
                         out, err);
}

/* Ask whether the token is good, and whether this member needs it. */
static bool needs_credential(struct join *j)
{
    mu_auto_free char *secret = NULL;
    json_auto_t *offer = NULL;
    struct mu_error err;
    char name[256] = "";
    bool is_master = cli_local_has(j->h, "ca.key");
    int status = secure_dir_agent_secret(j->h->secure, &secret, &err);
    /* The credential of a master admits its agent in any case. */
    if (status == MU_E_UNSUPPORTED ||
        (is_master && (status != 0 || !secure_dir_is_own(secret)))) {
        return false;
    }
    (void)gethostname(name, sizeof(name) - 1); /* "" is no host's name */
    json_t *question = json_pack("{s:s, s:b, s:s, s:s}", "token", j->token, "check", true,
                                 "secret", status == 0 ? secret : "", "hostname",
                                 cli_local_flag(j->h, CLI_AGENT, "hostname", name));
    return cli_join_post(&j->server, question, &offer, &err) == 0 &&
           json_is_true(json_object_get(offer, "needs_credential")) &&
           (is_master || !json_is_true(json_object_get(offer, "is_master")));
}

static int follow_limit(const struct join *j, const json_t *answer, struct mu_error *err)
{
    if (!json_is_true(json_object_get(answer, "no_gateway"))) {
        return 0;
    }
    cli_hint(j->h->s,
             "The token allows no gateway. If this host runs one, restart its agent.");
    return secure_dir_end_gateway(j->h->config, err);
}

/* Otherwise a request with large headers would pass only some of the gateways. */
static int
take_header_limit(const struct join *j, const json_t *answer, struct mu_error *err)
{
    const char *theirs = cli_text(answer, HEADER_LIMIT_FLAG);
    mu_auto_free char *own = header_limit_read(j->h->config);
    if (own != NULL && strcmp(own, theirs) != 0) {
        cli_hint(j->h->s,
                 "Warning: This host keeps the " HEADER_LIMIT_FLAG "=%s of its "
                 "agent.conf, and the master's host has %s.",
                 own, theirs[0] != '\0' ? theirs : "the default");
    }
    return theirs[0] != '\0' ? header_limit_propose(j->h->config, theirs, err) : 0;
}

/* The certificate and the tasks of the host stay as they are. */
static int renew_credential(struct join *j, struct mu_error *err)
{
    mu_auto_free char *key = NULL;
    mu_auto_free char *public_key = NULL;
    json_auto_t *answer = NULL;
    int status = authority_make_key(&key, &public_key, err);
    status = status < 0 ? status : join_token_make_claim(&j->claim, err);
    status = status < 0 ? status : post_token(j, public_key, &answer, err);
    status = status < 0 ? status
                        : secure_dir_set_agent_secret(j->h->secure,
                                                      text_of(answer, "secret"), err);
    if (status == 0) {
        cli_hint(
            j->h->s,
            "This host has a new credential. If it was removed, its agent also needs a "
            "new id: stop it, and delete meta/agent.journal in its work_dir.");
    }
    return status < 0 ? status : follow_limit(j, answer, err);
}

static int adopt(const struct join *j, struct mu_error *err)
{
    bool has_master = j->is_master || cli_local_has(j->h, "ca.key");
    int status = cli_runtime_adopt(j->h, err);
    if (status < 0 || j->adopted == NULL) {
        return status;
    }
    return cli_address_adopt(j->h, has_master ? CLI_MASTER : CLI_AGENT, j->adopted, err);
}

/* Use the token, and store the answer. */
static int use_token(struct join *j, struct mu_error *err)
{
    const struct cli_local *h = j->h;
    mu_auto_free char *key = NULL;
    mu_auto_free char *public_key = NULL;
    json_auto_t *answer = NULL;
    int status = authority_make_key(&key, &public_key, err);
    status = status < 0 ? status : post_token(j, public_key, &answer, err);
    if (status < 0) {
        return status;
    }
    const char *cert = text_of(answer, "certificate");
    const json_t *files = json_object_get(answer, "files");
    if (cert[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "the master's response has no certificate");
    }
    j->is_master = json_is_true(json_object_get(answer, "is_master"));
    mu_auto_free char *masters = choose_masters(j, answer);
    mu_auto_free char *own_cert = NULL;
    /* This fails on a host with very many addresses. The master's certificate then
     * serves. */
    if (j->is_master && j->offer != NULL &&
        sign_all_names(j, files, public_key, &own_cert, err) == 0) {
        cert = own_cert;
    }
    /* Write the flags before the files, for the reason given in init.c. */
    status = secure_dir_configure(h->secure, h->config, j->is_master, masters, err);
    status = status < 0 ? status : follow_limit(j, answer, err);
    status = status < 0 ? status : take_header_limit(j, answer, err);
    status = status < 0 ? status : adopt(j, err);
    status = status < 0 ? status : secure_dir_import(h->secure, key, cert, files, err);
    if (status < 0 || !j->is_master) {
        return status;
    }
    if (json_object_get(files, SECRETS_KEY_FILE) == NULL) {
        cli_hint(
            h->s,
            "That master has given no key for secrets. See 'muster help secret key'.");
    }
    status = one_port_set(h->secure, h->gets_one_port, err);
    return status < 0 ? status
                      : secure_dir_write_profile(h->secure, h->config, NULL, err);
}

static bool say_role(const struct join *j)
{
    if (j->h->s->wants_json) {
        cli_print_json(j->h->s,
                       json_pack("{s:s}", "role", j->is_master ? "master" : "agent"));
    }
    return j->h->s->wants_json;
}

/* Only write the files. The administrator starts the services. */
static int join_by_hand(struct join *j)
{
    struct cli_session *s = j->h->s;
    struct mu_error err;
    bool wants_master = j->is_master;
    if (j->replaced != NULL) {
        cli_error(s, "--replace needs a cluster that 'muster init --start' has made.");
        return CLI_USAGE;
    }
    if (j->wanted != NULL && cli_address_is_ip(j->wanted)) {
        j->adopted = mu_xstrdup(j->wanted);
        cli_address_check(j->h, j->adopted);
    }
    cli_runtime_check(j->h);
    if (j->h->has_lacks) {
        return cli_local_verdict(j->h);
    }
    /* The request uses up the token, so check first that the answer can be stored. */
    int status = secure_dir_check(j->h->secure, &err);
    if (status == 0) {
        status = use_token(j, &err);
    } else if (needs_credential(j)) {
        status = renew_credential(j, &err);
    }
    if (status == MU_E_EXISTS) {
        (void)mu_wrap(&err, status, "the join needs a new token");
    }
    if (status < 0) {
        return cli_local_report(s, status, &err);
    }
    if (j->adopted != NULL && !cli_address_is_certified(j->h, j->adopted)) {
        cli_hint(s,
                 "Warning: The certificate lacks %s, because the master has seen another "
                 "address. Other hosts need this host's name for moves of volumes.",
                 j->adopted);
    }
    if (wants_master != j->is_master) {
        cli_hint(s, "The token was for %s, so this host is one now.",
                 j->is_master ? "a master" : "an agent");
    }
    if (say_role(j)) {
        return CLI_DONE;
    }
    cli_say(s, "This host belongs to the cluster.");
    if (j->is_master) {
        cli_say(s,
                "Write the URL of ZooKeeper into %s/zk on every host, if that has not "
                "been done.",
                j->h->config);
    }
    cli_local_say_how_to_start(j->h, j->is_master, !j->is_master);
    cli_local_describe_network(j->h, false);
    return CLI_DONE;
}

/* ---- step 1 ---- */

static const struct roster_member *own_row(const struct join *j)
{
    for (size_t i = 0; i < j->roster.count && j->identity != NULL; i++) {
        if (strcmp(j->roster.members[i].certificate, j->identity) == 0) {
            return &j->roster.members[i];
        }
    }
    return NULL;
}

static int take_roster(struct join *j, const json_t *answer, struct mu_error *err)
{
    struct roster sent = {0};
    int status = roster_decode(json_object_get(answer, "roster"), &sent, err);
    if (status == 0 && !roster_is_newer(&j->roster, &sent)) {
        roster_release(&j->roster);
        j->roster = sent;
    } else {
        roster_release(&sent);
    }
    return status;
}

/* Each of these files is missing on a new host. */
static int read_own_files(struct join *j, struct mu_error *err)
{
    uint32_t id = 0;
    AS_OWNER_OF(j->h->secure);
    (void)!secure_dir_read(j->h->secure, SECURE_DIR_JOINING, &j->claim, err);
    (void)!roster_dir_read(j->h->secure, &j->roster, &id, err);
    /* A master whose identity only cannot be read must not pass for a removed one. */
    int status = roster_dir_identity(j->h->secure, NULL, &j->identity, err);
    return status == -ENOENT || status == MU_E_INVALID ? 0 : status;
}

static int ask_for_offer(struct join *j, struct mu_error *err)
{
    int status = cli_join_post(&j->server,
                               json_pack("{s:s, s:b, s:s*}", "token", j->token, "check",
                                         true, "claim", j->claim),
                               &j->offer, err);
    j->host = text_of(j->offer, "host");
    j->address = text_of(j->offer, "address");
    bool has_roster = json_object_get(j->offer, "roster") != NULL;
    return has_roster ? take_roster(j, j->offer, err) : status;
}

static bool is_replaced(const struct join *j, const struct roster_member *m)
{
    mu_auto_free char *id = mu_xasprintf("%u", m->id);
    return j->replaced != NULL &&
           (strcasecmp(m->host, j->replaced) == 0 ||
            strcasecmp(m->address, j->replaced) == 0 || strcmp(id, j->replaced) == 0);
}

/* A master that has joined asks for no row, so a new --replace would have no effect. */
static void check_late_replace(const struct join *j, const struct roster_member *own)
{
    for (size_t i = 0; own != NULL && i < j->roster.count; i++) {
        const struct roster_member *m = &j->roster.members[i];
        if (is_replaced(j, m) && m != own && m->id != own->replaces &&
            m->seat != ROSTER_LEAVING) {
            cli_local_lack(j->h,
                           "--replace is for a new master. Use 'muster master remove "
                           "%s', and a spare takes the vote.",
                           m->host);
        }
    }
}

static void check_rows(const struct join *j)
{
    const struct roster_member *own = own_row(j);
    bool has_replaced = j->replaced == NULL || own != NULL;
    if (own != NULL && own->seat == ROSTER_LEAVING) {
        cli_local_lack(j->h,
                       "This master is being removed. Wait until 'muster master list' "
                       "does not show it.");
    }
    for (size_t i = 0; i < j->roster.count && own == NULL; i++) {
        const struct roster_member *m = &j->roster.members[i];
        if (is_replaced(j, m)) {
            has_replaced = true;
        } else if (strcasecmp(m->host, j->host) == 0 ||
                   strcmp(m->address, j->address) == 0) {
            cli_local_lack(j->h,
                           "The master %s at %s has this name or address. If this host "
                           "takes its place, first run 'muster master remove %s'. Or "
                           "give 'muster master join' the option --replace=%s.",
                           m->host, m->address, m->host, m->host);
        }
    }
    if (!has_replaced) {
        cli_local_lack(j->h, "--replace: %s is no master. See 'muster master list'.",
                       j->replaced);
    }
}

/* The master puts only the address that it sees into a certificate or into the roster. So
 * the request is also the proof that the address is right. */
static void check_address(struct join *j, bool is_new)
{
    struct cli_local *h = j->h;
    bool is_asked = cli_has(&h->s->args, CLI_ADDRESS);
    if (j->wanted != NULL && cli_address_is_ip(j->wanted) &&
        strcmp(j->wanted, j->address) != 0) {
        cli_local_lack(h,
                       "The master sees this host at %s, and not at %s. Use "
                       "--address=%s, or a URL that this host reaches from %s.",
                       j->address, j->wanted, j->address, j->wanted);
        return;
    }
    if (j->is_master || j->wanted != NULL) {
        cli_address_check(h, j->address);
    }
    /* A new host with several networks uses the one that leads to the master. Other
     * agents go on finding their address at each start, so they follow a change. */
    mu_auto_free char *agents = cli_address_of(h, CLI_AGENT);
    bool has_flag = cli_local_flag(h, CLI_AGENT, "advertise_ip",
                                   cli_local_ip(h, CLI_AGENT, NULL)) != NULL;
    if (is_asked ||
        (is_new && !has_flag && strcmp(agents, j->address) != 0 &&
         strncmp(j->address, "127.", 4) != 0 && strchr(j->address, ':') == NULL &&
         cli_address_is_on_link(j->address))) {
        j->adopted = mu_xstrdup(j->address);
    } else if (!has_flag && strcmp(agents, j->address) != 0) {
        cli_hint(h->s,
                 "Warning: The master sees this host at %s, but its agent names %s to "
                 "other hosts. If they reach it only at %s, join with --address=%s.",
                 j->address, agents, j->address, j->address);
    }
}

/* Does this master's row have an address that the host has lost, or shall give up? */
static bool has_moved(const struct join *j, const struct roster_member *own)
{
    const char *option = cli_value(&j->h->s->args, CLI_ADDRESS);
    return own != NULL && own->seat != ROSTER_LEAVING &&
           (option != NULL && cli_address_is_ip(option)
                ? strcmp(option, own->address) != 0
                : !cli_address_is_own(j->h, own->address));
}

/* Returns the HTTP status, or a negative code. */
static int call(const struct join *j,
                const char *endpoint,
                const char *path,
                const char *body,
                json_t **out,
                struct mu_error *err)
{
    struct cli_client *client = NULL;
    struct cli_answer answer = {0};
    int status = cli_units_connect(j->h, endpoint, &client, err);
    status = status < 0     ? status
             : body == NULL ? cli_client_peek(client, path, &answer, err)
                            : cli_client_call(client, "POST", path, body, &answer, err);
    *out = json_loads(mu_buf_str(&answer.body), 0, NULL);
    if (status == 0) {
        status = (int)answer.status;
        (void)mu_fail(err, MU_E_INVALID, "%s",
                      *out != NULL ? text_of(*out, "message") : mu_buf_str(&answer.body));
    }
    mu_buf_release(&answer.body);
    cli_client_destroy(client);
    return status;
}

/* A master at a new address is a new master, whose log begins empty. So the others must
 * have a quorum without the old one. */
static void check_move(struct join *j, const struct roster_member *own)
{
    struct mu_error err;
    json_auto_t *list = NULL;
    if (!is_replaced(j, own)) {
        cli_local_lack(j->h,
                       "The other masters know this one at %s. To give it another "
                       "address, add --replace=%s --address=%s.",
                       own->address, own->host, j->offer != NULL ? j->address : "NEW");
        return;
    }
    (void)call(j, j->server.address, "/muster/masters", NULL, &list, &err); /* no rows */
    mu_auto_free char *id = mu_xasprintf("%u", own->id);
    const json_t *row = cli_master_find(json_object_get(list, "masters"), id);
    if (!json_is_true(json_object_get(row, "may_stop"))) {
        cli_local_lack(j->h,
                       "The other masters have no quorum without this one. Give it %s "
                       "back, or see 'muster help master recover'.",
                       own->address);
    }
}

/* The masters may have other addresses than at the first join. */
static int learn_master(const struct join *j, struct mu_error *err)
{
    const char *known = cli_local_flag(j->h, CLI_AGENT, "master", "");
    mu_auto_free char *all = mu_xasprintf(",%s,", known);
    mu_auto_free char *one = mu_xasprintf(",%s,", j->server.address);
    if (j->offer == NULL || cli_local_has(j->h, "ca.key") || known[0] == '\0' ||
        strstr(known, "://") != NULL || strstr(all, one) != NULL) {
        return 0;
    }
    mu_auto_free char *masters = mu_xasprintf("%s,%s", j->server.address, known);
    return secure_dir_set_flag(j->h->config, false, "master", masters, err);
}

static void check_host(const struct join *j)
{
    struct cli_local *h = j->h;
    if (!cli_local_has(h, "host.pem") && cli_local_runs("muster-master")) {
        cli_local_lack(h, "A master of another cluster runs here. If nobody needs it: "
                          "systemctl disable --now muster-master muster-agent");
    } else {
        cli_local_check_agent(h);
    }
    if (j->is_master != json_is_true(json_object_get(j->offer, "is_master"))) {
        cli_local_lack(h, "The token is for 'muster %s join'.",
                       j->is_master ? "agent" : "master");
    } else if (!j->is_master && cli_local_has(h, "ca.key")) {
        cli_local_lack(h, "This host has begun to join as a master. Finish that join.");
    } else if (j->is_master && j->roster.count == 0) {
        cli_local_lack(h,
                       "The token is older than 'muster init --start'. Make a new one.");
    } else if (j->is_master) {
        cli_local_check_zookeeper(h, j->address);
        check_rows(j);
    }
}

/* ---- steps 2 to 4 ---- */

static int
set_aside(const struct join *j, const char *dir, const char *name, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    mu_auto_free char *to = mu_xasprintf("%s.old-%" PRId64, path, rt_clock_wall_ms());
    if (rename(path, to) < 0) {
        return errno == ENOENT ? 0
                               : mu_fail(err, -errno, "'%s' cannot be renamed: %s", path,
                                         mu_strerror(-errno));
    }
    cli_hint(j->h->s, "Files of an earlier master are now in %s.", to);
    return file_sync_parent(to, err);
}

/* The log of a removed master may lack promises that it has given, or be of another
 * cluster. The log goes first, because the old roster is the sign of such a log. */
static int leave_the_past(struct join *j, struct mu_error *err)
{
    const char *work_dir = cli_local_flag(j->h, CLI_MASTER, "work_dir", "");
    int status = cli_systemctl("stop", "muster-master", err);
    status = status < 0 ? status : cli_systemctl("stop", "muster-zookeeper", err);
    status = status < 0 ? status : set_aside(j, work_dir, "replicated_log", err);
    if (status == 0 && cli_local_has(j->h, "masters/roster.json")) {
        status = set_aside(j, j->h->secure, "masters", err);
    }
    return status;
}

/* Ask the masters in turn, until the leader answers. The request may be repeated. */
static int look_for_row(void *arg, struct mu_error *why)
{
    struct join *j = arg;
    size_t turn = j->turn++ % (j->roster.count + 1);
    const struct roster_member *m = turn > 0 ? &j->roster.members[turn - 1] : NULL;
    mu_auto_free char *endpoint = m != NULL ? cli_local_endpoint(m->address, m->port)
                                            : mu_xstrdup(j->server.address);
    json_auto_t *request =
        json_pack("{s:s, s:s, s:I, s:s, s:s*}", "host", j->host, "address", j->address,
                  "port", (json_int_t)cli_local_port(j->h, CLI_MASTER), "certificate",
                  j->identity, "replaces", j->replaced);
    mu_auto_free char *body = json_dumps(request, 0);
    json_auto_t *row = NULL;
    json_auto_t *shared = NULL;
    int code = call(j, endpoint, "/muster/masters", body, &row, why);
    if (code / 100 == 2) {
        code = call(j, endpoint, "/muster/masters/roster", NULL, &shared, why);
    }
    if (code / 100 != 2 && code / 100 != 4) {
        (void)mu_wrap(why, MU_E_UNAVAILABLE,
                      "Waiting for the leader to admit this master");
        return CLI_LOOK_AGAIN;
    }
    const char *dir = j->h->secure;
    return code / 100 == 2 && take_roster(j, row, why) == 0 &&
                   roster_dir_set_password(dir, text_of(shared, "password"), why) == 0 &&
                   roster_dir_install(dir, &j->roster, why) == 0 &&
                   roster_dir_set_managed(dir, why) == 0
               ? CLI_DONE
               : CLI_FAILED;
}

static int enter(struct join *j)
{
    const struct cli_local *h = j->h;
    struct mu_error err;
    mu_auto_free char *path = mu_xasprintf("%s/" SECURE_DIR_JOINING, h->secure);
    int status = 0;
    if (j->claim == NULL) {
        status = file_make_dirs(h->secure, 0755, &err);
        status = status < 0 ? status : join_token_make_claim(&j->claim, &err);
        status = status < 0 ? status : file_write_text(path, j->claim, 0600, &err);
    }
    status = status < 0 ? status : use_token(j, &err);
    if (status == 0 && j->is_master && own_row(j) == NULL) {
        free(mu_steal(&j->identity));
        status = leave_the_past(j, &err);
        status = status < 0
                     ? status
                     : roster_dir_identity(h->secure, j->address, &j->identity, &err);
    }
    if (status < 0) {
        return cli_local_report(h->s, status, &err);
    }
    int result = j->is_master ? cli_units_wait(h, CLI_MASTER, look_for_row, j) : CLI_DONE;
    if (result == CLI_DONE && (unlink(path) < 0 || file_sync_parent(path, NULL) < 0)) {
        cli_error(h->s, "%s cannot be deleted: %s", path, mu_strerror(-errno));
        return CLI_FAILED;
    }
    return result;
}

/* ---- step 5 ---- */

static const char *own_state(const struct join *j)
{
    const json_t *rows = json_object_get(j->masters, "masters");
    const struct roster_member *own = own_row(j);
    for (size_t i = 0; own != NULL && i < json_array_size(rows); i++) {
        if (json_integer_value(json_object_get(json_array_get(rows, i), "id")) ==
            own->id) {
            return text_of(json_array_get(rows, i), "state");
        }
    }
    return "";
}

static int look_at_masters(void *arg, struct mu_error *why)
{
    struct join *j = arg;
    json_t *answer = cli_units_ask(j->h, "/muster/masters");
    if (!json_equal(answer, j->masters)) {
        j->changed_ms = rt_clock_now_ms();
    }
    json_decref(j->masters);
    j->masters = answer;
    const char *state = own_state(j);
    if ((strcmp(state, "voting") == 0 || strcmp(state, "spare") == 0) &&
        (json_is_true(json_object_get(answer, "settled")) ||
         rt_clock_now_ms() - j->changed_ms > STILL_MS)) {
        return CLI_DONE;
    }
    (void)mu_fail(why, MU_E_UNAVAILABLE, "Waiting for this master's seat: %s",
                  answer != NULL ? text_of(answer, "waiting_for")
                                 : "it does not respond");
    return CLI_LOOK_AGAIN;
}

static void describe_masters(const struct join *j)
{
    struct cli_session *s = j->h->s;
    int voters = (int)json_integer_value(json_object_get(j->masters, "voters"));
    int may_fail = (int)json_integer_value(json_object_get(j->masters, "may_fail"));
    bool is_spare = strcmp(own_state(j), "spare") == 0;
    cli_say(s, "This host is a %s master and an agent. Both start at each boot.",
            own_state(j));
    cli_say(s, "The cluster has %d voting master%s, and %d may fail.", voters,
            voters == 1 ? "" : "s", may_fail);
    if (!json_is_true(json_object_get(j->masters, "settled"))) {
        cli_say(s, "See 'muster master list': %s", text_of(j->masters, "waiting_for"));
    }
    if (is_spare && voters < 5) {
        cli_say(s, "A spare protects nothing yet. It gets a vote with the next master: "
                   "muster master token HOST");
    }
}

/* A request can leave only from an address of a link. NAT changes it on the way. */
static void choose_source(struct join *j, char *wanted)
{
    free(j->wanted);
    j->wanted = wanted;
    bool is_nat =
        wanted != NULL && cli_address_is_ip(wanted) && !cli_address_is_on_link(wanted);
    j->server.source = is_nat ? NULL : wanted;
}

/* A member needs no token, unless its certificate lacks its address. */
static bool has_entered(const struct join *j)
{
    const struct cli_local *h = j->h;
    const struct roster_member *own = own_row(j);
    if (j->claim != NULL || !cli_local_has(h, "host.pem")) {
        return false;
    }
    if (j->is_master) {
        return own != NULL && own->seat != ROSTER_LEAVING && !has_moved(j, own) &&
               cli_local_has(h, "masters/settings");
    }
    mu_auto_free char *agents = cli_address_of(h, CLI_AGENT);
    const char *address = j->wanted != NULL                 ? j->wanted
                          : j->offer == NULL                ? NULL
                          : strcmp(agents, j->address) == 0 ? agents
                                                            : NULL;
    return cli_local_has(h, "ca.key") || address == NULL ||
           cli_address_is_certified(h, address);
}

/* A member may need another credential, address or master. */
static int update_member(struct join *j)
{
    struct cli_local *h = j->h;
    struct mu_error err;
    const char *option = cli_value(&h->s->args, CLI_ADDRESS);
    check_late_replace(j, own_row(j));
    if (option != NULL && !j->is_master && cli_local_has(h, "ca.key")) {
        cli_local_lack(h,
                       "This host is a master, so use 'muster master join --address'.");
    } else if (option != NULL && cli_address_is_ip(option)) {
        j->adopted = mu_xstrdup(option);
        cli_address_check(h, option);
    } else if (cli_address_is_lost(h)) {
        cli_address_check(h, cli_local_flag(h, CLI_AGENT, "advertise_ip", ""));
    }
    if (h->has_lacks) {
        return cli_local_verdict(h);
    }
    int status = 0;
    if (j->offer != NULL && needs_credential(j)) {
        status = renew_credential(j, &err);
    } else {
        cli_hint(h->s, "This host has joined already, and needs no token.");
    }
    status = status < 0 ? status : adopt(j, &err);
    status = status < 0 ? status : learn_master(j, &err);
    return status < 0 ? cli_local_report(h->s, status, &err) : CLI_DONE;
}

/* Steps 1 to 4. */
static int become_member(struct join *j)
{
    struct cli_local *h = j->h;
    struct mu_error err;
    cli_local_check_services(h, j->is_master ? CLI_MASTER : CLI_AGENT);
    cli_runtime_check(h);
    choose_source(j, cli_address_chosen(h));
    int status = read_own_files(j, &err);
    status = status < 0 ? status : ask_for_offer(j, &err);
    if (has_entered(j)) {
        return update_member(j);
    }
    if (j->is_master && has_moved(j, own_row(j))) {
        check_move(j, own_row(j));
        if (h->has_lacks) {
            return cli_local_verdict(h);
        }
        free(mu_steal(&j->identity)); /* without it, no row is this host's own */
    }
    if (status < 0 && cli_local_has(h, "host.pem") && j->claim == NULL) {
        (void)mu_wrap(&err, status, "this join needs a new token");
    }
    if (status < 0) {
        return cli_local_report(h->s, status, &err);
    }
    check_host(j);
    check_address(j, !cli_local_has(h, "host.pem") && !cli_local_runs("muster-agent"));
    int result = cli_local_verdict(h);
    if (result != CLI_DONE && !j->is_master) {
        cli_hint(h->s, "With --dir=%s, the join only writes the files.", h->config);
    }
    return result != CLI_DONE ? result : enter(j);
}

static int join_and_start(struct join *j)
{
    struct cli_local *h = j->h;
    int result = become_member(j);
    if (result == CLI_DONE && j->is_master) {
        result = cli_units_start(h, CLI_MASTER, false);
    }
    result = result != CLI_DONE ? result : cli_units_start(h, CLI_AGENT, true);
    if (result == CLI_DONE && j->is_master) {
        result = cli_units_wait(h, CLI_MASTER, look_at_masters, j);
    }
    if (result == CLI_DONE && j->replaced != NULL) {
        cli_credential_warn_of_master(h->s, j->replaced);
    }
    if (result == CLI_DONE) {
        cli_local_describe_gateway(h);
    }
    if (result != CLI_DONE || say_role(j)) {
        return result;
    }
    if (j->is_master) {
        describe_masters(j);
    } else {
        cli_say(h->s, "This host is an agent of the cluster, and starts at each boot.");
    }
    cli_local_describe_network(h, false);
    return CLI_DONE;
}

static int join(struct cli_session *s, bool is_master)
{
    if (!cli_runtime_is_valid(s)) {
        return CLI_USAGE;
    }
    CLI_LOCAL(h, s);
    __attribute__((cleanup(release))) struct join j = {
        .h = &h,
        .token = s->args.words.v[1],
        .replaced = cli_value(&s->args, CLI_REPLACE_HOST),
        .is_master = is_master};
    const char *option = cli_value(&s->args, CLI_ADDRESS);
    choose_source(&j, option != NULL ? mu_xstrdup(option) : NULL);
    MU_AUTO_BUF(input, (size_t)2 * JOIN_TOKEN_TEXT_SIZE);
    if (strcmp(j.token, "-") == 0 && cli_read_input("-", &input) == 0) {
        cli_secret_trim(&input);
        j.token = mu_buf_str(&input);
    }
    const char *fingerprint = join_token_fingerprint(j.token);
    char own[AUTHORITY_FINGERPRINT_SIZE] = "";
    mu_auto_free char *ca = NULL;
    struct mu_error err;
    if (fingerprint == NULL) {
        cli_error(s, "This is not a token. A token has three parts, separated by dots.");
        return CLI_USAGE;
    }
    if (cli_join_address(s->args.words.v[0], &j.server.address, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_USAGE;
    }
    bool is_of_cluster = secure_dir_read(h.secure, "ca.pem", &ca, &err) == 0 &&
                         authority_fingerprint(ca, own, &err) == 0 &&
                         strcmp(own, fingerprint) == 0;
    int status = is_of_cluster ? 0 : secure_dir_check(h.secure, &err);
    status = status < 0 ? status : cli_join_open(&j.server, fingerprint, &err);
    if (status < 0) {
        return cli_local_report(s, status, &err);
    }
    h.gets_one_port = is_master && j.server.has_one_port;
    /* An agent may run without the package, as in a container. */
    bool is_by_hand = !j.server.is_managed || (!is_master && cli_has(&s->args, CLI_DIR));
    return is_by_hand ? join_by_hand(&j) : join_and_start(&j);
}

int cli_agent_join(struct cli_session *s)
{
    return join(s, false);
}

int cli_master_join(struct cli_session *s)
{
    return join(s, true);
}
