/* See client_addresses.h. */
#include "cli/ssh/client_addresses.h"

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/master_urls.h"
#include "cli/connection/profile.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/ssh/settle.h"
#include "join/roster.h"

int cli_client_address_give(struct cli_remote *h, const char *name, bool *out_is_given)
{
    *out_is_given = false;
    /* Through a tunnel, ssh may reach the host as localhost. */
    if (!roster_is_client_address(name)) {
        return CLI_DONE;
    }
    int status = CLI_REMOTE_STEP(h, "client_address", name);
    *out_is_given = status == CLI_DONE && cli_remote_is(h, "address_problem", "");
    if (status == CLI_DONE && !*out_is_given) {
        cli_hint(h->all->s, "%s: gets no address for clients: %s", h->destination,
                 cli_remote_result(h, "address_problem"));
    }
    return status;
}

/* The client has no credentials, and trusts only the cluster's CA. NULL: no usable URL.
 */
static struct cli_client *create_probe(struct cli_session *s, const json_t *master)
{
    mu_auto_free char *url =
        cli_master_client_url(cli_client_shown_url(s->client), master);
    __attribute__((cleanup(cli_profile_release))) struct cli_profile profile = {
        .ca = mu_xstrdup(cli_client_ca(s->client))};
    struct cli_client *client = NULL;
    struct mu_error err;
    if (url == NULL ||
        cli_client_create(url, &profile, &s->interrupt, &client, &err) < 0) {
        return NULL;
    }
    return client;
}

/* Any response with the cluster's certificate counts. */
static bool master_responds(struct cli_session *s, const json_t *master)
{
    struct cli_client *probe = create_probe(s, master);
    bool responds = probe != NULL && cli_client_await_name(probe);
    cli_client_destroy(probe);
    return responds;
}

/* The master's certificate need not have the name yet. */
static bool is_reached_at(struct cli_session *s, const json_t *master, const char *name)
{
    json_auto_t *renamed = json_deep_copy(master);
    json_object_set_new(renamed, "client_address", json_string(name));
    struct cli_client *probe = create_probe(s, renamed);
    struct cli_answer answer = {0};
    struct mu_error err;
    bool is_reached =
        probe != NULL && (cli_client_peek(probe, "/health", &answer, &err) == 0 ||
                          cli_client_has_met_other_name(probe));
    mu_buf_release(&answer.body);
    cli_client_destroy(probe);
    return is_reached;
}

static int
give_missing_address(struct cli_remote *h, const json_t *masters, bool only_if_unreached)
{
    size_t i;
    const json_t *master;
    json_array_foreach (masters, i, master) {
        if (!cli_settle_is_host(h, master)) {
            continue;
        }
        mu_auto_free char *name = cli_remote_endpoint(h);
        /* An administrator may have chosen a name that works for all other clients. */
        if ((cli_is(master, "client_address", "") && !only_if_unreached) ||
            (!master_responds(h->all->s, master) &&
             is_reached_at(h->all->s, master, name))) {
            bool is_given;
            return cli_client_address_give(h, name, &is_given);
        }
    }
    return CLI_DONE;
}

static int store_master_urls(struct cli_session *s, const json_t *status)
{
    __attribute__((cleanup(cli_profile_release))) struct cli_profile profile = {0};
    struct mu_error err;
    mu_auto_free char *urls = cli_list_masters(cli_client_shown_url(s->client), status);
    if (cli_profile_read(&profile, &err) < 0 ||
        cli_profile_write_masters(&profile, urls, &err) < 0) {
        cli_error(s, "The list of masters is not stored: %s", err.text);
        return CLI_FAILED;
    }
    return CLI_DONE;
}

/* Returns the number of warnings. */
static size_t warn_of_unreached(struct cli_session *s, const json_t *masters)
{
    json_auto_t *owners = json_object(); /* URL -> the first master that has it */
    size_t i, count = 0;
    json_t *master;
    json_array_foreach (masters, i, master) {
        mu_auto_free char *url =
            cli_master_client_url(cli_client_shown_url(s->client), master);
        /* Behind forwarded ssh ports, all hosts have one name, which leads to one master.
         */
        const json_t *owner = json_object_get(owners, url);
        if (owner != NULL) {
            cli_hint(
                s,
                "Warning: The masters %s and %s have the same address for clients, "
                "%s. Give each its own with 'muster master address NAME' on its host.",
                cli_text(owner, "hostname"), cli_text(master, "hostname"), url);
            count++;
        } else if (!master_responds(s, master)) {
            cli_hint(
                s,
                "Warning: This machine does not reach the master %s at %s. Open that "
                "port, or run 'muster master address NAME' on that host.",
                cli_text(master, "hostname"), url != NULL ? url : "any address");
            count++;
        } else {
            json_object_set(owners, url, master);
        }
    }
    return count;
}

/* *out_after gets the status afterwards. It stays NULL if there is only one master, which
 * the client has just reached. */
static int
give_addresses(struct cli_remotes *all, bool only_if_unreached, json_t **out_after)
{
    json_auto_t *before = NULL;
    int status = cli_get(all->s, "/muster/status", &before);
    const json_t *masters = json_object_get(before, "masters");
    if (json_array_size(masters) <= 1) {
        return status;
    }
    for (size_t i = 0; status == CLI_DONE && i < all->hosts.count; i++) {
        status = give_missing_address(all->hosts.v[i], masters, only_if_unreached);
    }
    return status != CLI_DONE ? status : cli_get(all->s, "/muster/status", out_after);
}

int cli_client_addresses_settle(struct cli_remotes *all, size_t *out_unreached)
{
    json_auto_t *after = NULL;
    int status = give_addresses(all, false, &after);
    if (after == NULL) {
        return status;
    }
    status = store_master_urls(all->s, after);
    if (status == CLI_DONE) {
        *out_unreached = warn_of_unreached(all->s, json_object_get(after, "masters"));
    }
    return status;
}

int cli_client_addresses_repair(struct cli_remotes *all)
{
    json_auto_t *after = NULL;
    int status = give_addresses(all, true, &after);
    all->s->has_moved_masters = true;
    (void)warn_of_unreached(all->s, json_object_get(after, "masters"));
    return status;
}
