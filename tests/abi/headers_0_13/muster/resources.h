/* Resources with exact arithmetic. A resource has a name and a role, and its value is a
 * number, a list of ranges or a set of strings.
 *
 * Numbers are in thousandths: CPUs in thousandths of a CPU, memory and disk in
 * thousandths of a MiB. A struct mu_resources is always sorted by name and role and has
 * no empty entries. Its ranges are sorted and merged where they touch. When resources are
 * added, entries with the same name and role are merged. Subtracting a part that is not
 * there is an error and changes nothing. */
#ifndef MU_RESOURCES_H
#define MU_RESOURCES_H

#include <muster/buf.h>
#include <muster/error.h>

MU_EXTERN_C_BEGIN

enum mu_value_type { MU_VALUE_SCALAR = 1, MU_VALUE_RANGES, MU_VALUE_SET };

struct mu_range {
    uint64_t begin, end; /* both belong to the range */
};

struct mu_resource {
    char *name;
    /* "*" means unreserved. Since 0.5, a space and the details of a reservation or volume
     * may follow the role's name. */
    char *role;
    uint32_t type;
    int64_t scalar_milli;
    struct mu_range *ranges;
    size_t range_count;
    char **items; /* sorted, unique */
    size_t item_count;
};

struct mu_resources {
    struct mu_resource *v;
    size_t count, cap;
};

MU_API void mu_resources_init(struct mu_resources *r); /* same as zeroing */
MU_API void mu_resources_release(struct mu_resources *r);
/* dst must be initialized. Its old content is freed. */
MU_API void mu_resources_copy(struct mu_resources *dst, const struct mu_resources *src);
MU_API bool mu_resources_empty(const struct mu_resources *r);
MU_API bool mu_resources_equal(const struct mu_resources *a,
                               const struct mu_resources *b);
MU_API bool mu_resources_contains(const struct mu_resources *whole,
                                  const struct mu_resources *part);
/* Add `more` to dst. Returns MU_E_INVALID and leaves dst unchanged if two values with the
 * same name have different types, or if a number would overflow. */
MU_API MU_NODISCARD int mu_resources_add(struct mu_resources *dst,
                                         const struct mu_resources *more,
                                         struct mu_error *err);
/* Subtract `less` from dst. Returns MU_E_INVALID and leaves dst unchanged if dst does not
 * contain `less`. */
MU_API MU_NODISCARD int mu_resources_subtract(struct mu_resources *dst,
                                              const struct mu_resources *less,
                                              struct mu_error *err);

MU_API MU_NODISCARD int mu_resources_add_scalar(struct mu_resources *dst,
                                                const char *name,
                                                const char *role,
                                                int64_t milli,
                                                struct mu_error *err);
MU_API MU_NODISCARD int mu_resources_add_range(struct mu_resources *dst,
                                               const char *name,
                                               const char *role,
                                               uint64_t begin,
                                               uint64_t end,
                                               struct mu_error *err);
MU_API MU_NODISCARD int mu_resources_add_item(struct mu_resources *dst,
                                              const char *name,
                                              const char *role,
                                              const char *item,
                                              struct mu_error *err);

/* The sum over all roles, in thousandths. 0 if there is no such resource. */
MU_API int64_t mu_resources_scalar(const struct mu_resources *r, const char *name);
/* Return the entry with this name and role, or NULL if there is none. If role is NULL,
 * return the first entry with the name. */
MU_API const struct mu_resource *
mu_resources_find(const struct mu_resources *r, const char *name, const char *role);
/* True if the ranges called "ports" of any role contain this port. */
MU_API bool mu_resources_has_port(const struct mu_resources *r, uint64_t port);

/* Parse a text such as "cpus:4;mem:4096;ports:[31000-32000,33000-33010];zone:{a,b}". An
 * entry is name:value or name(role):value. Entries without a role get default_role.
 * Numbers are rounded to 3 decimals, half to even. The error text names the wrong entry.
 * out is written on success only, and its old content is not freed. */
MU_API MU_NODISCARD int mu_resources_parse(const char *text,
                                           const char *default_role,
                                           struct mu_resources *out,
                                           struct mu_error *err);
/* Write the text that mu_resources_parse reads. */
MU_API void mu_resources_format(const struct mu_resources *r, struct mu_buf *out);

/* Parse a number such as "0.3", "3", ".3", "+1" or "1e1" into thousandths. It is rounded
 * to 3 decimals, half to even. The text must contain nothing else. */
MU_API MU_NODISCARD int
mu_milli_parse(const char *text, int64_t *out_milli, struct mu_error *err);
MU_API MU_NODISCARD int
mu_milli_from_double(double v, int64_t *out_milli, struct mu_error *err);

MU_EXTERN_C_END
#endif
