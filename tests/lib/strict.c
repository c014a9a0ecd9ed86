/* In each test program, a field that breaks its declaration aborts (kit/shapes.h). */
#include <stdlib.h>

__attribute__((constructor)) void test_be_strict(void)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet */
    (void)setenv("MUSTER_TEST_STRICT", "1", 1);
}
