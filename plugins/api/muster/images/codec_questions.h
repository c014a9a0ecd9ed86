/* An agent's open questions about images, which its containerizers answer.
 *
 * The callers poll, so a long pull keeps no request open, and survives a change of the
 * leading master. Equal calls share one question. A question ends when a caller takes its
 * answer, or when nobody has asked for a while. Loop thread only. */
#ifndef MST_IMAGES_CODEC_QUESTIONS_H
#define MST_IMAGES_CODEC_QUESTIONS_H

#include "instance.h"
#include "interfaces/containerizers.h"

/* `by` has MU_CONTAINERIZER_INSPECT. Returns 0 with the response of POST
 * /muster/image-facts in `out`, or an error with a phrase there: -EAGAIN (repeat the
 * call), or one of mu_inspected_cb. */
int mst_questions_pose(struct mst *m,
                       const struct plug_containerizer *by,
                       const struct mu_image_question *ask,
                       struct mu_buf *out);
void mst_questions_stop(struct mst *m);

#endif
