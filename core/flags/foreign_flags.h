/* Flags of Mesos and Marathon that this process does not have.
 *
 * Users start Muster with configurations that work for Mesos and Marathon. A flag for a
 * feature that Muster lacks must not stop the cluster, so Muster accepts the flag with a
 * warning. But Muster refuses a flag that would restrict access, because the user would
 * believe that the cluster is protected. The messages never show values, which may be
 * secrets. Call these functions only during start-up, on the main thread. */
#ifndef MU_FLAGS_FOREIGN_FLAGS_H
#define MU_FLAGS_FOREIGN_FLAGS_H

#include <muster/buf.h>
#include <muster/error.h>

enum foreign_product {
    FOREIGN_MESOS = 1u << 0,
    FOREIGN_MARATHON = 1u << 1,
};

enum foreign_effect {
    FOREIGN_IDLE,    /* configures a part that Muster does not have, such as the JVM */
    FOREIGN_MISSING, /* configures a feature that Muster does not have yet */
    FOREIGN_PLUGIN,  /* belongs to a plugin that this process does not load */
    FOREIGN_GUARD,   /* refused: it restricts access, or ignoring it would do harm */
};

struct foreign_flag {
    const char *name;
    uint32_t commands; /* enum options_command */
    /* enum foreign_product. The environment variables of these products set the flag. */
    uint32_t products;
    uint32_t effect; /* enum foreign_effect */
    /* The value that asks for what Muster does anyway. This is usually the flag's
     * default. The value is accepted without a warning. If this value is "true" or
     * "false", the flag is a boolean. NULL: there is no such value. */
    const char *harmless;
    /* The reason that the warning or error gives. NULL selects the usual text for this
     * effect. */
    const char *why;
};

/* Return the table of these flags. It ends with a zeroed entry. */
const struct foreign_flag *foreign_table(void);
/* Returns NULL if neither Mesos nor Marathon has this flag for that command. */
const struct foreign_flag *foreign_find(uint32_t command, const char *name);
bool foreign_is_bool(const struct foreign_flag *flag);
/* Append a line to warnings or errors if the value has no effect or is refused. origin is
 * the name that the user gave, such as "--acls". Returns 0, or MU_E_INVALID if the value
 * is refused. */
MU_NODISCARD int foreign_judge(const struct foreign_flag *flag,
                               const char *origin,
                               const char *value,
                               struct mu_buf *errors,
                               struct mu_buf *warnings);

#endif
