/* Handles failed asserts.
 *
 * The hook is a global variable, because an assert has no context that could hold it. The
 * only other global variable in the code is the log sink. The hook is removed before it
 * is called. So an assert that fails inside the hook aborts, and does not call the hook
 * again.
 */
#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>

static void (*check_hook)(const char *text);

void mu_check_set_hook(void (*hook)(const char *text))
{
    check_hook = hook;
}

_Noreturn void
mu_check_failed(const char *file, int line, const char *what, const char *expression)
{
    char text[512];
    (void)snprintf(text, sizeof(text), "%s:%d: %s '%s'", file, line, what, expression);
    (void)fprintf(stderr, "%s\n", text);
    (void)fflush(stderr);
    void (*hook)(const char *text) = check_hook;
    check_hook = NULL;
    if (hook != NULL) {
        hook(text);
    }
    abort();
}
