/* The watches that a session has set. Each fires once. A client has to set its watches
 * again at each new server. */
#ifndef ZK_WATCHES_H
#define ZK_WATCHES_H

#include "session_data.h"

/* A request with a watch was answered. code is the request's code, rc the result. */
void zks_watch_add(struct zks *s, int32_t code, int rc, const char *path);
/* A watch has fired. Remove it. Return false if this session has not set it. */
bool zks_watch_remove_fired(struct zks *s, int32_t change, const char *path);
/* Set all watches again at another server, which does not know them. */
void zks_watch_again(struct zks *s);
void zks_watch_forget_all(struct zks *s);

#endif
