/* Hash functions: CRC-32C for stored records, and SipHash for hash tables and traces.
 *
 * Both give the same result on every machine. Do not use them to protect secrets. With a
 * secret seed, SipHash only prevents a peer from choosing keys that collide in a hash
 * table. */
#ifndef MU_BASE_HASH_H
#define MU_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

/* Compute the CRC-32C (Castagnoli). Start with crc 0. To add more bytes, pass the
 * previous result as crc. */
uint32_t mu_crc32c(uint32_t crc, const void *data, size_t len);

/* SipHash-2-4 with the 128-bit key k0, k1. */
uint64_t mu_siphash(uint64_t k0, uint64_t k1, const void *data, size_t len);

/* SipHash with a key that is derived from the seed. */
uint64_t mu_hash64(uint64_t seed, const void *data, size_t len);
/* The same with fewer rounds (SipHash-1-3), as Python and Rust use it in their hash
 * tables. Only for values that never leave the process. */
uint64_t mu_hash_key(uint64_t seed, const void *data, size_t len);

#endif
