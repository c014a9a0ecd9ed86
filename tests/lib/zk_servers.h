/* Lets C tests stop, freeze and restart single ZooKeeper servers. The tests must be
 * started by tests/integration/with-zookeeper, which runs the servers. The servers are
 * numbered from 1. */
#ifndef TESTS_LIB_ZK_SERVERS_H
#define TESTS_LIB_ZK_SERVERS_H

#include <stddef.h>

#include "lib/test_host.h"

size_t zk_servers_count(void);
/* Return the URL of all servers or of one, such as "zk://127.0.0.1:2181,.../path". The
 * caller frees it. */
char *zk_servers_url(const char *path);
char *zk_server_url(size_t number, const char *path);
/* Stop a server with SIGSTOP. All its threads have stopped when the function returns. */
void zk_server_freeze(size_t number);
void zk_server_resume(size_t number);
/* Run tests/integration/zookeepers.py with this verb, such as "start", "kill", "stop" or
 * "wait", for one server or for all (0). The loop runs meanwhile. */
void zk_servers_do(struct test_host *th, const char *verb, size_t number);
/* Return the number of the leading server, or of the only one. */
size_t zk_servers_leader(struct test_host *th);
/* Start or resume all servers, and wait until they serve clients. */
void zk_servers_heal(struct test_host *th);

#endif
