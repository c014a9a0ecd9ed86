/* Tells which commands of health checks may run from the first moment of a task.
 *
 * At their first start, the images of databases set up their data with a temporary
 * server, and then stop it. Frequent attempts would find that server, and the services
 * that wait for the database would start too early. RabbitMQ's tools can write a cookie
 * that the starting server cannot read. So such checks keep their usual delay. */
#ifndef MU_COMMON_EARLY_COMMANDS_H
#define MU_COMMON_EARLY_COMMANDS_H

#include <stdbool.h>
#include <string.h>

static inline bool plug_command_may_run_early(const char *command)
{
    bool asks_sql = strstr(command, "pg_isready") != NULL ||
                    strstr(command, "psql") != NULL || strstr(command, "mysql") != NULL ||
                    strstr(command, "mariadb") != NULL;
    /* The temporary servers of these databases open no TCP port. */
    if (asks_sql) {
        return strstr(command, "127.0.0.1") != NULL;
    }
    return strstr(command, "mongo") == NULL && strstr(command, "rabbitmq") == NULL;
}

#endif
