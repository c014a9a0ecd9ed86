#include "description.h"

#include "kit/alloc.h"

static void release_lists(struct dkr_description *d)
{
    for (size_t i = 0; i < d->mount_count; i++) {
        free(d->mounts[i].source);
        free(d->mounts[i].target);
        free(d->mounts[i].options);
        free(d->mounts[i].refill_image);
    }
    free(d->mounts);
    for (size_t i = 0; i < d->ulimit_count; i++) {
        free(d->ulimits[i].name);
    }
    free(d->ulimits);
    for (size_t i = 0; i < d->device_count; i++) {
        free(d->devices[i].source);
        free(d->devices[i].target);
        free(d->devices[i].access);
    }
    free(d->devices);
}

void dkr_description_release(struct dkr_description *d)
{
    char *const texts[] = {d->image,           d->entrypoint,        d->user,
                           d->workdir,         d->stop_signal,       d->network,
                           d->host_name,       d->domain_name,       d->pid_mode,
                           d->ipc_mode,        d->sandbox_directory, d->uts_mode,
                           d->engine_parameter};
    struct mu_strings *const lists[] = {&d->args,
                                        &d->env,
                                        &d->extra_hosts,
                                        &d->dns_servers,
                                        &d->dns_search,
                                        &d->dns_options,
                                        &d->added_capabilities,
                                        &d->dropped_capabilities,
                                        &d->added_groups,
                                        &d->ignored,
                                        &d->security_options};
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        free(texts[i]);
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(lists); i++) {
        mu_strings_release(lists[i]);
    }
    release_lists(d);
    mu_port_mappings_release(&d->ports);
    mu_pairs_release(&d->sysctls);
    dkr_fields_release(&d->engine_fields);
    *d = (struct dkr_description){0};
}

struct dkr_mount *dkr_description_add_mount(struct dkr_description *d,
                                            enum dkr_mount_kind kind,
                                            const char *source,
                                            const char *target)
{
    d->mounts = plug_grow(d->mounts, d->mount_count, &d->mount_cap, sizeof(*d->mounts));
    struct dkr_mount *m = &d->mounts[d->mount_count++];
    *m = (struct dkr_mount){
        .kind = kind, .source = plug_strdup(source), .target = plug_strdup(target)};
    return m;
}

void dkr_description_add_ulimit(struct dkr_description *d,
                                const char *name,
                                int64_t soft,
                                int64_t hard)
{
    d->ulimits =
        plug_grow(d->ulimits, d->ulimit_count, &d->ulimit_cap, sizeof(*d->ulimits));
    d->ulimits[d->ulimit_count++] = (struct dkr_ulimit){plug_strdup(name), soft, hard};
}
