mu_jobs = static_library('mu_jobs', 'job.c', kwargs: lib_kwargs, link_with: mu_base)
