/* See ids.h. An id has the form "xxxxxxxx-NNNN-4a11-x0ce-xxxxxxxxxxxx", where NNNN is
 * the number. 82 bits stay random, and one older id in 16 million has these marks. */
#include "machine/homes/ids.h"

#include <stdio.h>
#include <string.h>

#include "domain/uuid.h"
#include "machine/machine.h"

enum { ID_LEN = 36, NUMBER_AT = 9, FIRST_MARK_AT = 15, SECOND_MARK_AT = 20 };
static const char first_mark[3] = {'a', '1', '1'}, second_mark[3] = {'0', 'c', 'e'};

void ids_draw(struct scheduler *s, uint32_t number, struct mu_uuid *out)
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

uint32_t ids_number(const char *id)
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
