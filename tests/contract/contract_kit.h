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
    const char *only, *pause, *resume; /* NULL: not given */
    uint32_t limit_ms;                 /* of a wait for a callback */
    uint32_t lease_ms;                 /* of a wait for the end of a lease */
    uint32_t race_ms;                  /* for the rounds of a test of a race */
    uint32_t random_ms;                /* for the sequences of a random test */
    uint64_t seed;                     /* of the first sequence */
    /* The work_dir of each host, for tests whose processes follow each other. NULL: each
     * host has its own. */
    const char *lasting_dir;
    bool is_virtual, is_durable, is_only_used;
    const struct mu_host *host;
    void *instance;
    uint64_t process_hash; /* when the last instance was created */
    /* Only for the real host. */
    struct test_host *th;
    struct mu_host table; /* of the virtual host, or with lasting_dir */
    /* Only for the virtual host. */
    uint64_t now_ms;
    struct mu_timer *timers; /* sorted by due time, then by start */
    int64_t wall_back_ms;    /* how far the wall clock was set back */
};

/* Parse the arguments, load the plugin and check its descriptor. Exit if that fails. If
 * kind is 0, the plugin may be of any kind. */
void kit_load(struct kit *k, int argc, char **argv, uint32_t kind);
/* Free the memory of kit_load(). The plugin stays loaded. */
void kit_unload(struct kit *k);

/* Exit if the plugin refuses its flags. */
void kit_check_flags(struct kit *k);

void kit_host_open(struct kit *k);
/* Create an instance of the plugin. kit_start() starts it. */
void kit_create(struct kit *k);
void kit_start(struct kit *k);
/* The first half of kit_destroy(), which does not wait. */
void kit_ask_stop(struct kit *k);
/* Stop the instance if it was started, and destroy it. */
void kit_destroy(struct kit *k, bool was_started);
void kit_host_close(struct kit *k);

/* Run the host until *flag is true. Return false if nothing is left that could set the
 * flag, or if the wait times out. */
bool kit_run_until(struct kit *k, const bool *flag);
/* Fail the test unless `flag` becomes true. `what` names the callback. */
void kit_await(struct kit *k, const bool *flag, const char *what);
#define await(flag)                                                                      \
    kit_await(&kit, &(flag), "the callback or event that sets `" #flag "`")
/* Run the host until *flag is true, or for the whole time. Return *flag. */
bool kit_run_for(struct kit *k, const bool *flag, uint64_t ms);
void kit_sleep(struct kit *k, uint64_t ms);
/* Under the runner, end this process unless it gets here again soon after wait_ms. */
void kit_expect_progress(const struct kit *k, uint64_t wait_ms);
/* Let the host run for a moment. A test calls this to show that something does not
 * happen. */
void kit_turn(struct kit *k);
void kit_set_flag(void *arg); /* arg: bool * */

#endif
