/* See epochs.h. */
#include "epochs.h"

/* Masters and agents exchange epochs as signed numbers of 64 bits. */
#define OFFSET_MAX (UINT64_C(1) << 61)
/* The ensemble that gave the rival its epoch may still run and elect masters. Its czxids
 * grow by less than this until it elects a new leader among its own servers. So the
 * registry keeps refusing its masters. */
#define MARGIN (UINT64_C(1) << 32)

uint64_t zke_epoch(int64_t czxid, uint64_t offset)
{
    return ((uint64_t)czxid | ZKE_EPOCH_BIT) + offset;
}

uint64_t zke_offset_above(int64_t czxid, uint64_t rival)
{
    uint64_t own = zke_epoch(czxid, 0);
    return rival > own && rival - own <= OFFSET_MAX - MARGIN ? rival - own + MARGIN : 0;
}

uint64_t zke_offset_parse(const char *data, size_t len)
{
    uint64_t offset = 0;
    for (size_t i = 0; i < len; i++) {
        if (data[i] < '0' || data[i] > '9' || offset > OFFSET_MAX / 10) {
            return 0;
        }
        offset = offset * 10 + (uint64_t)(data[i] - '0');
    }
    return offset <= OFFSET_MAX ? offset : 0;
}
