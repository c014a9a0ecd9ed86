/* Decides between apps that ask for the same name, public port or route.
 *
 * The scheduler refuses such entries of `expose`. But names and labels were never
 * checked, and a deleted app keeps its service while it drains. An app that exists wins
 * over a deleted one. Then `expose` wins over a label, and then the older claim wins. The
 * age comes from the app's stored versions, so that the next leader decides alike. Apps
 * may share an alias, but it loses to every app that has that name.
 *
 * A kept service (kept.h) is only the word of a host, so it loses to every definition. It
 * also loses a route that would take requests from a definition's shorter path or
 * wildcard. */
#ifndef SVL_CLAIMS_H
#define SVL_CLAIMS_H

#include "structs.h"

/* Replace the app's claims with those of `wanted`, which may be NULL. Other apps that
 * win or lose by this are added to c->unsettled. */
void svl_claims_enter(struct svl_catalog *c,
                      struct svl_app *a,
                      const struct svc_service *wanted);
/* Take out of `wanted` what other apps have won, and say so in a->problems. Also set
 * a->mesos_names. */
void svl_claims_apply(struct svl_app *a, struct svc_service *wanted);
/* Return whether an app has this DNS name. */
bool svl_claims_have_name(const struct svl_catalog *c, const char *name);

#endif
