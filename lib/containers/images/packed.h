/* The format of `blob` in `files`: a read-only directory or file that the masters store
 * like a pushed image. The client writes it, and the agent reads it.
 *
 * Each layer of the manifest is a list of whole orders of containers/volume_files.h, so
 * the agent can verify a layer in memory before it writes anything. Together, the layers
 * create the path PLUG_PACKED_ROOT. See plugins/extension/images/README.md. */
#ifndef PLUG_IMAGES_PACKED_H
#define PLUG_IMAGES_PACKED_H

#define PLUG_PACKED_LAYER_TYPE "application/vnd.muster.files.layer.v1"
#define PLUG_PACKED_CONFIG_TYPE "application/vnd.muster.files.config.v1+json"
#define PLUG_PACKED_ROOT "root"

enum {
    PLUG_PACKED_LAYER_MAX = 16 * 1024 * 1024,
    PLUG_PACKED_BYTES_MAX = 1024 * 1024 * 1024, /* the content of all files */
    /* All layers, which also hold the paths. */
    PLUG_PACKED_TOTAL_MAX = PLUG_PACKED_BYTES_MAX + 256 * 1024 * 1024,
    /* The limit of the client's scan, and a margin for mount points. */
    PLUG_PACKED_PATHS_MAX = 200000 + 4096,
};

#endif
