/* Two interfaces through which a registry or an election describes itself, since 0.13.
 * Both are optional, and belong in `interfaces` of the descriptor (plugin.h). Their
 * functions answer from memory, on the loop thread, also on a standby master. */
#ifndef MU_BACK_ENDS_H
#define MU_BACK_ENDS_H

#include <muster/buf.h>

MU_EXTERN_C_BEGIN

/* For registries. If several masters have one that is not shared, the status warns that a
 * failover would lose the apps. find_interface() does not return this interface. */
#define MU_SHARING_INTERFACE "sharing"

struct mu_sharing_calls {
    uint32_t struct_size;
    /* Return true if a master on another host, with the same flags, recovers every commit
     * that this instance has acknowledged. The fence then holds between those masters
     * too. Otherwise return false. If other flags would make the registry shared, also
     * append a phrase that names them, such as "run three masters with --quorum=2".
     * A database's address does not count: answer true for 127.0.0.1 too.
     *
     * While its server is away, a shared registry waits, or fails its calls with
     * MU_E_UNAVAILABLE, MU_E_UNKNOWN_OUTCOME or a network error such as -ETIMEDOUT. The
     * master takes codes such as -EIO for damaged data, and exits. */
    bool (*is_shared)(void *instance, struct mu_buf *remedy);
    /* Optional (NULL). Append the flags that choose the data on the server, such as
     * "--x_table=muster". Masters with different texts get a critical problem, so keep
     * the form in later versions. Leave out secrets, and also addresses, because masters
     * may reach one server by different ones. */
    void (*name_place)(void *instance, struct mu_buf *out);
};

/* For elections. */
#define MU_ELECTION_TROUBLE_INTERFACE "election_trouble"

struct mu_election_trouble_calls {
    uint32_t struct_size;
    /* Append why no master can be elected, as one phrase for an operator: "the database
     * at db1:5432 refuses connections". Append nothing if no reason is known. While
     * nobody leads, `muster status` shows the phrase in place of its general advice. */
    void (*explain)(void *instance, struct mu_buf *out);
};

MU_EXTERN_C_END
#endif
