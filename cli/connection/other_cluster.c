/* See other_cluster.h. */
#include "cli/connection/other_cluster.h"

#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/session.h"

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
    const struct cli_other_cluster own = {s->client, s->url_source};
    s->client = o->client;
    s->url_source = o->url_source;
    *o = own;
}
