/* The environment for tests of containerizers. A `world` has a real host, one instance of
 * the plugin, and a `run` for each container, which stores all events of that container.
 * The callbacks check the rules for every event: an event arrives once, in order, and
 * never inside the call that caused it.
 *
 * world_setup() runs before each test and world_teardown() after it. world_teardown()
 * destroys the remaining containers, and fails if it finds remains of a container
 * afterwards. */
#ifndef TESTS_CONTRACT_CONTAINERS_H
#define TESTS_CONTRACT_CONTAINERS_H

#include "contract/containerizer.h"
#include "contract/contract_kit.h"

#define RUNS_MAX 64

struct run {
    struct world *w;
    struct mu_container_id id;
    struct mu_task_info *task;
    char *sandbox;
    struct mu_pairs env;

    bool was_asked, launched, exited, destroyed, recovered;
    int launch_status, destroy_status;
    char text[512]; /* the error text of a failed launch */
    int64_t pid;
    /* recovered_running: recover() has reported that the container runs. recovered_how:
     * recover() has reported how the container ended. */
    bool recovered_running, recovered_how;
    bool was_interrupted;         /* for world_recover(): its launch had no answer */
    bool destroys_when_recovered; /* inside the callback, as the agent does */
    bool destroys_when_exited;    /* likewise */
    struct mu_container_exit how;
    char how_text[512];
    int order_exited,
        order_destroyed; /* the place of these events among all: 1, 2, ... */
};

struct world {
    const struct mu_containerizer_ops *ops;
    struct run runs[RUNS_MAX];
    size_t run_count;
    bool recovery_done;
    int order;
};

extern struct kit kit;
extern const struct containerizer_factory *factory;

/* Load the plugin that the arguments name, and find its factory. Exit if that fails. */
void world_load(int argc, char **argv);
/* Only the second step of world_load(). */
void world_choose_factory(void);
int world_setup(void **state);
int world_teardown(void **state);
void world_begin_instance(struct world *w);
/* Let the plugin recover these containers, and wait until the recovery has finished. Pass
 * true for `launched` if the plugin had answered the launch of these containers before
 * the restart. */
void world_recover(struct world *w,
                   struct run *const *known,
                   size_t count,
                   bool launched);
/* Replace the plugin's instance, as when the agent restarts. The test must then call
 * world_recover(). */
void world_restart(struct world *w);

/* Send SIGTERM, and return the result of kill(). */
int world_terminate(struct world *w, const struct mu_container_id *id);

/* Create a run whose task has an id, a sandbox and resources, but no command yet. */
struct run *run_new(struct world *w);
/* The same for a container of an earlier process, or a new one if `id` is NULL. */
struct run *run_new_as(struct world *w, const struct mu_container_id *id);
struct mu_container_spec run_spec(const struct run *r);
/* Returns what launch has returned. An error's text is in r->text. */
int run_try_launch(struct run *r);
void run_ask_launch(struct run *r);
/* Create a run with this shell command and request its launch. */
struct run *run_begin(struct world *w, const char *command);
/* Call run_begin(), and wait until the container runs. */
struct run *run_launch(struct world *w, const char *command);
void run_wait_exit(struct run *r);
/* Wait until the main process has ended. This needs no event from the plugin. */
void run_wait_pid_gone(const struct run *r);
void run_on_launched(void *arg,
                     int status,
                     const char *error_text,
                     const struct mu_container_status *container);
void run_on_destroyed(void *arg, int status, const char *error_text);
struct mu_container_usage run_usage(struct run *r);
/* Skip the test unless the plugin limits memory on this host. */
void world_need_memory_limit(struct world *w);
void run_wait_nothing_left(const struct run *r);
/* Destroy the container and check that nothing is left of it. */
void run_destroy(struct run *r);
/* The two halves of run_destroy(). */
void run_ask_destroy(struct run *r);
void run_wait_destroyed(struct run *r);

void run_assert_exit_code(const struct run *r, int code);
/* Return the content of a file in the sandbox. The caller frees it. */
char *run_read_file(const struct run *r, const char *name);
void run_assert_file(const struct run *r, const char *name, const char *content);
/* Run the loop until the file contains this text. */
void run_wait_for_text(struct run *r, const char *name, const char *wanted);
/* Check that the file contains the numbers from..to, one per line, and nothing else. */
void run_assert_counted(const struct run *r, const char *name, int from, int to);

#endif
