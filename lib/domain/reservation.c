/* See reservation.h.
 *
 * The details are words with a space between them, in this order:
 *
 *   static=ROLE or dynamic=ROLE,PRINCIPAL,KEY=VALUE,...   one for each reservation
 *   path=ROOT or mount=ROOT                               the source of a disk
 *   volume=ID,PRINCIPAL,CONTAINER_PATH,rw or ro
 *
 * A resource that only the agent's flags have reserved needs no static= word, because its
 * role already contains this information. Inside a value, special characters such as ' ',
 * ',' and '=' are written as %XX. So the functions that search the text for a word cannot
 * find it inside of a value.
 *
 * A shared volume has no word of its own, because older versions refuse a text with an
 * unknown word. They take RESERVATION_SHARED_MARK for a part of the principal, so they
 * store it and pass it on. */
#include "domain/reservation.h"

#include <stdlib.h>
#include <string.h>

#include <muster/ids.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "domain/role.h"

#define ANY_ROLE "*"
#define SHARED_MARK_TEXT "%01" /* RESERVATION_SHARED_MARK as put_value() writes it */

static void release_reservation(struct reservation *r)
{
    free(r->role);
    free(r->principal);
    mu_pairs_release(&r->labels);
}

void resource_details_drop_volume(struct resource_details *d)
{
    free(d->volume_id);
    free(d->volume_principal);
    free(d->container_path);
    d->volume_id = d->volume_principal = d->container_path = NULL;
    d->is_read_only = d->is_shared = false;
}

void resource_details_release(struct resource_details *d)
{
    for (size_t i = 0; i < d->count; i++) {
        release_reservation(&d->v[i]);
    }
    MU_VEC_RELEASE(d);
    free(d->root);
    d->root = NULL;
    d->source = DISK_WORK_DIR;
    resource_details_drop_volume(d);
}

struct reservation *resource_details_push(struct resource_details *d,
                                          bool is_dynamic,
                                          const char *role,
                                          const char *principal)
{
    MU_VEC_PUSH(d, ((struct reservation){.is_dynamic = is_dynamic,
                                         .role = mu_xstrdup(role),
                                         .principal = mu_xstrdup(principal)}));
    return &d->v[d->count - 1];
}

void resource_details_pop(struct resource_details *d)
{
    if (d->count > 0) {
        release_reservation(&d->v[--d->count]);
    }
}

/* ---- writing ---- */

static bool is_plain(unsigned char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           c >= 0x80 || (c != '\0' && strchr("._/@*-", c) != NULL);
}

static void put_value(struct mu_buf *out, const char *value)
{
    const char *p = value != NULL ? value : "";
    while (*p != '\0') {
        size_t len = 0;
        while (is_plain((unsigned char)p[len])) {
            len++;
        }
        (void)(len > 0 ? mu_buf_append(out, p, len)
                       : mu_buf_printf(out, "%%%02X", (unsigned char)*p));
        p += len > 0 ? len : 1;
    }
}

static int compare_pairs(const void *a, const void *b)
{
    const struct mu_pair *x = a;
    const struct mu_pair *y = b;
    int order = strcmp(x->key, y->key);
    return order != 0 ? order
                      : strcmp(x->value != NULL ? x->value : "",
                               y->value != NULL ? y->value : "");
}

static void put_labels(struct mu_buf *out, const struct mu_pairs *labels)
{
    /* Mesos ignores the order of labels, so the canonical text sorts them. */
    struct mu_pairs sorted = {0};
    mu_pairs_copy(&sorted, labels);
    if (sorted.count > 1) {
        qsort(sorted.v, sorted.count, sizeof(*sorted.v), compare_pairs);
    }
    for (size_t i = 0; i < sorted.count; i++) {
        (void)mu_buf_putc(out, ',');
        put_value(out, sorted.v[i].key);
        (void)mu_buf_putc(out, '=');
        put_value(out, sorted.v[i].value);
    }
    mu_pairs_release(&sorted);
}

char *resource_details_format(const struct resource_details *d)
{
    struct mu_buf out;
    /* Allow twice the limit. A text that is too long is then still longer than the limit,
     * so the later check refuses it. A smaller buffer could silently cut the text to a
     * valid length. */
    mu_buf_init(&out, (size_t)2 * RESERVATION_TEXT_MAX);
    (void)mu_buf_puts(&out, d->count > 0 ? d->v[d->count - 1].role : ANY_ROLE);
    bool is_obvious = d->count == 1 && !d->v[0].is_dynamic;
    for (size_t i = 0; i < d->count && !is_obvious; i++) {
        const struct reservation *r = &d->v[i];
        (void)mu_buf_puts(&out, r->is_dynamic ? " dynamic=" : " static=");
        put_value(&out, r->role);
        if (r->is_dynamic) {
            (void)mu_buf_putc(&out, ',');
            put_value(&out, r->principal);
            put_labels(&out, &r->labels);
        }
    }
    if (d->source != DISK_WORK_DIR) {
        (void)mu_buf_puts(&out, d->source == DISK_PATH ? " path=" : " mount=");
        put_value(&out, d->root);
    }
    if (d->volume_id != NULL) {
        (void)mu_buf_puts(&out, " volume=");
        put_value(&out, d->volume_id);
        (void)mu_buf_puts(&out, d->is_shared ? "," SHARED_MARK_TEXT : ",");
        put_value(&out, d->volume_principal);
        (void)mu_buf_putc(&out, ',');
        put_value(&out, d->container_path);
        (void)mu_buf_puts(&out, d->is_read_only ? ",ro" : ",rw");
    }
    return mu_buf_take(&out);
}

/* ---- reading ---- */

static int hex_digit(char c)
{
    const char *digits = "0123456789ABCDEF";
    const char *at = c != '\0' ? strchr(digits, c) : NULL;
    return at != NULL ? (int)(at - digits) : -1;
}

/* Decode %XX in place. An invalid escape stays as it is. resource_details_parse() refuses
 * it, because the text is then not canonical. */
static void decode_value(char *text)
{
    char *out = text;
    for (const char *p = text; *p != '\0'; p++) {
        int high = *p == '%' ? hex_digit(p[1]) : -1;
        int low = high >= 0 ? hex_digit(p[2]) : -1;
        if (low >= 0 && high + low > 0) {
            *out++ = (char)(high * 16 + low);
            p += 2;
        } else {
            *out++ = *p;
        }
    }
    *out = '\0';
}

/* Split the next part off *rest and return it. Returns "" if nothing is left. */
static char *next_part(char **rest, char separator)
{
    char *part = *rest;
    char *end = part + strcspn(part, (const char[]){separator, '\0'});
    *rest = *end == '\0' ? end : end + 1;
    *end = '\0';
    return part;
}

static char *next_value(char **rest)
{
    char *part = next_part(rest, ',');
    decode_value(part);
    return part;
}

static const char *optional(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

static void read_reservation(struct resource_details *d, bool is_dynamic, char *value)
{
    const char *role = next_value(&value);
    const char *principal = optional(next_value(&value));
    struct reservation *r = resource_details_push(d, is_dynamic, role, principal);
    while (*value != '\0') {
        char *label = next_part(&value, ',');
        char *key = next_part(&label, '=');
        decode_value(key);
        decode_value(label);
        mu_pairs_add(&r->labels, key, label);
    }
}

static void read_word(struct resource_details *d, char *word)
{
    const char *name = next_part(&word, '=');
    if (strcmp(name, "static") == 0 || strcmp(name, "dynamic") == 0) {
        read_reservation(d, name[0] == 'd', word);
    } else if (strcmp(name, "path") == 0 || strcmp(name, "mount") == 0) {
        decode_value(word);
        free(d->root);
        d->root = mu_xstrdup(word);
        d->source = name[0] == 'p' ? DISK_PATH : DISK_MOUNT;
    } else if (strcmp(name, "volume") == 0) {
        resource_details_drop_volume(d);
        d->volume_id = mu_xstrdup(next_value(&word));
        const char *principal = next_value(&word);
        d->is_shared = principal[0] == RESERVATION_SHARED_MARK;
        d->volume_principal = mu_xstrdup(optional(principal + (d->is_shared ? 1 : 0)));
        d->container_path = mu_xstrdup(next_value(&word));
        d->is_read_only = strcmp(word, "ro") == 0;
    } /* the caller detects an unknown word, because the text is then not canonical */
}

/* Each reservation after the first must be dynamic, and its role must be below the role
 * of the previous one. */
static int check_stack(const struct resource_details *d, struct mu_error *err)
{
    for (size_t i = 0; i < d->count; i++) {
        const struct reservation *r = &d->v[i];
        int status = mu_role_check(r->role, err);
        if (status < 0) {
            return status;
        }
        if (strcmp(r->role, ANY_ROLE) == 0) {
            return mu_fail(err, MU_E_INVALID, "a reservation needs a role, not '*'");
        }
        if (i > 0 && (!r->is_dynamic || !mu_role_is_below(r->role, d->v[i - 1].role))) {
            return mu_fail(err, MU_E_INVALID,
                           "the reservation for role '%s' does not refine that for '%s'",
                           r->role, d->v[i - 1].role);
        }
    }
    return 0;
}

static int check_disk(const struct resource_details *d, struct mu_error *err)
{
    char id[MU_ID_MAX];
    if (d->source != DISK_WORK_DIR && (d->root == NULL || d->root[0] != '/')) {
        return mu_fail(err, MU_E_INVALID, "the root of a disk is not an absolute path");
    }
    if (d->volume_id == NULL) {
        return 0;
    }
    if (d->container_path == NULL || d->container_path[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "volume '%s' has no container path",
                       d->volume_id);
    }
    return mu_id_parse("persistence id", d->volume_id, id, sizeof(id), err);
}

int resource_details_parse(const char *text,
                           struct resource_details *out,
                           struct mu_error *err)
{
    if (strlen(text) >= RESERVATION_TEXT_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "the details of a resource are longer than %u "
                       "bytes",
                       RESERVATION_TEXT_MAX - 1);
    }
    struct resource_details d = {0};
    mu_auto_free char *copy = mu_xstrdup(text);
    char *rest = copy;
    const char *role = next_part(&rest, ' ');
    while (*rest != '\0') {
        read_word(&d, next_part(&rest, ' '));
    }
    if (d.count == 0 && strcmp(role, ANY_ROLE) != 0) {
        (void)resource_details_push(&d, false, role, NULL);
    }
    int status = check_stack(&d, err);
    status = status == 0 ? check_disk(&d, err) : status;
    mu_auto_free char *again = status == 0 ? resource_details_format(&d) : NULL;
    if (status == 0 && strcmp(again, text) != 0) {
        status =
            mu_fail(err, MU_E_INVALID, "'%.200s' is not a role with valid details", text);
    }
    if (status < 0) {
        resource_details_release(&d);
        return status;
    }
    *out = d;
    return 0;
}

int reservation_check(const char *text, struct mu_error *err)
{
    if (strchr(text, ' ') == NULL) {
        return mu_role_check(text, err);
    }
    struct resource_details d = {0};
    int status = resource_details_parse(text, &d, err);
    if (status == 0) {
        resource_details_release(&d);
    }
    return status;
}

/* ---- tests that need no parsing ---- */

size_t reservation_role_len(const char *text)
{
    return strcspn(text, " ");
}

bool reservation_has_role(const char *text, const char *role)
{
    size_t len = reservation_role_len(text);
    return strncmp(text, role, len) == 0 && role[len] == '\0';
}

bool reservation_is_dynamic(const char *text)
{
    /* Only the first reservation can be static. So if any reservation is dynamic, the
     * last reservation is dynamic. */
    return strstr(text, " dynamic=") != NULL;
}

bool reservation_is_volume(const char *text)
{
    return strstr(text, " volume=") != NULL;
}

/* The volume's principal with all that follows it. NULL: the resource is no volume. */
static const char *find_volume_principal(const char *text)
{
    const char *word = strchr(text, ' ') != NULL ? strstr(text, " volume=") : NULL;
    const char *comma = word != NULL ? strchr(word, ',') : NULL;
    return comma != NULL ? comma + 1 : NULL;
}

bool reservation_is_shared(const char *text)
{
    const char *principal = find_volume_principal(text);
    return principal != NULL &&
           strncmp(principal, SHARED_MARK_TEXT, strlen(SHARED_MARK_TEXT)) == 0;
}

int reservation_compare(const char *checked, const char *other)
{
    int order = strcmp(checked, other);
    const char *principal = order != 0 ? find_volume_principal(checked) : NULL;
    if (principal == NULL) {
        return order;
    }
    /* Include the comma that ends the principal. */
    size_t len = (size_t)(principal - checked) + strcspn(principal, ",") + 1;
    return strncmp(checked, other, len);
}

bool reservation_is_whole(const char *text)
{
    /* Most roles have no details, and strchr() tells that sooner than strstr(). */
    return strchr(text, ' ') != NULL &&
           (reservation_is_volume(text) || strstr(text, " mount=") != NULL);
}
