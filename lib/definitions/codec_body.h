/* The definition of struct mrt_body, for the codec_*.c files that read a request's
 * body. */
#ifndef MRT_CODEC_BODY_H
#define MRT_CODEC_BODY_H

#include <jansson.h>

struct mrt_body {
    json_t *root;
};

#endif
