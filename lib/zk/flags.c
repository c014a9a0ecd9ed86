/* See flags.h. */
#include "flags.h"

#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <unistd.h>

#include "kit/alloc.h"

/* The build defines these macros if libzookeeper_mt has the feature. */
#ifdef HAVE_OPENSSL_H
static const bool has_tls = true;
#else
static const bool has_tls = false;
#endif
#ifdef HAVE_CYRUS_SASL_H
static const bool has_sasl = true;
#else
static const bool has_sasl = false;
#endif

/* Return false unless the text has three parts with commas between them. The caller frees
 * the parts in any case. */
static bool split(const char *text, char *out_parts[3])
{
    bool is_valid = true;
    for (int i = 0; i < 3; i++) {
        size_t len = strcspn(text, ",");
        out_parts[i] = plug_copy(text, len);
        is_valid = is_valid && len > 0 && (text[len] == ',') == (i < 2);
        text += len + (text[len] == ',');
    }
    return is_valid;
}

/* The library reads the file for each connection, and then only logs a failure. */
static int check_file(const char *flag, const char *path, struct mu_error *err)
{
    return access(path, R_OK) == 0
               ? 0
               : mu_fail(err, MU_E_INVALID, "%s: the file %s cannot be read: %s", flag,
                         path, mu_strerror(-errno));
}

static int read_tls(struct zks_url *url, const char *text, struct mu_error *err)
{
    char *files[3];
    int rc = split(text, files) ? 0
                                : mu_fail(err, MU_E_INVALID,
                                          "--zk_tls: give CA_FILE,CERT_FILE,KEY_FILE");
    for (int i = 0; i < 3; i++) {
        rc = rc < 0 ? rc : check_file("--zk_tls", files[i], err);
        free(files[i]);
    }
    url->tls = plug_strdup(text);
    return rc;
}

static int read_sasl(struct zks_url *url, const char *text, struct mu_error *err)
{
    if (strcmp(text, "GSSAPI") == 0) {
        url->sasl_mechanism = plug_strdup(text);
        return 0;
    }
    char *parts[3];
    bool is_valid = split(text, parts) && strcmp(parts[0], "DIGEST-MD5") == 0;
    url->sasl_mechanism = parts[0];
    url->sasl_user = parts[1];
    url->sasl_password_file = parts[2];
    return is_valid ? check_file("--zk_sasl", parts[2], err)
                    : mu_fail(err, MU_E_INVALID,
                              "--zk_sasl: give GSSAPI, or DIGEST-MD5,USER,PASSWORD_FILE");
}

int zks_flags_secure(struct zks_url *url,
                     const char *tls,
                     const char *sasl,
                     struct mu_error *err)
{
    bool wants_tls = tls != NULL && tls[0] != '\0';
    bool wants_sasl = sasl != NULL && sasl[0] != '\0';
    if (wants_tls && wants_sasl) {
        return mu_fail(err, MU_E_INVALID,
                       "libzookeeper_mt cannot use TLS and SASL together. Give only one "
                       "of --zk_tls and --zk_sasl");
    }
    if ((wants_tls && !has_tls) || (wants_sasl && !has_sasl)) {
        return mu_fail(err, MU_E_INVALID,
                       "%s: Muster was built with a libzookeeper_mt that has no %s. "
                       "Build that library with %s, and then build Muster again",
                       wants_tls ? "--zk_tls" : "--zk_sasl", wants_tls ? "TLS" : "SASL",
                       wants_tls ? "OpenSSL" : "Cyrus SASL");
    }
    return wants_tls    ? read_tls(url, tls, err)
           : wants_sasl ? read_sasl(url, sasl, err)
                        : 0;
}

int zks_flags_read(const struct mu_flags *values,
                   const char *needed_by,
                   struct zks_url *out_url,
                   uint64_t *out_timeout_ms,
                   struct mu_error *err)
{
    const char *text = mu_flags_string(values, "zk");
    if (text == NULL || text[0] == '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "%s needs the flag --zk=zk://HOST:2181,HOST:2181/mesos",
                       needed_by);
    }
    /* The server has limits of its own for this time. See zks_timeout_ms(). */
    uint64_t timeout_ms = mu_flags_duration_ms(values, "zk_session_timeout");
    if (timeout_ms < 1000 || timeout_ms > 3600 * 1000) {
        return mu_fail(err, MU_E_INVALID,
                       "--zk_session_timeout: %" PRIu64
                       " ms is not between 1 second and 1 hour",
                       timeout_ms);
    }
    int rc = zks_url_parse(text, out_url, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--zk");
    }
    rc = zks_flags_secure(out_url, mu_flags_string(values, "zk_tls"),
                          mu_flags_string(values, "zk_sasl"), err);
    if (rc < 0) {
        zks_url_release(out_url);
        return rc;
    }
    *out_timeout_ms = timeout_ms;
    return 0;
}
