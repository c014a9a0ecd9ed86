/* The clean-up is a process of its own, because it may have to wait for the kernel
 * (processes in uninterruptible sleep, groups that stay busy). The agent's loop must not
 * wait.
 *
 * Only the control socket decides whether the supervisor lives. Pids from the file
 * "record" (state_dir.h) are used only if the host has not been rebooted and the process
 * has the recorded start time. */
#include "clean.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "channel.h"
#include "fault.h"
#include "groups.h"
#include "kit/files.h"
#include "procs.h"
#include "spec.h"
#include "state_dir.h"

#define WAIT_MS 5
#define DEFAULT_TIMEOUT_MS 10000u
#define SURE_PASSES 2u /* a single pass may miss processes that are forked meanwhile */
/* The clean-up searches for the container's processes in repeated passes. On a host where
 * processes start and end all the time, every pass may meet a process whose owner it
 * cannot tell (is_unsure in struct clean). So the clean-up also succeeds if the passes
 * have found nothing for this long. */
#define UNSURE_MS 500u
#define ENDING_MS 2000u
#define KTHREADD 2 /* the parent of all threads of the kernel */

struct clean {
    struct nat_spec ask;    /* the NAT_CLEAN frame */
    struct nat_spec record; /* zeroed if there is no record */
    struct nat_status status;
    struct nat_fault fault;
    bool is_same_boot;
    /* The last pass could not decide whether some process belongs to the container. */
    bool is_unsure;
};

static bool supervisor_lives(const struct clean *c)
{
    int fd = nat_state_connect(c->ask.state_dir);
    plug_close(fd);
    return fd >= 0 || fd == -EAGAIN;
}

/* Return the pid of the recorded supervisor, or 0 if that process has ended. */
static pid_t recorded_pid(const struct clean *c)
{
    struct nat_proc p;
    pid_t pid = (pid_t)c->record.pid;
    bool is_it = c->is_same_boot && pid > 1 && nat_proc_read(pid, &p) == 0 &&
                 p.start == c->record.start && p.state != 'Z';
    return is_it ? pid : 0;
}

/* Return true if the process belongs to the container, which has no PID namespace. Such a
 * process has started after the supervisor. In addition, it is in the supervisor's
 * session, or its environment names the container's sandbox. Two cases cannot be decided.
 * A process in the middle of execve() has no environment, and a process that has ended
 * since the scan of /proc may have left a child. In both cases, set is_unsure to ask for
 * another pass. */
static bool is_left_behind(struct clean *c, const struct nat_proc *p)
{
    char entry[4096];
    int n = snprintf(entry, sizeof(entry), "MESOS_SANDBOX=%s", c->record.sandbox);
    bool is_candidate = p->state != 'Z' && p->pid > 1 && p->pid != getpid() &&
                        p->start >= c->record.start && n > 0 && (size_t)n < sizeof(entry);
    if (!is_candidate) {
        return false;
    }
    /* A session's id is the pid of its leader, which was the supervisor. The kernel does
     * not reuse that pid while the session has members. So if a process with that pid
     * exists again, the supervisor's session has ended. */
    struct nat_proc leader;
    pid_t session = (pid_t)c->record.pid;
    bool in_session = p->session == session && nat_proc_read(session, &leader) < 0;
    int has_env = in_session ? 1 : nat_proc_has_env(p->pid, entry);
    c->is_unsure = c->is_unsure || (has_env < 0 && p->parent != KTHREADD);
    return has_env > 0;
}

static size_t kill_left_behind(struct clean *c)
{
    struct nat_procs all;
    if (!c->is_same_boot || c->record.sandbox == NULL || nat_procs_scan(&all) < 0) {
        return 0;
    }
    size_t seen = 0;
    for (size_t i = 0; i < all.count; i++) {
        if (is_left_behind(c, &all.v[i])) {
            (void)kill(all.v[i].pid, SIGKILL);
            seen++;
        }
    }
    nat_procs_release(&all);
    return seen;
}

/* Kill the container's processes and remove its cgroups. Returns true if nothing was
 * left. */
static bool clean_pass(struct clean *c)
{
    const struct nat_spec *r = &c->record;
    bool is_forced = (c->ask.flags & NAT_FORCE) != 0;
    pid_t supervisor = recorded_pid(c);
    if (supervisor > 0 && is_forced) {
        (void)kill(supervisor, SIGKILL);
    }
    size_t seen = supervisor > 0;
    c->is_unsure = false;
    seen += nat_groups_signal(r->cgroups, r->cgroup_count, SIGKILL);
    nat_groups_thaw(r->cgroups, r->cgroup_count);
    /* When the supervisor ends, the kernel kills all processes of its PID namespace. */
    bool has_namespace = (r->flags & NAT_NAMESPACES) != 0;
    if (!has_namespace) {
        seen += kill_left_behind(c);
    }
    return nat_groups_remove(r->cgroups, r->cgroup_count) && seen == 0;
}

/* Wait up to ENDING_MS for the supervisor to exit. Returns true if it is still alive. The
 * agent considered the supervisor dead, but the supervisor may only have been too busy to
 * answer, and may be exiting now. Waiting lets it write the container's exit status. */
static bool supervisor_stays(const struct clean *c)
{
    uint64_t begin_ms = nat_now_ms();
    while (supervisor_lives(c)) {
        if (nat_now_ms() - begin_ms > ENDING_MS) {
            return true;
        }
        (void)poll(NULL, 0, WAIT_MS);
    }
    return false;
}

__attribute__((noinline)) static int clean_up(struct clean *c)
{
    bool is_forced = (c->ask.flags & NAT_FORCE) != 0;
    if (!is_forced && supervisor_stays(c)) {
        return nat_fault_set(&c->fault, EBUSY, "clean up: the supervisor is alive");
    }
    uint64_t timeout_ms = c->ask.timeout_ms > 0 ? c->ask.timeout_ms : DEFAULT_TIMEOUT_MS;
    bool has_namespace = (c->record.flags & NAT_NAMESPACES) != 0;
    unsigned needed = has_namespace ? 1 : SURE_PASSES;
    uint64_t begin_ms = nat_now_ms();
    /* The time of the last pass that found something of the container. */
    uint64_t seen_ms = begin_ms;
    unsigned clean = 0; /* passes in a row that found nothing */
    /* The number of passes in a row that found nothing and did not set is_unsure. */
    unsigned sure = 0;
    for (;;) {
        bool is_clean = clean_pass(c);
        seen_ms = is_clean ? seen_ms : nat_now_ms();
        clean = is_clean ? clean + 1 : 0;
        sure = is_clean && !c->is_unsure ? sure + 1 : 0;
        if (sure == needed || (clean >= needed && nat_now_ms() - seen_ms > UNSURE_MS)) {
            return 0;
        }
        if (nat_now_ms() - begin_ms >= timeout_ms && !is_clean) {
            return nat_fault_set(&c->fault, ETIMEDOUT,
                                 "processes or cgroups of the container remain");
        }
        /* These processes are not our children, so waitpid() cannot wait for them. */
        (void)poll(NULL, 0, WAIT_MS);
    }
}

/* Read the files that the supervisor left in its directory. */
static int load(struct clean *c, char **record_buf)
{
    int fd = open(c->ask.state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT
                   ? 0
                   : nat_fault_set(&c->fault, errno, "open '%s'", c->ask.state_dir);
    }
    struct nat_frame frame;
    char *status_buf;
    if (nat_state_read(fd, "record", record_buf, &frame) == 0 &&
        nat_spec_decode(&frame, &c->record, &c->fault) == 0) {
        c->status.started = (c->record.flags & NAT_FORKED) != 0;
    }
    if (nat_state_read(fd, "status", &status_buf, &frame) == 0) {
        if (nat_status_decode(&frame, &c->status)) {
            c->status.started = true;
        }
        free(status_buf);
    }
    close(fd);
    c->is_same_boot = nat_is_same_boot(&c->record);
    return 0;
}

static int run(struct clean *c, char **record_buf)
{
    if (c->ask.state_dir == NULL) {
        return nat_fault_set(&c->fault, EPROTO, "clean up: no state directory given");
    }
    int rc = load(c, record_buf);
    if (rc == 0) {
        rc = clean_up(c);
    }
    if (rc == 0) {
        /* Read the files again, because the supervisor may have written its status
         * meanwhile. */
        free(*record_buf);
        *record_buf = NULL;
        nat_spec_release(&c->record);
        c->status = (struct nat_status){0};
        rc = load(c, record_buf);
    }
    if (rc == 0 && (c->ask.flags & NAT_REMOVE) != 0) {
        rc = nat_state_remove(c->ask.state_dir);
        rc = rc < 0 ? nat_fault_set(&c->fault, -rc, "remove '%s'", c->ask.state_dir) : 0;
    }
    return rc;
}

int nat_clean(int plugin_fd)
{
    struct clean c = {0};
    char *ask_buf = NULL;
    char *record_buf = NULL;
    struct nat_frame frame;
    if (nat_frame_receive(plugin_fd, &ask_buf, &frame) < 0 || frame.type != NAT_CLEAN) {
        return 1;
    }
    int rc = nat_spec_decode(&frame, &c.ask, &c.fault);
    if (rc == 0) {
        rc = run(&c, &record_buf);
    }
    struct nat_out o = {0};
    c.status.leftover = rc < 0;
    nat_status_encode(&o, NAT_CLEANED, &c.status);
    if (rc < 0) {
        nat_out_text(&o, NAT_KEY_TEXT, c.fault.what);
        nat_out_u64(&o, NAT_KEY_ERRNO, (uint64_t)c.fault.err);
    }
    /* If the agent is gone, this fails, which does no harm. */
    (void)nat_frame_send(plugin_fd, &o);
    nat_out_release(&o);
    nat_spec_release(&c.record);
    nat_spec_release(&c.ask);
    free(record_buf);
    free(ask_buf);
    return rc < 0 ? 1 : 0;
}
