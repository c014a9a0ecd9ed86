/* See shared_networks.h. */
#include "rights/shared_networks.h"

#include "apps/app_network.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "rights/verdict.h"
#include "rights/walls.h"

char *plug_network_right(const char *network)
{
    char *id = plug_strdup(network);
    for (char *at = id; (at = strchr(at, '_')) != NULL;) {
        *at = '-';
    }
    return id;
}

bool plug_may_join(const struct plug_viewer *v, const char *network)
{
    mu_auto_free char *id = plug_network_right(network);
    return plug_may(v, MU_ACTION_CHANGE_APPS, id);
}

int plug_networks_refusal(const struct plug_viewer *v,
                          const struct mu_app *app,
                          const struct mu_app *had,
                          struct mu_buf *out)
{
    for (size_t i = 0; i < app->shared_networks.count; i++) {
        const char *network = app->shared_networks.v[i];
        if (!plug_may_join(v, network) &&
            (had == NULL || !plug_is_listed(&had->shared_networks, network))) {
            mu_auto_free char *id = plug_network_right(network);
            (void)mu_buf_printf(
                out,
                "You may not join the shared network '%s'. An administrator can add that "
                "id to %s, or apply this definition once.",
                id,
                plug_remedy(v, "your rule for 'change_apps' in --acls", "your --apps"));
            /* The text must not tell whether such a project exists. */
            if (strncmp(network, PLUG_NETWORKS_PREFIX, strlen(PLUG_NETWORKS_PREFIX)) ==
                    0 &&
                strchr(network, '_') != NULL) {
                (void)mu_buf_puts(out, " If the network belongs to a project, add "
                                       "/PROJECT/NETWORK instead, such as /shop/default "
                                       "for shop_default.");
            }
            plug_note_refused(v, "networks", mu_buf_str(out));
            return 403;
        }
    }
    return 0;
}
