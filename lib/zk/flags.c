/* See flags.h. */
#include "flags.h"

#include <inttypes.h>

int zks_flags_read(const struct mu_flags *values,
                   const char *needed_by,
                   struct zks_url *out_url,
                   uint64_t *out_timeout_ms,
                   struct mu_error *err)
{
    const char *text = mu_flags_string(values, "zk");
    if (text == NULL || text[0] == '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "%s needs the flag --zk=zk://HOST:2181,HOST:2181/mesos",
                       needed_by);
    }
    /* The server has limits of its own for this time. See zks_timeout_ms(). */
    uint64_t timeout_ms = mu_flags_duration_ms(values, "zk_session_timeout");
    if (timeout_ms < 1000 || timeout_ms > 3600 * 1000) {
        return mu_fail(err, MU_E_INVALID,
                       "--zk_session_timeout: %" PRIu64
                       " ms is not between 1 second and 1 hour",
                       timeout_ms);
    }
    int rc = zks_url_parse(text, out_url, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--zk");
    }
    *out_timeout_ms = timeout_ms;
    return 0;
}
