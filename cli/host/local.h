/* This host, as `muster init`, the tokens and the joins see it: its folders, the flags of
 * its services, and the checks that come before any change. A check prints what is
 * missing and goes on, so that the user learns everything at once. */
#ifndef MU_CLI_LOCAL_H
#define MU_CLI_LOCAL_H

#include <jansson.h>

#include <muster/error.h>

struct cli_session;
struct mu_strings;

enum cli_role { CLI_MASTER, CLI_AGENT };

struct cli_local {
    struct cli_session *s;
    char *config;     /* the value of --dir */
    char *secure;     /* the folder of join/secure_dir.h */
    json_t *flags[2]; /* by role; NULL until they are read */
    bool has_lacks;
    bool gets_one_port; /* this command gives the master join/one_port.h */
};

void cli_local_init(struct cli_local *h, struct cli_session *s);
void cli_local_release(struct cli_local *h);
/* Declare a variable that is released at the end of its block. */
#define CLI_LOCAL(name, session)                                                         \
    __attribute__((cleanup(cli_local_release))) struct cli_local name;                   \
    cli_local_init(&(name), session)

/* Does the folder `secure` have this file? */
bool cli_local_has(const struct cli_local *h, const char *name);
const char *cli_local_unit(enum cli_role role);
/* Does the unit have a process? That is also true while it starts or stops. */
bool cli_local_runs(const char *unit);
/* Read the flags of the role's service. cli_local_check_services() does that too. It
 * frees the values that were read before. */
void cli_local_read_flags(struct cli_local *h, enum cli_role role);
/* The value that the role's service gets for a flag, or `otherwise`. */
const char *cli_local_flag(const struct cli_local *h,
                           enum cli_role role,
                           const char *name,
                           const char *otherwise);
bool cli_local_has_package(void);
/* Runs the program with one harmless argument. */
bool cli_local_has_program(const char *program, const char *word);
/* Has the master's service run on this host? */
bool cli_local_had_master(const struct cli_local *h);
uint32_t cli_local_port(const struct cli_local *h, enum cli_role role);
/* The address in the role's flag `ip`, or `otherwise` if it listens on all addresses. */
const char *
cli_local_ip(const struct cli_local *h, enum cli_role role, const char *otherwise);
/* Append the names by which other hosts may reach this host: its short and full name,
 * localhost, the addresses of all interfaces, and the names in its flags. IPv6 link-local
 * addresses are left out. The first name is the one to show to others. */
void cli_local_names(const struct cli_local *h, struct mu_strings *out);
/* "HOST:PORT", with brackets around an IPv6 address. The caller frees it. */
char *cli_local_endpoint(const char *host, uint32_t port);

/* Print one thing that is missing. */
void cli_local_lack(struct cli_local *h, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Check root, systemd, the package and the ports of the agent. For a master, also check
 * its ports, and that it has no ZooKeeper of its own. */
void cli_local_check_services(struct cli_local *h, enum cli_role role);
/* Check that a running agent does not work for another cluster without passwords. */
void cli_local_check_agent(struct cli_local *h);
/* Check that ZooKeeper can run at this address, and the master on that ZooKeeper. */
void cli_local_check_zookeeper(struct cli_local *h, const char *address);
/* End the checks. Returns the exit status. */
int cli_local_verdict(const struct cli_local *h);

/* Print the error of a step with files. Returns the exit status. */
int cli_local_report(struct cli_session *s, int status, const struct mu_error *err);
/* Warn if another program has a port of the gateway. The agent works without them. */
void cli_local_describe_gateway(struct cli_local *h);
/* Say which port the private network needs, and what this host lacks for it. Nothing of
 * that stops a join, because the other networks work without it. */
void cli_local_describe_network(const struct cli_local *h, bool is_first_host);
/* Print the commands that start the services. */
void cli_local_say_how_to_start(const struct cli_local *h,
                                bool has_master,
                                bool has_agent);

#endif
