/* Writes members that several endpoints show, in the form of Mesos' v0 endpoints. */
#ifndef MSO_OBJECTS_H
#define MSO_OBJECTS_H

#include "instance.h"

#include <muster/json_writer.h>

/* Write a time in seconds, as a double. */
void mso_write_time(struct mu_jw *w, const char *key, int64_t wall_ms);
void mso_write_attributes(struct mu_jw *w, const struct mu_pairs *p);
/* Write the member "flags", if the user may see the flags. */
void mso_write_flags(const struct plug_viewer *v, struct mu_jw *w);
/* Write the value of one flag under its name. Nothing is written if the value is empty or
 * if the user may not see the flags. */
void mso_write_flag(const struct plug_viewer *v, struct mu_jw *w, const char *name);
void mso_write_build(const struct mu_core *core, struct mu_jw *w);
/* Write the version of Mesos, and `own` as the version of Muster. */
void mso_write_version(struct mu_jw *w, const char *own);

void mso_write_strings(struct mu_jw *w,
                       const char *key,
                       const char *const *v,
                       size_t count);
/* Mesos writes labels as a list, because a key may occur several times. */
void mso_write_labels(struct mu_jw *w, const struct mu_pairs *labels);

/* Write the member "waiting_for", which describes what a master or an agent waits for.
 * Mesos does not have this member. If `what` is NULL, nothing is written. */
void mso_write_waiting(struct mu_jw *w, const char *what);
/* Write an empty list. Clients of Mesos expect some lists that Muster never fills. */
void mso_write_empty(struct mu_jw *w, const char *key);

#endif
