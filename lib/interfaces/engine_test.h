/* What the parts of the agent's engine test agree on.
 * plugins/containerizer/docker/self_test runs the test. The interfaces are no part of the
 * stable ABI. Loop thread only. */
#ifndef PLUG_ENGINE_TEST_H
#define PLUG_ENGINE_TEST_H

#include <stdbool.h>
#include <stdint.h>

/* The container runs `muster-container engine-test FILE TOKEN [NAME_SERVER]`. */
#define PLUG_ENGINE_TEST_MODE "engine-test"
/* It then waits until the agent has looked for its process, and has created FILE with one
 * of these suffixes. */
#define PLUG_ENGINE_TEST_FOUND ".found"
#define PLUG_ENGINE_TEST_NOT_FOUND ".not-found"
enum {
    /* Its exit codes, besides 0. Any other code proves nothing. */
    PLUG_ENGINE_TEST_NO_FILE = 40,
    PLUG_ENGINE_TEST_NO_RESPONSE = 41,
    PLUG_ENGINE_TEST_NO_PROCESS = 42,
    /* The source port of its DNS queries, above the usual ephemeral ports. */
    PLUG_ENGINE_TEST_PORT = 61054,
};

#define PLUG_ENGINE_TEST_INTERFACE "engine_test"
struct plug_engine_test_state {
    const char *problem; /* the cause and the fix, or NULL; copy it at once */
    bool is_running;
    uint64_t restart_ms; /* monotonic time of the engine's last restart; 0: none */
};
struct plug_engine_test_calls {
    uint32_t struct_size;
    /* Start a test if one is due, and return the latest result. */
    struct plug_engine_test_state (*poll)(void *instance);
};

#define PLUG_NAME_SERVER_INTERFACE "name_server"
struct plug_name_server_calls {
    uint32_t struct_size;
    /* The IPv4 address at which containers should get responses now. The caller frees
     * it. NULL: the host has no name server, or already reports a problem with it. */
    char *(*address)(void *instance);
};

#endif
