/* The program muster-contract: it runs the contract suites on one plugin. */
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "contract/suites.h"

static const char usage[] =
    "Usage: muster-contract KIND_NAME.so [ARGUMENT...]\n"
    "\n"
    "Tests whether an election, a registry or a containerizer does what Muster expects.\n"
    "\n"
    "  --FLAG=VALUE  Set a flag of the plugin, named as in the plugin's table. Each "
    "test\n"
    "                replaces '@' by a new number, to get a place of its own on a "
    "server.\n"
    "  durable       The registry keeps its data when it is stopped.\n"
    "  virtual       Use a host that has only timers, with virtual time.\n"
    "  image=NAME    The containerizer needs this image, which must contain a shell.\n"
    "  skip=PATTERN  Leave out the tests whose names match, such as '*_restart'.\n"
    "  suite=NAME    Run only one suite of a containerizer: containerizer, exec or\n"
    "                terminal.\n"
    "\n"
    "Exits with 0 if all tests pass, with 1 if a test fails, and with 2 if it cannot "
    "run.\n";

/* Return the number of failed suites, or -1 if no suite applies. */
static int run_suites(void)
{
    uint32_t kind = kit.plugin->kind;
    const struct mu_containerizer_ops *ops = kit.plugin->ops;
    bool runs = kind == MU_KIND_CONTAINERIZER;
    const struct {
        const char *name;
        int (*run)(void);
        bool applies;
    } suites[] = {
        {"election", election_suite, kind == MU_KIND_ELECTION},
        {"registry", registry_suite, kind == MU_KIND_REGISTRY},
        {"containerizer", containerizer_suite, runs},
        {"exec", exec_suite,
         runs && MU_HAS(struct mu_containerizer_ops, ops, exec) && ops->exec != NULL},
        {"terminal", terminal_suite,
         runs && MU_HAS(struct mu_containerizer_ops, ops, exec_resize) &&
             ops->exec_resize != NULL},
    };
    int failed = -1;
    for (size_t i = 0; i < MU_COUNT_OF(suites); i++) {
        if (suites[i].applies &&
            (kit.suite == NULL || strcmp(kit.suite, suites[i].name) == 0)) {
            failed = (failed < 0 ? 0 : failed) + (suites[i].run() != 0 ? 1 : 0);
        }
    }
    return failed;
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
    return kit.is_virtual && runs ? "virtual" : NULL;
}

int main(int argc, char **argv)
{
    if (argc < 2 || argv[1][0] == '-') {
        bool is_asked = argc == 2 && strcmp(argv[1], "--help") == 0;
        fputs(usage, is_asked ? stdout : stderr);
        return is_asked ? 0 : 2;
    }
    kit_load(&kit, argc, argv, 0);
    if (misplaced_argument() != NULL) {
        fprintf(stderr, "The argument %s is not for this kind of plugin.\n",
                misplaced_argument());
        return 2;
    }
    world_choose_factory();
    int failed = run_suites();
    int status = failed > 0 ? 1 : 0;
    if (failed < 0) {
        fprintf(stderr, "There is no %s suite for '%s'. See muster-contract --help.\n",
                kit.suite != NULL ? kit.suite : "contract", argv[1]);
        status = 2;
    }
    for (size_t i = 0; failed >= 0 && i < kit.skip_count; i++) {
        if ((kit.skips_used & 1u << i) == 0) {
            fprintf(stderr, "No test matches skip=%s.\n", kit.skips[i]);
            status = 2;
        }
    }
    kit_unload(&kit);
    return status;
}
