/* The interface "container_entrance" of the Docker containerizer: what `muster compose
 * exec`, `run` and `cp` need beyond the plugin ABI. The caller has checked the rights.
 * Loop thread only. */
#ifndef PLUG_ENTRANCE_H
#define PLUG_ENTRANCE_H

#include <stdio.h>

#include <muster/http.h>
#include <muster/kind/containerizer.h>

#include "base/hash.h" /* NOLINT(include): the users of the lock link it */

#define PLUG_ENTRANCE_INTERFACE "container_entrance"

/* As exec_write and the calls behind it in struct mu_containerizer_ops. */
struct plug_entered_calls {
    int (*write)(void *handle, const void *data, size_t len);
    void (*kill)(void *handle);
    void (*pause)(void *handle, bool is_paused);
    void (*resize)(void *handle, uint16_t rows, uint16_t columns);
};

struct plug_entered { /* valid until ended() */
    const struct plug_entered_calls *calls;
    void *handle;
};

struct plug_entry {
    const char *container_id;
    const struct mu_exec_spec *spec;
    const char *user, *workdir; /* "": those of the container */
    bool detaches;   /* for exec: ended() follows the start, and the program goes on */
    uint64_t key[2]; /* for attach */
    const struct mu_exec_events *events;
    void *arg;
};

struct plug_first_process {
    int64_t pid;
    char mark[128]; /* a part of its /proc/PID/cgroup, as long as it has that pid */
};

/* Each call returns MU_E_NOT_FOUND unless the container is in the right state. */
struct plug_entrance_calls {
    uint32_t struct_size;
    /* Run a program in a running container. */
    int (*exec)(void *instance,
                const struct plug_entry *e,
                struct plug_entered *out,
                struct mu_error *err);
    /* Connect to the command of a container with PLUG_LABEL_ATTACHED that has not
     * started. Of `spec`, only the terminal's size counts. The status 0 says only that
     * the output is over. kill() disconnects, and kills the command only if it has got a
     * part of its input from a pipe. */
    int (*attach)(void *instance,
                  const struct plug_entry *e,
                  struct plug_entered *out,
                  struct mu_error *err);
    int (*find_process)(void *instance,
                        const char *container_id,
                        struct plug_first_process *out,
                        struct mu_error *err);
};

struct plug_lock {
    char s[17];
};

/* Only the client that has started a run knows its random key. So attaching gives nobody
 * more than the start has, and needs no right to enter containers. */
static inline struct plug_lock plug_attach_lock(const uint64_t key[2])
{
    struct plug_lock lock;
    (void)snprintf(lock.s, sizeof(lock.s), "%016llx",
                   (unsigned long long)mu_siphash(key[0], key[1], "", 0));
    return lock;
}

/* Whether a request about a task needs the right to run programs as root: it chooses its
 * user, or copies files. This holds however its path is spelt. */
static inline bool plug_entry_needs_root(const char *query)
{
    char unused[1];
    return mu_http_query_get(query, "user", 0, unused, sizeof(unused)) !=
               MU_E_NOT_FOUND ||
           mu_http_query_get(query, "folder", 0, unused, sizeof(unused)) !=
               MU_E_NOT_FOUND;
}

#endif
