/* Log levels. A line is a constant message and key=value pairs: see `log` in struct
 * mu_host.
 *
 *   error  an operator must act
 *   warn   something does not work, but the process continues
 *   info   the state of something has changed
 *   debug  one line for each event
 *   trace  the transitions of state machines */
#ifndef MU_LOG_H
#define MU_LOG_H

enum mu_log_level { MU_ERROR = 1, MU_WARN, MU_INFO, MU_DEBUG, MU_TRACE };

#endif
