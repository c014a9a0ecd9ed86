/* Helpers of the tests that run the native containerizer on a real loop and the real
 * kernel. They launch containers, wait for events, and look for things that a container
 * must not leave behind. */
#ifndef TESTS_UNIT_NATIVE_KIT_H
#define TESTS_UNIT_NATIVE_KIT_H

#include <muster/kind/containerizer.h>
#include <muster/plugin.h>

#include "lib/test_host.h"

#define KIT_EVENTS_MAX 512
/* The limits of open files that the host reports. */
#define KIT_FILES_SOFT 100
#define KIT_FILES_HARD 200

struct kit_exit {
    struct mu_container_id id;
    struct mu_container_exit how; /* how.message is NULL; use `text` */
    char text[256];
};

struct kit_recovered {
    struct mu_container_id id;
    bool is_running, has_exit;
    int64_t pid;
    struct mu_container_exit how;
};

struct kit {
    struct test_host *th;
    struct mu_host host; /* the host of th, with another work_dir */
    const struct mu_plugin *plugin;
    const struct mu_containerizer_ops *ops;
    void *instance;
    struct flags *flags;
    const struct mu_flags *values; /* owned by `flags` */
    char *work_dir;
    bool changed; /* set by each exit event */
    /* The task that kit_recover() names for each container. NULL: a shell command. */
    struct mu_task_info *known_task;

    struct kit_exit exits[KIT_EVENTS_MAX];
    size_t exit_count;
    struct kit_recovered recovered[KIT_EVENTS_MAX];
    size_t recovered_count;
};

struct kit_answer {
    bool done;
    int status;
    int64_t pid;
    char text[512];
};

/* launcher is "linux" or "posix". If work_dir is NULL, the kit creates a directory and
 * removes it at the end. extra is one more flag, such as "--cgroups_enable_cfs", or
 * NULL. */
struct kit *kit_open(const char *launcher, const char *work_dir, const char *extra);
/* Stop the plugin. The containers go on running. */
void kit_close(struct kit *k);
/* Stop the plugin, and start a new instance with the same flags. */
void kit_restart(struct kit *k);

/* A task with a shell command, 64 MB and 0.1 cpus. The caller may change it before the
 * launch. */
struct mu_task_info *kit_task(const char *command);
/* Start a launch. This function takes over the reference to task. *out is filled when the
 * answer arrives. */
void kit_launch_task(struct kit *k,
                     const char *id,
                     struct mu_task_info *task,
                     struct kit_answer *out);
/* Launch a shell command and wait until it runs. */
void kit_launch(struct kit *k, const char *id, const char *command);
void kit_destroy_async(struct kit *k, const char *id, struct kit_answer *out);
int kit_destroy(struct kit *k, const char *id); /* waits; returns the status */
void kit_wait(struct kit *k, const bool *flag);
const struct kit_exit *kit_wait_exit(struct kit *k, const char *id);
const struct kit_exit *kit_find_exit(const struct kit *k, const char *id);
/* Recover with these ids as known containers, and wait. `launched` is true if their
 * launches succeeded before the agent stopped. The results are in k->recovered. */
void kit_recover(struct kit *k, const char *const *ids, size_t count, bool launched);
const struct kit_recovered *kit_find_recovered(const struct kit *k, const char *id);
int kit_kill(struct kit *k, const char *id, int signal_number);

/* The content of a file in the sandbox, or "" if it does not exist. The text is valid
 * until the next call. */
const char *kit_output(const struct kit *k, const char *id, const char *name);
/* Run the loop until the sandbox's stdout contains text. */
void kit_wait_output(struct kit *k, const char *id, const char *text);
void kit_pause(struct kit *k, uint64_t ms);             /* runs the loop for that time */
char *kit_sandbox(const struct kit *k, const char *id); /* the caller frees */

/* Number of processes whose environment contains this container's sandbox. Zombies do not
 * count. */
size_t kit_count_processes(const struct kit *k, const char *id);

/* Wait until kit_count_processes() returns at least `count`. While the kernel loads a
 * program, the process has no environment and is not counted. */
void kit_wait_processes(struct kit *k, const char *id, size_t count);
/* Fails the test if a process, cgroup, state directory or mount is left. */
void kit_assert_nothing_left(const struct kit *k, const char *id);
/* The path of a file or group below this program's root group. The caller frees it. */
char *kit_cgroup(const char *controller, const char *name);
bool kit_has_memory_cgroup(void); /* needs an open kit with launcher=linux */
bool kit_is_root(void);

#endif
