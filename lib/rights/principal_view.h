/* A view of the principals that the rules view_apps, change_apps and run_tasks name. It
 * is no part of the stable ABI. */
#ifndef PLUG_PRINCIPAL_VIEW_H
#define PLUG_PRINCIPAL_VIEW_H

/* A number that enum mu_query_type leaves free. A row is a name, and names may repeat. */
enum { PLUG_Q_PRINCIPALS = 59 };

#endif
