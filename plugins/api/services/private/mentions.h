/* Finds the services that a definition names: in its variables, commands, labels, small
 * files and stored secrets. A cron job may call a service only once a month, so the
 * connections alone do not show all callers. Loop thread. */
#ifndef PRL_MENTIONS_H
#define PRL_MENTIONS_H

#include "../structs.h"

struct prl_mentions {
    const struct svl_catalog *catalog;
    struct mu_map names; /* a DNS name -> the id of its service, which is borrowed */
    void (*found)(void *arg, const char *service_id);
    void *arg;
};

/* Look for the names and aliases of this service too. `s` must outlive the search. */
void prl_mentions_add(struct prl_mentions *m, const struct svc_service *s);
void prl_mentions_search(const struct prl_mentions *m, const struct mu_app *def);
void prl_mentions_release(struct prl_mentions *m);

#endif
