/* See board.h. */
#include "agent/driver/fetch/board.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/buf.h>

#include "base/utf8.h"

enum { URI_EXTRACT = 1, URI_EXECUTABLE = 2, URI_HAS_OUTPUT_FILE = 4 };

/* Each URI is stored as a byte with flags, the URI, a NUL, the output file, and a NUL.
 * The flags are added to '@', so that their byte is never NUL. */
static void put_uri(struct mu_buf *texts, const struct mu_uri *u)
{
    int flags = '@' | (u->extract ? URI_EXTRACT : 0) |
                (u->executable ? URI_EXECUTABLE : 0) |
                (u->output_file != NULL ? URI_HAS_OUTPUT_FILE : 0);
    mu_buf_putc(texts, (char)flags);
    mu_buf_append(texts, u->uri, strlen(u->uri) + 1);
    const char *output_file = u->output_file != NULL ? u->output_file : "";
    mu_buf_append(texts, output_file, strlen(output_file) + 1);
}

void fetch_board_uri(struct fetch_board *b, size_t *at, struct mu_uri *out)
{
    char *text = b->texts + *at;
    unsigned flags = (unsigned char)text[0];
    char *output_file = text + strlen(text) + 1;
    *out = (struct mu_uri){
        .uri = text + 1,
        .output_file = (flags & URI_HAS_OUTPUT_FILE) != 0 ? output_file : NULL,
        .extract = (flags & URI_EXTRACT) != 0,
        .executable = (flags & URI_EXECUTABLE) != 0,
    };
    *at += (size_t)(output_file - text) + strlen(output_file) + 1;
}

static int map(struct fetch_map *m, int fd, size_t len)
{
    void *memory = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (memory == MAP_FAILED) {
        return -errno;
    }
    *m = (struct fetch_map){.board = memory, .len = len, .fd = fd};
    return 0;
}

int fetch_board_create(struct fetch_map *m,
                       const struct mu_uris *uris,
                       struct mu_error *err)
{
    struct mu_buf texts;
    mu_buf_init(&texts, SIZE_MAX / 2);
    for (size_t i = 0; i < uris->count; i++) {
        put_uri(&texts, &uris->v[i]);
    }
    size_t len = sizeof(struct fetch_board) + texts.len;
    int fd = memfd_create("muster-fetch", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    /* Without the seals, the fetcher could truncate the memory, and the agent would crash
     * on its next read. */
    int rc = fd < 0 || ftruncate(fd, (off_t)len) < 0 ||
                     fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) < 0
                 ? -errno
                 : map(m, fd, len);
    if (rc == 0) {
        memcpy(m->board->texts, mu_buf_str(&texts), texts.len);
        m->board->uri_count = uris->count;
    } else if (fd >= 0) {
        close(fd);
    }
    mu_buf_release(&texts);
    return rc < 0 ? mu_fail(err, rc, "allocate memory for a fetcher: %s", mu_strerror(rc))
                  : 0;
}

int fetch_board_attach(struct fetch_map *m, int fd)
{
    struct stat st;
    if (fstat(fd, &st) < 0) {
        return -errno;
    }
    return st.st_size < (off_t)sizeof(struct fetch_board)
               ? MU_E_INVALID
               : map(m, fd, (size_t)st.st_size);
}

void fetch_board_release(struct fetch_map *m)
{
    if (m->board != NULL) {
        (void)munmap(m->board, m->len); /* the mapping exists */
        close(m->fd);
    }
    *m = (struct fetch_map){0};
}

void fetch_board_error(const struct fetch_board *b, struct mu_error *out)
{
    memcpy(out, &b->err, sizeof(*out));
    out->text[sizeof(out->text) - 1] = '\0';
    size_t len = strlen(out->text);
    for (size_t i = 0; i < len;) {
        size_t n = mu_utf8_sequence(out->text + i, len - i);
        if (n == 0 || (unsigned char)out->text[i] < ' ') {
            out->text[i] = '?';
            n = 1;
        }
        i += n;
    }
}
