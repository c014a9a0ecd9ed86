/* Helpers of the docker containerizer's tests: a task to build a container from, and the
 * settings of the container as JSON text. */
#ifndef TESTS_DOCKER_KIT_H
#define TESTS_DOCKER_KIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <muster/kind/containerizer.h>

#include "containers/docker/fields.h"
#include "engine/codec_answers.h"
#include "engine/codec_requests.h"
#include "settings/spec.h"

/* A task with 0.3 cpus, 200 MB, image libmesos/ubuntu, network BRIDGE and the shell
 * command "true". Its spec has the sandbox /sandboxes/one and the agent label
 * /var/lib/muster. */
struct docker_task {
    struct mu_task_info *task;
    struct mu_pairs env;
    struct mu_container_spec spec;
};
void docker_task_open(struct docker_task *t);
void docker_task_close(struct docker_task *t);

/* The body of "create container" for the task, sorted by key, or "error: ...". The caller
 * frees it. */
char *docker_task_body(const struct docker_task *t,
                       const struct dkr_spec_options *options);
/* Default options: the sandbox at /mnt/mesos/sandbox, no CFS quota, API version 1.41. */
extern const struct dkr_spec_options docker_options;

/* The fields as JSON, sorted by key. The caller frees it. */
char *docker_fields_json(const struct mu_engine_fields *f);
/* The member of a JSON object at a path with dots ("a.b"), as compact JSON. "" if it does
 * not exist. The caller frees it. */
char *docker_json_member(const char *json, const char *path);

#endif
