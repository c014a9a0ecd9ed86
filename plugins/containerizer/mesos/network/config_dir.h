/* Finds the configuration of a network among the operator's files. The files are read at
 * each use, so a new network needs no restart. A worker thread calls this. */
#ifndef NAT_NETWORK_CONFIG_DIR_H
#define NAT_NETWORK_CONFIG_DIR_H

#include "codec_record.h"

/* The bridge network of the type DOCKER. It is built in, unless a file describes it. */
#define NAT_DEFAULT_BRIDGE "muster-bridge"

/* `dir` is the directory with the configuration files. `path` lists the directories of
 * the plugins, separated by colons. If several files describe the network, the first in
 * alphabetical order is used. */
int nat_config_find(const char *dir,
                    const char *path,
                    const char *name,
                    const struct mu_port_mappings *ports,
                    struct nat_record **out,
                    struct mu_error *err);
/* Return true if a file in `dir` describes this network. */
bool nat_config_exists(const char *dir, const char *name);
/* Return the first plugin that the private network needs and `path` lacks, or NULL. */
const char *nat_plugin_lacking(const char *path, bool has_host_ports);
/* Find the program of a plugin. The caller frees the result. NULL: it is missing. */
char *nat_plugin_find(const char *path, const char *type);

#endif
