/* The commands for setting up hosts, and for the program itself. */
#include "cli/table/areas.h"

#include "cli/host/init.h"
#include "cli/host/join.h"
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
     .text =
         "Each host needs Debian or Ubuntu, and root or sudo. The command checks all "
         "hosts before it changes any. All become agents and gateways, and the first "
         "three also masters. Run it again after an interruption, or with more hosts.",
     .options = CLI_OPTIONS(CLI_PACKAGE, CLI_FIRST_ADDRESS, CLI_AS_CLUSTER),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_setup},
    {.name = "upgrade",
     .arguments = "PACKAGE [[USER@]HOST...]",
     .summary = "install a new package on all hosts through ssh, one at a time",
     .text =
         "Saves the cluster's state, and upgrades the standby masters, the leader and "
         "then the agents. It stops at the first new problem. Tasks keep running. List "
         "the hosts unless this machine has set them up or upgraded them before.",
     .options = CLI_OPTIONS(CLI_YES, CLI_SETTLE_TIMEOUT),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_FILE,
     .rest = CLI_TEXT,
     .run = cli_upgrade_hosts},
    {.name = "init",
     .arguments = "[NAME...]",
     .summary = "make this host the first master of a secure cluster",
     .text =
         "Writes certificates, credentials and flags. From then on, every request "
         "needs a password. Each NAME is an additional host name or address by which "
         "clients and other hosts reach this host. With --start, the command can be run "
         "again, and it also takes over a cluster with one master that runs already.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_START, CLI_ADDRESS, CLI_ONE_PORT, CLI_TIMEOUT),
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
     .text = "In a cluster of 'muster init --start', this also starts the agent and "
             "waits for it, unless --dir is given. Run it again if it was interrupted.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_ADDRESS, CLI_TIMEOUT),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_agent_join},
    {.name = "master token",
     .arguments = "HOST",
     .summary = "invite a host to a secure cluster, as a master",
     .text = "Prints the command to run on that host. In a cluster of 'muster init "
             "--start', the first token starts ZooKeeper here, and restarts the master. "
             "Tasks keep running.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_ADDRESS, CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_master_token},
    {.name = "master join",
     .arguments = "URL TOKEN|-",
     .summary = "make this host a master of a secure cluster",
     .text =
         "In a cluster of 'muster init --start', this also starts ZooKeeper, a master "
         "and an agent, and waits for them. The host may be an agent of the cluster "
         "already, or a master that was removed. Run it again if it was interrupted.",
     .options = CLI_OPTIONS(CLI_DIR, CLI_ADDRESS, CLI_REPLACE_HOST, CLI_TIMEOUT),
     .least = 2,
     .most = 2,
     .first = CLI_TEXT,
     .rest = CLI_TEXT,
     .is_local = true,
     .run = cli_master_join},
    {.name = "master list",
     .arguments = "",
     .summary = "list the masters, and say how many may fail",
     .text =
         "In a cluster of 'muster init --start', a master is joining, spare (it has no "
         "vote), voting, away or leaving, and the command needs no leader. In other "
         "clusters, a master is running or away.",
     .run = cli_master_list},
    {.name = "master remove",
     .arguments = "HOST",
     .summary = "take a master out of the cluster, and wait until that is done",
     .text = "HOST is a name or an address of 'muster master list', and may be dead. The "
             "command refuses unless a quorum is left. A spare master takes the free "
             "vote. The host's agent and its tasks stay.",
     .options = CLI_OPTIONS(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_master_remove},
    {.name = "master one-port",
     .arguments = "on|off",
     .summary = "leave port 8080 to your apps, or take it back",
     .text = "Run it as root on a master of a cluster of 'muster init --start'. With "
             "'on', the page and all APIs are at port 5050 alone. The masters restart in "
             "turn, and tasks keep running. After an interruption, run it again.",
     .options = CLI_OPTIONS(CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .is_local = true,
     .run = cli_master_one_port},
    {.name = "master recover",
     .arguments = "",
     .summary = "go on with this master alone, after a majority of the masters is lost",
     .text =
         "Run it as root on a master that is left. Tasks keep running, but changes that "
         "only other masters had are gone. The command says what will happen, and "
         "asks. It refuses if a lost master answers, or if a quorum is left. After an "
         "interruption, run it again.\n"
         "\n"
         "  muster master recover --lose=host2,host3",
     .options = CLI_OPTIONS(CLI_LOSE, CLI_YES, CLI_TIMEOUT),
     .is_local = true,
     .run = cli_master_recover},
    {.heading = "This program",
     .name = "completion",
     .arguments = "SHELL",
     .summary = "print the script that completes commands in bash, zsh or fish",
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
     .arguments = "[all|COMMAND...]",
     .summary = "show the help of a command, or list all commands",
     .most = CLI_ANY_NUMBER,
     .first = CLI_COMMAND,
     .rest = CLI_COMMAND},
    {.name = NULL},
};
