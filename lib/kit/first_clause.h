/* Shortens the reason of a failed release, before it is kept or sent away. Any thread. */
#ifndef PLUG_FIRST_CLAUSE_H
#define PLUG_FIRST_CLAUSE_H

#include <string.h>

/* The length of a reason's first clause. The rest may quote the output of a check, which
 * may hold a secret, or name the apps of other people. */
static inline int plug_first_clause(const char *reason)
{
    const char *c = reason;
    while (*c != '\0' && !(strchr(":.", *c) != NULL && (c[1] == ' ' || c[1] == '\0')) &&
           !(*c == ' ' && c[1] == '(')) {
        c++;
    }
    return (int)(c - reason);
}

#endif
