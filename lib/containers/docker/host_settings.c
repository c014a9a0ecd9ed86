#include "host_settings.h"

#include "containers/codec_dns.h"
#include "text.h"

static bool find_dns(const void *flag, const char *network, struct mu_dns *out)
{
    bool is_bridge = dkr_equal(network, "bridge") || dkr_equal(network, "default");
    return plug_dns_find(flag, is_bridge ? PLUG_DNS_BRIDGE : PLUG_DNS_USER, network, out);
}

/* A limit of the task wins. */
static void add_rlimits(const struct plug_rlimits *r, struct mu_container_description *d)
{
    for (unsigned i = 0; i < PLUG_RLIMITS; i++) {
        bool is_wanted = (r->given >> i & 1) != 0;
        for (size_t k = 0; is_wanted && k < d->ulimit_count; k++) {
            is_wanted = !dkr_equal(d->ulimits[k].name, plug_rlimit_name(i));
        }
        if (is_wanted) {
            dkr_description_add_ulimit(d, plug_rlimit_name(i), (int64_t)r->v[i].soft,
                                       (int64_t)r->v[i].hard);
        }
    }
}

int dkr_describe(const struct mu_container_spec *spec,
                 const struct dkr_host_settings *settings,
                 struct mu_container_description **out,
                 struct mu_error *err)
{
    struct mu_describe_options options = settings->options;
    options.struct_size = sizeof(options);
    options.abilities = ~settings->lacks;
    options.find_dns = find_dns;
    options.arg = settings->dns;
    options.omits_task_user = true;
    options.host_name = options.host_name != NULL ? options.host_name : "";
    int rc = mu_container_describe(spec, &options, out, err);
    if (rc == 0) {
        add_rlimits(&settings->rlimits, *out);
    }
    return rc;
}
