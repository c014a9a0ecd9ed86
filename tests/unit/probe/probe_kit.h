/* A prober on the real host, and a server that sends the same bytes to every client. */
#ifndef TEST_PROBE_KIT_H
#define TEST_PROBE_KIT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/test_host.h"
#include "probe/prober.h"

struct kit {
    struct test_host *th;
    struct prober *prober;
    /* The newest outcome, and how many there were. */
    unsigned done;
    bool is_done; /* kit_expect() has all outcomes */
    unsigned wanted;
    uint64_t last_token;
    struct mu_probe_outcome outcome;
    char text[256], content_type[128], body[4100];
};

/* What a server answers, and what it has seen. */
struct kit_server {
    const char *answer; /* NULL: no answer */
    size_t len;         /* 0: strlen */
    bool stays_open;    /* after the answer */
    bool repeats;       /* sends the answer again and again */
    /* What the server has received. */
    unsigned connections;
    char request[1024];
    uint16_t port;
    struct kit_listener *listener;
};

void kit_open(struct kit *k);
void kit_close(struct kit *k);
void kit_set_flag(void *arg); /* arg: a bool */
void kit_serve(struct kit *k, struct kit_server *s);
/* Like kit_serve(), but on a socket that is already bound. */
void kit_serve_on(struct kit *k, struct kit_server *s, int fd);
void kit_unserve(struct kit *k, struct kit_server *s);

struct mu_probe kit_probe(uint32_t protocol, uint16_t port, const char *target);
/* Start the probe and wait for its outcome. */
const struct mu_probe_outcome *kit_ask(struct kit *k, struct mu_probe p);
void kit_start(struct kit *k, struct mu_probe p, const struct probe_runner *by);
/* Wait for n more outcomes. */
void kit_expect(struct kit *k, unsigned n);

#endif
