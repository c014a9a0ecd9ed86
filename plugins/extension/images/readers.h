/* The route on which agents read blobs. A host with a credential of its own gets only the
 * images that the leader has told it to use. A standby asks the leader about each piece,
 * so such a pull waits during an election. Loop thread. */
#ifndef IMAGES_READERS_H
#define IMAGES_READERS_H

#include "records.h"

int img_readers_serve(struct img_records *r, struct mu_error *err);

#endif
