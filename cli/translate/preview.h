/* Isolates a preview from the other projects that are deployed from the same files.
 * docs/how-to/previews.md lists the rules. Both functions do nothing for other projects.
 */
#ifndef MU_CLI_TRANSLATE_PREVIEW_H
#define MU_CLI_TRANSLATE_PREVIEW_H

#include "cli/translate/apps.h"

/* Change the project's tree, before its translation. */
void cmp_preview_isolate(struct cmp_apps *all);
/* Change the finished definitions, and give them the preview's label. */
void cmp_preview_write(struct cmp_apps *all, json_t *group);

#endif
