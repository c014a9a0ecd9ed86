/* The program muster-contract: it runs the contract suites on one plugin. */
#include <malloc.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "contract/suites.h"
#include "system/clock.h"

static const char usage[] =
    "Usage: muster-contract KIND_NAME.so [ARGUMENT...]\n"
    "\n"
    "Tests whether an election, a registry or a containerizer does what Muster expects.\n"
    "\n"
    "  --FLAG=VALUE    Set a flag of the plugin. Each test replaces '@' by a new\n"
    "                  number, to get a place of its own on a server. '@@' is '@'.\n"
    "  pause=COMMAND   A shell command that makes the plugin's server stop answering,\n"
    "                  such as 'kill -STOP 1234'. Use a server that nothing else needs.\n"
    "  resume=COMMAND  A shell command that makes the server answer again.\n"
    "  durable         The registry keeps its data when it is stopped. A shared\n"
    "                  registry needs no such argument.\n"
    "  lease=SECONDS   Wait so long for the lease of an election to end, or for a\n"
    "                  request to a paused server to time out (default: 30).\n"
    "  timeout=SECONDS Wait so long for a callback (default: 10).\n"
    "  races=SECONDS   Repeat each takeover of a shared registry for so long, at most\n"
    "                  300 times (default: 3). A slow server needs more time.\n"
    "  random=SECONDS  Run new sequences of random operations for so long in each such\n"
    "                  test, and at least one (default: 10, or 15 for a registry).\n"
    "  seed=NUMBER     Begin with this sequence (default: a new one for each run).\n"
    "  virtual         Use a host that has only timers, with virtual time.\n"
    "  image=NAME      The containerizer needs this image, which must contain a shell.\n"
    "  only=PATTERN    Run only the tests whose names match, such as '*fence*'.\n"
    "  skip=PATTERN    Leave out the tests whose names match, and accept that gap.\n"
    "  suite=NAME      Run only one suite of a containerizer: containerizer, model, "
    "exec\n"
    "                  or terminal.\n"
    "\n"
    "The last line says what was not tested. MUSTER_TEST_LOG=debug shows the plugin's\n"
    "log. Exits with 0 if the plugin passes, with 1 if a test fails, and with 2 if it\n"
    "cannot run. Exits with 3 if a rule that applies to the plugin could not be "
    "tested.\n";

/* Return false if no suite applies. */
static bool run_suites(void)
{
    uint32_t kind = kit.plugin->kind;
    const struct mu_containerizer_ops *ops = kit.plugin->ops;
    bool runs = kind == MU_KIND_CONTAINERIZER;
    const struct {
        const char *name;
        void (*run)(void);
        bool applies;
    } suites[] = {
        {"election", election_suite, kind == MU_KIND_ELECTION},
        {"election", election_model_suite, kind == MU_KIND_ELECTION},
        {"registry", registry_suite, kind == MU_KIND_REGISTRY},
        {"registry", registry_model_suite, kind == MU_KIND_REGISTRY},
        {"containerizer", containerizer_suite, runs},
        {"model", containerizer_model_suite, runs},
        {"exec", exec_suite, runs && ops->exec != NULL},
        {"terminal", terminal_suite, runs && ops->exec_resize != NULL},
    };
    bool has_run = false;
    for (size_t i = 0; i < MU_COUNT_OF(suites); i++) {
        if (suites[i].applies &&
            (kit.suite == NULL || strcmp(kit.suite, suites[i].name) == 0)) {
            suites[i].run();
            has_run = true;
        }
    }
    if (runs && ops->exec_resize == NULL) {
        runner_note_unclaimed(ops->exec == NULL
                                  ? "exec (the plugin has no exec)"
                                  : "terminals (the plugin has no exec_resize)");
    }
    return has_run;
}

static const char *misplaced_argument(void)
{
    bool runs = kit.plugin->kind == MU_KIND_CONTAINERIZER;
    if (kit.is_durable && kit.plugin->kind != MU_KIND_REGISTRY) {
        return "durable";
    }
    if (kit.image != NULL && !runs) {
        return "image=";
    }
    if (kit.pause != NULL && (runs || kit.is_virtual)) {
        return "pause=";
    }
    return kit.is_virtual && runs ? "virtual" : NULL;
}

int main(int argc, char **argv)
{
    if (argc < 2 || argv[1][0] == '-') {
        bool is_asked = argc == 2 && strcmp(argv[1], "--help") == 0;
        fputs(usage, is_asked ? stdout : stderr);
        return is_asked ? 0 : 2;
    }
#ifdef M_PERTURB
    /* Memory that is freed or not initialized then has no plausible content. */
    (void)mallopt(M_PERTURB, 0xa5);
#endif
    kit_load(&kit, argc, argv, 0);
    if (misplaced_argument() != NULL) {
        fprintf(stderr, "The argument %s is not for this kind of plugin.\n",
                misplaced_argument());
        return 2;
    }
    if ((kit.pause == NULL) != (kit.resume == NULL)) {
        fputs("Give both pause= and resume=, or neither.\n", stderr);
        return 2;
    }
    /* A second run must not find the data of the first on the server. */
    kit.world = (uint32_t)(rt_clock_now_us() % 900000000) + 100000000;
    kit_check_flags(&kit);
    world_choose_factory();
    bool has_run = run_suites();
    int status = has_run ? runner_finish() : 0;
    if (has_run && !kit.is_only_used) {
        fprintf(stderr, "No test matches only=%s.\n", kit.only);
        status = 2;
    }
    if (!has_run) {
        fprintf(stderr, "There is no %s suite for '%s'. See muster-contract --help.\n",
                kit.suite != NULL ? kit.suite : "contract", argv[1]);
        status = 2;
    }
    for (size_t i = 0; has_run && i < kit.skip_count; i++) {
        if ((kit.skips_used & 1u << i) == 0) {
            fprintf(stderr, "No test matches skip=%s.\n", kit.skips[i]);
            status = 2;
        }
    }
    kit_unload(&kit);
    return status;
}
