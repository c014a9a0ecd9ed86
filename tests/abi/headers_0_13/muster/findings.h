/* The interface "findings", since 0.10: the problems of `muster status`, one by one, for
 * programs. The api plugin `muster` offers it on masters. Loop thread. */
#ifndef MU_FINDINGS_H
#define MU_FINDINGS_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_FINDINGS_INTERFACE "findings"

/* Since 0.11. A key with this prefix says that an app is down, or fails all requests.
 * Its alert comes first, waits only seconds, and is hidden by no cause. */
#define MU_KEY_OUTAGE "outage/"
/* Since 0.11, as the cause of an outage: it may be part of planned work, such as a
 * reboot. So its alert waits as long as that of any other problem. */
#define MU_CAUSE_EXPECTED "expected"
/* Since 0.13. A key with this prefix says that the next ordinary failure destroys data.
 * The problem is critical, although nothing is down. */
#define MU_KEY_DATA_LOSS "data-loss/"

struct mu_finding { /* valid during the callback */
    /* The same as long as the problem lasts, also on the next leader and while the text
     * changes: "app/shop/web", "host/node2". */
    const char *key;
    const char *text;    /* as in problems.h; it names its subject */
    const char *command; /* shows more */
    const char *app_id;  /* NULL: it is about no single app */
    const char *cause;   /* the key of a finding that explains this one; NULL: none */
    int64_t since_ms;    /* wall clock; 0: not known */
};
typedef void (*mu_finding_cb)(void *arg, const struct mu_finding *finding);

struct mu_finding_calls {
    uint32_t struct_size;
    /* Call cb for each finding, over several turns of the loop, without a check of
     * rights. `done` then runs once, later, and before extensions stop. If its status is
     * negative, the list was not complete. If this returns an error, nothing is called.
     */
    int (*survey)(void *instance,
                  mu_finding_cb cb,
                  void (*done)(void *arg, int status),
                  void *arg);
};

MU_EXTERN_C_END
#endif
