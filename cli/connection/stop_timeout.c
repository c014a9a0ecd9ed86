/* See stop_timeout.h. */
#include "cli/connection/stop_timeout.h"

#include "cli/connection/client.h"

bool cli_stop_timeout(struct cli_session *s, uint64_t *out_seconds)
{
    if (!cli_has(&s->args, VERB_GRACE)) {
        return false;
    }
    if (cli_client_is_leader_older(s->client)) {
        cli_hint(s, "Warning: The services keep their stop_grace_period, because the "
                    "leading master is not upgraded yet.");
        return false;
    }
    *out_seconds = cli_count(&s->args, VERB_GRACE, 0);
    return true;
}
