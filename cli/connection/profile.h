/* How this user reaches a secure cluster: the file client.json, which `muster init`,
 * `muster master join` and `muster login` write. The command reads
 * ~/.config/muster/client.json, or the same file below $XDG_CONFIG_HOME if that is set.
 * If that file is missing or unreadable, the command reads /etc/muster/client.json. All
 * members are optional:
 *
 *   {"url": "https://m1:8080", "ca": FILE, "user": NAME, "password": TEXT}
 *
 * `muster login` adds "cluster", the name for `muster use`. For a user of `muster user
 * add`, it stores "token" in place of "password". For a server with a public certificate,
 * it stores no "ca".
 *
 * A master without that file gets the same from its folder `secure`. The environment
 * variable MUSTER_CA replaces "ca".
 *
 * The file known-masters beside client.json has two lines: the "url" for which it counts,
 * and the addresses that a master there has listed. */
#ifndef MU_CLI_PROFILE_H
#define MU_CLI_PROFILE_H

#include <muster/error.h>

/* The address in the client.json of a master's host. */
#define CLI_OWN_MASTER_URL "https://127.0.0.1:8080"

/* NULL stands for a member that is not there. */
struct cli_profile {
    char *url, *ca, *user, *password, *token, *cluster;
    char *masters;       /* from known-masters, with commas between them */
    char *dir;           /* of the file */
    bool has_other_ca;   /* the file has not named `ca` */
    bool is_token_given; /* `token` is from MUSTER_TOKEN, and so for any address */
    bool is_of_user;     /* the user's own file, which may be for any cluster */
};

/* MU_E_INVALID: a file is malformed. Without a file, all members are NULL. The caller
 * releases `out` in any case. */
MU_NODISCARD int cli_profile_read(struct cli_profile *out, struct mu_error *err);
/* Read only the user's own file, and ignore MUSTER_CA. */
MU_NODISCARD int cli_profile_read_own(struct cli_profile *out, struct mu_error *err);
/* Trust another file. A stored token is dropped, unless the file has the same CA. */
void cli_profile_set_ca(struct cli_profile *p, const char *path);
/* True if `url` is the profile's address or one of its known masters. */
bool cli_profile_has_address(const struct cli_profile *p, const char *url);
void cli_profile_release(struct cli_profile *p);
/* The folder of the user's own file. The caller frees it. */
char *cli_profile_own_dir(void);
/* Write known-masters, or tell whether that was done within the last minutes. */
MU_NODISCARD int cli_profile_write_masters(const struct cli_profile *p,
                                           const char *masters,
                                           struct mu_error *err);
bool cli_profile_has_fresh_masters(const struct cli_profile *p);

#endif
