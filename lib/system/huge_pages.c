/* See huge_pages.h. A page can only become huge if the advice comes before its first use.
 * So glibc must extend the heap in large steps, well ahead of its need. Pages that were
 * never used take no memory. */
#include "system/huge_pages.h"

#include <malloc.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

enum { STEP_BYTES = 32 * 1024 * 1024 };

static _Thread_local struct {
    char *start, *end;
    bool is_large, is_refused;
} heap;

/* With a limit on the address space, the unused part of a step would count. */
static bool is_limited(int resource)
{
    struct rlimit limit;
    return getrlimit(resource, &limit) < 0 || limit.rlim_cur != RLIM_INFINITY;
}

static void take_large_steps(void)
{
    /* The first setting turns off glibc's own choice of the two others. Other threads may
     * read these numbers meanwhile, as they do when glibc changes them itself. */
    /* NOLINTBEGIN(concurrency-mt-unsafe): see above */
    (void)mallopt(M_TOP_PAD, STEP_BYTES);
    (void)mallopt(M_TRIM_THRESHOLD, 2 * STEP_BYTES);
    (void)mallopt(M_MMAP_THRESHOLD, STEP_BYTES);
    /* NOLINTEND(concurrency-mt-unsafe) */
}

void huge_pages_follow_heap(void)
{
    char *end = sbrk(0);
    if (heap.start == NULL) {
        heap.start = end - (uintptr_t)end % (uintptr_t)getpagesize();
    }
    bool is_small = !heap.is_large && end < heap.start + HUGE_PAGES_FROM_BYTES;
    if (is_small || heap.is_refused || end == heap.end || end <= heap.start) {
        return;
    }
    heap.end = end;
    heap.is_refused =
        (!heap.is_large && (is_limited(RLIMIT_AS) || is_limited(RLIMIT_DATA))) ||
        madvise(heap.start, (size_t)(end - heap.start), MADV_HUGEPAGE) < 0;
    if (!heap.is_large && !heap.is_refused) {
        take_large_steps();
    }
    heap.is_large = true;
}
