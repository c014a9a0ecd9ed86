/* Asks the kernel for huge pages (2 MiB) once the heap is large.
 *
 * A master with many tasks reads all over its heap. With pages of 4 KiB, the processor
 * then spends much time on looking up pages. Many hosts give huge pages only
 * to memory that asks for them (transparent_hugepage=madvise). A small process does not
 * ask, because it would waste most of such a page. Only for the main thread, whose heap
 * glibc extends with brk(). */
#ifndef MU_SYSTEM_HUGE_PAGES_H
#define MU_SYSTEM_HUGE_PAGES_H

#include <stddef.h>

#define HUGE_PAGES_FROM_BYTES ((size_t)48 * 1024 * 1024)

/* Call this often. It makes no system call unless the heap has changed its size. */
void huge_pages_follow_heap(void);

#endif
