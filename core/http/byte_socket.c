/* struct byte_socket carries a socket from one owner to the next. See byte_stream.h. */
#include <unistd.h>

#include "http/byte_stream.h"
#include "tls/tls_session.h"

void byte_socket_init(struct byte_socket *k, int fd)
{
    k->fd = fd;
    k->tls = NULL;
    /* The previous owner has limited these bytes already. */
    mu_buf_init(&k->early, SIZE_MAX / 4);
    mu_buf_init(&k->unsent, SIZE_MAX / 4);
}

void byte_socket_release(struct byte_socket *k)
{
    if (k->fd >= 0) {
        (void)close(k->fd); /* unsent data no longer matters */
    }
    k->fd = -1;
    tls_session_destroy(k->tls);
    k->tls = NULL;
    mu_buf_release(&k->early);
    mu_buf_release(&k->unsent);
}
