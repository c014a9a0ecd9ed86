/* The interface "identities" of plugins/extension/identities: each host of a secure
 * cluster has a credential of its own. See plugins/extension/identities/README.md.
 *
 * A host signs in with the name PLUG_SHARED_NAME, and its secret says which host it is.
 * All calls answer from memory, and accept any principal, also NULL. Loop thread only. */
#ifndef PLUG_RIGHTS_IDENTITIES_H
#define PLUG_RIGHTS_IDENTITIES_H

#include <string.h>

#include <muster/host.h>

#define PLUG_IDENTITIES_INTERFACE "identities"
#define PLUG_SHARED_NAME "muster-agent"
#define PLUG_MASTERS_NAME "muster-master"
#define PLUG_PRINCIPAL_HOST "host:" /* and the id of the credential */
/* The id of a host that may be no gateway begins so. An id is signed and never changes,
 * so no loss of records lifts the limit. */
#define PLUG_ID_NO_GATEWAY "0000"

struct mu_task_info;

enum plug_presence {
    PLUG_AGENT_UNKNOWN,
    PLUG_AGENT_AWAY,
    PLUG_AGENT_CONNECTED,
    PLUG_AGENT_GONE,
};

/* What the leader knows of an agent. It is valid until the master's next step. */
struct plug_standing {
    enum plug_presence presence;
    const char *hostname; /* "" if the agent is unknown */
    uint32_t port;
};

struct plug_agent_finder {
    struct plug_standing (*find)(const void *master, const char *agent_id);
    const void *master;
};

/* What an agent asks for when it registers. */
struct plug_agent_claim {
    /* With is_new, the agent that has its address, and that it would replace, or "". */
    const char *agent_id;
    const char *hostname;
    uint32_t port;
    bool is_new;
};

struct plug_identity_calls {
    uint32_t struct_size;
    /* Return the principal of a host's secret, even of a revoked one, or else NULL. */
    const char *(*identify)(void *instance, const char *secret);
    /* Return why this principal may not sign in any more, as constant text, or NULL. */
    const char *(*revocation)(void *instance, const char *principal);

    /* The master calls this once, before the plugin starts. */
    void (*attach)(void *instance, struct plug_agent_finder finder);
    /* May the principal register so? Errors: -EACCES, MU_E_UNAVAILABLE (not yet). */
    int (*admit)(void *instance,
                 const char *principal,
                 const struct plug_agent_claim *claim,
                 struct mu_error *err);
    /* The agent has registered, or its open link has changed to this principal. */
    void (*seat)(void *instance,
                 const char *principal,
                 const char *agent_id,
                 bool has_registered);
    /* On the leader: may a request of this principal name that agent as its sender? */
    bool (*speaks_for)(void *instance, const char *principal, const char *agent_id);
    /* On the leader: does a revocation keep this agent away? The registry may list it. */
    bool (*is_locked_out)(void *instance, const char *agent_id);

    /* On the leader: the agent is told to use this image. `image` may be NULL. */
    void (*grant_image)(void *instance, const char *agent_id, const char *image);
    /* The same for the image and the blobs of a task. */
    void (*grant_task)(void *instance,
                       const char *agent_id,
                       const struct mu_task_info *task);
    /* On the leader: call cb for each pushed image that this host may read. */
    void (*each_image)(void *instance,
                       const char *principal,
                       void (*cb)(void *arg, const char *image),
                       void *arg);

    /* Return the secret for a host that joins. One token always gives the same secret.
     * The caller frees it. NULL: the host gets the shared credential. */
    char *(*issue)(void *instance,
                   const char *token_id,
                   const char *name,
                   bool is_no_gateway);
    /* Would a new join help the host that has this secret and this name? */
    bool (*needs_another)(void *instance,
                          const char *secret,
                          const char *hostname,
                          bool is_no_gateway);
    /* Would issue() return a secret? */
    bool (*can_issue)(void *instance);
};

struct plug_identities {
    const struct plug_identity_calls *calls; /* NULL: this process has --no-identities */
    void *instance;
};

static inline struct plug_identities plug_identities_find(const struct mu_host *host)
{
    struct plug_identities found = {0};
    if (host->find_interface != NULL) {
        found.calls =
            host->find_interface(host, PLUG_IDENTITIES_INTERFACE, &found.instance);
    }
    return found;
}

static inline bool plug_is_host(const char *principal)
{
    return principal != NULL &&
           strncmp(principal, PLUG_PRINCIPAL_HOST, strlen(PLUG_PRINCIPAL_HOST)) == 0;
}

static inline bool plug_is_no_gateway(const char *principal)
{
    static const char prefix[] = PLUG_PRINCIPAL_HOST PLUG_ID_NO_GATEWAY;
    return principal != NULL && strncmp(principal, prefix, strlen(prefix)) == 0;
}

static inline bool
plug_speaks_for(struct plug_identities ids, const char *principal, const char *agent_id)
{
    return ids.calls == NULL || ids.calls->speaks_for(ids.instance, principal, agent_id);
}

#endif
