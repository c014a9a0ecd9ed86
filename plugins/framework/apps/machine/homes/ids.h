/* The ids of homes, which contain their numbers (numbers.h). */
#ifndef MU_APPS_MACHINE_HOMES_IDS_H
#define MU_APPS_MACHINE_HOMES_IDS_H

#include <muster/ids.h>

#define HOME_NO_NUMBER UINT32_MAX

struct scheduler;

/* Draw the id of a new home. */
void ids_draw(struct scheduler *s, uint32_t number, struct mu_uuid *out);
/* `id` ends with the id of a home. Returns HOME_NO_NUMBER if that has none. */
uint32_t ids_number(const char *id);

#endif
