/* How a master tells the visitors of its console apart. The leader gives the gateways a
 * random pass. If a request has that pass in this header, its X-Forwarded-For is a
 * gateway's word. The pass grants nothing else. Loop thread. */
#ifndef PLUG_VISITORS_H
#define PLUG_VISITORS_H

#include <stdbool.h>
#include <stdint.h>

#define PLUG_VISITOR_HEADER "X-Muster-Visitor"
#define PLUG_VISITORS_INTERFACE "visitors"

struct plug_visitor_calls {
    uint32_t struct_size;
    bool (*is_pass)(void *instance, const char *text);
};

#endif
