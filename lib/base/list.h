/* A doubly linked list. Embed struct mu_list in each item, and use a separate struct
 * mu_list as the head.
 *
 * The list does not own the items. Call mu_list_init() for the head and for each node. A
 * node that is in no list points to itself, so mu_list_remove() may be called twice.
 */
#ifndef MU_BASE_LIST_H
#define MU_BASE_LIST_H

#include <stdbool.h>
#include <stddef.h>

#include "base/alloc.h"

struct mu_list {
    struct mu_list *next, *prev;
};

static inline void mu_list_init(struct mu_list *l)
{
    l->next = l;
    l->prev = l;
}
static inline bool mu_list_empty(const struct mu_list *head)
{
    return head->next == head;
}
/* Return true if the node is in a list. The node must be initialised. */
static inline bool mu_list_linked(const struct mu_list *node)
{
    return node->next != node;
}
static inline void mu_list_insert_before(struct mu_list *at, struct mu_list *node)
{
    node->next = at;
    node->prev = at->prev;
    at->prev->next = node;
    at->prev = node;
}
/* Add a node at the end. It must not be in a list. */
static inline void mu_list_append(struct mu_list *head, struct mu_list *node)
{
    mu_list_insert_before(head, node);
}
static inline void mu_list_prepend(struct mu_list *head, struct mu_list *node)
{
    mu_list_insert_before(head->next, node);
}
static inline void mu_list_remove(struct mu_list *node)
{
    node->prev->next = node->next;
    node->next->prev = node->prev;
    mu_list_init(node);
}
/* Return the first node. NULL: the list is empty. */
static inline struct mu_list *mu_list_first(const struct mu_list *head)
{
    return head->next != head ? head->next : NULL;
}
/* Remove and return the first node. NULL: the list is empty. */
static inline struct mu_list *mu_list_pop(struct mu_list *head)
{
    struct mu_list *node = mu_list_first(head);
    if (node != NULL) {
        mu_list_remove(node);
    }
    return node;
}
/* Move all nodes of `from` to the end of `to`. */
static inline void mu_list_splice(struct mu_list *to, struct mu_list *from)
{
    if (from->next != from) {
        from->next->prev = to->prev;
        to->prev->next = from->next;
        from->prev->next = to;
        to->prev = from->prev;
        mu_list_init(from);
    }
}

#define mu_list_entry(node, type, member) mu_container_of(node, type, member)

/* For the loops below: the item whose node is at this offset, or NULL for the head. */
static inline void *
mu_list_item(const struct mu_list *head, struct mu_list *node, size_t offset)
{
    return node != head ? (char *)node - offset : NULL;
}

/* NOLINTBEGIN(bugprone-macro-parentheses): the loops declare the name they get */
/* The list must not change in this loop:
 * mu_list_foreach (node, &head) { struct x *x = mu_list_entry(node, struct x, link); } */
#define mu_list_foreach(node, head)                                                      \
    for (struct mu_list *node = (head)->next; node != (head); node = node->next)
/* In this loop, the current node may be removed and freed, but no other node. */
#define mu_list_foreach_safe(node, head)                                                 \
    for (struct mu_list *node = (head)->next, *node##_next = node->next; node != (head); \
         node = node##_next, node##_next = node->next)
/* The same two loops over the items: mu_list_each (struct x, x, &head, link) { use(x); }
 */
#define mu_list_each(type, x, head, member)                                              \
    for (type *x = mu_list_item(head, (head)->next, offsetof(type, member)); x != NULL;  \
         x = mu_list_item(head, x->member.next, offsetof(type, member)))
#define mu_list_each_safe(type, x, head, member)                                         \
    for (type *x = mu_list_item(head, (head)->next, offsetof(type, member)), *x##_next;  \
         x != NULL &&                                                                    \
         (x##_next = mu_list_item(head, x->member.next, offsetof(type, member)), true);  \
         x = x##_next)
/* NOLINTEND(bugprone-macro-parentheses) */

#endif
