/* Prints the output of many tasks as one.
 *
 * The present output comes first, in the order of its times. Later lines are printed as
 * they arrive. */
#ifndef MU_CLI_LOGS_MERGED_H
#define MU_CLI_LOGS_MERGED_H

#include <jansson.h>

#include <muster/task.h>

struct cli_session;

struct cli_log_wish {
    struct mu_strings paths; /* as for cli_writers_each() */
    const char *task;        /* a further one, or NULL */
    bool follows, shows_times, hides_names;
    bool is_one_stream; /* stderr goes to standard output too */
    bool shows_exits;   /* a line tells the end of each task that it has followed */
    bool has_tail;
    uint64_t tail;              /* lines of each task */
    int64_t since_ms, until_ms; /* 0: no limit */
    const json_t
        *known; /* the keys are tasks whose present output is skipped; may be NULL */
    /* As for cli_wait(), now and then while it follows. May be NULL. */
    int (*look)(void *arg);
    void *arg;
};

/* Returns the exit status. */
int cli_merged_logs(struct cli_session *s, const struct cli_log_wish *wish);

#endif
