/* Says which DNS records an entry of the table has. The result depends only on the
 * arguments, so the same call finds the records to remove when the entry goes. No I/O. */
#ifndef MU_NAMES_RECORDS_H
#define MU_NAMES_RECORDS_H

#include "services/table.h"

#define NAMES_MAX 253 /* characters of a name, without the last dot */
/* Longer than any valid name, so a name that was cut to this size is not valid. */
#define NAMES_ROOM 320
#define NAMES_MESOS "mesos"
#define NAMES_DCOS "thisdcos.directory"
/* The zone keeps the alias NAME.muster as NAME.muster and this ending. So an alias never
 * adds its address to that of an app with the same name. */
#define NAMES_ALIAS_END ".l4lb." NAMES_DCOS
/* Likewise for an app that has won the name tasks.NAME against the instances of NAME. */
#define NAMES_TASKS "tasks."
#define NAMES_WINNER_END ".app"
/* Likewise for the instances that run, healthy or not. The number of an instance that
 * does not run has the second ending, so its successor wins. */
#define NAMES_RUNNING_END ".run"
#define NAMES_IDLE_END ".idle"

/* `put` gets only valid names, in lower case, and may get a record twice. With port 0,
 * `value` is a numeric address. Otherwise it is the target of an SRV record. */
struct records_sink {
    void (*put)(void *arg, const char *name, const char *value, uint16_t port);
    void *arg;
};

void records_of_service(const struct records_sink *to, const struct svc_service *s);
/* The records below the name of the instance's app or pod, in any state. */
void records_of_member(const struct records_sink *to,
                       const struct svc_instance *i,
                       const struct svc_service *s);
/* The records of Mesos-DNS and of DC/OS. */
void records_of_task(const struct records_sink *to, const struct svc_instance *i);
void records_of_node(const struct records_sink *to, const struct svc_node *n);

/* Return the one of our domains that holds the name, or NULL. */
const char *records_domain_of(const char *name);
/* An app's id has no '_', but names from Compose files often have. So turn each '_'
 * inside a part of the name into '-'. */
void records_unify(char *name);
/* Write the name in the domain of the group that is the first `len` bytes of `id`: "db"
 * and "/shop" give "db.shop.muster". Returns false if DNS cannot carry it. */
bool records_name_in_group(char out[NAMES_ROOM],
                           const char *name,
                           const char *id,
                           size_t len);

#endif
