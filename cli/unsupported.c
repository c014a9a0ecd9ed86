/* See unsupported.h. */
#include "cli/unsupported.h"

#include <string.h>

#include "base/alloc.h"

static const char redeploy[] = "Run 'muster compose up -d' after each change.";
static const char local_config[] = "Use 'docker compose config', which needs no cluster.";
static const char local_build[] =
    "Build with 'docker compose build', push the image, and name it in 'image'.";
static const char choose_logs[] =
    "Run 'up -d', and then 'muster compose logs -f' with the services that you want.";
static const char no_ports[] =
    "Leave it out, or deploy a service with 'up' and reach it with 'muster forward'.";

static const struct {
    const char *verb, *advice;
} verbs[] = {
    {"attach",
     "Follow the output with 'muster compose logs -f', or get a shell with 'exec'."},
    {"bridge", "Use 'docker compose bridge', which needs no cluster."},
    {"commit",
     "Put the changes into a Dockerfile, and deploy it with 'muster compose up -d'."},
    {"export",
     "Write a directory to a tar archive with 'muster compose cp SERVICE:PATH -'."},
    {"pause", "Use 'muster compose stop', or 'muster compose maintenance on' to keep "
              "visitors out."},
    {"publish", "Use 'docker compose publish', which needs no cluster."},
    {"unpause", "Use 'muster compose start', or 'muster compose maintenance off'."},
    {"watch", redeploy},
};

static const struct {
    const char *command, *name;
    char letter;
    const char *advice;
} options[] = {
    {"compose", "all-resources", 0,
     "Leave it out, because only the resources that services use are deployed."},
    {"compose", "parallel", 0,
     "Leave it out, because the cluster decides how much runs at once."},
    {"compose build", "builder", 0, local_build},
    {"compose build", "check", 0,
     "Use 'docker compose build --check', which needs no cluster."},
    {"compose build", "memory", 'm', local_build},
    {"compose build", "print", 0,
     "Use 'docker compose build --print', which needs no cluster."},
    {"compose build", "provenance", 0, local_build},
    {"compose build", "sbom", 0, local_build},
    {"compose config", "environment", 0, local_config},
    {"compose config", "hash", 0,
     "Use 'muster compose diff' to see which services have changed."},
    {"compose config", "lock-image-digests", 0, local_config},
    {"compose config", "models", 0, local_config},
    {"compose config", "no-consistency", 0, local_config},
    {"compose config", "no-env-resolution", 0, local_config},
    {"compose config", "no-normalize", 0, local_config},
    {"compose config", "no-path-resolution", 0,
     "Leave it out, because relative paths stay relative."},
    {"compose config", "resolve-image-digests", 0, local_config},
    {"compose cp", "all", 0,
     "Leave it out, and give a container of 'run' its files through standard input or a "
     "volume."},
    {"compose events", "since", 0, "Use 'muster history' for past events."},
    {"compose events", "until", 0,
     "Leave it out, and limit the time with the program 'timeout'."},
    {"compose exec", "privileged", 0,
     "Use '--user root', or 'muster compose run --cap-add NAME'."},
    {"compose ps", "orphans", 0,
     "Leave it out, because the list always includes orphans."},
    {"compose run", "env-from-file", 0,
     "Name the file in the service's 'env_file', or pass each variable with -e."},
    {"compose run", "publish", 'p', no_ports},
    {"compose run", "quiet", 'q', "Write 'muster compose --progress quiet run'."},
    {"compose run", "service-ports", 'P', no_ports},
    {"compose run", "use-aliases", 0,
     "Deploy the service with 'up' if others must reach it by its name."},
    {"compose scale", "no-deps", 0,
     "Leave it out, because 'scale' starts no dependencies."},
    {"compose up", "always-recreate-deps", 0,
     "Name the dependencies too, and add --force-recreate."},
    {"compose up", "attach", 0, choose_logs},
    {"compose up", "attach-dependencies", 0, choose_logs},
    {"compose up", "menu", 0, "Leave it out, because there is no interactive menu."},
    {"compose up", "no-attach", 0, choose_logs},
    {"compose up", "watch", 'w', redeploy},
};

const char *cli_advice_for_verb(const char *group, const char *verb)
{
    for (size_t i = 0; strcmp(group, "compose") == 0 && i < MU_COUNT_OF(verbs); i++) {
        if (strcmp(verbs[i].verb, verb) == 0) {
            return verbs[i].advice;
        }
    }
    return NULL;
}

static bool is_spelled(const char *name, size_t len, const char *whole)
{
    return strlen(whole) == len && strncmp(name, whole, len) == 0;
}

const char *cli_advice_for_option(const char *command, const char *name, size_t len)
{
    /* Each verb of Docker Compose has this option, and Muster's own verbs may lack it. */
    if (strncmp(command, "compose ", strlen("compose ")) == 0 &&
        is_spelled(name, len, "dry-run")) {
        return "Leave it out, or use 'muster compose diff' to see what a deploy would "
               "change.";
    }
    for (size_t i = 0; i < MU_COUNT_OF(options); i++) {
        const char letter[] = {options[i].letter, '\0'};
        const char *spelling = len == 1 ? letter : options[i].name;
        if (strcmp(options[i].command, command) == 0 && is_spelled(name, len, spelling)) {
            return options[i].advice;
        }
    }
    return NULL;
}
