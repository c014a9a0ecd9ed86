/* Comes before the system's <cmocka.h>. cmocka 2 defines the macro stop(), which would
 * replace each call of a plugin's stop(). */
#pragma GCC system_header
#include_next <cmocka.h>

#undef stop
