/* Memory allocation that never returns NULL, and macros for the ownership of local
 * pointers.
 *
 * If there is no memory, these functions print the size and abort. Aborting is safe,
 * because Muster is designed so that a process may crash at any time without losing data.
 * Returning an error would need thousands of error branches that no test can reach. If a
 * peer chooses a size, limit it before you allocate. Release all memory with free(). Any
 * thread may call these functions. */
#ifndef MU_BASE_ALLOC_H
#define MU_BASE_ALLOC_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* For size 0, the result is still a valid pointer that must be freed. */
void *mu_xalloc(size_t size) __attribute__((malloc, returns_nonnull));
/* The memory is zeroed. */
void *mu_xcalloc(size_t count, size_t size) __attribute__((malloc, returns_nonnull));
void *mu_xrealloc(void *p, size_t size) __attribute__((returns_nonnull));
/* Like mu_xrealloc(p, count * size), but aborts if the product overflows. */
void *mu_xrealloc_array(void *p, size_t count, size_t size)
    __attribute__((returns_nonnull));
/* Returns NULL for NULL, so callers can copy an optional string without a check. */
char *mu_xstrdup(const char *s);
/* Copies at most len bytes of s, up to its first '\0', and adds a '\0'. */
char *mu_xstrndup(const char *s, size_t len) __attribute__((returns_nonnull));
void *mu_xmemdup(const void *data, size_t len) __attribute__((returns_nonnull));
/* Like printf() into new memory. */
char *mu_xasprintf(const char *fmt, ...)
    __attribute__((format(printf, 1, 2), returns_nonnull));

/* Allocate a zeroed object: struct x *p = MU_NEW(struct x); */
#define MU_NEW(type) ((type *)mu_xcalloc(1, sizeof(type)))

/* Free the pointer that pp points to. The compiler calls this function for a variable
 * that is declared with mu_auto_free, when the variable goes out of scope. */
static inline void mu_cleanup_free(void *pp)
{
    void *p;
    /* pp may point to a pointer of any type. A cast would break the aliasing rules. */
    memcpy(&p, pp, sizeof(p));
    free(p);
}
#define mu_auto_free __attribute__((cleanup(mu_cleanup_free)))

/* Declare an empty struct mu_buf that is released when it goes out of scope. */
#define MU_AUTO_BUF(name, max_bytes)                                                     \
    __attribute__((cleanup(mu_buf_release))) struct mu_buf name = {.max = (max_bytes)}

static inline void *mu_steal_pointer(void *pp)
{
    void *p;
    void *none = NULL;
    memcpy(&p, pp, sizeof(p));
    memcpy(pp, &none, sizeof(none));
    return p;
}
/* Return the pointer in *pp and set *pp to NULL, so that mu_auto_free does not free it:
 * return mu_steal(&text); */
#define mu_steal(pp) ((__typeof__(*(pp)))mu_steal_pointer(pp))

/* ptr points to `member` inside a struct of `type`. Return a pointer to that struct. The
 * sizeof term adds 0, and only lets the compiler check the type of ptr. */
#define mu_container_of(ptr, type, member)                                               \
    ((type *)((uintptr_t)(ptr)-offsetof(type, member) +                                  \
              0 * sizeof((ptr) == &((type *)0)->member)))

#define MU_COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

#endif
