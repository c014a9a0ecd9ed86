/* The roles of this process. roles.c owns this struct, and the files *_role.c fill it.
 * Loop thread. */
#ifndef MU_PROCESS_ROLE_SET_H
#define MU_PROCESS_ROLE_SET_H

#include "domain/message.h"
#include "domain/uuid.h"
#include "process/core_calls.h"
#include "process/roles.h"

enum stopping {
    STOP_API,
    STOP_EXTENSIONS,
    STOP_AGENT,
    STOP_FRAMEWORKS,
    STOP_MASTER,
    STOP_DONE
};

struct roles {
    struct runtime *runtime;
    const struct mu_host *host;
    uint32_t roles;
    struct core_calls calls;
    struct mu_uuid master_id;
    struct mu_member self;
    struct mu_agent_info agent_info;
    struct role_drivers drivers;
    /* Watches the election for an agent. NULL if the agent has a fixed master or a master
     * in this process, or if there is no agent. */
    struct leader_detector *detector;
    struct token_maker *executor_tokens;
    uint64_t began_ms;
    struct mu_timer *abdicate;
    bool master_started, agent_started, is_stopping;
    enum stopping stopping;
    size_t stopped_stores; /* of drivers.stores */
    mu_cb frameworks_stopped_cb;
    mu_cb stopped_cb;
    void *stopped_arg;
};

/* The callback `failed` of the drivers. arg is the struct roles. */
static inline void roles_fail(void *arg, const char *text)
{
    struct roles *r = arg;
    r->runtime->request_stop(r->runtime, 1, text);
}

/* NULL if the flag is not given, or empty. */
static inline const char *roles_text_flag(const struct mu_flags *f, const char *name)
{
    const char *s = mu_flags_string(f, name);
    return s != NULL && s[0] != '\0' ? s : NULL;
}

#endif
