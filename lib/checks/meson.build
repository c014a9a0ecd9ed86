checks_sources = files('checks.c')
