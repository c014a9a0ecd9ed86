/* How this user reaches a secure cluster: the file client.json, which `muster init`
 * writes. The command reads ~/.config/muster/client.json, or the same file below
 * $XDG_CONFIG_HOME if that is set. If that file is missing or unreadable, the command
 * reads /etc/muster/client.json. All members are optional:
 *
 *   {"url": "https://m1:8080", "ca": FILE, "user": NAME, "password": TEXT}
 *
 * The environment variable MUSTER_CA replaces "ca". */
#ifndef MU_CLI_PROFILE_H
#define MU_CLI_PROFILE_H

#include <muster/error.h>

/* NULL stands for a member that is not there. */
struct cli_profile {
    char *url, *ca, *user, *password;
    bool is_of_user; /* the user's own file, which may be for any cluster */
};

/* MU_E_INVALID: a file is malformed. Without a file, all members are NULL. The caller
 * releases `out` in any case. */
MU_NODISCARD int cli_profile_read(struct cli_profile *out, struct mu_error *err);
void cli_profile_release(struct cli_profile *p);

#endif
