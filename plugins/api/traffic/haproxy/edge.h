/* The flags that say how a gateway meets its clients. All are zero for inner traffic. */
#ifndef HAP_EDGE_H
#define HAP_EDGE_H

#include <stdbool.h>
#include <stdint.h>

struct hap_front;

/* The strings must outlive the gateway. */
struct hap_edge {
    const char *trusted; /* checked networks, with commas; NULL: none */
    bool expects_proxy;  /* their connections begin with the PROXY protocol */
    uint32_t header_bytes;
    const char *log_path; /* NULL: no access log */
    uint64_t log_bytes;
    struct hap_front *front; /* outlives the gateway too; NULL: none */
};

#endif
