/* Debian's lego lacks Cloudflare, so its provider `exec` runs this. */
#include "steps.h"

#include <curl/curl.h>

#include "system/curl_library.h"

/* Return the member `result` of the answer, or print an error and return NULL. */
static json_t *ask_cloudflare(const char *method, const char *path, const char *body)
{
    MU_AUTO_BUF(text, 1 << 20);
    const char *base = crt_variable("CLOUDFLARE_BASE_URL");
    mu_auto_free char *url = mu_xasprintf(
        "%s/zones%s", base != NULL ? base : "https://api.cloudflare.com/client/v4", path);
    char type[] = "Content-Type: application/json";
    struct curl_slist headers = {type, NULL};
    CURL *curl = curl_easy_init();
    /* If an option fails, so does the request. */
    (void)curl_easy_setopt(curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, &headers);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPAUTH, (long)CURLAUTH_BEARER);
    (void)curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER,
                           crt_variable("CLOUDFLARE_DNS_API_TOKEN"));
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT, 60L);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, crt_collect);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, &text);
    if (body != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
    }
    CURLcode code = curl_easy_perform(curl);
    curl_easy_cleanup(curl);
    json_auto_t *answer = json_loads(mu_buf_str(&text), 0, NULL);
    if (json_is_true(json_object_get(answer, "success"))) {
        return json_incref(json_object_get(answer, "result"));
    }
    (void)printf(
        "Cloudflare: %s\n",
        code != CURLE_OK
            ? curl_easy_strerror(code)
            : plug_text(json_array_get(json_object_get(answer, "errors"), 0), "message"));
    return NULL;
}

static bool
change_record(bool adds, const char *zone_id, const char *name, const char *value)
{
    mu_auto_free char *path = mu_xasprintf("/%s/dns_records", zone_id);
    mu_auto_free char *search = mu_xasprintf("%s?type=TXT&name=%s", path, name);
    json_auto_t *records = ask_cloudflare("GET", search, NULL);
    const json_t *one;
    size_t i;
    json_array_foreach (records, i, one) {
        if (strstr(plug_text(one, "content"), value) != NULL) {
            /* An interrupted order may have left the same record. */
            mu_auto_free char *own = mu_xasprintf("%s/%s", path, plug_text(one, "id"));
            json_auto_t *result =
                adds ? json_true() : ask_cloudflare("DELETE", own, NULL);
            return result != NULL;
        }
    }
    json_auto_t *record = json_pack("{s:s,s:s,s:s,s:i}", "type", "TXT", "name", name,
                                    "content", value, "ttl", 120);
    mu_auto_free char *body = json_dumps(record, 0);
    json_auto_t *result =
        adds ? ask_cloudflare("POST", path, body) : json_incref(records);
    return result != NULL;
}

int crt_cloudflare(bool adds, const char *record, const char *value)
{
    if (record[0] == '\0' || value[0] == '\0' ||
        curl_library_start(&(struct mu_error){0}) < 0) {
        return 1;
    }
    mu_auto_free char *name = mu_xstrndup(record, strlen(record) - 1); /* ends with '.' */
    /* A CNAME may delegate the challenge to the zone's own name. */
    for (const char *rest = name; strchr(rest, '.') != NULL;
         rest = strchr(rest, '.') + 1) {
        mu_auto_free char *search = mu_xasprintf("?name=%s", rest);
        json_auto_t *zones = ask_cloudflare("GET", search, NULL);
        if (zones == NULL || json_array_size(zones) > 0) {
            return zones == NULL ||
                   !change_record(adds, plug_text(json_array_get(zones, 0), "id"), name,
                                  value);
        }
    }
    (void)printf("Cloudflare: the token has no zone of %s\n", name);
    return 1;
}
