/* The version numbers and macros of the plugin ABI. MU_PLUGIN_HEAD writes the numbers
 * into each plugin, and the host checks them before it calls any function of the plugin.
 * A host accepts plugins of its own minor version and of older ones.
 *
 * The changes in each minor version:
 *
 *   0.1  first: kinds election, registry, containerizer, api; struct mu_host as in host.h
 *   0.2  exec in running containers; checks of apps and tasks, their results and events;
 *        secrets and limits; groups, callbacks and dry runs in the api kind;
 *        redirects and proxies of HTTP requests; text.h
 *   0.3  progress of launches; queries of the apps of a group
 *   0.4  byte streams: upgraded connections, connections to agents; terminals for
 *        programs in containers; the measured usage of tasks and agents; access.h: routes
 *        name their action, requests have a principal; the list of all masters; older
 *        versions of apps; sizes as text
 *   0.5  frameworks beside the app scheduler: their executors, roles and offers
 *   0.6  what operators may do: access.h, operate() of the api kind, prune_images() of
 *        containerizers; pods
 *   0.7  volumes that outlive the tasks of an app
 *   0.8  marks in elections (numbers that a standby must present to depose a silent
 *        leader); views that are read in parts; the number of tasks of agents and
 *        frameworks
 *   0.9  kept volumes, backups and recovery after disasters; locked plugins, and the
 *        kind framework; a CA and a client certificate for HTTP requests; traffic.h
 *   0.10 the digests of images; the kind extension; named interfaces; the store of
 *        plugins; codes beside the sentences of rows; salvage() of registries;
 *        network.h; `backup` of apps; holds, places and switches of homes
 *   0.11 the typed values of flags
 *        check_flags(), address_flag and traits of plugins; fields.h; sealing.h
 *   0.12 the "known good" mark of versions; releases that protect an app's data
 *   0.13 containerizers that run the type DOCKER without an engine; abilities() of
 *        containerizers; compose.h; the hazard behind a refusal
 *        the options of a command for images, rollbacks and dependents
 *        is_stopping of an app's tasks
 */
#ifndef MU_ABI_H
#define MU_ABI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MU_ABI_MAJOR 0
#define MU_ABI_MINOR 13
#define MU_PLUGIN_MAGIC 0x4d555354u /* "MUST" */

/* Exports a symbol from libmuster.so or from a plugin. All other symbols are hidden. */
#define MU_API __attribute__((visibility("default")))
#define MU_NODISCARD __attribute__((warn_unused_result))
#define MU_PRINTF(fmt_index, first_arg)                                                  \
    __attribute__((format(printf, fmt_index, first_arg)))

/* True if *obj contains the member `field`. Each versioned struct begins with its own
 * size in struct_size, so a struct from an older header is smaller and may lack the
 * member. */
#define MU_HAS(type, obj, field)                                                         \
    ((obj)->struct_size >= offsetof(type, field) + sizeof((obj)->field))

#ifdef __cplusplus
#define MU_EXTERN_C_BEGIN extern "C" {
#define MU_EXTERN_C_END }
#else
#define MU_EXTERN_C_BEGIN
#define MU_EXTERN_C_END
#endif

#endif
