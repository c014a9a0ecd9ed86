/* See http_names.h. */
#include "http/http_names.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { NAME_MAX_LEN = 253 }; /* RFC 1035, section 2.3.4, without the final dot */

/* Nobody can register names below these domains in the public DNS. See RFC 2606, 6761,
 * 6762 and 8375, and ICANN's decisions about .internal, .corp and .home. */
static const char *const private_domains[] = {
    "localhost", "local", "internal", "home.arpa", "test",
    "corp",      "home",  "lan",      "intranet",
};

static bool is_address(const char *name)
{
    struct in6_addr address;
    return inet_pton(AF_INET, name, &address) == 1 ||
           inet_pton(AF_INET6, name, &address) == 1;
}

static bool is_below(const char *name, const char *domain)
{
    size_t n = strlen(name);
    size_t d = strlen(domain);
    return n > d && name[n - d - 1] == '.' && strcasecmp(name + n - d, domain) == 0;
}

/* Return the registered domain of the name, or NULL. libpsl has the list of domains below
 * which the public can register names (co.uk, dyndns.org). libcurl depends on libpsl, so
 * the library is always installed. It is loaded on first use, because most processes
 * never need it. */
static const char *registered_domain(const char *name)
{
    static const void *(*builtin)(void);
    static const char *(*registrable)(const void *psl, const char *domain);
    static bool is_tried;
    if (!is_tried) {
        is_tried = true;
        void *library = dlopen("libpsl.so.5", RTLD_NOW | RTLD_LOCAL);
        void *f = library != NULL ? dlsym(library, "psl_builtin") : NULL;
        void *g = library != NULL ? dlsym(library, "psl_registrable_domain") : NULL;
        if (f != NULL && g != NULL) {
            /* ISO C has no conversion between these two kinds of pointers. */
            memcpy(&builtin, &f, sizeof(builtin));
            memcpy(&registrable, &g, sizeof(registrable));
        }
    }
    return builtin != NULL ? registrable(builtin(), name) : NULL;
}

static void to_lower(char *text)
{
    for (; *text != '\0'; text++) {
        *text = (char)(*text >= 'A' && *text <= 'Z' ? *text + ('a' - 'A') : *text);
    }
}

static bool is_registered_with(const char *name, const char *hostname)
{
    char a[NAME_MAX_LEN + 1], b[NAME_MAX_LEN + 1];
    /* libpsl is case-sensitive, so pass copies in lower case. */
    (void)snprintf(a, sizeof(a), "%s", name);
    if (snprintf(b, sizeof(b), "%s", hostname) >= (int)sizeof(b)) {
        return false;
    }
    to_lower(a);
    to_lower(b);
    const char *x = registered_domain(a);
    const char *y = registered_domain(b);
    return x != NULL && y != NULL && strcmp(x, y) == 0;
}

bool http_name_is_ours(const char *authority, size_t len, const char *hostname)
{
    char name[NAME_MAX_LEN + 1];
    const char *end = authority + len;
    if (len > 0 && authority[0] == '[') { /* [::1]:8080 */
        authority++;
        const char *bracket = memchr(authority, ']', (size_t)(end - authority));
        end = bracket != NULL ? bracket : end;
    } else {
        const char *colon = memchr(authority, ':', len);
        end = colon != NULL ? colon : end;
    }
    if (end > authority && end[-1] == '.') { /* a full name may end with a dot */
        end--;
    }
    size_t n = (size_t)(end - authority);
    if (n == 0 || n > NAME_MAX_LEN) {
        return false;
    }
    memcpy(name, authority, n);
    name[n] = '\0';
    if (is_address(name) || strchr(name, '.') == NULL) {
        return true;
    }
    for (size_t i = 0; i < sizeof(private_domains) / sizeof(private_domains[0]); i++) {
        if (is_below(name, private_domains[i])) {
            return true;
        }
    }
    return hostname != NULL &&
           (strcasecmp(name, hostname) == 0 || is_registered_with(name, hostname));
}
