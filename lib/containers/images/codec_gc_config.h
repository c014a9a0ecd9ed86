/* Reads the flag --image_gc_config, which says when images are removed. Does no I/O. */
#ifndef PLUG_IMAGES_CODEC_GC_CONFIG_H
#define PLUG_IMAGES_CODEC_GC_CONFIG_H

#include <muster/error.h>

struct plug_gc_config { /* zeroed: nothing to release */
    /* The part of the disk that must stay free, from 0 to 1. */
    double headroom;
    uint64_t interval_ms;
    char **excluded; /* images that are never removed */
    size_t excluded_count;
};

/* Decode the flag's value, which has Mesos' form: {"image_disk_headroom": 0.1,
 * "image_disk_watch_interval": {"nanoseconds": 60000000000}, "excluded_images":
 * [{"docker": {"name": "busybox"}}]}. If text is NULL, all members get their defaults.
 * Errors: MU_E_INVALID. */
MU_NODISCARD int
plug_decode_gc_config(const char *text, struct plug_gc_config *out, struct mu_error *err);
void plug_gc_config_release(struct plug_gc_config *c);
bool plug_gc_is_excluded(const struct plug_gc_config *c, const char *ref);

#endif
