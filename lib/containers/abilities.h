/* The abilities of a containerizer as the agent sees them, and their names. Pure. */
#ifndef PLUG_ABILITIES_H
#define PLUG_ABILITIES_H

#include <muster/kind/api.h>
#include <muster/kind/containerizer.h>

enum {
    /* ABI 0.13 has only these. A plugin without abilities() has both. */
    PLUG_FIRST_ABILITIES = MU_CONTAINERIZER_EXEC | MU_CONTAINERIZER_PRIVATE_NETWORK,
    /* Those for the settings of a container. */
    PLUG_SETTING_ABILITIES =
        MU_CONTAINERIZER_TMPFS | MU_CONTAINERIZER_PRIVILEGES | MU_CONTAINERIZER_LIMITS |
        MU_CONTAINERIZER_INIT | MU_CONTAINERIZER_TTY | MU_CONTAINERIZER_BRIDGE |
        MU_CONTAINERIZER_HOOKS | MU_CONTAINERIZER_PARTNERS | MU_CONTAINERIZER_ENGINE,
    PLUG_METHOD_ABILITIES = MU_CONTAINERIZER_ATTACH | MU_CONTAINERIZER_FIND_PROCESS |
                            MU_CONTAINERIZER_INSPECT | MU_CONTAINERIZER_REHEARSE |
                            MU_CONTAINERIZER_DIRECTORIES,
    /* Those of them that the native containerizer lacks. */
    PLUG_OF_ENGINE =
        MU_CONTAINERIZER_ENGINE | MU_CONTAINERIZER_HOOKS | MU_CONTAINERIZER_PARTNERS,
    /* Those of ABI 0.14 on which placement depends. */
    PLUG_PLACING_ABILITIES = PLUG_SETTING_ABILITIES | MU_CONTAINERIZER_ATTACH,
};

/* Call a method of ABI 0.14 only if the result has its ability. */
static inline uint32_t plug_abilities_of(const struct mu_containerizer_ops *ops,
                                         void *instance)
{
    uint32_t has = ops->abilities != NULL ? ops->abilities(instance)
                                          : (uint32_t)PLUG_FIRST_ABILITIES;
    if (!MU_HAS(struct mu_containerizer_ops, ops, directories)) {
        /* A plugin of ABI 0.13 could not declare its settings, and keeps its tasks. */
        return (has & PLUG_FIRST_ABILITIES) | PLUG_SETTING_ABILITIES;
    }
    has &= ~(uint32_t)PLUG_METHOD_ABILITIES;
    has |= ops->attach != NULL ? MU_CONTAINERIZER_ATTACH : 0u;
    has |= ops->find_process != NULL ? MU_CONTAINERIZER_FIND_PROCESS : 0u;
    has |=
        ops->inspect != NULL && ops->inspect_end != NULL ? MU_CONTAINERIZER_INSPECT : 0u;
    has |= ops->rehearse != NULL ? MU_CONTAINERIZER_REHEARSE : 0u;
    has |= ops->directories != NULL ? MU_CONTAINERIZER_DIRECTORIES : 0u;
    return has;
}

/* The abilities that a host's containerizer for the type DOCKER says it lacks. */
static inline uint32_t plug_docker_lacks(uint32_t runtimes)
{
    return ((runtimes & MU_RUNTIME_DOCKER_LACKS_EXEC) != 0 ? MU_CONTAINERIZER_EXEC : 0u) |
           ((runtimes & MU_RUNTIME_DOCKER_LACKS_NETWORK) != 0
                ? MU_CONTAINERIZER_PRIVATE_NETWORK
                : 0u) |
           (runtimes >> MU_RUNTIME_LACKS_SHIFT & PLUG_PLACING_ABILITIES);
}

struct plug_ability_words {
    const char *name;    /* as in <muster/container.h>, in lower case */
    const char *purpose; /* in the words of a Compose file */
};

/* The words for the lowest bit of `abilities` on which placement depends. */
static inline struct plug_ability_words plug_ability_words(uint32_t abilities)
{
    static const struct {
        uint32_t bit;
        struct plug_ability_words words;
    } rows[] = {
        {MU_CONTAINERIZER_EXEC, {"exec", "COMMAND checks"}},
        {MU_CONTAINERIZER_PRIVATE_NETWORK, {"private_network", "the private network"}},
        {MU_CONTAINERIZER_TMPFS, {"tmpfs", "tmpfs, shm_size or read_only"}},
        {MU_CONTAINERIZER_PRIVILEGES,
         {"privileges",
          "privileged, cap_add, cap_drop, group_add, security_opt, devices, "
          "sysctls or a namespace of the host"}},
        {MU_CONTAINERIZER_LIMITS,
         {"limits", "ulimits, pids_limit, oom_score_adj or a limit for swap"}},
        {MU_CONTAINERIZER_INIT, {"init", "init"}},
        {MU_CONTAINERIZER_TTY, {"tty", "tty or stdin_open"}},
        {MU_CONTAINERIZER_BRIDGE, {"bridge", "a bridged network or mapped ports"}},
        {MU_CONTAINERIZER_HOOKS, {"hooks", "post_start or pre_stop"}},
        {MU_CONTAINERIZER_PARTNERS, {"partners", "the namespaces of another service"}},
        {MU_CONTAINERIZER_ENGINE, {"engine", "options of a Docker engine"}},
        {MU_CONTAINERIZER_ATTACH, {"attach", "a run with a client"}},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if ((abilities & rows[i].bit) != 0) {
            return rows[i].words;
        }
    }
    return (struct plug_ability_words){"", ""};
}

#endif
