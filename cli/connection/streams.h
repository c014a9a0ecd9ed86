/* Reads several streamed HTTP answers of a master at the same time, such as the output of
 * tasks or the events. Main thread. */
#ifndef MU_CLI_STREAMS_H
#define MU_CLI_STREAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cli/connection/client.h"

struct cli_interrupt;
struct cli_stream;
struct cli_streams;

struct cli_stream_end {
    /* True if the whole answer has arrived. False if the connection was lost or no master
     * has answered. In that case the caller may open the stream again. */
    bool is_complete;
    long status; /* of HTTP; 0: no answer */
    /* The master's error message, or the reason why the connection failed. Otherwise
     * "". */
    const char *message;
    struct cli_refusal refusal;
};

struct cli_stream_user {
    /* Called when an answer with status 200 begins. `offset` is the position in the
     * task's output at which the data starts (the header Muster-Offset), or -1 without
     * that header. This callback may be NULL. */
    void (*on_begin)(void *arg, int64_t offset);
    void (*on_data)(void *arg, const char *data, size_t len);
    /* Called when the stream ends. The stream is freed afterwards. cli_streams_destroy()
     * frees open streams without calling on_end. */
    void (*on_end)(void *arg, const struct cli_stream_end *end);
    /* Called after on_begin() if the answer has the header Muster-Times. May be NULL. */
    void (*on_times)(void *arg);
};

/* The streams use the master's address from which `client` got its last answer. */
struct cli_streams *cli_streams_create(struct cli_client *client);
void cli_streams_destroy(struct cli_streams *ss);
/* Begin to read a path. `accept` is the wanted content type. The callback on_end may call
 * this function. */
void cli_streams_open(struct cli_streams *ss,
                      const char *path,
                      const char *accept,
                      const struct cli_stream_user *user,
                      void *arg);
/* Wait for data, for at most `ms` milliseconds, and call the callbacks. Returns false if
 * a signal asks the command to end. */
bool cli_streams_run(struct cli_streams *ss,
                     struct cli_interrupt *interrupt,
                     uint64_t ms);
size_t cli_streams_count(const struct cli_streams *ss);

#endif
