/* Reads the DiscoveryInfo of a task. It has the ports as the task was launched with them,
 * so it stays right when the app gets another version. No I/O. */
#ifndef SVL_CODEC_DISCOVERY_H
#define SVL_CODEC_DISCOVERY_H

#include <muster/task.h>

struct svl_task_port {
    char *name, *protocol; /* NULL: none */
    uint16_t number;
    uint16_t host_port;      /* 0: clients must use the container's address */
    uint16_t container_port; /* on which the program listens */
    /* The port's place in its app or container. A pod lists a port once for each of its
     * protocols, and these entries have the same index. */
    uint32_t index;
    struct mu_pairs vip_labels;
};
struct svl_discovery {
    char *name; /* NULL: none */
    struct svl_task_port *ports;
    size_t port_count;
};

bool svl_is_udp_only(const struct svl_task_port *p);
bool svl_has_udp(const struct svl_task_port *p);
/* Whatever is malformed is left out. */
void svl_discovery_read(const struct mu_task_info *info, struct svl_discovery *out);
void svl_discovery_release(struct svl_discovery *d);

#endif
