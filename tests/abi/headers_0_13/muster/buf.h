/* A growable byte buffer with a fixed maximum size. A NUL byte always follows its last
 * byte.
 *
 * An append that would exceed the maximum changes nothing, returns -E2BIG and sets the
 * overflow flag. From then on all appends fail, so the text never has a gap. A writer may
 * therefore ignore the result of each append and call mu_buf_ok() once at the end. The
 * caller owns the struct, and the struct owns the memory at data.
 */
#ifndef MU_BUF_H
#define MU_BUF_H

#include <muster/abi.h>

MU_EXTERN_C_BEGIN

struct mu_buf {
    /* NULL until the first append. mu_buf_str() returns "" in that case. */
    char *data;
    size_t len, cap, max;
    bool overflow;
};

MU_API void mu_buf_init(struct mu_buf *b, size_t max_bytes);
/* Free the memory and zero the struct. A zeroed struct is accepted. */
MU_API void mu_buf_release(struct mu_buf *b);
/* Empty the buffer and reset its overflow flag. The memory is kept for the next use. */
MU_API void mu_buf_clear(struct mu_buf *b);
MU_API int mu_buf_append(struct mu_buf *b, const void *data, size_t len);
MU_API int mu_buf_puts(struct mu_buf *b, const char *s);
MU_API int mu_buf_putc(struct mu_buf *b, char c);
MU_API int mu_buf_printf(struct mu_buf *b, const char *fmt, ...) MU_PRINTF(2, 3);
/* Reserve space for len more bytes and return the address to write them to. The caller
 * then adds the number of bytes that it wrote to b->len. Returns NULL and sets the
 * overflow flag if the buffer would exceed its maximum. */
MU_API char *mu_buf_reserve(struct mu_buf *b, size_t len);
/* Remove the first len bytes. */
MU_API void mu_buf_consume(struct mu_buf *b, size_t len);
MU_API const char *mu_buf_str(const struct mu_buf *b);
/* Hand over the text, which is never NULL. The caller frees it with free(). The buffer is
 * empty afterwards and can be used again. */
MU_API char *mu_buf_take(struct mu_buf *b);
static inline bool mu_buf_ok(const struct mu_buf *b)
{
    return !b->overflow;
}

MU_EXTERN_C_END
#endif
