#include "transit/sides.h"

#include <errno.h>

#include "kit/alloc.h"
#include "private/layout.h"
#include "transit/sysctl.h"

static int link_setting(const char *link, const char *setting)
{
    mu_auto_free char *name = plug_format("ipv4/conf/%s/%s", link, setting);
    return trf_sysctl_get(name);
}

enum trf_side trf_side_of(const struct trf_link *link)
{
    int tag = link_setting(link->name, "tag");
    return tag >= TRF_SIDE_OUTER && tag <= TRF_SIDE_SERVED ? (enum trf_side)tag
                                                           : TRF_SIDE_BY_KIND;
}

static int set_side(const struct trf_link *link, enum trf_side side)
{
    mu_auto_free char *name = plug_format("ipv4/conf/%s/tag", link->name);
    int rc = trf_side_of(link) == side ? 0 : trf_sysctl_set(name, (int)side);
    return rc == -ENOENT ? 0 : rc; /* the link has gone, or has no IPv4 */
}

static bool is_own_link(const char *name)
{
    return strcmp(name, "lo") == 0 || strcmp(name, PRV_WAITING_BRIDGE) == 0 ||
           strncmp(name, PRV_LINK_PREFIX, strlen(PRV_LINK_PREFIX)) == 0 ||
           strncmp(name, PRV_TUNNEL, strlen(PRV_TUNNEL)) == 0;
}

static bool leads_outside(const struct trf_link *link, bool is_in_use)
{
    if (link->has_default_route) {
        return true;
    }
    switch (link->kind) {
    case TRF_LINK_BRIDGE:
        return link->has_outer_port;
    case TRF_LINK_VETH:
        /* The veth of a container is a bridge's port, or leads to single addresses. */
        return !is_in_use && link->has_subnet;
    case TRF_LINK_VPN:
        return !is_in_use;
    case TRF_LINK_OTHER:
        break;
    }
    return true;
}

int trf_sides_choose(bool is_in_use)
{
    struct trf_links links = {0};
    bool is_all_off = trf_sysctl_get(TRF_FORWARDING) == 0;
    int routed = 0;
    int rc = trf_links_read(&links);
    for (size_t i = 0; rc == 0 && i < links.count; i++) {
        const struct trf_link *link = &links.v[i];
        if (is_own_link(link->name)) {
            continue;
        }
        if (!leads_outside(link, is_in_use)) {
            rc = set_side(link, TRF_SIDE_BY_KIND);
        } else if (is_all_off && link_setting(link->name, "forwarding") > 0) {
            routed++;
            rc = set_side(link, TRF_SIDE_ROUTED);
        } else {
            rc = set_side(link, TRF_SIDE_OUTER);
        }
    }
    free(links.v);
    return rc < 0 ? rc : routed;
}

int trf_sides_serve(const char *bridge)
{
    if (link_setting(bridge, "tag") != TRF_SIDE_OUTER) {
        return 0;
    }
    struct trf_links links = {0};
    bool has_changed = false;
    int rc = trf_links_read(&links);
    for (size_t i = 0; rc == 0 && i < links.count; i++) {
        const struct trf_link *link = &links.v[i];
        /* Behind the default route, there are always strangers. */
        if (strcmp(link->name, bridge) == 0 && link->kind == TRF_LINK_BRIDGE &&
            !link->has_default_route) {
            has_changed = true;
            rc = set_side(link, TRF_SIDE_SERVED);
        }
    }
    free(links.v);
    return rc < 0 ? rc : has_changed;
}

void trf_sides_forget(void)
{
    struct trf_links links = {0};
    /* A tag that stays has no effect, and trf_sides_choose() replaces it. */
    (void)trf_links_read(&links);
    for (size_t i = 0; i < links.count; i++) {
        (void)set_side(&links.v[i], TRF_SIDE_BY_KIND);
    }
    free(links.v);
}
