/* Valgrind makes a test thirty times slower. So scripts/test sets TEST_STRIDE under
 * valgrind, and a test with very many cases runs only every n-th of them. Without
 * valgrind, a test runs all its cases, even in a build with sanitizers. */
#ifndef TEST_STRIDE_H
#define TEST_STRIDE_H

#include <stdint.h>
#include <stdlib.h>

/* 1: run all cases */
static inline uint32_t test_stride(void)
{
    const char *text = getenv("TEST_STRIDE");
    unsigned long n = text != NULL ? strtoul(text, NULL, 10) : 1;
    return n > 0 && n < 1000 ? (uint32_t)n : 1;
}

#endif
