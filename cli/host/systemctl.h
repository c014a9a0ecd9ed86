/* Runs `systemctl` and other programs of this host, and waits for their end. The program
 * is found in PATH, and reads no input. Main thread. */
#ifndef MU_CLI_SYSTEMCTL_H
#define MU_CLI_SYSTEMCTL_H

#include <muster/error.h>

/* Run argv, which ends with NULL. *out_text receives the standard output, and the caller
 * frees it. out_text may be NULL. -ENOENT: there is no such program. MU_E_UNAVAILABLE:
 * the program has failed, and err quotes its standard error. */
MU_NODISCARD int
cli_program_run(const char *const *argv, char **out_text, struct mu_error *err);

/* Run `systemctl VERB UNIT`. unit may be NULL, as for "reboot". */
MU_NODISCARD int cli_systemctl(const char *verb, const char *unit, struct mu_error *err);
/* Read a property of a unit, such as "ActiveState". The caller frees *out_value. Fails if
 * systemd does not run. For a missing unit, "LoadState" is "not-found". */
MU_NODISCARD int cli_unit_property(const char *unit,
                                   const char *name,
                                   char **out_value,
                                   struct mu_error *err);

#endif
