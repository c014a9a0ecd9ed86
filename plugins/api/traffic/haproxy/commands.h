/* Turns the model's changes into commands for HAProxy's current worker, and takes in what
 * workers answer. The work is in proportion to what has changed. No I/O. */
#ifndef HAP_COMMANDS_H
#define HAP_COMMANDS_H

#include <muster/buf.h>
#include <muster/error.h>

#include "model.h"

/* Commands that are on their way. Zero it, and set the limit of `text`. */
struct hap_batch {
    struct mu_buf text; /* one command on each line */
    struct hap_expected *expected;
    size_t count, cap;
    bool has_notes; /* it asks for those of requests.h */
};
void hap_batch_release(struct hap_batch *b);

bool hap_has_changes(const struct hap_model *m);
/* Fill the batch with all changes: new servers, then doors, then withdrawals. A sweep
 * also tends the servers in m->swept; ask for one about once a second. The model takes
 * the commands as done. This frees unused objects, so only one batch may be on its way.
 */
void hap_write_changes(struct hap_model *m, bool is_sweep, struct hap_batch *b);
/* After an error the model is wrong about the worker: call hap_learn(). */
int hap_take_answers(struct hap_model *m,
                     const struct hap_batch *b,
                     char *answers,
                     struct mu_error *err);
/* In place of hap_write_changes() while no worker runs. No server has connections. */
void hap_forget_worker(struct hap_model *m);

/* What only a reload changes of a worker. */
struct hap_facts {
    char frame[17];
    struct mu_map listeners; /* "IP:PORT" */
};
#define HAP_LEARN_COMMANDS "show map " HAP_MAP "\nshow servers state\n"
/* Replace all that the model knows of the worker by the answers to those commands. Every
 * object counts as changed afterwards. Returns false if the answers are cut off. */
bool hap_learn(struct hap_model *m, char *answers, struct hap_facts *facts);

/* Counting the connections of leaving instances. Begin by collecting the names of the
 * backends that must be asked, of the current worker or of all old ones. Pass on each
 * answer to HAP_SERVERS_COMMAND for a backend. Then report. */
#define HAP_SERVERS_COMMAND "show stat %s 4 -1"
void hap_list_draining(struct hap_model *m,
                       bool of_old_workers,
                       struct mu_map *out_names);
void hap_take_connections(struct hap_model *m, bool of_old_worker, char *answer);
void hap_report_draining(struct hap_model *m,
                         void (*cb)(void *arg, const char *instance_id, uint32_t count),
                         void *arg);

#endif
