/* The interface "attempt_counts" has the table and the counts of
 * <muster/request_counts.h>. In addition, it counts the attempts that an instance has
 * failed and a proxy has repeated, as far as they outnumber the instance's answers. No
 * visitor has seen those failures, but they reveal a new version that relies on the old
 * one. It is no part of the stable ABI. */
#ifndef PLUG_ATTEMPT_COUNTS_H
#define PLUG_ATTEMPT_COUNTS_H

#define PLUG_ATTEMPT_COUNTS_INTERFACE "attempt_counts"

#endif
