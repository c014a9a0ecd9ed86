/* The table of all core flags. The table of each subcommand is a subset of it. Flags from
 * Mesos have the names and value formats of Mesos. Add a flag only together with the code
 * that reads it. */
#include "flags/options.h"

#include "base/alloc.h"
#include "flags/built_plugins.h"
#include "flags/flags.h"

#define MASTERS (OPTIONS_MASTER | OPTIONS_LOCAL)
#define AGENTS (OPTIONS_AGENT | OPTIONS_LOCAL)
#define SCHEDULERS (MASTERS | OPTIONS_SCHEDULER)
#define ALL (OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_LOCAL | OPTIONS_SCHEDULER)

/* Milliseconds. A year has 365 days. */
#define SECOND INT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define YEAR (365 * DAY)
#define PORT_MAX UINT16_MAX

struct option {
    uint32_t commands;
    struct mu_flag flag;
    /* The smallest and largest value of a number, or of a duration in ms. max is 0 if
     * there are no limits. */
    int64_t min, max;
};

static const struct option option_table[] = {
    /* ---- plugins ---- */
    {OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_LOCAL,
     .flag = {"election", MU_FLAG_STRING, 0, NULL, "NAME",
              "Election plugin: decides which master leads. Default: zk when --zk (or "
              "--master=zk://...) is given, in_memory otherwise."}},
    {OPTIONS_SCHEDULER, .flag = {"election", MU_FLAG_STRING, 0, NULL, "NAME",
                                 "Election plugin: decides which app scheduler leads. "
                                 "Default: zk when --zk is given, in_memory otherwise."}},
    {MASTERS,
     .flag =
         {"registry", MU_FLAG_STRING, 0, NULL, "NAME",
          "State store plugin for the master's state. Default: zk when the election is "
          "zk, and replicated_log otherwise."}},
    {OPTIONS_SCHEDULER, .flag = {"app_registry", MU_FLAG_STRING, 0, NULL, "NAME",
                                 "State store plugin for the apps. Default: zk when --zk "
                                 "is given, replicated_log in --work_dir otherwise."}},
    {MASTERS,
     .flag = {"app_registry", MU_FLAG_STRING, 0, NULL, "NAME",
              "State store plugin for the apps and the jobs. Default: the same as "
              "--registry, but zk when that is in_memory and the election is zk."}},
    {SCHEDULERS,
     .flag = {"empty_registry", MU_FLAG_STRING, 0, "check", "check|restore|start",
              "What to do if the state store is empty. check: exit if another store has "
              "the cluster's state. restore: wait for 'muster backup restore'. start: "
              "start an empty cluster."}},
    {AGENTS,
     .flag = {"containerizers", MU_FLAG_LIST, 0, MUSTER_CONTAINERIZERS, "NAME,...",
              "Containerizer plugins, in the order in which they are tried for a "
              "container. 'native' selects the plugin 'mesos', and gives the host tasks "
              "of the type DOCKER even if other hosts have Docker."}},
    {AGENTS, .flag = {"declare_ended", MU_FLAG_STRING, 0, NULL, "NAME",
                      "Treat the tasks of this containerizer as ended if "
                      "--containerizers leaves it out, for example after Docker was "
                      "removed. Their containers must have stopped."}},
    {OPTIONS_SCHEDULER,
     .flag = {"frameworks", MU_FLAG_LIST, FLAGS_YIELDS, MUSTER_SCHEDULER_FRAMEWORKS,
              "NAME,...", "Framework plugins: the schedulers that run in this process."}},
    {MASTERS,
     .flag = {"frameworks", MU_FLAG_LIST, FLAGS_YIELDS, MUSTER_MASTER_FRAMEWORKS,
              "NAME,...",
              "Framework plugins: the schedulers that run in this process. Without "
              "'apps', a master has neither Marathon's API nor its port."}},
    {OPTIONS_MASTER, .flag = {"api", MU_FLAG_LIST, 0, MUSTER_MASTER_APIS, "NAME,...",
                              "API plugins: the HTTP APIs to serve."}},
    {OPTIONS_LOCAL, .flag = {"api", MU_FLAG_LIST, 0, MUSTER_MASTER_APIS MUSTER_LOCAL_APIS,
                             "NAME,...", "API plugins: the HTTP APIs to serve."}},
    /* The API of Marathon belongs to the app scheduler, which an agent does not have. */
    {OPTIONS_AGENT, .flag = {"api", MU_FLAG_LIST, 0, MUSTER_AGENT_APIS, "NAME,...",
                             "API plugins: the HTTP APIs to serve."}},
    {OPTIONS_SCHEDULER, .flag = {"api", MU_FLAG_LIST, 0, MUSTER_SCHEDULER_APIS,
                                 "NAME,...", "API plugins: the HTTP APIs to serve."}},
    {MASTERS | OPTIONS_AGENT | OPTIONS_SCHEDULER,
     .flag = {"mesos_v1", MU_FLAG_BOOL, FLAGS_YIELDS, MUSTER_HAS_V1, NULL,
              "Load the API plugin mesos_v1, even if --api does not name it. It has "
              "Mesos' v1 APIs for schedulers, executors and operators."}},
    {MASTERS | OPTIONS_AGENT | OPTIONS_SCHEDULER,
     .flag =
         {"extensions", MU_FLAG_LIST, FLAGS_YIELDS, "default", "NAME,...",
          "Extension plugins. 'default' stands for all installed extensions that can "
          "work in this process. --NAME adds one, and --no-NAME removes a default one."}},
    {ALL, .flag = {"plugin_dir", MU_FLAG_STRING, 0, NULL, "DIR",
                   "Directory to search for plugins before the default ones."}},

    /* ---- addresses ---- */
    {OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_SCHEDULER,
     .flag = {"ip", MU_FLAG_STRING, 0, NULL, "ADDRESS",
              "Address to listen on. Default: 0.0.0.0 with passwords or --open_cluster, "
              "and otherwise 127.0.0.1."}},
    /* `muster local` is for trying Muster, so it stays on loopback even with passwords.
     */
    {OPTIONS_LOCAL,
     .flag = {"ip", MU_FLAG_STRING, 0, "127.0.0.1", "ADDRESS", "Address to listen on."}},
    {ALL,
     .flag = {"ip_discovery_command", MU_FLAG_STRING, FLAGS_YIELDS, NULL, "COMMAND",
              "Shell command that prints the address to listen on, instead of --ip."}},
    {SCHEDULERS,
     .flag =
         {"http_address", MU_FLAG_STRING, FLAGS_YIELDS, NULL, "ADDRESS",
          "Address for the app scheduler's API to listen on. Default: that of --ip."}},
    {ALL, .flag = {"advertise_ip", MU_FLAG_STRING, 0, NULL, "ADDRESS",
                   "Address to advertise to other hosts. Default: that of --ip, or of "
                   "the network interface with the default route."}},
    {ALL,
     {"advertise_port", MU_FLAG_INT, FLAGS_YIELDS, NULL, "PORT",
      "Port to advertise to other hosts, if a proxy or a container's network maps it to "
      "--port."},
     1,
     PORT_MAX},
    {ALL, .flag = {"hostname", MU_FLAG_STRING, 0, NULL, "NAME",
                   "Host name to advertise to other hosts. Default: the system's."}},
    {ALL, .flag = {"hostname_lookup", MU_FLAG_BOOL, 0, "true", NULL,
                   "Without --hostname: advertise the system's host name. If false, "
                   "advertise the IP address."}},
    {MASTERS,
     {"port", MU_FLAG_INT, 0, "5050", "PORT",
      "Port of the master's APIs. With 0, the system chooses a port, which is logged."},
     0,
     PORT_MAX},
    {OPTIONS_AGENT,
     {"port", MU_FLAG_INT, 0, "5051", "PORT",
      "Port of the agent's APIs. With 0, the system chooses a port, which is logged."},
     0,
     PORT_MAX},
    {SCHEDULERS,
     {"marathon_port", MU_FLAG_INT, 0, "8080", "PORT",
      "Port of the app scheduler's API. With 0, the system chooses a port, which is "
      "logged. If this flag is not given and the port is in use, muster master starts "
      "anyway, and opens the port once it is free."},
     0,
     PORT_MAX},
    {MASTERS,
     .flag = {"one_port", MU_FLAG_BOOL, FLAGS_YIELDS, "false", NULL,
              "Serve the web UI and all APIs only on --port, and leave --marathon_port "
              "free. The file one-port in --secure_dir has the same effect."}},
    {OPTIONS_LOCAL,
     {"agent_port", MU_FLAG_INT, 0, "5051", "PORT",
      "Port of the agent's APIs. With 0, the system chooses a port, which is logged."},
     0,
     PORT_MAX},
    {OPTIONS_AGENT,
     .flag = {"master", MU_FLAG_STRING, 0, "127.0.0.1:5050", "HOST:PORT",
              "Where the master is: HOST:PORT, or zk://HOST:PORT,.../PATH to follow the "
              "leader, or file:///PATH of a file that holds either form. With a list, "
              "HOST:PORT,HOST:PORT,..., the agent finds the leading master."}},
    {MASTERS,
     .flag =
         {"master", MU_FLAG_STRING, FLAGS_YIELDS, NULL, "URL",
          "For Marathon compatibility: zk://HOST:PORT,.../PATH is the same as --zk. The "
          "app scheduler belongs to this master, so any other value does nothing."}},

    {OPTIONS_SCHEDULER,
     .flag = {"master", MU_FLAG_STRING, 0, "127.0.0.1:5050", "URL",
              "The masters of Muster or Mesos: zk://HOST:PORT,.../PATH to follow the "
              "leader, or HOST:PORT,HOST:PORT,..., or file:///PATH of a file that holds "
              "either form."}},

    {ALL, .flag = {"access_control_allow_origin", MU_FLAG_LIST, MU_FLAG_GLOBAL_NAME, NULL,
                   "ORIGIN,...",
                   "CORS origins that may use the APIs from a browser, and send changes; "
                   "* for all. Changes from other origins are refused."}},
    {ALL,
     .flag = {"http_host_names", MU_FLAG_LIST, FLAGS_YIELDS, NULL, "NAME,...",
              "Serve plain HTTP only for these host names, and safe names such as IP "
              "addresses and localhost; * for all. Default: all with passwords or "
              "--open_cluster, and otherwise only the safe names."}},

    /* ---- access ---- */
    {ALL,
     .flag = {"open_cluster", MU_FLAG_BOOL, FLAGS_YIELDS, "false", NULL,
              "Serve other machines and all local users without passwords, as Mesos "
              "does. Everybody who reaches the ports can then run commands as root. "
              "Passwords are checked only where a flag --authenticate_... asks for it."}},
    {SCHEDULERS,
     .flag = {"credentials", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE",
              "File with the names and secrets of users, agents and masters: JSON as in "
              "Mesos, or a name and a secret on each line."}},
    {ALL, .flag = {"http_credentials", MU_FLAG_STRING,
                   MU_FLAG_SECRET | FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE|USER:PASSWORD",
                   "Additional users: a file with names and secrets, or USER:PASSWORD as "
                   "in Marathon."}},
    {ALL,
     .flag = {"credential", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE",
              "File with the name and the secret with which this process signs in to "
              "masters. Default for a master: its first user. Without other passwords, "
              "clients sign in with this one."}},
    {ALL, .flag = {"authenticate_http_readonly", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
                   "Require authentication for read access. Default: true with "
                   "passwords, unless --open_cluster is given."}},
    {ALL, .flag = {"authenticate_http_readwrite", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
                   "Require authentication for changes, and to run commands in tasks. "
                   "Default: true with passwords, unless --open_cluster is given."}},
    {MASTERS, .flag = {"authenticate_agents", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
                       "Agents and other masters must sign in. Default: true with "
                       "passwords, unless --open_cluster is given."}},
    {MASTERS,
     .flag = {"authenticate_http_frameworks", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
              "Frameworks that use Mesos' API must sign in. Default: true with "
              "passwords; with --open_cluster, as --authenticate_http_readwrite."}},
    {MASTERS,
     .flag = {"authenticate_frameworks", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
              "Schedulers that use libmesos must sign in. Default: true with passwords; "
              "with --open_cluster, as --authenticate_http_frameworks."}},
    {MASTERS,
     .flag = {"require_peer_address_ip_match", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
              "For schedulers that use libmesos: the master connects back only to the IP "
              "address that the scheduler's request came from. Default: true if these "
              "schedulers must sign in."}},
    {ALL,
     .flag = {"jwt_secret_key", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE",
              "File with the key of bearer tokens (JWT with HS256), which can be used "
              "instead of a password."}},
    {ALL, .flag = {"require_security", MU_FLAG_BOOL, FLAGS_YIELDS, "false", NULL,
                   "Refuse to start if TLS or the passwords are off because their flags "
                   "are missing. The package's services set this on a host of a secure "
                   "cluster."}},
    {ALL, .flag = {"acls", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE|JSON",
                   "Access control lists, in Mesos' format."}},
    {SCHEDULERS,
     .flag = {"rate_limits", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE|JSON",
              "How many requests each principal may send per second, in Mesos' format."}},
    {SCHEDULERS,
     .flag = {"http_realm", MU_FLAG_STRING, FLAGS_YIELDS, "Mesosphere", "TEXT",
              "Name that browsers show when they ask for a password for the app "
              "scheduler's API."}},
    /* ---- TLS: named like Mesos' variables, without their prefix LIBPROCESS_ ---- */
    {ALL, .flag = {"ssl_enabled", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
                   "Use TLS on every port, and with the other hosts of the cluster. "
                   "Default: true when --ssl_cert_file is given."}},
    {ALL,
     .flag = {"ssl_cert_file", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE",
              "Certificate of this host, with any intermediate certificates, as PEM. "
              "Changed files are used without a restart."}},
    {ALL,
     .flag =
         {"ssl_key_file", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE",
          "Private key of the certificate, as PEM. Default: read from --ssl_cert_file."}},
    {ALL, .flag = {"ssl_ca_file", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL, "FILE",
                   "CA of the cluster, as PEM."}},
    {ALL, .flag = {"ssl_ca_dir", MU_FLAG_STRING, FLAGS_YIELDS, NULL, "DIR",
                   "Directory with CAs, which `openssl rehash` has prepared."}},
    {ALL, .flag = {"ssl_verify_server_cert", MU_FLAG_BOOL, FLAGS_YIELDS, NULL, NULL,
                   "Connect only to hosts whose certificate is from the CA and names "
                   "their address. Default: true when a CA is given."}},
    {ALL, .flag = {"ssl_require_client_cert", MU_FLAG_BOOL, FLAGS_YIELDS, "false", NULL,
                   "Serve only clients that have a certificate from the CA."}},
    {ALL, .flag = {"ssl_support_downgrade", MU_FLAG_BOOL, FLAGS_YIELDS, "false", NULL,
                   "Also accept plain requests on each port, and talk to hosts without "
                   "TLS. Use this while you switch a cluster to TLS."}},
    {ALL, .flag = {"ssl_ciphers", MU_FLAG_STRING, FLAGS_YIELDS, NULL, "CIPHERS",
                   "Ciphers for TLS 1.2, in OpenSSL's format."}},
    {ALL, .flag = {"ssl_enable_tls_v1_2", MU_FLAG_BOOL, FLAGS_YIELDS, "true", NULL,
                   "Allow TLS 1.2. Older versions are never used."}},
    {ALL, .flag = {"ssl_enable_tls_v1_3", MU_FLAG_BOOL, FLAGS_YIELDS, "true", NULL,
                   "Allow TLS 1.3."}},
    {SCHEDULERS,
     .flag = {"ssl_keystore_path", MU_FLAG_STRING, FLAGS_FILE | FLAGS_YIELDS, NULL,
              "FILE",
              "Certificate and key for one more port of the app scheduler's API, "
              "as PKCS#12 or PEM."}},
    {SCHEDULERS,
     .flag = {"ssl_keystore_password", MU_FLAG_STRING, FLAGS_YIELDS | MU_FLAG_SECRET,
              NULL, "PASSWORD", "Password of --ssl_keystore_path, or file:///PATH."}},
    {SCHEDULERS, .flag = {"https_address", MU_FLAG_STRING, FLAGS_YIELDS, NULL, "ADDRESS",
                          "Address for --https_port. Default: that of --http_address."}},
    {SCHEDULERS,
     {"https_port", MU_FLAG_INT, FLAGS_YIELDS, "8443", "PORT",
      "Port for https, with --ssl_keystore_path. With 0, the system chooses a port, "
      "which is logged."},
     0,
     PORT_MAX},
    {SCHEDULERS,
     .flag = {"http", MU_FLAG_BOOL, FLAGS_YIELDS, "true", NULL,
              "Serve the app scheduler's API at --marathon_port too. "
              "--disable_http closes that port when there is one for https."}},

    /* ---- storage and log ---- */
    {OPTIONS_MASTER,
     .flag = {"work_dir", MU_FLAG_STRING, 0, NULL, "DIR",
              "Directory for data that must survive a restart. Created if it does not "
              "exist. Default without --zk and --registry: /var/lib/muster/master-PORT "
              "for root, ~/.local/state/muster/master-PORT for others."}},
    {OPTIONS_SCHEDULER,
     .flag = {"work_dir", MU_FLAG_STRING, 0, NULL, "DIR",
              "Directory for data that must survive a restart. Created if it does not "
              "exist."}},
    {AGENTS,
     .flag = {"work_dir", MU_FLAG_STRING, 0, NULL, "DIR",
              "Directory for data that must survive a restart, and for the "
              "sandboxes of tasks. Created if it does not exist. Default: "
              "/var/lib/muster/agent for root, ~/.local/state/muster for others."}},
    {ALL, .flag = {"log_format", MU_FLAG_STRING, 0, "text", "text|json",
                   "Format of log lines."}},
    {ALL, .flag = {"log_dir", MU_FLAG_STRING, FLAGS_YIELDS, NULL, "DIR",
                   "Directory for a log file, which is written in addition to the log on "
                   "standard error. The file is named after the command, for example "
                   "muster-master.log. SIGHUP reopens "
                   "the file, for logrotate."}},
    {ALL,
     .flag =
         {"external_log_file", MU_FLAG_STRING, 0, NULL, "FILE",
          "Log file, if another process writes it. The HTTP API shows it as /master/log "
          "or /slave/log. Without this flag, it shows the file in --log_dir."}},
    {ALL, .flag = {"quiet", MU_FLAG_BOOL, FLAGS_YIELDS, "false", NULL,
                   "Log only errors on standard error."}},
    {ALL, .flag = {"logging_level", MU_FLAG_STRING, 0, "INFO", "LEVEL",
                   "Minimum log level: ERROR, WARNING, INFO, DEBUG or TRACE."}},
    {ALL,
     {"long_turn", MU_FLAG_DURATION, 0, "100ms", NULL,
      "Log each event loop iteration that uses more CPU time than this, and what ran in "
      "it: 1ms to 15mins."},
     1,
     15 * MINUTE},

    /* ---- master ---- */
    {OPTIONS_SCHEDULER,
     .flag =
         {"zk", MU_FLAG_STRING, 0, NULL, "URL",
          "Where the app schedulers elect their leader and keep their apps: "
          "zk://[USER:SECRET@]HOST:PORT,.../PATH, or file:///PATH of a file that holds "
          "this. The path in ZooKeeper must differ from the path that the masters use."}},
    {OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_LOCAL,
     .flag =
         {"zk", MU_FLAG_STRING, 0, NULL, "URL",
          "ZooKeeper servers for the election: zk://[USER:SECRET@]HOST:PORT,.../PATH, or "
          "file:///PATH of a file that holds this."}},
    {ALL,
     {"zk_session_timeout", MU_FLAG_DURATION, 0, "10secs", NULL,
      "Time after which ZooKeeper considers an unresponsive master dead: 1secs to "
      "15mins; the servers may allow less."},
     SECOND,
     15 * MINUTE},
    {SCHEDULERS,
     {"quorum", MU_FLAG_INT, 0, NULL, "N",
      "Number of masters that form a majority. Only replicated_log needs it."},
     1,
     1000},
    {MASTERS, .flag = {"cluster", MU_FLAG_STRING, 0, NULL, "NAME",
                       "Display name of the cluster."}},
    {MASTERS,
     {"agent_ping_timeout", MU_FLAG_DURATION, 0, "15secs", NULL,
      "Timeout for pings to an agent: 1secs to 15mins. If you set this, quickFailover "
      "has no effect."},
     SECOND,
     15 * MINUTE},
    {MASTERS,
     {"max_agent_ping_timeouts", MU_FLAG_INT, 0, "5", NULL,
      "Consecutive pings that an agent may miss before it is unreachable. If you set "
      "this, quickFailover has no effect."},
     1,
     1000000},
    {MASTERS,
     {"agent_reregister_timeout", MU_FLAG_DURATION, 0, "10mins", NULL,
      "Time for known agents to reconnect after a failover before they are unreachable. "
      "Apps and jobs wait that long only if you set this, or most agents are missing."},
     SECOND,
     YEAR},
    {MASTERS,
     {"driver_reregister_timeout", MU_FLAG_DURATION, FLAGS_YIELDS, "30secs", NULL,
      "If the master cannot reconnect a libmesos scheduler by itself, the scheduler must "
      "register again within this time. Otherwise the scheduler gets an error."},
     1,
     YEAR},
    {MASTERS,
     .flag = {"agent_removal_rate_limit", MU_FLAG_STRING, 0, NULL, "N/DURATION",
              "Maximum rate of marking agents unreachable, for example 1/10mins; agents "
              "that reconnect in time are not marked. Default: no limit."}},
    {MASTERS,
     .flag = {"recovery_agent_removal_limit", MU_FLAG_STRING, 0, "100%", "PERCENT",
              "If more than this share of the known agents has not come back in time "
              "after a failover, no missing agent becomes unreachable until enough "
              "agents are back."}},
    {MASTERS,
     {"registry_gc_interval", MU_FLAG_DURATION, 0, "15mins", NULL,
      "Time between two scans for records of agents that are too old or too many."},
     SECOND,
     YEAR},
    {MASTERS,
     {"drain_deadline", MU_FLAG_DURATION, 0, "1hrs", NULL,
      "After this time, a drain stops the tasks that are still on the host, regardless "
      "of app settings. A drain can set its own deadline."},
     SECOND,
     10 * YEAR},
    {MASTERS,
     {"registry_max_agent_age", MU_FLAG_DURATION, 0, "2weeks", NULL,
      "Agents that have been unreachable or gone for longer are forgotten."},
     SECOND,
     10 * YEAR},
    {MASTERS,
     {"registry_max_agent_count", MU_FLAG_INT, 0, "102400", NULL,
      "Maximum number of unreachable agents, and of gone agents, to remember. The oldest "
      "are forgotten first."},
     1,
     100000000},
    {MASTERS,
     {"allocation_interval", MU_FLAG_DURATION, 0, "1secs", NULL,
      "How often all free resources are offered to frameworks."},
     1,
     HOUR},
    {MASTERS, .flag = {"weights", MU_FLAG_STRING, 0, NULL, "ROLE=WEIGHT,...",
                       "Weights of roles: a role with a higher weight gets a larger "
                       "share. Default: 1 for each."}},
    {MASTERS,
     {"offer_timeout", MU_FLAG_DURATION, 0, NULL, NULL,
      "Time after which an unused offer is withdrawn. Default: 30secs, and only if "
      "another framework wants the resources."},
     1,
     YEAR},
    {MASTERS, .flag = {"root_submissions", MU_FLAG_BOOL, 0, "true", NULL,
                       "Whether frameworks, tasks and apps may run as root."}},
    {MASTERS, .flag = {"publish_per_framework_metrics", MU_FLAG_BOOL, 0, "true", NULL,
                       "Whether the metrics of masters name each framework."}},
    {MASTERS,
     {"max_operator_event_stream_subscribers", MU_FLAG_INT, 0, "1000", NULL,
      "Maximum number of clients that follow the events of the cluster at the same time. "
      "If there are more, the oldest stream is closed."},
     1,
     1000000},
    {MASTERS,
     {"max_completed_frameworks", MU_FLAG_INT, 0, "50", NULL,
      "Number of completed frameworks to remember."},
     0,
     1000000},
    {MASTERS,
     {"max_completed_tasks_per_framework", MU_FLAG_INT, 0, "1000", NULL,
      "Number of completed tasks to remember per framework."},
     0,
     1000000},

    /* ---- scheduler ---- */
    {OPTIONS_SCHEDULER,
     .flag = {"mesos_authentication", MU_FLAG_BOOL, 0, "true", NULL,
              "Sign in to the masters, if there is a principal and a secret."}},
    {OPTIONS_SCHEDULER,
     .flag = {"mesos_authentication_principal", MU_FLAG_STRING, 0, NULL, "NAME",
              "Name with which the app scheduler signs in to the masters."}},
    {OPTIONS_SCHEDULER,
     .flag = {"mesos_authentication_secret", MU_FLAG_STRING, MU_FLAG_SECRET, NULL,
              "SECRET",
              "Secret of --mesos_authentication_principal. A file is safer, because "
              "every user of this host can see the arguments of a process."}},
    {OPTIONS_SCHEDULER,
     .flag = {"mesos_authentication_secret_file", MU_FLAG_STRING, FLAGS_FILE, NULL,
              "FILE", "File with the secret of --mesos_authentication_principal."}},

    /* ---- agent ---- */
    {AGENTS,
     .flag = {"resources", MU_FLAG_STRING, 0, NULL, "RESOURCES",
              "Resources to offer: 'cpus:4;mem:4096;disk:10000;ports:[31000-32000]', or "
              "the same as a JSON list in Mesos' format. Resources that are not named "
              "are detected."}},
    {AGENTS, .flag = {"default_role", MU_FLAG_STRING, FLAGS_YIELDS, "*", "ROLE",
                      "Role of the resources that do not name a role."}},
    {AGENTS,
     .flag = {"switch_user", MU_FLAG_BOOL, FLAGS_YIELDS, "true", NULL,
              "Run each task as the user that it names; if false, as the agent's user."}},
    {AGENTS, .flag = {"attributes", MU_FLAG_STRING, 0, NULL, "ATTRIBUTES",
                      "Attributes of this host: 'rack:r1;zone:a'."}},
    {AGENTS,
     {"docker_stop_timeout", MU_FLAG_DURATION, FLAGS_YIELDS, NULL, NULL,
      "Time for Docker tasks to stop, if their app sets none. Default: that of "
      "--executor_shutdown_grace_period."},
     0,
     DAY},
    {AGENTS,
     {"executor_shutdown_grace_period", MU_FLAG_DURATION, FLAGS_YIELDS, "3secs", NULL,
      "Time for executors and Docker tasks to stop, unless the executor, the app or "
      "--docker_stop_timeout sets that time. If this flag is not given, Docker tasks get "
      "3secs and executors get 5secs. This flag does not affect native tasks, whose "
      "default is 3secs, as in Mesos."},
     0,
     DAY},
    {AGENTS, .flag = {"executor_environment_variables", MU_FLAG_STRING,
                      FLAGS_YIELDS | MU_FLAG_SECRET, NULL, "JSON",
                      "Environment variables for executors and native tasks that do not "
                      "set them, as a JSON object of strings, or file:///PATH."}},
    {AGENTS,
     {"executor_registration_timeout", MU_FLAG_DURATION, FLAGS_YIELDS, "1mins", NULL,
      "Time for the executor of a framework to subscribe after its start."},
     1,
     DAY},
    {AGENTS,
     {"executor_reregistration_timeout", MU_FLAG_DURATION, FLAGS_YIELDS, "2secs", NULL,
      "Time for a running executor to subscribe again after a restart of the agent."},
     1,
     DAY},
    {AGENTS,
     {"registration_backoff_factor", MU_FLAG_DURATION, 0, "1secs", NULL,
      "Longest wait before the first retry to register. The limit doubles with each "
      "retry, up to 1mins. After a change of the leader, the first attempt waits at most "
      "a tenth of this time."},
     1,
     MINUTE},
    {AGENTS,
     .flag = {"gc_delay", MU_FLAG_DURATION, 0, "1weeks", NULL,
              "How long to keep the sandbox of a stopped task, if disk space allows."}},
    {AGENTS, .flag = {"gc_disk_headroom", MU_FLAG_STRING, FLAGS_YIELDS, "0.1", "SHARE",
                      "The fuller the disk of --work_dir, the sooner the oldest "
                      "sandboxes of stopped tasks are removed. When only this share of "
                      "the disk is free, no such sandbox is kept. 0 to 1."}},
    {AGENTS,
     {"volume_retention", MU_FLAG_DURATION, 0, "3days", NULL,
      "How long to keep the persistent volumes of a deleted app, if disk space allows. "
      "'muster volume restore' restores them. 0secs keeps nothing."},
     0,
     YEAR},
    {AGENTS,
     {"disk_watch_interval", MU_FLAG_DURATION, FLAGS_YIELDS, "1mins", NULL,
      "How often to measure the free space on the disk of --work_dir."},
     SECOND,
     DAY},

    {MASTERS, .flag = {"secure_dir", MU_FLAG_STRING, 0, NULL, "DIR",
                       "The directory from 'muster init'. With it, other hosts can join "
                       "this cluster with a token from 'muster agent token'."}},
    {AGENTS, .flag = {"secrets_dir", MU_FLAG_STRING, 0, NULL, "DIR",
                      "Directory with the secrets that tasks may get: the source of a "
                      "secret is the path "
                      "of a file in it."}},

    /* ---- log ---- */
    {OPTIONS_LOG,
     .flag = {"work_dir", MU_FLAG_STRING, MU_FLAG_REQUIRED, NULL, "DIR",
              "The work_dir of a stopped master. Only 'log recover' writes to it."}},
    {OPTIONS_LOG,
     .flag = {"log", MU_FLAG_STRING, 0, NULL, "NAME",
              "Inspect one log only: master (agents and roles) or apps. Default: all."}},
    {OPTIONS_LOG, .flag = {"format", MU_FLAG_STRING, 0, "text", "text|json",
                           "Output format of 'log status' and 'log verify'. json prints "
                           "one object per log, each on its own line."}},
    {OPTIONS_LOG, .flag = {"values", MU_FLAG_BOOL, 0, "false", NULL,
                           "For 'log dump': print long values in full."}},
    {OPTIONS_LOG, .flag = {"map", MU_FLAG_BOOL, 0, "false", NULL,
                           "For 'log dump': also print the keys and values that result "
                           "from applying all records."}},
    {OPTIONS_LOG, .flag = {"registry", MU_FLAG_STRING, 0, "replicated_log", "NAME",
                           "State store plugin that wrote the log."}},
    {OPTIONS_LOG, .flag = {"plugin_dir", MU_FLAG_STRING, 0, NULL, "DIR",
                           "Directory to search for plugins before the default ones."}},
};

static const struct flags_alias alias_table[] = {
    {"authenticate", "authenticate_frameworks"},
    {"authenticate_http", "authenticate_http_readwrite"},
    {"authenticate_slaves", "authenticate_agents"},
    {"executor_secret_key", "jwt_secret_key"},
    {"ssl_verify_cert", "ssl_verify_server_cert"},
    {"ssl_require_cert", "ssl_require_client_cert"},
    {"http_port", "marathon_port"},
    {"allowed_capabilities", "effective_capabilities"},
    {"reconciliation_frequency", "reconciliation_interval"},
    {"log_level", "logging_level"},
    {"max_slave_ping_timeouts", "max_agent_ping_timeouts"},
    {"recovery_slave_removal_limit", "recovery_agent_removal_limit"},
    {"slave_removal_rate_limit", "agent_removal_rate_limit"},
    {"max_tasks_per_offer", "max_instances_per_offer"},
    {"slave_ping_timeout", "agent_ping_timeout"},
    {"slave_reregister_timeout", "agent_reregister_timeout"},
    {NULL, NULL},
};

static struct mu_flag *pick(uint32_t commands, bool exactly)
{
    struct mu_flag *table = mu_xcalloc(MU_COUNT_OF(option_table) + 1, sizeof(*table));
    size_t count = 0;
    for (size_t i = 0; i < MU_COUNT_OF(option_table); i++) {
        uint32_t of_flag = option_table[i].commands;
        if (exactly ? of_flag == commands : (of_flag & commands) != 0) {
            table[count++] = option_table[i].flag;
        }
    }
    return table;
}

struct mu_flag *options_table(uint32_t command)
{
    return pick(command, false);
}

struct mu_flag *options_table_of_exactly(uint32_t commands)
{
    return pick(commands, true);
}

static bool
is_in_range(const struct option *o, const struct mu_flags *flags, struct mu_buf *errors)
{
    const char *name = o->flag.name;
    bool is_duration = o->flag.type == MU_FLAG_DURATION;
    /* A flag without a default may have no value to check. */
    bool has_value = o->flag.default_text != NULL || mu_flags_is_set(flags, name);
    if (o->max == 0 || !has_value) {
        return true;
    }
    uint64_t ms = is_duration ? mu_flags_duration_ms(flags, name) : 0;
    int64_t value = !is_duration     ? mu_flags_int(flags, name)
                    : ms > INT64_MAX ? INT64_MAX
                                     : (int64_t)ms;
    if (value >= o->min && value <= o->max) {
        return true;
    }
    (void)mu_buf_printf(errors, "--%s: %lld%s is not between %lld and %lld%s\n", name,
                        (long long)value, is_duration ? " ms" : "", (long long)o->min,
                        (long long)o->max, is_duration ? " ms" : "");
    return false;
}

bool options_check_ranges(uint32_t command,
                          const struct mu_flags *flags,
                          struct mu_buf *errors)
{
    bool is_good = true;
    for (size_t i = 0; i < MU_COUNT_OF(option_table); i++) {
        if ((option_table[i].commands & command) != 0) {
            is_good = is_in_range(&option_table[i], flags, errors) && is_good;
        }
    }
    return is_good;
}

const struct flags_alias *options_aliases(void)
{
    return alias_table;
}
