/* See join_request.h. */
#include "cli/connection/join_request.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/connection/client.h"
#include "join/authority.h"
#include "system/curl_library.h"

enum { ANSWER_MAX = 1024 * 1024, TIMEOUT_S = 30 };

static size_t on_data(char *data, size_t size, size_t count, void *arg)
{
    return mu_buf_append(arg, data, size * count) < 0 ? 0 : size * count;
}

/* The default of a master's --port. A master serves /muster/join only on that port. */
static const char default_port[] = ":5050";

int cli_join_address(const char *url, char **out, struct mu_error *err)
{
    static const char https[] = "https://";
    const char *host =
        strncmp(url, https, sizeof(https) - 1) == 0 ? url + sizeof(https) - 1 : url;
    size_t len = strcspn(host, "/");
    if (len == 0 || host[len + strspn(host + len, "/")] != '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "'%s' is not the address of a master; write it as "
                       "https://HOST:5050",
                       url);
    }
    /* The colons of an IPv6 address are inside brackets. */
    const char *end = memchr(host, ']', len);
    const char *rest = end != NULL ? end : host;
    bool has_port = memchr(rest, ':', len - (size_t)(rest - host)) != NULL;
    *out = mu_xasprintf("%.*s%s", (int)len, host, has_port ? "" : default_port);
    return 0;
}

/* Return true if the server's certificate has expired or is not valid yet. The usual
 * cause is a wrong clock, and libcurl's message does not mention that. */
static bool is_about_time(CURL *easy)
{
    enum { NOT_YET_VALID = 9, HAS_EXPIRED = 10 }; /* X509_V_ERR_... of OpenSSL */
    long why = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_SSL_VERIFYRESULT, &why);
    return why == NOT_YET_VALID || why == HAS_EXPIRED;
}

/* Only hosts that join come here, and their daemon needs a newer libcurl anyway. */
static bool trust_text(CURL *easy, const char *ca)
{
#if LIBCURL_VERSION_NUM >= 0x074d00
    struct curl_blob blob = {(void *)(uintptr_t)ca, strlen(ca), CURL_BLOB_COPY};
    return curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &blob) == CURLE_OK;
#else
    (void)easy;
    (void)ca;
    return false;
#endif
}

/* Send a request. While the server's authority is not known, the server is not verified,
 * and `body` is not sent. */
static int ask(const struct cli_join_server *server,
               const char *body,
               json_t **out,
               struct mu_error *err)
{
    char why[CURL_ERROR_SIZE] = "";
    struct mu_buf answer;
    long code = 0;
    mu_auto_free char *full = mu_xasprintf("https://%s/muster/join", server->address);
    const char *ca = server->ca;
    CURL *easy = curl_easy_init();
    MU_ASSERT(easy != NULL);
    if (ca != NULL && !trust_text(easy, ca)) {
        curl_easy_cleanup(easy);
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "a host that joins needs libcurl 7.77 or later");
    }
    mu_buf_init(&answer, ANSWER_MAX);
    /* The URL begins with https and libcurl follows no redirect, so the request cannot
     * use another protocol. */
    CLI_SET_OPTION(easy, CURLOPT_URL, full);
    CLI_SET_OPTION(easy, CURLOPT_NOSIGNAL, 1L);
    CLI_SET_OPTION(easy, CURLOPT_PROXY, "");
    CLI_SET_OPTION(easy, CURLOPT_INTERFACE, server->source);
    CLI_SET_OPTION(easy, CURLOPT_TIMEOUT, (long)TIMEOUT_S);
    CLI_SET_OPTION(easy, CURLOPT_ERRORBUFFER, why);
    CLI_SET_OPTION(easy, CURLOPT_WRITEFUNCTION, on_data);
    CLI_SET_OPTION(easy, CURLOPT_WRITEDATA, &answer);
    if (ca != NULL) {
        /* Otherwise libcurl also trusts the public authorities of the system. */
        CLI_SET_OPTION(easy, CURLOPT_CAPATH, NULL);
        CLI_SET_OPTION(easy, CURLOPT_POSTFIELDS, body);
    } else {
        CLI_SET_OPTION(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        CLI_SET_OPTION(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    CURLcode result = curl_easy_perform(easy);
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &code);
    const char *type = NULL;
    (void)curl_easy_getinfo(easy, CURLINFO_CONTENT_TYPE, &type);
    cli_refusal_to_json(code, type, &answer);
    bool is_wrong_time = result != CURLE_OK && is_about_time(easy);
    curl_easy_cleanup(easy);
    json_t *json = json_loads(mu_buf_str(&answer), 0, NULL);
    mu_buf_release(&answer);
    const char *message = json_string_value(json_object_get(json, "message"));
    int status = 0;
    if (result != CURLE_OK) {
        status = mu_fail(err, MU_E_UNAVAILABLE, "%s: %s%s", full,
                         why[0] != '\0' ? why : curl_easy_strerror(result),
                         is_wrong_time ? "; compare the clocks of both hosts" : "");
    } else if (code == 404) {
        status = mu_fail(err, MU_E_NOT_FOUND,
                         "%s: this master has no --secure_dir, so it cannot admit hosts; "
                         "or its extension join_server is switched off",
                         full);
    } else if (code == 401 || json == NULL) {
        status = mu_fail(err, MU_E_INVALID,
                         "%s: this is not the port for hosts that join, which is "
                         "--port of a master (5050)",
                         full);
    } else if (code != 200) {
        status = mu_fail(err, MU_E_INVALID, "%s: %s", full,
                         message != NULL ? message : "the master refuses");
    }
    if (status < 0) {
        json_decref(json);
        return status;
    }
    *out = json;
    return 0;
}

/* Fetch the certificate of the cluster's authority. The server cannot be verified yet, so
 * the request carries no secret, and the answer must match the token's fingerprint. */
int cli_join_open(struct cli_join_server *server,
                  const char *fingerprint,
                  struct mu_error *err)
{
    json_t *answer = NULL;
    int status = curl_library_start(err);
    status = status < 0 ? status : ask(server, NULL, &answer, err);
    if (status < 0) {
        return status;
    }
    char actual[AUTHORITY_FINGERPRINT_SIZE];
    const char *sent = json_string_value(json_object_get(answer, "authority"));
    /* The fingerprint covers one certificate. libcurl would trust every certificate in
     * the string, so drop any that the server has appended. */
    mu_auto_free char *ca = NULL;
    if (sent == NULL || authority_first_cert(sent, &ca, NULL) < 0 ||
        authority_fingerprint(ca, actual, NULL) < 0 ||
        (fingerprint != NULL && strcmp(actual, fingerprint) != 0)) {
        status = mu_fail(err, MU_E_INVALID,
                         "%s does not belong to the cluster that issued the token",
                         server->address);
    } else {
        server->ca = mu_steal(&ca);
        server->is_managed = json_is_true(json_object_get(answer, "managed"));
        server->has_one_port = json_is_true(json_object_get(answer, "one_port"));
    }
    json_decref(answer);
    return status;
}

void cli_join_close(struct cli_join_server *server)
{
    free(server->address);
    free(server->ca);
}

int cli_join_post(const struct cli_join_server *server,
                  json_t *request,
                  json_t **out_answer,
                  struct mu_error *err)
{
    mu_auto_free char *body = json_dumps(request, 0);
    json_decref(request);
    MU_PRE(server->ca != NULL);
    return ask(server, body, out_answer, err);
}
