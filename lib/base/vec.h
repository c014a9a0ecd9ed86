/* Macros for arrays that grow. They work with any struct that has the members v, count
 * and cap.
 *
 * A zeroed struct is an empty array. The array owns its memory, but not what its items
 * point to. The macros use their argument `vec` several times, so it must not have side
 * effects. Adding n items takes O(n) time.
 */
#ifndef MU_BASE_VEC_H
#define MU_BASE_VEC_H

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

/* Declare an array without naming its type: MU_VEC(struct x *) items; */
#define MU_VEC(type)                                                                     \
    struct {                                                                             \
        type *v;                                                                         \
        size_t count, cap;                                                               \
    }

/* Enlarge v, if needed, to at least count + extra items. Updates *cap. */
void *mu_vec_grow(void *v, size_t count, size_t extra, size_t *cap, size_t item_size);
static inline void *
mu_vec_room(void *v, size_t count, size_t extra, size_t *cap, size_t item_size)
{
    return extra == 1 && count < *cap ? v : mu_vec_grow(v, count, extra, cap, item_size);
}

#define MU_VEC_RESERVE(vec, extra)                                                       \
    ((vec)->v =                                                                          \
         mu_vec_room((vec)->v, (vec)->count, (extra), &(vec)->cap, sizeof(*(vec)->v)))

#define MU_VEC_PUSH(vec, item)                                                           \
    do {                                                                                 \
        MU_VEC_RESERVE(vec, 1);                                                          \
        (vec)->v[(vec)->count] = (item);                                                 \
        (vec)->count++;                                                                  \
    } while (0)

/* Append a zeroed item. Afterwards it is (vec)->v[(vec)->count - 1]. */
#define MU_VEC_PUSH_ZERO(vec)                                                            \
    do {                                                                                 \
        MU_VEC_RESERVE(vec, 1);                                                          \
        memset(&(vec)->v[(vec)->count], 0, sizeof(*(vec)->v));                           \
        (vec)->count++;                                                                  \
    } while (0)

/* Insert an item at index `at`, which may be from 0 to count. */
#define MU_VEC_INSERT(vec, at, item)                                                     \
    do {                                                                                 \
        size_t mu_at_ = (at);                                                            \
        MU_PRE(mu_at_ <= (vec)->count);                                                  \
        MU_VEC_RESERVE(vec, 1);                                                          \
        memmove(&(vec)->v[mu_at_ + 1], &(vec)->v[mu_at_],                                \
                ((vec)->count - mu_at_) * sizeof(*(vec)->v));                            \
        (vec)->v[mu_at_] = (item);                                                       \
        (vec)->count++;                                                                  \
    } while (0)

/* Remove the item at index `at`. The others keep their order. */
#define MU_VEC_REMOVE(vec, at)                                                           \
    do {                                                                                 \
        size_t mu_at_ = (at);                                                            \
        MU_PRE(mu_at_ < (vec)->count);                                                   \
        memmove(&(vec)->v[mu_at_], &(vec)->v[mu_at_ + 1],                                \
                ((vec)->count - mu_at_ - 1) * sizeof(*(vec)->v));                        \
        (vec)->count--;                                                                  \
    } while (0)

/* Remove the item at index `at` in O(1) time. The last item takes its place. */
#define MU_VEC_REMOVE_SWAP(vec, at)                                                      \
    do {                                                                                 \
        size_t mu_at_ = (at);                                                            \
        MU_PRE(mu_at_ < (vec)->count);                                                   \
        (vec)->count--;                                                                  \
        (vec)->v[mu_at_] = (vec)->v[(vec)->count];                                       \
    } while (0)

#define MU_VEC_CLEAR(vec) ((void)((vec)->count = 0))

/* Free the memory. The array is empty afterwards and can be used again. */
#define MU_VEC_RELEASE(vec)                                                              \
    do {                                                                                 \
        free((vec)->v);                                                                  \
        (vec)->v = NULL;                                                                 \
        (vec)->count = 0;                                                                \
        (vec)->cap = 0;                                                                  \
    } while (0)

#endif
