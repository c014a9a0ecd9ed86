# The app scheduler and the api plugin `muster` link this library.
plug_protection = static_library('plug_protection', 'protection.c', kwargs: lib_kwargs, link_with: mu_plain)
