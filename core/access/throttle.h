/* Slows down people who guess passwords.
 *
 * After some failures, further attempts have to wait. The wait doubles with each failure
 * up to a minute. The throttle counts failures for each pair of address and name, and for
 * each address as a whole. If attempts with one name fail from many addresses, each of
 * these addresses has to wait after fewer failures. An address without failures may
 * always try at once, so an attacker cannot lock out a user at another address.
 *
 * The table has a fixed size. If it is full, the entry with the fewest failures is
 * evicted. No I/O: the time comes from the caller. Loop thread only. */
#ifndef MU_ACCESS_THROTTLE_H
#define MU_ACCESS_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

struct digest;
struct throttle;

/* seed is random and secret, so that an attacker cannot choose names that evict certain
 * entries from the table. */
struct throttle *throttle_create(uint64_t seed);
void throttle_destroy(struct throttle *t); /* NULL is accepted */

/* Return the time until this address may try this name again, or 0 if it may try now. The
 * caller must not check the password unless the result is 0. */
uint64_t throttle_wait_ms(const struct throttle *t,
                          const char *address,
                          const char *name,
                          uint64_t now_ms);
/* Count a failed attempt. A program that repeats the same wrong secret is not guessing,
 * so only its first attempt is counted. Returns whether this attempt was counted. */
bool throttle_failed(struct throttle *t,
                     const char *address,
                     const char *name,
                     const struct digest *attempt,
                     uint64_t now_ms);
/* The name has signed in from this address, so forget the failures of this pair. The
 * failures of the address as a whole stay. Otherwise, an attacker who has one password
 * could reset the count and go on guessing other passwords. */
void throttle_passed(struct throttle *t, const char *address, const char *name);

#endif
