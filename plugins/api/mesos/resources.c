/* See resources.h.
 *
 * The member `role` of a resource holds the role and, after a space, the details of a
 * reservation or a volume. Resources with different details are different entries, which
 * the short form adds up. For the full form, views/resource_details.h parses the
 * details. */
#include "resources.h"

#include <string.h>

#include "kit/alloc.h"
#include "kit/json_members.h"
#include "views/resource_details.h"

#define TEXT_MAX ((size_t)1024 * 1024)

/* ---- the short form ---- */

static void write_value(struct mu_jw *w, const struct mu_resource *r)
{
    if (r->type == MU_VALUE_SCALAR) {
        mu_jw_milli_double(w, r->scalar_milli);
        return;
    }
    struct mu_buf text;
    mu_buf_init(&text, TEXT_MAX);
    if (r->type == MU_VALUE_RANGES) {
        /* Mesos writes ranges as a string such as "[31000-32000, 40000-40010]". */
        mu_buf_putc(&text, '[');
        for (size_t i = 0; i < r->range_count; i++) {
            mu_buf_printf(&text, "%s%llu-%llu", i > 0 ? ", " : "",
                          (unsigned long long)r->ranges[i].begin,
                          (unsigned long long)r->ranges[i].end);
        }
        mu_buf_putc(&text, ']');
    } else {
        mu_buf_putc(&text, '{');
        for (size_t i = 0; i < r->item_count; i++) {
            mu_buf_printf(&text, "%s%s", i > 0 ? ", " : "", r->items[i]);
        }
        mu_buf_putc(&text, '}');
    }
    mu_jw_string(w, mu_buf_str(&text));
    mu_buf_release(&text);
}

/* Mesos always writes these four resources, even if they are 0. */
enum { STANDARD = 4 };
static const char *const standard[STANDARD] = {"disk", "mem", "gpus", "cpus"};

/* The index in `standard`, or STANDARD. */
static size_t standard_index(const char *name)
{
    size_t i = 0;
    /* Compare the first letter before strcmp(), because long answers call this very
     * often. */
    while (i < STANDARD &&
           (name[0] != standard[i][0] || strcmp(name, standard[i]) != 0)) {
        i++;
    }
    return i;
}

/* Write the sum of all resources with the name of r->v[at]. These resources are adjacent,
 * because the list is sorted by name. Returns how many resources were added up. */
static size_t write_sum(struct mu_jw *w, const struct mu_resources *r, size_t at)
{
    static char any[] = "*";
    size_t count = 1;
    while (at + count < r->count && strcmp(r->v[at + count].name, r->v[at].name) == 0) {
        count++;
    }
    mu_jw_key(w, r->v[at].name);
    if (count == 1) {
        write_value(w, &r->v[at]);
        return count;
    }
    struct mu_resources sum = {0};
    int rc = 0;
    for (size_t i = at; i < at + count && rc == 0; i++) {
        struct mu_resource part = r->v[i];
        part.role = any;
        const struct mu_resources one = {.v = &part, .count = 1, .cap = 1};
        rc = mu_resources_add(&sum, &one, NULL);
    }
    /* If the sum overflows, write only the first resource. */
    write_value(w, rc == 0 && sum.count == 1 ? &sum.v[0] : &r->v[at]);
    mu_resources_release(&sum);
    return count;
}

static void write_object(struct mu_jw *w, const struct mu_resources *r)
{
    int64_t sums[STANDARD] = {0};
    bool is_known[STANDARD] = {false};
    for (size_t i = 0; i < r->count; i++) {
        size_t k = standard_index(r->v[i].name);
        if (k < STANDARD) {
            /* Compute the sum only if this name has several entries, such as one for each
             * role. */
            sums[k] =
                is_known[k] ? mu_resources_scalar(r, standard[k]) : r->v[i].scalar_milli;
            is_known[k] = true;
        }
    }
    mu_jw_object_begin(w);
    for (size_t i = 0; i < STANDARD; i++) {
        mu_jw_key(w, standard[i]);
        mu_jw_milli_double(w, sums[i]);
    }
    for (size_t i = 0; i < r->count;) {
        i += standard_index(r->v[i].name) < STANDARD ? 1 : write_sum(w, r, i);
    }
    mu_jw_object_end(w);
}

void mso_write_resources(struct mu_jw *w, const char *key, const struct mu_resources *r)
{
    mu_jw_key(w, key);
    write_object(w, r);
}

void mso_write_quantities(struct mu_jw *w, const char *key, const struct mu_resources *r)
{
    plug_kv_object(w, key);
    for (size_t i = 0; i < r->count;) {
        i += write_sum(w, r, i);
    }
    mu_jw_object_end(w);
}

/* ---- by role ---- */

/* The length of the role in front of the details. */
static size_t role_len(const char *text)
{
    return strcspn(text, " ");
}

static bool has_same_role(const char *a, const char *b)
{
    size_t len = role_len(a);
    return len == role_len(b) && strncmp(a, b, len) == 0;
}

/* The resources of one role. The list borrows its entries. */
struct part {
    struct mu_resources r;
    struct mu_resource few[16];
    struct mu_resource *many;
};

static void part_take(struct part *p, const struct mu_resources *r, const char *role)
{
    *p = (struct part){0};
    if (r->count > PLUG_COUNT_OF(p->few)) {
        p->many = plug_alloc_array(r->count, sizeof(*p->many));
    }
    p->r.v = p->many != NULL ? p->many : p->few;
    for (size_t i = 0; i < r->count; i++) {
        if (has_same_role(r->v[i].role, role)) {
            p->r.v[p->r.count++] = r->v[i];
        }
    }
}

static void part_release(struct part *p)
{
    free(p->many);
}

typedef void (*write_cb)(struct mu_jw *w, const struct mu_resources *r);

static void write_role(struct mu_jw *w,
                       const struct mu_resources *r,
                       const char *role,
                       write_cb write)
{
    struct part p;
    part_take(&p, r, role);
    write(w, &p.r);
    part_release(&p);
}

/* Return true if r->v[at] is reserved and is the first resource with its role. In Mesos,
 * "*" is the role of resources that are not reserved. */
static bool begins_a_role(const struct mu_resources *r, size_t at)
{
    if (has_same_role(r->v[at].role, "*")) {
        return false;
    }
    for (size_t i = 0; i < at; i++) {
        if (has_same_role(r->v[i].role, r->v[at].role)) {
            return false;
        }
    }
    return true;
}

static void write_by_role(struct mu_jw *w,
                          const char *key,
                          const struct mu_resources *r,
                          write_cb write)
{
    plug_kv_object(w, key);
    for (size_t i = 0; i < r->count; i++) {
        if (begins_a_role(r, i)) {
            char *role = plug_copy(r->v[i].role, role_len(r->v[i].role));
            mu_jw_key(w, role);
            write_role(w, r, role, write);
            free(role);
        }
    }
    mu_jw_object_end(w);
}

void mso_write_unreserved(struct mu_jw *w, const char *key, const struct mu_resources *r)
{
    mu_jw_key(w, key);
    write_role(w, r, "*", write_object);
}

void mso_write_reserved(struct mu_jw *w, const char *key, const struct mu_resources *r)
{
    write_by_role(w, key, r, write_object);
}

/* ---- the full form ---- */

static void write_ranges(struct mu_jw *w, const struct mu_resource *r)
{
    plug_kv_object(w, "ranges");
    plug_kv_array(w, "range");
    for (size_t i = 0; i < r->range_count; i++) {
        mu_jw_object_begin(w);
        plug_kv_uint(w, "begin", r->ranges[i].begin);
        plug_kv_uint(w, "end", r->ranges[i].end);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

static void write_set(struct mu_jw *w, const struct mu_resource *r)
{
    plug_kv_object(w, "set");
    plug_kv_array(w, "item");
    for (size_t i = 0; i < r->item_count; i++) {
        mu_jw_string(w, r->items[i]);
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

static void
write_one(struct mu_jw *w, const struct mu_resource *r, const char *allocated_role)
{
    static const char *const types[] = {[MU_VALUE_SCALAR] = "SCALAR",
                                        [MU_VALUE_RANGES] = "RANGES",
                                        [MU_VALUE_SET] = "SET"};
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", r->name);
    mu_jw_kv_string(w, "type", types[r->type]);
    if (r->type == MU_VALUE_SCALAR) {
        plug_kv_object(w, "scalar");
        mu_jw_key(w, "value");
        mu_jw_milli_double(w, r->scalar_milli);
        mu_jw_object_end(w);
    } else if (r->type == MU_VALUE_RANGES) {
        write_ranges(w, r);
    } else {
        write_set(w, r);
    }
    plug_write_details(w, r->role);
    if (allocated_role != NULL) {
        plug_kv_object(w, "allocation_info");
        mu_jw_kv_string(w, "role", allocated_role);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

static void write_list(struct mu_jw *w, const struct mu_resources *r)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < r->count; i++) {
        write_one(w, &r->v[i], NULL);
    }
    mu_jw_array_end(w);
}

void mso_write_full(struct mu_jw *w, const char *key, const struct mu_resources *r)
{
    mu_jw_key(w, key);
    write_list(w, r);
}

void mso_write_allocated(struct mu_jw *w,
                         const char *key,
                         const struct plug_sums *sums,
                         bool is_offered)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < sums->count; i++) {
        const struct plug_sum *s = &sums->v[i];
        for (size_t k = 0; s->is_offered == is_offered && k < s->resources.count; k++) {
            write_one(w, &s->resources.v[k], s->role);
        }
    }
    mu_jw_array_end(w);
}

void mso_write_unreserved_full(struct mu_jw *w,
                               const char *key,
                               const struct mu_resources *r)
{
    mu_jw_key(w, key);
    write_role(w, r, "*", write_list);
}

void mso_write_reserved_full(struct mu_jw *w,
                             const char *key,
                             const struct mu_resources *r)
{
    write_by_role(w, key, r, write_list);
}
