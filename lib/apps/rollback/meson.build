# The app scheduler, the api plugin `muster` and the extension `turns` link this library.
plug_protection = static_library('plug_protection', 'protection.c', kwargs: lib_kwargs, link_with: plug_mounts)
