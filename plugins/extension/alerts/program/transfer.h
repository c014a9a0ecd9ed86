/* One transfer with libcurl to a receiver, and what has come of a message. */
#ifndef ALERTS_TRANSFER_H
#define ALERTS_TRANSFER_H

#include <curl/curl.h>

#include "kit/alloc.h"
#include "kit/codec_routes.h"

/* A missing option must not weaken the connection in silence. */
#define SET(t, option, value)                                                            \
    ((t)->code = (t)->code != CURLE_OK                                                   \
                     ? (t)->code                                                         \
                     : curl_easy_setopt((t)->curl, CURLOPT_##option, value))

struct transfer {
    CURL *curl;
    CURLcode code;
    long status;
    bool is_barred; /* an address was not public */
    const json_t *receiver;
    struct curl_slist *list; /* headers, or the recipients of a mail */
};

struct outcome {
    /* Our words, which everybody may read, and the server's words. NULL: none. */
    char *failure, *reason;
    bool is_taken;   /* by anybody, so there can be a failure too */
    bool is_refused; /* perhaps for its content, so less of it may pass */
    json_t *memory;  /* for the next message to this receiver */
};

void transfer_open(struct transfer *t, const json_t *receiver);
/* Returns NULL, or the failure in our words, which the caller frees. */
char *transfer_perform(struct transfer *t);
/* This blocks until a mail server has said goodbye. */
void transfer_close(struct transfer *t);
/* A server's words as one short line, without the secrets of the receiver. The caller
 * frees it. NULL: there are none. */
char *transfer_quote(const json_t *receiver, const char *said);

#endif
