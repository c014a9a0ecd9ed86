/* See with_master.h. */
#include "agent/driver/with_master.h"

struct with_master {
    const char *master;
    mu_row_cb cb;
    void *arg;
};

static void add_master(void *arg, const void *data)
{
    const struct with_master *w = arg;
    struct mu_agent_row row = *(const struct mu_agent_row *)data;
    row.master = w->master;
    w->cb(w->arg, &row);
}

int with_master_query(const struct agent *machine,
                      const char *master,
                      mu_row_cb cb,
                      void *arg)
{
    struct with_master w = {master, cb, arg};
    return agent_query(machine, MU_Q_LOCAL_AGENT, NULL, add_master, &w);
}
