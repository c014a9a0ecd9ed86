/* See connect.h. */
#include "cli/connection/connect.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/command.h"
#include "cli/connection/addresses.h"
#include "cli/connection/client.h"
#include "cli/connection/host_config.h"
#include "cli/connection/master_urls.h"
#include "cli/connection/profile.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* 8080 is the default of --marathon_port. */
static const char default_url[] = "http://127.0.0.1:8080";
static const char from_profile[] = "client.json";
static const char from_host[] = "this host's configuration";

static bool is_default_port_closed(void)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(8080),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    bool is_closed =
        connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 &&
        errno == ECONNREFUSED;
    (void)close(fd); /* nothing was written */
    return is_closed;
}

/* Returns the masters that this host's configuration names, or NULL. `usual` stays in the
 * list, because the host's own master may come back while the command runs. */
static char *
ask_host(struct cli_session *s, const char *usual, struct cli_profile *profile)
{
    struct cli_host_config config;
    char *urls = NULL;
    cli_host_config_read(&config);
    if (config.zk_error.text[0] != '\0') {
        cli_hint(s, "This host's configuration names a ZooKeeper, but: %s.",
                 config.zk_error.text);
    }
    if (config.urls.len > 0 || config.zk_error.text[0] != '\0') {
        s->url_source = from_host;
        urls = mu_xasprintf("%s,%s", mu_buf_str(&config.urls), usual);
    }
    if (urls != NULL && profile->ca == NULL) {
        profile->ca = mu_steal(&config.ca);
    }
    cli_host_config_release(&config);
    return urls;
}

static char *key_of_profile(const struct cli_profile *p)
{
    return mu_xasprintf("%s %s", p->url != NULL ? p->url : "",
                        p->ca != NULL ? p->ca : "");
}

/* MUSTER_TOKEN replaces the profile's secrets. The authority of a login must not vouch
 * for another cluster. */
static void use_given_token(struct cli_profile *p, const char *token, const char *urls)
{
    struct cli_addresses given = {0};
    free(p->token);
    p->token = mu_xstrdup(token);
    p->is_token_given = true;
    if (p->is_of_user && !p->has_other_ca && p->url != NULL &&
        cli_addresses_parse(urls, &given, NULL) == 0 &&
        !cli_profile_has_address(p, given.items.v[0].shown)) {
        free(mu_steal(&p->ca));
    }
    cli_addresses_release(&given);
}

/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
int cli_connect(struct cli_session *s, const char *url, const char *ca)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the commands for users have one thread */
    const char *from_environment = getenv("MUSTER_URL");
    struct cli_profile profile;
    struct mu_error err;
    int status = cli_profile_read(&profile, &err);
    bool is_for_this_host = false;
    mu_auto_free char *known = NULL;
    if (url != NULL) {
        s->url_source = "--url";
    } else if (from_environment != NULL && from_environment[0] != '\0') {
        url = from_environment;
        s->url_source = "MUSTER_URL";
    } else if (profile.url != NULL) {
        s->url_source = from_profile;
        is_for_this_host =
            !profile.is_of_user && strcmp(profile.url, CLI_OWN_MASTER_URL) == 0;
        /* The known masters begin with the one that has answered last. */
        const char *masters = profile.masters != NULL ? profile.masters : "";
        known = is_for_this_host ? mu_xasprintf("%s,%s", profile.url, masters)
                                 : mu_xasprintf("%s,%s", masters, profile.url);
        url = known;
    } else {
        url = default_url;
        is_for_this_host = true;
    }
    if (status < 0) {
        cli_error(s, "%s", err.text);
        cli_profile_release(&profile);
        return CLI_USAGE;
    }
    free(s->profile_key);
    s->profile_key = key_of_profile(&profile);
    if (ca != NULL) {
        cli_profile_set_ca(&profile, ca);
    }
    if (s->token != NULL) {
        use_given_token(&profile, s->token, url);
    }
    /* A server on the default port comes first. It may be `muster local` or an app
     * scheduler, about which the files of the services say nothing. */
    mu_auto_free char *configured = NULL;
    bool is_copied = known != NULL && strcmp(profile.url, CLI_OWN_MASTER_URL) == 0;
    /* A gateway opens the apps' port 8080 also on hosts without a master. Only TLS would
     * keep the token from such an app. */
    bool exposes_token = url == default_url && s->token != NULL && cli_host_has_tls();
    if (exposes_token || ((is_for_this_host || is_copied) && cli_host_has_one_port())) {
        configured = ask_host(s, "", &profile); /* that server would be an app */
    } else if (is_for_this_host && is_default_port_closed()) {
        configured = ask_host(s, url, &profile);
    }
    url = configured != NULL ? configured : url;
    status = cli_client_create(url, &profile, &s->interrupt, &s->client, &err);
    cli_profile_release(&profile);
    if (status == MU_E_INVALID) {
        cli_error(s, "%s: %s", s->url_source == NULL ? "the address" : s->url_source,
                  err.text);
        return CLI_USAGE;
    }
    if (status < 0) {
        cli_error(s, "%s", err.text);
        return CLI_FAILED;
    }
    return CLI_DONE;
}

/* Only the profile's own CA shows that a list comes from the profile's cluster. */
static void remember_masters(struct cli_session *s, const struct cli_profile *p)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    bool is_due = cli_client_has_moved(s->client) || !cli_profile_has_fresh_masters(p) ||
                  s->has_moved_masters || strcmp(s->command->name, "status") == 0;
    /* `muster use` may have chosen another cluster while this command ran. */
    mu_auto_free char *key = key_of_profile(p);
    if (!is_due || strcmp(key, s->profile_key) != 0 || p->url == NULL || p->ca == NULL ||
        p->has_other_ca || cli_has(&s->args, CLI_CA) || access(p->dir, W_OK) < 0 ||
        strncmp(cli_client_shown_url(s->client), "https://", 8) != 0) {
        return;
    }
    if (cli_client_peek(s->client, "/muster/status", &answer, &err) == 0 &&
        answer.status == 200) {
        json_auto_t *status = json_loads(mu_buf_str(&answer.body), 0, NULL);
        mu_auto_free char *masters =
            cli_list_masters(cli_client_shown_url(s->client), status);
        if (cli_profile_write_masters(p, masters, &err) < 0) {
            cli_hint(s, "The list of masters is not stored: %s", err.text);
        }
    }
    mu_buf_release(&answer.body);
}

void cli_disconnect(struct cli_session *s, int exit_status)
{
    struct cli_profile profile = {0};
    struct mu_error err;
    if (exit_status == CLI_DONE && s->interrupt.caught == 0 &&
        (s->url_source == from_profile || s->url_source == from_host) &&
        cli_profile_read(&profile, &err) == 0) {
        remember_masters(s, &profile);
    }
    cli_profile_release(&profile);
    cli_client_destroy(s->client);
}

/* ---- a second cluster ---- */

int cli_other_open(struct cli_session *s, const char *url, struct cli_other_cluster *o)
{
    struct mu_error err;
    if (cli_client_create(url, NULL, &s->interrupt, &o->client, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_USAGE;
    }
    /* If no master answers, the error says where the address comes from. */
    o->url_source = "the command line";
    return CLI_DONE;
}

void cli_other_close(struct cli_other_cluster *o)
{
    if (o->client != NULL) {
        cli_client_destroy(o->client);
    }
    *o = (struct cli_other_cluster){0};
}

void cli_other_switch(struct cli_session *s, struct cli_other_cluster *o)
{
    const struct cli_other_cluster own = {s->client, s->url_source, o->is_marathon};
    s->client = o->client;
    s->url_source = o->url_source;
    *o = own;
}
