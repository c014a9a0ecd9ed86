/* An arena holds many small allocations that are freed together, for example at the end
 * of an HTTP request.
 *
 * A single allocation cannot be freed. All allocations are freed by mu_arena_reset() or
 * mu_arena_release(). A reset keeps the first block, so an arena that is used again and
 * again needs no new memory. A zeroed struct is an empty arena. */
#ifndef MU_BASE_ARENA_H
#define MU_BASE_ARENA_H

#include <stdarg.h>
#include <stddef.h>

struct mu_arena_block;

struct mu_arena {
    struct mu_arena_block *blocks; /* the current block comes first */
    size_t used;                   /* bytes in the current block */
    size_t total;                  /* bytes that were allocated since the last reset */
};

void mu_arena_init(struct mu_arena *a);
void mu_arena_release(struct mu_arena *a);
/* Free all allocations, but keep one block. */
void mu_arena_reset(struct mu_arena *a);
/* Never returns NULL. The memory is aligned for any type. */
void *mu_arena_alloc(struct mu_arena *a, size_t size);
void *mu_arena_calloc(struct mu_arena *a, size_t count, size_t size);
/* Returns NULL for NULL. */
char *mu_arena_strdup(struct mu_arena *a, const char *s);
/* Copies len bytes and adds a '\0'. */
char *mu_arena_memdup(struct mu_arena *a, const void *data, size_t len);
char *mu_arena_printf(struct mu_arena *a, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

#define MU_ARENA_NEW(a, type) ((type *)mu_arena_calloc((a), 1, sizeof(type)))

#endif
