/* The commands for users, tokens and credentials. */
#include "cli/table/areas.h"

#include "cli/people/accounts.h"
#include "cli/people/approvals.h"
#include "cli/people/clusters.h"
#include "cli/people/credentials.h"
#include "cli/people/login.h"
#include "cli/people/password.h"
#include "cli/people/quotas.h"

const struct cli_command cli_area_people[] = {
    {.heading = "Users, tokens and credentials",
     .name = "login",
     .arguments = "URL [USER]",
     .summary = "sign in to a secure cluster, for all later commands",
     .text = "URL is any master, or the web UI's domain as https://NAME. If the CA is "
             "unknown, the command shows its fingerprint and asks for confirmation. With "
             "--ca=FILE, it trusts that file. It then prints a code to enter in the web "
             "UI. If you give USER, if there is no terminal, or if the cluster has no "
             "users, the command reads the password of USER (default: admin) instead. It "
             "stores a 30-day token in ~/.config/muster. For a user from the masters' "
             "--credentials file, it stores the password.",
     .options = CLI_OPTIONS(CLI_CA_SHA256, CLI_AS_CLUSTER),
     .least = 1,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_login},
    {.name = "logout",
     .arguments = "",
     .summary = "sign out of the current cluster, and delete the credentials",
     .is_local = true,
     .run = cli_logout},
    {.name = "whoami",
     .arguments = "",
     .summary = "show your user name and permissions",
     .run = cli_whoami},
    {.name = "use",
     .arguments = "[CLUSTER]",
     .summary = "switch between clusters, or list them",
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_use},
    {.name = "user add",
     .arguments = "NAME",
     .summary = "invite a user",
     .text =
         "Prints a link where the user chooses a password. A viewer sees apps, jobs, "
         "history and logs. A deployer also changes them, and sets secrets. An operator "
         "also opens shells and restores backups. An admin may do everything.\n\n"
         "  muster user add ann --role=deployer --apps=/shop",
     .options = CLI_OPTIONS(CLI_RIGHTS),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_user_add},
    {.name = "user list",
     .arguments = "",
     .summary = "list the users and their permissions",
     .run = cli_user_list},
    {.name = "user set",
     .arguments = "NAME",
     .summary = "change a user's permissions, or reset the password",
     .text = "Each of --apps, --hosts and --ports replaces the user's whole list. An "
             "empty value, as in --hosts=, clears it.",
     .options = CLI_OPTIONS(CLI_RIGHTS, CLI_RESET),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_user_set},
    {.name = "user password",
     .arguments = "",
     .summary = "change your own password",
     .text = "Asks for the old and the new password, or reads them as two lines. Your "
             "sessions are signed out. Your pipeline tokens stay valid.",
     .run = cli_user_password},
    {.name = "user remove",
     .arguments = "NAME",
     .summary = "remove a user, and revoke the user's tokens",
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_user_remove},
    {.name = "approval add",
     .arguments = "SERVICE SETTING",
     .summary = "let the deployers of a service use a restricted setting",
     .text = "Explains what access the setting grants, and asks for confirmation in a "
             "terminal. When a deploy is refused, the error shows the exact command to "
             "run.\n\n"
             "  muster approval add shop/vpn cap_add=NET_ADMIN\n"
             "  muster approval add shop/web volumes=/srv/media:ro",
     .options = CLI_OPTIONS(CLI_DRY_RUN, CLI_YES),
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_TEXT,
     .run = cli_approval_add},
    {.name = "approval list",
     .arguments = "[GROUP]",
     .summary = "list the approved settings, and the access they grant",
     .most = 1,
     .first = CLI_APP,
     .run = cli_approval_list},
    {.name = "approval remove",
     .arguments = "SERVICE SETTING",
     .summary = "withdraw an approval",
     .text = "A service that has the setting keeps running, and only an administrator "
             "may change it.",
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_TEXT,
     .run = cli_approval_remove},
    {.name = "quota set",
     .arguments = "GROUP",
     .summary = "limit the resources that a team can reserve",
     .text = "The quota covers all projects, apps and jobs in a top-level group. Changes "
             "that exceed it are refused, and nothing is restarted. Limits that you omit "
             "stay as they are.\n"
             "\n"
             "  muster quota set shop --cpus 4 --mem 8GB",
     .options = CLI_OPTIONS(CLI_QUOTA_CPUS, CLI_QUOTA_MEM, CLI_QUOTA_DISK),
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_quota_set},
    {.name = "quota list",
     .arguments = "",
     .summary = "list the quotas, and how much of each is reserved",
     .run = cli_quota_list},
    {.name = "quota remove",
     .arguments = "GROUP",
     .summary = "remove the quota of a group",
     .least = 1,
     .most = 1,
     .first = CLI_APP,
     .run = cli_quota_remove},
    {.name = "token create",
     .arguments = "NAME",
     .summary = "create an access token for a CI pipeline",
     .text = "Prints the token only once. The CLI reads it from MUSTER_TOKEN, and other "
             "clients send it as a password. A token never has more permissions than its "
             "creator. 'muster help user add' describes the roles. To invite a host, see "
             "'muster agent token'.\n\n"
             "  muster token create ci --role=deployer --apps=/shop",
     .options = CLI_OPTIONS(CLI_RIGHTS, CLI_EXPIRES),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_token_create},
    {.name = "token list",
     .arguments = "",
     .summary = "list your tokens, or all for an admin",
     .run = cli_token_list},
    {.name = "token revoke",
     .arguments = "NAME|ID",
     .summary = "revoke a token, and close its streams and shells",
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_token_revoke},
    {.name = "token resume",
     .arguments = "",
     .summary = "re-enable users and tokens after a restore",
     .text = "A backup may contain users and tokens that you have since removed or "
             "revoked. First check 'muster user list' and 'muster token list', and "
             "remove such users and tokens again.",
     .run = cli_token_resume},
    {.name = "credential list",
     .arguments = "",
     .summary = "show which credential each host uses",
     .run = cli_credential_list},
    {.name = "credential revoke",
     .arguments = "HOST",
     .summary = "lock a host out until it joins again",
     .text =
         "'muster node remove' does this too. Use this command for a stolen credential, "
         "or for a host that 'muster node list' does not show. HOST may also be the id "
         "of a credential. The host's tasks keep running, and the host counts as dead.",
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_credential_revoke},
    {.name = "credential end-shared",
     .arguments = "",
     .summary = "revoke the credential that all agents used to share",
     .text = "The command refuses while a host may still need that credential, and names "
             "the host. With --force, such hosts are locked out until they join again.",
     .options = CLI_OPTIONS(CLI_FORCE),
     .run = cli_credential_end_shared},
    {.name = NULL},
};
