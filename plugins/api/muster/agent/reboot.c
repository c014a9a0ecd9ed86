/* See reboot.h. */
#include "agent/reboot.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/program_run.h"
#include "requests/answers.h"

struct reboot_order {
    struct mst *m;
    struct mu_http_exchange *x;
};

void mst_on_boot(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    struct mst *m = arg;
    char id[64];
    if (plug_read_file(AT_FDCWD, "/proc/sys/kernel/random/boot_id", id, sizeof(id)) <=
        0) {
        mst_refuse(m, x, 500, "The agent cannot read /proc/sys/kernel/random/boot_id.");
        return;
    }
    id[strcspn(id, "\n")] = '\0';
    struct mst_object o;
    mst_object_begin(&o);
    mu_jw_kv_string(&o.w, "boot_id", id);
    mu_jw_kv_bool(&o.w, "allowed", m->allows_reboot);
    mst_object_reply(&o, m, x);
}

static void on_systemctl_ended(void *arg, const struct program_result *result)
{
    struct reboot_order *o = arg;
    struct mst *m = o->m;
    if (result->status < 0) {
        mst_refuse(m, o->x, 500,
                   "'systemctl reboot' has failed, and the agent's log may say why: %s.",
                   result->err.text);
    } else {
        mst_on_boot(m, o->x, NULL);
    }
    free(o);
    plug_jobs_end(&m->jobs);
}

void mst_on_reboot(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    struct mst *m = arg;
    if (m->is_stopping) {
        mst_refuse(m, x, 503, "The agent is stopping.");
        return;
    }
    if (!m->allows_reboot) {
        mst_refuse(m, x, 409, "This agent runs without --allow_reboot.");
        return;
    }
    m->host->log(m->host, MU_WARN, "rebooting the host", "principal=%s",
                 req->principal != NULL ? req->principal : "");
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment */
    const char *path = getenv("PATH");
    mu_auto_free char *path_entry = plug_format("PATH=%s", path != NULL ? path : "");
    struct mu_buf input;
    mu_buf_init(&input, 1);
    const struct program_order order = {.program = "systemctl",
                                        .verb = "reboot",
                                        .input = &input,
                                        .answer_max = 4096,
                                        .limit_ms = 30000,
                                        .env = (char *[]){path_entry, NULL},
                                        .dir = "/"};
    struct reboot_order *o = PLUG_NEW(struct reboot_order);
    *o = (struct reboot_order){m, x};
    plug_jobs_begin(&m->jobs);
    (void)program_run_begin(m->host, &order, on_systemctl_ended,
                            o); /* it ends by itself */
}
