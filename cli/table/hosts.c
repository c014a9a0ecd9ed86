/* The commands for hosts and their network. */
#include "cli/table/areas.h"

#include "cli/commands/cluster.h"
#include "cli/commands/drain.h"
#include "cli/commands/network.h"
#include "cli/commands/plugins.h"
#include "cli/commands/rebalance.h"
#include "cli/commands/runtime_switch.h"
#include "cli/commands/services.h"
#include "cli/history/commands.h"
#include "cli/host/reboot.h"

const struct cli_command cli_area_hosts[] = {
    {.heading = "Hosts and the network",
     .name = "node list",
     .arguments = "",
     .summary = "list the hosts and their reserved resources",
     .run = cli_node_list},
    {.name = "node show",
     .arguments = "HOST",
     .summary = "show a host, its resources and its tasks",
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_show},
    {.name = "node stats",
     .arguments = "HOST",
     .summary = "graph the requests, errors, CPU and memory of a host",
     .text = CLI_STATS_TEXT,
     .options = CLI_OPTIONS(CLI_STATS_SINCE),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_stats},
    {.name = "node drain",
     .arguments = "HOST",
     .summary = "move all tasks away from a host, and wait until it is empty",
     .text = "New instances start on other hosts first. An old instance is stopped when "
             "enough others are healthy. The command shows why the remaining tasks have "
             "not moved yet. An instance with volumes cannot start elsewhere first, so "
             "it keeps running if stopping it would leave fewer healthy instances than "
             "its app's minimumHealthCapacity requires. At the deadline, all tasks that "
             "are left are stopped. Volumes keep their data.\n\n"
             "  muster node drain host-03\n"
             "  muster node drain host-03 --move-volumes --gone\n"
             "  muster node undrain host-03",
     .options = CLI_OPTIONS(CLI_DEADLINE,
                            CLI_FORCE,
                            CLI_GRACE,
                            CLI_GONE,
                            CLI_MOVE_VOLUMES,
                            CLI_YES,
                            CLI_DETACH,
                            CLI_TIMEOUT),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_drain},
    {.name = "node switch",
     .arguments = "HOST native|docker",
     .summary = "check and drain a host, to switch its runtime",
     .text = "The command names the apps that cannot follow the host to that runtime, "
             "and stops if there are any. To find out, it lets the host pull their "
             "images, also with --dry-run. If all can follow, it drains the host. Then "
             "restart the agent with the new --containerizers, and undrain the host. "
             "Persistent volumes keep their data.\n\n"
             "  muster node switch host-03 native",
     .options = CLI_OPTIONS(CLI_DRY_RUN, CLI_YES, CLI_DEADLINE, CLI_GRACE, CLI_TIMEOUT),
     .least = 2,
     .most = 2,
     .first = CLI_NODE,
     .run = cli_node_switch},
    {.name = "node reboot",
     .arguments = "HOST...",
     .summary = "reboot hosts one at a time, draining each first",
     .text =
         "Before each host, the command waits until all apps are healthy and the masters "
         "keep a quorum without the host. Then it moves the host's instances away, "
         "reboots the host, and waits for its return. Instances that cannot move, such "
         "as those with volumes, stop with their host. The host on which the command "
         "runs is rebooted last. An interrupted command leaves no host drained.\n\n"
         "  muster node reboot host-01 host-02 host-03",
     .options = CLI_OPTIONS(CLI_DEADLINE, CLI_FORCE, CLI_TIMEOUT),
     .least = 1,
     .most = CLI_ANY_NUMBER,
     .first = CLI_NODE,
     .rest = CLI_NODE,
     .run = cli_node_reboot},
    {.name = "node undrain",
     .arguments = "HOST",
     .summary = "allow tasks on a drained host again",
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_undrain},
    {.name = "node confirm",
     .arguments = "HOST",
     .summary = "accept a host whose name and address have changed",
     .text = "The leader refuses such a host if it has volumes, because it may be a "
             "clone with old data. HOST is the new name. Make sure that no other host "
             "runs with the old name. The services then start with the data on HOST.",
     .least = 1,
     .most = 1,
     .first = CLI_TEXT,
     .run = cli_node_confirm},
    {.name = "node remove",
     .arguments = "HOST",
     .summary = "remove a dead host from the cluster",
     .text = "Make sure that the host is switched off. Its instances start on other "
             "hosts, and those with persistent volumes start with empty volumes. An "
             "instance with backups waits for 'muster volume restore' instead. The "
             "command asks for confirmation, and a script needs --yes if the host has "
             "volumes. The host's credential is "
             "revoked. To remove a host that still runs, use 'muster node drain --gone'.",
     .options = CLI_OPTIONS(CLI_YES, CLI_FORCE),
     .least = 1,
     .most = 1,
     .first = CLI_NODE,
     .run = cli_node_remove},
    {.name = "plugin list",
     .arguments = "",
     .summary = "list the plugins of each master and agent, and what they are for",
     .run = cli_plugin_list},
    {.name = "rebalance",
     .arguments = "",
     .summary = "move instances to less loaded hosts",
     .text = "The load of a host is the share of its CPUs or memory that is reserved, "
             "whichever is larger. Each move follows its app's upgradeStrategy, as in a "
             "drain. Apps stay where they are if they have volumes or everyHost, are "
             "being deployed, or have an instance that is not up.\n"
             "\n"
             "  muster rebalance --dry-run",
     .options = CLI_OPTIONS(CLI_DRY_RUN, CLI_DETACH, CLI_TIMEOUT),
     .run = cli_rebalance},
    {.name = "service list",
     .arguments = "[APP|GROUP]",
     .summary = "list the addresses of apps, and how many instances get traffic",
     .text = "Names that end in .muster work inside the cluster. The other addresses "
             "belong to gateways. Any app or host problems are listed below the table. "
             "Apps without an address are left out, except with --json.\n\n"
             "'muster app show' says which instances get traffic, and why one does not.",
     .most = 1,
     .first = CLI_APP,
     .run = cli_service_list},
    {.name = "network show",
     .arguments = "",
     .summary = "show the hosts of the private network, and any problems",
     .text = "'muster network' does the same.",
     .run = cli_network_show},
    {.name = "network check",
     .arguments = "",
     .summary = "test connectivity between hosts and to their tasks",
     .text = "Each host sends a small and a full-size packet to each other host, and a "
             "ping to its tasks. This takes up to 10 seconds. The exit status is 7 if a "
             "pair of hosts fails or cannot be tested, or if a host reports a problem.",
     .run = cli_network_check},
    {.name = "network why",
     .arguments = "FROM TO[:PORT[/udp]]",
     .summary = "show whether one app may reach another, and which rule decides",
     .text = "FROM is an app or a job, or 'host' for processes on the cluster's hosts, "
             "or 'outside' for other machines. The command reads the rules, and sends no "
             "packet. The exit status is 7 if the rules deny access.\n\n"
             "  muster network why /shop/api /shop/db\n"
             "  muster network why /backoffice/report /shop/db:5432\n"
             "  muster network why outside /shop/dns:53/udp",
     .least = 2,
     .most = 2,
     .first = CLI_APP,
     .rest = CLI_APP,
     .run = cli_network_why},
    {.name = NULL},
};
