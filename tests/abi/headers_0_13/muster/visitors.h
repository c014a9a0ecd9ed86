/* How a master tells the visitors of its console apart. The leader gives the gateways a
 * random pass. If a request has that pass in this header, its X-Forwarded-For is a
 * gateway's word. The pass grants nothing else. Since 0.10. Loop thread. */
#ifndef MU_VISITORS_H
#define MU_VISITORS_H

#include <muster/abi.h>

MU_EXTERN_C_BEGIN

#define MU_VISITOR_HEADER "X-Muster-Visitor"
#define MU_VISITORS_INTERFACE "visitors"

struct mu_visitor_calls {
    uint32_t struct_size;
    bool (*is_pass)(void *instance, const char *text);
};

MU_EXTERN_C_END
#endif
