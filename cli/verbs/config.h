/* `muster compose config`. It asks no cluster. */
#ifndef MU_CLI_VERBS_CONFIG_H
#define MU_CLI_VERBS_CONFIG_H

#include "cli/verbs/project.h"

int verb_config(struct verb *v);

#endif
