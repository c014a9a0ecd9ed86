/* The epochs of the election. The code does no I/O.
 *
 * An epoch is the sum of three numbers: ZKE_EPOCH_BIT, the czxid of the leader's znode,
 * and the offset. The czxid grows with every leadership of one ZooKeeper ensemble, but it
 * is low again in a new ensemble. The offset makes up for that. It is the decimal number
 * in the znode <path>/epoch_offset, or 0 without that znode. Only a leader changes the
 * offset, and only upwards. */
#ifndef ZKE_EPOCHS_H
#define ZKE_EPOCHS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ZKE_OFFSET_NAME "epoch_offset"

/* This bit makes an epoch higher than all epochs of the in_memory election, which are
 * wall-clock times. So a master can switch from the in_memory election to the zk election
 * and keep its work directory. */
#define ZKE_EPOCH_BIT (UINT64_C(1) << 62)

uint64_t zke_epoch(int64_t czxid, uint64_t offset);
/* Return the offset with which all leaders after the one with this czxid have epochs
 * above `rival`. Return 0 if rival is too high for that, or needs no offset. */
uint64_t zke_offset_above(int64_t czxid, uint64_t rival);
/* Decode the data of the znode, which may be any bytes. Invalid data counts as 0. If the
 * epochs are then too low, the next leader writes the znode again. */
uint64_t zke_offset_parse(const char *data, size_t len);

#endif
