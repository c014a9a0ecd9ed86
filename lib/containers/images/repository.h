/* A client for one repository of an image registry. It sends one request at a time, and
 * signs in whenever the registry asks for that, so a token may expire between requests.
 *
 * It knows nothing of an engine's mirrors or insecure registries. Loop thread only. */
#ifndef PLUG_IMAGES_REPOSITORY_H
#define PLUG_IMAGES_REPOSITORY_H

#include <muster/host.h>
#include <muster/http.h>

struct plug_repository;

/* Engines speak HTTP without TLS to such a registry. `host` may have a port. */
bool plug_registry_is_loopback(const char *host);
/* Returns the URL to which the header Location leads from the URL `from`, or NULL if the
 * client does not follow it. The caller frees the URL. */
char *plug_registry_redirect(const char *from, const char *location);

/* `name` is "REGISTRY/PATH". `login` is `file` of struct plug_login, or NULL. */
struct plug_repository *plug_repository_create(const struct mu_host *host,
                                               const char *name,
                                               bool is_plain,
                                               const char *login);
/* No request may be under way, but its callback may call this. Accepts NULL. */
void plug_repository_destroy(struct plug_repository *r);

struct plug_repository_ask {
    const char *method;
    const char *path; /* "manifests/TAG" or "blobs/DIGEST"; NULL: the registry's "/v2/" */
    const char *range; /* "bytes=0-9"; NULL: all */
    size_t max_body;
    uint64_t timeout_ms; /* for each exchange */
    /* Gets the body of a response with the status 2xx in pieces. NULL: collect it. */
    void (*on_data)(void *arg, int status, const char *data, size_t len);
};
/* The status is 401 also if the token server has refused the credentials. */
typedef void (*plug_repository_cb)(void *arg, const struct mu_http_answer *answer);
/* Returns false if no request could be sent. Otherwise cb runs once, later. */
bool plug_repository_ask(struct plug_repository *r,
                         const struct plug_repository_ask *ask,
                         plug_repository_cb cb,
                         void *arg);
/* The callback of a request that is under way follows soon, with -ECANCELED. */
void plug_repository_abort(struct plug_repository *r);
/* Has the registry seen the credentials? A registry that asks for none has not. */
bool plug_repository_has_signed_in(const struct plug_repository *r);

#endif
