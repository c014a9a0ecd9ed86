/* The interface of the extension `approvals`, which stores the settings (settings.h) that
 * administrators have approved for single services. It is no part of the stable ABI.
 * Loop thread. */
#ifndef PLUG_RIGHTS_APPROVALS_H
#define PLUG_RIGHTS_APPROVALS_H

#include <stdint.h>

#define PLUG_APPROVALS_INTERFACE "approvals"

enum plug_approval { PLUG_NOT_APPROVED, PLUG_APPROVED, PLUG_APPROVALS_NOT_LOADED };

struct plug_approval_calls {
    uint32_t struct_size;
    enum plug_approval (*find)(void *instance, const char *app_id, const char *setting);
};

#endif
