/* When a certificate is valid and for which names, and which of several certificates
 * serves a name. HAProxy reads no dates: it takes the first that has the name, prefers an
 * exact name to a wildcard, and an elliptic key to RSA. No I/O. Loop thread only. */
#ifndef HAP_VALIDITY_H
#define HAP_VALIDITY_H

#include <muster/buf.h>

enum { HAP_SWITCH_S = 2 }; /* the next certificate is in use before this one ends */
enum hap_age { HAP_FRESH = 0, HAP_ENDING, HAP_ENDED, HAP_EARLY };

/* A zeroed struct is a certificate of which nothing is known. It counts as fresh. */
struct hap_validity {
    int64_t from_s, until_s; /* since 1970 */
    char *names;             /* in lower case, each with a blank behind it */

    /* Set by hap_validity_compare(). */
    uint32_t age;
    bool is_replaced; /* for each of its names, a valid one lasts longer */
    char *filter;     /* for HAProxy's list, with blanks before the words; may be NULL */
};

/* Read the first certificate of a PEM text. Bad text gives a zeroed struct. Returns false
 * if OpenSSL is missing. */
bool hap_validity_read(const char *pem, size_t len, struct hap_validity *out);
void hap_validity_release(struct hap_validity *v);

enum hap_age hap_validity_age(const struct hap_validity *v, int64_t now_s);
static inline bool hap_is_valid(const struct hap_validity *v)
{
    return v->age == HAP_FRESH || v->age == HAP_ENDING;
}
/* An invalid certificate keeps only the names that no valid one has. */
void hap_validity_compare(struct hap_validity *const *all, size_t count, int64_t now_s);

#endif
