/* The JSON form of a process's plugins: the schema LoadedPlugin. The leader keeps the
 * list of a standby as JSON, because the fields depend on the standby's version. */
#ifndef MST_CODEC_PLUGINS_H
#define MST_CODEC_PLUGINS_H

#include <jansson.h>

#include <muster/json_writer.h>
#include <muster/kind/api.h>

/* The plugins of this process, which has these roles. The caller owns the list. */
json_t *mst_plugins_encode(const struct mu_core *core, uint32_t roles);
/* The field `plugins` of an object, or NULL if `json` has no such list. */
json_t *mst_plugins_decode(const char *json);
/* Write the list as the field `plugins`. */
void mst_plugins_write(struct mu_jw *w, const json_t *plugins);
/* Add each plugin's "KIND_NAME" and version to out. */
void mst_plugins_versions(const json_t *plugins, struct mu_pairs *out);

#endif
