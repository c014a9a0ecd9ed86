/* Joins a socket of muster-volume to a connection between two agents. Each side is read
 * only while the other side takes the bytes. Loop thread. */
#ifndef BACKUPS_TUNNEL_H
#define BACKUPS_TUNNEL_H

#include "run.h"

#define BK_TUNNEL_PATH "/muster/volume-data"
#define BK_TUNNEL_PROTOCOL "muster-volume-1"
#define BK_TUNNEL_WORK "X-Muster-Work"
#define BK_TUNNEL_TICKET "X-Muster-Ticket"

struct bk_tunnel;

/* peer has `address`, `ticket` and perhaps `otherAddress`. After a failure, the program
 * sees its socket end. */
struct bk_tunnel *
bk_tunnel_dial(struct bk_env *env, const json_t *peer, const char *work);
struct bk_tunnel *bk_tunnel_take(struct bk_env *env, struct mu_http_exchange *x);
/* Take the socket from the callback of bk_run_on_socket(). */
void bk_tunnel_join(struct bk_tunnel *t, struct uv_stream_s *from);
/* Why the peer was not reached, or NULL. These two functions accept NULL. */
const char *bk_tunnel_failure(const struct bk_tunnel *t);
void bk_tunnel_close(struct bk_tunnel *t);

#endif
