/* See numbers.h. An id has the form "xxxxxxxx-NNNN-4a11-x0ce-xxxxxxxxxxxx", where NNNN is
 * the number. 82 bits stay random, and one older id in 16 million has these marks. */
#include "machine/homes/numbers.h"

#include <stdio.h>
#include <string.h>

#include <muster/network.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "domain/uuid.h"
#include "machine/machine.h"

enum { ID_LEN = 36, NUMBER_AT = 9, FIRST_MARK_AT = 15, SECOND_MARK_AT = 20 };
static const char first_mark[3] = {'a', '1', '1'}, second_mark[3] = {'0', 'c', 'e'};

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

void numbers_draw_id(struct scheduler *s, uint32_t number, struct mu_uuid *out)
{
    mu_uuid_draw(&s->prng, out);
    if (number <= UINT16_MAX) {
        char digits[5];
        (void)snprintf(digits, sizeof(digits), "%04x", (unsigned)number);
        memcpy(out->s + NUMBER_AT, digits, 4);
        memcpy(out->s + FIRST_MARK_AT, first_mark, sizeof(first_mark));
        memcpy(out->s + SECOND_MARK_AT, second_mark, sizeof(second_mark));
    }
}

uint32_t numbers_of_id(const char *id)
{
    size_t len = strlen(id);
    const char *uuid = id + (len > ID_LEN ? len - ID_LEN : 0);
    bool has = len >= ID_LEN && strspn(uuid + NUMBER_AT, "0123456789abcdef") == 4 &&
               memcmp(uuid + FIRST_MARK_AT, first_mark, sizeof(first_mark)) == 0 &&
               memcmp(uuid + SECOND_MARK_AT, second_mark, sizeof(second_mark)) == 0;
    uint32_t number = 0;
    for (const char *c = uuid + NUMBER_AT; has && c < uuid + NUMBER_AT + 4; c++) {
        number = number * 16 + (uint32_t)(*c <= '9' ? *c - '0' : *c - 'a' + 10);
    }
    return has ? number : HOME_NO_NUMBER;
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
