/* What all parts of the plugin share: the host, requests to masters, and answers. Loop
 * thread, but workers read is_stopping and the flags. */
#ifndef IMAGES_CALLS_H
#define IMAGES_CALLS_H

#include <stdatomic.h>

#include <muster/kind/api.h>

#include "base/list.h"
#include "kit/master_calls.h"
#include "kit/route_table.h"

#define IMG_PATH "/muster/images"
/* Both give a piece of a blob. Masters and agents need different rights. */
#define IMG_FOR_AGENTS IMG_PATH "/agents/blobs/"
#define IMG_FOR_MASTERS IMG_PATH "/masters/blobs/"
#define IMG_COPY_PATH IMG_PATH "/agents/copy"
/* A header of the answers with a piece: the addresses of the other masters, with blanks.
 */
#define IMG_OTHERS "Muster-Masters"
enum { IMG_PIECE = 1024 * 1024, IMG_TEXT_MAX = MU_HTTP_BODY_MAX };

struct img_env {
    const struct mu_host *host;
    const struct mu_core *core;
    uint64_t size_bytes, reserve_bytes, keep_ms; /* the flags */
    atomic_bool is_stopping;
    size_t busy; /* callbacks that must run before the plugin has stopped */
    struct plug_calls calls;
    struct plug_routes routes;
};

/* `from` is the master that was asked last. */
typedef void (*img_answer_cb)(void *arg,
                              const char *from,
                              const struct mu_http_answer *answer);
/* GET the path from one master after the other, until one answers 200. cb runs once,
 * later, with the last answer. Its status is 404 only if all masters have said so. */
void img_get(struct img_env *env,
             const struct mu_strings *masters,
             const char *path,
             img_answer_cb cb,
             void *arg);
/* A phrase for an answer other than 200. */
const char *img_failure(const struct mu_http_answer *answer);

/* Read up to 18 digits, and move *text past them. No digits are 0. */
uint64_t img_scan(const char **text);
/* Return false if the query has no such number. */
bool img_query_number(const struct mu_http_request *req, const char *name, uint64_t *out);
/* Answer with the JSON, and release it. */
void img_reply(const struct img_env *env,
               struct mu_http_exchange *x,
               int status,
               struct mu_buf *json);

#endif
