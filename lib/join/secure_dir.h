/* The folder with the keys, certificates and credentials that make a host a member of a
 * secure cluster. `muster init` creates the folder on the first host. `muster agent join`
 * and `muster master join` create it on the other hosts.
 *
 *   host.pem, host.key   the certificate and the private key of this host
 *   ca.pem               the certificate of the cluster's authority
 *   member.json          the credential with which this host signs in to other hosts
 *   joining              exists while a join is not complete (cli/host/join.c)
 *
 * Masters also have:
 *
 *   credentials.json     the principals that may sign in, with their secrets
 *   acls.json            what each principal may do (agents have their own version)
 *   ca.key               the private key of the authority
 *   agent.json           the credential that agents share if they have none of their own
 *   host.json            the credential of this host's agent
 *   hosts.jsonl          the list of the hosts' credentials (extension identities)
 *   one-port             see one_port.h
 *   secrets.key          the key of the stored secrets, see secrets_key.h
 *   tokens/              invitations, see join_tokens.h
 *
 * Only the owner can read the files with secrets. The calls block. */
#ifndef MU_JOIN_SECURE_DIR_H
#define MU_JOIN_SECURE_DIR_H

#include <muster/error.h>

struct json_t;

#define SECURE_DIR_JOINING "joining"
#define SECURE_DIR_MEMBER "member.json"
#define SECURE_DIR_HOST "host.json"
#define SECURE_DIR_HOSTS "hosts.jsonl"
#define SECURE_DIR_NO_HOSTS "{\"new\":true}" /* that file in a new cluster */
#define SECURE_DIR_OWN_PREFIX "mh_"          /* of a secret that belongs to one host */

/* Check that dir may be set up. Returns -EEXIST if it belongs to a secure cluster
 * already. */
MU_NODISCARD int secure_dir_check(const char *dir, struct mu_error *err);
/* Create the folder of the first master. names are the names and addresses of this host.
 * The caller frees *out_password, which belongs to the principal "admin". */
MU_NODISCARD int secure_dir_create(const char *dir,
                                   const char *const *names,
                                   size_t name_count,
                                   char **out_password,
                                   struct mu_error *err);
/* Read one file. The caller frees *out. */
MU_NODISCARD int
secure_dir_read(const char *dir, const char *name, char **out, struct mu_error *err);
/* Read the name and the password of member.json. The caller frees both. */
MU_NODISCARD int secure_dir_member(const char *dir,
                                   char **out_name,
                                   char **out_secret,
                                   struct mu_error *err);
bool secure_dir_is_own(const char *secret);
/* Return the text of a file with this secret for an agent. The caller frees it. */
char *secure_dir_format_agent(const char *secret);
/* On a master: read the secret that agents share. The caller frees it. */
MU_NODISCARD int
secure_dir_shared_secret(const char *dir, char **out, struct mu_error *err);
/* Read the secret with which this host's agent signs in. The caller frees it.
 * MU_E_UNSUPPORTED: an administrator has given the agent another name. */
MU_NODISCARD int
secure_dir_agent_secret(const char *dir, char **out, struct mu_error *err);
/* Replace that secret, durably and in one step. Unless the secret is the host's own, the
 * agent of a master's host goes back to member.json. */
MU_NODISCARD int
secure_dir_set_agent_secret(const char *dir, const char *secret, struct mu_error *err);
/* Sign a certificate for another host, see authority_issue(). */
MU_NODISCARD int secure_dir_sign(const char *dir,
                                 const char *public_key,
                                 const char *const *names,
                                 size_t name_count,
                                 char **out_cert,
                                 struct mu_error *err);
/* On a master: add a name to the host's own certificate. Its key stays. */
MU_NODISCARD int
secure_dir_add_name(const char *dir, const char *name, struct mu_error *err);
/* Return the files that another host gets, as an object {NAME: TEXT}. */
MU_NODISCARD int secure_dir_export(const char *dir,
                                   bool is_master,
                                   struct json_t **out_files,
                                   struct mu_error *err);
/* Create the folder of a host that joins. `files` comes from secure_dir_export(). File
 * names that this version does not know are ignored. The caller checks that the
 * folder belongs to no other cluster. */
MU_NODISCARD int secure_dir_import(const char *dir,
                                   const char *key,
                                   const char *cert,
                                   const struct json_t *files,
                                   struct mu_error *err);

/* The password of "admin" in a master's folder. Returns NULL if there is no such user, or
 * if the file cannot be read. The caller frees the password. */
char *secure_dir_find_password(const char *dir);
/* Write client.json into config_dir. The file tells the root user's `muster` commands how
 * to reach the master on this host (cli/connection/profile.h). If password is NULL, it
 * comes from the folder. */
MU_NODISCARD int secure_dir_write_profile(const char *dir,
                                          const char *config_dir,
                                          const char *password,
                                          struct mu_error *err);

/* Add the flags that refer to the folder's files to agent.conf in config_dir, and to
 * master.conf if is_master is true. The services of the installed package read these
 * files. `master` is the value for the agent's --master, or NULL. The agent gets
 * --services and --gateway, unless its file says otherwise. */
MU_NODISCARD int secure_dir_configure(const char *dir,
                                      const char *config_dir,
                                      bool is_master,
                                      const char *master,
                                      struct mu_error *err);
/* Set one flag in master.conf or agent.conf. The value must be one word. */
MU_NODISCARD int secure_dir_set_flag(const char *config_dir,
                                     bool is_master,
                                     const char *name,
                                     const char *value,
                                     struct mu_error *err);
/* Switch that --gateway off. */
MU_NODISCARD int secure_dir_end_gateway(const char *config_dir, struct mu_error *err);

#endif
