/* The executors of a framework in the answers of masters. As in Mesos, the list has no
 * entry for a task that runs a plain command. */
#ifndef MSO_EXECUTORS_H
#define MSO_EXECUTORS_H

#include "instance.h"

#include <muster/json_writer.h>

/* Write the list "executors". */
void mso_write_executors(const struct plug_viewer *v,
                         struct mu_jw *w,
                         const char *framework_id);

#endif
