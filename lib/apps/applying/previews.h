/* What the CLI and the extension `projects` agree on for a preview, which is a project
 * with an expiry. See plugins/extension/projects/previews/README.md. */
#ifndef PLUG_APPLYING_PREVIEWS_H
#define PLUG_APPLYING_PREVIEWS_H

/* Each app and job of a preview has this label. Its value is the project's id. */
#define PLUG_LABEL_PREVIEW "MUSTER_COMPOSE_PREVIEW"

enum { PLUG_PREVIEW_SECONDS_MAX = 365 * 24 * 3600 };

#endif
