/* What `muster apply` tells the app scheduler about the writers of a Compose service. The
 * scheduler lets no scaling start a second writer on one volume unasked. */
#ifndef PLUG_APPLYING_WRITERS_H
#define PLUG_APPLYING_WRITERS_H

/* Marks a service whose file lets several instances write to one volume. */
#define PLUG_LABEL_WRITERS "MUSTER_COMPOSE_WRITERS"

#endif
