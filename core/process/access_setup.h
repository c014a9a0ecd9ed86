/* Reads the flags and files that say who may use this process, and creates the gate of
 * the HTTP server. The gate (core/access) authenticates each request and applies the
 * access rules. Without such flags, there is no gate. A file that changes is read again.
 * Loop thread. */
#ifndef MU_PROCESS_ACCESS_SETUP_H
#define MU_PROCESS_ACCESS_SETUP_H

#include <muster/error.h>

#include "http/http_gate.h"

struct access_gate;
struct access_setup;
struct http_server;
struct options;
struct rt_host;

/* Call this before the server listens. Errors name the flag, the file and the line, but
 * no secret. */
MU_NODISCARD int access_setup_open(struct rt_host *services,
                                   struct http_server *http,
                                   const struct options *options,
                                   struct access_setup **out,
                                   struct mu_error *err);
/* Warn of settings that cannot be meant. Call this when the plugins exist. */
void access_setup_review(struct access_setup *s);
/* Returns NULL if no client has to sign in and there are no rules. */
struct access_gate *access_setup_gate(const struct access_setup *s);
/* For http_server_set_gate(). Without a gate, it only records the changes. */
struct http_gate access_setup_http_gate(const struct access_setup *s);
/* Call this after the server was destroyed. NULL is accepted. */
void access_setup_close(struct access_setup *s);

#endif
