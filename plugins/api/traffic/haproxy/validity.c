/* See validity.h. */
#include "validity.h"

#include <dlfcn.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/map.h"
#include "kit/alloc.h"

enum {
    WARNING_S = 14 * 24 * 3600,
    HOST_BYTES = 256,
    NAMES_BYTES_MAX = 1024 * 1024,
    /* A line of HAProxy's list has at most 64 KiB and 2,048 words. */
    FILTER_BYTES_MAX = 60000,
    FILTER_WORDS_MAX = 2000
};

/* ---- OpenSSL ---- */

/* An agent without certificates saves the library's memory. */
#define X509_FUNCTIONS(X)                                                                \
    X(ASN1_TIME_to_tm)                                                                   \
    X(BIO_free)                                                                          \
    X(BIO_new_mem_buf)                                                                   \
    X(ERR_clear_error)                                                                   \
    X(GENERAL_NAMES_free)                                                                \
    X(OPENSSL_sk_num)                                                                    \
    X(OPENSSL_sk_value)                                                                  \
    X(PEM_read_bio_X509_AUX)                                                             \
    X(X509_NAME_get_text_by_NID)                                                         \
    X(X509_free)                                                                         \
    X(X509_get0_notAfter)                                                                \
    X(X509_get0_notBefore)                                                               \
    X(X509_get_ext_d2i)                                                                  \
    X(X509_get_subject_name)

#define X509_MEMBER(name) __typeof__(name) *(name);
static struct x509_library {
    X509_FUNCTIONS(X509_MEMBER)
    bool is_loaded;
} x509;

static bool load_x509(void)
{
#define X509_ROW(name) {#name, offsetof(struct x509_library, name)},
    static const struct {
        const char *name;
        size_t offset;
    } rows[] = {X509_FUNCTIONS(X509_ROW)};
    if (x509.is_loaded) {
        return true;
    }
    /* The library stays in memory until the process ends. */
    void *handle = dlopen("libcrypto.so.3", RTLD_NOW | RTLD_LOCAL);
    for (size_t i = 0; handle != NULL && i < PLUG_COUNT_OF(rows); i++) {
        void *function = dlsym(handle, rows[i].name);
        handle = function != NULL ? handle : NULL;
        /* ISO C cannot convert a data pointer into a function pointer. */
        memcpy((char *)&x509 + rows[i].offset, &function, sizeof(function));
    }
    x509.is_loaded = handle != NULL;
    return x509.is_loaded;
}

/* The name goes into HAProxy's list, so anything but a host name is left out. */
static void add_host_name(const char *text, int len, struct mu_buf *out)
{
    char name[HOST_BYTES] = "";
    for (int i = 0; len < HOST_BYTES && i < len; i++) {
        name[i] =
            (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i]);
    }
    size_t star = strncmp(name, "*.", 2) == 0;
    size_t plain = strspn(name + star, "abcdefghijklmnopqrstuvwxyz0123456789-_.");
    if (plain > 0 && star + plain == (size_t)len) {
        (void)mu_buf_printf(out, "%s ", name);
    }
}

/* RFC 6125, section 6.4.4: the common name counts only if there are no others. */
static char *host_names_of(const X509 *certificate)
{
    MU_AUTO_BUF(names, NAMES_BYTES_MAX);
    GENERAL_NAMES *all =
        x509.X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < x509.OPENSSL_sk_num((const OPENSSL_STACK *)all); i++) {
        const GENERAL_NAME *one = x509.OPENSSL_sk_value((const OPENSSL_STACK *)all, i);
        if (one->type == GEN_DNS) {
            add_host_name((const char *)one->d.dNSName->data, one->d.dNSName->length,
                          &names);
        }
    }
    x509.GENERAL_NAMES_free(all);
    if (names.len == 0) {
        char common[HOST_BYTES] = "";
        int len = x509.X509_NAME_get_text_by_NID(x509.X509_get_subject_name(certificate),
                                                 NID_commonName, common, sizeof(common));
        add_host_name(common, len, &names);
    }
    return mu_buf_take(&names);
}

bool hap_validity_read(const char *pem, size_t len, struct hap_validity *out)
{
    char no_password[] = ""; /* otherwise OpenSSL may ask at the terminal */
    struct tm from, until;
    *out = (struct hap_validity){0};
    if (!load_x509()) {
        return false;
    }
    BIO *text = x509.BIO_new_mem_buf(pem, (int)len);
    X509 *first =
        text != NULL ? x509.PEM_read_bio_X509_AUX(text, NULL, NULL, no_password) : NULL;
    if (first != NULL &&
        x509.ASN1_TIME_to_tm(x509.X509_get0_notBefore(first), &from) == 1 &&
        x509.ASN1_TIME_to_tm(x509.X509_get0_notAfter(first), &until) == 1) {
        out->from_s = timegm(&from);
        out->until_s = timegm(&until);
        out->names = host_names_of(first);
    }
    x509.X509_free(first);
    x509.BIO_free(text);
    x509.ERR_clear_error(); /* the TLS of this thread reads the same queue */
    return true;
}

void hap_validity_release(struct hap_validity *v)
{
    free(v->names);
    free(v->filter);
    *v = (struct hap_validity){0};
}

/* ---- the choice ---- */

enum hap_age hap_validity_age(const struct hap_validity *v, int64_t now_s)
{
    int64_t left_s = v->until_s - now_s, sixth_s = (v->until_s - v->from_s) / 6;
    if (v->names == NULL) {
        return HAP_FRESH;
    }
    if (left_s <= HAP_SWITCH_S) {
        return HAP_ENDED;
    }
    if (now_s < v->from_s) {
        return HAP_EARLY;
    }
    return left_s <= WARNING_S && left_s <= sixth_s ? HAP_ENDING : HAP_FRESH;
}

/* Copy the next name, and move *rest behind it. */
static bool next_name(const char **rest, char out_name[HOST_BYTES])
{
    size_t len = *rest != NULL ? strcspn(*rest, " ") : 0;
    if (len > 0) {
        (void)snprintf(out_name, HOST_BYTES, "%.*s", (int)len, *rest);
        *rest += len + 1;
    }
    return len > 0;
}

/* Until when a valid certificate has the name, or its wildcard. */
static int64_t covered_until_s(const struct mu_map *longest, const char *name)
{
    mu_auto_free char *wildcard = plug_format("*%s", strchrnul(name, '.'));
    const struct hap_validity *a = mu_map_get(longest, name);
    const struct hap_validity *b = mu_map_get(longest, wildcard);
    a = a == NULL || (b != NULL && b->until_s > a->until_s) ? b : a;
    return a != NULL ? a->until_s : INT64_MIN;
}

static void compare_one(struct hap_validity *v, const struct mu_map *longest)
{
    MU_AUTO_BUF(filter, FILTER_BYTES_MAX);
    size_t words = 0;
    char name[HOST_BYTES];
    v->is_replaced = v->names != NULL && v->names[0] != '\0';
    for (const char *rest = v->names; next_name(&rest, name);) {
        if (covered_until_s(longest, name) > (hap_is_valid(v) ? v->until_s : INT64_MIN)) {
            continue;
        }
        v->is_replaced = false;
        if (hap_is_valid(v) || ++words > FILTER_WORDS_MAX) {
            continue;
        }
        (void)mu_buf_printf(&filter, " %s",
                            name); /* words that do not fit are left out */
        /* A wildcard with an elliptic key would win over an exact name with RSA. */
        for (const struct mu_map_entry *e = name[0] == '*' ? longest->first : NULL;
             e != NULL; e = e->next) {
            if (strcmp(strchrnul(e->key, '.'), name + 1) == 0 &&
                ++words <= FILTER_WORDS_MAX) {
                (void)mu_buf_printf(&filter, " !%s", e->key);
            }
        }
    }
    free(v->filter);
    v->filter = plug_strdup(filter.data);
}

void hap_validity_compare(struct hap_validity *const *all, size_t count, int64_t now_s)
{
    struct mu_map longest = {0}; /* a name -> the valid certificate that ends last */
    char name[HOST_BYTES];
    for (size_t i = 0; i < count; i++) {
        struct hap_validity *v = all[i];
        v->age = hap_validity_age(v, now_s);
        for (const char *rest = v->names; hap_is_valid(v) && next_name(&rest, name);) {
            const struct hap_validity *other = mu_map_get(&longest, name);
            if (other == NULL || other->until_s < v->until_s) {
                (void)mu_map_put(&longest, name, v);
            }
        }
    }
    for (size_t i = 0; i < count; i++) {
        compare_one(all[i], &longest);
    }
    mu_map_release(&longest);
}
