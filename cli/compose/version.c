/* See version.h. */
#include "cli/compose/version.h"

#include <string.h>

#include "cli/exit_status.h"

/* tests/platforms/with-compose installs this version. */
#define FOLLOWED_COMPOSE "5.5.1"

int verb_version(struct verb *v)
{
    if (!verb_allows(v, VERB_VERSION_FORMAT, "pretty, json")) {
        return CLI_USAGE;
    }
    const char *format = cli_value(&v->s->args, VERB_VERSION_FORMAT);
    if (verb_has(v, VERB_SHORT)) {
        cli_say(v->s, FOLLOWED_COMPOSE);
    } else if (v->s->wants_json || (format != NULL && strcmp(format, "json") == 0)) {
        cli_print_json(v->s, json_pack("{s:s, s:s}", "version", "v" FOLLOWED_COMPOSE,
                                       "muster", MUSTER_VERSION));
    } else {
        cli_say(v->s, "Docker Compose version v%s compatible (muster %s)",
                FOLLOWED_COMPOSE, MUSTER_VERSION);
    }
    return CLI_DONE;
}
