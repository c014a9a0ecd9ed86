/* See host_names.h. */
#include "process/host_names.h"

#include <string.h>

#include "http/http_server.h"

int host_names_check(const struct mu_flags *core, struct mu_buf *errors)
{
    const char *const *names = NULL;
    size_t count = mu_flags_list(core, "http_host_names", &names);
    int status = 0;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], "*") != 0 &&
            (names[i][0] == '.' || strpbrk(names[i], "*?;@ \t") != NULL)) {
            (void)mu_buf_printf(errors,
                                "--http_host_names: '%.80s' is no host name. Give whole "
                                "names with commas between them, or * alone\n",
                                names[i]);
            status = MU_E_INVALID;
        }
    }
    return status;
}

void host_names_apply(const struct options *o, struct http_server *http)
{
    const char *const *names = NULL;
    size_t count = mu_flags_list(o->flags, "http_host_names", &names);
    if (count > 0 || o->serves_own_machine) {
        http_server_limit_names(http, HTTP_NAMES_EVERYWHERE, names, count);
    } else if (o->command == OPTIONS_LOCAL &&
               !mu_flags_bool(o->flags, "authenticate_http_readonly")) {
        /* `muster local` usually shares its machine with a browser. */
        http_server_limit_names(http, HTTP_NAMES_ON_LOOPBACK, NULL, 0);
    }
}
