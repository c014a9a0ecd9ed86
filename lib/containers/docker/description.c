#include "description.h"

#include "kit/alloc.h"

static void release_lists(struct mu_container_description *d)
{
    for (size_t i = 0; i < d->mount_count; i++) {
        free(d->mounts[i].source);
        free(d->mounts[i].target);
        free(d->mounts[i].options);
        free(d->mounts[i].refill_image);
        free(d->mounts[i].volume);
        free(d->mounts[i].subpath);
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

void dkr_description_release(struct mu_container_description *d)
{
    char *const texts[] = {d->image,         d->entrypoint,        d->user,
                           d->workdir,       d->stop_signal,       d->network,
                           d->host_name,     d->domain_name,       d->pid_mode,
                           d->ipc_mode,      d->sandbox_directory, d->uts_mode,
                           d->engine_setting};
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
    *d = (struct mu_container_description){0};
}

struct mu_mount *dkr_description_add_mount(struct mu_container_description *d,
                                           enum mu_mount_kind kind,
                                           const char *source,
                                           const char *target)
{
    d->mounts = plug_grow(d->mounts, d->mount_count, &d->mount_cap, sizeof(*d->mounts));
    struct mu_mount *m = &d->mounts[d->mount_count++];
    *m = (struct mu_mount){
        .kind = kind, .source = plug_strdup(source), .target = plug_strdup(target)};
    return m;
}

void dkr_description_add_ulimit(struct mu_container_description *d,
                                const char *name,
                                int64_t soft,
                                int64_t hard)
{
    d->ulimits =
        plug_grow(d->ulimits, d->ulimit_count, &d->ulimit_cap, sizeof(*d->ulimits));
    d->ulimits[d->ulimit_count++] = (struct mu_ulimit){plug_strdup(name), soft, hard};
}

char *dkr_image_with_tag(const char *image)
{
    /* A colon before the last slash belongs to the port of a registry, not to a tag. */
    const char *slash = strrchr(image, '/');
    const char *name = slash == NULL ? image : slash + 1;
    if (strpbrk(name, ":@") != NULL) {
        return plug_strdup(image);
    }
    size_t len = strlen(image);
    char *tagged = plug_alloc(len + sizeof(":latest"));
    memcpy(tagged, image, len);
    memcpy(tagged + len, ":latest", sizeof(":latest"));
    return tagged;
}
