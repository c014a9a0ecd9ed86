/* The helpers of the tests with real servers. They open a session with these servers,
 * count its events, and record the answers to its requests. They fail the test if events
 * come in a wrong order, or if an answer comes twice. */
#ifndef TESTS_UNIT_ZK_SESSION_KIT_H
#define TESTS_UNIT_ZK_SESSION_KIT_H

#include "lib/test_host.h"
#include "wire.h"
#include "zk/session.h"

/* A session with its own loop, and the events that the session has reported. */
struct subject {
    struct test_host *th;
    const struct mu_host *host;
    struct zks_url url;
    struct zks *session;
    size_t fresh, resumed, suspended, expired, changed;
    bool is_ready, is_suspended, was_expired, was_changed, is_closed;
    bool has_moved; /* set by each `ready`, `suspended` and `expired` event */
    int64_t id;
    char why[128], changed_path[256];
};

/* The answer to one request. */
struct asked {
    bool answered;
    int rc;
    char text[256]; /* path or data */
    size_t len, child_count;
    char children[4][64];
    struct zks_stat stat;
};

struct subject *subject_create(void);
void subject_destroy(struct subject *s);

/* Open a session that waits until another client creates the path of the URL. */
void open_looking(struct subject *s, const char *url, uint64_t timeout_ms);
/* Open a session that creates the path of the URL. */
void open_session(struct subject *s, const char *url, uint64_t timeout_ms);
/* Open a session that creates `path`, and wait until the session is ready. */
void open_ready(struct subject *s, const char *path, uint64_t timeout_ms);
void close_session(struct subject *s);

/* Run the loop until *flag is true. Fail the test if the wait times out. */
void run_until(struct subject *s, const bool *flag);
void set_flag(void *arg); /* arg: bool * */

/* The callback of a request. arg is a struct asked. */
void on_answer(void *arg, const struct zks_answer *a);
/* Wait for the answer, and return its result code. */
int finish(struct subject *s, struct asked *q);
/* Send a request and wait for its answer. */
struct asked create(struct subject *s, const char *path, const char *data, int flags);
struct asked get(struct subject *s, const char *path);

struct zkp_session session_of(const struct subject *s);
/* Take the session over as another client, and end it. Our client takes the session back
 * at once, so the caller may need several tries. Returns false if the server says that
 * the session has ended already. Any thread. */
bool end_from_outside(const struct zkp_session *session);

#endif
