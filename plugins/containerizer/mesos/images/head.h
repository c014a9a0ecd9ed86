/* Asks a registry for the digest of an image with HEAD, as Docker does. Docker Hub counts
 * each GET of a manifest against a small allowance, and a HEAD needs no new process.
 *
 * After any failure, the caller asks through a program, which repeats requests and
 * explains errors. Loop thread only. */
#ifndef NAT_IMAGES_HEAD_H
#define NAT_IMAGES_HEAD_H

#include <muster/host.h>

#include "name.h"

struct nat_head;
/* `digest` has only the digits. NULL: the registry has named none. */
typedef void (*nat_head_cb)(void *arg, const char *digest);

/* `login` is the text of an auth.json, or NULL. cb runs once, never inside this call.
 * Returns NULL if no request could be sent, and cb then does not run. */
struct nat_head *nat_head_start(const struct mu_host *host,
                                const struct nat_image_name *name,
                                const char *login,
                                nat_head_cb cb,
                                void *arg);
/* cb follows soon. */
void nat_head_abort(struct nat_head *h);

#endif
