/* A probe is one attempt of a task's check, such as a health check. The agent's state
 * machine requests a probe, and the driver runs the probe and returns the outcome. The
 * state machine decides what the outcome means. */
#ifndef MU_DOMAIN_PROBE_H
#define MU_DOMAIN_PROBE_H

#include <stdlib.h>

#include <muster/task.h>

struct mu_probe {
    /* Identifies this attempt. A token is never 0 and is never reused. */
    uint64_t token;
    struct mu_container_id container_id;
    uint32_t check;    /* index in the task's list of checks */
    uint32_t protocol; /* enum mu_check_protocol */
    /* Open the socket in the network namespace of process pid. */
    bool is_inside;
    /* Connect to nothing, but list the ports of that namespace (apps/port_check.h). */
    bool is_listing;
    int64_t pid;
    char address[46]; /* to connect to; "": not known */
    uint16_t port;
    /* For HTTP and HTTPS, this is the path. For COMMAND, this is the command for /bin/sh
     * -c. The probe owns the string. */
    char *target;
    bool keep_response;
    uint64_t timeout_ms;
};

enum mu_probe_end {
    MU_PROBE_ANSWERED = 1, /* status has the answer */
    MU_PROBE_FAILED,       /* there was no answer, and `text` has the reason */
    MU_PROBE_TIMED_OUT,
    /* The agent could not run the probe. So the outcome gives no information about the
     * task. */
    MU_PROBE_NOT_MADE
};

struct mu_probe_outcome { /* strings are borrowed; NULL: none */
    uint32_t end;         /* enum mu_probe_end */
    int32_t status;       /* HTTP status, exit status, or 1 for connected */
    /* A text for people, such as "connection refused" or the last line of a command's
     * output. */
    const char *text;
    const char *content_type, *body; /* with keep_response */
};

static inline void mu_probe_release(struct mu_probe *p)
{
    free(p->target);
    *p = (struct mu_probe){0};
}

#endif
