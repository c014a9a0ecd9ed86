/* What people see of the certificates. A name is visible with one of its apps. Only
 * administrators see the settings and lego's words. Loop thread. */
#ifndef CERTIFICATES_VIEWS_H
#define CERTIFICATES_VIEWS_H

#include <muster/problems.h>

#include "driver.h"

json_t *crt_list(const struct certificates *c, const char *principal);
void crt_each_problem(void *instance, const struct mu_problem_reader *reader);

#endif
