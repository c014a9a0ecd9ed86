/* The commands `muster app logs` and `muster task logs` print the output of tasks. Each
 * returns the exit status. */
#ifndef MU_CLI_LOGS_H
#define MU_CLI_LOGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cli_logs;
struct cli_session;

int cli_app_logs(struct cli_session *s);
int cli_task_logs(struct cli_session *s);

/* The output of one attempt of a job's run. The caller follows the run between the steps,
 * and handles the signals. */
struct cli_run_task {
    const char *id, *agent_id, *framework_id, *host;
    bool has_started;       /* false: it is no error if the task has no sandbox */
    bool keeps_stdout_free; /* both streams go to standard error */
};
/* Follow the output. `task` must outlive the result. */
struct cli_logs *cli_logs_open(struct cli_session *s, const struct cli_run_task *task);
/* Go on at the master that has answered last. */
void cli_logs_reconnect(struct cli_logs *l);
/* Stop following, and read up to the present end. If the agent cannot be reached, try
 * again for patience_ms. */
void cli_logs_read_rest(struct cli_logs *l, uint64_t patience_ms);
/* Print what arrives, or wait for at most `ms`. Returns false when the rest is read. */
bool cli_logs_step(struct cli_logs *l, uint64_t ms);
/* Returns the exit status. Errors have been printed. */
int cli_logs_close(struct cli_logs *l);

/* Whole lines with their times, for merged_logs.c. The steps and the end are as above. */
struct cli_log_line {
    void *tag;
    bool is_stderr;
    int64_t wall_ms;  /* 0: unknown */
    const char *text; /* ends with a line break */
    size_t len;
};
typedef void (*cli_line_cb)(const struct cli_log_line *line);
/* The steps first read up to the present end. With will_follow, cli_logs_follow() goes on
 * from there. */
struct cli_logs *
cli_logs_open_lines(struct cli_session *s, cli_line_cb cb, bool will_follow);
/* `start` has the parameters that say where to begin, each after a '&'. */
void cli_logs_add(struct cli_logs *l, const char *task, const char *start, void *tag);
void cli_logs_follow(struct cli_logs *l);
/* Whether all streams have come to their end. */
bool cli_logs_are_over(struct cli_logs *l);

/* To explain why a task failed, print the last lines of the task's stderr, or of its
 * stdout if stderr is empty. If the task's agent cannot be reached, print nothing,
 * because the caller also prints the message of the failure. The function shortens the
 * timeout for all later requests of the session, so call it last. */
void cli_say_last_output(struct cli_session *s, const char *task);
/* The same with more lines, and both streams. The caller frees the printed lines. */
char *cli_say_crash_output(struct cli_session *s, const char *task);

#endif
