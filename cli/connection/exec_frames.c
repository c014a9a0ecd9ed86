/* See exec_frames.h. */
#include "cli/connection/exec_frames.h"

#include <muster/error.h>

#include "base/check.h"

void cli_frame_write(struct mu_buf *out, uint8_t type, const char *data, size_t len)
{
    MU_PRE(len <= CLI_FRAME_MAX);
    const char head[CLI_FRAME_HEAD] = {(char)type, (char)(len >> 24), (char)(len >> 16),
                                       (char)(len >> 8), (char)len};
    (void)mu_buf_append(out, head, sizeof(head));
    (void)mu_buf_append(out, data, len);
}

void cli_frame_write_size(struct mu_buf *out, uint16_t rows, uint16_t columns)
{
    const char data[] = {(char)(rows >> 8), (char)rows, (char)(columns >> 8),
                         (char)columns};
    cli_frame_write(out, CLI_FRAME_SIZE, data, sizeof(data));
}

int cli_frame_read(const struct mu_buf *in, struct cli_frame *out)
{
    /* Frames arrive in pieces, like all bytes of a TCP connection. */
    if (in->len < CLI_FRAME_HEAD) {
        return 0;
    }
    const unsigned char *head = (const unsigned char *)in->data;
    size_t len =
        (size_t)head[1] << 24 | (size_t)head[2] << 16 | (size_t)head[3] << 8 | head[4];
    /* Check the length before the data has arrived. Otherwise a wrong length would make
     * the caller wait for bytes that are never sent. */
    if (len > CLI_FRAME_MAX) {
        return MU_E_PROTOCOL;
    }
    if (in->len < CLI_FRAME_HEAD + len) {
        return 0;
    }
    *out = (struct cli_frame){
        .type = head[0], .data = in->data + CLI_FRAME_HEAD, .len = len};
    return (int)(CLI_FRAME_HEAD + len);
}
