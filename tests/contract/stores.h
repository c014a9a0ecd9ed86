/* The helpers of the registry suite (registry.c). They open stores of the plugin under
 * test, send requests, and record the answers. They fail the test if an answer comes
 * twice, or inside the call that asked for it. */
#ifndef TESTS_CONTRACT_STORES_H
#define TESTS_CONTRACT_STORES_H

#include <muster/buf.h>
#include <muster/kind/registry.h>

#include "contract/contract_kit.h"

#define PENDING 12345 /* not a real status: there is no answer yet */
#define RULE_AWAY                                                                        \
    "While its server is away, a shared registry fails with MU_E_UNAVAILABLE, "          \
    "MU_E_UNKNOWN_OUTCOME or a network error. Other codes make the master exit."

/* A store, and the number of `fenced` events that it has received. */
struct subject {
    struct mu_registry_store *store;
    const char *who; /* "A", or "B" for a rival */
    size_t fenced;
    bool was_fenced;
};

/* The answer to one commit() or recover(). */
struct answer {
    const char *who, *call;
    int status;
    char text[200];
    size_t count;
    bool is_done;
    struct mu_buf entries; /* from recover(), as "key=value;" */
    size_t entry_count;
    struct order *order; /* may be NULL */
    void (*then)(void *arg);
    void *then_arg;
};

/* The order in which the answers arrived. */
struct order {
    const struct answer *v[64];
    size_t count;
};

extern struct kit kit;
extern const struct mu_registry_ops *ops;
/* The argument of these callbacks is a struct subject. */
extern const struct mu_registry_events events;

/* The registry is shared between masters, so a rival gets an instance of its own. */
extern bool is_shared;

/* Set `ops` and `is_shared`. If the plugin does not say whether it is shared, try it. */
void stores_prepare(void);
bool stores_are_private(void);
int stores_setup(void **state);
int stores_teardown(void **state);

/* For a test with large commits, which may take hundreds of requests: wait longer. */
void stores_be_patient(void);
void await_answer(const struct answer *a);
void answer_init(struct answer *a);
/* The callbacks of recover() and commit(). arg is a struct answer. */
void on_entry(void *arg, const char *key, const void *value, size_t len);
void on_answer(void *arg, int status, const char *text);

void open_store(struct subject *s, const char *name);
/* Open a store as another master would. */
void open_rival(struct subject *s, const char *name);
void close_store(struct subject *s);

struct mu_registry_op put(const char *key, const char *value);
struct mu_registry_op drop(const char *key);

/* Send a request without waiting for its answer. The caller releases a->entries after a
 * recover. */
void ask_recover(struct subject *s, uint64_t epoch, struct answer *a);
void ask_commit(struct subject *s,
                const struct mu_registry_op *v,
                size_t n,
                struct answer *a);

/* As ask_commit(), but return the result of the call. a->text explains an error. */
int try_commit(struct subject *s,
               const struct mu_registry_op *v,
               size_t n,
               struct answer *a);

/* Recover the store and check its entries, given as "key=value;...". */
void recover_expect(struct subject *s, uint64_t epoch, const char *entries);
/* Commit, wait for the answer, and return its status. */
int commit(struct subject *s, const struct mu_registry_op *v, size_t n);
int put_one(struct subject *s, const char *key, const char *value);

#endif
