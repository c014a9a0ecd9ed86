/* See sentences.h. */
#include "sentences.h"

#include "codec_field.h"

const char *asc_state_phrase(enum asc_state state)
{
    switch (state) {
    case ASC_BEGINNING:
        break;
    case ASC_STOPPED:
        return "waits until somebody starts the app again";
    case ASC_DEPLOYING:
        return "waits for the deployment to finish";
    case ASC_OUT_OF_RANGE:
        return "brings the number back into that range";
    case ASC_LACKS_INSTANCES:
        return "waits until all instances run and are healthy";
    case ASC_LACKS_CPU:
        return "waits until the agents have measured all instances";
    case ASC_LACKS_FIRST_REQUEST:
        return "waits for the first request that passes a proxy to an HTTP port of the "
               "app";
    case ASC_LACKS_COUNTS:
        return "waits for request counts, which need HAProxy and a response from every "
               "host";
    case ASC_STEADY:
        return "needs no change";
    case ASC_AT_MAX:
        return "would need more instances than 'max' allows";
    case ASC_HIGH:
        return "adds instances if the load stays this high";
    case ASC_LOW:
        return "removes instances if the load stays this low";
    }
    return "waits for its next look at the app";
}

void asc_put_load(const struct asc_machine *m,
                  const struct asc_policy *p,
                  const struct mu_app *app,
                  struct mu_buf *out)
{
    double full = (double)asc_full_cpu_milli(app);
    if (p->cpu_milli > 0 && m->has_cpu) {
        (void)mu_buf_printf(out,
                            " CPU use per instance: %.0f %% of %g CPU (target %.0f %%).",
                            100 * (double)m->last.cpu_milli / m->last.measured / full,
                            full / 1000, 100 * (double)p->cpu_milli / full);
    }
    if (p->rate_milli > 0 && m->has_rate && m->last.running > 0) {
        (void)mu_buf_printf(out, " Requests per instance: %.1f a second (target %.10g).",
                            (double)m->rate_milli / 1000 / m->last.running,
                            (double)p->rate_milli / 1000);
    }
}
