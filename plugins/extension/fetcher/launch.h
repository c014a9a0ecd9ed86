/* Starts a fetcher (see README.md) and waits for its end. Loop thread, except for
 * fetch_run(). */
#ifndef FETCHER_LAUNCH_H
#define FETCHER_LAUNCH_H

#include "ahead.h"

/* The program, and the agent's settings for it. */
struct fetcher {
    struct fetch_ahead ahead;
    const struct mu_host *host;
    char *path;
    int fd;            /* -1: the file was missing, so each fetch looks for it again */
    uint64_t stall_ms; /* a download fails if no byte arrives for this time */
    uint64_t cache_bytes;
    const char *cache_parent; /* --fetcher_cache_dir, borrowed; NULL: the work_dir */
    char *cache_dir;
    uint64_t cache_measured_us; /* of the number in the metrics */
};

/* Set path and fd. The open file keeps the agent's own version of the program, even after
 * an upgrade has replaced or removed it. With a NULL path, look beside the daemon. */
void fetcher_open(struct fetcher *f, const char *path);
void fetcher_close(struct fetcher *f);
/* Begin with an empty cache, as Mesos does. The agent must have locked work_dir. Blocks.
 */
void fetcher_start_cache(struct fetcher *f, const struct mu_agent_services *agent);

/* The jobs of struct mu_fetcher. */
int fetch_begin(void *fetcher,
                const char *dir,
                const char *user,
                const struct mu_uris *uris,
                struct fetch_job **out,
                struct mu_error *err);
int fetch_run(struct fetch_job *j, const struct plug_user *u, struct mu_error *err);
uint64_t fetch_progress(const struct fetch_job *j, struct mu_buf *text);
void fetch_cancel(struct fetch_job *j);
void fetch_end(struct fetch_job *j);

#endif
