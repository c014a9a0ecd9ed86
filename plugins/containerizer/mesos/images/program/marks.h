/* Finishes the directories of a layer, with the permissions that the confined process
 * lacks. Its report (tree.h) and the layers are untrusted, so each path is resolved
 * inside its layer. No other process may change the layer meanwhile. */
#ifndef IMG_MARKS_H
#define IMG_MARKS_H

#include <muster/error.h>
#include <muster/task.h>

/* Make the reported directories opaque. *out_has_implicit: the layer still needs
 * img_marks_inherit(). */
MU_NODISCARD int img_marks_hide(const char *report,
                                const char *layer,
                                bool *out_has_implicit,
                                struct mu_error *err);
/* An overlay shows the owner and mode of the topmost directory. So a directory that the
 * archive does not list gets those from the `lower` layers, as it does in containerd.
 * Otherwise a file in /tmp would take everybody's permission to write there. */
MU_NODISCARD int img_marks_inherit(const char *report,
                                   const char *layer,
                                   const struct mu_strings *lower,
                                   struct mu_error *err);

#endif
