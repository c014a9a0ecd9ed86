/* The JSON of versions.h, for the shelf and for the leader's orders, and the JSON at the
 * end of a manifest. The decoders append to `out`, and skip what has the wrong type. Any
 * thread. */
#ifndef FLD_CODEC_H
#define FLD_CODEC_H

#include "kit/codec_routes.h"
#include "versions.h"

/* The routes of an agent for the leader's orders. Version 0.6.0 has only the first, and
 * would misread an order about an upload there. */
#define FLD_ORDER_PATH "/muster/folder-orders"
#define FLD_UPLOAD_PATH "/muster/folder-uploads"

/* See apps/mounts/manifest.h. */
struct fld_about {
    struct mu_pairs labels;
    struct mu_strings listed;
    bool is_read_only;
    bool is_direct;   /* the CLI has changed the volume itself */
    bool is_inferred; /* the files were sent before 0.7.0, or imported */
};

json_t *fld_labels_encode(const struct mu_pairs *labels);
json_t *fld_wishes_encode(const struct fld_wishes *all);
void fld_wishes_decode(const json_t *json, struct fld_wishes *out);
json_t *fld_texts_encode(const struct mu_strings *texts);
void fld_version_decode(const json_t *json, struct fld_version *out);
/* The caller frees the results of these two. The first sets is_inferred. */
char *fld_about_encode(const struct mu_pairs *labels);
char *fld_state_encode(const struct fld_state *s);
void fld_about_decode(const char *text, struct fld_about *out);
void fld_about_release(struct fld_about *about);
/* A damaged text, or an unknown format, leaves `out` empty. */
void fld_state_decode(const char *text, struct fld_state *out);

#endif
