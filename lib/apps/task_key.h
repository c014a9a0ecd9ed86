/* The key of a query that looks up one task by its id (MU_KEY_OF_TASK). The functions are
 * pure. */
#ifndef PLUG_TASK_KEY_H
#define PLUG_TASK_KEY_H

#include <string.h>

#include <muster/kind/api.h>

struct plug_task_key {
    /* A longer id is cut, and is then still too long to be the id of a task. */
    char s[sizeof(MU_KEY_OF_TASK) + sizeof(struct mu_task_id)];
};

/* Returns out->s. */
static inline const char *plug_task_key(const char *task_id, struct plug_task_key *out)
{
    size_t at = strlen(MU_KEY_OF_TASK), len = strnlen(task_id, sizeof(struct mu_task_id));
    memcpy(out->s, MU_KEY_OF_TASK, at);
    memcpy(out->s + at, task_id, len);
    out->s[at + len] = '\0';
    return out->s;
}

/* Return the task's id in such a key, or NULL for any other key. key may be NULL. */
static inline const char *plug_task_of_key(const char *key)
{
    size_t at = strlen(MU_KEY_OF_TASK);
    return key != NULL && strncmp(key, MU_KEY_OF_TASK, at) == 0 ? key + at : NULL;
}

#endif
