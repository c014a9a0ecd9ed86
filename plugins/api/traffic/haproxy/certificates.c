/* See certificates.h. */
#include "certificates.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <muster/error.h>

#include "base/hash.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "validity.h"

#define COPY_PREFIX "certificate-"
#define PEM_BYTES_MAX (256u * 1024)
#define CERTIFICATES_MAX 1000u
#define ALARMS_NAMED 3u

struct pem_copy {
    char text[40]; /* its name; "": none */
    struct hap_validity validity;
};
struct certificate {
    uint64_t stamp; /* of its files' sizes and times */
    struct pem_copy newest, accepted;
    int error; /* of reading or copying the newest version */
    bool is_refused;
};

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text);
    return len > strlen(end) && strcmp(text + len - strlen(end), end) == 0;
}

/* Links are followed: the directory is the administrator's, and certbot fills it with
 * links. */
static bool add_stamp(int dir, const char *name, uint64_t *stamp)
{
    struct stat st;
    if (fstatat(dir, name, &st, 0) < 0 || !S_ISREG(st.st_mode)) {
        return false;
    }
    const int64_t facts[] = {(int64_t)st.st_ino, st.st_size, st.st_ctim.tv_sec,
                             st.st_ctim.tv_nsec};
    *stamp = mu_hash64(*stamp, facts, sizeof(facts));
    return true;
}

static int append_pem(int dir, const char *name, struct mu_buf *out)
{
    char *room = mu_buf_reserve(out, PEM_BYTES_MAX + 2);
    ssize_t len = plug_read_file(dir, name, room, PEM_BYTES_MAX + 2);
    if (len < 0 || len > PEM_BYTES_MAX) {
        return len < 0 ? (int)len : -EFBIG;
    }
    out->len += (size_t)len;
    return mu_buf_putc(out, '\n');
}

static int copy_pem(struct hap_certificates *c,
                    int source,
                    const char *chain,
                    const char *key,
                    struct pem_copy *out)
{
    MU_AUTO_BUF(pem, 4 * (size_t)PEM_BYTES_MAX);
    struct pem_copy name;
    int rc = append_pem(source, chain, &pem);
    rc = rc < 0 || key == NULL ? rc : append_pem(source, key, &pem);
    (void)snprintf(name.text, sizeof(name.text), COPY_PREFIX "%016" PRIx64 ".pem",
                   mu_hash64(0, pem.data, pem.len));
    if (rc == 0 && faccessat(c->dir, name.text, F_OK, 0) < 0) {
        rc = plug_replace_file(c->dir, "fresh.pem", name.text, 0600, pem.data, pem.len);
    }
    if (rc == 0) {
        c->lacks_openssl = !hap_validity_read(pem.data, pem.len, &name.validity);
        hap_validity_release(&out->validity);
        *out = name;
    }
    explicit_bzero(pem.data, pem.len);
    return rc;
}

/* NAME.pem or NAME.crt, each perhaps with NAME.key, or certbot's files. Returns false if
 * the entry is no certificate. */
static bool files_of(const char *entry, char **out_chain, char **out_key)
{
    if (entry[0] == '.' || strcmp(entry, "privkey.pem") == 0 ||
        strcmp(entry, "chain.pem") == 0 || strcmp(entry, "cert.pem") == 0) {
        return false;
    }
    if (ends_with(entry, ".pem") || ends_with(entry, ".crt")) {
        *out_chain = plug_strdup(entry);
        *out_key = strcmp(entry, "fullchain.pem") == 0
                       ? plug_strdup("privkey.pem")
                       : plug_format("%.*s.key", (int)strlen(entry) - 4, entry);
    } else {
        *out_chain = plug_format("%s/fullchain.pem", entry);
        *out_key = plug_format("%s/privkey.pem", entry);
    }
    return true;
}

/* Moves the certificate from c->all to `found`. Returns true if it has changed. */
static bool scan_entry(struct hap_certificates *c,
                       int source,
                       const char *entry,
                       struct mu_map *found)
{
    mu_auto_free char *chain = NULL;
    mu_auto_free char *key = NULL;
    uint64_t stamp = 0;
    if (!files_of(entry, &chain, &key) || !add_stamp(source, chain, &stamp)) {
        return false;
    }
    if (found->count == CERTIFICATES_MAX) {
        c->error = MU_E_LIMIT;
        return false;
    }
    bool has_key = add_stamp(source, key, &stamp);
    struct certificate *one = mu_map_remove(&c->all, entry);
    one = one != NULL ? one : PLUG_NEW(struct certificate);
    (void)mu_map_add(found, entry, one);
    if (one->stamp == stamp && one->error == 0) {
        return false;
    }
    int earlier = one->error;
    one->stamp = stamp;
    one->is_refused = false;
    one->error = copy_pem(c, source, chain, has_key ? key : NULL, &one->newest);
    return one->error == 0 || one->error != earlier;
}

static int by_entry_name(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static struct pem_copy *copy_in_use(struct certificate *one)
{
    return one->is_refused || one->error < 0 ? &one->accepted : &one->newest;
}

static bool is_alarming(const struct hap_validity *v)
{
    return v->age != HAP_FRESH && !v->is_replaced;
}

/* Call this when a copy in use or its age has changed. */
static void compare_copies(struct hap_certificates *c)
{
    size_t count = 0;
    mu_auto_free struct hap_validity **all =
        plug_alloc_array(c->all.count + 1, sizeof(struct hap_validity *));
    mu_map_foreach (e, &c->all) {
        all[count++] = &copy_in_use(e->value)->validity;
    }
    /* It ends first of all valid ones, so it replaces none of those. */
    struct hap_validity others = {.until_s = c->now_s + HAP_SWITCH_S + 1,
                                  .names = c->others};
    all[count] = &others;
    hap_validity_compare(all, count + 1, c->now_s);
    free(others.filter);
    mu_map_release(&c->names);
    c->alarm_count = 0;
    c->first_end_s = 0;
    for (size_t i = 0; i < count; i++) {
        for (const char *at = hap_is_valid(all[i]) ? all[i]->names : NULL;
             at != NULL && *at != '\0'; at += strcspn(at, " ") + 1) {
            mu_auto_free char *name = plug_copy(at, strcspn(at, " "));
            (void)mu_map_put(&c->names, name, c);
        }
        c->alarm_count += is_alarming(all[i]);
        if (all[i]->names != NULL && !all[i]->is_replaced &&
            (c->first_end_s == 0 || all[i]->until_s < c->first_end_s)) {
            c->first_end_s = all[i]->until_s;
        }
    }
}

bool hap_certificates_cover(const struct hap_certificates *c, const char *name)
{
    mu_auto_free char *wildcard = plug_format("*%s", strchrnul(name, '.'));
    return mu_map_get(&c->names, name) != NULL || mu_map_get(&c->names, wildcard) != NULL;
}

bool hap_certificates_set_others(struct hap_certificates *c, const char *names)
{
    if (strcmp(names, c->others != NULL ? c->others : "") == 0) {
        return false;
    }
    free(c->others);
    c->others = plug_strdup(names);
    compare_copies(c);
    return true;
}

static void release_copies(struct hap_certificates *c)
{
    mu_map_foreach (e, &c->all) {
        struct certificate *one = e->value;
        hap_validity_release(&one->newest.validity);
        hap_validity_release(&one->accepted.validity);
        free(one);
    }
    mu_map_release(&c->all);
}

bool hap_certificates_scan(struct hap_certificates *c, int64_t now_s)
{
    if (c->source == NULL) {
        return false;
    }
    struct dirent **entries = NULL;
    struct mu_map found = {0};
    int source = open(c->source, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int count = source < 0 ? -1 : scandirat(source, ".", &entries, NULL, by_entry_name);
    bool is_changed = false;
    c->error = count < 0 ? -errno : 0;
    for (int i = 0; i < count; i++) {
        is_changed |= scan_entry(c, source, entries[i]->d_name, &found);
        free(entries[i]);
    }
    free(entries);
    plug_close(source);
    /* A directory that is being replaced, or cannot be read now, takes nothing away. */
    if (count >= 0) {
        is_changed |= c->all.count > 0;
        release_copies(c);
        c->all = found;
    }
    c->now_s = now_s;
    mu_map_foreach (e, &c->all) {
        const struct hap_validity *v = &copy_in_use(e->value)->validity;
        is_changed |= v->age != hap_validity_age(v, now_s);
    }
    if (is_changed) {
        compare_copies(c);
    }
    return is_changed;
}

void hap_certificates_list(const struct hap_certificates *c, struct mu_buf *out)
{
    /* The valid ones come first, so that one of them is the default. */
    for (int is_valid = 1; is_valid >= 0; is_valid--) {
        mu_map_foreach (e, &c->all) {
            const struct pem_copy *copy = copy_in_use(e->value);
            const struct hap_validity *v = &copy->validity;
            if (copy->text[0] != '\0' && hap_is_valid(v) == is_valid &&
                (is_valid || !v->is_replaced)) {
                (void)mu_buf_printf(out, "%s%s\n", copy->text,
                                    v->filter != NULL ? v->filter : "");
            }
        }
    }
}

bool hap_certificates_blame(struct hap_certificates *c, const char *alert)
{
    bool is_news = false;
    mu_map_foreach (e, &c->all) {
        struct certificate *one = e->value;
        const char *name = copy_in_use(one)->text;
        if (*name != '\0' && strstr(alert, name) != NULL) {
            if (strcmp(name, one->accepted.text) == 0) {
                one->accepted.text[0] = '\0';
                hap_validity_release(&one->accepted.validity);
            }
            one->is_refused = true;
            is_news = true;
        }
    }
    if (is_news) {
        compare_copies(c);
    }
    return is_news;
}

void hap_certificates_confirm(struct hap_certificates *c)
{
    struct mu_map used = {0};
    mu_map_foreach (e, &c->all) {
        struct certificate *one = e->value;
        if (strcmp(one->accepted.text, copy_in_use(one)->text) != 0) {
            struct hap_validity *v = &one->accepted.validity;
            hap_validity_release(v);
            one->accepted = one->newest;
            v->names = plug_strdup(v->names);
            v->filter = plug_strdup(v->filter);
        }
        (void)mu_map_put(&used, one->accepted.text, one);
    }
    struct dirent **entries = NULL;
    int count = scandirat(c->dir, ".", &entries, NULL, NULL);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (strncmp(name, COPY_PREFIX, strlen(COPY_PREFIX)) == 0 &&
            mu_map_get(&used, name) == NULL) {
            (void)unlinkat(c->dir, name, 0); /* the next call tries again */
        }
        free(entries[i]);
    }
    free(entries);
    mu_map_release(&used);
}

/* The texts have dates and no remaining times, so that they stay the same. */
static void write_alarms(const struct hap_certificates *c, struct mu_buf *out)
{
    static const char *const verbs[] = {[HAP_ENDING] = "expires on",
                                        [HAP_ENDED] = "has expired on",
                                        [HAP_EARLY] = "is not valid before"};
    size_t count = 0;
    mu_map_foreach (e, &c->all) {
        const struct hap_validity *v = &copy_in_use(e->value)->validity;
        if (is_alarming(v) && count++ < ALARMS_NAMED) {
            time_t when = v->age == HAP_EARLY ? v->from_s : v->until_s;
            struct tm parts = {0};
            char date[32] = "";
            (void)gmtime_r(&when, &parts); /* a certificate's year has four digits */
            (void)strftime(date, sizeof(date), "%Y-%m-%d %H:%M UTC", &parts);
            (void)mu_buf_printf(out, "The certificate %s/%s %s %s. %s ", c->source,
                                e->key, verbs[v->age], date,
                                v->age == HAP_EARLY ? "Check this host's clock."
                                                    : "Renew it, or delete it.");
        }
    }
    if (count > ALARMS_NAMED) {
        (void)mu_buf_printf(
            out, "Further certificates that expire soon or are not valid: %zu. ",
            count - ALARMS_NAMED);
    }
    if (c->lacks_openssl) {
        (void)mu_buf_puts(out, "The dates of certificates cannot be read. Install "
                               "OpenSSL's libcrypto.so.3, and start the agent again. ");
    }
}

void hap_certificates_problems(const struct hap_certificates *c, struct mu_buf *out)
{
    if (c->error == MU_E_LIMIT) {
        (void)mu_buf_printf(out, "Only the first %u certificates of %s are used. ",
                            CERTIFICATES_MAX, c->source);
    } else if (c->error < 0) {
        (void)mu_buf_printf(out, "The certificates in %s cannot be read: %s. ", c->source,
                            mu_strerror(c->error));
    }
    mu_map_foreach (e, &c->all) {
        const struct certificate *one = e->value;
        if (one->is_refused || one->error < 0) {
            (void)mu_buf_printf(
                out, "The certificate %s/%s cannot be used: %s. %s", c->source, e->key,
                one->error < 0 ? mu_strerror(one->error)
                               : "HAProxy needs its chain and its unencrypted key as PEM",
                one->accepted.text[0] != '\0' ? "Its earlier version stays in use. "
                                              : "");
        }
    }
    write_alarms(c, out);
}

void hap_certificates_release(struct hap_certificates *c)
{
    release_copies(c);
    mu_map_release(&c->names);
    free(mu_steal(&c->others));
}
