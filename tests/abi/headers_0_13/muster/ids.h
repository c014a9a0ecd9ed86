/* Ids. Each kind of id is a struct of its own, so that the compiler refuses an agent id
 * where a task id is expected.
 *
 * The formats are those of Mesos: master "<uuid>", agent "<master>-S<n>", offer
 * "<master>-O<n>", framework "<master>-%04d", container "<uuid>". The framework chooses
 * the ids of its tasks. A task id has 1 to 255 bytes without slashes, backslashes and
 * control characters, and is not "." or "..". A zeroed struct means "no id".
 */
#ifndef MU_IDS_H
#define MU_IDS_H

#include <muster/error.h>

MU_EXTERN_C_BEGIN

#define MU_ID_MAX 256   /* bytes with the NUL byte, for task ids and framework ids */
#define MU_UUID_TEXT 37 /* bytes with the NUL byte */

struct mu_master_id {
    char s[MU_UUID_TEXT];
};
struct mu_agent_id {
    char s[64];
};
struct mu_offer_id {
    char s[64];
};
struct mu_framework_id {
    char s[MU_ID_MAX];
};
struct mu_task_id {
    char s[MU_ID_MAX];
};
struct mu_container_id {
    char s[64];
};
struct mu_executor_id { /* since 0.5; the framework chooses it, like the ids of tasks */
    char s[MU_ID_MAX];
};
struct mu_uuid {
    char s[MU_UUID_TEXT];
};

/* Check text and copy it to out, which is the member s of one of these structs. The
 * argument `what` names the id in the error text, for example "task id". Returns 0 or
 * MU_E_INVALID. */
MU_API MU_NODISCARD int mu_id_parse(
    const char *what, const char *text, char *out, size_t out_size, struct mu_error *err);
#define MU_ID_SET(id_ptr, what, text, err)                                               \
    mu_id_parse((what), (text), (id_ptr)->s, sizeof((id_ptr)->s), (err))
#define MU_ID_EMPTY(id) ((id).s[0] == '\0')

/* Make a random UUID (version 4) from two random numbers. */
MU_API void mu_uuid_make(uint64_t r1, uint64_t r2, struct mu_uuid *out);
/* Make a UUID from a time (version 1), as Marathon does for its task ids. seq makes the
 * UUIDs of one millisecond different. The node bits come from the random number r. */
MU_API void
mu_uuid_make_time(int64_t wall_ms, uint32_t seq, uint64_t r, struct mu_uuid *out);

MU_EXTERN_C_END
#endif
