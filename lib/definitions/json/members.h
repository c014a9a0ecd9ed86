/* Writes members that occur in many answers. */
#ifndef MRT_JSON_MEMBERS_H
#define MRT_JSON_MEMBERS_H

#include <muster/json_writer.h>
#include <muster/task.h>

void mrt_strings_write(struct mu_jw *w, const char *key, const struct mu_strings *s);
void mrt_pairs_write(struct mu_jw *w, const char *key, const struct mu_pairs *p);
/* Write a wall-clock time as an ISO 8601 string. */
void mrt_time_write(struct mu_jw *w, const char *key, int64_t wall_ms);

#endif
