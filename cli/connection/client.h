/* A blocking HTTP client for masters. It remembers which of several addresses answers.
 * Main thread. */
#ifndef MU_CLI_CLIENT_H
#define MU_CLI_CLIENT_H

#include <curl/curl.h>

#include <muster/buf.h>
#include <muster/error.h>

#include "base/check.h"

/* Set an option of libcurl. libcurl refuses an option only if our code has a bug. */
static inline void cli_check_option(CURLcode code)
{
    MU_ASSERT(code == CURLE_OK);
}
#define CLI_SET_OPTION(easy, option, value)                                              \
    cli_check_option(curl_easy_setopt((easy), option, value))

struct cli_interrupt;
struct cli_client;
struct cli_profile;

/* `urls` has the format that addresses.h describes. `profile` has the password and the
 * certificate authority, and may be NULL. The client reads `interrupt` during requests,
 * and the caller owns it. Returns MU_E_INVALID if `urls` is wrong. Other errors come from
 * curl_library_start(). */
MU_NODISCARD int cli_client_create(const char *urls,
                                   const struct cli_profile *profile,
                                   struct cli_interrupt *interrupt,
                                   struct cli_client **out,
                                   struct mu_error *err);
void cli_client_destroy(struct cli_client *c);

/* The code of a refusal (peers/refusal.h). "": the answer has none. */
struct cli_refusal {
    char s[32];
};
/* Take the code from one line of an answer's head, as libcurl passes it. */
void cli_refusal_read(struct cli_refusal *r, const char *line, size_t len);
/* Call this when the answer is complete, because Marathon sends no code. */
void cli_refusal_complete(struct cli_refusal *r, const char *message);

/* The port of Mesos refuses in plain text. Turn such a body into {"message": ...}, which
 * the port of Marathon sends. `type` is the Content-Type, or NULL. A 404 stays as it is,
 * because its lack of JSON tells that the path is unknown. */
void cli_refusal_to_json(long status, const char *type, struct mu_buf *body);

struct cli_answer {
    long status;
    struct mu_buf body;
    struct cli_refusal refusal;
};

/* Send a request to `path`, which begins with a slash. body may be NULL. If the request
 * cannot have reached the server, the client tries the next address. For a GET, the
 * client also tries the next address after any other failure of the connection, and waits
 * for a while if no master leads.
 *
 * Returns 0 for any answer of a server, whatever its status. The caller releases
 * out->body in any case. MU_E_UNAVAILABLE: no master answers, and err lists the reasons.
 * MU_E_UNKNOWN_OUTCOME: the request was sent, but no answer came. -ECANCELED: Ctrl-C. */
MU_NODISCARD int cli_client_call(struct cli_client *c,
                                 const char *method,
                                 const char *path,
                                 const char *body,
                                 struct cli_answer *out,
                                 struct mu_error *err);

struct cli_body {
    const char *data;
    size_t len;
    bool is_binary; /* not JSON */
};
/* Like cli_client_call(), for any bytes. body may be NULL. */
MU_NODISCARD int cli_client_send(struct cli_client *c,
                                 const char *method,
                                 const char *path,
                                 const struct cli_body *body,
                                 struct cli_answer *out,
                                 struct mu_error *err);

/* Return the next header `Warning` of the answers so far, or NULL. Each text is returned
 * once. The client owns it. */
const char *cli_client_next_warning(struct cli_client *c);

/* Limit later requests, and their wait for a leader, to this time. By default, a request
 * may take 90 seconds. */
void cli_client_set_patience(struct cli_client *c, long ms);
/* If a master responds that there is no leader, return that response at most this long
 * after the start of the request, even if another attempt is under way. */
void cli_client_limit_leader_wait(struct cli_client *c, long ms);
void cli_client_reset_patience(struct cli_client *c);

/* Return why the leader's version allows this CLI no change (peers/versions.h), or NULL.
 * The first call asks the leader. cli_client_send() calls this before each change. */
const char *cli_client_version_refusal(struct cli_client *c);
/* Is the leader known to have an earlier minor version than this CLI? */
bool cli_client_is_leader_older(struct cli_client *c);
/* Like cli_client_call() with GET, for something that the command can do without. It
 * waits only a few seconds for an answer, and not for a leader. */
int cli_client_peek(struct cli_client *c,
                    const char *path,
                    struct cli_answer *out,
                    struct mu_error *err);

/* Whether a server responds. If its certificate lacks the name, wait some seconds,
 * because a master needs that long to load a new one. */
bool cli_client_await_name(struct cli_client *c);

/* The address that answered last, for messages. */
const char *cli_client_shown_url(const struct cli_client *c);
/* The HTTP status of the last answer, or 0. */
long cli_client_last_status(const struct cli_client *c);
/* True if the last request has failed at a forward proxy. */
bool cli_client_has_proxy_failure(const struct cli_client *c);
/* True if the last request has met a trusted certificate for another name. */
bool cli_client_has_met_other_name(const struct cli_client *c);
/* Whether a server took the last request's connection, but did not complete TLS. */
bool cli_client_has_failed_handshake(const struct cli_client *c);
/* The file of the authority that the client trusts. NULL: those of the system. */
const char *cli_client_ca(const struct cli_client *c);
/* The last session that a master has set as a cookie, or "". */
const char *cli_client_session(const struct cli_client *c);
/* True if that is not the first address. */
bool cli_client_has_moved(const struct cli_client *c);
/* Point `easy` at `path` on the address that answered last. Also set all options that do
 * not depend on the request. Callers that read a stream use this function. */
void cli_client_prepare(const struct cli_client *c, CURL *easy, const char *path);

#endif
