/* Finds the tasks whose output belongs to some apps, jobs or groups. */
#ifndef MU_CLI_LOGS_WRITERS_H
#define MU_CLI_LOGS_WRITERS_H

#include <jansson.h>

#include <muster/task.h>

struct cli_session;

enum { CLI_NO_EXIT_CODE = -1 };

struct cli_writer {
    const char *task, *host;
    const char *path;  /* of its app or job */
    const char *ended; /* a time; NULL: it has not ended */
    int exit_code;     /* after its end; may be CLI_NO_EXIT_CODE */
    bool was_killed;   /* it has not ended by itself */
    bool is_of_job;
    bool is_last_failure; /* the leader knows no task of the app, but only this record */
    bool is_away;         /* its host does not answer */
    bool is_past;         /* it has ended, and tells nothing about the present version */
};
typedef void (*cli_writer_cb)(void *arg, const struct cli_writer *w);

/* Call cb for each task that has started, at or below these absolute paths. Returns the
 * exit status. With is_repeated, a leader that does not answer is no error. */
int cli_writers_each(struct cli_session *s,
                     const struct mu_strings *paths,
                     bool is_repeated,
                     cli_writer_cb cb,
                     void *arg);
/* The rows of /muster/jobs?brief=true at or below the path, each with its "path", and
 * without the jobs that Muster has created for itself. The
 * caller owns the list. */
json_t *cli_jobs_below(struct cli_session *s, const char *path);
/* The same, but a leader that does not respond gives NULL and no error message. */
json_t *cli_jobs_glance(struct cli_session *s, const char *path);
/* Lend the one of those rows that a service has become, or NULL. A one-off job may have
 * the path of an app, and is never a service. */
const json_t *cli_job_of_service(const json_t *jobs, const char *path);
/* Do the logs of `path` include this one of those rows? A group's logs leave out its
 * one-off jobs. */
bool cli_job_is_shown(const json_t *job, const char *path);

#endif
