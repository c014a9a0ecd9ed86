/* The heap asks for huge pages only when it is large. The tests move the end of the heap
 * themselves, because malloc() does not use it under a sanitizer. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "system/huge_pages.h"

/* Extend the heap. Returns whether the new part has asked for huge pages. */
static bool asks_after(size_t more_bytes)
{
    uintptr_t middle = (uintptr_t)sbrk((intptr_t)more_bytes) + more_bytes / 2;
    huge_pages_follow_heap();
    FILE *f = fopen("/proc/self/smaps", "re");
    char line[1024];
    bool is_inside = false, asks = false;
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        char *rest;
        uintmax_t begin = strtoumax(line, &rest, 16);
        if (*rest == '-') {
            is_inside = begin <= middle && middle < strtoumax(rest + 1, NULL, 16);
        } else if (is_inside && strncmp(line, "VmFlags:", 8) == 0) {
            asks = strstr(line, " hg") != NULL;
        }
    }
    return f != NULL && fclose(f) == 0 && asks;
}

/* Returns one bit for each of three steps. The module keeps its state for the life of the
 * process, so each case needs a child. */
static int steps_that_ask(rlim_t address_space)
{
    pid_t child = fork();
    if (child == 0) {
        (void)setrlimit(RLIMIT_AS, &(struct rlimit){address_space, RLIM_INFINITY});
        huge_pages_follow_heap();
        int bits = asks_after(HUGE_PAGES_FROM_BYTES / 2) ? 1 : 0;
        bits |= asks_after(HUGE_PAGES_FROM_BYTES) ? 2 : 0;
        _exit(bits | (asks_after(HUGE_PAGES_FROM_BYTES / 2) ? 4 : 0));
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void a_large_heap_asks_for_each_new_part(void **state)
{
    (void)state;
    bool has_huge_pages = access("/sys/kernel/mm/transparent_hugepage", F_OK) == 0;
    assert_int_equal(steps_that_ask(RLIM_INFINITY), has_huge_pages ? 2 | 4 : 0);
}

static void a_limited_address_space_is_left_alone(void **state)
{
    (void)state;
    assert_int_equal(steps_that_ask((rlim_t)1 << 60), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_heap_asks_for_each_new_part),
        cmocka_unit_test(a_limited_address_space_is_left_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
