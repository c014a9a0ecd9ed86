/* muster-volume: does one step of a backup, a restore or a move (../agent/README.md).
 *
 * The step runs in a second process, which has a session of its own. The first process
 * ends that session after a signal, or when nobody reads the answer. */
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "parts.h"
#include "program/changes.h"
#include "program/child.h"
#include "program/copy.h"
#include "program/dump.h"
#include "program/freeze.h"
#include "program/restic.h"
#include "program/scratch.h"
#include "program/sharing.h"

/* Put the order's `directories` that exist into the result. */
static int
check_arrivals(const json_t *order, bool must_sync, json_t *result, struct mu_error *err)
{
    json_t *all = plug_get(order, ORDER.directories), *found = json_object();
    int rc = 0;
    for (void *at = json_object_iter(all); rc == 0 && at != NULL;
         at = json_object_iter_next(all, at)) {
        const char *name = json_object_iter_key(at), *path = plug_text(all, name);
        struct stat st;
        if (lstat(path, &st) == 0 && S_ISDIR(st.st_mode)) {
            (void)json_object_set(found, name, json_object_iter_value(at));
        }
        rc = must_sync ? scratch_sync(path, err) : 0;
        rc = must_sync && rc == 0 ? scratch_check_room(path, 0, err) : rc;
    }
    (void)json_object_set_new(result, RESULT.directories.key, found);
    return rc;
}

static int master_step(const json_t *order, json_t *result, struct mu_error *err)
{
    const char *step = plug_get_text(order, ORDER.step);
    if (strcmp(step, "probe") == 0) {
        return sharing_probe(plug_get_text(order, ORDER.path),
                             plug_get_text(order, ORDER.snapshot), err);
    }
    const char *url = plug_get_text(plug_get(order, ORDER.repository), REPOSITORY.url);
    if (url[0] != '/') {
        return restic_step(order, result, err);
    }
    /* Where the repository should exist, a bare mount point needs another remedy. */
    bool may_create =
        strcmp(step, "check") == 0 && !plug_get_flag(order, ORDER.mustExist);
    int rc = sharing_check_access(url, may_create, err);
    if (rc < 0) {
        return rc;
    }
    sharing_begin();
    rc = restic_step(order, result, err);
    sharing_end(url);
    return rc;
}

/* A master's order has no scratch. */
static int dispatch(const json_t *order, json_t *result, struct mu_error *err)
{
    const char *step = plug_get_text(order, ORDER.step),
               *scratch = plug_get_text(order, ORDER.scratch);
    if (scratch[0] == '\0') {
        return master_step(order, result, err);
    }
    freeze_undo(scratch);
    if (strcmp(step, "clean") == 0) {
        return scratch_remove(scratch, err);
    }
    if (strcmp(step, "stamp") == 0) {
        return changes_stamp(order, result, err);
    }
    int rc = scratch_make(order, err);
    /* A move must get away from a full disk. Its source keeps only hints in the scratch.
     */
    if (strcmp(step, "copy") == 0 && plug_get(order, ORDER.peer) != NULL) {
        return copy_step(order, result, err);
    }
    if (rc < 0 || strcmp(step, "receive") == 0 || strcmp(step, "thaw") == 0) {
        return rc;
    }
    if (strcmp(step, "copy") == 0) {
        return copy_step(order, result, err);
    }
    if (strcmp(step, "accept") == 0) {
        return copy_accept(order, result, err);
    }
    if (strcmp(step, "graft") == 0) {
        return dump_graft(plug_get(order, ORDER.graft), err);
    }
    if (strcmp(step, "adopt") == 0) {
        if (plug_get_flag(order, ORDER.stamps)) {
            /* Without a stamp, the move only lacks its way back. */
            (void)changes_stamp(order, result, err);
        }
        return check_arrivals(order, true, result, err);
    }
    rc = restic_step(order, result, err);
    return rc >= 0 && strcmp(step, "download") == 0
               ? check_arrivals(order, false, result, err)
               : rc;
}

static void on_orphaned(int number)
{
    (void)number;
    (void)kill(0, SIGKILL);
}

static int answer(const json_t *order, pid_t parent)
{
    int64_t silence_ms = plug_get_number(order, ORDER.silenceMs);
    child_setup(silence_ms > 0 ? (uint64_t)silence_ms : 300000);
    (void)signal(SIGHUP, on_orphaned);
    if (setsid() < 0 || prctl(PR_SET_PDEATHSIG, SIGHUP) < 0 || getppid() != parent) {
        return 1;
    }
    struct mu_error err = {0};
    json_t *result = json_object();
    bool is_ok = dispatch(order, result, &err) >= 0;
    plug_set(result, RESULT.ok, json_boolean(is_ok));
    if (!is_ok) {
        plug_set(result, RESULT.reason, bk_string(err.text));
    }
    child_say(result);
    return !is_ok;
}

int main(int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], COPY_SHELL) == 0) {
        return copy_shell(argv + 2);
    }
    json_auto_t *order =
        argc == 1 ? json_loadf(stdin, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    if (order == NULL) {
        (void)fprintf(stderr, "%s is a part of Muster. Use 'muster volume'.\n", argv[0]);
        return 2;
    }
    (void)umask(077);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigaction(SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL);
    sigset_t ends;
    (void)sigemptyset(&ends);
    (void)sigaddset(&ends, SIGTERM);
    (void)sigaddset(&ends, SIGCHLD);
    (void)pthread_sigmask(SIG_BLOCK, &ends, NULL);
    pid_t parent = getpid(), worker = fork();
    if (worker <= 0) {
        (void)pthread_sigmask(SIG_UNBLOCK, &ends, NULL);
        return worker < 0 ? 1 : answer(order, parent);
    }
    struct pollfd events[] = {{signalfd(-1, &ends, 0), POLLIN, 0}, {STDOUT_FILENO, 0, 0}};
    (void)poll(events, MU_COUNT_OF(events), -1);
    (void)kill(worker, SIGINT); /* it may not have its session yet */
    child_end_all(worker);
    int status = 1;
    (void)waitpid(worker, &status, WNOHANG);
    return status != 0;
}
