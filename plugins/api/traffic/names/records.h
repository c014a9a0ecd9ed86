/* Says which DNS records an entry of the table has. The result depends only on the
 * arguments, so the same call finds the records to remove when the entry goes. No I/O. */
#ifndef MU_NAMES_RECORDS_H
#define MU_NAMES_RECORDS_H

#include "services/table.h"

#define NAMES_MAX 253 /* characters of a name, without the last dot */
#define NAMES_MESOS "mesos"
#define NAMES_DCOS "thisdcos.directory"
/* The zone keeps the alias NAME.muster as NAME.muster and this ending. So an alias never
 * adds its address to that of an app with the same name. */
#define NAMES_ALIAS_END ".l4lb." NAMES_DCOS
/* Likewise for an app that has won the name tasks.NAME against the instances of NAME. */
#define NAMES_TASKS "tasks."
#define NAMES_WINNER_END ".app"

/* `put` gets only valid names, in lower case, and may get a record twice. With port 0,
 * `value` is a numeric address. Otherwise it is the target of an SRV record. */
struct records_sink {
    void (*put)(void *arg, const char *name, const char *value, uint16_t port);
    void *arg;
};

void records_of_service(const struct records_sink *to, const struct svc_service *s);
/* The records below `name`, which is the name of the instance's app or pod. */
void records_of_member(const struct records_sink *to,
                       const struct svc_instance *i,
                       const char *name);
/* The records of Mesos-DNS and of DC/OS. */
void records_of_task(const struct records_sink *to, const struct svc_instance *i);
void records_of_node(const struct records_sink *to, const struct svc_node *n);

#endif
