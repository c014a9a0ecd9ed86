/* See numbers.h. */
#include "machine/homes/numbers.h"

#include <muster/network.h>

#include "base/alloc.h"
#include "base/parse.h"

uint32_t numbers_find_free(const struct scheduler *s, const char *app_id)
{
    uint32_t count = 0, number = 0;
    for (struct sched_home *h = homes_first(s, app_id); h != NULL; h = homes_next(s, h)) {
        count++;
    }
    mu_auto_free bool *is_taken = mu_xcalloc((size_t)count + 1, sizeof(*is_taken));
    for (struct sched_home *h = homes_first(s, app_id); h != NULL; h = homes_next(s, h)) {
        if (h->state != HOME_GIVEN_UP && h->number < count) {
            is_taken[h->number] = true;
        }
    }
    while (is_taken[number]) {
        number++;
    }
    return number;
}

uint32_t numbers_of_task(const struct mu_task_info *task)
{
    const char *text = mu_pairs_get(&task->labels, MU_LABEL_NUMBER);
    uint64_t number;
    return text != NULL && mu_parse_u64(text, &number, NULL) == 0 &&
                   number < HOME_NO_NUMBER
               ? (uint32_t)number
               : HOME_NO_NUMBER;
}

void numbers_settle(const struct scheduler *s, struct sched_home *h)
{
    /* An adopted home may have the number of one that was made while it was unknown. */
    for (const struct sched_home *other = homes_first(s, h->app_id); other != NULL;
         other = homes_next(s, other)) {
        if (other != h && other->number == h->number && other->task != NULL &&
            other->state != HOME_GIVEN_UP) {
            h->number = HOME_NO_NUMBER;
        }
    }
    if (h->number == HOME_NO_NUMBER) {
        h->number = numbers_find_free(s, h->app_id);
    }
}
