/* The frames in which the input and output of a program travel after an upgrade to
 * muster-exec: 1 byte type, 4 bytes length (big-endian), the data. Pure functions. */
#ifndef MST_EXEC_FRAMES_H
#define MST_EXEC_FRAMES_H

#include <muster/buf.h>

#define MST_FRAME_HEAD 5
#define MST_FRAME_MAX 65536

enum mst_frame_type {
    /* to the program */
    MST_FRAME_STDIN = 0, /* an empty frame ends the input */
    MST_FRAME_SIZE = 3,  /* of the terminal: u16 rows, u16 columns, big-endian */
    MST_FRAME_KILL = 4,
    /* from the program */
    MST_FRAME_STDOUT = 1,
    MST_FRAME_STDERR = 2,
    MST_FRAME_END = 5, /* a JSON object; the last frame */
};

struct mst_frame {
    uint8_t type;
    const char *data;
    size_t len;
    /* of MST_FRAME_SIZE */
    uint16_t rows, columns;
};

/* Read the first frame of the data. Returns the size of the frame in bytes, 0 if the
 * frame is not complete yet, or MU_E_INVALID if it is malformed. Only frames to the
 * program are accepted. */
int mst_frame_read(const char *data, size_t len, struct mst_frame *out);
/* Append the head of a frame. */
void mst_frame_head(struct mu_buf *out, enum mst_frame_type type, size_t len);

#endif
