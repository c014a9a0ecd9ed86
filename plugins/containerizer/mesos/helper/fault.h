/* Describes a failure in the helper, muster-container: an errno value and the action that
 * failed. The plugin combines both into one message ("action: description of errno"), so
 * the helper needs no table of error messages. */
#ifndef NAT_HELPER_FAULT_H
#define NAT_HELPER_FAULT_H

struct nat_fault {
    /* An errno value above 0. If it is 0, `what` alone says what went wrong. */
    int err;
    char what[248];
};

/* Fill *fault and return -err (or -1 when err is 0). */
int nat_fault_set(struct nat_fault *fault, int err, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#endif
