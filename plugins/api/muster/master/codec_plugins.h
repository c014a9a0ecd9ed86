/* The JSON form of a process's plugins. In memory, they are pairs of "KIND_NAME" and the
 * version. */
#ifndef MST_CODEC_PLUGINS_H
#define MST_CODEC_PLUGINS_H

#include <muster/json_writer.h>
#include <muster/task.h>

/* Write the field `plugins`. */
void mst_plugins_encode(struct mu_jw *w, const struct mu_pairs *plugins);
/* Read that field from an object. Returns false if `json` has no such list. */
bool mst_plugins_decode(const char *json, struct mu_pairs *out);

#endif
