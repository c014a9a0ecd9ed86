/* The other programs that a floating address needs. The calls block. Any thread. */
#ifndef FLO_TOOLS_H
#define FLO_TOOLS_H

#include <muster/buf.h>

#include "address.h"

#define FLO_SYSTEM_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define FLO_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Look in PATH and in the sbin directories. The caller frees the path. NULL: missing. */
char *flo_tool_find(const char *name);
/* Run the program with the name words[0]. True: it has succeeded. `out` may be NULL. */
bool flo_tool_run(const char *const *words, struct mu_buf *out);

/* Each returns false, and a phrase with a remedy, if something is wrong. */
bool flo_check_tools(char out_why[FLO_PHRASE_BYTES]);
bool flo_check_program(const char *path, char out_why[FLO_PHRASE_BYTES]);

#endif
