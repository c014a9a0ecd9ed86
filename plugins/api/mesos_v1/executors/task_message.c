/* See task_message.h. */
#include "executors/task_message.h"

#include <errno.h>

#include "mesos/fields.h"
#include "mesos/json_write.h"
#include "mesos/task_write.h"
#include "mesos/wire.h"

int task_message_write(const struct mu_task_info *task, bool is_json, struct mu_buf *out)
{
    Mesos__V1__TaskInfo *m = mesos_task_create(task, false);
    if (is_json) {
        struct mu_jw w;
        mu_jw_init(&w, out);
        mesos_json_write(&w, &m->base);
    } else {
        (void)mesos_wire_write(out, &m->base);
    }
    mesos_message_destroy(&m->base);
    return mu_buf_ok(out) ? 0 : -E2BIG;
}
