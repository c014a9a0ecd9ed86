/* The version numbers and macros of the plugin ABI. MU_PLUGIN_HEAD writes the numbers
 * into each plugin, and the host checks them before it calls any function of the plugin.
 * A host accepts plugins of its own minor version, and of the previous release's.
 *
 * "Since 0.N" in a comment names the minor version that has added an item. Version 0.13,
 * that of Muster 0.6.0, is the oldest that loads, so plugins may use all of its items.
 */
#ifndef MU_ABI_H
#define MU_ABI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MU_ABI_MAJOR 0
#define MU_ABI_MINOR 14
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
