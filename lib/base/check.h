/* Asserts that are compiled into every build.
 *
 * Use them only for bugs in Muster. Input from outside (flags, HTTP, JSON, stored data)
 * must lead to a struct mu_error instead. The argument must not have side effects. A
 * failed assert prints the file, the line and the expression to stderr, calls the hook
 * and aborts. Any thread may use them.
 */
#ifndef MU_BASE_CHECK_H
#define MU_BASE_CHECK_H

/* Set a function that is called with the printed text before the process aborts, for
 * example to write a trace. NULL removes this hook. Set the hook at start-up, before
 * other threads run. */
void mu_check_set_hook(void (*hook)(const char *text));

/* Print "file:line: what 'expression'", call the hook, abort. */
_Noreturn void
mu_check_failed(const char *file, int line, const char *what, const char *expression);

#define MU_CHECK_(x, what, text)                                                         \
    ((x) ? (void)0 : mu_check_failed(__FILE__, __LINE__, (what), (text)))
#define MU_ASSERT(x) MU_CHECK_((x), "assertion failed:", #x)
/* Preconditions are what a function requires of its caller. Postconditions are what it
 * guarantees. */
#define MU_PRE(x) MU_CHECK_((x), "precondition failed:", #x)
#define MU_POST(x) MU_CHECK_((x), "postcondition failed:", #x)
/* Marks a place that is never reached. `why` is a short text. */
#define MU_NEVER(why) mu_check_failed(__FILE__, __LINE__, "never reached:", (why))

#endif
