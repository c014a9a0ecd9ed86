/* Signing in beside --credentials, since 0.10. Loop thread.
 *
 * One plugin of a master may offer the interface "authenticator", as the extension
 * `people` does. The core gives it each token of 64 or more bytes that begins with
 * MU_TOKEN_PREFIX, and lets it alone decide what the principals "user:..." and
 * "token:..." may do. The core offers "gate" to that plugin.
 *
 * A plugin for LDAP or OpenID Connect needs only the interface "people". It checks the
 * person on routes of its own, and then asks for a session. */
#ifndef MU_AUTHENTICATOR_H
#define MU_AUTHENTICATOR_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_AUTHENTICATOR_INTERFACE "authenticator"
#define MU_GATE_INTERFACE "gate"
#define MU_PEOPLE_INTERFACE "people"

#define MU_TOKEN_PREFIX "mu_"
#define MU_PRINCIPAL_USER "user:"
#define MU_PRINCIPAL_TOKEN "token:"
#define MU_SESSION_COOKIE "muster_session"
#define MU_SESSION_SECONDS (12 * 3600)

/* Questions for may() of struct mu_host that --acls has no rules for. Only an
 * authenticator refuses them, and no route may name them. */
/* No object; whatever gives a task or a person the power over a host. */
#define MU_ACTION_REACH_HOSTS ((enum mu_action)1000)
/* The app's id; the values of its variables, and the contents of its files. */
#define MU_ACTION_VIEW_VARIABLES ((enum mu_action)1001)

/* status is 0, MU_E_INVALID (wrong name or password), MU_E_LIMIT (too many at once), or
 * another error. text is the token of the session, or else a phrase with the reason. */
typedef void (*mu_session_cb)(void *arg, int status, const char *text);

struct mu_identity {
    const char *principal; /* valid until the caller returns to the loop */
    uint64_t ticket;       /* stands for the token and its present rights */
};

struct mu_authenticator_calls {
    uint32_t struct_size;
    /* Answer from memory. Errors: MU_E_INVALID (refused), -EAGAIN (call `learn`). */
    int (*identify)(void *instance,
                    const char *token,
                    struct mu_identity *out,
                    struct mu_error *err);
    /* Find out about the token, for example from the leader. Call cb once, at the latest
     * in `stop`. If `identify` still gives -EAGAIN in cb, the client gets 503. */
    void (*learn)(void *instance, const char *token, mu_cb cb, void *arg);
    /* As may() of struct mu_host. With is_any, one allowed object is enough. */
    bool (*may)(void *instance,
                const char *principal,
                enum mu_action action,
                const char *object,
                bool is_any);
    /* Return whether a request that was admitted with this ticket may go on. */
    bool (*is_valid)(void *instance, uint64_t ticket);
    /* The form of the web page. The core slows guesses down. Both call cb once, perhaps
     * inside the call. */
    void (*sign_in)(void *instance,
                    const char *name,
                    const char *password,
                    mu_session_cb cb,
                    void *arg);
    void (*sign_out)(void *instance, const char *token, mu_session_cb cb, void *arg);
};

/* Only a process at which everybody must sign in offers this, and asks an authenticator.
 */
struct mu_gate_calls {
    uint32_t struct_size;
    /* End each open request, stream and terminal for which `is_valid` is false. */
    void (*recheck)(void *instance);
    /* Return whether --credentials or --http_credentials has this name. */
    bool (*has_name)(void *instance, const char *name);
};

struct mu_people_calls {
    uint32_t struct_size;
    /* Start a session for a user of `muster user add`, on the leader. cb runs once,
     * perhaps inside the call. Its token works as the cookie MU_SESSION_COOKIE. */
    void (*start_session)(void *instance, const char *name, mu_session_cb cb, void *arg);
};

MU_EXTERN_C_END
#endif
