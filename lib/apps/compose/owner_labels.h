/* The labels of a Compose service that describe its volumes and its project. They stay
 * when the service becomes a retired owner (apps/applying/owners.h). Pure. */
#ifndef PLUG_COMPOSE_OWNER_LABELS_H
#define PLUG_COMPOSE_OWNER_LABELS_H

#include <string.h>

#include "apps/applying/previews.h"
#include "apps/compose/conventions.h"
#include "containers/compose_labels.h"

static inline bool plug_is_owner_label(const char *key)
{
    return strncmp(key, PLUG_LABEL_PATH, strlen(PLUG_LABEL_PATH)) == 0 ||
           strncmp(key, PLUG_LABEL_VOLUME, strlen(PLUG_LABEL_VOLUME)) == 0 ||
           strcmp(key, PLUG_LABEL_FIRST_ID) == 0 ||
           strcmp(key, PLUG_LABEL_PROJECT) == 0 || strcmp(key, PLUG_LABEL_PREVIEW) == 0;
}

#endif
