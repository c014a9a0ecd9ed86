/* See row_readers.h. */
#include "master/driver/row_readers.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "master/driver/master_driver.h"
#include "scheduler_driver.h"

struct mu_reader {
    /* Exactly one of these three is set. It is the source of the rows. */
    const struct master_driver *master;
    struct scheduler_driver *scheduler;
    const struct mu_core *core;
    uint32_t type; /* used with `core` */
    char *key;     /* used with `scheduler` and `core` */
    struct master_task_reader *tasks;
    struct scheduler_task_place place;
};

struct mu_reader *row_reader_of_master(struct master_driver *r, const char *framework_id)
{
    struct mu_reader *reader = MU_NEW(struct mu_reader);
    reader->master = r;
    reader->tasks = master_task_reader_create(master_driver_machine(r), framework_id);
    return reader;
}

struct mu_reader *row_reader_of_scheduler(struct scheduler_driver *r, const char *app_id)
{
    struct mu_reader *reader = MU_NEW(struct mu_reader);
    reader->scheduler = r;
    mu_text_set(&reader->key, app_id);
    return reader;
}

struct mu_reader *
row_reader_whole(const struct mu_core *core, uint32_t type, const char *key)
{
    struct mu_reader *reader = MU_NEW(struct mu_reader);
    reader->core = core;
    reader->type = type;
    mu_text_set(&reader->key, key);
    return reader;
}

int row_reader_next(struct mu_reader *r, size_t max, mu_row_cb cb, void *arg)
{
    if (r->master != NULL) {
        return master_task_reader_next(master_driver_machine(r->master), r->tasks, max,
                                       cb, arg);
    }
    if (r->scheduler != NULL) {
        return scheduler_driver_read_tasks(r->scheduler, r->key, &r->place, max, cb, arg);
    }
    int rc = r->core->query(r->core, r->type, r->key, cb, arg);
    return rc < 0 ? rc : 0;
}

void row_reader_end(struct mu_reader *r)
{
    if (r != NULL) {
        master_task_reader_destroy(r->tasks);
        free(r->key);
        free(r);
    }
}
