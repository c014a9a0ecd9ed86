/* An api plugin that is locked to the build (<muster/locked/plugin.h>).
 *
 * Such a plugin can do all that <muster/kind/api.h> offers. It can also carry the
 * messages of frameworks (master.h) and of executors (agent.h), and answer operate() for
 * other plugins. For that, its `ops` is a struct mu_locked_api_ops. Loop thread only. */
#ifndef MU_LOCKED_API_H
#define MU_LOCKED_API_H

#include <muster/kind/api.h>

struct access_gate;
struct mu_executor_transport;
struct mu_framework_transport;
struct mu_scheduler_dialect;

/* For protocols whose clients cannot sign in with HTTP. */
struct mu_sign_in {
    /* NULL: the process has no credentials, rules or rate limits. Then only
     * has_passwords() may be called. */
    struct access_gate *gate;
    bool checks_local_users; /* instead of passwords */
    bool (*has_passwords)(const struct access_gate *g);
    /* Sign in with CRAM-MD5. answer is the name, a blank, and the proof for this
     * challenge. *out_principal lives as long as the gate. Errors: MU_E_INVALID (wrong
     * name or password) and MU_E_LIMIT (too many attempts). */
    int (*check_answer)(struct access_gate *g,
                        const char *peer,
                        const char *challenge,
                        const char *answer,
                        const char **out_principal,
                        struct mu_error *err);
    /* True if the password of a sign-in is gone. principal is the pointer that
     * check_answer() has given, or NULL. */
    bool (*is_revoked)(const struct access_gate *g, const char *principal);
    /* Count a request for --rate_limits and return 0, or return how many milliseconds the
     * request has to wait. principal may be NULL. */
    uint64_t (*take_rate)(struct access_gate *g, const char *principal, const char *peer);
};

/* attach() of a locked plugin gets the member `core` of this struct. */
struct mu_locked_core {
    struct mu_core core;
    /* The core's own host. Its log lines carry no plugin's name. */
    const struct mu_host *host;
    const struct mu_flags *flags; /* the core's flags of this command */
    struct mu_sign_in sign_in;
    /* Set the process's log level (enum mu_log_level), or only read it if level is 0.
     * Returns the previous level. */
    int (*log_level)(const struct mu_locked_core *c, int level);
    /* Return `calls` of the framework plugin with this name (framework.h), and set
     * *out_instance. Returns NULL if this process lacks the plugin. Use the calls only
     * between start and the end of stop. */
    const void *(*framework)(const struct mu_locked_core *c,
                             const char *name,
                             void **out_instance);

    /* Keep the connection of x open while it is idle, for a client that takes a closed
     * connection for a dead server. Call this before the answer. keeper identifies the
     * client, and is not 0. Each keeper has one kept connection at most. */
    void (*keep)(struct mu_http_exchange *x, uint64_t keeper);
    /* Call `lost` when the kept connection of x has ended, and all its requests have
     * reached their handlers. */
    void (*watch_kept)(struct mu_http_exchange *x,
                       void (*lost)(void *arg, uint64_t keeper),
                       void *arg);
    /* True if the keeper has an open connection other than that of x. */
    bool (*keeps_another)(struct mu_http_exchange *x, uint64_t keeper);
    /* The secret key that the server has removed from the request's path, or "". */
    const char *(*path_key)(struct mu_http_exchange *x);
    /* The value for `task_user` of a SUBSCRIBE that came with x, or NULL. The caller
     * frees it. */
    char *(*task_user)(struct mu_http_exchange *x);

    /* Serve a request with "Connection: close" inside this process, on the listener
     * "master", with the permissions of `principal`. `sink` gets the response, and later
     * NULL. */
    void (*subrequest)(const struct mu_locked_core *c,
                       const char *principal,
                       const char *peer,
                       struct mu_slice request,
                       void (*sink)(void *arg, const char *data, size_t len),
                       void *arg);

    /* Open a port for a scheduler's own API, during start. The port has the address, the
     * TLS and the sign-in of Marathon's port. `listener` is a new name for routes, and
     * `flag` is named in the error. */
    int (*listen)(const struct mu_locked_core *c,
                  const char *listener,
                  const char *flag,
                  uint16_t port,
                  struct mu_error *err);
    /* The name of the plugin that has got this host, such as "api_muster". */
    const char *(*plugin_of)(const struct mu_host *host);
};

static inline const struct mu_locked_core *mu_locked_core_of(const struct mu_core *core)
{
    return (const struct mu_locked_core *)core;
}

/* api.struct_size is the size of this whole struct. All other members may be NULL. */
struct mu_locked_api_ops {
    struct mu_api_ops api;
    /* Used if this process runs a master. */
    const struct mu_framework_transport *frameworks;
    /* Called once after attach(), if this process runs an agent. */
    const struct mu_executor_transport *(*executors)(void *instance);
    /* `muster scheduler` speaks to its master in the first dialect that it finds. */
    const struct mu_scheduler_dialect *dialect;
    /* The first plugin that has this member answers operate() of struct mu_core. The core
     * has checked that this process has the role. */
    void (*operate)(void *instance,
                    uint32_t role,
                    const char *principal,
                    const char *json,
                    size_t len,
                    mu_operator_cb cb,
                    void *arg);
    /* The process stops, and no api plugin has been stopped yet. Answer all calls of
     * operate() now. This is called even if the start has failed. */
    void (*end_calls)(void *instance);
};

#endif
