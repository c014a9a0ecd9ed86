/* What an agent and its plugins tell each other about persistent volumes. */
#ifndef PLUG_LOCAL_VOLUME_H
#define PLUG_LOCAL_VOLUME_H

#include "containers/empty_directory.h"

/* A view beside enum mu_query_type. Its rows are the directories (const char *) of this
 * agent's volumes whose id is the key. */
enum { PLUG_Q_LOCAL_VOLUME = 46 };

/* A task's label: the container paths at which an empty volume gets the image's files.
 * Each stands between two line ends. */
#define PLUG_LABEL_FILLS "MUSTER_FILLS_VOLUMES"
/* The same for those of them that follow the image while nobody changes them. */
#define PLUG_LABEL_REFILLS "MUSTER_REFILLS_VOLUMES"
/* Marks the task that checks a trial restore. Its name is like that of an instance. */
#define PLUG_LABEL_TRIAL "MUSTER_TRIAL_RESTORE"

#endif
