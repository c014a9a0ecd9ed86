/* See turns.h. */
#include "master/machine/offers/allocator/turns.h"

#include "base/list.h"
#include "master/machine/offers/allocator/allocator.h"

void turns_add(struct allocator *al, struct alloc_agent *a)
{
    al->has_news = al->has_news || a->is_active;
    if (a->is_active && !a->is_touched) {
        mu_list_remove(&a->turn);
        mu_list_append(&al->touched, &a->turn);
        a->is_touched = true;
    }
}

void turns_add_open(struct allocator *al)
{
    mu_list_foreach_safe (node, &al->open) {
        turns_add(al, mu_list_entry(node, struct alloc_agent, turn));
    }
}
