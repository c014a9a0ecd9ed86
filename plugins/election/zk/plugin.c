/* The election through ZooKeeper. driver.c does the work. */
#include <muster/buf.h>
#include <muster/plugin.h>

#include <errno.h>

#include "driver.h"
#include "zk/flags.h"

static int zke_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out_instance,
                      struct mu_error *err)
{
    if (host->loop(host) == NULL) {
        return mu_fail(err, -ENOTSUP, "election zk: it needs a real loop");
    }
    struct zks_url url;
    uint64_t timeout_ms;
    int rc = zks_flags_read(values, "the election zk", &url, &timeout_ms, err);
    if (rc < 0) {
        return rc;
    }
    struct zke *e = zke_driver_create(host, url, timeout_ms);
    const char *path = mu_flags_string(values, "marathon_path");
    if (path != NULL && path[0] != '\0') {
        rc = zke_driver_show_as_marathon(e, path, err);
    }
    if (rc < 0) {
        zke_driver_destroy(e);
        return rc;
    }
    *out_instance = e;
    return 0;
}

static int zke_start(void *instance, struct mu_error *err)
{
    (void)err; /* cannot fail: the session waits for unreachable servers */
    zke_driver_start(instance);
    return 0;
}

static void zke_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    zke_driver_stop(instance, stopped_cb, arg);
}

static void zke_destroy(void *instance)
{
    zke_driver_destroy(instance);
}

static const struct mu_flag zke_flags[] = {
    ZKS_FLAGS,
    {"marathon_path", MU_FLAG_STRING, 0, NULL, "PATH",
     "For masters and schedulers: a path on the servers of --zk, such as /marathon. The "
     "leader writes the address of its Marathon API below PATH/leader-curator, where "
     "clients look for Marathon's leader."},
    {0}};

static const struct mu_interface zke_interfaces[] = {
    {MU_PROBLEMS_INTERFACE, &zke_problems},
    {PLUG_HOST_PROBES_INTERFACE, &zke_host_probes},
    {0}};

static void zke_check_flags(const struct mu_flags *values,
                            const struct mu_setup *setup,
                            struct mu_buf *errors)
{
    (void)setup;
    if (mu_flags_string(values, "zk") == NULL) {
        (void)mu_buf_puts(
            errors, "--election=zk needs the servers: --zk=zk://HOST:PORT,.../PATH\n");
    }
}

MU_PLUGIN_DEFINE(election_zk) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_ELECTION,
    .name = "zk",
    .version = MU_PLUGIN_VERSION,
    .summary = "the masters elect a leader through ZooKeeper",
    .flags = zke_flags,
    .ops = &zke_ops,
    .create = zke_create,
    .start = zke_start,
    .stop = zke_stop,
    .destroy = zke_destroy,
    .interfaces = zke_interfaces,
    .check_flags = zke_check_flags,
    .address_flag = "zk",
};
