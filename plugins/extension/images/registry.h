/* The agent's registry on 127.0.0.1:5052. It listens only while a launch, or a fetch
 * ahead of one, holds a pushed image, and it serves only the held images. Loop thread.
 *
 * A connection gets one answer. The registry asks a master for the next piece when the
 * last one is written, so it keeps one piece for each connection, and nothing on disk. */
#ifndef IMAGES_REGISTRY_H
#define IMAGES_REGISTRY_H

#include <uv.h>

#include "base/map.h"
#include "calls.h"

/* The retries for one piece last long enough for an election. */
enum { IMG_RETRY_MS = 500, IMG_RETRIES_MAX = 40 };

struct img_registry {
    struct img_env *env;
    struct mu_map held; /* name -> struct held */
    uv_tcp_t *listener;
    struct mu_timer *timer;  /* for the next try to listen */
    struct mu_error trouble; /* of the port; code 0: none */
    struct mu_list pulls;
    size_t pull_count;
    char *good_master, *other_masters; /* from the last answers */
    uint64_t answered_ms;
};

/* See interfaces/pushed_images.h. */
void img_registry_hold(struct img_registry *g, const char *image);
void img_registry_let_go(struct img_registry *g, const char *image);
const char *img_registry_trouble(const struct img_registry *g, const char *image);
void img_registry_stop(struct img_registry *g);
void img_registry_release(struct img_registry *g);

/* Ask the masters for one piece of a blob. cb must call img_registry_learn(). */
void img_registry_ask(struct img_registry *g,
                      const char *hex,
                      uint64_t offset,
                      img_answer_cb cb,
                      void *arg);
/* Returns true if the response names new masters, so that a retry need not wait. */
bool img_registry_learn(struct img_registry *g,
                        const char *from,
                        const struct mu_http_answer *answer);

#endif
