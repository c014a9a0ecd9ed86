/* One mail transaction (RFC 5321), with the server's verdict on each recipient. */
#ifndef ALERTS_SMTP_H
#define ALERTS_SMTP_H

#include "transfer.h"

struct smtp_recipient {
    const char *address;
    long status;  /* of the server's refusal of this address; 0: none */
    char *reason; /* the caller frees it */
};

struct smtp_mail {
    const json_t *receiver, *message;
    int64_t wall_ms;
    long limit_ms; /* for each connection; 0: none */
    struct smtp_recipient *to;
    size_t count;
};

/* t is zeroed, or open from the last mail. The caller closes it. */
void smtp_send(struct transfer *t, const struct smtp_mail *m, struct outcome *out);

#endif
