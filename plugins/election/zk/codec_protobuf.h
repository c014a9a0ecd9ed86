/* Decodes the protobuf MasterInfo that the masters of Mesos 0.16 to 0.23 write. It reads
 * only the fields that are needed to find the leader: id (1), ip (2), port (3) and
 * hostname (5). It does no I/O. The input may be any bytes. */
#ifndef ZKE_CODEC_PROTOBUF_H
#define ZKE_CODEC_PROTOBUF_H

#include <muster/error.h>

struct zke_protobuf_info {
    char id[256], hostname[256];
    uint32_t ip, port;
};

int zke_protobuf_parse(const char *data,
                       size_t len,
                       struct zke_protobuf_info *out_info,
                       struct mu_error *err);

#endif
