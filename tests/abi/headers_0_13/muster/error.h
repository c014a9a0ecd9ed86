/* Errors: a negative code in the style of errno, and a short text in a struct of fixed
 * size on the caller's stack.
 *
 * A function that can fail returns 0 or a positive count on success, and a negative code
 * on failure. Test the return value, not err->code: err may be NULL, and functions write
 * *err only when they fail. The text begins with the thing that failed. The text is in
 * lower case, has names in single quotes, and has no newline and no full stop. Any thread
 * may call these functions. */
#ifndef MU_ERROR_H
#define MU_ERROR_H

#include <muster/abi.h>

MU_EXTERN_C_BEGIN

/* Each row has a name, a code and a text. The codes begin at -20001, because errno and
 * libuv use codes down to about -4096. */
#define MU_ERRORS(X)                                                                     \
    X(MU_E_FENCED, -20001, "a newer leader has taken over writing")                      \
    X(MU_E_NOT_LEADER, -20002, "not the leader")                                         \
    X(MU_E_NOT_FOUND, -20003, "not found")                                               \
    X(MU_E_EXISTS, -20004, "exists already")                                             \
    X(MU_E_CONFLICT, -20005, "conflicts with work in progress")                          \
    X(MU_E_INVALID, -20006, "not valid")                                                 \
    X(MU_E_CORRUPT, -20007, "stored data is damaged")                                    \
    X(MU_E_PLUGIN, -20008, "plugin refused")                                             \
    X(MU_E_UNSUPPORTED, -20009, "not supported here")                                    \
    X(MU_E_UNKNOWN_OUTCOME, -20010, "outcome unknown")                                   \
    X(MU_E_IMAGE, -20011, "image is not available")                                      \
    X(MU_E_LIMIT, -20012, "limit exceeded")                                              \
    X(MU_E_PROTOCOL, -20013, "peer broke the protocol")                                  \
    X(MU_E_UNAVAILABLE, -20014, "not available now")

enum mu_error_code {
#define MU_ERROR_ENUM(name, code, text) name = (code),
    MU_ERRORS(MU_ERROR_ENUM)
#undef MU_ERROR_ENUM
};

struct mu_error {
    int code; /* the return value of the failed call */
    /* One phrase without a newline or a full stop. A longer text is cut and ends with
     * "...". */
    char text[252];
};

/* Fill err, if it is not NULL, and return code, so that a failing branch needs one line.
 * code must be negative. */
MU_API int mu_fail(struct mu_error *err, int code, const char *fmt, ...) MU_PRINTF(3, 4);
/* Put the formatted text and ": " in front of the text in err. Returns code. */
MU_API int mu_wrap(struct mu_error *err, int code, const char *fmt, ...) MU_PRINTF(3, 4);
/* Return the text of a code from MU_ERRORS or of a negative errno value. The result is
 * never NULL. The string is static, and any thread may call this. */
MU_API const char *mu_strerror(int code);

MU_EXTERN_C_END
#endif
