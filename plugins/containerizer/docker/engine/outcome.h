/* How a call to the engine ended, and the sizes of the strings that the engine sends. */
#ifndef DKR_ENGINE_OUTCOME_H
#define DKR_ENGINE_OUTCOME_H

enum dkr_outcome {
    DKR_OK,        /* done */
    DKR_REFUSED,   /* the engine refused: see http_status and text */
    DKR_UNREACHED, /* the call was not sent */
    /* The call was sent, but no complete answer arrived. */
    DKR_UNKNOWN,
};

enum {
    DKR_ENGINE_ID_SIZE = 72, /* 64 hex digits, NUL and spare bytes */
    /* Space for a message of the engine. Longer messages are truncated. */
    DKR_TEXT_SIZE = 512,
};

#endif
