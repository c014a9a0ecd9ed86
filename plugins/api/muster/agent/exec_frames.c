/* See exec_frames.h. */
#include "agent/exec_frames.h"

#include <muster/error.h>

static uint16_t read_u16(const char *data)
{
    const unsigned char *u = (const unsigned char *)data;
    return (uint16_t)(u[0] << 8 | u[1]);
}

int mst_frame_read(const char *data, size_t len, struct mst_frame *out)
{
    if (len < MST_FRAME_HEAD) {
        return 0;
    }
    uint32_t size = (uint32_t)read_u16(data + 1) << 16 | read_u16(data + 3);
    *out = (struct mst_frame){
        .type = (uint8_t)data[0], .data = data + MST_FRAME_HEAD, .len = size};
    /* Check the head before the data has arrived. Otherwise a wrong length would make us
     * wait for data that never arrives. */
    bool is_good = size <= MST_FRAME_MAX && (out->type == MST_FRAME_STDIN ||
                                             (out->type == MST_FRAME_SIZE && size == 4) ||
                                             (out->type == MST_FRAME_KILL && size == 0));
    if (!is_good) {
        return MU_E_INVALID;
    }
    if (len - MST_FRAME_HEAD < size) {
        return 0;
    }
    if (out->type == MST_FRAME_SIZE) {
        out->rows = read_u16(out->data);
        out->columns = read_u16(out->data + 2);
    }
    return (int)(MST_FRAME_HEAD + size);
}

void mst_frame_head(struct mu_buf *out, enum mst_frame_type type, size_t len)
{
    const char head[MST_FRAME_HEAD] = {(char)type, (char)(len >> 24), (char)(len >> 16),
                                       (char)(len >> 8), (char)len};
    (void)mu_buf_append(out, head, sizeof(head));
}
