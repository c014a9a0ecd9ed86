/* Lists whose items have the member `next`, and perhaps `prev`. A list is a pointer to
 * its first item, and NULL if it is empty. The lists do not own their items. `head` is
 * the address of the list. The macros use their arguments several times. */
#ifndef PLUG_LIST_H
#define PLUG_LIST_H

#include <stddef.h>
#include <string.h>

/* Take the item out of a list with `next` only. The item must be in the list. O(n). */
#define PLUG_UNLINK(head, item)                                                          \
    do {                                                                                 \
        __typeof__(item) *at_ = (head);                                                  \
        while (*at_ != (item)) {                                                         \
            at_ = &(*at_)->next;                                                         \
        }                                                                                \
        *at_ = (item)->next;                                                             \
    } while (0)

/* Add the item at the front of a list with `next` and `prev`. Its `prev` must be NULL. */
#define PLUG_DLIST_ADD(head, item)                                                       \
    do {                                                                                 \
        (item)->next = *(head);                                                          \
        if (*(head) != NULL) {                                                           \
            (*(head))->prev = (item);                                                    \
        }                                                                                \
        *(head) = (item);                                                                \
    } while (0)

/* Take the item out of a list with `next` and `prev`. O(1). */
#define PLUG_DLIST_REMOVE(head, item)                                                    \
    do {                                                                                 \
        *((item)->prev != NULL ? &(item)->prev->next : (head)) = (item)->next;           \
        if ((item)->next != NULL) {                                                      \
            (item)->next->prev = (item)->prev;                                           \
        }                                                                                \
    } while (0)

/* For qsort() and bsearch() on an array of strings. */
static inline int plug_compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

#endif
