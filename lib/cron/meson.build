mu_cron = static_library('mu_cron', 'due.c', 'line.c', 'zone.c', 'zones.c', kwargs: lib_kwargs, link_with: mu_base)
