/* Text functions for HTTP: headers, percent-decoding, query parameters and status texts.
 *
 * The input comes from a peer and cannot be trusted. So each output has a fixed size
 * limit, and a wrong escape sequence or an encoded '\0' is an error. */
#include <muster/http.h>

#include <errno.h>
#include <string.h>
#include <strings.h>

const char *
mu_http_header_get(const struct mu_http_header *headers, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        /* HTTP does not distinguish upper and lower case in the names of headers. */
        if (strcasecmp(headers[i].name, name) == 0) {
            return headers[i].value;
        }
    }
    return NULL;
}

static int hex_digit(char c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    if (c >= 'a' && c <= 'f') {
        return c - 'a' + 10;
    }
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

/* Decode the character at src into *out. src has `left` bytes, at least one. Returns how
 * many bytes of src were read, or 0 for a wrong escape sequence or a '\0'. */
static size_t decode_one(const char *src, size_t left, bool in_query, char *out)
{
    /* A '+' stands for a blank in a query, but for itself in a path. */
    if (*src == '+' && in_query) {
        *out = ' ';
        return 1;
    }
    if (*src != '%') {
        *out = *src;
        return *src != '\0' ? 1 : 0;
    }
    if (left < 3) {
        return 0;
    }
    int high = hex_digit(src[1]);
    int low = hex_digit(src[2]);
    if (high < 0 || low < 0 || (high == 0 && low == 0)) {
        return 0;
    }
    *out = (char)(high * 16 + low);
    return 3;
}

int mu_http_decode(const char *src, size_t len, bool in_query, char *out, size_t cap)
{
    size_t used = 0;
    for (size_t i = 0; i < len;) {
        char c;
        size_t took = decode_one(src + i, len - i, in_query, &c);
        if (took == 0) {
            return MU_E_INVALID;
        }
        if (used + 1 >= cap) {
            return -E2BIG;
        }
        out[used++] = c;
        i += took;
    }
    /* Even an empty string needs space for its '\0'. */
    if (cap == 0) {
        return -E2BIG;
    }
    out[used] = '\0';
    return 0;
}

/* Return true if the len bytes at src are equal to name after percent-decoding. */
static bool decodes_to(const char *src, size_t len, const char *name)
{
    size_t i = 0;
    for (; i < len; name++) {
        char c;
        size_t took = decode_one(src + i, len - i, true, &c);
        if (took == 0 || c != *name) {
            return false;
        }
        i += took;
    }
    return *name == '\0';
}

int mu_http_query_get(
    const char *query, const char *name, size_t n, char *out, size_t cap)
{
    const char *p = query;
    while (*p != '\0') {
        size_t len = strcspn(p, "&");
        const char *equals = memchr(p, '=', len);
        size_t name_len = equals != NULL ? (size_t)(equals - p) : len;
        /* A client may also encode the names of parameters. */
        if (len > 0 && decodes_to(p, name_len, name)) {
            if (n == 0) {
                const char *value = equals != NULL ? equals + 1 : p + len;
                size_t value_len = (size_t)(p + len - value);
                int status = mu_http_decode(value, value_len, true, out, cap);
                return status < 0 ? status : (int)strlen(out);
            }
            n--;
        }
        p += len;
        p += *p == '&' ? 1 : 0;
    }
    return MU_E_NOT_FOUND;
}

struct status_text {
    int status;
    const char *text;
};

static const struct status_text status_texts[] = {
    {100, "Continue"},
    {101, "Switching Protocols"},
    {102, "Processing"},
    {103, "Early Hints"},
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {203, "Non-Authoritative Information"},
    {204, "No Content"},
    {205, "Reset Content"},
    {206, "Partial Content"},
    {207, "Multi-Status"},
    {300, "Multiple Choices"},
    {301, "Moved Permanently"},
    {302, "Found"},
    {303, "See Other"},
    {304, "Not Modified"},
    {307, "Temporary Redirect"},
    {308, "Permanent Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {402, "Payment Required"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {407, "Proxy Authentication Required"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {411, "Length Required"},
    {412, "Precondition Failed"},
    {413, "Payload Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {416, "Range Not Satisfiable"},
    {417, "Expectation Failed"},
    {421, "Misdirected Request"},
    {422, "Unprocessable Entity"},
    {423, "Locked"},
    {424, "Failed Dependency"},
    {425, "Too Early"},
    {426, "Upgrade Required"},
    {428, "Precondition Required"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {451, "Unavailable For Legal Reasons"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
    {505, "HTTP Version Not Supported"},
    {506, "Variant Also Negotiates"},
    {507, "Insufficient Storage"},
    {508, "Loop Detected"},
    {511, "Network Authentication Required"},
};

const char *mu_http_status_text(int status)
{
    for (size_t i = 0; i < sizeof(status_texts) / sizeof(status_texts[0]); i++) {
        if (status_texts[i].status == status) {
            return status_texts[i].text;
        }
    }
    return "Unknown";
}
