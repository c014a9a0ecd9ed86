/* Finds the leading master when the agent has a fixed list of masters, as in
 * --master=A:5050,B:5050. A master that does not lead redirects the agent to the leader,
 * so the agent only needs one master that answers. The link client tries the same master
 * again and again. If these attempts keep failing, this module gives the link client
 * (link_client.h) the next address of the list.
 *
 * An agent also keeps asking a master for directions (GET /muster/directions). So it
 * learns the other masters, and hears of a new leader while the old one is just silent.
 * It turns to a leader only after that leader has answered at the very address, because
 * an advertised address may be out of the agent's reach. Loop thread only. */
#ifndef MU_LINK_FIXED_MASTERS_H
#define MU_LINK_FIXED_MASTERS_H

#include <muster/host.h>

struct fixed_masters;
struct link_client;

/* list is "host:port,host:port,...". The link client gets the first address at once. link
 * is borrowed. */
struct fixed_masters *fixed_masters_create(const struct mu_host *host,
                                           struct link_client *link,
                                           const char *list);
/* Begin to ask for directions. `store` gets a text to keep whenever the masters change.
 * Pass the kept text, or NULL. It counts only as long as `list` stays the same. */
typedef void (*fixed_masters_cb)(void *arg, const char *text);
void fixed_masters_learn(struct fixed_masters *f,
                         const char *text,
                         fixed_masters_cb store,
                         void *arg);
/* f may be NULL. */
bool fixed_masters_are_several(const struct fixed_masters *f);
/* Report that the link has ended, or that a master has sent a message on it. f may be
 * NULL if there is no list. */
void fixed_masters_link_down(struct fixed_masters *f);
void fixed_masters_link_works(struct fixed_masters *f);
/* Call this before the link client stops. f may be NULL. */
void fixed_masters_destroy(struct fixed_masters *f);

#endif
