/* See members.h. */
#include "definitions/json/members.h"

#include <muster/time.h>

#include "kit/json_members.h"

void mrt_strings_write(struct mu_jw *w, const char *key, const struct mu_strings *s)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < s->count; i++) {
        mu_jw_string(w, s->v[i]);
    }
    mu_jw_array_end(w);
}

void mrt_pairs_write(struct mu_jw *w, const char *key, const struct mu_pairs *p)
{
    plug_kv_object(w, key);
    for (size_t i = 0; i < p->count; i++) {
        mu_jw_kv_string(w, p->v[i].key, p->v[i].value);
    }
    mu_jw_object_end(w);
}

void mrt_time_write(struct mu_jw *w, const char *key, int64_t wall_ms)
{
    char text[MU_TIME_TEXT];
    mu_time_format(wall_ms, text);
    mu_jw_kv_string(w, key, text);
}
