/* See trial.h. */
#include "trial.h"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config.h"
#include "kit/alloc.h"
#include "program.h"

#define TRIAL_LIMIT_MS 20000
#define REFUSAL_BYTES_MAX 4096

/* Many warnings may come first, so take the end. */
static char *read_refusal(int fd)
{
    char text[REFUSAL_BYTES_MAX];
    off_t size = lseek(fd, 0, SEEK_END);
    off_t from = size > REFUSAL_BYTES_MAX ? size - REFUSAL_BYTES_MAX : 0;
    ssize_t got = pread(fd, text, sizeof(text), from);
    return got > 0 ? plug_format("%.*s", (int)got, text) : NULL;
}

static void run_trial(void *arg)
{
    struct hap_trial *t = arg;
    const char *const argv[] = {t->program, "-c", "-f", HAP_CONFIG, NULL};
    int fd = memfd_create("haproxy", MFD_CLOEXEC), status = 0;
    if (fd < 0) {
        return;
    }
    int pid = trf_program_spawn(argv, t->dir, -1, fd);
    /* Status 2 says only that nothing would listen. */
    if (pid > 0 && trf_program_wait(pid, TRIAL_LIMIT_MS, &status) == 0 &&
        WIFEXITED(status) && WEXITSTATUS(status) == 1) {
        t->refusal = read_refusal(fd);
    }
    (void)close(fd); /* it is in memory */
}

static void on_trial_done(void *arg)
{
    struct hap_trial *t = arg;
    mu_auto_free char *refusal = mu_steal(&t->refusal);
    t->is_running = false;
    t->cb(t->arg, refusal);
}

bool hap_trial_begin(struct hap_trial *t, const struct mu_host *host)
{
    t->is_running = host->work(host, run_trial, on_trial_done, t) == 0;
    return t->is_running;
}
