/* The commands for setting up hosts, and for the program itself. */
#include "cli/table/areas.h"

#include "cli/host/init.h"
#include "cli/host/join.h"
#include "cli/masters/address.h"
#include "cli/masters/list.h"
#include "cli/masters/one_port.h"
#include "cli/masters/recover.h"
#include "cli/ssh/setup.h"
#include "cli/ssh/upgrade_hosts.h"

const struct cli_command cli_area_setup[] = {
    {.heading = "Set up a cluster",
     .name = "setup",
     .arguments = "[USER@]HOST...",
     .summary = "turn hosts into a secure cluster through ssh, and log in",
     .text = "Each host needs Debian or Ubuntu, and root or sudo. The command checks all "
             "hosts before it changes any. All hosts become agents and gateways, and the "
             "first three also become masters. Run the command again to continue after "
             "an interruption, or to add hosts.",
     .options =
         CLI_OPTIONS(CLI_PACKAGE, CLI_FIRST_ADDRESS, CLI_CONTAINERIZERS, CLI_AS_CLUSTER),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_setup},
    {.name = "upgrade",
     .arguments = "PACKAGE [[USER@]HOST...]",
     .summary = "install a new package on all hosts through ssh, one at a time",
     .text = "Saves the cluster's state, and upgrades the standby masters, the leader "
             "and then the agents. It stops at the first new problem. Tasks keep "
             "running. Name the hosts as arguments, unless this machine was already used "
             "to set them up or upgrade them.",
     .options = CLI_OPTIONS(CLI_YES, CLI_SETTLE_TIMEOUT),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_FILE,
     .rest = CLI_TEXT,
     .run = cli_upgrade_hosts},
    {.name = "init",
     .arguments = "[NAME...]",
     .summary = "make this host the first master of a secure cluster",
     .text = "Writes certificates, credentials and flags. From then on, every request "
             "needs a password. Each NAME is an additional host name or address by which "
             "clients and other hosts reach this host. With --start, the command can be "
             "run again, and it also takes over a running single-master cluster.",
     .options = CLI_OPTIONS(
         CLI_DIR, CLI_START, CLI_ADDRESS, CLI_CONTAINERIZERS, CLI_ONE_PORT, CLI_TIMEOUT),
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_init},
    {.name = "agent token",
     .arguments = "HOST",
     .summary = "invite a host to a secure cluster, as an agent",
     .text = "Prints the command to run on that host.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_ADDRESS, CLI_NO_GATEWAY),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_agent_token},
    {.name = "agent join",
     .arguments = "URL TOKEN|-",
     .summary = "make this host an agent of a secure cluster",
     .text =
         "In a cluster created with 'muster init --start', this also starts the agent "
         "and waits for it, unless --dir is given. Run it again if it was interrupted.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_ADDRESS, CLI_CONTAINERIZERS, CLI_TIMEOUT),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_agent_join},
    {.name = "master token",
     .arguments = "HOST",
     .summary = "invite a host to a secure cluster, as a master",
     .text = "Prints the command to run on that host. In a cluster created with 'muster "
             "init --start', creating the first token starts ZooKeeper on this host, and "
             "restarts the master. Tasks keep running.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_ADDRESS, CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_master_token},
    {.name = "master join",
     .arguments = "URL TOKEN|-",
     .summary = "make this host a master of a secure cluster",
     .text = "In a cluster created with 'muster init --start', this also starts "
             "ZooKeeper, a master and an agent, and waits for them. The host may be an "
             "agent of the cluster already, or a master that was removed. Run it again "
             "if it was interrupted.",
     .options = CLI_OPTIONS(
         CLI_DIR, CLI_ADDRESS, CLI_CONTAINERIZERS, CLI_REPLACE_HOST, CLI_TIMEOUT),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_master_join},
    {.name = "master list",
     .arguments = "",
     .summary = "list the masters, and show how many can fail",
     .text =
         "In a cluster created with 'muster init --start', the command works without a "
         "leader, and shows each master's state as joining, spare (it has no vote), "
         "voting, away or leaving. In other clusters, the state is running or away.",
     .run = cli_master_list},
    {.name = "master remove",
     .arguments = "HOST",
     .summary = "remove a master from the cluster",
     .text =
         "HOST is a name or an address from 'muster master list', and the host may be "
         "down. The command fails if no quorum would remain. A spare master becomes a "
         "voting master in its place. The host's agent and its tasks keep running.",
     .options = CLI_OPTIONS(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_master_remove},
    {.name = "master address",
     .arguments = "NAME",
     .summary = "set the name or IP address at which clients reach this master",
     .text =
         "Run it as root on that master. NAME is added to its certificate, and logins "
         "and new tokens use it. The other hosts keep using the master's own address, "
         "and nothing restarts. 'muster setup' does this with the name that ssh uses.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_master_address},
    {.name = "master one-port",
     .arguments = "on|off",
     .summary = "free port 8080 for your apps, or use it for Muster again",
     .text =
         "Run it as root on a master of a cluster created with 'muster init --start'. "
         "With 'on', the web UI and all APIs use only port 5050. The masters restart one "
         "at a time, and tasks keep running. After an interruption, run it again.",
     .options = CLI_OPTIONS(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_master_one_port},
    {.name = "master recover",
     .arguments = "",
     .summary = "recover from this master after losing most masters",
     .text = "Run it as root on a surviving master. Tasks keep running, but changes that "
             "only other masters had are lost. The command explains what will happen, "
             "and asks for confirmation. It refuses if a lost master responds, or if a "
             "quorum remains. After an interruption, run it again.\n\n"
             "  muster master recover --lose=host2,host3",
     .options = CLI_OPTIONS(CLI_LOSE, CLI_YES, CLI_TIMEOUT),
     .is_local = true,
     .run = cli_master_recover},
    {.heading = "Help and shell completion",
     .name = "completion",
     .arguments = "SHELL",
     .summary = "print the completion script for bash, zsh or fish",
     .text = "The package installs these scripts. To try one:\n"
             "\n"
             "  source <(muster completion bash)",
     .least = 1,
     .most = CLI_ANY_NUMBER,
     /* The scripts call `muster completion words` with the user's command line.
      * has_program is true, because the options in that line are not options of this
      * command. */
     .first = CLI_SHELL,
     .has_program = true,
     .run = NULL},
    {.name = "help",
     .arguments = "[all|guards|COMMAND...]",
     .summary = "show help for a command, or list all commands",
     .most = CLI_ANY_NUMBER,
     .first = CLI_COMMAND,
     .rest = CLI_COMMAND},
    {.name = NULL},
};
