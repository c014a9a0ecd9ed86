/* See authority.h. */
#include "authority.h"

#include <curl/curl.h>
#include <openssl/x509v3.h>

#include <muster/time.h>

#include "base/base64.h"
#include "base/hash.h"
#include "steps.h"
#include "system/curl_library.h"

enum { ANSWER_SECONDS = 20, BODY_MAX = 64 * 1024, WAIT_MAX_SECONDS = 365 * 86400 };

struct crt_reply {
    long status; /* 0: there is no answer */
    int64_t wait_ms;
};

/* Return the body if the status is 200 and the body is JSON. */
static json_t *
ask(const json_t *input, const char *url, bool is_post, struct crt_reply *out)
{
    MU_AUTO_BUF(body, BODY_MAX);
    *out = (struct crt_reply){0};
    if (strncmp(url, "https://", 8) != 0 ||
        curl_library_start(&(struct mu_error){0}) < 0) {
        return NULL;
    }
    mu_auto_free char *trust = mu_xstrdup(plug_get_text(input, INPUT.trust));
    struct curl_blob blob = {trust, strlen(trust), CURL_BLOB_NOCOPY};
    curl_off_t seconds = 0;
    CURL *curl = curl_easy_init();
    /* If an option fails, so does the request. */
    (void)curl_easy_setopt(curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(curl, CURLOPT_USERAGENT, "Muster"); /* RFC 8555, section 6.1 */
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT, (long)ANSWER_SECONDS);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, crt_collect);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
    if (blob.len > 0) {
        (void)curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
        (void)curl_easy_setopt(curl, CURLOPT_CAPATH, (char *)NULL);
    }
    if (is_post) {
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, "");
    }
    (void)curl_easy_perform(curl);
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &out->status);
    (void)curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &seconds);
    curl_easy_cleanup(curl);
    curl_global_cleanup();
    out->wait_ms = seconds < 0
                       ? 0
                       : 1000 * (seconds < WAIT_MAX_SECONDS ? seconds : WAIT_MAX_SECONDS);
    return out->status == 200 ? json_loads(mu_buf_str(&body), 0, NULL) : NULL;
}

int64_t crt_busy_ms(const json_t *input, const char *url, bool is_post)
{
    struct crt_reply reply;
    json_decref(ask(input, url, is_post, &reply));
    return reply.status == 429 || reply.status == 503 ? reply.wait_ms : 0;
}

/* Section 4.1: the id of the issuer's key, and the content of the serial number in DER,
 * which may begin with a zero. */
static bool append_id(struct mu_buf *out, X509 *leaf)
{
    const ASN1_OCTET_STRING *issuer = X509_get0_authority_key_id(leaf);
    unsigned char *serial = NULL;
    int len = i2d_ASN1_INTEGER(X509_get0_serialNumber(leaf), &serial);
    bool is_good = issuer != NULL && len > 2 && serial[1] == len - 2;
    if (is_good) {
        base64_append(out, ASN1_STRING_get0_data(issuer),
                      (size_t)ASN1_STRING_length(issuer), BASE64_URL);
        (void)mu_buf_putc(out, '.');
        base64_append(out, serial + 2, (size_t)len - 2, BASE64_URL);
    }
    OPENSSL_free(serial);
    return is_good;
}

static json_t *no_advice(const struct crt_reply *reply)
{
    json_t *failure =
        reply->status == 0
            ? CRT_FAILURE("the leader cannot reach the CA, or does not trust it")
            : CRT_FAILURE("its answer has the status %ld and no valid times",
                          reply->status);
    plug_set(failure, ANSWER.wait, json_integer(reply->wait_ms));
    return failure;
}

json_t *crt_advice(const json_t *input, X509 *leaf)
{
    struct crt_reply reply;
    json_auto_t *directory =
        ask(input, plug_get_text(input, INPUT.directory), false, &reply);
    if (directory == NULL) {
        return no_advice(&reply);
    }
    if (json_object_get(directory, "renewalInfo") == NULL) {
        return json_object();
    }
    MU_AUTO_BUF(url, 2 * BODY_MAX);
    (void)mu_buf_printf(&url, "%s", plug_text(directory, "renewalInfo"));
    if (url.len > 0 && url.data[url.len - 1] != '/') {
        (void)mu_buf_putc(&url, '/');
    }
    if (leaf == NULL || !append_id(&url, leaf)) {
        return CRT_FAILURE("the certificate does not name the key of its issuer");
    }
    json_auto_t *info = ask(input, mu_buf_str(&url), false, &reply);
    const json_t *window = json_object_get(info, "suggestedWindow");
    struct mu_error err;
    int64_t start_ms, end_ms;
    if (mu_time_parse(plug_text(window, "start"), &start_ms, &err) < 0 ||
        mu_time_parse(plug_text(window, "end"), &end_ms, &err) < 0 ||
        end_ms <= start_ms) {
        return no_advice(&reply);
    }
    /* Section 4.2 asks for a random time in the window. The serial number is random, and
     * gives each question and each leader the same time. 0 would mean no advice. */
    int64_t at_ms =
        start_ms + (end_ms - start_ms) * (mu_crc32c(0, url.data, url.len) % 1000) / 1000;
    return json_pack("{s:I,s:I}", ANSWER.renew_at.key,
                     (json_int_t)(at_ms > 0 ? at_ms : 1), ANSWER.wait.key,
                     (json_int_t)reply.wait_ms);
}
