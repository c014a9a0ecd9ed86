/* This file only compiles if every public struct has its frozen layout. Within a minor
 * version of the ABI, no size may change and no member may move. A new minor version may
 * append members to some structs (see docs/abi.md).
 */
#include <stddef.h>

#include <muster/app.h>
#include <muster/json_writer.h>
#include <muster/kind/api.h>
#include <muster/kind/containerizer.h>
#include <muster/kind/election.h>
#include <muster/kind/registry.h>
#include <muster/plugin.h>
#include <muster/time.h>

#if MU_ABI_MAJOR != 0 || MU_ABI_MINOR != 9
#error "a new ABI minor: freeze it with freeze.py and include the new file here"
#endif

#define AT(type, field, offset)                                                          \
    _Static_assert(offsetof(type, field) == (offset), #type "." #field " moved")
#define FIXED(type, size)                                                                \
    _Static_assert(sizeof(type) == (size), "size of " #type " changed")

#if UINTPTR_MAX == 0xffffffffffffffffu
/* Every member of an older minor version is still in its place. Structs may have grown at
 * their end. */
#define SIZE(type, size) _Static_assert(sizeof(type) >= (size), #type " became smaller")
#include "frozen_0_1.h"
#include "frozen_0_2.h"
#include "frozen_0_3.h"
#include "frozen_0_4.h"
#include "frozen_0_5.h"
#include "frozen_0_6.h"
#include "frozen_0_7.h"
#include "frozen_0_8.h"
#undef SIZE

#define SIZE(type, size) FIXED(type, size)
#include "frozen_0_9.h"

/* These structs may never grow, because plugins of 0.1 create them or use arrays of them.
 * A struct that is a member of another one needs no line here: if it grew, the members
 * after it would move, and the lines above would fail. */
FIXED(struct mu_resource, 64);
FIXED(struct mu_range, 16);
FIXED(struct mu_pair, 16);
FIXED(struct mu_uri, 24);
FIXED(struct mu_volume, 24);
FIXED(struct mu_port_mapping, 12);
FIXED(struct mu_task_status, 1320);
FIXED(struct mu_constraint, 24);
FIXED(struct mu_port_definition, 48);
FIXED(struct mu_app_port_mapping, 72);
FIXED(struct mu_flag, 40);
FIXED(struct mu_http_header, 16);
FIXED(struct mu_slice, 16);
FIXED(struct mu_container_known, 112);
FIXED(struct mu_member, 56);
FIXED(struct mu_deployment_action, 16);
FIXED(struct mu_deployment_step, 16);
FIXED(struct mu_registry_op, 24);
#endif

_Static_assert(MU_PLUGIN_MAGIC == 0x4d555354u, "magic changed");
_Static_assert(MU_KIND_ELECTION == 1 && MU_KIND_REGISTRY == 2 &&
                   MU_KIND_CONTAINERIZER == 3 && MU_KIND_API == 4,
               "numbers of the kinds changed");
_Static_assert(MU_FLAG_STRING == 1 && MU_FLAG_LIST == 6, "numbers of flag types changed");
