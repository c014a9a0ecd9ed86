#include "cleanup.h"

#include <stdio.h>

#include "codec.h"
#include "common/jobs.h"
#include "helper/state_dir.h"
#include "link.h"
#include "machine.h"
#include "network.h"
#include "reap.h"
#include "spawn.h"

static void report(struct nat_container *c)
{
    struct nat_instance *n = c->n;
    if (c->cleaned.code < 0) {
        n->host->log(n->host, MU_WARN, "clean-up of a native container failed",
                     "container=%s error=%s", c->id.s, c->cleaned.text);
    }
    const struct nat_event ev = {.type = NAT_EV_CLEANED,
                                 .code = c->cleaned.code,
                                 .text = c->cleaned.text,
                                 .status = &c->cleaned.status};
    /* If the agent is stopping, drop the event. The next recovery examines the container
     * again. */
    if (!n->is_stopping) {
        c->handle(c, &ev);
    }
}

static void report_cleaned(void *arg)
{
    struct nat_container *c = arg;
    if (c->cleaned.code < 0 || c->n->is_stopping) {
        report(c); /* keep the network: processes may still use it */
    } else {
        nat_container_disconnect(c, report);
    }
}

/* On a worker thread: remove the state directory. */
static void remove_directory(void *arg)
{
    /* The container is not freed before the machine gets NAT_EV_CLEANED. */
    struct nat_container *c = arg;
    c->cleaned = (struct nat_message){.type = NAT_CLEANED};
    int rc = nat_state_remove(c->state_dir);
    if (rc < 0) {
        c->cleaned.code = rc;
        snprintf(c->cleaned.text, sizeof(c->cleaned.text), "remove '%s': %s",
                 c->state_dir, mu_strerror(rc));
    }
}

static void on_cleaner_message(void *arg, const struct nat_message *m)
{
    struct nat_container *c = arg;
    if (m->type == NAT_CLEANED) {
        c->cleaned = *m;
    }
}

static void on_cleaner_ended(void *arg)
{
    struct nat_container *c = arg;
    /* The clean-up is over when its connection ends, with or without an answer. */
    nat_link_close(c->cleaner);
    c->cleaner = NULL;
    nat_reap(c->n, c->cleaner_pid);
    report_cleaned(c);
}

/* Start `muster-container clean`, and connect to it. */
static int spawn_cleaner(struct nat_container *c, struct mu_error *err)
{
    struct nat_instance *n = c->n;
    struct nat_spawn s = {.helper = n->helper, .mode = "clean", .id = c->id.s};
    int rc = nat_spawn(&s, err);
    if (rc < 0) {
        return rc;
    }
    c->cleaner_pid = s.pid;
    rc = nat_link_open(n, s.fd, &c->cleaner, err);
    if (rc < 0) {
        /* The helper ends by itself when its connection ends. */
        nat_reap(n, s.pid);
    }
    return rc;
}

void nat_cleanup_start(struct nat_container *c, const struct nat_effect *fx)
{
    static const struct nat_link_events events = {on_cleaner_message, on_cleaner_ended};
    struct nat_instance *n = c->n;
    if (fx->is_simple) {
        /* This is the usual case. It does not need a process of its own. */
        plug_jobs_work(&n->jobs, remove_directory, report_cleaned, c);
        return;
    }
    uint32_t flags = (fx->is_removing ? (uint32_t)NAT_REMOVE : 0u) |
                     (fx->is_forced ? (uint32_t)NAT_FORCE : 0u);
    struct nat_out out = {0};
    struct mu_error err;
    /* This is the result if the helper dies before it answers. */
    c->cleaned = (struct nat_message){
        .type = NAT_CLEANED, .code = MU_E_UNKNOWN_OUTCOME, .text = "clean-up failed"};
    int rc = spawn_cleaner(c, &err);
    if (rc < 0) {
        c->cleaned.code = rc;
        snprintf(c->cleaned.text, sizeof(c->cleaned.text), "%s", err.text);
        plug_jobs_later(&n->jobs, report_cleaned, c);
        return;
    }
    nat_link_listen(c->cleaner, &events, c);
    if (nat_codec_clean(c->state_dir, flags, n->destroy_timeout_ms, &out)) {
        nat_link_send(c->cleaner, &out);
    }
    nat_out_release(&out);
}
