/* The common part of the contract suites. It loads the plugin under test, and runs it on
 * a real host or on one with virtual time.
 *
 * The text `usage` in main.c explains the arguments. */
#ifndef TESTS_CONTRACT_KIT_H
#define TESTS_CONTRACT_KIT_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/plugin.h>

#include "lib/test_host.h"

struct kit {
    const struct mu_plugin *plugin;
    struct mu_flags *flags;
    char *arguments[32]; /* the flags from the command line */
    size_t argument_count;
    const char *skips[16]; /* the patterns of skip= */
    size_t skip_count;
    uint32_t skips_used;       /* one bit for each pattern that has matched a test */
    const char *suite, *image; /* NULL: not given */
    uint32_t world;            /* the number that replaces '@' */
    bool is_virtual, is_durable;
    const struct mu_host *host;
    void *instance;
    /* Only for the real host. */
    struct test_host *th;
    /* Only for the virtual host. */
    struct mu_host table;
    uint64_t now_ms;
    struct mu_timer *timers; /* sorted by due time, then by start */
    int64_t wall_back_ms;    /* how far the wall clock was set back */
};

/* Parse the arguments, load the plugin and check its descriptor. Exit if that fails. If
 * kind is 0, the plugin may be of any kind. */
void kit_load(struct kit *k, int argc, char **argv, uint32_t kind);
/* Free the memory of kit_load(). The plugin stays loaded. */
void kit_unload(struct kit *k);

/* Run the tests that skip= does not leave out. Return the number of failed tests. */
struct CMUnitTest;
int kit_run(struct kit *k, const struct CMUnitTest *tests, size_t count);

void kit_host_open(struct kit *k);
/* Create an instance of the plugin. kit_start() starts it. */
void kit_create(struct kit *k);
void kit_start(struct kit *k);
/* Stop the instance if it was started, and destroy it. */
void kit_destroy(struct kit *k, bool was_started);
void kit_host_close(struct kit *k);

/* Run the host until *flag is true. Return false if nothing is left that could set the
 * flag, or if the wait times out. */
bool kit_run_until(struct kit *k, const bool *flag);
/* Let the host run for a moment. A test calls this to show that something does not
 * happen. */
void kit_turn(struct kit *k);
void kit_set_flag(void *arg); /* arg: bool * */

#endif
