/* The check before an order. A user chooses the name, and so the server that answers.
 * Therefore no text repeats any part of an answer, and no redirect is followed. */
#include "steps.h"

#include <curl/curl.h>

#include "dns.h"
#include "system/curl_library.h"

enum { ANSWER_SECONDS = 10 };

static json_t *unsure(json_t *failure)
{
    plug_set(failure, ANSWER.unsure, json_true());
    return failure;
}

/* Return NULL if a gateway answers. */
static json_t *ask_address(const json_t *input, const char *ip)
{
    MU_AUTO_BUF(body, 256);
    int port = (int)plug_get_number(input, INPUT.http_port);
    mu_auto_free char *token =
        mu_xasprintf("muster-check-%u-%u", ldns_get_random(), ldns_get_random());
    mu_auto_free char *url =
        mu_xasprintf("http://%s:%d/.well-known/acme-challenge/%s", ip, port, token);
    mu_auto_free char *right =
        mu_xasprintf("%s.%s", token, plug_get_text(input, INPUT.thumbprint));
    mu_auto_free char *host = mu_xasprintf("Host: %s", plug_get_text(input, INPUT.name));
    long status = 0;
    CURL *curl = curl_easy_init();
    /* After any error, the status stays 0 or the body is wrong. */
    (void)curl_easy_setopt(curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(curl, CURLOPT_PROXY, "");
    (void)curl_easy_setopt(curl, CURLOPT_USERAGENT, "Muster");
    struct curl_slist headers = {host, NULL};
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, &headers);
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT, (long)ANSWER_SECONDS);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, crt_collect);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
    (void)curl_easy_perform(curl);
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_cleanup(curl);
    if (status == 200 && strncmp(mu_buf_str(&body), right, strlen(right)) == 0) {
        return NULL;
    }
    int own = (int)plug_get_number(json_array_get(plug_get(input, INPUT.gateways), 0),
                                   GATEWAY.port);
    mu_auto_free char *hint =
        own == port || own == 0
            ? mu_xstrdup("")
            : mu_xasprintf(" (a gateway listens on port %d, but the CA asks port %d)",
                           own, port);
    if (status == 0) {
        return unsure(
            CRT_FAILURE("port %d of %s is closed for the leader%s", port, ip, hint));
    }
    json_t *failure = CRT_FAILURE(
        "the name points to %s, which does not respond as a gateway of this cluster%s",
        ip, hint);
    /* A CDN may redirect to HTTPS, and the CA follows it. */
    return status / 100 == 3 ? unsure(failure) : failure;
}

json_t *crt_check(const json_t *input)
{
    struct mu_error err;
    const char *name = plug_get_text(input, INPUT.name);
    ldns_resolver *r = crt_resolver_open(plug_get_text(input, INPUT.resolver));
    if (r == NULL) {
        return CRT_FAILURE(
            "the leader has no name server: give --certificates_resolver as IP:PORT");
    }
    json_auto_t *addresses = json_array();
    bool is_answered = crt_look_up(r, name, LDNS_RR_TYPE_A, addresses) &&
                       crt_look_up(r, name, LDNS_RR_TYPE_AAAA, addresses);
    ldns_resolver_deep_free(r);
    if (json_array_size(addresses) == 0) {
        return is_answered
                   ? CRT_FAILURE("the name has no address in the DNS")
                   : unsure(CRT_FAILURE(
                         "the leader's name server gives no answer for the name"));
    }
    if (curl_library_start(&err) < 0) {
        return CRT_FAILURE("%s", err.text);
    }
    json_t *worst = NULL;
    for (size_t i = 0; i < json_array_size(addresses) &&
                       (worst == NULL || plug_get(worst, ANSWER.unsure) != NULL);
         i++) {
        json_t *failure =
            ask_address(input, json_string_value(json_array_get(addresses, i)));
        if (failure != NULL) {
            json_decref(worst);
            worst = failure;
        }
    }
    curl_global_cleanup();
    return worst != NULL ? worst : json_object();
}
