/* What Muster's own plugins may ask of the app scheduler, beyond the stable ABI. */
#ifndef PLUG_APPLYING_PROJECT_KEYS_H
#define PLUG_APPLYING_PROJECT_KEYS_H

/* This, followed by a group's id, is a key of MU_Q_PODS and MU_Q_DEPLOYMENTS. */
#define PLUG_KEY_BELOW "below "

/* A wish as in apps/secret_names.h, with any value. The definition is the copy of a
 * version that the scheduler has forgotten, and keeps its own image_digests. */
#define PLUG_PINS_OWN_DIGESTS "(own digests)"

#endif
