/* The gateway's certificates. Each is copied with its key into HAProxy's directory, under
 * a name made from its content. HAProxy is the judge of what it can use: a version that
 * it refuses is replaced by the last one that it took, or left out. The calls block. */
#ifndef HAP_CERTIFICATES_H
#define HAP_CERTIFICATES_H

#include <muster/buf.h>

#include "base/map.h"

/* Zero it, and set `source` (NULL: none) and `dir`. */
struct hap_certificates {
    const char *source;
    int dir;           /* HAProxy's */
    struct mu_map all; /* by the name in `source` */
    int error;         /* of reading `source` */
    bool lacks_openssl;
    struct mu_map names; /* those of the valid certificates */
    char *others;        /* see hap_certificates_set_others() */
    int64_t now_s;       /* of the last scan */
    /* Of the certificates that no other replaces: how many end soon or are not valid, and
     * when the first one ends (0: there is none). */
    size_t alarm_count;
    int64_t first_end_s;
};

/* Read what has changed, in the files or by the time. Returns true if anything has. */
bool hap_certificates_scan(struct hap_certificates *c, int64_t now_s);
/* Whether a valid certificate has the name, or its wildcard. */
bool hap_certificates_cover(const struct hap_certificates *c, const char *name);
/* Invalid certificates give up these names, each with a blank behind it. Returns true if
 * that is news. */
bool hap_certificates_set_others(struct hap_certificates *c, const char *names);
/* Append HAProxy's list of the copies to use. The first is the default. */
void hap_certificates_list(const struct hap_certificates *c, struct mu_buf *out);
/* Take an alert of HAProxy. Returns true if it refuses one more copy. */
bool hap_certificates_blame(struct hap_certificates *c, const char *alert);
/* A worker runs with the present list. This deletes all other copies. */
void hap_certificates_confirm(struct hap_certificates *c);
/* Append a sentence and a blank for each problem. */
void hap_certificates_problems(const struct hap_certificates *c, struct mu_buf *out);
void hap_certificates_release(struct hap_certificates *c);

#endif
