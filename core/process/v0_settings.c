/* See v0_settings.h. */
#include "process/v0_settings.h"

#include "access/gate.h"
#include "flags/flags.h"
#include "process/plugin_life.h"

struct v0_settings v0_settings_read(struct runtime *rt)
{
    const struct mu_flags *f = rt->options->flags;
    /* If the v1 API requires frameworks to sign in, the v0 protocol does too. Otherwise a
     * framework could use v0 to avoid the sign-in. */
    bool must_sign_in = mu_flags_bool(f, "authenticate_frameworks") ||
                        access_gate_must_sign_in(rt->gate, ACCESS_FRAMEWORKS);
    const struct v0_settings s = {
        .is_on = plugins_has_api(rt, "mesos_v0"),
        .gate = rt->gate,
        .must_sign_in = must_sign_in,
        .wants_own_ip = mu_flags_is_set(f, "require_peer_address_ip_match")
                            ? mu_flags_bool(f, "require_peer_address_ip_match")
                            : must_sign_in,
        .reregister_ms = mu_flags_duration_ms(f, "driver_reregister_timeout"),
    };
    /* With these flags, no scheduler that uses libmesos can sign in. This is not an
     * error, because Mesos also starts with this combination of flags. */
    if (s.is_on && must_sign_in && !access_gate_has_passwords(rt->gate)) {
        rt->host->log(rt->host, MU_INFO,
                      "schedulers that use libmesos cannot register: they must sign in, "
                      "and --credentials names no file",
                      NULL);
    }
    return s;
}
