/* See dns.h. */
#include "dns.h"

#include "base/parse.h"
#include "kit/alloc.h"

enum { ADDRESSES_MAX = 16 };

/* The CA does not know /etc/hosts, where a host's own name is often 127.0.1.1. */
ldns_resolver *crt_resolver_open(const char *flag)
{
    ldns_resolver *r = NULL;
    if (flag[0] == '\0') {
        return ldns_resolver_new_frm_file(&r, NULL) == LDNS_STATUS_OK ? r : NULL;
    }
    bool is_v6 = flag[0] == '[';
    const char *colon = strrchr(flag, ':');
    mu_auto_free char *ip =
        mu_xstrndup(flag + is_v6, strcspn(flag + is_v6, is_v6 ? "]" : ":"));
    ldns_rdf *server =
        ldns_rdf_new_frm_str(is_v6 ? LDNS_RDF_TYPE_AAAA : LDNS_RDF_TYPE_A, ip);
    uint64_t port = 53;
    if (server != NULL && (colon == NULL || mu_parse_u64(colon + 1, &port, NULL) == 0) &&
        port <= UINT16_MAX) {
        r = ldns_resolver_new();
        ldns_resolver_set_port(r, (uint16_t)port);
        (void)ldns_resolver_push_nameserver(r, server); /* or no query gets an answer */
    }
    ldns_rdf_deep_free(server);
    return r;
}

bool crt_look_up(ldns_resolver *r, const char *name, ldns_rr_type type, json_t *out)
{
    ldns_rdf *owner = ldns_dname_new_frm_str(name);
    ldns_pkt *p = NULL;
    bool is_answered = ldns_resolver_send(&p, r, owner, type, LDNS_RR_CLASS_IN,
                                          LDNS_RD) == LDNS_STATUS_OK &&
                       p != NULL &&
                       (ldns_pkt_get_rcode(p) == LDNS_RCODE_NOERROR ||
                        ldns_pkt_get_rcode(p) == LDNS_RCODE_NXDOMAIN);
    for (size_t i = 0; is_answered && i < ldns_pkt_ancount(p) && i < ADDRESSES_MAX; i++) {
        const ldns_rr *rr = ldns_rr_list_rr(ldns_pkt_answer(p), i);
        if (ldns_rr_get_type(rr) == type && ldns_rr_rd_count(rr) == 1) {
            mu_auto_free char *ip = ldns_rdf2str(ldns_rr_rdf(rr, 0));
            (void)json_array_append_new(
                out, json_sprintf(type == LDNS_RR_TYPE_A ? "%s" : "[%s]", ip));
        }
    }
    ldns_pkt_free(p);
    ldns_rdf_deep_free(owner);
    return is_answered;
}

/* The target of the CNAME of LABEL.NAME as a text to free, or NULL. */
static char *
alias_of(ldns_resolver *r, const char *label, const char *name, int64_t *out_ttl)
{
    mu_auto_free char *text = mu_xasprintf("%s.%s", label, name);
    ldns_rdf *owner = ldns_dname_new_frm_str(text);
    ldns_pkt *p = NULL;
    char *target = NULL;
    if (owner != NULL &&
        ldns_resolver_send(&p, r, owner, LDNS_RR_TYPE_CNAME, LDNS_RR_CLASS_IN, LDNS_RD) ==
            LDNS_STATUS_OK &&
        p != NULL && ldns_pkt_ancount(p) > 0) {
        const ldns_rr *rr = ldns_rr_list_rr(ldns_pkt_answer(p), 0);
        if (ldns_rr_get_type(rr) == LDNS_RR_TYPE_CNAME && ldns_rr_rd_count(rr) == 1) {
            target = ldns_rdf2str(ldns_rr_rdf(rr, 0));
            *out_ttl = ldns_rr_ttl(rr);
        }
    }
    ldns_pkt_free(p);
    ldns_rdf_deep_free(owner);
    return target;
}

/* RFC 4592: a wildcard answers for each name that does not exist, and an answer does not
 * show that. So compare with a name that nobody has. */
int64_t crt_wildcard_alias_ttl(const char *flag, const char *name)
{
    ldns_resolver *r = crt_resolver_open(flag);
    if (r == NULL) {
        return -1;
    }
    name += name[0] == '*' ? 2 : 0;
    int64_t ttl = 0, cached_ttl = 0;
    mu_auto_free char *label = mu_xasprintf("_muster-%u", ldns_get_random());
    mu_auto_free char *of_any = alias_of(r, label, name, &ttl);
    mu_auto_free char *of_challenge =
        of_any != NULL ? alias_of(r, "_acme-challenge", name, &cached_ttl) : NULL;
    ldns_resolver_deep_free(r);
    return of_challenge != NULL && strcasecmp(of_any, of_challenge) == 0 ? ttl : -1;
}
