/* Plugins of the kind "extension", since 0.10: features that are neither a back end nor
 * an API that the operator chooses.
 *
 * An extension has the operations of an api plugin: `ops` of its descriptor is a struct
 * mu_api_ops, and all rules of kind/api.h hold. By default, a process loads each
 * installed extension whose descriptor has one of the process's roles in `roles`.
 * --extensions, --NAME and --no-NAME change that.
 *
 * Extensions start after the roles and before the api plugins, in the order of their
 * names. They stop after the api plugins and before the roles. */
#ifndef MU_KIND_EXTENSION_H
#define MU_KIND_EXTENSION_H

#include <muster/kind/api.h>
#include <muster/plugin.h>

#endif
