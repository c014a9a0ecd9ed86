/* What the containerizer suites must know about a plugin: how to create tasks for the
 * plugin, and how to find the remains of a container on this host. Each plugin has a file
 * containerizer_<plugin>.c that defines one factory. containers.c finds the factory by
 * the plugin's name. */
#ifndef TESTS_CONTRACT_CONTAINERIZER_H
#define TESTS_CONTRACT_CONTAINERIZER_H

#include <muster/kind/containerizer.h>

struct containerizer_factory {
    const char *plugin; /* the plugin's name */
    /* Complete a task for this plugin, so that it runs a shell command. run_new() has
     * already set the task's ids, its name and its resources (0.1 cpus, 64 MB). */
    void (*fill)(struct mu_task_info *task, const char *command);
    /* Complete a task that the plugin accepts, but cannot launch. */
    void (*fill_failing)(struct mu_task_info *task);
    /* Complete a task that can_run() refuses with a reason. NULL if the plugin has no
     * such task. */
    void (*fill_impossible)(struct mu_task_info *task);
    /* Make the task's command run as user 65534 ("nobody"). */
    void (*set_nobody)(struct mu_task_info *task);
    /* Return true if a container, process or control group of this id is left. */
    bool (*is_left)(const struct mu_container_id *id);
    /* Return true if this host enforces memory limits for the plugin. NULL if the plugin
     * never limits memory. */
    bool (*has_memory_limit)(void);
};

/* Return true if a process has this id in its arguments or its environment. */
bool process_mentions(const char *id);

extern const struct containerizer_factory containerizer_docker;
extern const struct containerizer_factory containerizer_external;
extern const struct containerizer_factory containerizer_mesos;
/* For all other plugins. Its tasks are shell commands, with the image of image=. */
extern const struct containerizer_factory containerizer_other;

#endif
